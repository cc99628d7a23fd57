/**
 * Answers read requests, each from a state that is fresh enough for it. Order replicas and catalogs share this code;
 * each supplies its own function that runs a query.
 */
import { unreachable } from "../../lib/assert.ts";
import { OperatingFailure } from "../../lib/failure.ts";
import type { Position } from "../../lib/units.ts";
import type { Requester } from "./frame-batcher.ts";
import type { ListQueue, ListTask } from "./list-queue.ts";
import type { Page } from "./pages.ts";
import type { Query, ReadRequest } from "./read-request.ts";

export interface ReadContext {
  readonly applied: {
    /** The log position of the state that queries read. */
    readonly position: Position;
    /** Resolves once the applied state has reached this log position; see `PositionWaiters.whenPosition`. */
    whenPosition(position: Position): Promise<void>;
  };
  /**
   * Resolves when the state includes every write acknowledged before the call. Rejects if that cannot be established.
   */
  readPoint(): Promise<void>;
  /** The queue that runs list queries in short time slices, so that they do not block other work. */
  readonly lists: ListQueue;
}

/**
 * Runs a query on the current state of a replica or catalog. Returns the result page or, for a list query, a task that
 * computes the page in time slices. Rejects with `OperatingFailure` if the process cannot answer.
 */
export type RunQuery<Host> = (host: Host, query: Query) => Page | Promise<Page> | ListTask;

/**
 * Answers the read requests of one network frame. All linearizable requests in the frame share one call of `readPoint`.
 * While this process has no market yet (it has just started, or is copying a state), every request fails, because an
 * empty result would be wrong.
 */
export function answerReads<Host extends ReadContext>(
  host: Host,
  runQuery: RunQuery<Host>,
  requester: Requester,
  requests: readonly ReadRequest[],
): void {
  const latest: ReadRequest[] = [];
  const receivedMs = performance.now();
  const answerNow = (request: ReadRequest): void =>
    answerRead(host, runQuery, requester, request, receivedMs);
  for (const request of requests) {
    const { freshness } = request;
    switch (freshness.kind) {
      case "stale":
        answerNow(request);
        break;
      case "at-least":
        if (freshness.position <= host.applied.position) answerNow(request);
        else {
          host.applied
            .whenPosition(freshness.position)
            .then(() => answerNow(request), createFailureHandler(requester, [request]));
        }
        break;
      case "latest":
        latest.push(request);
        break;
      default:
        unreachable(freshness);
    }
  }
  if (latest.length === 0) return;
  host.readPoint().then(
    () => {
      for (const request of latest) answerNow(request);
    },
    createFailureHandler(requester, latest),
  );
}

export function refuseReads(requester: Requester, requests: readonly ReadRequest[]): void {
  for (const { correlationId } of requests)
    requester.reply({ kind: "failed", correlationId, code: "unavailable" });
}

/**
 * Returns an error handler that fails these requests if the error is an `OperatingFailure`. Any other error is a broken
 * invariant, and is rethrown to end the process.
 */
function createFailureHandler(
  requester: Requester,
  requests: readonly ReadRequest[],
): (error: unknown) => void {
  return (error) => {
    if (!(error instanceof OperatingFailure)) throw error;
    for (const { correlationId } of requests)
      requester.reply({ kind: "failed", correlationId, code: error.code });
  };
}

function answerRead<Host extends ReadContext>(
  host: Host,
  runQuery: RunQuery<Host>,
  requester: Requester,
  request: ReadRequest,
  receivedMs: number,
): void {
  const { correlationId, query } = request;
  const { position } = host.applied;
  // At position 0 no command has been applied, so the market does not exist yet and cannot be read.
  if (position === 0) {
    requester.reply({ kind: "failed", correlationId, code: "unavailable" });
    return;
  }
  const send = (page: Page): void => requester.reply({ kind: "rows", correlationId, position, ...page });
  const found = runQuery(host, query);
  if (typeof found === "function") {
    host.lists.add({
      requester,
      correlationId,
      receivedMs,
      task: found,
      position: () => host.applied.position,
    });
  } else if (found instanceof Promise) found.then(send, createFailureHandler(requester, [request]));
  else send(found);
}
