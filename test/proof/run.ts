/**
 * Runs a proof: a long test that checks one of Bazaar's guarantees on real processes.
 *
 *     npm run proof -- leader-kills [--seconds 120 --clients 8 --rate 2000 --kills 20]
 *     npm run proof -- one-key
 *     npm run proof -- pauses [--times 20]
 *     npm run proof -- memory [--orders 2000000]
 *     npm run proof -- majority-lost
 *     npm run proof -- front-ends [--orders 100000 --pauses 200 --kills 40 --transfers 6 --only NAME]
 *     npm run proof -- catch-up [--orders 100000]
 *     npm run proof -- live-stock [--pages 10000 --seconds 30]
 *     npm run proof -- dead-parts [--seconds 120]
 *     npm run proof -- engine-log [--seconds 120 --seed N --only etcd --only postgres]
 *     npm run proof -- orders-first [--items 10000 --orders 200000 --seconds 10 --only searches --only lists --data DIR]
 *
 * Each prints a report, as JSON with `--json`. The exit code is 3 if a guarantee was violated or a time limit was
 * missed, and otherwise 0. `npm run test:all` runs short versions of the proofs (test/processes/).
 */
import { randomInt } from "node:crypto";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { Market, type MarketOptions } from "../../lab/harness/market.ts";
import { present } from "../../src/lib/assert.ts";
import { hasEtcd } from "../../src/replication/external/etcd/etcd-cluster.test-support.ts";
import { hasPostgres } from "../../src/replication/external/postgres/postgres-cluster.test-support.ts";
import { proveCatchUp } from "./catch-up.ts";
import { loadKinds } from "./competing-load.ts";
import { type EngineServers, proveEngineLog, startEtcd, startPostgres } from "./engine-log.ts";
import { Findings, formatProofReport, type ProofReport, proofExitCode } from "./findings.ts";
import { largeMarketOptions } from "./large-market.ts";
import { liveStockMarketOptions, proveLiveStock } from "./live-stock.ts";
import { type LoadScenario, proveUnderLoad, scenarioMarketOptions } from "./load-scenarios.ts";
import { proveMajorityLost } from "./majority-lost.ts";
import { proveMemory } from "./memory.ts";
import { proveOneKey } from "./one-key.ts";
import { proveOrdersFirst } from "./orders-first.ts";

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    seconds: { type: "string" },
    clients: { type: "string", default: "8" },
    rate: { type: "string", default: "2000" },
    kills: { type: "string" },
    times: { type: "string", default: "20" },
    orders: { type: "string" },
    pauses: { type: "string", default: "200" },
    transfers: { type: "string", default: "6" },
    seed: { type: "string" },
    only: { type: "string", multiple: true },
    items: { type: "string", default: "10000" },
    pages: { type: "string", default: "10000" },
    data: { type: "string" },
    json: { type: "boolean", default: false },
  },
});
const numberOrDefault = (given: string | undefined, otherwise: number): number => Number(given ?? otherwise);
const seconds = numberOrDefault(values.seconds, 120);
const wholeMarketKillCount = 5;

/** One proof to run, on a market that is started just for it. */
interface ProofRun {
  readonly name: string;
  readonly market?: MarketOptions;
  /** Starts the etcd or PostgreSQL servers that store the market's log, if it does not use the built-in log. */
  readonly engine?: () => Promise<EngineServers>;
  readonly prove: (market: Market, findings: Findings, engine?: EngineServers) => Promise<void>;
}

function loadScenarioRun(name: string, scenario: LoadScenario, market: MarketOptions = {}): ProofRun {
  return {
    name,
    market: { ...scenarioMarketOptions, ...market },
    prove: (started, findings) => proveUnderLoad(started, scenario, findings),
  };
}

