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
import { countOrders, fillWithOrders, readItemCount } from "./large-market.ts";
import {
  formatLatencies,
  type LatencyStats,
  type RequestPace,
  runSteadyClient,
  type SteadyClientResult,
} from "./steady-client.ts";

export interface OrdersFirstOptions {
  /** The number of orders with which the market is filled before the measurements. */
  readonly orders: number;
  /** The duration of each measurement. The one with all loads together lasts `combinedDurationFactor` times as long. */
  readonly seconds: number;
  readonly kinds: readonly LoadKind[];
  /** Runs only the combined load, not each kind separately. */
  readonly onlyTogether?: boolean;
}

const steadyClientPace = { rate: 100, cancelEvery: 10 } as const;
/** Under competing load, the p99 latency of orders may be at most this multiple of the p99 without that load. */
const slowdownFactorMax = 3;
/**
 * The combined load is measured for this many times as long as each single load. At the default of ten seconds per
 * load, that is enough for three large batches.
 */
const combinedDurationFactor = 3;
/**
 * Under competing load, an order may take this many heartbeat intervals longer than the slowest order without that
 * load.
 */
const extraHeartbeatsMax = 4;
const preferredLeaderWithinMs = 30_000;
const healthyWithinMs = 120_000;

const loadScriptPath = fileURLToPath(new URL("competing-load-child.ts", import.meta.url));

interface RunningLoad {
  /** Resolves when the first requests are sent. */
  readonly started: Promise<unknown>;
  /** Stops the load. Resolves to the number of replies for each HTTP status. */
  stop(): Promise<Readonly<Record<string, number>>>;
  abandon(): void;
}

function startCompetingLoad({ name }: CompetingLoad, port: number): RunningLoad {
  // Run the load generator in its own OS session (`detached`), so that it can lower that session's scheduling priority
  // without slowing this process.
  const clients = spawn(process.execPath, [loadScriptPath, name, `${port}`], {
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

async function currentTerm(market: Market): Promise<number> {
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
async function measureUnderLoads(
  market: Market,
  name: string,
  loads: readonly CompetingLoad[],
  steady: RequestPace,
  seconds: number,
  findings: Findings,
): Promise<SteadyClientResult> {
  await waitForPreferredLeader(market);
  const term = await currentTerm(market);
  const competing = loads.map((load) => ({ load, clients: startCompetingLoad(load, market.port) }));
  let measured: SteadyClientResult;
  try {
    await Promise.all(competing.map(({ clients }) => clients.started));
    measured = await runSteadyClient(market.port, steady, seconds);
    const stopped = competing.map(async ({ load, clients }) => ({ load, replies: await clients.stop() }));
    for (const { load, replies } of await Promise.all(stopped)) {
      const text = Object.entries(replies)
        .map(([status, count]) => `${count} × ${status === "0" ? "no reply" : status}`)
        .join(", ");
      findings.addFigure(`${name}: replies${loads.length > 1 ? ` to ${load.name}` : ""}`, text);
      if (load.kind === "batches")
        findings.addMissedTimeLimitUnless(
          Object.keys(replies).join() === "200",
          `${name}: not all batches were placed: ${text}`,
        );
    }
  } finally {
    for (const { clients } of competing) clients.abandon();
  }
  const { orders, cancellations, refusals, lateness } = measured;
  findings.addFigure(`${name}: orders`, formatLatencies(orders));
  findings.addFigure(`${name}: cancellations`, formatLatencies(cancellations));
  if (lateness.p99Ms > raftTimes.heartbeatMs)
    findings.addFigure(`${name}: the client was late`, formatLatencies(lateness));
  const elections = (await currentTerm(market)) - term;
  findings.addFaultUnless(elections === 0, `${name}: ${elections} elections`);
  for (const [refusal, count] of refusals) findings.faults.push(`${name}: ${count} × ${refusal}`);
  return measured;
}

export async function proveOrdersFirst(
  market: Market,
  { orders, seconds, kinds, onlyTogether = false }: OrdersFirstOptions,
  findings: Findings,
): Promise<void> {
  const items = readItemCount(market.directory);
  const began = performance.now();
  const filled = await fillWithOrders(market, items, orders);
  const total = await countOrders(market);
  findings.addFigure("items", items);
  findings.addFigure("orders at first", total);
  if (filled > 0)
    findings.addFigure(
      "orders a second while filled",
      Math.round((filled * 1_000) / (performance.now() - began)),
    );
  let old = Math.floor(Math.random() * total);
  let item = 0;
  const steady: RequestPace = {
    ...steadyClientPace,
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
  const run = (name: string, loads: readonly CompetingLoad[], times = 1): Promise<SteadyClientResult> =>
    measureUnderLoads(market, name, loads, steady, times * seconds, findings);

  const first = await run("quiet at first", []);
  const alone: [string, SteadyClientResult][] = [];
  if (!onlyTogether) for (const load of chosen) alone.push([load.name, await run(load.name, [load])]);
  const between = onlyTogether ? first : await run("quiet in between", []);
  const all = kinds.length > 1 ? await run("all at once", together, combinedDurationFactor) : undefined;
  const last = await run("quiet at last", []);

  const slowestMax =
    Math.max(first.orders.maxMs, last.orders.maxMs) + extraHeartbeatsMax * raftTimes.heartbeatMs;
  const judge = (name: string, { p99Ms, maxMs }: LatencyStats, quietP99Ms: number): void => {
    const p99Max = slowdownFactorMax * quietP99Ms;
    findings.addMissedTimeLimitUnless(
      p99Ms <= p99Max,
      `${name}: p99 of orders ${p99Ms} ms, ${p99Max.toFixed(1)} ms are allowed`,
    );
    findings.addMissedTimeLimitUnless(
      maxMs <= slowestMax,
      `${name}: an order took ${maxMs} ms, ${slowestMax} ms are allowed`,
    );
  };
  // Compare each short measurement with the slower of two baselines (the first and the last). The limit is lenient
  // because one hiccup of the machine can determine the p99 of a short measurement.
  for (const [name, measured] of alone)
    judge(name, measured.orders, Math.max(first.orders.p99Ms, last.orders.p99Ms));
  // Compare the long measurement with the median of the three baselines, so that one unusually fast or slow baseline
  // does not set the limit.
  const [, medianMs = 0] = [first, between, last].map((quiet) => quiet.orders.p99Ms).sort((a, b) => a - b);
  findings.addFigure("quiet: median p99 of orders", `${medianMs} ms`);
  if (all !== undefined) judge("all at once", all.orders, medianMs);
  await market.untilHealthy(healthyWithinMs);
  for (const end of await market.findUnexpectedExits()) findings.faults.push(end);
  findings.addFaultIfAny(await market.findReplicaDifferences());
}
