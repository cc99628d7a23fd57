/**
 * The simulated market: every process that `up` would start, each on a machine of its own. Options that an operator can
 * choose are drawn from the seed.
 */

import { present } from "../../../src/lib/assert.ts";
import { OperatingFailure } from "../../../src/lib/failure.ts";
import type { ServiceAddress } from "../../../src/lib/net/address.ts";
import type {
  ItemDefinition,
  LocationDefinition,
  MarketDefinition,
} from "../../../src/market/definition/definition.ts";
import { startCatalog } from "../../../src/processes/catalog/main.ts";
import { startFrontend } from "../../../src/processes/frontend/main.ts";
import { formatReplica } from "../../../src/processes/replica/format-replica.ts";
import { startOrderReplica } from "../../../src/processes/replica/main.ts";
import type { OrderConfig, ProcessEvent, ProcessHost } from "../../../src/protocol/process.ts";
import type { GroupMember } from "../../../src/protocol/process-events.ts";
import { bootstrapLog } from "../../../src/replication/external/bootstrap-log.ts";
import type { SimulatedSystem } from "../faults/nemesis.ts";
import type { Machine } from "../machines/machine.ts";
import type { Network } from "../machines/network.ts";
import type { Schedule } from "../machines/schedule.ts";
import { openEngine } from "../modules/engine.ts";
import { simulatedClusterName } from "../modules/net.ts";
import { type Coverage, situationForEvent } from "../world/coverage.ts";
import { addressesOfRole, type ProcessEvents, SimProcess, simulatedAddress } from "../world/process.ts";
import { createInvariants, type Invariants } from "./invariants.ts";
import { createIsolationCheck } from "./isolation-invariants.ts";
import { OrderReplica } from "./order-replica.ts";
import type { ReplicaRows } from "./replica-rows.ts";

export interface ClusterEvents extends Pick<ProcessEvents, "died" | "emitted"> {
  /** Runs the features' invariants on a replica's stored rows, and returns the first violation, if any. */
  rowProblem(rows: ReplicaRows): string | undefined;
}

interface ClusterOptions {
  /**
   * Whether the replicas keep their log in a simulated external engine, such as etcd, instead of using the built-in
   * Raft.
   */
  readonly hasEngine: boolean;
  /** Set if the replicas write to a simulated archive (archive.ts). It replaces the drawn `--log-keep`. */
  readonly archive?: { readonly keptLogBytes: number } | undefined;
  /** Extra items for the features' own clients, which the shoppers do not trade. */
  readonly otherItems: readonly ItemDefinition[];
  readonly locations: readonly LocationDefinition[];
  /** Added to the configuration of every front-end. */
  readonly frontendSettings: object;
}

/**
 * Draws a market definition with few items, small stocks and low limits, so that orders compete and some are refused.
 */
function drawMarketDefinition(schedule: Schedule): MarketDefinition {
  const maxQuantity = schedule.pick([40, 250, 1_000]);
  const maxPerOrder = schedule.pick([undefined, undefined, 8]);
  const quantity = (): number => Math.min(maxQuantity, schedule.pick([5, 30, 200]));
  return {
    name: "simulated",
    resource: "stocks",
    currency: "USD",
    sides: ["buy", "sell"],
    maxQuantity,
    ...(maxPerOrder !== undefined && { maxPerOrder }),
    items: [
      { name: "Lamp", priceMinor: 500, quantity: quantity(), topic: "Home", sku: "4006381333931" },
      { name: "Rope", sku: "0001", priceMinor: 150, quantity: quantity() },
      { name: "Chair", priceMinor: 9_900, quantity: quantity(), topic: "Home" },
      { name: "Kettle", priceMinor: 2_450, quantity: quantity() },
    ],
  };
}

/** Interval at which the replicas' reported states are compared. */
const invariantCheckIntervalMs = 500;

