/**
 * Reads the stock figures for a live stream. It uses only item queries, which catalogs answer without involving the
 * leader.
 */

import { present } from "../../../lib/assert.ts";
import type { ItemId, Position } from "../../../lib/units.ts";
import { ownQuantity, stocksTakenPerUnit } from "../../../market/items/item-stock.ts";
import { isHidden, isRetired } from "../../../market/items/item-table.ts";
import { type ItemRow, itemsTable } from "../../../market/tables/rows.ts";
import { requestLimits } from "../../../market/values/request-limits.ts";
import type { ItemQuery } from "../../../protocol/reads/read-request.ts";
import { tryReadRows } from "../../http/reads/decoding.ts";
import type { ReadResult, ReplicaClient } from "../../http/services/replica-client.ts";

/** The item or product whose stock a browser watches. */
export interface WatchTarget {
  readonly kind: "item" | "product";
  readonly name: string;
  /** Whether the viewer is a buyer or a stranger, for whom hidden items are left out. */
  readonly isPublic: boolean;
}

export interface StockSnapshot {
  /** The JSON for the event's `items`, or undefined if no visible item matches. */
  readonly items: string | undefined;
  /** The items whose changes invalidate this result. */
  readonly dependencies: readonly ItemId[];
  /** A snapshot may take several queries. These two fields are the log positions of the first and the last answer. */
  readonly oldest: Position;
  readonly newest: Position;
}

/** Reads the stock of an item or product, at position `atLeast` or later. Resolves to undefined on a timeout. */
export async function readStock(
  replicas: Pick<ReplicaClient, "ask">,
  { kind, name, isPublic }: WatchTarget,
  atLeast: Position,
  deadlineMs: number,
): Promise<StockSnapshot | undefined> {
  let oldest: Position | undefined;
  let newest = atLeast;
  /** Reads all pages of a query. `queryAfter` builds the query for the next page from the rows read so far. */
  const readAll = async (queryAfter: (rows: readonly ItemRow[]) => ItemQuery) => {
    const rows: ItemRow[] = [];
    for (;;) {
      const query = queryAfter(rows);
      const recipient = query.kind === "items" ? "list" : "catalog";
      const found = await new Promise<ReadResult>((resolve) =>
        replicas.ask(query, { kind: "at-least", position: newest }, recipient, deadlineMs, resolve),
      );
      const page = found.kind === "rows" ? tryReadRows(found.rows, itemsTable.row) : undefined;
      if (found.kind === "failed" || page === undefined) return undefined;
      newest = found.position;
      oldest ??= newest;
      for (const row of page) rows.push(row);
      if (!found.more) return rows;
    }
  };

  const rows = await readAll((earlier) =>
    kind === "item"
      ? { kind, item: name }
      : {
          kind: "items",
          product: name,
          after: earlier.at(-1)?.id ?? 0,
          limit: requestLimits.variantsPerProduct,
        },
  );
  if (rows === undefined) return undefined;
  const usedIds = [...new Set(rows.flatMap(({ links }) => links?.uses?.map(({ id }) => id) ?? []))];
  const used =
    usedIds.length === 0
      ? []
      : await readAll(({ length }) => ({
          kind: "matching",
          ids: usedIds.slice(length),
          names: [],
          skus: [],
        }));
  if (used === undefined) return undefined;
  const visible = isPublic ? rows.filter((row) => !isHidden(row)) : rows;
  const usedById = new Map(used.map((row) => [row.id, row]));
  return {
    items:
      visible.length === 0
        ? undefined
        : JSON.stringify(visible.map((row) => toStockEventItem(row, usedById))),
    dependencies: [...rows.map(({ id }) => id), ...usedIds],
    oldest: oldest ?? newest,
    newest,
  };
}

/**
 * Builds an item's entry in a stock event. `held` is how many more units could be bought if all holds were released,
 * including holds on a bundle's components.
 */
function toStockEventItem(row: ItemRow, usedById: ReadonlyMap<ItemId, ItemRow>): object {
  const product = row.links?.product;
  const stocks = stocksTakenPerUnit(row).map(({ id, units }) => {
    return { item: id === row.id ? row : present(usedById.get(id), "a used item"), units };
  });
  const allowedBy = (count: (item: ItemRow) => number): number =>
    isRetired(row) ? 0 : Math.min(...stocks.map(({ item, units }) => Math.floor(count(item) / units)));
  const available = allowedBy(ownQuantity);
  return {
    name: row.name,
    available,
    held: allowedBy((item) => ownQuantity(item) + (item.held ?? 0)) - available,
    options: product && Object.fromEntries(product.options.map(({ name, value }) => [name, value])),
  };
}
