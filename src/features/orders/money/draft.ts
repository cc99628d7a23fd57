/** Collects what one command adds to a book, shows the book that would result, and records it on one order. */
import { paymentImplied } from "../../../market/changes/event-changes.ts";
import { sum } from "../../../market/money/allocation/line-shares.ts";
import { type Book, type BookEntry, bookOf, type Purchase } from "../../../market/money/book/book.ts";
import { shownPayment } from "../../../market/money/book/movements.ts";
import {
  currentDigest,
  currentReference,
  isErased,
  paymentWay,
  referenceDigest,
} from "../../../market/money/order-payment.ts";
import { parentOf } from "../../../market/money/purchase.ts";
import { recordChange, recordEvent, type Transaction } from "../../../market/state/transaction.ts";
import type { BookChange, MovementRow } from "../../../market/tables/book-change.ts";
import type { PaymentWay, RecordedEvent } from "../../../market/tables/order-events.ts";
import type { Mutable, OrderState } from "../../../market/tables/rows.ts";
import { isSameCustomer } from "../../../market/values/customer-key.ts";
import { erasureFieldsFor } from "../amendments.ts";

/** What an order's `paid`, `reference` and `paidMinor` become. */
export interface Statement {
  readonly paid: PaymentWay | undefined;
  readonly reference?: string | undefined;
  readonly digest?: number | undefined;
  readonly amountMinor?: number | undefined;
}

export interface Draft {
  readonly transaction: Transaction;
  readonly purchase: Purchase;
  /** The order that gets the event. */
  readonly state: OrderState;
  readonly kind: "book-changed" | "book-copied";
  readonly book: Mutable<BookChange>;
  readonly references: string[];
  statement?: Statement | undefined;
}

export const newDraft = (
  transaction: Transaction,
  purchase: Purchase,
  state: OrderState,
  kind: Draft["kind"] = "book-changed",
): Draft => ({ transaction, purchase, state, kind, book: {}, references: [] });

/** Keeps a provider's id with the draft, and returns its digest. */
export function keepReference({ references }: Draft, reference: string): number {
  references.push(reference);
  return referenceDigest(reference);
}

/** Returns the movement's id. */
export function addMovement(
  { book, transaction }: Draft,
  row: Omit<MovementRow, "id" | "state"> & Partial<MovementRow>,
): string {
  const { movements = [] } = book;
  const id = `m${transaction.market.position}.${movements.length}`;
  book.movements = [...movements, { id, state: "done", ...row }];
  return id;
}

export function takeBack(draft: Draft, { id, amountMinor, method, isOwn }: BookEntry): void {
  addMovement(draft, {
    amountMinor: -amountMinor || 0,
    takesBack: id,
    ...(method && { method }),
    ...(isOwn && { isOwn }),
  });
}

export function changeState({ book }: Draft, change: NonNullable<BookChange["states"]>[number]): void {
  book.states = [...(book.states ?? []), change];
}

/** An exchange's order without a payment of its own has its parent's reference, unless that is another customer's. */
export function inheritedId(
  { order: { customer } }: OrderState,
  parent: OrderState | undefined,
): Omit<Statement, "paid"> {
  if (parent === undefined) return {};
  const isSame =
    customer === undefined
      ? parent.order.customer === undefined
      : isSameCustomer(parent.order.customer, customer);
  return isSame ? { reference: currentReference(parent), digest: currentDigest(parent) } : {};
}

export const statementEvent = (
  transaction: Transaction,
  state: OrderState,
  { paid, reference, digest, amountMinor }: Statement,
  customer: string | undefined,
): RecordedEvent<"payment-changed"> => ({
  kind: "payment-changed",
  order: state.order.number,
  texts: {
    ...erasureFieldsFor(transaction, customer),
    ...(reference !== undefined && !isErased(state) && { reference }),
  },
  ...(paid && { paid }),
  ...(digest !== undefined && { digest }),
  ...(amountMinor !== undefined && { amountMinor }),
});

/** Passes the reference of the `corrected` order on to the orders that inherited the old one. `more` goes into each event. */
export function correctHeirs(
  transaction: Transaction,
  states: readonly OrderState[],
  corrected: OrderState,
  more: { readonly book?: BookChange },
): void {
  for (const state of states) {
    if (state.order.details?.exchange?.of !== corrected.order.number) continue;
    const [paid, id] = [paymentWay(state, corrected), inheritedId(state, corrected)];
    if (paid === "provider" || id.digest === currentDigest(state)) continue;
    // An erasure removes all texts at a position, so these events may name only one customer. An heir that gets the
    // reference has the same customer.
    const customer = id.reference === undefined ? undefined : state.order.customer;
    const event = { ...statementEvent(transaction, state, { paid, ...id }, customer), ...more };
    correctHeirs(transaction, states, recordEvent(transaction, state, event), more);
  }
}

function eventOf({ transaction, purchase, state, kind, book, references, statement }: Draft): RecordedEvent {
  const { number: order, customer } = state.order;
  if (statement !== undefined) {
    const id = statement.paid !== "provider" && inheritedId(state, parentOf(purchase.states, state));
    return { ...statementEvent(transaction, state, { ...statement, ...id }, customer), book };
  }
  const kept = references.length > 0 && !isErased(state) && { references };
  return { kind, order, texts: { ...erasureFieldsFor(transaction, customer), ...kept }, book };
}

export function bookAfter(draft: Draft): Book {
  const { transaction, purchase, state } = draft;
  const event = { ...eventOf(draft), position: transaction.market.position, at: transaction.at };
  const changed = { ...state, events: [...(state.events ?? []), event] };
  return bookOf({
    ...purchase,
    states: purchase.states.with(
      purchase.states.findIndex(({ order }) => order.number === state.order.number),
      changed,
    ),
  });
}

/** Whether a sum of the book could exceed the safe integers. A write-off only repeats such a sum. */
export function isTooLarge(draft: Draft): boolean {
  const { movements, chargeMinor } = bookAfter(draft);
  const sizes = movements.map(({ method, amountMinor }) =>
    method === "written-off" ? 0 : Math.abs(amountMinor),
  );
  return !Number.isSafeInteger(2 * (chargeMinor + sum(sizes)));
}

export function recordDraft(draft: Draft): undefined {
  const { transaction, purchase, state, statement } = draft;
  const changed = recordEvent(transaction, state, eventOf(draft));
  if (statement !== undefined) return void correctHeirs(transaction, purchase.states, changed, { book: {} });
  recordImpliedPayment(transaction, state, changed);
}

/** Readers of the feed wait for `payment-changed`, for example to ship. */
export function recordImpliedPayment(transaction: Transaction, before: OrderState, after: OrderState): void {
  const [old, { paid, amountMinor }] = [shownPayment(before), shownPayment(after)];
  if (paid === old.paid && amountMinor === old.amountMinor) return;
  recordChange(transaction, paymentImplied, {
    order: after.order.number,
    ...(paid && { paid }),
    ...(amountMinor !== undefined && { amountMinor }),
  });
}
