import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { Ajv2020 } from "ajv/dist/2020.js";
import * as fc from "fast-check";
import { longTest } from "../../../../lib/depth.test-support.ts";
import { createParser, isValidTime } from "../../../http/schemas/reader.test-support.ts";
import { convertToJsonSchema } from "../../../openapi/json-schema.ts";
import { confirmationBody, holdChangeBody, newHoldBody } from "../../holds/schemas.ts";
import { itemChangeBody, newItemBody } from "../../items/item-body.ts";
import { batchBody, orderBody } from "./order-body.ts";
import { readWholeBatch } from "./whole-batch.test-support.ts";

const readOrderRequest = createParser(orderBody);
const readItemRequest = createParser(newItemBody);
const readItemChange = createParser(itemChangeBody);

type RefusalCases = readonly (readonly [body: unknown, message: RegExp])[];

function assertRefused(read: (body: unknown) => object, refusals: RefusalCases): void {
  for (const [body, expected] of refusals) {
    const problem = read(body) as { readonly reason?: string; readonly message?: string };
    assert.equal(problem.reason, "malformed", String(expected));
    assert.match(problem.message ?? "", expected);
    assert.ok((problem.message ?? "").length < 320, "a message stays short whatever was sent");
  }
}

const tux = { name: "tux", quantity: 1 };
const lineById = { id: 1, quantity: 1 };
const tooLongText = "x".repeat(129);

