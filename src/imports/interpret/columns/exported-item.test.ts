import assert from "node:assert/strict";
import { test } from "node:test";
import { parseExportedCell } from "./exported-item.ts";

test("an `as exported` cell in which somebody gave a mark a value is refused", () => {
  const fields = `v1:market:1:500:3:0${":0".repeat(10)}`;
  for (const term of ["hidden", "requiresShipping", "coversBundles"] as const) {
    assert.equal(parseExportedCell(`${term}:${fields}`)?.had(term, "yes"), true);
    assert.equal(parseExportedCell(`${term}=no:${fields}`), undefined);
  }
});
