/**
 * The clues, besides its name and sku, by which an imported row finds its item in the market.
 *
 * They are needed because an earlier import may have given the item another name than the file has. Names in a market
 * are unique, but a file may list several items called `Mug`. Such an item may then get a *code* in brackets: its sku,
 * as in `Mug (SKU-7)`, or its id in the exporting shop, as in `Mug (mug-2)`. A *variant*, which is one size or color of
 * a *product*, is named after that product and its options: `Mug - Large`.
 */

import type { ItemSource } from "../../../features/imports/sources.ts";
import type { Pair } from "../../cells/pair-list.ts";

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
