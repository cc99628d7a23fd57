import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { byDepth } from "../../lib/depth.test-support.ts";
import { decodeTextFile, parseJsonText } from "./json-file.ts";

const text = '{\n  "name": "Käse 🧀"\n}';
const utf16 = Buffer.from(text, "utf16le");

for (const [what, bytes] of [
  ["UTF-8", Buffer.from(text)],
  ["UTF-8 with a byte order mark", Buffer.from(`\ufeff${text}`)],
  ["UTF-16 with a byte order mark", Buffer.concat([Buffer.of(0xff, 0xfe), utf16])],
  ["UTF-16, big-endian", Buffer.concat([Buffer.of(0xfe, 0xff), Buffer.from(utf16).swap16()])],
] as const) {
  test(`a text file encoded as ${what} is decoded correctly`, () =>
    assert.deepEqual(decodeTextFile(bytes), { ok: true, text }));
}

test("an empty file and a written U+FFFD are decoded as they are", () => {
  for (const text of ["", "\ufffd"]) assert.deepEqual(decodeTextFile(Buffer.from(text)), { ok: true, text });
});

for (const [what, bytes, problem] of [
  [
    "a code page",
    Buffer.from('{\n  "name": "Käse"\n}', "latin1"),
    /another encoding.* in line 2\. Save the file as UTF-8/,
  ],
  ["UTF-8 that is cut off", Buffer.from("ä").subarray(0, 1), /another encoding.* in line 1/],
  ["UTF-16 without a mark", Buffer.from("{}", "utf16le"), /^has zero bytes, as UTF-16/],
  ["UTF-16, big-endian, without a mark", Buffer.from("{}", "utf16le").swap16(), /^has zero bytes, as UTF-16/],
  ["UTF-32", Buffer.of(0xff, 0xfe, 0, 0, 0x7b, 0, 0, 0), /UTF-32/],
  ["UTF-32 without a mark", Buffer.of(0x7b, 0, 0, 0, 0x7d, 0, 0, 0), /UTF-32/],
  ["half of UTF-16", Buffer.of(0xff, 0xfe, 0x7b), /another encoding.* in line 1/],
] as const) {
  test(`a text file in an unsupported or broken encoding (${what}) is refused with an explanation`, () => {
    const decoded = decodeTextFile(bytes);
    assert.ok(!decoded.ok);
    assert.match(decoded.problem, problem);
  });
}

test("arbitrary bytes are either decoded or refused with a message", async () => {
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 12 }), (bytes) => {
      const decoded = decodeTextFile(bytes);
      assert.ok(
        decoded.ok ? decoded.text.isWellFormed() : decoded.problem.endsWith("Save the file as UTF-8."),
      );
    }),
    { numRuns: byDepth(200, 200, 2_000) },
  );
});

test("a duplicate JSON field is reported with its path, even if its name is written with Unicode escapes", () => {
  const text = `{"a": 1, "b": [{"c": "c"}, {"c": [{}], "\\u0063": {"c": 2}}], "c": {"a": [1, 2]}, "a": 3}`;
  const parsed = parseJsonText(text);
  assert.deepEqual(parsed, { ok: true, value: JSON.parse(text), repeated: ["b[1].c", "a"] });
});

for (const [text, problem] of [
  ["", "Unexpected end of JSON input"],
  ['{\n "price": NaN}', 'Unexpected "NaN" (line 2 column 11)'],
  ["/* the\nmarket */ [NaN]", 'Unexpected "NaN" (line 2 column 12)'],
  ["/* the market\n{}", 'Unexpected "/" (line 1 column 1)'],
  ['{"a":\u00a01}', "Unexpected character U+00A0 (line 1 column 6)"],
  ['{"a": [\n  1,\n,2]}', 'Unexpected "," (line 3 column 1)'],
  ['{"a": }', 'Unexpected "}" (line 1 column 7)'],
  ['{\n "price": 4,50,\n "b": 1}', "4,50 needs a point instead of the comma (line 2 column 8)"],
  ['{"a": 1,\nb}', "Expected double-quoted property name in JSON at position 9 (line 2 column 1)"],
] as const) {
  test(`the JSON syntax error in ${JSON.stringify(text)} is reported as: ${problem}`, () => {
    assert.deepEqual(parseJsonText(text), { ok: false, problem });
  });
}

test("comments and trailing commas are allowed, and strings that look like them stay as they are", () => {
  const text = `// "the" market\n{"a": "http://x/*y*/,]", /* 5" */ "b": ["\\"//", 2, // last\r\n],}`;
  assert.deepEqual(parseJsonText(text), {
    ok: true,
    value: { a: "http://x/*y*/,]", b: ['"//', 2] },
    repeated: [],
  });
});

test("very deeply nested JSON is parsed, or refused with a message, without a stack overflow", () => {
  const open = "[".repeat(100_000);
  assert.equal(parseJsonText(open + "]".repeat(100_000)).ok, true);
  const refused = parseJsonText(`${open}NaN`);
  assert.match(refused.ok ? "" : refused.problem, /Unexpected token 'N'/);
});

test("valid JSON parses to the same value as with JSON.parse, and no field is wrongly reported as a duplicate", async () => {
  await fc.assert(
    fc.property(fc.json(), (text) => {
      assert.deepEqual(parseJsonText(text), { ok: true, value: JSON.parse(text), repeated: [] });
    }),
  );
});

test("invalid JSON always produces an error message", async () => {
  const pieces = fc.constantFrom(
    "{",
    "}",
    "[",
    "]",
    ",",
    ":",
    '"',
    "\\",
    "a",
    "1",
    "-",
    ".",
    " ",
    "\n",
    "\u00a0",
    "null",
  );
  await fc.assert(
    fc.property(fc.array(pieces, { maxLength: 12 }), (parts) => {
      const parsed = parseJsonText(parts.join(""));
      assert.ok(parsed.ok || /\(line \d+ column \d+\)|Unexpected end/.test(parsed.problem), parts.join(""));
    }),
    { numRuns: byDepth(200, 200, 2_000) },
  );
});
