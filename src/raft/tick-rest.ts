/** For how long a replica can do without ticks, if no other input comes. */
import type { Raft } from "./raft.ts";
import { raftTimes } from "./raft-times.ts";

/** 0 while something may depend on the next tick: a write, a commit, a transfer, a recovery or an election. */
export function tickRestMs(raft: Raft): number {
  const { leaderState, now } = raft;
  if (raft.lastTicket !== raft.persistedTicket || raft.recovery !== undefined) return 0;
  if (leaderState === undefined) {
    const mayRest = raft.leader !== undefined && raft.electionAt > now + 2 * raftTimes.followerRestMs;
    return mayRest ? raftTimes.followerRestMs : 0;
  }
  if (raft.commit < raft.log.lastIndex || leaderState.transfer !== undefined) return 0;
  return Math.max(0, Math.min(raftTimes.leaderRestMs, leaderState.nextHeartbeatAt - now));
}
