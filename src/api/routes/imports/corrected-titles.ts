/**
 * A row without a known sku or id cannot find its item once its title is corrected, and adds that item again. So new
 * rows are compared with the items that the file omits. Similar titles may be different goods, and are never merged.
 */
import { setImmediate } from "node:timers/promises";
import type { ItemSource } from "../../../features/imports/sources.ts";
import { isRetired } from "../../../market/items/item-table.ts";
import type { ItemRow } from "../../../market/tables/rows.ts";
import type { FileWarning } from "../../spreadsheets/cells/file-notes.ts";
import type { FileProblem } from "../../spreadsheets/cells/file-problem.ts";
import type { Pair } from "../../spreadsheets/cells/pair-list.ts";
import { integerId } from "../../spreadsheets/cells/spoiled-codes.ts";
import { nameKey } from "../../spreadsheets/columns/exported-item.ts";
import type { ItemFileRow } from "../../spreadsheets/columns/item-row.ts";
import { tableSystem } from "../../spreadsheets/table-variant.ts";
import { hasOtherSku, productOf } from "./item-likeness.ts";
import { importLimits } from "./limits.ts";
import { quoted } from "./quoted.ts";
import type { FindItems, FindSources } from "./source-lookup.ts";
import { spellingIndex } from "./spelling-index.ts";

const { titlesCompared, rowsPerComparison } = importLimits;

const incomplete: FileWarning = {
  warning: `The file adds items without a sku, and only ${titlesCompared} titles were compared for corrected spellings. If you have corrected a title, check that its item does not exist twice.`,
};

/** Whether the row's id would have found the item, had it been stored. Version 0.4 did not store all ids. */
function lacksId({ sku, source, usesPool }: ItemFileRow, stored: ItemSource | undefined): boolean {
  if (sku !== undefined || source === undefined || !(source.id || usesPool)) return false;
  if (stored === undefined || stored.system === tableSystem) return true;
  return source.former.some(
    ({ system, variant }) => system === stored.system && variant !== "" && variant === stored.variant,
  );
}

const question = ({ line }: ItemFileRow, item: ItemRow): FileProblem => ({
  line,
  problem: `The row may be ${quoted(item.name)} with a corrected title, but the market does not know that item's id. If it is, import the file once with the former title. Otherwise give the row a sku.`,
});

const warning = ({ line, name = "" }: ItemFileRow, item: ItemRow): FileWarning => ({
  line,
  warning: `${quoted(name)} is added beside ${quoted(item.name)}, which is spelt almost the same. If both are the same goods, units may count twice or escape their sale. Use the market's spelling, or rename the item first. If the import is done, retire one of them.`,
});

/** It is the same in any order of the options, and for `42.0` as for `42`. */
const variantKey = (product: string, options: readonly Pair[] = []): string =>
  [product, ...options.map(({ name, value }) => nameKey(`${name}=${integerId(value)}`)).sort()]
    .map(nameKey)
    .join("\n");

export class CorrectedTitles {
  /** The first new row with each name or product. */
  readonly #rows = new Map<string, ItemFileRow>();
  /** The new rows by their `variantKey`. A row without a product has its name there, and no options. */
  readonly #variants = new Map<string, ItemFileRow>();
  #lacksSku = false;

  /** Call it for each row that adds an item. */
  add(row: ItemFileRow): void {
    const { name = "", sku, product, options } = row;
    this.#lacksSku ||= sku === undefined;
    if (this.#rows.size > titlesCompared) return;
    for (const title of [name, product]) if (title && !this.#rows.has(title)) this.#rows.set(title, row);
    if (!product || options?.length) this.#variants.set(variantKey(product ?? name, options), row);
  }

  /** Returns `undefined` if the items could not be read. Without `findSources`, it only warns. */
  async check(
    isInFile: (id: number) => boolean,
    find: FindItems,
    findSources: FindSources | undefined,
  ): Promise<readonly (FileWarning | FileProblem)[] | undefined> {
    if (this.#rows.size === 0) return [];
    const omitted = await omittedItems(isInFile, find);
    if (omitted === undefined) return undefined;
    if (omitted.length === 0) return [];
    const { byName, byTitle } = await this.#similarItems(omitted);
    const ids = [...byName].flatMap(([row, item]) => (row.source ? item.id : []));
    const found = findSources && ids.length > 0 ? await findSources({ ids, handles: [], products: [] }) : [];
    if (found === undefined) return undefined;
    const sources = new Map(found.map(({ item, source }) => [item, source]));
    const doubts = Array.from(new Map([...byTitle, ...byName]), ([row, item]) => {
      const isLikely = byName.has(row) && sources.has(item.id) && row.priceMinor === item.priceMinor;
      return isLikely && lacksId(row, sources.get(item.id)) ? question(row, item) : warning(row, item);
    });
    const isCut = Math.max(omitted.length, this.#rows.size) > titlesCompared;
    return isCut && this.#lacksSku ? [incomplete, ...doubts] : doubts;
  }

  /** `byName`: the names of row and item are similar. `byTitle`: a product or its options show the likeness. */
  async #similarItems(
    items: readonly ItemRow[],
  ): Promise<Record<"byName" | "byTitle", ReadonlyMap<ItemFileRow, ItemRow>>> {
    const respelling = spellingIndex(this.#rows.keys());
    const [byName, byTitle] = [new Map<ItemFileRow, ItemRow>(), new Map<ItemFileRow, ItemRow>()];
    for (const [i, item] of items.entries()) {
      if (i % rowsPerComparison === 0) await setImmediate();
      if (isRetired(item)) continue;
      for (const row of this.#rowsOfVariant(item)) byTitle.set(row, item);
      for (const title of [item.name, productOf(item)]) {
        const similar = title && respelling(title);
        const row = similar && this.#rows.get(similar);
        // Skus tell items apart, but not products.
        if (!row || (hasOtherSku(item, row) && (title === item.name || similar === row.name))) continue;
        (title === item.name && similar === row.name ? byName : byTitle).set(row, item);
      }
    }
    return { byName, byTitle };
  }

  /** The rows that have the item's product and options under another name, or only the name of its product. */
  #rowsOfVariant(item: ItemRow): readonly ItemFileRow[] {
    const product = item.links?.product;
    const keys = product ? [variantKey(product.name, product.options), variantKey(product.name)] : [];
    return keys.flatMap((key) => this.#variants.get(key) ?? []).filter((row) => !hasOtherSku(item, row));
  }
}

/** Stops soon after `titlesCompared` items. */
async function omittedItems(
  isInFile: (id: number) => boolean,
  find: FindItems,
): Promise<readonly ItemRow[] | undefined> {
  const items: ItemRow[] = [];
  for (let id = 1; items.length <= titlesCompared; ) {
    const ids: number[] = [];
    for (; ids.length < rowsPerComparison; id++) if (!isInFile(id)) ids.push(id);
    const page = await find({ ids, names: [], skus: [] });
    if (page === undefined) return undefined;
    items.push(...page);
    // Ids have no gaps.
    if (page.length < ids.length) break;
  }
  return items;
}
