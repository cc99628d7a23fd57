/**
 * Settles the payment for a hold. However late or often the payment is reported, it has one outcome: it becomes an
 * order, or it must be refunded. The outcome is stored with the hold.
 *
 * The market keeps ended holds in memory only for a while. For an older hold, the front-end looks up the hold's latest
 * state in the journal (the stored history of changes), and names that journal row in the command.
 */
import { type RecordOf, varint } from "../../lib/codec.ts";
import type { OrderNumber, Position } from "../../lib/units.ts";
import { orderPlaced } from "../../market/changes/order-changes.ts";
import { refusedPaymentIndexed } from "../../market/changes/refused-payment.ts";
import { type AnyCommand, command, excludeFromRetryHash } from "../../market/core/command.ts";
import type { Feature } from "../../market/core/feature.ts";
import type { Policy } from "../../market/core/policy.ts";
import { changeHasKey } from "../../market/state/changes-page.ts";
import { type Market, tableIndexOf } from "../../market/state/market.ts";
import { type AnyRefusal, asTransient, refusal, reply } from "../../market/state/reply.ts";
import { loadJournalRow, type Transaction } from "../../market/state/transaction.ts";
import { moveLineAndAddVolume } from "../../market/stock/ledger.ts";
import { minRulesForAdjustments } from "../../market/tables/order-details.ts";
import type { OrderLine } from "../../market/tables/order-line.ts";
import { unknownLinesWork } from "../../market/values/work.ts";
import { salesSince } from "../../market/versions.ts";
import { countTowardsLimits } from "../customers/limit-counts.ts";
import { checkAndAllocateLines } from "../orders/place-order.ts";
import { invalidAdjustments, placedReply, shippedBeforeRestore } from "../orders/replies.ts";
import { addOrderFromHold, checkConfirmation, holdChangedRefusal } from "./confirmation.ts";
import { affectsHeldItems } from "./feature.ts";
import { doubtPayment, isPaymentOfHold, otherPaymentRefusals, paymentDoubted } from "./other-payments.ts";
import {
  hasFinalOutcome,
  paymentDigest,
  paymentRefusalCause,
  refusedPaymentsMax,
} from "./payment-outcomes.ts";
import {
  holdEndMovedToNow,
  keepRefund,
  latePaymentDeadline,
  paymentRefused,
  refundDue,
  refundKeptByRestore,
  refusedPaymentKeptByRestore,
  refusePayment,
  storeRefundDue,
} from "./refunds.ts";
import {
  defineHoldChange,
  describeHold,
  holdChanged,
  holdEnded,
  holdFromJournalChange,
  inactiveHoldRefusals,
  keyedByHold,
  refundRefusal,
} from "./replies.ts";
import { confirmationBody, holdOrderField, holdRules } from "./requests.ts";
import { convertHoldToOrder, estimateCostOfHeldComponents, expireHold, storeEndedHold } from "./rules.ts";
import {
  checkShippedBeforeRestore,
  recordShippedHold,
  recordShippedIdempotencyKey,
  shippedHoldsTable,
} from "./shipped-orders.ts";
import { type HoldEnd, type HoldRow, holdsTable } from "./tables.ts";
import { type TakenLine, takenLines } from "./taken-lines.ts";
import { checkVoidedHold } from "./voided-holds.ts";

const settleHoldCommandFields = {
  ...confirmationBody,
  /**
   * The log position up to which the front-end has searched the journal (the stored history of changes) for the hold,
   * or 0 if it has not searched.
   */
  searched: excludeFromRetryHash(varint<Position>()),
  /**
   * The front-end searches the journal (the stored history of changes) for a hold that is no longer in memory. This is
   * the position of the newest row that it found for the hold, or 0 if it found none.
   */
  recorded: excludeFromRetryHash(varint<Position>()),
  ...holdOrderField,
};
export type Settlement = RecordOf<typeof settleHoldCommandFields>;

/**
 * Decides whether a hold's units may be taken from stock again when its payment arrives after the hold has ended.
 * Returns a refusal if they may not.
 */
export type LatePaymentCheck = (
  market: Market,
  lines: readonly TakenLine[],
  hold: HoldRow,
) => AnyRefusal | undefined;
type CheckedSettlement = AnyCommand & Settlement & { readonly retakeCheck?: LatePaymentCheck };

/**
 * Returns a policy that adds `check` to `settle-hold`. If a payment arrives after its hold has ended, `check` runs just
 * before the units are taken from stock again. The command runs the check, not the policy, because on a refusal it must
 * record that a refund is due.
 */
export const checkBeforeLatePayment = (check: LatePaymentCheck): Policy<CheckedSettlement> => ({
  refusals: [],
  decide: (_, request, decide) =>
    decide({
      ...request,
      retakeCheck: (...taken) => request.retakeCheck?.(...taken) ?? check(...taken),
    }),
});

const holdRetaken = keyedByHold(defineHoldChange("hold-retaken", 120, 0));

