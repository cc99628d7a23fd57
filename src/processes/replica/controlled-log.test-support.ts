/**
 * Wraps one member's in-memory log, so that a test can force states that such a log never reaches on its own, such as a
 * leadership transfer or compacted entries.
 */
import type { LogIndex, Term } from "../../lib/units.ts";
import type { MemoryLog } from "../../replication/log/memory-log.test-support.ts";
import type { CommittedEntry, Leadership, Leases, ReplicatedLog } from "../../replication/log/port.ts";

export class ControlledLog implements ReplicatedLog {
  readonly leases: Leases;
  behind: LogIndex | undefined;
  /**
   * The maximum number of committed entries delivered at once. A test lowers it to imitate etcd or PostgreSQL, which
   * deliver only a few at a time.
   */
  entriesPerBatch = Number.MAX_SAFE_INTEGER;
  readonly restored: [LogIndex, Term][] = [];
  readonly compacted: LogIndex[] = [];
  readonly #log: MemoryLog;
  #handingOver = false;
  #listener: (leadership: Leadership) => void = () => {};

  /**
   * If `behind` is given, the log pretends that the entries up to that index were compacted, until the replica installs
   * a snapshot.
   */
  constructor(log: MemoryLog, behind?: LogIndex) {
    this.#log = log;
    this.leases = log.leases;
    this.behind = behind;
  }

  /** Simulates the start (`true`) or end (`false`) of a leadership transfer, during which the leader may not append. */
  handOver(begun: boolean): void {
    this.#handingOver = begun;
    this.#listener(this.leadership);
  }

  get leadership(): Leadership {
    const { term, leader, leading } = this.#log.leadership;
    return { term, leader, leading: leading && !this.#handingOver };
  }

  get commitIndex(): LogIndex {
    return this.#log.commitIndex;
  }

  onLeadership(listener: (leadership: Leadership) => void): void {
    this.#listener = listener;
    this.#log.onLeadership(() => listener(this.leadership));
  }

  append(payload: Uint8Array, fence: Term, token: number): LogIndex {
    return this.#log.append(payload, fence, token);
  }

  barrier(): Promise<LogIndex> {
    return this.#log.barrier();
  }

  async *committed(after: LogIndex): AsyncGenerator<readonly CommittedEntry[], void, undefined> {
    if (this.behind !== undefined) return;
    for await (const entries of this.#log.committed(after))
      for (let at = 0; at < entries.length; at += this.entriesPerBatch)
        yield entries.slice(at, at + this.entriesPerBatch);
  }

  async restore(index: LogIndex, term: Term): Promise<void> {
    this.restored.push([index, term]);
    this.behind = undefined;
  }

  compact(through: LogIndex): void {
    this.compacted.push(through);
  }

  close(): Promise<void> {
    return this.#log.close();
  }
}
