/**
 * A simulated replica. It consists of the Raft state machine, a disk for the log, a store for the applied state, and
 * the code that carries out the state machine's requests, such as sending and writing. A crash loses everything except
 * the disk and the store. While a replica is paused, its events are queued.
 */

import type { SimulatedReplica } from "../../lab/sim/faults/nemesis.ts";
import { Machine } from "../../lab/sim/machines/machine.ts";
import { assert, present } from "../../src/lib/assert.ts";
import { type LogIndex, logIndex, type ReplicaId } from "../../src/lib/units.ts";
import { describeEffect, describeInput } from "../../src/replication/raft/describe.test-support.ts";
import type { Effect, Input } from "../../src/replication/raft/effect.ts";
import { bootstrapMembership } from "../../src/replication/raft/membership.ts";
import { createRaft, type Raft } from "../../src/replication/raft/raft.ts";
import { step } from "../../src/replication/raft/step.ts";
import type { LogCluster } from "./cluster.ts";
import { type CrashRules, LogDisk } from "./disk.ts";
import { LeaseServer } from "./lease-server.ts";
import { LeaseSession } from "./lease-session.ts";
import { CoverageObserver } from "./observer.ts";
import { alignLogWithSnapshot, buildLogView, loseData } from "./restart.ts";
import { breakRule } from "./rule-breaker.ts";
import { applyAndCompact, SimStore, SnapshotCopier } from "./store.ts";

export class SimReplica implements SimulatedReplica {
  readonly id: ReplicaId;
  readonly machine: Machine;
  readonly disk: LogDisk;
  readonly store = new SimStore();
  readonly #cluster: LogCluster;
  readonly #observer: CoverageObserver;
  /**
   * Whether this replica's process should be running. A replica that is not an initial member starts only when the
   * simulated operator adds it.
   */
  shouldRun: boolean;
  incarnation = 0;
  #raft: Raft | undefined;
  leaseServer = new LeaseServer(this);
  /** The sessions that cache clients have opened with this replica to obtain leases, since the replica last started. */
  readonly sessions = new Set<LeaseSession>();
  #snapshotCopier: SnapshotCopier;
  /** Pending reads by id, each with the minimum log index that its result must reflect. */
  readonly #minIndexByPendingRead = new Map<number, number>();

  constructor(id: ReplicaId, cluster: LogCluster, rate: number, syncMs: number) {
    const { schedule, coverage, broken } = cluster;
    this.id = id;
    this.machine = new Machine(schedule, `replica ${id}`, rate);
    this.#cluster = cluster;
    this.shouldRun = cluster.bootstrapIds.includes(id);
    const members = this.shouldRun ? bootstrapMembership(cluster.bootstrapIds) : undefined;
    this.disk = new LogDisk(this.machine, coverage, members, (ticket) => {
      this.#clearBehindMark();
      this.step({ kind: "persisted", ticket });
    });
    this.disk.times.latency.syncMs = syncMs;
    this.disk.forgetsMembers = broken === "forgets members";
    this.#observer = new CoverageObserver(coverage);
    this.#snapshotCopier = new SnapshotCopier(cluster, this);
  }

