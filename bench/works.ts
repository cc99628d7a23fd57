/** The workloads of the benchmarks. Each runs against a server for a few seconds. */
import { randomUUID } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { eventually, poll } from "../lab/harness/wait.ts";
import { measure, wrkScript } from "./load.ts";
import type { Measurement } from "./measurement.ts";
import type { Server } from "./servers.ts";
import { itemCount, type Request } from "./workload.ts";

export interface Workload {
  readonly name: string;
  readonly title: string;
  /** The names of the systems to run. The default is all systems of the group. */
  readonly systems?: readonly string[];
  /** The workload's duration, as a multiple of the default duration. */
  readonly times?: number;
  /** The workload only warms up the server's JIT compiler, and its results are discarded. */
  readonly isWarmUp?: true;
  /** The result is a time, not a rate. */
  readonly isDuration?: true;
  /** Processor time counts from the server's start. */
  readonly sinceStart?: true;
  readonly measure: (server: Server, seconds: number) => Promise<Measurement>;
}

interface ClosedLoop {
  readonly requests: readonly Request[];
  readonly connections?: number;
  readonly operationsPerRequest?: number;
}

/** Each connection sends its next request when it has the answer to the one before. */
export function closedLoop({
  requests,
  connections = 64,
  operationsPerRequest = 1,
}: ClosedLoop): Workload["measure"] {
  return scriptedLoop(wrkScript(requests), connections, operationsPerRequest);
}

/** A closed loop with this Lua for `wrk`. */
export function scriptedLoop(
  script: string,
  connections: number,
  operationsPerRequest: number,
): Workload["measure"] {
  return async ({ url }, seconds) => {
    const measured = await measure({ url, connections, seconds, script });
    const { requestsPerSecond, operationsPerSecond, p50Ms, p99Ms, errors } = measured;
    const succeeded = Math.max(0, requestsPerSecond * seconds - errors);
    const operations =
      operationsPerSecond === null ? succeeded * operationsPerRequest : operationsPerSecond * seconds;
    return { operations, seconds, p50Ms, p99Ms, errors };
  };
}

/** Runs `measure` with a round-trip time of `roundTripMs` between a front-end and every other process. */
export function overNetwork(roundTripMs: number, measureWork: Workload["measure"]): Workload["measure"] {
  return async (server, seconds) => {
    const { market } = server;
    if (market === undefined) throw new Error("this system has no front-end");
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

/** Orders with an `Idempotency-Key` each, as the client library sends them. Every replica looks it up and stores it. */
export const keyedOrders: Workload["measure"] = (server, seconds) => {
  const script = `
local n = 0
request = function()
  n = n + 1
  local headers = {["Content-Type"] = "application/json", Host = wrk.headers["Host"], ["Idempotency-Key"] = "${randomUUID()}-" .. n}
  return wrk.format("POST", "/orders", headers, string.format('{"lines":[{"id":%d,"quantity":1}]}', n * 7919 % ${itemCount} + 1))
end`;
  return scriptedLoop(script, 64, 1)(server, seconds);
};

/** Measures the time until every replica's database has all orders of the previous workload. */
export const waitUntilStored = async ({ url }: Pick<Server, "url">): Promise<Measurement> => {
  const began = performance.now();
  await eventually("all databases to be complete", async () => {
    const page = await (await fetch(`${url}/metrics`)).text();
    const behind = page.match(/^bazaar_store_behind_entries.*/gm);
    return behind?.every((line) => line.endsWith(" 0")) === true;
  });
  return { operations: 1, seconds: (performance.now() - began) / 1_000, errors: 0 };
};

/**
 * Waits without requests until the preferred replica leads. If another one won the first election, it would hand over
 * during a later measurement, and two processes would each be leader for a part of it.
 */
export const waitForPreferredLeader: Workload["measure"] = async ({ market }) => {
  if (market === undefined) throw new Error("this system has no leader");
  const began = performance.now();
  await market.awaitPreferredLeader();
  return { operations: 1, seconds: (performance.now() - began) / 1_000, errors: 0 };
};

/** Waits for the end of `up --warm-up`, and then a few seconds more. */
export const waitForWarmUp: Workload["measure"] = async (server, seconds) => {
  if (!(await poll(async () => server.market?.said.includes("warmed up"), 120_000)))
    throw new Error("the market did not warm up");
  return await measureIdle(server, seconds);
};

/** Measures an idle server: it sends no requests. */
export const measureIdle: Workload["measure"] = async (_, seconds) => {
  await sleep(seconds * 1_000);
  return { operations: 1, seconds, errors: 0 };
};

export const startTime: Workload["measure"] = async ({ startSeconds }) => {
  if (startSeconds === undefined) throw new Error("this system has no start time");
  return { operations: 1, seconds: startSeconds, errors: 0 };
};