function leaderKillRuns(): readonly ProofRun[] {
  const rate = Number(values.rate);
  const writers = Number(values.clients);
  const load = { writers, readers: 2, crossReaders: 0, pipelinedEveryMs: 0, rate, readRate: rate / 2 };
  const kills = numberOrDefault(values.kills, 20);
  const restMs = (seconds * 1_000) / kills;
  const market = { frontends: 1 };
  return [
    loadScenarioRun("leader-kills", { ...load, restMs, faults: { "killed leader": kills } }, market),
    loadScenarioRun(
      "everything-killed",
      { ...load, faults: { "killed market": wholeMarketKillCount } },
      market,
    ),
  ];
}

function frontEndRuns(): readonly ProofRun[] {
  const some = (share: number): number => Math.round(Number(values.pauses) * share);
  const faults = {
    "paused leader": some(0.25),
    "paused front-end": some(0.3),
    "paused leader and front-end": some(0.2),
    "paused catalog": some(0.25),
  };
  const kills = numberOrDefault(values.kills, 40) / 2;
  const killed = {
    "killed leader": Math.ceil(kills),
    "leader killed while a front-end was paused": Math.floor(kills),
  };
  const transfers = Number(values.transfers) / 2;
  const replaced = { "disturbed transfer": Math.ceil(transfers), "deposed leader": Math.floor(transfers) };
  const many = { writers: 32, readers: 8, crossReaders: 4, pipelinedEveryMs: 10 };
  const paced = { writers: 16, readers: 4, crossReaders: 2, rate: 500, readRate: 300, pipelinedEveryMs: 25 };
  const scenarios: Readonly<Record<string, LoadScenario>> = {
    undisturbed: { ...many, orders: numberOrDefault(values.orders, 100_000) },
    pauses: { ...paced, faults },
    "leader-kills": { ...paced, faults: killed },
    transfers: { ...paced, faults: replaced },
  };
  return Object.entries(scenarios)
    .filter(([name]) => values.only?.includes(name) !== false)
    .map(([name, scenario]) => loadScenarioRun(`front-ends, ${name}`, { ...scenario, falsifies: true }));
}

function pausedLeaderRuns(): readonly ProofRun[] {
  // Use only a few items, so that the same ones are read and ordered all the time.
  const directReaders = { items: ["north-01", "east-01", "south-01"], readersPerReplica: 4, askEveryMs: 10 };
  const load = {
    writers: 8,
    readers: 8,
    crossReaders: 2,
    rate: 1_000,
    readRate: 1_000,
    pipelinedEveryMs: 25,
  };
  const faults = { "deposed leader": Number(values.times) };
  return [loadScenarioRun("pauses", { ...load, directReaders, faults, falsifies: true })];
}

function deadProcessRuns(): readonly ProofRun[] {
  const kinds = [
    "paused catalog",
    "paused front-end",
    "killed catalog",
    "killed front-end",
    "market without catalogs",
  ] as const;
  // Wait between faults until the clients' connections have spread over the front-ends again. If all were on one
  // front-end, pausing it would stall every client.
  const restMs = 4_000;
  const each = Math.max(1, Math.round((seconds * 1_000) / (restMs + 1_000) / kinds.length));
  const faults = Object.fromEntries(kinds.map((kind) => [kind, each]));
  const load = { writers: 16, readers: 8, crossReaders: 0, rate: 400, readRate: 200, pipelinedEveryMs: 0 };
  return [loadScenarioRun("dead-parts", { ...load, restMs, faults, ports: "public" })];
}

function catchUpRun(by: "log" | "copy"): ProofRun {
  const orders = numberOrDefault(values.orders, 100_000);
  // To force a state copy, retain almost no log, so that the returning replica cannot catch up from it.
  const market = by === "copy" ? { logKeep: 0, logSegment: 0.0625 } : {};
  return {
    name: `catch-up, by ${by}`,
    market,
    prove: (started, findings) => proveCatchUp(started, { orders, by }, findings),
  };
}

/**
 * Defines the proof that orders have priority over all other requests. It runs on a temporary market or, with `--data`,
 * on the market in that directory, which is created if necessary and kept.
 */
