/**
 * Builds pages of orders. Orders are encoded where they are found, so that no component on the way to the client
 * needs to decode them. The size of a page is bounded, so that no component is blocked for long.
 */

import { ByteReader, ByteWriter } from "../../lib/bytes.ts";
import type { OrderNumber, Position } from "../../lib/units.ts";
import { withErasedEvents, withoutCustomer } from "../../market/changes/erased-rows.ts";
import { changesAsOf, withLaterChanges } from "../../market/changes/order-changes.ts";
import type { OrderChanges, OrderRow, OrderState } from "../../market/tables/rows.ts";
import { orderChangesCodec, orderRow, orderStateRow } from "../../market/tables/rows.ts";
import { matchesFilter, matchesHistory, matchesReference } from "./order-matches.ts";
import type { OrderFilter, OrdersPage } from "./port.ts";

/**
 * A page ends when its encoded orders reach this size. That is a few thousand short orders, or two hundred orders of
 * 100 lines.
 */
const pageBytes = 256 * 1024;

export class OrdersPageBuilder {
  readonly #filter: OrderFilter;
  readonly #numbers: OrderNumber[] = [];
  readonly #rows = new ByteWriter(4_096);

  constructor(filter: OrderFilter) {
    this.#filter = filter;
  }

  get count(): number {
    return this.#numbers.length;
  }

  get isFull(): boolean {
    return this.count >= this.#filter.limit || this.#rows.length >= pageBytes;
  }

  /**
   * Adds an order to the page if it meets the filter's conditions on later changes, such as its status. The caller has
   * checked the other conditions with `matchesFilter`.
   */
  add(order: OrderRow, changes: OrderChanges): void {
    const visible = changesAsOf(changes, this.#filter.asOf);
    if (
      !this.#matchesStatusFilter(order.number, visible) ||
      !matchesReference({ ...changes, order }, this.#filter) ||
      !matchesHistory({ ...visible, order }, this.#filter)
    )
      return;
    orderRow.write(this.#rows, order);
    this.#finishOrder(order.number, visible);
  }

  /** Adds an order that `orderRow.write` has already encoded. Of the filter's conditions, only `status` is checked. */
  addEncoded(number: OrderNumber, order: Uint8Array, changes: OrderChanges): void {
    const visible = changesAsOf(changes, this.#filter.asOf);
    if (!this.#matchesStatusFilter(number, visible)) return;
    this.#rows.raw(order);
    this.#finishOrder(number, visible);
  }

  #matchesStatusFilter(number: OrderNumber, { cancellation }: OrderChanges): boolean {
    const { status, alsoCancelled } = this.#filter;
    const own = cancellation === undefined ? "filled" : "cancelled";
    return status === undefined || status === own || alsoCancelled?.has(number) === true;
  }

  #finishOrder(number: OrderNumber, changes: OrderChanges): void {
    orderChangesCodec.write(this.#rows, changes);
    this.#numbers.push(number);
  }

  /** Finishes a page that contains all remaining matches. */
  complete(): OrdersPage {
    return { numbers: this.#numbers, rows: this.#rows.finish(), next: undefined };
  }

  /** Finishes the page before the search is complete. Orders with numbers below `next` have not been examined. */
  partial(next: number): OrdersPage {
    const page = this.complete();
    return this.count >= this.#filter.limit ? page : { ...page, next: next as OrderNumber };
  }
}

/** An order's changes that are still in the write buffer. */
export interface BufferedChanges extends OrderChanges {
  /** Whether the order's customer was erased. */
  readonly isErased: boolean;
  /** The positions of the changes whose personal data was erased. They may include changes of this order. */
  readonly erasedChanges: ReadonlySet<Position>;
}

export type FindBufferedChanges = (number: OrderNumber) => BufferedChanges | undefined;

export function applyBufferedChangesToOrder(
  state: OrderState,
  changes: BufferedChanges | undefined,
): OrderState {
  if (changes === undefined) return state;
  const order = changes.isErased ? withoutCustomer(state.order) : state.order;
  return withErasedEvents(withLaterChanges({ ...state, order }, changes), changes.erasedChanges);
}

/**
 * Applies the changes in the write buffer to a page of orders that was read from the database. Few pages are affected,
 * and only those are encoded again.
 */
export function applyBufferedChangesToPage(
  page: OrdersPage,
  changesOf: FindBufferedChanges,
  filter: OrderFilter,
): OrdersPage {
  if (!page.numbers.some((number) => changesOf(number) !== undefined)) return page;
  const builder = new OrdersPageBuilder({ ...filter, limit: page.numbers.length });
  const reader = new ByteReader(page.rows);
  for (const number of page.numbers) {
    const state = applyBufferedChangesToOrder(orderStateRow.read(reader), changesOf(number));
    if (matchesFilter(state.order, filter)) builder.add(state.order, state);
  }
  // If a buffered change removed an order from the page, the page is short although more orders may match. Set `next`,
  // so that the caller continues.
  const isComplete = builder.count === page.numbers.length;
  return { ...builder.complete(), next: page.next ?? (isComplete ? undefined : page.numbers.at(-1)) };
}

/** Concatenates two pages. `older` must continue where `newer` ends. */
export function joinPages(newer: OrdersPage, older: OrdersPage): OrdersPage {
  if (newer.numbers.length === 0) return older;
  const rows = new Uint8Array(newer.rows.length + older.rows.length);
  rows.set(newer.rows);
  rows.set(older.rows, newer.rows.length);
  return { numbers: [...newer.numbers, ...older.numbers], rows, next: older.next };
}
