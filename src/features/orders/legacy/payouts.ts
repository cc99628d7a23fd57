/**
 * The commands with which release 2.0 and earlier ones recorded how an order was paid, and a purchase's latest outcome. No
 * route submits them. Stored logs, resent requests and restores still bring them.
 */
import { choice, list, optional, type RecordOf, varint } from "../../../lib/codec.ts";
import type { OrderNumber } from "../../../lib/units.ts";
import {
  paymentChanged,
  payoutPrompted,
  payoutRecorded,
  purchaseSettled,
} from "../../../market/changes/event-changes.ts";
import { command, excludeFromRetryHash } from "../../../market/core/command.ts";
import type { Feature } from "../../../market/core/feature.ts";
import { sum } from "../../../market/money/allocation/line-shares.ts";
import { replayEntries } from "../../../market/money/legacy/inferred-balance.ts";
import {
  droppedSharerOf,
  latestOutcome,
  movedAmount,
  movementsOf,
} from "../../../market/money/legacy/older-records.ts";
import {
  bookEventsOf,
  chargedAmount,
  currentDigest,
  currentReference,
  isErased,
  paymentWay,
  referenceDigest,
  statedAmount,
  uncollectedAmount,
} from "../../../market/money/order-payment.ts";
import { parentOf, purchaseOrdersMax, sharersMax } from "../../../market/money/purchase.ts";
import { recordChange, recordEvent, type Transaction } from "../../../market/state/transaction.ts";
import {
  eventsOfKind,
  outcomeFields,
  type PaymentWay,
  paymentWays,
  transferKeyField,
} from "../../../market/tables/order-events.ts";
import type { OrderState } from "../../../market/tables/rows.ts";
import { orderFields } from "../../../market/values/field-codecs.ts";
import { unknownLinesWork } from "../../../market/values/work.ts";
import { connectorsSince, paidAmountsSince } from "../../../market/versions.ts";
import { checkEventLimit, erasureFieldsFor } from "../amendments.ts";
import { ifRevisionField } from "../if-revision.ts";
import { correctHeirs, inheritedId, statementEvent } from "../money/draft.ts";
import { staffRefusals } from "../money/staff-command.ts";
import { checkStatement } from "../money/state-payment.ts";
import { loadPurchase, purchaseCommandDefaults, replyWithOrder } from "../purchase-command.ts";

/** Maximum number of a program's outcomes per order. It allows several for each refund that an order can have. */
const outcomesMax = 1_000;

/** The front-end looks such a list up, so it may differ in a retry. */
export const foundOrders = (max: number) =>
  excludeFromRetryHash(list(varint<OrderNumber>(), 0, max, "a number of orders"));

export const purchaseBody = {
  order: varint<OrderNumber>(),
  purchase: foundOrders(purchaseOrdersMax),
  /** The `purchaseVersion` that the caller saw. */
  purchaseVersion: optional(16, varint()),
};
type PurchaseRequest = RecordOf<typeof purchaseBody>;

export const olderCommandDefaults = {
  ...purchaseCommandDefaults,
  since: connectorsSince,
  loads: ({ order, purchase }: PurchaseRequest) => ({ orders: [order, ...purchase] }),
  work: ({ purchase }: PurchaseRequest) => unknownLinesWork * Math.max(1, purchase.length),
} as const;

/** The book reads older records only up to its own first change, so a later command of an older kind is refused. */
export function loadOlderPurchase(transaction: Transaction, request: PurchaseRequest) {
  const found = loadPurchase(transaction, { ...request, context: { orders: request.purchase } });
  const hasBook = found.reason === undefined && found.states.some((state) => bookEventsOf(state).length > 0);
  return hasBook || found.reason === "purchase-changed" ? ({ reason: "purchase-changed" } as const) : found;
}

/** Refuses a statement that would count a movement's money again, because a payout program would refund the excess. */
function conflictWithMovements(
  named: OrderState,
  states: readonly OrderState[],
  way: PaymentWay | undefined,
  amountMinor = statedAmount(named) ?? chargedAmount(named),
) {
  if (way === "unpaid" || states.flatMap(movementsOf).length === 0) return undefined;
  if (way === "elsewhere" && movedAmount([named]) !== 0)
    return { reason: "payment-not-applicable", obstacle: "has-movements" } as const;
  // The payment may have come before a refund that was set off against the charge, or after one that left.
  const uncollectedMinor = sum(states.map(uncollectedAmount)) - movedAmount(states);
  const openMinor = Math.max(0, uncollectedMinor, replayEntries(states).debtMinor);
  const availableMinor = chargedAmount(named) - uncollectedAmount(named) + openMinor;
  const statedMinor = way === undefined ? chargedAmount(named) : amountMinor;
  return statedMinor > availableMinor
    ? ({ reason: "movement-refused", obstacle: "exceeds-debt", availableMinor } as const)
    : undefined;
}

