/**
 * Computes how long an idle replica's tick timer may sleep. Needless wake-ups would use most of an idle market's CPU
 * time.
 */
import { majoritySilentSince, type Raft } from "./raft.ts";
import { raftTimes } from "./raft-times.ts";

/** Returns how long the replica can go without a tick. That is 0 during a write, commit, transfer, recovery or election. */
export function allowedTickSleepMs(raft: Raft): number {
  const { leaderState, leaderContactAt, now } = raft;
  const { electionTimeoutMinMs } = raftTimes;
  if (raft.lastTicket !== raft.persistedTicket || raft.recovery !== undefined) return 0;
  if (leaderState === undefined) {
    // Sleep only for the minimum election timeout, not until `electionAt`: the next heartbeat randomises `electionAt`
    // again, and may make it earlier.
    return leaderContactAt === undefined ? 0 : Math.max(0, leaderContactAt + electionTimeoutMinMs - now);
  }
  if (raft.commit < raft.log.lastIndex || leaderState.transfer !== undefined) return 0;
  // Stop sleeping if a majority has been silent for half the election timeout, so that this leader can step down on
  // time. step.ts would mistake a long sleep for a process pause, and give the followers extra time to answer.
  if (now - majoritySilentSince(leaderState) >= electionTimeoutMinMs / 2) return 0;
  return Math.max(0, leaderState.nextHeartbeatAt - now);
}
