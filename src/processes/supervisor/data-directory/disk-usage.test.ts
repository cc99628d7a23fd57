import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import type { DiskUsage } from "../../../protocol/process.ts";
import { DiskMonitor, measureDisk } from "./disk-usage.ts";

const mebibyte = 1024 * 1024;
const hourMs = 3_600_000;

test("the data directory's size includes a replica directory behind a symlink, but not the targets of other symlinks", async (t) => {
  const root = mkdtempSync(join(tmpdir(), "bazaar-disk-"));
  t.after(() => rmSync(root, { recursive: true }));
  for (const folder of ["data/order-1/log", "moved", "foreign"]) {
    mkdirSync(join(root, folder), { recursive: true });
    writeFileSync(join(root, folder, "file"), randomBytes(mebibyte));
  }
  symlinkSync(join(root, "moved"), join(root, "data/order-2"));
  symlinkSync(join(root, "gone"), join(root, "data/order-3"));
  symlinkSync(join(root, "foreign"), join(root, "data/other"));
  const { dataBytes, freeBytes, totalBytes } = await measureDisk(join(root, "data"));
  assert.equal(Math.round(dataBytes / mebibyte), 2);
  assert.ok(freeBytes > 0 && freeBytes < totalBytes);
});

test("the time until the disk is full is estimated from the drop in free space over the last one to six hours", async (t) => {
  let [nowMs, freeBytes] = [0, 0];
  const monitor = new DiskMonitor(
    async () => ({ dataBytes: 0, freeBytes, totalBytes: 1_000 }),
    () => nowMs,
  );
  t.after(() => monitor.close());
  const hoursLeft = async (hours: number, free: number): Promise<number | undefined> => {
    [nowMs, freeBytes] = [hours * hourMs, free];
    const seconds = (await monitor.usage())?.fullInSeconds;
    return seconds && seconds / 3_600;
  };
  assert.equal(await hoursLeft(0, 1_000), undefined);
  assert.equal(await hoursLeft(0.5, 900), undefined);
  assert.equal(await hoursLeft(2, 800), 8);
  assert.equal(await hoursLeft(7, 800), undefined);
});

test("while a disk measurement hangs, the monitor starts no further ones and returns the previous result", async (t) => {
  const usage: DiskUsage = { dataBytes: 1, freeBytes: 2, totalBytes: 3 };
  let [nowMs, asked] = [0, 0];
  const monitor = new DiskMonitor(
    () => (asked++ === 0 ? Promise.resolve(usage) : new Promise(() => {})),
    () => nowMs,
  );
  t.after(() => monitor.close());
  for (; nowMs < 4 * hourMs; nowMs += hourMs) assert.deepEqual(await monitor.usage(), usage);
  assert.equal(asked, 2);
});
