import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { WallClock, whyCannotSetClock } from "./wall-clock.ts";

const hourSeconds = 3_600;

/** Starts a process under the fake clock, and returns its `Date.now()` and the measured duration of a 50 ms timer. */
async function readClockInChild(clock: WallClock): Promise<{ readonly wall: number; readonly took: number }> {
  const script =
    "const at = performance.now(); setTimeout(() => console.log(JSON.stringify({ wall: Date.now(), took: performance.now() - at })), 50);";
  const child = spawn(process.execPath, ["-e", script], {
    env: { ...process.env, ...clock.environment },
    stdio: ["ignore", "pipe", "inherit"],
  });
  let said = "";
  child.stdout.setEncoding("utf8").on("data", (text: string) => {
    said += text;
  });
  await once(child, "close");
  return JSON.parse(said) as { wall: number; took: number };
}

test("a child process sees the faked wall clock's offset, while its timers still run at normal speed", {
  skip: whyCannotSetClock,
}, async (t) => {
  const directory = mkdtempSync(join(tmpdir(), "bazaar-clock-"));
  t.after(() => rmSync(directory, { recursive: true }));
  const clock = new WallClock(join(directory, "clock"));
  for (const offset of [0, hourSeconds, -24 * hourSeconds]) {
    clock.set(offset);
    const { wall, took } = await readClockInChild(clock);
    const wrongSeconds = (wall - Date.now()) / 1_000 - offset;
    assert.ok(Math.abs(wrongSeconds) < 60, `${wrongSeconds} s from ${offset}`);
    assert.ok(took >= 45 && took < 30_000, `a timer of 50 ms took ${took} ms`);
  }
});
