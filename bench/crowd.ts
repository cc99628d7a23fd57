/**
 * Measures what a crowd of waiting buyers costs a front-end and the nginx before it, and how fast checkout stays:
 * `npm run bench -- crowd [--buyers N] [--seconds N]`. "Size a sale" in docs/build/waiting-room.md#exact-rules describes the method.
 */
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import { browserPost, formatRequest } from "../lab/harness/browser-requests.ts";
import { ConnectionPool } from "../lab/rehearse/connection-pool.ts";
import { present } from "../src/lib/assert.ts";
import { Crowd, queuePath, type SendRequest } from "./browsers.ts";
import type { CheckoutOptions, CheckoutResult } from "./checkouts.ts";
import { type Nginx, ProxyClient, startNginx } from "./nginx.ts";
import { formatInteger, formatSignificant, percentile } from "./numbers.ts";
import { calculatePollRates } from "./poll-rates.ts";
import { processorTime, readMachineProcessorTime } from "./processes.ts";
import { startProgram } from "./program.ts";
import { bazaarWithSale } from "./queue-load.ts";
import type { Server } from "./servers.ts";

const { values } = parseArgs({
  options: { buyers: { type: "string", default: "500000" }, seconds: { type: "string", default: "120" } },
});
const [buyers, seconds] = [Number(values.buyers), Number(values.seconds)];
if (![buyers, seconds].every((n) => Number.isInteger(n) && n > 0))
  throw new Error("--buyers and --seconds must be positive integers");

const checkoutsPerSecond = 10;
/** A crowd's handshakes would take more cores than a small machine has, so this many are timed beforehand. */
const timedConnections = 1_000;
/** The leader plans pauses every ten seconds. */
const planningMs = 12_000;
const warmUpMs = 5_000;

/** A count of polls, a duration, and processor times in seconds. */
type Usage = Record<"polls" | "seconds" | "frontend" | "market" | "nginx" | "generator" | "machine", number>;

const subtract = (a: Usage, b: Usage): Usage =>
  Object.fromEntries(Object.entries(a).map(([name, n]) => [name, n - b[name as keyof Usage]])) as Usage;

function secondsUsedBy(pids: readonly number[]): number {
  const { userSeconds, systemSeconds } = processorTime(pids);
  return userSeconds + systemSeconds;
}

/** Sends requests straight to the front-end, on as many connections as nginx keeps. */
function sendDirectly(pool: ConnectionPool): SendRequest {
  let sent = 0;
  return async (request) => {
    const outcome = await pool.send(`${sent++ % 64}`, formatRequest(request), true);
    if (outcome.kind === "lost") throw outcome.cause;
    if (outcome.status !== 200) throw new Error(outcome.body);
    return outcome.body;
  };
}

/** Returns nginx's processor time for one poll on a new connection, in seconds. */
async function timeNewConnection(nginx: Nginx, proxy: ProxyClient, secret: string): Promise<number> {
  const before = secondsUsedBy([nginx.pid]);
  const poll = browserPost(queuePath, secret, { customer: "first" });
  for (let i = 0; i < timedConnections; i++) await proxy.sendOnNewConnection(poll);
  return (secondsUsedBy([nginx.pid]) - before) / timedConnections;
}

