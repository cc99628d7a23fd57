/**
 * Simulates the whole system on the built-in Raft log. At full depth, it does enough runs to cover every rare situation
 * on the coverage list.
 */
import { isFullDepth, testSimulatedHistories } from "./histories.test-support.ts";

testSimulatedHistories({
  from: 1e6,
  hasEngine: false,
  ...(isFullDepth ? { seeds: 300, seconds: 120 } : { seeds: 4, seconds: 20 }),
});
