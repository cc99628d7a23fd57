/**
 * A simulated Raft group, together with the lease holders that cache its state. Only the Raft core runs, on the
 * simulated machines, network and disks of lab/sim. The group's settings are chosen at random from the seed.
 */

import type { SimulatedSystem } from "../../lab/sim/faults/nemesis.ts";
import type { Machine } from "../../lab/sim/machines/machine.ts";
import { type Channel, Network, openChannel } from "../../lab/sim/machines/network.ts";
import { Schedule } from "../../lab/sim/machines/schedule.ts";
import type { Coverage } from "../../lab/sim/world/coverage.ts";
import { type ReplicaId, replicaId } from "../../src/lib/units.ts";
import type { Effect, Input } from "../../src/replication/raft/effect.ts";
import { leaseTimes } from "../../src/replication/raft/lease-times.ts";
import { bootstrapMembership } from "../../src/replication/raft/membership.ts";
import type { Message } from "../../src/replication/raft/message.ts";
import { chooseCrashLosses, type LossProfile } from "./crash-losses.ts";
import { Invariants } from "./invariants.ts";
import { SimLeaseHolder } from "./lease-holder.ts";
import { SimReplica } from "./replica.ts";
import type { BrokenRule } from "./rule-breaker.ts";

export interface LogClusterOptions {
  readonly seed: number;
  readonly trace?: ((line: string) => void) | undefined;
  readonly coverage: Coverage;
  /** The number of initial members. By default it is chosen at random from the seed. */
  readonly size?: number | undefined;
  /** The number of replicas that may join later. */
  readonly spare: number;
  readonly broken: BrokenRule | undefined;
}

export class LogCluster implements SimulatedSystem {
  readonly schedule: Schedule;
  readonly network: Network;
  readonly coverage: Coverage;
  readonly invariants: Invariants;
  readonly broken: BrokenRule | undefined;
  /** The initial members of the group. */
  readonly bootstrapIds: readonly ReplicaId[];
  /** All replicas, including those that may join later, ordered by id. */
  readonly replicas: readonly SimReplica[];
  readonly holders: readonly SimLeaseHolder[] = [];
  readonly machines: readonly Machine[];
  /** How many bytes of the most recent log entries a replica keeps in memory. */
  readonly tailBytes: number;
  /** The maximum duration of a lease, or 0 if this simulation has no lease holders. */
  readonly leaseMs: number;
  /**
   * `chance` is the probability that a replica compacts its log after applying entries. `kept` is the number of applied
   * entries that remain in the log.
   */
  readonly compaction: { readonly chance: number; readonly kept: number };
  /** The maximum time that copying a snapshot to another replica takes. */
  readonly snapshotCopyMsMax: number;
  /** The time from which the replicas may send rosters, or `undefined` if they never do. */
  readonly rostersFromMs: number | undefined;
  /** The channels from each replica to each other one. */
  readonly #channels: readonly (readonly Channel[])[];
  #lastSessionNumber = 0;
  /** The probabilities that a crash cuts off the end of a replica's log, or destroys its whole disk. */
  losses: LossProfile = { cut: 0, loss: 0 };
  /**
   * Hooks for fault injection. `onEffect` is called for each effect that the Raft core outputs. `onInstalled` is called
   * after a snapshot is installed, before the Raft core learns of it. `onStep` is called after each step of the core.
   */
  onStep: (replica: SimReplica, input: Input) => void = () => {};
  onEffect: (replica: SimReplica, effect: Effect) => void = () => {};
  onInstalled: (replica: SimReplica) => void = () => {};

