/**
 * Compares a row of a file with the market's items: it adds an item, changes one, changes nothing, or cannot be carried
 * out. Where a row may mean two things, it is refused with the question.
 */

import type { ItemTerms } from "../../../market/item-terms.ts";
import {
  foldName,
  nameProblem,
  newNameProblem,
  newTextProblem,
  skuProblem,
  textProblem,
} from "../../../market/names.ts";
import { requestLimits } from "../../../market/request-limits.ts";
import type { ItemRow } from "../../../market/rows.ts";
import { comparableText, type TextField } from "../../../spreadsheet/exported-item.ts";
import type { ItemFileRow } from "../../../spreadsheet/item-file.ts";
import { columnFlag } from "../../../spreadsheet/named-columns.ts";
import { isDateFrom, isSpoiledCode, mayComeFrom } from "../../../spreadsheet/spoiled-codes.ts";
import type { ImportRow } from "../import-rows.ts";
import { changedTerms, datesProblem } from "./item-terms.ts";

export interface ComparisonOptions {
  /** Whether a quantity without the column `as exported` replaces the stock of an existing item. */
  readonly setStock: boolean;
  /** What identifies the market in exported files. */
  readonly market: string;
  /** The most units that the market allows of one item. */
  readonly maxStock: number;
  /** Of the market's prices. */
  readonly decimals: number;
  /** The columns that the file has. */
  readonly columns: ReadonlySet<string>;
  /** The file's skus are ids, which another system may have given to other items. */
  readonly hasMereIds?: boolean;
}

type Edit = Omit<Extract<ImportRow, { kind: "edit-item" }>, "kind" | "item" | "supplied">;

export type Comparison =
  | { readonly kind: "added"; readonly row: ImportRow; readonly name: string }
  | {
      readonly kind: "changed" | "unchanged";
      readonly item: ItemRow;
      readonly edit: Edit;
      /** The file's quantity is another, but may be that of an earlier day. It was ignored. */
      readonly keptStock: boolean;
      /** A complete sentence. */
      readonly warning?: string;
    }
  /** A complete sentence. */
  | { readonly kind: "impossible"; readonly problem: string };

const impossible = (problem: string): Comparison => ({ kind: "impossible", problem });
const quoted = (text: string): string => JSON.stringify(text.length > 60 ? `${text.slice(0, 59)}…` : text);

/** The items that rows may be about, by everything that identifies them. */
export class FoundItems {
  readonly #ids = new Map<number, ItemRow>();
  readonly #names = new Map<string, ItemRow>();
  readonly #skus = new Map<string, ItemRow>();

  constructor(items: readonly ItemRow[]) {
    for (const item of items) {
      this.#ids.set(item.id, item);
      this.#names.set(foldName(item.name), item);
      if (item.sku !== undefined) this.#skus.set(item.sku, item);
    }
  }

  withId(id: number): ItemRow | undefined {
    return this.#ids.get(id);
  }

  /** As the market finds an item by its name. */
  named(name: string): ItemRow | undefined {
    return this.#names.get(foldName(name)) ?? this.#names.get(foldName(comparableText(name)));
  }

  withSku(sku: string): ItemRow | undefined {
    return this.#skus.get(sku);
  }
}

export function compareRow(row: ItemFileRow, found: FoundItems, options: ComparisonOptions): Comparison {
  const { name, sku } = row;
  const { exported, ...foreign } = row;
  const bySku = sku === undefined || isSpoiledCode(sku) ? undefined : found.withSku(sku);
  const byName = name === undefined ? undefined : found.named(name);
  const before = exported?.isFrom(options.market) === true ? found.withId(exported.id) : undefined;
  const wrong = datesProblem(row, (before ?? bySku ?? byName)?.terms);
  if (wrong !== undefined) return impossible(wrong);
  if (exported !== undefined && before !== undefined) {
    const isSame =
      byName === before ||
      exported.had("name", before.name) ||
      (before.sku !== undefined && exported.had("sku", before.sku));
    if (!isSame)
      return impossible(
        `${quoted(name ?? sku ?? "")} was renamed since this file was exported. Export again.`,
      );
    if (bySku !== undefined && bySku !== before) return impossible(skuOfOther(bySku));
    if (name !== undefined && !exported.had("name", name) && byName !== undefined && byName !== before)
      return impossible(`There is another item ${quoted(byName.name)} already. Choose another name.`);
    return compareItem(row, before, options);
  }
  if (bySku !== undefined && byName !== undefined && bySku !== byName) return impossible(skuOfOther(bySku));
  const item = bySku ?? byName;
  if (item === undefined) return newItem(foreign, options);
  const compared = compareItem(foreign, item, options);
  if (
    name === undefined ||
    item === byName ||
    !isEdited("name", name.toUpperCase(), item.name.toUpperCase(), foreign)
  )
    return compared;
  const difference = `${quoted(sku ?? "")} belongs to ${quoted(item.name)}, but the row calls it ${quoted(name)}.`;
  if (options.hasMereIds)
    return impossible(
      `The id ${difference} If the ids are your skus, say ${columnFlag("sku")} with their heading; if not, ${columnFlag("sku", "")} finds items by their names.`,
    );
  return "item" in compared
    ? { ...compared, warning: `The sku ${difference} The row is applied to that item, which keeps its name.` }
    : compared;
}