const setPayment = command({
  ...olderCommandDefaults,
  kind: "set-payment",
  code: 72,
  since: ({ amountMinor }) => (amountMinor === undefined ? connectorsSince : paidAmountsSince),
  body: {
    ...purchaseBody,
    paid: choice(paymentWays),
    reference: orderFields.reference,
    /** Stands for an erased reference when a restore carries the change. */
    digest: optional(32, varint()),
    /** Only a restore sends this. */
    droppedSharer: optional(8, varint<OrderNumber>()),
    /** Orders of other purchases that name a payment of this one. The change may unblock their payouts. */
    sharers: foundOrders(sharersMax),
    ...ifRevisionField,
    amountMinor: optional(64, varint()),
  },
  problem: ({ paid, reference, digest, amountMinor }) =>
    amountMinor === undefined ||
    paid === "elsewhere" ||
    (paid === "provider" && (reference ?? digest) !== undefined)
      ? undefined
      : "an amount needs a payment",
  refusals: staffRefusals,
  changes: [paymentChanged, payoutPrompted],
  decide(transaction, request) {
    const found = loadOlderPurchase(transaction, request);
    if (found.reason !== undefined) return found;
    const [{ named, states }, { order, paid, reference, sharers, droppedSharer, amountMinor }] = [
      found,
      request,
    ];
    const digest = reference === undefined ? request.digest : referenceDigest(reference);
    const way = paid === "provider" && digest === undefined ? undefined : paid;
    const obstacle = checkStatement(named, way, amountMinor);
    if (obstacle !== undefined) return obstacle;
    // A payment's id would link the order to its erased customer again.
    if (reference !== undefined && isErased(named)) return { reason: "order-erased" } as const;
    const tooMany = checkEventLimit(named, "payment-changed");
    if (tooMany !== undefined && droppedSharer === undefined) return tooMany;
    const parent = parentOf(states, named);
    const id = way === "provider" ? { reference, digest } : inheritedId(named, parent);
    const isRedundant =
      way === paymentWay(named, parent) &&
      id.digest === currentDigest(named) &&
      droppedSharer === droppedSharerOf(named) &&
      (amountMinor === undefined || amountMinor === statedAmount(named));
    const isNew = !isRedundant && transaction.actor?.carriedFrom === undefined;
    const conflict = isNew ? conflictWithMovements(named, states, way, amountMinor) : undefined;
    if (conflict !== undefined) return conflict;
    if (!isRedundant || transaction.actor?.note !== undefined) {
      const event = statementEvent(
        transaction,
        named,
        { paid: way, ...id, amountMinor },
        named.order.customer,
      );
      const sharer = way === "provider" && droppedSharer !== undefined && { droppedSharer };
      correctHeirs(transaction, states, recordEvent(transaction, named, { ...event, ...sharer }), {});
      recordChange(transaction, payoutPrompted, { orders: [order, ...sharers] });
    }
    return replyWithOrder(transaction, request);
  },
  describe: ({ order, paid, amountMinor }) =>
    `set the payment of order ${order} to "${paid}"${amountMinor === undefined ? "" : `, amount ${amountMinor}`}`,
});

const settleByHand = command({
  ...olderCommandDefaults,
  kind: "settle-by-hand",
  code: 73,
  /** Only a restore sends `failedMinor`, because it does not carry the outcome from which that is taken. */
  body: { ...purchaseBody, failedMinor: optional(32, varint()), ...ifRevisionField },
  changes: [purchaseSettled, payoutPrompted],
  decide(transaction, request) {
    const found = loadOlderPurchase(transaction, request);
    if (found.reason !== undefined) return found;
    const tooMany = checkEventLimit(found.named, "purchase-settled");
    if (tooMany !== undefined) return tooMany;
    const { failedMinor = latestOutcome(found.states)?.failedMinor ?? 0 } = request;
    for (const state of found.states)
      recordEvent(transaction, state, { kind: "purchase-settled", order: state.order.number, failedMinor });
    recordChange(transaction, payoutPrompted, { orders: [request.order] });
    return replyWithOrder(transaction, request);
  },
  describe: ({ order }) => `settle the purchase of order ${order} by hand`,
});

/** A transfer's key contains the first payment's id, so it is erased with the order that named that payment at its claim. */
function ownerOfKey(states: readonly OrderState[], key: string): OrderState | undefined {
  const hasKey = (state: OrderState): boolean =>
    eventsOfKind(state, "payout-recorded").at(-1)?.texts?.transferKey === key;
  return states.find(hasKey) ?? states.find(currentReference);
}

const recordPayout = command({
  ...olderCommandDefaults,
  kind: "record-payout",
  code: 74,
  body: {
    ...purchaseBody,
    ...outcomeFields,
    failedMinor: optional(32, varint()),
    transferKey: transferKeyField,
  },
  changes: [payoutRecorded],
  decide(transaction, request) {
    const found = loadOlderPurchase(transaction, request);
    if (found.reason !== undefined) return found;
    const last = latestOutcome(found.states);
    const { outcome, cause, amountMinor, transferKey, failedMinor = last?.failedMinor ?? 0 } = request;
    const isSame =
      outcome === last?.outcome &&
      cause === last.reason &&
      amountMinor === last.amountMinor &&
      failedMinor === last.failedMinor &&
      transferKey === last.transferKey;
    // After an erasure the program cannot find the payment, so what it found before is all that is known.
    const knowsLess = cause === "no-payment" && found.states.some(isErased);
    if (last?.current && (isSame || knowsLess)) return replyWithOrder(transaction, request);
    if (eventsOfKind(found.named, "payout-recorded").length >= outcomesMax)
      return { reason: "too-many-changes" } as const;
    const fields = { outcome, ...(cause && { cause }), amountMinor, failedMinor };
    const owner = transferKey && ownerOfKey(found.states, transferKey);
    for (const state of found.states) {
      const { number: order, customer } = state.order;
      const keepsKey = transferKey !== undefined && state === owner && !isErased(state);
      const texts = keepsKey && { texts: { ...erasureFieldsFor(transaction, customer), transferKey } };
      recordEvent(transaction, state, { kind: "payout-recorded", order, ...fields, ...texts });
    }
    return replyWithOrder(transaction, request);
  },
  describe: ({ order, outcome }) => `record the payout of order ${order} as ${outcome}`,
});

export const payouts = {
  name: "payouts",
  tables: [],
  commands: [setPayment, settleByHand, recordPayout],
  queries: [],
} as const satisfies Feature;
