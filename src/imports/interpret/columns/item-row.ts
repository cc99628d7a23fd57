/** One row of a file of items: first as the texts of its cells, and then parsed. */

import type { ItemSource } from "../../../features/imports/sources.ts";
import { defaultLocation } from "../../../market/items/item-stock.ts";
import type { TermName } from "../../../market/items/term-declarations.ts";
import type { Pair } from "../../cells/pair-list.ts";
import type { Finding } from "../../findings/finding.ts";
import type { ExportedItem } from "./exported-item.ts";
import type { FieldTexts } from "./item-fields.ts";

/** One row before parsing: the texts of its cells, by item field. */
export interface RowCells {
  /** The clues for finding the item. Parsing copies them into the `ItemFileRow`. */
  readonly identity?: RowIdentity;
  readonly cells: Readonly<FieldTexts>;
  /** Becomes the `deductedByShop` of the row's own quantity. */
  readonly deductedByShop?: number;
  /** The row's cells in the per-location quantity columns, each with its location. */
  readonly locationCells: readonly { readonly location: string; readonly cell: string }[];
}

/** One parsed row. A field is absent if its cell is empty. */
export interface ItemFileRow extends RowIdentity {
  readonly line: number;
  /** The error of the first unreadable cell. It is reported unless `skipUnknown` skips the row for matching no item. */
  readonly unreadableCell?: Finding;
  readonly name?: string;
  readonly sku?: string;
  /** The cell in the header's column `productIdIndex`. An item that Bazaar 0.3 imported may have it as its sku. */
  readonly productIdCell?: string;
  readonly description?: string;
  readonly category?: string;
  readonly priceMinor?: number;

  // The stock.

  /** One quantity for each location, that of `default` first. */
  readonly stocks?: readonly RowStock[];
  /** The locations that do not carry the item. Unlike a quantity of 0, this adds no location to the market. */
  readonly locationsNotCarryingItem?: readonly string[];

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
  /** A heading and its cell that may restrict selling, but set no term, such as `Members only: yes`. */
  readonly restriction?: string;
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
  /** The filled cells that may name an item: its codes, names and descriptions. */
  readonly labels?: readonly { readonly heading: string; readonly text: string }[];
}

export interface RowStock {
  readonly location: string;
  readonly quantity: number;
  /** Set if the location is `default` only because the row names none. */
  readonly lacksLocation?: true;
  /** The sold but unshipped units that the exporting shop has already deducted from `quantity`. */
  readonly deductedByShop?: number;
  readonly atExport?: ExportRecord | undefined;
}

/** What Bazaar's count sheet records of its export, unless staff have deleted it: the units, and the log's position. */
export interface ExportRecord {
  readonly onHand: number | undefined;
  readonly position: number | "unknown" | undefined;
}

export const rowQuantities = ({ stocks = [] }: ItemFileRow): readonly RowStock[] => stocks;

export const defaultFirst = (a: RowStock, b: RowStock): number =>
  Number(b.location === defaultLocation) - Number(a.location === defaultLocation);

/** The default name of a variant, such as `Mug - Large`. */
export const variantName = (product: string, suffix: string): string =>
  suffix === "" ? product : `${product} - ${suffix}`;

/** Joins the values of a variant's options, as in `XL / red`. */
export const optionsLabel = (options: readonly Pair[]): string =>
  options.map(({ value }) => value).join(" / ");

/**
 * The clues, besides its name and sku, by which a row finds its item. An earlier import may have given the item another
 * name than the file has, because names in a market are unique, but a file may list several items called `Mug`. Such an
 * item gets a *code* in brackets: its sku, as in `Mug (SKU-7)`, or its id in the exporting shop, as in `Mug (mug-2)`.
 */
export interface RowIdentity {
  /** Set for a row that a shop platform, such as Shopify, exported. */
  readonly shopExportIdentity?: ShopExportIdentity;
  /** Set for a row of any other table that has option columns such as `Size`. */
  readonly optionColumnsIdentity?: OptionColumnsIdentity;
  /** The options of a row that has a sku and no name. Such a row has no `optionColumnsIdentity`. */
  readonly optionsOfNamelessRow?: readonly Pair[];
  /** The names to use if another item of the market has the row's name, such as `Mug (SKU-7)`. */
  readonly fallbackNames?: ItemAndProductNames;
  /** Set for a variant without a name of its own, whose fallback name follows from its product's. */
  readonly isNamedAfterProduct?: true;
  /** The name as the file has it. Set only if the import has appended the sku to the row's `name`. */
  readonly nameWithoutSku?: string;
  /**
   * The name that an earlier import gave the item if its product has since gained or lost variants. For example, a
   * product's only item is now called `Mug`, but was called `Mug - Regular` while `Mug - Large` existed too.
   */
  readonly possibleFormerName?: string;
  /** Set if the row is a *pool*: an item that only holds the stock which all variants of its product share. */
  readonly isPool?: true;
  /** Set if the row is a variant that takes its stock from a pool. */
  readonly usesPool?: true;
}

export interface ItemAndProductNames {
  readonly name: string;
  /** Set only for a variant. */
  readonly product?: string;
}

/** Two ways to name a row's item. Unlike the row's own `name`, they do not depend on the file's other rows. */
export interface PossibleNames {
  /** Without a code: `Mug`, or the variant `Mug - Large` of the product `Mug`. */
  readonly plainNames: ItemAndProductNames;
  /** With the shop's id: `Mug (mug-2)`, or the variant `Mug (mug-2) - Large` of the product `Mug (mug-2)`. */
  readonly namesWithId: ItemAndProductNames;
}

/** How the exporting shop knows an item. */
export interface ShopKeys {
  /**
   * What tells the shop's items apart:
   * - `id`: the item has an id that is a number, such as `17`, or it is a variant with an id of its own.
   * - `options`: the item is known as its product's key and its options, if any, such as "`mug-2` in size `L`".
   * - `name`: the shop exports no ids or keys, so the item's name serves as the product's key.
   */
  readonly knownBy: "id" | "options" | "name";
  /** The text by which the shop knows the item's product, such as `mug-2`. */
  readonly productKey: string;
  /** Digests of those texts. The market stores them with the item, so that the next import finds the item again. */
  readonly source: ItemSource;
  /** The sources that Bazaar 0.4, or an import of another file format, may have stored for the same item. */
  readonly alternativeSources: readonly ItemSource[];
  /**
   * The digest of the item's id, if that id stays the same when the merchant renames the product. Unless it is
   * globally unique, another merchant may use the same id for a different item.
   */
  readonly permanentId?: { readonly digest: string; readonly isGloballyUnique: boolean };
}

export interface ShopExportIdentity extends ShopKeys, PossibleNames {}

export interface OptionColumnsIdentity extends PossibleNames {
  /** The name that all variants of the product share: `Mug`. */
  readonly nameWithoutOptions: string;
  readonly options: readonly Pair[];
  /** Digests of that name and of the options, which the market can store with the item. */
  readonly source: ItemSource;
  /** Set if this row has no options, but other rows with the same name do, as with `Mug` next to `Mug` of size `L`. */
  readonly possibleProductRow?: true;
}
