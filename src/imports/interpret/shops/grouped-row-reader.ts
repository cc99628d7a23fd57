/**
 * Turns the rows of an imported file into items, where several rows may belong to one product:
 *
 *     Name   Size  Quantity
 *     Shirt                   a *product row*: skipped, because its variants are the items
 *     Shirt  S     4          a *variant*: an item of the product `Shirt`
 *     Shirt  M     6          a variant
 *     Mug          9          a product without variants: one item
 *
 * If the product row holds the stock that its variants share, it is not skipped. It becomes a *pool*: an item that
 * cannot be ordered, and whose stock the variants use. A product row is *doubtful* if it may instead be an item of its
 * own: a shirt without a size. A later stage then asks the user.
 *
 * A `RowLayout` lists the headings of the columns that group the rows. It describes either a shop platform's export or
 * a *generic table*, which is any other spreadsheet. An export usually groups by a *handle*, such as `blue-shirt`.
 *
 * Each row arrives in two forms: `cellUnder(...headings)` looks up a cell by heading, and `cells` by item field.
 * A returned item's `cells` override the row's own, field by field. Its `id` tells the file's items apart. It is empty
 * if the sku alone identifies the item.
 */

import { finding } from "../../findings/finding.ts";
import type { AddRowWarning } from "../../findings/warning-collector.ts";
import type { FieldTexts } from "../columns/item-fields.ts";
import { untrackedStockWarning } from "../columns/row-numbers.ts";
import {
  createMembershipFinder,
  type MembershipFinder,
  type Product,
  ProductIndex,
  type VariantSummary,
} from "./product-index.ts";
import { meansUntracked, type ProductRowRole, roleOfProductRow } from "./product-row.ts";
import {
  findSkipReason,
  isGenericTable,
  matchesCondition,
  type RowLayout,
  readRowOptions,
} from "./row-layout.ts";
import {
  ambiguousParentRow,
  type CellByHeading,
  composeId,
  missingProductWarning,
  poolCells,
  poolWarning,
  productRowSkipReason,
  type ShopItem,
  type ShopReader,
  type SkipReason,
  warnAboutIgnoredPrice,
} from "./shop-format.ts";
import { buildVariantItem } from "./variant-item.ts";

/** A row, with what the first pass has learned about its product. */
interface RowOfProduct {
  readonly cellUnder: CellByHeading;
  readonly cells: FieldTexts;
  /** The normalized handle or name by which the row refers to its product. */
  readonly key: string;
  readonly product: Product;
  /** The cell that says how the shop counts the item's stock, or "". */
  readonly stockTracking: string;
}

export class GroupedRowReader implements ShopReader {
  readonly #layout: RowLayout;
  readonly #products: ProductIndex;
  readonly #findMembership: MembershipFinder;

  constructor(layout: RowLayout) {
    this.#layout = layout;
    this.#products = new ProductIndex(layout);
    this.#findMembership = createMembershipFinder(layout);
  }

