import { isFullDepth, testHistories } from "./histories.test-support.ts";

testHistories({ from: 1e6, hasEngine: true, seeds: isFullDepth ? 300 : 2, seconds: isFullDepth ? 30 : 20 });
