import assert from "node:assert/strict";
import { test } from "node:test";
import { goods, named, order, requestIdInSession, Shop } from "../../app/fixture.test-support.ts";
import { decodeCommand, encodeCommand, latestRules, restoreMarket } from "../../app/schema.ts";
import type { MarketDefinition } from "../definition/definition.ts";
import { validateDefinition } from "../definition/definition-validation.ts";
import { isBootstrapped, marketState } from "../state/market.ts";
import { bootstrapCommand } from "./bootstrap.ts";

const sevenItemMarket: MarketDefinition = {
  ...goods,
  items: Array.from({ length: 7 }, (_, i) => ({ name: `item ${i}.`, priceMinor: i, quantity: i })),
};

const bootstrapCommandAfter = (there?: number) =>
  decodeCommand(encodeCommand(bootstrapCommand(latestRules, sevenItemMarket, there, 3)));

test("a market bootstrapped by several commands has the items of the definition, in the same order", () => {
  const shop = new Shop();
  const bootstrapped: boolean[] = [];
  for (const there of [undefined, 3, 6]) {
    shop.runOne(bootstrapCommandAfter(there));
    bootstrapped.push(isBootstrapped(shop.market));
  }
  assert.deepEqual(bootstrapped, [false, false, true]);
  const items = shop.market.items.map(({ id, name, priceMinor, quantity }) => ({
    id,
    name,
    priceMinor,
    quantity,
  }));
  assert.deepEqual(
    items,
    sevenItemMarket.items.map((item, i) => ({ id: i + 1, ...item })),
  );
  assert.equal(shop.market.definition?.itemCount, 7);
  assert.deepEqual(validateDefinition(shop.market.definition), []);
});

test("a batch of a market's initial items is ignored if it is a duplicate or arrives out of sequence", () => {
  const shop = new Shop();
  shop.runOne(bootstrapCommandAfter());
  const counts = [6, 3, 3, 0, 6, 6, 7].map((there) => {
    shop.runOne(bootstrapCommandAfter(there));
    return shop.market.items.length;
  });
  assert.deepEqual(counts, [3, 6, 6, 6, 7, 7, 7]);
});

test("a market that was saved partway through loading its initial items can load the rest after a restore", () => {
  const shop = new Shop();
  shop.runOne(bootstrapCommandAfter());
  const restored = restoreMarket(marketState(shop.market));
  assert.equal(isBootstrapped(restored), false);
  const next = new Shop(restored);
  next.runOne(bootstrapCommandAfter(3));
  next.runOne(bootstrapCommandAfter(6));
  assert.ok(isBootstrapped(restored));
});

test("a market with few items is created by a single command, and then takes orders", () => {
  assert.deepEqual(bootstrapCommand(latestRules, sevenItemMarket, undefined), {
    kind: "found",
    rules: latestRules,
    definition: sevenItemMarket,
  });
  const shop = new Shop();
  shop.run([bootstrapCommand(latestRules, sevenItemMarket, undefined), { kind: "open-session" }]);
  const reply = shop.runOne(order(requestIdInSession(0), "buy", named("item 6.", 6)));
  assert.equal(reply.kind, "placed");
});
