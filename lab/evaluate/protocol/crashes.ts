/** What a published system's clients notice when a server is killed and restarted, on its protocol and on Bazaar. */
import { setTimeout as sleep } from "node:timers/promises";
import { present } from "../../../src/lib/assert.ts";
import { exitCodes } from "../../../src/lib/command-line/command-failure.ts";
import type { DialectName } from "../../../src/protocol/dialects.ts";
import type { Market } from "../../harness/market.ts";
import { eventually, poll } from "../../harness/wait.ts";
import type { OrderOutcome } from "../../shopper/options.ts";
import { formatCount } from "../../shopper/report-text.ts";
import { formatNumber } from "../charts.ts";
import { type EvaluationOptions, withMarkets } from "../experiment-market.ts";
import type { FaultRun } from "../faults.ts";
import { type Figure, type ReportSection, sumField } from "../report.ts";
import { orderRateChart, orderRateLegend, sampleLoad } from "../sampled-load.ts";
import { readBazaarRecords, readPublishedRecords } from "./market-records.ts";
import { type Reconciliation, reconcile } from "./reconcile.ts";
import { describeReconciliation, summarizeReconciliation } from "./reconciliation-text.ts";
import {
  type ClientCounts,
  clientCounts,
  clientOptions,
  itemNameOf,
  type System,
  systemName,
  systemOptions,
} from "./systems.ts";

const roundsPerSecond = 40;
const catchUpTimeoutMs = 10_000;
/** A cache that held all items would leave the catalogs idle. */
const cacheSize = 3;
/** Before the kill, while the server is down, and after its restart. In a full run, the last two outlast any heartbeat. */
const phasesMs = { full: [3_000, 7_000, 7_000], quick: [500, 1_000, 500] } as const;

type Role = "follower" | "leader" | "catalog" | "order server";

const rolesToKill = (protocol: DialectName): readonly Role[] =>
  protocol === "pygmy" ? ["catalog", "order server"] : ["follower", "leader"];

interface Crash extends ClientCounts, Pick<FaultRun, "rates" | "longestGapMs"> {
  readonly role: Role;
  readonly victim: string;
  /** The kill and the restart, in seconds since the clients started. */
  readonly marks: readonly { readonly at: number; readonly label: string }[];
}

export interface CrashRun extends ReplicaVerdict {
  readonly system: System;
  readonly crashes: readonly Crash[];
  readonly reconciliation: Reconciliation;
}

interface ReplicaVerdict {
  /** The verdict of `bazaar check` on the order replicas. Pygmy's order servers do not replicate their logs. */
  readonly replicas: "equal" | "of different lengths" | "not equal" | "not compared";
  /** The output of `bazaar check`, if it failed. */
  readonly problem?: string;
}

async function chooseVictim(market: Market, role: Role): Promise<string> {
  if (role === "catalog") return "catalog-1";
  if (role === "follower") return present((await market.followers())[0], "a follower");
  return role === "leader" ? await market.leader() : ((await market.status()).leader ?? "order-1");
}

async function crash(
  market: Market,
  protocol: DialectName,
  role: Role,
  { quick, signal }: EvaluationOptions,
  onOrder: (outcome: OrderOutcome) => void,
): Promise<Crash> {
  const [beforeMs, downMs, afterMs] = quick ? phasesMs.quick : phasesMs.full;
  const load = { ...clientOptions(market, protocol), rate: roundsPerSecond, onOrder };
  const { report, ...outage } = await sampleLoad(load, async (shop, now) => {
    await eventually("the clients to start", () => shop.snapshot().rounds > 0);
    await sleep(beforeMs, undefined, { signal });
    const victim = await chooseVictim(market, role);
    const killed = { label: "killed", at: now() };
    await market.ask({ verb: "kill", name: victim, stayDown: true });
    await sleep(downMs, undefined, { signal });
    const revived = { label: "revived", at: now() };
    await market.start(victim);
    await eventually(`${victim} to be ready`, async () => (await market.process(victim)).life === "ready");
    await sleep(afterMs, undefined, { signal });
    return { victim, marks: [killed, revived] };
  });
  return { role, ...outage, ...clientCounts(report), longestGapMs: report.writeGapMs };
}

async function compareReplicas(market: Market): Promise<ReplicaVerdict> {
  // `check` compares replicas only at a common position, which one that has missed an order may never reach.
  const haveEqualLengths = async () =>
    new Set((await market.processes("order")).map(({ orders }) => orders)).size === 1;
  if (!(await poll(haveEqualLengths, catchUpTimeoutMs))) return { replicas: "of different lengths" };
  const problem = await market.findReplicaDifferences();
  if (problem === "") return { replicas: "equal" };
  const differ = problem.startsWith(`check ended with ${exitCodes.verification}:`);
  return { replicas: differ ? "not equal" : "not compared", problem };
}

