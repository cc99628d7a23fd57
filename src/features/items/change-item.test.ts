import assert from "node:assert/strict";
import { test } from "node:test";
import {
  findItem,
  goods,
  idempotencyKeyId,
  named,
  openShop,
  order,
  requestIdInSession,
} from "../../app/fixture.test-support.ts";
import type { CommandOf } from "../../app/schema.ts";
import { itemId } from "../../lib/units.ts";
import type { MarketDefinition } from "../../market/definition/definition.ts";
import { ItemSearch } from "../../market/items/item-search.ts";
import type { RequestId } from "../../market/values/request-id.ts";
import { safeDefaultsSince } from "../../market/versions.ts";

type Change = Omit<CommandOf<"change-item">, "kind" | "id" | "item">;

function changeItemCommand(id: RequestId, what: Change, name = "Lamp"): CommandOf<"change-item"> {
  return { kind: "change-item", id, item: { kind: "name", name }, ...what };
}

test("`change-item` changes only the fields that it names", () => {
  const shop = openShop();
  const before = findItem(shop.market, { kind: "id", id: itemId(1) });
  const cases: readonly (readonly [Change, object])[] = [
    [{ priceMinor: 0 }, { priceMinor: 0 }],
    [{ delta: 5 }, { quantity: 15, supplied: 15 }],
    [{ delta: -15 }, { quantity: 0, supplied: 0 }],
    [{ title: "A lamp" }, { title: "A lamp" }],
    [
      { topic: "Light", priceMinor: 7, delta: 1 },
      { topic: "Light", priceMinor: 7, quantity: 1, supplied: 1 },
    ],
  ];
  let expected: object = { ...before };
  for (const [i, [what, changed]] of cases.entries()) {
    const reply = shop.runOne(changeItemCommand(requestIdInSession(i), what, "LAMP"));
    expected = { ...expected, ...changed, changed: shop.market.position };
    assert.deepEqual(reply, { kind: "item-changed", position: shop.market.position, item: expected });
  }
  assert.deepEqual(
    new ItemSearch(shop.market, { topic: "light", limit: 9 }).run()?.map(({ id }) => id),
    [1],
  );
});

test("removing more units than the shop supplied is allowed, and makes the item's `supplied` counter negative", () => {
  const shop = openShop();
  shop.run([
    order(requestIdInSession(0), "sell", named("Lamp", 30)),
    changeItemCommand(requestIdInSession(1), { delta: -40 }),
  ]);
  const item = findItem(shop.market, { kind: "name", name: "Lamp" });
  assert.deepEqual([item?.quantity, item?.volume, item?.supplied], [0, 30, -30]);
});

const marketWithLowMaximum: MarketDefinition = { ...goods, maxQuantity: 60 };
const refusalCases: readonly (readonly [string, CommandOf<"change-item">, object])[] = [
  [
    "an unknown item name",
    changeItemCommand(requestIdInSession(0), { delta: 1 }, "nix"),
    { reason: "item-not-found", item: "nix" },
  ],
  [
    "an unknown item id",
    { kind: "change-item", id: requestIdInSession(0), item: { kind: "id", id: itemId(9) }, delta: 1 },
    { reason: "item-not-found", item: "9" },
  ],
  [
    "a stock below zero",
    changeItemCommand(requestIdInSession(0), { delta: -11, priceMinor: 1 }),
    { reason: "insufficient-stock", id: 1, name: "Lamp", requested: 11, available: 10 },
  ],
  [
    "a stock above the maximum",
    changeItemCommand(requestIdInSession(0), { delta: 51, title: "many" }),
    { reason: "max-quantity-exceeded", id: 1, name: "Lamp", requested: 51, available: 50 },
  ],
];
for (const [what, command, refusal] of refusalCases) {
  test(`change-item is refused for ${what}, and changes nothing`, () => {
    const shop = openShop(marketWithLowMaximum);
    assert.deepEqual(shop.runOne(command), { kind: "refused", position: 3, refusal });
    assert.deepEqual(shop.lastItems, []);
  });
}

test("repeating `change-item` with its idempotency key returns the original reply, and changes the stock only once", () => {
  const shop = openShop();
  const first = shop.runOne(changeItemCommand(idempotencyKeyId(1), { delta: 5 }));
  shop.runOne(changeItemCommand(requestIdInSession(0), { delta: 5 }));
  const again = shop.runOne(changeItemCommand(idempotencyKeyId(1), { delta: 5 }));
  assert.deepEqual(again.kind === "replayed" && again.answer.outcome, { kind: "reply", reply: first });
  assert.equal(shop.runOne(changeItemCommand(idempotencyKeyId(1), { delta: 6 })).kind, "key-reused");
  assert.equal(findItem(shop.market, { kind: "name", name: "Lamp" })?.quantity, 20);
});

test("variants that got the same options under older rules can still be edited", () => {
  const shop = openShop(goods, safeDefaultsSince);
  const product = { name: "Tee", options: [{ name: "size", value: "M" }] };
  let sequence = 0;
  const join = (id: number) =>
    shop.runOne({
      kind: "edit-item",
      id: requestIdInSession(sequence++),
      item: { kind: "id", id: itemId(id) },
      product,
    }).kind;
  assert.deepEqual([1, 2].map(join), ["item-changed", "item-changed"]);
  shop.runOne({ kind: "adopt-rules", version: safeDefaultsSince + 1 });
  assert.deepEqual([1, 3].map(join), ["item-changed", "refused"]);
});
