/** The HTTP routes of the change feed, and of an order's history. */

import { csvStyleParameters, withExport } from "../../http/exported.ts";
import { featureApi } from "../../http/feature-api.ts";
import { periodParameters } from "../../http/period.ts";
import { allowOperators } from "../../http/request/caller.ts";
import { route } from "../../http/route.ts";
import { describe } from "../../http/schemas/reader.ts";
import { anyChange, array, data, integer, reply, string } from "../../http/schemas/replies.ts";
import {
  fulfillmentFields,
  orderEventSchemas,
  orderPathParameter,
  orderReply,
  pickedParts,
  returnInFeed,
} from "../orders/fields/schemas.ts";
import { ChangeReads, changeFilters } from "./change-reads.ts";
import { exportStockMovements } from "./export-stock-movements.ts";
import { readOrderHistory } from "./order-history.ts";

const listChangesRoute = route("GET /changes", {
  summary:
    "Read the change feed, which lists every change of the market once, oldest first. Even the last page has a `Link` header, which leads to future changes. With `before`, it reads backward, and the last page has no link.",
  allow: allowOperators("read"),
  query: changeFilters,
  reply: reply(
    { data: array(anyChange), next: string },
    {
      stockDependsOn: describe(
        "If `name` is a bundle, these are the names of its current components. Their changes also change the bundle's stock, but are listed under their own names, so follow those too. It is absent with `prices=only`.",
        array(string),
      ),
    },
  ),
  errors: ["item-not-found", "position-lost"],
  handle: (call, reads: ChangeReads) => reads.list(call),
});

const orderHistoryRoute = route("GET /orders/:number/history", {
  summary:
    "List the changes of one order, oldest first, such as its placing, fulfillments, refunds, returns and cancellation.",
  allow: allowOperators("read", "checkout"),
  parameter: orderPathParameter,
  query: {},
  reply: data(array(anyChange)),
  errors: ["order-not-found"],
  handle: readOrderHistory,
});

const changeBeforeRestoreSchema = reply(
  {
    position: describe(
      "If a restore has carried this change over, this is the position that it had in the old market.",
      integer,
    ),
    kind: string,
    number: describe("The order's number.", integer),
  },
  {
    order: orderReply,
    returned: returnInFeed,
    ...orderEventSchemas["order-refunded"],
    ...orderEventSchemas["refund-reversed"],
    fulfillment: reply(
      { number: integer, id: integer },
      { lines: fulfillmentFields.lines, location: string, parts: pickedParts, tracking: string },
    ),
  },
);

export const api = featureApi({
  start: (context) => new ChangeReads(context),
  routes: [
    withExport(listChangesRoute, { ...periodParameters, ...csvStyleParameters }, exportStockMovements),
    orderHistoryRoute,
  ],
  changes: {
    "change-carried": {
      original: describe(
        "When you restore a market to an earlier time, Bazaar keeps some later changes of orders, such as refunds and parcels. The feed shows each as a `change-carried`, with the kept change in this field. Do not pay such a refund or ship such a parcel again.",
        changeBeforeRestoreSchema,
      ),
    },
  },
});
