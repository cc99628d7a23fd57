/**
 * Watches a running market, and turns its status and events into frames (update messages) for the console's page. While
 * no page is subscribed, it neither watches nor polls, so it puts no load on the market.
 */

import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { courseProcessNames, defaultCourseProtocol } from "../../protocol/course.ts";
import type { ClusterStatus } from "../../protocol/process.ts";
import { requestTopic } from "../../protocol/request-events.ts";
import type { TimelineEvent } from "../../protocol/timeline.ts";
import { countOrders } from "../../storage/sqlite/order-history.ts";
import {
  type ConsolePermissions,
  type FormattedEvent,
  type Frame,
  lastEvents,
  type TimedOrder,
} from "../../ui/model/frames.ts";
import {
  applyEvent,
  emptyReplayState,
  type RecordedEvent,
  type Recording,
} from "../../ui/model/recording.ts";
import { readLoggedEvents } from "../supervisor/children/logged-events.ts";
import { askStatus, watchSupervisor } from "../supervisor/control/control-client.ts";
import { readClusterFile } from "../supervisor/data-directory/data-directory.ts";
import { readSupervisorFile } from "../supervisor/data-directory/supervisor-file.ts";
import { CommitTimes } from "./commit-times.ts";
import { OrderLatencyMeter, OrderRateMeter, publishedOrderRate } from "./samples.ts";

/**
 * Formats events for display. Call `take` regularly, because frequent events are held back and returned later as a
 * summary.
 */
export interface EventFormatter {
  add(event: TimelineEvent, nowMs: number): void;
  take(nowMs: number): readonly FormattedEvent[];
}

export interface LiveMarketOptions {
  /** The data directory, as an absolute path. */
  readonly directory: string;
  readonly first: Omit<Extract<Frame, { readonly kind: "market" }>, "rights">;
  readonly rights: () => ConsolePermissions;
  /** Creates an event reader. `cluster` is `undefined` when the reader is for past events. */
  readonly readEvents: (cluster: ClusterStatus | undefined) => EventFormatter;
  /** Fetches the market's `/metrics` page. Rejects if the market does not answer. */
  readonly metrics: () => Promise<string>;
}

type Listener = (frame: Frame) => void;

const publishEventsEveryMs = 200;
const pollStatusEveryMs = 1_000;
/**
 * `/metrics` is fetched only once per this many chart samples, because latencies change slowly, and each fetch queries
 * every process.
 */
const samplesPerMetricsFetch = 2;
const stopWatchingAfterMs = 10_000;
/** The interval at which a stopped market is checked for a restart. */
const reconnectIntervalMs = 1_000;
const pastEventsMax = 300;
/** The maximum number of events in a recording of the market's history. The whole recording is sent in one reply. */
const recordedEventsMax = 10_000;
/** The maximum number of points in a recording's chart. Points are at least a second apart. */
const chartPointsMax = 600;
const chartStepMsMin = 1_000;
/** How many past samples, and events or frames of orders, are retained for new subscribers. */
const retainedSamplesMax = 600;
const retainedEventsMax = 1_000;

/** Returns evenly spaced times, from `from` to just after `to`. */
function evenlySpacedTimes(from: number, to: number): readonly number[] {
  const stepMs = Math.max(chartStepMsMin, (to - from) / chartPointsMax);
  return Array.from({ length: Math.ceil((to - from) / stepMs) + 1 }, (_, i) => from + i * stepMs);
}

/**
 * Reads which system a data directory runs. Returns nothing if its cluster file is unreadable. That file does not know
 * Pygmy's further catalogs, and one that the user runs logs nothing, so only the `latest` status names it.
 */
function readSystem(
  directory: string,
  latest?: ClusterStatus,
): Pick<Recording, "engine" | "protocol" | "names"> {
  const parsed = readClusterFile(directory);
  if (parsed?.kind !== "valid") return {};
  const { engine, protocol = defaultCourseProtocol, orders } = parsed.file;
  if (engine !== "course") return { engine };
  const external = latest?.externalTiers?.map(({ name }) => name) ?? [];
  return { engine, protocol, names: [...courseProcessNames(protocol, orders), ...external] };
}

export class LiveMarket {
  readonly commits = new CommitTimes();
  readonly #options: LiveMarketOptions;
  readonly #listeners = new Set<Listener>();
  readonly #observers = new Set<Listener>();
  /** The latest frame of each kind, for the kinds where a new frame supersedes the previous one. Events accumulate in one frame. */
  readonly #latestFrameByKind = new Map<Frame["kind"], Frame>();
  #retainedFrames: Frame[] = [];
  /** Aborting this stops watching the market. It is `undefined` while the market is not being watched. */
  #watchAbortController: AbortController | undefined;
  #stopWatchingTimer: NodeJS.Timeout | undefined;

  constructor(options: LiveMarketOptions) {
    this.#options = options;
  }

