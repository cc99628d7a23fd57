// Needs its own process, because it watches threads start.
import assert from "node:assert/strict";
import { test } from "node:test";
import type { Worker } from "node:worker_threads";
import { failsWith, Scratch } from "./scratch.test-support.ts";

test("opening the store fails if the writer thread exits while the reader thread is still checking the file", async (t) => {
  const scratch = new Scratch();
  scratch.begin();
  t.after(() => scratch.end());
  const threads: Worker[] = [];
  const started = (thread: Worker): void => {
    if (threads.push(thread) !== 2) return;
    // Hold back the reader thread's messages until the writer thread has ended. The writer has a low priority, so the
    // reader might otherwise finish first.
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
