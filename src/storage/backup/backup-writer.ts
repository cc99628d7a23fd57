/**
 * Writes a copy of a market's state into a backup file. It implements `IncomingCopy` (storage/store/port.ts), the
 * interface through which a store receives a copy from another replica. Like a store, it accepts the copy only if all
 * rows together match the state's hash, so a completed backup can be restored.
 */

import { schema } from "../../app/schema.ts";
import { OperatingFailure, unavailableFailure } from "../../lib/failure.ts";
import { equalHash, HashSum } from "../../lib/hash128.ts";
import type { LogIndex, Term } from "../../lib/units.ts";
import { isBootstrapped } from "../../market/state/market.ts";
import type { MarketState } from "../../market/state/state.ts";
import { hashOfRows } from "../../market/state/state-checks.ts";
import { encodeState } from "../../market/state/state-codec.ts";
import type { Counters } from "../../market/values/counters.ts";
import type { CopyProgress, IncomingCopy } from "../store/port.ts";
import { type AppendOnlyTable, readRange, rowFormats } from "../store/row-ranges.ts";
import { statePartBytes } from "../store/snapshot-state.ts";
import { ChunkEncoder, type ChunkKind } from "./chunks.ts";
import { type BackupContents, encodeMetadata, type MarketOrigin } from "./metadata.ts";

/** Receives the bytes of a backup, in order. */
export interface BackupOutput {
  write(bytes: Uint8Array): Promise<void>;
  /** Discards everything written so far. If the output cannot do that, it rejects with an error that quotes `why`. */
  restart(why: string): Promise<void>;
  /** Called before each range of rows is read, with the share of its table that is copied, if that is known. */
  readonly onRows?: (table: AppendOnlyTable, share?: number) => void;
  /** Called after the last rows, before the rest of the state is checked and written. */
  readonly onState?: (() => void) | undefined;
}

/**
 * Thrown when the backup holds rows from an earlier attempt that do not match the current snapshot. No replica is
 * damaged: the caller should copy another snapshot.
 */
export class RowsFromOtherSnapshot extends Error {
  override readonly name = "RowsFromOtherSnapshot";
}

const zeroPerTable: CopyProgress = { orders: 0, cancellations: 0, journal: 0, answers: 0 };

/** Writes one backup. If copying from one replica fails midway, copying from the next continues where it stopped. */
export class BackupWriter implements IncomingCopy {
  readonly #output: BackupOutput;
  readonly #origin: MarketOrigin;
  readonly #chunkEncoder = new ChunkEncoder();
  #started = false;
  /** The number of different snapshots that the rows written so far came from. */
  #snapshotCount = 0;
  /** The sum of the hashes of all rows written so far. */
  #rowHashSum = new HashSum();
  #progress: CopyProgress = zeroPerTable;
  /** The number of rows written so far. */
  #rowCounts = zeroPerTable;
  #contents: BackupContents | undefined;

  constructor(output: BackupOutput, origin: MarketOrigin) {
    this.#output = output;
    this.#origin = origin;
  }

  get progress(): CopyProgress {
    return this.#progress;
  }

  /** A summary of the backup; `undefined` until it is complete. */
  get contents(): BackupContents | undefined {
    return this.#contents;
  }

  /** Call this before each attempt to copy from a replica, whether the attempt starts or continues the backup. */
  async begin(): Promise<void> {
    this.#snapshotCount++;
    if (this.#started) return;
    this.#started = true;
    await this.#output.write(this.#chunkEncoder.begin());
    await this.#writeChunk("description", encodeMetadata(this.#origin));
  }

  async add<Table extends AppendOnlyTable>(table: Table, range: Uint8Array): Promise<void> {
    const { hash } = rowFormats[table];
    const sum = new HashSum();
    let count = this.#rowCounts[table];
    const cursor = readRange(table, range, this.#progress[table], (row) => {
      sum.add(hash(row));
      count++;
    });
    await this.#writeChunk(table, range);
    this.#rowHashSum.add(sum.value());
    this.#rowCounts = { ...this.#rowCounts, [table]: count };
    this.#progress = { ...this.#progress, [table]: cursor };
  }

  async install(index: LogIndex, term: Term, state: MarketState): Promise<void> {
    this.#output.onState?.();
    const { counters, items } = state;
    if (!isBootstrapped(state)) {
      throw unavailableFailure(
        `The market is still being created: ${items.length} of its ${state.definition.itemCount} items are loaded. Back it up once \`up\` says that it is ready.`,
      );
    }
    if (this.#hasRowsNewerThan(counters))
      throw new RowsFromOtherSnapshot("the rows copied so far are newer than this replica's snapshot");
    if (!this.#matchesStateHash(state)) {
      const states = this.#snapshotCount;
      await this.#restart(
        states > 1
          ? "A customer was erased while the backup was being written"
          : "The rows of the copied replica do not match its state hash",
      );
      if (states > 1)
        throw new RowsFromOtherSnapshot(
          "a customer may have been erased between the snapshots that the backup copied",
        );
      throw new OperatingFailure(
        "wrong-data",
        "the backup was rejected: its rows do not match the state's hash",
      );
    }
    for (const part of encodeState(schema, state, statePartBytes)) {
      // Split the encoded data again, because one part can exceed the chunk size: `encodeState` never splits the
      // market's definition.
      for (let from = 0; from < part.length; from += statePartBytes)
        await this.#writeChunk("state", part.subarray(from, from + statePartBytes));
    }
    const contents: BackupContents = {
      position: counters.position,
      rules: counters.rules,
      items: items.length,
      ...this.#rowCounts,
      index,
      term,
    };
    await this.#writeChunk("end", encodeMetadata(contents));
    this.#contents = contents;
  }

  #hasRowsNewerThan({ nextOrder, position }: Counters): boolean {
    const { orders, ...others } = this.#progress;
    return orders > nextOrder || Math.max(...Object.values(others)) > position;
  }

  #matchesStateHash(state: MarketState): boolean {
    const sum = new HashSum(this.#rowHashSum.value());
    sum.add(hashOfRows(schema, state));
    return equalHash(sum.value(), state.counters.hash);
  }

  /** Discards the backup and starts over after a hash mismatch, because it is unknown which rows are wrong. */
  async #restart(why: string): Promise<void> {
    await this.#output.restart(why);
    this.#snapshotCount = 0;
    this.#rowHashSum = new HashSum();
    this.#rowCounts = zeroPerTable;
    this.#progress = zeroPerTable;
    this.#started = false;
  }

  async #writeChunk(kind: ChunkKind, bytes: Uint8Array): Promise<void> {
    await this.#output.write(this.#chunkEncoder.chunk({ kind, bytes }));
  }
}
