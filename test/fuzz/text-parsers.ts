/**
 * Fuzzes the parsers of text input, which must report errors and never throw: market definition files, lines of
 * recorded histories, requests to the control socket, and the API's bodies and query strings.
 */

import assert from "node:assert/strict";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import * as fc from "fast-check";
import { parseHistoryLine } from "../../lab/check/parse-line.ts";
import { readValue } from "../../src/api/http/schemas/reader.ts";
import { createQueryParser, decodePathSegment, freshnessParameters } from "../../src/api/http/schemas/url.ts";
import { IdempotencyKeys } from "../../src/api/http/writes/idempotency-keys.ts";
import { convertToJsonSchema } from "../../src/api/openapi/json-schema.ts";
import { itemChangeBody, newItemBody } from "../../src/api/routes/items/item-body.ts";
import { itemFilters, readIdCursor } from "../../src/api/routes/items/item-lists.ts";
import { batchBody, orderBody } from "../../src/api/routes/orders/placing/order-body.ts";
import { readWholeBatch } from "../../src/api/routes/orders/placing/whole-batch.test-support.ts";
import { openShop } from "../../src/app/fixture.test-support.ts";
import { LineReader } from "../../src/lib/line-reader.ts";
import { builtinMarkets } from "../../src/market/definition/builtin-markets.ts";
import { definitionHash } from "../../src/market/definition/definition-codec.ts";
import { parseDefinition } from "../../src/market/definition/definition-file.ts";
import { controlLimits, parseRequest } from "../../src/processes/supervisor/control/control.ts";
import { jsonBytes, valuesForSchema } from "./json.ts";
import { mostly, mutationsOfCorpus, splitBytes, splitPositions } from "./mutations.ts";
import { defineCaseTarget, type Target } from "./target.ts";

const sampleWords = ["Lamp", "rope", "Äpfel", "tux", "USD", "JPY", "products", "orders"];

const integerSchema = { type: "integer", minimum: 0, maximum: 1_000 };
const stringSchema = { type: "string" };

function objectSchema(required: readonly string[], properties: object): Readonly<Record<string, unknown>> {
  return { type: "object", required, properties };
}

const namedListSchema = (properties: object) => ({
  type: "array",
  items: objectSchema(["name"], { name: stringSchema, ...properties }),
});

const resourceSchema = { ...stringSchema, enum: ["things", "wares"] };
const marketFileSchema = objectSchema(["name", "resource", "items"], {
  name: stringSchema,
  resource: resourceSchema,
  currency: { ...stringSchema, enum: ["USD", "JPY", "BHD", "usd", "", "constructor"] },
  sides: { type: "array", items: { ...stringSchema, enum: ["buy", "sell", "both"] } },
  items: {
    type: "array",
    minItems: 1,
    items: objectSchema(["name", "quantity"], {
      name: stringSchema,
      title: stringSchema,
      topic: stringSchema,
      price: { type: "any" },
      priceMinor: integerSchema,
      quantity: integerSchema,
      product: stringSchema,
      options: { type: "object", additionalProperties: stringSchema },
      uses: namedListSchema({ units: integerSchema }),
      locations: namedListSchema({ quantity: integerSchema }),
    }),
  },
  locations: namedListSchema({ sells: { type: "boolean" } }),
  products: namedListSchema({ maxPerCustomer: integerSchema }),
  restock: objectSchema(["every", "when", "to"], {
    every: integerSchema,
    when: integerSchema,
    to: integerSchema,
  }),
  maxQuantity: integerSchema,
  maxPerOrder: integerSchema,
});

/** Parses a market definition, and returns whether it was accepted. An accepted one must be able to start a market. */
function readMarketFile(value: unknown): boolean {
  const parsed = parseDefinition(value);
  if (!parsed.ok) {
    for (const { problem } of parsed.problems) assert.ok(problem.length > 3);
    assert.ok(parsed.problems.length > 0);
    return false;
  }
  definitionHash(parsed.definition);
  openShop(parsed.definition);
  return true;
}

const historiesDirectory = join(import.meta.dirname, "../histories/good");
const recordedHistoryLines = readdirSync(historiesDirectory)
  .flatMap((file) => readFileSync(join(historiesDirectory, file), "utf8").trim().split("\n"))
  .map((line) => JSON.parse(line) as object);
const fieldNames = [...new Set(recordedHistoryLines.flatMap(Object.keys))];

