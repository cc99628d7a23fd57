/**
 * The front-end process: serves the HTTP API, and connects to the order replicas. It stores nothing that must survive a
 * restart: accepted orders are in the replicated log, and the replicas recognise a repeated request by its id.
 */

import { dialects } from "../../api/dialects/all.ts";
import type { Dialect } from "../../api/dialects/dialect.ts";
import { type BackgroundHooks, collectErrorKinds, type FeatureApi } from "../../api/http/feature-api.ts";
import { RowLookups } from "../../api/http/reads/row-lookups.ts";
import { frontendTimes } from "../../api/http/request/limits.ts";
import { createMetrics } from "../../api/http/request/metrics.ts";
import type { RouteContext } from "../../api/http/route-context.ts";
import { changeCounters, featureApis } from "../../api/routes/index.ts";
import { present } from "../../lib/assert.ts";
import { OperatingFailure } from "../../lib/failure.ts";
import type { ListeningSocket } from "../../lib/net/listening-socket.ts";
import { residentBytes } from "../../lib/resident-bytes.ts";
import { createRenderer } from "../../market/changes/renderer.ts";
import { marketDecimals } from "../../market/definition/currency.ts";
import type { MarketDefinition } from "../../market/definition/definition.ts";
import { requestLimits } from "../../market/values/request-limits.ts";
import type { FrontendConfig, ProcessHost, ProcessStatus, RunningProcess } from "../../protocol/process.ts";
import { ClientConnections } from "./connections/client-connections.ts";
import type { HttpListener } from "./connections/http-listener.ts";
import { Exports } from "./exports/exports.ts";
import { type MarketServices, startMarketServices } from "./market-services.ts";
import { PageRenderer } from "./pages/page-renderer.ts";
import { closedWhileStarting } from "./server/closed-while-starting.ts";
import { openHttpServer } from "./server/http-server.ts";
import { metricSamples } from "./server/metric-samples.ts";
import { answerUnknownPath, type OperationalRouteServices, operationalRoutes } from "./server/operations.ts";
import { RolloutProbe } from "./server/rollout-probe.ts";
import { bindRoute } from "./server/router.ts";

const apis = [...featureApis, { routes: operationalRoutes }];

const now = (): number => performance.now();

/** The parts of the market's definition that a front-end needs. */
interface ServedMarket extends Pick<MarketDefinition, "resource" | "currency" | "decimals" | "maxPerOrder"> {
  readonly maxQuantity: number;
}

interface StartedFeature extends Pick<FeatureApi, "routes"> {
  /** The state that the feature's `start` function returned. It is passed to the feature's routes. */
  readonly part: BackgroundHooks | undefined;
}

/** The components and the mutable state of a front-end. */
interface Frontend extends MarketServices {
  readonly config: FrontendConfig;
  readonly host: ProcessHost;
  readonly market: ServedMarket;
  readonly pages: PageRenderer;
  readonly connections: ClientConnections;
  features: readonly StartedFeature[];
  isStopping: boolean;
  isDraining: boolean;
  /** When connections began to queue up at the supervisor's public port. Undefined if none are waiting. */
  portBacklogSinceMs: number | undefined;
}

/**
 * Starts a front-end. Resolves when it listens on `config.listen` and has opened a session with the market. There is no
 * timeout for the session, because only a leader can open one. Until then the front-end serves the requests that need
 * no session, and answers orders and `/readyz` with 503; its parent process reports that it is still waiting. Rejects
 * with `OperatingFailure` if the port is in use.
 *
 * If the supervisor has kept the port open since the last run, the front-end first waits a limited time for its
 * session, so that the orders on the waiting connections are placed.
 */
