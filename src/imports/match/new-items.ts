/**
 * Asks once whether the rows that match no item are really new. A corrected name, such as `Steel kettle` for `Steel
 * kettel`, looks like a new item, and would double the stock.
 *
 * A new row may be an item that is on sale and has no row, in two cases. Two skus are two items in both.
 * - The item has no sku, and the file adds such an item, or gives one a sku by its name, or the market has no skus.
 * - The row and the item share a name or a product, as `Tee` and `Tee - S` do.
 */

import { isRetired } from "../../market/items/item-table.ts";
import type { ItemRow } from "../../market/tables/rows.ts";
import { type Finding, finding, phrase } from "../findings/finding.ts";
import { importLimits } from "../findings/limits.ts";
import { newItemsRemedy } from "../findings/remedies.ts";
import { nameKey } from "../interpret/columns/exported-item.ts";
import type { ItemFileRow } from "../interpret/columns/item-row.ts";
import type { MarketLookup } from "./candidate-items.ts";
import { productNameOf, type RowMatch } from "./row-match.ts";

const listedNamesMax = 10;

type NewRow = Readonly<{ line: number; name: string; hasSku: boolean }>;

export class NewItems {
  readonly #firstRows: NewRow[] = [];
  /** One row for each name or product. A row without a sku is preferred. */
  readonly #byFamily = new Map<string, NewRow>();
  #hasRowOfItemWithoutSku = false;
  #hasMarketSku = false;

  /** Call it for each row that adds an item or edits one. */
  add(given: ItemFileRow, { row, item, source }: RowMatch): void {
    const { line, name = "", sku, product, nameWithoutSku, optionColumnsIdentity } = row;
    const hasSku = sku !== undefined;
    if (item !== undefined) {
      // A shop's row has a `source` to store unless its id has found the item.
      const isFoundById = row.exported ?? (given.shopExportIdentity && !source);
      if (item.sku !== undefined) this.#hasMarketSku = true;
      else if (hasSku && !isFoundById) this.#hasRowOfItemWithoutSku = true;
      return;
    }
    const added = { line, name, hasSku };
    this.#hasRowOfItemWithoutSku ||= !hasSku;
    if (this.#firstRows.length <= listedNamesMax) this.#firstRows.push(added);
    const key = nameKey(product ?? optionColumnsIdentity?.nameWithoutOptions ?? nameWithoutSku ?? name);
    if (this.#byFamily.get(key)?.hasSku !== false) this.#byFamily.set(key, added);
  }

  /** Call it after the last row. `hasRow` says whether a row has matched the item with that id. */
  async question(hasRow: (id: number) => boolean, market: MarketLookup): Promise<Finding | undefined> {
    if (this.#byFamily.size === 0) return undefined;
    const [rows, related, withoutSku] = [new Set<NewRow>(), [] as string[], [] as string[]];
    for await (const page of omittedItems(hasRow, market)) {
      this.#hasMarketSku ||= page.some(({ sku }) => sku !== undefined);
      for (const item of page.filter((one) => !isRetired(one))) {
        if (item.sku === undefined && withoutSku.length <= listedNamesMax) withoutSku.push(item.name);
        const relative = this.#byFamily.get(nameKey(productNameOf(item) ?? item.name));
        if (!relative || (relative.hasSku && item.sku !== undefined)) continue;
        related.push(item.name);
        rows.add(relative);
      }
      if (related.length + (this.#hasRowOfItemWithoutSku ? withoutSku.length : 0) > listedNamesMax) break;
    }
    const mayBeAny = withoutSku.length > 0 && (this.#hasRowOfItemWithoutSku || !this.#hasMarketSku);
    const omitted = [...new Set([...related, ...(mayBeAny ? withoutSku : [])])];
    if (mayBeAny) for (const row of this.#firstRows) rows.add(row);
    const added = [...rows].sort((a, b) => a.line - b.line);
    if (added[0] === undefined) return undefined;
    const list = (fact: string, names: readonly string[]) =>
      phrase`${{ [fact]: names.slice(0, listedNamesMax) }}${names.length > listedNamesMax ? " and more" : ""}`;
    const addedNames = added.map(({ name }) => name);
    const question = finding.similarTitle`The file adds ${list("added", addedNames)}, and has no row for your ${list("omitted", omitted)}. No skus tell them apart. If all added items are new, say ${newItemsRemedy}. If one is an existing item, give its row the name and options that the item has now. To rename an item, export the items and edit it there.`;
    return question.at(added[0].line);
  }
}

async function* omittedItems(
  hasRow: (id: number) => boolean,
  market: MarketLookup,
): AsyncIterable<readonly ItemRow[]> {
  for (let id = 1; ;) {
    const ids: number[] = [];
    for (; ids.length < importLimits.rowsPerBatch; id++) if (!hasRow(id)) ids.push(id);
    const page = await market.items({ ids, names: [], skus: [] });
    yield page;
    // Item ids have no gaps, so a page that is not full is the last one.
    if (page.length < ids.length) return;
  }
}
