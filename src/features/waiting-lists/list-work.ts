/** Estimates what it costs a command to search the waiting lists (market/values/work.ts). */
import { bytes, varint } from "../../lib/codec.ts";
import { query } from "../../market/core/query.ts";
import { stocksTakenPerUnit } from "../../market/items/item-stock.ts";
import { type Market, tableIndexOf } from "../../market/state/market.ts";
import { takenLines, type UnitsRequest } from "../holds/taken-lines.ts";
import { decodeOrderRequests } from "../orders/encoded-orders.ts";
import { waitingListTable } from "./tables.ts";

/**
 * Searching this many waiting lists counts as one unit of work. That is enough to keep log entries and the parts of a
 * batch short. With the real cost, concurrent requests could fill the leader's queue.
 */
const listsPerWorkUnit = 20;

const countLists = (market: Market): number => tableIndexOf(market, waitingListTable).byItem.size;

/** Estimates the cost of searching the waiting lists of all bundles that share stock with these lines. */
export function estimateListWork(market: Market, { lines, side }: UnitsRequest): number {
  const lists = countLists(market);
  if (side === "sell" || lists < listsPerWorkUnit) return 0;
  const stocks = takenLines(market, lines).flatMap(({ item }) =>
    stocksTakenPerUnit(item).map(({ id }) => id),
  );
  let bundles = 0;
  for (const id of new Set(stocks)) bundles += market.users.get(id)?.size ?? 0;
  return Math.floor(Math.min(bundles, lists) / listsPerWorkUnit);
}

/**
 * Runs `estimateListWork` for each encoded order of a batch (`EncodedOrders.bodies`). Returns one row per order, or none
 * if the market has too few lists to matter.
 */
export const listWorkQuery = query({
  kind: "waiting-list-work",
  code: 112,
  fields: { orders: bytes },
  row: varint(),
  run: (market, { orders }) =>
    countLists(market) < listsPerWorkUnit
      ? []
      : decodeOrderRequests(orders).map((order) => estimateListWork(market, order)),
});
