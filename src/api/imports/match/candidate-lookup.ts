/**
 * Fetches the *candidates* for a batch of imported rows: all existing items that the rows may refer to. The rows can
 * then be matched without further queries. This file decides no match, so it fetches generously.
 *
 * For the row `Mug` with the size `Large` and the sku `M-L`, `lookUpCandidates` fetches:
 * 1. the relatives of the row: the variants of the product `Mug`, and the items that a row `Mug` once added;
 * 2. the items called `Mug` or `Mug - Large`, and the item with the sku `M-L`;
 * 3. all variants of that last item's product, if that item is not `Large`.
 *
 * Step 1 uses *sources*. A source is what the market stores about a row that added or updated an item: the exporting
 * `system`, a digest for the product (`handle`), and a digest for the item within it (`variant`).
 */

import type { FoundSource, ItemSource } from "../../../features/imports/sources.ts";
import type { ItemRow } from "../../../market/tables/rows.ts";
import { exceedsNameLength } from "../../../market/values/names.ts";
import { scientificNotationCodes } from "../cells/spoiled-codes.ts";
import type { ItemFileRow } from "../interpret/columns/item-row.ts";
import type { ItemAndProductNames } from "../interpret/columns/row-identity.ts";
import { CandidateItems } from "./candidate-items.ts";
import { hasOptionsOf, productNameOf } from "./item-likeness.ts";
import type { MarketLookup } from "./market-lookup.ts";

type SourcesByItem = Map<number, ItemSource | undefined>;

/** Fetches and indexes the items that the rows may refer to. */
export async function lookUpCandidates(
  rows: readonly ItemFileRow[],
  market: MarketLookup,
): Promise<CandidateItems> {
  const needsSources = rows.some((row) => identityOf(row) !== undefined);
  const sources: SourcesByItem = needsSources ? await lookUpRelatives(rows, market) : new Map();
  const itemsByKeys = await market.items(itemKeys(rows, sources.keys()));
  const furtherVariants = await lookUpVariantsOfContradictoryRows(rows, itemsByKeys, market);
  // Several queries may return the same item.
  const items = [...new Map([...itemsByKeys, ...furtherVariants].map((item) => [item.id, item])).values()];
  // The sources of some items are still unknown, for example if an item was found only by its name or sku.
  const idsWithUnknownSource = items.map(({ id }) => id).filter((id) => !sources.has(id));
  if (needsSources && idsWithUnknownSource.length > 0) {
    const found = await market.sources({ ids: idsWithUnknownSource, handles: [], products: [] });
    for (const { item: id, source } of found) sources.set(id, source);
  }
  return new CandidateItems(items, sources);
}

/**
 * A row's *identity* has the source and the names that an earlier import would have given to the row's item. Only the
 * rows of a shop's export, or of a table with option columns such as `Size`, have an identity.
 */
const identityOf = (row: ItemFileRow) => row.shopExportIdentity ?? row.optionColumnsIdentity;

/** Removes duplicates and `undefined`. */
const distinct = <T>(values: readonly (T | undefined)[]): readonly T[] =>
  [...new Set(values)].filter((value) => value !== undefined);

/**
 * Step 1: finds the items of the rows' products. Returns their sources, keyed by item id.
 *
 * A row's product may be in the market under its plain name, `Mug`, or with the shop's id appended, as `Mug (mug-2)`.
 */
async function lookUpRelatives(rows: readonly ItemFileRow[], market: MarketLookup): Promise<SourcesByItem> {
  const byIdOrVariant = await lookUpByIdsAndAllVariants(rows, market);
  const handles = distinct([
    ...rows.map((row) => identityOf(row)?.source.handle),
    // An earlier import may have stored another handle for the same row.
    ...rows.flatMap((row) => row.shopExportIdentity?.alternativeSources.map(({ handle }) => handle)),
    // The handle of an item that was just found leads to the other variants of its product.
    ...byIdOrVariant.map(({ source }) => source?.handle),
  ]);
  // This query returns only the first variant of each named product, which is enough to show that the name is taken.
  const products = distinct(possibleNamePairs(rows).map(({ product }) => product));
  const byHandleOrProduct = await market.sources({ ids: [], handles, products });
  return new Map([...byIdOrVariant, ...byHandleOrProduct].map(({ item: id, source }) => [id, source]));
}