/** Generates lines from recorded client histories, half of them with one field replaced by an arbitrary value. */
const historyLines = mostly(
  fc.constantFrom(...recordedHistoryLines),
  1,
  fc
    .tuple(
      fc.constantFrom(...recordedHistoryLines),
      fc.constantFrom(...fieldNames),
      valuesForSchema({}, sampleWords),
    )
    .map(([line, name, value]) => ({ ...line, [name]: value })),
);

const controlRequestSchema = objectSchema(["verb"], {
  verb: {
    ...stringSchema,
    enum: ["status", "digests", "kill", "start", "pause", "resume", "repair", "watch", "down"],
  },
  name: { ...stringSchema, enum: ["order-1", "__proto__"] },
  stayDown: { type: "any" },
});

const controlRequestLines = jsonBytes(valuesForSchema(controlRequestSchema, sampleWords)).map((bytes) =>
  bytes.toString(),
);

/**
 * Feeds control-socket requests to the line reader, in fragments that are cut at the offsets `at`. Returns whether any
 * request was valid.
 */
function readControlLines(given: readonly string[], at: readonly number[]): boolean {
  const longest = controlLimits.requestBytes;
  let read = 0;
  let understood = 0;
  const reader = new LineReader(longest, (line) => {
    read++;
    const request = parseRequest(line);
    if (request === undefined) return;
    understood++;
    assert.equal(typeof request.verb, "string");
    if ("name" in request && request.verb === "kill") assert.equal(typeof request.name, "string");
  });
  const bytes = Buffer.from(given.map((line) => `${line}\n`).join(""));
  const took = splitBytes(bytes, at).every((piece) => reader.push(Buffer.from(piece)));
  const joined = given.join("\n").split("\n");
  assert.equal(took, joined.every((line) => line.length <= longest) && read === joined.length);
  return understood > 0;
}

const idempotencyKeys = new IdempotencyKeys("ab".repeat(32));
const sampleQueries = ["topic=a&limit=3", "atLeast=7&consistency=stale", "after=aTE", "x=%E0%A4%A&y=+"].map(
  (sample) => Buffer.from(sample),
);
const sampleIssuedKey = Buffer.from(`${idempotencyKeys.issue(1 as never, 5)}`);

const readQuery = createQueryParser({ ...itemFilters, ...freshnessParameters });

function readUrl(bytes: Uint8Array): boolean {
  const given = Buffer.from(bytes).toString("latin1");
  const query = readQuery(given);
  decodePathSegment(given);
  readIdCursor(given);
  idempotencyKeys.read(given, "single");
  return !("status" in query);
}

/** Returns whether a body was parsed successfully. If not, asserts that the result is a 400 with a short message. */
function isAcceptedBody(read: object): boolean {
  if (!("status" in read)) return true;
  assert.equal(read.status, 400);
  assert.ok("message" in read && typeof read.message === "string" && read.message.length < 400);
  return false;
}

export function textTargets(): Target[] {
  const target = <T>(name: string, count: number, given: fc.Arbitrary<T>, read: (value: T) => boolean) =>
    defineCaseTarget(name, "texts", count, given, read);
  const markets = fc.oneof(
    valuesForSchema(marketFileSchema, sampleWords),
    fc.constant(builtinMarkets.get("books")),
  );
  const controls = fc.tuple(fc.array(controlRequestLines, { minLength: 1, maxLength: 5 }), splitPositions);
  const orders = valuesForSchema(convertToJsonSchema(orderBody), sampleWords);
  const batches = valuesForSchema(convertToJsonSchema(batchBody), sampleWords);
  const items = valuesForSchema(convertToJsonSchema(newItemBody), sampleWords);
  return [
    target("market/files", 30_000, markets, readMarketFile),
    target("check/lines", 40_000, jsonBytes(historyLines), (bytes) => {
      return parseHistoryLine(bytes.toString()).kind !== "bad";
    }),
    target("supervisor/control", 20_000, controls, ([given, at]) => readControlLines(given, at)),
    target("frontend/orders", 30_000, orders, (body) => isAcceptedBody(readValue(orderBody, body))),
    target("frontend/batches", 10_000, batches, (body) => isAcceptedBody(readWholeBatch(body))),
    target("frontend/items", 20_000, items, (body) => isAcceptedBody(readValue(newItemBody, body))),
    target(
      "frontend/item-changes",
      20_000,
      valuesForSchema(convertToJsonSchema(itemChangeBody), sampleWords),
      (body) => isAcceptedBody(readValue(itemChangeBody, body)),
    ),
    target("frontend/urls", 40_000, mutationsOfCorpus([...sampleQueries, sampleIssuedKey]), readUrl),
  ];
}
