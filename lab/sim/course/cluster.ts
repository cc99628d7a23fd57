/**
 * A published design (published/) as `up --log course` starts it, with each process on a machine of its own: a
 * front-end, and either a catalog and three order replicas, or Pygmy's two catalogs and two order servers. The designs
 * are unsafe. They are here to prove that the simulator and the checkers find their violations.
 */

import {
  startCourseCatalog,
  startCourseFrontend,
  startCourseOrder,
} from "../../../published/programs/processes.ts";
import type { OrderReplica } from "../../../published/tiers/order.ts";
import { createCodecs } from "../../../published/wires/all.ts";
import type { ServiceAddress } from "../../../src/lib/net/address.ts";
import type { MarketDefinition } from "../../../src/market/definition/definition.ts";
import { designs } from "../../../src/protocol/designs.ts";
import type { DialectName } from "../../../src/protocol/dialects.ts";
import type { ProcessHost, RunningProcess } from "../../../src/protocol/process.ts";
import type { Machine } from "../machines/machine.ts";
import type { Network } from "../machines/network.ts";
import { simulatedClusterName } from "../modules/net.ts";
import { Coverage } from "../world/coverage.ts";
import type { FinalState } from "../world/order-effects.ts";
import { addressesOfRole, type ProcessEvents, SimProcess, simulatedAddress } from "../world/process.ts";
import { MessageLoss } from "./message-loss.ts";
import { dataDirectory, storedFile } from "./stored-file.ts";

const frontendAddress = simulatedAddress("frontend", 1);

export function createCourseCluster(network: Network, protocol: DialectName, market: MarketDefinition) {
  const coverage = new Coverage("market");
  const messageLoss = new MessageLoss();
  const frontendPort = frontendAddress.port;
  /**
   * The replicas whose disks the fault injector may disturb: none, because the published protocol is simulated without
   * disk faults.
   */
  const replicas: readonly never[] = [];
  /** The trades in progress at each order replica, by its name. */
  const tradesInProgress = new Map<string, OrderReplica["executing"]>();
  const schedule = network.schedule;
  network.tap = messageLoss;
  const hasLeader = designs[protocol].replicates === "orders";
  const orderAddresses = addressesOfRole("order", hasLeader ? 3 : 2);
  const catalogAddresses = addressesOfRole("catalog", hasLeader ? 1 : 2);
  const codecs = (self: ServiceAddress) => createCodecs(protocol, market, self);
  /** In the sequence of `orders` and `catalogs`. */
  const orderFiles = orderAddresses.map((self) => storedFile(self.name, codecs(self).orderFile));
  const catalogFiles = catalogAddresses.map((self) => storedFile(self.name, codecs(self).catalogFile));
  // Randomly run with or without a cache. Without a cache, clients see errors in the catalog's stock at once. With
  // one, they can also get stale reads.
  const cache = schedule.pick([0, 8]);
  const listen = frontendAddress;
  const common = ({ name, id }: ServiceAddress) => {
    return {
      ...({ log: "course", protocol, frontend: listen, market, cache } as const),
      ...{ orders: orderAddresses, catalogs: catalogAddresses },
      cluster: simulatedClusterName,
      name,
      id,
      directory: dataDirectory(name),
    } as const;
  };
  const orders = orderAddresses.map((self) =>
    createProcess(self, async (host) => {
      const running = await startCourseOrder({ ...common(self), role: "order" }, host);
      tradesInProgress.set(self.name, running.executing);
      return running;
    }),
  );
  const catalogs = catalogAddresses.map((self) =>
    createProcess(self, (host) => startCourseCatalog({ ...common(self), role: "catalog" }, host)),
  );
  const frontend = createProcess(listen, (host) =>
    startCourseFrontend({ ...common(listen), role: "frontend", listen }, host),
  );
  const processes = [...orders, ...catalogs, frontend];
  const machines = processes.map(({ machine }) => machine);

  function createProcess(
    self: ServiceAddress,
    run: (host: ProcessHost) => Promise<RunningProcess>,
  ): SimProcess {
    const failed = (_: SimProcess, error: unknown): void => schedule.fail(error);
    const emitted: ProcessEvents["emitted"] = ({ name }, event) => {
      if ("text" in event) schedule.trace(() => `${name}: ${event.text}`);
    };
    const events: ProcessEvents = { emitted, died: failed, refused: failed };
    return new SimProcess(self, network, events, run);
  }

  return {
    replicas,
    frontendPort,
    messageLoss,
    machines,
    processes,
    frontend,
    catalogs,
    orders,
    coverage,
    network,
    schedule,

    get isReady(): boolean {
      return processes.every((process) => process.isReady);
    },

    /** The replica that the front-end uses as leader. */
    get leader(): SimProcess | undefined {
      const leader = frontend.running?.status().leader;
      return leader === undefined ? undefined : orders[leader - 1];
    },

    start(machine: Machine): void {
      if (!machine.isRunning) processes.find((process) => process.machine === machine)?.start();
    },

    kill(machine: Machine): void {
      processes.find((process) => process.machine === machine)?.kill();
    },

    /**
     * Whether the server is in the middle of an order. An order server is until the order is in every running log that
     * should get it. A catalog is while any order is in progress.
     */
    isMidOrder(machine: Machine): boolean {
      const running = orders.filter((server) => server.machine.isRunning);
      const numbersAt = ({ name }: Machine) => [...(tradesInProgress.get(name)?.values() ?? [])];
      if (catalogs.some((catalog) => catalog.machine === machine))
        return running.some((server) => numbersAt(server.machine).length > 0);
      const recipients = running.filter((server) => hasLeader || server.machine === machine);
      const logs = recipients.map((server) => orderFiles[orders.indexOf(server)]?.rows ?? []);
      return numbersAt(machine).some((number) =>
        logs.some((log) => !log.some((order) => order.number === number)),
      );
    },

    get finalState(): FinalState {
      return {
        logs: orderFiles.map(({ rows }) => rows),
        taken: catalogFiles.map(({ rows }) => new Map(rows.map(({ name, volume }) => [name, volume]))),
      };
    },
  };
}
export type CourseCluster = ReturnType<typeof createCourseCluster>;
