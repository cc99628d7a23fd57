/**
 * Starts the systems that the benchmarks measure: several configurations of Bazaar, and the baseline databases. Each
 * runs in its own processes.
 */

import { randomUUID } from "node:crypto";
import { shopOrigin } from "../lab/harness/browser-requests.ts";
import { Market, type MarketOptions } from "../lab/harness/market.ts";
import { startOtlpReceiver } from "../lab/harness/otlp-receiver.ts";
import type { EngineServers } from "../test/proof/engine-log.ts";
import { countOrders } from "../test/proof/large-market.ts";
import { runWrk, wrkScript } from "./load.ts";
import { processTree } from "./processes.ts";
import { startProgram } from "./program.ts";
import { buildBatchRequests, itemCount, unitsPerItem } from "./workload.ts";

export interface Server {
  readonly url: string;
  /** Returns the pids of the server's processes, grouped by role. */
  parts(): Promise<ReadonlyMap<string, readonly number[]>>;
  /** Set only if the server is Bazaar. */
  readonly market?: Market;
  readonly startSeconds?: number;
  /** The number of items, if it differs from `itemCount`. */
  readonly items?: number;
  /** The secret of the API key that confirms holds and signs buyers' tokens. */
  readonly secret?: string;
  /** The operator's token, if the market requires one. */
  readonly token?: string;
  close(): Promise<void>;
}

export interface BenchmarkSystem {
  readonly name: string;
  /** The system takes part in only the first half of the rounds, to save time. */
  readonly isSecondary?: true;
  /** Called once, before the first start. */
  readonly prepare?: () => Promise<void>;
  /** Starts the system. A group with `restarts` calls it again for each round. */
  readonly start: () => Promise<Server>;
  /** Called once, after the last round. */
  readonly dispose?: () => Promise<void>;
}

/** The IPC message that a forked server sends to the benchmark once it is listening. */
export interface StartedMessage {
  readonly url: string;
  /** The pids of the processes that the server started, such as PostgreSQL's, keyed by role. */
  readonly pids: Readonly<Record<string, number>>;
}

/**
 * Defines a system that is started by forking a script. The script must send a `StartedMessage`, and exit when this
 * process disconnects.
 */
export function forkedSystem(name: string, program: string, words: readonly string[] = []): BenchmarkSystem {
  return { name, start: () => startForkedServer(program, words) };
}

/** Defines a baseline system with an API key. To place a hold, a buyer needs a token signed with that key. */
export function baselineWithApiKey(name: string, program: string, words: readonly string[]): BenchmarkSystem {
  const secret = `bzk_1_${randomUUID()}`;
  return {
    name,
    start: async () => ({ ...(await startForkedServer(program, [...words, "--secret", secret])), secret }),
  };
}

export async function startForkedServer(file: string, words: readonly string[] = []): Promise<Server> {
  const program = startProgram(file, words);
  const { url, pids } = (await program.reply()) as StartedMessage;
  return {
    url,
    parts: async () => {
      const others = Object.entries(pids).map(([part, pid]) => [part, processTree(pid)] as const);
      return new Map([["node", [program.pid]], ...others]);
    },
    close: () => program.close(),
  };
}

async function listMarketPidsByRole(market: Market): Promise<ReadonlyMap<string, readonly number[]>> {
  const { leader, processes } = await market.status();
  const parts = new Map<string, number[]>([["supervisor", [market.supervisor.pid ?? 0]]]);
  for (const { name, role, pid } of processes) {
    // In a standalone market, every role runs in the supervisor's process, which is already listed.
    if (pid === null || pid === market.supervisor.pid) continue;
    const replica = name === leader ? "leader" : "followers";
    const part = { frontend: "front-ends", catalog: "catalogs", order: replica }[role];
    parts.set(part, [...(parts.get(part) ?? []), pid]);
  }
  return parts;
}

function marketAsServer(market: Market, startSeconds: number, close: () => Promise<void>): Server {
  return { url: market.url, market, startSeconds, parts: () => listMarketPidsByRole(market), close };
}

/** Builds a market definition with the given number of items. */
export function marketDefinition(items: number): object {
  const all = Array.from({ length: items }, (_, i) => {
    return { name: `item ${i + 1}`, priceMinor: 100 + (i % 1_000), quantity: unitsPerItem };
  });
  return { name: "benchmark", resource: "stocks", items: all };
}

