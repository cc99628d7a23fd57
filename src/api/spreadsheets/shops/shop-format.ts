/**
 * Describes the file of another shop system: how it is recognised, which heading is which column, and how its rows
 * belong together. Headings are compared by their letters and digits only.
 */
import type { Note } from "../cells/file-notes.ts";
import type { Pair } from "../cells/pair-list.ts";
import { noPattern, yesPattern } from "../cells/yes-no.ts";
import type { ColumnCells, ItemColumn } from "../columns/item-columns.ts";
import type { TableVariant } from "../columns/item-row.ts";

/** The cell under the first of these headings that the file has; otherwise empty. */
export type ShopRow = (...headings: readonly string[]) => string;

export interface ShopItem {
  /**
   * Distinguishes items with the same name or sku. It is empty if the sku suffices. A handle is followed by options,
   * one per line.
   */
  readonly id: string;
  /** A short text that distinguishes an item without a sku from others of the same name. Default: `id`. */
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
  /** The options of a row in a plain table that shares its name with no other row, and so is not a variant. */
  readonly options?: readonly Pair[];
  readonly beside?: TableVariant["beside"];
  /** The item's alternative name. Which name it gets depends on whether other rows share its name. */
  readonly otherName?: string;
  /** The item is the stock that its product's variants share. */
  readonly isPool?: true;
  /** The `id` and name of the item whose stock it shares, instead of having its own. */
  readonly pool?: { readonly id: string; readonly name: string; readonly hint: string };
}

/** Reads one file. */
export interface ShopReader {
  /** Sees every row before any is read, because a row may depend on later ones. */
  survey?(row: ShopRow, cells: ColumnCells): void;
  /** Returns the row's item, or why the row is skipped, as the end of a sentence. */
  item(row: ShopRow, cells: ColumnCells, note: Note): ShopItem | string;
}

export interface ShopFormat {
  /** The format's name in replies. */
  readonly name: string;
  /** The headings that a file must have to be recognised as this format. `|` separates alternatives. */
  readonly signs: readonly string[];
  /**
   * The headings of each column, the preferred one first. If the file has several prices, the user is asked. Columns
   * that are not found are recognised as in any file, unless their list is empty.
   */
  readonly columns: Readonly<Partial<Record<ItemColumn, readonly string[]>>>;
  /** Other spellings of headings, such as those in other languages. `#` stands for a number. */
  readonly translations?: Readonly<Record<string, readonly string[]>>;
  /** Translates cells, unless the user has named their column. */
  readonly values?: Readonly<Partial<Record<ItemColumn, (cell: string, row: ShopRow, note: Note) => string>>>;
  /** Headings that restrict selling, and that `values` applies. */
  readonly applies?: readonly string[];
  /** Each item has an id that no other shop uses, and products have none. */
  readonly hasTokens?: true;
  /** Set if rows have neither a handle nor an id, so that the title identifies them. */
  readonly hasNoIds?: true;
  /** Set if the file lists only the stock of existing items. */
  readonly isInventory?: true;
  /** Set if the file's stores account for all of the shop's units, including those that another file put at `default`. */
  readonly listsAllStores?: true;
  /** The headings of the units that the shop has sold and not yet shipped, and that its quantities leave out. */
  readonly committed?: readonly string[];
  /** Prices have more decimals than the shop shows. */
  readonly roundsPrices?: true;
  /** Strips the part of a heading that is ignored for matching. */
  readonly bareHeading?: (heading: string) => string;
  /** The store whose quantities are in this column. */
  storeOf?(heading: string): string | undefined;
  /** Translates a cell of a store's quantity column. */
  storeValue?(cell: string, store: string, row: ShopRow, note: Note): string;
  open(): ShopReader;
}

/** A count or code that a spreadsheet may have formatted: `1.0`, `1,200`. Empty is 0, and any other text `NaN`. */
export function parseIntegerCell(cell: string): number {
  const text = cell.normalize("NFKC").replace(/^'/, "");
  return Number(
    /^-?\d{1,3}(?:[ ,.']\d{3})+$/.test(text) ? text.replace(/[ ,.']/g, "") : text.replace(",", "."),
  );
}

/** Converts a shop's product state to a `retired` cell. An unknown state is left for the import to refuse. */
export const retiredCellConverter =
  (onSale: readonly (string | number)[], retired: readonly (string | number)[]) =>
  (cell: string): string => {
    if (cell === "") return "";
    const state = Number.isNaN(parseIntegerCell(cell)) ? cell.toLowerCase() : parseIntegerCell(cell);
    if ([...onSale, "true", "yes", "y"].includes(state)) return "no";
    return [...retired, "false", "no", "n"].includes(state) ? "yes" : `status ${cell}`;
  };

/** Converts a shop's type of goods to a `requiresShipping` cell. An unknown type sets nothing. */
export function shippingOfType(given: string): string {
  const cell = given.normalize("NFKC");
  if (noPattern.test(cell) || /\b(?:virtual|digital|service|gift_card)\b|^d(?:ownloadable)?$/i.test(cell))
    return "no";
  return yesPattern.test(cell) || /\b(?:simple|variation|physical)\b|^p$/i.test(cell) ? "yes" : "";
}

/** Reads columns such as `Option1 Name` and `Option1 Value`, for the numbers from 1 to `count`. */
export function numberedPairs(count: number, pairOf: (n: number) => Pair): readonly Pair[] {
  return Array.from({ length: count }, (_, i) => pairOf(i + 1)).filter(({ value }) => value !== "");
}

/** Adds a note about prices that the shop may charge instead of the one that is read. */
export function noteOtherPrice(row: ShopRow, note: Note, ...headings: readonly string[]): void {
  for (const heading of headings)
    if (/[1-9]/.test(row(heading)))
      note(`${JSON.stringify(heading)} is not applied: the item gets its regular price.`);
}
