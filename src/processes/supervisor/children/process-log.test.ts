import assert from "node:assert/strict";
import { mkdtempSync, readFileSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import type { TimelineEvent } from "../../../protocol/timeline.ts";
import { ProcessLog } from "./process-log.ts";

function openLog(t: TestContext): { readonly log: ProcessLog; readonly path: string } {
  // Mock the timers, because on a slow disk `close` could time out.
  t.mock.timers.enable({ apis: ["setTimeout"] });
  const directory = mkdtempSync(join(tmpdir(), "bazaar-log-"));
  const path = join(directory, "order-1.log");
  const log = new ProcessLog(path, "order-1");
  t.after(async () => {
    await log.close();
    rmSync(directory, { recursive: true });
  });
  return { log, path };
}

const readRecords = (path: string): readonly unknown[] =>
  readFileSync(path, "utf8")
    .trimEnd()
    .split("\n")
    .map((line) => JSON.parse(line) as unknown);

const timelineEvent = (event: TimelineEvent["event"]): TimelineEvent => ({
  at: 1_765_000_000_000.25,
  process: "order-1",
  event,
});

test("each line of a process's log file is a JSON object with time, level, process, event and the event's fields", async (t) => {
  const { log, path } = openLog(t);
  const time = "2025-12-06T05:46:40.000250Z";
  log.logEvent(timelineEvent({ kind: "vote-granted", term: 3, to: 2 }));
  log.logEvent(timelineEvent({ kind: "process-failed", message: "it ended" }));
  await log.close();
  assert.deepEqual(readRecords(path), [
    { time, level: "info", process: "order-1", event: "vote-granted", term: 3, to: 2 },
    { time, level: "error", process: "order-1", event: "process-failed", message: "it ended" },
  ]);
});

test("a chunk of a process's output is logged as one record, and its last lines are also kept in memory", async (t) => {
  const { log, path } = openLog(t);
  log.logOutput(Buffer.from('fatal: Error: "no"\n  at x.ts:1\n'));
  await log.close();
  const [record] = readRecords(path) as readonly { readonly event: string; readonly text: string }[];
  assert.equal(record?.event, "printed");
  assert.equal(record.text, 'fatal: Error: "no"\n  at x.ts:1');
  assert.deepEqual(log.lastLines(1), ["  at x.ts:1"]);
  log.clearTail();
  assert.deepEqual(log.lastLines(1), []);
});

test("output that arrives after a process's log was closed is dropped", async (t) => {
  const { log, path } = openLog(t);
  await log.close();
  log.logOutput(Buffer.from("late"));
  assert.equal(statSync(path).size, 0);
});
