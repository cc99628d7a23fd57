/** The services and helpers that all read handlers share. */

import type { FeatureQuery } from "../../../app/schema.ts";
import type { Codec } from "../../../lib/codec.ts";
import type { WriteLatencyMonitor } from "../../../lib/pacing.ts";
import type { Position } from "../../../lib/units.ts";
import type { Renderer } from "../../../market/changes/renderer.ts";
import type { Freshness, Query } from "../../../protocol/reads/read-request.ts";
import { requestTimeouts } from "../../../protocol/request-deadlines.ts";
import type { Restoration } from "../../../protocol/restoration.ts";
import {
  addPositionHeader,
  type NodeHttpContext,
  orderTierTiming,
  readDeadlineMs,
  recordWait,
  respondData,
  respondProblem,
} from "../request/http-context.ts";
import { type Problem, readTimedOut } from "../request/problem.ts";
import type { HeldLease, LeaderBarriers } from "../services/read-positions.ts";
import type { ReadResult, Recipient, ReplicaClient } from "../services/replica-client.ts";
import { type Consistency, readTimeoutProblem } from "./consistency.ts";
import { tryReadRows } from "./decoding.ts";

export interface ReadServices {
  readonly replicas: ReplicaClient;
  readonly barriers: LeaderBarriers;
  /** A record of each time that the market was restored from a backup. */
  readonly restorations: readonly Restoration[];
  readonly renderer: Renderer;
  readonly changeMonitor: WriteLatencyMonitor;
  /** Returns the monotonic time in milliseconds. */
  now(): number;
}

/**
 * Returns the requirement that a read must reflect at least this log position. Without a position, a stale state is
 * accepted.
 */
export function freshnessAt(position: Position | undefined): Freshness {
  return position === undefined ? { kind: "stale" } : { kind: "at-least", position };
}

/** Returns the requirement that a read must reflect at least the higher of the two log positions. */
export function freshnessAtHigherPosition(at: Position, atLeast: Position | undefined): Freshness {
  return freshnessAt(atLeast !== undefined && atLeast > at ? atLeast : at);
}

/**
 * Calls `then` with the log position that a linearizable read must reflect. The position comes from this front-end's
 * cache lease if it holds one, and otherwise from the leader. Passes undefined if neither gives a position in time.
 */
export function withLinearizableFreshness(
  { barriers, lease, now }: ReadServices & { readonly lease: HeldLease },
  then: (freshness: Freshness | undefined) => void,
): void {
  const reached = (at: Position | undefined): void => then(at === undefined ? undefined : freshnessAt(at));
  lease.whenCurrent(now(), reached, () =>
    barriers.getPosition(now() + requestTimeouts.readDeadlineMs, reached),
  );
}

/** Sends a query with the usual deadline for reads, and resolves to its result. */
export function askReplicas(
  { replicas, now }: { readonly replicas: Pick<ReplicaClient, "ask">; now(): number },
  query: Query,
  freshness: Freshness,
  recipient: Recipient,
): Promise<ReadResult> {
  const deadlineMs = now() + requestTimeouts.readDeadlineMs;
  return new Promise((resolve) => replicas.ask(query, freshness, recipient, deadlineMs, resolve));
}

/**
 * The `Age` header for a read with `consistency=stale`. Its value is the number of seconds since this front-end last
 * knew a leader.
 */
export function ageHeader({ replicas }: ReadServices): readonly string[] {
  return ["age", String(Math.floor(replicas.leaderlessMs / 1_000))];
}

/**
 * Counts a read that bypasses the cache in the metrics, and returns its reply headers. `isStale` means that the client
 * has asked for `consistency=stale`.
 */
export function uncachedHeaders(services: ReadServices, http: NodeHttpContext, isStale: boolean): string[] {
  const { reads, cache } = http.metrics;
  reads.answered++;
  cache.bypasses++;
  return ["x-cache", "bypass", ...orderTierTiming(http), ...(isStale ? ageHeader(services) : [])];
}

/** Runs a feature's query as a linearizable read, and answers the request with the rows as rendered by `show`. */
export function serveLinearizableQuery<Row>(
  services: ReadServices,
  http: NodeHttpContext,
  query: FeatureQuery,
  codec: Codec<Row>,
  show: (rows: readonly Row[], more: boolean, at: Position) => string | Problem | Promise<string>,
  send: (http: NodeHttpContext, text: string, headers: string[]) => void = respondData,
): void {
  const deadlineMs = readDeadlineMs(http);
  services.barriers.getPosition(deadlineMs, (at) => {
    if (at === undefined) return failRead(http);
    return services.replicas.ask(query, freshnessAt(at), "replica", deadlineMs, (found) => {
      const rows = found.kind === "rows" ? tryReadRows(found.rows, codec) : undefined;
      if (found.kind === "failed" || rows === undefined) return failRead(http);
      const headers = addPositionHeader(uncachedHeaders(services, http, false), found.position);
      const shown = show(rows, found.more, found.position);
      if (shown instanceof Promise)
        return void shown.then(
          (text) => send(http, text, headers),
          () => failRead(http),
        );
      return typeof shown === "string" ? send(http, shown, headers) : respondProblem(http, shown, headers);
    });
  });
}

/**
 * Renders one page of a list as JSON. The query must have asked for `limit + 1` rows, which shows whether there is a
 * next page.
 */
export function renderListPage<Row>(
  rows: readonly Row[],
  more: boolean,
  limit: number,
  render: (row: Row) => string,
  cursorOf: (row: Row) => number,
): string {
  const shown = rows.slice(0, limit);
  const last = more || rows.length > limit ? shown.at(-1) : undefined;
  return `{"data":[${shown.map(render).join()}]${last === undefined ? "" : `,"next":"${cursorOf(last)}"`}}`;
}

/** Sends the error for a read that no process answered in time. Omit `consistency` if the route offers no choice. */
export function failRead(http: NodeHttpContext, consistency?: Consistency): void {
  failReadWith(http, consistency ? readTimeoutProblem(consistency) : readTimedOut);
}

/** Fails a read with the given error. */
export function failReadWith(http: NodeHttpContext, unavailable: Problem): void {
  http.metrics.reads.unavailable++;
  respondProblem(http, unavailable, orderTierTiming(http));
}

/**
 * Calls `then` once some process has reached the log position in the client's `atLeast` parameter. Fails the read if
 * none does by the deadline.
 *
 * Call this before asking a process for a list. A client may send a position that is never reached, and the process
 * would then wait for it and be mistaken for stalled.
 */
export function whenPositionReached(
  { replicas, now }: ReadServices,
  lease: HeldLease,
  http: NodeHttpContext,
  consistency: Consistency,
  then: () => void,
): void {
  const { stale, atLeast } = consistency;
  if (atLeast === undefined || lease.isAppended(now(), atLeast)) {
    then();
    return;
  }
  const recipient = stale ? "replica" : "leader";
  const deadlineMs = readDeadlineMs(http);
  replicas.ask({ kind: "position" }, freshnessAt(atLeast), recipient, deadlineMs, ({ kind }) => {
    recordWait(http, "read replica", http.startedMs);
    if (kind === "rows") then();
    else failRead(http, consistency);
  });
}
