/**
 * One simulated run of the published protocol. A few clients place a few orders while faults are injected. Then all
 * faults are repaired, and all items and orders are read once more. The same checkers as for Bazaar then verify the
 * recorded history.
 */
import type { MarketDefinition } from "../../../src/market/definition/definition.ts";
import type { HistoryHeader, Recording } from "../../check/history.ts";
import { Nemesis } from "../faults/nemesis.ts";
import type { Schedule } from "../machines/schedule.ts";
import {
  findViolations,
  formatViolation,
  type ProvenViolation,
  quantityOfNthOrder,
} from "../world/course-violations.ts";
import { judgeBySearch } from "../world/judge.ts";
import { describeProcesses } from "../world/process.ts";
import type { FaultModel } from "../world/task.ts";
import { PromiseBroken, type SimulatedRun, type SimulatedRunOptions, type World } from "../world/world.ts";
import { CourseCluster } from "./cluster.ts";
import { type CourseOrderPlan, CourseShoppers } from "./shoppers.ts";

/**
 * Thrown if the consistency checkers reject a recorded history. `violations` lists which of the known kinds of
 * violation occur in that history.
 */
export class ViolationFound extends PromiseBroken {
  override readonly name = "ViolationFound";
  readonly violations: readonly ProvenViolation[];

  constructor(message: string, { operations }: Recording, violations: readonly ProvenViolation[]) {
    super(message, operations);
    this.violations = violations;
  }
}

/**
 * Items with ample stock. Each order of such an item has a different power of four as its quantity, so the stock shows
 * how often each order was carried out (see course-violations.ts).
 */
const plentifulItems = ["Lamp", "Rope", "Chair"];
const ordersPerItem = 6;
/** Items with a stock of one unit. Each is ordered by only one client. */
const singleUnitItems = ["Vase", "Clock", "Globe", "Mirror"];
const clientCount = 3;

const definition: MarketDefinition = {
  name: "simulated",
  resource: "stocks",
  currency: "USD",
  sides: ["buy"],
  items: [
    ...plentifulItems.map((name) => ({ name, priceMinor: 500, quantity: 10_000 })),
    ...singleUnitItems.map((name) => ({ name, priceMinor: 9_900, quantity: 1 })),
  ],
};

/** Plans all orders of one simulated run, at random times within its first `ms` milliseconds. */
function planOrders(schedule: Schedule, ms: number): readonly CourseOrderPlan[] {
  const plan = (item: string, quantity: number): CourseOrderPlan => {
    return { item, quantity, dueMs: schedule.now + schedule.random() * 0.9 * ms };
  };
  const digits = Array.from({ length: ordersPerItem }, (_, digit) => digit);
  return [
    ...plentifulItems.flatMap((item) => digits.map((digit) => plan(item, quantityOfNthOrder(digit)))),
    ...singleUnitItems.map((item) => plan(item, 1)),
  ];
}

/** Time limit for all answers after the last fault. */
const recoveryTimeoutMs = 60_000;
/** How long the run waits before its final reads, so that every message has arrived and every timeout has expired. */
const waitBeforeFinalReadsMs = 5_000;

/**
 * Roughly how long one order takes. A fault that should interrupt an order is injected within this time of the order's
 * start.
 */
const orderDurationMs = 6;

export class SimulatedCourseRun implements SimulatedRun {
  readonly clients: CourseShoppers;
  readonly #options: SimulatedRunOptions;
  readonly #world: World;
  readonly #cluster: CourseCluster;
  readonly #nemesis: Nemesis;

  constructor(world: World, options: SimulatedRunOptions, model?: FaultModel) {
    this.#options = options;
    this.#world = world;
    const { schedule } = world;
    this.#cluster = new CourseCluster(world.network, definition);
    this.#nemesis = new Nemesis(this.#cluster, this.#cluster.drawFaultProfile(model));
    const strikeChance = schedule.pick([0.1, 0.4]);
    this.clients = new CourseShoppers(schedule, {
      resource: definition.resource,
      items: definition.items.map(({ name }) => name),
      port: this.#cluster.frontendPort,
      onOrder: () => this.#nemesis.maybeInjectSoon(strikeChance, undefined, orderDurationMs),
    });
  }

  async live(): Promise<void> {
    const { schedule } = this.#world;
    const { ms, faults } = this.#options;
    for (const machine of this.#cluster.machines) this.#cluster.start(machine);
    await this.#waitUntil("all are ready", () => this.#cluster.isReady);
    const plans = planOrders(schedule, ms);
    // Without faults there is only one client, so that no operations overlap.
    const lanes = faults ? clientCount : 1;
    for (let lane = 0; lane < lanes; lane++) {
      void this.clients.start(plans.filter((_, i) => i % lanes === lane));
    }
    if (faults) this.#nemesis.start();
    await schedule.run(schedule.now + ms);
    schedule.trace(() => "== end of the fault phase");
    this.#nemesis.end();
    this.clients.stop();
    await this.#waitUntil("all are ready again", () => this.#cluster.isReady);
    await this.#waitUntil("all is answered", () => !this.clients.isBusy);
    await schedule.run(schedule.now + waitBeforeFinalReadsMs);
    void this.clients.readEverything();
    await this.#waitUntil("everything is shown", () => !this.clients.isBusy);
    this.#checkHistory();
  }

  #waitUntil(what: string, condition: () => boolean): Promise<void> {
    return this.#world.runUntil(what, recoveryTimeoutMs, condition, () =>
      describeProcesses(this.#cluster.processes),
    );
  }

  #checkHistory(): void {
    const initial = definition.items.map(({ name, quantity, priceMinor }) => {
      return { item: name, quantity, volume: 0, priceMinor };
    });
    const header: HistoryHeader = { complete: true, positions: false, initial };
    const operations = this.clients.history;
    const whole = { header, operations };
    const { orderLogs: logs, unitsTaken: taken } = this.#cluster;
    const violations = findViolations(whole, { logs, taken });
    const wrong =
      violations.length > 0
        ? violations.map(formatViolation).join("\n\n")
        : judgeBySearch({ header, operations });
    if (wrong !== undefined) throw new ViolationFound(wrong, whole, violations);
  }
}
