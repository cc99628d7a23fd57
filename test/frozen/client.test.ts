/**
 * Tests that the client library keeps the public exports of version 1.0, and still parses its replies the same way,
 * even with new fields added.
 */

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { list, MalformedReply, type Parser } from "../../src/client/fields.ts";
import * as client from "../../src/client/index.ts";
import { parseItems } from "../../src/client/parse.ts";
import { parseChanges } from "../../src/client/parse-changes.ts";
import * as generated from "../../src/client/parsers.generated.ts";
import { present } from "../../src/lib/assert.ts";

interface Sample {
  readonly parser: string;
  readonly reply: object;
  readonly result: object;
}

const readReleasedLines = (name: string): string[] =>
  readFileSync(new URL(`../released/format-13/${name}`, import.meta.url), "utf8")
    .trimEnd()
    .split("\n");

/** Each line has a module's file, and then its exports. */
const modules = readReleasedLines("client-exports.txt").map((line) => line.split(" "));
const parsers: Readonly<Record<string, Parser<object>>> = {
  parseHold: generated.parseHold,
  parseCashBookRow: generated.parseCashBookRow,
  parseSalesReport: generated.parseSalesReport,
  parseChanges,
  parseItems,
  parseImport: generated.parseImported,
  parseOrders: (reply) => list(reply, "the orders").map(generated.parseOrder),
};
/** A purchase is now a book of movements, which the replies of 1.0 lack. */
const samples = readReleasedLines("client-replies.jsonl")
  .map((line) => JSON.parse(line) as Sample)
  .filter(({ parser }) => parser !== "parsePurchase");

const parse = (parser: string, reply: unknown): object => present(parsers[parser], parser)(reply);

/**
 * Adds an unknown field to every non-empty object in a reply. Empty objects are left alone: in the samples they are
 * maps such as `metadata`, where the client would treat a new key as data.
 */
function withNewFields(reply: object): unknown {
  return JSON.parse(JSON.stringify(reply), (_, value) =>
    value.constructor === Object && Object.keys(value).length > 0 ? { ...value, future: [null] } : value,
  );
}

test("the client keeps the exports of its entry point", () => {
  const [, ...names] = present(
    modules.find(([file]) => file === "index.ts"),
    "the entry point",
  );
  assert.deepEqual(
    names.filter((name) => !(name in client)),
    [],
  );
});

test("the client parses replies recorded from released versions to the same results, even when unknown fields are added", () => {
  for (const { parser, reply, result } of samples) {
    assert.partialDeepStrictEqual(parse(parser, reply), result);
    assert.deepEqual(parse(parser, withNewFields(reply)), parse(parser, reply));
  }
});

test("the client accepts unknown statuses and change kinds, but throws MalformedReply for a missing or wrongly typed field", () => {
  const hold = {
    id: "id",
    status: "active",
    version: 1,
    lines: [],
    total: 6,
    totalMinor: 600,
    currency: "USD",
    at: "at",
    expiresAt: "expiresAt",
  };
  assert.partialDeepStrictEqual(parse("parseHold", { ...hold, status: "frozen" }), { status: "frozen" });
  for (const kind of ["hold-frozen", "constructor"])
    assert.equal(parseChanges([{ kind, id: "1", position: 1, at: "", stock: [] }])[0]?.kind, "other");
  for (const wrong of [
    { id: undefined },
    { totalMinor: 1.5 },
    { version: "1" },
    { lines: {} },
    { lines: [null] },
  ])
    assert.throws(() => parse("parseHold", { ...hold, ...wrong }), MalformedReply);
});
