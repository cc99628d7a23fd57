import assert from "node:assert/strict";
import { afterEach, beforeEach, test } from "node:test";
import { at, goods, idempotencyKeyId, named, order, Shop } from "../../app/fixture.test-support.ts";
import { type Command, schema } from "../../app/schema.ts";
import { present } from "../../lib/assert.ts";
import { logIndex, orderNumber, position, term } from "../../lib/units.ts";
import { createRenderer } from "../../market/changes/renderer.ts";
import type { RowChanges } from "../../market/state/state.ts";
import { noStoredRows } from "../../market/state/stored-rows.ts";
import { beginTransaction, endTransaction, recordEvent } from "../../market/state/transaction.ts";
import { integritySince } from "../../market/versions.ts";
import { findAllChanges, findAllOrders } from "../store/all-pages.test-support.ts";
import { MemoryStore } from "../store/memory-store.ts";
import { Scratch } from "./scratch.test-support.ts";

const scratch = new Scratch();
beforeEach(() => scratch.begin());
afterEach(() => scratch.end());

test("the SQLite and memory stores both return an order's adjustments, metadata, returns and refunds, before and after a flush", async () => {
  const [store, model] = [await scratch.open(), new MemoryStore()];
  const shop = new Shop();
  const { market } = shop;
  let index = 0;
  const append = (rows: RowChanges): void => {
    index++;
    for (const each of [store, model]) each.append(logIndex(index), term(1), rows);
  };
  const run = (command: Command): void => append(shop.run([command]).rows);
  const number = orderNumber(0);
  const items = [{ name: "Lamp", priceMinor: 500, quantity: 10, terms: { requiresShipping: true } }];
  run({ kind: "found", rules: integritySince, definition: { ...goods, items } });
  run({
    ...order(idempotencyKeyId(1), "buy", named("Lamp", 4)),
    adjustments: [{ kind: "discount", amountMinor: -400 }],
    metadata: [{ key: "note", value: "gift" }],
  });
  run(order(idempotencyKeyId(2), "buy", named("Lamp", 2)));
  assert.equal(market.items[0]?.committed, 6);
  await store.flush();
  run({ kind: "cancel", id: idempotencyKeyId(3), order: orderNumber(1) });
  run({
    kind: "return-units",
    id: idempotencyKeyId(4),
    order: number,
    lines: [{ line: 0, quantity: 1 }],
    restock: true,
  });
  assert.equal(market.items[0]?.committed, 3);
  const returned = present(await model.order(number), "the order");
  const transaction = beginTransaction(market, at, noStoredRows);
  market.position = position(market.position + 1);
  const state = recordEvent(transaction, returned, {
    kind: "order-refunded",
    order: number,
    refundMinor: 50,
  });
  append(endTransaction(transaction).rows);

  for (const isWritten of [false, true]) {
    if (isWritten) await store.flush();
    for (const each of [store, model]) {
      assert.deepEqual(await each.order(number), state);
      assert.deepEqual((await findAllOrders(each, { limit: 2 })).at(-1), state);
      assert.deepEqual(
        (await findAllOrders(each, { limit: 2, asOf: position(market.position - 1) })).at(-1),
        returned,
      );
    }
  }
  const feed = await findAllChanges(store, { through: market.position, limit: 100 });
  const movements = feed.flatMap(({ changes }) => changes.flatMap((change) => schema.stockMovements(change)));
  assert.deepEqual(
    movements.flatMap(({ committed }) => committed ?? []),
    [4, 2, -2, -1],
  );
  assert.partialDeepStrictEqual(JSON.parse(createRenderer("USD").order(state)), {
    lines: [{ quantity: 4, unfulfilled: 3, fulfilled: 0 }],
    grandTotalMinor: 1600,
    refundedMinor: 450,
    returns: [{ refundMinor: 400 }],
    refunds: [{ refundMinor: 50 }],
    metadata: { note: "gift" },
    fulfillment: "unfulfilled",
  });
  await store.close();
  assert.partialDeepStrictEqual((await (await scratch.open()).load()).state, { items: [{ committed: 3 }] });
});
