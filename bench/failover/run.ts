/**
 * Measures what a fault costs a client: `npm run bench:failover`. A *gap* is the longest time between two answered orders
 * of one client, which pauses for 5 ms after each. The systems take turns, so that noise affects them alike.
 *
 *     --against DIR     also measure another built checkout, the base version
 *     --faults N        rounds, each with a killed and a stopped leader; system.ts says how often the other faults come
 *     --only FAULT      none, killed, stopped, paused, frontend or hand-back; may be repeated
 *     --load LOAD       idle or loaded; by default both
 *     --no-peers        leave out etcd and the published Asterix, whose leader is killed in every third round
 *     --profile         split the gap after a killed leader into phases
 *     --json FILE       keep every sample
 *
 * It exits with 1 if an acknowledged order is missing, or an order is stored twice.
 */
import { existsSync, writeFileSync } from "node:fs";
import { resolve } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import { findProgram, installMissingTools } from "../../scripts/debian-tools.ts";
import { requireCurrentBundles } from "../current-bundles.ts";
import { exitWithError } from "../exit-with-error.ts";
import { formatInteger } from "../numbers.ts";
import { databaseTools } from "../peers/programs.ts";
import { type Program, startProgram } from "../program.ts";
import { formatAsPlainText } from "../report.ts";
import type { ClientTask } from "./client.ts";
import { startEtcdSystem } from "./etcd-system.ts";
import { MarketSystem } from "./market-system.ts";
import { baseName, gapTable, ownName, phaseTable, type Row } from "./report.ts";
import { buildSample, type ClientReport, compareOrders, type Sample } from "./sample.ts";
import { type FailoverSystem, type Fault, faults } from "./system.ts";

/** The reads make the front-end hold a lease, as in a real shop. They have their own connection, and delay no order. */
const measuringPace = { orders: { connections: 1, pauseMs: 5 }, reads: { connections: 1, pauseMs: 50 } };
/** At most 1,000 orders and 1,000 reads a second. */
const loadPace = { orders: { connections: 16, pauseMs: 16 }, reads: { connections: 8, pauseMs: 8 } };
/** How long the clients run before each fault, and on a new system. */
const [leadInMs, warmUpMs] = [500, 3_000];
const peersEvery = 3;

const { values } = parseArgs({
  allowNegative: true,
  options: {
    against: { type: "string" },
    faults: { type: "string", default: "15" },
    only: { type: "string", multiple: true, default: Object.keys(faults) },
    load: { type: "string" },
    peers: { type: "boolean", default: true },
    profile: { type: "boolean", default: false },
    json: { type: "string" },
  },
});
const rounds = Number(values.faults);
if (!Number.isSafeInteger(rounds) || rounds < 1) exitWithError("--faults must be a positive integer");
const chosenFaults = [...new Set(values.only)];
if (!chosenFaults.every((name): name is Fault => Object.hasOwn(faults, name)))
  exitWithError(`--only takes one of ${Object.keys(faults).join(", ")}`);
const loads = (["idle", "loaded"] as const).filter((load) => load === (values.load ?? load));
if (loads.length === 0) exitWithError("--load takes idle or loaded");

const contenders = [
  { name: ownName, isPeer: false, start: (): Promise<FailoverSystem> => MarketSystem.start("bazaar") },
];
if (values.against !== undefined) {
  const entry = resolve(values.against, "bin/bazaar.mjs");
  if (!existsSync(entry)) exitWithError(`--against must name a built checkout, but there is no ${entry}`);
  contenders.push({ name: baseName, isPeer: false, start: () => MarketSystem.start("bazaar", { entry }) });
}
if (values.peers && chosenFaults.includes("killed")) {
  installMissingTools(databaseTools.filter(({ debianPackage }) => debianPackage === "etcd-server"));
  if (findProgram("etcd") === undefined)
    exitWithError("etcd is not installed; install it, or pass --no-peers");
  contenders.push(
    { name: "etcd, 3 members", isPeer: true, start: startEtcdSystem },
    { name: "published Asterix", isPeer: true, start: () => MarketSystem.start("asterix") },
  );
}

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
    client.send({ target, ...(i === 0 ? measuringPace : loadPace) } satisfies ClientTask);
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
  load: Row["load"],
  fault: Fault,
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
      const sample = buildSample(window, client, others);
      samples.push(sample);
      const minutes = (performance.now() / 60_000).toFixed(1).padStart(5);
      console.error(
        `${minutes} min  ${load}, ${faults[fault].title}, ${running.name}: ${formatInteger(sample.gapMs)} ms`,
      );
    }
  }
  return turns.map(({ running, samples }) => ({ load, fault, system: running.name, samples }));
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
for (const load of loads) {
  const clients = Array.from({ length: load === "idle" ? 1 : 2 }, () => startProgram("failover/client.ts"));
  const all: Running[] = [];
  try {
    await Promise.all(clients.map((client) => client.reply()));
    for (const { name, isPeer, start } of contenders) {
      const running = { name, isPeer, system: await start(), acknowledged: [] };
      all.push(running);
      await withClients(clients, running, () => sleep(isPeer ? 0 : warmUpMs));
    }
    for (const fault of chosenFaults) rows.push(...(await measureFault(clients, all, load, fault)));
    for (const running of all) checks.push(`${load}, ${running.name}: ${await checkOrders(running)}`);
  } finally {
    await Promise.all([...clients, ...all.map(({ system }) => system)].map((each) => each.close()));
  }
}

const tables = [gapTable(rows), ...(values.profile ? [phaseTable(rows)] : [])];
console.log([...tables.map(formatAsPlainText), checks.join("\n")].join("\n\n"));
if (values.json !== undefined)
  writeFileSync(values.json, `${JSON.stringify({ rows, checks }, undefined, 1)}\n`);