export class SimCluster implements SimulatedSystem {
  readonly schedule: Schedule;
  readonly network: Network;
  readonly coverage: Coverage;
  /** The market's definition, with only the items that the ordinary shoppers trade. */
  readonly definition: MarketDefinition;
  /** The market with all of its items, including `otherItems`. */
  readonly wholeDefinition: MarketDefinition;
  /**
   * Whether log entries are limited to one or two orders. A batch then spans several entries, and the leader may die in
   * the middle of it.
   */
  readonly hasSmallEntries: boolean;
  readonly catalogs: readonly SimProcess[];
  readonly frontends: readonly SimProcess[];
  readonly frontendPorts: readonly number[];
  readonly #replicas: OrderReplica[];
  /** Ids of the initial members. */
  readonly #bootstrapIds: readonly number[];
  #addresses: readonly ServiceAddress[];
  #lastReplicaId: number;
  readonly #logSettings: Pick<OrderConfig, "segmentBytes" | "keptLogBytes" | "archive">;
  readonly #events: ClusterEvents;
  readonly #invariants: Invariants;
  readonly #checkIsolation: () => void;
  readonly #highestPosition = { value: 0 };
  /**
   * The processes that have stopped with an error since the external engine lost the log, or `undefined` if it has not
   * lost the log.
   */
  #failedSinceLogLoss: Set<SimProcess> | undefined;

  readonly hasEngine: boolean;
  /** Called before each start of a process. */
  beforeStart: (machine: Machine) => void = () => {};