export async function startFrontend(config: FrontendConfig, host: ProcessHost): Promise<RunningProcess> {
  const market = parseServedMarket(config.market);
  const dialect = config.dialect && dialects[config.dialect];
  const tracing = config.exportsTraces
    ? (await import("./trace/otlp-tracing.ts")).startTracing(config, host, now)
    : undefined;
  const frontend = createFrontend(config, host, market);
  const routeContext = { ...createRouteContext(frontend), tracing };
  frontend.features = featureApis.map(({ routes, start }) => ({ routes, part: start?.(routeContext) }));
  const { replicas, sessionKeeper, connections, features } = frontend;
  const hasStarted = (): boolean =>
    sessionKeeper.session !== undefined && features.every(({ part }) => part?.isReady?.() ?? true);
  let keptSocket: ListeningSocket | undefined;
  if (host.takeKeptPort !== undefined) {
    const untilMs = now() + frontendTimes.sessionWaitMs;
    await frontend.waitUntil(() => hasStarted() || now() > untilMs);
    keptSocket = await host.takeKeptPort();
  }
  const http = await serveHttp(frontend, routeContext, dialect, keptSocket).catch((error: unknown) => {
    replicas.close();
    throw error;
  });
  host.onDraining?.((isDraining) => {
    frontend.isDraining = isDraining;
    http.setKeepAlive(!isDraining);
    for (const { part } of features) part?.setDraining?.(isDraining);
  });
  if (!hasStarted()) await frontend.waitUntil(() => hasStarted() || host.stopSignal?.aborted === true);
  return {
    status: () => frontendStatus(frontend, http),
    metrics: () =>
      metricSamples({
        metrics: frontend.changeContext.metrics,
        replicas,
        leased: frontend.items.leased,
        connections,
        featureSamples: features.flatMap(({ part }) => part?.samples?.() ?? []),
        certificate: host.certificate,
        now,
      }),
    connection: (socket) => http.adopt(socket),
    isFull: () => connections.open >= connections.max,
    notePortBacklog: (hasBacklog) => {
      frontend.portBacklogSinceMs = hasBacklog ? (frontend.portBacklogSinceMs ?? now()) : undefined;
    },
    stop: async () => {
      await stopFrontend(frontend, http);
      await tracing?.close();
    },
  };
}

function parseServedMarket(market: unknown): ServedMarket {
  if (typeof market === "object" && market !== null && "resource" in market) {
    const { resource } = market;
    const currency = "currency" in market ? market.currency : "USD";
    const decimals = "decimals" in market ? market.decimals : undefined;
    const maxQuantity =
      "maxQuantity" in market && typeof market.maxQuantity === "number"
        ? market.maxQuantity
        : requestLimits.stockMax;
    const { maxPerOrder } = market as { readonly maxPerOrder?: unknown };
    const limit = typeof maxPerOrder === "number" && { maxPerOrder };
    if (typeof resource === "string" && typeof currency === "string")
      return { resource, currency, maxQuantity, ...limit, ...(typeof decimals === "number" && { decimals }) };
  }
  throw new OperatingFailure(
    "wrong-data",
    "the market definition in cluster.json needs a string in each of its fields resource and currency",
  );
}

/** Creates the components that the features build on, and starts connecting to the replicas. */
function createFrontend(config: FrontendConfig, host: ProcessHost, market: ServedMarket): Frontend {
  const metrics = createMetrics(changeCounters, [...collectErrorKinds(apis).keys()]);
  const renderer = createRenderer(market.currency, marketDecimals(market), market.maxPerOrder);
  const services = startMarketServices({
    ...{ config, host, renderer, metrics, now },
    resource: market.resource,
    isStopping: () => frontend.isStopping,
    tickFeatures: (nowMs) => {
      for (const { part } of frontend.features) part?.tick?.(nowMs);
    },
  });
  const frontend: Frontend = {
    ...services,
    ...{ config, host, market },
    pages: new PageRenderer({ ...renderer, maxPerOrder: market.maxPerOrder }),
    connections: new ClientConnections(host.openFilesMax, now, (message) =>
      host.emit({ kind: "warning", message }),
    ),
    features: [],
    isStopping: false,
    isDraining: false,
    portBacklogSinceMs: undefined,
  };
  return frontend;
}

function createRouteContext(frontend: Frontend): RouteContext {
  const { config, host, market, changeContext, readServices, items, pages, connections } = frontend;
  return {
    ...{ ...changeContext, ...readServices, config, items, pages },
    lease: items.leased,
    maxQuantity: market.maxQuantity,
    connectionsMax: connections.max,
    backlogSinceMs: () => Math.min(connections.backlogSinceMs ?? now(), frontend.portBacklogSinceMs ?? now()),
    lookups: new RowLookups(readServices, items.leased),
    exports: new Exports(changeContext, readServices, config.cluster),
    emit: (event) => host.emit(event),
  };
}

/**
 * Returns the dependencies of the operational routes, such as `/readyz`. The OpenAPI document and the manual are loaded
 * on first use.
 */
