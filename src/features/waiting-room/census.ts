/**
 * A census lists the buyers who are polling a sale's queue, by their ranks (places in the queue). Each front-end
 * reports one, and the leader merges them. It lists ranks instead of counting buyers, so that a buyer who polls several
 * front-ends counts once.
 */
import { firstIndexWhere } from "../../lib/binary-search.ts";
import { boolean, type CodecValue, integer, list, record, varint } from "../../lib/codec.ts";
import { lotteryBitsInRank } from "./admission.ts";

/**
 * The maximum number of ranks (places in the queue) in each part of a front-end's report: admitted buyers, waiting
 * buyers, and the sample of the whole queue.
 */
const listedRanksMax = { admitted: 10_000, waiting: 4_000, sample: 1_000 } as const;

export const census = record("a census", {
  /**
   * The ranks (places in the queue) near the front: those of the last admitted buyers and of the first waiting ones.
   * They are in ascending order, and none in this range is left out.
   */
  near: list(varint(), 0, listedRanksMax.admitted + listedRanksMax.waiting, "a number of ranks"),
  /** Whether `near` is cut short, so that more buyers may be waiting behind the last one that it lists. */
  isCut: boolean,
  /**
   * A sample of the waiting buyers' ranks (places in the queue), in ascending order. It contains the ranks that are
   * multiples of 2^`level`, which is a random choice because a rank's low bits are random.
   */
  sample: list(varint(), 0, listedRanksMax.sample, "a number of ranks"),
  level: integer(0, 53, "a sample's level"),
});
export type Census = CodecValue<typeof census>;

const sortedAscending = (ranks: readonly number[]): number[] => Array.from(new Float64Array(ranks).sort());

/** Counts the ranks below the given rank. `ranks` must be sorted in ascending order. */
export const countBelow = (ranks: readonly number[], rank: number): number =>
  firstIndexWhere(0, ranks.length, (i) => (ranks[i] as number) >= rank);

function sampleRanks(waiting: readonly number[], level: number): Pick<Census, "sample" | "level"> {
  const mask = (1 << level) - 1;
  const sample = waiting.filter((rank) => (rank & mask) === 0);
  return sample.length > listedRanksMax.sample && level < lotteryBitsInRank
    ? sampleRanks(sample, level + 1)
    : { sample: sortedAscending(sample).slice(0, listedRanksMax.sample), level };
}

/**
 * Selects the few places (ranks) in a long queue that a front-end needs for its report to the leader: all ranks up to
 * `bound`, and all multiples of 2^`level` as a sample.
 */
export interface RankSelection {
  readonly bound: number;
  readonly level: number;
}

export const allRanks: RankSelection = { bound: Number.POSITIVE_INFINITY, level: 0 };

/**
 * Uses a front-end's previous report of waiting buyers (`last`) to estimate which ranks its next report must cover. If
 * the estimate is too low, the next report covers less of the queue, but has no gaps.
 */
export function nextRankSelection(last: Census, threshold: number): RankSelection {
  const bound = rankWithBuyersAhead(last, threshold, 1.25 * listedRanksMax.waiting);
  return bound === undefined ? allRanks : { bound, level: Math.max(0, last.level - 1) };
}

/**
 * Builds a census: a front-end's report on which buyers are polling a sale's queue. `ranks` has their places in the
 * queue, in any order, and may be limited to a `RankSelection`. Buyers with a rank below `threshold` are already
 * admitted.
 */
export function buildCensus(
  ranks: readonly number[],
  threshold: number,
  { bound, level }: RankSelection = allRanks,
): Census {
  const lowest = sortedAscending(ranks.filter((rank) => rank <= bound));
  const first = countBelow(lowest, threshold);
  const end = first + listedRanksMax.waiting;
  const waiting = ranks.filter((rank) => rank >= threshold);
  return {
    near: lowest.slice(Math.max(0, first - listedRanksMax.admitted), end),
    isCut: Number.isFinite(bound) || lowest.length > end,
    ...sampleRanks(waiting, level),
  };
}

/**
 * Merges the front-ends' reports of polling buyers. The result lists the ranks (places in the queue) from `from` up to
 * the highest rank that all reports cover.
 */
export function mergeCensuses(parts: readonly Census[], from: number, threshold: number): Census {
  const end = Math.min(
    ...parts.map(({ near, isCut }) => (isCut ? (near.at(-1) ?? 0) : Number.POSITIVE_INFINITY)),
  );
  const union = (of: (part: Census) => readonly number[], matches: (rank: number) => boolean): number[] => [
    ...new Set(parts.flatMap(of).filter(matches)),
  ];
  const near = buildCensus(
    union(
      ({ near }) => near,
      (rank) => rank >= from && (rank <= end || rank < threshold),
    ),
    threshold,
  );
  const sampled = union(
    ({ sample }) => sample,
    (rank) => rank >= threshold,
  );
  const level = Math.max(0, ...parts.map((part) => part.level));
  return {
    near: near.near,
    isCut: near.isCut || Number.isFinite(end),
    ...sampleRanks(sampled, level),
  };
}

/**
 * Returns the rank (place in the queue) of the buyer who has about `ahead` waiting buyers in front of them, or
 * undefined if the queue is shorter.
 */
export function rankWithBuyersAhead(
  { near, isCut, sample, level }: Census,
  threshold: number,
  ahead: number,
): number | undefined {
  const index = countBelow(near, threshold) + ahead;
  if (index < near.length || !isCut) return near[index];
  const unlisted = countBelow(sample, Math.max(threshold, (near.at(-1) ?? 0) + 1));
  return sample[unlisted + Math.floor((index - near.length) / 2 ** level)];
}

/**
 * Returns how many buyers wait ahead of `rank`. The count is exact near the front of the queue, and estimated from the
 * sample further back.
 */
export function countWaitingAhead(
  { near, isCut, sample, level }: Census,
  threshold: number,
  rank: number,
): number {
  const listed = Math.max(0, countBelow(near, rank) - countBelow(near, threshold));
  const end = near.at(-1) ?? 0;
  if (!isCut || rank <= end) return listed;
  return listed + 2 ** level * (countBelow(sample, rank) - countBelow(sample, end + 1));
}
