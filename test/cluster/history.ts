/**
 * Runs one simulated history. Clients propose entries and read, while a Raft group and its lease holders suffer faults
 * chosen by the seed. Then the faults stop, and the group must reach agreement within a time limit.
 */

import { repeatedlyHangMinorityOfDisks } from "../../lab/sim/faults/common-faults.ts";
import { Coverage } from "../../lab/sim/world/coverage.ts";
import { observeFailovers } from "../../lab/sim/world/failover-observer.ts";
import { assert, present } from "../../src/lib/assert.ts";
import { integerBetween, seededRandom } from "../../src/lib/random.ts";
import { Clients } from "./clients.ts";
import { LogCluster } from "./cluster.ts";
import { reachAgreement, watchAnswers, watchCommits } from "./liveness.ts";
import { LogFaults } from "./log-faults.ts";
import { Operator } from "./operator.ts";
import type { BrokenRule } from "./rule-breaker.ts";

export interface HistoryOptions {
  readonly seed: number;
  /** The number of initial members. By default it is chosen at random from the seed. */
  readonly members?: number;
  readonly faults?: boolean;
  /** Whether members are added and removed during the run. By default this is chosen at random from the seed. */
  readonly changes?: boolean;
  /** Whether the only fault is that a minority of the disks hang. By default this is chosen at random from the seed. */
  readonly hungDisks?: boolean;
  /** A protocol rule to break on purpose, to check that the invariants detect the bug. */
  readonly broken?: BrokenRule | undefined;
  readonly coverage?: Coverage;
  readonly trace?: (line: string) => void;
}

export interface HistoryResult {
  readonly hash: number;
  readonly steps: number;
  readonly committed: number;
}

/** Runs one simulation of a Raft group. Throws `AssertionError` if an invariant is violated. */
export function runHistory(options: HistoryOptions): HistoryResult {
  const { seed, faults = true, broken, trace, coverage = new Coverage("log") } = options;
  const hungDisks = faults && (options.hungDisks ?? createIndependentRandom(seed, 0x68_756e67)() < 0.04);
  const changes = planMembershipChanges(hungDisks ? { ...options, changes: false } : options);
  const cluster = new LogCluster({
    seed,
    trace,
    coverage,
    size: options.members,
    spare: changes.spare,
    broken,
  });
  const { schedule, machines, invariants } = cluster;
  const clients = new Clients(cluster, createIndependentRandom(seed, 0x72_6561)() < 0.2);
  const operator = new Operator(cluster, changes.everyMs);
  const logFaults = new LogFaults(cluster);
  const observeStep = observeFailovers(schedule, coverage);
  cluster.onStep = ({ machine, running }, input) => {
    observeStep(running, input);
    logFaults.failovers.onStep(machine, running, input);
  };
  for (const machine of machines) cluster.start(machine);
  clients.start();
  operator.start();
  if (hungDisks) {
    repeatedlyHangMinorityOfDisks(cluster, () => clients.haveStopped);
    watchAnswers(cluster, clients);
  } else {
    if (faults) logFaults.start();
    if (!faults || logFaults.targetsOnlyHolders) watchCommits(cluster, clients);
  }
  schedule.runNow(schedule.pick([1_500, 4_000, 4_000, 8_000, 20_000]));
  if (!faults) checkFaultFreeRun(cluster);
  schedule.trace(() => "== the faults end");
  operator.stop();
  logFaults.end();
  reachAgreement(cluster, clients);
  return { hash: schedule.hash >>> 0, steps: schedule.steps, committed: invariants.committedMax };
}

/**
 * Checks that a run without faults delivered entries and needed very few elections. It allows a few, because the first
 * leader may transfer leadership.
 */
function checkFaultFreeRun({ leader, invariants }: LogCluster): void {
  const { term } = present(leader, "a leader, with no fault").running;
  assert(term <= 4, () => `term ${term} was reached without a fault`);
  assert(invariants.deliveredMax > 0, "something was delivered");
}

/**
 * Creates an independent random generator for an optional feature of the simulation, so that adding the feature does
 * not change the runs of seeds that do not use it.
 */
function createIndependentRandom(seed: number, salt: number): () => number {
  return seededRandom(seed ^ salt);
}

/**
 * Decides how many spare replicas may join during a run, and how often the membership changes. For half of all seeds,
 * the membership never changes.
 */
function planMembershipChanges({ seed, faults = true, changes }: HistoryOptions): {
  spare: number;
  everyMs: number;
} {
  const random = createIndependentRandom(seed, 0x6d62_7273);
  if (!faults || !(changes ?? random() < 0.5)) return { spare: 0, everyMs: 0 };
  return {
    spare: integerBetween(random, 1, 4),
    everyMs: [80, 300, 1_000][integerBetween(random, 0, 2)] ?? 0,
  };
}
