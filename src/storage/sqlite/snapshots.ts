/**
 * Manages the store's snapshots, which other replicas and backups copy. Each is read in its own thread and over its own
 * connection, so that it delays no other reads. No transaction stays open between two reads of a snapshot: see
 * `openSnapshot` in queries.ts.
 *
 * Only a few snapshots can be open. An idle one stays open until a new one needs its place, because the store cannot
 * tell whether its reader is slow or gone.
 */

import { unavailableFailure } from "../../lib/failure.ts";
import type { Snapshot } from "../store/port.ts";
import type { ReadThread } from "./store-thread.ts";

/**
 * The maximum number of open snapshots; a further one is refused. In a cluster of five, four replicas could be copying
 * from this one at once, but rarely more than one does.
 */
const snapshotsMax = 2;

interface PooledSnapshot {
  /** When the snapshot's last read ended, on the monotonic clock. Infinity while a read is in progress. */
  usedMs: number;
  close(reason: string): Promise<void>;
}

export class SnapshotPool {
  readonly #startThread: () => ReadThread;
  readonly #idleMs: number;
  /** The number of snapshots, each with its own thread, including those that are still being opened. */
  #openCount = 0;
  readonly #snapshots = new Set<PooledSnapshot>();
  #closed = false;

  /** A snapshot that has not been read for `idleMs` may be closed to make room for another. */
  constructor(startThread: () => ReadThread, idleMs: number) {
    this.#startThread = startThread;
    this.#idleMs = idleMs;
  }

  /** Opens a snapshot of the database, after waiting for `flushed()` to write the buffered rows. */
  async open(flushed: () => Promise<void>, partBytes: number): Promise<Snapshot> {
    if (this.#openCount >= snapshotsMax) await this.#closeLongestIdle();
    if (this.#openCount >= snapshotsMax)
      throw unavailableFailure(`${snapshotsMax} snapshots are open already; try again later`);
    this.#openCount++;
    let thread: ReadThread | undefined;
    try {
      await flushed();
      if (this.#closed) throw unavailableFailure("the store is closed");
      thread = this.#startThread();
      const { partCount, ...entry } = await thread.call("openSnapshot", partBytes);
      const stateParts: Uint8Array[] = [];
      while (stateParts.length < partCount) stateParts.push(await thread.call("snapshotPart"));
      if (this.#closed) throw unavailableFailure("the store is closed");
      return this.#registerSnapshot(thread, { ...entry, stateParts });
    } catch (error) {
      await thread?.close();
      this.#openCount--;
      throw error;
    }
  }

  #registerSnapshot(thread: ReadThread, state: Pick<Snapshot, "index" | "term" | "stateParts">): Snapshot {
    let closeReason = "";
    let closing: Promise<void> | undefined;
    const snapshot: PooledSnapshot = {
      usedMs: performance.now(),
      close: (reason) => {
        closeReason ||= reason;
        closing ??= thread.close().then(() => {
          this.#snapshots.delete(snapshot);
          this.#openCount--;
        });
        return closing;
      },
    };
    this.#snapshots.add(snapshot);
    let reads = 0;
    return {
      ...state,
      async rows(table, cursor, maxBytes) {
        if (closing !== undefined) throw unavailableFailure(closeReason);
        snapshot.usedMs = Number.POSITIVE_INFINITY;
        reads++;
        try {
          return await thread.call("snapshotRows", table, cursor, maxBytes);
        } finally {
          if (--reads === 0) snapshot.usedMs = performance.now();
        }
      },
      close: () => snapshot.close("the snapshot is closed"),
    };
  }

  /** Close the snapshot that has been idle for longest, if it has been idle for long enough. */
  async #closeLongestIdle(): Promise<void> {
    const [longest] = [...this.#snapshots].sort((a, b) => a.usedMs - b.usedMs);
    if (longest === undefined || performance.now() - longest.usedMs < this.#idleMs) return;
    await longest.close(
      `the snapshot was closed: it had been idle for ${this.#idleMs} ms, and another one needed its place`,
    );
  }

  async close(): Promise<void> {
    this.#closed = true;
    await Promise.all([...this.#snapshots].map((snapshot) => snapshot.close("the snapshot is closed")));
  }
}
