/**
 * Injects faults into the simulated Raft group: the common faults and the failovers of lab/sim/faults, data loss in
 * crashes, and faults timed for the moments where they do the most harm. Each run enables a random subset of the kinds
 * of fault, because a run with one or two kinds explores their effects more deeply than one with a little of everything
 * (swarm testing).
 */
import { commonFaults } from "../../lab/sim/faults/common-faults.ts";
import { createFailoverFaults, type FailoverFaults } from "../../lab/sim/faults/failover-faults.ts";
import { type Fault, Nemesis } from "../../lab/sim/faults/nemesis.ts";
import type { Machine } from "../../lab/sim/machines/machine.ts";
import type { Effect } from "../../src/replication/raft/effect.ts";
import { isHandingOver } from "../../src/replication/raft/leadership-transfer.ts";
import { raftTimes } from "../../src/replication/raft/raft-times.ts";
import type { LogCluster } from "./cluster.ts";
import type { LossProfile } from "./crash-losses.ts";
import type { SimReplica } from "./replica.ts";

/** The share of runs with lease holders whose only faults are failovers. */
const failoverShare = 0.3;

export class LogFaults {
  readonly nemesis: Nemesis;
  readonly failovers: FailoverFaults;
  readonly #cluster: LogCluster;
  /** Whether this run injects faults only into lease holders, and none into the replicas or the links between them. */
  readonly targetsOnlyHolders: boolean;
  /** The probability of injecting a fault right after a critical event, such as an election or a log truncation. */
  readonly #timedFaultChance: number;
  readonly #lossProfile: LossProfile;
  #hasDisturbedTransfer = false;
  /** The machines whose replica was told to stop, each with the generation of that process. */
  readonly #stopping = new Map<Machine, number>();

