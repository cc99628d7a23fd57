import assert from "node:assert/strict";
import { test } from "node:test";
import { ByteReader, ByteWriter, DecodeError } from "../../lib/bytes.ts";
import { type Codec, optional, string, varint } from "../../lib/codec.ts";
import { position, ticks } from "../../lib/units.ts";
import { change } from "../changes/change.ts";
import { defineRuleSet } from "../rules.ts";
import { type Outcome, type ReplyKind, refusal, reply, type StoredReply } from "../state/reply.ts";
import { cellsTable, valuesTable } from "../tables/sample-tables.test-support.ts";
import { affectsNoItems, type CommandKind, command, excludeFromRetryHash, loadsNothing } from "./command.ts";
import type { Feature } from "./feature.ts";
import { query } from "./query.ts";
import { assembleSchema } from "./schema.ts";

const makeReply = (kind: string, code: number): ReplyKind =>
  reply({ kind, code, fields: {}, remembered: "reply", describe: () => kind });
const makeChange = (kind: string, code: number) =>
  change({
    kind,
    code,
    fields: {},
    personal: undefined,
    stockMovements: () => [],
    show: () => ({ number: 0 }),
  });
const makeQuery = (kind: string, code: number) =>
  query({ kind, code, fields: {}, row: string, run: () => [] });

function makeCommand(kind: string, code: number, more: Partial<CommandKind> = {}): CommandKind {
  const described = command({
    ...{ kind, code, since: 1, from: "frontend", loads: loadsNothing, affects: affectsNoItems, work: 1 },
    body: { text: string, limit: excludeFromRetryHash(varint()) },
    later: { code: code + 100, body: { author: optional(1, string) } },
    ...{ replies: [], refusals: [], changes: [], decide() {}, describe: () => kind },
  });
  return { ...described, ...more };
}

function makeFeature(name: string, parts: Partial<Feature>): Feature {
  return { name, tables: [], commands: [], queries: [], ...parts };
}

const notedReply = makeReply("noted", 50);
const tooLongRefusal = refusal("too-long", 50, { length: varint() }, ({ length }) => `${length} letters`);
const noteAdded = makeChange("note-added", 50);
const gauge = { help: "", of: () => 0 };
const notes = makeFeature("notes", {
  rules: defineRuleSet({ notesMax: 1 }, { 3: { notesMax: 2 } }),
  tables: [{ ...valuesTable, since: 2 }],
  commands: [
    makeCommand("note", 50, { replies: [notedReply], refusals: [tooLongRefusal], changes: [noteAdded] }),
  ],
  queries: [makeQuery("notes", 50)],
  gauges: { bazaar_notes: gauge },
});
const noPolicies = { commands: {}, onStockReleased: [] };
const schema = assembleSchema([notes], noPolicies);

/** Returns a partial feature definition with a single command. `more` overrides properties of that command. */
const withOneCommand = (more: Partial<CommandKind>): Partial<Feature> => ({
  commands: [makeCommand("other", 51, more)],
});
const assembleWith = (parts: Partial<Feature>) =>
  assembleSchema([notes, makeFeature("others", parts)], noPolicies);

function encodeAndVerify<T>(codec: Codec<T>, value: T): Uint8Array {
  const writer = new ByteWriter(64);
  codec.write(writer, value);
  const bytes = writer.copy();
  const reader = new ByteReader(bytes);
  assert.deepEqual(codec.read(reader), value);
  reader.end();
  return bytes;
}

const note = { kind: "note", text: "a", limit: 7 };
const signedNote = { ...note, author: "b" };

test("the first byte of an encoded command identifies its type, and has a different value if the command uses newer fields", () => {
  assert.deepEqual([...encodeAndVerify(schema.command, note)], [50, 1, 97, 7]);
  assert.deepEqual([...encodeAndVerify(schema.command, signedNote)], [150, 1, 97, 7, 1, 1, 98]);
  assert.equal(schema.kindOf(signedNote), notes.commands[0]);
});

test("the schema rejects command codes, reply codes and table names that no feature declares", () => {
  for (const codec of [schema.command, schema.reply])
    assert.throws(() => codec.read(new ByteReader(Uint8Array.of(51, 0, 0))), DecodeError);
  assert.throws(() => schema.kindOf({ kind: "other" }), /other/);
  assert.throws(() => schema.tableNamed("cells"), /cells/);
});

test("the hash used to recognise a retried command depends on the command's kind and on every field not marked `excludeFromRetryHash`", () => {
  const both = assembleWith(withOneCommand({}));
  const hashWith = (fields: object) => both.bodyHash({ ...note, ...fields });
  assert.deepEqual(hashWith({ limit: 8 }), hashWith({}));
  for (const fields of [{ text: "b" }, { author: "b" }, { kind: "other" }])
    assert.notDeepEqual(hashWith(fields), hashWith({}));
});

