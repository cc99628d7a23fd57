import assert from "node:assert/strict";
import { test } from "node:test";
import { metadataBytes, metadataProblem } from "./metadata.ts";

test("metadata is measured in bytes of UTF-8", () => {
  for (const value of ["", "Harbour Street", "two\nlines", "Straße", "東京", "🎁"])
    assert.equal(metadataBytes([{ key: "k", value }]), 1 + Buffer.byteLength(value), value);
});

test("keys and values are limited in code points", () => {
  for (const character of ["a", "🎁"]) {
    const problem = (key: number, value: number): string =>
      metadataProblem([{ key: character.repeat(key), value: character.repeat(value) }]) ?? "";
    assert.deepEqual([problem(40, 0), problem(1, 500)], ["", ""]);
    assert.match(problem(41, 0), /1 to 40 characters/);
    assert.match(problem(1, 501), /more than 500 characters/);
  }
});
