import assert from "node:assert/strict";
import { test } from "node:test";
import type { LogLevel } from "../../protocol/log-record.ts";
import type { TimelineEvent } from "../../protocol/timeline.ts";
import { UpOutput } from "./up-output.ts";

/**
 * Creates an `UpOutput` whose output is captured. `accept` simulates a write to standard output: it returns the number
 * of bytes written, or throws.
 */
function createCapturedOutput(level: LogLevel, accept = async (bytes: Buffer) => bytes.length) {
  let text = "";
  const output = new UpOutput({ print: "json", "log-level": level, "access-log": true }, async (bytes) => {
    const taken = await accept(bytes);
    text += bytes.subarray(0, taken);
    return taken;
  });
  const lines = async (): Promise<readonly string[]> => {
    await output.whenFlushed();
    return text.trimEnd().split("\n");
  };
  return { output, lines };
}

const systemError = (code: string): Error => Object.assign(new Error(code), { code });
const warningEvent = (message: string): TimelineEvent => ({
  at: 1.5,
  process: "order-1",
  event: { kind: "warning", message },
});

test("`up --print json` prints access log lines, and omits events that are from other hosts or below the log level", async () => {
  const { output, lines } = createCapturedOutput("warn");
  output.announce("ready", "ready", {});
  output.event({ at: 1, process: "order-1", event: { kind: "process-started", pid: 1 } }, true);
  output.event(warningEvent("elsewhere"), false);
  output.event(warningEvent("two\nlines"), true);
  output.requests("request\n", 0);
  assert.deepEqual(await lines(), [
    '{"time":"1970-01-01T00:00:00.001500Z","level":"warn","process":"order-1","event":"warning","message":"two\\nlines"}',
    "request",
  ]);
});

test("when standard output stalls, `up` drops access log lines and reports how many, but keeps its other messages", async () => {
  const reads = Promise.withResolvers<void>();
  const { output, lines } = createCapturedOutput("info", (bytes) => reads.promise.then(() => bytes.length));
  for (let i = 0; i < 6; i++) output.requests(`${"x".repeat(1024 * 1024 - 1)}\n`, 0);
  output.requests("", 3);
  output.say("info", "stopping", "stopping");
  assert.equal(output.droppedLines, 5);
  reads.resolve();
  const all = await lines();
  const records = all.filter((line) => line.startsWith("{")).map((line) => JSON.parse(line));
  assert.deepEqual([all.length, ...records.map(({ event, count }) => count ?? event)], [6, 5, "stopping"]);
});

test("the output of `up` is retried if the pipe is full, and continues on a new line after a write fails partway", async (t) => {
  const emit = t.mock.method(process.stdout, "emit", () => true);
  const results = [2, systemError("EAGAIN"), 4, systemError("ENOSPC")];
  const { output, lines } = createCapturedOutput("info", async (bytes) => {
    const result = results.shift() ?? bytes.length;
    if (result instanceof Error) throw result;
    return result;
  });
  output.requests("one\ntwo\nthree\n", 0);
  await output.whenFlushed();
  emit.mock.restore();
  output.requests("four\n", 0);
  const [one, torn, four, gap = ""] = await lines();
  assert.deepEqual([one, torn, four, JSON.parse(gap).count], ["one", "tw", "four", 2]);
});
