import assert from "node:assert/strict";
import { test } from "node:test";
import {
  acknowledgement,
  at,
  changedItems,
  findItem,
  goods,
  idempotencyKeyId,
  named,
  openShop,
  order,
  requestIdInSession,
} from "../../app/fixture.test-support.ts";
import { itemId } from "../../lib/units.ts";
import type { MarketDefinition } from "../../market/definition/definition.ts";
import type { LineRequest } from "./order-request.ts";

const lampId = { kind: "id", id: itemId(1) } as const;

test("a purchase reduces the item's stock and increases its traded volume, even if the item's name is given in capitals", () => {
  const shop = openShop();
  const command = {
    ...order(requestIdInSession(0), "buy", named("LAMP", 3)),
    reference: "R-1",
    customer: "Ada",
  };
  assert.deepEqual(shop.runOne(command), {
    kind: "placed",
    position: 3,
    order: {
      number: 0,
      position: 3,
      side: "buy",
      shape: "single",
      lines: [{ id: 1, name: "Lamp", quantity: 3, priceMinor: 500, sku: null }],
      totalMinor: 1_500,
      reference: "R-1",
      customer: "Ada",
      at,
    },
  });
  assert.deepEqual(findItem(shop.market, lampId), {
    id: 1,
    name: "Lamp",
    topic: "Home",
    priceMinor: 500,
    quantity: 7,
    volume: 3,
    sellVolume: 0,
    supplied: 10,
    changed: 3,
  });
});

test("a sell order increases both the item's stock and its trading volume", () => {
  const shop = openShop();
  assert.equal(shop.runOne(order(requestIdInSession(0), "sell", named("Lamp", 5))).kind, "placed");
  const item = findItem(shop.market, lampId);
  assert.deepEqual([item?.quantity, item?.volume, item?.supplied], [15, 5, 10]);
});

test("an item has no sell volume if some of its orders were not counted, or if customers cannot sell", () => {
  const upgraded = openShop(goods, 11);
  upgraded.runOne(order(requestIdInSession(0), "sell", named("Lamp", 5)));
  upgraded.runOne({ kind: "adopt-rules", version: 12 });
  upgraded.runOne(order(requestIdInSession(1), "sell", named("Lamp", 1), named("Rope", 2)));
  const shop = openShop({ ...goods, sides: ["buy"] });
  shop.runOne(order(requestIdInSession(0), "buy", named("Lamp", 1)));
  assert.deepEqual(
    [...upgraded.lastItems, ...shop.lastItems].map(({ volume, sellVolume }) => [volume, sellVolume]),
    [
      [6, undefined],
      [2, 2],
      [1, undefined],
    ],
  );
});

test("an order that refers to an item by id stores the item's name in its line", () => {
  const reply = openShop().runOne(order(requestIdInSession(0), "buy", { item: lampId, quantity: 1 }));
  assert.equal(reply.kind === "placed" && reply.order.lines[0]?.name, "Lamp");
});

test("order numbers count from 0 without gaps, and refused orders get no number", () => {
  const shop = openShop();
  const { replies } = shop.run([
    order(requestIdInSession(0), "buy", named("Lamp", 1)),
    order(requestIdInSession(1), "buy", named("Lamp", 11)),
    order(requestIdInSession(2), "buy", named("Lamp", 1)),
  ]);
  const numbers = replies.map((reply) => (reply.kind === "placed" ? reply.order.number : reply.kind));
  assert.deepEqual(numbers, [0, "refused", 1]);
  assert.deepEqual(
    replies.map((reply) => reply.position),
    [3, 4, 5],
  );
});

const lamp = { id: 1, name: "Lamp" };
const rope = { id: 2, name: "Rope" };
const buyOnlyMarket: MarketDefinition = { ...goods, sides: ["buy"] };
const { maxQuantity: _most, maxPerOrder: _perOrder, ...unbounded } = goods;
const expensiveMarket: MarketDefinition = {
  ...unbounded,
  items: [{ name: "Lamp", priceMinor: 1_000_000_000_000, quantity: 1_000_000_000_000 }],
};

interface RefusalCase {
  readonly of: string;
  readonly definition?: MarketDefinition;
  readonly side: "buy" | "sell";
  readonly lines: readonly LineRequest[];
  readonly refusal: unknown;
}

