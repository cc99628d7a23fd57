/** `GET /orders/<number>`: looks up one order, and hides its customer and hidden items from callers who may not see them. */

import type { OrderNumber } from "../../../../lib/units.ts";
import { isHidden } from "../../../../market/items/item-table.ts";
import type { OrderState } from "../../../../market/tables/rows.ts";
import { readItemRows, readOrders } from "../../../http/reads/decoding.ts";
import { uncachedHeaders } from "../../../http/reads/read-services.ts";
import { callerAudience } from "../../../http/request/caller.ts";
import {
  addPositionHeader,
  rejectRequest,
  respondData,
  respondProblem,
} from "../../../http/request/http-context.ts";
import { isVisibleToCaller } from "../../../http/request/own-customer.ts";
import { orderNotFound } from "../../../http/request/problem.ts";
import type { Call } from "../../../http/route.ts";
import { maySeeCustomer, redactForStrangers } from "./order-privacy.ts";

export function lookUpOrder({
  context,
  http,
  parameter: number,
  query,
  consistency,
}: Call<OrderNumber, { readonly secret?: string }>): void {
  const maySee = maySeeCustomer(context, http, number, query.secret);
  if (typeof maySee !== "boolean") return rejectRequest(http, maySee);
  const seesCustomer = maySee || http.translator?.omitsCustomer === true;
  // A dialect shows an order as it was placed (`findOrder`).
  const isDialectQuery = http.translator !== undefined;
  return context.lookups.run({
    http,
    query: { kind: "order", number },
    consistency,
    decode: (rows) => readOrders(rows)[0],
    showsFixedFields: isDialectQuery,
    answer({ row: state, position: at }) {
      const headers = uncachedHeaders(context, http, consistency.stale);
      const notFound = (): void =>
        respondProblem(http, orderNotFound(number), addPositionHeader(headers, at));
      if (state === undefined || !isVisibleToCaller(http, state.order)) return notFound();
      const { position } = isDialectQuery ? state.order : (state.cancellation ?? state.order);
      const show = (visible: OrderState): void =>
        respondData(
          http,
          context.renderer.for(callerAudience(http.caller)).order(visible),
          addPositionHeader(headers, position),
        );
      if (seesCustomer) return show(state);
      // Anybody can guess an order's number. So an order with a hidden item is shown only with its secret.
      return context.lookups.run({
        http,
        query: { kind: "matching", ids: state.order.lines.map(({ id }) => id), names: [], skus: [] },
        consistency,
        decode: (rows) => readItemRows(rows).find(isHidden),
        answer: ({ row: hidden }) => (hidden === undefined ? show(redactForStrangers(state)) : notFound()),
      });
    },
  });
}
