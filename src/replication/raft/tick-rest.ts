/** Computes how long a replica can do without ticks, if no other input comes. Waking up is most of what an idle market costs. */
import type { Raft } from "./raft.ts";
import { silentSince } from "./raft.ts";
import { raftTimes } from "./raft-times.ts";

/** Returns how long the replica can go without a tick. That is 0 during a write, commit, transfer, recovery or election. */
export function tickRestMs(raft: Raft): number {
  const { leaderState, leaderContactAt, now } = raft;
  const { electionTimeoutMinMs } = raftTimes;
  if (raft.lastTicket !== raft.persistedTicket || raft.recovery !== undefined) return 0;
  if (leaderState === undefined) {
    // The replica cannot sleep until `electionAt`: the next heartbeat randomises that time again, and may make it
    // earlier.
    return leaderContactAt === undefined ? 0 : Math.max(0, leaderContactAt + electionTimeoutMinMs - now);
  }
  if (raft.commit < raft.log.lastIndex || leaderState.transfer !== undefined) return 0;
  // step.ts treats a sleep of a whole heartbeat interval as a process pause, and then gives followers a grace period.
  // So a leader stops sleeping early enough for that period to end before check-quorum is due.
  if (now - silentSince(leaderState) >= electionTimeoutMinMs / 2) return 0;
  return Math.max(0, leaderState.nextHeartbeatAt - now);
}
