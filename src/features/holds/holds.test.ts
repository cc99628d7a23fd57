import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { someCommand } from "../../../lab/features/commands.test-support.ts";
import {
  findItem,
  goods,
  idempotencyKeyId,
  named,
  openShop,
  order,
  requestIdInSession,
  type Shop,
  tick,
} from "../../app/fixture.test-support.ts";
import type { Command, CommandOf, Reply } from "../../app/schema.ts";
import { restoreMarket } from "../../app/schema.ts";
import type { Hash128 } from "../../lib/hash128.ts";
import { formatHash } from "../../lib/hash128.ts";
import { counters, marketState, tableIndexOf } from "../../market/state/market.ts";
import { noStoredRows } from "../../market/state/stored-rows.ts";
import { beginTransaction } from "../../market/state/transaction.ts";
import type { LineRequest } from "../orders/order-request.ts";
import { currentHold, releaseHold } from "./rules.ts";
import { holdsTable } from "./tables.ts";

const firstHoldId: Hash128 = [1, 0, 0, 0];
const secondHoldId: Hash128 = [2, 0, 0, 0];

function hold(
  sequence: number,
  id: Hash128,
  ticks: number,
  ...lines: readonly LineRequest[]
): CommandOf<"hold"> {
  const shape = lines.length === 1 ? "single" : "lines";
  const limits = { ticksMax: 100, unitsMax: 100 };
  return { kind: "hold", id: requestIdInSession(sequence), shape, lines, hold: id, ticks, ...limits };
}

const confirmation = (sequence: number, id: Hash128): Command => {
  return { kind: "confirm-hold", id: requestIdInSession(sequence), hold: id };
};
const release = (sequence: number, id: Hash128): Command => {
  return { kind: "release-hold", id: requestIdInSession(sequence), hold: id };
};
const extension = (sequence: number, id: Hash128, ticks: number, ticksMax = 10): CommandOf<"extend-hold"> => {
  return { kind: "extend-hold", id: requestIdInSession(sequence), hold: id, ticks, ticksMax };
};

/** Returns the item's free units, held units, volume and supply. */
function stockOf(shop: Shop, name = "Lamp"): readonly (number | undefined)[] {
  const item = findItem(shop.market, { kind: "name", name });
  return [item?.quantity, item?.held, item?.volume, item?.supplied];
}

const reasonOf = (reply: Reply): string => (reply.kind === "refused" ? reply.refusal.reason : reply.kind);

test("held units cannot be bought by others, and confirming the hold creates an order at the held price", () => {
  const shop = openShop();
  const made = shop.runOne(hold(0, firstHoldId, 5, named("Lamp", 10), named("Rope", 2)));
  assert.ok(made.kind === "hold");
  assert.equal(made.hold.totalMinor, 5_300);
  assert.deepEqual(stockOf(shop), [0, 10, 0, 10]);
  assert.equal(
    reasonOf(shop.runOne(order(requestIdInSession(1), "buy", named("Lamp", 1)))),
    "insufficient-stock",
  );
  shop.runOne({
    kind: "change-item",
    id: requestIdInSession(2),
    item: { kind: "name", name: "Lamp" },
    priceMinor: 900,
  });
  const placed = shop.runOne(confirmation(3, firstHoldId));
  assert.ok(placed.kind === "placed");
  assert.deepEqual(
    [placed.order.number, placed.order.totalMinor, placed.order.lines],
    [0, 5_300, made.hold.lines.map((line) => ({ ...line, sku: null }))],
  );
  assert.deepEqual(stockOf(shop), [0, undefined, 10, 10]);
  assert.deepEqual(shop.rowsOf(holdsTable).get(made.hold.position)?.end?.how, "confirmed");
});

test("releasing a hold returns its units to stock, and a second release is refused", () => {
  const shop = openShop();
  shop.runOne(hold(0, firstHoldId, 5, named("Lamp", 4), named("lamp", 3)));
  assert.deepEqual(stockOf(shop), [3, 7, 0, 10]);
  assert.equal(reasonOf(shop.runOne(release(1, firstHoldId))), "hold");
  assert.equal(reasonOf(shop.runOne(release(2, firstHoldId))), "hold-released");
  assert.equal(reasonOf(shop.runOne(confirmation(3, firstHoldId))), "hold-released");
  assert.deepEqual(stockOf(shop), [10, undefined, 0, 10]);
});