test("stored replies of every kind survive encoding and decoding, and have distinct hashes", () => {
  const refused = { kind: "refused", position: position(3), refusal: { reason: "too-long", length: 9 } };
  const outcomes = [
    { kind: "order", number: 4 },
    { kind: "cancellation", number: 4 },
    { kind: "reply", reply: { kind: "noted", position: 3 } },
    { kind: "reply", reply: refused },
  ] as Outcome[];
  const hashes = outcomes.map((outcome) => {
    const id = { kind: "key", key: [1, 2, 3, 4] } as const;
    const answer: StoredReply = { id, body: [5, 6, 7, 8], tick: ticks(2), position: position(3), outcome };
    const replayed = { kind: "replayed", position: position(4), answer };
    encodeAndVerify(schema.reply, replayed);
    return schema.answerHash(answer).join();
  });
  assert.equal(new Set(hashes).size, outcomes.length);
  assert.equal(schema.kindOfReply(refused).describe(refused), "refused, too-long: 9 letters");
});

test("changes made by commands and by periodic tasks can be encoded in the same change feed record", () => {
  const tick = { changes: [makeChange("ticked", 51)], affects: affectsNoItems, run() {} };
  const entries = [{ kind: "note-added" }, { kind: "ticked" }];
  encodeAndVerify(assembleWith({ tick }).journalRow, { position: position(1), at: 0, entries });
});

test("declaring a table, command or rule for a newer rules version makes the schema support that version", () => {
  const next = schema.latestRules + 1;
  const newer = [
    { tables: [{ ...cellsTable, since: next }] },
    withOneCommand({ since: next }),
    { rules: defineRuleSet({}, { [next]: {} }) },
  ];
  for (const parts of newer) assert.equal(assembleWith(parts).rulesOf(next).version, next);
  for (const version of [0, next]) assert.throws(() => schema.rulesOf(version), /unknown rules version/);
});

test("each rules version inherits the values of the previous version's rules, unless it overrides them", () => {
  const limits = [1, 2, 3, 4].map((version) => Reflect.get(schema.rulesOf(version), "notesMax"));
  assert.deepEqual(limits, [1, 1, 2, 2]);
});

test("the schema lists the items and sessions tables first, then the features' tables from oldest to newest", () => {
  const names = assembleWith({ tables: [cellsTable] }).tables.map(({ name }) => name);
  assert.deepEqual(names, ["items", "sessions", "cells", "values"]);
});

test("two command types in the schema may share the same types of reply, refusal and change", () => {
  const shared = assembleWith(
    withOneCommand({ replies: [notedReply], refusals: [tooLongRefusal], changes: [noteAdded] }),
  );
  assert.equal(shared.kindOfReply({ kind: "noted", position: position(1) }), notedReply);
});

const conflicts: readonly (readonly [what: string, parts: Partial<Feature>, message: RegExp])[] = [
  ["the name of another feature", { name: "notes" }, /feature notes is taken/],
  ["a table's code", { tables: [{ ...cellsTable, code: valuesTable.code }] }, /code 201 is taken/],
  ["the code of the journal's hashes", { tables: [{ ...cellsTable, code: 6 }] }, /code 6 is taken/],
  ["a table's code above 255", { tables: [{ ...cellsTable, code: 256 + 201 }] }, /457 of cells is above 255/],
  ["a table's name", { tables: [{ ...cellsTable, name: "items" }] }, /table items is taken/],
  [
    "a table named like a part of the state",
    { tables: [{ ...cellsTable, name: "counters" }] },
    /counters is taken/,
  ],
  ["a rule's name", { rules: defineRuleSet({ notesMax: 5 }) }, /notesMax is taken/],
  ["a rule named `version`", { rules: defineRuleSet({ version: 5 }) }, /version is taken/],
  ["a gauge's name", { gauges: { bazaar_notes: gauge } }, /bazaar_notes is taken/],
  ["a command's code", { commands: [makeCommand("other", 50)] }, /command: the code 50 of other/],
  [
    "the code of a command's later fields",
    withOneCommand({ code: 150, body: makeCommand("other", 51).body }),
    /code 150/,
  ],
  ["a command's name", { commands: [makeCommand("note", 51)] }, /note is described twice/],
  ["the name of a kernel's command", { commands: [makeCommand("tick", 51)] }, /tick is described twice/],
  ["a reply's code", withOneCommand({ replies: [makeReply("other", 50)] }), /code 50 of other/],
  [
    "the code of a kernel's reply",
    withOneCommand({ replies: [makeReply("other", 4)] }),
    /code 4 of replayed/,
  ],
  ["the code of a remembered order", withOneCommand({ replies: [makeReply("other", 0)] }), /code 0 of other/],
  [
    "the code of a remembered cancellation",
    withOneCommand({ replies: [makeReply("other", 9)] }),
    /code 9 of other/,
  ],
  ["a reply's name", withOneCommand({ replies: [makeReply("noted", 51)] }), /noted is described twice/],
  [
    "a refusal's code",
    withOneCommand({ refusals: [refusal("other", 50, {})] }),
    /refusal: the code 50 of other/,
  ],
  ["a change's code", withOneCommand({ changes: [makeChange("other", 50)] }), /change: the code 50 of other/],
  ["a query's code", { queries: [makeQuery("other", 50)] }, /query: the code 50 of other/],
  ["a query's name", { queries: [makeQuery("notes", 51)] }, /notes is described twice/],
];

for (const [what, parts, message] of conflicts) {
  test(`assembling the schema fails if a second feature conflicts over ${what}`, () => {
    assert.throws(() => assembleWith(parts), message);
  });
}
