/**
 * Compares one row of an imported file with the market's items, and decides whether the row adds an item, changes one,
 * changes nothing, or is invalid. An ambiguous row is refused with a question for the user.
 */

import type { ImportRow } from "../../../features/imports/import-rows.ts";
import type { ItemDefinition } from "../../../market/definition/definition.ts";
import type { ItemTerms } from "../../../market/items/item-terms.ts";
import type { ItemRow } from "../../../market/tables/rows.ts";
import {
  foldName,
  nameProblem,
  newNameProblem,
  newTextProblem,
  skuProblem,
  textProblem,
} from "../../../market/values/names.ts";
import { requestLimits } from "../../../market/values/request-limits.ts";
import {
  isCorruptedCode,
  isDateConvertedFrom,
  mayBeConvertedFrom,
  scientificNotationCodes,
} from "../cells/spoiled-codes.ts";
import { quoteCellText } from "../findings/quote-cell-text.ts";
import { listHeadings } from "../interpret/columns/column-choice.ts";
import { comparableText, type TextField } from "../interpret/columns/exported-item.ts";
import type { ItemFileRow } from "../interpret/columns/item-row.ts";
import { columnFlag } from "../interpret/columns/user-column-mapping.ts";
import { appendCodeToName } from "../interpret/item-names.ts";
import { isSameName } from "../match/item-likeness.ts";
import { changedTerms, saleDatesProblem } from "./item-terms.ts";
import { changedLinks, type LinksChange } from "./link-comparison.ts";
import { compareStocks, newStockProblem, rowQuantities, type StockOptions } from "./stock-comparison.ts";

export interface ComparisonOptions extends StockOptions {
  /** The id that marks this market's own exported files. */
  readonly market: string;
  /** Number of decimal places in the market's prices. */
  readonly decimals: number;
  /** The columns that the file has. */
  readonly columns: ReadonlySet<string>;
  /** Whether the file's sku column really holds product ids, which another system may have given to different items. */
  readonly hasMereIds?: boolean;
  /** For a shop system's export: whether it describes the items (`catalog`), or has only their stock (`inventory`). */
  readonly shopFile?: "catalog" | "inventory";
  /** Whether a row that matches no item is skipped, instead of adding one. */
  readonly skipUnknown?: boolean;
  /** Set if the file changes only stock, so that it adds no items. */
  readonly stockFile?: "delivery" | "count" | undefined;
}

type ItemEdit = Omit<
  Extract<ImportRow, { kind: "edit-item" }>,
  "kind" | "item" | "supplied" | keyof LinksChange
>;

export type RowComparison =
  | { readonly kind: "added"; readonly item: ItemDefinition; readonly links: LinksChange }
  | {
      readonly kind: "changed" | "unchanged";
      readonly item: ItemRow;
      readonly edit: ItemEdit;
      readonly links: LinksChange;
      /** Whether the file's quantity differs from the stock but was ignored, because it may be outdated. */
      readonly keptStock: boolean;
      /** A warning for the user, as a complete sentence. */
      readonly warning?: string;
      /** A warning that is worded identically for all rows with the same cause, so that it is reported once. */
      readonly note?: string;
    }
  | { readonly kind: "skipped"; readonly note: string }
  | { readonly kind: "unknown" }
  /** The row cannot be imported. `problem` says why, as a complete sentence. */
  | { readonly kind: "impossible"; readonly problem: string };

/** The result of comparing a row that describes an item. */
export type ItemDifference = Extract<RowComparison, { readonly links: LinksChange }>;

const refuseRow = (problem: string): RowComparison => ({ kind: "impossible", problem });

/** The items that the rows may refer to, indexed by each of their identifiers. */
export class CandidateItemIndex {
  readonly #itemsById = new Map<number, ItemRow>();
  readonly #itemsByName = new Map<string, ItemRow>();
  readonly #itemsBySku = new Map<string, ItemRow>();

  constructor(items: readonly ItemRow[]) {
    for (const item of items) {
      this.#itemsById.set(item.id, item);
      this.#itemsByName.set(foldName(item.name), item);
      if (item.sku !== undefined) this.#itemsBySku.set(item.sku, item);
    }
  }

  withId(id: number): ItemRow | undefined {
    return this.#itemsById.get(id);
  }

  /** Finds an item by name, with the same matching rules as the market. */
  withName(name: string): ItemRow | undefined {
    return this.#itemsByName.get(foldName(name)) ?? this.#itemsByName.get(foldName(comparableText(name)));
  }