const skuOfOther = ({ sku = "", name }: ItemRow): string =>
  `The sku ${quoted(sku)} belongs to ${quoted(name)}, but the row is about another item. Correct one of them.`;

function newItem(row: ItemFileRow, { maxStock, columns }: ComparisonOptions): Comparison {
  const { name, sku, title, topic, priceMinor, quantity = 0 } = row;
  if (sku !== undefined && isSpoiledCode(sku)) return impossible(spoiledSku(sku));
  const needs = (column: "name" | "price", isFound: boolean): string =>
    `a new item needs a ${column}.${isFound ? "" : ` If a column has it, say ${columnFlag(column)}.`}`;
  if (name === undefined)
    return impossible(
      `There is no item with the sku ${quoted(sku ?? "")}, and ${needs("name", columns.has("name"))}`,
    );
  if (priceMinor === undefined)
    return impossible(
      `There is no item ${quoted(name)}, and ${needs("price", columns.has("price") || columns.has("priceMinor"))}`,
    );
  const wrong =
    fieldProblem("name", name) ??
    (title && fieldProblem("title", title)) ??
    (topic && fieldProblem("topic", topic)) ??
    (sku && fieldProblem("sku", sku)) ??
    numberProblem({ priceMinor, quantity });
  if (wrong) return impossible(wrong);
  if (quantity > maxStock) return impossible(tooMany(quantity, maxStock));
  const change = changedTerms(row, undefined, new Set());
  if (typeof change === "string") return impossible(change);
  // There is nothing to remove from a new item.
  const terms = change as ItemTerms;
  const item = {
    name: comparableText(name),
    ...(title !== undefined && { title: comparableText(title) }),
    ...(topic !== undefined && { topic: comparableText(topic) }),
    ...(sku !== undefined && { sku }),
    priceMinor,
    quantity,
    ...(Object.keys(terms).length > 0 && { terms }),
  };
  return { kind: "added", row: { kind: "add-item", item }, name: item.name };
}

const tooMany = (quantity: number, maxStock: number): string =>
  `A stock of ${quantity} is more than this market allows: ${maxStock} at most.`;

const spoiledSku = (sku: string): string => spoiledText("sku", sku, "number");

const spoiledText = (field: TextField, text: string, as: "number" | "date"): string =>
  `The ${field} ${quoted(text)} was ${as === "date" ? "changed" : "shortened"} by a spreadsheet, which took it for a ${as}. Format the column as text, and enter the ${field === "sku" ? "codes" : "texts"} again.`;

/** A supplier's codes are not the shop's. */
const otherSku = ({ name, sku = "" }: ItemRow, text: string): string =>
  `${quoted(name)} has the sku ${quoted(sku)}, not ${quoted(text)}. If the skus are not yours, leave their column out with ${columnFlag("sku", "")}. To replace a sku, export the items and edit it there.`;

/** Prices in cents that were taken for whole amounts, or the other way round. */
const mistakenUnit = ({ name }: ItemRow, isHigher: boolean, factor: number): string =>
  `The price of ${quoted(name)} would be exactly ${isHigher ? `${factor} times` : `1/${factor} of`} what it was. If the column is in ${isHigher ? "cents" : "whole amounts, not cents"}, say ${columnFlag(isHigher ? "priceMinor" : "price")}. If the price is right, change it by itself with PATCH, and leave it out here.`;

/** What is wrong with a new text, as a sentence. */
function fieldProblem(field: TextField, text: string): string | undefined {
  const value = field === "sku" ? text : comparableText(text);
  const wrong =
    field === "sku"
      ? skuProblem(value)
      : field === "name"
        ? (nameProblem(value) ?? newNameProblem(value))
        : (textProblem(value) ?? newTextProblem(value));
  const advice =
    field === "title" || field === "topic"
      ? ` Correct it, or leave the column out with ${columnFlag(field, "")}.`
      : "";
  return wrong && `The ${field} ${quoted(value)} ${wrong}.${advice}`;
}