describe("parsing the body of an order", () => {
  test("a malformed order is refused with a short message that names the wrong field and the value received", () => {
    assertRefused(readOrderRequest, [
      [undefined, /got nothing/],
      [null, /got null/],
      [[tux], /got a list/],
      ["tux", /got "tux"/],
      [{}, /name must be a text of 1 to 128 characters; got nothing/],
      [{ name: "tux" }, /quantity must be an integer from 1 to 1,000,000; got nothing/],
      [{ ...tux, quantity: "5" }, /quantity must be an integer from 1 to 1,000,000; got "5"/],
      [{ ...tux, quantity: 1.5 }, /got 1.5/],
      [{ ...tux, quantity: -1 }, /got -1/],
      [{ ...tux, quantity: 0 }, /got 0/],
      [{ ...tux, quantity: Number.POSITIVE_INFINITY }, /got a number that is too large/],
      [{ ...tux, quantity: 2 ** 53 + 1 }, /got 9007199254740992/],
      [{ ...tux, quantity: 1_000_001 }, /got 1000001/],
      [{ ...tux, quantity: null }, /got null/],
      [{ ...tux, quantity: {} }, /got an object/],
      [{ ...tux, quantity: true }, /got true/],
      [{ ...tux, name: 5 }, /name must be a text.*got 5/],
      [{ ...tux, name: "" }, /name is empty/],
      [{ ...tux, name: "a\0b" }, /name has a control character/],
      [{ ...tux, name: "\ud83d" }, /name has half of a surrogate pair/],
      [{ ...tux, name: tooLongText }, /name is longer than 128 code points/],
      [{ ...tux, name: "x".repeat(100_000) }, /name is longer than 128 code points/],
      [{ ...tux, qty: 1 }, /"qty" is not a field of an order/],
      [{ ...tux, ["x".repeat(1_000)]: 1 }, /a text of 1000 characters is not a field/],
      [JSON.parse(`{"name":"tux","quantity":1,"__proto__":{}}`), /"__proto__" is not a field/],
      [{ ...tux, constructor: 1 }, /"constructor" is not a field/],
      [{ ...tux, type: "BUY" }, /type must be "buy" or "sell"; got "BUY"/],
      [{ ...tux, lines: [tux] }, /not both/],
      [{ quantity: 1, lines: [tux] }, /not both/],
      [{ lines: [] }, /lines must be a list of 1 to 100 lines; got 0 lines/],
      [{ lines: {} }, /got an object/],
      [{ lines: Array(101).fill(lineById) }, /got 101 lines/],
      [{ lines: [7] }, /lines\[0\] must be an object/],
      [{ lines: [{ quantity: 1 }] }, /lines\[0\] must have one of name, id and sku; it has none/],
      [{ lines: [{ ...tux, id: 1 }] }, /more than one/],
      [{ lines: [{ ...lineById, id: 0 }] }, /lines\[0\].id must be an integer from 1/],
      [{ lines: [lineById, { ...lineById, quantity: "1" }] }, /lines\[1\].quantity/],
      [{ lines: [{ ...lineById, maxPriceMinor: -1 }] }, /lines\[0\].maxPriceMinor/],
      [
        { lines: [{ ...lineById, minPriceMinor: 1 }] },
        /not apply to orders of type "buy"; use maxPriceMinor/,
      ],
      [{ ...tux, maxPriceMinor: "5" }, /^maxPriceMinor must be an integer from 0/],
      [{ ...tux, minPriceMinor: 1 }, /^minPriceMinor does not apply to orders of type "buy"/],
      ...Object.entries({ ticket: "t", from: ["A"], split: true, adjustments: [], paid: "unpaid" }).map(
        ([name, value]) =>
          [{ ...tux, type: "sell", [name]: value }, new RegExp(`^"${name}" does not apply`)] as const,
      ),
      [{ ...tux, type: "sell", maxPriceMinor: 1 }, /not apply to orders of type "sell"; use minPrice/],
      [{ lines: [lineById], maxPriceMinor: 1 }, /maxPriceMinor cannot be combined with lines/],
      [{ lines: [{ ...lineById, price: 1 }] }, /"price" is not a field of lines\[0\]/],
      [{ ...tux, sku: "0042" }, /either name or sku, not both/],
      [{ sku: 4006381333931, quantity: 1 }, /sku must be a text; got 4006381333931: write it in quotes/],
      [{ sku: "0".repeat(65), quantity: 1 }, /sku is longer than 64 code points/],
      [{ lines: [{ sku: "", quantity: 1 }] }, /lines\[0\].sku is empty/],
      [{ lines: [{ ...lineById, sku: "7" }] }, /more than one/],
      [{ ...tux, reference: 7 }, /reference must be a text/],
      [{ ...tux, customer: "" }, /customer is empty/],
    ]);
  });

  test("each form of a valid order body is converted to the corresponding command", () => {
    const named = { item: { kind: "name", name: "tux" }, quantity: 1 };
    const bySku = { item: { kind: "sku", sku: "4006381333931" }, quantity: 1 };
    const skuBody = { sku: "4006381333931", quantity: 1 };
    const texts = { reference: "r", customer: "c" };
    const cases = [
      [tux, { side: "buy", shape: "single", lines: [named] }],
      [
        { ...tux, type: "sell", ...texts },
        { side: "sell", shape: "single", lines: [named], ...texts },
      ],
      [
        { ...tux, maxPriceMinor: 5 },
        { side: "buy", shape: "single", lines: [{ ...named, limitMinor: 5 }] },
      ],
      [
        { ...tux, type: "sell", minPriceMinor: 5 },
        { side: "sell", shape: "single", lines: [{ ...named, limitMinor: 5 }] },
      ],
      [skuBody, { side: "buy", shape: "single", lines: [bySku] }],
      [
        { lines: [{ ...tux, maxPriceMinor: 0 }, { id: 2, quantity: 1_000_000 }, skuBody] },
        {
          side: "buy",
          shape: "lines",
          lines: [{ ...named, limitMinor: 0 }, { item: { kind: "id", id: 2 }, quantity: 1_000_000 }, bySku],
        },
      ],
    ];
    for (const [body, command] of cases) assert.deepEqual(readOrderRequest(body), command);
  });

  test("an order may name an item with emoji, slashes and quotes, and the name is normalised to Unicode NFC", () => {
    for (const [sent, name] of [
      ['🦊/"fox"', '🦊/"fox"'],
      ["cafe\u0301", "caf\u00e9"],
      ["🦊".repeat(128), "🦊".repeat(128)],
    ]) {
      const read = readOrderRequest({ name: sent, quantity: 1 });
      assert.deepEqual("lines" in read && read.lines[0]?.item, { kind: "name", name });
    }
  });
});

