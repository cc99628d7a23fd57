/** Latency of look-ups, orders and order queries, by how often clients order, with and without a cache. */
import type { LatencySummary } from "../shopper/histogram.ts";
import { startShop } from "../shopper/main.ts";
import type { LineChart } from "./charts.ts";
import { formatNumber } from "./charts.ts";
import { asterixRequests } from "./published.ts";
import type { Figure, Section, Table } from "./report.ts";
import { caches, type Pair, type Trial } from "./trial-market.ts";

const probabilities = [0, 0.2, 0.4, 0.6, 0.8] as const;
const clients = 5;
/** A delay in each direction, so a question and its answer take 20 ms. */
const oneWayMs = 10;
const networks = ["loopback", "distant"] as const;
const kinds = ["lookup", "order", "query"] as const;
const kindNames = { lookup: "look-up", order: "order", query: "order query" } as const;
/** For each point. The short form counts rounds of each client, so that a busy machine has orders to show too. */
const lengths = { full: { seconds: 5 }, quick: { iterations: 10 } } as const;

type Network = (typeof networks)[number];
type Kind = (typeof kinds)[number];

export interface LatencyCell {
  readonly network: Network;
  readonly cache: keyof Pair;
  readonly probability: number;
  /** A kind that never occurred is absent. */
  readonly requests: Partial<Record<Kind, LatencySummary>>;
  readonly errors: number;
  readonly mismatches: number;
}

export async function measureLatency(pair: Pair, { quick, signal }: Trial): Promise<readonly LatencyCell[]> {
  const length = quick ? lengths.quick : lengths.full;
  const shop = async (cache: keyof Pair, probability: number) => {
    signal.throwIfAborted();
    const running = startShop({ url: pair[cache].url, clients, p: probability, ...length, sides: "buy" });
    signal.addEventListener("abort", running.stop, { once: true });
    const report = await running.done;
    signal.removeEventListener("abort", running.stop);
    return report;
  };
  // The first requests of a process are slow.
  for (const cache of caches) await shop(cache, 0.5);
  const cells: LatencyCell[] = [];
  for (const network of networks) {
    for (const cache of caches) {
      const delayMs = network === "distant" ? oneWayMs : 0;
      await pair[cache].ask({ verb: "slow", name: "frontends", delayMs, loss: 0 });
    }
    for (const probability of probabilities) {
      for (const cache of caches) {
        const { requests, errors, mismatchesTotal: mismatches } = await shop(cache, probability);
        cells.push({ network, cache, probability, requests, errors, mismatches });
      }
    }
  }
  for (const cache of caches) await pair[cache].ask({ verb: "heal" });
  return cells;
}

function meanOf(
  cells: readonly LatencyCell[],
  kind: Kind,
  ...[network, cache, probability]: [Network, keyof Pair, number]
): number | undefined {
  const isMeant = (one: LatencyCell): boolean =>
    one.network === network && one.cache === cache && one.probability === probability;
  return cells.find(isMeant)?.requests[kind]?.meanMs;
}

function figureOf(cells: readonly LatencyCell[], network: Network, title: string): Figure {
  const mean = (kind: Kind, cache: keyof Pair, probability: number) =>
    meanOf(cells, kind, network, cache, probability);
  const legend = [
    { name: "cache on", tone: "first" },
    { name: "cache off", tone: "second" },
  ] as const;
  const charts = kinds.map((kind): LineChart => {
    const series = legend.map(({ name, tone }, i) => {
      const cache = caches[i] ?? "cached";
      return { name, tone, values: probabilities.map((probability) => mean(kind, cache, probability)) };
    });
    const labels = { xTicks: "values", xLabel: "order probability", yLabel: "ms" } as const;
    return { kind: "lines", title: kindNames[kind], x: probabilities, ...labels, series };
  });
  const columns = kinds.flatMap((kind) => [`${kindNames[kind]}, cache on`, "cache off"]);
  const rows: Table["rows"][number][] = probabilities.map((probability) => {
    const cellsOf = kinds.flatMap((kind) => caches.map((cache) => mean(kind, cache, probability)));
    return [String(probability), ...cellsOf];
  });
  if (network === "loopback") {
    // Asterix had its cache on.
    const requests = (place: 0 | 1) => kinds.flatMap((kind) => [asterixRequests[kind][place], undefined]);
    rows.push(
      ["Published log, first request", ...requests(0)],
      ["Published log, second one", ...requests(1)],
    );
  }
  const caption = `Average latency in milliseconds (${title.toLowerCase()})`;
  return { title, legend, charts, table: { caption, columns: ["order probability", ...columns], rows } };
}

const milliseconds = (values: readonly number[]): string => `${values.map(formatNumber).join(" and ")} ms`;

export function describeLatency(cells: readonly LatencyCell[]): Section {
  /** With the cache and without it. */
  const both = (kind: Kind, network: Network, probability: number): string => {
    const [on, off] = caches.map((cache) => meanOf(cells, kind, network, cache, probability));
    const shown = (value: number | undefined): string => (value === undefined ? "–" : formatNumber(value));
    return `${shown(on)} ms with the cache and ${shown(off)} ms without it`;
  };
  const errors = cells.reduce((sum, cell) => sum + cell.errors, 0);
  const mismatches = cells.reduce((sum, cell) => sum + cell.mismatches, 0);
  const { lookup, order, query } = asterixRequests;
  return {
    id: "latency",
    title: "Latency by order probability",
    finding: `If nobody orders, a look-up takes ${both("lookup", "loopback", 0)}. With 20 ms of network behind the front-end, it takes ${both("lookup", "distant", 0)}, and an order takes ${both("order", "distant", 0.8)}. Clients saw ${errors} errors and ${mismatches} wrong answers.`,
    reading:
      "Each plot shows one kind of request. Further right, clients order more often. Lower is faster. Each plot has a scale of its own. With probability 0 there are no orders, so their lines begin at 0.2.",
    method: `${clients} clients run in parallel. Each looks up a random item of ten, orders it with the given probability, and repeats this without a pause. In the end it queries all its orders and compares them with what it ordered. The figures are averages, as the client measured them. For the second row of plots, everything between the front-end and the tiers behind it is delayed by ${oneWayMs} ms in each direction. The front-end claims the item ahead of each order, so an order does not wait for the cache to drop it. The connections of the clients are not delayed: add the round trip of your own network.`,
    published: `The Asterix system was tested in the same way: five clients, the servers in a data centre. The documents that we have describe this test but do not contain its results. The only times in them are those of a short log, with client and servers on one machine: ${milliseconds(lookup)} for two look-ups, ${milliseconds(order)} for two orders, ${milliseconds(query)} for two order queries.`,
    figures: [
      figureOf(cells, "loopback", "All processes on one machine"),
      figureOf(cells, "distant", "With 20 ms of network between the front-end and the other tiers"),
    ],
  };
}
