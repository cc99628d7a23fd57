/**
 * Describes an import's changes for the user, in two lists of the reply. A `ListedChange` has the new values of one
 * added or changed item. The `ChangePreview` has single values of existing items, each before and after the import.
 *
 * Both are built from an `ItemDifference`, the result of comparing a row with the market. It has these parts:
 * - `item` is the new item, or the existing item as it is before the import.
 * - `edit` has the changed fields of an existing item. Its `texts` are the name, sku, description and category. Its
 *   `terms` are the terms of sale, such as a purchase limit. Its `delta` is the number of units added (or, if negative,
 *   removed) at the location `default`, and its `stocks` have a `delta` for each other location.
 * - `links` has the changes to the product of which the item is a variant, and to a bundle's components (`uses`).
 */

import { createHash } from "node:crypto";
import { onHand, stockAt } from "../../market/items/item-stock.ts";
import type { TermName } from "../../market/items/term-declarations.ts";
import { importLimits } from "../findings/limits.ts";
import type { TextField } from "../interpret/columns/exported-item.ts";
import { formatLinkCell, formatPairsCell, type LinkColumn } from "../interpret/columns/link-columns.ts";
import type { ItemDifference } from "./comparison.ts";
import type { LinksChange } from "./link-comparison.ts";
import { deltasByLocation } from "./stock-comparison.ts";

export interface ListedChange {
  /** The row's line number in the file. */
  readonly line: number;
  readonly name: string;
  readonly kind: "added" | "changed";
  /** The item's new field values. For an existing item, the stock is given as the units added or removed. */
  readonly values: object;
}

/** Formats the changed links as the cells of a spreadsheet. An unchanged link is left out. A removed one is `null`. */
function formatLinks({ product, uses }: LinksChange): Partial<Record<LinkColumn, string | null | undefined>> {
  return {
    ...(product !== undefined && { product: product?.name ?? null }),
    ...(product?.options && { options: formatPairsCell(product.options) ?? null }),
    ...(product?.terms && {
      // The type of the argument requires `options`, but this cell shows only the product's terms of sale.
      productTerms: formatLinkCell("productTerms", { product: { options: [], ...product } }),
    }),
    ...(uses && {
      uses: formatPairsCell(uses.map(({ name, units }) => ({ name, value: String(units) }))) ?? null,
    }),
  };
}

/** Lists the new values of one item. A stock at another location than `default` gets a key like `delta @ north`. */
export function toListedChange(line: number, difference: ItemDifference): ListedChange {
  const links = formatLinks(difference.links);
  const { name } = difference.item;
  if (difference.kind === "added") {
    const { stocks = [], ...item } = difference.item;
    const quantities = stocks.map(({ location, quantity }) => [`quantity @ ${location}`, quantity] as const);
    return { line, name, kind: "added", values: { ...item, ...Object.fromEntries(quantities), ...links } };
  }
  const { texts, terms, stocks = [], ...otherFields } = difference.edit;
  const deltas = Object.fromEntries(stocks.map(({ location, delta }) => [`delta @ ${location}`, delta]));
  const values = { ...texts, ...terms, ...otherFields, ...deltas, ...links };
  return { line, name, kind: "changed", values };
}

/** One value of an existing item that changes. `null` means that it is not set. */
interface ChangedValue {
  /** The row's line number in the file. */
  readonly line: number;
  readonly name: string;
  /** `priceMinor` for the price in minor units, `onHand` for a stock, or the name of a text, a term or a link. */
  readonly field: string;
  /** Set only for a stock. */
  readonly location?: string;
  readonly before: string | number | boolean | null;
  readonly after: ChangedValue["before"];
}

/**
 * Ranks a value for the preview: 0.5 for a price or stock that changes by 50 %. A change from 0 ranks highest. Other
 * fields, such as texts, get -1 and come last.
 */
function relativeChange({ field, before, after }: ChangedValue): number {
  if (field !== "priceMinor" && field !== "onHand") return -1;
  // A change from 0 gives `Infinity`. The result is kept finite, because sorting subtracts one result from another.
  return Math.min(Math.abs(Number(after) / Number(before) - 1), Number.MAX_VALUE);
}

/** Counts the values that an import changes, and keeps only those that change most, so that its memory is bounded. */
export class ChangePreview {
  /** The number of all changed values, including those that the preview leaves out. */
  count = 0;
  #values: ChangedValue[] = [];
  /** The smallest relative change that can still get into the preview. */
  #relativeChangeMin = -1;
  readonly #hash = createHash("sha256");

  /**
   * Identifies all changes: each new item, each edited value before and after, and the units added to each stock. A
   * delivery adds the same units whatever the stock is. A count adds other units as soon as those on hand differ.
   */
  get id(): string {
    return this.#hash.copy().digest("hex").slice(0, 16);
  }

  /** Records each value that the row changes. A new item has no earlier values, so the preview does not show it. */
  add(line: number, difference: ItemDifference): void {
    if (difference.kind === "added")
      return void this.#hash.update(JSON.stringify(toListedChange(0, difference)));
    const { item, edit } = difference;
    const addValue = (
      field: string,
      before: ChangedValue["before"] = null,
      after: ChangedValue["after"] = null,
      locationField: Pick<ChangedValue, "location"> = {},
    ): void => {
      const change = field === "onHand" ? Number(after) - Number(before) : [before, after];
      this.#hash.update(JSON.stringify([item.id, field, locationField, change]));
      this.#countAndKeepIfLarge({ line, name: item.name, field, ...locationField, before, after });
    };
    if (edit.priceMinor !== undefined) addValue("priceMinor", item.priceMinor, edit.priceMinor);
    for (const { location, delta } of deltasByLocation(edit)) {
      const before = onHand(stockAt(item, location));
      if (delta) addValue("onHand", before, before + delta, { location });
    }
    for (const [field, text] of Object.entries(edit.texts ?? {}))
      addValue(field, item[field as TextField], text);
    for (const [term, value] of Object.entries(edit.terms ?? {}))
      addValue(term, item.terms?.[term as TermName], value);
    for (const [column, cell] of Object.entries(formatLinks(difference.links)))
      addValue(column, formatLinkCell(column as LinkColumn, item.links), cell);
  }

  #countAndKeepIfLarge(value: ChangedValue): void {
    this.count++;
    if (relativeChange(value) < this.#relativeChangeMin) return;
    this.#values.push(value);
    // Sorting is costly, so the list is cut back only when it has twice the preview's length.
    if (this.#values.length < 2 * importLimits.previewValuesMax) return;
    this.#values = this.largest();
    this.#relativeChangeMin = relativeChange(this.#values.at(-1) ?? value);
  }

  /** Returns the values that a reply lists, the largest relative change first. */
  largest(): ChangedValue[] {
    const sorted = this.#values.toSorted((a, b) => relativeChange(b) - relativeChange(a) || a.line - b.line);
    return sorted.slice(0, importLimits.previewValuesMax);
  }
}
