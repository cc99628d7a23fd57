/**
 * Detects a hung disk: one that completes no writes.
 *
 * A leader with a hung disk cannot answer clients. The other replicas commit its entries, but it applies only entries
 * that are on its own disk. So it transfers leadership (leadership-transfer.ts). A follower with a hung disk starts no
 * election, because it could not store its vote.
 *
 * The timeout counts only the time in which this process ran, so a pause or a busy main thread is not mistaken for a
 * hung disk. Every completed write restarts it, so a slow disk does not count as hung either.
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
 * Detects a hung disk. Called at every tick. `ranMs` is the time since the last tick during which this process was
 * running and had writes pending.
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