  withSku(sku: string): ItemRow | undefined {
    return this.#itemsBySku.get(sku);
  }
}

export function compareRow(
  row: ItemFileRow,
  found: CandidateItemIndex,
  options: ComparisonOptions,
): RowComparison {
  const { name, sku } = row;
  const { exported, ...foreign } = row;
  const bySku = sku === undefined || isCorruptedCode(sku) ? undefined : found.withSku(sku);
  // If an earlier import appended the sku to the item's name to make it unique, the item keeps that name.
  const isCoded =
    !exported && bySku?.name.endsWith(")") && isSameName(bySku.name, appendCodeToName(name ?? "", sku ?? ""));
  const byName = name === undefined ? undefined : isCoded ? bySku : found.withName(name);
  const before = exported?.isFrom(options.market) === true ? found.withId(exported.id) : undefined;
  const known = before ?? bySku ?? byName;
  const wrong = saleDatesProblem(row, known?.terms);
  if (wrong !== undefined && (known || !options.skipUnknown)) return refuseRow(wrong);
  if (exported !== undefined && before !== undefined) {
    const isExported =
      byName === before ||
      exported.had("name", before.name) ||
      (before.sku !== undefined && exported.had("sku", before.sku));
    if (!isExported)
      return refuseRow(
        `${quoteCellText(name ?? sku ?? "")} was renamed since this file was exported. Export the items again, and edit the new file.`,
      );
    if (bySku !== undefined && bySku !== before) return refuseRow(skuTakenProblem(bySku));
    if (name !== undefined && !exported.had("name", name) && byName !== undefined && byName !== before)
      return refuseRow(`There is another item ${quoteCellText(byName.name)} already. Choose another name.`);
    return compareItem(row, before, options);
  }
  if (bySku !== undefined && byName !== undefined && bySku !== byName)
    return refuseRow(skuTakenProblem(bySku));
  const item = bySku ?? byName;
  const byId = item || row.formerSku === undefined ? undefined : found.withSku(row.formerSku);
  if (byId !== undefined) return refuseRow(formerSkuQuestion(byId));
  if (item === undefined) return planNewItem(foreign, options);
  const compared = compareItem(foreign, item, options);
  if (
    name === undefined ||
    item === byName ||
    !isEdited("name", name.toUpperCase(), item.name.toUpperCase(), foreign)
  )
    return compared;
  const difference = `${quoteCellText(sku ?? "")} belongs to ${quoteCellText(item.name)}, but the row calls it ${quoteCellText(name)}.`;
  if (options.hasMereIds)
    return refuseRow(
      `The id ${difference} If the id column contains your skus, confirm that with ${columnFlag("sku")}. Otherwise add ${columnFlag("sku", "")} to match items by name.`,
    );
  return "edit" in compared
    ? { ...compared, warning: `The sku ${difference} The row is applied to that item, which keeps its name.` }
    : compared;
}

/** Compares a row with the item that it was matched to. A row without a match adds an item. */
export function compareMatchedRow(
  row: ItemFileRow,
  item: ItemRow | undefined,
  options: ComparisonOptions,
): RowComparison {
  const wrong = saleDatesProblem(row, item?.terms);
  if (wrong !== undefined && (item || !options.skipUnknown)) return refuseRow(wrong);
  return item === undefined ? planNewItem(row, options) : compareItem(row, item, options);
}

/** Warns if the sku may be a known sku that a spreadsheet read as scientific notation. */
export function scientificNotationSkuWarning(
  { sku = "" }: ItemFileRow,
  found: CandidateItemIndex,
): string | undefined {
  const [item] = scientificNotationCodes(sku).flatMap((code) => found.withSku(code) ?? []);
  return (
    item &&
    `A spreadsheet may have turned the sku ${quoteCellText(item.sku ?? "")} into the number ${quoteCellText(sku)}. The item ${quoteCellText(item.name)} keeps its sku. If so, format the column as text, and enter the codes again.`
  );
}

/**
 * Warns that a row may have matched the wrong variant. That can happen if it matched by name alone, and the import
 * ignores columns (`unread`) that may distinguish variants. Only a row that changes the price or stock gets the
 * warning.
 */
export function ignoredOptionColumnsWarning(
  { sku }: ItemFileRow,
  { item, edit }: { readonly item: ItemRow; readonly edit: ItemEdit },
  unread: readonly string[],
): string | undefined {
  if (
    unread.length === 0 ||
    (sku && item.sku) ||
    (edit.priceMinor ?? edit.delta ?? edit.stocks) === undefined
  )
    return undefined;
  return `The row changes the item with the same name, and its cells under ${listHeadings(unread)} are ignored. If such a column tells variants apart, name it "Variant". You can also use ${columnFlag("options")}.`;
}

