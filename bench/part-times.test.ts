import assert from "node:assert/strict";
import { test } from "node:test";
import { sumProcessorTimeByRole } from "./part-times.ts";

const processorTimeOf = (seconds: number) => ({ userSeconds: seconds, systemSeconds: seconds / 2 });
const processReading = (pid: number, part: string, seconds: number) => ({
  pid,
  part,
  ...processorTimeOf(seconds),
});

test("when the leader changes during a measurement, each process's processor time is counted under its new role", () => {
  const before = [
    processReading(1, "followers", 10),
    processReading(2, "leader", 30),
    processReading(3, "followers", 12),
  ];
  const after = [
    processReading(1, "followers", 12),
    processReading(2, "followers", 34),
    processReading(3, "leader", 20),
  ];
  assert.deepEqual(Object.fromEntries(sumProcessorTimeByRole(before, after)), {
    followers: processorTimeOf(6),
    leader: processorTimeOf(8),
  });
});

test("a measurement counts only the processor time used since it began, even if child processes exit or start meanwhile", () => {
  const before = [processReading(1, "postgres", 2), processReading(2, "postgres", 10)];
  // The parent's time now includes the 14 seconds of its exited child.
  const after = [processReading(1, "postgres", 16), processReading(3, "postgres", 6)];
  assert.deepEqual(Object.fromEntries(sumProcessorTimeByRole(before, after)), {
    postgres: processorTimeOf(10),
  });
});
