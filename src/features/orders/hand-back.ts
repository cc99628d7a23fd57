/** Guards the short forms that pay money out: a refund, return, cancellation, correction or exchange that is paid elsewhere. */
import { choice, varint } from "../../lib/codec.ts";
import { balanceOf } from "../../market/money/book/balance.ts";
import { bookOf, isProviderRefund } from "../../market/money/book/book.ts";
import { total } from "../../market/money/book/movements.ts";
import { refusal } from "../../market/state/reply.ts";
import type { Transaction } from "../../market/state/transaction.ts";
import { loadPurchase, type PurchaseRequest, purchaseChanged } from "./purchase-command.ts";

/** Only older commands give `exceeds-movements` and `unknown-balance`. */
const movementObstacles = [
  ...([
    "exceeds-debt",
    "provider-refunds",
    "exceeds-movements",
    "unknown-balance",
    "exceeds-received",
  ] as const),
  ...(["stopped", "assumed", "further-payment", "payment-recorded", "open-claim", "not-found"] as const),
  "belongs-to-refund",
] as const;

/** `availableMinor` is the largest amount that the request could have had. */
export const movementRefused = refusal("movement-refused", 77, {
  obstacle: choice(movementObstacles),
  availableMinor: varint(),
});

export const refuse = (obstacle: (typeof movementObstacles)[number], availableMinor = 0) =>
  ({
    reason: "movement-refused",
    obstacle,
    availableMinor: Math.min(Math.max(0, availableMinor), Number.MAX_SAFE_INTEGER),
  }) as const;

export const handBackRefusals = [movementRefused, purchaseChanged] as const;

/**
 * `outMinor` is to leave the till or the bank. Of that, `replacedMinor` was until now the provider's to pay. A command
 * without `context` comes from a restore, or was sent under older rules, and its money has moved already.
 */
export function checkHandBack(
  transaction: Transaction,
  request: PurchaseRequest,
  outMinor: number,
  replacedMinor = 0,
) {
  if (request.context === undefined || outMinor <= 0) return undefined;
  const purchase = loadPurchase(transaction, request);
  if (purchase.reason !== undefined) return purchase;
  const book = bookOf(purchase);
  const receivedMinor = total(book.standing.filter(({ method }) => method !== "written-off"));
  if (outMinor > receivedMinor) return refuse("exceeds-received", receivedMinor);
  if (replacedMinor <= 0) return undefined;
  if (balanceOf(book).unverified && book.stop !== "no-payment") return refuse("stopped");
  const paidOut = book.standing.filter(
    ({ amountMinor, refundId }) => amountMinor < 0 && refundId === undefined,
  );
  if (replacedMinor <= -book.debtMinor || paidOut.length === 0) return undefined;
  return refuse(paidOut.some(isProviderRefund) ? "provider-refunds" : "exceeds-debt", -book.debtMinor);
}
