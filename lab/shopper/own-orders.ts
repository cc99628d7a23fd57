/**
 * A bounded list of the orders that one simulated client has placed and not yet verified. When it is full, the oldest
 * is dropped.
 */
import { assert } from "../../src/lib/assert.ts";
import type { AcknowledgedOrder } from "./verify.ts";

export class OwnOrders {
  readonly #capacity: number;
  /** This array is used as a ring buffer once it is full. */
  #orders: AcknowledgedOrder[] = [];
  #oldestIndex = 0;

  constructor(max: number) {
    assert(max >= 1, "a shopper remembers one order at least");
    this.#capacity = max;
  }

  get count(): number {
    return this.#orders.length;
  }

  /** Returns the order at an index below `count`. */
  at(index: number): AcknowledgedOrder | undefined {
    return this.#orders[index];
  }

  /**
   * Adds an order. If the list was full, returns the oldest order, which was dropped and which the caller should verify
   * now.
   */
  add(order: AcknowledgedOrder): AcknowledgedOrder | undefined {
    if (this.#orders.length < this.#capacity) {
      this.#orders.push(order);
      return undefined;
    }
    const forgotten = this.#orders[this.#oldestIndex];
    this.#orders[this.#oldestIndex] = order;
    this.#oldestIndex = (this.#oldestIndex + 1) % this.#capacity;
    return forgotten;
  }

  /** Remove and return all orders, the oldest first. */
  takeAll(): readonly AcknowledgedOrder[] {
    const all = [...this.#orders.slice(this.#oldestIndex), ...this.#orders.slice(0, this.#oldestIndex)];
    this.#orders = [];
    this.#oldestIndex = 0;
    return all;
  }
}
