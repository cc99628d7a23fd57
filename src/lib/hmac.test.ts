import assert from "node:assert/strict";
import { createHmac } from "node:crypto";
import { test } from "node:test";
import { createHmacFunction } from "./hmac.ts";

test("`createHmacFunction` matches Node's HMAC for any sequence of keys and texts", () => {
  const texts = ["a".repeat(2_000), "€".repeat(342), "€".repeat(341), "ann", "", "😀\ud800"];
  for (const key of ["", "k".repeat(64), "k".repeat(65), "é".repeat(33), Buffer.alloc(32, 0xff)]) {
    const hmac = createHmacFunction(key);
    for (const text of texts) assert.equal(hmac(text), createHmac("sha256", key).update(text).digest("hex"));
  }
});
