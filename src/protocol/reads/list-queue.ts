/**
 * Runs lists and searches round-robin in time slices of a few milliseconds. The event loop runs between two slices,
 * so heartbeats, changes and lookups of one item wait for one slice at most, however many lists are queued. Beyond
 * its bound the queue refuses further lists at once, and it drops lists that nobody waits for any more.
 */

import type { Position } from "../../lib/units.ts";
import type { Sample } from "../metrics.ts";
import { orderTimes } from "../request-deadlines.ts";
import type { Requester } from "./frame-batcher.ts";
import type { Page } from "./pages.ts";

/** Runs until it is done or `isTimeUp()` returns true. Returns the page at the current state, or `undefined` if work remains. */
export type ListTask = (isTimeUp: () => boolean) => Page | undefined;

export interface QueuedList {
  readonly requester: Requester;
  readonly correlationId: number;
  /** When the request arrived (monotonic milliseconds). */
  readonly receivedMs: number;
  readonly task: ListTask;
  /** The position of the state that `task` reads. */
  readonly position: () => Position;
}

export interface ListQueueOptions {
  /** The approximate length of a time slice. */
  readonly sliceMs: number;
  /** How long the process does other work before the next slice. 0 means one turn of the event loop. */
  readonly pauseMs: number;
  readonly now?: () => number;
}

/** Maximum number of queued lists. Further ones are refused. */
export const listsMax = 1_000;
/** How soon to check again when every requester has a backlog of unread answers. */
const backlogRetryMs = 10;

export class ListQueue {
  readonly #options: ListQueueOptions;
  readonly #now: () => number;
  #waiting: QueuedList[] = [];
  #refused = 0;
  #scheduled = false;
  #closed = false;

  constructor(options: ListQueueOptions) {
    this.#options = options;
    this.#now = options.now ?? (() => performance.now());
  }

  get samples(): readonly Sample[] {
    return [
      { name: "bazaar_lists_waiting", value: this.#waiting.length },
      { name: "bazaar_lists_refused_total", value: this.#refused },
    ];
  }

  /** Queues a list, to be answered in a later turn of the event loop. A full queue answers `unavailable` at once. */
  add(list: QueuedList): void {
    if (this.#closed || this.#waiting.length >= listsMax) {
      this.#refuse(list);
      return;
    }
    this.#waiting.push(list);
    this.#schedule(0);
  }

  /** Every queued list is answered with `unavailable`. */
  close(): void {
    this.#closed = true;
    const waiting = this.#waiting;
    this.#waiting = [];
    for (const list of waiting) this.#refuse(list);
  }

  #schedule(afterMs: number): void {
    if (this.#scheduled || this.#waiting.length === 0) return;
    this.#scheduled = true;
    const run = (): void => {
      this.#scheduled = false;
      this.#schedule(this.#runSlice());
    };
    if (afterMs === 0) setImmediate(run);
    else setTimeout(run, afterMs);
  }

  /** Returns the delay until the next slice. */
  #runSlice(): number {
    const startedMs = this.#now();
    const isTimeUp = (): boolean => this.#now() - startedMs >= this.#options.sliceMs;
    this.#dropAbandoned(startedMs);
    do {
      const next = this.#waiting.findIndex(({ requester }) => !requester.isBacklogged);
      const list = this.#waiting[next];
      if (list === undefined) return backlogRetryMs;
      const page = list.task(isTimeUp);
      this.#waiting.splice(next, 1);
      if (page === undefined) {
        // A list that needs more than one slice goes to the back of the queue.
        this.#waiting.push(list);
        break;
      }
      const { correlationId, requester } = list;
      requester.reply({ kind: "rows", correlationId, position: list.position(), ...page });
    } while (this.#waiting.length > 0 && !isTimeUp());
    return this.#options.pauseMs;
  }

  /** Drops the lists that no front-end waits for any more, because the read deadline has passed or the connection is lost. */
  #dropAbandoned(nowMs: number): void {
    this.#waiting = this.#waiting.filter((list) => {
      if (list.requester.isDisconnected) return false;
      if (nowMs - list.receivedMs < orderTimes.readDeadlineMs) return true;
      this.#refuse(list);
      return false;
    });
  }

  #refuse({ requester, correlationId }: QueuedList): void {
    this.#refused++;
    requester.reply({ kind: "failed", correlationId, code: "unavailable" });
  }
}
