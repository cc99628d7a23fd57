/** Answers queries about items from any item table: a replica's market or a catalog's copy. */

import { unreachable } from "../../lib/assert.ts";
import { itemId } from "../../lib/units.ts";
import { ItemRanking, type RankableItem } from "../../market/items/item-ranking.ts";
import type { ItemReference } from "../../market/items/item-reference.ts";
import { ItemSearch } from "../../market/items/item-search.ts";
import { withComponentStock } from "../../market/items/item-stock.ts";
import {
  type ItemTable,
  lookUpByCleanName,
  lookUpItem,
  type NamedItem,
} from "../../market/items/item-table.ts";
import { type ItemRow, itemsTable } from "../../market/tables/rows.ts";
import type { ListTask } from "./list-queue.ts";
import { emptyPage, encodeRow, encodeRows, type Page, type WriteRow } from "./pages.ts";
import type { ItemQuery } from "./read-request.ts";

/**
 * Runs an item query. Returns the page of results, or for a list, a task that computes the page in steps. `current`
 * returns the current item table, and `rowOf` returns an item's stored row.
 */
export function queryItems<I extends RankableItem>(
  current: () => ItemTable<I>,
  rowOf: (item: I) => ItemRow,
  query: ItemQuery,
): Page | ListTask {
  const table = current();
  const write: WriteRow<I> = (writer, item) =>
    itemsTable.row.write(writer, withComponentStock(current().items, rowOf(item)));
  switch (query.kind) {
    case "position":
      return emptyPage;
    case "item": {
      const item = lookUpByCleanName(table, toItemReference(query.item));
      return item === undefined ? emptyPage : encodeRow(item, write);
    }
    case "sku": {
      const item = lookUpItem(table, { kind: "sku", sku: query.sku });
      return item === undefined ? emptyPage : encodeRow(item, write);
    }
    case "matching": {
      const found = new Set<I>();
      const add = (item: I | undefined): unknown => item && found.add(item);
      for (const id of query.ids) add(table.items[id - 1]);
      for (const name of query.names) add(lookUpByCleanName(table, { kind: "name", name }));
      for (const sku of query.skus) add(lookUpItem(table, { kind: "sku", sku }));
      return encodeRows([...found], write);
    }
    case "items":
      return createItemListTask(current, write, query);
    case "ranked-items":
      return createRankingTask(current, write, query);
    default:
      return unreachable(query);
  }
}

/**
 * Creates a task that lists items in the order of their ids. The resulting page is a consistent snapshot, because all
 * its rows are encoded in a single turn of the event loop.
 */
function createItemListTask<I extends NamedItem>(
  current: () => ItemTable<I>,
  write: WriteRow<I>,
  query: Extract<ItemQuery, { kind: "items" }>,
): ListTask {
  const filter = { ...query, after: itemId(query.after) };
  let search: ItemSearch<I> | undefined;
  return (isTimeUp) => {
    const table = current();
    if (search?.table !== table) search = new ItemSearch(table, filter);
    const items = search.run(isTimeUp);
    return items && encodeRows(items, write);
  };
}

/**
 * Creates a task that lists items sorted by name, stock or units sold. The resulting page is not a consistent snapshot:
 * its items may have been read at different moments.
 */
function createRankingTask<I extends RankableItem>(
  current: () => ItemTable<I>,
  write: WriteRow<I>,
  { afterValue, afterId, ...query }: Extract<ItemQuery, { kind: "ranked-items" }>,
): ListTask {
  const { sort } = query;
  const after = afterValue !== undefined &&
    afterId !== undefined && {
      value: sort === "name" ? afterValue : Number(afterValue),
      id: itemId(afterId),
    };
  let ranking: ItemRanking<I> | undefined;
  return (isTimeUp) => {
    const table = current();
    if (ranking?.table !== table) ranking = new ItemRanking(table, { ...query, ...(after && { after }) });
    const items = ranking.run(isTimeUp);
    return items && encodeRows(items, write);
  };
}

function toItemReference(item: string | number): ItemReference {
  return typeof item === "string" ? { kind: "name", name: item } : { kind: "id", id: itemId(item) };
}
