import assert from "node:assert/strict";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, beforeEach, test } from "node:test";
import { inSession, named, openShop, order } from "../../app/fixture.test-support.ts";
import type { Command } from "../../app/schema.ts";
import { logIndex, orderNumber, term } from "../../lib/units.ts";
import { Scratch } from "./scratch.test-support.ts";

const scratch = new Scratch();
beforeEach(() => scratch.begin());
afterEach(() => scratch.end());

test("an erased customer's texts are nowhere in the files, not even in their unused parts", async () => {
  const store = await scratch.open();
  const shop = openShop();
  let index = 0;
  const append = (...commands: readonly Command[]): void => {
    store.append(logIndex(++index), term(1), shop.run(commands).rows);
  };
  const orders = Array.from({ length: 300 }, (_, i): Command => {
    const customer = i % 3 === 0 ? "Ann Example" : "Bob Example";
    return { ...order(inSession(i), "sell", named("Lamp", 1)), customer, reference: `parcel of ${customer}` };
  });
  append(...orders);
  await store.flush();
  const numbers = orders.map((_, number) => orderNumber(number));
  append({ kind: "forget-customer", customer: "Ann Example", orders: numbers, changes: [] });
  await store.flush();
  for (const isOpen of [true, false]) {
    if (!isOpen) await store.close();
    const files = readdirSync(scratch.dir).map((name) => readFileSync(join(scratch.dir, name)));
    assert.ok(files.some((bytes) => bytes.includes("Bob Example")));
    assert.ok(!files.some((bytes) => bytes.includes("Ann Example")));
  }
});
