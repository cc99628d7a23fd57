/**
 * One simulated run of a published protocol. A few clients place a few orders while faults are injected. Then all
 * faults are repaired, and all items and orders are read once more. The same checkers as for Bazaar then verify the
 * recorded history.
 */
import type { DialectName } from "../../../src/protocol/dialects.ts";
import type { HistoryHeader, Recording } from "../../check/history.ts";
import { Nemesis } from "../faults/nemesis.ts";
import {
  catalogComparisonReads,
  findViolations,
  formatViolation,
  historyToCheck,
  type ProvenViolation,
} from "../world/course-violations.ts";
import { judgeBySearch } from "../world/judge.ts";
import { describeProcesses } from "../world/process.ts";
import type { FaultModel } from "../world/task.ts";
import { PromiseBroken, type SimulatedRun, type SimulatedRunOptions, type World } from "../world/world.ts";
import { createCourseCluster } from "./cluster.ts";
import { expectations } from "./expectations.ts";
import { drawFaultProfile } from "./faults.ts";
import { createCourseShoppers } from "./shoppers.ts";
import { clientCount, orderDurationMs, planRequests, simulatedMarket } from "./workload.ts";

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

/** Time limit for all answers after the last fault. */
const recoveryTimeoutMs = 60_000;
/**
 * How long the run waits before its final reads, so that every message has arrived, every timeout has expired, and a
 * heartbeat has found every server.
 */
const waitBeforeFinalReadsMs = 15_000;

export function createCourseRun(
  world: World,
  { ms, faults }: SimulatedRunOptions,
  protocol: DialectName,
  model?: FaultModel,
): SimulatedRun {
  const { schedule } = world;
  const { orderNumbers } = expectations[protocol];
  const cluster = createCourseCluster(world.network, protocol, simulatedMarket);
  const nemesis = new Nemesis(cluster, drawFaultProfile(cluster, model));
  const strikeChance = schedule.pick([0.1, 0.4]);
  const clients = createCourseShoppers(schedule, {
    resource: simulatedMarket.resource,
    items: simulatedMarket.items.map(({ name }) => name),
    port: cluster.frontendPort,
    queriesOrders: orderNumbers === "checked",
    onOrder: () => nemesis.maybeInjectSoon(strikeChance, undefined, orderDurationMs),
  });

  function waitUntil(what: string, condition: () => boolean): Promise<void> {
    return world.runUntil(what, recoveryTimeoutMs, condition, () => describeProcesses(cluster.processes));
  }

  function checkHistory(): void {
    const initial = simulatedMarket.items.map(({ name, quantity, priceMinor }) => {
      return { item: name, quantity, volume: 0, priceMinor };
    });
    const header: HistoryHeader = { complete: true, positions: false, initial };
    const whole = { header, operations: clients.history };
    const violations = findViolations(whole, cluster.finalState, orderNumbers);
    const wrong =
      violations.length > 0
        ? violations.map((violation) => formatViolation(violation, orderNumbers)).join("\n\n")
        : judgeBySearch(historyToCheck(whole, orderNumbers));
    if (wrong !== undefined) throw new ViolationFound(wrong, whole, violations);
  }

  return {
    clients,

    async live(): Promise<void> {
      for (const machine of cluster.machines) cluster.start(machine);
      await waitUntil("all are ready", () => cluster.isReady);
      const plans = planRequests(schedule, ms);
      // Without faults there is only one client, so that no operations overlap.
      const lanes = faults ? clientCount : 1;
      for (let lane = 0; lane < lanes; lane++) {
        void clients.start(plans.filter((plan) => plan.lane % lanes === lane));
      }
      if (faults && nemesis.profile.faults.length > 0) nemesis.start();
      await schedule.run(schedule.now + ms);
      schedule.trace(() => "== end of the fault phase");
      nemesis.end();
      clients.stop();
      await waitUntil("all are ready again", () => cluster.isReady);
      await waitUntil("all is answered", () => !clients.isBusy);
      await schedule.run(schedule.now + waitBeforeFinalReadsMs);
      void clients.readEverything();
      await waitUntil("everything is shown", () => !clients.isBusy);
      if (cluster.catalogs.length > 1) {
        void clients.listItems(catalogComparisonReads);
        await waitUntil("each catalog has listed its items", () => !clients.isBusy);
      }
      checkHistory();
    },
  };
}
