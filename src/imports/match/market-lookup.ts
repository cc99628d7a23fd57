/**
 * The read queries with which an import finds the existing items that its rows may refer to. Each query rejects with
 * `TableUnavailable` if the market does not answer.
 */

import { type TableReads, TableUnavailable } from "../../api/http/exports/table-reads.ts";
import { tryReadRows } from "../../api/http/reads/decoding.ts";
import { type FoundSource, foundSource } from "../../features/imports/sources.ts";
import type { Codec } from "../../lib/codec.ts";
import { type ItemRow, itemsTable } from "../../market/tables/rows.ts";
import type { Query } from "../../protocol/reads/read-request.ts";
import { importLimits } from "../findings/limits.ts";

/** The lists of values to search for, such as `{ ids: [7], names: ["Tea"], skus: [] }`. */
type Keys<Names extends string> = {
  readonly [Name in Names]: readonly (Name extends "ids" ? number : string)[];
};

/**
 * An item's *source* is its identity in the file that it was imported from: a digest for its product (`handle`), and
 * one for the item within it (`variant`).
 */
export interface MarketLookup {
  /** Returns the items that have any of these ids, names or skus. */
  items(keys: Keys<"ids" | "names" | "skus">): Promise<ItemRow[]>;
  /** Returns the sources of the items with these ids or handles, and of the *first* variant of each named product. */
  sources(keys: Keys<"ids" | "handles" | "products">): Promise<FoundSource[]>;
  /** Returns the sources of the items with these variant digests, and of *all* variants of each named product. */
  sourcesWithAllVariants(keys: Keys<"variants" | "products">): Promise<FoundSource[]>;
}

/**
 * The results may be stale by the time the import is submitted, which is safe because the market detects changed items
 * then.
 */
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
      const entries = Object.entries(keys).map(([name, all]) => [
        name,
        all.filter(() => index++ % 2 === parity),
      ]);
      return lookUp(kind, Object.fromEntries(entries), row);
    };
    return [...(await lookUpHalf(0)), ...(await lookUpHalf(1))];
  }
  return {
    items: (keys) => lookUp("matching", keys, itemsTable.row),
    sources: (keys) => lookUp("item-sources", keys, foundSource),
    sourcesWithAllVariants: (keys) => lookUp("item-relatives", keys, foundSource),
  };
}
