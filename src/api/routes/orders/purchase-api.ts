/** `GET /orders/<number>/purchase`: what the payment provider should hold for an order and all its exchanges. */

import type { OrderNumber, Position } from "../../../lib/units.ts";
import { grandTotal, paidElsewhereTotal, refundableAmount } from "../../../market/changes/order-amounts.ts";
import type { OrderState } from "../../../market/tables/rows.ts";
import { TableReads } from "../../http/exports/table-reads.ts";
import { featureApi } from "../../http/feature-api.ts";
import { failureResponder } from "../../http/handler-failure.ts";
import { uncachedHeaders } from "../../http/reads/read-services.ts";
import { allowOperators } from "../../http/request/caller.ts";
import { addPositionHeader, respondData, respondProblem } from "../../http/request/http-context.ts";
import { orderNotFound, readTimedOut } from "../../http/request/problem.ts";
import { type Call, route } from "../../http/route.ts";
import { describe } from "../../http/schemas/reader.ts";
import { array, data, integer, namedSchema, reply, string } from "../../http/schemas/replies.ts";
import { orderPathParameter } from "./schemas.ts";

const ordersMax = 200;

const purchaseReply = namedSchema(
  "Purchase",
  reply(
    {
      orders: describe("The first order and those of its exchanges, oldest first.", array(integer)),
      references: describe("Their distinct references, oldest first.", array(string)),
      unreferencedOrders: describe(
        "Those that cost money but have no reference, as after an erasure.",
        array(integer),
      ),
      missingOrders: describe(
        `Orders that a restore dropped, or beyond the limit of ${ordersMax}.`,
        array(integer),
      ),
    },
    {
      providerBalanceMinor: describe(
        "The totals, less the refunds that were not paid elsewhere. Absent if orders are missing.",
        integer,
      ),
    },
  ),
);

/** Leaves out what happened after `position`, so that orders that are read one by one show the same moment. */
function asOf(position: Position, state: OrderState | undefined): OrderState | undefined {
  const existed = (row?: { readonly position: Position }): boolean =>
    row !== undefined && row.position <= position;
  if (state === undefined || !existed(state.order)) return undefined;
  const { order, returns = [], events = [] } = state;
  const cancellation = existed(state.cancellation) ? state.cancellation : undefined;
  return { order, returns: returns.filter(existed), events: events.filter(existed), cancellation };
}

async function showPurchase({ context, http, parameter: named }: Call<OrderNumber>): Promise<void> {
  const reads = await TableReads.open(context);
  const found: { number: number; reference: string | undefined; costsMoney: boolean }[] = [];
  const missingOrders: number[] = [];
  let providerBalanceMinor = 0;
  const linked = new Set([named]);
  for (const number of linked) {
    const mayRead = found.length + missingOrders.length < ordersMax;
    const state = mayRead ? asOf(reads.position, await reads.order(number)) : undefined;
    if (state === undefined) {
      missingOrders.push(number);
      continue;
    }
    const { order, returns = [] } = state;
    const { of, creditMinor = 0 } = order.details?.exchange ?? {};
    for (const other of [of, ...returns.map(({ exchangedFor }) => exchangedFor)])
      if (other !== undefined) linked.add(other);
    // An exchange's credit counts as refunded in the old order, and as paid in the new one.
    providerBalanceMinor += refundableAmount(state) + paidElsewhereTotal(state);
    found.push({ number, reference: order.reference, costsMoney: grandTotal(order) > creditMinor });
  }
  const headers = addPositionHeader(uncachedHeaders(context, http, false), reads.position);
  if (found.length === 0) return respondProblem(http, orderNotFound(named), headers);
  found.sort((a, b) => a.number - b.number);
  const purchase = {
    orders: found.map(({ number }) => number),
    references: [...new Set(found.flatMap(({ reference }) => reference ?? []))],
    unreferencedOrders: found.filter((one) => one.costsMoney && !one.reference).map(({ number }) => number),
    missingOrders,
    ...(missingOrders.length === 0 && { providerBalanceMinor }),
  };
  return respondData(http, JSON.stringify(purchase), headers);
}

export const api = featureApi({
  routes: [
    route("GET /orders/:number/purchase", {
      summary: "What the payment provider should hold for an order and all its exchanges, at one moment.",
      allow: allowOperators("read", "checkout"),
      parameter: orderPathParameter,
      query: {},
      reply: data(purchaseReply),
      errors: ["order-not-found"],
      handle: (call) => void showPurchase(call).catch(failureResponder(call, readTimedOut)),
    }),
  ],
});