function printReport(joining: Usage, all: Usage, onNew: number, { timesMs }: CheckoutResult): void {
  const rate = all.polls / all.seconds;
  const calculated = calculatePollRates(buyers, 1);
  // Each checkout has one request on a new connection, and two further requests.
  const checkouts = checkoutsPerSecond * all.seconds;
  const onKept = (all.nginx - checkouts * onNew) / (all.polls + 2 * checkouts);
  const newShare = calculated.onNewConnections / calculated.afterOpening;
  const micros = (time: number): string => formatSignificant(1e6 * time);
  const row = (perPoll: number): object => ({
    "µs a poll": micros(perPoll),
    "µs a second for each buyer": micros((perPoll * rate) / buyers),
    cores: formatSignificant(perPoll * rate),
    "buyers for one core": formatSignificant(buyers / (perPoll * rate)),
  });
  console.log(
    `${formatInteger(buyers)} buyers sent ${formatInteger(rate)} polls a second; calculated: ${formatInteger(calculated.afterOpening)}`,
  );
  console.table({
    "front-end": row(all.frontend / all.polls),
    "Bazaar's other processes": row((all.market - all.frontend) / all.polls),
    "nginx, with all handshakes": row((1 - newShare) * onKept + newShare * onNew),
    generator: row(all.generator / all.polls),
  });
  const others = all.machine - all.market - all.nginx - all.generator;
  console.log(
    [
      `nginx: ${micros(onKept)} µs a poll on a kept connection, and ${micros(onNew)} µs on a new one, which ${formatInteger(100 * newShare)} % of the polls need`,
      `joining, with its preflight, at full speed: ${micros(joining.frontend / buyers)} µs of the front-end`,
      `checkout: p50 ${formatSignificant(percentile(timesMs, 0.5))} ms, p99 ${formatSignificant(percentile(timesMs, 0.99))} ms`,
      `other programs used ${Math.max(0, others / all.seconds).toFixed(1)} cores`,
    ].join("\n"),
  );
  if (rate < 0.9 * calculated.afterOpening)
    console.log(
      "The polls fell behind, so the figures for each buyer are too good. Use an idle machine, or fewer --buyers.",
    );
}

/** Prints the report, and resolves to the number of failed requests. */
async function measureCrowd(server: Server, nginx: Nginx): Promise<number> {
  const [secret, parts] = [present(server.secret, "a key"), await server.parts()];
  const [pool, proxy] = [new ConnectionPool(server.url, 1_024), new ProxyClient(nginx)];
  const onNew = await timeNewConnection(nginx, proxy, secret);
  const crowd = new Crowd(secret, sendDirectly(pool));
  const generatorPids = [process.pid];
  const readUsage = (): Usage => ({
    polls: crowd.counts.polls,
    seconds: performance.now() / 1_000,
    frontend: secondsUsedBy(parts.get("front-ends") ?? []),
    market: secondsUsedBy([...parts.values()].flat()),
    nginx: secondsUsedBy([nginx.pid]),
    generator: secondsUsedBy(generatorPids),
    machine: readMachineProcessorTime().busySeconds,
  });
  const usageDuring = async (work: Promise<void>): Promise<Usage> => {
    const before = readUsage();
    await work;
    return subtract(readUsage(), before);
  };

  console.error(`${formatInteger(buyers)} buyers join`);
  const joining = await usageDuring(crowd.join(buyers));
  await sleep(planningMs);
  await crowd.settle();
  crowd.send = (request) => proxy.sendOnKeptConnection(request);
  await sleep(warmUpMs);

  console.error(`measuring for ${seconds} s`);
  const { port, ca } = nginx;
  const options: CheckoutOptions = { port, ca, secret, seconds, perSecond: checkoutsPerSecond };
  const checkouts = startProgram("./checkouts.ts", [JSON.stringify(options)]);
  try {
    await checkouts.reply();
    generatorPids.push(checkouts.pid);
    const [waiting, result] = await Promise.all([
      usageDuring(sleep(1_000 * seconds)),
      checkouts.reply() as Promise<CheckoutResult>,
    ]);
    printReport(joining, waiting, onNew, result);
    return crowd.counts.errors + result.errors;
  } finally {
    crowd.close();
    pool.close();
    await checkouts.close();
  }
}

const server = await bazaarWithSale("Bazaar", "proxied").start();
try {
  const nginx = await startNginx(Number(new URL(server.url).port));
  try {
    const errors = await measureCrowd(server, nginx);
    console.log(`${formatInteger(errors)} requests failed`);
    process.exitCode = errors === 0 ? 0 : 1;
  } finally {
    await nginx.close();
  }
} finally {
  await server.close();
}
