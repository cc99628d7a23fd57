import assert from "node:assert/strict";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { MockS3 } from "../../storage/archive/objects/mock-s3.test-support.ts";
import { decideStart } from "./decide-start.ts";

/** Creates an empty data directory, and a mock S3 bucket that contains an earlier market's archive. */
async function setUpArchivedMarket(t: TestContext) {
  const s3 = await MockS3.start();
  const data = mkdtempSync(join(tmpdir(), "bazaar-guard-"));
  const original = process.env;
  t.after(() => {
    process.env = original;
    s3.close();
    rmSync(data, { recursive: true });
  });
  process.env = s3.environment;
  s3.stored.set(`${"a".repeat(32)}/market.json`, Buffer.from(`{"market":"stocks"}`));
  const start = { data, location: "s3://shop", name: "stocks", ignored: [] };
  return { s3, up: () => decideStart(start, undefined, assert.fail) };
}

test("`up` finds an earlier market in the archive and refuses to create a new one, even if S3 answers 503 for a second", async (t) => {
  const { s3, up } = await setUpArchivedMarket(t);
  let firstMs: number | undefined;
  s3.fault = () => {
    firstMs ??= performance.now();
    return performance.now() < firstMs + 1_300 ? { kind: "refused", status: 503 } : undefined;
  };
  await assert.rejects(up(), /No new market was created/);
});

test("if S3 lists an archived market but denies read access to it, `up` creates no market", async (t) => {
  const { s3, up } = await setUpArchivedMarket(t);
  s3.fault = ({ method }) =>
    method === "GET" ? { kind: "refused", status: 403, code: "AccessDenied" } : undefined;
  await assert.rejects(up(), /a{32} cannot be compared with the market: .*403.*\nNo new market was created/);
});
