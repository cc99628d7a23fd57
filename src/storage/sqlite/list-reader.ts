/**
 * Runs the slow read requests (order lists, pages of the change feed, and reports) one at a time, in order of arrival.
 * They get a dedicated thread, which runs at a lower priority.
 *
 * On a busy machine, starting a thread takes longer than a request may wait. So until that thread is ready, the store's
 * shared reader thread, which normally reads single orders, serves these requests too.
 */

import { AsyncMutex } from "../../lib/async-mutex.ts";
import { unavailableFailure } from "../../lib/failure.ts";
import type { OrderNumber } from "../../lib/units.ts";
import type { PeriodBounds, RevenueReport } from "../../market/revenue/revenue-report.ts";
import type { ChangesFilter, ChangesPage } from "../../market/state/changes-page.ts";
import type { OrderFilter, OrdersPage } from "../store/port.ts";
import type { ReadThread } from "./store-thread.ts";

/**
 * How many list requests may wait. Each takes up to 60 ms, so the last one waits about as long as a front-end's
 * deadline allows.
 */
export const queuedListsMax = 32;

/**
 * List queries get a dedicated thread once they have used this much time in total on the shared reader thread. A few
 * short queries cost less than starting a thread.
 */
const sharedThreadMsMax = 500;

/** Starts a thread and registers a callback for its failure. */
type StartThread = (onFailure: () => void) => ReadThread;

/** With fewer orders, the first list of purchases takes less time than a thread needs to start. */
export const reviewAheadFromOrder = 5_000;

/** Lets a new thread review the old purchases (open-purchases.ts) before anybody asks. Requests get turns between its steps. */
export async function reviewPurchasesAhead(thread: ReadThread): Promise<void> {
  let next: OrderNumber | undefined;
  do next = await thread.call("reviewPurchases", next).catch(() => undefined);
  while (next !== undefined);
}

export class ListReader {
  readonly #sharedThread: ReadThread;
  readonly #createThread: StartThread;
  readonly #now: () => number;
  #dedicatedThread: ReadThread | undefined;
  #isThreadReady = false;
  #sharedThreadMs = 0;
  readonly #turns = new AsyncMutex();
  /** The number of list requests that are running or waiting. */
  #pendingRequests = 0;
  #closed = false;

  /**
   * `shared` is the store's general reader thread, which is already running. The caller remains responsible for closing
   * it.
   */
  constructor(shared: ReadThread, start: StartThread, now: () => number = () => performance.now()) {
    this.#sharedThread = shared;
    this.#createThread = start;
    this.#now = now;
  }

  orders(filter: OrderFilter, deadlineMs: number): Promise<OrdersPage> {
    return this.#readInTurn(deadlineMs, (reader) => reader.call("orders", filter));
  }

  changes(filter: ChangesFilter, deadlineMs: number): Promise<ChangesPage> {
    return this.#readInTurn(deadlineMs, (reader) => reader.call("changes", filter));
  }

  async revenue(bounds: PeriodBounds, deadlineMs: number): Promise<RevenueReport> {
    const report = await this.#readInTurn(deadlineMs, (reader) => reader.call("revenue", bounds));
    if (report === undefined)
      throw unavailableFailure(
        "the report is not ready: the revenue of earlier orders is still being summed",
      );
    return report;
  }

  useOwnThread(): void {
    if (!this.#closed) this.#dedicatedThread ??= this.#startThread();
  }

  /**
   * Runs `read` after all earlier requests have finished. Rejects without reading if the queue is full, or if
   * `deadlineMs` has passed by then.
   */
  async #readInTurn<Page>(deadlineMs: number, read: (reader: ReadThread) => Promise<Page>): Promise<Page> {
    if (this.#pendingRequests > queuedListsMax)
      throw unavailableFailure("too many list requests are queued; try again shortly");
    this.#pendingRequests++;
    const endTurn = await this.#turns.next();
    try {
      if (this.#closed) throw unavailableFailure("the store is closed");
      if (this.#now() >= deadlineMs)
        throw unavailableFailure(
          "the list request timed out in the queue behind other list requests; try again shortly",
        );
      if (this.#dedicatedThread !== undefined && this.#isThreadReady)
        return await read(this.#dedicatedThread);
      const beganMs = this.#now();
      const page = await read(this.#sharedThread);
      this.#sharedThreadMs += this.#now() - beganMs;
      if (this.#sharedThreadMs >= sharedThreadMsMax) this.useOwnThread();
      return page;
    } finally {
      this.#pendingRequests--;
      endTurn();
    }
  }

  /**
   * Starts the dedicated thread for list queries. If that thread fails, a new one is started after the next request.
   */
  #startThread(): ReadThread {
    const thread = this.#createThread(() => {
      this.#dedicatedThread = undefined;
      this.#isThreadReady = false;
    });
    // Send an empty query to learn when the thread is ready: it answers once it has loaded its code and opened the
    // database.
    thread.call("ordersNumbered", []).then(
      () => {
        this.#isThreadReady = this.#dedicatedThread === thread;
      },
      () => {},
    );
    return thread;
  }

  /** Closes the dedicated list thread. A request that is running finishes first; waiting requests are rejected. */
  async close(): Promise<void> {
    this.#closed = true;
    await this.#dedicatedThread?.close();
  }
}
