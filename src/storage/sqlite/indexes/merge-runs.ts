/**
 * Merges the sorted runs of an index (sorted-runs.ts), as in a log-structured merge tree, so that their number
 * stays small.
 *
 * Each write transaction adds one run at level 0. When a level has eight runs, they are merged into one run of the next
 * level. So there are rarely more than seven runs per level, and eight levels suffice for sixteen million transactions.
 * A search reads every run. At five million orders there are about twenty runs, or fifty if each order had its own
 * transaction.
 *
 * Each transaction that adds entries also does a bounded share of the merging. So there is no background work, and no
 * transaction takes much longer than the others. During a merge, searches still use the input runs. One transaction
 * then replaces them by the merged run, and their blocks are deleted gradually.
 *
 * The progress of a merge is kept only in memory. After a restart or a failed transaction, the unfinished run is
 * deleted.
 */
import type { DatabaseSync } from "node:sqlite";
import { assert } from "../../../lib/assert.ts";
import type { RunIndex } from "../tables/sql-schema.ts";
import { prepare, prepareColumn } from "../tables/statements.ts";
import { blockDamage, type StoredBlock, verifiedEntries } from "./block-checksums.ts";
import {
  blockAfterSql,
  blockView,
  blockWriter,
  entriesPerBlock,
  entryBytes,
  entryHashAt,
  entryPlaceAt,
  type IndexRun,
  liveRunsReader,
} from "./sorted-runs.ts";

export interface MergeLimits {
  /** The number of runs of one level that are merged into a run of the next. */
  readonly fanIn: number;
  /**
   * How many index entries a transaction merges for each entry that it adds. Every entry is merged once per level of
   * the LSM tree, so this is also the number of levels that merging can keep up with.
   */
  readonly movedPerEntry: number;
  /** The minimum number of index entries that a transaction merges, so that small transactions make progress too. */
  readonly movedMin: number;
}

const mergeLimits: MergeLimits = { fanIn: 8, movedPerEntry: 8, movedMin: 4_000 };

/**
 * The minimum number of obsolete index blocks that a write transaction deletes. A large transaction deletes more, so
 * that obsolete blocks are deleted faster than merging produces them.
 */
const deletedBlocksMin = 40;

/**
 * Reads the next block of a sorted index run: the first block that begins after the index entry `after`. An entry is
 * the hash of an indexed value, and the offset (`place`) of its row within the run.
 */
type ReadNextBlock = (after: readonly [hash: number, place: number]) => StoredBlock | undefined;

/** Iterates in ascending order over the entries of one run that is being merged. */
class RunCursor {
  readonly run: IndexRun;
  readonly #nextBlock: ReadNextBlock;
  /**
   * Index entries store a row's number as an offset from the first row of their run. Adding this value converts an
   * offset in the input run to an offset in the merged run.
   */
  readonly #placeOffset: number;
  #block = blockView(new Uint8Array());
  #nextEntryIndex = 0;
  /**
   * The current index entry. `hash` is the hash of the indexed value, or infinity after the last entry. `place` is the
   * row's number, as an offset from the first row of the merged run.
   */
  hash = -1;
  place = -1;

  constructor(run: IndexRun, first: number, nextBlock: ReadNextBlock) {
    this.run = run;
    this.#placeOffset = run.first - first;
    this.#nextBlock = nextBlock;
    this.advance();
  }

