/** Describes an import's changes for the user. Its memory is bounded, because it keeps only what a reply lists. */

import { formatHash, HashSum, hash128 } from "../../lib/hash128.ts";
import { defaultLocation, onHand, stockAt } from "../../market/items/item-stock.ts";
import type { TermName } from "../../market/items/term-declarations.ts";
import { importLimits } from "../findings/limits.ts";
import type { TextField } from "../interpret/columns/exported-item.ts";
import {
  formatLinkCell,
  formatPairsCell,
  formatUsesCell,
  type LinkColumn,
} from "../interpret/columns/link-columns.ts";
import type { ItemChange } from "./item-change.ts";
import type { LinksChange } from "./link-comparison.ts";

/** `null` means that a value is not set. */
type Value = string | number | boolean | null;

/** One value of an existing item that changes. */
interface ChangedValue {
  readonly line: number;
  readonly name: string;
  /** `priceMinor`, `onHand` for the stock at `location`, or the name of a text, a term or a link. */
  readonly field: string;
  readonly location?: string;
  readonly before: Value;
  readonly after: Value;
}

/** Formats the changed links as the cells of a spreadsheet. */
function formatLinks({ product, uses }: LinksChange): Partial<Record<LinkColumn, string | null | undefined>> {
  const withTerms = product?.terms && { product: { options: [], ...product } };
  return {
    ...(product !== undefined && { product: product?.name ?? null }),
    ...(product?.options && { options: formatPairsCell(product.options) ?? null }),
    ...(withTerms && { productTerms: formatLinkCell("productTerms", withTerms) }),
    ...(uses && { uses: formatUsesCell(uses) ?? null }),
  };
}

/** Lists an item's new values. A stock at another location than `default` gets a key like `delta @ north`. */
function newValues(change: ItemChange): object {
  const links = formatLinks(change.links);
  if (change.kind === "added") {
    const { stocks = [], ...item } = change.item;
    const quantities = stocks.map(({ location, quantity }) => [`quantity @ ${location}`, quantity] as const);
    return { ...item, ...Object.fromEntries(quantities), ...links };
  }
  const { texts, terms, stocks = [], supplied: _, ...others } = change.edit;
  const deltas = Object.fromEntries(stocks.map(({ location, delta }) => [`delta @ ${location}`, delta]));
  return { ...texts, ...terms, ...others, ...deltas, ...links };
}

/** Ranks a value: 0.5 for a price or stock that changes by 50 %. A change from 0 ranks first, and other fields last. */
function relativeChange({ field, before, after }: ChangedValue): number {
  if (field !== "priceMinor" && field !== "onHand") return -1;
  // The result is kept finite, because sorting subtracts one result from another.
  return Math.min(Math.abs(Number(after) / Number(before) - 1), Number.MAX_VALUE);
}

export class ChangePreview {
  /** The first added or changed items, with their new values. */
  readonly changes: { line: number; name: string; kind: ItemChange["kind"]; values: object }[] = [];
  /** The number of all changed values, including those that `largest` leaves out. */
  count = 0;
  /** By item id, the row of each existing item that the file names. */
  readonly rows = new Map<number, { readonly line: number; readonly name: string }>();
  #values: ChangedValue[] = [];
  #relativeChangeMin = -1;
  readonly #hashes = new HashSum();

  /**
   * Identifies all changes: each new item, each edited value before and after, and the units added to each stock. A
   * delivery adds the same units whatever the stock is. A count adds other units as soon as those on hand differ.
   */
  get digest(): string {
    return formatHash(this.#hashes.value()).slice(0, 16);
  }

  #identify(...facts: readonly unknown[]): void {
    this.#hashes.add(hash128(Buffer.from(JSON.stringify(facts))));
  }

  add(change: ItemChange): void {
    const { line, kind } = change;
    const { name } = change.item;
    if (kind !== "added") this.rows.set(change.item.id, { line, name });
    if (kind === "unchanged") return;
    if (this.changes.length < importLimits.listLengthMax)
      this.changes.push({ line, name, kind, values: newValues(change) });
    if (kind === "added") return void this.#identify(change.item, change.links);
    const { item, edit } = change;
    const add = (field: string, before: Value = null, after: Value = null, location?: string): void => {
      const hashed = field === "onHand" ? Number(after) - Number(before) : [before, after];
      this.#identify(item.id, field, location, hashed);
      this.#keepIfLarge({ line, name, field, ...(location && { location }), before, after });
    };
    if (edit.priceMinor !== undefined) add("priceMinor", item.priceMinor, edit.priceMinor);
    for (const { location, delta } of [{ ...edit, location: defaultLocation }, ...(edit.stocks ?? [])]) {
      const before = onHand(stockAt(item, location));
      if (delta) add("onHand", before, before + delta, location);
    }
    for (const [field, text] of Object.entries(edit.texts ?? {})) add(field, item[field as TextField], text);
    for (const [term, value] of Object.entries(edit.terms ?? {}))
      add(term, item.terms?.[term as TermName], value);
    for (const [column, cell] of Object.entries(formatLinks(change.links)))
      add(column, formatLinkCell(column as LinkColumn, item.links), cell);
  }

  #keepIfLarge(value: ChangedValue): void {
    this.count++;
    if (relativeChange(value) < this.#relativeChangeMin) return;
    // Sorting is costly, so the list is cut back only when it has twice the preview's length.
    if (this.#values.push(value) < 2 * importLimits.previewValuesMax) return;
    this.#values = this.largest();
    this.#relativeChangeMin = relativeChange(this.#values.at(-1) ?? value);
  }

  /** Returns the values that a reply lists, the largest relative change first. */
  largest(): ChangedValue[] {
    const sorted = this.#values.toSorted((a, b) => relativeChange(b) - relativeChange(a) || a.line - b.line);
    return sorted.slice(0, importLimits.previewValuesMax);
  }
}
