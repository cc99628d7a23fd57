import assert from "node:assert/strict";
import { longTest } from "../../lib/depth.test-support.ts";
import { summarizeFile } from "./read-file.test-support.ts";

longTest("a file of 1,000,001 rows is refused when it is opened", async () => {
  const { rows } = await summarizeFile(`name\n${"A\n".repeat(1_000_001)}`);
  assert.match(rows[0] ?? "", /^file: The file has more than 1000000 rows/);
});
