/**
 * Starts the tiers of the published systems, for `tier`, `up` and the simulator alike. The tiers' logic does no I/O; this
 * file connects it to HTTP, files and timers. Each function rejects with the operating system's error if its port is taken.
 */

import { present } from "../../src/lib/assert.ts";
import { OperatingFailure } from "../../src/lib/failure.ts";
import type { ServiceAddress } from "../../src/lib/net/address.ts";
import { residentBytes } from "../../src/lib/resident-bytes.ts";
import type { MarketDefinition } from "../../src/market/definition/definition.ts";
import type { CourseConfig, CourseFrontendConfig, CourseServerConfig } from "../../src/protocol/course.ts";
import { defaultCourseCacheEntries } from "../../src/protocol/course.ts";
import type { ProcessHost, RunningProcess } from "../../src/protocol/process.ts";
import { traceId } from "../../src/protocol/request-events.ts";
import { CourseApi } from "../api/api.ts";
import { dialectLines, dialectRoute } from "../api/dialect-route.ts";
import { answerTraced, apiRoute } from "../api/traced-route.ts";
import { type Design, designs } from "../protocol/designs.ts";
import { type Link, tryToAsk } from "../protocol/messages.ts";
import type { Emit } from "../protocol/trace.ts";
import { Cache, type CacheStore } from "../tiers/cache.ts";
import { Catalog, type CatalogDependencies } from "../tiers/catalog.ts";
import { FrontEnd } from "../tiers/frontend.ts";
import { OrderReplica } from "../tiers/order.ts";
import { pingTimeoutMs } from "../tiers/router.ts";
import { type Codecs, createCodecs } from "../wires/all.ts";
import { openDiskFiles } from "./disk-files.ts";
import { Transport } from "./transport.ts";

/** How long a starting front-end waits at least for servers that do not answer. */
const startupTimeoutMs = 5_000;
const pingRetryMs = 50;

/** What runs a tier. `cluster` rejects if there is no supervisor. `printRequest` gets a line for each request served. */
export type TierHost = Pick<ProcessHost, "emit" | "cluster"> & { printRequest?(line: string): void };

/** What the processes of all roles are built from. */
class ProcessContext {
  readonly design: Design;
  readonly market: MarketDefinition;
  readonly emit: Emit;
  readonly codecs: Codecs;
  readonly transport: Transport;
  readonly #name: string;
  readonly #host: TierHost;

  constructor(config: CourseConfig, host: TierHost) {
    const { protocol, role, name, id, orders, catalogs } = config;
    const all = [
      ...orders,
      ...catalogs,
      config.role === "frontend" ? { ...config.listen, name, id } : config.frontend,
    ];
    const self = present(
      all.find((one) => one.name === name),
      "its own address",
    );
    this.design = designs[protocol];
    // The cast is safe, because the command line has validated the market's definition.
    this.market = config.market as MarketDefinition;
    this.emit = (event) => host.emit(event);
    this.codecs = createCodecs(protocol, this.market, self, orders);
    const [names, printRequest] = [all.map((one) => one.name), host.printRequest?.bind(host)];
    this.transport = new Transport({
      role,
      self,
      names,
      codecs: this.codecs.http,
      emit: this.emit,
      printRequest,
    });
    this.#name = name;
    this.#host = host;
  }

