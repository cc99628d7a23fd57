/** Histories of the whole system in the simulator. A failure reports the command that replays it. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { simulate } from "../../lab/sim/main.ts";
import { testSeed } from "../../scripts/test-seed.ts";

export const isFullDepth = process.env.BAZAAR_TEST_DEPTH === "full";

interface Histories {
  /** The first seed, for the test seed 0. */
  readonly from: number;
  readonly seeds: number;
  readonly seconds: number;
  readonly hasEngine: boolean;
}

export function testHistories({ from, seeds, seconds, hasEngine }: Histories): void {
  const log = hasEngine ? "an external engine" : "the embedded log";
  test(`${seeds} histories of ${seconds} virtual seconds on ${log} keep every promise`, async () => {
    const options = {
      seed: undefined,
      from: from + testSeed,
      seeds,
      minutes: undefined,
      seconds,
      faults: true,
      hasEngine,
      json: false,
      // Each worker compiles the whole system, which costs more than a few histories.
      ...(!isFullDepth && { workers: 1 }),
    };
    const { failures, missing, replayed, orders } = await simulate(options, () => {});
    const messages = failures.map(({ message, replay }) => `${replay}\n${message}`);
    // The required coverage situations apply only to the embedded log.
    assert.deepEqual([...messages, ...(hasEngine ? [] : missing)], []);
    assert.ok(orders > 0);
    assert.ok(replayed > 0, "some were run twice, and went the same way");
  });
}
