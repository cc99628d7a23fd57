/**
 * Simulates the whole system on the embedded Raft log. At full depth, there are enough runs to reach every rare
 * situation that coverage requires.
 */
import { isFullDepth, testSimulatedHistories } from "./histories.test-support.ts";

testSimulatedHistories({
  from: 1e6,
  hasEngine: false,
  ...(isFullDepth ? { seeds: 300, seconds: 120 } : { seeds: 4, seconds: 20 }),
});
