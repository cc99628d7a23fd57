import assert from "node:assert/strict";
import { test } from "node:test";
import { named, openShop, requestIdInSession, Shop, tick } from "../../app/fixture.test-support.ts";
import { restoreMarket } from "../../app/schema.ts";
import type { Hash128 } from "../../lib/hash128.ts";
import { position, ticks } from "../../lib/units.ts";
import { marketState } from "../../market/state/market.ts";

let sequence = 0;
const nextRequestId = () => requestIdInSession(sequence++);
const holdId = (word: number): Hash128 => [word, 0, 0, 0];

/** Makes a hold and releases it. Returns the position of the release command. */
function holdAndRelease(shop: Shop, word: number): number {
  const hold = holdId(word);
  const limits = { ticks: 5, ticksMax: 5, unitsMax: 5 };
  shop.runOne({
    kind: "hold",
    id: nextRequestId(),
    hold,
    shape: "single",
    lines: [named("Rope", 1)],
    ...limits,
  });
  return shop.runOne({ kind: "release-hold", id: nextRequestId(), hold }).position;
}

function settle(shop: Shop, word: number, searched = 0, recorded = 0, payment = {}): string {
  const found = { searched: position(searched), recorded: position(recorded) };
  const reply = shop.runOne({
    kind: "settle-hold",
    id: nextRequestId(),
    hold: holdId(word),
    ...found,
    ...payment,
  });
  return reply.kind === "refused" ? reply.refusal.reason : reply.kind;
}

test("a late payment for a hold that is no longer in memory is refused as `hold-unloaded`, unless the command includes the hold's current record", () => {
  const shop = openShop();
  shop.overrideRules({ endedHoldLinesMax: 1 });
  const recorded = holdAndRelease(shop, 1);
  const searched = holdAndRelease(shop, 2);
  assert.equal(settle(shop, 1), "hold-unloaded");
  assert.equal(settle(shop, 1, searched, recorded), "placed");
  assert.equal(settle(shop, 1, searched, recorded), "ordered-before");
  holdAndRelease(shop, 3);
  assert.equal(settle(shop, 1, searched, recorded), "hold-unloaded");
  assert.equal(shop.orders.length, 1);
});

test("a late payment is accepted for up to 30 days after its hold ended", () => {
  const shop = openShop();
  const [first, second] = [holdAndRelease(shop, 1), holdAndRelease(shop, 2)];
  shop.market.ticks = ticks(30 * 86_400 - 1);
  shop.runOne({ kind: "acknowledge", session: 2 as never, below: 0, open: [] });
  shop.runOne(tick);
  assert.equal(settle(shop, 1, shop.market.position, first), "placed");
  shop.runOne(tick);
  assert.equal(settle(shop, 2, shop.market.position, second), "hold-not-found");
});

test("a refused payment does not extend the 30-day period for late payments", () => {
  const shop = openShop();
  holdAndRelease(shop, 1);
  shop.market.ticks = ticks(30 * 86_400);
  assert.equal(settle(shop, 1, 0, 0, { reference: "short", totalMinor: 1 }), "hold-changed");
  shop.runOne(tick);
  assert.equal(settle(shop, 1), "hold-not-found");
});

test("a restart does not change which released holds a replica drops from memory first, even if one of them was paid late", () => {
  const shop = openShop();
  for (const word of [1, 2, 3]) holdAndRelease(shop, word);
  settle(shop, 1);
  const restarted = new Shop(restoreMarket(marketState(shop.market)), shop);
  for (const each of [shop, restarted]) {
    each.overrideRules({ endedHoldLinesMax: 2 });
    holdAndRelease(each, 4);
    assert.deepEqual([settle(each, 1), settle(each, 3)], ["ordered-before", "hold-unloaded"]);
  }
});
