/**
 * The buyers who have recently polled a waiting room, keyed by lot (a buyer's lottery number). This is a hash table
 * with chaining. Its rows, of 40 bytes each, are stored densely in typed arrays, so the garbage collector never visits
 * them. A census (a count of the present buyers by rank) scans only the column of ranks.
 */
import {
  allRanks,
  buildCensus,
  type Census,
  nextRankSelection,
} from "../../../features/waiting-room/census.ts";

/** Maximum number of rows, which take 40 MiB for each sale. Further buyers are not stored. */
const rowsMax = 2 ** 20;
const initialCapacity = 64;
/**
 * The growth factor is large, so that no resize copies more than 8,192 rows. The unused space costs no memory, because
 * the operating system allocates pages only when they are first written.
 */
const growthFactor = 128;
/** Buyers who have left the queue are removed gradually: each call of `takeCensus` checks this many rows for them. */
const rowsPerSweep = 8_192;

export interface Presence {
  readonly rank: number;
  /** When the buyer is expected to poll again. Infinite for an admitted buyer. */
  readonly dueMs: number;
  /** The buyer counts as having left if they have not polled again by this time. */
  readonly untilMs: number;
}

/** Allocates the table's arrays. Rows are numbered from 1, so that 0 can mark the end of a bucket's chain. */
const allocateColumns = (capacity: number) => ({
  /** The first row of each bucket. */
  heads: new Uint32Array(capacity),
  next: new Uint32Array(capacity + 1),
  lots: new Float64Array(capacity + 1),
  ranks: new Float64Array(capacity + 1),
  duesMs: new Float64Array(capacity + 1),
  untilsMs: new Float64Array(capacity + 1),
});
type Columns = ReturnType<typeof allocateColumns>;

const presenceAt = ({ ranks, duesMs, untilsMs }: Columns, row: number): Presence => ({
  rank: ranks[row] as number,
  dueMs: duesMs[row] as number,
  untilMs: untilsMs[row] as number,
});

export class PresenceTable {
  size = 0;
  readonly #hashMultiplier: number;
  #columns = allocateColumns(initialCapacity);
  #selection = allRanks;
  /** The row at which the next sweep for departed buyers starts. Sweeps go from the last row towards the first. */
  #nextSweepRow = 0;

  /**
   * `salt` is 32 random bits for the hash function. Anybody can compute buyers' lottery numbers once the sale has
   * opened, so without it an attacker could choose names that all fall into one bucket.
   */
  constructor(salt: number) {
    this.#hashMultiplier = salt | 1;
  }

  /**
   * Looks up a buyer. Departed buyers are removed lazily, so a large table may still return one who left a minute ago.
   */
  get(lot: number): Presence | undefined {
    const row = this.#findRow(lot);
    return row === 0 ? undefined : presenceAt(this.#columns, row);
  }

  set(lot: number, presence: Presence): void {
    let row = this.#findRow(lot);
    if (row === 0) {
      if (this.size === rowsMax) return;
      if (this.size === this.#columns.heads.length) this.#grow();
      row = ++this.size;
      this.#linkIntoBucket(row, lot);
    }
    this.#writeRow(row, presence);
  }

  /**
   * Counts the buyers who are still present, by their rank in the queue. A buyer counts as gone if their `untilMs` is
   * before `nowMs`, or their rank is below `rankMin`.
   */
  takeCensus(nowMs: number, rankMin: number, threshold: number): Census {
    this.#removeDepartedBuyers(nowMs, rankMin);
    const census = this.#sampleAndCount(nowMs, rankMin, threshold);
    // Long queues are counted from a sample of the buyers. If everyone in the sample has left or was admitted, the
    // queue would wrongly seem empty, so count again with a new sample.
    const listsNobody = census.isCut && (census.near.at(-1) ?? -1) < threshold;
    return listsNobody ? this.#sampleAndCount(nowMs, rankMin, threshold) : census;
  }

  #sampleAndCount(nowMs: number, rankMin: number, threshold: number): Census {
    const census = buildCensus(this.#sampleRanks(nowMs, rankMin), threshold, this.#selection);
    this.#selection = nextRankSelection(census, threshold);
    return census;
  }

  #sampleRanks(nowMs: number, rankMin: number): number[] {
    const { ranks } = this.#columns;
    const { bound, level } = this.#selection;
    const mask = (1 << level) - 1;
    const selected: number[] = [];
    for (let row = 1, last = this.size; row <= last; row++) {
      const rank = ranks[row] as number;
      if ((rank <= bound || (rank & mask) === 0) && !this.#hasLeft(row, nowMs, rankMin)) selected.push(rank);
    }
    return selected;
  }

  #removeDepartedBuyers(nowMs: number, rankMin: number): void {
    const from = this.#nextSweepRow || this.size;
    this.#nextSweepRow = Math.max(0, from - rowsPerSweep);
    for (let row = from; row > this.#nextSweepRow; row--)
      if (this.#hasLeft(row, nowMs, rankMin)) this.#remove(row);
  }

  #hasLeft(row: number, nowMs: number, rankMin: number): boolean {
    const { ranks, untilsMs } = this.#columns;
    return (untilsMs[row] as number) < nowMs || (ranks[row] as number) < rankMin;
  }

  #bucketOf(lot: number): number {
    return Math.imul(lot, this.#hashMultiplier) >>> Math.clz32(this.#columns.heads.length - 1);
  }

  #findRow(lot: number): number {
    const { heads, next, lots } = this.#columns;
    let row = heads[this.#bucketOf(lot)] as number;
    while (row !== 0 && lots[row] !== lot) row = next[row] as number;
    return row;
  }

  #writeRow(row: number, { rank, dueMs, untilMs }: Presence): void {
    const { ranks, duesMs, untilsMs } = this.#columns;
    ranks[row] = rank;
    duesMs[row] = dueMs;
    untilsMs[row] = untilMs;
  }

  #linkIntoBucket(row: number, lot: number): void {
    const { heads, next, lots } = this.#columns;
    const bucket = this.#bucketOf(lot);
    lots[row] = lot;
    next[row] = heads[bucket] as number;
    heads[bucket] = row;
  }

  #unlinkFromBucket(row: number): void {
    const { heads, next, lots } = this.#columns;
    let [links, at] = [heads, this.#bucketOf(lots[row] as number)];
    while (links[at] !== row) [links, at] = [next, links[at] as number];
    links[at] = next[row] as number;
  }

  /** Removes a row, and moves the last row into the gap. */
  #remove(row: number): void {
    const last = this.size--;
    this.#unlinkFromBucket(row);
    if (row === last) return;
    this.#unlinkFromBucket(last);
    this.#copyRow(this.#columns, last, row);
  }

  #grow(): void {
    const old = this.#columns;
    this.#columns = allocateColumns(this.size * growthFactor);
    for (let row = 1; row <= this.size; row++) this.#copyRow(old, row, row);
  }

  #copyRow(source: Columns, from: number, to: number): void {
    this.#linkIntoBucket(to, source.lots[from] as number);
    this.#writeRow(to, presenceAt(source, from));
  }
}
