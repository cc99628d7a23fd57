/**
 * Proves that orders have priority. Other requests may become slow or be refused, but no order may be refused or
 * delayed by more than a few heartbeats, and there must be no election. A steady client places and cancels orders while
 * heavy loads compete with it: searches, lists, filters, clients that never read, and large batches. The loads run one
 * at a time, and then all together.
 */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { fileURLToPath } from "node:url";
import type { Market } from "../../lab/harness/market.ts";
import { eventually } from "../../lab/harness/wait.ts";
import { raftTimes } from "../../src/replication/raft/raft-times.ts";
import { type CompetingLoad, competingLoads, type LoadKind } from "./competing-load.ts";
import type { Findings } from "./findings.ts";
import { fill, itemsOf, ordersOf } from "./large-market.ts";
import { type Measurement, measure, type Pace, type Times, timesText } from "./steady-client.ts";

export interface OrdersFirstOptions {
  /** The number of orders with which the market is filled before the measurements. */
  readonly orders: number;
  /** The duration of each measurement. The one with all loads together lasts `combinedDurationFactor` times as long. */
  readonly seconds: number;
  readonly kinds: readonly LoadKind[];
  /** Runs only the combined load, not each kind separately. */
  readonly onlyTogether?: boolean;
}

const pace = { rate: 100, cancelEvery: 10 } as const;
/** Under competing load, the p99 latency of orders may be at most this multiple of the p99 without that load. */
const slowdownFactorMax = 3;
/**
 * How many times longer the measurement with all loads together lasts. With the default of ten seconds, that is enough
 * for three large batches.
 */
const combinedDurationFactor = 3;
/**
 * Under competing load, an order may take this many heartbeat intervals longer than the slowest order without that
 * load.
 */
const heartbeatsMax = 4;
const preferredLeaderWithinMs = 30_000;
const healthyWithinMs = 120_000;

const child = fileURLToPath(new URL("competing-load-child.ts", import.meta.url));

interface RunningLoad {
  /** Resolves when the first requests are sent. */
  readonly started: Promise<unknown>;
  /** Stops the load. Resolves to the number of replies for each HTTP status. */
  stop(): Promise<Readonly<Record<string, number>>>;
  abandon(): void;
}

function startCompetingLoad({ name }: CompetingLoad, port: number): RunningLoad {
  // Detach the child into its own OS session, so that it can lower that session's scheduling priority.
  const clients = spawn(process.execPath, [child, name, `${port}`], {
    stdio: ["pipe", "pipe", "inherit"],
    detached: true,
  });
  let said = "";
  clients.stdout.on("data", (chunk: Buffer) => {
    said += chunk.toString();
  });
  const closed = once(clients, "close");
  return {
    started: Promise.race([once(clients.stdout, "data"), closed]),
    stop: async () => {
      clients.stdin.end();
      const [code] = await closed;
      if (code !== 0)
        throw new Error(`the load "${name}" ended with ${code}: nothing competed with the orders`);
      return JSON.parse(said.trim() || "{}") as Record<string, number>;
    },
    abandon: () => {
      clients.kill("SIGKILL");
    },
  };
}

async function termOf(market: Market): Promise<number> {
  return (await market.status()).term;
}

/**
 * Waits until the replica with the highest id leads, so that this planned transfer is not mistaken for an election
 * caused by load.
 */
async function waitForPreferredLeader(market: Market): Promise<void> {
  await market.untilHealthy(healthyWithinMs);
  await eventually(
    "the preferred replica to lead",
    () => market.hasPreferredLeader(),
    preferredLeaderWithinMs,
  );
}

/**
 * Measures the latency of a steady stream of orders while the given loads compete with it, and records the findings.
 */
