/**
 * Magento's exports of its catalog and its stock sources. A `configurable` product lists its variants, as in
 * `sku=A,size=S|sku=B,size=M`, and each variant also has its own row. A row with a store view is a translation.
 */
import { finding } from "../../findings/finding.ts";
import type { CellConverter, ShopFormat, ShopItem, ShopReader } from "./shop-format.ts";
import {
  parseIntegerCell,
  productRowSkipReason,
  requiresShippingFromType,
  retiredFromStatus,
} from "./shop-format.ts";

function createReader(): ShopReader {
  const variantBySku = new Map<string, NonNullable<ShopItem["variant"]>>();
  /** Has the skus with a row that is no translation. */
  const isHiddenBySku = new Map<string, boolean>();
  return {
    scan({ cell, cells: { name: product, hidden } }) {
      if (cell("store_view_code") === "") isHiddenBySku.set(cell("sku"), hidden === "yes");
      if (!product) return;
      for (const variation of cell("configurable_variations").split("|")) {
        // A value may contain commas.
        const pairs = variation.split(/,(?=\s*\w+=)/).map((pair) => {
          const [name = "", ...value] = pair.split("=");
          return { name: name.trim(), value: value.join("=").trim() };
        });
        const sku = pairs.find(({ name }) => name === "sku")?.value;
        const options = pairs.filter(({ name, value }) => value && name !== "sku" && name !== "default");
        if (sku !== undefined && !variantBySku.has(sku))
          variantBySku.set(sku, { productId: cell("sku"), product, options });
      }
    },
    read({ cell }) {
      const [id, type] = [cell("sku"), cell("product_type").toLowerCase()];
      if (cell("store_view_code") !== "" && isHiddenBySku.has(id))
        return "it is another store view of an item";
      if (type === "configurable") return productRowSkipReason;
      if (type === "grouped") return "it only groups other items";
      if (type === "bundle") return "it is a bundle whose parts the buyer chooses";
      const variant = variantBySku.get(id);
      // The variants of a disabled product are drafts too, even if their own rows are enabled.
      const cells = variant && isHiddenBySku.get(variant.productId) ? { retired: "yes", hidden: "yes" } : {};
      return { id, cells, ...(variant && { variant }) };
    },
  };
}

/** Magento does not sell the units that the column `status` marks as out of stock. */
const zeroIfOutOfStock =
  (status: string): CellConverter =>
  (quantity, { cell, warn }) => {
    if (cell(status) === "" || parseIntegerCell(cell(status)) !== 0 || !/[1-9]/.test(quantity))
      return quantity;
    warn(
      finding.adjustedValue`The quantity is read as 0, because ${{ status }} says that it is out of stock.`,
    );
    return "0";
  };

export const magentoFormats: readonly ShopFormat[] = [
  {
    name: "magento-catalog",
    requiredHeadings: ["sku", "product_type", "attribute_set_code|store_view_code|product_online"],
    columns: {
      name: ["name"],
      sku: ["sku"],
      description: ["description", "short_description"],
      category: ["categories"],
      price: ["price"],
      quantity: ["qty"],
      retired: ["product_online"],
      requiresShipping: ["requires shipping", "product_type"],
    },
    converters: {
      // `Default/Men/Tops,Default/Sale` gives `Tops`.
      category: /^[^,|]*\/|[,|].*/gs,
      quantity: zeroIfOutOfStock("is_in_stock"),
      retired: retiredFromStatus({ active: [1], retired: [0, 2] }),
      requiresShipping: requiresShippingFromType,
    },
    appliedRestriction: "is_in_stock",
    discounts: ["special_price"],
    createReader,
  },
  {
    name: "magento-stock-sources",
    requiredHeadings: ["source_code", "sku", "quantity"],
    columns: { sku: ["sku"], location: ["source_code"], quantity: ["quantity"] },
    converters: { quantity: zeroIfOutOfStock("status") },
    listsOnlyStock: true,
    createReader: () => ({ read: () => ({ id: "" }) }),
  },
];
