/** What clients notice when a process is killed and revived under load, and whether the databases agree afterwards. */
import { setTimeout as sleep } from "node:timers/promises";
import type { Market } from "../harness/market.ts";
import { startShop } from "../shopper/main.ts";
import type { ShopSnapshot } from "../shopper/progress.ts";
import type { BarChart, LineChart } from "./charts.ts";
import { formatNumber } from "./charts.ts";
import { toyStoreLeaderKilled } from "./published.ts";
import type { Section } from "./report.ts";
import type { Trial } from "./trial-market.ts";

const clients = 5;
/** Rounds per second of all clients. Far below what the market can do, so that each gap is the fault's. */
const rate = 100;
const warmUpRounds = 40;
const sampleMs = 250;
/** Seconds before the kill, until the revival, and after it. */
const phases = { full: [3, 6, 4], quick: [0.75, 1.5, 0.5] } as const;

const faults = ["none", "replica", "leader", "catalog"] as const;
const faultNames = {
  none: "nothing killed",
  replica: "replica killed",
  leader: "leader killed",
  catalog: "catalog killed",
} as const;

type Fault = (typeof faults)[number];

export interface FaultRun {
  readonly fault: Fault;
  /** The killed process; empty if there was none. */
  readonly name: string;
  /** Seconds since the first sample. */
  readonly killedAt: number | undefined;
  readonly revivedAt: number | undefined;
  /** Confirmed orders per second. */
  readonly rates: readonly { readonly at: number; readonly perSecond: number }[];
  readonly orders: number;
  readonly errors: number;
  readonly mismatches: number;
  /** How often the client library repeated a request, without the user's noticing. */
  readonly repeated: number;
  /** The longest time between two confirmed orders of any clients. */
  readonly longestGapMs: number;
  readonly slowestOrderMs: number | undefined;
  readonly slowestLookupMs: number | undefined;
}

export interface FaultResult {
  readonly runs: readonly FaultRun[];
  /** What a comparison of all order replicas found; empty: their databases are equal. */
  readonly differences: string;
  readonly replicas: readonly { readonly name: string; readonly position: number; readonly orders: number }[];
}

async function nameOf(fault: Fault, market: Market): Promise<string> {
  if (fault === "leader") return await market.leader();
  if (fault === "replica") return (await market.followers())[0] ?? "";
  return fault === "catalog" ? ((await market.processes("catalog"))[0]?.name ?? "") : "";
}

function ratesOf(samples: readonly ShopSnapshot[], startNs: number): FaultRun["rates"] {
  return samples.slice(1).map((sample, i) => {
    const before = samples[i] ?? sample;
    const seconds = (sample.atNs - before.atNs) / 1e9;
    const at = ((sample.atNs + before.atNs) / 2 - startNs) / 1e9;
    return { at, perSecond: (sample.placed - before.placed) / seconds };
  });
}

async function runFault(fault: Fault, market: Market, { quick, signal }: Trial): Promise<FaultRun> {
  signal.throwIfAborted();
  const [before, down, after] = quick ? phases.quick : phases.full;
  const name = await nameOf(fault, market);
  const shop = startShop({ url: market.url, clients, p: 1, rate, seconds: 600, sides: "buy" });
  const samples = [shop.snapshot()];
  const startNs = samples[0]?.atNs ?? 0;
  const timer = setInterval(() => samples.push(shop.snapshot()), sampleMs);
  const pause = (seconds: number) => sleep(seconds * 1_000, undefined, { signal });
  const now = (): number => (shop.snapshot().atNs - startNs) / 1e9;
  let killedAt: number | undefined;
  let revivedAt: number | undefined;
  try {
    await pause(before);
    if (name !== "") {
      killedAt = now();
      await market.hold(name);
      await pause(down);
      revivedAt = now();
      await market.start(name);
      await market.untilHealthy();
    }
    await pause(after);
  } finally {
    clearInterval(timer);
    shop.stop();
    // The clients need the market until they are done. If this fails too, the first error is the one to report.
    await shop.done.catch(() => undefined);
  }
  const report = await shop.done;
  const { requests, ordersPlaced: orders, errors, mismatchesTotal: mismatches } = report;
  const { retriesLost, retries429, retries503, retries504, writeGapMs: longestGapMs } = report;
  const repeated = retriesLost + retries429 + retries503 + retries504;
  return {
    ...{ fault, name, killedAt, revivedAt, rates: ratesOf(samples, startNs) },
    ...{ orders, errors, mismatches, repeated, longestGapMs },
    slowestOrderMs: requests.order?.maxMs,
    slowestLookupMs: requests.lookup?.maxMs,
  };
}

