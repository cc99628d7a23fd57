/**
 * Settles the payment for a hold. However late or often the payment is reported, it has one outcome: an order, or a
 * refund that is due. The outcome is stored with the hold.
 *
 * The market keeps ended holds in memory only for a while. For an older hold, the front-end finds the hold's newest row
 * in the journal, and the command names that row.
 */
import { type RecordOf, varint } from "../../lib/codec.ts";
import type { OrderNumber, Position } from "../../lib/units.ts";
import { orderPlaced } from "../../market/changes/order-changes.ts";
import { type AnyCommand, command, outsideBody } from "../../market/core/command.ts";
import type { Feature } from "../../market/core/feature.ts";
import type { Policy } from "../../market/core/policy.ts";
import { changeHasKey } from "../../market/state/changes-page.ts";
import { indexOf, type Market } from "../../market/state/market.ts";
import { type AnyRefusal, refusal, reply, transient } from "../../market/state/reply.ts";
import { loadJournalRow, type Transaction } from "../../market/state/transaction.ts";
import { tradeLine } from "../../market/stock/ledger.ts";
import type { OrderLine } from "../../market/tables/order-line.ts";
import { unknownLinesWork } from "../../market/values/work.ts";
import { salesSince } from "../../market/versions.ts";
import { countPurchases } from "../customers/purchases.ts";
import { checkAndAllocateLines } from "../orders/place-order.ts";
import { invalidAdjustments, placedReply, shippedBeforeRestore } from "../orders/replies.ts";
import { addOrderFromHold, checkConfirmation, holdChangedRefusal } from "./confirmation.ts";
import { affectsHeldItems, workForHeldParts } from "./feature.ts";
import {
  hasFinalOutcome,
  paymentDigest,
  paymentRefusalCause,
  refusedPaymentsMax,
} from "./payment-outcomes.ts";
import {
  keepRefund,
  latePaymentDeadline,
  paymentRefused,
  refundDue,
  refundKeptByRestore,
  refusedPaymentKeptByRestore,
  refusePayment,
  renewedEnd,
} from "./refunds.ts";
import {
  describeHold,
  holdChange,
  holdChanged,
  holdEnded,
  holdInChange,
  inactiveHoldRefusals,
  keyedByHold,
  refundRefusal,
} from "./replies.ts";
import { confirmationBody, holdRules, minRulesForConfirmation } from "./requests.ts";
import { convertHoldToOrder, expireHold, storeEndedHold } from "./rules.ts";
import {
  checkShippedBeforeRestore,
  keepShippedHold,
  keepShippedKey,
  shippedHoldsTable,
} from "./shipped-orders.ts";
import { type HoldEnd, type HoldRow, holdsTable } from "./tables.ts";
import { type TakenLine, takenLines } from "./taken-lines.ts";

const settlementBody = {
  ...confirmationBody,
  /** The position up to which the front-end has searched the journal for the hold, or 0 if it has not searched. */
  searched: outsideBody(varint<Position>()),
  /** The position of the hold's newest journal row that the search found, or 0 if it found none. */
  recorded: outsideBody(varint<Position>()),
};
export type Settlement = RecordOf<typeof settlementBody>;

/** Decides whether a late payment may take an ended hold's units from stock again. Returns a refusal if not. */
export type RetakeCheck = (
  market: Market,
  lines: readonly TakenLine[],
  hold: HoldRow,
) => AnyRefusal | undefined;
type CheckedSettlement = AnyCommand & Settlement & { readonly retakeCheck?: RetakeCheck };

/**
 * Makes a policy for `settle-hold` whose `check` runs only if the hold has ended and its units must be taken again. The
 * policy passes `check` to the command, because the command must record a refusal as a refund that is due.
 */
export const beforeRetake = (check: RetakeCheck): Policy<CheckedSettlement> => ({
  refusals: [],
  decide: (_, request, decide) =>
    decide({
      ...request,
      retakeCheck: (...taken) => request.retakeCheck?.(...taken) ?? check(...taken),
    }),
});

const holdRetaken = keyedByHold(holdChange("hold-retaken", 120, 0));

const holdUnloaded = { reason: "hold-unloaded" } as const;

/**
 * Loads a hold from the journal row that the front-end found. Refuses with `hold-unloaded` if a newer state of the hold
 * may have been evicted from memory since the front-end's search.
 */
function holdFromJournal(
  transaction: Transaction,
  { hold: id, searched, recorded }: Settlement,
): HoldRow | typeof holdUnloaded | undefined {
  const { market } = transaction;
  const [oldest] = indexOf(market, holdsTable).ended.byId.values();
  // If no ended hold is in memory, the last one was evicted at least `endedHoldTicks` ticks ago, and so ended at least
  // that many positions ago.
  const forgottenThrough = oldest?.end?.position ?? market.position - holdRules.of(market).endedHoldTicks;
  if (searched === 0 || searched < forgottenThrough) return holdUnloaded;
  const changes =
    recorded === 0 || recorded > transaction.positionBefore
      ? []
      : (loadJournalRow(transaction, recorded)?.entries ?? []);
  const found = changes.findLast((each) => changeHasKey(market.schema, each, id));
  const hold = found && holdInChange(found);
  // A journal row from before the hold ended is outdated.
  return hold !== undefined && hold.end === undefined ? holdUnloaded : hold;
}

