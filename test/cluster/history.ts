/**
 * Runs one history: a group and its lease holders suffer the faults of a seed while clients propose and read.
 * Then the faults end, and the group must reach agreement in time.
 */

import { hangMinority } from "../../lab/sim/faults/common-faults.ts";
import { Coverage } from "../../lab/sim/world/coverage.ts";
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
  /** The number of members; drawn from the seed if not given. */
  readonly members?: number;
  readonly faults?: boolean;
  /** Whether members are added and removed; drawn from the seed if not given. */
  readonly changes?: boolean;
  /** Whether the disks of a minority hang and nothing else happens; drawn from the seed if not given. */
  readonly hungDisks?: boolean;
  /** Break a rule on purpose, to check that the invariants detect it. */
  readonly broken?: BrokenRule | undefined;
  readonly coverage?: Coverage;
  readonly trace?: (line: string) => void;
}

export interface Verdict {
  readonly hash: number;
  readonly steps: number;
  readonly committed: number;
}

/** Throws `AssertionError` if an invariant was violated. */
export function runHistory(options: HistoryOptions): Verdict {
  const { seed, faults = true, broken, trace, coverage = new Coverage("log") } = options;
  const hungDisks = faults && (options.hungDisks ?? separateRandom(seed, 0x68_756e67)() < 0.04);
  const changes = changesOf(hungDisks ? { ...options, changes: false } : options);
  const cluster = new LogCluster({
    seed,
    trace,
    coverage,
    size: options.members,
    spare: changes.spare,
    broken,
  });
  const { schedule, machines, invariants } = cluster;
  const clients = new Clients(cluster, separateRandom(seed, 0x72_6561)() < 0.2);
  const operator = new Operator(cluster, changes.everyMs);
  const logFaults = new LogFaults(cluster);
  for (const machine of machines) cluster.start(machine);
  clients.start();
  operator.start();
  if (hungDisks) {
    hangMinority(cluster, () => clients.haveStopped);
    watchAnswers(cluster, clients);
  } else {
    if (faults) logFaults.start();
    if (!faults || logFaults.sparesReplicas) watchCommits(cluster, clients);
  }
  schedule.runNow(schedule.pick([1_500, 4_000, 4_000, 8_000, 20_000]));
  if (!faults) checkFaultFreeRun(cluster);
  schedule.trace(() => "== the faults end");
  operator.stop();
  logFaults.nemesis.end();
  reachAgreement(cluster, clients);
  return { hash: schedule.hash >>> 0, steps: schedule.steps, committed: invariants.committedMax };
}

/** Without faults there are very few elections: the first leader may have to transfer leadership. */
function checkFaultFreeRun({ leader, invariants }: LogCluster): void {
  const { term } = present(leader, "a leader, with no fault").running;
  assert(term <= 4, () => `term ${term} was reached without a fault`);
  assert(invariants.deliveredMax > 0, "something was delivered");
}

/**
 * A separate random generator for features that only some histories have, so that the other histories stay
 * unchanged.
 */
function separateRandom(seed: number, salt: number): () => number {
  return seededRandom(seed ^ salt);
}

/** Half of all histories change their members. */
function changesOf({ seed, faults = true, changes }: HistoryOptions): { spare: number; everyMs: number } {
  const random = separateRandom(seed, 0x6d62_7273);
  if (!faults || !(changes ?? random() < 0.5)) return { spare: 0, everyMs: 0 };
  return {
    spare: integerBetween(random, 1, 4),
    everyMs: [80, 300, 1_000][integerBetween(random, 0, 2)] ?? 0,
  };
}
