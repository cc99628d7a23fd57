/**
 * Values stored by correlation id. Correlation ids are issued in order and mostly come back in order, so a ring holds
 * them: a correlation id's slot is its number modulo the capacity. The few whose slot is taken go into a map.
 *
 * A `Map` alone would do the same. But a map that is constantly filled and emptied rebuilds its table again
 * and again, and the old tables keep every request that they ever held alive until the next full garbage
 * collection. In a profile, that took a quarter of a front-end's time.
 */
import { assert } from "../../../lib/assert.ts";

const slotsMin = 1_024;
const slotsMax = 65_536;

export class CorrelationTable<T> {
  #slots: (T | undefined)[] = new Array<T | undefined>(slotsMin).fill(undefined);
  /** The correlation id that each slot holds. */
  #correlationIds: number[] = new Array<number>(slotsMin).fill(-1);
  readonly #overflow = new Map<number, T>();
  /** All correlation ids below this value have been deleted. Iteration starts here. */
  #oldestId = 1;
  #next = 1;
  #size = 0;

  get size(): number {
    return this.#size;
  }

  /** The correlation id that the next call of `add` must use. */
  get next(): number {
    return this.#next;
  }

  /** Stores a value under a new correlation id, which must equal `this.next`. */
  add(correlationId: number, value: T): void {
    assert(correlationId === this.#next, "correlation ids must be added in order");
    this.#next++;
    this.#size++;
    if (this.#size * 2 > this.#slots.length && this.#slots.length < slotsMax) this.#grow();
    this.#put(correlationId, value);
  }

  #put(correlationId: number, value: T): void {
    const slot = correlationId & (this.#slots.length - 1);
    if (this.#slots[slot] !== undefined) {
      this.#overflow.set(correlationId, value);
      return;
    }
    this.#slots[slot] = value;
    this.#correlationIds[slot] = correlationId;
  }

  #grow(): void {
    const held = [...this.entries()];
    this.#slots = new Array<T | undefined>(this.#slots.length * 2).fill(undefined);
    this.#correlationIds = new Array<number>(this.#slots.length).fill(-1);
    this.#overflow.clear();
    for (const [correlationId, value] of held) this.#put(correlationId, value);
  }

  get(correlationId: number): T | undefined {
    const slot = correlationId & (this.#slots.length - 1);
    if (this.#correlationIds[slot] === correlationId) return this.#slots[slot];
    return this.#overflow.size === 0 ? undefined : this.#overflow.get(correlationId);
  }

  delete(correlationId: number): void {
    const slot = correlationId & (this.#slots.length - 1);
    if (this.#correlationIds[slot] === correlationId) {
      this.#slots[slot] = undefined;
      this.#correlationIds[slot] = -1;
    } else if (!this.#overflow.delete(correlationId)) return;
    this.#size--;
    if (this.#size === 0) this.#oldestId = this.#next;
    else while (this.get(this.#oldestId) === undefined) this.#oldestId++;
  }

  /** Yields the values, oldest first. During the iteration values may be deleted, but not added. */
  *values(): IterableIterator<T> {
    for (const [, value] of this.entries()) yield value;
  }

  *entries(): IterableIterator<[number, T]> {
    for (let correlationId = this.#oldestId; correlationId < this.#next; correlationId++) {
      const value = this.get(correlationId);
      if (value !== undefined) yield [correlationId, value];
    }
  }
}
