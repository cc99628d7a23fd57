/** The law of "none": a request with `null` or `[]` for none is the same request as one without that field. */
import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { idempotencyKeyId } from "../../../app/fixture.test-support.ts";
import { encodeCommand } from "../../../app/schema.ts";
import { byDepth } from "../../../lib/depth.test-support.ts";
import { orderNumber, position } from "../../../lib/units.ts";
import { shopFor } from "../../../processes/frontend/test-support/shop.test-support.ts";

const mug = { name: "Mug", quantity: 1 };

test("a request that spells out what it lacks is a repeat of the request that omits it", async (t) => {
  const { ok, add } = await shopFor(t);
  await add("Mug", { quantity: 9, requiresShipping: true });
  const hold = await ok("POST /holds", mug);
  const texts = ["customer", "reference", "metadata", "ticket"];
  const requests: readonly (readonly [string, object, string[]])[] = [
    ["POST /orders", mug, [...texts, "adjustments"]],
    ["POST /holds", mug, texts],
    [`POST /holds/${hold.id}/confirm`, {}, ["metadata", "adjustments"]],
    ["POST /orders/0/fulfillments", {}, ["tracking", "note"]],
    ["POST /orders/0/exchange", { lines: [mug], return: [{ line: 0, quantity: 1 }] }, ["ticket"]],
    ["POST /orders/1/cancel", {}, ["note"]],
    [
      "POST /stocks",
      { name: "Pot", priceMinor: 1, quantity: 1 },
      ["title", "topic", "sku", "product", "options", "uses"],
    ],
  ];
  for (const [seed, [request, body, names]] of requests.entries()) {
    const headers = { "idempotency-key": `request-${seed}` };
    const first = await ok(request, body, headers);
    for (const [i, drawn] of [
      names,
      names,
      [],
      ...(await fc.sample(fc.subarray(names), { seed, numRuns: 3 })),
    ].entries()) {
      const nones = drawn.map((name) => [name, name === "metadata" && i % 2 === 1 ? [] : null]);
      const spelled = { ...body, ...Object.fromEntries(nones) };
      assert.deepEqual(await ok(request, Object.keys(spelled).length === 0 ? [] : spelled, headers), first);
    }
  }
  await ok("POST /orders/batch", { orders: [{ ...mug, customer: null, metadata: [] }] });
  await add("Cup", { quantity: 1, product: "Cups", options: [] });
});

test("null drops no safeguard, filter or amount, and still removes what it removed", async (t) => {
  const { ok, add, refused } = await shopFor(t);
  await add("Mug", { quantity: 9, maxPerCustomer: 5 });
  const purchase = { ...mug, customer: "ann", metadata: { a: "1", b: "2" } };
  await ok("POST /orders", purchase);
  const hold = await ok("POST /holds", purchase);
  for (const [request, body, names] of [
    ["POST /orders", purchase, ["maxPriceMinor", "from", "split", "type"]],
    [`POST /holds/${hold.id}/confirm`, {}, ["version", "totalMinor", "grandTotalMinor", "reference"]],
    ["POST /holds/release", { name: "Mug" }, ["customer", "ids"]],
    ["POST /orders/0/fulfillments", {}, ["lines"]],
    ["PATCH /stocks/Mug", { onHand: 1 }, ["expected", "sku"]],
    [
      "POST /orders/0/exchange",
      { lines: [mug], return: [{ line: 0, quantity: 1 }] },
      ["customer", "reference", "metadata"],
    ],
    ["PATCH /orders/0", {}, ["metadata"]],
  ] as const)
    for (const name of names) {
      const { message } = await refused("malformed", request, { ...body, [name]: null });
      assert.match(message, new RegExp(`${name} must .* got null`, "i"));
    }
  await refused("malformed", "POST /orders", { ...purchase, metadata: ["a"] });
  await refused("customer-required", "POST /orders", { ...mug, customer: null });
  await ok("PATCH /orders/0", { metadata: [] });
  assert.deepEqual((await ok("PATCH /orders/0", { metadata: { a: null } })).metadata, { b: "2" });
  assert.equal((await ok("PATCH /stocks/Mug", { maxPerCustomer: null })).maxPerCustomer, undefined);
});

