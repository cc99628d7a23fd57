import { choice } from "../../../lib/codec.ts";
import { bookChanged, paymentChanged, paymentImplied } from "../../../market/changes/event-changes.ts";
import { type Book, type BookEntry, isProviderRefund } from "../../../market/money/book/book.ts";
import { isOutside, isPayment } from "../../../market/money/book/movements.ts";
import { refusal } from "../../../market/state/reply.ts";
import type { OrderState } from "../../../market/tables/rows.ts";
import { checkEventLimit } from "../amendments.ts";
import { movementRefused, refuse } from "../hand-back.ts";
import { ifRevisionField } from "../if-revision.ts";
import { purchaseCommandDefaults, purchaseFields } from "../purchase-command.ts";
import { type Draft, isTooLarge, recordDraft, takeBack } from "./draft.ts";

/** Only older commands give `has-movements`. */
const paymentNotApplicable = refusal("payment-not-applicable", 73, {
  obstacle: choice(["sell-order", "no-reference", "negative-difference", "exceeds-charge", "has-movements"]),
});

export const bookRefusals = [...purchaseCommandDefaults.refusals, paymentNotApplicable] as const;
export const staffRefusals = [...bookRefusals, movementRefused, refusal("order-erased", 74, {})] as const;

export const staffDefaults = {
  ...purchaseCommandDefaults,
  refusals: staffRefusals,
  changes: [bookChanged, paymentChanged, paymentImplied],
} as const;
export const staffFields = { ...purchaseFields, ...ifRevisionField };

export const sellOrder = { reason: "payment-not-applicable", obstacle: "sell-order" } as const;

export function recordByStaff(draft: Draft) {
  if (draft.state.order.side === "sell") return sellOrder;
  return (
    checkEventLimit(draft.state, draft.statement ? "payment-changed" : "book-changed") ?? recordDraft(draft)
  );
}

export const recordMovements = (draft: Draft) =>
  isTooLarge(draft) ? refuse("exceeds-debt") : recordByStaff(draft);

export const ownPaymentOf = ({ standing }: Book, { order }: OrderState): readonly BookEntry[] =>
  standing.filter((row) => row.isOwn && row.order === order.number);

/**
 * Takes entries back. The refunds of a payment go with it, unless the purchase still has that payment or `keptDigest`
 * names it again. They may have reached the buyer or a stranger, so a person must look.
 */
export function takeBackAll(draft: Draft, book: Book, rows: readonly BookEntry[], keptDigest?: number) {
  if (book.claim !== undefined && rows.some(isPayment)) return refuse("open-claim");
  for (const row of rows) {
    takeBack(draft, row);
    // Otherwise a program would pay again what staff have paid, and are only about to enter anew.
    if (isOutside(row) && row.amountMinor < 0 && row.under !== undefined) draft.book.stop = row.under;
    if (isProviderRefund(row) && row.of !== undefined) draft.book.stop = "unchecked";
    if (
      !isPayment(row) ||
      book.standing.some((other) => other !== row && isPayment(other) && other.digest === row.digest)
    )
      continue;
    const isKept = row.digest === keptDigest;
    for (const other of book.standing)
      if (other.of === row.digest && !(isKept && isProviderRefund(other))) takeBack(draft, other);
    if (!isKept && book.standing.some(isProviderRefund)) draft.book.stop = "unchecked";
  }
  return undefined;
}
