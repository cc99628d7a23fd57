/**
 * One simulated run of the market. The whole system runs under faults drawn from a seed, while clients order and read.
 * Then the faults end, and the system must recover within a time limit. Finally, checkers that share no production code
 * verify the recorded history of operations.
 */

import { features } from "../../../src/app/features.ts";
import { latestRules, rulesOf } from "../../../src/app/schema.ts";
import { assert } from "../../../src/lib/assert.ts";
import { OperatingFailure } from "../../../src/lib/failure.ts";
import { seededRandom } from "../../../src/lib/random.ts";
import { IncarnationOutdated } from "../../../src/replication/wal/incarnation.ts";
import type { Digest } from "../../../src/storage/store/port.ts";
import { type HistoryHeader, type InitialItem, type Operation, placesOrder } from "../../check/history.ts";
import { loadFeatureParts } from "../../feature-parts.ts";
import { repeatedlyHangMinorityOfDisks } from "../faults/common-faults.ts";
import { EngineFailoverFaults } from "../faults/engine-failover-faults.ts";
import { FailoverFaults, type FailoverHost } from "../faults/failover-faults.ts";
import { Nemesis } from "../faults/nemesis.ts";
import type { Schedule } from "../machines/schedule.ts";
import { currentMachine } from "../modules/clock.ts";
import { watchWrites } from "../modules/engine.ts";
import { resetConnections } from "../modules/net.ts";
import { raftWatchers } from "../modules/raft-step.ts";
import type { Coverage } from "../world/coverage.ts";
import { EngineObserver } from "../world/engine-observer.ts";
import { FailoverObserver } from "../world/failover-observer.ts";
import { judgeByPosition, judgeBySearch } from "../world/judge.ts";
import { describeProcesses, type SimProcess } from "../world/process.ts";
import type { SimulatedRun, SimulatedRunOptions, World } from "../world/world.ts";
import { Clients } from "./clients.ts";
import { SimCluster } from "./cluster.ts";
import { DisposableHosts, hasArchive, keptLogBytesWithArchive } from "./disposable-hosts.ts";
import { readDuringFailover } from "./failover-reads.ts";
import { drawFaultProfile, type MarketFaultProfile } from "./fault-profiles.ts";
import { loseEngineData } from "./forgetful-engine.ts";
import { MarketFaults } from "./market-faults.ts";
import { MembershipChanger } from "./membership-changer.ts";
import { hasOldMarket, openOldMarket } from "./old-market.ts";
import { singleItemOrder } from "./order-requests.ts";
import { hasStaleCacheScenario, runStaleCacheScenario } from "./overtaken-orders.ts";
import { readItem, readOrder, searchItems } from "./reads.ts";
import { replicaRows } from "./replica-rows.ts";
import { hasRollingUpgrade, oldRules, RollingUpgrade } from "./rolling-upgrade.ts";
import { Shoppers } from "./shoppers.ts";
import type { Participant, Simulation } from "./simulated-feature.ts";

/**
 * Each feature's simulation hooks. They are loaded in the order of the feature list, because their order determines the
 * sequence of random draws.
 */
const simulations = await loadFeatureParts<Simulation>(
  "simulation.ts",
  features.map(({ name }) => name),
);

/**
 * Copies of the default settings of the rules versions that runs use. A simulated run may change the original objects,
 * which all simulated processes share, so each run first resets them from these copies.
 */
const defaultRuleValues = [oldRules, latestRules].map((version) => ({ ...rulesOf(version) }));

/** Time limit for recovery after the last fault: covers leases, elections, state copies and their retries. */
const recoveryTimeoutMs = 90_000;
const digestRetryMs = 100;
/** Share of histories in which replicas are added and removed. */
const membershipChangeShare = 0.3;
/**
 * The share of runs whose only fault is hanging disks. This choice uses a separate random generator, so that it does
 * not alter the other runs.
 */
const hungDisksShare = 0.06;
const hungDisksSalt = 0x68_756e67;
/**
 * Among the runs with an external log engine, the share that end with the engine losing data. This choice uses a
 * separate random generator.
 */
const engineLossShare = 0.5;
const engineLossSalt = 0x6c_6f7373;
/**
 * The time within which an order must be answered while only a minority of the disks hang. It covers the worst case:
 * 1. The leader's disk hangs. If the other disks also hung recently, the leader waits three seconds before it transfers
 *    leadership.
 * 2. The chosen replica's disk hangs too, so the leader tries again after another second.
 * 3. The new leader waits for the cache leases to expire.
 * 4. The client, whose attempt has timed out, pauses before it retries.
 */