  get running(): Raft {
    return present(this.#raft, `replica ${this.id} runs`);
  }

  get isReading(): boolean {
    return this.#minIndexByPendingRead.size > 0;
  }

  get leads(): boolean {
    return this.#raft?.role === "leader";
  }

  start(): void {
    const { schedule, replicas, broken, leaseMs, invariants } = this.#cluster;
    const { disk, store, machine, id } = this;
    alignLogWithSnapshot(disk, store, this.#cluster);
    if (broken === "starts as if new") disk.recovering = false;
    const stateMachineReady = !store.copying && store.index >= disk.base.index;
    const restored = {
      hardState: disk.hardState,
      log: buildLogView(disk, this.#cluster),
      commit: logIndex(store.index),
      doubtful: disk.doubtful,
      recovering: disk.recovering,
      stateMachineReady,
    };
    const incarnation = ++this.incarnation;
    const knownReplicas = replicas.map((replica) => replica.id);
    const config = { id, knownReplicas, incarnation, random: schedule.random, leaseMs };
    machine.startProcess();
    this.#raft = createRaft(config, restored, machine.clock);
    this.leaseServer = new LeaseServer(this);
    this.#snapshotCopier = new SnapshotCopier(this.#cluster, this);
    schedule.trace(() => {
      const marks = [
        disk.doubtful ? ", doubtful" : "",
        disk.recovering ? ", recovering" : "",
        stateMachineReady ? "" : ", no state",
      ].join("");
      return `${id} starts as incarnation ${incarnation}, log ${disk.base.index}..${disk.lastIndex}${marks}`;
    });
    invariants.checkRestart(this.#raft);
    this.#observer.onReplicaStarted(disk, store);
    if (!stateMachineReady) this.#snapshotCopier.requestSnapshot(disk.base.index);
    this.#scheduleTick();
    this.#scheduleRosters();
  }

  /** A real replica sends rosters once it has applied the entry that adopts them. Each does so at its own time. */
  #scheduleRosters(): void {
    const { schedule, rostersFromMs } = this.#cluster;
    if (rostersFromMs === undefined) return;
    const lagMs = schedule.random() * schedule.pick([0, 0, 0, 50, 1_000]);
    this.later(Math.max(0, rostersFromMs - schedule.now) + lagMs, () => this.step({ kind: "send-rosters" }));
  }

  /** A real front-end is connected to every replica. Here a new leader opens a connection to each holder. */
  #requestSurrenders(): void {
    const cluster = this.#cluster;
    for (const holder of cluster.holders) {
      const session = new LeaseSession(cluster.newSession(), cluster, holder, this);
      this.sessions.add(session);
      this.leaseServer.requestSurrender(session);
    }
  }

  crash(rules: CrashRules): void {
    const { schedule, coverage } = this.#cluster;
    const { disk } = this;
    this.#raft = undefined;
    this.machine.endProcess();
    this.#minIndexByPendingRead.clear();
    for (const session of this.sessions) session.close();
    this.sessions.clear();
    disk.crash(rules);
    if (disk.truncatedEntries.length > 0) coverage.reached("acknowledged entries lost with a cut tail");
    loseData(disk, this.store, rules.loses, coverage);
    schedule.trace(
      () =>
        `${this.id} crashes, loses ${rules.loses}, disk keeps ${disk.lastIndex}, lost ${disk.truncatedEntries.length}`,
    );
  }

  /**
   * Asks the Raft core for a read index. The test checks that this index includes every entry that any replica has
   * applied so far.
   */
  read(id: number): void {
    if (this.#raft === undefined) return;
    this.#minIndexByPendingRead.set(id, this.#cluster.invariants.deliveredMax);
    this.handle({ kind: "read", id });
  }

  /**
   * Queues an input for the Raft core. Inputs with the same `source` channel stay in order; by default each input has
   * its own.
   */
  handle(input: Input, source: object = input): void {
    this.machine.deliver(() => this.step(input), source);
  }

  /** Passes an input to the Raft core immediately, checks the invariants, and carries out the resulting effects. */
  step(input: Input): void {
    const { schedule, invariants, broken } = this.#cluster;
    const raft = this.running;
    if (input.kind !== "tick") schedule.trace(() => `${this.id} <- ${describeInput(input)}`);
    this.#observer.before(raft, input);
    const before = invariants.captureBeforeStep(raft);
    const { lastIndex } = raft.log;
    const effects = step(raft, this.machine.clock, input);
    schedule.addToHash(raft.term * 64 + raft.log.lastIndex * 8 + raft.commit + effects.length);
    invariants.checkAfterStep(this, before, input, effects);
    this.#observer.after(raft, input, effects);
    this.#cluster.onStep(this, input);
    for (const effect of effects) this.#performEffect(effect);
    if (this.leads && !before.wasLeader) this.#requestSurrenders();
    if (input.kind === "propose" && raft.log.lastIndex > lastIndex)
      this.leaseServer.onEntryAppended(raft.log.lastIndex);
    if (input.kind === "restored") this.#clearBehindMark();
    if (broken !== undefined) breakRule(raft, this.#cluster);
  }

  #performEffect(effect: Effect): void {
    const { schedule, invariants } = this.#cluster;
    if (effect.kind !== "send")
      schedule.trace(() => `    ${this.id} ${describeEffect(effect, this.running)}`);
    switch (effect.kind) {
      case "send":
        invariants.checkSentMessage(this, effect.message);
        this.#observer.onMessageSent(this.running, effect.message, invariants.removedIds);
        this.#cluster.send(effect.message);
        break;
      case "persist":
      case "reset":
        this.disk.write(effect);
        break;
      case "deliver":
        this.#applyEntries(effect.through);
        break;
      case "fetch":
        this.#fetchEntries(effect.peer, effect.from);
        break;
      case "read-ready":
        for (const id of effect.ids) this.#checkReadIndex(id, effect.index);
        break;
      case "read-refused":
        for (const id of effect.ids) assert(this.#minIndexByPendingRead.delete(id), "a read is refused once");
        break;
      case "doubt-cleared":
        invariants.checkDoubtCleared(this);
        this.disk.clearDoubtfulMark();
        break;
      case "stale-incarnation":
        assert(false, "incarnations never go back in this simulation");
        break;
      case "recovered":
        this.#finishRecovery();
        break;
      case "behind":
        this.#snapshotCopier.requestSnapshot(effect.through);
        break;
      case "lease-granted":
        this.leaseServer.onLeaseGranted(effect.remainingMs);
        break;
      case "leases-recalled":
        this.leaseServer.recallAllLeases();
        break;
      case "leadership":
        if (!this.leads) this.leaseServer.resetForNewTerm();
        break;
      case "lease-refused":
      case "membership":
      case "truncated":
      case "event":
        break;
    }
    this.#cluster.onEffect(this, effect);
  }

  /** Schedules `run` after `ms`. It is cancelled if the replica crashes first. */
  later(ms: number, run: () => void): void {
    this.#cluster.schedule.runOn(this.machine, ms, "timer", run);
  }

  /**
   * Simulates the disk write that ends a replica's recovery: after a random delay, it clears the disk's "recovering"
   * flag and tells the Raft core.
   */
  #finishRecovery(): void {
    const { schedule, invariants } = this.#cluster;
    this.later(schedule.random() * schedule.pick([2, 100]), () => {
      invariants.checkRecovered(this);
      this.disk.clearRecoveringMark();
      this.step({ kind: "recovered" });
    });
  }

  #applyEntries(through: LogIndex): void {
    if (this.store.copying || this.#snapshotCopier.isActive) return;
    const base = applyAndCompact(this.#cluster, this, through);
    if (base !== undefined) this.later(0, () => this.step({ kind: "compacted", base }));
  }

  /**
   * Clears the `disk.behind` flag once the replica no longer needs a snapshot: the snapshot is installed, and the log
   * continues from it.
   */
  #clearBehindMark(): void {
    const { disk, store } = this;
    if (!disk.behind || store.copying || this.#snapshotCopier.isActive) return;
    const joined = store.index < disk.base.index || disk.termAt(store.index) === store.lastApplied.term;
    if (joined) disk.behind = false;
  }

  #checkReadIndex(id: number, index: LogIndex): void {
    const floor = present(this.#minIndexByPendingRead.get(id), "a read is answered once");
    this.#minIndexByPendingRead.delete(id);
    assert(index >= floor, () => `a read at ${index} misses ${floor}, which was delivered before`);
  }

  #fetchEntries(peer: ReplicaId, from: LogIndex): void {
    const { schedule } = this.#cluster;
    this.later(0.5 + schedule.random() * 10, () => {
      // If the requested entries have been compacted meanwhile, return none.
      const at = from - 1 - this.disk.base.index;
      const entries = at < 0 ? [] : this.disk.entries.slice(at, at + schedule.between(1, 64));
      this.step({ kind: "fetched", peer, from, entries });
    });
  }

  #scheduleTick(): void {
    this.later(5 + this.#cluster.schedule.random() * 15, () => {
      this.step({ kind: "tick" });
      this.#scheduleTick();
    });
  }
}
