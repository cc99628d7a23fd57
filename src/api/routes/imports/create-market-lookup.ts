/** Answers an import's queries from the market's tables. Each rejects with `TableUnavailable` if no answer comes. */

import { type JournalChange, schema } from "../../../app/schema.ts";
import { foundSource } from "../../../features/imports/sources.ts";
import { importLimits } from "../../../imports/findings/limits.ts";
import type { ItemEvent, MarketLookup } from "../../../imports/match/candidate-items.ts";
import type { Codec } from "../../../lib/codec.ts";
import { defaultLocation } from "../../../market/items/item-stock.ts";
import { itemsTable } from "../../../market/tables/rows.ts";
import type { Query } from "../../../protocol/reads/read-request.ts";
import { type TableReads, TableUnavailable } from "../../http/exports/table-reads.ts";
import { tryReadRows } from "../../http/reads/decoding.ts";

/** The results may be stale when the import is submitted. That is safe, because the market detects changed values. */
export function createMarketLookup(reads: TableReads): MarketLookup {
  /** Runs one kind of query, and decodes each result with the codec `row`. The kind `matching` returns items. */
  async function lookUp<Row>(
    kind: "matching" | "item-sources" | "item-relatives",
    keys: Readonly<Record<string, readonly unknown[]>>,
    row: Codec<Row>,
  ): Promise<Row[]> {
    const keyCount = Object.values(keys).flat().length;
    if (keyCount <= importLimits.keysPerQuery) {
      const server = kind === "matching" ? "catalog" : "replica";
      const { rows: encoded, more: isTruncated } = await reads.query({ kind, ...keys } as Query, server);
      const rows = isTruncated ? undefined : tryReadRows(encoded, row);
      if (rows !== undefined) return [...rows];
      if (!isTruncated || keyCount <= 1) throw new TableUnavailable();
    }
    // The keys or the result do not fit in one message, which happens with items at many locations. So the query is
    // split in two. The keys are numbered across all lists: one half takes the even numbers, and the other the odd.
    const lookUpHalf = (parity: number) => {
      let index = 0;
      const halve = (all: readonly unknown[]) => all.filter(() => index++ % 2 === parity);
      const entries = Object.entries(keys).map(([name, all]) => [name, halve(all)]);
      return lookUp(kind, Object.fromEntries(entries), row);
    };
    return [...(await lookUpHalf(0)), ...(await lookUpHalf(1))];
  }
  return {
    items: (keys) => lookUp("matching", keys, itemsTable.row),
    sources: (keys) => lookUp("item-sources", keys, foundSource),
    sourcesWithAllVariants: (keys) => lookUp("item-relatives", keys, foundSource),
    async *itemEvents(after) {
      for await (const { rows } of reads.changePages({}, after))
        for (const { position, changes } of rows) yield* changes.flatMap((one) => eventsOf(one, position));
    },
  };
}

function eventsOf(change: JournalChange, position: number): ItemEvent[] {
  const isEdit = change.kind === "item-added" || change.kind === "item-changed";
  const moved = schema.stockMovements(change).flatMap((movement) => {
    const {
      id,
      location = defaultLocation,
      quantity,
      held,
      aside = 0,
      committed = 0,
      displaced = 0,
    } = movement;
    return quantity + held + aside + committed + displaced === 0
      ? []
      : { id, position, isEdit, movedAt: location };
  });
  return isEdit ? [{ id: change.item.id, position, isEdit }, ...moved] : moved;
}
