/** Which orders a front-end accepts, one by one or in batches. */

import type { OrderRequest } from "../../../features/orders/order-request.ts";
import { correctionsSince, integritySince, stockSince } from "../../../market/versions.ts";
import { allowOperators } from "../../http/request/caller.ts";
import type { HttpContext } from "../../http/request/http-context.ts";
import { type Problem, problem, unsupported } from "../../http/request/problem.ts";
import type { RouteContext } from "../../http/route-context.ts";

const sellOrdersForbidden = problem(
  "unauthorized",
  "Orders of type sell need a key with the scopes checkout and stock.",
);

/** The properties of orders that decide whether they are accepted at present. */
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
 * Returns the error if these orders cannot be accepted at present. The market may not support their fields yet. Only
 * the shop sets adjustments. The market may also let only clients with its token or the scope `stock` sell, which
 * raises a stock.
 */
export function ordersProblem(
  context: RouteContext,
  { caller }: HttpContext,
  { namesSku, namesLocations, sells, hasAdjustments, adjustsShipping, hasMetadata }: OrderTraits,
): Problem | undefined {
  const refused =
    (namesSku ? unsupported(context.replicas.rules, 2, "skus") : undefined) ??
    (namesLocations ? unsupported(context.replicas.rules, stockSince, "locations") : undefined) ??
    (hasAdjustments || hasMetadata
      ? unsupported(context.replicas.rules, integritySince, "adjustments and metadata")
      : undefined) ??
    (adjustsShipping
      ? unsupported(context.replicas.rules, correctionsSince, "discounts and taxes of the shipping")
      : undefined) ??
    (hasAdjustments ? caller.lacks(allowOperators("checkout")) : undefined);
  if (refused !== undefined) return refused;
  if (context.config.guardsSells !== true || !sells) return undefined;
  // A market without a token may have been opened since its start.
  return (
    caller.lacks(allowOperators("stock")) ?? (caller.actor === undefined ? sellOrdersForbidden : undefined)
  );
}
