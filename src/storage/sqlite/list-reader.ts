/**
 * Reads lists of orders and of changes, or reports, in a separate thread, one at a time, in the order of the requests. No
 * other reads use that thread, and it runs at a lower priority.
 */

import { OperatingFailure } from "../../lib/failure.ts";
import type { PeriodBounds, RevenueReport } from "../../market/revenue/revenue-report.ts";
import type { ChangesFilter, ChangesPage } from "../../market/state/changes-page.ts";
import type { OrderFilter, OrdersPage } from "../store/port.ts";
import type { ReadThread } from "./store-thread.ts";
import { Turns } from "./turns.ts";

/** A list takes up to 60 ms. Behind this many, a request would wait about as long as a front-end's deadline. */
const waitingMax = 32;

/** Starts a thread and registers a callback for its failure. */
type StartThread = (onFailure: () => void) => ReadThread;

export class ListReader {
  readonly #start: StartThread;
  readonly #now: () => number;
  #thread: ReadThread | undefined;
  readonly #turns = new Turns();
  /** The lists that are being read or waiting. */
  #count = 0;
  #closed = false;

  constructor(start: StartThread, now: () => number = () => performance.now()) {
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
      return await read(this.#reader());
    } finally {
      this.#count--;
      endTurn();
    }
  }

  /** A failed thread is replaced at the next request. */
  #reader(): ReadThread {
    this.#thread ??= this.#start(() => {
      this.#thread = undefined;
    });
    return this.#thread;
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
