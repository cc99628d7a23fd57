/**
 * The fault experiment of `bazaar evaluate`: measures what clients notice when a process is killed and restarted under
 * load, and checks that the replicas' databases agree afterwards.
 */
import { setTimeout as sleep } from "node:timers/promises";
import type { Market } from "../harness/market.ts";
import { eventually } from "../harness/wait.ts";
import { startShop } from "../shopper/main.ts";
import { formatNumber, type LineChart, msBars } from "./charts.ts";
import { type EvaluationOptions, experimentMarketOptions, withMarkets } from "./experiment-market.ts";
import { publishedToyStoreFailover } from "./published.ts";
import { type ReportSection, sumField } from "./report.ts";
import { type OrderRates, orderRateChart, orderRateLegend, sampleLoad } from "./sampled-load.ts";
import { killByRole, type Victim } from "./victims.ts";

const clientCount = 5;
/**
 * The combined rate of all clients. Each iteration looks up an item and orders it. The rate is far below the market's
 * capacity, so only a fault can cause a gap between orders.
 */
const iterationsPerSecond = (quick: boolean): number => (quick ? 20 : 100);
const warmUpRounds = { full: 200, quick: 5 } as const;
const itemCount = 10;
/** The cache is small: if it held all items, the catalogs would be idle, and killing one would show nothing. */
const cacheSize = 3;
/** The seconds of each phase of a run: before the kill, while the process is down, and after its restart. */
const phaseSeconds = { full: [3, 6, 4], quick: [0.3, 0.5, 0.3] } as const;

/**
 * The kinds of process to kill, one after another. The leader is killed last, because after its restart it takes the
 * leadership back in a quiet moment, which would disturb later measurements.
 */
const faultKinds = ["none", "replica", "catalog", "leader"] as const;
const faultNames = {
  none: "nothing killed",
  replica: "replica killed",
  leader: "leader killed",
  catalog: "catalog killed",
} as const;

type Fault = (typeof faultKinds)[number];

/**
 * The measurements from injecting one fault. The fields inherited from `Victim` describe the killed process, and are
 * empty if none was killed.
 */
export interface FaultRun extends Victim {
  readonly fault: Fault;
  /**
   * Which replica was the leader, and in which term, at the end of the outage: just before the killed process was
   * restarted.
   */
  readonly leaderAfter?: string;
  /** Look-ups that missed the cache. */
  readonly misses: number;
  /** When the process was killed, and when it was restarted, in seconds since the first sample. */
  readonly killedAt?: number;
  readonly revivedAt?: number;
  readonly rates: OrderRates;
  readonly orders: number;
  readonly errors: number;
  readonly mismatches: number;
  /** How many requests the client library retried transparently. */
  readonly repeated: number;
  /** The longest time between two consecutive confirmed orders, over all clients. */
  readonly longestGapMs: number;
  readonly slowestOrderMs: number | undefined;
  readonly slowestLookupMs: number | undefined;
}

export type FaultResult = Awaited<ReturnType<typeof runFaults>>;

async function totalCacheMisses(market: Market): Promise<number> {
  const counts = (await market.processes("frontend")).flatMap(({ cache }) => cache ?? []);
  return sumField(counts, "misses");
}

async function runFault(
  fault: Fault,
  market: Market,
  { quick, signal }: EvaluationOptions,
): Promise<FaultRun> {
  signal.throwIfAborted();
  const [before, down, after] = quick ? phaseSeconds.quick : phaseSeconds.full;
  const rate = iterationsPerSecond(quick);
  const missesBefore = await totalCacheMisses(market);
  const load = { url: market.url, clients: clientCount, rate, sides: "buy" } as const;
  const { report, ...outage } = await sampleLoad(load, async (shop, now) => {
    // Waits for the phase's duration, and then for one more confirmed order. So an outage always lies between two orders
    // and can be measured, even on a slow machine.
    const pause = async (seconds: number): Promise<void> => {
      await sleep(seconds * 1_000, undefined, { signal });
      const { placed } = shop.snapshot();
      await eventually("an order to be confirmed", () => signal.aborted || shop.snapshot().placed > placed);
    };
    await pause(before);
    if (fault === "none") return await pause(after).then(() => ({ name: "", was: "" }));
    const killedAt = now();
    const victim = await killByRole(market, fault);
    await pause(down);
    const { leader, term } = await market.status();
    const revivedAt = now();
    await market.start(victim.name);
    await market.untilHealthy();
    await pause(after);
    return { ...victim, leaderAfter: `${leader ?? "none"}, term ${term}`, killedAt, revivedAt };
  });
  const { requests, ordersPlaced: orders, errors, mismatchesTotal: mismatches } = report;
  const { retriesLost, retries429, retries503, retries504, writeGapMs: longestGapMs } = report;
  const repeated = retriesLost + retries429 + retries503 + retries504;
  return {
    ...outage,
    misses: (await totalCacheMisses(market)) - missesBefore,
    ...{ fault, orders, errors, mismatches, repeated, longestGapMs },
    slowestOrderMs: requests.order?.maxMs,
    slowestLookupMs: requests.lookup?.maxMs,
  };
}

export async function measureFaults(trial: EvaluationOptions): Promise<FaultResult> {
  const options = { market: experimentMarketOptions(itemCount, { cache: cacheSize }) };
  return await withMarkets(options, trial, ({ market }) => runFaults(market, trial));
}