export const formerSkuQuestion = ({ name }: ItemRow): string =>
  `The row's product id is the sku of ${quoteCellText(name)}, so the row may duplicate that item. If the row is about that item, give the row and the item the same name or sku. If not, delete the column of ids.`;

const skuTakenProblem = ({ sku = "", name }: ItemRow): string =>
  `The sku ${quoteCellText(sku)} belongs to ${quoteCellText(name)}, but the row is about another item. Correct one of them.`;

function planNewItem(row: ItemFileRow, options: ComparisonOptions): RowComparison {
  const { columns, shopFile } = options;
  const { name, sku, title, topic, priceMinor, quantity = 0, stocks } = row;
  if (sku !== undefined && isCorruptedCode(sku)) return refuseRow(corruptedSkuProblem(sku));
  if (options.skipUnknown) return { kind: "unknown" };
  const orSkip = "To skip such rows, say --skip-unknown.";
  if (options.stockFile)
    return refuseRow(
      `There is no item ${sku === undefined ? quoteCellText(name ?? "") : `with the sku ${quoteCellText(sku)}`}, and a ${options.stockFile} adds no items. Correct the row, or first add the item with a stock of 0. ${orSkip}`,
    );
  if (shopFile === "inventory")
    return refuseRow(
      `There is no item ${name === undefined ? `with the sku ${quoteCellText(sku ?? "")}` : quoteCellText(name)}, and this file lists only stock levels, so it cannot add items. Import the shop's products first. ${orSkip}`,
    );
  if (shopFile === "catalog" && priceMinor === undefined && columns.has("price"))
    return { kind: "skipped", note: "The row is skipped, because it has no price." };
  const needs = (column: "name" | "price", isFound: boolean): string =>
    `the row cannot add it without a ${column}.${isFound ? ` Fill in the ${column}.` : ` If the file has a column of ${column}s, select it with ${columnFlag(column)}.`} ${orSkip}`;
  if (name === undefined)
    return refuseRow(
      `There is no item with the sku ${quoteCellText(sku ?? "")}, and ${needs("name", columns.has("name"))}`,
    );
  if (priceMinor === undefined)
    return refuseRow(
      `There is no item ${quoteCellText(name)}, and ${needs("price", columns.has("price") || columns.has("priceMinor"))}`,
    );
  const wrong =
    textFieldProblem("name", name) ??
    (title && textFieldProblem("title", title)) ??
    (topic && textFieldProblem("topic", topic)) ??
    (sku && textFieldProblem("sku", sku)) ??
    priceProblem(row) ??
    newStockProblem(row, options);
  if (wrong) return refuseRow(wrong);
  const links = changedLinks(row, undefined, columns);
  if (typeof links === "string") return refuseRow(links);
  const change = changedTerms(row, undefined, new Set());
  if (typeof change === "string") return refuseRow(change);
  // A new item has no terms of sale to remove. But an explicit "no" for `requiresShipping` or `coversBundles` is stored
  // as `false`, to override the market's default.
  const terms = {
    ...(row.terms?.requiresShipping !== undefined && { requiresShipping: false }),
    ...(row.terms?.coversBundles !== undefined && { coversBundles: false }),
    ...change,
  } as ItemTerms;
  const item = {
    name: comparableText(name),
    ...(title !== undefined && { title: comparableText(title) }),
    ...(topic !== undefined && { topic: comparableText(topic) }),
    ...(sku !== undefined && { sku }),
    priceMinor,
    quantity,
    ...(Object.keys(terms).length > 0 && { terms }),
    ...(stocks !== undefined && { stocks }),
    ...(links.uses?.length && rowQuantities(row).length === 0 && ({ hasNoStock: true } as const)),
  };
  return { kind: "added", item, links };
}

const corruptedSkuProblem = (sku: string): string => corruptedTextProblem("sku", sku, "number");

const corruptedTextProblem = (field: TextField, text: string, as: "number" | "date"): string =>
  `The ${field} ${quoteCellText(text)} was ${as === "date" ? "changed" : "shortened"} by a spreadsheet, which took it for a ${as}. Format the column as text, and enter the ${field === "sku" ? "codes" : "texts"} again.`;