const orderAnswerTimeoutMs = 8_000;
const orderEveryMs = 250;
/** By this time the market has certainly started. */
const startupAllowanceMs = 3_000;
/**
 * If a run includes the scenario in overtaken-orders.ts, it injects no other faults during this initial share of the
 * fault phase.
 */
const faultFreeStartShare = 0.3;
/**
 * Only one history in this many also goes through the linearizability search, because that check doubles the cost of a
 * run.
 */
const linearizabilitySearchEvery = 5;

export class SimulatedMarketRun implements SimulatedRun {
  readonly clients: Clients;
  readonly #options: SimulatedRunOptions;
  readonly #world: World;
  readonly #schedule: Schedule;
  readonly #cluster: SimCluster;
  readonly #coverage: Coverage;
  readonly #faults: MarketFaults;
  readonly #profile: MarketFaultProfile;
  readonly #nemesis: Nemesis;
  readonly #membershipChanger: MembershipChanger;
  readonly #participants: readonly Participant[];
  readonly #shoppers: Shoppers;
  readonly #disposableHosts: DisposableHosts | undefined;
  readonly #upgrade: RollingUpgrade | undefined;

  constructor(world: World, coverage: Coverage, options: SimulatedRunOptions) {
    this.#options = options;
    this.#world = world;
    this.#schedule = world.schedule;
    this.#coverage = coverage;
    const { seed, faults } = options;
    const otherItems = simulations.flatMap((simulation) => simulation.items?.(seed) ?? []);
    const locations = simulations.flatMap((simulation) => simulation.locations?.(seed) ?? []);
    const frontendSettings = Object.assign({}, ...simulations.map((each) => each.frontendSettings?.(seed)));
    for (const defaults of defaultRuleValues)
      Object.assign(rulesOf(defaults.version), defaults, ...simulations.map((each) => each.rules?.(seed)));
    const hasEngine = options.hasEngine === true;
    const archive =
      hasEngine && hasArchive(seed) ? { keptLogBytes: keptLogBytesWithArchive(seed) } : undefined;
    const kind = { hasEngine, archive, otherItems, locations, frontendSettings };
    this.#cluster = new SimCluster(world.network, coverage, kind, {
      broken: (error) => this.#schedule.fail(error),
      rowProblem: (rows) => this.#participants.map((each) => each.problem?.(rows)).find(Boolean),
      died: (process, error) => this.#onProcessDied(process, error),
      emitted: ({ machine }, event) => {
        if (event.kind === "state-changed" && event.state === "leader") this.#upgrade?.onElected();
        this.#nemesis.maybeInjectSoon(this.#profile.onEvent, () => machine);
      },
    });
    const isUpgraded = faults && !hasEngine && hasRollingUpgrade(seed);
    this.#upgrade = isUpgraded ? new RollingUpgrade(this.#cluster) : undefined;
    this.#membershipChanger = new MembershipChanger(this.#cluster, () => this.#faults.allHealthy);
    this.#faults = new MarketFaults(this.#cluster, () => this.#membershipChanger.isChanging);
    this.#profile = drawFaultProfile(seed, this.#cluster, this.#faults, this.#createFailoverFaults());
    this.#nemesis = new Nemesis(this.#cluster, this.#profile);
    this.#disposableHosts = archive && new DisposableHosts(this.#cluster, this.#nemesis, seed, faults);
    this.clients = new Clients(this.#cluster, {
      answered: (operation) => this.#onAnswer(operation),
      sent: (port, orders) => this.#faults.onSent(world.network.machineAt(port), orders),
    });
    const scene = { seed, faults, cluster: this.#cluster, clients: this.clients, nemesis: this.#nemesis };
    this.#participants = simulations.map((simulation) =>
      simulation.join({ ...scene, reached: coverage.declare(simulation.situations) }),
    );
    this.#shoppers = new Shoppers(
      this.clients,
      this.#participants.flatMap(({ actions = [] }) => actions),
    );
  }

  #createFailoverFaults(): FailoverFaults | EngineFailoverFaults {
    const { frontends, frontendPorts, network, hasEngine } = this.#cluster;
    const host: FailoverHost = {
      holders: frontends.map(({ machine }) => machine),
      resetConnections,
      stopGracefully: this.#faults.kinds["stop gracefully"],
      deposed: (connected) => {
        const port = frontendPorts.find((each) => connected.includes(network.machineAt(each)));
        if (port !== undefined) void readDuringFailover(this.clients, this.#shoppers, port, hasEngine);
      },
    };
    return hasEngine
      ? this.#watchEngine(new EngineFailoverFaults(this.#cluster, host))
      : this.#watchRaft(new FailoverFaults(this.#cluster, host));
  }

  #watchEngine(faults: EngineFailoverFaults): EngineFailoverFaults {
    const observer = new EngineObserver(this.#schedule, this.#coverage, this.#cluster.frontends);
    watchWrites((write) => {
      observer.onWrite(write);
      faults.onWrite(write);
    });
    return faults;
  }

  #watchRaft(faults: FailoverFaults): FailoverFaults {
    const observer = new FailoverObserver(this.#schedule, this.#coverage);
    raftWatchers.add((raft, input) => {
      observer.onStep(raft, input);
      faults.onStep(currentMachine(), raft, input);
    });
    return faults;
  }

  #onAnswer(operation: Operation): void {
    this.#faults.onAnswer();
    this.#nemesis.maybeInjectSoon(this.#profile.onAnswer);
    for (const participant of this.#participants) participant.answered?.(operation);
    const { number } = operation;
    if (!placesOrder(operation) || number === undefined) return;
    for (const participant of this.#participants.toReversed())
      if (participant.takeOrder?.({ ...operation, number }) === true) return;
  }

  async live(): Promise<void> {
    const schedule = this.#schedule;
    const { seed, ms, faults } = this.#options;
    if (this.#upgrade !== undefined && hasOldMarket(seed))
      await openOldMarket(this.#cluster, (what, condition) => this.#waitUntil(what, condition));
    else await this.#cluster.begin();
    this.#shoppers.start(Math.max(...this.#participants.map(({ slowsShoppers = 1 }) => slowsShoppers)));
    for (const participant of this.#participants) participant.start?.();
    if (faults && hasStaleCacheScenario(seed)) {
      runStaleCacheScenario(this.#cluster, this.clients, this.#shoppers, () => schedule.now >= ms);
      // Delay the other faults. Most of them end the front-ends' cache leases, and this scenario needs a front-end that
      // holds a lease.
      await schedule.run(schedule.now + ms * faultFreeStartShare);
    }
    if (faults) {
      await schedule.run(schedule.now + 2_000 * schedule.random());
      const isDrawn = seededRandom(seed ^ hungDisksSalt)() < hungDisksShare;
      // Skip this scenario if log entries are small. The market is then slower than its clients, so orders would miss
      // the deadline even without a fault.
      if (isDrawn && !this.#cluster.hasSmallEntries) {
        const isOver = (): boolean => schedule.now >= ms;
        repeatedlyHangMinorityOfDisks(this.#cluster, isOver);
        schedule.after(startupAllowanceMs, () => this.#keepOrderingWithDeadline(isOver));
      } else {
        this.#nemesis.start();
        this.#upgrade?.start(this.#nemesis, this.#faults.kinds["stop gracefully"]);
        this.#disposableHosts?.startFaults(ms - schedule.now);
        // Membership changes apply only to the built-in Raft. With an external log engine, the replicas do not vote.
        if (schedule.chance(membershipChangeShare) && this.#options.hasEngine !== true)
          this.#membershipChanger.start();
      }
    }
    // Run until the planned end of the fault phase, `ms`. That time may already have passed if the startup was slow.
    await schedule.run(Math.max(ms, schedule.now));
    schedule.trace(() => "== end of the fault phase");
    this.#nemesis.end();
    this.#membershipChanger.stop();
    this.#disposableHosts?.endFaults();
    await this.#awaitRecovery();
    this.#disposableHosts?.stopSupervising();
    this.#checkHistory();
    if (faults && this.#cluster.hasEngine && seededRandom(seed ^ engineLossSalt)() < engineLossShare) {
      await loseEngineData({
        cluster: this.#cluster,
        clients: this.clients,
        until: (what, condition) => this.#waitUntil(what, condition),
        agree: () => this.#replicasAgree(),
      });
    }
  }

  /** Keeps placing orders until `isOver()`, and fails the run if one is not answered within `orderAnswerTimeoutMs`. */
  #keepOrderingWithDeadline(isOver: () => boolean): void {
    const schedule = this.#schedule;
    schedule.after(orderEveryMs, () => {
      if (isOver()) return;
      const placed = this.#placeOrder(schedule.pick(this.#cluster.frontendPorts));
      schedule.after(orderAnswerTimeoutMs, () => {
        if (!placed.isAnswered && !isOver())
          schedule.fail(
            new Error(
              `an order got no answer within ${orderAnswerTimeoutMs} ms, although a majority of the replicas have working disks`,
            ),
          );
      });
      this.#keepOrderingWithDeadline(isOver);
    });
  }

  #placeOrder(port: number): { readonly isAnswered: boolean } {
    const placed = { isAnswered: false };
    const { name } = this.#schedule.pick(this.#cluster.definition.items);
    void this.#shoppers.placeOrder(port, singleItemOrder(name, "sell", 1)).then((answer) => {
      placed.isAnswered = answer !== undefined;
    });
    return placed;
  }

  /**
   * Handles a process that ended with an error. That is allowed only after an injected disk fault, or if the replica's
   * incarnation number was outdated; the process is then restarted. Any other error fails the run.
   */
  #onProcessDied({ machine, name }: SimProcess, error: unknown): void {
    const replica = this.#cluster.replicaAt(machine);
    // A disk error is an `OperatingFailure` from the log, or a system error with a `code`. It is tolerated only if a
    // disk fault was injected.
    const isOfDisk = error instanceof OperatingFailure || (error instanceof Error && "code" in error);
    if (error instanceof IncarnationOutdated)
      this.#coverage.reached("a replica had lost count of its incarnations");
    else if (replica?.diskFailed === true && isOfDisk) {
      this.#coverage.reached("a process ended because of its disk");
      replica.diskFailed = false;
    } else {
      this.#schedule.fail(error instanceof Error ? error : new Error(`${name} ended: ${String(error)}`));
      return;
    }
    this.#nemesis.restartAfter(machine, this.#schedule.random() * 500);
  }

  async #awaitRecovery(): Promise<void> {
    const { frontendPorts } = this.#cluster;
    // With small log entries, the market may commit commands more slowly than the clients send and retry them. The
    // backlog then clears only once the clients stop.
    if (this.#cluster.hasSmallEntries) await this.#stopClients();
    // Orders must work again at every front-end.
    const placed = frontendPorts.map((port) => this.#placeOrder(port));
    await this.#waitUntil("the membership change completes", () => !this.#membershipChanger.isChanging);
    const isAnswered = () => placed.every((order) => order.isAnswered);
    await this.#waitUntil("orders are answered at every front-end", isAnswered);
    await this.#stopClients();
    const unfinished = (): string =>
      this.#participants.flatMap((each) => each.unfinished?.() ?? []).join("\n");
    await this.#world.runUntil(
      "all clients finish",
      recoveryTimeoutMs,
      () => unfinished() === "",
      unfinished,
    );
    await this.#waitUntil("an upgraded market adopts the new rules", () => this.#upgrade?.isSettled ?? true);
    await this.#waitUntil("all replicas reach the same state", () => this.#replicasAgree());
    await this.#verifyStoredStates();
    await this.#readEverything();
  }

  #stopClients(): Promise<void> {
    this.clients.isStopped = true;
    return this.#waitUntil("no order is in flight", () => this.clients.isIdle);
  }

  #waitUntil(what: string, condition: () => boolean): Promise<void> {
    const status = () => describeProcesses(this.#cluster.processes);
    return this.#world.runUntil(what, recoveryTimeoutMs, condition, status);
  }

  /**
   * Whether all replicas report the same position, state hash and leader, and every catalog has reached that position.
   */
  #replicasAgree(): boolean {
    const { replicas, catalogs } = this.#cluster;
    const states = replicas.map(({ process }) => process.running?.status());
    const [first] = states;
    if (first === undefined) return false;
    const isSame = states.every(
      (one) =>
        one !== undefined &&
        one.state !== "recovering" &&
        one.position === first.position &&
        one.stateHash === first.stateHash &&
        one.leader === first.leader,
    );
    const hasAll = ({ running }: SimProcess) => (running?.status().position ?? -1) >= (first.position ?? 0);
    return isSame && catalogs.every(hasAll);
  }

  /**
   * Makes each replica recompute its state hash and sums from its stored rows, and asserts that they match. Also runs
   * the features' final invariants.
   */
  async #verifyStoredStates(): Promise<void> {
    const digests = new Map<string, Digest & { readonly computed: unknown }>();
    // Copy the list, so that a replica that joins during this check is not included.
    const replicas = [...this.#cluster.replicas];
    const ask = (process: SimProcess, afterMs: number): void => {
      this.#schedule.runOn(process.machine, afterMs, "timer", () => {
        void process.running?.digest?.().then(
          (digest) => void digests.set(process.name, digest as Digest),
          (error: unknown) => {
            // The replica cannot compute its digest until its applied entries are durable in the store. Retry later.
            if (!(error instanceof OperatingFailure) || error.code !== "unavailable") throw error;
            ask(process, digestRetryMs);
          },
        );
      });
    };
    for (const { process } of replicas) ask(process, 0);
    await this.#waitUntil("all recompute their states", () => digests.size === replicas.length);
    for (const { process, disk } of replicas) {
      const rows = replicaRows(disk.store.rows);
      const problem = this.#participants.map((each) => each.finalProblem?.(rows)).find(Boolean);
      assert(problem === undefined, () => `${process.name}: ${problem}`);
    }
    for (const [name, { stored, computed, problems }] of digests) {
      assert(problems.length === 0, () => `${name}: ${problems.join("; ")}`);
      assert(String(stored) === String(computed), () => `${name} has rows that do not match its stored hash`);
    }
  }

  /** Read every item at every front-end, and every order: acknowledged orders must exist, and there must be no gap. */
  async #readEverything(): Promise<void> {
    const { clients } = this;
    const { frontendPorts, definition } = this.#cluster;
    const client = 1_000_000;
    let open = 1;
    void Promise.all(this.#participants.flatMap((each) => each.readEverything?.() ?? [])).then(() => open--);
    /** Retries `ask` until it yields an answer, and passes that answer to `use`. */
    const read = async <T>(ask: () => Promise<T | undefined>, use: (answer: T) => void = () => {}) => {
      open++;
      let answer = await ask();
      while (answer === undefined) {
        await clients.http.wait(digestRetryMs);
        answer = await ask();
      }
      use(answer);
      open--;
    };
    for (const port of frontendPorts) {
      for (const { name } of clients.items.all) void read(() => readItem(clients, client, port, name));
      const { name } = this.#schedule.pick(definition.items);
      void read(() => searchItems(clients, client, port, name));
    }
    // There may be orders beyond the last acknowledged one, whose replies were lost. So keep reading higher order
    // numbers until one does not exist.
    const readOrders = (number: number): void => {
      const isAcknowledged = number < clients.nextOrderNumber;
      const port = this.#schedule.pick(frontendPorts);
      void read(
        () => readOrder(clients, client, port, number),
        (exists) => {
          assert(exists || !isAcknowledged, () => `order ${number} was acknowledged, but does not exist`);
          if (exists && number + 1 > clients.nextOrderNumber) readOrders(number + 1);
        },
      );
    };
    for (let number = 0; number <= clients.nextOrderNumber; number++) readOrders(number);
    await this.#waitUntil("every item and order is read", () => open === 0);
  }

  #checkHistory(): void {
    const { maxQuantity, maxPerOrder, items } = this.#cluster.wholeDefinition;
    const ofFeatures: Partial<HistoryHeader> = Object.assign(
      {},
      ...this.#participants.map(({ header }) => header),
    );
    const owned = this.#participants.flatMap(({ ownItems = [] }) => ownItems);
    const separate = items.filter(({ name }) => !owned.includes(name));
    const initial = separate.map(({ name, quantity, priceMinor }): InitialItem => {
      return { item: name, quantity, volume: 0, priceMinor };
    });
    for (const item of this.clients.addedItemNames) initial.push({ item, quantity: 0, volume: 0 });
    const rules = {
      ...(maxQuantity !== undefined && { maxQuantity }),
      ...(maxPerOrder !== undefined && { maxPerOrder }),
    };
    const history = {
      header: { complete: true, initial, rules, ...ofFeatures },
      operations: this.clients.history,
    };
    const isSearched = this.#options.seed % linearizabilitySearchEvery === 0;
    const wrong = judgeByPosition(history) ?? (isSearched ? judgeBySearch(history) : undefined);
    if (wrong !== undefined) throw new Error(wrong);
  }
}
