/**
 * Reads Square's item library export. Each row is one variation of a Square item, and has several columns for each
 * location. A Square item with variations is imported as a product, and each variation as one of its variants.
 *
 * Square gives an item without variations a single variation called "Regular". Such an item is imported as a plain
 * item. The column `Token` has Square's id of each variation.
 *
 * `cellUnder(…)` gives a row's cell by its heading. In `requiredHeadings`, `|` means "or".
 */

import { cleanName } from "../../../market/values/names.ts";
import { finding } from "../../findings/finding.ts";
import {
  type CellByHeading,
  readNumberedColumnPairs,
  type ShopFormat,
  type ShopReader,
  warnAboutIgnoredPrice,
} from "./shop-format.ts";

/** The columns `Option Name N` and `Option Value N` are read for N from 1 to this number. */
const optionColumnPairsRead = 6;

const isRegularVariation = (cellUnder: CellByHeading): boolean =>
  /^(?:regular)?$/i.test(cellUnder("Variation Name")) && cellUnder("Option Value 1") === "";

function createReader(): ShopReader {
  /** The names of the Square items with a variation other than "Regular". `prescan` fills this set in a first pass. */
  const products = new Set<string>();
  return {
    prescan(cellUnder, { name = "" }) {
      if (!isRegularVariation(cellUnder)) products.add(cleanName(name));
    },
    readItem(cellUnder, { name = "" }, warn) {
      const product = cleanName(name);
      const [id, label] = [cellUnder("Token"), cellUnder("Variation Name")];
      warnAboutIgnoredPrice(cellUnder, warn, "Online Sale Price");
      // The row is a plain item, such as `Mug`. If it once had other variations, an import named it `Mug - Regular`.
      if (!products.has(product)) return { id, possibleFormerName: `${product} - Regular` };
      const listedOptions = readNumberedColumnPairs(optionColumnPairsRead, (n) => ({
        name: cellUnder(`Option Name ${n}`) || `Option ${n}`,
        value: cellUnder(`Option Value ${n}`),
      }));
      const options =
        listedOptions.length > 0 ? listedOptions : [{ name: "Variation", value: label || "Regular" }];
      return {
        id,
        // The row's name is cleared, so that the import names the variant after its product and its label or options.
        cells: { name: "" },
        // If "Regular" once was the only variation, an import gave this variant the plain name, such as `Mug`.
        ...(isRegularVariation(cellUnder) && { possibleFormerName: product }),
        variant: { productId: product, product, options, ...(label !== "" && { label }) },
      };
    },
  };
}

export const square: ShopFormat = {
  name: "square",
  requiredHeadings: ["Item Name", "Variation Name", "Token|SKU"],
  columns: {
    name: ["Item Name"],
    sku: ["SKU"],
    description: ["Description"],
    category: ["Reporting Category", "Category", "Categories"],
    price: ["Price"],
    retired: ["Archived"],
  },
  cellConverters: {
    // A "variable" price is entered by the seller at the till, so the row gives no price.
    price: (cell) => (/^vari(?:able|es)$/i.test(cell) ? "" : cell),
  },
  // A `Token` is unique across all Square shops.
  hasGloballyUniqueIds: true,
  // The file's per-location columns together list all of the shop's stock.
  listsAllLocations: true,
  locationOfHeading: (heading) => /^current[ _]?quantity[ _](.+)$/is.exec(heading)?.[1],
  convertLocationCell(cell, location, cellUnder, warn) {
    // `cell` is the `Current Quantity` at the time of the export. A person may have entered a `New Quantity` since.
    const quantity = cellUnder(`New Quantity ${location}`) || cell;
    // The import ignores a location's own price, so it warns if that price differs from the general one.
    if (cellUnder(`Price ${location}`) !== cellUnder("Price"))
      warnAboutIgnoredPrice(cellUnder, warn, `Price ${location}`);
    const isDisabled = /^n/i.test(cellUnder(`Enabled ${location}`));
    if (!isDisabled) return quantity;
    if (/[1-9]/.test(quantity))
      warn(finding.adjustedValue`A quantity is left out, because the item is not enabled at its store.`);
    return "";
  },
  createReader,
};
