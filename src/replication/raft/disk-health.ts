/**
 * Detects a disk that hangs, which means that it completes no write.
 *
 * A leader with a hung disk cannot answer clients: the other replicas commit its entries, but a replica delivers only
 * what its own disk holds. So it transfers leadership (leadership-transfer.ts). A follower with a hung disk does not
 * campaign, because it could not make its candidacy durable.
 *
 * Only time in which this process ran is counted, so a pause or a busy main thread is not mistaken for a hung disk.
 * Every completed write restarts the count: a slow disk that makes progress does not count as hung.
 */

import type { Raft } from "./raft.ts";
import { raftTimes } from "./raft-times.ts";

export function isDiskHung({ disk }: Raft): boolean {
  return disk.pendingMs >= raftTimes.diskHangsMs;
}

export function isDiskSuspect({ disk, now }: Raft): boolean {
  return now < disk.suspectUntil;
}

/**
 * Detects a hung disk. Called at every tick. `ranMs` is how long this process has run with writes pending since the
 * last tick.
 */
export function checkForHungDisk(raft: Raft, ranMs: number): void {
  const { disk, now } = raft;
  if (raft.lastTicket === raft.persistedTicket) return;
  const hung = isDiskHung(raft);
  disk.pendingMs += ranMs;
  if (!isDiskHung(raft)) return;
  disk.suspectUntil = now + raftTimes.diskSuspectMs;
  if (!hung) raft.effects.push({ kind: "event", event: { kind: "disk-hangs" } });
}

/** Called when a write completes. */
export function recordCompletedWrite(raft: Raft): void {
  const { disk } = raft;
  if (isDiskHung(raft))
    raft.effects.push({ kind: "event", event: { kind: "disk-answers", afterMs: disk.pendingMs } });
  disk.pendingMs = 0;
}
