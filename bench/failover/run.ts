/**
 * Measures what a fault costs a client: `npm run bench -- failover`. A *gap* is the longest time between two answered orders
 * of one client, which pauses for 5 ms after each. The systems take turns, so that noise affects them alike.
 *
 *     --log LOG         embedded (the default), or etcd or postgres, which run on three hosts; may be repeated
 *     --against BASE    also measure a base version: another built checkout's directory, or a release such as 1.0
 *     --faults N        rounds, each with a killed and a stopped leader; system.ts says how often the other faults come
 *     --only FAULT      killed or stopped; with the embedded log none, paused, frontend or hand-back; on three hosts
 *                       host-stopped, host-drained or host-killed; may be repeated
 *     --load LOAD       idle or loaded; by default both
 *     --no-peers        leave out the embedded log's peers, etcd and the published Asterix, killed in every third round
 *     --profile         split the embedded log's gap after a killed leader into phases
 *     --json FILE       keep every sample
 *
 * It exits with 1 if an acknowledged order is missing, an order is stored twice, or a request to one of this
 * checkout's surviving hosts fails.
 */
import { writeFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import type { MarketOptions } from "../../lab/harness/market.ts";
import { findProgram, installMissingTools } from "../../scripts/debian-tools.ts";
import { startEtcd, startPostgres } from "../../test/proof/engine-log.ts";
import { requireCurrentBundles } from "../current-bundles.ts";
import { exitWithError } from "../exit-with-error.ts";
import { formatInteger } from "../numbers.ts";
import { databaseTools } from "../peers/programs.ts";
import { type Program, startProgram } from "../program.ts";
import { formatAsPlainText } from "../report.ts";
import { TemporaryDirectory } from "../temporary-directory.ts";
import { prepareBaseVersion } from "./base-version.ts";
import type { ClientTask, Target } from "./client.ts";
import { startEtcdSystem } from "./etcd-system.ts";
import { HostsSystem } from "./hosts-system.ts";
import { MarketSystem } from "./market-system.ts";
import { baseName, gapTable, hostsTable, ownName, phaseTable, type Row } from "./report.ts";
import { buildSample, type ClientReport, compareOrders, type Sample } from "./sample.ts";
import { type FailoverSystem, type Fault, faults, type Log, logs } from "./system.ts";

/** The reads make each host's front-end hold a lease, as in a real shop. They have their own connections, and delay no order. */
const measuringPace = ({ kind, urls }: Target): Omit<ClientTask, "target"> => ({
  orders: { connections: 1, pauseMs: 5 },
  reads: { connections: kind === "bazaar" ? urls.length : 1, pauseMs: 50 },
});
/** At most 1,000 orders and 1,000 reads a second. */
const loadPace = { orders: { connections: 16, pauseMs: 16 }, reads: { connections: 8, pauseMs: 8 } };
/** How long the clients run before each fault, and on a new system. */
const [leadInMs, warmUpMs] = [500, 3_000];
const peersEvery = 3;

const { values } = parseArgs({
  allowNegative: true,
  options: {
    log: { type: "string", multiple: true, default: ["embedded"] },
    against: { type: "string" },
    faults: { type: "string", default: "15" },
    only: { type: "string", multiple: true },
    load: { type: "string" },
    peers: { type: "boolean", default: true },
    profile: { type: "boolean", default: false },
    json: { type: "string" },
  },
});
const rounds = Number(values.faults);
if (!Number.isSafeInteger(rounds) || rounds < 1) exitWithError("--faults must be a positive integer");
const chosenLogs = [...new Set(values.log)];
if (!chosenLogs.every((name): name is Log => Object.hasOwn(logs, name)))
  exitWithError(`--log takes one of ${Object.keys(logs).join(", ")}`);
const faultsOf = (log: Log): readonly Fault[] =>
  logs[log].faults.filter((fault) => values.only?.includes(fault) ?? true);
for (const log of chosenLogs)
  if (faultsOf(log).length < new Set(values.only).size)
    exitWithError(`with the log ${log}, --only takes one of ${logs[log].faults.join(", ")}`);
const loads = (["idle", "loaded"] as const).filter((load) => load === (values.load ?? load));
if (loads.length === 0) exitWithError("--load takes idle or loaded");

const hasPeers = values.peers && chosenLogs.includes("embedded") && faultsOf("embedded").includes("killed");
if (hasPeers) {
  installMissingTools(databaseTools.filter(({ debianPackage }) => debianPackage === "etcd-server"));
  if (findProgram("etcd") === undefined)
    exitWithError("etcd is not installed; install it, or pass --no-peers");
}
const scratch = new TemporaryDirectory("base");
const versions: [string, MarketOptions][] = [[ownName, {}]];
if (values.against !== undefined)
  versions.push([baseName, { entry: prepareBaseVersion(values.against, scratch.path) }]);

const starters: Readonly<Record<Log, (options: MarketOptions) => Promise<FailoverSystem>>> = {
  embedded: (options) => MarketSystem.start("bazaar", options),
  etcd: async (options) => HostsSystem.start(await startEtcd(), options),
  postgres: async (options) => HostsSystem.start(await startPostgres(true), options),
};
const peers = [
  { name: "etcd, 3 members", isPeer: true, start: startEtcdSystem },
  { name: "published Asterix", isPeer: true, start: () => MarketSystem.start("asterix") },
];
const contendersOf = (log: Log): typeof peers => [
  ...versions.map(([name, options]) => ({ name, isPeer: false, start: () => starters[log](options) })),
  ...(hasPeers && log === "embedded" ? peers : []),
];

interface Running {
  readonly name: string;
  readonly isPeer: boolean;
  readonly system: FailoverSystem;
  readonly acknowledged: string[];
}

/** Runs the measuring client and any load during `work`. Returns its result, and the report of each client. */
async function withClients<Result>(
  clients: readonly Program[],
  { system: { target }, acknowledged }: Running,
  work: () => Promise<Result>,
): Promise<[Result, ClientReport, ClientReport?]> {
  for (const [i, client] of clients.entries())
    client.send({ target, ...(i === 0 ? measuringPace(target) : loadPace) } satisfies ClientTask);
  await sleep(leadInMs);
  const result = await work();
  for (const client of clients) client.send("stop");
  const reports = (await Promise.all(clients.map((client) => client.reply()))) as [ClientReport];
  for (const { answers } of reports) for (const { id } of answers) acknowledged.push(id);
  return [result, ...reports];
}

async function measureFault(
  clients: readonly Program[],
  all: readonly Running[],
  { log, load, fault }: Pick<Row, "log" | "load" | "fault">,
): Promise<Row[]> {
  const turns = all
    .filter(({ isPeer }) => !isPeer || fault === "killed")
    .map((running) => ({ running, samples: [] as Sample[] }));
  for (let round = 0; round < rounds; round += faults[fault].every) {
    for (const { running, samples } of turns) {
      if (running.isPeer && round % peersEvery !== 0) continue;
      await running.system.settle(fault);
      const [window, client, others] = await withClients(clients, running, () =>
        running.system.inject(fault),
      );
      await running.system.recover?.();
      const sample = buildSample(window, client, others);
      samples.push(sample);
      const minutes = (performance.now() / 60_000).toFixed(1).padStart(5);
      console.error(
        `${minutes} min  ${log}, ${load}, ${faults[fault].title}, ${running.name}: ${formatInteger(sample.gapMs)} ms`,
      );
    }
  }
  return turns.map(({ running, samples }) => ({ log, load, fault, system: running.name, samples }));
}

async function checkOrders({ system, acknowledged }: Running): Promise<string> {
  const stored = await system.storedIds();
  if (stored === undefined) return "not checked, because its orders have no ids";
  const { missing, repeated } = compareOrders(acknowledged, stored);
  if (missing + repeated > 0) process.exitCode = 1;
  return `${formatInteger(acknowledged.length)} orders acknowledged, ${missing} missing, ${repeated} stored twice`;
}

await requireCurrentBundles();
const rows: Row[] = [];
const checks: string[] = [];
for (const log of chosenLogs) {
  const programs = Array.from({ length: 2 }, () => startProgram("failover/client.ts"));
  const all: Running[] = [];
  try {
    await Promise.all(programs.map((client) => client.reply()));
    for (const { name, isPeer, start } of contendersOf(log))
      all.push({ name, isPeer, system: await start(), acknowledged: [] });
    for (const load of loads) {
      const clients = programs.slice(0, load === "idle" ? 1 : 2);
      for (const running of all)
        await withClients(clients, running, () => sleep(running.isPeer ? 0 : warmUpMs));
      for (const fault of faultsOf(log))
        rows.push(...(await measureFault(clients, all, { log, load, fault })));
    }
    for (const running of all) checks.push(`${log}, ${running.name}: ${await checkOrders(running)}`);
  } finally {
    await Promise.all([...programs, ...all.map(({ system }) => system)].map((each) => each.close()));
  }
}
scratch.remove();

const [embedded, onHosts] = [
  rows.filter(({ log }) => log === "embedded"),
  rows.filter(({ log }) => log !== "embedded"),
];
const ownSamples = onHosts.flatMap(({ system, samples }) => (system === ownName ? samples : []));
if (ownSamples.some((sample) => sample.clientFailures.length + sample.loadFailures.length > 0))
  process.exitCode = 1;
const tables = [
  gapTable(embedded),
  ...(values.profile ? [phaseTable(embedded)] : []),
  hostsTable(onHosts),
].filter((table) => table.rows.length > 0);
console.log([...tables.map(formatAsPlainText), checks.join("\n")].join("\n\n"));
if (values.json !== undefined)
  writeFileSync(values.json, `${JSON.stringify({ rows, checks }, undefined, 1)}\n`);
