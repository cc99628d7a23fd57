/**
 * Computes how many seconds a waiting buyer should pause before polling again. A long pause is allowed only if the sale
 * has an admission barrier ahead of the buyer: a promise that their rank will not be admitted before a certain time.
 */
import {
  firstAdmissibleTick,
  lowestBlockedRank,
  maxPollSecondsWithoutBarrier,
} from "../../../features/waiting-room/barriers.ts";
import type { SaleView } from "../../../features/waiting-room/queries.ts";

/**
 * A buyer's pause grows by one second for every so many buyers ahead. In a crowded sale the number is `perUnit` times
 * the available units, kept between `crowded` and `usual`, so that buyers poll less often when few units are left.
 */
const placesPerSecond = { usual: 200, crowded: 50, perUnit: 0.1 } as const;
/** At a sale's opening, the next polls of the buyers who came early are spread out to this many per second. */
const openingPollsPerSecond = 5_000;
/**
 * A long pause lasts a random share, in this range, of the time until the buyer can first be admitted. Assumption:
 * clock rates differ by at most 10 %.
 */
const longPauseShare = { min: 0.65, max: 0.9 } as const;
/**
 * Long pauses end this much earlier: the last known tick may be almost over, and the buyer's return must still reach
 * the leader.
 */
const longPauseMarginSeconds = 2;

/**
 * Returns the pause in seconds: `short`, or longer if an admission barrier allows it. `ageMs` is how long ago the
 * sale's state was requested from the leader, and `jitter` is a random number from 0 to 1.
 */
function computePauseSeconds(
  { sale, ticks }: SaleView,
  ageMs: number,
  jitter: number,
  rank: number,
  short: number,
): number {
  const share = longPauseShare.min + jitter * (longPauseShare.max - longPauseShare.min);
  const long = share * (firstAdmissibleTick(sale, rank) - ticks) - ageMs / 1_000 - longPauseMarginSeconds;
  return Math.max(
    1,
    Math.min(maxPollSecondsWithoutBarrier(sale), Math.round(10 * short) / 10),
    Math.floor(10 * long) / 10,
  );
}

/**
 * The pause for a buyer before the sale opens. Ranks are still secret then, so everybody is treated as the first in
 * line.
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
  const { usual, crowded, perUnit } = placesPerSecond;
  const isCrowded = Number.isFinite(lowestBlockedRank(view.sale, view.ticks));
  const speed = isCrowded ? Math.min(usual, Math.max(crowded, perUnit * view.available)) : usual;
  return computePauseSeconds(view, ageMs, jitter, rank, place / speed);
}