/** The error for a row whose sku differs from the item's. The file may contain a supplier's codes instead of the shop's. */
const skuMismatchProblem = ({ name, sku = "" }: ItemRow, text: string): string =>
  `${quoteCellText(name)} has the sku ${quoteCellText(sku)}, not ${quoteCellText(text)}. If the skus are not yours, leave their column out with ${columnFlag("sku", "")}. To replace a sku, export the items and edit it there.`;

/** The error for a price that seems to confuse cents with whole currency units. */
const priceUnitProblem = ({ name }: ItemRow, isHigher: boolean, factor: number): string =>
  `The price of ${quoteCellText(name)} would be exactly ${isHigher ? `${factor} times` : `1/${factor} of`} what it was. If the column is in ${isHigher ? "cents" : "whole amounts, not cents"}, use ${columnFlag(isHigher ? "priceMinor" : "price")}. If the price is right, change it by itself with PATCH, and leave it out here.`;

/** Returns an error message if the field's new text is invalid. */
function textFieldProblem(field: TextField, text: string): string | undefined {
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
  return wrong && `The ${field} ${quoteCellText(value)} ${wrong}.${advice}`;
}

const priceProblem = ({ priceMinor = 0 }: ItemFileRow): string | undefined =>
  priceMinor > requestLimits.priceMinorMax ? "The price is too high." : undefined;

type Mutable<T> = { -readonly [Name in keyof T]: T[Name] };

function compareItem(row: ItemFileRow, item: ItemRow, options: ComparisonOptions): RowComparison {
  const edit: Mutable<ItemEdit> = {};
  const texts: Partial<Record<TextField, string>> = {};
  for (const field of ["name", "title", "topic", "sku"] as const) {
    const text = row[field];
    const current = item[field];
    // Rename an item only if the row comes from Bazaar's own export. Other files may simply spell the name differently.
    if (field === "name" && row.exported === undefined) continue;
    if (text === undefined) {
      if (options.columns.has(field) && current !== undefined && row.exported?.had(field, current) === true)
        return refuseRow(
          `The ${field} of ${quoteCellText(item.name)} cannot be removed, only replaced. Fill in its empty cell.`,
        );
      continue;
    }
    if (!isEdited(field, text, current, row)) continue;
    if (field === "sku" && isCorruptedCode(text)) return refuseRow(corruptedSkuProblem(text));
    if (current !== undefined && isDateConvertedFrom(text, current))
      return refuseRow(corruptedTextProblem(field, text, "date"));
    if (field === "sku" && current !== undefined && current !== row.formerSku && row.exported === undefined)
      return refuseRow(skuMismatchProblem(item, text));
    const wrong = textFieldProblem(field, text);
    if (wrong !== undefined) return refuseRow(wrong);
    texts[field] = field === "sku" ? text : comparableText(text);
  }
  if (Object.keys(texts).length > 0) edit.texts = texts;
  const terms = changedTerms(row, item.terms, options.columns);
  if (typeof terms === "string") return refuseRow(terms);
  if (Object.keys(terms).length > 0) edit.terms = terms;
  const links = changedLinks(row, item.links, options.columns);
  if (typeof links === "string") return refuseRow(links);
  const { priceMinor, exported } = row;
  const wrong = priceProblem(row);
  if (wrong !== undefined) return refuseRow(wrong);
  if (priceMinor !== undefined && priceMinor !== item.priceMinor && priceMinor !== exported?.priceMinor) {
    const factor = 10 ** options.decimals;
    for (const known of [item.priceMinor, exported?.priceMinor ?? 0])
      if (known > 0 && (priceMinor === known * factor || priceMinor * factor === known))
        return refuseRow(priceUnitProblem(item, priceMinor > known, factor));
    edit.priceMinor = priceMinor;
  }
  const stocks = compareStocks(row, item, options);
  if (typeof stocks === "string") return refuseRow(stocks);
  const { change, ...kept } = stocks;
  const kind = Object.keys({ ...edit, ...change, ...links }).length === 0 ? "unchanged" : "changed";
  return { kind, item, edit: { ...edit, ...change }, links, ...kept };
}

/**
 * Whether a text cell was edited. A spreadsheet's automatic conversion, such as `007` to `7`, does not count as an
 * edit.
 */
function isEdited(
  field: TextField,
  text: string,
  current: string | undefined,
  { exported }: ItemFileRow,
): boolean {
  if (exported?.had(field, text) === true) return false;
  return (
    current === undefined ||
    (comparableText(text) !== comparableText(current) && !mayBeConvertedFrom(text, current))
  );
}
