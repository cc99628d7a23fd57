import assert from "node:assert/strict";
import { test } from "node:test";
import { metadataBytes, metadataProblem } from "./metadata.ts";

test("the size of metadata is the number of UTF-8 bytes in its keys and values", () => {
  for (const value of ["", "Harbour Street", "two\nlines", "Straße", "東京", "🎁"])
    assert.equal(metadataBytes([{ key: "k", value }]), 1 + Buffer.byteLength(value), value);
});

test("metadata keys may have 40 code points and values 500, whether letters or emoji", () => {
  for (const character of ["a", "🎁"]) {
    const problem = (key: number, value: number): string =>
      metadataProblem([{ key: character.repeat(key), value: character.repeat(value) }]) ?? "";
    assert.deepEqual([problem(40, 0), problem(1, 500)], ["", ""]);
    assert.match(problem(41, 0), /1 to 40 characters/);
    assert.match(problem(1, 501), /more than 500 characters/);
  }
});
