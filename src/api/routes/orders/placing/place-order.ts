/**
 * Decides whether a front-end accepts an order, alone or in a batch, given the caller and the market's rules version.
 */

import type { OrderRequest } from "../../../../features/orders/order-request.ts";
import { correctionsSince, integritySince, stockSince } from "../../../../market/versions.ts";
import { allowOperators } from "../../../http/request/caller.ts";
import type { HttpContext } from "../../../http/request/http-context.ts";
import type { WriteCounterDefinition } from "../../../http/request/metrics.ts";
import { type Problem, problem, rulesVersionProblem } from "../../../http/request/problem.ts";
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

/** Which optional features an order or batch uses. Each of them requires a minimum rules version or a permission. */
export interface OrderTraits {
  readonly namesSku: boolean;
  readonly namesLocations: boolean;
  readonly sells: boolean;
  readonly hasAdjustments: boolean;
  readonly adjustsShipping: boolean;
  readonly hasMetadata: boolean;
}

export function orderTraits({ lines, side, sourcing, adjustments, metadata }: OrderRequest): OrderTraits {
  return {
    namesSku: lines.some(({ item }) => item.kind === "sku"),
    namesLocations: sourcing !== undefined,
    sells: side === "sell",
    hasAdjustments: adjustments !== undefined,
    adjustsShipping: adjustments?.some(({ of }) => of) === true,
    hasMetadata: metadata !== undefined,
  };
}

/**
 * Returns an error if these orders cannot be accepted. There are three causes:
 * - The market's rules version does not support one of their fields yet.
 * - They have adjustments, which only the shop may set.
 * - They are sell orders, which raise the stock, and `--guard-sells` limits those to the operator and the `stock`
 *   scope.
 */
export function ordersProblem(
  context: RouteContext,
  { caller }: HttpContext,
  { namesSku, namesLocations, sells, hasAdjustments, adjustsShipping, hasMetadata }: OrderTraits,
): Problem | undefined {
  const refused =
    (namesSku ? rulesVersionProblem(context.replicas.rules, 2, "skus") : undefined) ??
    (namesLocations ? rulesVersionProblem(context.replicas.rules, stockSince, "locations") : undefined) ??
    (hasAdjustments || hasMetadata
      ? rulesVersionProblem(context.replicas.rules, integritySince, "adjustments and metadata")
      : undefined) ??
    (adjustsShipping
      ? rulesVersionProblem(
          context.replicas.rules,
          correctionsSince,
          "discounts and taxes on shipping charges",
        )
      : undefined) ??
    (hasAdjustments ? caller.lacks(allowOperators("checkout")) : undefined);
  if (refused !== undefined) return refused;
  if (context.config.guardsSells !== true || !sells) return undefined;
  // Refuse strangers explicitly, because the permission check alone may let them through: a market without an operator
  // token may have been switched to open access since it started.
  return (
    caller.lacks(allowOperators("stock")) ??
    (caller.actor === undefined ? sellOrdersForbiddenProblem : undefined)
  );
}
