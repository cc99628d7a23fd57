/**
 * Defines tests that run the whole system in the simulator with random faults. A failure reports the command that
 * replays it.
 */
import assert from "node:assert/strict";
import { test } from "node:test";
import { simulate } from "../../lab/sim/main.ts";
import { testSeed } from "../../scripts/test-seed.ts";

export const isFullDepth = process.env.BAZAAR_TEST_DEPTH === "full";

interface SimulationTestOptions {
  /** The first simulation seed, before the random seed of this test run (`testSeed`) is added to it. */
  readonly from: number;
  readonly seeds: number;
  readonly seconds: number;
  readonly hasEngine: boolean;
  /** Situations that these runs must reach, however few they are. */
  readonly reaches?: readonly string[];
}

export function testSimulatedHistories({
  from,
  seeds,
  seconds,
  hasEngine,
  reaches = [],
}: SimulationTestOptions): void {
  const log = hasEngine ? "an external engine" : "the embedded log";
  test(`${seeds} simulated runs of ${seconds} virtual seconds with random faults on ${log} violate none of Bazaar's guarantees`, async () => {
    const options = {
      from: from + testSeed,
      seeds,
      minutes: undefined,
      seconds,
      faults: true,
      hasEngine,
      // Use one worker for short runs: each worker compiles the whole system, which takes longer than a few
      // simulations.
      ...(!isFullDepth && { workers: 1 }),
    };
    const { failures, missing, replayed, orders, situations } = await simulate(options, () => {});
    const messages = failures.map(({ message, replay }) => `${replay}\n${message}`);
    // Require coverage of the rare situations only with the embedded Raft log, because they do not apply to an external
    // one.
    assert.deepEqual([...messages, ...(hasEngine ? [] : missing)], []);
    for (const name of reaches) assert.ok(situations[name], `no run reached this: ${name}`);
    assert.ok(orders > 0);
    assert.ok(replayed > 0, "some were run twice, and went the same way");
  });
}
