/**
 * The entry point of a test market's process. It runs the `bazaar` command with a test clock, and removes its temporary
 * directory at exit.
 *
 * Each line of standard input is a number of seconds to skip, and is answered by an `advanced` record on standard
 * output. The end of the input stops the market, so it never outlives its test.
 */
import { rmSync } from "node:fs";
import { createInterface } from "node:readline";
import { installTestClock, type SkipTicks, type TestClock } from "../lib/market-clock.ts";
import { programFolder } from "../lib/module-url.ts";

/**
 * When a test advances the clock, the time is skipped in about this many steps. The number is limited because each step
 * waits for a disk write.
 */
const stepsPerAdvance = 100;
const ticksPerStepMax = 1_000;

const testClock: TestClock = { offsetMs: 0, attach: (skipTicks) => void serveClockCommands(skipTicks) };

async function serveClockCommands(skipTicks: SkipTicks): Promise<void> {
  const skip = (seconds: number): Promise<void> => {
    testClock.offsetMs += seconds * 1_000;
    return skipTicks(seconds);
  };
  let isStopping = false;
  const input = createInterface({ input: process.stdin }).on("close", () => {
    isStopping = true;
    process.emit("SIGTERM", "SIGTERM");
  });
  try {
    for await (const line of input) {
      const seconds = Number(line);
      const step = Math.min(Math.ceil(seconds / stepsPerAdvance), ticksPerStepMax);
      for (let left = seconds; left > 0; left -= step) await skip(Math.min(left, step));
      // Skip one extra second, because a hold's lifetime excludes the second in which it was created.
      await skip(1);
      process.stdout.write('\n{"event":"advanced"}\n');
    }
  } catch (error) {
    if (!isStopping) throw error;
  }
}

const directory = process.env.TEST_MARKET_DIRECTORY;
if (directory === undefined)
  throw new Error(
    "This file cannot be run directly. Start a test market with startMarket from bazaar/testing.",
  );
process.on("exit", () => rmSync(directory, { recursive: true, force: true, maxRetries: 3 }));
installTestClock(testClock);
await import(new URL("bin/bazaar.mjs", programFolder).href);
