/**
 * The commands that place and cancel orders. The number of orders grows without bound, so orders are not kept in
 * memory. They are stored in dedicated, hand-tuned database tables.
 */

import { bytes, varint } from "../../lib/codec.ts";
import type { OrderNumber } from "../../lib/units.ts";
import { cancellationRefunded, orderLeftUnpaid, paymentImplied } from "../../market/changes/event-changes.ts";
import { orderCancelled, orderPlaced } from "../../market/changes/order-changes.ts";
import { command, loadsNothing } from "../../market/core/command.ts";
import type { Feature } from "../../market/core/feature.ts";
import { query } from "../../market/core/query.ts";
import { refundableAmount } from "../../market/money/order-amounts.ts";
import { outOfRange, stockRefusals } from "../../market/stock/stock-refusals.ts";
import { minRulesForAdjustments } from "../../market/tables/order-details.ts";
import { paidElsewhereField } from "../../market/tables/refund-allocation.ts";
import { skippedOrdersTable } from "../../market/tables/skipped-orders.ts";
import { orderWork, unknownLinesWork } from "../../market/values/work.ts";
import {
  allocationsSince,
  integritySince,
  recordedFactsSince,
  safeDefaultsSince,
} from "../../market/versions.ts";
import { cancelOrder, findUncancelledOrder } from "./cancel-order.ts";
import { decodeOrderRequests } from "./encoded-orders.ts";
import { checkHandBack, handBackRefusals } from "./hand-back.ts";
import { ifRevisionField } from "./if-revision.ts";
import {
  addLineItemsToWriteSet,
  checkSingleLineOrder,
  describeLines,
  estimateAllocationWork,
  orderBody,
  orderRules,
  paymentFlags,
  placeCommandCode,
} from "./order-request.ts";
import { placeOrder } from "./place-order.ts";
import { contextField, loadsPurchase } from "./purchase-command.ts";
import {
  cancelledReply,
  invalidAdjustments,
  lineRefusals,
  missingOrCancelledRefusals,
  orderStateReply,
  placedReply,
  returnedReply,
  shippedBeforeRestore,
  shippedUnitsRefusal,
  toOrderStateReply,
} from "./replies.ts";
import { skipOrders } from "./skip-orders.ts";
import { nothingToWriteOff, unitsWrittenOff, writeOffField } from "./write-off.ts";

const placeCommand = command({
  kind: "place",
  code: placeCommandCode,
  since: (request) =>
    (request.paidElsewhere ?? request.unpaid) ? safeDefaultsSince : minRulesForAdjustments(request),
  from: "client",
  body: { ...orderBody, ...paymentFlags },
  problem: (request) =>
    request.side === "sell" && request.adjustments
      ? "a sell order cannot have adjustments"
      : checkSingleLineOrder(request),
  loads: loadsNothing,
  affects(request, writeSet) {
    addLineItemsToWriteSet(request, writeSet);
    writeSet.forecast.orders++;
  },
  announcedItems: ({ lines }) => lines.map(({ item }) => item),
  work: orderWork,
  workIn: estimateAllocationWork,
  replies: [placedReply],
  refusals: [...lineRefusals, invalidAdjustments, shippedBeforeRestore],
  changes: [orderPlaced, orderLeftUnpaid, paymentImplied],
  decide: placeOrder,
  describe: (request) => `${request.side} ${describeLines(request)}`,
});

const cancelCommand = command({
  kind: "cancel",
  code: 8,
  since({ writeOff, paidElsewhere, context }) {
    if (context !== undefined) return recordedFactsSince;
    return paidElsewhere !== undefined ? allocationsSince : writeOff ? integritySince : 1;
  },
  from: "client",
  body: { order: varint<OrderNumber>() },
  later: {
    code: 150,
    body: { ...writeOffField(1), ...paidElsewhereField(2), ...contextField(4), ...ifRevisionField },
  },
  loads: loadsPurchase,
  affects: ({ order }, writeSet) => writeSet.addItemsOfOrder(order),
  work: unknownLinesWork,
  replies: [cancelledReply, returnedReply, orderStateReply],
  refusals: [
    ...missingOrCancelledRefusals,
    ...stockRefusals,
    outOfRange,
    nothingToWriteOff,
    shippedUnitsRefusal,
    ...handBackRefusals,
  ],
  changes: [orderCancelled, cancellationRefunded, unitsWrittenOff],
  decide(transaction, request) {
    const { order: number, writeOff, paidElsewhere, context } = request;
    const before = context && findUncancelledOrder(transaction, number);
    const outMinor =
      before && !("reason" in before) && before.order.side === "buy" ? refundableAmount(before) : 0;
    const state =
      checkHandBack(transaction, request, outMinor) ??
      cancelOrder(transaction, number, writeOff, paidElsewhere);
    if ("reason" in state) return state;
    if (state.events !== undefined) return { ...toOrderStateReply(state), cancelledAt: transaction.at };
    const { order, returns } = state;
    return returns === undefined
      ? ({ kind: "cancelled", order, at: transaction.at } as const)
      : ({ kind: "returned", order, returns, cancelledAt: transaction.at } as const);
  },
  describe: ({ order, writeOff }) => `cancel ${writeOff ? "and write off " : ""}order ${order}`,
});

/**
 * For each encoded order in a batch (`EncodedOrders.bodies`), estimates the part of its processing cost that depends on
 * the market's stock. Returns one row per order.
 */
const orderCostEstimateQuery = query({
  kind: "stock-work",
  code: 15,
  fields: { orders: bytes },
  row: varint(),
  run: (market, { orders }) =>
    decodeOrderRequests(orders).map((order) => Math.ceil(estimateAllocationWork(market, order))),
});

export const orders = {
  name: "orders",
  rules: orderRules,
  tables: [skippedOrdersTable],
  commands: [placeCommand, cancelCommand, skipOrders],
  queries: [orderCostEstimateQuery],
} as const satisfies Feature;
