import assert from "node:assert/strict";
import { afterEach, beforeEach, test } from "node:test";
import { goods, idempotencyKeyId, named, order, Shop } from "../../../app/fixture.test-support.ts";
import type { Command } from "../../../app/schema.ts";
import { integerBetween, seededRandom } from "../../../lib/random.ts";
import { logIndex, type OrderNumber, orderNumber, term } from "../../../lib/units.ts";
import { safeDefaultsSince } from "../../../market/versions.ts";
import { Scratch } from "../scratch.test-support.ts";

const scratch = new Scratch();
beforeEach(() => scratch.begin());
afterEach(() => scratch.end());

test("the store finds each purchase that shares a payment, and no untouched one that never has", async () => {
  const [store, shop, random] = [await scratch.open(), new Shop(), seededRandom(132)];
  let index = 0;
  const run = (command: object): void =>
    store.append(logIndex(++index), term(1), shop.run([command as Command]).rows);
  const send = (command: object): void => run({ ...command, id: idempotencyKeyId(index) });
  const items = [{ name: "Rope", priceMinor: 5, quantity: 9999 }];
  run({ kind: "found", rules: safeDefaultsSince, definition: { ...goods, items } });

  /** Each purchase's payment, by its first order. */
  const payments = new Map<number, string>();
  const [everShared, touched, erased] = [new Set<number>(), new Set<number>(), new Set<number>()];
  const sharers = (withErased = false): number[] =>
    [...Map.groupBy(payments, ([, payment]) => payment).values()]
      .map((group) => group.map(([number]) => number).filter((number) => withErased || !erased.has(number)))
      .flatMap((group) => (group.length > 1 ? group : []));
  for (let [step, next] = [1, 0]; step <= 1200; step++) {
    const [action, reference] = [integerBetween(random, 0, 19), `pi_${integerBetween(random, 0, 2000)}`];
    const old = integerBetween(random, 0, next);
    if (action > 2 || !payments.has(old) || touched.has(old) || erased.has(old)) {
      send({ ...order(idempotencyKeyId(0), "buy", named("Rope", 1)), reference, customer: `buyer ${next}` });
      payments.set(next++, reference);
    } else if (action === 0) {
      run({
        kind: "forget-customer",
        customer: `buyer ${old}`,
        orders: [old],
        changes: [],
      });
      erased.add(old);
    } else if (action === 1) {
      send({ kind: "set-payment", order: old, purchase: [old], sharers: [], paid: "provider", reference });
      payments.set(old, reference);
      touched.add(old);
    } else {
      const returned = { lines: [{ line: 0, quantity: 1 }], restock: true };
      send({ kind: "exchange", order: old, returned, shape: "single", lines: [named("Rope", 1)] });
      touched.add(old).add(next++);
    }
    for (const number of sharers(true)) everShared.add(number);
    if (step % 400 !== 0) continue;
    const found: number[] = [];
    for (let before: OrderNumber | undefined = orderNumber(next); before !== undefined;) {
      const page = await store.orders({ unsettled: true, mayNeedStaff: true, before, limit: next + 1 });
      found.push(...page.numbers);
      before = page.next;
    }
    assert.ok(sharers().length > 20);
    assert.deepEqual(
      sharers().filter((number) => !found.includes(number)),
      [],
    );
    assert.deepEqual(
      found.filter((number) => !everShared.has(number) && !touched.has(number)),
      [],
    );
  }
});
