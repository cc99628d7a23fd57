import assert from "node:assert/strict";
import { test } from "node:test";
import { timeByPart } from "./part-times.ts";

const time = (seconds: number) => ({ userSeconds: seconds, systemSeconds: seconds / 2 });
const reading = (pid: number, part: string, seconds: number) => ({ pid, part, ...time(seconds) });

test("when the leader changes during a measurement, each process's processor time is counted under its new role", () => {
  const before = [reading(1, "followers", 10), reading(2, "leader", 30), reading(3, "followers", 12)];
  const after = [reading(1, "followers", 12), reading(2, "followers", 34), reading(3, "leader", 20)];
  assert.deepEqual(Object.fromEntries(timeByPart(before, after)), { followers: time(6), leader: time(8) });
});

test("a measurement counts only the processor time used since it began, even if child processes exit or start meanwhile", () => {
  const before = [reading(1, "postgres", 2), reading(2, "postgres", 10)];
  // The parent's time now includes the 14 seconds of its exited child.
  const after = [reading(1, "postgres", 16), reading(3, "postgres", 6)];
  assert.deepEqual(Object.fromEntries(timeByPart(before, after)), { postgres: time(10) });
});
