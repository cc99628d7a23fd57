/**
 * Builds the services through which a front-end reaches the market: the connections to the replicas, the front-end's
 * session, and the item cache with its lease. These services call each other, and one timer drives them all.
 */

import { randomInt } from "node:crypto";
import type { ReadServices } from "../../api/http/reads/read-services.ts";
import type { Metrics } from "../../api/http/request/metrics.ts";
import type { ChangeContext } from "../../api/http/writes/change-context.ts";
import { IdempotencyKeys } from "../../api/http/writes/idempotency-keys.ts";
import { replyRenderers } from "../../api/routes/index.ts";
import { WriteLatencyMonitor } from "../../lib/pacing.ts";
import type { Renderer } from "../../market/changes/renderer.ts";
import type { FrontendConfig, ProcessHost } from "../../protocol/process.ts";
import { Replicas } from "./backends/replicas.ts";
import { publicPagePrefix } from "./cache/reply-cache.ts";
import { ItemReads } from "./reads/item-reads.ts";
import { ReadBarriers } from "./reads/read-barriers.ts";
import { RequestWatcher } from "./trace/request-watcher.ts";
import { BatchWindow } from "./writes/batch-window.ts";
import { SessionKeeper } from "./writes/session-keeper.ts";

interface MarketServicesOptions {
  readonly config: FrontendConfig;
  readonly host: ProcessHost;
  readonly resource: string;
  readonly renderer: Renderer;
  readonly metrics: Metrics;
  readonly now: () => number;
  readonly isStopping: () => boolean;
  /** Runs the features' background work on every tick of the timer. */
  readonly tickFeatures: (nowMs: number) => void;
}

export interface MarketServices {
  readonly replicas: Replicas;
  readonly sessionKeeper: SessionKeeper;
  readonly batchWindow: BatchWindow;
  readonly items: ItemReads;
  readonly requestWatcher: RequestWatcher;
  readonly readServices: ReadServices;
  readonly changeContext: ChangeContext;
  /** Resolves at the first timer tick at which `isMet` returns true. */
  readonly waitUntil: (isMet: () => boolean) => Promise<void>;
}

/** Lets callers wait for conditions, which are checked on every tick of the timer. */
function createConditionWaiter() {
  let waiting: { readonly isMet: () => boolean; readonly resolve: () => void }[] = [];
  return {
    check(): void {
      if (waiting.length === 0) return;
      const met = waiting.filter(({ isMet }) => isMet());
      waiting = waiting.filter((waiter) => !met.includes(waiter));
      for (const { resolve } of met) resolve();
    },
    until(isMet: () => boolean): Promise<void> {
      return new Promise((resolve) => waiting.push({ isMet, resolve }));
    },
  };
}

/** Starts connecting to the replicas. `replicas.close()` closes the connections and stops the timer. */
export function startMarketServices(options: MarketServicesOptions): MarketServices {
  const { config, host, renderer, metrics, now, isStopping, tickFeatures } = options;
  const { restorations = [] } = config;
  const conditions = createConditionWaiter();
  const idempotencyKeys = new IdempotencyKeys(config.secret, restorations);
  const changeMonitor = new WriteLatencyMonitor();
  const batchWindow = new BatchWindow({
    now,
    changeMonitor,
    waitingBodies: () => metrics.bodies.large.waiting,
  });
  const requestWatcher: RequestWatcher = new RequestWatcher({
    name: config.name,
    process: host,
    now,
    hasWatchedCommands: () => replicas.hasWatchedCommands,
    cachedAt: (url) => leased.cache.byUrl(url) ?? leased.cache.byUrl(publicPagePrefix + url),
  });
  const replicas: Replicas = new Replicas(config, randomInt(2 ** 47), {
    now,
    emit: (event) => host.emit(event),
    requestWatcher,
    get leaseHolder() {
      return items.leased;
    },
    beforeFlush: () => barriers.send(),
    afterTick: (nowMs) => {
      if (!isStopping()) sessionKeeper.tick(nowMs);
      items.tick(nowMs);
      tickFeatures(nowMs);
      batchWindow.tick(nowMs);
      requestWatcher.tick(nowMs);
      conditions.check();
    },
    restMs: (nowMs) => {
      const isStartingOrStopping = sessionKeeper.session === undefined || isStopping();
      // Keep the timer ticking while batches or list queries may be throttled in favour of single writes. They resume
      // only on a tick.
      const isPacing = changeMonitor.isContended(nowMs) || !batchWindow.idle;
      return isStartingOrStopping || isPacing ? 0 : leased.restMs(nowMs);
    },
  });
  host.onReplicas?.((orders) => replicas.replicasChanged(orders));
  const sessionKeeper = new SessionKeeper(replicas, (session) =>
    host.emit({ kind: "session-opened", session }),
  );

  const barriers = new ReadBarriers(replicas, now);
  const readServices = { replicas, barriers, restorations, renderer, changeMonitor, now };
  const items = startItemReads(options, readServices, requestWatcher);
  const { leased } = items;
  const loggedWarnings = new Set<string>();
  const changeContext: ChangeContext = {
    ...{
      replicas,
      batchWindow,
      changeMonitor,
      sessionKeeper,
      idempotencyKeys,
      renderer,
      metrics,
      views: replyRenderers,
    },
    now,
    hasToken: config.token !== undefined,
    warnOnce(message) {
      if (!loggedWarnings.has(message)) host.emit({ kind: "warning", message, isShared: true });
      loggedWarnings.add(message);
    },
  };
  const waitUntil = conditions.until;
  return {
    replicas,
    sessionKeeper,
    batchWindow,
    items,
    requestWatcher,
    readServices,
    changeContext,
    waitUntil,
  };
}

/** Creates the front-end's item cache, and asks the leader for the lease that allows reads from it. */
function startItemReads(
  { config, host, resource, metrics, now, isStopping }: MarketServicesOptions,
  services: ReadServices & { readonly replicas: Replicas },
  requestWatcher: RequestWatcher,
): ItemReads {
  const items: ItemReads = new ItemReads(services, {
    entries: config.cache,
    requestWatcher,
    resource,
    sessionEnded: (session) => {
      // Count the lease as lapsed only if it was lost, not if this process gave it up because it is stopping or idle.
      if (isStopping() || !leased.isInUse) return;
      metrics.cache.lapses++;
      host.emit({ kind: "lease-lapsed", session });
    },
  });
  const { leased } = items;
  // Without a cache, the front-end requests a lease only when a read needs one.
  leased.use(leased.cache.isDisabled ? Number.NEGATIVE_INFINITY : now());
  return items;
}
