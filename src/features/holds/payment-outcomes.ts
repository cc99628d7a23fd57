/**
 * Tracks the outcome of each payment for a hold. Outcomes are stored in the hold's `marks` field, and so stay in the
 * history of changes for ever. A payment is identified by a hash of its reference, because the reference itself is
 * deleted when the customer is erased.
 */
import { formatHash, hash128 } from "../../lib/hash128.ts";
import { isFromBuyerOrStranger } from "../../market/changes/stranger.ts";
import type { Transaction } from "../../market/state/transaction.ts";
import type { HoldRow } from "./tables.ts";

/**
 * Maximum number of refused payments that a hold records, and also of payments in doubt. Further payments get
 * `too-many-payments`, which is not recorded.
 */
export const refusedPaymentsMax = 16;

const encoder = new TextEncoder();

/**
 * Returns a 48-bit digest of a payment's reference, salted with the hold's id. It is truncated because a short
 * reference could be recovered from a full hash.
 */
export function paymentDigest({ hold }: HoldRow, reference: string): number {
  const [low, high] = hash128(encoder.encode(formatHash(hold) + reference));
  return (high >>> 16) * 2 ** 32 + (low >>> 0);
}

/**
 * Whether a confirmation without `ifExpired` names a payment. Only the shop names payments, and the hold's own reference
 * may be a basket's id.
 */
export const namesPayment = (
  transaction: Transaction,
  hold: HoldRow,
  reference: string | undefined,
): reference is string =>
  reference !== undefined && reference !== hold.reference && !isFromBuyerOrStranger(transaction);

/** Whether a hold's outcome is final: it has become an order, or a refund is due. */
export const hasFinalOutcome = (hold: HoldRow | undefined): boolean =>
  (hold?.end?.order ?? hold?.marks?.refundCause) !== undefined;

/**
 * Returns why the payment with this reference was refused, or undefined if it was not. `reference` defaults to the
 * hold's own reference.
 */
export function paymentRefusalCause(hold: HoldRow, reference = hold.reference): string | undefined {
  if (hold.marks?.refused === undefined || reference === undefined) return undefined;
  const digest = paymentDigest(hold, reference);
  return hold.marks.refused.find(({ payment }) => payment === digest)?.cause;
}
