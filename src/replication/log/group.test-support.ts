/** The interface of a group of log replicas under test, and helpers that write entries, read them and wait for them. */
import { setImmediate } from "node:timers/promises";
import { logIndex } from "../../lib/units.ts";
import type { CommittedEntry, ReplicatedLog } from "./port.ts";

export interface LogGroup {
  /** The members that are running. */
  members(): readonly ReplicatedLog[];
  /** The current leader, if there is one. */
  leader(): ReplicatedLog | undefined;
  /** Stop the member without warning. Its log on disk must survive. */
  crash(member: ReplicatedLog): Promise<void>;
  /** Restart every member that is down. */
  restart(): Promise<void>;
  close(): Promise<void>;
}

export const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);
export const text = (payload: Uint8Array): string => new TextDecoder().decode(payload);

/** Reads the first `count` committed entries after the index `after`, skipping entries with an empty payload. */
export async function readCommittedEntries(
  log: ReplicatedLog,
  count: number,
  after = logIndex(0),
): Promise<CommittedEntry[]> {
  const taken: CommittedEntry[] = [];
  for await (const batch of log.committed(after)) {
    for (const entry of batch) if (entry.payload.length > 0) taken.push(entry);
    if (taken.length >= count) break;
  }
  return taken.slice(0, count);
}

/**
 * Waits until `find` returns a value. Rejects once `isOver()` is true, because an endless wait would keep the test
 * process from exiting.
 */
export async function until<T>(find: () => T | undefined, isOver: () => boolean): Promise<T> {
  while (!isOver()) {
    const found = find();
    if (found !== undefined) return found;
    await setImmediate();
  }
  throw new Error("the test ended before the condition passed to until() was met");
}
