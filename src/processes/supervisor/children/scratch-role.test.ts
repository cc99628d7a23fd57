import assert from "node:assert/strict";
import { test } from "node:test";
import type { ProcessHost, RunningProcess } from "../../../protocol/process.ts";
import { startScratchRole } from "./scratch-role.ts";

test("a service started for warm-up shuts down on a fatal error, and `stop()` then rejects with that error", async () => {
  const given = Promise.withResolvers<ProcessHost>();
  const stopped = Promise.withResolvers<void>();
  const running: RunningProcess = { status: () => ({ rssBytes: 0 }), stop: async () => stopped.resolve() };
  const role = startScratchRole(async (host) => {
    given.resolve(host);
    return running;
  });
  (await given.promise).fatal(new Error("fsync failed"));
  await stopped.promise;
  await assert.rejects(role.stop(), /fsync failed/);
});
