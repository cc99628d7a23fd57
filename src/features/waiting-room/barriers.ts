/**
 * Barriers let the buyers of a long queue poll less often. A barrier is a promise on the log that nobody from some rank
 * on is admitted before some tick. A front-end gives a long pause only if it ends before a barrier ahead of the buyer
 * expires (api/routes/waiting-room/pauses.ts). The buyer is therefore back, and counted again, before their turn can
 * come, whichever processes die meanwhile.
 *
 * The leader places the barriers from estimates. A wrong estimate slows the sale or causes more polls, but never
 * changes the order of admission.
 */
import { ticks as asTicks } from "../../lib/units.ts";
import { ruleSet } from "../../market/rules.ts";
import type { Market } from "../../market/state/market.ts";
import { correctionsSince } from "../../market/versions.ts";
import { type Census, rankAt, waitingAhead } from "./census.ts";
import { stockOf } from "./stock.ts";
import { type Barrier, type SaleRow, saleLimits, thresholdOf } from "./tables.ts";

export const barrierRules = ruleSet(
  {
    /** How long a barrier may last. */
    barrierTicksMax: 0,
    /** Barriers are planned and expire at multiples of this many ticks, which bounds their number. */
    barrierEveryTicks: 10,
    /** Barriers are sized so that the tail of the queue sends each front-end about this many polls per tick. */
    farPollsPerTick: 250,
    /** The target poll rate before the sale opens. It is higher, because early barriers delay the first admissions. */
    earlyPollsPerTick: 1_000,
    /** Barriers leave room to admit this many buyers for each unit at once. */
    unbarredPerUnit: 2,
    /** In addition, barriers let this many buyers pass per tick and front-end. */
    unbarredPerTick: 100,
  },
  { [correctionsSince]: { barrierTicksMax: saleLimits.barrierTicks } },
);

/** The longest polling interval, in seconds, that needs no barrier. It uses up only a small part of an admission's time. */
export const shortPauseMax = ({ admissionSeconds }: SaleRow): number => Math.min(30, admissionSeconds / 4);

/** The lowest rank that cannot be admitted at this tick. It is infinite if no barrier stands. */
export const lowestBlockedRank = ({ barriers }: SaleRow, ticks: number): number =>
  barriers?.find(({ until }) => until > ticks)?.rank ?? Number.POSITIVE_INFINITY;

/** The first tick at which the rank can be admitted. */
export const barredUntil = ({ barriers }: SaleRow, rank: number): number =>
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

/** The barriers that the leader adds at this tick. `threshold` is the admission threshold that it proposes with them. */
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
  // Before the opening, the polling interval must not reveal a buyer's lottery number, so one barrier applies to everybody.
  const isEarly = market.time < sale.opensAt && thresholdOf(sale) === 0;
  const pollsPerTick = frontends * (isEarly ? rules.earlyPollsPerTick : rules.farPollsPerTick);
  const waiting = waitingAhead(census, threshold, Number.MAX_SAFE_INTEGER);
  const longest = Math.min(rules.barrierTicksMax, waiting / pollsPerTick);
  const { available, held } = stockOf(market, sale);
  const planned: Barrier[] = [];
  for (let ahead = every; ahead <= longest; ahead += every) {
    const unbarred = Math.min(
      rules.unbarredPerUnit * (available + held) + rules.unbarredPerTick * frontends * ahead,
      saleLimits.admittedPerTick * ahead,
    );
    const rank = isEarly ? 0 : rankAt(census, threshold, Math.ceil(unbarred));
    if (rank !== undefined && ahead > shortPauseMax(sale))
      planned.push({ rank, until: asTicks(market.ticks + ahead) });
  }
  return isEarly ? planned.slice(-1) : planned;
}
