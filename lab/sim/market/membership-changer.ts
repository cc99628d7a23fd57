/**
 * Adds and removes order replicas during a simulated run, as `member add` and `member remove` do
 * (processes/supervisor/requests/replica-changes.ts). It adds a replica with an empty disk and waits until the log says
 * that it is a voter, or it removes a replica. All processes learn a new replica's address before it joins the Raft
 * group, and forget an old address only after the group has removed that replica.
 */
import type { MemberChange } from "../../../src/protocol/process.ts";
import type { SimCluster } from "./cluster.ts";
import type { OrderReplica } from "./order-replica.ts";

const pollMs = 100;
const replicasMax = 6;
const replicasMin = 3;

interface PendingMembershipChange {
  readonly kind: "add" | "remove";
  readonly replica: OrderReplica;
}

/**
 * `allHealthy` must return true only if no replica can have lost data. Membership changes wait for that, because
 * removing a member after a data loss could leave no majority with the data.
 */
export function createMembershipChanger(cluster: SimCluster, allHealthy: () => boolean) {
  const { schedule, coverage, replicas } = cluster;
  const everyMs = schedule.pick([2_000, 8_000, 20_000]);
  let pendingChange: PendingMembershipChange | undefined;
  let stopped = false;

  /** Schedules the next membership change after a random delay. */
  function start(): void {
    schedule.after(schedule.random() * everyMs, () => beginChange());
  }

  function beginChange(): void {
    if (stopped) return;
    if (!allHealthy()) {
      schedule.after(pollMs, () => beginChange());
      return;
    }
    const count = replicas.length;
    const grows = count < replicasMax && (count <= replicasMin || schedule.chance(0.5));
    if (grows) cluster.addReplica((replica) => requestUntilCommitted({ kind: "add", replica }));
    else requestUntilCommitted({ kind: "remove", replica: schedule.pick(replicas) });
  }

  /** Ask the current leader repeatedly until the change is committed. */
  function requestUntilCommitted(change: PendingMembershipChange): void {
    const { kind, replica } = change;
    pendingChange = change;
    const members = cluster.committedMembers();
    const member = members?.find(({ id }) => id === replica.id);
    if (members !== undefined && (kind === "add" ? member?.role === "voter" : member === undefined)) {
      finishChange(change);
      return;
    }
    const leader = replicas.find(({ leads }) => leads);
    if (leader !== undefined) {
      const { process } = leader;
      // Build the request now, outside the callback. If the leader is paused, the callback may run after the replica
      // has been removed again.
      const asked: MemberChange =
        kind === "add" ? { kind, replica: cluster.addressOf(replica) } : { kind, id: replica.id };
      schedule.runOn(process.machine, 0, "input", () => void process.running?.changeMembers?.(asked));
    }
    schedule.after(pollMs, () => requestUntilCommitted(change));
  }

  function finishChange(change: PendingMembershipChange): void {
    pendingChange = undefined;
    schedule.trace(() => `== ${change.kind} ${change.replica.process.name}: done`);
    if (change.kind === "add") coverage.reached("a replica was added to the group");
    else {
      coverage.reached("a replica was removed from the group");
      cluster.removeReplica(change.replica);
    }
    start();
  }

  return {
    start,

    /** Whether a membership change is in progress; it may take effect at any time. */
    get isChanging(): boolean {
      return pendingChange !== undefined;
    },

    /** Starts no further membership changes. One that is in progress still completes. */
    stop(): void {
      stopped = true;
    },
  };
}
