/** `GET /orders/<number>`: looks up one order, and hides its customer from callers who may not see it. */

import type { OrderNumber } from "../../../../lib/units.ts";
import { readOrders } from "../../../http/reads/decoding.ts";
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
      if (state === undefined || !isVisibleToCaller(http, state.order))
        return respondProblem(http, orderNotFound(number), addPositionHeader(headers, at));
      const { position } = isDialectQuery ? state.order : (state.cancellation ?? state.order);
      const visible = seesCustomer ? state : redactForStrangers(state);
      return respondData(
        http,
        context.renderer.for(callerAudience(http.caller)).order(visible),
        addPositionHeader(headers, position),
      );
    },
  });
}
