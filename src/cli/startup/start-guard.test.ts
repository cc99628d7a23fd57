import assert from "node:assert/strict";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { MockS3 } from "../../storage/archive/objects/mock-s3.test-support.ts";
import { guardStart } from "./start-guard.ts";

test("a second of 503 does not hide an earlier market", async (t) => {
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
  let firstMs: number | undefined;
  s3.fault = () => {
    firstMs ??= performance.now();
    return performance.now() < firstMs + 1_300 ? { kind: "refused", status: 503 } : undefined;
  };
  const start = { data, location: "s3://shop", name: "stocks", ignored: [] };
  await assert.rejects(guardStart(start, undefined, assert.fail), /none was created/);
});
