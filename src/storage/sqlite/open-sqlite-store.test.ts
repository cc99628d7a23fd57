// Needs its own process, because it watches threads start.
import assert from "node:assert/strict";
import { test } from "node:test";
import type { Worker } from "node:worker_threads";
import { failsWith, Scratch } from "./scratch.test-support.ts";

test("a store is not opened if the writer's thread ends while the reader checks the file", async (t) => {
  const scratch = new Scratch();
  scratch.begin();
  t.after(() => scratch.end());
  const threads: Worker[] = [];
  const started = (thread: Worker): void => {
    if (threads.push(thread) !== 2) return;
    // The writer's priority is low, so the reader might finish before the writer has ended.
    const ended = Promise.resolve(threads[0]?.terminate());
    const emit = thread.emit.bind(thread);
    t.mock.method(thread, "emit", (event: string, ...values: unknown[]) => {
      if (event !== "message") return emit(event, ...values);
      void ended.then(() => emit(event, ...values));
      return true;
    });
  };
  process.on("worker", started);
  t.after(() => process.off("worker", started));
  await assert.rejects(scratch.open(), failsWith("storage", /exited unexpectedly/));
});
