/** In half of the simulated runs, clients place holds. The invariants of holds are checked in every run. */
import { seededRandom } from "../../../src/lib/random.ts";
import type { Simulation } from "../../sim/market/simulated-feature.ts";
import { createHoldClients, type HoldSituation, situations } from "./clients.ts";
import { findHeldUnitsViolation, findHoldJournalViolation } from "./invariants.ts";

const shareOfRunsWithHolds = 0.5;
const holdsSeedSalt = 0x68_6f6c64;

/**
 * The average time between new holds in the run with this seed, or `undefined` if that run has no clients that place
 * holds.
 */
export function holdsEveryMs(seed: number): number | undefined {
  const drawn = seededRandom(seed ^ holdsSeedSalt);
  if (drawn() >= shareOfRunsWithHolds) return undefined;
  return drawn() < 0.5 ? 400 : 1_200;
}

export const simulation: Simulation<HoldSituation> = {
  situations,
  join(scene) {
    const holdClients = createHoldClients(scene);
    return {
      start() {
        const everyMs = holdsEveryMs(scene.seed);
        if (everyMs !== undefined) holdClients.start(everyMs);
      },
      problem: findHeldUnitsViolation,
      finalProblem: findHoldJournalViolation,
      readEverything: () => holdClients.queryAllHolds(),
    };
  },
};