test("a hold lasts for at least the requested time, and cannot be confirmed afterwards", () => {
  const shop = openShop({ ...goods, restock: { everyTicks: 100, when: 0, to: 1 } });
  // The first tick may come immediately, so only the third tick proves that two seconds have passed.
  shop.run([
    hold(0, firstHoldId, 2, named("Lamp", 10)),
    hold(1, secondHoldId, 3, named("Rope", 1)),
    tick,
    tick,
  ]);
  assert.deepEqual(stockOf(shop), [0, 10, 0, 10]);
  shop.runOne(tick);
  assert.deepEqual(stockOf(shop), [10, undefined, 0, 10]);
  assert.equal(reasonOf(shop.runOne(confirmation(2, firstHoldId))), "hold-expired");
  assert.equal(reasonOf(shop.runOne(confirmation(3, secondHoldId))), "placed");
  assert.equal(reasonOf(shop.runOne(confirmation(4, secondHoldId))), "hold-confirmed");
  assert.equal(reasonOf(shop.runOne(confirmation(5, [3, 0, 0, 0]))), "hold-not-found");
  assert.equal(shop.orders.length, 1);
});

test("a hold can be extended up to its maximum duration, and an extension never shortens it", () => {
  const shop = openShop();
  shop.run([hold(0, firstHoldId, 2, named("Lamp", 1)), tick, tick]);
  const refused = shop.runOne(extension(1, firstHoldId, 9));
  assert.deepEqual(refused.kind === "refused" && refused.refusal, { reason: "hold-too-long", ticks: 8 });
  assert.equal(reasonOf(shop.runOne(extension(2, firstHoldId, 8))), "hold");
  assert.equal(reasonOf(shop.runOne(extension(3, firstHoldId, 1))), "hold");
  shop.run(Array(8).fill(tick));
  assert.equal(reasonOf(shop.runOne(confirmation(4, firstHoldId))), "placed");
});

test("a hold that is too long or too large is refused, and the refusal states the limit", () => {
  const shop = openShop();
  const limited = { ticksMax: 5, unitsMax: 4 };
  const asked = (sequence: number, ticks: number, ...lines: readonly LineRequest[]): unknown => {
    const reply = shop.runOne({ ...hold(sequence, firstHoldId, ticks, ...lines), ...limited });
    return reply.kind === "refused" ? reply.refusal : reply.kind;
  };
  assert.deepEqual(asked(0, 6, named("Lamp", 1)), { reason: "hold-too-long", ticks: 5 });
  const tooLarge = { reason: "hold-too-large", requested: 5, available: 4 };
  assert.deepEqual(asked(1, 5, named("Lamp", 3), named("Rope", 2)), tooLarge);
  assert.equal(asked(2, 5, named("Lamp", 2), named("Rope", 2)), "hold");
});

test("a retried request for a hold returns the original hold, even if the retry proposes a different hold id", () => {
  const shop = openShop();
  const command = { ...hold(0, firstHoldId, 3, named("Lamp", 1)), id: idempotencyKeyId(7) };
  const made = shop.runOne(command);
  const again = shop.runOne({ ...command, hold: secondHoldId });
  assert.ok(again.kind === "replayed" && made.kind === "hold");
  assert.deepEqual(again.answer.outcome, { kind: "reply", reply: made });
  assert.equal(tableIndexOf(shop.market, holdsTable).active.byPosition.size, 1);
  assert.equal(shop.runOne({ ...command, ticks: 4 }).kind, "key-reused");
});

test("retrying a request to create or extend a hold returns the original reply, even if the limits on holds have since been lowered", () => {
  const shop = openShop();
  const command = { ...hold(0, firstHoldId, 3, named("Lamp", 1)), id: idempotencyKeyId(7) };
  const longer = { ...extension(0, firstHoldId, 9), id: idempotencyKeyId(8) } as const;
  const changed = { ticksMax: 1, unitsMax: 1 };
  assert.deepEqual(
    [command, longer].map((one) => shop.runOne(one).kind),
    ["hold", "hold"],
  );
  assert.equal(shop.runOne({ ...command, ...changed }).kind, "replayed");
  assert.equal(shop.runOne({ ...longer, ticksMax: 1 }).kind, "replayed");
});

