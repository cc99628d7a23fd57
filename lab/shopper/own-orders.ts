/**
 * A bounded list of the orders that one simulated client has placed and not yet verified. When it is full, the oldest
 * is dropped.
 */
import { assert } from "../../src/lib/assert.ts";
import type { OwnOrder } from "./verify.ts";

export class OwnOrders {
  readonly #max: number;
  /** This array is used as a ring buffer once it is full. */
  #orders: OwnOrder[] = [];
  #oldest = 0;

  constructor(max: number) {
    assert(max >= 1, "a shopper remembers one order at least");
    this.#max = max;
  }

  get count(): number {
    return this.#orders.length;
  }

  /** Returns the order at an index below `count`. */
  at(index: number): OwnOrder | undefined {
    return this.#orders[index];
  }

  /**
   * Adds an order. If the list was full, returns the oldest order, which was dropped and which the caller should verify
   * now.
   */
  add(order: OwnOrder): OwnOrder | undefined {
    if (this.#orders.length < this.#max) {
      this.#orders.push(order);
      return undefined;
    }
    const forgotten = this.#orders[this.#oldest];
    this.#orders[this.#oldest] = order;
    this.#oldest = (this.#oldest + 1) % this.#max;
    return forgotten;
  }

  /** Remove and return all orders, the oldest first. */
  takeAll(): readonly OwnOrder[] {
    const all = [...this.#orders.slice(this.#oldest), ...this.#orders.slice(0, this.#oldest)];
    this.#orders = [];
    this.#oldest = 0;
    return all;
  }
}
