import assert from "node:assert/strict";
import { test } from "node:test";
import { decodeCommand, encodeCommand } from "../../app/schema.ts";
import { foldName, textProblem } from "../values/names.ts";
import { requestLimits } from "../values/request-limits.ts";
import { builtinMarkets } from "./builtin-markets.ts";
import { fromMinor, marketDecimals, toMinor } from "./currency.ts";
import type { MarketDefinition } from "./definition.ts";
import { isDefinitionOf, parseDefinition } from "./definition-file.ts";
import { validateDefinition } from "./definition-validation.ts";

const validFile = {
  name: "garden",
  resource: "plants",
  items: [
    { name: "Rose", price: 4.5, quantity: 10 },
    { name: "Fern/tall", priceMinor: 725, quantity: 0, title: "A fern", topic: "green" },
  ],
};

test("parsing a market file fills in defaults, and converts decimal prices to minor units", () => {
  const parsed = parseDefinition({ ...validFile, restock: { every: 10, when: 0, to: 5 }, maxPerOrder: 3 });
  assert.deepEqual(parsed, {
    ok: true,
    definition: {
      name: "garden",
      resource: "plants",
      currency: "USD",
      sides: ["buy"],
      items: [
        { name: "Rose", priceMinor: 450, quantity: 10 },
        { name: "Fern/tall", title: "A fern", topic: "green", priceMinor: 725, quantity: 0 },
      ],
      restock: { everyTicks: 10, when: 0, to: 5 },
      maxPerOrder: 3,
    },
  });
});

test("an item's limits and sale dates in a market file are parsed, and each invalid one is reported", () => {
  const terms = { maxPerOrder: 4, maxPerCustomer: 2, availableFrom: "2027-03-01T10:00+01:00", unit: "box" };
  const parsed = parseDefinition({ ...validFile, items: [{ ...validFile.items[0], ...terms }] });
  assert.ok(parsed.ok);
  assert.deepEqual(parsed.definition.items[0]?.terms, {
    ...terms,
    availableFrom: Date.UTC(2027, 2, 1, 9),
  });
  const wrong = { maxPerOrder: 0, maxPerCustomer: 2_000_000_000_000, availableUntil: "2027-03-01", unit: "" };
  const refused = parseDefinition({ ...validFile, items: [{ ...validFile.items[0], ...wrong }] });
  assert.ok(!refused.ok);
  assert.deepEqual(
    refused.problems.map(({ path }) => path),
    Object.keys(wrong).map((field) => `items[0].${field}`),
  );
});

test("a market file is rejected if its `resource` is the name of an API route, such as `orders`", () => {
  for (const resource of ["orders", "holds", "changes"]) {
    const parsed = parseDefinition({ ...validFile, resource });
    assert.ok(!parsed.ok && parsed.problems[0]?.path === "resource", resource);
  }
});

test("an item's SKU in a market file keeps its leading and repeated spaces", () => {
  const parsed = parseDefinition({ ...validFile, items: [{ ...validFile.items[0], sku: " 0042  7" }] });
  assert.ok(parsed.ok);
  assert.equal(parsed.definition.items[0]?.sku, " 0042  7");
});

test("names and titles in a market file lose superfluous white space, and are normalised to NFC", () => {
  const items = [{ name: " A\u0308pfel  rot\n", title: "Rote\u00a0A\u0308pfel", priceMinor: 1, quantity: 1 }];
  const parsed = parseDefinition({ ...validFile, items });
  assert.ok(parsed.ok);
  assert.deepEqual(parsed.definition.items, [
    { name: "Äpfel rot", title: "Rote Äpfel", priceMinor: 1, quantity: 1 },
  ]);
});

const rose = validFile.items[0];
const textAdvice = "it must be a text of 1 to 128 characters";
const integerAdvice = "must be a non-negative integer";
const marketFields =
  "name, resource, currency, sides, items, restock, maxQuantity, maxPerOrder, locations, products, itemDefaults, hideSalesFigures";
const itemFields =
  "name, title, topic, sku, price, priceMinor, quantity, retired, maxPerOrder, maxPerCustomer, availableFrom, availableUntil, hidden, coversBundles, unit, requiresShipping, product, options, uses, locations";

