/**
 * Changes the group while a history runs, as `member add` and `member remove` do (processes/supervisor/requests/replica-changes.ts). It
 * adds a replica with an empty disk, waits until the log says that it is a voter, and removes another replica. All
 * processes learn the address of a new replica before the group does, and forget an old one after the group has
 * removed it.
 */
import type { MemberChange } from "../../../src/protocol/process.ts";
import type { GroupMember } from "../../../src/protocol/process-events.ts";
import type { SimCluster } from "./cluster.ts";
import type { OrderReplica } from "./order-replica.ts";

const pollMs = 100;
const replicasMax = 6;
const replicasMin = 3;

interface PendingChange {
  readonly kind: "add" | "remove";
  readonly replica: OrderReplica;
}

export class MembershipChanger {
  readonly #cluster: SimCluster;
  readonly #allHealthy: () => boolean;
  readonly #everyMs: number;
  #change: PendingChange | undefined;
  #stopped = false;

  /**
   * `allHealthy` returns true if no replica may have lost data. A data loss together with a removal could break the
   * majority.
   */
  constructor(cluster: SimCluster, allHealthy: () => boolean) {
    this.#cluster = cluster;
    this.#allHealthy = allHealthy;
    this.#everyMs = cluster.schedule.pick([2_000, 8_000, 20_000]);
  }

  /** Whether a change is in progress; it may take effect at any time. */
  get isChanging(): boolean {
    return this.#change !== undefined;
  }

  /** Begin a change after some time. */
  start(): void {
    const { schedule } = this.#cluster;
    schedule.after(schedule.random() * this.#everyMs, () => this.#begin());
  }

  /** Complete the current change and begin no other. */
  stop(): void {
    this.#stopped = true;
  }

  #begin(): void {
    if (this.#stopped) return;
    const { schedule, replicas } = this.#cluster;
    if (!this.#allHealthy()) {
      schedule.after(pollMs, () => this.#begin());
      return;
    }
    const count = replicas.length;
    const grows = count < replicasMax && (count <= replicasMin || schedule.chance(0.5));
    if (grows) this.#cluster.addReplica((replica) => this.#ask({ kind: "add", replica }));
    else this.#ask({ kind: "remove", replica: schedule.pick(replicas) });
  }

  /** Ask the current leader repeatedly until the change is committed. */
  #ask(change: PendingChange): void {
    this.#change = change;
    const cluster = this.#cluster;
    const members = cluster.committedMembers();
    if (members !== undefined && isDone(change, members)) {
      this.#end(change);
      return;
    }
    const leader = cluster.replicas.find(({ leads }) => leads);
    if (leader !== undefined) {
      const { process } = leader;
      // Build the request now: a paused leader may handle it after the replica has been removed again.
      const asked = memberChangeOf(change, cluster);
      cluster.schedule.runOn(process.machine, 0, "input", () => void process.running?.changeMembers?.(asked));
    }
    cluster.schedule.after(pollMs, () => this.#ask(change));
  }

  #end(change: PendingChange): void {
    const { coverage, schedule } = this.#cluster;
    this.#change = undefined;
    schedule.trace(() => `== ${change.kind} ${change.replica.process.name}: done`);
    if (change.kind === "add") coverage.reached("a replica was added to the group");
    else {
      coverage.reached("a replica was removed from the group");
      this.#cluster.removeReplica(change.replica);
    }
    this.start();
  }
}

function memberChangeOf({ kind, replica }: PendingChange, cluster: SimCluster): MemberChange {
  return kind === "add" ? { kind, replica: cluster.addressOf(replica) } : { kind, id: replica.id };
}

function isDone({ kind, replica: { id } }: PendingChange, members: readonly GroupMember[]): boolean {
  const member = members.find((one) => one.id === id);
  return kind === "add" ? member?.role === "voter" : member === undefined;
}
