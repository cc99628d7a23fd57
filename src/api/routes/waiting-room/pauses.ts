/**
 * Computes how many seconds a waiting buyer should pause before polling again. A long pause is allowed only behind a
 * barrier, which guarantees that the buyer is not admitted meanwhile.
 */
import { barredUntil, lowestBlockedRank, shortPauseMax } from "../../../features/waiting-room/barriers.ts";
import type { SaleView } from "../../../features/waiting-room/queries.ts";

/** A short pause grows by one second for each group of this many buyers ahead. A crowd with few free units polls less often. */
const placesPerSecond = { usual: 200, crowded: 50, perUnit: 0.1 } as const;
/** Buyers who came before the opening are spread out so that this many poll again per second. */
const returnsPerSecond = 5_000;
/** A long pause takes this share of the time until the barrier expires. Assumption: clock rates differ by at most 10 %. */
const barrierTimeShare = { min: 0.65, max: 0.9 } as const;
/** A view's tick may be almost over, and the buyer's return must still be reported to the leader. */
const marginSeconds = 2;

/** `ageMs`: how long ago the view was requested. `jitter`: a random number from 0 to 1. */
function pauseOf(
  { sale, ticks }: SaleView,
  ageMs: number,
  jitter: number,
  rank: number,
  short: number,
): number {
  const share = barrierTimeShare.min + jitter * (barrierTimeShare.max - barrierTimeShare.min);
  const long = share * (barredUntil(sale, rank) - ticks) - ageMs / 1_000 - marginSeconds;
  return Math.max(1, Math.min(shortPauseMax(sale), Math.round(10 * short) / 10), Math.floor(10 * long) / 10);
}

/** Everybody is treated as the first in line, because the ranks are still secret. */
export function pauseBeforeOpening(view: SaleView, ageMs: number, jitter: number, opensIn: number): number {
  return pauseOf(view, ageMs, jitter, 0, opensIn + (jitter * view.waiting) / returnsPerSecond + 0.1);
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
  return pauseOf(view, ageMs, jitter, rank, place / speed);
}
