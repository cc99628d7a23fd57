/**
 * Converts a query for orders into a filter for the store, resolving item names to ids, because the store knows items
 * only by id.
 */
import { orderNumber } from "../../lib/units.ts";
import { lookUpByCleanName, lookUpItem, variantsOf } from "../../market/items/item-table.ts";
import type { Market } from "../../market/state/market.ts";
import { normalizeForSearch } from "../../market/values/search-text.ts";
import type { Query } from "../../protocol/reads/read-request.ts";
import type { OrderFilter } from "../../storage/store/port.ts";

/**
 * Builds the store's filter for a query. Returns `undefined` if the query names an item that does not exist, so that no
 * order can match.
 */
export function buildOrderFilter(
  market: Market,
  query: Extract<Query, { kind: "orders" }>,
): OrderFilter | undefined {
  const { item, uses, customer, reference, after, before, time, search, owed, limit } = query;
  const found = item === undefined ? undefined : lookUpByCleanName(market, { kind: "name", name: item });
  if (item !== undefined && found === undefined) return undefined;
  const used = uses && lookUpByCleanName(market, { kind: "name", name: uses.item });
  if (uses !== undefined && used === undefined) return undefined;
  const { q, fulfillment } = search ?? {};
  return {
    ...(found !== undefined && { item: found.id }),
    ...(used && { uses: used.id }),
    ...(uses?.shippingMissed && { shippingMissed: true }),
    ...(customer !== undefined && { customer }),
    ...(reference !== undefined && { reference }),
    ...(q !== undefined && { search: { text: normalizeForSearch(q), items: itemsMatching(market, q) } }),
    ...(owed && { owed }),
    ...(query.isPayment && { isPayment: true }),
    ...(query.digest !== undefined && { digest: query.digest }),
    ...(query.unsettled && { unsettled: true }),
    ...(query.mayNeedStaff && { mayNeedStaff: true }),
    ...(fulfillment && { fulfillment }),
    ...(after !== undefined && { after: orderNumber(after) }),
    before: orderNumber(Math.min(before ?? market.nextOrder, market.nextOrder)),
    ...time,
    asOf: market.position,
    limit,
  };
}

/** Returns the ids of the items whose current name, SKU or product name equals this text. */
function itemsMatching(market: Market, text: string): ReadonlySet<number> {
  const items = [
    lookUpByCleanName(market, { kind: "name", name: text }),
    ...[text, text.toUpperCase()].map((sku) => lookUpItem(market, { kind: "sku", sku })),
    ...variantsOf(market, text),
  ];
  return new Set(items.flatMap((item) => item?.id ?? []));
}
