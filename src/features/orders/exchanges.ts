/**
 * An exchange is a return and a new order in one command. Both are checked before either is made, and the order is checked
 * as if the return had happened. The return's refund is not paid out, but credited to the new order.
 */

import { constant, optional, type RecordOf, record, signed, varint } from "../../lib/codec.ts";
import type { OrderNumber } from "../../lib/units.ts";
import { orderLeftUnpaid } from "../../market/changes/event-changes.ts";
import { orderPlaced, unitsReturned } from "../../market/changes/order-changes.ts";
import { currentMetadata, metadataOwner } from "../../market/changes/shown-order.ts";
import { command, excludeFromRetryHash } from "../../market/core/command.ts";
import type { Feature } from "../../market/core/feature.ts";
import { defaultLocation } from "../../market/items/item-stock.ts";
import { taxesOf } from "../../market/money/allocation/payment-parts.ts";
import { grandTotal } from "../../market/money/order-amounts.ts";
import {
  currentDigest,
  currentReference,
  isErased,
  referenceDigest,
} from "../../market/money/order-payment.ts";
import type { Market } from "../../market/state/market.ts";
import { newOrderNumber } from "../../market/state/order-numbers.ts";
import { type OneOf, refusal } from "../../market/state/reply.ts";
import type { Transaction } from "../../market/state/transaction.ts";
import { moveLineAndAddVolume } from "../../market/stock/ledger.ts";
import { type Adjustment, minRulesForAdjustments } from "../../market/tables/order-details.ts";
import { linePartsOf, type OrderLine } from "../../market/tables/order-line.ts";
import type { OrderState } from "../../market/tables/rows.ts";
import { isSameCustomer } from "../../market/values/customer-key.ts";
import { hash } from "../../market/values/field-codecs.ts";
import { inheritMetadata } from "../../market/values/metadata.ts";
import { orderWork, unknownLinesWork } from "../../market/values/work.ts";
import { integritySince, recordedFactsSince, safeDefaultsSince } from "../../market/versions.ts";
import { countTowardsLimits } from "../customers/limit-counts.ts";
import { findUncancelledOrder } from "./cancel-order.ts";
import { checkHandBack, handBackRefusals } from "./hand-back.ts";
import { ifRevisionField } from "./if-revision.ts";
import {
  addLineItemsToWriteSet,
  checkSingleLineOrder,
  describeLines,
  estimateAllocationWork,
  linesBody,
  orderBody,
  orderRules,
  paymentFlags,
} from "./order-request.ts";
import {
  addOrder,
  adjustmentsRefusal,
  checkAndAllocateLines,
  type PlacedDecision,
  totalPriceOf,
} from "./place-order.ts";
import { contextField, loadsPurchase } from "./purchase-command.ts";
import {
  invalidAdjustments,
  lineRefusals,
  missingOrCancelledRefusals,
  placedReply,
  shippedBeforeRestore,
} from "./replies.ts";
import {
  applyReturn,
  planReturn,
  type ReturnPlan,
  returnBody,
  returnRefusals,
  validateReturnRequest,
} from "./returns.ts";

const differenceFields = { differenceMinor: signed(1) };

const exchangeBody = {
  order: varint<OrderNumber>(),
  returned: record("a return", returnBody),
  ...linesBody,
  adjustments: orderBody.adjustments,
  /** The price difference agreed with the buyer. The exchange is refused if the actual difference is not the same. */
  expected: optional(1024, record("an expected difference", differenceFields)),
  /**
   * The id of an offer (units reserved for a customer on a waiting list) that was made to this order's customer. The
   * replacement order then takes the reserved units instead of free stock.
   */
  offer: optional(2048, hash),
  ...paymentFlags,
  ...contextField(256),
  /** Set if the request had no list of adjustments, not even an empty one. */
  adjustmentsOmitted: excludeFromRetryHash(optional(8192, constant(true))),
  ...ifRevisionField,
};
export type ExchangeRequest = RecordOf<typeof exchangeBody>;

export interface OfferedUnits {
  /**
   * Set if the exchange uses a waiting-list offer, once that offer has been validated. `sell` turns the offer into the
   * new order: it moves the offer's units, counts them towards purchase limits, calls `place`, and ends the offer.
   */
  readonly offered?: {
    readonly lines: readonly OrderLine[];
    sell(place: () => PlacedDecision): PlacedDecision;
  };
}

export interface ExchangePlan extends ReturnPlan {
  /** The customer of the new order. */
  readonly customer: string | undefined;
  readonly returned: readonly OrderLine[];
  /** The returned lines whose units go back to their original locations. The new order may take these units. */
  readonly restocked: readonly OrderLine[];
}

/** Checks the return that is part of an exchange, without changing anything. */
export function planExchange(
  transaction: Transaction,
  request: ExchangeRequest,
): ExchangePlan | OneOf<typeof missingOrCancelledRefusals | typeof returnRefusals> {
  const state = findUncancelledOrder(transaction, request.order);
  const plan = "reason" in state ? state : planReturn(transaction, state, request.returned);
  if ("reason" in plan) return plan;
  const { restock, target } = plan;
  const goesBack = (line: OrderLine): boolean =>
    target === undefined ||
    linePartsOf([line]).every(
      ({ location = defaultLocation, isUnstocked }) => isUnstocked || location === target.name,
    );
  const returned = plan.lines.map(({ given }) => given);
  const customer = request.customer ?? plan.state.order.customer;
  return { ...plan, customer, returned, restocked: restock ? returned.filter(goesBack) : [] };
}

