/**
 * Decides at random which data a simulated replica loses in a crash. Bazaar only promises to survive the loss of a
 * minority of the disks, so a run must not lose more than that until the earlier losses are repaired.
 */

import type { LogBase } from "../../src/replication/raft/log-view.ts";
import type { LogCluster } from "./cluster.ts";
import type { CrashRules } from "./disk.ts";
import { allMembershipViews, hasLostNothing, votersAmong } from "./operator.ts";
import type { SimReplica } from "./replica.ts";

export interface LossProfile {
  /**
   * `cut` is the probability that a crash truncates an acknowledged write from the log. `loss` is the probability that
   * it destroys the state store, the log, or both.
   */
  readonly cut: number;
  readonly loss: number;
  readonly only?: "store";
}

export function chooseCrashLosses(
  cluster: LogCluster,
  replica: SimReplica,
  profile: LossProfile,
): CrashRules {
  const { schedule, replicas, broken } = cluster;
  const others = replicas.filter((other) => other !== replica && other.shouldRun);
  // If this replica is a learner, also consider the membership in which it is a voter. The leader may promote it before
  // noticing that it has lost data.
  const groups = allMembershipViews(cluster).flatMap((members) => {
    const voters = votersAmong(replicas, members);
    const isLearner = members.some(({ id, role }) => id === replica.id && role === "learner");
    return isLearner ? [voters, [...voters, replica]] : [voters];
  });
  // This replica may lose log data only if the remaining intact voters still form a majority. That must hold in every
  // replica's view of the membership.
  const minority = groups.every((voters) => {
    const able = voters.filter((voter) => voter !== replica && hasLostNothing(voter));
    return able.length > voters.length / 2;
  });
  // Do not destroy the most up-to-date log while the replicas disagree about the membership. Its uncommitted entries
  // may survive only on a learner. That learner would neither vote for replicas with older logs nor campaign itself, so
  // no leader could be elected.
  const isSettled = groups.every((voters) => voters.length === groups[0]?.length);
  const term = lastLogTerm(replica);
  const isNewest = others.every((other) => !hasLostNothing(other) || lastLogTerm(other) < term);
  const counting = others.filter(({ disk }) => !disk.recovering);
  // This replica may lose data only if its compacted entries also exist on another replica. They usually do. But in a
  // group of two, one member may have committed entries alone during a failed attempt to remove the other.
  const given = counting.some(
    (other) => hasCompleteStore(other) && replicaHasEntry(other, replica.disk.base),
  );
  const spare = given && counting.every(hasCompleteStore) && groups.every((voters) => voters.length > 1);
  const mayLose = spare && replica.disk.truncatedEntries.length === 0;
  let loses: CrashRules["loses"] = "nothing";
  if (mayLose && schedule.chance(profile.loss))
    loses = profile.only ?? schedule.pick(["store", "log", "everything"]);
  // Losing only the state store is always allowed, because it can be rebuilt from the log or from a snapshot.
  if (loses !== "store" && (!minority || (isNewest && !isSettled))) loses = "nothing";
  return {
    cutAcknowledged: mayLose && minority && loses === "nothing" && schedule.chance(profile.cut),
    forgetsVotes: broken === "forgets votes",
    loses,
  };
}

/**
 * Whether a replica has the given entry in its state store or log. An entry of another term at that index does not
 * count: it is uncommitted, and will be replaced.
 */
function replicaHasEntry({ disk, store }: SimReplica, { index, term }: LogBase): boolean {
  return store.index >= index || disk.termAt(index) === term;
}

function hasCompleteStore({ disk, store }: SimReplica): boolean {
  return !store.copying && store.index >= disk.base.index;
}

const lastLogTerm = ({ disk }: SimReplica): number => disk.termAt(disk.lastIndex) ?? 0;
