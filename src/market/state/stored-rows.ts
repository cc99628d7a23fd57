/**
 * The rows that must be loaded from the store for `apply`: orders, journal rows, and the replies stored under
 * idempotency keys. The market does not keep them in memory, because their number grows with its history.
 */

import type { Hash128 } from "../../lib/hash128.ts";
import type { OrderNumber, Position } from "../../lib/units.ts";
import type { JournalRow } from "../changes/change.ts";
import type { PersonalFieldLookup } from "../changes/erased-rows.ts";
import {
  eraseFromJournalRow,
  erasuresIn,
  withErasedEvents,
  withoutCustomer,
} from "../changes/erased-rows.ts";
import { orderEventsIn } from "../changes/event-changes.ts";
import { returnsIn, withLaterChanges } from "../changes/order-changes.ts";
import type { OrderState } from "../tables/rows.ts";
import { RepliesByKey } from "./replies-by-key.ts";
import type { StoredReply } from "./reply.ts";
import type { RowChanges } from "./state.ts";

/** The stored rows that an entry refers to, as they were before the entry. */
export interface StoredRows {
  /** Returns the newest reply stored under an idempotency key. */
  answer(key: Hash128): StoredReply | undefined;
  /** Returns an order that the log entry refers to, with its returns, shipments and cancellation. */
  order(number: OrderNumber): OrderState | undefined;
  /**
   * Returns a row of the journal (the stored change feed) that the log entry needs, for example to erase a customer
   * from it.
   */
  journalRow(position: Position): JournalRow | undefined;
}

/** The stored rows that a command reads. */
export interface RowsToLoad {
  readonly orders?: readonly OrderNumber[];
  readonly journal?: readonly Position[];
}

/**
 * Collects the orders and journal rows that some commands will read, so that they can be loaded before the commands are
 * applied.
 */
export class NeededRows {
  readonly orders = new Set<OrderNumber>();
  readonly journal = new Set<Position>();

  add({ orders, journal }: RowsToLoad): void {
    if (orders !== undefined) for (const number of orders) this.orders.add(number);
    if (journal !== undefined) for (const position of journal) this.journal.add(position);
  }
}

/** The stored rows of a market without earlier entries. */
export const noStoredRows: StoredRows = {
  answer: () => undefined,
  order: () => undefined,
  journalRow: () => undefined,
};

/** An in-memory copy of stored rows, for applying several entries without asking the store in between. */
export class StoredRowCache implements StoredRows {
  readonly #schema: PersonalFieldLookup;
  readonly #neededOrderNumbers: ReadonlySet<OrderNumber> | undefined;
  readonly #neededPositions: ReadonlySet<Position> | undefined;
  readonly #repliesByKey = new RepliesByKey();
  readonly #orders = new Map<OrderNumber, OrderState>();
  readonly #journal = new Map<Position, JournalRow>();

  /** If `needed` is given, the cache keeps only the orders and journal rows that it lists. Otherwise it keeps all. */
  constructor(schema: PersonalFieldLookup, needed?: NeededRows) {
    this.#schema = schema;
    this.#neededOrderNumbers = needed?.orders;
    this.#neededPositions = needed?.journal;
  }

  answer(key: Hash128): StoredReply | undefined {
    return this.#repliesByKey.get(key);
  }

  order(number: OrderNumber): OrderState | undefined {
    return this.#orders.get(number);
  }

  journalRow(position: Position): JournalRow | undefined {
    return this.#journal.get(position);
  }

  rememberJournalRow(row: JournalRow): void {
    this.#journal.set(row.position, row);
  }

  rememberAnswer(answer: StoredReply): void {
    this.#repliesByKey.add(answer);
  }

  rememberOrder(state: OrderState): void {
    this.#orders.set(state.order.number, state);
  }

  /** Updates the cache with the changes of the entry that was just applied. */
  remember({
    answers,
    orders,
    cancellations,
    journal,
  }: Pick<RowChanges, "answers" | "orders" | "cancellations" | "journal">): void {
    for (const answer of answers) this.rememberAnswer(answer);
    this.#applyErasures(journal);
    if (this.#neededPositions?.size !== 0)
      for (const row of journal)
        if (this.#neededPositions?.has(row.position) !== false) this.rememberJournalRow(row);
    if (this.#neededOrderNumbers?.size === 0) return;
    for (const order of orders) {
      if (this.#neededOrderNumbers?.has(order.number) !== false)
        this.rememberOrder({ order, cancellation: undefined });
    }
    for (const cancellation of cancellations) {
      const known = this.#orders.get(cancellation.order);
      if (known !== undefined) this.rememberOrder({ ...known, cancellation });
    }
    for (const row of [...returnsIn(journal), ...orderEventsIn(journal)]) {
      const known = this.#orders.get(row.order);
      if (known !== undefined)
        this.rememberOrder(withLaterChanges(known, "kind" in row ? { events: [row] } : { returns: [row] }));
    }
  }

  #applyErasures(journal: readonly JournalRow[]): void {
    for (const { orders, rows, changes } of erasuresIn(journal)) {
      for (const number of orders) {
        const known = this.#orders.get(number);
        if (known !== undefined) this.rememberOrder({ ...known, order: withoutCustomer(known.order) });
      }
      const erased = new Set(changes);
      for (const known of this.#orders.values()) this.rememberOrder(withErasedEvents(known, erased));
      for (const position of changes) {
        const known = this.#journal.get(position);
        if (known !== undefined) this.rememberJournalRow(eraseFromJournalRow(this.#schema, known, rows));
      }
    }
  }
}