async function phase(
  market: Market,
  name: string,
  loads: readonly CompetingLoad[],
  steady: Pace,
  seconds: number,
  findings: Findings,
): Promise<Measurement> {
  await waitForPreferredLeader(market);
  const term = await termOf(market);
  const competing = loads.map((load) => ({ load, clients: startCompetingLoad(load, market.port) }));
  let measured: Measurement;
  try {
    await Promise.all(competing.map(({ clients }) => clients.started));
    measured = await measure(market.port, steady, seconds);
    const stopped = competing.map(async ({ load, clients }) => ({ load, replies: await clients.stop() }));
    for (const { load, replies } of await Promise.all(stopped)) {
      const text = Object.entries(replies)
        .map(([status, count]) => `${count} × ${status === "0" ? "no reply" : status}`)
        .join(", ");
      findings.figure(`${name}: replies${loads.length > 1 ? ` to ${load.name}` : ""}`, text);
      if (load.kind === "batches")
        findings.timely(
          Object.keys(replies).join() === "200",
          `${name}: not all batches were placed: ${text}`,
        );
    }
  } finally {
    for (const { clients } of competing) clients.abandon();
  }
  const { orders, cancellations, refusals, lateness } = measured;
  findings.figure(`${name}: orders`, timesText(orders));
  findings.figure(`${name}: cancellations`, timesText(cancellations));
  if (lateness.p99Ms > raftTimes.heartbeatMs)
    findings.figure(`${name}: the client was late`, timesText(lateness));
  const elections = (await termOf(market)) - term;
  findings.need(elections === 0, `${name}: ${elections} elections`);
  for (const [refusal, count] of refusals) findings.faults.push(`${name}: ${count} × ${refusal}`);
  return measured;
}

export async function proveOrdersFirst(
  market: Market,
  { orders, seconds, kinds, onlyTogether = false }: OrdersFirstOptions,
  findings: Findings,
): Promise<void> {
  const items = itemsOf(market.directory);
  const began = performance.now();
  const filled = await fill(market, items, orders);
  const total = await ordersOf(market);
  findings.figure("items", items);
  findings.figure("orders at first", total);
  if (filled > 0)
    findings.figure(
      "orders a second while filled",
      Math.round((filled * 1_000) / (performance.now() - began)),
    );
  let old = Math.floor(Math.random() * total);
  let item = 0;
  const steady: Pace = {
    ...pace,
    nextOld: () => {
      old = (old + 1) % total;
      return old;
    },
    nextOrder: () => {
      item = (item + 1) % items;
      return { lines: [{ id: item + 1, quantity: 1 }] };
    },
  };
  const chosen = competingLoads.filter(({ kind }) => kinds.includes(kind));
  const together = chosen.filter(({ isLargest }) => isLargest);
  const run = (name: string, loads: readonly CompetingLoad[], times = 1): Promise<Measurement> =>
    phase(market, name, loads, steady, times * seconds, findings);

  const first = await run("quiet at first", []);
  const alone: [string, Measurement][] = [];
  if (!onlyTogether) for (const load of chosen) alone.push([load.name, await run(load.name, [load])]);
  const between = onlyTogether ? first : await run("quiet in between", []);
  const all = kinds.length > 1 ? await run("all at once", together, combinedDurationFactor) : undefined;
  const last = await run("quiet at last", []);

  const slowestMax = Math.max(first.orders.maxMs, last.orders.maxMs) + heartbeatsMax * raftTimes.heartbeatMs;
  const judge = (name: string, { p99Ms, maxMs }: Times, quietP99Ms: number): void => {
    const p99Max = slowdownFactorMax * quietP99Ms;
    findings.timely(
      p99Ms <= p99Max,
      `${name}: p99 of orders ${p99Ms} ms, ${p99Max.toFixed(1)} ms are allowed`,
    );
    findings.timely(maxMs <= slowestMax, `${name}: an order took ${maxMs} ms, ${slowestMax} ms are allowed`);
  };
  // Compare the short measurements with the slower baseline, because a single hiccup of the machine can determine their
  // p99.
  for (const [name, measured] of alone)
    judge(name, measured.orders, Math.max(first.orders.p99Ms, last.orders.p99Ms));
  // Compare the long measurement with the median of the three baselines, so that neither a lucky nor a disturbed one
  // sets the limit.
  const [, medianMs = 0] = [first, between, last].map((quiet) => quiet.orders.p99Ms).sort((a, b) => a - b);
  findings.figure("quiet: median p99 of orders", `${medianMs} ms`);
  if (all !== undefined) judge("all at once", all.orders, medianMs);
  await market.untilHealthy(healthyWithinMs);
  for (const end of await market.unexpectedEnds()) findings.faults.push(end);
  findings.none(await market.differences());
}
