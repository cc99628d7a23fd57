/**
 * Computes how many seconds a waiting buyer should pause before polling again. A long pause is allowed only if the sale
 * has promised not to admit that buyer's place in the queue before a certain time. Such a promise is called an
 * admission barrier.
 */
import {
  firstAdmissibleTick,
  lowestBlockedRank,
  maxPollSecondsWithoutBarrier,
} from "../../../features/waiting-room/barriers.ts";
import type { SaleView } from "../../../features/waiting-room/queries.ts";

/**
 * A waiting buyer's polling interval grows by one second for every N buyers ahead. Normally N is `usual`. In a crowded
 * sale, N is `perUnit` times the available units, clamped between `crowded` and `usual`, so that buyers poll less often
 * when few units are left.
 */
const queuePlacesPerPauseSecond = { usual: 200, crowded: 50, perUnit: 0.1 } as const;
/**
 * The target rate of polls when a sale opens. The polls of buyers who arrived early are spread out, so that they do not
 * all come at once.
 */
const openingPollsPerSecond = 5_000;
/**
 * A long polling pause is a random fraction of the time until the buyer's earliest possible admission. These are the
 * bounds of that fraction. The maximum allows for clock rates that differ by up to 10 %.
 */
const longPauseFractionRange = { min: 0.65, max: 0.9 } as const;
/**
 * A long polling pause is shortened by this safety margin. The market's clock may be almost a second ahead of the last
 * known tick, and reporting the buyer's next poll to the leader also takes time.
 */
const longPauseMarginSeconds = 2;

/**
 * Returns how many seconds a buyer should wait before polling again. `short` is the normal pause. It is extended if an
 * admission barrier guarantees that this `rank` will not be admitted soon. `ageMs` is how long ago the sale's state was
 * requested from the leader, and `jitter` is a random number from 0 to 1.
 */
function computePauseSeconds(
  { sale, ticks }: SaleView,
  ageMs: number,
  jitter: number,
  rank: number,
  short: number,
): number {
  const share =
    longPauseFractionRange.min + jitter * (longPauseFractionRange.max - longPauseFractionRange.min);
  const long = share * (firstAdmissibleTick(sale, rank) - ticks) - ageMs / 1_000 - longPauseMarginSeconds;
  return Math.max(
    1,
    Math.min(maxPollSecondsWithoutBarrier(sale), Math.round(10 * short) / 10),
    Math.floor(10 * long) / 10,
  );
}

/**
 * Returns the seconds until a buyer's next poll, before the sale opens. The buyers' places in the queue are still
 * secret then, so everybody is treated as first in line.
 */
export function pauseBeforeOpening(view: SaleView, ageMs: number, jitter: number, opensIn: number): number {
  return computePauseSeconds(
    view,
    ageMs,
    jitter,
    0,
    opensIn + (jitter * view.waiting) / openingPollsPerSecond + 0.1,
  );
}

export function pauseInQueue(
  view: SaleView,
  ageMs: number,
  jitter: number,
  rank: number,
  place: number,
): number {
  const { usual, crowded, perUnit } = queuePlacesPerPauseSecond;
  const isCrowded = Number.isFinite(lowestBlockedRank(view.sale, view.ticks));
  const speed = isCrowded ? Math.min(usual, Math.max(crowded, perUnit * view.available)) : usual;
  return computePauseSeconds(view, ageMs, jitter, rank, place / speed);
}
