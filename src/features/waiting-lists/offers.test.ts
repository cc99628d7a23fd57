import assert from "node:assert/strict";
import { test } from "node:test";
import { named, openShop, order, requestIdInSession } from "../../app/fixture.test-support.ts";
import { formatHash } from "../../lib/hash128.ts";
import { orderNumber } from "../../lib/units.ts";
import { counters } from "../../market/state/market.ts";

test("when a cancellation frees units for a waiting customer, the resulting offer is recorded as an effect of that cancellation", () => {
  const shop = openShop();
  const by = { key: { id: 0, name: "local" } };
  const entry = {
    item: named("Lamp", 1).item,
    quantity: 1,
    customer: "ann",
    ticks: 9,
    hold: [1, 0, 0, 0],
  } as const;
  shop.run([
    order(requestIdInSession(0), "buy", named("Lamp", 10)),
    { kind: "join-waiting-list", id: requestIdInSession(1), ...entry },
  ]);
  const rope = (sequence: number) => ({
    ...order(requestIdInSession(sequence), "buy", named("Rope", 1)),
    by,
  });
  const { rows } = shop.run([
    rope(2),
    rope(3),
    { kind: "cancel", id: requestIdInSession(4), order: orderNumber(0), by },
  ]);
  assert.deepEqual(
    rows.journal.map(({ entries }) => entries.map(({ kind }) => kind)),
    [["acted"], ["acted"], ["acted", "hold-offered"]],
  );
  assert.equal(formatHash(counters(shop.market).hash), shop.recomputedHash());
});