export async function measureCrashes(
  system: System,
  protocol: DialectName,
  trial: EvaluationOptions,
): Promise<CrashRun> {
  const options = { market: systemOptions(system, protocol, { cache: cacheSize }) };
  return await withMarkets(options, trial, async ({ market }): Promise<CrashRun> => {
    const crashes: Crash[] = [];
    const outcomes: OrderOutcome[] = [];
    const onOrder = (one: OrderOutcome): void => void outcomes.push({ ...one, name: itemNameOf(one.name) });
    for (const role of rolesToKill(protocol))
      crashes.push(await crash(market, protocol, role, trial, onOrder));
    const isPublished = system === "protocol";
    const verdict: ReplicaVerdict =
      isPublished && protocol === "pygmy" ? { replicas: "not compared" } : await compareReplicas(market);
    const records = await (isPublished ? readPublishedRecords : readBazaarRecords)(market, protocol);
    return { system, crashes, ...verdict, reconciliation: reconcile(outcomes, records) };
  });
}

const publishedCrashes = {
  asterix:
    "Asterix's authors stopped the leader under load, and say that clients notice nothing. They give no times.",
  toystore:
    "When the toy store's leader was killed, one order failed with status 500, and a new leader was chosen within about 3 s. The order files were equal afterwards.",
  flask:
    "Flask's document describes the election and the synchronization after a crash, but measures neither.",
  pygmy:
    "Pygmy's report shows the logs of crashes and of a catalog's resynchronization. Its front-end looks for failed servers every 5 s.",
} as const satisfies Record<DialectName, string>;

const replicaSentences: Readonly<Record<CrashRun["replicas"], string>> = {
  equal: "The order logs agree with each other.",
  "of different lengths": "The order logs have different lengths.",
  "not equal": "The order logs differ from each other.",
  "not compared": "The order logs were not compared with each other.",
};

function reconciliationMethod(protocol: DialectName): string {
  const matching =
    protocol === "pygmy"
      ? "Pygmy's confirmations have no numbers, so orders are counted by book, and a lost order can hide behind an extra one. Its two logs hold different orders, and count as one. Its two catalogs are also compared with each other."
      : "A confirmation must match an entry's number, item, side and quantity.";
  return `Afterwards, every log is compared with the replies. ${matching} Remaining entries are matched with requests of unknown outcome first, then with refused ones. The stock comes from the files of the protocol's catalogs, and from look-ups in Bazaar. Buys lower it, sells raise it, and nothing is restocked. Only each item's net difference is visible. One unit can count under several kinds of difference.`;
}

export function describeCrashRuns(runs: readonly CrashRun[], protocol: DialectName): ReportSection {
  const all = runs.flatMap(({ system, crashes }) =>
    crashes.map((one) => ({ ...one, title: `${systemName(system, protocol)}: ${one.victim}` })),
  );
  const reconciliations = runs.map(({ system, reconciliation }) =>
    describeReconciliation(systemName(system, protocol), reconciliation),
  );
  return {
    id: "faults",
    title: "Servers killed under load",
    finding: runs
      .map(
        ({ system, crashes, replicas, reconciliation }) =>
          `${systemName(system, protocol)}: clients saw ${formatCount(sumField(crashes, "errors"), "error")} and ${formatCount(sumField(crashes, "mismatches"), "wrong answer")}, and the longest time without a confirmed order was ${formatNumber(Math.max(...crashes.map((one) => one.longestGapMs)))} ms. ${replicaSentences[replicas]} ${summarizeReconciliation(reconciliation)}`,
      )
      .join(" "),
    reading:
      "Vertical lines mark when the server was killed and started again. In a dip, orders waited or failed.",
    method: `The clients look up and order items ${roundsPerSecond} times a second together, and query their orders if the API can. One server at a time is killed (SIGKILL), stays down, and is started again. ${protocol === "pygmy" ? "Bazaar's killed order server is its leader. " : ""}The cache holds ${cacheSize} items. Refused orders and those of unknown outcome count as errors. ${reconciliationMethod(protocol)} One run shows only some of a protocol's faults: bazaar sim searches for the others.`,
    published: publishedCrashes[protocol],
    figures: [...Map.groupBy(all, ({ role }) => role)]
      .map(
        ([role, crashes]): Figure => ({
          title: `Killed: ${role}`,
          legend: [orderRateLegend],
          charts: crashes.map(({ title, rates, marks }) =>
            orderRateChart(title, rates, roundsPerSecond, marks),
          ),
          table: {
            caption: `What clients noticed of the killed ${role}`,
            columns: ["victim", "orders", "errors", "wrong answers", "longest time without an order, ms"],
            rows: crashes.map((one) => [one.title, one.orders, one.errors, one.mismatches, one.longestGapMs]),
          },
        }),
      )
      .concat(reconciliations),
  };
}
