/**
 * Starts the processes of the published protocol. The protocol's logic does no I/O; this file connects it to sockets,
 * files and timers.
 */
import { present } from "../../src/lib/assert.ts";
import type { MarketDefinition } from "../../src/market/definition/definition.ts";
import type {
  CourseCatalogConfig,
  CourseFrontendConfig,
  CourseOrderConfig,
} from "../../src/protocol/course.ts";
import type { ProcessHost, RunningProcess } from "../../src/protocol/process.ts";
import { CourseApi } from "./api.ts";
import { Catalog } from "./catalog.ts";
import { openDiskFiles } from "./disk-files.ts";
import { FrontEnd } from "./frontend.ts";
import { closeHttp, openHttp } from "./http.ts";
import { DialledLink, listen, waitUntilReachable } from "./link.ts";
import { OrderReplica } from "./order.ts";
import { type HttpReply, type Route, toHttpReply } from "./rendering.ts";

/** Resolves when the catalog listens; rejects with the operating system's error if the port is taken. */
export async function startCourseCatalog(
  config: CourseCatalogConfig,
  onTrade?: Catalog["onTrade"],
): Promise<RunningProcess> {
  // The cast is safe, because the supervisor has validated the market's definition.
  const rules = config.market as MarketDefinition;
  const catalog = new Catalog(rules, openDiskFiles(config.directory));
  catalog.onTrade = onTrade;
  await catalog.load();
  const listener = await listen(config.listen, config.cluster, ({ role }, back) => {
    if (role === "frontend") catalog.cachingFrontends.add(back);
    return { handle: catalog.handle, left: () => void catalog.cachingFrontends.delete(back) };
  });
  const ticking =
    rules.restock && setInterval(() => void catalog.restock(), rules.restock.everyTicks * 1_000);
  return {
    status: () => ({ rssBytes: process.memoryUsage.rss() }),
    stop: async () => {
      clearInterval(ticking);
      await listener.close();
    },
  };
}

/**
 * Starts an order replica. Resolves when the replica listens, has loaded its orders, and has copied later ones from the
 * other replicas. It first waits for the catalog, without a timeout. Rejects with the operating system's error if the
 * port is taken.
 */
export async function startCourseOrder(
  config: CourseOrderConfig,
  host: ProcessHost,
): Promise<RunningProcess & Pick<OrderReplica, "executing">> {
  const { cluster, name, id, orders } = config;
  const hello = { cluster, role: "order", name, id } as const;
  const catalog = new DialledLink(config.catalog, hello);
  const others = orders.filter((other) => other.id !== id).sort((a, b) => b.id - a.id);
  const peers = new Map(others.map((other) => [other.id, new DialledLink(other, hello)]));
  const links = [catalog, ...peers.values()];
  const files = openDiskFiles(config.directory);
  const replica = new OrderReplica({ id, files, catalog, peers, emit: (event) => host.emit(event) });
  await waitUntilReachable(catalog);
  const own = present(
    orders.find((one) => one.id === id),
    "its own address",
  );
  const listener = await listen(own, cluster, () => ({
    handle: replica.handle,
    left: () => undefined,
  })).catch((error: unknown) => {
    for (const link of links) link.close();
    throw error;
  });
  await replica.load();
  return {
    executing: replica.executing,
    status: () => ({ ...replica.state, rssBytes: process.memoryUsage.rss() }),
    stop: async () => {
      await listener.close();
      for (const link of links) link.close();
    },
  };
}

/**
 * How long a starting front-end waits for the order replicas. The published "Asterix" system starts its replicas first,
 * but Bazaar's supervisor starts all processes at once.
 */
const replicaStartupTimeoutMs = 5_000;

/**
 * Starts a front-end. Resolves when it has chosen a leader and listens. It first waits for the catalog without a
 * timeout, and for the replicas for a few seconds. Rejects with the operating system's error if the port is taken.
 */
export async function startCourseFrontend(
  config: CourseFrontendConfig,
  host: ProcessHost,
): Promise<RunningProcess & Pick<FrontEnd, "cached">> {
  const { cluster, name, id, cache, dialect } = config;
  const hello = { cluster, role: "frontend", name, id } as const;
  // The cast is safe, because the supervisor has validated the market's definition.
  const market = config.market as MarketDefinition;
  const catalog = new DialledLink(config.catalog, hello, (request) => frontEnd.handle(request));
  const orders = new Map(config.orders.map((order) => [order.id, new DialledLink(order, hello)]));
  const frontEnd = new FrontEnd({ labels: market, orders, catalog, cache });
  const api = new CourseApi({ frontEnd, market, orders: config.orders, cluster: () => host.cluster() });
  const route: Route<HttpReply> =
    dialect === undefined
      ? async (...request) => toHttpReply(await api.answer(...request))
      : (await import("./dialect-route.ts")).dialectRoute(dialect, api, market);
  const close = (): void => {
    for (const link of [catalog, ...orders.values()]) link.close();
  };
  await waitUntilReachable(catalog);
  await Promise.all([...orders.values()].map((link) => waitUntilReachable(link, replicaStartupTimeoutMs)));
  await frontEnd.chooseLeader();
  const server = await openHttp(config.listen, route).catch((error: unknown) => {
    close();
    throw error;
  });
  return {
    cached: frontEnd.cached,
    status: () => ({
      ...(frontEnd.leader !== undefined && { leader: frontEnd.leader }),
      cache: frontEnd.counts,
      rssBytes: process.memoryUsage.rss(),
    }),
    stop: async () => {
      closeHttp(server);
      close();
    },
  };
}
