/** Checks a confirmation against its hold, and builds the resulting order. */

import type { RecordOf, ValueOf } from "../../lib/codec.ts";
import { grandTotal } from "../../market/money/order-amounts.ts";
import type { Market } from "../../market/state/market.ts";
import type { Transaction } from "../../market/state/transaction.ts";
import type { OrderLine } from "../../market/tables/order-line.ts";
import { inheritMetadata } from "../../market/values/metadata.ts";
import {
  addOrder,
  adjustmentsRefusal,
  type InvalidAdjustments,
  type PlacedDecision,
} from "../orders/place-order.ts";
import type { holdChanged } from "./replies.ts";
import { type confirmationBody, type expectedHoldFields, holdRules } from "./requests.ts";
import { type HoldRow, holdVersion } from "./tables.ts";

export type Confirmation = RecordOf<typeof confirmationBody>;
type HoldChangedRefusal = ValueOf<typeof holdChanged>;
export type ConfirmationMismatch = HoldChangedRefusal | InvalidAdjustments;

export const holdChangedRefusal = (hold: HoldRow): HoldChangedRefusal => ({
  reason: "hold-changed",
  version: holdVersion(hold),
  totalMinor: hold.totalMinor,
});

/**
 * Refuses if the hold's version or total is not what the client expects. A client that sends no version expects version
 * 1, so it cannot pay for lines that changed without its knowledge.
 */
export function checkHoldVersion(
  hold: HoldRow,
  { version = 1, totalMinor = hold.totalMinor }: RecordOf<typeof expectedHoldFields>,
): HoldChangedRefusal | undefined {
  if (version === holdVersion(hold) && totalMinor === hold.totalMinor) return undefined;
  return holdChangedRefusal(hold);
}

export function checkConfirmation(
  market: Market,
  hold: HoldRow,
  request: Confirmation,
): ConfirmationMismatch | undefined {
  const refusal = checkHoldVersion(hold, request) ?? adjustmentsRefusal(hold.lines, request);
  if (refusal !== undefined || request.grandTotalMinor === undefined) return refusal;
  const grandTotalMinor = grandTotal({ ...hold, details: request });
  const expectedMinor = request.grandTotalMinor;
  if (grandTotalMinor === expectedMinor) return undefined;
  return holdRules.of(market).blamesAdjustments
    ? { reason: "invalid-adjustments", why: "grand-total", grandTotalMinor, expectedMinor }
    : { ...holdChangedRefusal(hold), grandTotalMinor };
}

/** Creates the order for a confirmed hold. The caller has already moved the stock, as `lines` describes. */
export function addOrderFromHold(
  transaction: Transaction,
  hold: HoldRow,
  { reference: named, adjustments, metadata }: Confirmation,
  lines: readonly OrderLine[],
): PlacedDecision {
  const { keepsHoldReference, distrustsBuyersReference } = holdRules.of(transaction.market);
  // An order's reference is the payment that gets its refunds, so a buyer could name another person's.
  const isBuyers = distrustsBuyersReference && (hold.marks?.hasBuyersReference ?? hold.marks?.entry?.isBuyer);
  const reference = named ?? (isBuyers ? undefined : hold.reference);
  const isReplaced = reference !== hold.reference && keepsHoldReference;
  const request = {
    shape: hold.shape,
    customer: hold.customer,
    reference,
    adjustments,
    metadata: inheritMetadata(hold.marks?.metadata, metadata),
    holdReference: isReplaced ? hold.reference : undefined,
  };
  return addOrder(transaction, "buy", request, lines, hold.totalMinor);
}
