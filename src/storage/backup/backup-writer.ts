/**
 * Writes a copy of a market's state into a backup file. It implements `IncomingCopy` (storage/store/port.ts), the
 * interface through which a store receives a copy from another replica. Like a store, it accepts the copy only if all
 * rows together match the state's hash, so a completed backup can be restored.
 */

import { schema } from "../../app/schema.ts";
import { OperatingFailure } from "../../lib/failure.ts";
import { equalHash, HashSum } from "../../lib/hash128.ts";
import type { LogIndex, Term } from "../../lib/units.ts";
import { isBootstrapped } from "../../market/state/market.ts";
import type { MarketState } from "../../market/state/state.ts";
import { hashOfRows } from "../../market/state/state-checks.ts";
import { encodeState } from "../../market/state/state-codec.ts";
import type { Counters } from "../../market/values/counters.ts";
import type { CopyProgress, IncomingCopy } from "../store/port.ts";
import { type AppendOnlyTable, readRange, rowFormats } from "../store/row-ranges.ts";
import { ChunkEncoder, type ChunkKind } from "./chunks.ts";
import { type Contents, type Origin, writeJson } from "./metadata.ts";

/** Approximate size of one chunk of the state. */
const statePartBytes = 1024 * 1024;

/** Receives the bytes of a backup, in order. */
export interface BackupOutput {
  write(bytes: Uint8Array): Promise<void>;
  /** Discards everything written so far. If the output cannot do that, it rejects with an error that quotes `why`. */
  restart(why: string): Promise<void>;
}

/**
 * Thrown when the rows written so far come from a different snapshot than the state, and do not fit it. No replica is
 * damaged: the caller should copy another snapshot.
 */
export class RowsOfOtherState extends Error {
  override readonly name = "RowsOfOtherState";
}

const zeroPerTable: CopyProgress = { orders: 0, cancellations: 0, journal: 0, answers: 0 };

/** Writes one backup. If copying from one replica fails midway, copying from the next continues where it stopped. */
export class BackupWriter implements IncomingCopy {
  readonly #output: BackupOutput;
  readonly #origin: Origin;
  readonly #chunks = new ChunkEncoder();
  #started = false;
  /** The number of different snapshots that the rows written so far came from. */
  #states = 0;
  /** The sum of the hashes of all rows written so far. */
  #sum = new HashSum();
  #progress: CopyProgress = zeroPerTable;
  /** The number of rows written so far. */
  #counts = zeroPerTable;
  #contents: Contents | undefined;

  constructor(output: BackupOutput, origin: Origin) {
    this.#output = output;
    this.#origin = origin;
  }

  get progress(): CopyProgress {
    return this.#progress;
  }

  /** A summary of the backup; `undefined` until it is complete. */
  get contents(): Contents | undefined {
    return this.#contents;
  }

  /** Call this before each attempt to copy from a replica, whether the attempt starts or continues the backup. */
  async begin(): Promise<void> {
    this.#states++;
    if (this.#started) return;
    this.#started = true;
    await this.#output.write(this.#chunks.begin());
    await this.#write("description", writeJson(this.#origin));
  }

  async add<Table extends AppendOnlyTable>(table: Table, range: Uint8Array): Promise<void> {
    const { hash } = rowFormats[table];
    const sum = new HashSum();
    let count = this.#counts[table];
    const cursor = readRange(table, range, this.#progress[table], (row) => {
      sum.add(hash(row));
      count++;
    });
    await this.#write(table, range);
    this.#sum.add(sum.value());
    this.#counts = { ...this.#counts, [table]: count };
    this.#progress = { ...this.#progress, [table]: cursor };
  }

  async install(index: LogIndex, term: Term, state: MarketState): Promise<void> {
    const { counters, items } = state;
    if (!isBootstrapped(state)) {
      throw new OperatingFailure(
        "unavailable",
        `The market is still being bootstrapped: ${items.length} of its ${state.definition.itemCount} items are loaded. Back it up once \`up\` says that it is ready.`,
      );
    }
    if (this.#isNewerThan(counters))
      throw new RowsOfOtherState("the rows copied so far are newer than this replica's snapshot");
    if (!this.#matches(state)) {
      const states = this.#states;
      await this.#restart(
        states > 1
          ? "A customer was erased while the backup was being written"
          : "The rows of the copied replica do not match its state hash",
      );
      if (states > 1)
        throw new RowsOfOtherState(
          "a customer may have been erased between the snapshots that the backup copied",
        );
      throw new OperatingFailure(
        "wrong-data",
        "the backup was rejected: its rows do not match the state's hash",
      );
    }
    for (const part of encodeState(schema, state, statePartBytes)) {
      // `encodeState` never splits the market's definition, so a part can be longer than a chunk.
      for (let from = 0; from < part.length; from += statePartBytes)
        await this.#write("state", part.subarray(from, from + statePartBytes));
    }
    const contents: Contents = {
      position: counters.position,
      rules: counters.rules,
      items: items.length,
      ...this.#counts,
      index,
      term,
    };
    await this.#write("end", writeJson(contents));
    this.#contents = contents;
  }

  #isNewerThan({ nextOrder, position }: Counters): boolean {
    const { orders, ...others } = this.#progress;
    return orders > nextOrder || Math.max(...Object.values(others)) > position;
  }

  #matches(state: MarketState): boolean {
    const sum = new HashSum(this.#sum.value());
    sum.add(hashOfRows(schema, state));
    return equalHash(sum.value(), state.counters.hash);
  }

  /** Discards the backup and starts over after a hash mismatch, because it is unknown which rows are wrong. */
  async #restart(why: string): Promise<void> {
    await this.#output.restart(why);
    this.#states = 0;
    this.#sum = new HashSum();
    this.#counts = zeroPerTable;
    this.#progress = zeroPerTable;
    this.#started = false;
  }

  async #write(kind: ChunkKind, bytes: Uint8Array): Promise<void> {
    await this.#output.write(this.#chunks.chunk({ kind, bytes }));
  }
}
