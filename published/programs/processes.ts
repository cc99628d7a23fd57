/**
 * Starts the tiers of the published systems, for `tier`, `up` and the simulator alike. The tiers' logic does no I/O; this
 * file connects it to sockets, files and timers. Each function rejects with the operating system's error if its port is taken.
 */

import { present } from "../../src/lib/assert.ts";
import { OperatingFailure } from "../../src/lib/failure.ts";
import type { ServiceAddress } from "../../src/lib/net/address.ts";
import { residentBytes } from "../../src/lib/resident-bytes.ts";
import type { MarketDefinition } from "../../src/market/definition/definition.ts";
import {
  type CourseConfig,
  type CourseFrontendConfig,
  type CourseServerConfig,
  defaultCourseCacheEntries,
} from "../../src/protocol/course.ts";
import { type Design, designs, exactDesigns } from "../../src/protocol/designs.ts";
import type { ProcessHost, RunningProcess } from "../../src/protocol/process.ts";
import { servedWire } from "../adapter/routes.ts";
import { type Handler, type Link, orFailure } from "../protocol/messages.ts";
import type { Emit } from "../protocol/trace.ts";
import { Cache, type CacheStore } from "../tiers/cache.ts";
import { Catalog, type CatalogDependencies } from "../tiers/catalog.ts";
import { FrontEnd } from "../tiers/frontend.ts";
import { OrderReplica } from "../tiers/order.ts";
import { pingTimeoutMs } from "../tiers/router.ts";
import type { ServerDependencies } from "../tiers/server-dependencies.ts";
import { type Codecs, createCodecs } from "../wires/all.ts";
import { AnswerRecord } from "./answer-record.ts";
import { clientRoutes } from "./client-routes.ts";
import { openDiskFiles } from "./disk-files.ts";
import { createTierLinks, type TierLinks } from "./tier-links.ts";
import { type ClientRoutes, serveTier } from "./tier-server.ts";
import { createTierTimes } from "./tier-times.ts";
import { withTimeFiles } from "./time-files.ts";
import type { TransportOptions } from "./transport.ts";

/** How long a starting front-end waits at least for servers that do not answer. */
const startupTimeoutMs = 5_000;
const pingRetryMs = 50;

/** What runs a tier. `cluster` rejects if there is no supervisor. */
export type TierHost = Pick<ProcessHost, "emit" | "cluster"> &
  Pick<TransportOptions, "printRequest" | "pyro">;

/** What the processes of all roles are built from. */
class ProcessContext {
  readonly design: Design;
  readonly market: MarketDefinition;
  readonly emit: Emit;
  readonly codecs: Codecs;
  readonly transport: TransportOptions;
  readonly outgoing: TierLinks;
  #stopServing: (() => void) | undefined;
  readonly #name: string;
  readonly #host: TierHost;
  readonly #timesDirectory: string | undefined;

  constructor(config: CourseConfig, host: TierHost) {
    const { protocol, role, name, id, orders, catalogs, isExact = false } = config;
    const all = [
      ...orders,
      ...catalogs,
      config.role === "frontend" ? { ...config.listen, name, id } : config.frontend,
    ];
    const self = present(
      all.find((one) => one.name === name),
      "its own address",
    );
    this.design = (isExact ? exactDesigns : designs)[protocol];
    // The cast is safe, because the command line has validated the market's definition.
    this.market = config.market as MarketDefinition;
    this.emit = (event) => host.emit(event);
    this.codecs = createCodecs(protocol, this.market, self, orders, servedWire(protocol, isExact));
    const [{ codecs, emit }, { pyro, printRequest }] = [this, host];
    const [names, times] = [all.map((one) => one.name), createTierTimes(role)];
    this.transport = { role, self, names, codecs, isExact, pyro, times, emit, printRequest };
    this.outgoing = createTierLinks(this.transport);
    this.#name = name;
    this.#host = host;
    this.#timesDirectory = isExact && this.design.writesTimes ? config.timesDirectory : undefined;
  }

  serverDependencies({ id, directory }: CourseServerConfig): ServerDependencies {
    const { design, market: rules, codecs, emit } = this;
    return { id, design, rules, files: openDiskFiles(directory), codecs, emit };
  }

  /** Makes `handle` write the durations of its requests to files, if the system does so. */
  timed(handle: Handler): Handler {
    const directory = this.#timesDirectory;
    return directory === undefined
      ? handle
      : withTimeFiles(handle, this.transport.role, directory, this.emit);
  }

