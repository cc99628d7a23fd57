/**
 * Fuzzes the parsers of text input, which must report errors and never throw: market definition files, lines of
 * recorded histories, requests to the control socket, and the API's bodies and query strings.
 */

import assert from "node:assert/strict";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import fc from "fast-check";
import { parseLine } from "../../lab/check/parse-line.ts";
import { readValue } from "../../src/api/http/schemas/reader.ts";
import { freshnessParameters, queryReader, readSegment } from "../../src/api/http/schemas/url.ts";
import { IdempotencyKeys } from "../../src/api/http/writes/idempotency-keys.ts";
import { jsonSchema } from "../../src/api/openapi/json-schema.ts";
import { changeBody, itemBody } from "../../src/api/routes/items/item-body.ts";
import { itemFilters, readCursor } from "../../src/api/routes/items/item-lists.ts";
import { batchBody, orderBody } from "../../src/api/routes/orders/order-body.ts";
import { readWholeBatch } from "../../src/api/routes/orders/whole-batch.test-support.ts";
import { openShop } from "../../src/app/fixture.test-support.ts";
import { LineReader } from "../../src/lib/line-reader.ts";
import { builtinMarkets } from "../../src/market/definition/builtin-markets.ts";
import { definitionHash } from "../../src/market/definition/definition-codec.ts";
import { parseDefinition } from "../../src/market/definition/definition-file.ts";
import { controlLimits, parseRequest } from "../../src/processes/supervisor/control/control.ts";
import { fromSchema, jsonBytes } from "./json.ts";
import { cuts, cutUp, mostly, mutated } from "./mutations.ts";
import { caseTarget, type Target } from "./target.ts";

const words = ["Lamp", "rope", "Äpfel", "tux", "USD", "JPY", "products", "orders"];

const integer = { type: "integer", minimum: 0, maximum: 1_000 };
const text = { type: "string" };

function object(required: readonly string[], properties: object): Readonly<Record<string, unknown>> {
  return { type: "object", required, properties };
}

const listOf = (properties: object) => ({
  type: "array",
  items: object(["name"], { name: text, ...properties }),
});

const listed = { ...text, enum: ["things", "wares"] };
const marketFile = object(["name", "resource", "items"], {
  name: text,
  resource: listed,
  currency: { ...text, enum: ["USD", "JPY", "BHD", "usd", "", "constructor"] },
  sides: { type: "array", items: { ...text, enum: ["buy", "sell", "both"] } },
  items: {
    type: "array",
    minItems: 1,
    items: object(["name", "quantity"], {
      name: text,
      title: text,
      topic: text,
      price: { type: "any" },
      priceMinor: integer,
      quantity: integer,
      product: text,
      options: { type: "object", additionalProperties: text },
      uses: listOf({ units: integer }),
      locations: listOf({ quantity: integer }),
    }),
  },
  locations: listOf({ sells: { type: "boolean" } }),
  products: listOf({ maxPerCustomer: integer }),
  restock: object(["every", "when", "to"], { every: integer, when: integer, to: integer }),
  maxQuantity: integer,
  maxPerOrder: integer,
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

const histories = join(import.meta.dirname, "../histories/good");
const recorded = readdirSync(histories)
  .flatMap((file) => readFileSync(join(histories, file), "utf8").trim().split("\n"))
  .map((line) => JSON.parse(line) as object);
const fieldNames = [...new Set(recorded.flatMap(Object.keys))];

/** Generates lines from recorded client histories, half of them with one field replaced by an arbitrary value. */
const historyLines = mostly(
  fc.constantFrom(...recorded),
  1,
  fc
    .tuple(fc.constantFrom(...recorded), fc.constantFrom(...fieldNames), fromSchema({}, words))
    .map(([line, name, value]) => ({ ...line, [name]: value })),
);

const controlLine = object(["verb"], {
  verb: {
    ...text,
    enum: ["status", "digests", "kill", "start", "pause", "resume", "repair", "watch", "down"],
  },
  name: { ...text, enum: ["order-1", "__proto__"] },
  stayDown: { type: "any" },
});

const lines = jsonBytes(fromSchema(controlLine, words)).map((bytes) => bytes.toString());

/**
 * Sends control-socket requests, split into pieces, through the length-limited line reader. Returns whether any was
 * valid.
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
  const took = cutUp(bytes, at).every((piece) => reader.push(Buffer.from(piece)));
  const joined = given.join("\n").split("\n");
  assert.equal(took, joined.every((line) => line.length <= longest) && read === joined.length);
  return understood > 0;
}

const keys = new IdempotencyKeys("ab".repeat(32));
const samples = ["topic=a&limit=3", "atLeast=7&consistency=stale", "after=aTE", "x=%E0%A4%A&y=+"].map(
  (sample) => Buffer.from(sample),
);
const issued = Buffer.from(`${keys.issue(1 as never, 5)}`);

const readQuery = queryReader({ ...itemFilters, ...freshnessParameters });

function readUrl(bytes: Uint8Array): boolean {
  const given = Buffer.from(bytes).toString("latin1");
  const query = readQuery(given);
  readSegment(given);
  readCursor(given);
  keys.read(given, "single");
  return !("status" in query);
}

/** Returns whether a body was parsed successfully. If not, asserts that the result is a 400 with a short message. */
function isRequest(read: object): boolean {
  if (!("status" in read)) return true;
  assert.equal(read.status, 400);
  assert.ok("message" in read && typeof read.message === "string" && read.message.length < 400);
  return false;
}

export function textTargets(): Target[] {
  const target = <T>(name: string, count: number, given: fc.Arbitrary<T>, read: (value: T) => boolean) =>
    caseTarget(name, "texts", count, given, read);
  const markets = fc.oneof(fromSchema(marketFile, words), fc.constant(builtinMarkets.get("books")));
  const controls = fc.tuple(fc.array(lines, { minLength: 1, maxLength: 5 }), cuts);
  const orders = fromSchema(jsonSchema(orderBody), words);
  const batches = fromSchema(jsonSchema(batchBody), words);
  const items = fromSchema(jsonSchema(itemBody), words);
  return [
    target("market/files", 30_000, markets, readMarketFile),
    target("check/lines", 40_000, jsonBytes(historyLines), (bytes) => {
      return parseLine(bytes.toString()).kind !== "bad";
    }),
    target("supervisor/control", 20_000, controls, ([given, at]) => readControlLines(given, at)),
    target("frontend/orders", 30_000, orders, (body) => isRequest(readValue(orderBody, body))),
    target("frontend/batches", 10_000, batches, (body) => isRequest(readWholeBatch(body))),
    target("frontend/items", 20_000, items, (body) => isRequest(readValue(itemBody, body))),
    target("frontend/item-changes", 20_000, fromSchema(jsonSchema(changeBody), words), (body) =>
      isRequest(readValue(changeBody, body)),
    ),
    target("frontend/urls", 40_000, mutated([...samples, issued]), readUrl),
  ];
}
