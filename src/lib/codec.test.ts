import assert from "node:assert/strict";
import { test } from "node:test";
import { ByteReader, ByteWriter, DecodeError } from "./bytes.ts";
import {
  type Codec,
  either,
  extendedMember,
  extendedRecord,
  integer,
  list,
  member,
  optional,
  record,
  signed,
  string,
  union,
  varint,
} from "./codec.ts";

const parcelCodec = record("a parcel", {
  grams: integer(1, 500, "a weight"),
  size: either(1, "small", "large"),
  balance: signed(2),
  stops: optional(4, list(varint(), 1, 3, "a number of stops")),
  tip: optional(8, signed(16)),
});

const twoFlagBytesCodec = record("a label", { row: optional(1, varint()), shelf: optional(512, varint()) });
const insuredParcelCodec = extendedRecord(parcelCodec, 2, { worth: optional(1, varint()) });

const sentEventMember = extendedMember(member("kind", "sent", 7, { parcel: parcelCodec }), 8, {
  note: optional(1, string),
});
const eventCodec = union("an event", ({ kind }) => kind, [sentEventMember, member("kind", "lost", 9, {})]);

function encode<T>(codec: Codec<T>, value: T): number[] {
  const writer = new ByteWriter();
  codec.write(writer, value);
  return [...writer.finish()];
}

for (const [what, codec, value, bytes] of [
  ["a record without its optional fields", parcelCodec, { grams: 5, size: "small", balance: 3 }, [0, 5, 3]],
  [
    "a record with all of its fields",
    parcelCodec,
    { grams: 5, size: "large", balance: -3, stops: [1, 2], tip: -1 },
    [31, 5, 3, 2, 1, 2, 1],
  ],
  [
    "a member of a union",
    eventCodec,
    { kind: "sent", parcel: { grams: 5, size: "small", balance: 3 } },
    [7, 0, 5, 3],
  ],
  [
    "a member with a later field",
    eventCodec,
    { kind: "sent", parcel: { grams: 5, size: "small", balance: 3 }, note: "a" },
    [8, 0, 5, 3, 1, 1, 97],
  ],
  ["a member without fields", eventCodec, { kind: "lost" }, [9]],
  ["a record that needs one of its two bytes of flags", twoFlagBytesCodec, { row: 4 }, [1, 4]],
  ["a record that needs both bytes of flags", twoFlagBytesCodec, { row: 4, shelf: 6 }, [129, 2, 4, 6]],
  ["a record without its extension", insuredParcelCodec, { grams: 5, size: "small", balance: 3 }, [0, 5, 3]],
  [
    "an extended record",
    insuredParcelCodec,
    { grams: 5, size: "small", balance: 3, worth: 9 },
    [0, 0, 1, 9, 0, 5, 3],
  ],
] as [string, Codec<unknown>, unknown, number[]][]) {
  test(`${what} is encoded to the expected bytes and decoded again`, () => {
    assert.deepEqual(encode(codec, value), bytes);
    assert.deepEqual(codec.read(new ByteReader(Uint8Array.from(bytes))), value);
  });
}

for (const [what, codec, bytes] of [
  ["unknown flags", parcelCodec, [32, 5, 3]],
  ["an empty second byte of flags", twoFlagBytesCodec, [128, 0]],
  ["unknown flags in the second byte", twoFlagBytesCodec, [128, 1]],
  ["an empty extension", insuredParcelCodec, [0, 0, 0, 0, 5, 3]],
  ["a number out of its range", parcelCodec, [0, 0, 3]],
  ["a negative zero", parcelCodec, [2, 5, 0]],
  ["the sign of an absent number", parcelCodec, [16, 5, 3, 1]],
  ["too long a list", parcelCodec, [4, 5, 3, 4, 1, 1, 1, 1]],
  ["an unknown member of a union", eventCodec, [6]],
  ["the later form of a member without a later field", eventCodec, [8, 0, 5, 3, 0]],
] as [string, Codec<unknown>, number[]][]) {
  test(`decoding throws DecodeError for ${what}`, () => {
    assert.throws(() => codec.read(new ByteReader(Uint8Array.from(bytes))), DecodeError);
  });
}

test("declaring a codec with conflicting or unusable flags or codes throws", () => {
  const number = varint();
  assert.throws(() => record("x", { a: optional(65_536, number) }), /a has a flag above 32768/);
  assert.throws(() => record("x", { a: optional(128, number), b: optional(256, number) }), /128 to be free/);
  assert.throws(
    () => record("x", { a: optional(2, number), b: signed(2) }),
    /b has the flag 2 of another field/,
  );
  assert.throws(() => optional(4, signed(4)), /both use the flag 4/);
  assert.throws(
    () => union("x", () => "", [sentEventMember, member("kind", "other", 8, {})]),
    /code 8 of other is taken/,
  );
  assert.throws(() => encode(eventCodec, { kind: "found" } as never), /of a kind that is not described/);
});