/** Invalid market files, each with the problems that parsing must report. */
const invalidFiles: Readonly<Record<string, readonly [value: unknown, ...problems: string[]]>> = {
  "a number instead of an object": [
    7,
    " must be an object",
    "name is missing; give a text",
    "resource is missing; give a text",
    "items must be a list of items",
  ],
  "an unknown field": [
    { ...validFile, itmes: [] },
    `itmes is not a known field; leave it out or correct its spelling (known: ${marketFields})`,
  ],
  "an unknown field of an item": [
    { ...validFile, items: [{ ...rose, prise: 1 }] },
    `items[0].prise is not a known field; leave it out or correct its spelling (known: ${itemFields})`,
  ],
  "an unknown field of the restock rule": [
    { ...validFile, restock: { every: 1, when: 0, to: 5, at: 1 } },
    "restock.at is not a known field; leave it out or correct its spelling (known: every, when, to)",
  ],
  "a number as its name": [{ ...validFile, name: 7 }, "name must be a text"],
  "a string as a quantity": [
    { ...validFile, items: [{ ...rose, quantity: "3" }] },
    `items[0].quantity ${integerAdvice}; write 3 without quotes`,
  ],
  "an item that is not an object": [
    { ...validFile, items: ["Rose"] },
    "items[0] must be an object",
    "items[0].name is missing; give a text",
    "items[0].price is missing; it must be an amount of USD, such as 17.99",
    `items[0].quantity is missing; it ${integerAdvice}`,
  ],
  "an empty name": [{ ...validFile, name: "" }, `name is empty; ${textAdvice}`],
  "a name that is too long": [
    { ...validFile, items: [{ ...rose, name: "x".repeat(129) }] },
    `items[0].name is longer than 128 code points; ${textAdvice}`,
  ],
  "a control character": [
    { ...validFile, items: [{ ...rose, title: "a\nb" }] },
    `items[0].title has a control character; ${textAdvice}`,
  ],
  "half of a surrogate pair": [
    { ...validFile, items: [{ ...rose, topic: "\ud800" }] },
    `items[0].topic has half of a surrogate pair; ${textAdvice}`,
  ],
  "a name of only white space": [
    { ...validFile, items: [{ ...rose, name: "\u00a0 " }] },
    `items[0].name is empty; ${textAdvice}`,
  ],
  "invisible characters": [
    {
      ...validFile,
      items: [
        { ...rose, name: "Ro\u200bse", title: "\ufeffRose" },
        { ...rose, name: ".." },
      ],
    },
    "items[0].name has the invisible character U+200B ZERO WIDTH SPACE; delete it",
    "items[0].title has the invisible character U+FEFF ZERO WIDTH NO-BREAK SPACE; delete it",
    "items[1].name cannot be used in a URL path; choose a name other than . or ..",
  ],
  "a name that differs in white space only": [
    { ...validFile, items: [rose, { ...rose, name: " Rose" }] },
    "items[1].name repeats the name of items[0] (A–Z and a–z count as equal); rename one",
  ],
  "invalid SKUs": [
    {
      ...validFile,
      items: [
        { ...rose, sku: "0".repeat(65) },
        { ...rose, name: "b", sku: "0\n" },
        { ...rose, name: "c", sku: "" },
      ],
    },
    "items[0].sku is longer than 64 code points",
    "items[1].sku has a control character",
    "items[2].sku is empty",
  ],
  "a sku without quotes": [
    { ...validFile, items: [{ ...rose, sku: 4006381333931 }] },
    "items[0].sku must be a text: write it in quotes, with all its zeros",
  ],
  "a duplicate SKU": [
    {
      ...validFile,
      items: [
        { ...rose, sku: "0042" },
        { ...rose, name: "b", sku: "0042" },
      ],
    },
    "items[1].sku repeats the sku of items[0]; give each item its own sku",
  ],
  "a duplicate name": [
    { ...validFile, items: [rose, { ...rose, name: "ROSE" }] },
    "items[1].name repeats the name of items[0] (A–Z and a–z count as equal); rename one",
  ],
  "prices that are strings": [
    {
      ...validFile,
      items: ["4.50", "4,50", "€ 4,50", "1,234", "cheap"].map((price) => ({ ...rose, price })),
    },
    "items[0].price is a text; write 4.5 without quotes",
    "items[1].price is a text; write 4.5 without quotes",
    "items[2].price is a text; write 4.5 without quotes",
    "items[3].price must be an amount of USD, such as 17.99",
    "items[4].price must be an amount of USD, such as 17.99",
  ],
  "a price with decimals in a currency that has none": [
    { ...validFile, currency: "JPY", items: [{ ...rose, price: 17.99 }] },
    "items[0].price must be an amount of JPY, such as 1799",
  ],
  "an unknown currency code": [
    { ...validFile, currency: "EUE" },
    "currency is not a current ISO 4217 code, such as USD, EUR or JPY",
  ],
  "a price with too many decimals": [
    { ...validFile, items: [{ ...rose, price: 1.234 }] },
    "items[0].price must be an amount of USD, such as 17.99",
  ],
  "a negative price": [
    { ...validFile, items: [{ ...rose, price: -1 }] },
    "items[0].price must be an amount of USD, such as 17.99",
  ],
  "too high a price": [
    { ...validFile, items: [{ ...rose, price: 1e11 }] },
    "items[0].price must be at most 1000000000000 minor units",
  ],
  "too high a price in minor units": [
    { ...validFile, items: [{ name: "Rose", priceMinor: 1e13, quantity: 1 }] },
    "items[0].priceMinor must be an integer from 0 to 1000000000000",
  ],
  "both price and priceMinor": [
    { ...validFile, items: [{ ...rose, priceMinor: 450 }] },
    "items[0].price is given together with priceMinor; give only one of them",
  ],
  "no price": [
    { ...validFile, items: [{ name: "Rose", quantity: 1 }] },
    "items[0].price is missing; it must be an amount of USD, such as 17.99",
  ],
  "sides that are not a list": [{ ...validFile, sides: "buy" }, 'sides must be a list of "buy" and "sell"'],
  "an unknown side": [{ ...validFile, sides: ["buy", "rent"] }, 'sides[1] must be "buy" or "sell"'],
  "a duplicate side": [
    { ...validFile, sides: ["buy", "buy"] },
    'sides lists "buy" or "sell" twice; list each only once',
  ],
  "no side": [{ ...validFile, sides: [] }, 'sides is empty; name "buy", "sell" or both'],
  "a resource name that the API reserves": [
    { ...validFile, resource: "orders" },
    "resource is reserved by the API; choose another name",
  ],
  "a capital letter in its resource name": [
    { ...validFile, resource: "Plants" },
    "resource must be a word of 1 to 32 letters a to z",
  ],
  "a malformed currency code": [
    { ...validFile, currency: "dollars" },
    "currency must be three letters A to Z, such as USD",
  ],
  "a maxPerOrder of 0": [
    { ...validFile, maxPerOrder: 0 },
    "maxPerOrder must be an integer from 1 to 100000000",
  ],
  "a stock beyond maxQuantity": [
    { ...validFile, maxQuantity: 9 },
    "items[0].quantity is more than maxQuantity, 9; lower the quantity or raise maxQuantity",
  ],
  "a restock target equal to its threshold": [
    { ...validFile, restock: { every: 1, when: 5, to: 5 } },
    "restock.when must be less than restock.to, or nothing is ever restocked",
  ],
  "a restock interval of 0": [
    { ...validFile, restock: { every: 0, when: 0, to: 5 } },
    "restock.every must be an integer from 1 to 2592000",
  ],
  "a restock beyond maxQuantity": [
    { ...validFile, maxQuantity: 10, restock: { every: 1, when: 0, to: 11 } },
    "restock.to must be an integer from 1 to 10",
  ],
  "an empty restock rule": [
    { ...validFile, restock: {} },
    `restock.every is missing; it ${integerAdvice}`,
    `restock.when is missing; it ${integerAdvice}`,
    `restock.to is missing; it ${integerAdvice}`,
  ],
  "too many items": [
    { ...validFile, items: new Array(requestLimits.itemsMax + 1).fill(rose) },
    "items has 1000001 items, but a new market may have at most 1000000; leave some out",
  ],
  "a restock rule for too many items": [
    {
      ...validFile,
      restock: { every: 10, when: 0, to: 10 },
      items: Array.from({ length: 100_001 }, (_, i) => ({ ...rose, name: `rose ${i}.` })),
    },
    "restock is allowed only for markets with at most 100000 initial items, but this one has 100001; leave it out",
  ],
  "2,000 invalid items": [
    { ...validFile, items: new Array(2_000).fill({ ...rose, quantity: "many" }) },
    ...Array.from({ length: 1_000 }, (_, i) => `items[${i}].quantity ${integerAdvice}`),
  ],
};