  constructor(cluster: LogCluster) {
    const { schedule, holders } = cluster;
    this.#cluster = cluster;
    this.failovers = createFailoverFaults(cluster, {
      holders: holders.map(({ machine }) => machine),
      resetConnections: (at, peer) => this.#resetConnections(at, peer),
      stopGracefully: this.#stopGracefully,
    });
    const failovers = [...Object.values(this.failovers.kinds), this.#stopGracefully];
    const kinds: readonly Fault[] = [
      ...Object.values(commonFaults),
      this.failovers.kinds["reset leader's connections"],
      this.failovers.kinds["depose successors"],
      this.#stopGracefully,
      this.#isolateLeaderAndLoseStore,
      this.#disconnectHolder,
    ];
    const share = schedule.pick([0.25, 0.5, 1]);
    const hasOnlyFailovers = schedule.chance(failoverShare) && holders.length > 0;
    const drawn = hasOnlyFailovers ? failovers : kinds.filter(() => schedule.chance(share));
    this.targetsOnlyHolders = schedule.chance(0.1) && holders.length > 0;
    this.#timedFaultChance = this.targetsOnlyHolders || hasOnlyFailovers ? 0 : schedule.pick([0, 0.05, 0.3]);
    this.#lossProfile = { cut: schedule.pick([0, 0.3, 0.9]), loss: schedule.pick([0, 0.1, 0.4]) };
    // Failovers leave the group time to settle, because it waits for unknown holders after most other disturbances.
    const everyMs = schedule.pick(hasOnlyFailovers ? [300, 600] : [60, 200, 500, 1_500]);
    const profile = { everyMs, duration: 0.3, all: 0.3 };
    this.nemesis = new Nemesis(
      cluster,
      this.targetsOnlyHolders
        ? {
            ...profile,
            faults: [commonFaults.kill, commonFaults.pause, this.#disconnectHolder],
            target: () => schedule.pick(holders).machine,
          }
        : { ...profile, faults: drawn.length > 0 ? drawn : kinds },
    );
  }

  start(): void {
    const cluster = this.#cluster;
    cluster.losses = this.#lossProfile;
    cluster.onEffect = (replica, effect) => this.#onEffect(replica, effect);
    cluster.onInstalled = ({ machine }) => {
      if (!this.nemesis.isOver && cluster.schedule.chance(2 * this.#timedFaultChance))
        this.nemesis.kill(machine);
    };
    this.nemesis.start();
  }

  /** Ends all faults. A replica that is still stopping ends now, so that it cannot disturb the recovery later. */
  end(): void {
    for (const [machine, generation] of this.#stopping)
      if (machine.generation === generation) this.#cluster.kill(machine);
    this.nemesis.end();
  }

  /** A replica takes a closed connection as a hint that its peer is gone. */
  #resetConnections(at: Machine, peer: Machine): void {
    const { replicas, holders, schedule } = this.#cluster;
    holders.find(({ machine }) => machine === at)?.disconnect(peer);
    const [replica, gone] = [at, peer].map((one) => replicas.find(({ machine }) => machine === one));
    if (replica === undefined || gone === undefined) return;
    schedule.after(schedule.random() * 5, () => replica.handle({ kind: "peer-gone", peer: gone.id }));
  }

  /** A fault that tells a replica to stop, and ends its process once it has handed over, or has run out of time. */
  readonly #stopGracefully: Fault = (nemesis, target) => {
    const { replicas, leader, schedule } = this.#cluster;
    const replica = replicas.find(({ machine }) => machine === target) ?? leader;
    if (replica === undefined || !replica.machine.isRunning) return;
    const { machine } = replica;
    const { generation } = machine;
    const deadline = schedule.now + raftTimes.handOverMs;
    this.#stopping.set(machine, generation);
    replica.handle({ kind: "stopping" });
    const endIfDone = (): void => {
      if (machine.generation !== generation) return;
      if (schedule.now < deadline && isHandingOver(replica.running)) nemesis.later(5, endIfDone);
      else nemesis.kill(machine);
    };
    nemesis.later(0, endIfDone);
  };

  /**
   * A fault that isolates the leader, so that it appends entries that nobody else has, and then destroys its state
   * store. Because that replica has the newest log, it may be elected again while its state machine is incomplete.
   */
  readonly #isolateLeaderAndLoseStore: Fault = (nemesis) => {
    const { leader } = this.#cluster;
    if (leader === undefined) return;
    commonFaults.isolate(nemesis, leader.machine);
    nemesis.later(50, () => {
      if (!leader.machine.isRunning) return;
      this.#cluster.crash(leader, { ...this.#lossProfile, loss: 1, only: "store" });
      nemesis.restartAfter(leader.machine, nemesis.drawDurationMs(10, 300, 3_000));
    });
  };

  /** A fault that resets the connections of a random lease holder. */
  readonly #disconnectHolder: Fault = () => {
    const { schedule, holders } = this.#cluster;
    if (holders.length > 0) schedule.pick(holders).disconnect();
  };

  #onEffect(replica: SimReplica, effect: Effect): void {
    if (effect.kind === "leases-recalled") this.#pauseHolder();
    if (this.nemesis.isOver) return this.#disturbTransfer(replica, effect);
    if (this.#timedFaultChance === 0) return;
    const { schedule } = this.#cluster;
    if (effect.kind === "send") return this.#pauseAfterSending(replica, effect);
    if (effect.kind === "lease-granted") return this.#pauseBeforeGrant(replica);
    const isCritical =
      effect.kind === "leadership" ||
      effect.kind === "truncated" ||
      effect.kind === "reset" ||
      effect.kind === "recovered" ||
      effect.kind === "leases-recalled" ||
      (effect.kind === "event" && effect.event.kind !== "quorum-lost") ||
      (effect.kind === "persist" && effect.hardState !== undefined);
    if (!isCritical || !schedule.chance(this.#timedFaultChance)) return;
    this.nemesis.later(schedule.random() * 4, () => {
      const fault = schedule.chance(0.4) ? commonFaults.kill : schedule.pick(this.nemesis.profile.faults);
      this.nemesis.inject(fault, replica.machine);
    });
  }

  /**
   * Sometimes pauses a leader between sending an append and receiving the replies. When it resumes, those replies are
   * too old to prove that it still leads.
   */
  #pauseAfterSending({ machine }: SimReplica, { message }: Effect & { readonly kind: "send" }): void {
    const { schedule } = this.#cluster;
    if (message.kind !== "append" || !schedule.chance(this.#timedFaultChance * 0.05)) return;
    this.nemesis.later(0, () => this.nemesis.pause(machine, 300 + schedule.random() * 1_200));
  }

  /**
   * Sometimes pauses a leader after it has granted a lease but before it has sent the grant, so that the lease arrives
   * nearly or fully expired.
   */
  #pauseBeforeGrant({ machine }: SimReplica): void {
    const { schedule, coverage } = this.#cluster;
    if (!schedule.chance(this.#timedFaultChance * 0.02)) return;
    coverage.reached("a leader was paused between granting and sending a lease");
    this.nemesis.pause(machine, schedule.pick([50, 300, 1_000]) * schedule.random());
  }

  /** Sometimes pauses a lease holder just before its lease is recalled, so that it gives the lease up late. */
  #pauseHolder(): void {
    const { schedule, holders } = this.#cluster;
    if (schedule.chance(0.3)) this.nemesis.pause(schedule.pick(holders).machine, 400 * schedule.random());
  }

  /**
   * Disturbs one leadership transfer after the other faults have ended, because transfers are rare before then. It
   * drops the leader's TimeoutNow message, or delays it until the leader has given up the transfer.
   */
  #disturbTransfer(replica: SimReplica, effect: Effect): void {
    if (effect.kind !== "event" || effect.event.kind !== "transfer-started" || this.#hasDisturbedTransfer)
      return;
    const { to } = effect.event;
    // Disturb only the last leadership transfer, which goes to the voter with the highest id. The test's deadline
    // leaves enough time to repeat that transfer.
    if (to !== replica.running.log.members?.findLast(({ role }) => role === "voter")?.id) return;
    this.#hasDisturbedTransfer = true;
    const { schedule, network, replicas } = this.#cluster;
    const target = replicas[to - 1]?.machine;
    if (target === undefined || !schedule.chance(0.3)) return;
    const ms = 2 * raftTimes.electionTimeoutMinMs + 100;
    if (schedule.chance(0.5)) network.slowDownMachine(target, ms + 300);
    else network.cut(replica.machine, target);
    schedule.after(ms, () => network.heal());
  }
}
