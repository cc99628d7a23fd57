/**
 * One simulated run of the market. The whole system runs under faults drawn from a seed, while clients order and read.
 * Then the faults end, and the system must recover within a time limit. Finally, checkers that share no production code
 * verify the recorded history of operations.
 */

import { features } from "../../../src/app/features.ts";
import { latestRules, rulesOf } from "../../../src/app/schema.ts";
import { assert } from "../../../src/lib/assert.ts";
import { OperatingFailure } from "../../../src/lib/failure.ts";
import { IncarnationOutdated } from "../../../src/replication/wal/incarnation.ts";
import type { Digest } from "../../../src/storage/store/port.ts";
import { type HistoryHeader, type InitialItem, type Operation, placesOrder } from "../../check/history.ts";
import { loadFeatureParts } from "../../feature-parts.ts";
import { repeatedlyHangMinorityOfDisks } from "../faults/common-faults.ts";
import { createEngineFailoverFaults, type EngineFailoverFaults } from "../faults/engine-failover-faults.ts";
import { createFailoverFaults, type FailoverFaults, type FailoverHost } from "../faults/failover-faults.ts";
import { Nemesis } from "../faults/nemesis.ts";
import { currentMachine } from "../modules/clock.ts";
import { watchWrites } from "../modules/engine.ts";
import { resetConnections } from "../modules/net.ts";
import { raftWatchers } from "../modules/raft-step.ts";
import type { Coverage } from "../world/coverage.ts";
import { observeEngine } from "../world/engine-observer.ts";
import { observeFailovers } from "../world/failover-observer.ts";
import { judgeByPosition, judgeBySearch } from "../world/judge.ts";
import { describeProcesses, type SimProcess } from "../world/process.ts";
import type { SimulatedRun, SimulatedRunOptions, World } from "../world/world.ts";
import { Clients } from "./clients.ts";
import { createCluster, type SimCluster } from "./cluster.ts";
import { hasArchive, keptLogBytesWithArchive, watchDisposableHosts } from "./disposable-hosts.ts";
import { readDuringFailover } from "./failover-reads.ts";
import { drawFaultProfile } from "./fault-profiles.ts";
import { loseEngineData } from "./forgetful-engine.ts";
import { createMarketFaults, type MarketFaults } from "./market-faults.ts";
import { createMembershipChanger } from "./membership-changer.ts";
import { hasOldMarket, openOldMarket } from "./old-market.ts";
import { singleItemOrder } from "./order-requests.ts";
import { hasStaleCacheScenario, runStaleCacheScenario } from "./overtaken-orders.ts";
import { readItem, readOrder, searchItems } from "./reads.ts";
import { replicaRows } from "./replica-rows.ts";
import { hasRollingUpgrade, oldRules, prepareRollingUpgrade } from "./rolling-upgrade.ts";
import { createShoppers } from "./shoppers.ts";
import { type Participant, type Simulation, shareOfSeeds } from "./simulated-feature.ts";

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
/** Whether hanging disks are a run's only fault. */
const hasOnlyHungDisks = shareOfSeeds(0.06, 0x68_756e67);
/** Whether a run with an external log engine ends with the engine losing data. */
const losesEngineData = shareOfSeeds(0.5, 0x6c_6f7373);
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

