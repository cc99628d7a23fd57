/**
 * A front-end: the HTTP API on one side, connections to the order replicas on the other. It stores nothing
 * that must survive a restart: accepted orders are in the replicated log, and a repeated request is found
 * there by its id.
 */

import { randomInt } from "node:crypto";
import { errorKinds } from "../../api/http/feature-api.ts";
import { RowLookups } from "../../api/http/reads/row-lookups.ts";
import { clockTimes } from "../../api/http/request/limits.ts";
import { createMetrics } from "../../api/http/request/metrics.ts";
import type { RouteContext } from "../../api/http/route-context.ts";
import type { ChangeContext } from "../../api/http/writes/change-context.ts";
import { IdempotencyKeys } from "../../api/http/writes/idempotency-keys.ts";
import { changeCounters, featureApis, views } from "../../api/routes/index.ts";
import { present } from "../../lib/assert.ts";
import { OperatingFailure } from "../../lib/failure.ts";
import { ChangeMonitor } from "../../lib/pacing.ts";
import { createRenderer } from "../../market/changes/renderer.ts";
import { marketDecimals } from "../../market/definition/currency.ts";
import type { MarketDefinition } from "../../market/definition/definition.ts";
import { requestLimits } from "../../market/values/request-limits.ts";
import type { FrontendConfig, ProcessHost, RunningProcess } from "../../protocol/process.ts";
import { Replicas } from "./backends/replicas.ts";
import { publicMark } from "./cache/reply-cache.ts";
import { ClientConnections } from "./connections/client-connections.ts";
import { Exports } from "./exports/exports.ts";
import { PageRenderer } from "./pages/page-renderer.ts";
import { ItemReads } from "./reads/item-reads.ts";
import { ReadBarriers } from "./reads/read-barriers.ts";
import { openHttpServer } from "./server/http-server.ts";
import { metricSamples } from "./server/metric-samples.ts";
import { answerUnknownPath, type Operations, operationRoutes } from "./server/operations.ts";
import { serveRoute } from "./server/router.ts";
import { RequestTracer } from "./trace/request-tracer.ts";
import { BatchWindow } from "./writes/batch-window.ts";
import { SessionKeeper } from "./writes/session-keeper.ts";

/** The parts of the market's definition that a front-end needs. */
function readMarket(
  market: unknown,
): Pick<MarketDefinition, "resource" | "currency" | "decimals"> & { readonly maxQuantity: number } {
  if (typeof market === "object" && market !== null && "resource" in market) {
    const { resource } = market;
    const currency = "currency" in market ? market.currency : "USD";
    const decimals = "decimals" in market ? market.decimals : undefined;
    const maxQuantity =
      "maxQuantity" in market && typeof market.maxQuantity === "number"
        ? market.maxQuantity
        : requestLimits.stockMax;
    if (typeof resource === "string" && typeof currency === "string")
      return { resource, currency, maxQuantity, ...(typeof decimals === "number" && { decimals }) };
  }
  throw new OperatingFailure("wrong-data", "the market's definition has no resource or no currency");
}

/** Lets callers wait for conditions, which are checked on every tick of the timer. */
function createConditions() {
  let waiting: { readonly holds: () => boolean; readonly resolve: () => void }[] = [];
  return {
    check(): void {
      if (waiting.length === 0) return;
      const met = waiting.filter(({ holds }) => holds());
      waiting = waiting.filter((one) => !met.includes(one));
      for (const { resolve } of met) resolve();
    },
    until(holds: () => boolean): Promise<void> {
      return new Promise((resolve) => waiting.push({ holds, resolve }));
    },
  };
}

/**
 * Resolves when the server listens on `config.listen` and a session with the market is open. It waits for the
 * session without a time limit, because only a leader can open one. Until then the front-end serves requests
 * that need no session, answers orders and `/readyz` with 503, and the process that started it reports that
 * it is still waiting. Rejects with `OperatingFailure` if the port is taken.
 */
