/**
 * Describes the export format of another shop platform: how it is recognised, which heading supplies which item field,
 * and how its rows belong together. Headings are compared by their letters and digits only.
 */
import type { AddRowWarning } from "../cells/file-notes.ts";
import type { Pair } from "../cells/pair-list.ts";
import { noPattern, yesPattern } from "../cells/yes-no.ts";
import type { ColumnCells, ItemColumn } from "../columns/item-columns.ts";
import type { TableVariant } from "../columns/item-row.ts";

/**
 * Looks up a cell of one row by heading. It uses the first of these headings that the file has, and returns an empty
 * string if it has none.
 */
export type ShopRow = (...headings: readonly string[]) => string;

export interface ShopItem {
  /**
   * The item's id in the file, which distinguishes items with the same name or sku. It is empty if the sku suffices. A
   * variant's id may be its product's handle, followed by its option values, one per line.
   */
  readonly id: string;
  /**
   * A short text that is appended to the item's name if another item has the same name and this one has no sku.
   * Default: `id`.
   */
  readonly hint?: string;
  /** Cells that override the row's own. A variant without a name is named after its product and options. */
  readonly cells?: ColumnCells;
  readonly variant?: {
    /** Distinguishes the product from others of the same name. */
    readonly productId: string;
    readonly product: string;
    readonly options: readonly Pair[];
    /** The text that follows the product's name in the variant's name. Default: the values of the options. */
    readonly label?: string;
  };
  /** The options of a row in a generic table that shares its name with no other row, and so is not a variant. */
  readonly options?: readonly Pair[];
  readonly beside?: TableVariant["beside"];
  /**
   * The other name that the item may have in the market. An item's name depends on whether other rows of the file share
   * it.
   */
  readonly otherName?: string;
  /** Set if this item only holds the stock that its product's variants share. */
  readonly isPool?: true;
  /** Set if this variant has no stock of its own: the `id` and name of the item that holds the shared stock. */
  readonly pool?: { readonly id: string; readonly name: string; readonly hint: string };
}

/** Interprets the rows of one file in a shop platform's format. */
export interface ShopReader {
  /** Sees every row before any is read, because a row may depend on later ones. */
  survey?(row: ShopRow, cells: ColumnCells): void;
  /** Returns the row's item, or a phrase that completes "The row is skipped, because …". */
  item(row: ShopRow, cells: ColumnCells, note: AddRowWarning): ShopItem | string;
}

export interface ShopFormat {
  /** The format's name, as the import's reply reports it. */
  readonly name: string;
  /** The headings that a file must have to be recognised as this format. `|` separates alternatives. */
  readonly signs: readonly string[];
  /**
   * The headings that supply each item field, the preferred one first. If the file has several of the price headings,
   * the user must choose. A field whose headings are all absent is recognised as in any other table, unless its list is
   * empty.
   */
  readonly columns: Readonly<Partial<Record<ItemColumn, readonly string[]>>>;
  /** Other spellings of headings, such as those in other languages. `#` stands for a number. */
  readonly translations?: Readonly<Record<string, readonly string[]>>;
  /**
   * Functions that convert the platform's cell values to Bazaar's, by item field. A field that the user mapped with
   * `--column` is not converted.
   */
  readonly values?: Readonly<
    Partial<Record<ItemColumn, (cell: string, row: ShopRow, note: AddRowWarning) => string>>
  >;
  /**
   * The headings of selling restrictions that the converters in `values` already apply, so that they need no warning.
   */
  readonly applies?: readonly string[];
  /** Set if each item has a globally unique id that no other shop uses. Products then have no id. */
  readonly hasTokens?: true;
  /** Set if rows have neither a handle nor an id, so that the title identifies them. */
  readonly hasNoIds?: true;
  /** Set if the file lists only the stock of existing items. */
  readonly isInventory?: true;
  /**
   * Set if the file's per-location columns account for all of the shop's units, including those that an earlier import
   * put at the location `default`.
   */
  readonly listsAllStores?: true;
  /**
   * The headings of the column with the units that are sold but not yet shipped, which the platform's quantities
   * exclude.
   */
  readonly committed?: readonly string[];
  /** Set if the platform exports prices with more decimals than it displays, so that the import must round them. */
  readonly roundsPrices?: true;
  /** Strips the part of a heading that is ignored for matching. */
  readonly bareHeading?: (heading: string) => string;
  /** If this is the heading of a per-location quantity column, returns the location's name. */
  storeOf?(heading: string): string | undefined;
  /** Converts a cell of a per-location quantity column to a quantity that the import can read. */
  storeValue?(cell: string, store: string, row: ShopRow, note: AddRowWarning): string;
  open(): ShopReader;
}

/**
 * Parses a count or numeric code that a spreadsheet may have formatted, such as `1.0` or `1,200`. An empty cell gives
 * 0, and any other text `NaN`.
 */
export function parseIntegerCell(cell: string): number {
  const text = cell.normalize("NFKC").replace(/^'/, "");
  return Number(
    /^-?\d{1,3}(?:[ ,.']\d{3})+$/.test(text) ? text.replace(/[ ,.']/g, "") : text.replace(",", "."),
  );
}

/**
 * Returns a function that converts a shop platform's product status to a `retired` cell. An unknown status gives a text
 * that the import refuses.
 */
export const retiredCellConverter =
  (onSale: readonly (string | number)[], retired: readonly (string | number)[]) =>
  (cell: string): string => {
    if (cell === "") return "";
    const state = Number.isNaN(parseIntegerCell(cell)) ? cell.toLowerCase() : parseIntegerCell(cell);
    if ([...onSale, "true", "yes", "y"].includes(state)) return "no";
    return [...retired, "false", "no", "n"].includes(state) ? "yes" : `status ${cell}`;
  };

/**
 * Converts a shop platform's product type, such as `virtual`, to a `requiresShipping` cell. An unknown type gives an
 * empty cell.
 */
export function requiresShippingFromType(given: string): string {
  const cell = given.normalize("NFKC");
  if (noPattern.test(cell) || /\b(?:virtual|digital|service|gift_card)\b|^d(?:ownloadable)?$/i.test(cell))
    return "no";
  return yesPattern.test(cell) || /\b(?:simple|variation|physical)\b|^p$/i.test(cell) ? "yes" : "";
}

/** Reads columns such as `Option1 Name` and `Option1 Value`, for the numbers from 1 to `count`. */
export function numberedPairs(count: number, pairOf: (n: number) => Pair): readonly Pair[] {
  return Array.from({ length: count }, (_, i) => pairOf(i + 1)).filter(({ value }) => value !== "");
}

/**
 * Warns if the row has a discount or special price under one of these headings, because the import uses only the
 * regular price.
 */
export function warnAboutIgnoredPrice(
  row: ShopRow,
  note: AddRowWarning,
  ...headings: readonly string[]
): void {
  for (const heading of headings)
    if (/[1-9]/.test(row(heading)))
      note(`${JSON.stringify(heading)} is not applied: the item gets its regular price.`);
}