  constructor(
    network: Network,
    coverage: Coverage,
    { hasEngine, archive, otherItems, locations, frontendSettings }: ClusterOptions,
    events: ClusterEvents,
  ) {
    const { schedule } = network;
    this.schedule = schedule;
    this.network = network;
    this.coverage = coverage;
    this.hasEngine = hasEngine;
    this.#events = events;
    this.#invariants = createInvariants(schedule, events.rowProblem);
    this.definition = drawMarketDefinition(schedule);
    const items = [...this.definition.items, ...otherItems];
    const market = { ...this.definition, items, ...(locations.length > 0 && { locations }) };
    this.wholeDefinition = market;
    this.hasSmallEntries = schedule.chance(0.5);
    const bootstrapIds = addressesOfRole("order", schedule.pick([3, 3, 3, 5]));
    this.#addresses = bootstrapIds;
    this.#bootstrapIds = bootstrapIds.map(({ id }) => id);
    this.#lastReplicaId = bootstrapIds.length;
    const catalogs = addressesOfRole("catalog", schedule.pick([0, 1, 2, 2]));
    const frontends = addressesOfRole("frontend", schedule.pick([1, 2, 2, 3]));
    const cache = schedule.pick([0, 2, 64, 64, 64]);
    this.#logSettings = {
      segmentBytes: schedule.pick([2 * 1024, 4 * 1024, 16 * 1024, 1024 * 1024]),
      keptLogBytes: schedule.pick([0, 0, 0, 1024 * 1024]),
      ...(archive && { ...archive, archive: { location: "/archive", keepDays: 1, data: "/data" } }),
    };
    this.#replicas = bootstrapIds.map((self) => this.#newReplica(self));
    this.#checkIsolation = createIsolationCheck(network, [...this.#replicas]);
    const cluster = simulatedClusterName;
    const common = (self: ServiceAddress) => {
      return { name: self.name, id: self.id, cluster, orders: this.#addresses, listen: self };
    };
    this.catalogs = catalogs.map((self) =>
      this.#newProcess(self, (host) => startCatalog({ role: "catalog", ...common(self) }, host)),
    );
    const settings = { cache, ...frontendSettings, catalogs, market, secret: "5a".repeat(32) };
    this.frontends = frontends.map((self) =>
      this.#newProcess(self, (host) =>
        startFrontend({ role: "frontend", ...common(self), ...settings }, host),
      ),
    );
    this.frontendPorts = frontends.map(({ port }) => port);
  }

  /** All current order replicas, learners included. */
  get replicas(): readonly OrderReplica[] {
    return this.#replicas;
  }

  get highestPosition(): number {
    return this.#highestPosition.value;
  }

  /** Call this when all hosts have lost their disks, on which the supervisors record that position. */
  forgetHighestPosition(): void {
    this.#highestPosition.value = 0;
  }

  /**
   * Declares that the external engine is about to lose the log. From then on, replicas may stop with an error and Raft
   * terms may repeat, without failing the run. Returns a set that collects the stopped processes.
   */
  expectLostLog(): ReadonlySet<SimProcess> {
    this.#failedSinceLogLoss = new Set();
    return this.#failedSinceLogLoss;
  }

  get processes(): readonly SimProcess[] {
    return [...this.#replicas.map(({ process }) => process), ...this.catalogs, ...this.frontends];
  }

  get machines(): readonly Machine[] {
    return this.processes.map(({ machine }) => machine);
  }

  processAt(machine: Machine): SimProcess | undefined {
    return this.processes.find((process) => process.machine === machine);
  }

  /** The order replica on this machine. */
  replicaAt(machine: Machine): OrderReplica | undefined {
    return this.#replicas.find((replica) => replica.machine === machine);
  }

  /** Format the disks, as `up` does for a new market, and start all processes. */
  async begin(): Promise<void> {
    for (const replica of this.#replicas) {
      let isFormatted = false;
      this.#formatDisk(replica, this.#bootstrapIds, () => {
        isFormatted = true;
      });
      while (!isFormatted) await this.schedule.run(this.schedule.now + 10);
    }
    for (const machine of this.machines) this.start(machine);
    this.#checkInvariants();
  }

  #checkInvariants(): void {
    for (const replica of this.#replicas) this.#invariants.check(replica);
    if (this.#lastReplicaId === this.#bootstrapIds.length && !this.hasEngine) this.#checkIsolation();
    this.schedule.after(invariantCheckIntervalMs, () => this.#checkInvariants());
  }

  start(machine: Machine): void {
    if (machine.isRunning || !machine.hasPower) return;
    const replica = this.replicaAt(machine);
    if (replica !== undefined) this.#invariants.checkDisk(replica);
    replica?.disk.start();
    this.beforeStart(machine);
    this.processAt(machine)?.start();
  }

  kill(machine: Machine): void {
    if (!machine.isRunning) return;
    this.processAt(machine)?.kill();
    this.#notifyDiskOfCrash(machine, "die");
  }

  /** Simulates a power failure: the machine stops at once, unsynced data may be lost, and peers are not notified. */
  losePower(machine: Machine): void {
    if (!machine.hasPower) return;
    machine.hasPower = false;
    this.processAt(machine)?.kill();
    this.#notifyDiskOfCrash(machine, "losePower");
  }

  #notifyDiskOfCrash(machine: Machine, how: "die" | "losePower"): void {
    const replica = this.replicaAt(machine);
    if (replica === undefined) return;
    replica.disk[how]();
    replica.diskFailed = false;
  }

  /** Add a new replica with an empty disk. `ready` is called when it runs and every process knows its address. */
  addReplica(ready: (replica: OrderReplica) => void): void {
    const self = simulatedAddress("order", ++this.#lastReplicaId);
    const replica = this.#newReplica(self);
    this.#formatDisk(replica, [], () => {
      this.#replicas.push(replica);
      this.#addresses = [...this.#addresses, self];
      this.start(replica.machine);
      this.#announceReplicas();
      ready(replica);
    });
  }

  /** Stop a replica that is no longer a member, and tell every process. */
  removeReplica(replica: OrderReplica): void {
    this.kill(replica.machine);
    this.#replicas.splice(this.#replicas.indexOf(replica), 1);
    this.#addresses = this.#addresses.filter(({ id }) => id !== replica.id);
    this.#announceReplicas();
  }

  addressOf({ id }: OrderReplica): ServiceAddress {
    return present(
      this.#addresses.find((one) => one.id === id),
      `the address of order replica ${id}`,
    );
  }

  /**
   * The members according to the leader with the highest term, or `undefined` if there is no leader, or its last
   * membership change is not committed.
   */
  committedMembers(): readonly GroupMember[] | undefined {
    const statuses = this.#replicas.flatMap(({ process }) => process.running?.status() ?? []);
    const [newest] = statuses
      .filter(({ state }) => state === "leader")
      .sort((a, b) => (b.term ?? 0) - (a.term ?? 0));
    return newest?.membersCommitted === true ? present(newest.members, "a leader's members") : undefined;
  }

  #announceReplicas(): void {
    const addresses = this.#addresses;
    for (const process of this.processes) {
      this.schedule.runOn(process.machine, 0, "input", () => process.announceReplicas(addresses));
    }
  }

  #formatDisk(
    { id, machine, disk }: OrderReplica,
    bootstrapIds: readonly number[],
    formatted: () => void,
  ): void {
    const { schedule } = this;
    if (this.hasEngine && id !== bootstrapIds[0]) {
      schedule.after(0, formatted);
      return;
    }
    machine.startProcess();
    disk.start();
    schedule.runOn(machine, 0, "input", () => {
      const identity = { cluster: simulatedClusterName, replica: id, bootstrapIds };
      const formatting = this.hasEngine
        ? bootstrapLog(openEngine(), simulatedClusterName)
        : formatReplica(disk.directory, identity, this.#logSettings.segmentBytes);
      formatting.then(
        () => {
          machine.endProcess();
          disk.die();
          schedule.after(0, formatted);
        },
        (error) => schedule.fail(error),
      );
    });
  }

  #newReplica(self: ServiceAddress): OrderReplica {
    const { wholeDefinition: market } = this;
    const { name, id } = self;
    // In about a third of the runs, the market is bootstrapped with one item per command, so that bootstrapping takes
    // several commands.
    const foundingItems = market.maxQuantity === 250 ? 1 : 1_000;
    const limits = { foundingItems, ...(this.hasSmallEntries && { entryWork: 12 }) };
    const process = this.#newProcess(self, (host) => {
      const place = {
        name,
        id,
        cluster: simulatedClusterName,
        orders: this.#addresses,
        directory: `/${name}`,
      };
      const engine = this.hasEngine ? { engine: "etcd://simulated" } : {};
      return startOrderReplica(
        { role: "order", ...place, ...this.#logSettings, ...limits, ...engine, market, skipsScrubs: true },
        host,
      );
    });
    return new OrderReplica(self, process);
  }

  #newProcess(
    self: ServiceAddress,
    run: (host: ProcessHost) => ReturnType<typeof startFrontend>,
  ): SimProcess {
    const events: ProcessEvents = {
      emitted: (process, event) => this.#onProcessEvent(process, event),
      died: (process, error) => {
        this.replicaAt(process.machine)?.disk.die();
        const hasNoticedLoss = this.#failedSinceLogLoss !== undefined && error instanceof OperatingFailure;
        if (hasNoticedLoss) this.schedule.after(0, () => this.start(process.machine));
        else this.#events.died(process, error);
      },
      refused: (process, error) => {
        this.replicaAt(process.machine)?.disk.die();
        if (this.#failedSinceLogLoss !== undefined) this.#failedSinceLogLoss.add(process);
        else this.schedule.fail(new Error(`${process.name} cannot be started: ${error.message}`));
      },
      highestPosition: this.#highestPosition,
    };
    return new SimProcess(self, this.network, events, run);
  }

  #onProcessEvent(process: SimProcess, event: ProcessEvent): void {
    const { schedule, coverage } = this;
    schedule.trace(() => `${process.name} ${describeEvent(event)}`);
    const situation = situationForEvent(event);
    if (situation !== undefined) coverage.reached(situation);
    const replica = this.replicaAt(process.machine);
    if (replica !== undefined) {
      const isRecovery = event.kind === "recovery-started" || event.kind === "recovery-finished";
      if (isRecovery && event.what === "log") replica.mustRecover = false;
      if (event.kind === "log-compacted") this.#invariants.checkDisk(replica);
    }
    if (
      event.kind === "state-changed" &&
      event.state === "leader" &&
      this.#failedSinceLogLoss === undefined
    ) {
      this.#invariants.checkElection(process, event.term);
      if (this.#replicas.filter(({ leads }) => leads).length > 1)
        coverage.reached("two leaders at once, of different terms");
    }
    this.#events.emitted(process, event);
  }
}

function describeEvent({ kind, ...facts }: ProcessEvent): string {
  const values = Object.entries(facts).map(([name, value]) => `${name} ${JSON.stringify(value)}`);
  return [`*${kind}*`, ...values].join(" ");
}
