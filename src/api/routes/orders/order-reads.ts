/** `GET /orders/<number>`. */

import type { OrderNumber } from "../../../lib/units.ts";
import { audienceOf } from "../../http/exchange/caller.ts";
import { reject, respondData, respondProblem, withPosition } from "../../http/exchange/http-exchange.ts";
import { isOwn } from "../../http/exchange/own-customer.ts";
import { orderNotFound } from "../../http/exchange/problem.ts";
import { readOrders } from "../../http/reads/decoding.ts";
import { uncachedHeaders } from "../../http/reads/read-services.ts";
import type { Call } from "../../http/route.ts";
import { forStrangers, maySeeCustomer } from "./order-privacy.ts";

export function lookUpOrder({
  context,
  exchange,
  parameter: number,
  query,
  consistency,
}: Call<OrderNumber, { readonly secret?: string }>): void {
  const maySee = maySeeCustomer(context, exchange, number, query.secret);
  if (typeof maySee !== "boolean") return reject(exchange, maySee);
  const seesCustomer = maySee || exchange.translator?.omitsCustomer === true;
  return context.lookups.run({
    exchange,
    query: { kind: "order", number },
    consistency,
    decode: (rows) => readOrders(rows)[0],
    inOldState: ({ cancellation }) => (cancellation === undefined ? "aged" : "final"),
    answer({ row: state, position: at, aged }) {
      const headers = uncachedHeaders(context, exchange, aged);
      if (state === undefined || !isOwn(exchange, state.order))
        return respondProblem(exchange, orderNotFound(number), withPosition(headers, at));
      const { position } = state.cancellation ?? state.order;
      const visible = seesCustomer ? state : forStrangers(state);
      return respondData(
        exchange,
        context.renderer.for(audienceOf(exchange.caller)).order(visible),
        withPosition(headers, position),
      );
    },
  });
}
