/** Decides whether the caller may place an order, alone or in a batch. */

import type { OrderRequest } from "../../../../features/orders/order-request.ts";
import { allowOperators } from "../../../http/request/caller.ts";
import type { HttpContext } from "../../../http/request/http-context.ts";
import type { WriteCounterDefinition } from "../../../http/request/metrics.ts";
import { type Problem, problem } from "../../../http/request/problem.ts";
import type { RouteContext } from "../../../http/route-context.ts";

export const orderCounter: WriteCounterDefinition = {
  name: "bazaar_orders_total",
  help: "Answered orders by outcome. Each order of a batch counts, and so does the confirmation of a hold.",
  done: "placed",
};

const sellOrdersForbiddenProblem = problem(
  "unauthorized",
  'Orders of type "sell" need a key with the scopes "checkout" and "stock".',
);

/** What an order or batch does that needs a permission. */
export interface OrderTraits {
  readonly sells: boolean;
  readonly hasAdjustments: boolean;
}

export function orderTraits({ side, adjustments }: OrderRequest): OrderTraits {
  return { sells: side === "sell", hasAdjustments: adjustments !== undefined };
}

/**
 * Returns an error if these orders cannot be accepted. There are two causes:
 * - They have adjustments, which only the shop may set.
 * - They are sell orders, which raise the stock, and `--guard-sells` limits those to the operator and the `stock`
 *   scope.
 */
export function ordersProblem(
  context: RouteContext,
  { caller }: HttpContext,
  { sells, hasAdjustments }: OrderTraits,
): Problem | undefined {
  const refused = hasAdjustments ? caller.lacks(allowOperators("checkout")) : undefined;
  if (refused !== undefined) return refused;
  if (context.config.guardsSells !== true || !sells) return undefined;
  // Refuse strangers explicitly, because the permission check alone may let them through: a market without an operator
  // token may have been switched to open access since it started.
  return (
    caller.lacks(allowOperators("stock")) ??
    (caller.actor === undefined ? sellOrdersForbiddenProblem : undefined)
  );
}
