/**
 * What each payment for a hold has become. The hold's marks keep it, so the journal has it for ever. They name a payment by
 * a digest of its reference, which outlasts the erasure of the customer.
 */
import { formatHash, hash128 } from "../../lib/hash128.ts";
import type { HoldRow } from "./tables.ts";

/** Beyond this, a hold refuses no further payment for good. */
export const refusedPaymentsMax = 16;

const encoder = new TextEncoder();

/** 48 bits, salted with the hold's id. The whole hash of a short reference could be inverted. */
export function paymentDigest({ hold }: HoldRow, reference: string): number {
  const [low, high] = hash128(encoder.encode(formatHash(hold) + reference));
  return (high >>> 16) * 2 ** 32 + (low >>> 0);
}

/** Whether the hold has become an order, or never will. */
export const hasOutcome = (hold: HoldRow | undefined): boolean =>
  (hold?.end?.order ?? hold?.marks?.refundCause) !== undefined;

/** Why this payment was refused, if it was. A request without a reference gives the order that of the hold. */
export function refusalCause(hold: HoldRow, reference = hold.reference): string | undefined {
  if (hold.marks?.refused === undefined || reference === undefined) return undefined;
  const digest = paymentDigest(hold, reference);
  return hold.marks.refused.find(({ payment }) => payment === digest)?.cause;
}