test("a batch's body is refused as a whole if it, or one of its orders, is malformed", () => {
  assertRefused(readWholeBatch, [
    [{ orders: [tux, { ...tux, quantity: 0 }] }, /^orders\[1\]: quantity must be/],
    [{ orders: [] }, /got 0 orders/],
    [{ orders: Array(10_001).fill(tux) }, /a list of 1 to 10,000 orders; got 10001 orders/],
    [{ orders: tux }, /got an object/],
    [{ orders: [tux], more: 1 }, /"more" is not a field of a batch/],
    [[tux], /got a list/],
    [null, /got null/],
  ]);
});

test("a request to add an item is refused with an explanation if any of its fields is invalid", () => {
  const item = { name: "fox", priceMinor: 999, quantity: 100 };
  assertRefused(readItemRequest, [
    [7, /got 7/],
    [{ ...item, price: 9.99 }, /"price" is not a field/],
    [{ ...item, priceMinor: 9.99 }, /priceMinor must be an integer from 0/],
    [{ ...item, quantity: -1 }, /quantity must be an integer from 0/],
    [{ ...item, title: "" }, /title is empty/],
    [{ ...item, topic: 5 }, /topic must be a text/],
    [{ ...item, name: " " }, /name is empty/],
    [{ ...item, name: "." }, /name cannot be used in a URL/],
    [{ ...item, name: "fo\u200bx" }, /name has the invisible character U\+200B ZERO WIDTH SPACE/],
    [{ ...item, title: "fox\u00ad" }, /title has the invisible character U\+00AD SOFT HYPHEN/],
  ]);
  const written = { ...item, name: " fox ", title: "A\u00a0red  fox", topic: "woods\n" };
  assert.deepEqual(readItemRequest(written), { ...item, title: "A red fox", topic: "woods" });
});

test("a malformed request to change an item is refused with a reason, and a valid one yields a command with only the given fields", () => {
  assertRefused(readItemChange, [
    [
      [1],
      /fields of a change \(known: priceMinor, delta, title, topic, sku, name, .*, unit, note\); got a list/,
    ],
    [{}, /the request changes nothing; give at least one of priceMinor, delta, title, topic, sku/],
    [{ quantity: 5 }, /"quantity" is not a field of a change/],
    [{ delta: 1.5 }, /delta must be an integer from -1,000,000,000,000 to 1,000,000,000,000; got 1.5/],
    [{ delta: "5" }, /got "5"/],
    [{ delta: null }, /got null/],
    [{ priceMinor: -1 }, /priceMinor must be an integer from 0/],
    [{ delta: 1, topic: "" }, /topic is empty/],
  ]);
  for (const body of [{ delta: -5 }, { priceMinor: 0, title: "A fox" }, { topic: "woods" }])
    assert.deepEqual(readItemChange(body), { kind: "change-item", ...body });
  assert.deepEqual(readItemChange({ title: "A\u00a0red  fox" }), { kind: "change-item", title: "A red fox" });
  assertRefused(readItemChange, [
    [{ onHand: 5 }, /onHand needs "expected"/],
    [{ onHand: 5, expected: 6, delta: 1 }, /either delta or onHand/],
    [{ retired: "yes" }, /retired must be true or false; got "yes"/],
    [{ availableFrom: "2027-03-01 09:00" }, /availableFrom must be a time with its offset from UTC/],
    [{ name: ".." }, /name cannot be used in a URL/],
    [
      { availableFrom: "2027-03-01T09:00Z", availableUntil: "2027-03-01T09:30+01:00" },
      /availableFrom \(2027-03-01T09:00:00.000Z\) is after availableUntil \(2027-03-01T08:30:00.000Z\)/,
    ],
  ]);
  const terms = { retired: false, maxPerOrder: 2, availableUntil: "2027-03-01T10:00+01:00", unit: null };
  assert.deepEqual(readItemChange({ delta: 1, name: " fox ", ...terms }), {
    delta: 1,
    kind: "edit-item",
    texts: { name: "fox" },
    terms: { retired: null, maxPerOrder: 2, availableUntil: Date.UTC(2027, 2, 1, 9), unit: null },
  });
});

