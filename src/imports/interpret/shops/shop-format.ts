/**
 * A *format* says how the export of another shop platform is read. It is a mapping of headings to item fields, with the
 * few functions that its rows need. Headings are compared by their letters and digits only.
 */

import { saysNoPattern, saysYesPattern } from "../../cells/cell-text.ts";
import type { Pair } from "../../cells/pair-list.ts";
import { type Finding, finding } from "../../findings/finding.ts";
import type { AddRowWarning } from "../../findings/finding-list.ts";
import type { FieldTexts, ItemField } from "../columns/item-fields.ts";

/** Gives the index of the first column with this heading. */
export type ColumnFinder = (heading: string) => number | undefined;

export interface ShopRow {
  readonly line: number;
  /** The cell under the first of these headings that the file has, or else "". */
  cell(...headings: readonly string[]): string;
  /** The cells by item field, converted by the format's `converters`. */
  readonly cells: FieldTexts;
  readonly warn: AddRowWarning;
}

export interface ShopItem {
  /** Tells the file's items apart. It is empty if the sku does that. */
  readonly id: string;
  /** Is appended to a name that is taken, as in `Mug (mug-2)`, if the item has no sku. Default: `id`. */
  readonly codeIfNameTaken?: string;
  /** These override the row's own cells. A variant without a name is named after its product and options. */
  readonly cells?: FieldTexts;
  readonly variant?: {
    readonly productId: string;
    readonly product: string;
    readonly options: readonly Pair[];
    /** Follows the product's name in the variant's name. Default: the values of the options. */
    readonly label?: string;
  };
  readonly possibleProductRow?: true;
  readonly possibleFormerName?: string;
  readonly isPool?: true;
  /** The pool from which this variant takes its units. */
  readonly pool?: { readonly id: string; readonly name: string; readonly codeIfNameTaken: string };
}

/** Reads one file. A row's meaning may depend on later rows, so `scan` sees all rows before `read` sees any. */
export interface ShopReader<Item = ShopItem> {
  scan?(row: ShopRow): void;
  /** A text completes "The row is skipped, because …". */
  read(row: ShopRow): Item | string | Finding;
}

/** A row meets the condition if the pattern matches its cell under the heading. */
export type RowCondition = readonly [pattern: RegExp, heading: string];

export interface ShopFormat {
  readonly name: string;
  /** The headings by which the format is recognized. `|` separates alternatives. */
  readonly requiredHeadings: readonly string[];
  /** The headings of each field, the preferred one first. If the file has none, the usual ones apply, except after `[]`. */
  readonly columns: Readonly<Partial<Record<ItemField, readonly string[]>>>;
  /** Other spellings of headings. `#` stands for a number. */
  readonly translations?: Readonly<Record<string, readonly string[]>>;
  /** The part of a heading that is not compared, such as the language in `name:en`. */
  readonly headingRemark?: RegExp;
  /** Captures the location in the heading of its quantities. Such columns together have all of the shop's stock. */
  readonly locationHeading?: RegExp;
  /** By field, a function that converts a cell, or the part to remove. A column that the user names is not converted. */
  readonly converters?: Readonly<Partial<Record<ItemField, RegExp | CellConverter>>>;
  convertLocationCell?(cell: string, row: ShopRow, location: string): string;
  /** A column that a converter applies, so that it needs no warning as a restriction. */
  readonly appliedRestriction?: string;
  /** The headings of the units that are sold but not shipped. The shop's quantity does not include them. */
  readonly committedHeadings?: readonly string[];
  /** The headings from which the quantity is computed instead, if one of them is filled. */
  readonly countedHeadings?: readonly string[];
  /** The headings of discounts, which are not applied. */
  readonly discounts?: readonly string[];
  /** The rows that are skipped, by the reason. */
  readonly skipped?: Readonly<Record<string, RowCondition>>;
  /** Whether the platform gives each item a permanent id, or exports not even a key for each product. */
  readonly ids?: "generated" | "none";
  readonly listsOnlyStock?: true;
  readonly listsAllLocations?: true;
  /** Set if the platform exports prices with more decimals than it displays. */
  readonly roundsPrices?: true;
  createReader(): ShopReader;
}

