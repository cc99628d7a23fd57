/** The client keeps the exports of version 0.3, and reads the replies of that version and of later ones as it did. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { MalformedReply, type Parser } from "../../src/client/fields.ts";
import { parseChanges } from "../../src/client/parse-changes.ts";
import { present } from "../../src/lib/assert.ts";

interface Sample {
  readonly parser: string;
  readonly reply: object;
  readonly result: object;
}

const linesOf = (name: string): string[] =>
  readFileSync(new URL(`../released/format-6/${name}`, import.meta.url), "utf8")
    .trimEnd()
    .split("\n");

const modules = await Promise.all(
  linesOf("client-exports.txt").map(async (line) => {
    const [file, ...names] = line.split(" ");
    return {
      file,
      names,
      exports: (await import(`bazaar/src/client/${file}`)) as Record<string, Parser<object>>,
    };
  }),
);
const samples = linesOf("client-replies.jsonl").map((line) => JSON.parse(line) as Sample);

const parse = (parser: string, reply: unknown): object =>
  present(modules.find(({ names }) => names.includes(parser))?.exports[parser], parser)(reply);

/** Adds a field to every object except the maps of texts, which are empty in the samples. */
function withNewFields(reply: object): unknown {
  return JSON.parse(JSON.stringify(reply), (_, value) =>
    value.constructor === Object && Object.keys(value).length > 0 ? { ...value, future: [null] } : value,
  );
}

test("every released module of the client keeps its exports", () => {
  for (const { file, names, exports } of modules)
    for (const name of names) assert(name in exports, `${file} lacks ${name}`);
});

test("replies of version 0.3 give their released results, also with fields of a later version", () => {
  for (const { parser, reply, result } of samples) {
    assert.partialDeepStrictEqual(parse(parser, reply), result);
    assert.deepEqual(parse(parser, withNewFields(reply)), parse(parser, reply));
  }
});

test("unknown words are passed on, and wrong types are malformed", () => {
  const hold = samples.find(({ parser }) => parser === "parseHold")?.reply;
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
