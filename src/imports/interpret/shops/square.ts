/**
 * Square's item library. Each row is one variation, with several columns for each location. An item whose only
 * variation is "Regular" is imported as a plain item.
 */

import { cleanName } from "../../../market/values/names.ts";
import { finding } from "../../findings/finding.ts";
import type { ShopFormat, ShopReader, ShopRow } from "./shop-format.ts";
import { numberedPairs, warnAboutDiscount } from "./shop-format.ts";

const isRegular = ({ cell }: ShopRow): boolean =>
  /^(?:regular)?$/i.test(cell("Variation Name")) && cell("Option Value 1") === "";

function createReader(): ShopReader {
  const products = new Set<string>();
  return {
    scan(row) {
      if (!isRegular(row)) products.add(cleanName(row.cells.name ?? ""));
    },
    read(row) {
      const { cell, cells } = row;
      const [id, label, product] = [cell("Token"), cell("Variation Name"), cleanName(cells.name ?? "")];
      if (!products.has(product)) return { id, possibleFormerName: `${product} - Regular` };
      const listed = numberedPairs(6, (n) => ({
        name: cell(`Option Name ${n}`) || `Option ${n}`,
        value: cell(`Option Value ${n}`),
      }));
      const options = listed.length > 0 ? listed : [{ name: "Variation", value: label || "Regular" }];
      const variant = { productId: product, product, options, ...(label !== "" && { label }) };
      return { id, cells: { name: "" }, variant, ...(isRegular(row) && { possibleFormerName: product }) };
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
  // The seller enters such a price at the till.
  converters: { price: /^vari(?:able|es)$/i },
  discounts: ["Online Sale Price"],
  ids: "generated",
  listsAllLocations: true,
  locationHeading: /^current[ _]?quantity[ _](.+)$/is,
  convertLocationCell(current, row, location) {
    const quantity = row.cell(`New Quantity ${location}`) || current;
    warnAboutDiscount(row, `Price ${location}`);
    if (!/^n/i.test(row.cell(`Enabled ${location}`))) return quantity;
    if (/[1-9]/.test(quantity))
      row.warn(finding.adjustedValue`A quantity is left out, because the item is not enabled at its store.`);
    return "";
  },
  createReader,
};
