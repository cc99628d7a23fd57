import assert from "node:assert/strict";
import { afterEach, beforeEach, test } from "node:test";
import { goods, idempotencyKeyId, named, order, Shop } from "../../../app/fixture.test-support.ts";
import { byDepth } from "../../../lib/depth.test-support.ts";
import { logIndex, term } from "../../../lib/units.ts";
import { findAllOrders } from "../../store/all-pages.test-support.ts";
import type { Store } from "../../store/port.ts";
import { Scratch } from "../scratch.test-support.ts";

const scratch = new Scratch();
beforeEach(() => scratch.begin());
afterEach(() => scratch.end());

const customerSpellings = [
  "A@example.org",
  "a@example.org",
  "b@example.org",
  " a@example.org",
  "a@example.org",
  "Ann",
];

async function assertFoundInAnySpelling(store: Store): Promise<void> {
  const numbersOf = async (customer: string) =>
    (await findAllOrders(store, { customer, limit: 99 })).map(({ order }) => order.number);
  for (const spelling of ["a@example.org", "A@EXAMPLE.org "])
    assert.deepEqual(await numbersOf(spelling), [4, 3, 1, 0]);
  assert.deepEqual([await numbersOf("Ann"), await numbersOf("ann")], [[5], []]);
}

for (const rules of byDepth([4], [1, 4])) {
  test(`a customer's orders are found under any spelling of their email address, also after a restart (rules version ${rules})`, async () => {
    const store = await scratch.open();
    const orders = customerSpellings.map((customer, i) => ({
      ...order(idempotencyKeyId(i), "buy", named("Rope", 1)),
      customer,
    }));
    const { rows } = new Shop().run([{ kind: "found", rules, definition: goods }, ...orders]);
    store.append(logIndex(1), term(1), rows);
    await assertFoundInAnySpelling(store);
    await store.flush();
    await assertFoundInAnySpelling(store);
    await store.close();
    await assertFoundInAnySpelling(await scratch.open());
  });
}
