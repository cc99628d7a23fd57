/** The questions that an import asks the market about its items. Each rejects with `TableUnavailable` if it gets no answer. */

import { type FoundSource, foundSource } from "../../../features/imports/sources.ts";
import type { Codec } from "../../../lib/codec.ts";
import { type ItemRow, itemsTable } from "../../../market/tables/rows.ts";
import { correctionsSince, integritySince } from "../../../market/versions.ts";
import type { Query } from "../../../protocol/reads/read-request.ts";
import { type TableReads, TableUnavailable } from "../../http/exports/table-reads.ts";
import { tryReadRows } from "../../http/reads/decoding.ts";
import { importLimits } from "../findings/limits.ts";

type Keys<Names extends string> = {
  readonly [Name in Names]: readonly (Name extends "ids" ? number : string)[];
};

/** `sources` and `relatives` find items by their ids in other shop systems. Older rules versions lack them. */
export interface MarketLookup {
  items(keys: Keys<"ids" | "names" | "skus">): Promise<ItemRow[]>;
  readonly sources?: (keys: Keys<"ids" | "handles" | "products">) => Promise<FoundSource[]>;
  readonly relatives?: (keys: Keys<"variants" | "products">) => Promise<FoundSource[]>;
}

/** If the items change between a look-up and the import, the market detects that. */
export function createMarketLookup(reads: TableReads, hasRules: (since: number) => boolean): MarketLookup {
  async function lookUp<Row>(
    kind: "matching" | "item-sources" | "item-relatives",
    keys: Readonly<Record<string, readonly unknown[]>>,
    row: Codec<Row>,
  ): Promise<Row[]> {
    const keyCount = Object.values(keys).flat().length;
    if (keyCount <= importLimits.keysPerQuery) {
      const found = await reads.query(
        { kind, ...keys } as Query,
        kind === "matching" ? "catalog" : "replica",
      );
      const rows = found.more ? undefined : tryReadRows(found.rows, row);
      if (rows !== undefined) return [...rows];
      if (!found.more || keyCount <= 1) throw new TableUnavailable();
    }
    // The keys or their result do not fit in one message, as happens with items at many locations, so split the query.
    const half = (wanted: number) => {
      let index = 0;
      const entries = Object.entries(keys).map(([name, all]) => [
        name,
        all.filter(() => index++ % 2 === wanted),
      ]);
      return lookUp(kind, Object.fromEntries(entries), row);
    };
    return [...(await half(0)), ...(await half(1))];
  }
  return {
    items: (keys) => lookUp("matching", keys, itemsTable.row),
    ...(hasRules(integritySince) && { sources: (keys) => lookUp("item-sources", keys, foundSource) }),
    ...(hasRules(correctionsSince) && { relatives: (keys) => lookUp("item-relatives", keys, foundSource) }),
  };
}
