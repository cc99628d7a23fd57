import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { DecodeError } from "../../src/lib/bytes.ts";
import { anyValue } from "./fixture.test-support.ts";
import { parseLiteral, Tuple, writeLiteral } from "./literal.ts";

test("a written literal parses to the same value", async () => {
  await fc.assert(
    fc.property(anyValue, (value) => assert.deepEqual(parseLiteral(writeLiteral(value)), value)),
    { numRuns: 1_000 },
  );
});

test("tuples and integer keys keep their Python types, and undefined fields are left out", () => {
  const value = new Map<number | string, unknown>([
    [1, new Tuple(["None"])],
    ["1", { a: undefined }],
  ]);
  assert.equal(writeLiteral(value), '{1:("None",),"1":{}}');
});

test("sets and tuples parse to arrays, and __proto__ is an ordinary key", () => {
  assert.deepEqual(parseLiteral("# c\n[{1,2}, (), (3), (4,), {5: .5,},]"), [[1, 2], [], 3, [4], { 5: 0.5 }]);
  assert.deepEqual(parseLiteral("{'__proto__':{'a':1}}"), JSON.parse('{"__proto__":{"a":1}}'));
});

test("expressions, malformed literals and unsupported types are refused", () => {
  const texts = String.raw`|f()|1+1|01|Nones|[,]|[1|{1:}|{1,2:3}|{1:2,3}|{(1,):2}|'a|'\x1'|'\U00110000'|'\N{DASH}'|b''|(1+2j)`;
  for (const text of [...texts.split("|"), "'\n'"])
    assert.throws(() => parseLiteral(text), DecodeError, text);
});

test("a literal may reach each limit, but not exceed it", () => {
  const limits = { characters: 9, values: 4, depth: 2 };
  assert.deepEqual(parseLiteral("[[1, 22]]", limits), [[1, 22]]);
  assert.throws(() => parseLiteral("[[1, 222]]", limits), /at most 9 characters/);
  assert.throws(() => parseLiteral("[1,2,3,4]", limits), /at most 4 values/);
  assert.throws(() => parseLiteral("[[[]]]", limits), /at most 2 levels/);
});

test("long runs of one token neither hang the parser nor overflow the stack", () => {
  for (const unit of ["[", "1", "0", " ", "#", "#\n", "\\n"])
    for (const start of ["[", "'"])
      assert.throws(() => parseLiteral(start + unit.repeat(1_000_000)), DecodeError);
});

test("dicts with sparse integer keys take little memory", () => {
  const before = process.memoryUsage().heapUsed;
  const dicts = parseLiteral(`[${"{1000:0},".repeat(30_000)}]`) as unknown[];
  assert.ok(process.memoryUsage().heapUsed - before < 2_000 * dicts.length);
});
