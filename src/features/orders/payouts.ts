/**
 * Records the two facts that payouts need beside the refunds: how an order was paid, and a purchase's latest outcome.
 * The rules can read only the orders that a command names, so the front-end lists those of the purchase.
 */
import { present } from "../../lib/assert.ts";
import { choice, list, optional, type RecordOf, varint } from "../../lib/codec.ts";
import type { OrderNumber } from "../../lib/units.ts";
import {
  paymentChanged,
  payoutPrompted,
  payoutRecorded,
  purchaseSettled,
} from "../../market/changes/event-changes.ts";
import { affectsNoItems, command, excludeFromRetryHash } from "../../market/core/command.ts";
import type { Feature } from "../../market/core/feature.ts";
import { sum } from "../../market/money/allocation/line-shares.ts";
import { replayEntries } from "../../market/money/balance.ts";
import {
  chargedAmount,
  currentDigest,
  currentReference,
  droppedSharerOf,
  isErased,
  movedAmount,
  movementsOf,
  paymentWay,
  referenceDigest,
  statedAmount,
  uncollectedAmount,
} from "../../market/money/order-payment.ts";
import {
  latestOutcome,
  linkedOrders,
  numbersOf,
  parentOf,
  purchaseOrdersMax,
  purchaseVersion,
  sharersMax,
} from "../../market/money/purchase.ts";
import { hasOrder } from "../../market/state/order-numbers.ts";
import { refusal } from "../../market/state/reply.ts";
import {
  loadOrderState,
  recordChange,
  recordEvent,
  type Transaction,
} from "../../market/state/transaction.ts";
import {
  eventsOfKind,
  outcomeFields,
  type PaymentWay,
  paymentWays,
  transferKeyField,
} from "../../market/tables/order-events.ts";
import type { OrderState } from "../../market/tables/rows.ts";
import { isSameCustomer } from "../../market/values/customer-key.ts";
import { orderFields } from "../../market/values/field-codecs.ts";
import { unknownLinesWork } from "../../market/values/work.ts";
import { connectorsSince, paidAmountsSince } from "../../market/versions.ts";
import { checkEventLimit, erasureFieldsFor, eventCommandDefaults, tooManyEvents } from "./amendments.ts";
import { ifRevisionField } from "./if-revision.ts";
import { payoutSettings } from "./operation.ts";
import { missingOrCancelledRefusals, toOrderStateReply } from "./replies.ts";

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

export const purchaseChanged = refusal("purchase-changed", 72, {});

export const purchaseCommandDefaults = {
  ...eventCommandDefaults,
  since: connectorsSince,
  loads: ({ order, purchase }: PurchaseRequest) => ({ orders: [order, ...purchase] }),
  work: ({ purchase }: PurchaseRequest) => unknownLinesWork * Math.max(1, purchase.length),
  affects: affectsNoItems,
  refusals: [missingOrCancelledRefusals[0], tooManyEvents, purchaseChanged],
} as const;

export const paymentNotApplicable = refusal("payment-not-applicable", 73, {
  obstacle: choice(["sell-order", "no-reference", "negative-difference", "exceeds-charge", "has-movements"]),
});

/** `availableMinor` is the largest amount that the request could have had. */
export const movementRefused = refusal("movement-refused", 77, {
  obstacle: choice(["exceeds-debt", "provider-refunds", "exceeds-movements", "unknown-balance"]),
  availableMinor: varint(),
});

/** Returns the named order, all orders of its purchase, oldest first, and the numbers of those that are missing. */
export function loadPurchase(transaction: Transaction, request: PurchaseRequest) {
  const { order, purchase } = request;
  const named = loadOrderState(transaction, order);
  if (named === undefined) return { reason: "order-not-found", order } as const;
  const states: OrderState[] = [];
  const linked = new Set([order]);
  for (const number of linked) {
    if (!hasOrder(transaction.market, number) || states.length === purchaseOrdersMax) continue;
    if (number !== order && !purchase.includes(number)) return { reason: "purchase-changed" } as const;
    const state = present(loadOrderState(transaction, number), "an order of the purchase");
    states.push(state);
    for (const other of linkedOrders(state)) linked.add(other);
  }
  states.sort((a, b) => a.order.number - b.order.number);
  const isStale =
    request.purchaseVersion !== undefined && request.purchaseVersion !== purchaseVersion(states);
  if (isStale) return { reason: "purchase-changed" } as const;
  return {
    named,
    states,
    missingOrders: [...linked].filter((number) => !numbersOf(states).includes(number)),
  };
}

export const replyWith = (transaction: Transaction, { order }: PurchaseRequest) =>
  toOrderStateReply(present(loadOrderState(transaction, order), "the changed order"));

interface PaymentId {
  readonly reference?: string | undefined;
  readonly digest?: number | undefined;
  readonly droppedSharer?: OrderNumber | undefined;
}

/** An exchange's order without a payment of its own has its parent's reference, unless that is another customer's. */
function inheritedId({ order: { customer } }: OrderState, parent: OrderState | undefined): PaymentId {
  if (parent === undefined) return {};
  const isSame =
    customer === undefined
      ? parent.order.customer === undefined
      : isSameCustomer(parent.order.customer, customer);
  return isSame ? { reference: currentReference(parent), digest: currentDigest(parent) } : {};
}