for (const [what, [value, ...expected]] of Object.entries(invalidFiles)) {
  test(`a market file with ${what} is rejected with a message that says where and what is wrong`, () => {
    const parsed = parseDefinition(value);
    assert.ok(!parsed.ok);
    assert.deepEqual(
      parsed.problems.map(({ path, problem }) => `${path} ${problem}`),
      expected,
    );
  });
}

test("`isDefinitionOf` recognises the file that a market was created from, even if that file no longer passes validation", () => {
  const item = { priceMinor: 1_799, quantity: 1 };
  const bootstrapped: MarketDefinition = {
    name: "old  shop",
    resource: "things",
    currency: "EUE",
    sides: ["buy"],
    items: [
      { ...item, name: "FishCo" },
      { ...item, name: "FishCo ", title: "fi\u200bsh" },
    ],
  };
  const { items: _, ...head } = bootstrapped;
  const items = bootstrapped.items.map(({ priceMinor: _, ...rest }) => ({ ...rest, price: 17.99 }));
  assert.ok(isDefinitionOf(bootstrapped, { ...head, items }));
  assert.ok(isDefinitionOf({ ...bootstrapped, currency: "CLF" }, { ...head, currency: "CLF", items }));
  assert.ok(!isDefinitionOf(bootstrapped, { ...head, items: items.slice(1) }));
  assert.ok(!isDefinitionOf(bootstrapped, { ...head, items: [{ ...items[0], price: "17.99" }, items[1]] }));
  assert.ok(!parseDefinition({ ...head, items }).ok);
});

