/**
 * Fetches and indexes the existing items that a batch of rows may mean, so that matching needs no further queries.
 *
 * An item's *source* is what the market has stored about the row that added it: the exporting `system`, a digest for
 * the product (`handle`), and a digest for the item's id or options (`variant`).
 */

import type { FoundSource, ItemSource } from "../../features/imports/sources.ts";
import type { ItemRow } from "../../market/tables/rows.ts";
import { exceedsNameLength, foldName } from "../../market/values/names.ts";
import { isCorruptedCode, scientificNotationCodes } from "../cells/spoiled-codes.ts";
import { nameKey } from "../interpret/columns/exported-item.ts";
import type { ItemAndProductNames, ItemFileRow } from "../interpret/columns/item-row.ts";
import { sourceKey } from "../interpret/item-source.ts";
import { hasOptionsOf, type MatchOutcome, productNameOf } from "./row-match.ts";

/** The lists of values to search for, such as `{ ids: [7], names: ["Tea"], skus: [] }`. */
type Keys<Names extends string> = {
  readonly [Name in Names]: readonly (Name extends "ids" ? number : string)[];
};

/** The read queries with which an import finds the existing items that its rows may refer to. */
export interface MarketLookup {
  /** Returns the items that have any of these ids, names or skus. */
  items(keys: Keys<"ids" | "names" | "skus">): Promise<ItemRow[]>;
  /** Returns the sources of the items with these ids or handles, and of the *first* variant of each named product. */
  sources(keys: Keys<"ids" | "handles" | "products">): Promise<FoundSource[]>;
  /** Returns the sources of the items with these variant digests, and of *all* variants of each named product. */
  sourcesWithAllVariants(keys: Keys<"variants" | "products">): Promise<FoundSource[]>;
  /** Yields what has happened to items after a log position, oldest first. */
  itemEvents(after: number): AsyncIterable<ItemEvent>;
}

export interface ItemEvent {
  readonly id: number;
  readonly position: number;
  /** Whether the item was added or edited, as by an import. */
  readonly isEdit: boolean;
  /** The location whose units on hand have changed, if any. */
  readonly movedAt?: string;
}

type Items = readonly ItemRow[];
type Rows = readonly ItemFileRow[];

export interface CandidateItems {
  withId(id: number): ItemRow | undefined;
  /** The name is tried as written, and then normalized. */
  withName(name?: string): ItemRow | undefined;
  withSku(sku?: string): ItemRow | undefined;
  withSource(source: ItemSource): ItemRow | undefined;
  withVariantDigest(digest: string): Items;
  withHandleOf(source: ItemSource): Items;
  /** Returns those of the product's variants that were fetched. */
  variantsOf(product?: string): Items;
  readonly largestProductSize: number;
  /** With `system`, returns only a source from that shop platform. */
  sourceOf(item: ItemRow, system?: string): ItemSource | undefined;
}

export type MatchBy<Identity> = (row: ItemFileRow, identity: Identity, items: CandidateItems) => MatchOutcome;

export function indexCandidates(items: Items, sources: readonly FoundSource[] = []): CandidateItems {
  const sourceById = new Map(sources.map(({ item, source }) => [item, source]));
  const byKey = new Map<number | string, ItemRow>();
  for (const item of items) {
    const source = sourceById.get(item.id);
    byKey.set(item.id, item).set(`name ${foldName(item.name)}`, item);
    if (item.sku !== undefined) byKey.set(`sku ${item.sku}`, item);
    if (source !== undefined) byKey.set(`source ${sourceKey(source)}`, item);
  }
  const byHandle = Map.groupBy(items, ({ id }) => sourceById.get(id)?.handle);
  const byVariantDigest = Map.groupBy(items, ({ id }) => sourceById.get(id)?.variant);
  const byProduct = Map.groupBy(items.filter(productNameOf), (item) => nameKey(productNameOf(item) ?? ""));
  return {
    withId: (id) => byKey.get(id),
    withName: (name = "") => byKey.get(`name ${foldName(name)}`) ?? byKey.get(`name ${nameKey(name)}`),
    withSku: (sku = "") => byKey.get(`sku ${sku}`),
    withSource: (source) => byKey.get(`source ${sourceKey(source)}`),
    withVariantDigest: (digest) => byVariantDigest.get(digest) ?? [],
    withHandleOf: ({ handle }) => byHandle.get(handle) ?? [],
    variantsOf: (product = "") => byProduct.get(nameKey(product)) ?? [],
    largestProductSize: [...byProduct.values()].reduce((size, { length }) => Math.max(size, length), 0),
    sourceOf(item, system) {
      const source = sourceById.get(item.id);
      return system === undefined || source?.system === system ? source : undefined;
    },
  };
}

