import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { ByteReader, ByteWriter, DecodeError } from "./bytes.ts";
import { anyCharacter } from "./characters.test-support.ts";

const arbitraryTypedValue = fc.oneof(
  fc.record({ kind: fc.constant("u8"), value: fc.nat(255) }),
  fc.record({ kind: fc.constant("u32"), value: fc.nat(0xffff_ffff) }),
  fc.record({ kind: fc.constant("varint"), value: fc.oneof(fc.nat(300), fc.maxSafeNat()) }),
  fc.record({ kind: fc.constant("string"), value: fc.string({ unit: anyCharacter, maxLength: 200 }) }),
  fc.record({ kind: fc.constant("string"), value: fc.string({ maxLength: 60, size: "max" }) }),
  fc.record({ kind: fc.constant("bytes"), value: fc.uint8Array({ maxLength: 200 }) }),
);
type TypedValue = typeof arbitraryTypedValue extends fc.Arbitrary<infer T> ? T : never;

function writeTypedValue(writer: ByteWriter, { kind, value }: TypedValue): void {
  if (typeof value === "string") writer.string(value);
  else if (typeof value !== "number") writer.bytes(value);
  else if (kind === "u8") writer.u8(value);
  else if (kind === "u32") writer.u32(value);
  else writer.varint(value);
}

function readTypedValue(reader: ByteReader, { kind }: TypedValue): string | number | Uint8Array {
  switch (kind) {
    case "u8":
      return reader.u8();
    case "u32":
      return reader.u32();
    case "varint":
      return reader.varint();
    case "string":
      return reader.string();
    default:
      return reader.bytes();
  }
}

test("`ByteReader` reads back every value that a `ByteWriter` wrote, even after the writer has grown and been reset", async () => {
  const writer = new ByteWriter(4);
  await fc.assert(
    fc.property(fc.array(arbitraryTypedValue), (items) => {
      writer.reset();
      for (const each of items) writeTypedValue(writer, each);
      assert.deepEqual(writer.copy(), writer.peek());
      const reader = new ByteReader(writer.copy());
      for (const each of items) assert.deepEqual(readTypedValue(reader, each), each.value);
      reader.end();
    }),
  );
});

test("`ByteReader` throws DecodeError on truncated input instead of reading past the end", async () => {
  await fc.assert(
    fc.property(arbitraryTypedValue, (each) => {
      const writer = new ByteWriter();
      writeTypedValue(writer, each);
      const bytes = writer.finish();
      for (let end = 0; end < bytes.length; end++) {
        assert.throws(() => readTypedValue(new ByteReader(bytes, 0, end), each), DecodeError);
      }
    }),
  );
});

test("a varint is encoded in one byte per seven bits, for values up to 2^53 − 1", () => {
  const borders: [value: number, bytes: number][] = [[Number.MAX_SAFE_INTEGER, 8]];
  for (let bytes = 1; bytes <= 7; bytes++)
    borders.push([2 ** (7 * bytes) - 1, bytes], [2 ** (7 * bytes), bytes + 1]);
  for (const [value, length] of borders) {
    const writer = new ByteWriter();
    writer.varint(value);
    const bytes = writer.finish();
    assert.equal(bytes.length, length, `${value}`);
    assert.equal(new ByteReader(bytes).varint(), value);
  }
});

test("reading a varint above 2^53 − 1, or longer than eight bytes, throws DecodeError", () => {
  const above = [0x80, 0x80, 0x80, 0x80, 0x80, 0x80, 0x80, 0x10];
  const long = [0x80, 0x80, 0x80, 0x80, 0x80, 0x80, 0x80, 0x80, 0x00];
  for (const bytes of [above, long]) {
    assert.throws(() => new ByteReader(new Uint8Array(bytes)).varint(), DecodeError);
  }
});

test("`ByteReader` throws DecodeError for invalid UTF-8, and for bytes left unread at the end", () => {
  assert.throws(() => new ByteReader(new Uint8Array([2, 0xc3, 0x28])).string(), DecodeError);
  assert.throws(() => new ByteReader(new Uint8Array([1])).end(), DecodeError);
});

test("`patchU32` overwrites four bytes written earlier, without changing the bytes around them", () => {
  const writer = new ByteWriter(1);
  writer.u8(9);
  writer.u32(0);
  writer.string("behind it");
  writer.patchU32(1, 0xfedc_ba98);
  const reader = new ByteReader(writer.finish());
  assert.deepEqual([reader.u8(), reader.u32(), reader.string()], [9, 0xfedc_ba98, "behind it"]);
});

test("a `ByteWriter` can append any byte range of another `ByteWriter`", async () => {
  const content = fc.uint8Array({ maxLength: 300, size: "max" });
  await fc.assert(
    fc.property(content, fc.nat(), fc.nat(), (bytes, a, b) => {
      const from = a % (bytes.length + 1);
      const to = from + (b % (bytes.length - from + 1));
      const [source, target] = [new ByteWriter(1), new ByteWriter(1)];
      source.raw(bytes);
      target.u8(7);
      target.appendRange(source, from, to);
      assert.deepEqual([...target.peek()], [7, ...bytes.subarray(from, to)]);
    }),
  );
});
