/**
 * Reads lists of orders and of changes, or reports, one at a time, in the order of the requests. They get a thread of their own,
 * which runs at a lower priority.
 *
 * On a busy machine, starting a thread takes longer than a request may wait. So the store's reader for single orders answers
 * until that thread is ready.
 */

import { OperatingFailure } from "../../lib/failure.ts";
import type { PeriodBounds, RevenueReport } from "../../market/revenue/revenue-report.ts";
import type { ChangesFilter, ChangesPage } from "../../market/state/changes-page.ts";
import type { OrderFilter, OrdersPage } from "../store/port.ts";
import type { ReadThread } from "./store-thread.ts";
import { Turns } from "./turns.ts";

/** A list takes up to 60 ms. With this many lists queued, a request would wait about as long as a front-end's deadline. */
const waitingMax = 32;

/** The thread is started once lists have taken this long in total. A few short lists cost less than its start. */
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
  /** The number of lists that are being read or waiting. */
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
    if (report === undefined) throw unavailable("earlier orders are still being summed");
    return report;
  }

  /** Rejects without reading if `deadlineMs` has passed when the request's turn comes. */
  async #inTurn<Page>(deadlineMs: number, read: (reader: ReadThread) => Promise<Page>): Promise<Page> {
    if (this.#count > waitingMax) throw unavailable("too many lists are being read");
    this.#count++;
    const endTurn = await this.#turns.next();
    try {
      if (this.#closed) throw unavailable("the store is closed");
      if (this.#now() >= deadlineMs) throw unavailable("the deadline for this list has passed");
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

  /** A failed thread is replaced after the next request. */
  #startThread(): ReadThread {
    const thread = this.#start(() => {
      this.#thread = undefined;
      this.#isThreadReady = false;
    });
    // The thread answers this empty query when it has loaded its code and opened the file.
    thread.call("ordersNumbered", []).then(
      () => {
        this.#isThreadReady = this.#thread === thread;
      },
      () => {},
    );
    return thread;
  }

  /** The current list is read to its end; those that wait are rejected. */
  async close(): Promise<void> {
    this.#closed = true;
    await this.#thread?.close();
  }
}

function unavailable(message: string): OperatingFailure {
  return new OperatingFailure("unavailable", message);
}
