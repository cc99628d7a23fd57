/** Computes how long a replica can do without ticks, if no other input comes. Waking up is most of what an idle market costs. */
import type { Raft } from "./raft.ts";
import { silentSince } from "./raft.ts";
import { raftTimes } from "./raft-times.ts";

/** 0 while something may depend on the next tick: a write, a commit, a transfer, a recovery or an election. */
export function tickRestMs(raft: Raft): number {
  const { leaderState, leaderContactAt, now } = raft;
  const { electionTimeoutMinMs } = raftTimes;
  if (raft.lastTicket !== raft.persistedTicket || raft.recovery !== undefined) return 0;
  if (leaderState === undefined) {
    // The replica cannot rest until `electionAt`: the next heartbeat draws it anew, and may draw an earlier time.
    return leaderContactAt === undefined ? 0 : Math.max(0, leaderContactAt + electionTimeoutMinMs - now);
  }
  if (raft.commit < raft.log.lastIndex || leaderState.transfer !== undefined) return 0;
  // step.ts treats a rest of a whole heartbeat interval as a pause, and then gives followers more time. So a leader stops
  // resting early enough for that time to end before check-quorum is due.
  if (now - silentSince(leaderState) >= electionTimeoutMinMs / 2) return 0;
  return Math.max(0, leaderState.nextHeartbeatAt - now);
}