/** Defines a benchmark system that starts a fresh Bazaar market. */
export function bazaarSystem(name: string, options: MarketOptions = {}, items = itemCount): BenchmarkSystem {
  return {
    name,
    start: async () => {
      const began = performance.now();
      const market = await Market.start({ definition: marketDefinition(items), ...options });
      return marketAsServer(market, (performance.now() - began) / 1_000, () => market.close());
    },
  };
}

/**
 * Defines a benchmark system that starts a fresh market. The market requires API keys, allows the shop's
 * origin, and has the default limits for buyers.
 */
export function bazaarWithApiKeys(name: string, items: number, options: MarketOptions = {}): BenchmarkSystem {
  const token = randomUUID();
  const words = ["--access", "shop", "--allow-origin", shopOrigin, ...(options.words ?? [])];
  const { start } = bazaarSystem(
    name,
    { ...options, words, environment: { ...options.environment, BAZAAR_TOKEN: token } },
    items,
  );
  return {
    name,
    start: async () => {
      const server = await start();
      try {
        const reply = await fetch(`${server.url}/keys`, {
          method: "POST",
          headers: { authorization: `Bearer ${token}`, "content-type": "application/json" },
          body: JSON.stringify({ name: "web", scopes: ["checkout"] }),
        });
        if (!reply.ok)
          throw new Error(
            `the benchmark could not create an API key: POST /keys returned status ${reply.status}`,
          );
        const { data } = (await reply.json()) as { readonly data: { readonly secret: string } };
        return { ...server, token, secret: data.secret };
      } catch (error) {
        await server.close();
        throw error;
      }
    },
  };
}

/**
 * Defines a benchmark system that starts a fresh market, with its log on new etcd or PostgreSQL servers.
 */
export function bazaarWithExternalLog(
  name: string,
  startEngine: () => Promise<EngineServers>,
  define: (name: string, options: MarketOptions) => BenchmarkSystem,
): BenchmarkSystem {
  return {
    name,
    start: async () => {
      const engine = await startEngine();
      try {
        const server = await define(name, { words: ["--log", engine.url] }).start();
        const close = async (): Promise<void> => {
          try {
            await server.close();
          } finally {
            await engine.close();
          }
        };
        return { ...server, close };
      } catch (error) {
        await engine.close();
        throw error;
      }
    },
  };
}

/** Defines a market with API keys that exports 1 % of its requests as traces, to a receiver in this process. */
export function bazaarWithTraces(name: string, items: number): BenchmarkSystem {
  return {
    name,
    start: async () => {
      const receiver = await startOtlpReceiver();
      const environment = {
        OTEL_EXPORTER_OTLP_ENDPOINT: receiver.url,
        OTEL_TRACES_SAMPLER: "parentbased_traceidratio",
        OTEL_TRACES_SAMPLER_ARG: "0.01",
      };
      const server = await bazaarWithApiKeys(name, items, { environment }).start();
      const close = async (): Promise<void> => {
        await server.close().finally(receiver.close);
        if (receiver.requests.length === 0)
          throw new Error("the market exported no traces, so their cost was not measured");
      };
      return { ...server, close };
    },
  };
}

/** Defines a benchmark system whose market is filled with items and orders once, and restarted in each round. */
export function prefilledBazaar(
  name: string,
  { items, orders }: { items: number; orders: number },
): BenchmarkSystem {
  let market: Market | undefined;
  return {
    name,
    prepare: async () => {
      market = await Market.start({ definition: marketDefinition(items) });
      const load = {
        url: market.url,
        connections: 4,
        seconds: 1,
        script: wrkScript(buildBatchRequests(1_000, items)),
      };
      while ((await countOrders(market)) < orders) await runWrk(load);
      await market.stop();
    },
    start: async () => {
      if (market === undefined)
        throw new Error("start() was called before prepare(), which creates the benchmark's market");
      const startMs = await market.up();
      const running = market;
      return { ...marketAsServer(running, startMs / 1_000, () => running.stop()), items };
    },
    dispose: async () => await market?.close(),
  };
}
