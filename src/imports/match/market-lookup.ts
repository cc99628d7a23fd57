/** The read queries with which an import finds the existing items that its rows may refer to. */

import type { FoundSource } from "../../features/imports/sources.ts";
import type { ItemRow } from "../../market/tables/rows.ts";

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
