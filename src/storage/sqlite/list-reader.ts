/**
 * Runs the slow read requests (order lists, pages of the change feed, and reports) one at a time, in order of arrival.
 * They get a dedicated thread, which runs at a lower priority.
 *
 * On a busy machine, starting a thread takes longer than a request may wait. So until that thread is ready, the store's
 * shared reader thread, which normally reads single orders, serves these requests too.
 */

import { OperatingFailure } from "../../lib/failure.ts";
import type { PeriodBounds, RevenueReport } from "../../market/revenue/revenue-report.ts";
import type { ChangesFilter, ChangesPage } from "../../market/state/changes-page.ts";
import type { OrderFilter, OrdersPage } from "../store/port.ts";
import type { ReadThread } from "./store-thread.ts";
import { Turns } from "./turns.ts";

/**
 * How many list requests may wait. Each takes up to 60 ms, so the last one waits about as long as a front-end's
 * deadline allows.
 */
const waitingMax = 32;

/**
 * The dedicated list thread is started once lists have taken this long in total on the shared thread. A few short lists
 * cost less than starting a thread.
 */
const sharedThreadMsMax = 500;

/** Starts a thread and registers a callback for its failure. */
type StartThread = (onFailure: () => void) => ReadThread;

export class ListReader {
  readonly #shared: ReadThread;
  readonly #start: StartThread;
  readonly #now: () => number;
  #thread: ReadThread | undefined;
  #isThreadReady = false;
  #sharedMs = 0;
  readonly #turns = new Turns();
  /** The number of list requests that are running or waiting. */
  #count = 0;
  #closed = false;

  /** `shared` is the store's running reader thread, which the caller closes. */
  constructor(shared: ReadThread, start: StartThread, now: () => number = () => performance.now()) {
    this.#shared = shared;
    this.#start = start;
    this.#now = now;
  }

  orders(filter: OrderFilter, deadlineMs: number): Promise<OrdersPage> {
    return this.#inTurn(deadlineMs, (reader) => reader.call("orders", filter));
  }

  changes(filter: ChangesFilter, deadlineMs: number): Promise<ChangesPage> {
    return this.#inTurn(deadlineMs, (reader) => reader.call("changes", filter));
  }

  async revenue(bounds: PeriodBounds, deadlineMs: number): Promise<RevenueReport> {
    const report = await this.#inTurn(deadlineMs, (reader) => reader.call("revenue", bounds));
    if (report === undefined)
      throw unavailable("the report is not ready: the revenue of earlier orders is still being summed");
    return report;
  }

  /**
   * Runs `read` after all earlier requests have finished. Rejects without reading if the queue is full, or if
   * `deadlineMs` has passed by then.
   */
  async #inTurn<Page>(deadlineMs: number, read: (reader: ReadThread) => Promise<Page>): Promise<Page> {
    if (this.#count > waitingMax) throw unavailable("too many list requests are waiting to be read");
    this.#count++;
    const endTurn = await this.#turns.next();
    try {
      if (this.#closed) throw unavailable("the store is closed");
      if (this.#now() >= deadlineMs)
        throw unavailable("the list request timed out while it waited to be read");
      if (this.#thread !== undefined && this.#isThreadReady) return await read(this.#thread);
      const beganMs = this.#now();
      const page = await read(this.#shared);
      this.#sharedMs += this.#now() - beganMs;
      if (this.#sharedMs >= sharedThreadMsMax && !this.#closed) this.#thread ??= this.#startThread();
      return page;
    } finally {
      this.#count--;
      endTurn();
    }
  }

  /** Starts the dedicated list thread. If that thread fails, a new one is started after the next request. */
  #startThread(): ReadThread {
    const thread = this.#start(() => {
      this.#thread = undefined;
      this.#isThreadReady = false;
    });
    // Send an empty query to learn when the thread is ready: it answers once it has loaded its code and opened the
    // database.
    thread.call("ordersNumbered", []).then(
      () => {
        this.#isThreadReady = this.#thread === thread;
      },
      () => {},
    );
    return thread;
  }

  /** Closes the dedicated list thread. A request that is running finishes first; waiting requests are rejected. */
  async close(): Promise<void> {
    this.#closed = true;
    await this.#thread?.close();
  }
}

function unavailable(message: string): OperatingFailure {
  return new OperatingFailure("unavailable", message);
}
