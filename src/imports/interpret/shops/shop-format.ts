/**
 * Defines `ShopFormat`, which tells the import how to read the export of another shop platform, such as Shopify: how
 * the file is recognised, which heading supplies which item field, and how its rows belong together. Headings are
 * compared by their letters and digits only. A generic table with variants, which no platform exported, is read as a
 * format too. The values at the end are shared by several formats.
 */

import type { Pair } from "../../cells/pair-list.ts";
import { saysNoPattern, saysYesPattern } from "../../cells/yes-no.ts";
import { type Finding, finding } from "../../findings/finding.ts";
import type { AddRowWarning } from "../../findings/warning-collector.ts";
import type { FieldTexts, ItemField } from "../columns/item-fields.ts";
import type { OptionColumnsIdentity } from "../columns/row-identity.ts";

/**
 * Looks up a cell of one row by heading. It uses the first of these headings that the file has, and returns an empty
 * string if it has none.
 */
export type CellByHeading = (...headings: readonly string[]) => string;

/** A phrase that completes "The row is skipped, because …". */
export type SkipReason = string;

/** What a `ShopReader` makes of one row: the item's identity, and its relation to a product. */
export interface ShopItem {
  /**
   * The item's id in the file, which distinguishes items with the same name or sku. It is empty if the sku suffices.
   * If the shop gives the item no id of its own, `composeId` makes one.
   */
  readonly id: string;
  /**
   * A short text that is appended to the item's name, as in `Mug (mug-2)`, if another item has the same name and this
   * one has no sku. With "", nothing is appended. Default: `id`.
   */
  readonly codeIfNameTaken?: string;
  /** Set if the row is ambiguous. The import then refuses the file with this error. */
  readonly problem?: Finding;
  /** Cells that override the row's own. A variant without a name is named after its product and options. */
  readonly cells?: FieldTexts;
  readonly variant?: {
    /** Distinguishes the product from others of the same name. */
    readonly productId: string;
    /** The product's name. */
    readonly product: string;
    readonly options: readonly Pair[];
    /** The text that follows the product's name in the variant's name. Default: the values of the options. */
    readonly label?: string;
  };
  /**
   * Set for a row that has options but is not a variant, because no other row shares its name. This occurs only in
   * tables that are not a known shop platform's export.
   */
  readonly options?: readonly Pair[];
  /**
   * Set if this row has no options, but other rows with the same name do. It holds the number of those rows, and a
   * guess whether this row describes their product or an item of its own.
   */
  readonly possibleProductRow?: OptionColumnsIdentity["possibleProductRow"];
  /**
   * What an earlier import called the item if its product has since gained or lost variants. For example, Square's
   * `Mug` is named `Mug - Regular` while the file also has `Mug - Large`.
   */
  readonly possibleFormerName?: string;
  /** Set if this item only holds the stock that its product's variants share. */
  readonly isPool?: true;
  /** Set if this variant has no stock of its own. It describes the item that holds the shared stock. */
  readonly pool?: { readonly id: string; readonly name: string; readonly codeIfNameTaken: string };
}

/**
 * Makes an id for an item that has none, from its product's key (such as `blue-mug`) and its option values or sku. A
 * sku without a column becomes the text "undefined". Markets store digests of these ids, so this must never change.
 */
export const composeId = (productKey: string, ...values: readonly (string | undefined)[]): string =>
  [productKey, ...values.map(String)].join("\n");

const isSingleLine = (text: string): boolean => /^.+$/.test(text);

/** Returns the texts that identify an item. `ownId` is `undefined` if the item's id is empty or was composed. */
export function splitIdentity({ id, variant }: ShopItem) {
  const [firstPart = "", ...furtherParts] = id.split("\n");
  return {
    productKey: variant?.productId ?? firstPart,
    ownId: isSingleLine(id) ? id : undefined,
    optionValues: variant?.options.map(({ value }) => value) ?? furtherParts,
  };
}

/** Interprets the rows of one file in a shop platform's format. */
export interface ShopReader {
  /**
   * Called for every row in a first pass, before any call of `readItem`, because a row's meaning may depend on later
   * rows.
   */
  prescan?(cellUnder: CellByHeading, cells: FieldTexts): void;
  /**
   * Called for every row in a second pass. `cellUnder` gives the row's cells as the file has them. `cells` has them by
   * item field, converted by the format's `cellConverters`.
   */
  readItem(cellUnder: CellByHeading, cells: FieldTexts, warn: AddRowWarning): ShopItem | SkipReason;
}