test("a new market takes its currency's decimal places from ISO 4217, while an older market's decimal places do not change", () => {
  const parsed = parseDefinition({ ...validFile, currency: "CLF", items: [{ ...rose, price: 1.2345 }] });
  assert.ok(parsed.ok);
  assert.equal(parsed.definition.items[0]?.priceMinor, 12_345);
  assert.equal(marketDecimals(parsed.definition), 4);
  assert.deepEqual(decodeCommand(encodeCommand({ kind: "found", rules: 2, definition: parsed.definition })), {
    kind: "found",
    rules: 2,
    definition: parsed.definition,
  });
  assert.equal(marketDecimals({ currency: "CLF" }), 2);
  assert.equal(marketDecimals({ currency: "KWD" }), 3);
});

test("the built-in markets are valid", () => {
  assert.deepEqual([...builtinMarkets.keys()], ["stocks", "numbered-stocks", "toys", "books"]);
  for (const definition of builtinMarkets.values()) assert.deepEqual(validateDefinition(definition), []);
});

test("case folding of names changes only the letters A to Z", () => {
  assert.equal(foldName("FishCo ÄÉ İ"), "fishco ÄÉ İ");
});

for (const [name, good] of [
  ["a", true],
  ["x".repeat(128), true],
  ["AC/DC", true],
  ["1a", true],
  ["", false],
  ["x".repeat(129), false],
  ["12", true],
  ["a\u0000b", false],
  ["a\nb", false],
  ["\ud800", false],
] as const) {
  test(`${JSON.stringify(name.slice(0, 12))} of length ${name.length} is ${good ? "a valid" : "an invalid"} name`, () => {
    assert.equal(textProblem(name) === undefined, good);
  });
}

test("prices are converted to minor units and back exactly", () => {
  assert.equal(toMinor(17.99, "USD"), 1_799);
  assert.equal(toMinor(0.07, "USD"), 7);
  assert.equal(toMinor(1_500, "JPY"), 1_500);
  assert.equal(toMinor(1.5, "JPY"), undefined);
  assert.equal(toMinor(1.234, "KWD"), 1_234);
  assert.equal(toMinor(1.2345, "UYW"), 12_345);
  assert.equal(toMinor(1.5, "UYI"), undefined);
  assert.equal(toMinor(1e21, "USD"), undefined);
  assert.equal(fromMinor(1_799, "USD"), 17.99);
});
