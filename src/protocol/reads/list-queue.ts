/**
 * Runs list queries and searches round-robin, in time slices of a few milliseconds. The event loop runs between slices,
 * so heartbeats, writes and lookups of one item wait for at most one slice, however many queries are queued. A full
 * queue refuses further queries at once, and queries that nobody waits for any more are dropped.
 */

import type { Position } from "../../lib/units.ts";
import type { Sample } from "../metrics.ts";
import { requestTimeouts } from "../request-deadlines.ts";
import type { Requester } from "./frame-batcher.ts";
import type { Page } from "./pages.ts";

/**
 * A resumable list query. It runs until it is done or `isTimeUp()` returns true. Returns the result page, or
 * `undefined` if work remains.
 */
export type ListTask = (isTimeUp: () => boolean) => Page | undefined;

export interface QueuedListQuery {
  readonly requester: Requester;
  readonly correlationId: number;
  /** When the request arrived (monotonic milliseconds). */
  readonly receivedMs: number;
  readonly task: ListTask;
  /** Returns the log position of the state that `task` reads. */
  readonly position: () => Position;
}

export interface ListQueueOptions {
  /** Roughly how long the queue runs queries before it lets the process do other work. */
  readonly sliceMs: number;
  /** How long the process does other work before the next slice. 0 means one turn of the event loop. */
  readonly pauseMs: number;
  readonly now?: () => number;
}

/** Maximum number of queued list queries. Further ones are refused. */
export const queuedQueriesMax = 1_000;
/** How soon the queue checks again if all queued queries belong to requesters with a backlog of unread replies. */
const backlogRetryMs = 10;

export class ListQueue {
  readonly #options: ListQueueOptions;
  readonly #now: () => number;
  #queue: QueuedListQuery[] = [];
  #refusedCount = 0;
  #isSliceScheduled = false;
  #isClosed = false;

  constructor(options: ListQueueOptions) {
    this.#options = options;
    this.#now = options.now ?? (() => performance.now());
  }

  get samples(): readonly Sample[] {
    return [
      { name: "bazaar_lists_waiting", value: this.#queue.length },
      { name: "bazaar_lists_refused_total", value: this.#refusedCount },
    ];
  }

  /**
   * Queues a list query, to be answered in a later turn of the event loop. A full queue answers `unavailable` at once.
   */
  add(list: QueuedListQuery): void {
    if (this.#isClosed || this.#queue.length >= queuedQueriesMax) {
      this.#refuse(list);
      return;
    }
    this.#queue.push(list);
    this.#schedule(0);
  }

  /** Closes the queue, and answers every queued query with `unavailable`. */
  close(): void {
    this.#isClosed = true;
    const waiting = this.#queue;
    this.#queue = [];
    for (const list of waiting) this.#refuse(list);
  }

  #schedule(afterMs: number): void {
    if (this.#isSliceScheduled || this.#queue.length === 0) return;
    this.#isSliceScheduled = true;
    const run = (): void => {
      this.#isSliceScheduled = false;
      this.#schedule(this.#runSlice());
    };
    if (afterMs === 0) setImmediate(run);
    else setTimeout(run, afterMs);
  }

  /** Runs queued queries for one time slice. Returns the delay in milliseconds until the next slice. */
  #runSlice(): number {
    const startedMs = this.#now();
    const isTimeUp = (): boolean => this.#now() - startedMs >= this.#options.sliceMs;
    this.#dropAbandoned(startedMs);
    do {
      const next = this.#queue.findIndex(({ requester }) => !requester.isBacklogged);
      const list = this.#queue[next];
      if (list === undefined) return backlogRetryMs;
      const page = list.task(isTimeUp);
      this.#queue.splice(next, 1);
      if (page === undefined) {
        // A query that did not finish in this time slice goes to the back of the queue.
        this.#queue.push(list);
        break;
      }
      const { correlationId, requester } = list;
      requester.reply({ kind: "rows", correlationId, position: list.position(), ...page });
    } while (this.#queue.length > 0 && !isTimeUp());
    return this.#options.pauseMs;
  }

  /**
   * Drops the queries whose read deadline has passed or whose connection is lost. No front-end is waiting for them any
   * more.
   */
  #dropAbandoned(nowMs: number): void {
    this.#queue = this.#queue.filter((list) => {
      if (list.requester.isDisconnected) return false;
      if (nowMs - list.receivedMs < requestTimeouts.readDeadlineMs) return true;
      this.#refuse(list);
      return false;
    });
  }

  #refuse({ requester, correlationId }: QueuedListQuery): void {
    this.#refusedCount++;
    requester.reply({ kind: "failed", correlationId, code: "unavailable" });
  }
}