/**
 * Sample strings at and around the validation limits. Unpaired surrogates are left out, because JSON Schema cannot
 * describe them.
 */
const sampleWords = ["tux", "", "7", "a\0", "é", "🦊".repeat(128), tooLongText];
const arbitraryTexts = fc.constantFrom<unknown>(...sampleWords, 5, null);
const arbitraryIntegers = fc.constantFrom<unknown>(
  1,
  0,
  -1,
  1.5,
  "5",
  1_000_000,
  1_000_001,
  1e12,
  1e12 + 1,
  null,
  true,
);
const arbitraryTimes = fc.constantFrom<unknown>(
  "2027-03-01T09:00:00Z",
  "2027-02-30T09:00:00Z",
  "2027-03-01T10:00+01:00",
  "2027-03-01T09:00",
  "tomorrow",
  null,
  5,
);
const arbitrarySides = fc.constantFrom<unknown>("buy", "sell", "hold", 1);
const arbitraryPriceLimits = { maxPriceMinor: arbitraryIntegers, minPriceMinor: arbitraryIntegers };
/** Valid values for the required fields, so that generated bodies mostly have one error at a time. */
const validLineFields = { name: fc.constant("tux"), quantity: fc.constant(1) };
const requiredLineKeys = { requiredKeys: ["name", "quantity"] as ["name", "quantity"] };
const arbitraryValidLines = fc.record({ ...validLineFields, ...arbitraryPriceLimits }, requiredLineKeys);
const arbitraryLines = fc.record(
  {
    name: arbitraryTexts,
    id: arbitraryIntegers,
    quantity: arbitraryIntegers,
    ...arbitraryPriceLimits,
    more: arbitraryIntegers,
  },
  { requiredKeys: [] },
);
const arbitraryItemFields = {
  name: arbitraryTexts,
  title: arbitraryTexts,
  topic: arbitraryTexts,
  priceMinor: arbitraryIntegers,
  quantity: arbitraryIntegers,
  more: arbitraryTexts,
};
const orderBodies = fc.oneof(
  fc.record(
    {
      name: arbitraryTexts,
      quantity: arbitraryIntegers,
      type: arbitrarySides,
      reference: arbitraryTexts,
      customer: arbitraryTexts,
      more: arbitraryTexts,
    },
    { requiredKeys: [] },
  ),
  fc.record({ name: arbitraryTexts, quantity: arbitraryIntegers, type: arbitrarySides }, requiredLineKeys),
  fc.record({ ...validLineFields, type: arbitrarySides, ...arbitraryPriceLimits }, requiredLineKeys),
  fc.record(
    {
      ...validLineFields,
      type: arbitrarySides,
      from: fc.array(arbitraryTexts, { maxLength: 1 }),
      split: fc.boolean(),
    },
    requiredLineKeys,
  ),
  fc.record(
    {
      lines: fc.array(fc.oneof(arbitraryValidLines, arbitraryLines), { maxLength: 3 }),
      type: arbitrarySides,
      name: arbitraryTexts,
    },
    { requiredKeys: ["lines"] },
  ),
  fc.record(
    {
      lines: fc.array(arbitraryValidLines, { minLength: 1, maxLength: 2 }),
      type: arbitrarySides,
      maxPriceMinor: arbitraryIntegers,
    },
    { requiredKeys: ["lines"] },
  ),
  arbitraryTexts,
);
const holdBodies = fc
  .tuple(orderBodies, fc.option(arbitraryIntegers, { nil: undefined }))
  .map(([order, expiresIn]) =>
    typeof order === "object" && order !== null && expiresIn !== undefined ? { ...order, expiresIn } : order,
  );