async function runFaults(market: Market, trial: EvaluationOptions) {
  // Warm up, because the first requests of a process are slow.
  const iterations = trial.quick ? warmUpRounds.quick : warmUpRounds.full;
  const first = await startShop({ url: market.url, clients: clientCount, p: 1, iterations, sides: "buy" })
    .done;
  const warmUp = { orders: first.ordersPlaced, errors: first.errors, mismatches: first.mismatchesTotal };
  const runs: FaultRun[] = [];
  for (const fault of faultKinds) runs.push(await runFault(fault, market, trial));
  await market.untilHealthy();
  /** The differences between the order replicas' databases. It is empty if they are equal. */
  const differences = await market.findReplicaDifferences("--deep");
  const replicas = (await market.processes("order")).map(({ name, position = 0, orders = 0 }) => ({
    name,
    position,
    orders,
  }));
  return { rate: iterationsPerSecond(trial.quick), warmUp, runs, differences, replicas };
}

/**
 * Checks that the replicas' databases are equal, and hold as many orders as were confirmed. Returns a description of
 * the problem, or `undefined`.
 */
export function findDatabaseProblem({
  warmUp,
  runs,
  differences,
  replicas,
}: FaultResult): string | undefined {
  if (differences !== "") return `the databases of the order replicas DIFFERED: ${differences}`;
  const confirmed = sumField([warmUp, ...runs], "orders");
  const wrong = replicas.find(({ orders }) => orders !== confirmed);
  return (
    wrong &&
    `${wrong.name} had ${formatNumber(wrong.orders)} orders, but ${formatNumber(confirmed)} were CONFIRMED.`
  );
}

function faultChart({ fault, name, was, rates, killedAt, revivedAt }: FaultRun, rate: number): LineChart {
  const marks = [
    ...(killedAt === undefined ? [] : [{ at: killedAt, label: "killed" }]),
    ...(revivedAt === undefined ? [] : [{ at: revivedAt, label: "revived" }]),
  ];
  return orderRateChart(name === "" ? faultNames[fault] : `${name} killed: ${was}`, rates, rate, marks);
}

export function describeFaults(result: FaultResult): ReportSection {
  const { rate, warmUp, runs, replicas } = result;
  const total = (field: keyof typeof warmUp): string => formatNumber(sumField([warmUp, ...runs], field));
  const leader = runs.find(({ fault }) => fault === "leader");
  const gapRows = runs.map(({ fault, longestGapMs }) => [faultNames[fault], longestGapMs] as const);
  const gaps = msBars("Longest time without a confirmed order", [{ name: "gap", tone: "second" }], gapRows);
  const verdict =
    findDatabaseProblem(result) ??
    `the databases of all ${replicas.length} order replicas were equal, with the ${total("orders")} confirmed orders in each.`;
  return {
    id: "faults",
    title: "Processes killed under load",
    finding: `Clients saw ${total("errors")} errors and ${total("mismatches")} wrong answers. When ${leader?.name} was killed as ${leader?.was}, the longest time without a confirmed order was ${formatNumber(leader?.longestGapMs ?? 0)} ms. In the end ${verdict}`,
    reading:
      "The lines show how many orders were confirmed in each second. Vertical lines mark when a process was killed and when it was started again. A dip to 0 is a time in which clients waited. The bars show the longest such wait; with nothing killed, it is the normal distance between two orders.",
    method: `${clientCount} clients look up and buy items, ${rate} times a second together, and query all their orders in the end. One process at a time is killed (SIGKILL), stays down, and is started again: an order replica that does not lead, a catalog, the leader. The table has each victim's role at that moment, from the market's logs. The cache holds ${cacheSize} of the ${itemCount} items, and the two catalogs answer its misses in turn. If the leader dies, the front-end sends the unanswered orders to the next one. The client library repeats a request that failed, under the same key; the table says how often it had to. In the end, each replica computes a hash of its database, and the hashes are compared.`,
    published: `The toy store's output document shows a client that ordered while the leader was killed: ${publishedToyStoreFailover.failedOrders} order failed with status 500, and a new leader was chosen within about ${publishedToyStoreFailover.seconds} s of that. The time of the kill is not logged. The order files of its three replicas were equal afterwards. Asterix also stopped its leader under load, and gives no times. It says that clients notice nothing, assuming that the leader never crashes between executing an order and notifying the replicas. Pygmy looks for failed servers every 5 s.`,
    figures: [
      {
        title: "Orders per second",
        legend: [orderRateLegend],
        charts: [...runs.map((run) => faultChart(run, rate)), gaps],
        table: {
          caption: "What clients noticed",
          columns: [
            "",
            "orders",
            "errors",
            "wrong answers",
            "victim",
            "leader while it was down",
            "cache misses",
            "repeated requests",
            "longest time without an order, ms",
            "slowest order, ms",
            "slowest look-up, ms",
          ],
          rows: [
            ["warm-up", warmUp.orders, warmUp.errors, warmUp.mismatches],
            ...runs.map((run) => [
              ...[faultNames[run.fault], run.orders, run.errors, run.mismatches],
              ...[run.fault === "none" ? undefined : `${run.name}, ${run.was}`, run.leaderAfter, run.misses],
              ...[run.repeated, run.longestGapMs, run.slowestOrderMs, run.slowestLookupMs],
            ]),
            ["total", total("orders"), total("errors"), total("mismatches")],
          ],
        },
      },
    ],
  };
}