const refusalCases: readonly RefusalCase[] = [
  {
    of: "a side that the market does not allow",
    definition: buyOnlyMarket,
    side: "sell",
    lines: [named("Lamp", 1)],
    refusal: { reason: "side-not-allowed", side: "sell" },
  },
  {
    of: "an unknown item name",
    side: "buy",
    lines: [named("Lamp", 1), named("Nix", 1)],
    refusal: { reason: "item-not-found", line: 1, item: "Nix" },
  },
  {
    of: "an unknown item id",
    side: "buy",
    lines: [{ item: { kind: "id", id: itemId(9) }, quantity: 1 }],
    refusal: { reason: "item-not-found", line: 0, item: "9" },
  },
  {
    of: "the id 0, which no item has",
    side: "buy",
    lines: [{ item: { kind: "id", id: itemId(0) }, quantity: 1 }],
    refusal: { reason: "item-not-found", line: 0, item: "0" },
  },
  {
    of: "a name that differs in the case of a non-ASCII letter",
    side: "sell",
    lines: [named("äpfel", 1)],
    refusal: { reason: "item-not-found", line: 0, item: "äpfel" },
  },
  {
    of: "a quantity above the stock",
    side: "buy",
    lines: [named("Rope", 1), named("Lamp", 11)],
    refusal: { reason: "insufficient-stock", line: 1, ...lamp, requested: 11, available: 10 },
  },
  {
    of: "lines whose sum exceeds the stock",
    side: "buy",
    lines: [named("Rope", 1), named("Lamp", 6), { item: lampId, quantity: 5 }],
    refusal: { reason: "insufficient-stock", line: 1, ...lamp, requested: 11, available: 10 },
  },
  {
    of: "a quantity above the maximum per order",
    side: "buy",
    lines: [named("Rope", 30), named("rope", 11)],
    refusal: { reason: "max-quantity-exceeded", line: 0, ...rope, requested: 41, available: 40 },
  },
  {
    of: "selling more than the maximum stock allows",
    definition: { ...goods, maxQuantity: 60 },
    side: "sell",
    lines: [named("Rope", 6), named("Rope", 5)],
    refusal: { reason: "max-quantity-exceeded", line: 0, ...rope, requested: 11, available: 10 },
  },
  {
    of: "selling beyond the largest possible stock",
    definition: expensiveMarket,
    side: "sell",
    lines: [named("Lamp", 1)],
    refusal: { reason: "max-quantity-exceeded", line: 0, ...lamp, requested: 1, available: 0 },
  },
  {
    of: "a purchase above the buyer's limit",
    side: "buy",
    lines: [named("Rope", 1, 150), named("Lamp", 1, 499)],
    refusal: { reason: "price-changed", line: 1, ...lamp, priceMinor: 500, limitMinor: 499 },
  },
  {
    of: "a sale below the seller's limit",
    side: "sell",
    lines: [named("Lamp", 1, 501)],
    refusal: { reason: "price-changed", line: 0, ...lamp, priceMinor: 500, limitMinor: 501 },
  },
  {
    of: "a total above the largest safe integer",
    definition: expensiveMarket,
    side: "buy",
    lines: [named("Lamp", 9_000), named("Lamp", 8)],
    refusal: { reason: "out-of-range", what: "total" },
  },
];

for (const { of, definition, side, lines, refusal } of refusalCases) {
  test(`an order is refused because of ${of}, and nothing changes`, () => {
    const shop = openShop(definition ?? goods);
    const before = [1, 2, 3].map((id) => findItem(shop.market, { kind: "id", id: itemId(id) }));
    assert.deepEqual(shop.runOne(order(requestIdInSession(0), side, ...lines)), {
      kind: "refused",
      position: 3,
      refusal,
    });
    const after = [1, 2, 3].map((id) => findItem(shop.market, { kind: "id", id: itemId(id) }));
    assert.deepEqual(after, before);
    assert.deepEqual(shop.lastItems, []);
    assert.equal(shop.orders.length, 0);
  });
}

test("an order is filled if the item's price equals the order's price limit", () => {
  const shop = openShop();
  assert.equal(shop.runOne(order(requestIdInSession(0), "buy", named("Lamp", 1, 500))).kind, "placed");
  assert.equal(shop.runOne(order(requestIdInSession(1), "sell", named("Lamp", 1, 500))).kind, "placed");
});

test("orders at the limits are accepted: buying the whole stock, selling up to the maximum stock, and the largest total", () => {
  assert.equal(openShop().runOne(order(requestIdInSession(0), "buy", named("Lamp", 10))).kind, "placed");
  assert.equal(
    openShop({ ...goods, maxQuantity: 60 }).runOne(order(requestIdInSession(0), "sell", named("Rope", 10)))
      .kind,
    "placed",
  );
  const reply = openShop(expensiveMarket).runOne(order(requestIdInSession(0), "buy", named("Lamp", 9_007)));
  assert.equal(reply.kind === "placed" && reply.order.totalMinor, 9_007_000_000_000_000);
});

test("an order may name one item in several lines with different spellings, and each line stores the canonical name", () => {
  const reply = openShop().runOne(order(requestIdInSession(0), "buy", named("Lamp", 4), named("lamp", 6)));
  assert.ok(reply.kind === "placed");
  assert.deepEqual(
    reply.order.lines.map((line) => [line.name, line.quantity]),
    [
      ["Lamp", 4],
      ["Lamp", 6],
    ],
  );
  assert.equal(reply.order.totalMinor, 5_000);
});

test("a refused order does not affect the next order of the same item", () => {
  const shop = openShop();
  shop.runOne(order(requestIdInSession(0), "buy", named("Lamp", 9), named("Lamp", 9)));
  assert.equal(shop.runOne(order(requestIdInSession(1), "buy", named("Lamp", 10))).kind, "placed");
});

test("if one log entry changes an item several times, the list of changed items contains only the item's final state", () => {
  const shop = openShop();
  const { rows } = shop.run([
    order(requestIdInSession(0), "buy", named("Lamp", 1)),
    order(requestIdInSession(1), "buy", named("Rope", 1)),
    order(idempotencyKeyId(1), "buy", named("Lamp", 2)),
    acknowledgement(1),
  ]);
  assert.deepEqual(
    changedItems(rows).map((item) => [item.name, item.quantity, item.changed]),
    [
      ["Lamp", 7, 5],
      ["Rope", 49, 4],
    ],
  );
});

test("placing an order replaces the item object instead of mutating it", () => {
  const shop = openShop();
  const before = findItem(shop.market, lampId);
  const copy = structuredClone(before);
  shop.runOne(order(requestIdInSession(0), "buy", named("Lamp", 1)));
  assert.deepEqual(before, copy);
  assert.notEqual(findItem(shop.market, lampId), before);
});