test("an integer that is missing or out of range is refused with its field and its range", async (t) => {
  const { refused } = await shopFor(t);
  for (const quantity of [undefined, 0, 1.5])
    assert.partialDeepStrictEqual(
      await refused("malformed", "POST /orders", { lines: [{ name: "FishCo", quantity }] }),
      { field: "lines[0].quantity", minimum: 1, maximum: 1_000_000 },
    );
});

test("a refund with a reference must say how it is paid, but the retry of one that 1.0 accepted gets its reply", async (t) => {
  const { ok, refused, upgrade } = await shopFor(t, { replayedRules: 15 });
  await ok("POST /orders", { name: "FishCo", quantity: 1, reference: "card-1" });
  const [refund, ticket] = ["POST /orders/0/refunds", { refundMinor: 1, reference: "ticket-78" }];
  const [oldKey, newKey] = [{ "idempotency-key": "old" }, { "idempotency-key": "new" }];
  const accepted = await ok(refund, ticket, oldKey);
  await upgrade();
  assert.deepEqual(await ok(refund, ticket, oldKey), accepted);
  for (const request of [refund, `${refund}?dryRun=true`])
    assert.equal((await refused("field-required", request, ticket, newKey)).field, "paidElsewhere");
  await ok(refund, { ...ticket, paidElsewhere: false }, newKey);
  assert.equal((await ok("GET /orders/0/purchase")).balance.byProviderMinor, 1);
});

test("the exchange of a taxed order needs adjustments, which may be empty", async (t) => {
  const { ok, refused, add, quantities } = await shopFor(t);
  await add("Mug", { quantity: 9 });
  const exchange = { return: [{ line: 0, quantity: 1 }], lines: [mug] };
  for (const included of [false, true]) {
    const { number } = await ok("POST /orders", {
      ...mug,
      adjustments: [{ kind: "tax", amountMinor: 16, included }],
    });
    const [request, key] = [`POST /orders/${number}/exchange`, { "idempotency-key": `exchange-${number}` }];
    for (const adjustments of [undefined, null])
      assert.equal(
        (await refused("field-required", request, { ...exchange, adjustments }, key)).field,
        "adjustments",
      );
    const untaxed = await ok(request, { ...exchange, adjustments: [] }, key);
    await ok(`POST /orders/${untaxed.number}/exchange`, exchange);
  }
  assert.deepEqual(await quantities("Mug"), [7]);
});

test("the exchange of a discounted shirt for another size needs adjustments, once the rules of 2.0 are left", async (t) => {
  const { ok, refused, add, upgrade } = await shopFor(t, { rules: 16 });
  for (const size of ["S", "M"]) await add(size, { priceMinor: 2000, quantity: 9 });
  const adjustments = [{ kind: "discount", amountMinor: -500 }];
  for (let i = 0; i < 3; i++) await ok("POST /orders", { name: "S", quantity: 1, adjustments });
  const swap = { return: [{ line: 0, quantity: 1 }], lines: [{ name: "M", quantity: 1 }] };
  const difference = async (...call: Parameters<typeof ok>) => (await ok(...call)).exchange.differenceMinor;
  const [old, key] = [{ "idempotency-key": "old" }, { "idempotency-key": "swap" }];
  assert.equal(await difference("POST /orders/0/exchange", swap, old), 500);
  await upgrade();
  assert.equal(await difference("POST /orders/0/exchange", swap, old), 500);
  assert.equal((await refused("field-required", "POST /orders/1/exchange", swap, key)).field, "adjustments");
  assert.equal(await difference("POST /orders/1/exchange", { ...swap, adjustments }, key), 0);
  assert.equal(await difference("POST /orders/2/exchange", { ...swap, adjustments: [] }), 500);
});

