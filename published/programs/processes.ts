/**
 * Starts the processes of the published protocols. The protocols' logic does no I/O; this file connects it to sockets,
 * files and timers. Each function rejects with the operating system's error if its port is taken.
 */

import { present } from "../../src/lib/assert.ts";
import { OperatingFailure } from "../../src/lib/failure.ts";
import type { ServiceAddress } from "../../src/lib/net/address.ts";
import { residentBytes } from "../../src/lib/resident-bytes.ts";
import type { MarketDefinition } from "../../src/market/definition/definition.ts";
import type { CourseConfig, CourseFrontendConfig, CourseServerConfig } from "../../src/protocol/course.ts";
import type { ProcessHost, RunningProcess } from "../../src/protocol/process.ts";
import { CourseApi } from "../api/api.ts";
import { apiRoute, withTraces } from "../api/traced-route.ts";
import { type Design, designs } from "../protocol/designs.ts";
import { type Handler, type Link, type Request, tryToAsk } from "../protocol/messages.ts";
import type { Emit } from "../protocol/trace.ts";
import { Catalog, type CatalogDependencies } from "../tiers/catalog.ts";
import { FrontEnd } from "../tiers/frontend.ts";
import { OrderReplica } from "../tiers/order.ts";
import { pingTimeoutMs } from "../tiers/router.ts";
import { openDiskFiles } from "./disk-files.ts";
import { closeHttp, openHttp } from "./http.ts";
import { DialledLink, FrontEndLink, listen } from "./link.ts";

/** How long a starting front-end waits at least for servers that do not answer. */
const startupTimeoutMs = 5_000;
const pingRetryMs = 50;

/** What the processes of all roles are built from. It owns the process's outgoing links. */
class ProcessContext {
  readonly design: Design;
  readonly market: MarketDefinition;
  readonly emit: Emit;
  readonly #config: CourseConfig;
  readonly #host: ProcessHost;
  readonly #links: DialledLink[] = [];

  constructor(config: CourseConfig, host: ProcessHost) {
    this.design = designs[config.protocol];
    // The cast is safe, because the supervisor has validated the market's definition.
    this.market = config.market as MarketDefinition;
    this.emit = (event) => host.emit(event);
    this.#config = config;
    this.#host = host;
  }

  /** Connects to each of these servers but this process itself. `handle` answers their requests. */
  dial(servers: readonly ServiceAddress[], handle?: Handler): ReadonlyMap<number, Link> {
    const { cluster, role, name, id } = this.#config;
    const others = servers.filter((server) => server.name !== name);
    const links = new Map(
      others.map((to) => [to.id, new DialledLink(to, { cluster, role, name, id }, handle)]),
    );
    this.#links.push(...links.values());
    return links;
  }

