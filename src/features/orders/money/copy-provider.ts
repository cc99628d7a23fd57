/** Adds to a book what the payment provider has and the book lacks, and stops the purchase where the two differ. */
import { type CodecValue, choice, list, optional, record, varint } from "../../../lib/codec.ts";
import { sum } from "../../../market/money/allocation/line-shares.ts";
import {
  type Book,
  type BookEntry,
  isProviderRefund,
  paymentDigestsOf,
} from "../../../market/money/book/book.ts";
import { isAtProvider, isPayment, total } from "../../../market/money/book/movements.ts";
import { chargedAmount, referenceDigest } from "../../../market/money/order-payment.ts";
import { purchaseOrdersMax } from "../../../market/money/purchase.ts";
import { movementStates, type Stop, stops } from "../../../market/tables/book-change.ts";
import { personalText } from "../../../market/values/field-codecs.ts";
import { addMovement, bookAfter, changeState, type Draft, keepReference, takeBack } from "./draft.ts";

export const refundsPerPaymentMax = 500;

const providerRefund = record("a provider's refund", {
  id: personalText("a reference"),
  amountMinor: varint(),
  state: choice(movementStates),
  key: optional(1, personalText("a key")),
});

const providerPayment = record("a provider's payment", {
  id: personalText("a reference"),
  receivedMinor: varint(),
  refunds: list(providerRefund, 0, refundsPerPaymentMax, "a number of refunds"),
});
export const providerPayments = list(providerPayment, 0, purchaseOrdersMax, "a number of payments");
export type ProviderPayment = CodecValue<typeof providerPayment>;

/** The longest text that the market stores, in code points. */
const keyLengthMax = 128;

/** A claim's idempotency key. It follows from the provider's own state, so it collides with that of a claim that a restore has lost. */
export const claimKey = (firstPayment: string | undefined, keyCount: number | undefined): string =>
  [...`payout-${firstPayment}-${keyCount}`].slice(-keyLengthMax).join("");

function stopWith({ book }: Draft, stop: Stop): void {
  book.stop = stops.find((each) => each === stop || each === book.stop) ?? stop;
}

function copyRefund(draft: Draft, book: Book, of: number, refund: ProviderPayment["refunds"][number]): void {
  const [{ id, amountMinor, state, key }, { claim }] = [refund, book];
  const digest = referenceDigest(id);
  const known = book.movements.find(
    (row) => row.digest === digest && row.of === of && row.takenBackBy === undefined,
  );
  if (amountMinor === 0 || known?.state === state) return;
  if (state === "failed") stopWith(draft, "failed");
  if (known !== undefined) return changeState(draft, { id: known.id, state });
  // The event's texts are erased with the first order's customer, so it keeps no id that belongs to another's payment.
  const payer = draft.purchase.states.find(({ order }) =>
    book.standing.some((row) => row.digest === of && row.order === order.number),
  );
  if ((payer ?? draft.state).order.customer === draft.state.order.customer) keepReference(draft, id);
  const isClaimOpen = claim !== undefined && !draft.book.states?.some((each) => each.id === claim.id);
  if (isClaimOpen && key === claimKey(book.references.get(paymentDigestsOf(book)[0]), claim.keyCount)) {
    if (claim.of === of && claim.amountMinor === -amountMinor)
      return changeState(draft, { id: claim.id, state, digest });
    // A claim that a restore has lost spent this key, so the provider refuses every attempt of ours.
    changeState(draft, { id: claim.id, state: "failed" });
  }
  addMovement(draft, { amountMinor: -amountMinor, method: "provider", state, digest, of });
}

function copyPayment(draft: Draft, book: Book, { id, receivedMinor, refunds }: ProviderPayment): void {
  const digest = referenceDigest(id);
  const recorded = book.standing.filter((row) => row.digest === digest && !isProviderRefund(row));
  const amountMinor = receivedMinor - total(recorded);
  if (recorded.length === 0) {
    // Staff have said that a payment which they took back is not this purchase's.
    if (amountMinor === 0 || book.movements.some((row) => isPayment(row) && row.digest === digest)) return;
    addMovement(draft, { amountMinor, method: "provider", digest: keepReference(draft, id) });
  } else if (amountMinor !== 0) {
    addMovement(draft, { amountMinor, method: "provider", digest, of: digest });
    stopWith(draft, "differs");
  }
  for (const refund of refunds) copyRefund(draft, book, digest, refund);
}

/** A person or an older release has entered it, and the provider has not been asked. */
const isUnconfirmed = (row: BookEntry): boolean =>
  isAtProvider(row) && row.of === undefined && !isPayment(row);

/** `payments` must have every payment of the book. */
export function copyProvider(draft: Draft, book: Book, payments: readonly ProviderPayment[]): void {
  for (const payment of payments) copyPayment(draft, book, payment);
  const [added, unconfirmed] = [draft.book.movements ?? [], book.standing.filter(isUnconfirmed)];
  for (const row of unconfirmed) takeBack(draft, row);
  for (const sign of [1, -1]) {
    const amountOf = (rows: typeof added): number =>
      sum(rows.map((row) => Math.max(0, sign * row.amountMinor)));
    if (amountOf(added) < amountOf(unconfirmed)) stopWith(draft, "differs");
  }
  const after = bookAfter(draft);
  const isWrittenOff = book.standing.some(({ method }) => method === "written-off");
  if (isWrittenOff && after.debtMinor !== book.debtMinor) stopWith(draft, "differs");
  const chargedMinor = sum(draft.purchase.states.map((state) => Math.max(0, chargedAmount(state))));
  if (added.some(isPayment) && total(after.standing.filter((row) => row.amountMinor > 0)) > chargedMinor)
    stopWith(draft, "overpaid");
}