  /** Links to each of these servers but this process itself, by id. */
  links(role: "order" | "catalog", servers: readonly ServiceAddress[]): ReadonlyMap<number, Link> {
    const others = servers.filter(({ name }) => name !== this.#name);
    return new Map(others.map((to) => [to.id, this.outgoing.link(role, to)]));
  }

  /**
   * Waits until each of these servers answers, for `withinMs`, and then as long as the supervisor says that it is
   * starting. The published systems start their processes in a fixed order, but Bazaar's supervisor starts all at once.
   */
  async waitFor(servers: Iterable<Link>, kind: "ping" | "file-time", withinMs = 0): Promise<void> {
    const untilMs = performance.now() + withinMs;
    for (const link of servers) {
      while (performance.now() < untilMs || (await this.#isStarting(link.name))) {
        // A wrong answer ends the waiting too, because each repetition would be printed.
        if ((await orFailure(link.ask({ kind }, pingTimeoutMs))).kind !== "failed") break;
        await new Promise((resolve) => setTimeout(resolve, pingRetryMs));
      }
    }
  }

  /** Runs the steps of a start. If they fail, it closes the connections, so that the process can end. */
  async start(steps: () => Promise<void>, cache?: CacheStore): Promise<void> {
    try {
      await steps();
    } catch (error) {
      cache?.close();
      this.close();
      throw error;
    }
  }

  async listen(handle: Handler, clients?: ClientRoutes): Promise<void> {
    this.#stopServing = await serveTier(this.transport, handle, clients);
  }

  close(): void {
    this.#stopServing?.();
    this.outgoing.close();
  }

  async #isStarting(name: string): Promise<boolean> {
    const status = await this.#host.cluster().catch(() => undefined);
    return status?.processes.some((row) => row.name === name && row.life === "starting") ?? false;
  }
}

/** Resolves when the catalog listens, and has loaded its items. */
export async function startCourseCatalog(
  config: CourseServerConfig,
  host: TierHost,
  onTrade?: CatalogDependencies["onTrade"],
): Promise<RunningProcess> {
  const context = new ProcessContext(config, host);
  const { market: rules, outgoing } = context;
  const frontEnd = config.cache === 0 ? undefined : outgoing.link("frontend", config.frontend);
  const twins = [...context.links("catalog", config.catalogs).values()];
  const catalog = new Catalog({ ...context.serverDependencies(config), frontEnd, twins, onTrade });
  await context.start(async () => {
    await context.listen(context.timed(catalog.handle));
    await context.waitFor(twins, "file-time");
    await catalog.load();
  });
  // Only the first catalog restocks. If all did, each would add the units.
  const restockMs = config.id === 1 && rules.restock && rules.restock.everyTicks * 1_000;
  const restocks = restockMs ? setInterval(() => void catalog.restock(), restockMs) : undefined;
  return {
    status: () => ({ contents: catalog.inspect(), rssBytes: residentBytes() }),
    stop: async () => {
      clearInterval(restocks);
      context.close();
    },
  };
}

/** Resolves when the order server listens, has loaded its orders, and has caught up with the other replicas. */
export async function startCourseOrder(
  config: CourseServerConfig,
  host: TierHost,
): Promise<RunningProcess & Pick<OrderReplica, "executing">> {
  const context = new ProcessContext(config, host);
  const frontEnd = context.outgoing.link("frontend", config.frontend);
  const catalogs = context.links("catalog", config.catalogs);
  const peers = context.links(
    "order",
    config.orders.toSorted((a, b) => b.id - a.id),
  );
  const replica = new OrderReplica({ ...context.serverDependencies(config), frontEnd, catalogs, peers });
  await context.start(async () => {
    await context.listen(context.timed(replica.handle));
    await context.waitFor(peers.values(), "file-time");
    await replica.load();
  });
  return {
    executing: replica.executing,
    status: () => ({ ...replica.status, rssBytes: residentBytes() }),
    stop: async () => context.close(),
  };
}

/** Resolves when the front-end knows which servers are alive, and listens. */
export async function startCourseFrontend(
  config: CourseFrontendConfig,
  host: TierHost,
): Promise<RunningProcess & Pick<FrontEnd, "cache">> {
  const context = new ProcessContext(config, host);
  const { design, market, emit, transport } = context;
  const [orders, catalogs] = [
    context.links("order", config.orders),
    context.links("catalog", config.catalogs),
  ];
  const cache = await openCache(config, context);
  const record = new AnswerRecord();
  const frontEnd = new FrontEnd({
    design,
    items: context.codecs.items,
    orders,
    catalogs,
    cache,
    emit,
    onReply: record.noteReply,
  });
  const { router } = frontEnd;
  const clients = clientRoutes(
    frontEnd,
    context.timed(frontEnd.handle),
    record,
    config,
    market,
    transport,
    () => host.cluster(),
  );
  await context.start(async () => {
    // Only Pygmy's catalogs have a route for pings.
    const pinged = [...(design.replicates === "catalogs" ? catalogs.values() : []), ...orders.values()];
    await context.waitFor(pinged, "ping", startupTimeoutMs);
    await context.waitFor(catalogs.values(), "file-time");
    await router.heartbeat();
    // This is the one code that makes the supervisor show the message, and not restart the process.
    if (design.needsLeaderAtStart && router.leader === undefined)
      throw new OperatingFailure(
        "wrong-data",
        "No order replica answers, and Asterix's front-end does not start without a leader. Start a replica, and then the front-end.",
      );
    await context.listen(frontEnd.handle, clients);
  }, cache);
  const heartbeats = design.heartbeatMs && setInterval(() => void router.heartbeat(), design.heartbeatMs);
  return {
    cache,
    status: () => ({
      ...(router.leader !== undefined && { leader: router.leader }),
      cache: cache.counts,
      contents: { cache: cache.inspect?.(), clients: record.answers, deadTiers: router.deadTiers },
      rssBytes: residentBytes(),
    }),
    stop: async () => {
      clearInterval(heartbeats);
      cache.close();
      context.close();
    },
  };
}

async function openCache(
  { cache, redis, listen }: CourseFrontendConfig,
  { design, codecs, emit }: ProcessContext,
): Promise<CacheStore> {
  if (redis === undefined || cache === 0) return new Cache(cache, design, emit);
  if (cache !== defaultCourseCacheEntries)
    emit({
      kind: "warning",
      message: `--cache ${cache} has no effect, because Redis's maxmemory limits the cache`,
    });
  const { openRedisCache } = await import("./redis-cache.ts");
  return await openRedisCache(
    redis,
    listen,
    present(design.cacheExpiryMs, "an expiry for Redis"),
    codecs.redisEntry,
  );
}
