/**
 * Runs with webhooks have their own range of seeds. So the kept seeds, and those that catch other deliberate bugs, do not
 * depend on how webhooks are delivered.
 */
import { seedUsesApiKeys } from "../access/simulation.ts";
import { sellsScarceGoods } from "../waiting-room/simulation.ts";

const firstSeed = 500_000;
const seedCount = 500_000;

/** Maps a number to a seed in the first half of the range, so that many further seeds follow it. */
export const webhookSeed = (number: number): number => firstSeed + (number % (seedCount / 2));

/** Runs with API keys or scarce goods have no webhooks, because their models must know every caller and every hold. */
export const hasWebhooks = (seed: number): boolean =>
  seed >= firstSeed && seed < firstSeed + seedCount && !seedUsesApiKeys(seed) && !sellsScarceGoods(seed);