const markSettled = (hold: HoldRow, reference: string | undefined): HoldRow =>
  reference === undefined ? hold : { ...hold, marks: { ...hold.marks, isSettled: true } };

/** Returns a string that identifies the components of one unit of the line, ignoring their locations. */
const componentSignature = ({ from, uses = [] }: OrderLine): string =>
  [from?.length === 0, ...uses.map(({ id, units }) => `${id}×${units}`).sort()].join();

function reallocateLines(
  market: Market,
  hold: HoldRow,
  check: RetakeCheck | undefined,
): readonly OrderLine[] | AnyRefusal {
  const requested = hold.lines.map(({ id, quantity }) => ({ item: { kind: "id", id } as const, quantity }));
  const selected =
    check?.(market, takenLines(market, requested), hold) ??
    checkAndAllocateLines(market, "buy", { ...hold, lines: requested });
  if ("reason" in selected || !holdRules.of(market).retakesOnlyAsHeld) return selected;
  const held = hold.lines.map(componentSignature);
  return selected.every((line, i) => componentSignature(line) === held[i])
    ? selected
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
  const end = renewedEnd(market, ended);
  if ("reason" in selected) {
    storeEndedHold(transaction, refundDue, {
      ...paid,
      end,
      marks: { ...hold.marks, refundCause: selected.reason },
    });
    return { reason: "refund-due", cause: selected.reason } as const;
  }
  const lines = selected.map((line, i) => ({ ...line, priceMinor: hold.lines[i]?.priceMinor ?? 0 }));
  for (const line of lines) tradeLine(transaction, line, "free", "customers");
  countPurchases(transaction, lines, hold.customer, 1, market.position);
  const placed = addOrderFromHold(transaction, hold, request, lines);
  storeEndedHold(transaction, holdRetaken, {
    ...markSettled(hold, reference),
    end: { ...end, how: "confirmed", at, order: placed.order.number },
  });
  return placed;
}

/**
 * Decides a hold's outcome, or returns the outcome that it already has. `payment` is the digest to store with a new
 * outcome.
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
 * Returns the answer for a payment that must be refunded. A second payment gets the number of the first payment's
 * order, unless a restore has dropped that order.
 */
function answerForRefusedPayment(hold: HoldRow, cause: string) {
  const { end, marks } = hold;
  if (cause === "hold-changed") return holdChangedRefusal(hold);
  if (end?.order !== undefined && marks?.isSettled)
    return { kind: "ordered-before", number: end.order } as const;
  return { reason: "refund-due", cause } as const;
}

/**
 * Settles one payment. A payment that was settled before gets the same outcome, whatever amount and version the retry
 * names.
 */
function settlePayment(transaction: Transaction, hold: HoldRow, request: CheckedSettlement) {
  const { reference } = request;
  const earlier = paymentRefusalCause(hold, reference);
  if (earlier !== undefined) return answerForRefusedPayment(hold, earlier);
  const changed = checkConfirmation(hold, request);
  if (reference === undefined || !holdRules.of(transaction.market).keepsPayments)
    return changed ?? settleHold(transaction, hold, request);
  const payment = paymentDigest(hold, reference);
  // If the hold's outcome has no payment digest, assume that it belongs to this payment. The client can tell from the
  // order's reference.
  const { payment: first = payment, refundCause, refused = [] } = hold.marks ?? {};
  if (hasFinalOutcome(hold) ? first === payment : changed === undefined)
    return settleHold(transaction, hold, request, payment);
  // Invalid amounts are a bug in the shop's program, so the payment stays undecided and can be sent again.
  if (changed?.reason === "invalid-adjustments") return changed;
  if (refused.length >= refusedPaymentsMax) return { reason: "too-many-payments" } as const;
  const cause = changed?.reason ?? refundCause ?? "paid-twice";
  refusePayment(transaction, hold, { payment, cause }, reference);
  return changed ?? answerForRefusedPayment(hold, cause);
}

const settleCommand = command({
  kind: "settle-hold",
  code: 120,
  since: (request) => minRulesForConfirmation(request, salesSince),
  from: "client",
  body: settlementBody,
  loads: ({ recorded }) => (recorded === 0 ? {} : { journal: [recorded] }),
  affects(request, writeSet) {
    affectsHeldItems(request, writeSet);
    const hold = indexOf(writeSet.market, holdsTable).find(request.hold);
    // A late payment takes the current components of the hold's items.
    for (const { id } of hold?.lines ?? []) writeSet.addItem({ kind: "id", id });
    if (request.recorded !== 0) writeSet.all = true;
    writeSet.forecast.orders++;
  },
  work: 2 * unknownLinesWork,
  workIn: workForHeldParts,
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
    refusal("too-many-payments", 160, {}),
    transient(refusal("hold-unloaded", 121, {})),
  ],
  changes: [holdEnded, holdRetaken, refundDue, paymentRefused, orderPlaced],
  decide(transaction, request) {
    const { market } = transaction;
    const found = indexOf(market, holdsTable).find(request.hold) ?? holdFromJournal(transaction, request);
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
  commands: [settleCommand, keepRefund, keepShippedHold, keepShippedKey],
  queries: [],
  rewind: { final: [refundKeptByRestore, refusedPaymentKeptByRestore] },
} as const satisfies Feature;
