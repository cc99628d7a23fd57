/**
 * A simulated operator who changes the Raft group's membership during a run. It adds replicas that were never members,
 * removes members, and requests premature promotions. It sends its requests to any replica that believes it leads. A
 * removed replica is either stopped after its removal is committed, or keeps running and asking for votes. A removed id
 * is never added again.
 */
import { logIndex, type ReplicaId } from "../../src/lib/units.ts";
import {
  isVoter,
  type Membership,
  type MembershipChange,
  voterCount,
} from "../../src/replication/raft/membership.ts";
import type { LogCluster } from "./cluster.ts";
import type { SimReplica } from "./replica.ts";
import { requestMembershipChange } from "./rule-breaker.ts";

const votersMax = 7;

export class Operator {
  readonly #cluster: LogCluster;
  readonly #everyMs: number;
  #stopped = false;
  /** The replicas whose removal has been requested. Such a request may still take effect at any later time. */
  readonly #removalRequested = new Set<ReplicaId>();

  /** `everyMs` is the average time between membership changes. With 0, the operator does nothing. */
  constructor(cluster: LogCluster, everyMs: number) {
    this.#cluster = cluster;
    this.#everyMs = everyMs;
  }

  start(): void {
    if (this.#everyMs > 0) this.#scheduleNextChange();
  }

  stop(): void {
    this.#stopped = true;
  }

  #scheduleNextChange(): void {
    const { schedule } = this.#cluster;
    schedule.after(schedule.random() * 2 * this.#everyMs, () => {
      if (this.#stopped) return;
      this.#requestRandomChange();
      this.#scheduleNextChange();
    });
  }

  #requestRandomChange(): void {
    const { schedule, replicas } = this.#cluster;
    this.#stopRemovedReplicas();
    const leaders = replicas.filter((replica) => replica.leads && !replica.machine.isPaused);
    const leader = leaders.length === 0 ? undefined : schedule.pick(leaders);
    const members = leader?.running.log.members;
    if (leader === undefined || members === undefined) return;
    const change = this.#chooseChange(members);
    if (change === undefined) return;
    schedule.trace(() => `== ${change.kind} ${change.id}, asked of ${leader.id}`);
    requestMembershipChange(this.#cluster, leader, change);
  }

  #chooseChange(members: Membership): MembershipChange | undefined {
    const { schedule, replicas } = this.#cluster;
    const learners = members.filter(({ role }) => role === "learner");
    if (learners.length > 0 && schedule.chance(0.2))
      return { kind: "promote", id: schedule.pick(learners).id };
    const fresh = replicas.find(
      ({ id }) => !members.some((member) => member.id === id) && !this.#removalRequested.has(id),
    );
    const grows = schedule.chance(voterCount(members) < 3 ? 0.8 : 0.5);
    if (grows && fresh !== undefined && members.length < votersMax) {
      this.#startJoiningReplica(fresh);
      return { kind: "add", id: fresh.id, address: "" };
    }
    const { id } = schedule.pick(members);
    // Skip a removal that would leave no healthy majority. The leader refuses unsafe removals too, but it cannot know
    // that a disk was lost a moment ago.
    const left = votersAmong(replicas, members).filter((voter) => voter.id !== id);
    if (left.filter(hasFullVote).length <= left.length / 2) return undefined;
    this.#removalRequested.add(id);
    return { kind: "remove", id };
  }

  /** Starts a joining replica's process after a random delay, so either before or after it becomes a member. */
  #startJoiningReplica(fresh: SimReplica): void {
    const { schedule } = this.#cluster;
    if (fresh.shouldRun) return;
    fresh.shouldRun = true;
    schedule.after(schedule.pick([0, 20, 400]) * schedule.random(), () => {
      this.#cluster.start(fresh.machine);
    });
  }

  #stopRemovedReplicas(): void {
    const { schedule, replicas, invariants } = this.#cluster;
    for (const replica of replicas) {
      if (!replica.shouldRun || !invariants.removedIds.has(replica.id) || !schedule.chance(0.2)) continue;
      replica.shouldRun = false;
      if (replica.machine.isRunning)
        replica.crash({ cutAcknowledged: false, forgetsVotes: false, loses: "nothing" });
    }
  }
}

/**
 * Returns all current views of the membership: the committed view, plus one for each replica that should be running. If
 * a replica is down, its view is read from its disk.
 */
export function allMembershipViews({ replicas, invariants }: LogCluster): readonly Membership[] {
  const all = replicas.filter(({ shouldRun }) => shouldRun).map((replica) => membersKnownTo(replica));
  return [...all, invariants.members].filter((members) => members !== undefined);
}

function membersKnownTo(replica: SimReplica): Membership | undefined {
  return replica.machine.isRunning
    ? replica.running.log.members
    : replica.disk.membersAt(logIndex(replica.disk.lastIndex));
}

/** Whether the replica still has everything that it ever acknowledged, and knows the group's membership. */
export function hasLostNothing({ disk }: SimReplica): boolean {
  return (
    !disk.recovering && disk.truncatedEntries.length === 0 && disk.membersAt(disk.lastIndex) !== undefined
  );
}

/**
 * Whether the replica's vote counts towards an ordinary majority. That requires a log that is neither torn nor lost,
 * and knowledge of the group's membership.
 */
function hasFullVote({ disk }: SimReplica): boolean {
  return !disk.doubtful && !disk.recovering && disk.membersAt(disk.lastIndex) !== undefined;
}

/** The replicas that are voters according to `members`. */
export function votersAmong(replicas: readonly SimReplica[], members: Membership): readonly SimReplica[] {
  return replicas.filter(({ id }) => isVoter(members, id));
}
