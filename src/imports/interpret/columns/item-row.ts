/** One row of a file of items: first as the texts of its cells, and then parsed. */

import { defaultLocation } from "../../../market/items/item-stock.ts";
import type { TermName } from "../../../market/items/term-declarations.ts";
import type { Pair } from "../../cells/pair-list.ts";
import type { Finding } from "../../findings/finding.ts";
import type { ExportedItem } from "./exported-item.ts";
import type { FieldTexts } from "./item-fields.ts";
import type { RowIdentity } from "./row-identity.ts";

/** One row before parsing: the texts of its cells, by item field. */
export interface RowCells {
  /** The clues for finding the item. Parsing copies them into the `ItemFileRow`. */
  readonly identity?: RowIdentity;
  readonly cells: Readonly<FieldTexts>;
  /** The sold but unshipped units that the exporting shop has already deducted from the quantity. */
  readonly unitsDeductedByShop?: number;
  /** The row's cells in the per-location quantity columns, each with its location. */
  readonly locationCells: readonly { readonly location: string; readonly cell: string }[];
}

/** One parsed row. A field is absent if its cell is empty. */
export interface ItemFileRow extends RowIdentity {
  readonly line: number;
  /**
   * The error of the first unreadable cell. The import reports this error, except if the row is skipped because it
   * matches no item (the parameter `skipUnknown`).
   */
  readonly unreadableCell?: Finding;
  readonly name?: string;
  readonly sku?: string;
  /**
   * The cell under `Product ID`. Bazaar 0.3 stored this cell as the sku, even if the file had a sku column. So an
   * existing item may have this value as its sku.
   */
  readonly productIdCell?: string;
  readonly description?: string;
  readonly category?: string;
  readonly priceMinor?: number;

  // The stock.

  /** The stock at the location `default`. This field also holds a quantity for which the row names no location. */
  readonly quantityAtDefault?: number;
  /** Set if the row's `location` cell explicitly names `default`. */
  readonly isDefaultLocationNamed?: true;
  readonly stocksElsewhere?: readonly LocationQuantity[];
  /** The locations that do not carry the item. Unlike a quantity of 0, this adds no location to the market. */
  readonly locationsNotCarryingItem?: readonly string[];
  /** The sold but unshipped units, by location, that the exporting shop has already deducted from the quantities. */
  readonly unitsDeductedByShop?: readonly LocationQuantity[];

  // Variants, bundles and terms of sale. A variant, such as `Mug - Large`, is one item of a product, such as `Mug`.

  /** The name of the product, if the row is imported as one of its variants. */
  readonly product?: string;
  /** The options to store with the item, such as `Size=XL`. */
  readonly options?: readonly Pair[];
  /** The terms of sale of the item's product, which all its variants share. `terms` has the item's own terms. */
  readonly productTerms?: readonly Pair[];
  /** For a bundle, the names of its component items, with the units of each. */
  readonly uses?: readonly Pair[];
  /** The item's terms of sale, such as limits and sale dates, as text. Numbers are normalised to plain digits. */
  readonly terms?: Readonly<Partial<Record<TermName, string>>>;
  /** Set if the row calls the item published, and does not hide it. */
  readonly isPublished?: true;
  /** The item's state when Bazaar exported the file, parsed from the column `as exported`. */
  readonly exported?: ExportedItem;

  // Only in a delivery or a stock count.

  /** In a count, where the units lie: the cells under `Aisle`, `Shelf` or the like, normalized and joined. */
  readonly bin?: string;
  /** The location of the bin, which is known even if the row's count is blank. Absent for the default location. */
  readonly binLocation?: string;
  /**
   * The row's unit of measure, such as `kg`. It is absent if the cell means a single piece.
   * It is also absent if the cell names a pack such as `box`, because the import checks packs separately.
   */
  readonly unitOfMeasure?: string;
  /** In Bazaar's count sheet, the units that were on hand when it was exported. */
  readonly onHandAtExport?: readonly LocationQuantity[];
  /** The filled cells that may name an item: its codes, names and descriptions. */
  readonly labels?: readonly { readonly heading: string; readonly text: string }[];
}

export interface LocationQuantity {
  readonly location: string;
  readonly quantity: number;
}

/** Whether the row has a quantity but names no location for it. Such a quantity goes to the location `default`. */
export const lacksLocation = (row: ItemFileRow): boolean =>
  row.quantityAtDefault !== undefined && !row.isDefaultLocationNamed;

/** The row's quantities at all locations, including `default`. */
export const rowQuantities = ({
  quantityAtDefault,
  stocksElsewhere = [],
}: ItemFileRow): readonly LocationQuantity[] =>
  quantityAtDefault === undefined
    ? stocksElsewhere
    : [{ location: defaultLocation, quantity: quantityAtDefault }, ...stocksElsewhere];

/** The reverse of `rowQuantities`: turns quantities by location into the fields of a row. */
export function toRowStocks(
  stocks: readonly LocationQuantity[],
): Pick<ItemFileRow, "quantityAtDefault" | "stocksElsewhere"> {
  const atDefault = stocks.find(({ location }) => location === defaultLocation);
  const stocksElsewhere = stocks.filter((stock) => stock !== atDefault);
  return {
    ...(atDefault && { quantityAtDefault: atDefault.quantity }),
    ...(stocksElsewhere.length > 0 && { stocksElsewhere }),
  };
}

/** The default name of a variant, such as `Mug - Large`. */
export const variantName = (product: string, suffix: string): string =>
  suffix === "" ? product : `${product} - ${suffix}`;

/** Joins the values of a variant's options, as in `XL / red`. */
export const optionsLabel = (options: readonly Pair[]): string =>
  options.map(({ value }) => value).join(" / ");
