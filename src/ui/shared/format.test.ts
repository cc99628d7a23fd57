import assert from "node:assert/strict";
import { test } from "node:test";
import { parseMinorUnits } from "./format.ts";

test("a typed price is refused if it is empty or has more decimals than its currency", () => {
  const cases = [
    ["9.5", 2, 950],
    ["9,05", 2, 905],
    ["1200", 0, 1_200],
    ["1.234", 3, 1_234],
    ["0", 2, 0],
    ["", 2, undefined],
    ["9.505", 2, undefined],
    ["9.5", 0, undefined],
    ["-1", 2, undefined],
    ["1e3", 2, undefined],
  ] as const;
  for (const [text, decimals, minor] of cases) assert.equal(parseMinorUnits(text, decimals), minor, text);
});
