/**
 * Barriers let the buyers of a long queue poll less often. A barrier is a promise, stored in the log, that no buyer
 * from a given rank on is admitted before a given tick. A front-end tells a buyer to wait long between polls only if
 * that wait ends before a barrier ahead of the buyer expires (api/routes/waiting-room/pauses.ts). So the buyer polls,
 * and is counted, again before their turn can come, whichever processes die meanwhile.
 *
 * The leader places the barriers from estimates. A wrong estimate slows the sale or causes more polls, but never
 * changes the order of admission.
 */
import { ticks as asTicks } from "../../lib/units.ts";
import { ruleSet } from "../../market/rules.ts";
import type { Market } from "../../market/state/market.ts";
import { correctionsSince } from "../../market/versions.ts";
import { type Census, countWaitingAhead, rankWithBuyersAhead } from "./census.ts";
import { saleStockOf } from "./stock.ts";
import { admissionThresholdOf, type Barrier, type SaleRow, saleLimits } from "./tables.ts";

export const barrierRules = ruleSet(
  {
    /** The longest time for which a barrier may block admissions. */
    barrierTicksMax: 0,
    /** Barriers are planned and expire at multiples of this many ticks, which bounds their number. */
    barrierEveryTicks: 10,
    /** Barriers are sized so that the tail of the queue sends each front-end about this many polls per tick. */
    farPollsPerTick: 250,
    /** The target poll rate before the sale opens. It is higher, because early barriers delay the first admissions. */
    earlyPollsPerTick: 1_000,
    /** For each unit in stock, this many buyers stay ahead of all barriers, so that they can be admitted at once. */
    unbarredPerUnit: 2,
    /** In addition, this many buyers per front-end stay ahead of a barrier for each tick that it lasts. */
    unbarredPerTick: 100,
  },
  { [correctionsSince]: { barrierTicksMax: saleLimits.barrierTicks } },
);

/**
 * Returns the longest polling interval, in seconds, that is allowed without a barrier. A buyer who learns this late of
 * their admission still has most of its time left.
 */
export const maxPollSecondsWithoutBarrier = ({ admissionSeconds }: SaleRow): number =>
  Math.min(30, admissionSeconds / 4);

/** Returns the lowest rank that a barrier blocks from admission at this tick, or infinity if no barrier is in force. */
export const lowestBlockedRank = ({ barriers }: SaleRow, ticks: number): number =>
  barriers?.find(({ until }) => until > ticks)?.rank ?? Number.POSITIVE_INFINITY;

/** Returns the first tick at which the sale's barriers allow a buyer of this rank to be admitted. */
export const firstAdmissibleTick = ({ barriers }: SaleRow, rank: number): number =>
  barriers?.findLast((barrier) => barrier.rank <= rank)?.until ?? 0;

/** Adds barriers to the sale. Drops those that have expired, and those that another one implies. */
export function withBarriers(
  { barriers = [], ...sale }: SaleRow,
  added: readonly Barrier[],
  ticks: number,
): SaleRow {
  const kept: Barrier[] = [];
  for (const barrier of [...barriers, ...added].sort((a, b) => a.rank - b.rank || b.until - a.until))
    if (barrier.until > (kept.at(-1)?.until ?? ticks)) kept.push(barrier);
  return kept.length === 0 ? sale : { ...sale, barriers: kept };
}

/**
 * Returns the barriers that the leader adds to a sale at this tick. `threshold` is the rank below which it proposes to
 * admit buyers in the same command.
 */
export function planBarriers(
  market: Market,
  sale: SaleRow,
  census: Census,
  threshold: number,
): readonly Barrier[] {
  const rules = barrierRules.of(market);
  const every = rules.barrierEveryTicks;
  if (market.ticks % every !== 0) return [];
  const frontends = Math.max(1, sale.frontends.length);
  // Before the sale opens, one barrier applies to everybody. Otherwise the polling interval would reveal a buyer's
  // lottery number.
  const isEarly = market.time < sale.opensAt && admissionThresholdOf(sale) === 0;
  const pollsPerTick = frontends * (isEarly ? rules.earlyPollsPerTick : rules.farPollsPerTick);
  const waiting = countWaitingAhead(census, threshold, Number.MAX_SAFE_INTEGER);
  const longest = Math.min(rules.barrierTicksMax, waiting / pollsPerTick);
  const { available, held } = saleStockOf(market, sale);
  const planned: Barrier[] = [];
  for (let ahead = every; ahead <= longest; ahead += every) {
    const unbarred = Math.min(
      rules.unbarredPerUnit * (available + held) + rules.unbarredPerTick * frontends * ahead,
      saleLimits.admittedPerTick * ahead,
    );
    const rank = isEarly ? 0 : rankWithBuyersAhead(census, threshold, Math.ceil(unbarred));
    if (rank !== undefined && ahead > maxPollSecondsWithoutBarrier(sale))
      planned.push({ rank, until: asTicks(market.ticks + ahead) });
  }
  return isEarly ? planned.slice(-1) : planned;
}
