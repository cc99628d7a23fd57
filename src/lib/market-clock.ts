/**
 * The wall-clock time that a market uses for timestamps and decisions. It is the machine's time, except in test markets
 * started through `bazaar/testing`, whose entry point installs an adjustable test clock. No flag or request can install
 * that clock.
 */

/**
 * Fast-forwards the market by committing `count` ticks (the log commands that each mark one second). Resolves when the
 * ticks, and all work that became due, have been applied.
 */
export type SkipTicks = (count: number) => Promise<void>;

export interface TestClock {
  offsetMs: number;
  /**
   * Gives the test clock the function with which it can fast-forward the market. Called once, when the replica has
   * started.
   */
  attach(skipTicks: SkipTicks): void;
}

/** The test clock is stored on `globalThis`, because every JavaScript bundle has its own copy of this module. */
const testClockKey = Symbol.for("bazaar.test-clock");

export const testClock = (): TestClock | undefined => Reflect.get(globalThis, testClockKey);

export function installTestClock(clock: TestClock): void {
  Reflect.set(globalThis, testClockKey, clock);
}

/** The market's current time, in Unix milliseconds. */
export const marketNow = (): number => Date.now() + (testClock()?.offsetMs ?? 0);