const holdNotLoadedRefusal = { reason: "hold-unloaded" } as const;

/**
 * Loads an evicted hold from the journal (the stored history of changes), using the row that the front-end found.
 * Refuses with `hold-unloaded` if that row may be outdated: after the front-end's search, the hold may have changed and
 * been evicted from memory again.
 */
function holdFromJournal(
  transaction: Transaction,
  { hold: id, searched, recorded }: Settlement,
): HoldRow | typeof holdNotLoadedRefusal | undefined {
  const { market } = transaction;
  const { oldest } = tableIndexOf(market, holdsTable).ended.rows;
  // Every evicted hold ended at or before this position. If no ended hold is left in memory, the bound follows from two
  // facts: a hold is evicted `endedHoldTicks` ticks after it ends, and each tick advances the position.
  const forgottenThrough = oldest?.end?.position ?? market.position - holdRules.of(market).endedHoldTicks;
  if (searched === 0 || searched < forgottenThrough) return holdNotLoadedRefusal;
  const changes =
    recorded === 0 || recorded > transaction.positionBefore
      ? []
      : (loadJournalRow(transaction, recorded)?.entries ?? []);
  const found = changes.findLast((each) => changeHasKey(market.schema, each, id));
  const hold = found && holdFromJournalChange(found);
  // Only ended holds are evicted from memory. So if the journal row shows the hold as still active, the row is
  // outdated.
  return hold !== undefined && hold.end === undefined ? holdNotLoadedRefusal : hold;
}

const markSettled = (hold: HoldRow, reference: string | undefined): HoldRow =>
  reference === undefined ? hold : { ...hold, marks: { ...hold.marks, isSettled: true } };

/**
 * Returns a string that identifies which items, and how many of each, make up one unit of the order line. Stock
 * locations are ignored.
 */
const componentSignature = ({ from, uses = [] }: OrderLine): string =>
  [from?.length === 0, ...uses.map(({ id, units }) => `${id}×${units}`).sort()].join();

function reallocateLines(
  market: Market,
  hold: HoldRow,
  check: LatePaymentCheck | undefined,
): readonly OrderLine[] | AnyRefusal {
  const requested = hold.lines.map(({ id, quantity }) => ({ item: { kind: "id", id } as const, quantity }));
  const selected =
    check?.(market, takenLines(market, requested), hold) ??
    checkAndAllocateLines(market, "buy", { ...hold, lines: requested });
  if ("reason" in selected || !holdRules.of(market).retakesOnlyAsHeld) return selected;
  const held = hold.lines.map(componentSignature);
  return selected.every((line, i) => componentSignature(line) === held[i])
    ? (checkVoidedHold(market, hold, selected) ?? selected)
    : { reason: "contents-changed" };
}

/**
 * Handles a late payment: takes the ended hold's units again and places the order at the hold's prices, or else records
 * that a refund is due. The payment's reference is stored in the order or, for a refund, in the hold.
 */
function retakeEndedHold(
  transaction: Transaction,
  hold: HoldRow,
  ended: HoldEnd,
  request: CheckedSettlement,
) {
  const { reference, retakeCheck } = request;
  const { market, at } = transaction;
  const paid = reference === undefined ? hold : { ...hold, reference };
  const selected = reallocateLines(market, hold, retakeCheck);
  const end = holdEndMovedToNow(market, ended);
  if ("reason" in selected) {
    storeRefundDue(transaction, {
      ...paid,
      end,
      marks: { ...hold.marks, refundCause: selected.reason },
    });
    return { reason: "refund-due", cause: selected.reason } as const;
  }
  const lines = selected.map((line, i) => ({ ...line, priceMinor: hold.lines[i]?.priceMinor ?? 0 }));
  for (const line of lines) moveLineAndAddVolume(transaction, line, "free", "customers");
  countTowardsLimits(transaction, lines, hold.customer, 1, market.position);
  const placed = addOrderFromHold(transaction, hold, request, lines);
  storeEndedHold(transaction, holdRetaken, {
    ...markSettled(hold, reference),
    end: { ...end, how: "confirmed", at, order: placed.order.number },
  });
  return placed;
}

/**
 * Decides whether a payment for a hold results in an order or a refund. If that was decided earlier, returns the
 * earlier outcome. `payment` is the payment's digest, which is stored with a new outcome.
 */
function settleHold(transaction: Transaction, found: HoldRow, request: CheckedSettlement, payment?: number) {
  const { market } = transaction;
  const { reference } = request;
  const paid = (hold: HoldRow): HoldRow =>
    payment === undefined ? hold : { ...hold, marks: { ...hold.marks, payment } };
  if (found.end === undefined && found.expires > market.ticks)
    return convertHoldToOrder(transaction, markSettled(paid(found), reference), request);
  const hold = found.end === undefined ? expireHold(transaction, found) : found;
  const end = hold.end as HoldEnd;
  if (end.order !== undefined) return { kind: "ordered-before", number: end.order } as const;
  if (hold.marks?.refundCause !== undefined)
    return { reason: "refund-due", cause: hold.marks.refundCause } as const;
  if (market.ticks >= latePaymentDeadline(hold, end)) return { reason: "hold-not-found" } as const;
  return retakeEndedHold(transaction, paid(hold), end, request);
}