function numberProblem({
  priceMinor = 0,
  quantity = 0,
}: Pick<ItemFileRow, "priceMinor" | "quantity">): string | undefined {
  if (priceMinor > requestLimits.priceMinorMax) return "The price is too high.";
  return quantity > requestLimits.stockMax ? "The quantity is too large." : undefined;
}

type Mutable<T> = { -readonly [Name in keyof T]: T[Name] };

function compareItem(row: ItemFileRow, item: ItemRow, options: ComparisonOptions): Comparison {
  const edit: Mutable<Edit> = {};
  const texts: Partial<Record<TextField, string>> = {};
  for (const field of ["name", "title", "topic", "sku"] as const) {
    const text = row[field];
    const current = item[field];
    // Only the file of an export says that a name was edited. Others may spell it in their own way.
    if (field === "name" && row.exported === undefined) continue;
    if (text === undefined) {
      if (options.columns.has(field) && current !== undefined && row.exported?.had(field, current) === true)
        return impossible(`The ${field} of ${quoted(item.name)} cannot be removed, only replaced.`);
      continue;
    }
    if (!isEdited(field, text, current, row)) continue;
    if (field === "sku" && isSpoiledCode(text)) return impossible(spoiledSku(text));
    if (current !== undefined && isDateFrom(text, current))
      return impossible(spoiledText(field, text, "date"));
    if (field === "sku" && current !== undefined && row.exported === undefined)
      return impossible(otherSku(item, text));
    const wrong = fieldProblem(field, text);
    if (wrong !== undefined) return impossible(wrong);
    texts[field] = field === "sku" ? text : comparableText(text);
  }
  if (Object.keys(texts).length > 0) edit.texts = texts;
  const terms = changedTerms(row, item.terms, options.columns);
  if (typeof terms === "string") return impossible(terms);
  if (Object.keys(terms).length > 0) edit.terms = terms;
  const { priceMinor, quantity, exported } = row;
  const wrong = numberProblem(row);
  if (wrong !== undefined) return impossible(wrong);
  if (priceMinor !== undefined && priceMinor !== item.priceMinor && priceMinor !== exported?.priceMinor) {
    const factor = 10 ** options.decimals;
    for (const known of [item.priceMinor, exported?.priceMinor ?? 0])
      if (known > 0 && (priceMinor === known * factor || priceMinor * factor === known))
        return impossible(mistakenUnit(item, priceMinor > known, factor));
    edit.priceMinor = priceMinor;
  }
  const delta = quantity === undefined ? 0 : stockChange(row, quantity, item, options.setStock);
  if (typeof delta === "string") return impossible(delta);
  if (delta !== 0 && delta !== undefined) edit.delta = delta;
  const stock = item.quantity + (delta ?? 0);
  if (stock < 0)
    return impossible(
      `Of ${quoted(item.name)} there are only ${item.quantity} units, of which ${-(delta ?? 0)} cannot be removed.`,
    );
  if (stock > item.quantity && stock + (item.held ?? 0) > options.maxStock)
    return impossible(tooMany(stock, options.maxStock));
  const kind = Object.keys(edit).length === 0 ? "unchanged" : "changed";
  return { kind, item, edit, keptStock: delta === undefined };
}

/** A text that a spreadsheet took for a number, such as `007`, is not an edit. */
function isEdited(
  field: TextField,
  text: string,
  current: string | undefined,
  { exported }: ItemFileRow,
): boolean {
  if (exported?.had(field, text) === true) return false;
  return (
    current === undefined || (comparableText(text) !== comparableText(current) && !mayComeFrom(text, current))
  );
}

/**
 * The units to add. A quantity that was edited in an exported file means the difference, so that sales since the export
 * are kept. If the same difference is in the item's supply already, the file was imported before. Any other quantity
 * that replaces the stock was counted, and held units are still on the shelf. Returns `undefined` if the quantity is
 * ignored, and a sentence if it is unclear.
 */
function stockChange(
  { exported }: ItemFileRow,
  quantity: number,
  item: ItemRow,
  setStock: boolean,
): number | undefined | string {
  if (exported === undefined) {
    if (!setStock) return quantity === item.quantity ? 0 : undefined;
    const { held = 0 } = item;
    if (quantity < held)
      return `Of ${quoted(item.name)}, ${held} units are held for customers, so there cannot be only ${quantity}. Count again, or release holds first.`;
    return quantity - held - item.quantity;
  }
  const difference = quantity - exported.quantity;
  const since = item.supplied - exported.supplied;
  if (difference === 0 || since === difference) return 0;
  if (since === 0) return difference;
  return `The stock of ${quoted(item.name)} was changed since this file was exported, besides by orders (by ${since}). Export again, and repeat the edit.`;
}
