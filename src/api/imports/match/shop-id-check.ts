/**
 * Uses a shop platform's ids to rule out false alarms about corrected names. A new row `Ceramic mug` resembles the
 * market's `Cermaic mug`. But if both come from the same shop, and the shop has different ids for them, they are two
 * products.
 *
 * The market stores the shop's ids with each imported item, as its *source*: the platform's name (`system`), a digest
 * for the product, and a digest for the item within it (`variant`).
 */

import type { ItemSource } from "../../../features/imports/sources.ts";
import type { ItemFileRow } from "../interpret/columns/item-row.ts";
import type { SimilarPair } from "./item-likeness.ts";
import type { MarketLookup } from "./market-lookup.ts";

/** Whether a shop exported the row with an id or a product key, and not just with a name. */
export const hasShopId = ({ shopExportIdentity }: ItemFileRow): boolean =>
  shopExportIdentity !== undefined && shopExportIdentity.knownBy !== "name";

/** Loads the sources of the pairs' items. Returns a test of whether a pair's row may be merged with its item. */
export async function loadShopIdCheck(
  pairs: readonly SimilarPair[],
  market: MarketLookup,
): Promise<(pair: SimilarPair) => boolean> {
  const ids = pairs.filter(({ row }) => hasShopId(row)).map(({ item }) => item.id);
  const stored = ids.length > 0 ? await market.sources({ ids, handles: [], products: [] }) : [];
  const sourcesByItemId = new Map(stored.map(({ item, source }) => [item, source]));
  return ({ row, item }) => !hasShopId(row) || !areDistinctInShop(row, sourcesByItemId.get(item.id));
}

function areDistinctInShop(row: ItemFileRow, itemSource: ItemSource | undefined): boolean {
  const identity = row.shopExportIdentity;
  if (identity === undefined || itemSource?.system !== identity.source.system) return false;
  // A row with the item's ids would have matched the item, and would not be new. So the ids differ, unless they were
  // only stored in another form. Bazaar 0.4 used another form for items with a permanent id, and for variants that
  // share their stock. `alternativeSources` has the row's ids in that form.
  const mayHaveOlderForm = identity.permanentId !== undefined || row.usesPool === true;
  const hasIdInOlderForm = identity.alternativeSources.some(
    ({ variant }) => variant !== "" && variant === itemSource.variant,
  );
  return !(mayHaveOlderForm && hasIdInOlderForm);
}