export type CellConverter = (cell: string, row: ShopRow) => string;

export const meets = (row: ShopRow, condition: RowCondition | undefined): boolean =>
  condition?.[0].test(row.cell(condition[1])) === true;

/** Makes an id for an item that has none. Markets store digests of these ids, so this must never change. */
export const composeId = (productKey: string, ...values: readonly (string | undefined)[]): string =>
  [productKey, ...values.map(String)].join("\n");

/** Returns a function that gives a row without a value that of the row above. It starts anew with each pass. */
export function fillDown<Value>(): (row: ShopRow, value: Value | undefined) => Value | undefined {
  let above: { line: number; value?: Value | undefined } = { line: 0 };
  return ({ line }, value) => {
    above = { line, value: value ?? (line > above.line ? above.value : undefined) };
    return above.value;
  };
}

/** Reads columns such as `Option1 Name` and `Option1 Value`, for the numbers from 1 to `count`. */
export const numberedPairs = (count: number, pairOf: (n: number) => Pair): readonly Pair[] =>
  Array.from({ length: count }, (_, i) => pairOf(i + 1)).filter(({ value }) => value !== "");

/** Parses a number that a spreadsheet may have formatted, such as `1.0` or `1,200`. "" gives 0, and other text `NaN`. */
export function parseIntegerCell(cell: string): number {
  const text = cell.normalize("NFKC").replace(/^'/, "");
  const hasThousands = /^-?\d{1,3}(?:[ ,.']\d{3})+$/.test(text);
  return Number(hasThousands ? text.replace(/[ ,.']/g, "") : text.replace(",", "."));
}

/** Converts a product's status to a `retired` cell. An unknown status gives a text that the import refuses. */
export const retiredFromStatus =
  (states: Readonly<Record<"active" | "retired", readonly (string | number)[]>>): CellConverter =>
  (cell) => {
    if (cell === "") return "";
    const state = Number.isNaN(parseIntegerCell(cell)) ? cell.toLowerCase() : parseIntegerCell(cell);
    if ([...states.active, "true", "yes", "y"].includes(state)) return "no";
    return [...states.retired, "false", "no", "n"].includes(state) ? "yes" : `status ${cell}`;
  };

/** Converts a product's type to a `requiresShipping` cell. `D` and `P` stand for digital and physical. */
export function requiresShippingFromType(given: string): string {
  const cell = given.normalize("NFKC");
  if (saysNoPattern.test(cell) || /\b(?:virtual|digital|service|gift_card)\b|^d(?:ownloadable)?$/i.test(cell))
    return "no";
  return saysYesPattern.test(cell) || /\b(?:simple|variation|physical)\b|^p$/i.test(cell) ? "yes" : "";
}

export function warnAboutDiscount({ cell, cells, warn }: ShopRow, heading: string): void {
  if (/[1-9]/.test(cell(heading)) && cell(heading) !== cells.price)
    warn(finding.unreadColumn`${{ heading }} is not applied: the item gets its regular price.`);
}

export const ambiguousParent = (parent: string, exampleId: string): Finding =>
  finding.ambiguousItem`The parent ${{ parent }} may mean several products of the file. Give each product its own sku, or write the product's id as the parent, such as ${exampleId}.`;

export const productRowSkipReason = "it is a product, whose variants are the items";
export const missingProductWarning = finding.adjustedValue`The variant's product is not in the file, so it is read as an item by itself.`;
const poolWarning = finding.adjustedValue`The variants share the product's stock, so that stock is imported as a retired item, which its variants use.`;

/** Turns a product's row into a *pool*: an item that cannot be ordered, and holds the stock that its variants share. */
export function poolItem({ warn }: ShopRow, item: ShopItem): ShopItem {
  warn(poolWarning);
  return { ...item, cells: { ...item.cells, price: "0", retired: "yes" }, isPool: true };
}