export function createMarketRun(
  world: World,
  coverage: Coverage,
  options: SimulatedRunOptions,
): SimulatedRun {
  const { schedule } = world;
  const { seed, ms, faults } = options;
  const otherItems = simulations.flatMap((simulation) => simulation.items?.(seed) ?? []);
  const locations = simulations.flatMap((simulation) => simulation.locations?.(seed) ?? []);
  const frontendSettings = Object.assign({}, ...simulations.map((each) => each.frontendSettings?.(seed)));
  for (const defaults of defaultRuleValues)
    Object.assign(rulesOf(defaults.version), defaults, ...simulations.map((each) => each.rules?.(seed)));
  const hasEngine = options.hasEngine === true;
  const archive = hasEngine && hasArchive(seed) ? { keptLogBytes: keptLogBytesWithArchive(seed) } : undefined;
  const kind = { hasEngine, archive, otherItems, locations, frontendSettings };
  const cluster: SimCluster = createCluster(world.network, coverage, kind, {
    rowProblem: (rows) => participants.map((each) => each.problem?.(rows)).find(Boolean),
    died: (process, error) => onProcessDied(process, error),
    emitted: ({ machine }, event) => {
      if (event.kind === "state-changed" && event.state === "leader") upgrade?.onElected();
      nemesis.maybeInjectSoon(profile.onEvent, () => machine);
    },
  });
  const isUpgraded = faults && !hasEngine && hasRollingUpgrade(seed);
  const upgrade = isUpgraded ? prepareRollingUpgrade(cluster) : undefined;
  const membershipChanger = createMembershipChanger(cluster, () => marketFaults.allHealthy);
  const marketFaults: MarketFaults = createMarketFaults(cluster, () => membershipChanger.isChanging);
  const profile = drawFaultProfile(seed, cluster, marketFaults, watchFailovers());
  const nemesis = new Nemesis(cluster, profile);
  const disposableHosts = archive && watchDisposableHosts(cluster, nemesis, seed, faults);
  const clients: Clients = new Clients(cluster, {
    answered: (operation) => onAnswer(operation),
    sent: (port, orders) => marketFaults.onSent(world.network.machineAt(port), orders),
  });
  const newRulesPosition = upgrade?.newRulesPosition ?? (() => 0);
  const scene = { seed, faults, cluster, clients, nemesis, newRulesPosition };
  const participants: readonly Participant[] = simulations.map((simulation) =>
    simulation.join({ ...scene, reached: coverage.declare(simulation.situations) }),
  );
  const shoppers = createShoppers(
    clients,
    participants.flatMap(({ actions = [] }) => actions),
  );

  function watchFailovers(): FailoverFaults | EngineFailoverFaults {
    const { frontends, frontendPorts, network } = cluster;
    const host: FailoverHost = {
      holders: frontends.map(({ machine }) => machine),
      resetConnections,
      stopGracefully: marketFaults.kinds["stop gracefully"],
      deposed: (connected) => {
        const port = frontendPorts.find((each) => connected.includes(network.machineAt(each)));
        if (port !== undefined) void readDuringFailover(clients, shoppers, port, hasEngine);
      },
    };
    if (hasEngine) {
      const engineFaults = createEngineFailoverFaults(cluster, host);
      const observe = observeEngine(schedule, coverage, frontends);
      watchWrites((write) => {
        observe(write);
        engineFaults.onWrite(write);
      });
      return engineFaults;
    }
    const raftFaults = createFailoverFaults(cluster, host);
    const observe = observeFailovers(schedule, coverage);
    raftWatchers.add((raft, input) => {
      observe(raft, input);
      raftFaults.onStep(currentMachine(), raft, input);
    });
    return raftFaults;
  }

  function onAnswer(operation: Operation): void {
    marketFaults.onAnswer();
    nemesis.maybeInjectSoon(profile.onAnswer);
    for (const participant of participants) participant.answered?.(operation);
    const { number } = operation;
    if (!placesOrder(operation) || number === undefined) return;
    for (const participant of participants.toReversed())
      if (participant.takeOrder?.({ ...operation, number }) === true) return;
  }

  /** Keeps placing orders until `isOver()`, and fails the run if one is not answered within `orderAnswerTimeoutMs`. */
  function keepOrderingWithDeadline(isOver: () => boolean): void {
    schedule.after(orderEveryMs, () => {
      if (isOver()) return;
      const placed = placeOrder(schedule.pick(cluster.frontendPorts));
      const message = `an order got no answer within ${orderAnswerTimeoutMs} ms, although a majority of the replicas have working disks`;
      schedule.after(orderAnswerTimeoutMs, () =>
        schedule.expect(placed.isAnswered || isOver(), () => message),
      );
      keepOrderingWithDeadline(isOver);
    });
  }

  function placeOrder(port: number): { readonly isAnswered: boolean } {
    const placed = { isAnswered: false };
    const { name } = schedule.pick(cluster.definition.items);
    void shoppers.placeOrder(port, singleItemOrder(name, "sell", 1)).then((answer) => {
      placed.isAnswered = answer !== undefined;
    });
    return placed;
  }

  /**
   * Handles a process that ended with an error. That is allowed only after an injected disk fault, or if the replica's
   * incarnation number was outdated; the process is then restarted. Any other error fails the run.
   */
  function onProcessDied({ machine, name }: SimProcess, error: unknown): void {
    const replica = cluster.replicaAt(machine);
    // A disk error is an `OperatingFailure` from the log, or a system error with a `code`. It is tolerated only if a
    // disk fault was injected.
    const isOfDisk = error instanceof OperatingFailure || (error instanceof Error && "code" in error);
    if (error instanceof IncarnationOutdated)
      coverage.reached("a replica had lost count of its incarnations");
    else if (replica?.diskFailed === true && isOfDisk) {
      coverage.reached("a process ended because of its disk");
      replica.diskFailed = false;
    } else {
      schedule.fail(error instanceof Error ? error : new Error(`${name} ended: ${String(error)}`));
      return;
    }
    nemesis.restartAfter(machine, schedule.random() * 500);
  }

  async function awaitRecovery(): Promise<void> {
    const { frontendPorts } = cluster;
    // With small log entries, the market may commit commands more slowly than the clients send and retry them. The
    // backlog then clears only once the clients stop.
    if (cluster.hasSmallEntries) await stopClients();
    // Orders must work again at every front-end.
    const placed = frontendPorts.map((port) => placeOrder(port));
    await waitUntil("the membership change completes", () => !membershipChanger.isChanging);
    const isAnswered = () => placed.every((order) => order.isAnswered);
    await waitUntil("orders are answered at every front-end", isAnswered);
    await stopClients();
    const unfinished = (): string => participants.flatMap((each) => each.unfinished?.() ?? []).join("\n");
    await world.runUntil("all clients finish", recoveryTimeoutMs, () => unfinished() === "", unfinished);
    await waitUntil("an upgraded market adopts the new rules", () => upgrade?.hasNewRules() ?? true);
    await waitUntil("all replicas reach the same state", () => replicasAgree());
    await verifyStoredStates();
    await readEverything();
  }

  function stopClients(): Promise<void> {
    clients.isStopped = true;
    upgrade?.finish(nemesis);
    return waitUntil("no order is in flight", () => clients.isIdle);
  }

  function waitUntil(what: string, condition: () => boolean): Promise<void> {
    const status = () => describeProcesses(cluster.processes);
    return world.runUntil(what, recoveryTimeoutMs, condition, status);
  }

  /**
   * Whether all replicas report the same position, state hash and leader, and every catalog has reached that position.
   */
  function replicasAgree(): boolean {
    const { replicas, catalogs } = cluster;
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
  async function verifyStoredStates(): Promise<void> {
    const digests = new Map<string, Digest & { readonly computed: unknown }>();
    // Copy the list, so that a replica that joins during this check is not included.
    const replicas = [...cluster.replicas];
    const ask = (process: SimProcess, afterMs: number): void => {
      schedule.runOn(process.machine, afterMs, "timer", () => {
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
    await waitUntil("all recompute their states", () => digests.size === replicas.length);
    for (const { process, disk } of replicas) {
      const rows = replicaRows(disk.store.rows);
      const problem = participants.map((each) => each.finalProblem?.(rows)).find(Boolean);
      assert(problem === undefined, () => `${process.name}: ${problem}`);
    }
    for (const [name, { stored, computed, problems }] of digests) {
      assert(problems.length === 0, () => `${name}: ${problems.join("; ")}`);
      assert(String(stored) === String(computed), () => `${name} has rows that do not match its stored hash`);
    }
  }

  /** Read every item at every front-end, and every order: acknowledged orders must exist, and there must be no gap. */
  async function readEverything(): Promise<void> {
    const { frontendPorts, definition } = cluster;
    const client = 1_000_000;
    let open = 1;
    void Promise.all(participants.flatMap((each) => each.readEverything?.() ?? [])).then(() => open--);
    /** Retries `ask` until it yields an answer, and passes that answer to `use`. */
    const read = async <T>(ask: () => Promise<T | undefined>, use: (answer: T) => void = () => {}) => {
      open++;
      use(await clients.http.insist(digestRetryMs, ask));
      open--;
    };
    for (const port of frontendPorts) {
      for (const { name } of clients.items.all) void read(() => readItem(clients, client, port, name));
      const { name } = schedule.pick(definition.items);
      void read(() => searchItems(clients, client, port, name));
    }
    // There may be orders beyond the last acknowledged one, whose replies were lost. So keep reading higher order
    // numbers until one does not exist.
    const readOrders = (number: number): void => {
      const isAcknowledged = number < clients.nextOrderNumber;
      const port = schedule.pick(frontendPorts);
      void read(
        () => readOrder(clients, client, port, number),
        (exists) => {
          assert(exists || !isAcknowledged, () => `order ${number} was acknowledged, but does not exist`);
          if (exists && number + 1 > clients.nextOrderNumber) readOrders(number + 1);
        },
      );
    };
    for (let number = 0; number <= clients.nextOrderNumber; number++) readOrders(number);
    await waitUntil("every item and order is read", () => open === 0);
  }

  function checkHistory(): void {
    const { maxQuantity, maxPerOrder, items } = cluster.wholeDefinition;
    const ofFeatures: Partial<HistoryHeader> = Object.assign({}, ...participants.map(({ header }) => header));
    const owned = participants.flatMap(({ ownItems = [] }) => ownItems);
    const separate = items.filter(({ name }) => !owned.includes(name));
    const initial = separate.map(({ name, quantity, priceMinor }): InitialItem => {
      return { item: name, quantity, volume: 0, priceMinor };
    });
    for (const item of clients.addedItemNames) initial.push({ item, quantity: 0, volume: 0 });
    const rules = {
      ...(maxQuantity !== undefined && { maxQuantity }),
      ...(maxPerOrder !== undefined && { maxPerOrder }),
    };
    const history = {
      header: { complete: true, initial, rules, ...ofFeatures },
      operations: clients.history,
    };
    const isSearched = seed % linearizabilitySearchEvery === 0;
    const wrong = judgeByPosition(history) ?? (isSearched ? judgeBySearch(history) : undefined);
    if (wrong !== undefined) throw new Error(wrong);
  }

  return {
    clients,

    async live(): Promise<void> {
      if (upgrade !== undefined && hasOldMarket(seed)) await openOldMarket(cluster, waitUntil);
      else await cluster.begin();
      shoppers.start(Math.max(...participants.map(({ slowsShoppers = 1 }) => slowsShoppers)));
      for (const participant of participants) participant.start?.();
      if (faults && hasStaleCacheScenario(seed)) {
        runStaleCacheScenario(cluster, clients, shoppers, () => schedule.now >= ms);
        // Delay the other faults. Most of them end the front-ends' cache leases, and this scenario needs a front-end that
        // holds a lease.
        await schedule.run(schedule.now + ms * faultFreeStartShare);
      }
      if (faults) {
        await schedule.run(schedule.now + 2_000 * schedule.random());
        // Skip this scenario if log entries are small. The market is then slower than its clients, so orders would miss
        // the deadline even without a fault.
        if (hasOnlyHungDisks(seed) && !cluster.hasSmallEntries) {
          const isOver = (): boolean => schedule.now >= ms;
          repeatedlyHangMinorityOfDisks(cluster, isOver);
          schedule.after(startupAllowanceMs, () => keepOrderingWithDeadline(isOver));
        } else {
          nemesis.start();
          upgrade?.start(nemesis, marketFaults.kinds["stop gracefully"]);
          disposableHosts?.startFaults(ms - schedule.now);
          // Membership changes apply only to the built-in Raft. With an external log engine, the replicas do not vote.
          if (schedule.chance(membershipChangeShare) && !hasEngine) membershipChanger.start();
        }
      }
      // Run until the planned end of the fault phase, `ms`. That time may already have passed if the startup was slow.
      await schedule.run(Math.max(ms, schedule.now));
      schedule.trace(() => "== end of the fault phase");
      nemesis.end();
      membershipChanger.stop();
      disposableHosts?.endFaults();
      await awaitRecovery();
      disposableHosts?.stopSupervising();
      checkHistory();
      if (faults && cluster.hasEngine && losesEngineData(seed)) {
        await loseEngineData({ cluster, clients, until: waitUntil, agree: replicasAgree });
      }
    },
  };
}
