import assert from "node:assert/strict";
import { test } from "node:test";
import { readRows } from "../../api/http/reads/decoding.ts";
import { dryOrderRow } from "../../app/dry-order.ts";
import { idempotencyKeyId, named, openShop, order } from "../../app/fixture.test-support.ts";
import type { Command } from "../../app/schema.ts";
import { orderNumber } from "../../lib/units.ts";
import { DryOrders } from "./dry-orders.ts";

const first = orderNumber(0);
const purchase = (key: number): Command => order(idempotencyKeyId(key), "buy", named("Rope", 1));
const refund = (key: number): Command => ({
  kind: "refund",
  id: idempotencyKeyId(key),
  order: first,
  refundMinor: 10,
});

/** Dry-runs an exchange, and applies the next of `meanwhile` during each read of the store. */
async function exchangeWhile(meanwhile: Command[], isAnnounced = true) {
  const shop = openShop();
  shop.runOne(purchase(1));
  let reads = 0;
  const dryOrders = new DryOrders(shop.market, {
    order(number) {
      const [state, commands] = [shop.orderState(number), meanwhile.slice(reads, ++reads)];
      shop.run(commands);
      if (isAnnounced) dryOrders.applied(commands);
      return Promise.resolve(state);
    },
  });
  const { rows } = await dryOrders.answer({
    kind: "exchange",
    id: idempotencyKeyId(0),
    order: first,
    returned: { lines: [{ line: 0, quantity: 1 }], restock: true },
    shape: "single",
    lines: [named("Lamp", 1)],
  });
  const creditMinor = readRows(rows, dryOrderRow)[0]?.states[1]?.order.details?.exchange?.creditMinor;
  return { reads, creditMinor };
}

test("the dry run of an exchange reads its order again only if that may have changed meanwhile", async () => {
  assert.deepEqual(await exchangeWhile([purchase(2)]), { reads: 1, creditMinor: 150 });
  assert.deepEqual(await exchangeWhile([refund(2)]), { reads: 2, creditMinor: 140 });
  // A copy of another replica's state changes the market without an entry.
  assert.deepEqual(await exchangeWhile([refund(2)], false), { reads: 2, creditMinor: 140 });
  await assert.rejects(exchangeWhile([2, 3, 4].map(refund)), { code: "unavailable" });
});
