import assert from "node:assert/strict";
import { test } from "node:test";
import { DiskSpaceWaiter, diskFullError } from "./disk-full.ts";

const retryImmediately = (again: () => void): (() => void) => {
  const timer = setImmediate(again);
  return () => clearImmediate(timer);
};

test("`DiskSpaceWaiter` retries an operation after each disk-full error until the operation succeeds", async () => {
  let tries = 0;
  let waits = 0;
  const act = async (): Promise<void> => {
    if (++tries < 3) throw diskFullError("no room");
  };
  assert.equal(await new DiskSpaceWaiter(retryImmediately).retry(act, () => void waits++), true);
  assert.deepEqual([tries, waits], [3, 2]);
});

test("DiskSpaceWaiter does not retry an error other than a full disk", async () => {
  const broken = (): Promise<void> => Promise.reject(new Error("broken"));
  await assert.rejects(new DiskSpaceWaiter(retryImmediately).retry(broken), /broken/);
});

test("after a `DiskSpaceWaiter` is closed, pending and later calls to `retry` return false", async () => {
  const space = new DiskSpaceWaiter(() => () => {});
  const full = (): Promise<void> => Promise.reject(diskFullError("no room"));
  assert.equal(await space.retry(full, () => void setImmediate(() => space.close())), false);
  assert.equal(await space.retry(full), false);
});
