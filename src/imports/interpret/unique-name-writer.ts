/**
 * Gives the items of one imported file names and skus that a market accepts. Shop platforms allow things that a market
 * does not: long names, names of only digits, and two items with the same name or sku. Those texts are changed, with a
 * warning: a second `Mug` with the sku `M-2` becomes `Mug (M-2)`. The appended sku or id is called a *code*.
 *
 * A *variant* is an item that belongs to a product, such as `Mug - Large`. Its *options*, such as `Size=Large`, tell it
 * apart from the product's other variants. A *pool* is an item that holds the stock which all those variants share.
 */

import { foldName } from "../../market/values/names.ts";
import { requestLimits } from "../../market/values/request-limits.ts";
import { shortenText } from "../cells/fitted-text.ts";
import { writePairs } from "../cells/pair-list.ts";
import { finding } from "../findings/finding.ts";
import type { AddRowWarning } from "../findings/warning-collector.ts";
import type { FieldTexts } from "./columns/item-fields.ts";
import type { ItemAndProductNames } from "./columns/row-identity.ts";
import { shortenWithWarning } from "./columns/row-texts.ts";
import {
  appendCodeToName,
  appendNameSuffix,
  cleanCellText,
  discardWarning,
  variantSuffix,
} from "./item-names.ts";
import type { ShopFormat, ShopItem } from "./shops/shop-format.ts";

const { optionsPerItem } = requestLimits;

/**
 * Hands out unique names. The first item or product that asks for a name keeps the name unchanged. Each later one gets
 * its code appended. A name of only digits gets the code even the first time.
 */
class UniqueNames {
  readonly #ownerByName = new Map<string, string>();

  /** `owner` is the id of the item or product that wants the name. An empty `code` leaves the name as it is. */
  assignUniqueName(name: string, owner: string, code: string, warn: AddRowWarning): string {
    const key = foldName(name);
    if (!this.#ownerByName.has(key)) this.#ownerByName.set(key, owner);
    const isDigits = /^\d+$/.test(name);
    if (code === "" || (this.#ownerByName.get(key) === owner && !isDigits)) return name;
    warn(
      finding.adjustedValue`The name ${isDigits ? "has only digits" : "is also used by an earlier row"}, so a code is added to it.`,
    );
    return appendCodeToName(name, code, warn);
  }
}

export class UniqueNameWriter {
  readonly #format: ShopFormat;
  readonly #productNames = new UniqueNames();
  readonly #itemNames = new UniqueNames();
  /** Maps each sku to the id of the first item that has it. */
  readonly #skuOwners = new Map<string, string>();

  constructor(format: ShopFormat) {
    this.#format = format;
  }

  /**
   * Writes the item's final name, sku, product and options into `cells`, which holds one row's texts, keyed by field.
   * If the item takes its stock from a pool, the pool is written into `cells.uses`, the list of the item's components.
   *
   * Returns fallback names, such as `Mug (M-2)`. This class knows only the file's names. A later stage uses the
   * fallback if another item of the market has the name in `cells`. Returns `undefined` if the item has no name, or no
   * code to append.
   */
  writeNames(cells: FieldTexts, item: ShopItem, warn: AddRowWarning): ItemAndProductNames | undefined {
    const { variant, pool } = item;
    // `owner` identifies this item among the file's items. `item.id` is empty if the sku alone identifies the item.
    // Two skus are two items, even if their product and options are the same.
    const owner = variant ? `${item.id} ${cells.sku ?? ""}` : item.id || cells.sku || "";
    this.#claimOrClearSku(cells, owner, warn);
    const rowName = shortenWithWarning(cleanCellText(cells.name ?? ""), "name", warn);
    const variantNames = variant && this.#writeProductAndOptions(cells, variant, warn);
    // The variant has the pool as its component, so selling the variant takes one unit of the pool.
    if (pool !== undefined) cells.uses = writePairs([{ name: this.#nameOfPool(pool), value: "1" }]);
    const name = rowName || variantNames?.name || "";
    const code = cells.sku || (item.codeIfNameTaken ?? item.id);
    cells.name = name === "" ? "" : this.#itemNames.assignUniqueName(name, owner, code, warn);
    // The rest builds the fallback names. A variant without a name of its own is named after its product, so its
    // fallback has the product's id between product and options: `Mug (mug-2) - Large`.
    if (rowName === "" && variantNames?.namesWithCode !== undefined) return variantNames.namesWithCode;
    return name === "" || code === "" ? undefined : { name: appendCodeToName(name, code) };
  }

  /** The pool's own row asks for its name with the same id, so both rows get the same name. */
  #nameOfPool({ id, name, codeIfNameTaken }: NonNullable<ShopItem["pool"]>): string {
    return this.#itemNames.assignUniqueName(
      shortenText(cleanCellText(name)),
      id,
      codeIfNameTaken,
      discardWarning,
    );
  }

  /** Reserves the row's sku for the item `owner`. Empties the cell if the sku is too long, or another item has it. */
  #claimOrClearSku(cells: FieldTexts, owner: string, warn: AddRowWarning): void {
    if (!cells.sku) return;
    const earlierOwner = this.#skuOwners.get(cells.sku);
    if (earlierOwner !== undefined && earlierOwner !== owner) {
      warn(finding.adjustedValue`The sku is also used by an earlier row, so this item gets no sku.`);
      cells.sku = "";
    } else if ([...cells.sku].length > requestLimits.skuCodePoints) {
      warn(finding.adjustedValue`The sku is too long, so this item gets no sku.`);
      cells.sku = "";
    } else this.#skuOwners.set(cells.sku, owner);
  }

  /**
   * Writes a variant's product and options into `cells`. Returns the variant's default name, such as `Mug - Large`.
   * Also returns `namesWithCode`, the names to use if another product is called `Mug` too: `Mug (mug-2) - Large` for
   * the item, and `Mug (mug-2)` for the product.
   */
  #writeProductAndOptions(
    cells: FieldTexts,
    variant: NonNullable<ShopItem["variant"]>,
    warn: AddRowWarning,
  ): { readonly name: string; readonly namesWithCode?: ItemAndProductNames } {
    const { productId, product: productInFile, options: allOptions } = variant;
    const plainName = shortenWithWarning(cleanCellText(productInFile), "name", warn);
    // A product's id is both the owner of the name and the code to append.
    const product = this.#productNames.assignUniqueName(plainName, productId, productId, warn);
    if (allOptions.length > optionsPerItem)
      warn(finding.adjustedValue`Only the first ${optionsPerItem} options are kept.`);
    const options = allOptions.slice(0, optionsPerItem).map(({ name, value }) => ({
      name: shortenWithWarning(cleanCellText(name), "option", warn),
      value: shortenWithWarning(cleanCellText(value), "option", warn),
    }));
    const { listsOnlyStock } = this.#format;
    // A file that lists only stock must not change the product or options of existing items.
    if (!listsOnlyStock) Object.assign(cells, { product, options: writePairs(options) });
    const optionsSuffix = variantSuffix(variant.label, options);
    // The default name may get shortened. Warn of that only if the row has no name of its own, and so will use it.
    const name = appendNameSuffix(product, optionsSuffix, cells.name ? discardWarning : warn);
    // If the file has no id for a product, `productId` is the product's name, and `Mug (Mug)` would be of no use.
    if (productId === productInFile) return { name };
    const productWithCode = appendCodeToName(plainName, productId);
    const productField = listsOnlyStock ? {} : { product: productWithCode };
    const namesWithCode = { name: appendNameSuffix(productWithCode, optionsSuffix), ...productField };
    return { name, namesWithCode };
  }
}