test("in drawn orders, a swap for the same goods without adjustments is either refused or costs nothing", async (t) => {
  const { ok, send, add } = await shopFor(t);
  const names = ["Mug", "Cup", "Pot"];
  for (const [i, name] of names.entries()) await add(name, { priceMinor: 1000 + 350 * i, quantity: 900 });
  const amountMinor = fc.constantFrom(0, 90, 150);
  const line = fc.constantFrom({}, { line: 0 }, { line: 1 }, { line: 2 });
  const adjustment = fc.oneof(
    fc
      .tuple(amountMinor, fc.oneof(line, fc.constant({ of: "shipping" })))
      .map(([minor, part]) => ({ kind: "discount", amountMinor: 0 - minor, ...part })),
    amountMinor.map((minor) => ({ kind: "fee", amountMinor: minor })),
  );
  const drawn = fc.tuple(fc.array(adjustment, { maxLength: 3 }), fc.subarray([0, 1, 2], { minLength: 1 }));
  const seen = { refused: 0, free: 0 };
  for (const [adjustments, swapped] of await fc.sample(drawn, { seed: 145, numRuns: byDepth(40, 150) })) {
    const { number } = await ok("POST /orders", {
      lines: names.map((name) => ({ name, quantity: 2 })),
      adjustments: [{ kind: "shipping", amountMinor: 490 }, ...adjustments],
    });
    const request = `POST /orders/${number}/exchange`;
    const swap = {
      return: swapped.map((line) => ({ line, quantity: 1 })),
      lines: swapped.map((line) => ({ name: names[line], quantity: 1 })),
    };
    const { data, error } = await send(request, swap);
    seen[error ? "refused" : "free"]++;
    if (error) assert.equal(error.field, "adjustments");
    const { exchange } = data ?? (await ok(request, { ...swap, adjustments: [] }));
    assert.equal(exchange.differenceMinor !== 0, error !== undefined, JSON.stringify([adjustments, swapped]));
  }
  assert.ok(seen.refused > 5 && seen.free > 5, JSON.stringify(seen));
});

test("a return of units that may have left either of two locations must say where they are", async (t) => {
  const { ok, refused, add, upgrade, world } = await shopFor(t, { replayedRules: 15 });
  for (const name of ["north", "south"]) await ok("POST /locations", { name });
  const locations = ["north", "south"].map((name) => ({ name, quantity: 3 }));
  await add("Mug", { requiresShipping: true, locations });
  await ok("POST /orders", { name: "Mug", quantity: 6 });
  await ok("POST /orders/0/fulfillments");
  const shelves = async () =>
    (await ok("GET /stocks/Mug")).locations.map(({ onHand }: { onHand: number }) => onHand);
  const [path, one] = ["POST /orders/0/return", { lines: [{ line: 0, quantity: 1 }] }];
  const [oldKey, newKey] = [{ "idempotency-key": "old" }, { "idempotency-key": "new" }];
  await ok(path, one, oldKey);
  await upgrade();
  await ok(path, one, oldKey);
  for (const request of [path, `${path}?dryRun=true`])
    assert.equal((await refused("field-required", request, one, newKey)).field, "location");
  await refused("field-required", "POST /orders/0/exchange", { return: one.lines, lines: [mug] });
  assert.deepEqual(await shelves(), [0, 1]);
  await ok(path, { ...one, location: "north" });
  // A restore keeps a return without its location.
  const carried = { id: idempotencyKeyId(1), order: orderNumber(0), by: { carriedFrom: position(9_000) } };
  world.market.submit([encodeCommand({ kind: "return-units", ...carried, ...one, restock: true })]);
  await refused("field-required", path, one, newKey);
  await ok(path, one);
  assert.deepEqual(await shelves(), [2, 2]);
});
