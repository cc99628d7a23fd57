/**
 * The process of a test market. It runs the command `bazaar` with a test clock, and removes its temporary directory.
 *
 * Each line of standard input is a number of seconds to skip, and is answered by the record `advanced`. The end of the input
 * stops the market, so it never outlives its test. Unlike an IPC channel, the standard streams survive the launcher's handover
 * from an older Node, under which this file must therefore run too.
 */
import { rmSync } from "node:fs";
import { createInterface } from "node:readline";
import { installTestClock, type SkipTicks, type TestClock } from "../lib/market-clock.ts";
import { programFolder } from "../lib/module-url.ts";

/** Each step waits for the disk, so a long time is skipped in larger steps. */
const stepsPerAdvance = 100;
const ticksPerStepMax = 1_000;

const clock: TestClock = { offsetMs: 0, attach: (skipTicks) => void serve(skipTicks) };

async function serve(skipTicks: SkipTicks): Promise<void> {
  const skip = (seconds: number): Promise<void> => {
    clock.offsetMs += seconds * 1_000;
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
      // Skip one more second, because a hold does not count the second in which it was made.
      await skip(1);
      process.stdout.write('\n{"event":"advanced"}\n');
    }
  } catch (error) {
    if (!isStopping) throw error;
  }
}

const directory = process.env.TEST_MARKET_DIRECTORY;
if (directory === undefined) throw new Error("Start a test market with startMarket of bazaar/testing.");
process.on("exit", () => rmSync(directory, { recursive: true, force: true, maxRetries: 3 }));
installTestClock(clock);
await import(new URL("bin/bazaar.mjs", programFolder).href);
