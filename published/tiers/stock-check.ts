/** Decides whether an item's stock allows an order. In some designs the catalog does this, in others the order server. */
import type { MarketDefinition } from "../../src/market/definition/definition.ts";
import type { CourseItem, OrderRequest, RefusalReason, Reply } from "../protocol/messages.ts";

/** The market rules that the published protocols support. */
export type CourseRules = Pick<MarketDefinition, "sides" | "items" | "maxQuantity" | "restock">;

export type Refusal = Extract<Reply, { kind: "refused" }>;

/** Returns why the order cannot be carried out, or `undefined` if it can. */
export function checkStock(
  { side, quantity }: OrderRequest,
  item: CourseItem | undefined,
  { sides, maxQuantity = Number.POSITIVE_INFINITY }: CourseRules,
): Refusal | undefined {
  if (item === undefined) return refusal("item-not-found");
  if (!sides.includes(side)) return refusal("side-not-allowed");
  const available = side === "buy" ? item.quantity : maxQuantity - item.quantity;
  if (quantity <= available) return undefined;
  return refusal(side === "buy" ? "insufficient-stock" : "max-quantity-exceeded", available);
}

export function refusal(reason: RefusalReason, available?: number): Refusal {
  return { kind: "refused", reason, ...(available !== undefined && { available }) };
}