/**
 * Returns the answer for a payment that must be refunded. If another payment has already turned the hold into an order,
 * older rules answer with that order, unless it was lost in a restore from backup.
 */
function answerForRefusedPayment(market: Market, hold: HoldRow, cause: string) {
  const { end, marks } = hold;
  if (cause === "hold-changed") return holdChangedRefusal(hold);
  if (end?.order !== undefined && marks?.isSettled && !holdRules.of(market).refusesOtherPayments)
    return { kind: "ordered-before", number: end.order } as const;
  return { reason: "refund-due", cause } as const;
}

/**
 * Decides whether one payment for a hold becomes an order or must be refunded. If the same payment was decided before,
 * it gets the same outcome, even if the retry states another amount or hold version.
 */
function settlePayment(transaction: Transaction, hold: HoldRow, request: CheckedSettlement) {
  const { market } = transaction;
  const { reference, order } = request;
  const earlier = paymentRefusalCause(hold, reference);
  if (earlier !== undefined) return answerForRefusedPayment(market, hold, earlier);
  const changed = checkConfirmation(market, hold, request);
  if (reference === undefined || !holdRules.of(market).keepsPayments)
    return changed ?? settleHold(transaction, hold, request);
  const payment = paymentDigest(hold, reference);
  const { refundCause, refused = [], isSettled } = hold.marks ?? {};
  if (
    hasFinalOutcome(hold) ? isPaymentOfHold(transaction, hold, { reference, order }) : changed === undefined
  )
    return settleHold(transaction, hold, request, payment);
  if (hold.end?.order !== undefined && !isSettled && holdRules.of(market).keepsConfirmedPayment)
    return doubtPayment(transaction, hold, hold.end.order, { reference, order });
  // Invalid amounts indicate a bug in the shop's program. Record no outcome for the payment, so that the shop can send
  // it again with correct amounts.
  if (changed?.reason === "invalid-adjustments") return changed;
  if (refused.length >= refusedPaymentsMax) return { reason: "too-many-payments" } as const;
  const cause = changed?.reason ?? refundCause ?? "paid-twice";
  refusePayment(transaction, hold, { payment, cause }, reference);
  return changed ?? answerForRefusedPayment(market, hold, cause);
}

const settleCommand = command({
  kind: "settle-hold",
  code: 120,
  since: (request) => Math.max(salesSince, minRulesForAdjustments(request)),
  from: "client",
  body: settleHoldCommandFields,
  loads: ({ recorded, order }) => ({
    ...(recorded !== 0 && { journal: [recorded] }),
    ...(order !== undefined && { orders: [order] }),
  }),
  affects(request, writeSet) {
    affectsHeldItems(request, writeSet);
    const hold = tableIndexOf(writeSet.market, holdsTable).find(request.hold);
    // A late payment takes the units from stock again, using each bundle's current components. These may differ from
    // the components that were held.
    for (const { id } of hold?.lines ?? []) writeSet.addItem({ kind: "id", id });
    if (request.recorded !== 0) writeSet.all = true;
    writeSet.forecast.orders++;
  },
  work: 2 * unknownLinesWork,
  workIn: estimateCostOfHeldComponents,
  replies: [
    placedReply,
    reply({
      kind: "ordered-before",
      code: 120,
      fields: { number: varint<OrderNumber>() },
      remembered: "reply",
      describe: ({ number }) => `confirmed before, as order ${number}`,
    }),
  ],
  refusals: [
    inactiveHoldRefusals[0],
    holdChanged,
    invalidAdjustments,
    refundRefusal,
    shippedBeforeRestore,
    ...otherPaymentRefusals,
    asTransient(refusal("hold-unloaded", 121, {})),
  ],
  changes: [
    holdEnded,
    holdRetaken,
    refundDue,
    paymentRefused,
    paymentDoubted,
    refusedPaymentIndexed,
    orderPlaced,
  ],
  decide(transaction, request) {
    const { market } = transaction;
    const found =
      tableIndexOf(market, holdsTable).find(request.hold) ?? holdFromJournal(transaction, request);
    if (found !== undefined && "reason" in found) return found;
    const shipped = checkShippedBeforeRestore(market, request, found);
    if (shipped !== undefined) return shipped;
    if (found === undefined) return { reason: "hold-not-found" } as const;
    return settlePayment(transaction, found, request);
  },
  describe: ({ hold }) => `confirm or retake ${describeHold(hold)}`,
});

export const payments = {
  name: "payments",
  tables: [shippedHoldsTable],
  commands: [settleCommand, keepRefund, recordShippedHold, recordShippedIdempotencyKey],
  queries: [],
  rewind: { final: [refundKeptByRestore, refusedPaymentKeptByRestore] },
} as const satisfies Feature;