export async function startFrontend(config: FrontendConfig, host: ProcessHost): Promise<RunningProcess> {
  const market = readMarket(config.market);
  const { resource, currency } = market;
  const { restorations = [], token } = config;
  const dialect = config.dialect && (await import("../../api/dialects/all.ts")).dialects[config.dialect];
  const now = (): number => performance.now();
  const conditions = createConditions();
  const apis = [...featureApis, { routes: operationRoutes }];
  const metrics = createMetrics(changeCounters, [...errorKinds(apis).keys()]);
  const renderer = createRenderer(currency, marketDecimals(market));
  const idempotencyKeys = new IdempotencyKeys(config.secret, restorations);
  const changeMonitor = new ChangeMonitor();
  const batchWindow = new BatchWindow({
    now,
    changeMonitor,
    waitingBodies: () => metrics.bodies.large.waiting,
  });
  let stopping = false;
  let draining = false;

  const tracer: RequestTracer = new RequestTracer({
    name: config.name,
    process: host,
    now,
    hasTracedCommands: () => replicas.hasTracedCommands,
    cachedAt: (url) => leased.cache.byUrl(url) ?? leased.cache.byUrl(publicMark + url),
  });
  const replicas: Replicas = new Replicas(config, randomInt(2 ** 47), {
    now,
    emit: (event) => host.emit(event),
    tracer,
    get leaseHolder() {
      return items.leased;
    },
    beforeFlush: () => barriers.send(),
    afterTick: (nowMs) => {
      if (!stopping) sessionKeeper.tick(nowMs);
      items.tick(nowMs);
      for (const { part } of started) part?.tick?.(nowMs);
      batchWindow.tick(nowMs);
      tracer.tick(nowMs);
      conditions.check();
    },
    restMs: (nowMs) => {
      const isStartingOrStopping = sessionKeeper.session === undefined || stopping;
      // Batches and lists that make way for recent changes continue at a tick.
      const isPacing = changeMonitor.isContended(nowMs) || !batchWindow.idle;
      return isStartingOrStopping || isPacing ? 0 : leased.restMs(nowMs);
    },
  });
  host.onReplicas?.((orders) => replicas.replicasChanged(orders));
  const sessionKeeper = new SessionKeeper(replicas, (session) =>
    host.emit({ kind: "session-opened", session }),
  );

  const barriers = new ReadBarriers(replicas, now);
  const services = { replicas, barriers, restorations, renderer, changeMonitor, now };
  const items: ItemReads = new ItemReads(services, {
    entries: config.cache,
    tracer,
    resource,
    sessionEnded: (session) => {
      // A lease that this process gives up does not count as lapsed.
      if (stopping || !leased.isWanted) return;
      metrics.cache.lapses++;
      host.emit({ kind: "lease-lapsed", session });
    },
  });
  const { leased } = items;
  // Without a cache, only a reader makes the front-end request a lease.
  leased.use(leased.cache.isOff ? Number.NEGATIVE_INFINITY : now());
  const pages = new PageRenderer(renderer);
  const context: ChangeContext = {
    ...{
      replicas,
      batchWindow,
      changeMonitor,
      sessionKeeper,
      idempotencyKeys,
      renderer,
      metrics,
      views,
      now,
    },
    hasToken: token !== undefined,
  };
  const connections = new ClientConnections(host.openFilesMax, now, (message) =>
    host.emit({ kind: "warning", message }),
  );
  let portBacklogSinceMs: number | undefined;
  const routeContext: RouteContext = {
    ...{ ...context, ...services, config, items, pages, lease: leased, maxQuantity: market.maxQuantity },
    connectionsMax: connections.max,
    backlogSinceMs: () => Math.min(connections.backlogSinceMs ?? now(), portBacklogSinceMs ?? now()),
    lookups: new RowLookups(services, leased),
    exports: new Exports(context, services, config.cluster),
    emit: (event) => host.emit(event),
  };
  let description: Promise<string> | undefined;
  let htmlPages: ReturnType<Operations["htmlPages"]> | undefined;
  const operations: Operations = {
    supervisor: host,
    resource,
    isStopping: () => stopping,
    isDraining: () => draining,
    description: () => {
      description ??= import("../../api/openapi/openapi.ts").then(({ openApiJson }) =>
        openApiJson(apis, { resource, dialect }),
      );
      return description;
    },
    htmlPages: () => {
      htmlPages ??= import("../../ui/manual/html-pages.ts").then(({ createHtmlPages }) => createHtmlPages());
      return htmlPages;
    },
  };
  const started = featureApis.map(({ routes, start }) => ({
    routes,
    part: start?.(routeContext),
  }));
  const routes = [...started, { routes: operationRoutes, part: operations }].flatMap(({ routes, part }) =>
    routes.map((route) => serveRoute(route, resource, routeContext, part)),
  );
  const http = await openHttpServer({
    address: config.listen,
    tls: config.tls && { ...config.tls, certificate: () => present(host.certificate, "a certificate") },
    keepAliveMs: config.keepAliveMs,
    resource,
    routes,
    dialect,
    leased,
    renderer,
    metrics,
    gate: present(started.find(({ part }) => part?.gate)?.part?.gate, "a feature's gate"),
    connections,
    allowedOrigins: config.allowedOrigins ?? [],
    logRequest: config.hasAccessLog ? (record) => host.logRequest?.(record) : undefined,
    tracer,
    answerUnknownPath: (...request) => answerUnknownPath(operations, ...request),
    fatal: (error) => host.fatal(error),
    now,
  }).catch((error: unknown) => {
    replicas.close();
    throw error;
  });
  host.onDraining?.((isDraining) => {
    draining = isDraining;
    http.setKeepAlive(!isDraining);
    for (const { part } of started) part?.setDraining?.(isDraining);
  });
  const hasStarted = (): boolean =>
    sessionKeeper.session !== undefined && started.every(({ part }) => part?.isReady?.() ?? true);
  await conditions.until(() => hasStarted() || host.stopSignal?.aborted === true);
  return {
    status: () => {
      const { leader } = replicas;
      return {
        ...(leader && { leader: leader.replica, term: leader.term }),
        ...Object.assign({}, ...started.map(({ part }) => part?.status?.())),
        reaches: replicas.reached,
        ...(draining && { requests: http.requests() }),
        cache: { entries: leased.cache.entries, evictions: leased.cache.evictions, ...metrics.cache },
        rssBytes: process.memoryUsage.rss(),
      };
    },
    metrics: () => {
      const ofFeatures = started.flatMap(({ part }) => part?.samples?.() ?? []);
      return metricSamples({
        metrics,
        replicas,
        leased,
        connections,
        ofFeatures,
        certificate: host.certificate,
        now,
      });
    },
    connection: (socket) => http.adopt(socket),
    isFull: () => connections.open >= connections.max,
    notePortBacklog: (hasBacklog) => {
      portBacklogSinceMs = hasBacklog ? (portBacklogSinceMs ?? now()) : undefined;
    },
    stop: async () => {
      if (stopping) return;
      stopping = true;
      // First give up the lease, so that orders no longer wait for this process.
      leased.stop();
      for (const { part } of started) part?.stop?.();
      batchWindow.hurry();
      http.drain();
      replicas.requestFlush();
      const stopMs = now() + clockTimes.stopMs;
      const idle = (): boolean =>
        replicas.pendingOrders === 0 && replicas.pendingReads === 0 && batchWindow.idle;
      await conditions.until(() => idle() || now() > stopMs);
      const finalMs = now() + clockTimes.finalAcknowledgementMs;
      await conditions.until(() => sessionKeeper.finish(now()) || now() > finalMs);
      await http.close();
      await pages.close();
      replicas.close();
    },
  };
}
