/** The HTTP routes that place, list, look up and cancel orders. */

import type { Position } from "../../../lib/units.ts";
import { orderForApi } from "../../../market/changes/order-for-api.ts";
import type { OrderHistory, OrderRow } from "../../../market/tables/rows.ts";
import { withExport } from "../../http/exported.ts";
import { featureApi } from "../../http/feature-api.ts";
import { allowOperators, allowScopesOrOpenMarket } from "../../http/request/caller.ts";
import { rejectRequest } from "../../http/request/http-context.ts";
import { getWriteOutcomeCounts } from "../../http/request/metrics.ts";
import { replySchemasByMediaType, route } from "../../http/route.ts";
import type { RouteContext } from "../../http/route-context.ts";
import { annotate, convert, object } from "../../http/schemas/reader.ts";
import { anyError, array, data, page, rawJsonSchema } from "../../http/schemas/replies.ts";
import { freshnessParameters, parameter } from "../../http/schemas/url.ts";
import type { ViewContext } from "../../http/writes/change-context.ts";
import { invalidTicketError, withAdmission } from "../../services/waiting-room/ticket.ts";
import { exportOrders, orderExportParameters, orderExportProblem } from "./exports/export-orders.ts";
import { orderChangeFields, preconditionOf, preconditionRefusals } from "./fields/if-revision.ts";
import { checkMovement, unmarkedMovementSchema } from "./fields/movement-fields.ts";
import { buildWriteOffField, restockField } from "./fields/restock.ts";
import { paidElsewhereFields } from "./fields/return-fields.ts";
import {
  orderEventSchemas,
  orderPathParameter,
  orderReply,
  placedOrderReply,
  secret,
} from "./fields/schemas.ts";
import { createFailedOrderReporter } from "./placing/failed-order-events.ts";
import { batchBody, orderBody } from "./placing/order-body.ts";
import { placeBatch } from "./placing/place-batch.ts";
import { orderCounter, ordersProblem, orderTraits } from "./placing/place-order.ts";
import { placedOrderWithWarnings } from "./placing/placement-warnings.ts";
import { OrderLists, orderFilters } from "./reading/order-lists.ts";
import { lookUpOrder } from "./reading/order-reads.ts";
import { debtWarning } from "./refunds/debt-warning.ts";
import { dryRunQuery, submitOrDryRun } from "./refunds/dry-run.ts";
import { misallocationWarnings } from "./refunds/misallocation-warnings.ts";
import { submitShortForm } from "./refunds/with-purchase.ts";
import { orderRefusals } from "./refusals.ts";

const sellOrderDocsNote =
  "An order's `type` can be `sell`, which means that the customer sells units to you, and your stock grows. If the market runs with `--guard-sells`, your key needs the scope `stock` as well as `checkout` for such an order.";

function startOrderBackgroundWork(context: RouteContext) {
  const lists = new OrderLists(context);
  const reportFailures = createFailedOrderReporter(
    getWriteOutcomeCounts(context.metrics, orderCounter),
    context.emit,
  );
  return {
    lists,
    tick(nowMs: number): void {
      reportFailures(nowMs);
      lists.tick(nowMs);
    },
  };
}

const orderListAccess = { ...allowOperators("read", "checkout"), buyers: true } as const;

const listOrdersRoute = route("GET /orders", {
  summary:
    "List orders, newest first. A search with `q` or `uses` scans the orders, so its pages may be empty although more follow. A key with only the scope `checkout` must filter the list by `customer` or `reference`. A key with only the scope `fulfill` can request nothing but the CSV export with `shipping=true`.",
  allow: { ...orderListAccess, ...allowOperators("read", "checkout", "fulfill") },
  query: orderFilters,
  reply: page(orderReply),
  handle(call, { lists }: ReturnType<typeof startOrderBackgroundWork>) {
    const lacking = call.http.caller.lacks(orderListAccess);
    return lacking === undefined ? lists.list(call) : rejectRequest(call.http, lacking);
  },
});

/** Builds an order with the warnings about the command at `position`. */
export function orderWithWarnings(history: OrderHistory, position: Position, { renderer }: ViewContext) {
  const warning = debtWarning(history, position);
  const more = warning === undefined ? misallocationWarnings(history, position) : { warnings: [warning] };
  return { ...orderForApi(history, renderer), ...more };
}

function showChangedOrder(
  {
    position,
    cancelledAt: at,
    ...history
  }: OrderHistory & { readonly position: Position; readonly cancelledAt?: number },
  context: ViewContext,
): object {
  const cancellation = at === undefined ? undefined : { order: history.order.number, position, at };
  const state = { ...history, cancellation };
  return context.showOrder?.(state) ?? orderWithWarnings(state, position, context);
}

