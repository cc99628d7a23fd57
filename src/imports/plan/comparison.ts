/**
 * Defines the input (`ComparisonContext`) and the result (`RowComparison`) of comparing one row of an imported file
 * with the market's items. A row adds an item, changes an item, changes nothing, or is skipped. An invalid or ambiguous
 * row gives a `Finding`: an error or a question.
 */

import type { ImportRow } from "../../features/imports/import-rows.ts";
import type { ItemDefinition } from "../../market/definition/definition.ts";
import type { ItemRow } from "../../market/tables/rows.ts";
import type { Finding } from "../findings/finding.ts";
import { isCountSheet } from "../interpret/columns/quantity-meaning.ts";
import type { ItemFile } from "../interpret/item-file.ts";
import type { ImportLocations } from "../match/import-locations.ts";
import type { LinksChange } from "./link-comparison.ts";
import type { StockOptions } from "./stock-comparison.ts";

/** The facts and options that all rows of a file share. Those about the stock are inherited from `StockOptions`. */
export interface ComparisonContext extends StockOptions {
  /** The id that marks this market's own exported files. */
  readonly market: string;
  /** Number of decimal places in the market's prices. */
  readonly decimals: number;
  /** The item fields, such as `price`, for which the file has a column. */
  readonly columns: ReadonlySet<string>;
  /**
   * Whether the skus are read from a column with a heading such as `Product ID`. Another system may have given the same
   * ids to different items, so a match by such a sku is less certain.
   */
  readonly skusAreProductIds?: boolean;
  /**
   * Whether the file describes products, or lists only their stock. It is set for the export of a shop platform, and
   * for a generic table with variants, which is read like such an export.
   */
  readonly shopExportKind?: "products" | "stock";
  /** Whether a row that matches no item is skipped, instead of adding an item. */
  readonly skipUnknown?: boolean;
}

/** Returns the part of the `ComparisonContext` that follows from the file's headings. */
export function contextFromHeadings(file: ItemFile, locations: ImportLocations) {
  const { shop, columns, perLocationColumns } = file;
  // Maps the market's name of a location to the file's spelling of that name, which `file.quantityMeaningAt` expects.
  const spellingsInFile = new Map(perLocationColumns.map(({ name }) => [locations.find(name)?.name, name]));
  return {
    columns: new Set(columns.keys()),
    skusAreProductIds: file.skusAreProductIds,
    isCountSheet: isCountSheet(file.table.header.headings) && columns.has("location"),
    notForSaleLocations: locations.notForSaleNames,
    // Says what the file's quantities at a location count, such as the units on hand or only the available units.
    quantityMeaningAt: (location: string) =>
      file.quantityMeaningAt(spellingsInFile.get(location) ?? location),
    listsAllLocations: shop?.listsAllLocations === true,
    ...(file.groupsRowsIntoProducts &&
      ({ shopExportKind: shop?.listsOnlyStock ? "stock" : "products" } as const)),
  };
}

/**
 * The changes to an existing item's own fields and stock. Among its `texts`, `title` is the item's description and
 * `topic` its category.
 *
 * The type is derived from an `edit-item` row, the form in which the market receives such a change. It omits the fields
 * that are added when that row is built: the row's `kind`, the reference to the `item`, the changed links, and the
 * counter `supplied`, by which the market detects that the stock was edited after the comparison.
 */
export type ItemEdit = Omit<
  Extract<ImportRow, { kind: "edit-item" }>,
  "kind" | "item" | "supplied" | keyof LinksChange
>;

/** `links` are the changes to the item's product and to its bundle components. */
export interface ExistingItemDifference {
  readonly kind: "changed" | "unchanged";
  readonly item: ItemRow;
  readonly edit: ItemEdit;
  readonly links: LinksChange;
  /** Whether the row's quantity differs from the stock, but the user has not asked to replace the stock. */
  readonly isQuantityIgnored: boolean;
  /** A warning that the reply lists for this row by itself. */
  readonly warning?: Finding;
  /** A warning that reads the same for all rows with the same cause. The reply lists it only once. */
  readonly sharedWarning?: Finding;
}

export type ItemDifference =
  | ExistingItemDifference
  | { readonly kind: "added"; readonly item: ItemDefinition; readonly links: LinksChange };

/** A row is skipped if it is "unknown" and the request has `skipUnknown`, or if a shop lists it with "no price". */
export type RowComparison = ItemDifference | "unknown" | "no price" | Finding;
