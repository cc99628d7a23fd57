import assert from "node:assert/strict";
import { test } from "node:test";
import { isStoredForm } from "./check-order-texts.ts";

test("a search line is intact although an older Unicode left a letter in capitals, but not with a flipped bit", () => {
  // Unicode 17 has given these two letters a lower case.
  const text = "Zoé \u{a7ce}\u{16ea0}";
  assert.ok(isStoredForm("zoé \u{a7cf}\u{16ebb}", text));
  assert.ok(isStoredForm("zoé \u{a7ce}\u{16ea0}", text));
  for (const start of ["Zoé", "zoÉ", "zoè"]) assert.ok(!isStoredForm(`${start} \u{a7cf}\u{16ebb}`, text));
});
