/**
 * The store's write buffer: rows that were appended but are not durable yet. They are kept in groups of log entries,
 * oldest first. The first group may be in the process of being written, and the last one collects new entries. Reads
 * check this buffer before they query the database.
 */

import { present } from "../../lib/assert.ts";
import { ByteReader } from "../../lib/bytes.ts";
import type { Hash128 } from "../../lib/hash128.ts";
import type { LogIndex, OrderNumber, Term } from "../../lib/units.ts";
import type { StoredReply } from "../../market/state/reply.ts";
import type { RowChanges } from "../../market/state/state.ts";
import { type OrderChanges, type OrderRow, orderRow } from "../../market/tables/rows.ts";
import { matchesFilter, needsNoOrderContent } from "../store/order-matches.ts";
import {
  applyBufferedChangesToOrder,
  type FindBufferedChanges,
  OrdersPageBuilder,
} from "../store/orders-page.ts";
import type { OrderFilter, OrdersPage } from "../store/port.ts";
import { EntryGroup, fullGroupWeight, type SealedGroup } from "./tables/entry-group.ts";

/**
 * The write buffer's limits, in units of `EntryGroup.weight` (roughly, rows). An order with one line weighs about two.
 */
const weightLimits = {
  /**
   * The maximum weight (roughly, number of rows) of the whole buffer. At this limit, the replica must wait before it
   * applies more entries.
   */
  tail: 100_000,
  /** From this weight on, background work waits. It exceeds a full group, so a transaction is running and will end the wait. */
  nearlyFull: 1.5 * fullGroupWeight,
  /**
   * The largest weight (roughly, number of rows) at which the buffer is cheap to search with a filter. Such a search
   * decodes every order, and takes a millisecond or two at this size.
   */
  filtered: 4_000,
} as const;

/** How many bytes of buffered orders are searched for one page of results. That takes a few milliseconds. */
const searchedBytesPerPage = 256 * 1024;

const noBufferedChanges: OrderChanges = { cancellation: undefined };

export class WriteBuffer {
  readonly #groups: EntryGroup[] = [new EntryGroup()];
  #weight = 0;

  get hasCapacity(): boolean {
    return this.#weight < weightLimits.tail;
  }

  get isNearlyFull(): boolean {
    return this.#weight >= weightLimits.nearlyFull;
  }

  /**
   * Whether the buffer is small enough that a filtered search of its orders does not noticeably block the event loop.
   */
  get isSmallEnoughToSearch(): boolean {
    return this.#weight <= weightLimits.filtered;
  }

  get hasOrderEvents(): boolean {
    return this.#groups.some(({ events }) => events.size > 0);
  }