  /**
   * Waits until each of these servers answers `request`, for `withinMs`, and then as long as the supervisor says that it
   * is starting. The published systems start their processes in a fixed order, but Bazaar's supervisor starts all at once.
   */
  async waitFor(servers: Iterable<Link>, request: Request, withinMs = 0): Promise<void> {
    const untilMs = performance.now() + withinMs;
    for (const link of servers) {
      while (!(await tryToAsk(link, request, pingTimeoutMs))) {
        if (performance.now() >= untilMs && !(await this.#isStarting(link.name))) break;
        await new Promise((resolve) => setTimeout(resolve, pingRetryMs));
      }
    }
  }

  /** Resolves to what `opening` opens. If that fails, it closes the links, so that the process can end. */
  async closeOnFailure<T>(opening: Promise<T>): Promise<T> {
    try {
      return await opening;
    } catch (error) {
      this.close();
      throw error;
    }
  }

  close(): void {
    for (const link of this.#links) link.close();
  }

  async #isStarting(name: string): Promise<boolean> {
    const status = await this.#host.cluster().catch(() => undefined);
    return status?.processes.some((row) => row.name === name && row.life === "starting") ?? false;
  }
}

const ownAddress = ({ name, orders, catalogs }: CourseServerConfig): ServiceAddress =>
  present(
    [...orders, ...catalogs].find((server) => server.name === name),
    "its own address",
  );

/** Resolves when the catalog listens, and has loaded its items. */
export async function startCourseCatalog(
  config: CourseServerConfig,
  host: ProcessHost,
  onTrade?: CatalogDependencies["onTrade"],
): Promise<RunningProcess> {
  const context = new ProcessContext(config, host);
  const { design, market: rules, emit } = context;
  const [files, frontEnd] = [openDiskFiles(config.directory), new FrontEndLink()];
  const [twin] = context.dial(config.catalogs).values();
  const catalog = new Catalog({ design, rules, files, frontEnd, twin, emit, onTrade });
  const listener = await context.closeOnFailure(
    listen(ownAddress(config), config.cluster, catalog.handle, frontEnd),
  );
  await context.waitFor(twin === undefined ? [] : [twin], { kind: "file-time" });
  await catalog.load();
  // Only the first catalog restocks. Twins that both did would add the units twice.
  const restockMs = config.id === 1 && rules.restock && rules.restock.everyTicks * 1_000;
  const restocks = restockMs ? setInterval(() => void catalog.restock(), restockMs) : undefined;
  return {
    status: () => ({ rssBytes: residentBytes() }),
    stop: async () => {
      clearInterval(restocks);
      await listener.close();
      context.close();
    },
  };
}

/** Resolves when the order server listens, has loaded its orders, and has caught up with the other replicas. */
export async function startCourseOrder(
  config: CourseServerConfig,
  host: ProcessHost,
): Promise<RunningProcess & Pick<OrderReplica, "executing">> {
  const context = new ProcessContext(config, host);
  const { design, market: rules, emit } = context;
  const [files, frontEnd] = [openDiskFiles(config.directory), new FrontEndLink()];
  const catalogs = context.dial(config.catalogs);
  const peers = context.dial(config.orders.toSorted((a, b) => b.id - a.id));
  const replica = new OrderReplica({ id: config.id, design, rules, files, frontEnd, catalogs, peers, emit });
  const listener = await context.closeOnFailure(
    listen(ownAddress(config), config.cluster, replica.handle, frontEnd),
  );
  await context.waitFor(peers.values(), { kind: "file-time" });
  await replica.load();
  return {
    executing: replica.executing,
    status: () => ({ ...replica.status, rssBytes: residentBytes() }),
    stop: async () => {
      await listener.close();
      context.close();
    },
  };
}

/** Resolves when the front-end knows which servers are alive, and listens. */
export async function startCourseFrontend(
  config: CourseFrontendConfig,
  host: ProcessHost,
): Promise<RunningProcess & Pick<FrontEnd, "cache">> {
  const context = new ProcessContext(config, host);
  const { design, market, emit } = context;
  const handle: Handler = (request) => frontEnd.handle(request);
  const [orders, catalogs] = [context.dial(config.orders, handle), context.dial(config.catalogs, handle)];
  const frontEnd = new FrontEnd({ design, labels: market, orders, catalogs, cache: config.cache, emit });
  const { router, cache } = frontEnd;
  const api = new CourseApi({ frontEnd, market, orders: config.orders, cluster: () => host.cluster() });
  const route =
    config.dialect === undefined
      ? apiRoute(api)
      : (await import("../api/dialect-route.ts")).dialectRoute(config.dialect, api, market);
  await context.waitFor([...catalogs.values(), ...orders.values()], { kind: "ping" }, startupTimeoutMs);
  await router.heartbeat();
  if (design.needsLeaderAtStart && router.leader === undefined) {
    context.close();
    // This is the one code that makes the supervisor show the message, and not restart the process.
    throw new OperatingFailure(
      "wrong-data",
      "No order replica answers, and Asterix's front-end does not start without a leader. Start a replica, and then the front-end.",
    );
  }
  const server = await context.closeOnFailure(openHttp(config.listen, withTraces(route, config.name, emit)));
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
      closeHttp(server);
      context.close();
    },
  };
}