  /** Calls `listener` with the retained frames, and then with every new frame. Returns a function that unsubscribes. */
  subscribe(listener: Listener): () => void {
    const { first, directory } = this.#options;
    const isPublished = readSystem(directory).engine === "course";
    const url = readSupervisorFile(directory)?.url;
    listener({
      ...first,
      ...(url && { manualUrl: `${url}/docs` }),
      ...(isPublished && { isPublished }),
      at: Date.now(),
      rights: this.#options.rights(),
    });
    for (const frame of [...this.#latestFrameByKind.values(), ...this.#retainedFrames]) listener(frame);
    this.#listeners.add(listener);
    if (this.#watchAbortController === undefined) void this.#watchAndReconnect();
    return () => {
      this.#listeners.delete(listener);
      if (this.#listeners.size === 0) this.#scheduleStopWatching();
    };
  }

  /**
   * Stops watching the market after a delay, unless a page has subscribed again. The delay keeps a page reload from
   * leaving a gap in the charts.
   */
  #scheduleStopWatching(): void {
    clearTimeout(this.#stopWatchingTimer);
    this.#stopWatchingTimer = setTimeout(() => {
      if (this.#listeners.size > 0) return;
      this.#watchAbortController?.abort();
      this.#watchAbortController = undefined;
    }, stopWatchingAfterMs).unref();
  }

  /** Returns the client-side timing of an order, if the console has recorded it. */
  orderTiming(number: number): TimedOrder | undefined {
    const orders = this.#retainedFrames.flatMap((frame) => (frame.kind === "orders" ? frame.orders : []));
    return orders.findLast((order) => order.number === number);
  }

  /** Formats logged events for display on the console's page. */
  describeEvents(events: readonly TimelineEvent[]): readonly FormattedEvent[] {
    const reader = this.#options.readEvents(undefined);
    for (const event of events) reader.add(event, 0);
    return reader.take(Number.POSITIVE_INFINITY);
  }

  /** Builds a recording of the market's history from the logs of all processes and a replica's database. */
  buildRecording(): Recording {
    const { directory, first } = this.#options;
    const readAt = Date.now();
    const events = readLoggedEvents(join(directory, "logs"), { withContents: true });
    const start = events.slice(0, -recordedEventsMax).reduce(applyEvent, emptyReplayState);
    const shown = events.slice(-recordedEventsMax).flatMap((event): readonly RecordedEvent[] => {
      const [description] = this.describeEvents([event]);
      return description === undefined ? [] : [{ ...description, event: event.event }];
    });
    const times = shown.map(({ at }) => at);
    const regular = evenlySpacedTimes(times.at(0) ?? 0, times.at(-1) ?? 0);
    const [counts = [], orders = []] = countOrders(directory, [times, regular]) ?? [];
    const { market, resource } = first;
    const status = this.#latestFrameByKind.get("status");
    const system = readSystem(directory, status?.kind === "status" ? status.cluster : undefined);
    return { market, resource, ...system, start, readAt, events: shown, counts, orders };
  }

  /** Calls `observer` with every new frame. An observer is passive: frames are produced only while there is a subscriber. */
  observe(observer: Listener): void {
    this.#observers.add(observer);
  }

  /** Whether a browser page is subscribed to the market's updates, or was a moment ago. */
  get isWatched(): boolean {
    return this.#watchAbortController !== undefined;
  }

  /** Whether the console has timed an order. Nothing else stores that time. */
  get hasTimings(): boolean {
    return this.#retainedFrames.some(({ kind }) => kind === "orders");
  }

  publish(frame: Frame): void {
    if (frame.kind === "events") {
      const before = this.#latestFrameByKind.get("events");
      const events = [...(before?.kind === "events" ? before.events : []), ...frame.events];
      this.#latestFrameByKind.set("events", { ...frame, events: lastEvents(events, retainedEventsMax) });
    } else if (frame.kind === "sample" || frame.kind === "orders") {
      const others = this.#retainedFrames.filter(({ kind }) => kind === frame.kind).length;
      const max = frame.kind === "sample" ? retainedSamplesMax : retainedEventsMax;
      const oldest = others < max ? -1 : this.#retainedFrames.findIndex(({ kind }) => kind === frame.kind);
      if (oldest >= 0) this.#retainedFrames.splice(oldest, 1);
      this.#retainedFrames.push(frame);
    } else {
      if (frame.kind === "status") this.#latestFrameByKind.delete("ended");
      this.#latestFrameByKind.set(frame.kind, frame);
    }
    for (const listener of [...this.#observers, ...this.#listeners]) listener(frame);
  }

  #publishPastEvents(): void {
    const known = this.#latestFrameByKind.get("events")?.at ?? 0;
    const logged = readLoggedEvents(join(this.#options.directory, "logs"));
    const events = lastEvents(this.describeEvents(logged.filter(({ at }) => at > known)), pastEventsMax);
    if (events.length > 0) this.publish({ kind: "events", at: events.at(-1)?.at ?? 0, events });
  }

  /**
   * Publishes order-rate samples for the time when the console was not watching, computed from a replica's database.
   * They have no latencies, which are not stored.
   */
  #publishPastOrderRate(): void {
    const known = this.#retainedFrames.findLast(({ kind }) => kind === "sample")?.at ?? 0;
    const now = Date.now();
    const times = evenlySpacedTimes(
      Math.max(known, now - retainedSamplesMax * pollStatusEveryMs),
      now - 2 * pollStatusEveryMs,
    );
    const [counts = []] = countOrders(this.#options.directory, [times]) ?? [];
    for (const [i, { at, orders }] of counts.slice(1).entries()) {
      const ordersPerSecond = orders - (counts[i]?.orders ?? 0);
      this.publish({
        kind: "sample",
        at,
        sample: { at, ordersPerSecond, p50Ms: null, p99Ms: null, gapMs: null },
      });
    }
  }

  /** Follows the market while there is a subscriber, even across restarts of the market. */
  async #watchAndReconnect(): Promise<void> {
    const stop = new AbortController();
    this.#watchAbortController = stop;
    for (let isFirst = true; !stop.signal.aborted; isFirst = false) {
      await this.#watch(stop.signal, isFirst);
      if (stop.signal.aborted) return;
      if (!this.#latestFrameByKind.has("ended")) this.publish({ kind: "ended", at: Date.now() });
      await sleep(reconnectIntervalMs, undefined, { signal: stop.signal, ref: false }).catch(() => undefined);
    }
  }

  /**
   * Publishes the market's status and events until the market stops or `stop` is aborted. Resolves early if the market
   * is not running.
   */
  async #watch(stop: AbortSignal, isFirst: boolean): Promise<void> {
    const { directory } = this.#options;
    const timers: NodeJS.Timeout[] = [];
    try {
      if (isFirst) this.#publishPastEvents();
      const cluster = await askStatus(directory);
      if (stop.aborted) return;
      // If the market has restarted, reread its logged events. Doing so earlier would be useless, because the logs do
      // not change while it is stopped.
      if (isFirst) this.#publishPastOrderRate();
      else this.#publishPastEvents();
      const reader = this.#options.readEvents(cluster);
      const flow = new OrderRateMeter();
      const pollStatus = this.#createStatusPoller(flow);
      await pollStatus();
      timers.push(setInterval(() => void pollStatus(), pollStatusEveryMs));
      timers.push(
        setInterval(
          () => this.#publishEvents(reader.take(performance.now()), pollStatus),
          publishEventsEveryMs,
        ),
      );
      await watchSupervisor(
        directory,
        (reply) => {
          if (reply.kind !== "event") return;
          const { at, process, event } = reply.event;
          if (event.kind === "entries-committed") {
            flow.recordTotal(event.orders, at);
            this.commits.add(process, event.position, at);
          }
          reader.add(reply.event, performance.now());
        },
        // A published protocol logs every request, so its past events include requests too.
        { stop, level: cluster.engine === "course" ? "requests" : "events" },
      );
    } catch {
      // The supervisor is not running, or has just stopped. `#watchAndReconnect` tries again later.
    } finally {
      for (const timer of timers) clearInterval(timer);
    }
  }

  #publishEvents(events: readonly FormattedEvent[], pollStatus: () => Promise<void>): void {
    if (events.length === 0) return;
    this.publish({ kind: "events", at: events.at(-1)?.at ?? Date.now(), events });
    // After a notable event, fetch the cluster status at once instead of waiting for the next poll.
    if (events.some(({ tone, topic }) => tone !== "quiet" && topic !== requestTopic)) void pollStatus();
  }

  /**
   * Returns a function that fetches and publishes the cluster status. About once a second, it also publishes a sample
   * of order rate and latency.
   */
  #createStatusPoller(flow: OrderRateMeter): () => Promise<void> {
    const latency = new OrderLatencyMeter();
    let sampledAt = 0;
    let sampled: ClusterStatus | undefined;
    let samples = 0;
    let latencies: ReturnType<OrderLatencyMeter["take"]> = { p50Ms: null, p99Ms: null };
    let isPolling = false;
    return async () => {
      if (isPolling) return;
      isPolling = true;
      try {
        const cluster = await askStatus(this.#options.directory);
        const at = Date.now();
        this.publish({ kind: "status", at, cluster, rights: this.#options.rights() });
        const replicas = cluster.processes.filter(
          ({ role, up, silent }) => role === "order" && up && !silent,
        );
        for (const { orders } of replicas) if (orders !== undefined) flow.recordTotal(orders, at);
        if (at - sampledAt < pollStatusEveryMs * 0.9) return;
        const [before, elapsedMs] = [sampled, at - sampledAt];
        [sampled, sampledAt] = [cluster, at];
        // A published front-end has no metrics, and would log each request for them.
        if (cluster.engine === "course") {
          const ordersPerSecond = publishedOrderRate(before, cluster, elapsedMs);
          return this.publish({
            kind: "sample",
            at,
            sample: { at, ordersPerSecond, gapMs: null, ...latencies },
          });
        }
        if (samples++ % samplesPerMetricsFetch === 0) {
          latencies = latency.take(await this.#options.metrics().catch(() => undefined));
        }
        this.publish({ kind: "sample", at, sample: { ...flow.take(at, replicas.length > 0), ...latencies } });
      } catch {
        // Skip this poll. If the supervisor has stopped, `#watch` notices that.
      } finally {
        isPolling = false;
      }
    };
  }
}
