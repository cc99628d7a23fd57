/** Knows when units last left or arrived. It reads the changes since a count sheet's export once, and only if it must. */

import type { ItemRow } from "../../market/tables/rows.ts";
import type { ExportRecord, ItemFileRow } from "../interpret/columns/item-row.ts";
import type { MarketLookup } from "../match/candidate-items.ts";

export class RecentStockMovements {
  /** By item id and location, the log position of the last movement. */
  readonly #last = new Map<string, number>();
  /** The changes after this position have been read. */
  #readAfter = Number.POSITIVE_INFINITY;

  async readFor({ stocks = [] }: ItemFileRow, item: ItemRow, market: MarketLookup): Promise<void> {
    const start = stocks.find(({ atExport }) => atExport)?.atExport?.position;
    if (typeof start !== "number" || start >= Math.min(item.changed, this.#readAfter)) return;
    for await (const { id, position, movedAt } of market.itemEvents(start)) {
      if (position > this.#readAfter) break;
      const key = `${id} ${movedAt}`;
      if (movedAt !== undefined) this.#last.set(key, Math.max(position, this.#last.get(key) ?? 0));
    }
    this.#readAfter = start;
  }

  lastSince(start: ExportRecord["position"], { id }: ItemRow, location: string): number | undefined {
    const last = this.#last.get(`${id} ${location}`) ?? 0;
    return typeof start === "number" && last > start ? last : undefined;
  }
}
