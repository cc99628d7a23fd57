/** Simulates the whole system with webhooks, which have their own range of seeds. */
import { webhookSeed } from "../../lab/features/webhooks/seeds.ts";
import { situations } from "../../lab/features/webhooks/situations.ts";
import { testSeed } from "../../scripts/test-seed.ts";
import { isFullDepth, testSimulatedHistories } from "./histories.test-support.ts";

testSimulatedHistories({
  // The test adds `testSeed`, which could leave the range.
  from: webhookSeed(testSeed) - testSeed,
  hasEngine: false,
  ...(isFullDepth
    ? { seeds: 100, seconds: 30, reaches: situations }
    : { seeds: 3, seconds: 15, reaches: ["a failing change was skipped"] }),
});
