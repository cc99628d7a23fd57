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
import type { ProcessEvent, ProcessHost } from "../../../src/protocol/process.ts";
import type { GroupMember } from "../../../src/protocol/process-events.ts";
import { bootstrapLog } from "../../../src/replication/external/bootstrap-log.ts";
import type { Machine } from "../machines/machine.ts";
import type { Network } from "../machines/network.ts";
import type { Schedule } from "../machines/schedule.ts";
import { openEngine } from "../modules/engine.ts";
import { simulatedClusterName } from "../modules/net.ts";
import { type Coverage, situationForEvent } from "../world/coverage.ts";
import { addressesOfRole, type ProcessEvents, SimProcess, simulatedAddress } from "../world/process.ts";
import type { SimulatedRunOptions } from "../world/world.ts";
import { createInvariants } from "./invariants.ts";
import { createIsolationCheck } from "./isolation-invariants.ts";
import { OrderReplica } from "./order-replica.ts";
import type { ReplicaRows } from "./replica-rows.ts";

export interface ClusterEvents extends Pick<ProcessEvents, "died" | "emitted"> {
  /** Runs the features' invariants on a replica's stored rows, and returns the first violation, if any. */
  rowProblem(rows: ReplicaRows): string | undefined;
}

interface ClusterOptions extends Required<Pick<SimulatedRunOptions, "hasEngine">> {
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

export function createCluster(
  network: Network,
  coverage: Coverage,
  { hasEngine, archive, otherItems, locations, frontendSettings }: ClusterOptions,
  events: ClusterEvents,
) {
  const highest = { value: 0 };
  /**
   * The processes that have stopped with an error since the external engine lost the log, or `undefined` if it has not
   * lost the log.
   */
  let failedSinceLogLoss: Set<SimProcess> | undefined;
  const schedule = network.schedule;
  const invariants = createInvariants(schedule, events.rowProblem);
  /** The market's definition, with only the items that the ordinary shoppers trade. */
  const definition = drawMarketDefinition(schedule);
  const items = [...definition.items, ...otherItems];
  /** The market with all of its items, including `otherItems`. */
  const wholeDefinition = { ...definition, items, ...(locations.length > 0 && { locations }) };
  /**
   * Whether log entries are limited to one or two orders. A batch then spans several entries, and the leader may die in
   * the middle of it.
   */
  const hasSmallEntries = schedule.chance(0.5);
  let addresses: readonly ServiceAddress[] = addressesOfRole("order", schedule.pick([3, 3, 3, 5]));
  /** Ids of the initial members. */
  const bootstrapIds = addresses.map(({ id }) => id);
  let lastReplicaId: number = bootstrapIds.length;
  const catalogAddresses = addressesOfRole("catalog", schedule.pick([0, 1, 2, 2]));
  const frontendAddresses = addressesOfRole("frontend", schedule.pick([1, 2, 2, 3]));
  const cache = schedule.pick([0, 2, 64, 64, 64]);
  const logSettings = {
    segmentBytes: schedule.pick([2 * 1024, 4 * 1024, 16 * 1024, 1024 * 1024]),
    keptLogBytes: schedule.pick([0, 0, 0, 1024 * 1024]),
    ...(archive && { ...archive, archive: { location: "/archive", keepDays: 1, data: "/data" } }),
  };
  /** All current order replicas, learners included. */
  const replicas = addresses.map((address) => newReplica(address));
  const checkIsolation = createIsolationCheck(network, [...replicas]);
  const cluster = simulatedClusterName;
  const common = (address: ServiceAddress) => {
    return { name: address.name, id: address.id, cluster, orders: addresses, listen: address };
  };
  const catalogs = catalogAddresses.map((address) =>
    newProcess(address, (host) => startCatalog({ role: "catalog", ...common(address) }, host)),
  );
  const settings = {
    cache,
    ...frontendSettings,
    catalogs: catalogAddresses,
    market: wholeDefinition,
    secret: "5a".repeat(32),
  };
  const frontends = frontendAddresses.map((address) =>
    newProcess(address, (host) => startFrontend({ role: "frontend", ...common(address), ...settings }, host)),
  );
  const frontendPorts = frontendAddresses.map(({ port }) => port);

  function processAt(machine: Machine): SimProcess | undefined {
    return self.processes.find((process) => process.machine === machine);
  }

  /** The order replica on this machine. */
  function replicaAt(machine: Machine): OrderReplica | undefined {
    return replicas.find((replica) => replica.machine === machine);
  }

  function checkInvariants(): void {
    for (const replica of replicas) invariants.check(replica);
    if (lastReplicaId === bootstrapIds.length && !hasEngine) checkIsolation();
    schedule.after(invariantCheckIntervalMs, () => checkInvariants());
  }

  function start(machine: Machine): void {
    if (machine.isRunning || !machine.hasPower) return;
    const replica = replicaAt(machine);
    if (replica !== undefined) invariants.checkDisk(replica);
    replica?.disk.start();
    self.beforeStart(machine);
    processAt(machine)?.start();
  }

  function kill(machine: Machine): void {
    if (!machine.isRunning) return;
    processAt(machine)?.kill();
    notifyDiskOfCrash(machine, "die");
  }

  function notifyDiskOfCrash(machine: Machine, how: "die" | "losePower"): void {
    const replica = replicaAt(machine);
    if (replica === undefined) return;
    replica.disk[how]();
    replica.diskFailed = false;
  }

  function announceReplicas(): void {
    const announced = addresses;
    for (const process of self.processes) {
      schedule.runOn(process.machine, 0, "input", () => process.announceReplicas(announced));
    }
  }

  function formatDisk({ id, disk }: OrderReplica, members: readonly number[], formatted: () => void): void {
    const identity = { cluster, replica: id, bootstrapIds: members };
    const format = () =>
      hasEngine
        ? bootstrapLog(openEngine(), cluster)
        : formatReplica(disk.directory, identity, logSettings.segmentBytes);
    if (hasEngine && id !== members[0]) schedule.after(0, formatted);
    else disk.runProcess(format, () => schedule.after(0, formatted));
  }

  function newReplica(address: ServiceAddress): OrderReplica {
    const { name, id } = address;
    // In about a third of the runs, the market is bootstrapped with one item per command, so that bootstrapping takes
    // several commands.
    const foundingItems = wholeDefinition.maxQuantity === 250 ? 1 : 1_000;
    const limits = { foundingItems, ...(hasSmallEntries && { entryWork: 12 }) };
    const process = newProcess(address, (host) => {
      const place = {
        name,
        id,
        cluster: simulatedClusterName,
        orders: addresses,
        directory: `/${name}`,
      };
      const engine = hasEngine ? { engine: "etcd://simulated" } : {};
      return startOrderReplica(
        {
          role: "order",
          ...place,
          ...logSettings,
          ...limits,
          ...engine,
          market: wholeDefinition,
          skipsScrubs: true,
        },
        host,
      );
    });
    return new OrderReplica(address, process);
  }

  function newProcess(
    address: ServiceAddress,
    run: (host: ProcessHost) => ReturnType<typeof startFrontend>,
  ): SimProcess {
    const listeners: ProcessEvents = {
      emitted: (process, event) => onProcessEvent(process, event),
      died: (process, error) => {
        replicaAt(process.machine)?.disk.die();
        const hasNoticedLoss = failedSinceLogLoss !== undefined && error instanceof OperatingFailure;
        if (hasNoticedLoss) schedule.after(0, () => start(process.machine));
        else events.died(process, error);
      },
      refused: (process, error) => {
        replicaAt(process.machine)?.disk.die();
        if (failedSinceLogLoss !== undefined) failedSinceLogLoss.add(process);
        else schedule.fail(new Error(`${process.name} cannot be started: ${error.message}`));
      },
      highestPosition: highest,
    };
    return new SimProcess(address, network, listeners, run);
  }

  function onProcessEvent(process: SimProcess, event: ProcessEvent): void {
    schedule.trace(() => `${process.name} ${describeEvent(event)}`);
    const situation = situationForEvent(event);
    if (situation !== undefined) coverage.reached(situation);
    const replica = replicaAt(process.machine);
    if (replica !== undefined) {
      const isRecovery = event.kind === "recovery-started" || event.kind === "recovery-finished";
      if (isRecovery && event.what === "log") replica.mustRecover = false;
      if (event.kind === "log-compacted") invariants.checkDisk(replica);
    }
    if (event.kind === "state-changed" && event.state === "leader" && failedSinceLogLoss === undefined) {
      invariants.checkElection(process, event.term);
      if (replicas.filter(({ leads }) => leads).length > 1)
        coverage.reached("two leaders at once, of different terms");
    }
    events.emitted(process, event);
  }

  const self = {
    /** Called before each start of a process. */
    beforeStart: (() => {}) as (machine: Machine) => void,
    kill,
    start,
    replicaAt,
    processAt,
    hasEngine,
    replicas,
    frontendPorts,
    frontends,
    catalogs,
    hasSmallEntries,
    wholeDefinition,
    definition,
    coverage,
    network,
    schedule,

    get highestPosition(): number {
      return highest.value;
    },

    /** Call this when all hosts have lost their disks, on which the supervisors record that position. */
    forgetHighestPosition(): void {
      highest.value = 0;
    },

    /**
     * Declares that the external engine is about to lose the log. From then on, replicas may stop with an error and Raft
     * terms may repeat, without failing the run. Returns a set that collects the stopped processes.
     */
    expectLostLog(): ReadonlySet<SimProcess> {
      failedSinceLogLoss = new Set();
      return failedSinceLogLoss;
    },

    get processes(): readonly SimProcess[] {
      return [...replicas.map(({ process }) => process), ...catalogs, ...frontends];
    },

    get machines(): readonly Machine[] {
      return self.processes.map(({ machine }) => machine);
    },

    /** Format the disks, as `up` does for a new market, and start all processes. */
    async begin(): Promise<void> {
      for (const replica of replicas) {
        let isFormatted = false;
        formatDisk(replica, bootstrapIds, () => {
          isFormatted = true;
        });
        while (!isFormatted) await schedule.run(schedule.now + 10);
      }
      for (const machine of self.machines) start(machine);
      checkInvariants();
    },

    /** Simulates a power failure: the machine stops at once, unsynced data may be lost, and peers are not notified. */
    losePower(machine: Machine): void {
      if (!machine.hasPower) return;
      machine.hasPower = false;
      processAt(machine)?.kill();
      notifyDiskOfCrash(machine, "losePower");
    },

    /** Add a new replica with an empty disk. `ready` is called when it runs and every process knows its address. */
    addReplica(ready: (replica: OrderReplica) => void): void {
      const address = simulatedAddress("order", ++lastReplicaId);
      const replica = newReplica(address);
      formatDisk(replica, [], () => {
        replicas.push(replica);
        addresses = [...addresses, address];
        start(replica.machine);
        announceReplicas();
        ready(replica);
      });
    },

    /** Stop a replica that is no longer a member, and tell every process. */
    removeReplica(replica: OrderReplica): void {
      kill(replica.machine);
      replicas.splice(replicas.indexOf(replica), 1);
      addresses = addresses.filter(({ id }) => id !== replica.id);
      announceReplicas();
    },

    addressOf({ id }: OrderReplica): ServiceAddress {
      return present(
        addresses.find((one) => one.id === id),
        `the address of order replica ${id}`,
      );
    },

    /**
     * The members according to the leader with the highest term, or `undefined` if there is no leader, or its last
     * membership change is not committed.
     */
    committedMembers(): readonly GroupMember[] | undefined {
      const statuses = replicas.flatMap(({ process }) => process.running?.status() ?? []);
      const [newest] = statuses
        .filter(({ state }) => state === "leader")
        .sort((a, b) => (b.term ?? 0) - (a.term ?? 0));
      return newest?.membersCommitted === true ? present(newest.members, "a leader's members") : undefined;
    },
  };
  return self;
}
export type SimCluster = ReturnType<typeof createCluster>;

function describeEvent({ kind, ...facts }: ProcessEvent): string {
  const values = Object.entries(facts).map(([name, value]) => `${name} ${JSON.stringify(value)}`);
  return [`*${kind}*`, ...values].join(" ");
}