  /** Collects the products. It is called for all rows before the first call of `readItem`. */
  prescan(cellUnder: CellByHeading, cells: FieldTexts): void {
    if (findSkipReason(cellUnder, this.#layout) === undefined) this.#products.addRow(cellUnder, cells);
  }

  readItem(cellUnder: CellByHeading, givenCells: FieldTexts, warn: AddRowWarning): ShopItem | SkipReason {
    const layout = this.#layout;
    const skipReason = findSkipReason(cellUnder, layout);
    if (skipReason !== undefined) return skipReason;
    warnAboutIgnoredPrice(cellUnder, warn, ...(layout.discounts ?? []));

    // A row is a variant if it has options, such as a size, or if it points to another row as its parent.
    const { key, hasParent, isVariant } = this.#findMembership(cellUnder, givenCells);
    if (hasParent && this.#products.isAmbiguous(key))
      return ambiguousParentRow(cellUnder(...(layout.parent ?? [])), { exampleId: "12" });
    const product = this.#products.productWithKey(key);

    const stockTracking = cellUnder(...(layout.stockTracking ?? [])) || product?.stockTracking || "";
    const isUntracked = meansUntracked(stockTracking);
    if (isUntracked) warn(untrackedStockWarning);
    const cells = isUntracked ? { ...givenCells, quantity: "" } : givenCells;

    // A row without a product is a plain item. Its options, such as a size, only help to find the item in the market.
    const plainItem = { id: "", cells, options: readRowOptions(cellUnder, layout) };
    if (product === undefined) {
      if (isVariant) warn(missingProductWarning);
      return plainItem;
    }
    const row = { cellUnder, cells, key, product, stockTracking };
    if (!isVariant) {
      // A row without a name is not a product's row. It may be just a sku with its quantity.
      return cells.name ? this.#readProductRow(row, warn) : plainItem;
    }
    // In a generic table, a `Cap` that is listed in only one size is not made into a product with a single variant.
    const isOnlyRow = isGenericTable(layout) && !this.#products.hasSeveralRows(key);
    return isOnlyRow ? { ...plainItem, id: product.id } : this.#readVariant(row, warn);
  }

  #readVariant(row: RowOfProduct, warn: AddRowWarning): ShopItem {
    const { cellUnder, cells, product } = row;
    if (isGenericTable(this.#layout))
      warn(finding.adjustedValue`The row is read as a variant of its product.`);
    const variants = this.#products.variantsOf(product);
    const role = variants && this.#roleOfProductRow(row, variants);
    // A variant inherits blank cells, such as its price, from the product row, unless that row is an item.
    const hasProductRow = product.hasOwnRow && !(role === "doubtful" && this.#layout.productRowsAreItems);
    const usesPool = role === "pool";
    return buildVariantItem(cellUnder, cells, this.#layout, product, { hasProductRow, usesPool });
  }

  #readProductRow(row: RowOfProduct, warn: AddRowWarning): ShopItem | SkipReason {
    const { cells, key, product } = row;
    const variants = this.#products.variantsOf(product);
    if (variants === undefined) return this.#readProductWithoutVariants(row, warn);
    const role = this.#roleOfProductRow(row, variants);
    switch (role) {
      case "product":
        return productRowSkipReason;
      case "pool":
        warn(poolWarning);
        // `poolCells` overrides only the price and `retired`, so the pool keeps the row's quantity.
        return { id: product.id, cells: poolCells, isPool: true };
      case "doubtful":
        // The empty part keeps this id apart from the ids of the variants.
        return { ...withInternalId(composeId(key, "", cells.sku)), cells, possibleProductRow: true };
    }
  }

  #readProductWithoutVariants(
    { cellUnder, cells, key, product }: RowOfProduct,
    warn: AddRowWarning,
  ): ShopItem {
    if (matchesCondition(cellUnder, this.#layout.declaresVariants))
      warn(finding.adjustedValue`The file has no rows for the product's variants, so it becomes one item.`);
    const hasHandle = cellUnder(...(this.#layout.handle ?? [])) !== "";
    // Without a handle, the id needs both the name (`key`) and the sku, because two items may share either one.
    return hasHandle ? { id: product.id, cells } : { ...withInternalId(composeId(key, cells.sku)), cells };
  }

  #roleOfProductRow({ product, stockTracking }: RowOfProduct, variants: VariantSummary): ProductRowRole {
    // Without a product row, the product is known only from its variants, and can be neither a pool nor an item.
    if (!product.hasOwnRow) return "product";
    return roleOfProductRow(product.cells, variants, {
      isShopExport: !isGenericTable(this.#layout),
      stockTracking,
    });
  }
}

/** An item's id is normally appended to its name if that name is taken. An id that is not meant for people is not. */
const withInternalId = (id: string): ShopItem => ({ id, codeIfNameTaken: "" });
