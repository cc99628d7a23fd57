import { isFullDepth, testSimulatedHistories } from "./histories.test-support.ts";

testSimulatedHistories({
  from: 1e6,
  hasEngine: true,
  seeds: isFullDepth ? 300 : 2,
  seconds: isFullDepth ? 30 : 20,
});
