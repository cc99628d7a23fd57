/**
 * Decides what a replica loses in a crash. Raft promises to survive the loss of a minority's disks, so a
 * history must not lose more than that before the earlier losses are repaired.
 */

import type { LogBase } from "../../src/replication/raft/log-view.ts";
import type { LogCluster } from "./cluster.ts";
import type { CrashRules } from "./disk.ts";
import { configurations, hasLostNothing, votersAmong } from "./operator.ts";
import type { SimReplica } from "./replica.ts";

export interface LossProfile {
  /**
   * The probability that a crash cuts an acknowledged write, and that it loses the store, the log, or both.
   */
  readonly cut: number;
  readonly loss: number;
  readonly only?: "store";
}

export function drawLosses(cluster: LogCluster, replica: SimReplica, profile: LossProfile): CrashRules {
  const { schedule, replicas, broken } = cluster;
  const others = replicas.filter((other) => other !== replica && other.shouldRun);
  // A learner may be promoted before its leader notices what it has lost.
  const groups = configurations(cluster).flatMap((members) => {
    const voters = votersAmong(replicas, members);
    const isLearner = members.some(({ id, role }) => id === replica.id && role === "learner");
    return isLearner ? [voters, [...voters, replica]] : [voters];
  });
  // In every replica's view of the membership, the other voters that have lost no acknowledged data must form a majority.
  const minority = groups.every((voters) => {
    const able = voters.filter((voter) => voter !== replica && hasLostNothing(voter));
    return able.length > voters.length / 2;
  });
  // While the replicas disagree about the members, the newest log may be needed: its uncommitted entries may have
  // reached only a learner, which then neither votes for others nor campaigns.
  const isSettled = groups.every((voters) => voters.length === groups[0]?.length);
  const term = lastTerm(replica);
  const isNewest = others.every((other) => !hasLostNothing(other) || lastTerm(other) < term);
  const counting = others.filter(({ disk }) => !disk.recovering);
  // Another replica must be able to provide the entries that this log no longer holds. In a group of two, one
  // member may have committed entries alone while the removal of the other was in progress and later failed.
  const given = counting.some((other) => hasState(other) && includes(other, replica.disk.base));
  const spare = given && counting.every(hasState) && groups.every((voters) => voters.length > 1);
  const mayLose = spare && replica.disk.lost.length === 0;
  let loses: CrashRules["loses"] = "nothing";
  if (mayLose && schedule.chance(profile.loss))
    loses = profile.only ?? schedule.pick(["store", "log", "everything"]);
  // A lost store is rebuilt from the log or from a snapshot, whatever others have lost.
  if (loses !== "store" && (!minority || (isNewest && !isSettled))) loses = "nothing";
  return {
    cutAcknowledged: mayLose && minority && loses === "nothing" && schedule.chance(profile.cut),
    forgetsVotes: broken === "forgets votes",
    loses,
  };
}

/** An entry of another term at the same index is not committed, and will be replaced. */
function includes({ disk, store }: SimReplica, { index, term }: LogBase): boolean {
  return store.index >= index || disk.termAt(index) === term;
}

function hasState({ disk, store }: SimReplica): boolean {
  return !store.copying && store.index >= disk.base.index;
}

const lastTerm = ({ disk }: SimReplica): number => disk.termAt(disk.lastIndex) ?? 0;
