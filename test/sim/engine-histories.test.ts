import { situations } from "../../lab/sim/world/coverage.ts";
import { isFullDepth, testSimulatedHistories } from "./histories.test-support.ts";

testSimulatedHistories({
  from: 1e6,
  hasEngine: true,
  seeds: isFullDepth ? 300 : 2,
  seconds: isFullDepth ? 30 : 20,
  reaches: [
    "all hosts lost their disks",
    ...(isFullDepth ? ["a replica was restored from the archive", ...situations.engineFailovers] : []),
  ],
});
