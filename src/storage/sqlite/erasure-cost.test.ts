/** One journal row has the events of all orders of an erasure. That must not make each of these orders costly. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { goods, idempotencyKeyId, named, order, Shop } from "../../app/fixture.test-support.ts";
import { type Command, latestRules, schema } from "../../app/schema.ts";
import { present } from "../../lib/assert.ts";
import { logIndex, orderNumber, term } from "../../lib/units.ts";
import { referenceDigest } from "../../market/money/order-payment.ts";
import { openDatabase } from "./databases.test-support.ts";
import { paymentFinder } from "./indexes/payment-index.ts";
import { Scratch } from "./scratch.test-support.ts";
import { orderChangesLoader, orderChangesSelector } from "./tables/order-changes.ts";
import { prepareColumn } from "./tables/statements.ts";

test("erased orders cause no repeated work", async (t) => {
  const scratch = new Scratch();
  scratch.begin();
  t.after(() => scratch.end());
  const numbers = [0, 1, 2, 3, 4, 5].map(orderNumber);
  const commands: readonly Command[] = [
    { kind: "found", rules: latestRules, definition: goods },
    {
      kind: "edit-item",
      id: idempotencyKeyId(9),
      item: { kind: "name", name: "Lamp" },
      terms: { requiresShipping: true },
    },
    ...numbers.map((i) => ({
      ...order(idempotencyKeyId(i), "buy", named("Lamp", 1)),
      customer: `c${i % 2}`,
      reference: `p${i}`,
    })),
    ...["c0", "c1"].map(
      (customer): Command => ({ kind: "forget-customer", customer, orders: numbers, changes: [] }),
    ),
  ];
  const [shop, store] = [new Shop(), await scratch.open()];
  for (const [i, command] of commands.entries()) {
    if (command.kind === "forget-customer") await store.flush();
    store.append(logIndex(i + 1), term(1), shop.run([command]).rows);
  }
  const states = await store.ordersNumbered(numbers);
  await store.close();
  const database = openDatabase(scratch.file);

  await t.test("each erasure is decoded once, even if their orders alternate", ({ mock }) => {
    const [load, parse] = [orderChangesLoader(database), mock.method(schema.journalRow, "read")];
    assert.partialDeepStrictEqual(
      states.map(
        (state) => load({ order: present(state, "an order").order, cancellation: undefined }).events,
      ),
      numbers.map((order) => [{ order, digest: referenceDigest(`p${order}`) }]),
    );
    assert.equal(parse.mock.callCount(), 2);
  });
  await t.test("a reader thread sends each order with its own event only", () => {
    const select = orderChangesSelector(database);
    for (const state of states) {
      const { order, events } = present(state, "an order");
      assert.deepEqual(select({ order, cancellation: undefined }).events, events);
    }
  });
  await t.test("their fulfillment is not computed again", () => {
    const changed = prepareColumn(database, "SELECT changed FROM order_fulfillment").all();
    assert.deepEqual(
      changed,
      numbers.map(() => null),
    );
  });
  await t.test("the search for open money skips them", () => {
    assert.deepEqual([...paymentFinder(database).withMoneyChange(-1, 9)], []);
  });
  database.close();
});
