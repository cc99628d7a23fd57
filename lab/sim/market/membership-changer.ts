/**
 * Adds and removes order replicas during a simulated run, as `member add` and `member remove` do
 * (processes/supervisor/requests/replica-changes.ts). It adds a replica with an empty disk and waits until the log says
 * that it is a voter, or it removes a replica. All processes learn a new replica's address before it joins the Raft
 * group, and forget an old address only after the group has removed that replica.
 */
import type { MemberChange } from "../../../src/protocol/process.ts";
import type { GroupMember } from "../../../src/protocol/process-events.ts";
import type { SimCluster } from "./cluster.ts";
import type { OrderReplica } from "./order-replica.ts";

const pollMs = 100;
const replicasMax = 6;
const replicasMin = 3;

interface PendingMembershipChange {
  readonly kind: "add" | "remove";
  readonly replica: OrderReplica;
}

export class MembershipChanger {
  readonly #cluster: SimCluster;
  readonly #allHealthy: () => boolean;
  readonly #everyMs: number;
  #pendingChange: PendingMembershipChange | undefined;
  #stopped = false;

  /**
   * `allHealthy` must return true only if no replica can have lost data. Membership changes wait for that, because
   * removing a member after a data loss could leave no majority with the data.
   */
  constructor(cluster: SimCluster, allHealthy: () => boolean) {
    this.#cluster = cluster;
    this.#allHealthy = allHealthy;
    this.#everyMs = cluster.schedule.pick([2_000, 8_000, 20_000]);
  }

  /** Whether a membership change is in progress; it may take effect at any time. */
  get isChanging(): boolean {
    return this.#pendingChange !== undefined;
  }

  /** Schedules the next membership change after a random delay. */
  start(): void {
    const { schedule } = this.#cluster;
    schedule.after(schedule.random() * this.#everyMs, () => this.#beginChange());
  }

  /** Starts no further membership changes. One that is in progress still completes. */
  stop(): void {
    this.#stopped = true;
  }

  #beginChange(): void {
    if (this.#stopped) return;
    const { schedule, replicas } = this.#cluster;
    if (!this.#allHealthy()) {
      schedule.after(pollMs, () => this.#beginChange());
      return;
    }
    const count = replicas.length;
    const grows = count < replicasMax && (count <= replicasMin || schedule.chance(0.5));
    if (grows) this.#cluster.addReplica((replica) => this.#requestUntilCommitted({ kind: "add", replica }));
    else this.#requestUntilCommitted({ kind: "remove", replica: schedule.pick(replicas) });
  }

  /** Ask the current leader repeatedly until the change is committed. */
  #requestUntilCommitted(change: PendingMembershipChange): void {
    this.#pendingChange = change;
    const cluster = this.#cluster;
    const members = cluster.committedMembers();
    if (members !== undefined && isChangeComplete(change, members)) {
      this.#finishChange(change);
      return;
    }
    const leader = cluster.replicas.find(({ leads }) => leads);
    if (leader !== undefined) {
      const { process } = leader;
      // Build the request now, outside the callback. If the leader is paused, the callback may run after the replica
      // has been removed again.
      const asked = toMemberChangeRequest(change, cluster);
      cluster.schedule.runOn(process.machine, 0, "input", () => void process.running?.changeMembers?.(asked));
    }
    cluster.schedule.after(pollMs, () => this.#requestUntilCommitted(change));
  }

  #finishChange(change: PendingMembershipChange): void {
    const { coverage, schedule } = this.#cluster;
    this.#pendingChange = undefined;
    schedule.trace(() => `== ${change.kind} ${change.replica.process.name}: done`);
    if (change.kind === "add") coverage.reached("a replica was added to the group");
    else {
      coverage.reached("a replica was removed from the group");
      this.#cluster.removeReplica(change.replica);
    }
    this.start();
  }
}

function toMemberChangeRequest(
  { kind, replica }: PendingMembershipChange,
  cluster: SimCluster,
): MemberChange {
  return kind === "add" ? { kind, replica: cluster.addressOf(replica) } : { kind, id: replica.id };
}

function isChangeComplete(
  { kind, replica: { id } }: PendingMembershipChange,
  members: readonly GroupMember[],
): boolean {
  const member = members.find((one) => one.id === id);
  return kind === "add" ? member?.role === "voter" : member === undefined;
}