export async function measureFaults(market: Market, trial: Trial): Promise<FaultResult> {
  // The first requests of a process are slow.
  await startShop({ url: market.url, clients, p: 1, iterations: warmUpRounds, sides: "buy" }).done;
  const runs: FaultRun[] = [];
  for (const fault of faults) runs.push(await runFault(fault, market, trial));
  await market.untilHealthy();
  const differences = await market.differences("--deep");
  const replicas = (await market.processes("order")).map(({ name, position = 0, orders = 0 }) => ({
    name,
    position,
    orders,
  }));
  return { runs, differences, replicas };
}

function timelineOf({ fault, name, rates, killedAt, revivedAt }: FaultRun): LineChart {
  const marks = [
    ...(killedAt === undefined ? [] : [{ at: killedAt, label: "killed" }]),
    ...(revivedAt === undefined ? [] : [{ at: revivedAt, label: "revived" }]),
  ];
  return {
    kind: "lines",
    title: name === "" ? faultNames[fault] : `${faultNames[fault]} (${name})`,
    x: rates.map(({ at }) => at),
    xTicks: "scale",
    xLabel: "seconds",
    yLabel: "orders per second",
    yMax: rate * 1.25,
    series: [{ name: "orders", tone: "first", values: rates.map(({ perSecond }) => perSecond) }],
    marks,
  };
}

export function describeFaults({ runs, differences, replicas }: FaultResult): Section {
  const sum = (pick: (run: FaultRun) => number): number => runs.reduce((total, run) => total + pick(run), 0);
  const leader = runs.find(({ fault }) => fault === "leader");
  const gaps: BarChart = {
    kind: "bars",
    title: "Longest time without a confirmed order",
    unit: "ms",
    groups: runs.map(({ fault, longestGapMs }) => ({
      label: faultNames[fault],
      bars: [{ name: "longest gap", tone: "second", value: longestGapMs }],
    })),
  };
  const counts = [...new Set(replicas.map(({ orders }) => formatNumber(orders)))].join(" or ");
  const verdict =
    differences === ""
      ? `In the end the databases of all ${replicas.length} order replicas were equal, with ${counts} orders in each.`
      : `In the end the databases of the order replicas DIFFERED: ${differences}`;
  return {
    id: "faults",
    title: "Processes killed under load",
    finding: `Clients saw ${sum(({ errors }) => errors)} errors and ${sum(({ mismatches }) => mismatches)} wrong answers. After the leader was killed, no order was confirmed for ${formatNumber(leader?.longestGapMs ?? 0)} ms. ${verdict}`,
    reading:
      "The lines show how many orders were confirmed in each second. Vertical lines mark when a process was killed and when it was started again. A dip to 0 is a time in which clients waited. The bars show the longest such wait; with nothing killed, it is the normal distance between two orders.",
    method: `${clients} clients look up and buy items, ${rate} times a second together, and query all their orders in the end. One process at a time is killed (SIGKILL), stays down, and is started again: an order replica that does not lead, the leader, a catalog. If the leader dies, the front-end sends the unanswered orders to the next one. The client library repeats a request that failed, under the same key; the table says how often it had to. In the end, each replica computes a hash of its database, and the hashes are compared.`,
    published: `The toy store's output document shows a client that ordered while the leader was killed: ${toyStoreLeaderKilled.failedOrders} order failed with status 500, and the next leader served orders about ${toyStoreLeaderKilled.seconds} s later. The order files of its three replicas were equal afterwards. Asterix describes the same test and says that clients notice nothing, without a time. Pygmy looks for failed servers every 5 s.`,
    figures: [
      {
        title: "Orders per second",
        legend: [{ name: "confirmed orders per second", tone: "first" }],
        charts: [...runs.map(timelineOf), gaps],
        table: {
          caption: "What clients noticed",
          columns: [
            "",
            "orders",
            "errors",
            "wrong answers",
            "repeated requests",
            "longest time without an order, ms",
            "slowest order, ms",
            "slowest look-up, ms",
          ],
          rows: [
            ...runs.map((run) => [
              `Bazaar: ${faultNames[run.fault]}`,
              ...[run.orders, run.errors, run.mismatches, run.repeated, run.longestGapMs],
              ...[run.slowestOrderMs, run.slowestLookupMs],
            ]),
            [
              "Published (toy store): leader killed",
              ...[undefined, toyStoreLeaderKilled.failedOrders, undefined, undefined],
              ...[`about ${formatNumber(toyStoreLeaderKilled.seconds * 1_000)}`, undefined, undefined],
            ],
          ],
        },
      },
    ],
  };
}
