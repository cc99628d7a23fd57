import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { anyCharacter } from "../../lib/characters.test-support.ts";
import { itemId, orderNumber, position } from "../../lib/units.ts";
import type { OrderRow } from "../tables/rows.ts";
import { formatMinorUnits } from "../values/money.ts";
import { placedOrderForApi } from "./order-for-api.ts";
import { createRenderer, type Renderer } from "./renderer.ts";

test("an amount in minor units is formatted as an exact decimal without trailing zeros", () => {
  const cases = [
    [1799, 2, "17.99"],
    [1500, 2, "15"],
    [1510, 2, "15.1"],
    [5, 2, "0.05"],
    [0, 2, "0"],
    [100, 0, "100"],
    [1001, 3, "1.001"],
    [Number.MAX_SAFE_INTEGER, 2, "90071992547409.91"],
  ] as const;
  for (const [minor, decimals, text] of cases) assert.equal(formatMinorUnits(minor, decimals), text);
});

test("any amount formatted as a decimal converts back to the same number of minor units", async () => {
  await fc.assert(
    fc.property(fc.maxSafeNat(), fc.integer({ min: 0, max: 4 }), (minor, decimals) => {
      const [whole, fraction = ""] = formatMinorUnits(minor, decimals).split(".");
      assert.equal(BigInt(`${whole}${fraction.padEnd(decimals, "0")}`), BigInt(minor));
    }),
  );
});

const singleItemOrder: OrderRow = {
  number: orderNumber(7),
  position: position(12),
  side: "buy",
  shape: "single",
  lines: [{ id: itemId(1), name: "tux", quantity: 2, priceMinor: 2599 }],
  totalMinor: 5198,
  at: Date.UTC(2026, 0, 2, 3, 4, 5, 6),
};

const placedJson = (renderer: Renderer, order: OrderRow): string =>
  JSON.stringify(placedOrderForApi({ order }, renderer));

test("the JSON of a single-item order repeats the item's name, quantity and price as top-level fields", () => {
  const line = { id: 1, name: "tux", quantity: 2, price: 25.99, priceMinor: 2599 };
  assert.deepEqual(JSON.parse(placedJson(createRenderer("USD"), singleItemOrder)), {
    number: 7,
    order_number: 7,
    transaction_number: 7,
    type: "buy",
    status: "filled",
    lines: [line],
    name: "tux",
    quantity: 2,
    price: 25.99,
    total: 51.98,
    totalMinor: 5198,
    currency: "USD",
    at: "2026-01-02T03:04:05.006Z",
  });
});

test("an order with several lines shows its lines, reference and customer, but no top-level item", () => {
  const row: OrderRow = { ...singleItemOrder, shape: "lines", reference: 'r"1\\', customer: "🦊\u2028" };
  const state = { order: row, cancellation: undefined };
  const shown = JSON.parse(createRenderer("JPY").order(state)) as Record<string, unknown>;
  assert.deepEqual([shown.number, shown.order_number], [7, 7]);
  assert.equal(shown.total, 5198);
  assert.equal(shown.reference, 'r"1\\');
  assert.equal(shown.customer, "🦊\u2028");
  for (const field of ["name", "quantity", "price"]) assert.ok(!(field in shown));
});

test("retrying an order returns the original reply, even though reading the order now shows it as cancelled", () => {
  const renderer = createRenderer("USD");
  const cancellation = {
    order: singleItemOrder.number,
    position: position(90),
    at: singleItemOrder.at + 1_000,
  };
  const shown = JSON.parse(renderer.order({ order: singleItemOrder, cancellation })) as Record<
    string,
    unknown
  >;
  assert.deepEqual(
    [shown.status, shown.at, shown.cancelledAt],
    ["cancelled", "2026-01-02T03:04:05.006Z", "2026-01-02T03:04:06.006Z"],
  );
  const placed = JSON.parse(placedJson(renderer, singleItemOrder)) as Record<string, unknown>;
  assert.deepEqual([placed.status, "cancelledAt" in placed], ["filled", false]);
});

test("an item's name survives rendering as JSON and parsing, whatever characters it has", async () => {
  const item = { id: itemId(1), priceMinor: 1, quantity: 1, volume: 0, supplied: 1, changed: position(1) };
  await fc.assert(
    fc.property(fc.string({ unit: anyCharacter }), (name) => {
      const shown = JSON.parse(createRenderer("USD").item({ ...item, name })) as { name: string };
      assert.equal(shown.name, name);
    }),
  );
});

const anyAmount = fc.oneof(fc.nat(), fc.integer({ min: 1e14, max: 1e15 }), fc.maxSafeNat());
const anyRenderer = fc
  .tuple(fc.nat(4), fc.constantFrom("staff", "public", "public-without-figures"))
  .map(([digits, audience]) => createRenderer("USD", digits).for(audience));

test("the prices of orders and items are written with all their digits, also if they have 16", async () => {
  await fc.assert(
    fc.property(anyRenderer, anyAmount, (renderer, priceMinor) => {
      const price = formatMinorUnits(priceMinor, renderer.digits);
      const line = { id: itemId(1), name: "tux", quantity: 1, priceMinor };
      const order = { ...singleItemOrder, lines: [line], totalMinor: priceMinor };
      const amountsIn = (json: string) =>
        Array.from(json.matchAll(/"(?:price|total)":([^,]+)/g), ([, text]) => text);
      assert.deepEqual(amountsIn(renderer.order({ order, cancellation: undefined })), [price, price, price]);
      assert.deepEqual(amountsIn(placedJson(renderer, order)), [price, price, price]);
      assert.deepEqual(amountsIn(renderer.item({ ...line, volume: 3, supplied: 9, changed: position(1) })), [
        price,
      ]);
    }),
  );
});