  advance(): void {
    do {
      if (this.#nextEntryIndex * entryBytes === this.#block.byteLength && !this.#readNextBlock()) return;
      const { hash, place } = this;
      this.hash = entryHashAt(this.#block, this.#nextEntryIndex);
      this.place = entryPlaceAt(this.#block, this.#nextEntryIndex) + this.#placeOffset;
      this.#nextEntryIndex++;
      // No checksum covers the order of blocks. In the merged run, one entry out of order would hide all entries behind it.
      if ((this.hash - hash || this.place - place) <= 0) throw blockDamage("is out of order");
      // Skip the entries of rows that were removed while copying another replica's state (see `trimRuns`).
    } while (this.place - this.#placeOffset >= this.run.next - this.run.first);
  }

  #readNextBlock(): boolean {
    const begun = this.#block.byteLength > 0;
    const block = this.#nextBlock(
      begun ? [entryHashAt(this.#block, 0), entryPlaceAt(this.#block, 0)] : [-1, -1],
    );
    if (block === undefined) {
      this.hash = Number.POSITIVE_INFINITY;
      return false;
    }
    this.#block = blockView(verifiedEntries(block));
    this.#nextEntryIndex = 0;
    return true;
  }
}

/**
 * Only runs that begin in the same *span* of 2^31 numbers are merged. A restore skips trillions of positions, and a run
 * across that gap would need places of more than 32 bits.
 */
const spanOf = ({ first }: IndexRun): number => Math.floor(first / 2 ** 31);
const levelsMax = 64;

/**
 * Groups the runs into *tiers*, whose runs are merged with each other, lowest tier first. In the newest span, each level
 * is a tier. An older span gets no more runs, so it is one tier, from `levelsMax` on, and ends as one run.
 */
function groupIntoTiers(runs: readonly IndexRun[]): ReadonlyMap<number, readonly IndexRun[]> {
  const newest = runs.map(spanOf).at(-1);
  return Map.groupBy(runs, (run) => (spanOf(run) === newest ? run.level : levelsMax + spanOf(run)));
}

interface RunMerge {
  /** The id of the run that this merge produces. */
  readonly id: number;
  readonly inputs: readonly RunCursor[];
}

/**
 * Returns a function that does the next share of merging index runs. Call it inside a transaction, with the number of
 * index entries that the transaction has added.
 */
export function runMerger(
  database: DatabaseSync,
  index: RunIndex,
  { fanIn, movedPerEntry, movedMin } = mergeLimits,
): (brought: number) => void {
  const live = liveRunsReader(database, index);
  const begin = database.prepare(`INSERT INTO ${index}_runs (level, live, first, next) VALUES (?, 0, ?, ?)`);
  const setLive = database.prepare(`UPDATE ${index}_runs SET live = ? WHERE id = +?`);
  const blockAfter = prepare<number[], StoredBlock>(database, blockAfterSql(index));
  const blocks = blockWriter(database, index);
  const remove = obsoleteBlockRemover(database, index);
  /** Merges in progress, keyed by the tier of their inputs. */
  const merges = new Map<number, RunMerge>();

  const start = (runs: readonly IndexRun[]): RunMerge => {
    const [level, first, next] = [runs[0]?.level ?? 0, runs[0]?.first ?? 0, runs.at(-1)?.next ?? 0];
    assert(next - first < 2 ** 32, "a row's offset in a run must fit into 32 bits");
    const id = Number(begin.run(level + 1, first, next).lastInsertRowid);
    const inputs = runs.map(
      (run) => new RunCursor(run, first, ([hash, place]) => blockAfter.get(run.id, hash, place)),
    );
    return { id, inputs };
  };

  const finish = (tier: number, { id, inputs }: RunMerge): void => {
    for (const { run } of inputs) setLive.run(0, run.id);
    setLive.run(1, id);
    merges.delete(tier);
  };

  return (addedEntries) => {
    let left = Math.max(movedMin, addedEntries * movedPerEntry);
    const byTier = groupIntoTiers(live());
    for (const tier of [...byTier.keys()].sort((a, b) => a - b)) {
      const runs = (byTier.get(tier) ?? []).slice(0, fanIn);
      let merge = merges.get(tier);
      // Abandon the merge if its input runs have changed. That happens when copying another replica's state into this
      // store removes rows.
      if (merge !== undefined && !hasSameInputs(merge, runs)) merges.delete(tier);
      merge = merges.get(tier);
      if (left <= 0 || runs.length < (tier < levelsMax ? fanIn : 2)) continue;
      if (merge === undefined) {
        merge = start(runs);
        merges.set(tier, merge);
      }
      const moved = mergeNextEntries(merge, left, blocks.put);
      blocks.end();
      if (moved < left) finish(tier, merge);
      left -= moved;
    }
    remove(
      Math.max(deletedBlocksMin, Math.ceil((addedEntries * (movedPerEntry + 2)) / entriesPerBlock)),
      new Set(Array.from(merges.values(), ({ id }) => id)),
    );
  };
}

const hasSameInputs = ({ inputs }: RunMerge, runs: readonly IndexRun[]): boolean =>
  inputs.length === runs.length &&
  inputs.every(({ run }, i) => run.id === runs[i]?.id && run.next === runs[i]?.next);

/**
 * Copies up to `count` entries from the input runs into the merged run, and returns how many it copied. A result below
 * `count` means that the merge is complete.
 */
function mergeNextEntries(
  { id, inputs }: RunMerge,
  count: number,
  put: (run: number, hash: number, place: number) => void,
): number {
  for (let moved = 0; moved < count;) {
    let least: RunCursor | undefined;
    // Among equal hashes, take the entry of the oldest run first, so that numbers ascend in the merged run.
    for (const input of inputs) if (input.hash < (least?.hash ?? Number.POSITIVE_INFINITY)) least = input;
    if (least === undefined) return moved;
    const { hash } = least;
    do {
      put(id, hash, least.place);
      least.advance();
    } while (++moved < count && least.hash === hash);
  }
  return count;
}

/**
 * Returns a function that deletes up to `blocks` blocks of obsolete runs: those that are neither searched nor being
 * written by a merge.
 */
function obsoleteBlockRemover(
  database: DatabaseSync,
  index: RunIndex,
): (blocks: number, written: ReadonlySet<number>) => void {
  const dead = prepareColumn(database, `SELECT id FROM ${index}_runs WHERE live = 0 ORDER BY id`);
  const removeBlocks = prepare(
    database,
    `DELETE FROM ${index}_blocks WHERE id IN (SELECT id FROM ${index}_blocks WHERE run = +? ORDER BY hash, place LIMIT +?)`,
  );
  const removeRun = database.prepare(`DELETE FROM ${index}_runs WHERE id = +?`);
  return (blocks, written) => {
    let left = blocks;
    for (const run of dead.all() as number[]) {
      if (written.has(run)) continue;
      left -= removeBlocks.run(run, left).changes;
      if (left <= 0) return;
      removeRun.run(run);
    }
  };
}