export interface ShopFormat {
  /** The format's name, as the import's reply reports it. */
  readonly name: string;
  /** The headings that a file must have to be recognised as this format. `|` separates alternatives. */
  readonly requiredHeadings: readonly string[];
  /**
   * For each item field, the column headings that can supply it, the preferred one first. If the file has several price
   * columns, the user must choose one. If it has none of a field's headings, the generic headings for that field are
   * tried. An empty list disables that fallback.
   */
  readonly columns: Readonly<Partial<Record<ItemField, readonly string[]>>>;
  /** Other spellings of headings, such as those in other languages. `#` stands for a number. */
  readonly translations?: Readonly<Record<string, readonly string[]>>;
  /**
   * Functions that convert the platform's cell values to Bazaar's, by item field. A field that the user mapped with
   * `--column` is not converted.
   */
  readonly cellConverters?: Readonly<
    Partial<Record<ItemField, (cell: string, cellUnder: CellByHeading, warn: AddRowWarning) => string>>
  >;
  /**
   * The headings of the sale restrictions that `cellConverters` handle. They are exempt from the import's
   * warning about restrictions that it cannot apply.
   */
  readonly handledRestrictionHeadings?: readonly string[];
  /**
   * Set if the platform gives each item a globally unique id (Square calls it a token). A later import then finds the
   * item by that id, even if its product was renamed.
   */
  readonly hasGloballyUniqueIds?: true;
  /**
   * Set if products have neither a key, such as `blue-mug`, nor an id. The import then looks for names that the seller
   * has corrected.
   */
  readonly hasNoIds?: true;
  /** Set if the file lists only the stock of existing items. */
  readonly listsOnlyStock?: true;
  /**
   * Set if the file's per-location columns together list all of the shop's units. That includes any units that an
   * earlier import has put at the location `default`.
   */
  readonly listsAllLocations?: true;
  /**
   * The possible headings of the column that counts units sold but not yet shipped. The platform's quantity column does
   * not include those units.
   */
  readonly committedHeadings?: readonly string[];
  /** Set if the platform exports prices with more decimals than it displays, so that the import must round them. */
  readonly roundsPrices?: true;
  /** Removes from a column heading any remark that must be ignored when the heading is matched. */
  readonly bareHeading?: (heading: string) => string;
  /** If this is the heading of a per-location quantity column, returns the location's name. */
  locationOfHeading?(heading: string): string | undefined;
  /** Converts a cell of a per-location quantity column to a quantity that the import can read. */
  convertLocationCell?(cell: string, location: string, cellUnder: CellByHeading, warn: AddRowWarning): string;
  /** Creates a reader for one file. */
  createReader(): ShopReader;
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
 * Returns a function that converts a shop platform's product status to a `retired` cell. A status of "yes" says that
 * the product is active, and so gives "no". An unknown status gives a text that the import refuses.
 */
export const retiredCellConverter =
  ({ active, retired }: Readonly<Record<"active" | "retired", readonly (string | number)[]>>) =>
  (cell: string): string => {
    if (cell === "") return "";
    const state = Number.isNaN(parseIntegerCell(cell)) ? cell.toLowerCase() : parseIntegerCell(cell);
    if ([...active, "true", "yes", "y"].includes(state)) return "no";
    return [...retired, "false", "no", "n"].includes(state) ? "yes" : `status ${cell}`;
  };

/**
 * Converts a product type, such as `virtual`, or a plain yes or no, to a `requiresShipping` cell. The types `D` and `P`
 * stand for digital and physical. An unknown type gives an empty cell.
 */
export function requiresShippingFromType(given: string): string {
  const cell = given.normalize("NFKC");
  if (saysNoPattern.test(cell) || /\b(?:virtual|digital|service|gift_card)\b|^d(?:ownloadable)?$/i.test(cell))
    return "no";
  return saysYesPattern.test(cell) || /\b(?:simple|variation|physical)\b|^p$/i.test(cell) ? "yes" : "";
}

/** Reads columns such as `Option1 Name` and `Option1 Value`, for the numbers from 1 to `count`. */
export function readNumberedColumnPairs(count: number, pairOf: (n: number) => Pair): readonly Pair[] {
  return Array.from({ length: count }, (_, i) => pairOf(i + 1)).filter(({ value }) => value !== "");
}

/**
 * Warns if the row has a discount or special price under one of these headings, because the import uses only the
 * regular price.
 */
export function warnAboutIgnoredPrice(
  cellUnder: CellByHeading,
  warn: AddRowWarning,
  ...headings: readonly string[]
): void {
  for (const heading of headings)
    if (/[1-9]/.test(cellUnder(heading)))
      warn(finding.unreadColumn`${{ heading }} is not applied: the item gets its regular price.`);
}

/**
 * Stands in for a variant whose `Parent` cell matches several products, and makes the import refuse the file.
 * `exampleId` shows the user how to write a product's id in that cell.
 */
export const ambiguousParentRow = (parent: string, { exampleId }: { exampleId: string }): ShopItem => ({
  id: "",
  problem: finding.ambiguousItem`The parent ${{ parent }} may mean several products of the file. Give each product its own sku, or write the product's id as the parent, such as ${exampleId}.`,
});

export const productRowSkipReason = "it is a product, whose variants are the items";
export const missingProductWarning = finding.adjustedValue`The variant's product is not in the file, so it is read as an item by itself.`;

/** These cells turn a product's row into a *pool*: an item that cannot be ordered, and holds its variants' stock. */
export const poolCells = { price: "0", retired: "yes" } as const;
export const poolWarning = finding.adjustedValue`The variants share the product's stock, so that stock is imported as a retired item, which its variants use.`;
