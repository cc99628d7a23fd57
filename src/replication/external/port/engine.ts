/**
 * What the engine log needs from an external engine, such as etcd or PostgreSQL: one small record that says who may
 * write, the entries, and a few records of the members. The engine keeps all of it on a majority of its own machines.
 *
 * Only one operation decides anything: `write` replaces the record if it is still the one that the writer knew, and adds
 * entries in the same step. So a leader that was replaced can write nothing, however late its request arrives.
 */

import type { LogIndex, ReplicaId, Term } from "../../../lib/units.ts";
import type { EntryId } from "../../log/port.ts";

/** The log's single control record, which names the leader and the extent of the log. Every write replaces it. */
export interface LogRecord {
  /** The id of the market. Leaders of older versions do not write it. */
  readonly cluster?: string;
  /** Counts the writes: 1 for the first. */
  readonly sequence: number;
  readonly term: Term;
  /** The current leader, or `undefined` if it has resigned. */
  readonly leader: ReplicaId | undefined;
  /** The leader's incarnation, so that a restarted replica does not take its predecessor's record for its own. */
  readonly incarnation: number;
  /** The index of the newest entry. */
  readonly last: LogIndex;
  /** Members may deliver entries up to here: no lease can still be affected. */
  readonly released: LogIndex;
  /** The leader that resigned has seen all of its leases end, so its successor need not wait for them. */
  readonly leasesEnded: boolean;
  /** The entries up to here were removed. */
  readonly base: EntryId;
  /** The size of all payloads since the log began, those that were removed included. */
  readonly bytes: number;
  /** The value that `bytes` had when the entry at `base` was the newest. */
  readonly baseBytes: number;
}

/** Entries that one write added. */
export interface Chunk {
  /** The index of its first entry. */
  readonly first: LogIndex;
  readonly term: Term;
  readonly payloads: readonly Uint8Array[];
  /** The record's `bytes` counter before this chunk was added. */
  readonly bytesBefore: number;
}

export function lastIndexOf({ first, payloads }: Chunk): number {
  return first + payloads.length - 1;
}

/** All methods reject if the engine cannot be reached, or refuses. Only `write` may have had an effect then. */
export interface Engine {
  /**
   * Reads the record linearizably: it sees every write acknowledged before the call. Returns `undefined` if no record
   * exists.
   */
  read(): Promise<LogRecord | undefined>;
  /**
   * Replaces the record and adds the chunk if the stored record's `sequence` is one less than this one's. Resolves to
   * false if it is not. After a rejection the write may still happen, until another write has that sequence.
   */
  write(record: LogRecord, chunk: Chunk | undefined): Promise<boolean>;
  /**
   * The chunks that contain the entries after `after`, in their order: about `maxBytes`, but at least one if there is
   * any. Not linearizable.
   */
  chunks(after: LogIndex, maxBytes: number): Promise<readonly Chunk[]>;
  /**
   * Removes the chunks whose entries are all at or before `through`, and lets the engine reuse the space of everything
   * that was removed or replaced. Called regularly.
   */
  removeChunks(through: LogIndex): Promise<void>;
  /**
   * Calls the listener soon after most writes, perhaps with records that are older than the last one. There may be
   * gaps, so the log also polls. After a failure it calls `onError`, and resumes by itself. Returns a function that
   * ends the watch.
   */
  watch(listener: (record: LogRecord) => void, onError?: (error: unknown) => void): () => void;
  /** Stores a key-value pair beside the log. The last write wins. */
  putRecord(key: string, value: string): Promise<void>;
  /** Stores a key-value pair unless the key exists. Resolves to whether it was stored. */
  addRecord(key: string, value: string): Promise<boolean>;
  removeRecord(key: string): Promise<void>;
  /** Returns all key-value pairs whose key begins with `prefix`. */
  records(prefix: string): Promise<ReadonlyMap<string, string>>;
  close(): Promise<void>;
}
