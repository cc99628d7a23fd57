/**
 * Generates almost valid bytes by mutating valid encodings in ways that typically break decoders. Lengths and counts
 * are encoded as varints or 32-bit numbers, so boundary values of both kinds are inserted.
 */
import * as fc from "fast-check";

/** Generates a `usual` value `weight` times as often as an `odd` value. */
export function mostly<T>(usual: fc.Arbitrary<T>, weight: number, odd: fc.Arbitrary<T>): fc.Arbitrary<T> {
  return fc.oneof({ weight, arbitrary: usual }, { weight: 1, arbitrary: odd });
}

/** Splits a text at white space. */
export const splitWords = (text: string): readonly string[] => text.trim().split(/\s+/);

interface Mutation {
  readonly kind: (typeof mutationKinds)[number];
  /** The byte offset of the mutation, taken modulo the input's length. */
  readonly at: number;
  readonly size: number;
  readonly value: number;
}

const mutationKinds = [
  "flip",
  "set",
  "insert",
  "remove",
  "repeat",
  "truncate",
  "number",
  "splice",
  "zero",
] as const;

const randomMutation: fc.Arbitrary<Mutation> = fc.record({
  kind: fc.constantFrom(...mutationKinds),
  at: fc.nat(0xff_ffff),
  size: mostly(fc.nat(8), 3, fc.nat(600)),
  value: fc.nat(255),
});

/**
 * Encoded boundary values to insert: varints of every length, including the maximum and overlong ones, and 32-bit
 * numbers.
 */
const boundaryNumberEncodings: readonly Uint8Array[] = [
  ...["00", "01", "7f", "8001", "ff7f", "ffff03", "ffffffff07", "8080808010", "ffffffffffffff0f"],
  ...["feffffffffffff0f", "ffffffffffffff7f", "ffffffffffffffffff01", "8000"],
  ...["00000080", "ffffffff", "ffffff7f", "00000001", "01000001"],
].map((hex) => Buffer.from(hex, "hex"));

function spliceBytes(bytes: Uint8Array, at: number, removed: number, inserted: Uint8Array): Uint8Array {
  const end = Math.min(bytes.length, at + removed);
  const changed = new Uint8Array(at + inserted.length + bytes.length - end);
  changed.set(bytes.subarray(0, at));
  changed.set(inserted, at);
  changed.set(bytes.subarray(end), at + inserted.length);
  return changed;
}

function mutate(bytes: Uint8Array, { kind, at, size, value }: Mutation, other: Uint8Array): Uint8Array {
  const place = bytes.length === 0 ? 0 : at % bytes.length;
  const piece = bytes.subarray(place, place + size);
  switch (kind) {
    case "flip":
      return spliceBytes(bytes, place, 1, Uint8Array.of((bytes[place] ?? 0) ^ (1 << (value & 7))));
    case "set":
      return spliceBytes(bytes, place, 1, Uint8Array.of(value));
    case "insert":
      return spliceBytes(bytes, place, 0, new Uint8Array(size + 1).fill(value));
    case "remove":
      return spliceBytes(bytes, place, size + 1, new Uint8Array(0));
    case "repeat":
      return spliceBytes(bytes, place, 0, piece);
    case "truncate":
      return bytes.subarray(0, place);
    case "number": {
      const written = boundaryNumberEncodings[value % boundaryNumberEncodings.length] as Uint8Array;
      return spliceBytes(bytes, place, size % 5, written);
    }
    case "splice":
      return spliceBytes(bytes, place, size, other.subarray(value % (other.length + 1)));
    case "zero":
      return spliceBytes(bytes, place, piece.length, new Uint8Array(piece.length));
  }
}

/** Generates a member of the corpus with up to five mutations, or occasionally entirely random bytes. */
export function mutationsOfCorpus(corpus: readonly Uint8Array[]): fc.Arbitrary<Uint8Array> {
  const one = fc.constantFrom(...corpus);
  const changed = fc
    .tuple(one, one, fc.array(randomMutation, { maxLength: 5 }))
    .map(([bytes, other, mutations]) => mutations.reduce((so, each) => mutate(so, each, other), bytes));
  return mostly(changed, 20, fc.uint8Array({ maxLength: 200 }));
}

/** Generates the positions at which to split sent data into packets, in thousandths of its length. */
export const splitPositions: fc.Arbitrary<readonly number[]> = mostly<readonly number[]>(
  fc.constant([]),
  3,
  fc.array(fc.nat(999), { maxLength: 6 }),
);

/** Splits `bytes` at the given positions, which are in thousandths of its length. */
export function splitBytes(bytes: Uint8Array, at: readonly number[]): Uint8Array[] {
  const places = at.map((share) => Math.floor((bytes.length * share) / 1_000)).sort((a, b) => a - b);
  const bounds = [0, ...places, bytes.length];
  const pieces = places.concat(bytes.length).map((end, i) => bytes.subarray(bounds[i], end));
  return pieces.filter((piece) => piece.length > 0);
}
