/** At full depth there are enough histories to reach every situation. */
import { isFullDepth, testHistories } from "./histories.test-support.ts";

testHistories({
  from: 1e6,
  hasEngine: false,
  ...(isFullDepth ? { seeds: 300, seconds: 120 } : { seeds: 4, seconds: 20 }),
});