  constructor({ seed, trace, coverage, size, spare, broken }: LogClusterOptions) {
    const schedule = new Schedule(seed, trace);
    this.schedule = schedule;
    // Let messages be reordered freely, because the Raft implementation must not rely on TCP's ordering.
    this.network = new Network(schedule, { fastMs: 0.2, slowMs: 3, reorderChance: 1 });
    this.coverage = coverage;
    this.broken = broken;
    const initialSize = size ?? schedule.pick([1, 2, 2, 3, 3, 3, 3, 4, 5, 5, 5]);
    const ids = Array.from({ length: initialSize + spare }, (_, i) => replicaId(i + 1));
    this.bootstrapIds = ids.slice(0, initialSize);
    this.tailBytes = schedule.pick([600, 2_000, 8_000, 16 * 1024 * 1024]);
    this.leaseMs = schedule.pick([0, leaseTimes.leaseMs]);
    this.compaction = { chance: schedule.pick([0, 0, 0.02, 0.3]), kept: schedule.pick([0, 0, 5, 50]) };
    this.snapshotCopyMsMax = schedule.pick([10, 200, 1_000, 4_000]);
    this.rostersFromMs = schedule.pick([0, 0, 0, 0, 1_000, 3_000, undefined]);
    const syncMs = schedule.pick([0.25, 2.5, 10]);
    // Keep the differences between clock rates within what leases tolerate. Either all clocks deviate by up to 4.5 %,
    // or only the lease holders' clocks deviate, by up to 8 %.
    const all = schedule.chance(0.5);
    const rate = (spread: number) => 1 + spread * (2 * schedule.random() - 1);
    this.replicas = ids.map((id) => new SimReplica(id, this, all ? rate(0.045) : 1, syncMs));
    if (this.leaseMs > 0) {
      const slowed = broken === "slow clocks" ? 0.8 : 1;
      this.holders = Array.from(
        { length: schedule.between(1, 3) },
        (_, i) => new SimLeaseHolder(`holder ${i + 1}`, this, slowed * rate(all ? 0.045 : 0.08)),
      );
    }
    this.machines = [...this.replicas, ...this.holders].map(({ machine }) => machine);
    this.#channels = this.replicas.map((from) =>
      this.replicas.map((to) => openChannel(from.machine, to.machine)),
    );
    this.invariants = new Invariants(this.replicas, this.holders, bootstrapMembership(this.bootstrapIds));
  }

  /** The first replica that believes it leads, if any. Several may believe so at once. */
  get leader(): SimReplica | undefined {
    return this.replicas.find(({ leads }) => leads);
  }

  /** Returns a new, unique number for a lease session or for a run of a holder. */
  newSession(): number {
    return ++this.#lastSessionNumber;
  }

  send(message: Message): void {
    const to = this.replicas[message.to - 1];
    const channel = this.#channels[message.from - 1]?.[message.to - 1];
    if (to === undefined || channel === undefined) return;
    this.network.carryLossy(channel, () => to.handle({ kind: "message", message }, channel));
  }

  start(machine: Machine): void {
    if (machine.isRunning) return;
    this.holders.find((holder) => holder.machine === machine)?.start();
    const replica = this.replicas.find((one) => one.machine === machine);
    if (replica?.shouldRun === true) replica.start();
  }

  kill(machine: Machine): void {
    this.holders.find((holder) => holder.machine === machine)?.crash();
    const replica = this.replicas.find((one) => one.machine === machine);
    if (replica !== undefined) this.crash(replica);
  }

  crash(replica: SimReplica, losses = this.losses): void {
    const { schedule, replicas, coverage } = this;
    replica.crash(chooseCrashLosses(this, replica, losses));
    const recovering = replicas.filter(({ disk }) => disk.recovering).length;
    if (recovering > 0 && replicas.some(({ disk }) => disk.doubtful && !disk.recovering))
      coverage.reached("a doubtful and a recovering replica at once");
    if (recovering > 1) coverage.reached("several recovered at once");
    for (const other of replicas) {
      const isCut = this.network.isCut(replica.machine, other.machine);
      if (other === replica || isCut || !schedule.chance(0.6)) continue;
      schedule.after(0.2 + schedule.random() * schedule.pick([2, 100]), () => {
        other.handle({ kind: "peer-gone", peer: replica.id });
      });
    }
  }
}