/** Finds the items that have a row's id from its shop, and all variants of the products of rows with option columns. */
async function lookUpByIdsAndAllVariants(
  rows: readonly ItemFileRow[],
  market: MarketLookup,
): Promise<FoundSource[]> {
  // The digest of such an id is stored as the source's `variant`.
  const variants = distinct(rows.map((row) => row.shopExportIdentity?.permanentId?.digest));
  const identities = rows.flatMap((row) => row.optionColumnsIdentity ?? []);
  const products = distinct(
    identities.flatMap(({ plainNames, namesWithId }) => [plainNames.product, namesWithId.product]),
  );
  return variants.length + products.length > 0
    ? await market.sourcesWithAllVariants({ variants, products })
    : [];
}

/** Step 2: lists the ids, names and skus of the items to fetch, including the ids from step 1. */
function itemKeys(rows: readonly ItemFileRow[], idsOfRelatives: Iterable<number>) {
  // In a delivery or count, each cell that may name the item (`labels`) is tried both as a name and as a sku.
  const labelTexts = rows
    .flatMap((row) => row.labels?.map(({ text }) => text))
    .filter((text) => text && !exceedsNameLength(text));
  const namesFromThisFile = possibleNamePairs(rows).map(({ name }) => name);
  // An item's name depends on the other rows of the file that added it, so an earlier file may have named it otherwise.
  const namesFromOtherFiles = rows.flatMap((row) => [
    row.nameWithoutSku, // `Mug` for the row `Mug (SKU-7)`
    row.possibleFormerName, // `Mug - Regular` for the row `Mug`
    row.optionColumnsIdentity?.nameWithoutOptions, // `Mug` for the row `Mug - Large`
  ]);
  const skus = rows.flatMap((row) => [
    row.sku,
    // Bazaar 0.3 stored the cell under `Product ID` as the sku.
    row.productIdCell,
    // A spreadsheet may have turned the sku `12E3` into the number `12000`.
    ...scientificNotationCodes(row.sku ?? ""),
  ]);
  return {
    // A row of Bazaar's own export has its item's id.
    ids: distinct([...rows.map(({ exported }) => exported?.id), ...idsOfRelatives]),
    names: distinct([...labelTexts, ...namesFromThisFile, ...namesFromOtherFiles]),
    skus: distinct([...labelTexts, ...skus]),
  };
}

/**
 * Lists each item name that the rows may get, paired with its product's name: the plain `Mug - Large` of `Mug`, a
 * fallback with the sku such as `Mug (SKU-7)`, and a name with the shop's id such as `Mug (mug-2) - Large`.
 */
function possibleNamePairs(rows: readonly ItemFileRow[]): readonly Partial<ItemAndProductNames>[] {
  // A row serves as a pair, because it has the fields `name` and `product`.
  const ofRows = rows.flatMap((row) => (row.fallbackNames ? [row, row.fallbackNames] : row));
  const identities = rows.map(identityOf).filter((identity) => identity !== undefined);
  return [...ofRows, ...identities.flatMap(({ plainNames, namesWithId }) => [plainNames, namesWithId])];
}

/**
 * Step 3: fetches all variants of a product if a row has the sku of one variant, but other options. A row with the sku
 * `SHIRT-M` and the size `L` may mean the shirt in either size.
 */
async function lookUpVariantsOfContradictoryRows(
  rows: readonly ItemFileRow[],
  foundItems: readonly ItemRow[],
  market: MarketLookup,
): Promise<readonly ItemRow[]> {
  const itemsBySku = new Map(foundItems.map((item) => [item.sku, item]));
  const products = distinct(
    rows.map((row) => {
      const item = itemsBySku.get(row.sku ?? "");
      return item && !hasOptionsOf(row, item) ? productNameOf(item) : undefined;
    }),
  );
  if (products.length === 0) return [];
  const variants = await market.sourcesWithAllVariants({ variants: [], products });
  const ids = variants.map(({ item: id }) => id);
  return ids.length === 0 ? [] : await market.items({ ids, names: [], skus: [] });
}
