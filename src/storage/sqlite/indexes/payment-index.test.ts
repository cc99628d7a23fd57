import assert from "node:assert/strict";
import { afterEach, beforeEach, test } from "node:test";
import { goods, idempotencyKeyId, named, order, Shop } from "../../../app/fixture.test-support.ts";
import type { Command } from "../../../app/schema.ts";
import { logIndex, term } from "../../../lib/units.ts";
import { safeDefaultsSince } from "../../../market/versions.ts";
import { findAllOrders } from "../../store/all-pages.test-support.ts";
import { copyWholeSnapshot } from "../../store/copying.test-support.ts";
import { MemoryStore } from "../../store/memory-store.ts";
import type { OrderFilter, Store } from "../../store/port.ts";
import { Scratch } from "../scratch.test-support.ts";

const scratch = new Scratch();
beforeEach(() => scratch.begin());
afterEach(() => scratch.end());

const id = idempotencyKeyId(0);
const buy = (reference: string, customer = "ann") => ({
  ...order(id, "buy", named("Rope", 1)),
  reference,
  customer,
});
const change = (kind: string, order: number, fields = {}) => ({
  kind,
  id,
  order,
  purchase: [0, 6],
  sharers: [],
  ...fields,
});

const sales = [
  {
    kind: "found",
    rules: safeDefaultsSince,
    definition: { ...goods, items: [{ name: "Rope", priceMinor: 5, quantity: 9 }] },
  },
  ...[buy("typo"), buy("pi_1", "bob"), buy("pi_1"), buy("a"), buy("b"), buy("c")],
  change("exchange", 0, {
    returned: { lines: [{ line: 0, quantity: 1 }], restock: true },
    shape: "single",
    lines: [named("Rope", 1)],
  }),
];
const later = [
  change("set-payment", 0, { paid: "provider", reference: "pi_1" }),
  change("set-payment", 2, { paid: "elsewhere" }),
  { kind: "forget-customer", customer: "bob", orders: [1], changes: [] },
  change("refund", 3, { refundMinor: 1 }),
  change("cancel", 4),
  change("cancel", 5),
  change("settle-by-hand", 5),
  { ...order(id, "buy", named("Rope", 1)), unpaid: true },
  { ...order(id, "buy", named("Rope", 1)), paidElsewhere: true },
];

const expected: readonly (readonly [Omit<OrderFilter, "limit">, readonly number[]])[] = [
  [{ reference: "pi_1", isPayment: true }, [6, 1, 0]],
  [{ isPayment: true }, [6, 5, 4, 3, 1, 0]],
  [{ reference: "pi_1" }, [6, 2, 0]],
  [{ reference: "typo", isPayment: true }, []],
  [{ search: { text: "pi_1", items: new Set() } }, [6, 2, 0]],
  [{ unsettled: true }, [7, 6, 5, 4, 3, 2, 0]],
];

async function fill(store: Store): Promise<Store> {
  const shop = new Shop();
  for (const [i, fields] of [...sales, ...later].entries()) {
    if (i === sales.length) await store.flush();
    const command = { ...fields, ...("id" in fields && { id: idempotencyKeyId(i) }) } as Command;
    store.append(logIndex(i + 1), term(1), shop.run([command]).rows);
  }
  return store;
}

for (const source of ["the log", "a copy"])
  test(`a store that was filled from ${source} finds corrected and erased payments, and orders whose money has changed`, async () => {
    const store = await scratch.open();
    if (source === "the log") await fill(store);
    else
      await copyWholeSnapshot(await (await fill(new MemoryStore())).openSnapshot(), await store.beginCopy());
    for (const [filter, numbers] of expected) {
      const found = await findAllOrders(store, { ...filter, limit: 99 });
      assert.deepEqual(
        found.map(({ order }) => order.number),
        numbers,
        JSON.stringify(filter),
      );
    }
    assert.deepEqual((await store.digest()).problems, []);
  });
