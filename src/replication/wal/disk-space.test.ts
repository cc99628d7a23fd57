import assert from "node:assert/strict";
import { test } from "node:test";
import { DiskSpaceWaiter, diskFullError } from "./disk-full.ts";

const soon = (again: () => void): (() => void) => {
  const timer = setImmediate(again);
  return () => clearImmediate(timer);
};

test("an operation is repeated until the disk has space", async () => {
  let tries = 0;
  let waits = 0;
  const act = async (): Promise<void> => {
    if (++tries < 3) throw diskFullError("no room");
  };
  assert.equal(await new DiskSpaceWaiter(soon).retry(act, () => void waits++), true);
  assert.deepEqual([tries, waits], [3, 2]);
});

test("an error other than a full disk is not retried", async () => {
  const broken = (): Promise<void> => Promise.reject(new Error("broken"));
  await assert.rejects(new DiskSpaceWaiter(soon).retry(broken), /broken/);
});

test("a wait for disk space can be ended", async () => {
  const space = new DiskSpaceWaiter(() => () => {});
  const full = (): Promise<void> => Promise.reject(diskFullError("no room"));
  assert.equal(await space.retry(full, () => void setImmediate(() => space.close())), false);
  assert.equal(await space.retry(full), false);
});
