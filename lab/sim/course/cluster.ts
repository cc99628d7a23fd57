/**
 * The published protocol (lab/course) as `up --log course` starts it: a catalog, three order replicas and a
 * front-end, each on a machine of its own. The protocol is unsafe. It is here to prove that the simulator and the
 * checkers find its violations.
 */

import type { ServiceAddress } from "../../../src/lib/net/address.ts";
import type { MarketDefinition } from "../../../src/market/definition/definition.ts";
import type { ProcessHost, RunningProcess } from "../../../src/protocol/process.ts";
import { startCourseCatalog } from "../../course/catalog.ts";
import { readLines } from "../../course/files.ts";
import { startCourseFrontend } from "../../course/frontend.ts";
import type { CourseItem, CourseOrder } from "../../course/messages.ts";
import { startCourseOrder } from "../../course/order.ts";
import { commonFaults } from "../faults/common-faults.ts";
import type { Fault, FaultProfile, SimulatedSystem } from "../faults/nemesis.ts";
import type { Machine } from "../machines/machine.ts";
import type { Network } from "../machines/network.ts";
import type { Schedule } from "../machines/schedule.ts";
import { simulatedCluster } from "../modules/net.ts";
import { textAt } from "../modules/text-files.ts";
import { Coverage } from "../world/coverage.ts";
import { type ProcessEvents, SimProcess } from "../world/process.ts";

const at = (name: string, id: number, port: number): ServiceAddress => ({
  id,
  name,
  host: "simulated",
  port,
});
const orderAddresses = [1, 2, 3].map((id) => at(`order-${id}`, id, 1_000 + id));
const catalogAddress = at("catalog-1", 1, 2_001);
const frontendAddress = at("frontend-1", 1, 3_001);

const directoryOf = (name: string): string => `/${name}`;

export class CourseCluster implements SimulatedSystem {
  readonly schedule: Schedule;
  readonly network: Network;
  readonly coverage = new Coverage("market");
  readonly orders: readonly SimProcess[];
  readonly catalog: SimProcess;
  readonly frontend: SimProcess;
  readonly frontendPort = frontendAddress.port;
  /** No fault concerns their disks. */
  readonly replicas = [];

  constructor(network: Network, market: MarketDefinition) {
    this.schedule = network.schedule;
    this.network = network;
    const [orders, catalog, listen] = [orderAddresses, catalogAddress, frontendAddress];
    const common = ({ name, id }: ServiceAddress) => {
      return { log: "course", cluster: simulatedCluster, name, id, directory: directoryOf(name) } as const;
    };
    this.orders = orders.map((self) =>
      this.#process(self, (host) =>
        startCourseOrder({ ...common(self), role: "order", orders, catalog }, host),
      ),
    );
    this.catalog = this.#process(catalog, (host) =>
      startCourseCatalog({ ...common(catalog), role: "catalog", listen: catalog, market }, host),
    );
    // Without a cache, clients see the effects on the stock; with one, also those of the cache.
    const cache = this.schedule.pick([0, 8]);
    this.frontend = this.#process(listen, (host) =>
      startCourseFrontend(
        { ...common(listen), role: "frontend", orders, catalog, listen, cache, market },
        host,
      ),
    );
  }

  get processes(): readonly SimProcess[] {
    return [...this.orders, this.catalog, this.frontend];
  }

  get machines(): readonly Machine[] {
    return this.processes.map(({ machine }) => machine);
  }

  get isReady(): boolean {
    return this.processes.every((process) => process.isReady);
  }

  /** The replica that the front-end uses as leader. */
  get #leader(): SimProcess | undefined {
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
   * The faults that the protocol claims to tolerate: one order replica at a time is killed or paused, and connections
   * are cut and healed. The catalog and the front-end stay up, and no disk fails.
   */
  drawProfile(): FaultProfile {
    const { schedule, network } = this;
    const isUp = ({ machine, isReady }: SimProcess): boolean => isReady && !machine.isPaused;
    const alone =
      (fault: Fault): Fault =>
      (nemesis, machine) => {
        if (this.orders.every(isUp)) fault(nemesis, machine);
      };
    /** Isolate one replica from the other two, or cut two random processes, in one or both directions. */
    const cut: Fault = (nemesis, machine) => {
      const others = schedule.chance(0.5)
        ? this.orders.map((order) => order.machine)
        : [schedule.pick(this.machines)];
      const isBothWays = schedule.chance(0.5);
      for (const other of others) {
        if (other === machine) continue;
        network.cut(machine, other);
        if (isBothWays) network.cut(other, machine);
      }
      nemesis.later(nemesis.durationMs(500, 2_000, 6_000), () => network.heal());
    };
    return {
      faults: [alone(commonFaults.kill), alone(commonFaults.pause), cut],
      everyMs: schedule.pick([800, 2_000, 5_000]),
      all: 0,
      target: () => {
        const leader = schedule.chance(0.7) ? this.#leader : undefined;
        return (leader ?? schedule.pick(this.orders)).machine;
      },
    };
  }

  /** The order log of each replica. */
  get logs(): readonly (readonly CourseOrder[])[] {
    return this.orders.map(
      ({ name }) => readLines<CourseOrder>(textAt(`${directoryOf(name)}/orders.log`) ?? "").lines,
    );
  }

  /** Units of each item that were taken, from the catalog's file. */
  get taken(): ReadonlyMap<string, number> {
    const text = textAt(`${directoryOf(this.catalog.name)}/stock.json`) ?? "";
    const [items = []] = readLines<readonly CourseItem[]>(text).lines;
    return new Map(items.map(({ name, volume }) => [name, volume]));
  }

  #process(self: ServiceAddress, run: (host: ProcessHost) => Promise<RunningProcess>): SimProcess {
    const failed = (_: SimProcess, error: unknown): void => this.schedule.fail(error);
    const events: ProcessEvents = { emitted: () => {}, died: failed, refused: failed };
    return new SimProcess(self, this.network, events, run);
  }
}