/**
 * Returns the reference and metadata that the new order inherits from the old order, if both have the same customer.
 */
function inheritedReferenceAndMetadata(state: OrderState, request: ExchangeRequest) {
  const { reference = isErased(state) ? undefined : currentReference(state) } = request;
  const isBeingErased = metadataOwner(state) !== state.order.customer;
  const metadata = inheritMetadata(isBeingErased ? undefined : currentMetadata(state), request.metadata);
  return { ...(reference !== undefined && { reference }), ...(metadata && { metadata }) };
}

/**
 * The credit gives back the old order's tax, and lacks the returned units' discount. Only the shop knows whether either
 * applies to the new goods.
 */
function needsAdjustments(market: Market, { order }: OrderState, { returned }: ExchangeRequest): boolean {
  if (taxesOf(order).length > 0) return true;
  const lowersCredit = ({ kind, amountMinor, of, line }: Adjustment): boolean =>
    kind === "discount" &&
    amountMinor < 0 &&
    of === undefined &&
    (line === undefined || returned.lines.some((each) => each.line === line));
  return orderRules.of(market).asksForDiscounts && order.details?.adjustments?.some(lowersCredit) === true;
}

/** The old order's reference names no payment of the difference. */
function isUnpaid(
  market: Market,
  state: OrderState,
  { unpaid, paidElsewhere, reference }: ExchangeRequest,
): boolean {
  const isPaid =
    paidElsewhere ?? (reference !== undefined && referenceDigest(reference) !== currentDigest(state));
  return unpaid ?? (orderRules.of(market).keepsBook && !isPaid);
}

function decideExchange(transaction: Transaction, request: ExchangeRequest & OfferedUnits) {
  const { market } = transaction;
  const plan = planExchange(transaction, request);
  if ("reason" in plan) return plan;
  const { state, customer, returned, restocked, refundMinor: creditMinor } = plan;
  if (request.adjustmentsOmitted && needsAdjustments(market, state, request))
    return { reason: "field-required", field: "adjustments" } as const;
  const isKept = customer === undefined || isSameCustomer(state.order.customer, customer);
  const purchase = {
    ...request,
    ...(customer !== undefined && { customer }),
    ...(isKept && inheritedReferenceAndMetadata(state, request)),
  };
  const basket = {
    kept: [],
    dropped: restocked,
    returned: isKept ? returned : [],
    since: state.order.position,
  };
  const lines = request.offered?.lines ?? checkAndAllocateLines(market, "buy", purchase, basket);
  if ("reason" in lines) return lines;
  const invalid = adjustmentsRefusal(lines, request);
  if (invalid !== undefined) return invalid;
  const totalMinor = totalPriceOf(lines);
  const differenceMinor = grandTotal({ lines, totalMinor, details: request }) - creditMinor;
  if (request.expected !== undefined && request.expected.differenceMinor !== differenceMinor)
    return { reason: "difference-changed", differenceMinor } as const;
  const refused = checkHandBack(transaction, request, -differenceMinor);
  if (refused !== undefined) return refused;
  applyReturn(transaction, plan, { exchangedFor: newOrderNumber(market) });
  const place = (): PlacedDecision =>
    addOrder(
      transaction,
      "buy",
      {
        ...purchase,
        exchange: { of: request.order, creditMinor },
        unpaid: (differenceMinor > 0 && isUnpaid(market, state, request)) || undefined,
      },
      lines,
      totalMinor,
    );
  if (request.offered !== undefined) return request.offered.sell(place);
  for (const line of lines) moveLineAndAddVolume(transaction, line, "free", "customers");
  countTowardsLimits(transaction, lines, customer, 1, market.position);
  return place();
}

const exchangeCommand = command({
  kind: "exchange",
  code: 230,
  since(request) {
    if (request.context !== undefined) return recordedFactsSince;
    if (request.unpaid || request.adjustmentsOmitted) return safeDefaultsSince;
    return Math.max(integritySince, minRulesForAdjustments(request));
  },
  from: "client",
  body: exchangeBody,
  problem: (request) => checkSingleLineOrder(request) ?? validateReturnRequest(request.returned),
  loads: loadsPurchase,
  affects(request, writeSet) {
    writeSet.addItemsOfOrder(request.order);
    addLineItemsToWriteSet(request, writeSet);
    // With a waiting-list offer, invalidate all items. The offer may reserve components that have since been removed
    // from its bundle, so the affected items are unknown.
    if (request.offer !== undefined) writeSet.all = true;
    writeSet.forecast.orders++;
  },
  work: (request) => unknownLinesWork + orderWork(request),
  workIn: estimateAllocationWork,
  replies: [placedReply],
  refusals: [
    shippedBeforeRestore,
    ...missingOrCancelledRefusals,
    ...returnRefusals,
    ...lineRefusals,
    ...handBackRefusals,
    invalidAdjustments,
    refusal("difference-changed", 230, differenceFields),
  ],
  changes: [unitsReturned, orderPlaced, orderLeftUnpaid],
  decide: decideExchange,
  describe: (request) =>
    `exchange units of order ${request.order} for ${request.offer ? "the offered " : ""}${describeLines(request)}`,
});

export const exchanges = {
  name: "exchanges",
  tables: [],
  commands: [exchangeCommand],
  queries: [],
} as const satisfies Feature;
