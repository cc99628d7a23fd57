/**
 * The interface to an external *engine*, such as etcd or PostgreSQL, that stores the replicated log. The engine holds
 * the entries, one small *control record* (`LogRecord`) that names the leader, and a few key-value pairs. It keeps all
 * of them on a majority of its own servers.
 *
 * All coordination rests on `write`, a compare-and-swap. It replaces the control record only if the record is unchanged
 * since the writer last saw it, and adds entries in the same transaction. So a deposed leader can write nothing,
 * however late its request arrives.
 */

import type { LogIndex, ReplicaId, Term } from "../../../lib/units.ts";
import type { EntryId } from "../../log/port.ts";
import type { Roster } from "../../raft/message.ts";

/** The log's single control record, which names the leader and the extent of the log. Every write replaces it. */
export interface LogRecord {
  /** The id of the market. Leaders of older versions do not write it. */
  readonly cluster?: string;
  /** The version of this record: 1 for the first write, and one more with each later write. */
  readonly sequence: number;
  readonly term: Term;
  /** The current leader, or `undefined` if it has resigned. */
  readonly leader: ReplicaId | undefined;
  /**
   * Identifies the current run of the leader's process. It keeps a restarted replica from mistaking a record of its
   * previous run for proof that it still leads.
   */
  readonly incarnation: number;
  /** The index of the newest entry. */
  readonly last: LogIndex;
  /**
   * The commit index. Replicas may apply entries up to here, because no cache can still serve data that these entries
   * make stale.
   */
  readonly released: LogIndex;
  /**
   * Set by a resigning leader if all leases that it granted have ended, so that the next leader need not wait for them.
   */
  readonly leasesEnded: boolean;
  /** The front-ends that may hold a lease (record-roster.ts). If it is missing, any front-end may. */
  readonly roster?: Roster;
  /** Set by a resigning leader: the replica that is to take over first. */
  readonly successor?: ReplicaId | undefined;
  /** Seals the log: the id of the restored market that has replaced this one. No replica uses a sealed log. */
  readonly replacedBy?: string;
  /** The last entry that was trimmed from the start of the log. */
  readonly base: EntryId;
  /** The total size of all payloads ever appended, including those that were trimmed since. */
  readonly bytes: number;
  /** The total size of the payloads that were trimmed, so `bytes - baseBytes` is the log's current size. */
  readonly baseBytes: number;
}

/** A batch of consecutive log entries that were added by one write. */
export interface Chunk {
  /** The log index of the chunk's first entry. */
  readonly first: LogIndex;
  readonly term: Term;
  readonly payloads: readonly Uint8Array[];
  /** The total size of all payloads that were ever appended to the log before this chunk. */
  readonly bytesBefore: number;
}

/** Plain text, TLS with any certificate, or TLS with a certificate that had to pass a check. */
export type Transport = "plain" | "unverified" | "verified";

/** The servers of an engine, as one host sees them: etcd's voting members, or PostgreSQL's primary and standbys. */
export interface EngineServers {
  readonly kind: "etcd" | "postgres";
  /** The servers that were seen to take part in writes. */
  readonly up: number;
  /** The servers that were expected, and are missing. */
  readonly down: number;
  /** The other servers. This host cannot tell whether they could stand in for a lost one. */
  readonly unknown: number;
  /** How many servers a write needs. Absent if etcd's members could not be listed. */
  readonly needed?: number;
  /** For PostgreSQL: the names of the standbys that are up. */
  readonly standbys?: readonly string[];
  /** For PostgreSQL: the entries of synchronous_standby_names that no server was seen to have, including `*`. */
  readonly absent?: readonly string[];
  /** For etcd: the addresses, as `host:port`, at which a read failed. */
  readonly failedAddresses?: readonly string[];
  /** For etcd: the command `etcdctl`, with the flags that reach this cluster. */
  readonly etcdctl?: string;
}

/** Under this prefix and its id, each replica publishes the index up to which it no longer needs the log. */
export const progressKeyPrefix = "progress/";

export function lastIndexOf({ first, payloads }: Chunk): number {
  return first + payloads.length - 1;
}

/**
 * Every method rejects if etcd or PostgreSQL cannot be reached or refuses the request. A rejected `write` may still
 * have taken effect.
 */
export interface Engine {
  /**
   * Reads the record linearizably: it sees every write acknowledged before the call. Returns `undefined` if no record
   * exists.
   */
  read(): Promise<LogRecord | undefined>;
  /**
   * Compare-and-swap: replaces the log's control record and adds the chunk, but only if the stored record's `sequence`
   * is `record.sequence - 1`. Resolves to whether it did. If the promise rejects, the write may still take effect
   * later, unless another write has used that sequence number first.
   *
   * An engine that was rolled back uses sequence numbers again. So the stored record must also equal `expected`, which
   * is an object that was read or written before, and not a copy of one.
   */
  write(record: LogRecord, chunk: Chunk | undefined, expected?: LogRecord): Promise<boolean>;
  /**
   * Reads the chunks that contain the entries after the index `after`, in order. Returns about `maxBytes` of data, but
   * at least one chunk if any exists. This read is not linearizable.
   */
  chunks(after: LogIndex, maxBytes: number): Promise<readonly Chunk[]>;
  /**
   * Removes the chunks whose entries are all at or before the index `through`. It also lets etcd or PostgreSQL reuse
   * the space of everything that was removed or replaced. Called regularly.
   */
  removeChunks(through: LogIndex): Promise<void>;
  /**
   * Watches the log's control record, and calls `listener` with each new value that it sees, normally soon after the
   * write. Values may be skipped or arrive out of order, so the caller must also poll. After a failure, the watch calls
   * `onError` and resumes by itself. Returns a function that ends the watch.
   */
  watch(listener: (record: LogRecord) => void, onError?: (error: unknown) => void): () => void;
  /** Stores a key-value pair in etcd or PostgreSQL, outside the log. The last write wins. */
  putRecord(key: string, value: string): Promise<void>;
  /** Stores a key-value pair unless the key exists. Resolves to whether it was stored. */
  addRecord(key: string, value: string): Promise<boolean>;
  removeRecord(key: string): Promise<void>;
  /** Returns all key-value pairs whose key begins with `prefix`. */
  records(prefix: string): Promise<ReadonlyMap<string, string>>;
  /** How the newest connection is protected. Only a driver that negotiates TLS with its server has this method. */
  transport?(): Transport | undefined;
  /** Counts the engine's servers. Resolves to `undefined` if the address says that Bazaar is to expect no standby. */
  servers?(): Promise<EngineServers | undefined>;
  /** Asks the engine anew whether it admits this host without a login, although the address has a password. */
  isPasswordUnused?(): Promise<boolean>;
  close(): Promise<void>;
}
