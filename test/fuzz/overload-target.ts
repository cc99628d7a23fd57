/**
 * Measures how much each kind of overload slows down a well-behaved client, by comparing the client's p99 latency with
 * and without the overload. The test passes if the p99 at most doubles, or stays within 20 ms (one time slice of a busy
 * scheduler). The baseline is measured before and after the overload, and the slower one counts, so that other work on
 * the machine is not blamed on the overload.
 */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { Histogram, type LatencySummary } from "../../lab/shopper/histogram.ts";
import { BazaarClient } from "../../src/client/index.ts";
import { type FuzzedMarket, readResidentMiB } from "./fuzzed-market.ts";
import { type Overload, overloads } from "./overloads.ts";
import type { FuzzBudget, FuzzFailure, FuzzResult } from "./target.ts";

const slowdownFactorMax = 2;
const alwaysAllowedP99Ms = 20;
const pauseMs = 1_000;

/** The well-behaved client sends this many requests per second, over a few persistent connections. */
const clientRequestsPerSecond = 100;
const clientConnections = 4;

interface Measurement extends LatencySummary {
  readonly failed: number;
}

const formatMeasurement = ({ count, failed, p50Ms, p99Ms, maxMs }: Measurement): string =>
  `p50 ${p50Ms.toFixed(1)} ms, p99 ${p99Ms.toFixed(1)} ms, max ${maxMs.toFixed(1)} ms of ${count}, ${failed} failed`;

/**
 * Sends orders and reads at a fixed rate, and measures their latency. Latency counts from when a request was due, so
 * that requests delayed by a slow one count as slow too.
 */
async function measureClientLatency(url: string, ms: number): Promise<Measurement> {
  const client = new BazaarClient({ url, resource: "wares", connections: clientConnections });
  const latencies = new Histogram();
  let failed = 0;
  const started = performance.now();
  const lane = async (first: number): Promise<void> => {
    for (let number = first; number < (ms * clientRequestsPerSecond) / 1_000; number += clientConnections) {
      const due = started + (number * 1_000) / clientRequestsPerSecond;
      await sleep(Math.max(0, due - performance.now()));
      const asked = number % 4 === 0 ? client.order({ name: "Rope", quantity: 1 }) : client.item("Rope");
      // A request counts as good only if its first attempt succeeded, because the client library silently retries
      // failures.
      const isGood = await asked.then(
        ({ kind, facts }) => (kind === "placed" || kind === "found") && facts.attempts === 1,
        () => false,
      );
      latencies.record((performance.now() - due) * 1e6);
      if (!isGood) failed++;
    }
  };
  await Promise.all(Array.from({ length: clientConnections }, (_, i) => lane(i)));
  client.close();
  return { ...latencies.summary(), failed };
}

/**
 * Measures the client's latency during an overload. The overload runs in a child process, so that it does not share an
 * event loop with the measuring client.
 */
async function measureDuringOverload({ port, url }: FuzzedMarket["market"], { name }: Overload, ms: number) {
  const child = join(import.meta.dirname, "overloads.ts");
  const clients = spawn(process.execPath, [child, name, `${port}`], { stdio: ["pipe", "pipe", "inherit"] });
  let said = "";
  clients.stdout.on("data", (chunk: Buffer) => {
    said += chunk.toString();
  });
  const closed = once(clients, "close");
  try {
    await sleep(pauseMs);
    const during = await measureClientLatency(url, ms);
    clients.stdin.end();
    await closed;
    return { during, did: Number(said) };
  } finally {
    clients.kill("SIGKILL");
  }
}

export async function runOverloadTarget(fuzzed: FuzzedMarket, budget: FuzzBudget): Promise<FuzzResult> {
  const { market } = fuzzed;
  const ms = budget.ms / (overloads.length * 2.5);
  const figures: Record<string, string> = {};
  const late: string[] = [];
  const failures: FuzzFailure[] = [];
  let count = 0;
  const good = (measured: Measurement, when: string): Measurement => {
    count += measured.count;
    figures[when] = formatMeasurement(measured);
    const { failed } = measured;
    if (failed > 0) failures.push({ what: `${failed} good requests failed: ${when}`, replay: "" });
    return measured;
  };
  let before = good(await measureClientLatency(market.url, ms), "quiet, at first");
  for (const overload of overloads) {
    const { during, did } = await measureDuringOverload(market, overload, ms);
    good(during, `${overload.name}, ${did} ${overload.unit}`);
    await sleep(pauseMs);
    const after = good(await measureClientLatency(market.url, ms), `quiet, after ${overload.name}`);
    const bound = Math.max(alwaysAllowedP99Ms, slowdownFactorMax * Math.max(before.p99Ms, after.p99Ms));
    if (during.p99Ms > bound)
      late.push(`${overload.name}: p99 ${during.p99Ms.toFixed(1)} ms, the bound is ${bound.toFixed(1)} ms`);
    before = after;
  }
  const resident = [...(await readResidentMiB(fuzzed))].map(([name, mib]) => `${name}: ${mib}`);
  figures["MiB at the end"] = resident.join(", ");
  const wrong = await market.findReplicaDifferences("--deep");
  if (wrong !== "") failures.push({ what: wrong, replay: "" });
  return { count, figures, failures, late };
}
