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
import type { CourseItem, CourseOrder } from "../../../published/protocol/messages.ts";
import type { OrderReplica } from "../../../published/tiers/order.ts";
import { createCodecs } from "../../../published/wires/all.ts";
import type { ServiceAddress } from "../../../src/lib/net/address.ts";
import type { MarketDefinition } from "../../../src/market/definition/definition.ts";
import { designs } from "../../../src/protocol/designs.ts";
import type { DialectName } from "../../../src/protocol/dialects.ts";
import type { ProcessHost, RunningProcess } from "../../../src/protocol/process.ts";
import type { SimulatedSystem } from "../faults/nemesis.ts";
import type { Machine } from "../machines/machine.ts";
import type { Network } from "../machines/network.ts";
import type { Schedule } from "../machines/schedule.ts";
import { simulatedClusterName } from "../modules/net.ts";
import { Coverage } from "../world/coverage.ts";
import type { FinalState } from "../world/order-effects.ts";
import { addressesOfRole, type ProcessEvents, SimProcess, simulatedAddress } from "../world/process.ts";
import { MessageLoss } from "./message-loss.ts";
import { dataDirectory, StoredFile } from "./stored-file.ts";

const frontendAddress = simulatedAddress("frontend", 1);

export class CourseCluster implements SimulatedSystem {
  readonly schedule: Schedule;
  readonly network: Network;
  readonly coverage = new Coverage("market");
  readonly orders: readonly SimProcess[];
  readonly catalogs: readonly SimProcess[];
  readonly frontend: SimProcess;
  readonly messageLoss = new MessageLoss();
  readonly frontendPort = frontendAddress.port;
  /**
   * The replicas whose disks the fault injector may disturb: none, because the published protocol is simulated without
   * disk faults.
   */
  readonly replicas = [];
  /** The trades in progress at each order replica, by its name. */
  readonly #tradesInProgress = new Map<string, OrderReplica["executing"]>();
  readonly #hasLeader: boolean;
  /** In the sequence of `orders` and `catalogs`. */
  readonly #orderFiles: readonly StoredFile<CourseOrder>[];
  readonly #catalogFiles: readonly StoredFile<CourseItem>[];

  constructor(network: Network, protocol: DialectName, market: MarketDefinition) {
    this.schedule = network.schedule;
    this.network = network;
    network.tap = this.messageLoss;
    this.#hasLeader = designs[protocol].replicates === "orders";
    const orders = addressesOfRole("order", this.#hasLeader ? 3 : 2);
    const catalogs = addressesOfRole("catalog", this.#hasLeader ? 1 : 2);
    const codecs = (self: ServiceAddress) => createCodecs(protocol, market, self);
    this.#orderFiles = orders.map((self) => new StoredFile(self.name, codecs(self).orderFile));
    this.#catalogFiles = catalogs.map((self) => new StoredFile(self.name, codecs(self).catalogFile));
    // Randomly run with or without a cache. Without a cache, clients see errors in the catalog's stock at once. With
    // one, they can also get stale reads.
    const cache = this.schedule.pick([0, 8]);
    const listen = frontendAddress;
    const common = ({ name, id }: ServiceAddress) => {
      return {
        ...({ log: "course", protocol, orders, catalogs, frontend: listen, market, cache } as const),
        cluster: simulatedClusterName,
        name,
        id,
        directory: dataDirectory(name),
      } as const;
    };
    this.orders = orders.map((self) =>
      this.#createProcess(self, async (host) => {
        const running = await startCourseOrder({ ...common(self), role: "order" }, host);
        this.#tradesInProgress.set(self.name, running.executing);
        return running;
      }),
    );
    this.catalogs = catalogs.map((self) =>
      this.#createProcess(self, (host) => startCourseCatalog({ ...common(self), role: "catalog" }, host)),
    );
    this.frontend = this.#createProcess(listen, (host) =>
      startCourseFrontend({ ...common(listen), role: "frontend", listen }, host),
    );
  }

  get processes(): readonly SimProcess[] {
    return [...this.orders, ...this.catalogs, this.frontend];
  }

  get machines(): readonly Machine[] {
    return this.processes.map(({ machine }) => machine);
  }

  get isReady(): boolean {
    return this.processes.every((process) => process.isReady);
  }

  /** The replica that the front-end uses as leader. */
  get leader(): SimProcess | undefined {
    const leader = this.frontend.running?.status().leader;
    return leader === undefined ? undefined : this.orders[leader - 1];
  }

  start(machine: Machine): void {
    if (!machine.isRunning) this.processes.find((process) => process.machine === machine)?.start();
  }

  kill(machine: Machine): void {
    this.processes.find((process) => process.machine === machine)?.kill();
  }

  /**
   * Whether the server is in the middle of an order. An order server is until the order is in every running log that
   * should get it. A catalog is while any order is in progress.
   */
  isMidOrder(machine: Machine): boolean {
    const running = this.orders.filter((server) => server.machine.isRunning);
    const numbersAt = ({ name }: Machine) => [...(this.#tradesInProgress.get(name)?.values() ?? [])];
    if (this.catalogs.some((catalog) => catalog.machine === machine))
      return running.some((server) => numbersAt(server.machine).length > 0);
    const recipients = running.filter((server) => this.#hasLeader || server.machine === machine);
    const logs = recipients.map((server) => this.#orderFiles[this.orders.indexOf(server)]?.rows ?? []);
    return numbersAt(machine).some((number) =>
      logs.some((log) => !log.some((order) => order.number === number)),
    );
  }

  get finalState(): FinalState {
    return {
      logs: this.#orderFiles.map(({ rows }) => rows),
      taken: this.#catalogFiles.map(({ rows }) => new Map(rows.map(({ name, volume }) => [name, volume]))),
    };
  }

  #createProcess(self: ServiceAddress, run: (host: ProcessHost) => Promise<RunningProcess>): SimProcess {
    const failed = (_: SimProcess, error: unknown): void => this.schedule.fail(error);
    const emitted: ProcessEvents["emitted"] = ({ name }, event) => {
      if ("text" in event) this.schedule.trace(() => `${name}: ${event.text}`);
    };
    const events: ProcessEvents = { emitted, died: failed, refused: failed };
    return new SimProcess(self, this.network, events, run);
  }
}