function recordPayment(
  transaction: Transaction,
  state: OrderState,
  paid: PaymentWay | undefined,
  {
    reference,
    digest,
    droppedSharer,
    amountMinor,
  }: PaymentId & { readonly amountMinor?: number | undefined },
  customer: string | undefined,
): OrderState {
  return recordEvent(transaction, state, {
    kind: "payment-changed",
    order: state.order.number,
    texts: {
      ...erasureFieldsFor(transaction, customer),
      ...(reference !== undefined && !isErased(state) && { reference }),
    },
    ...(paid && { paid }),
    ...(digest !== undefined && { digest }),
    ...(droppedSharer !== undefined && { droppedSharer }),
    ...(amountMinor !== undefined && { amountMinor }),
  });
}

/** Passes the reference of the `corrected` order on to the orders that inherited the old one. */
function correctHeirs(transaction: Transaction, states: readonly OrderState[], corrected: OrderState): void {
  for (const state of states) {
    if (state.order.details?.exchange?.of !== corrected.order.number) continue;
    const [way, id] = [paymentWay(state, corrected), inheritedId(state, corrected)];
    // An erasure removes all texts at a position, so these events may name only one customer. An heir that gets the
    // reference has the same customer.
    const customer = id.reference === undefined ? undefined : state.order.customer;
    if (way !== "provider" && id.digest !== currentDigest(state))
      correctHeirs(transaction, states, recordPayment(transaction, state, way, id, customer));
  }
}

/** Why an order cannot have been paid in this way. */
function paymentObstacle(state: OrderState, way: PaymentWay | undefined, amountMinor: number | undefined) {
  if (state.order.side !== "buy") return "sell-order";
  if (way === undefined && state.order.details?.exchange === undefined) return "no-reference";
  const chargedMinor = chargedAmount(state);
  if (amountMinor !== undefined && amountMinor > chargedMinor) return "exceeds-charge";
  return way === "unpaid" && chargedMinor < 0 ? "negative-difference" : undefined;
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
  ...purchaseCommandDefaults,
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
  refusals: [
    ...purchaseCommandDefaults.refusals,
    paymentNotApplicable,
    movementRefused,
    refusal("order-erased", 74, {}),
  ],
  changes: [paymentChanged, payoutPrompted],
  decide(transaction, request) {
    const found = loadPurchase(transaction, request);
    if (found.reason !== undefined) return found;
    const [{ named, states }, { order, paid, reference, sharers, droppedSharer, amountMinor }] = [
      found,
      request,
    ];
    const digest = reference === undefined ? request.digest : referenceDigest(reference);
    const way = paid === "provider" && digest === undefined ? undefined : paid;
    const obstacle = paymentObstacle(named, way, amountMinor);
    if (obstacle !== undefined) return { reason: "payment-not-applicable", obstacle } as const;
    // A payment's id would link the order to its erased customer again.
    if (reference !== undefined && isErased(named)) return { reason: "order-erased" } as const;
    const tooMany = checkEventLimit(named, "payment-changed");
    if (tooMany !== undefined && droppedSharer === undefined) return tooMany;
    const parent = parentOf(states, named);
    const id = way === "provider" ? { reference, digest, droppedSharer } : inheritedId(named, parent);
    const isRedundant =
      way === paymentWay(named, parent) &&
      id.digest === currentDigest(named) &&
      droppedSharer === droppedSharerOf(named) &&
      (amountMinor === undefined || amountMinor === statedAmount(named));
    const isNew = !isRedundant && transaction.actor?.carriedFrom === undefined;
    const conflict = isNew ? conflictWithMovements(named, states, way, amountMinor) : undefined;
    if (conflict !== undefined) return conflict;
    if (!isRedundant || transaction.actor?.note !== undefined) {
      const corrected = recordPayment(transaction, named, way, { ...id, amountMinor }, named.order.customer);
      correctHeirs(transaction, states, corrected);
      recordChange(transaction, payoutPrompted, { orders: [order, ...sharers] });
    }
    return replyWith(transaction, request);
  },
  describe: ({ order, paid, amountMinor }) =>
    `set the payment of order ${order} to "${paid}"${amountMinor === undefined ? "" : `, amount ${amountMinor}`}`,
});

const settleByHand = command({
  ...purchaseCommandDefaults,
  kind: "settle-by-hand",
  code: 73,
  /** Only a restore sends `failedMinor`, because it does not carry the outcome from which that is taken. */
  body: { ...purchaseBody, failedMinor: optional(32, varint()), ...ifRevisionField },
  changes: [purchaseSettled, payoutPrompted],
  decide(transaction, request) {
    const found = loadPurchase(transaction, request);
    if (found.reason !== undefined) return found;
    const tooMany = checkEventLimit(found.named, "purchase-settled");
    if (tooMany !== undefined) return tooMany;
    const { failedMinor = latestOutcome(found.states)?.failedMinor ?? 0 } = request;
    for (const state of found.states)
      recordEvent(transaction, state, { kind: "purchase-settled", order: state.order.number, failedMinor });
    recordChange(transaction, payoutPrompted, { orders: [request.order] });
    return replyWith(transaction, request);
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
  ...purchaseCommandDefaults,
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
    const found = loadPurchase(transaction, request);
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
    if (last?.current && (isSame || knowsLess)) return replyWith(transaction, request);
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
    return replyWith(transaction, request);
  },
  describe: ({ order, outcome }) => `record the payout of order ${order} as ${outcome}`,
});

export const payouts = {
  name: "payouts",
  tables: [],
  commands: [setPayment, settleByHand, recordPayout],
  queries: [],
  settings: payoutSettings,
} as const satisfies Feature;
