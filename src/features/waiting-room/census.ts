/**
 * Who is in a queue, as a front-end reports it and as the leader adds it up. It lists ranks instead of counting them, so a
 * buyer who asks at several front-ends counts once.
 */
import { firstWhere } from "../../lib/binary-search.ts";
import { boolean, type Described, integer, list, record, varint } from "../../lib/codec.ts";

/** Ranks that are listed below the threshold, from it on, and in the sample. */
const listedMax = { admitted: 10_000, waiting: 4_000, sample: 1_000 } as const;

export const census = record("a census", {
  /** Ascending: all ranks around the threshold. */
  near: list(varint(), 0, listedMax.admitted + listedMax.waiting, "a number of ranks"),
  /** Whether others wait behind them. */
  isCut: boolean,
  /** Ascending: all waiting ranks that are multiples of 2 to the power of `level`. Their low bits are random. */
  sample: list(varint(), 0, listedMax.sample, "a number of ranks"),
  level: integer(0, 53, "a sample's level"),
});
export type Census = Described<typeof census>;

const ascending = (ranks: Iterable<number>): number[] => [...Float64Array.from(ranks).sort()];

/** How many of the ascending ranks are lower. */
export const countBelow = (ranks: readonly number[], rank: number): number =>
  firstWhere(0, ranks.length, (i) => (ranks[i] as number) >= rank);

function sampleOf(waiting: readonly number[], least: number): Pick<Census, "sample" | "level"> {
  const level = Math.max(least, Math.ceil(Math.log2(waiting.length / listedMax.sample)));
  const step = 2 ** level;
  const sample = waiting.filter((rank) => rank % step === 0);
  return sample.length > listedMax.sample
    ? sampleOf(sample, level + 1)
    : { sample: ascending(sample), level };
}

/** The lowest `count` ranks, without sorting all. */
function lowest(ranks: readonly number[], count: number): number[] {
  let kept: number[] = [];
  let bound = Number.POSITIVE_INFINITY;
  for (const rank of ranks) {
    if (rank >= bound || kept.push(rank) < 2 * count) continue;
    kept = ascending(kept).slice(0, count);
    bound = kept.at(-1) as number;
  }
  return ascending(kept).slice(0, count);
}

/** `ranks`: of the buyers who are present, in any order. */
export function takeCensus(ranks: readonly number[], threshold: number): Census {
  const waiting = ranks.filter((rank) => rank >= threshold);
  const admitted = ascending(ranks.filter((rank) => rank < threshold)).slice(-listedMax.admitted);
  const near = [...admitted, ...lowest(waiting, listedMax.waiting)];
  return { near, isCut: waiting.length > listedMax.waiting, ...sampleOf(waiting, 0) };
}

/** The union, as far as every part is complete, from the rank `from` on. */
export function mergeCensuses(parts: readonly Census[], from: number, threshold: number): Census {
  const end = Math.min(
    ...parts.map(({ near, isCut }) => (isCut ? (near.at(-1) ?? 0) : Number.POSITIVE_INFINITY)),
  );
  const union = (of: (part: Census) => readonly number[], matches: (rank: number) => boolean): number[] => [
    ...new Set(parts.flatMap(of).filter(matches)),
  ];
  const near = takeCensus(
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
  return { near: near.near, isCut: near.isCut || Number.isFinite(end), ...sampleOf(sampled, level) };
}

/** How many buyers wait ahead of the rank: exactly near the threshold, and estimated behind that. */
export function waitingAhead(
  { near, isCut, sample, level }: Census,
  threshold: number,
  rank: number,
): number {
  const listed = Math.max(0, countBelow(near, rank) - countBelow(near, threshold));
  const end = near.at(-1) ?? 0;
  if (!isCut || rank <= end) return listed;
  return listed + 2 ** level * (countBelow(sample, rank) - countBelow(sample, end + 1));
}
