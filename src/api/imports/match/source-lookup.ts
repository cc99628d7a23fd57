/**
 * Looks up the existing items that a batch of imported rows may refer to. It also reads each item's source: the handle
 * and variant id that the item has in the shop system from which it was imported.
 */
import type { FoundSource, ItemSource } from "../../../features/imports/sources.ts";
import type { ItemRow } from "../../../market/tables/rows.ts";
import { exceedsNameLength } from "../../../market/values/names.ts";
import { scientificNotationCodes } from "../cells/spoiled-codes.ts";
import { nameKey } from "../interpret/columns/exported-item.ts";
import type { ItemFileRow } from "../interpret/columns/item-row.ts";
import { sourceKey } from "../interpret/file-sources.ts";
import { CandidateItemIndex } from "../plan/item-comparison.ts";

/** Looks up items by id, name or sku. Resolves to `undefined` if no replica answered in time. */
export type FindItems = (keys: {
  readonly ids: readonly number[];
  readonly names: readonly string[];
  readonly skus: readonly string[];
}) => Promise<readonly ItemRow[] | undefined>;

export type FindSources = (keys: {
  readonly ids: readonly number[];
  readonly handles: readonly string[];
  readonly products: readonly string[];
}) => Promise<readonly FoundSource[] | undefined>;

export type FindRelatives = (keys: {
  readonly variants: readonly string[];
  readonly products: readonly string[];
}) => Promise<readonly FoundSource[] | undefined>;

export interface CandidateItems {
  readonly items: CandidateItemIndex;
  readonly sources: ReadonlyMap<number, ItemSource | undefined>;
  /** The items, keyed by their identity in the shop platform from which they were imported (see `sourceKey`). */
  readonly bySource: ReadonlyMap<string, ItemRow>;
  readonly byHandle: ReadonlyMap<string | undefined, readonly ItemRow[]>;
  readonly byVariant: ReadonlyMap<string | undefined, readonly ItemRow[]>;
  /** Maps a product's normalised name (`nameKey`) to some of its variants, not necessarily all. */
  readonly byProduct: ReadonlyMap<string, readonly ItemRow[]>;
}

const distinct = <T>(values: readonly (T | undefined)[]): readonly T[] =>
  [...new Set(values)].filter((value) => value !== undefined);

/**
 * Finds every existing item that one of the imported `rows` may refer to. Resolves to undefined if a read fails. The
 * look-up functions `findSources` and `findRelatives` are undefined if the market's rules version does not support
 * them.
 */
export async function lookUpCandidates(
  rows: readonly ItemFileRow[],
  find: FindItems,
  findSources: FindSources | undefined,
  findRelatives: FindRelatives | undefined,
): Promise<CandidateItems | undefined> {
  const variants = distinct(rows.map(({ source }) => source?.id?.variant));
  const products = distinct(rows.flatMap(({ variant }) => [variant?.plain.product, variant?.coded.product]));
  const relatives =
    findRelatives && variants.length + products.length > 0 ? await findRelatives({ variants, products }) : [];
  if (relatives === undefined) return undefined;
  const identities = rows.flatMap(({ source, variant }) => source ?? variant ?? []);
  const handles = distinct([
    ...identities.map(({ stored }) => stored.handle),
    ...rows.flatMap(({ source }) => source?.former.map(({ handle }) => handle)),
    ...relatives.map(({ source }) => source?.handle),
  ]);
  const names = [
    ...rows.flatMap((row) => [row, row.coded]),
    ...identities.flatMap(({ plain, coded }) => [plain, coded]),
  ];
  const ask: FindSources = findSources && handles.length > 0 ? findSources : async () => [];
  const related = await ask({ ids: [], handles, products: distinct(names.map((one) => one?.product)) });
  if (related === undefined) return undefined;
  const sources = new Map([...relatives, ...related].map(({ item, source }) => [item, source]));
  const labels = rows
    .flatMap((row) => row.labels?.map(({ text }) => text))
    .filter((text) => text && !exceedsNameLength(text));
  const matching = await find({
    ids: distinct([...rows.map(({ exported }) => exported?.id), ...sources.keys()]),
    names: distinct([
      ...labels,
      ...names.map((one) => one?.name),
      ...rows.flatMap(({ baseName, otherName, variant }) => [baseName, otherName, variant?.name]),
    ]),
    skus: distinct([
      ...labels,
      ...rows.flatMap(({ sku, formerSku }) => [sku, formerSku, ...scientificNotationCodes(sku ?? "")]),
    ]),
  });
  if (matching === undefined) return undefined;
  // Remove duplicates: a large look-up is split into several requests, and two of them may return the same item.
  const items = [...new Map(matching.map((item) => [item.id, item])).values()];
  const ids = items.map(({ id }) => id).filter((id) => !sources.has(id));
  const others = ids.length === 0 ? [] : await ask({ ids, handles: [], products: [] });
  if (others === undefined) return undefined;
  for (const { item, source } of others) sources.set(item, source);
  const bySource = new Map<string, ItemRow>();
  for (const item of items) {
    const source = sources.get(item.id);
    if (source !== undefined) bySource.set(sourceKey(source), item);
  }
  return {
    bySource,
    items: new CandidateItemIndex(items),
    sources,
    byHandle: Map.groupBy(items, ({ id }) => sources.get(id)?.handle),
    byVariant: Map.groupBy(items, ({ id }) => sources.get(id)?.variant),
    byProduct: Map.groupBy(items, ({ links }) => nameKey(links?.product?.name ?? "")),
  };
}
