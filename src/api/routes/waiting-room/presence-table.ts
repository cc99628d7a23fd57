/**
 * The buyers whom a room has seen lately, keyed by lot. It is a hash table with chaining whose rows lie densely in typed arrays,
 * 40 bytes each. A census can scan a million rows in milliseconds, and the garbage collector never visits them.
 */

/** The most rows. Further buyers are not stored. */
const rowsMax = 2 ** 20;
const firstCapacity = 64;
/** The last growth copies only 8,192 rows. The operating system provides the pages of the arrays when they are first written. */
const growthFactor = 128;
/** Removing a row misses the processor's cache, so a crowd that leaves at once is removed by several sweeps. */
const removalsPerSweep = 10_000;

export interface Presence {
  readonly rank: number;
  /** When the buyer was told to ask again. It is infinite for an admitted buyer. */
  readonly dueMs: number;
  /** When the buyer counts as gone. */
  readonly untilMs: number;
}

/** Rows are numbered from 1, so that 0 ends a chain. */
const newColumns = (capacity: number) => ({
  /** The first row of each bucket. */
  heads: new Uint32Array(capacity),
  next: new Uint32Array(capacity + 1),
  lots: new Float64Array(capacity + 1),
  /** NaN in a row that awaits its removal. */
  ranks: new Float64Array(capacity + 1),
  duesMs: new Float64Array(capacity + 1),
  untilsMs: new Float64Array(capacity + 1),
});
type Columns = ReturnType<typeof newColumns>;

const presenceAt = ({ ranks, duesMs, untilsMs }: Columns, row: number): Presence => ({
  rank: ranks[row] as number,
  dueMs: duesMs[row] as number,
  untilMs: untilsMs[row] as number,
});

export class PresenceTable {
  size = 0;
  readonly #multiplier: number;
  #columns = newColumns(firstCapacity);

  /** `salt`: 32 random bits. Anybody can compute lots after the opening, and must not be able to aim them at one bucket. */
  constructor(salt: number) {
    this.#multiplier = salt | 1;
  }

  get(lot: number): Presence | undefined {
    const row = this.#find(lot);
    return row === 0 || Number.isNaN(this.#columns.ranks[row]) ? undefined : presenceAt(this.#columns, row);
  }

  set(lot: number, presence: Presence): void {
    let row = this.#find(lot);
    if (row === 0) {
      if (this.size === rowsMax) return;
      if (this.size === this.#columns.heads.length) this.#grow();
      row = ++this.size;
      this.#link(row, lot);
    }
    this.#write(row, presence);
  }

  /**
   * Forgets the buyers whose time ended before `nowMs`, or whose rank is below `rankMin`. Returns the ranks of the others, in any
   * order and possibly with NaN between them. The array is valid until the table changes.
   */
  sweep(nowMs: number, rankMin: number): Float64Array {
    const { ranks, untilsMs } = this.#columns;
    let removals = 0;
    for (let row = this.size; row > 0; row--) {
      if ((untilsMs[row] as number) >= nowMs && (ranks[row] as number) >= rankMin) continue;
      if (removals++ < removalsPerSweep) this.#remove(row);
      else ranks[row] = Number.NaN;
    }
    return ranks.subarray(1, this.size + 1);
  }

  #bucketOf(lot: number): number {
    return Math.imul(lot, this.#multiplier) >>> Math.clz32(this.#columns.heads.length - 1);
  }

  #find(lot: number): number {
    const { heads, next, lots } = this.#columns;
    let row = heads[this.#bucketOf(lot)] as number;
    while (row !== 0 && lots[row] !== lot) row = next[row] as number;
    return row;
  }

  #write(row: number, { rank, dueMs, untilMs }: Presence): void {
    const { ranks, duesMs, untilsMs } = this.#columns;
    ranks[row] = rank;
    duesMs[row] = dueMs;
    untilsMs[row] = untilMs;
  }

  #link(row: number, lot: number): void {
    const { heads, next, lots } = this.#columns;
    const bucket = this.#bucketOf(lot);
    lots[row] = lot;
    next[row] = heads[bucket] as number;
    heads[bucket] = row;
  }

  #unlink(row: number): void {
    const { heads, next, lots } = this.#columns;
    let [links, at] = [heads, this.#bucketOf(lots[row] as number)];
    while (links[at] !== row) [links, at] = [next, links[at] as number];
    links[at] = next[row] as number;
  }

  /** The last row fills the gap. */
  #remove(row: number): void {
    const last = this.size--;
    this.#unlink(row);
    if (row === last) return;
    this.#unlink(last);
    this.#copy(this.#columns, last, row);
  }

  #grow(): void {
    const old = this.#columns;
    this.#columns = newColumns(this.size * growthFactor);
    for (let row = 1; row <= this.size; row++) this.#copy(old, row, row);
  }

  #copy(source: Columns, from: number, to: number): void {
    this.#link(to, source.lots[from] as number);
    this.#write(to, presenceAt(source, from));
  }
}