/** A sku that a spreadsheet has turned into a number, such as `4.00638E+12`, finds nothing. */
export const findBySku = ({ sku }: ItemFileRow, items: CandidateItems): ItemRow | undefined =>
  sku === undefined || isCorruptedCode(sku) ? undefined : items.withSku(sku);

const distinct = <T>(values: readonly (T | undefined)[]): readonly T[] =>
  [...new Set(values)].filter((value) => value !== undefined);

const identityOf = (row: ItemFileRow): ItemFileRow["shopExportIdentity" | "optionColumnsIdentity"] =>
  row.shopExportIdentity ?? row.optionColumnsIdentity;

/** Lists the names that an import may have given the row's item and product, such as `Mug (mug-2) - Large`. */
function namesOf(row: ItemFileRow): readonly Partial<ItemAndProductNames>[] {
  const { plainNames, namesWithId } = identityOf(row) ?? {};
  return [row, row.fallbackNames, plainNames, namesWithId].flatMap((one) => one ?? []);
}

export async function lookUpCandidates(rows: Rows, market: MarketLookup): Promise<CandidateItems> {
  const rowsWithIdentity = rows.filter((row) => identityOf(row) ?? (row.product && !row.exported));
  const sources = rowsWithIdentity.length > 0 ? await lookUpRelatives(rowsWithIdentity, market) : [];
  const texts = rows.flatMap((row) => row.labels?.map(({ text }) => text));
  const labels = texts.filter((text) => text && !exceedsNameLength(text));
  const names = rows.flatMap((row) => [
    ...namesOf(row).map(({ name }) => name),
    row.possibleFormerName,
    row.optionColumnsIdentity?.nameWithoutOptions,
  ]);
  const skus = rows.flatMap((row) => [row.sku, row.productIdCell, ...scientificNotationCodes(row.sku ?? "")]);
  const found = await market.items({
    ids: distinct([...rows.map(({ exported }) => exported?.id), ...sources.map(({ item }) => item)]),
    names: distinct([...labels, ...names]),
    skus: distinct([...labels, ...skus]),
  });
  const siblings = await lookUpContradictedProducts(rows, found, market);
  const items = [...new Map([...found, ...siblings].map((item) => [item.id, item])).values()];
  const known = new Set(sources.map(({ item }) => item));
  const ids = rowsWithIdentity.length > 0 ? items.map(({ id }) => id).filter((id) => !known.has(id)) : [];
  const further = ids.length > 0 ? await market.sources({ ids, handles: [], products: [] }) : [];
  return indexCandidates(items, [...sources, ...further]);
}

/** Finds the items that have a row's id, and the items of the rows' products. */
async function lookUpRelatives(rows: Rows, market: MarketLookup): Promise<FoundSource[]> {
  const productsOf = (some: Rows) => distinct(some.flatMap(namesOf).map((one) => one.product));
  const variants = distinct(rows.map((row) => row.shopExportIdentity?.permanentId?.digest));
  const products = productsOf(rows.filter((row) => !row.shopExportIdentity));
  const found =
    variants.length + products.length > 0 ? await market.sourcesWithAllVariants({ variants, products }) : [];
  const handles = distinct([
    ...rows.map((row) => identityOf(row)?.source.handle),
    ...rows.flatMap((row) => row.shopExportIdentity?.alternativeSources.map(({ handle }) => handle)),
    ...found.map(({ source }) => source?.handle),
  ]);
  // For a shop's export, a product's first variant is enough to show that its name is taken.
  return [...found, ...(await market.sources({ ids: [], handles, products: productsOf(rows) }))];
}

/** A row with the sku `SHIRT-M` and the size `L` may mean the shirt in either size, so all sizes are fetched. */
async function lookUpContradictedProducts(rows: Rows, found: Items, market: MarketLookup): Promise<Items> {
  const itemsBySku = new Map(found.map((item) => [item.sku, item]));
  const contradictedProduct = (row: ItemFileRow): string | undefined => {
    const item = itemsBySku.get(row.sku ?? "");
    return item && !hasOptionsOf(row, item) ? productNameOf(item) : undefined;
  };
  const products = distinct(rows.map(contradictedProduct));
  if (products.length === 0) return [];
  const variants = await market.sourcesWithAllVariants({ variants: [], products });
  return await market.items({ ids: variants.map(({ item }) => item), names: [], skus: [] });
}
