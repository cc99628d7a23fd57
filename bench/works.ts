/** The workloads of the benchmarks. Each runs against a server for a few seconds. */
import { randomUUID } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { call } from "../lab/harness/http.ts";
import { eventually, poll } from "../lab/harness/wait.ts";
import { runWrk, wrkScript } from "./load.ts";
import type { Measurement } from "./measurement.ts";
import type { Server } from "./servers.ts";
import { type BenchmarkRequest, itemCount } from "./workload.ts";

export interface Workload {
  readonly name: string;
  readonly title: string;
  /** The names of the systems that run this workload. By default, every system in its benchmark group does. */
  readonly systems?: readonly string[];
  /** The workload's duration, as a multiple of the default duration. */
  readonly times?: number;
  /** The workload only warms up the server's JIT compiler, and its results are discarded. */
  readonly isWarmUp?: true;
  /** A warm-up is repeated until each system has done this many operations, however slow the machine is. */
  readonly operationsMin?: number;
  /** The load leaves a processor idle, so deferred work does not slow it down. */
  readonly isLight?: true;
  /** A market may put off its index of changes for this long after the load. That work counts too. */
  readonly indexPauseMs?: number;
  /** The result is a time, not a rate. */
  readonly isDuration?: true;
  /** Count processor time from the server's start, instead of from the start of this workload. */
  readonly sinceStart?: true;
  readonly measure: (server: Server, seconds: number) => Promise<Measurement>;
}

interface ClosedLoopOptions {
  readonly requests: readonly BenchmarkRequest[];
  readonly connections?: number;
  readonly operationsPerRequest?: number;
}

/** Creates a closed-loop workload: each connection sends its next request as soon as the previous one is answered. */
export function closedLoop({
  requests,
  connections = 64,
  operationsPerRequest = 1,
}: ClosedLoopOptions): Workload["measure"] {
  return scriptedLoop(wrkScript(requests), connections, operationsPerRequest);
}

/** Creates a closed-loop workload whose requests come from the given Lua script for `wrk`. */
export function scriptedLoop(
  script: string,
  connections: number,
  operationsPerRequest: number,
): Workload["measure"] {
  return async ({ url }, seconds) => {
    const measured = await runWrk({ url, connections, seconds, script });
    const { requestsPerSecond, operationsPerSecond, p50Ms, p99Ms, errors } = measured;
    const succeeded = Math.max(0, requestsPerSecond * seconds - errors);
    const operations =
      operationsPerSecond === null ? succeeded * operationsPerRequest : operationsPerSecond * seconds;
    return { operations, seconds, p50Ms, p99Ms, errors };
  };
}

/** So many that no system can cache their tokens, as in a large crowd. */
export const buyersInTurn = 110_000;

/**
 * Creates a closed-loop workload in which buyers take turns, one for each operation. `buildScript` signs their tokens,
 * which takes seconds, so it is called once for each server. Its script counts turns in the Lua variable `turn`. Each
 * round continues where the last one ended, because the first buyers' tokens would be cached.
 */
export function loopOverBuyers(
  buildScript: (server: Server) => Promise<() => string>,
  connections: number,
): Workload["measure"] {
  const progress = new WeakMap<Server, { readonly script: () => string; readonly turn: number }>();
  return async (server, seconds) => {
    const { script, turn } = progress.get(server) ?? { script: await buildScript(server), turn: 0 };
    const measured = await scriptedLoop(`local turn = ${turn}\n${script()}`, connections, 1)(server, seconds);
    progress.set(server, { script, turn: turn + Math.ceil(measured.operations) + connections });
    return measured;
  };
}

/**
 * Wraps a workload so that it runs with an added round-trip time of `roundTripMs` between each front-end and the
 * market's other processes.
 */
export function withNetworkDelay(roundTripMs: number, measureWork: Workload["measure"]): Workload["measure"] {
  return async (server, seconds) => {
    const { market } = server;
    if (market === undefined)
      throw new Error(
        "this workload delays the front-ends' traffic, so it can run only against a Bazaar market",
      );
    const delay = (delayMs: number): Promise<unknown> =>
      market.ask({ verb: "slow", name: "frontends", delayMs, loss: 0 });
    await delay(roundTripMs / 2);
    try {
      return await measureWork(server, seconds);
    } finally {
      await delay(0);
    }
  };
}

/**
 * A workload of orders that each have an `Idempotency-Key`, like those of the client library. Every replica has to look
 * up and store each key.
 */
export const measureKeyedOrders: Workload["measure"] = (server, seconds) => {
  const script = `
local n = 0
request = function()
  n = n + 1
  local headers = {["Content-Type"] = "application/json", Host = wrk.headers["Host"], ["Idempotency-Key"] = "${randomUUID()}-" .. n}
  return wrk.format("POST", "/orders", headers, string.format('{"lines":[{"id":%d,"quantity":1}]}', n * 7919 % ${itemCount} + 1))
end`;
  return scriptedLoop(script, 64, 1)(server, seconds);
};

/** Whether every replica has written all orders so far to its database. */
export async function isStored({ url, token }: Pick<Server, "url" | "token">): Promise<boolean> {
  const { body } = await call(`${url}/metrics`, token === undefined ? {} : { token });
  return body.match(/^bazaar_store_behind_entries.*/gm)?.every((line) => line.endsWith(" 0")) === true;
}

/** Waits until `isStored`, and returns how long that took. */
export const waitUntilStored = async (server: Pick<Server, "url" | "token">): Promise<Measurement> => {
  const began = performance.now();
  await eventually("all databases to be complete", () => isStored(server));
  return { operations: 1, seconds: (performance.now() - began) / 1_000, errors: 0 };
};

/**
 * Waits, without sending load, until the preferred replica is the leader. Otherwise, leadership could move to it in the
 * middle of a later measurement, which would split the leader's work between two processes.
 */
export const waitForPreferredLeader: Workload["measure"] = async ({ market }) => {
  if (market === undefined)
    throw new Error("this workload waits for a leader, so it can run only against a Bazaar market");
  const began = performance.now();
  await market.awaitPreferredLeader();
  return { operations: 1, seconds: (performance.now() - began) / 1_000, errors: 0 };
};

/** Waits until a market started with `--warm-up` has finished warming up, and then idles for `seconds`. */
export const waitForWarmUp: Workload["measure"] = async (server, seconds) => {
  if (!(await poll(async () => server.market?.supervisorOutput.includes("warmed up"), 120_000)))
    throw new Error(
      "the market did not finish warming up within 120 s; check that it was started with --warm-up",
    );
  return await measureIdle(server, seconds);
};

/** Sends no requests for `seconds`, so that the benchmark measures an idle server. */
export const measureIdle: Workload["measure"] = async (_, seconds) => {
  await sleep(seconds * 1_000);
  return { operations: 1, seconds, errors: 0 };
};

export const reportStartupTime: Workload["measure"] = async ({ startSeconds }) => {
  if (startSeconds === undefined)
    throw new Error(
      "the startup time was not measured for this system; run this workload only on a system that reports startSeconds",
    );
  return { operations: 1, seconds: startSeconds, errors: 0 };
};