  /** Links to each of these servers but this process itself, by id. */
  links(role: "order" | "catalog", servers: readonly ServiceAddress[]): ReadonlyMap<number, Link> {
    const others = servers.filter(({ name }) => name !== this.#name);
    return new Map(others.map((to) => [to.id, this.transport.link(role, to)]));
  }

  /**
   * Waits until each of these servers answers, for `withinMs`, and then as long as the supervisor says that it is
   * starting. The published systems start their processes in a fixed order, but Bazaar's supervisor starts all at once.
   */
  async waitFor(servers: Iterable<Link>, kind: "ping" | "file-time", withinMs = 0): Promise<void> {
    const untilMs = performance.now() + withinMs;
    for (const link of servers) {
      while (performance.now() < untilMs || (await this.#isStarting(link.name))) {
        if (await tryToAsk(link, { kind }, pingTimeoutMs)) break;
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
      this.transport.close();
      throw error;
    }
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
  const { design, market: rules, emit, codecs, transport } = context;
  const files = openDiskFiles(config.directory);
  const frontEnd = config.cache === 0 ? undefined : transport.link("frontend", config.frontend);
  const [twin] = context.links("catalog", config.catalogs).values();
  const catalog = new Catalog({ design, rules, files, codecs, frontEnd, twin, emit, onTrade });
  await context.start(async () => {
    await transport.listen(catalog.handle);
    await context.waitFor(twin === undefined ? [] : [twin], "file-time");
    await catalog.load();
  });
  // Only the first catalog restocks. Twins that both did would add the units twice.
  const restockMs = config.id === 1 && rules.restock && rules.restock.everyTicks * 1_000;
  const restocks = restockMs ? setInterval(() => void catalog.restock(), restockMs) : undefined;
  return {
    status: () => ({ rssBytes: residentBytes() }),
    stop: async () => {
      clearInterval(restocks);
      transport.close();
    },
  };
}

/** Resolves when the order server listens, has loaded its orders, and has caught up with the other replicas. */
export async function startCourseOrder(
  config: CourseServerConfig,
  host: TierHost,
): Promise<RunningProcess & Pick<OrderReplica, "executing">> {
  const context = new ProcessContext(config, host);
  const { design, market: rules, emit, codecs, transport } = context;
  const [files, frontEnd] = [openDiskFiles(config.directory), transport.link("frontend", config.frontend)];
  const catalogs = context.links("catalog", config.catalogs);
  const peers = context.links(
    "order",
    config.orders.toSorted((a, b) => b.id - a.id),
  );
  const replica = new OrderReplica({
    id: config.id,
    design,
    rules,
    files,
    codecs,
    frontEnd,
    catalogs,
    peers,
    emit,
  });
  await context.start(async () => {
    await transport.listen(replica.handle);
    await context.waitFor(peers.values(), "file-time");
    await replica.load();
  });
  return {
    executing: replica.executing,
    status: () => ({ ...replica.status, rssBytes: residentBytes() }),
    stop: async () => transport.close(),
  };
}

/** Resolves when the front-end knows which servers are alive, and listens. */
export async function startCourseFrontend(
  config: CourseFrontendConfig,
  host: TierHost,
): Promise<RunningProcess & Pick<FrontEnd, "cache">> {
  const context = new ProcessContext(config, host);
  const { design, market, emit, transport } = context;
  const [{ dialect }, { items }] = [config, context.codecs];
  const [orders, catalogs] = [
    context.links("order", config.orders),
    context.links("catalog", config.catalogs),
  ];
  const cache = await openCache(config, design, emit);
  const frontEnd = new FrontEnd({ design, labels: { ...market, items }, orders, catalogs, cache, emit });
  const { router } = frontEnd;
  const api = new CourseApi({
    frontEnd,
    market,
    items,
    hasDialect: dialect !== undefined,
    orders: config.orders,
    cluster: () => host.cluster(),
  });
  const route = dialect === undefined ? apiRoute(api) : dialectRoute(dialect, api, frontEnd, market);
  let requests = 0;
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
    await transport.listen(frontEnd.handle, {
      lines: [...(dialect === undefined ? [] : dialectLines(dialect)), ...api.lines],
      answer: (request) => {
        const id = traceId(config.name, ++requests);
        return transport.times.measure(id, () => answerTraced(route, request, id, emit));
      },
    });
  }, cache);
  const heartbeats = design.heartbeatMs && setInterval(() => void router.heartbeat(), design.heartbeatMs);
  return {
    cache,
    status: () => ({
      ...(router.leader !== undefined && { leader: router.leader }),
      cache: cache.counts,
      rssBytes: residentBytes(),
    }),
    stop: async () => {
      clearInterval(heartbeats);
      cache.close();
      transport.close();
    },
  };
}

async function openCache(
  { cache, redis, listen }: CourseFrontendConfig,
  { cacheExpiryMs }: Design,
  emit: Emit,
): Promise<CacheStore> {
  if (redis === undefined || cache === 0) return new Cache(cache, cacheExpiryMs, emit);
  if (cache !== defaultCourseCacheEntries)
    emit({
      kind: "warning",
      message: `--cache ${cache} has no effect, because Redis's maxmemory limits the cache`,
    });
  const { openRedisCache } = await import("./redis-cache.ts");
  return await openRedisCache(redis, listen, present(cacheExpiryMs, "an expiry for Redis"));
}