test("held units count as stock, both for automatic restocking and for the limit on an item's stock", () => {
  const shop = openShop();
  shop.run([hold(0, firstHoldId, 50, named("Lamp", 10)), tick, tick, tick]);
  assert.deepEqual(stockOf(shop), [0, 10, 0, 10]);
  const sale = shop.runOne(order(requestIdInSession(1), "sell", named("Lamp", 40)));
  assert.equal(sale.kind, "placed");
  const next = shop.runOne(order(requestIdInSession(2), "sell", named("Lamp", 40)));
  assert.equal(next.kind, "placed");
  assert.equal(
    reasonOf(shop.runOne(order(requestIdInSession(3), "sell", named("Lamp", 11)))),
    "max-quantity-exceeded",
  );
});

test("when many holds expire at once, their units return to stock over several commands", () => {
  const shop = openShop();
  shop.overrideRules({
    expiredLinesPerCommand: 2,
    endedHoldTicks: 2,
    endedHoldLinesMax: 4,
  });
  for (let i = 0; i < 5; i++) shop.runOne(hold(i, [9, i, 0, 0], 1, named("Lamp", 1)));
  shop.runOne(tick);
  assert.deepEqual(stockOf(shop), [5, 5, 0, 10]);
  shop.runOne(tick);
  assert.deepEqual(stockOf(shop), [7, 3, 0, 10]);
  assert.equal(currentHold(shop.market, [9, 4, 0, 0])?.end?.how, "expired");
  assert.equal(reasonOf(shop.runOne(confirmation(5, [9, 4, 0, 0]))), "hold-expired");
  shop.run([{ kind: "expire-holds" }, { kind: "expire-holds" }]);
  assert.deepEqual(stockOf(shop).slice(0, 2), [10, undefined]);
  assert.equal(shop.rowsOf(holdsTable).size, 4);
  shop.run([tick, tick, tick]);
  assert.equal(shop.rowsOf(holdsTable).size, 0);
  assert.equal(formatHash(counters(shop.market).hash), shop.recomputedHash());
});

test("metadata that is added to a hold counts towards the market's limit on the total size of holds", () => {
  const shop = openShop(goods);
  shop.overrideRules({ activeHoldLinesMax: 1 });
  shop.runOne(hold(0, firstHoldId, 5, named("Lamp", 1)));
  const annotate = (request: number, key: string) =>
    shop.runOne({
      kind: "annotate-hold",
      id: idempotencyKeyId(request),
      hold: firstHoldId,
      metadata: [{ key, value: "x".repeat(400) }],
    });
  assert.equal(annotate(1, "a").kind, "hold");
  assert.equal(reasonOf(annotate(2, "b")), "too-many-holds");
});

test("holds and the change feed are not yet available under rules version 3", () => {
  const shop = openShop(goods, 3);
  assert.equal(reasonOf(shop.runOne(hold(0, firstHoldId, 5, named("Lamp", 1)))), "too-many-holds");
  shop.run([tick, tick, tick]);
  assert.deepEqual(shop.journal, []);
});

test("saving and restoring a market's state preserves its active and ended holds, and their ordering", async () => {
  await fc.assert(
    fc.property(fc.array(someCommand, { minLength: 1, maxLength: 60 }), (commands) => {
      const shop = openShop();
      for (const command of commands) shop.run([command]);
      const { active, ended } = tableIndexOf(restoreMarket(marketState(shop.market)), holdsTable);
      assert.deepEqual([...active.byPosition], [...tableIndexOf(shop.market, holdsTable).active.byPosition]);
      assert.deepEqual(
        [...ended.rows.values()],
        [...tableIndexOf(shop.market, holdsTable).ended.rows.values()],
      );
    }),
  );
});

test("a command that ends a newer hold before an older one fails an assertion", () => {
  const shop = openShop();
  shop.run([firstHoldId, secondHoldId].map((id, i) => hold(i, id, 5, named("Lamp", 1))));
  const releaseAll = (...ids: readonly Hash128[]): void => {
    const transaction = beginTransaction(restoreMarket(marketState(shop.market)), 0, noStoredRows);
    for (const id of ids) releaseHold(transaction, id);
  };
  releaseAll(firstHoldId, secondHoldId);
  assert.throws(() => releaseAll(secondHoldId, firstHoldId), /in the order of their positions/);
});
