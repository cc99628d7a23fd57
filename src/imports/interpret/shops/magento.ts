/**
 * Reads Magento's catalog and stock source exports. A `configurable` product lists its variants, as in
 * `sku=A,size=S|sku=B,size=M`, and each variant also has its own row. A row with a store view is only a translation of
 * another row.
 *
 * `cellUnder(…)` gives a row's cell by its heading. In `requiredHeadings`, `|` means "or".
 */
import type { Pair } from "../../cells/pair-list.ts";
import { finding } from "../../findings/finding.ts";
import type { AddRowWarning } from "../../findings/warning-collector.ts";
import {
  type CellByHeading,
  parseIntegerCell,
  productRowSkipReason,
  requiresShippingFromType,
  retiredCellConverter,
  type ShopFormat,
  type ShopItem,
  type ShopReader,
  warnAboutIgnoredPrice,
} from "./shop-format.ts";

/** Parses one entry of a product's list of variants, such as `sku=A,size=S`. The pair `default` is not an option. */
function parseVariation(variation: string): { sku: string | undefined; options: readonly Pair[] } {
  // Split only at commas that precede `name=`, because a value may contain commas.
  const pairs = variation.split(/,(?=\s*\w+=)/).map((pair) => {
    const [name = "", ...value] = pair.split("=");
    return { name: name.trim(), value: value.join("=").trim() };
  });
  return {
    sku: pairs.find(({ name }) => name === "sku")?.value,
    options: pairs.filter(({ name, value }) => value !== "" && name !== "sku" && name !== "default"),
  };
}

function createReader(): ShopReader {
  /** The product and options of each variant, by the variant's sku. */
  const variants = new Map<string, NonNullable<ShopItem["variant"]>>();
  /** The skus that have a row without a store view. A translation is skipped only if its sku has such a row. */
  const skusWithMainRow = new Set<string>();
  /** The variants of a disabled product are drafts too, even if their own rows are enabled. */
  const hiddenSkus = new Set<string>();
  return {
    // `prescan` sees every row before `readItem` sees any, because a variant's row may precede its product's row.
    prescan(cellUnder, { name: product = "", hidden }) {
      if (cellUnder("store_view_code") === "") skusWithMainRow.add(cellUnder("sku"));
      if (cellUnder("store_view_code") === "" && hidden === "yes") hiddenSkus.add(cellUnder("sku"));
      if (product === "") return;
      for (const variation of cellUnder("configurable_variations").split("|")) {
        const { sku, options } = parseVariation(variation);
        if (sku !== undefined && !variants.has(sku))
          variants.set(sku, { productId: cellUnder("sku"), product, options });
      }
    },
    readItem(cellUnder, cells, warn) {
      const [id, type] = [cellUnder("sku"), cellUnder("product_type").toLowerCase()];
      // A returned text is the reason why the row is skipped.
      if (cellUnder("store_view_code") !== "" && skusWithMainRow.has(id))
        return "it is another store view of an item";
      if (type === "configurable") return productRowSkipReason;
      if (type === "grouped") return "it only groups other items";
      if (type === "bundle") return "it is a bundle whose parts the buyer chooses";
      // The import warns that it ignores `special_price`, unless the user has chosen that column as the price.
      const readsSpecialPrice = cells.price === cellUnder("special_price");
      if (!readsSpecialPrice) warnAboutIgnoredPrice(cellUnder, warn, "special_price");
      const variant = variants.get(id);
      const isDraft = variant !== undefined && hiddenSkus.has(variant.productId);
      return {
        id,
        ...(variant && { variant }),
        ...(isDraft && { cells: { retired: "yes", hidden: "yes" } }),
      };
    },
  };
}

/**
 * Returns a converter that reads a quantity as 0 if the column `status` marks it as out of stock, because Magento does
 * not sell such units.
 */
const zeroIfOutOfStock =
  (status: string) =>
  (cell: string, cellUnder: CellByHeading, warn: AddRowWarning): string => {
    const isOutOfStock = cellUnder(status) !== "" && parseIntegerCell(cellUnder(status)) === 0;
    if (!isOutOfStock || !/[1-9]/.test(cell)) return cell;
    warn(
      finding.adjustedValue`The quantity is read as 0, because ${{ status }} says that it is out of stock.`,
    );
    return "0";
  };

export const magentoCatalog: ShopFormat = {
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
  cellConverters: {
    // Takes the last part of the first category path: `Default/Men/Tops,Default/Sale` gives `Tops`.
    category: (cell) => (cell.split(/[,|]/, 1)[0] ?? "").replace(/^.*\//s, ""),
    quantity: zeroIfOutOfStock("is_in_stock"),
    retired: retiredCellConverter({ active: [1], retired: [0, 2] }),
    requiresShipping: requiresShippingFromType,
  },
  // The converter of `quantity` handles `is_in_stock`, so the import does not warn that this column is ignored.
  handledRestrictionHeadings: ["is_in_stock"],
  createReader,
};

export const magentoSources: ShopFormat = {
  name: "magento-stock-sources",
  requiredHeadings: ["source_code", "sku", "quantity"],
  columns: { sku: ["sku"], location: ["source_code"], quantity: ["quantity"] },
  cellConverters: { quantity: zeroIfOutOfStock("status") },
  listsOnlyStock: true,
  // The id stays empty, because the sku identifies the item.
  createReader: () => ({ readItem: () => ({ id: "" }) }),
};
