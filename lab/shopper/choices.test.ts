import assert from "node:assert/strict";
import { test } from "node:test";
import { createRandomChoices, type MarketLimits } from "./choices.ts";
import { defaultShopOptions, type ShopOptions } from "./options.ts";

const noMarketLimits: MarketLimits = { oneSide: () => undefined, quantityMax: Number.POSITIVE_INFINITY };
const itemNames = ["a", "b", "c", "d"];

function countItemChoices(options: Partial<ShopOptions>): number[] {
  const choices = createRandomChoices({ ...defaultShopOptions, ...options }, 0, itemNames, noMarketLimits);
  const count = new Map<string, number>();
  for (let i = 0; i < 10_000; i++) {
    const name = choices.item();
    count.set(name, (count.get(name) ?? 0) + 1);
  }
  return itemNames.map((name) => count.get(name) ?? 0);
}

test("with `items: uniform`, a simulated client chooses each item about equally often", () => {
  for (const count of countItemChoices({ items: "uniform" }))
    assert(Math.abs(count - 2_500) < 250, String(count));
});

test("with `items: zipf`, a simulated client chooses items in proportion to 1/rank", () => {
  const total = 1 + 1 / 2 + 1 / 3 + 1 / 4;
  countItemChoices({ items: "zipf" }).forEach((count, at) => {
    const expected = 10_000 / (at + 1) / total;
    assert(Math.abs(count - expected) < 250, `${count} for ${expected}`);
  });
});

test("random order quantities stay within the configured range, and include both of its ends", () => {
  const choices = createRandomChoices(
    { ...defaultShopOptions, quantity: { low: 3, high: 5 } },
    0,
    itemNames,
    noMarketLimits,
  );
  const seen = new Set(Array.from({ length: 200 }, () => choices.quantity()));
  assert.deepEqual([...seen].sort(), [3, 4, 5]);
});

test("each simulated shopper makes its own random choices, within the kinds of order that the market allows", () => {
  const items = (client: number): string[] => {
    const choices = createRandomChoices(defaultShopOptions, client, itemNames, noMarketLimits);
    return Array.from({ length: 50 }, () => choices.item());
  };
  assert.notDeepEqual(items(0), items(1));
  const onlyBuys = createRandomChoices(defaultShopOptions, 0, itemNames, {
    ...noMarketLimits,
    oneSide: () => "buy",
  });
  assert(Array.from({ length: 50 }, () => onlyBuys.side()).every((side) => side === "buy"));
});
