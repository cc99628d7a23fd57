import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { ByteReader, ByteWriter } from "./bytes.ts";
import { equalHash, formatHash, type Hash128, HashSum, hash128, parseHash } from "./hash128.ts";

function writeHash(writer: ByteWriter, hash: Hash128): void {
  for (const word of hash) writer.u32(word);
}

test("`hash128` matches SMHasher's verification value for MurmurHash3 x86_128", () => {
  // SMHasher's test hashes the inputs [], [0], [0, 1] and so on up to 255 bytes, with the seeds 256 down to 1. It then
  // hashes the concatenated results.
  const key = Uint8Array.from({ length: 256 }, (_, i) => i);
  const hashes = new ByteWriter();
  for (let length = 0; length < 256; length++) {
    const hash = hash128(key, 256 - length, length);
    assert.deepEqual(hash, hash128(key.slice(0, length), 256 - length));
    writeHash(hashes, hash);
  }
  const verification = new ByteWriter();
  writeHash(verification, hash128(hashes.finish()));
  assert.equal(new ByteReader(verification.finish()).u32(), 0xb3ec_e62a);
});

const arbitraryWord = fc.oneof(fc.constantFrom(0, 1, 0xffff_ffff), fc.nat(0xffff_ffff));
const arbitraryHash: fc.Arbitrary<Hash128> = fc.tuple(
  arbitraryWord,
  arbitraryWord,
  arbitraryWord,
  arbitraryWord,
);

const hashToBigInt = (of: Hash128): bigint => BigInt(`0x${formatHash(of)}`);

test("`HashSum` adds and subtracts hashes modulo 2^128, so removing all added hashes restores the initial sum", async () => {
  await fc.assert(
    fc.property(arbitraryHash, fc.array(arbitraryHash, { maxLength: 8 }), (start, hashes) => {
      const sum = new HashSum(start);
      let expected = hashToBigInt(start);
      for (const each of hashes) {
        sum.add(each);
        expected = BigInt.asUintN(128, expected + hashToBigInt(each));
        assert.equal(hashToBigInt(sum.value()), expected);
      }
      for (const each of hashes) {
        sum.subtract(each);
        expected = BigInt.asUintN(128, expected - hashToBigInt(each));
        assert.equal(hashToBigInt(sum.value()), expected);
      }
      assert.ok(equalHash(sum.value(), start));
    }),
  );
});

test("`parseHash` reverses `formatHash`, and returns undefined for text that is not 32 hexadecimal digits", async () => {
  await fc.assert(fc.property(arbitraryHash, (each) => assert.deepEqual(parseHash(formatHash(each)), each)));
  assert.equal(formatHash([1, 2, 3, 0xffff_ffff]), "ffffffff000000030000000200000001");
  const bad = ["", "0".repeat(31), "0".repeat(33), "G".repeat(32), `${"0".repeat(31)}\n`];
  for (const text of bad) assert.equal(parseHash(text), undefined, JSON.stringify(text));
});