/** An order's secret lets its holder read the order. Without an operator token, only callers behind a proxy need it. A dry run has none, because its number will be somebody else's order. */
const secretOf = (
  { number }: OrderRow,
  { hasToken, isPublic, isDryRun, idempotencyKeys }: ViewContext,
): string | undefined =>
  (hasToken || isPublic) && !isDryRun ? idempotencyKeys.orderSecret(number) : undefined;

const cancellationBody = annotate(
  convert(
    object("a cancellation", { restock: restockField, ...paidElsewhereFields, ...orderChangeFields }),
    (body) => checkMovement(body) ?? body,
  ),
  { not: unmarkedMovementSchema },
);

export const api = featureApi({
  start: startOrderBackgroundWork,
  routes: [
    route("POST /orders", {
      summary: `Place an order. If any of its lines cannot be filled, nothing is ordered. ${sellOrderDocsNote}`,
      allow: allowScopesOrOpenMarket("checkout"),
      isDirect: true,
      query: dryRunQuery,
      body: orderBody,
      reply: data(placedOrderReply),
      errors: [invalidTicketError],
      changes: { commands: ["place"], counter: orderCounter },
      handle(call) {
        const { paidElsewhere, unpaid } = call.body;
        const refused =
          ((paidElsewhere ?? unpaid) && call.http.caller.lacks(allowOperators("checkout"))) ??
          ordersProblem(call.context, call.http, orderTraits(call.body));
        const order = refused ?? withAdmission(call.context, call.body);
        return "status" in order
          ? rejectRequest(call.http, order)
          : submitOrDryRun(call, { kind: "place", ...order });
      },
    }),
    route("POST /orders/batch", {
      summary: `Place many orders, each independently of the others. The reply lists their results in the sequence of the request. ${sellOrderDocsNote}`,
      allow: allowScopesOrOpenMarket("checkout"),
      unreadBody: replySchemasByMediaType(batchBody),
      reply: data(array(rawJsonSchema({ oneOf: [data(placedOrderReply), anyError] }))),
      errors: [invalidTicketError],
      changes: { commands: [], counter: orderCounter },
      handle: placeBatch,
    }),
    withExport(
      listOrdersRoute,
      orderExportParameters,
      exportOrders,
      ({ shipping }) => (shipping ? allowOperators("read", "fulfill") : allowOperators("read")),
      orderExportProblem,
    ),
    route("GET /orders/:number", {
      summary: "Get an order by its number.",
      allow: { ...allowScopesOrOpenMarket("read", "checkout"), buyers: true },
      parameter: orderPathParameter,
      query: {
        secret: parameter(
          "The `secret` from the reply that placed the order. In a market whose access is `open`, strangers can read orders. If that market has a token in `BAZAAR_TOKEN` or `data/token`, or the request came through a proxy, they need the order's secret to see its `customer` and `reference`. You can also send the secret in the header Order-Secret.",
          secret,
        ),
        ...freshnessParameters,
      },
      reply: data(orderReply),
      errors: ["forbidden", "order-not-found"],
      handle: lookUpOrder,
    }),
    route("POST /orders/:number/cancel", {
      summary:
        "Cancel an order, undo its effect on the stock, and record a refund of the amount that has not been refunded yet. Units that were shipped must be returned first.",
      allow: allowOperators("checkout"),
      parameter: orderPathParameter,
      query: dryRunQuery,
      body: cancellationBody,
      reply: data(orderReply),
      changes: {
        commands: ["cancel"],
        counter: {
          name: "bazaar_cancellations_total",
          help: "Answered requests to cancel orders by outcome.",
        },
      },
      handle: (call) =>
        submitShortForm(call, {
          kind: "cancel",
          order: call.parameter,
          ...buildWriteOffField(call.body.restock),
          ...(call.body.paidElsewhere && { paidElsewhere: true }),
          ...preconditionOf(call.body),
        }),
    }),
  ],
  replies: {
    placed: {
      show: (state, context) => placedOrderWithWarnings(state, context, secretOf(state.order, context)),
    },
    cancelled: {
      show: ({ order, position, at }, context) =>
        showChangedOrder({ order, position, cancelledAt: at }, context),
    },
    returned: { show: showChangedOrder },
    "order-state": { show: showChangedOrder },
  },
  refusals: { ...orderRefusals, ...preconditionRefusals },
  changes: {
    "order-placed": { order: orderReply },
    "order-cancelled": { order: orderReply },
    "units-written-off": {},
    ...orderEventSchemas,
  },
});