function ordersFirstRun(): ProofRun {
  const unknown = values.only?.find((name) => !loadKinds.some((kind) => kind === name));
  if (unknown !== undefined) {
    console.error(`--only ${unknown}: say one of ${loadKinds.join(", ")}.`);
    process.exit(2);
  }
  const kinds = loadKinds.filter((kind) => values.only?.includes(kind) !== false);
  const options = {
    orders: numberOrDefault(values.orders, 200_000),
    seconds: numberOrDefault(values.seconds, 10),
    kinds,
  };
  const directory = values.data ?? mkdtempSync(join(tmpdir(), "bazaar-orders-first-"));
  if (values.data === undefined) {
    process.once("exit", () => rmSync(directory, { recursive: true, force: true }));
  }
  return {
    name: "orders-first",
    market: largeMarketOptions(directory, Number(values.items)),
    prove: (market, findings) => proveOrdersFirst(market, options, findings),
  };
}

function externalLogRuns(): readonly ProofRun[] {
  const seed = numberOrDefault(values.seed, randomInt(2 ** 32));
  const engines = {
    etcd: { isThere: hasEtcd, engine: startEtcd },
    postgres: { isThere: hasPostgres, engine: () => startPostgres() },
  };
  const chosen = Object.entries(engines).filter(([name]) => values.only?.includes(name) !== false);
  for (const [name, { isThere }] of chosen) if (!isThere) console.error(`skipped: ${name} is not installed`);
  return chosen
    .filter(([, { isThere }]) => isThere)
    .map(([name, { engine }]) => ({
      name: `engine-log, ${name}`,
      market: scenarioMarketOptions,
      engine,
      prove: (market, findings, servers) =>
        proveEngineLog(market, present(servers, "an engine"), { seconds, seed }, findings),
    }));
}

const runsByProofName: Readonly<Record<string, () => readonly ProofRun[]>> = {
  "leader-kills": leaderKillRuns,
  "one-key": () => [
    {
      name: "one-key",
      prove: (market, findings) => proveOneKey(market, { copies: 200, rounds: 4 }, findings),
    },
  ],
  pauses: pausedLeaderRuns,
  memory: () => [
    {
      name: "memory",
      prove: (market, findings) =>
        proveMemory(market, { orders: numberOrDefault(values.orders, 2_000_000) }, findings),
    },
  ],
  "front-ends": frontEndRuns,
  "catch-up": () => [catchUpRun("log"), catchUpRun("copy")],
  "dead-parts": deadProcessRuns,
  "orders-first": () => [ordersFirstRun()],
  "live-stock": () => [
    {
      name: "live-stock",
      market: liveStockMarketOptions,
      prove: (market, findings) =>
        proveLiveStock(
          market,
          { pages: Number(values.pages), seconds: numberOrDefault(values.seconds, 30) },
          findings,
        ),
    },
  ],
  "engine-log": externalLogRuns,
  "majority-lost": () => [
    {
      name: "majority-lost",
      prove: (market, findings) => proveMajorityLost(market, { orders: 100 }, findings),
    },
  ],
};

const [name = ""] = positionals;
const runs = Object.hasOwn(runsByProofName, name) ? runsByProofName[name]?.() : undefined;
if (runs === undefined) {
  console.error(`Name a proof: ${Object.keys(runsByProofName).join(", ")}.`);
  process.exit(2);
}
const reports: ProofReport[] = [];
for (const { name: title, market: options, engine, prove } of runs) {
  const findings = new Findings(title);
  const servers = await engine?.();
  let market: Market | undefined;
  try {
    market = await Market.start(
      servers === undefined ? options : { ...options, words: ["--log", servers.url] },
    );
    await prove(market, findings, servers);
  } finally {
    await market?.close();
    await servers?.close();
  }
  reports.push(findings.report);
  // The proofs take a long time, so print each result as soon as it is ready.
  if (runs.length > 1) console.error(formatProofReport(findings.report));
}
process.stdout.write(
  values.json ? `${JSON.stringify(reports, undefined, 2)}\n` : reports.map(formatProofReport).join("\n"),
);
process.exitCode = Math.max(0, ...reports.map(proofExitCode));
