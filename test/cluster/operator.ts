/**
 * Changes the members during a history. It adds replicas that were never members, removes members, requests
 * promotions that are not due, and sends its requests to any replica that believes it leads. A removed
 * replica is either stopped after its removal is committed, or keeps running and asking for votes. A removed
 * id never returns.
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
import { askForChange } from "./rule-breaker.ts";

const votersMax = 7;

export class Operator {
  readonly #cluster: LogCluster;
  readonly #everyMs: number;
  #stopped = false;
  /** Replicas whose removal was requested. It may take effect at any time. */
  readonly #removalRequested = new Set<ReplicaId>();

  /** `everyMs`: the average time between changes; 0 for none. */
  constructor(cluster: LogCluster, everyMs: number) {
    this.#cluster = cluster;
    this.#everyMs = everyMs;
  }

  start(): void {
    if (this.#everyMs > 0) this.#later();
  }

  stop(): void {
    this.#stopped = true;
  }

  #later(): void {
    const { schedule } = this.#cluster;
    schedule.after(schedule.random() * 2 * this.#everyMs, () => {
      if (this.#stopped) return;
      this.#act();
      this.#later();
    });
  }

  #act(): void {
    const { schedule, replicas } = this.#cluster;
    this.#stopRemoved();
    const leaders = replicas.filter((replica) => replica.leads && !replica.machine.isPaused);
    const leader = leaders.length === 0 ? undefined : schedule.pick(leaders);
    const members = leader?.running.log.members;
    if (leader === undefined || members === undefined) return;
    const change = this.#choose(members);
    if (change === undefined) return;
    schedule.trace(() => `== ${change.kind} ${change.id}, asked of ${leader.id}`);
    askForChange(this.#cluster, leader, change);
  }

  #choose(members: Membership): MembershipChange | undefined {
    const { schedule, replicas } = this.#cluster;
    const learners = members.filter(({ role }) => role === "learner");
    if (learners.length > 0 && schedule.chance(0.2))
      return { kind: "promote", id: schedule.pick(learners).id };
    const fresh = replicas.find(
      ({ id }) => !members.some((member) => member.id === id) && !this.#removalRequested.has(id),
    );
    const grows = schedule.chance(voterCount(members) < 3 ? 0.8 : 0.5);
    if (grows && fresh !== undefined && members.length < votersMax) {
      this.#begin(fresh);
      return { kind: "add", id: fresh.id, address: "" };
    }
    const { id } = schedule.pick(members);
    // The leader refuses removals that would be dangerous as far as it knows. It cannot know of a disk that
    // was lost a moment ago.
    const left = votersAmong(replicas, members).filter((voter) => voter.id !== id);
    if (left.filter(hasFullVote).length <= left.length / 2) return undefined;
    this.#removalRequested.add(id);
    return { kind: "remove", id };
  }

  /** Start the replica's process, before or after the replica becomes a member. */
  #begin(fresh: SimReplica): void {
    const { schedule } = this.#cluster;
    if (fresh.shouldRun) return;
    fresh.shouldRun = true;
    schedule.after(schedule.pick([0, 20, 400]) * schedule.random(), () => {
      this.#cluster.start(fresh.machine);
    });
  }

  #stopRemoved(): void {
    const { schedule, replicas, invariants } = this.#cluster;
    for (const replica of replicas) {
      if (!replica.shouldRun || !invariants.removed.has(replica.id) || !schedule.chance(0.2)) continue;
      replica.shouldRun = false;
      if (replica.machine.isRunning)
        replica.crash({ cutAcknowledged: false, forgetsVotes: false, loses: "nothing" });
    }
  }
}

/** Returns the membership as each expected replica knows it, in memory or on disk, and the committed membership. */
export function configurations({ replicas, invariants }: LogCluster): readonly Membership[] {
  const all = replicas.filter(({ shouldRun }) => shouldRun).map((replica) => membersKnownTo(replica));
  return [...all, invariants.members].filter((members) => members !== undefined);
}

function membersKnownTo(replica: SimReplica): Membership | undefined {
  return replica.machine.isRunning
    ? replica.running.log.members
    : replica.disk.membersAt(logIndex(replica.disk.lastIndex));
}

/** Whether the replica still has everything that it ever acknowledged, and knows the members. */
export function hasLostNothing({ disk }: SimReplica): boolean {
  return !disk.recovering && disk.lost.length === 0 && disk.membersAt(disk.lastIndex) !== undefined;
}

/** Whether the replica's vote is fully counted whenever it runs. */
function hasFullVote({ disk }: SimReplica): boolean {
  return !disk.doubtful && !disk.recovering && disk.membersAt(disk.lastIndex) !== undefined;
}

/** The replicas that are voters according to `members`. */
export function votersAmong(replicas: readonly SimReplica[], members: Membership): readonly SimReplica[] {
  return replicas.filter(({ id }) => isVoter(members, id));
}
