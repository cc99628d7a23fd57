/**
 * Barriers let the buyers in a long queue poll less often. A barrier is a promise, stored in the log: buyers at or
 * behind a given rank will not be admitted before a given tick. A front-end may then tell those buyers not to poll
 * until shortly before that tick (api/services/waiting-room/pauses.ts). So every buyer polls again and is counted as
 * present before their turn can come, even if processes die meanwhile.
 *
 * The buyers near their turn must still poll often. They are about 4,000 for each front-end, plus two for each unit in
 * stock, and never more than about 80,000.
 *
 * The leader plans barriers from estimates. A wrong estimate slows the sale or causes more polls, but never changes the
 * order of admission.
 */
import { ticks as asTicks } from "../../lib/units.ts";
import { defineRuleSet } from "../../market/rules.ts";
import type { Market } from "../../market/state/market.ts";
import { correctionsSince } from "../../market/versions.ts";
import { type Census, countWaitingAhead, rankWithBuyersAhead } from "./census.ts";
import { saleStockOf } from "./stock.ts";
import { admissionThresholdOf, type Barrier, type SaleRow, saleLimits } from "./tables.ts";

export const barrierRules = defineRuleSet(
  {
    /**
     * The longest time, in ticks (seconds), for which the sale may promise not to admit buyers far back in the queue.
     */
    barrierTicksMax: 0,
    /**
     * Barriers, which delay admissions, start and end only at multiples of this many ticks. That limits the number of
     * barriers per sale.
     */
    barrierEveryTicks: 10,
    /**
     * Buyers far back in the queue are told to poll less often, so that together they send each front-end about this
     * many polls per tick (second).
     */
    farPollsPerTick: 250,
    /**
     * The target number of polls per front-end and tick before the sale opens. It is higher than `farPollsPerTick`,
     * because slowing polls at that stage delays the first admissions.
     */
    earlyPollsPerTick: 1_000,
    /**
     * For each unit in stock, this many buyers at the front of the queue are never blocked by a barrier, so that they
     * can be admitted at once.
     */
    unbarredPerUnit: 2,
    /**
     * A barrier delays the admission of buyers far back in the queue. The longer it lasts, the further back it starts:
     * by this many buyers per front-end for each tick (second).
     */
    unbarredPerTick: 100,
  },
  { [correctionsSince]: { barrierTicksMax: saleLimits.barrierTicks } },
);

/**
 * Returns the longest polling interval, in seconds, for a buyer who might be admitted at any moment. A buyer who learns
 * of their admission this late still has most of the admission period left.
 */
export const maxPollSecondsWithoutBarrier = ({ admissionSeconds }: SaleRow): number =>
  Math.min(30, admissionSeconds / 4);

/**
 * Returns the lowest queue rank whose admission is blocked by a barrier at this tick, or infinity if no rank is
 * blocked.
 */
export const lowestBlockedRank = ({ barriers }: SaleRow, ticks: number): number =>
  barriers?.find(({ until }) => until > ticks)?.rank ?? Number.POSITIVE_INFINITY;

/** Returns the first tick at which the sale's barriers allow a buyer of this rank to be admitted. */
export const firstAdmissibleTick = ({ barriers }: SaleRow, rank: number): number =>
  barriers?.findLast((barrier) => barrier.rank <= rank)?.until ?? 0;

/** Adds admission barriers to the sale. Drops any barrier that has expired, or is covered by a stricter one. */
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
 * Returns the new barriers for a sale at this tick: promises not to admit buyers far back in the queue for a while, so
 * that they can poll less often. `threshold` is the rank below which the leader admits buyers in the same command.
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
  // Before the sale opens, block admission for all buyers equally, so that all are told the same polling interval.
  // Different intervals would reveal each buyer's place in the lottery.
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