const allKeysOptional = { requiredKeys: [] };
const locationNames = fc.constantFrom<unknown>("north", 7);
const arbitraryLinkFields = {
  product: fc.constantFrom<unknown>("Air", null, 7),
  options: fc.constantFrom<unknown>({ size: "42" }, { size: 42 }, ["42"], [], null),
  uses: fc.constantFrom<unknown>([{ name: "Hall" }], [{ id: 1, units: 2 }], [{ id: 1, sku: "7" }], [], null),
  location: locationNames,
};
const itemBodies = fc.oneof(
  fc
    .record(
      {
        ...arbitraryLinkFields,
        quantity: arbitraryIntegers,
        locations: fc.constant([{ name: "north", quantity: 1 }]),
      },
      allKeysOptional,
    )
    .map((fields) => ({ name: "tux", priceMinor: 1, ...fields })),
  fc.record(arbitraryItemFields, { requiredKeys: ["name", "priceMinor"] }),
  fc.record(
    { ...validLineFields, title: arbitraryTexts, priceMinor: fc.constant(1), quantity: arbitraryIntegers },
    { requiredKeys: ["name", "priceMinor", "quantity"] },
  ),
);
const changeBodies = fc.oneof(
  fc.record({ ...arbitraryLinkFields, delta: fc.constant(1) }, allKeysOptional),
  fc.record(
    {
      priceMinor: arbitraryIntegers,
      delta: arbitraryIntegers,
      title: arbitraryTexts,
      topic: arbitraryTexts,
      more: arbitraryTexts,
    },
    { requiredKeys: [] },
  ),
  fc.record({ delta: fc.constantFrom(-5, 5, -1e12, -1e12 - 1) }),
  fc.record(
    { delta: arbitraryIntegers, onHand: arbitraryIntegers, expected: arbitraryIntegers },
    { requiredKeys: [] },
  ),
  fc.record(
    {
      name: arbitraryTexts,
      retired: fc.constantFrom<unknown>(true, false, null, 1),
      maxPerOrder: arbitraryIntegers,
      maxPerCustomer: arbitraryIntegers,
      availableFrom: arbitraryTimes,
      availableUntil: arbitraryTimes,
      unit: arbitraryTexts,
    },
    { requiredKeys: [] },
  ),
);

/** The server reads PHP's `[]` as `{}`. The manual says so once, and the schemas describe only the object. */
const withEmptyOptionsAsObject = (body: unknown): unknown =>
  JSON.parse(JSON.stringify(body).replace('"options":[]', '"options":{}'));

longTest(
  "the JSON Schemas in the OpenAPI document accept exactly the request bodies that the server's validators accept",
  async () => {
    const cases = [
      [orderBody, orderBodies, readOrderRequest],
      [batchBody, fc.record({ orders: fc.array(orderBodies, { maxLength: 2 }) }), readWholeBatch],
      [newItemBody, itemBodies, readItemRequest],
      [itemChangeBody, changeBodies, readItemChange],
      [newHoldBody, holdBodies, createParser(newHoldBody)],
      [
        holdChangeBody,
        fc.oneof(
          {
            weight: 4,
            arbitrary: fc.record(
              {
                expiresIn: arbitraryIntegers,
                lines: fc.array(arbitraryValidLines, { maxLength: 2 }),
                version: arbitraryIntegers,
                more: arbitraryTexts,
              },
              { requiredKeys: [] },
            ),
          },
          fc.record({ expiresIn: arbitraryIntegers }),
        ),
        createParser(holdChangeBody),
      ],
      [
        confirmationBody,
        fc.record({ reference: arbitraryTexts, more: arbitraryTexts }, { requiredKeys: [] }),
        createParser(confirmationBody),
      ],
    ] as const;
    for (const [schema, bodies, read] of cases) {
      const matches = new Ajv2020({ strict: false, formats: { "date-time": isValidTime } }).compile(
        convertToJsonSchema(schema),
      );
      let accepted = 0;
      const property = fc.property(bodies as fc.Arbitrary<unknown>, (body) => {
        const result = read(body);
        const isAccepted = !("status" in result);
        if (isAccepted) accepted++;
        assert.equal(matches(withEmptyOptionsAsObject(body)), isAccepted, JSON.stringify(result));
      });
      await fc.assert(property, { numRuns: 2_000 });
      assert.ok(accepted > 0, "some bodies were right");
    }
  },
);