  get hasPaymentChanges(): boolean {
    return this.#groups.some(({ events }) =>
      [...events.values()].some((all) =>
        all.some((event) => event.kind === "payment-changed" || "book" in event),
      ),
    );
  }

  get empty(): boolean {
    return this.#oldestGroup().state === undefined;
  }

  /** Whether the oldest group of log entries is large enough to be written as one full database transaction. */
  get isGroupFull(): boolean {
    return this.#groups.length > 1 || this.#oldestGroup().weight >= fullGroupWeight;
  }

  #oldestGroup(): EntryGroup {
    return present(this.#groups[0], "the oldest group");
  }

  add(index: LogIndex, term: Term, rows: RowChanges): void {
    let group = present(this.#groups.at(-1), "the group that collects entries");
    if (group.weight >= fullGroupWeight) {
      group = new EntryGroup();
      this.#groups.push(group);
    }
    const before = group.weight;
    group.add(index, term, rows);
    this.#weight += group.weight - before;
  }

  /**
   * Closes the oldest group of log entries to further entries, and returns it for the writer thread to write. The group
   * still answers reads until `removeWritten` is called.
   */
  sealOldest(): SealedGroup {
    const group = this.#oldestGroup();
    if (this.#groups.length === 1) this.#groups.push(new EntryGroup());
    return group.seal();
  }

  /**
   * Removes the oldest group of log entries from the buffer. Call this once the group is durable. Returns the index of
   * its last entry.
   */
  removeWritten(): LogIndex {
    const group = present(this.#groups.shift(), "the group that was written");
    this.#weight -= group.weight;
    return present(group.state, "the state that was written").index;
  }

  order(number: OrderNumber): OrderRow | undefined {
    for (const group of this.#groups) {
      const order = group.order(number);
      if (order !== undefined) return order;
    }
    return undefined;
  }

  /**
   * Returns a function that looks up an order's buffered cancellation, returns, events and erasure. That function keeps
   * working after those changes have been written and have left the buffer.
   */
  changesFinder(): FindBufferedChanges {
    const groups = this.#groups.filter(
      ({ cancellations, returns, events, erasedOrders: erased }) =>
        cancellations.size + returns.size + events.size + erased.size > 0,
    );
    const erasedChanges = new Set(this.#groups.flatMap((group) => group.erasedChanges));
    return (number) => {
      const found = groups.filter(
        ({ cancellations, returns, events, erasedOrders: erased }) =>
          cancellations.has(number) || returns.has(number) || events.has(number) || erased.has(number),
      );
      if (found.length + erasedChanges.size === 0) return undefined;
      const returned = found.flatMap(({ returns }) => returns.get(number) ?? []);
      const events = found.flatMap((group) => group.events.get(number) ?? []);
      return {
        cancellation: found.find(({ cancellations }) => cancellations.has(number))?.cancellations.get(number),
        ...(returned.length > 0 && { returns: returned }),
        ...(events.length > 0 && { events }),
        isErased: found.some(({ erasedOrders: erased }) => erased.has(number)),
        erasedChanges,
      };
    };
  }

  /**
   * Searches the buffered orders for one page of results. `remaining` is the filter with which to continue in the
   * database, or `undefined` if that is not needed for this page. Only a bounded part of the buffer is searched, so
   * that the event loop is not blocked; a large buffer takes several pages.
   */
  orders(filter: OrderFilter): { page: OrdersPage; remaining: OrderFilter | undefined } {
    const { after = -1, before = Number.MAX_SAFE_INTEGER } = filter;
    const isAnything = needsNoOrderContent(filter);
    const page = new OrdersPageBuilder(filter);
    const changesOf = this.changesFinder();
    let bytes = 0;
    let below = before;
    for (const group of this.#groups.toReversed()) {
      const [firstOrder] = group.orderNumbers;
      if (firstOrder === undefined || firstOrder >= below) continue;
      for (let place = group.countOrdersBelow(below) - 1; place >= 0; place--) {
        const number = group.orderNumbers[place] as OrderNumber;
        if (number <= after) return { page: page.complete(), remaining: undefined };
        if (page.isFull || bytes > searchedBytesPerPage)
          return { page: page.partial(number + 1), remaining: undefined };
        const encoded = group.encodedOrder(place);
        bytes += encoded.length;
        const changes = changesOf(number);
        if (isAnything && changes === undefined) {
          page.addEncoded(number, encoded, noBufferedChanges);
          continue;
        }
        const written = { order: orderRow.read(new ByteReader(encoded)), cancellation: undefined };
        const state = applyBufferedChangesToOrder(written, changes);
        if (matchesFilter(state.order, filter)) page.add(state.order, state);
      }
      below = firstOrder;
    }
    if (page.isFull) return { page: page.partial(below), remaining: undefined };
    const remaining = {
      ...filter,
      before: below as OrderNumber,
      limit: filter.limit - page.count,
      ...(filter.status === "cancelled" && { alsoCancelled: this.#cancelledOrderNumbers() }),
    };
    return { page: page.complete(), remaining };
  }

  #cancelledOrderNumbers(): ReadonlySet<OrderNumber> {
    return new Set(this.#groups.flatMap(({ cancellations }) => [...cancellations.keys()]));
  }

  /** The newest buffered reply for this idempotency key, if there is one. */
  answer(key: Hash128): StoredReply | undefined {
    for (const group of this.#groups.toReversed()) {
      const answer = group.answer(key);
      if (answer !== undefined) return answer;
    }
    return undefined;
  }
}
