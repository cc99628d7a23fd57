/** Decides whether an item's stock allows an order. In some designs the catalog does this, in others the order server. */

import type { MarketDefinition } from "../../src/market/definition/definition.ts";
import { requestLimits } from "../../src/market/values/request-limits.ts";
import type { MarketItems } from "../protocol/market-items.ts";
import type { CourseItem, ItemChange, OrderRequest, Refusal, Reply } from "../protocol/messages.ts";

/** The market rules that the published protocols support. */
export type CourseRules = Pick<MarketDefinition, "sides" | "items" | "maxQuantity" | "restock">;

/** Returns why the order cannot be carried out, or `undefined` if it can. */
export function checkStock(
  { side, quantity }: OrderRequest,
  item: CourseItem | undefined,
  { sides, maxQuantity = requestLimits.stockMax }: CourseRules,
): Refusal | undefined {
  if (item === undefined) return refusal("item-not-found");
  if (!sides.includes(side)) return refusal("side-not-allowed");
  const available = side === "buy" ? item.quantity : maxQuantity - item.quantity;
  if (quantity <= available) return undefined;
  return refusal(side === "buy" ? "insufficient-stock" : "max-quantity-exceeded", available);
}

export function refusal(reason: Refusal["reason"], available?: number): Refusal {
  return { kind: "refused", reason, ...(available !== undefined && { available }) };
}

/** The change of the stock that carries out an order. */
export function changeFor({ name, side, quantity, reference }: OrderRequest): ItemChange {
  return { name, delta: side === "buy" ? -quantity : quantity, traded: quantity, reference };
}

/** Turns a catalog's reply to that change into the reply to the order. */
export function tradeReply(wish: OrderRequest, changed: Reply, items: MarketItems): Reply {
  if (changed.kind === "done") return { kind: "traded", wish };
  if (changed.kind !== "item") return changed;
  const { priceMinor } = changed.item;
  const isListed = priceMinor === items.find(wish.name)?.priceMinor;
  return { kind: "traded", wish, ...(!isListed && { changedPriceMinor: priceMinor }) };
}
