/** Pure functions that give a verdict on each promise of GUARANTEES.md, from what the shoppers have observed. */

import { quorumStatusOf } from "../../src/health/majority.ts";
import type { StateComparison } from "../../src/processes/replica/state-comparison.ts";
import type { ClusterStatus } from "../../src/protocol/process.ts";
import { type PromiseName, type PromiseVerdict, promiseNames } from "../../src/ui/model/frames.ts";
import { plural } from "../../src/ui/shared/format.ts";
import type { CheckerRule } from "../check/verdict.ts";

/** Maps a checker rule to the promise that it verifies. Unlisted rules belong to `linearizable`. */
const promiseByCheckerRule: Partial<Record<CheckerRule, PromiseName>> = {
  "lost-order": "durable",
  "hold-lost": "durable",
  "duplicate-number": "exactly-once",
  "duplicate-position": "exactly-once",
  "key-two-numbers": "exactly-once",
  "answer-changed": "exactly-once",
  "cancelled-twice": "exactly-once",
  "hold-ended-twice": "exactly-once",
  "negative-stock": "never-oversold",
  value: "never-oversold",
  "quantity-limit": "never-oversold",
  "key-two-outcomes": "honest",
  "refused-in-stock": "honest",
  "phantom-order": "honest",
  "phantom-cancellation": "honest",
};

export interface Contradiction {
  /** The promise that the contradiction breaks. */
  readonly promise: PromiseName;
  readonly message: string;
}

/**
 * Whether client errors are to be expected in this state of the cluster: if it has no majority, or if a front-end
 * hangs, is down or is cut off.
 */
export function areClientErrorsExpected(cluster: ClusterStatus): boolean {
  const frontends = cluster.processes.filter(({ role }) => role === "frontend");
  const isAway = ({ name, life, silent }: (typeof frontends)[number]): boolean =>
    life !== "ready" ||
    silent === true ||
    (cluster.links?.cuts.some(({ from, to }) => from === name || to === name) ?? false);
  return quorumStatusOf(cluster).spare < 0 || frontends.some(isAway);
}

/** Everything that the console's shoppers and checkers have observed since the shoppers were started. */
export interface ShopperFindings {
  readonly at: number;
  /** Operations that the checkers have examined. */
  readonly operations: number;
  readonly orders: number;
  readonly reads: number;
  /** The number of orders that a later query found exactly as they had been acknowledged. */
  readonly verified: number;
  /** The number of orders that were sent again with the same idempotency key. */
  readonly repeated: number;
  /** Requests that got an error, or no answer, and were repeated until their outcome was known. */
  readonly failed: number;
  /** The number of errors that clients saw while the cluster was healthy enough to answer (see `areClientErrorsExpected`). */
  readonly errors: number;
  /** The longest time between two consecutive orders. */
  readonly gapMs: number;
  readonly states: StateComparison;
  readonly violations: readonly { readonly rule: CheckerRule; readonly history: string }[];
  /** Contradictory answers that the shoppers detected without the help of the history checkers. */
  readonly mismatches: readonly Contradiction[];
}

export function judgePromises(findings: ShopperFindings): readonly PromiseVerdict[] {
  const { operations, orders, reads, verified, repeated, failed, errors, gapMs, states } = findings;
  const judged = (count: number, evidence: string) => ({ isJudged: count > 0, evidence });
  const evidence = {
    durable: judged(verified, `${plural(verified, "order")} found again, as confirmed`),
    "exactly-once": judged(repeated, `${plural(repeated, "order")} sent again, with the same answer`),
    "never-oversold": judged(orders, `${plural(orders, "order")} on stock that was never below zero`),
    linearizable: judged(reads, `${plural(operations, "operation")} in one order that explains every answer`),
    identical: judged(
      states.kind === "equal" ? 1 : 0,
      states.kind === "equal"
        ? `all replicas have the same state at position ${states.position}`
        : "no common position yet",
    ),
    available: judged(
      orders,
      `no client saw an error while a majority and all front-ends worked; the longest time without a new order was ${(gapMs / 1_000).toFixed(1)} s`,
    ),
    honest: judged(
      failed,
      `${plural(failed, "request")} failed, and each was carried out once or not at all`,
    ),
  } as const satisfies Record<PromiseName, unknown>;
  const broken = new Map<PromiseName, string>();
  for (const { rule, history } of findings.violations) {
    const name = promiseByCheckerRule[rule] ?? "linearizable";
    if (!broken.has(name)) broken.set(name, history);
  }
  for (const { promise, message } of findings.mismatches)
    if (!broken.has(promise)) broken.set(promise, message);
  if (errors > 0)
    broken.set(
      "available",
      `${plural(errors, "request")} of clients failed although a majority and all front-ends worked.`,
    );
  if (states.kind === "different") {
    const hashes = states.hashes.map(({ name, hash }) => `${name} has ${hash}`);
    broken.set("identical", `At position ${states.position}:\n${hashes.join("\n")}`);
  }
  return promiseNames.map((name): PromiseVerdict => {
    const history = broken.get(name);
    const { isJudged, evidence: seen } = evidence[name];
    if (history !== undefined)
      return {
        name,
        verdict: "broken",
        evidence: plural(operations, "operation"),
        judgedAt: findings.at,
        history,
      };
    if (isJudged) return { name, verdict: "holds", evidence: seen, judgedAt: findings.at };
    const missing =
      name === "honest" ? "no request has failed yet: break something" : "too little was seen yet";
    return { name, verdict: "not-judged", evidence: missing, judgedAt: null };
  });
}