function createOperationalRouteServices(
  frontend: Frontend,
  dialect: Dialect | undefined,
): OperationalRouteServices {
  const { resource } = frontend.market;
  let description: Promise<string> | undefined;
  let htmlPages: ReturnType<OperationalRouteServices["htmlPages"]> | undefined;
  return {
    supervisor: frontend.host,
    rolloutProbe: new RolloutProbe(() => frontend.host.cluster()),
    resource,
    isStopping: () => frontend.isStopping,
    isDraining: () => frontend.isDraining,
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
}

/** Opens the HTTP server with the features' routes and the operational routes. */
function serveHttp(
  frontend: Frontend,
  routeContext: RouteContext,
  dialect: Dialect | undefined,
  keptSocket: ListeningSocket | undefined,
): Promise<HttpListener> {
  const { config, host, features, connections, requestWatcher } = frontend;
  const { resource } = frontend.market;
  const { leased } = frontend.items;
  const { renderer, metrics } = routeContext;
  const operations = createOperationalRouteServices(frontend, dialect);
  const routes = [
    ...features
      .flatMap(({ routes, part }) => routes.map((route) => bindRoute(route, resource, routeContext, part)))
      .map((route) => closedWhileStarting(route, routeContext)),
    ...operationalRoutes.map((route) => bindRoute(route, resource, routeContext, operations)),
  ];
  return openHttpServer({
    address: config.listen,
    keptSocket,
    onBound: config.sharesPort && ((socket) => host.sharePort?.(socket)),
    tls: config.tls && { ...config.tls, certificate: () => present(host.certificate, "a certificate") },
    keepAliveMs: config.keepAliveMs,
    resource,
    routes,
    dialect,
    leased,
    renderer,
    metrics,
    gate: present(features.find(({ part }) => part?.gate)?.part?.gate, "a feature's gate"),
    connections,
    allowedOrigins: config.allowedOrigins ?? [],
    logRequest: config.hasAccessLog ? (record) => host.logRequest?.(record) : undefined,
    requestWatcher,
    tracing: routeContext.tracing,
    logsCustomers: config.logsCustomers === true,
    answerUnknownPath: (...request) => answerUnknownPath(operations, ...request),
    fatal: (error) => host.fatal(error),
    now,
  });
}

function frontendStatus(
  { replicas, features, items, changeContext, isDraining }: Frontend,
  http: HttpListener,
): ProcessStatus {
  const { cache } = items.leased;
  const { leader } = replicas;
  return {
    ...(leader && { leader: leader.replica, term: leader.term }),
    ...Object.assign({}, ...features.map(({ part }) => part?.status?.())),
    reaches: replicas.reached,
    ...(replicas.isLeaderStalled && { isLeaderStalled: true }),
    ...(isDraining && { requests: http.requests() }),
    cache: { entries: cache.entries, evictions: cache.evictions, ...changeContext.metrics.cache },
    rssBytes: residentBytes(),
  };
}

/**
 * Stops a front-end. Waits a limited time for pending requests, and for the session to acknowledge its last replies to
 * the market. Then closes all connections.
 */
async function stopFrontend(frontend: Frontend, http: HttpListener): Promise<void> {
  const { config, connections, replicas, sessionKeeper, batchWindow, items, features, pages } = frontend;
  if (frontend.isStopping) return;
  frontend.isStopping = true;
  // Give up the cache lease first, so that writes no longer wait for this process's acknowledgements.
  items.leased.stop();
  for (const { part } of features) part?.stop?.();
  batchWindow.hurry();
  http.drain();
  replicas.requestFlush();
  const stopMs = now() + frontendTimes.stopMs;
  if (config.sharesPort) {
    const untilMs = now() + frontendTimes.lastRequestsMs;
    await frontend.waitUntil(() => connections.open === 0 || now() > untilMs);
  }
  const isIdle = (): boolean =>
    replicas.pendingOrders === 0 && replicas.pendingReads === 0 && batchWindow.idle;
  await frontend.waitUntil(() => isIdle() || now() > stopMs);
  const finalMs = now() + frontendTimes.finalAcknowledgementMs;
  await frontend.waitUntil(() => sessionKeeper.finish(now()) || now() > finalMs);
  await http.close();
  await pages.close();
  replicas.close();
}
