/**
 * Reads PrestaShop's product files: its import template, and the export of its product list. Neither contains variants
 * (PrestaShop's "combinations").
 *
 * `cellUnder(…)` gives a row's cell by its heading. In `requiredHeadings`, `|` means "or".
 */
import { retiredCellConverter, type ShopFormat, warnAboutIgnoredPrice } from "./shop-format.ts";

const priceHeadings = [
  ...["Price tax excluded", "Price tax included", "Price tax excluded or Price tax included"],
  ...["Price (tax excl.)", "Price (tax incl.)"],
];

export const prestaShop: ShopFormat = {
  name: "prestashop",
  requiredHeadings: ["Name", "Active (0/1)|Product ID", priceHeadings.join("|")],
  columns: {
    name: ["Name"],
    sku: ["Reference"],
    description: ["Description", "Summary", "Short description"],
    category: ["Categories (x,y,z...)", "Category"],
    price: priceHeadings,
    quantity: ["Quantity"],
    retired: ["Active (0/1)"],
  },
  cellConverters: {
    category: (cell) => (cell.split(/[,;]/, 1)[0] ?? "").trim(),
    retired: retiredCellConverter({ active: [1], retired: [0] }),
  },
  // PrestaShop exports more decimals than it displays, so the import rounds them to those of the currency.
  roundsPrices: true,
  createReader: () => ({
    readItem(cellUnder, _cells, warn) {
      warnAboutIgnoredPrice(cellUnder, warn, "Discount amount", "Discount percent");
      return { id: cellUnder("Product ID", "ID") };
    },
  }),
};
