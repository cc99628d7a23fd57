/**
 * Shopify's exports of products, with the old or the new headings, and of inventory, with a row or a column for each
 * location. The rows with one handle are the variants of a product, and only the first has the product's fields.
 */

import { finding } from "../../findings/finding.ts";
import type { FieldTexts } from "../columns/item-fields.ts";
import { notStockedPattern } from "../columns/read-item-row.ts";
import type { ShopFormat, ShopReader, ShopRow } from "./shop-format.ts";
import { composeId, numberedPairs, parseIntegerCell, retiredFromStatus } from "./shop-format.ts";

function createReader(): ShopReader {
  const products = new Map<string, { readonly shared: FieldTexts; readonly optionNames: string[] }>();
  const handleOf = ({ cell, cells }: ShopRow): string => cell("Handle", "URL handle") || cells.name || "";
  return {
    scan(row) {
      const {
        name,
        description = "",
        category = "",
        retired = "",
        hidden,
        published = "",
        restriction = "",
      } = row.cells;
      if (!name || products.has(handleOf(row))) return;
      const shared = {
        name,
        description,
        category,
        retired,
        published,
        restriction,
        ...(hidden && { hidden }),
      };
      products.set(handleOf(row), { shared, optionNames: [1, 2, 3].map((n) => row.cell(`Option${n} Name`)) });
    },
    read(row) {
      const [{ cell, cells }, handle] = [row, handleOf(row)];
      const { shared = {}, optionNames = [] } = products.get(handle) ?? {};
      const options = numberedPairs(3, (n) => ({
        name: optionNames[n - 1] || cell(`Option${n} Name`) || `Option ${n}`,
        value: cell(`Option${n} Value`),
      }));
      const isBare = !(options.length > 0 || cells.sku || cells.price || cells.quantity);
      if (cell("Image Src", "Product image URL") !== "" && isBare) return "it has only a picture";
      if (isBare && !cells.name) return "it has no variant";
      const [product = "", values] = [shared.name, options.map(({ value }) => value)];
      const item = { id: handle && composeId(handle, ...values), codeIfNameTaken: handle };
      // `Default Title` is the option of a product without variants.
      if (product === "" || values.every((value) => /^default title$/i.test(value)))
        return { ...item, cells: { ...shared, name: product } };
      return { ...item, cells: { ...shared, name: "" }, variant: { productId: handle, product, options } };
    },
  };
}

/**
 * A person may have entered a count under `On hand (new)` or `On hand`. The units that are not for sale are subtracted
 * from it: `Committed` and `Unavailable`, or else what `On hand (current)` had beyond `Available`. A cell that is no
 * number is returned, so that the row is refused.
 */
function availableQuantity(fallback: string, { cell, warn }: ShopRow): string {
  const units = (name: string): string => cell(`${name} (not editable)`, name).replace(notStockedPattern, "");
  const [onHand, stated] = [cell("On hand (new)") || cell("On hand"), units("Available")];
  if (onHand === "") return stated || fallback;
  const [atExport, committed] = [units("On hand (current)"), units("Committed")];
  const usesStated = committed === "" && atExport !== "" && stated !== "";
  const operands = usesStated ? [onHand, atExport, stated] : [onHand, committed, units("Unavailable")];
  const invalid = operands.find((text) => Number.isNaN(parseIntegerCell(text)));
  if (invalid !== undefined) return invalid;
  const [counted = 0, first = 0, second = 0] = operands.map(parseIntegerCell);
  const available = counted - (usesStated ? first - second : first + second);
  if (stated !== "" && parseIntegerCell(stated) !== available)
    warn(
      finding.stockMeaning`The column "Available" is ignored. The available quantity is read as On hand, less Shopify's committed and unavailable units.`,
    );
  return String(available);
}

/** Shopify puts an apostrophe before a numeric sku, so that spreadsheets do not convert it. */
const sku = /^'(?=\d)/;
const quantities = ["Available (not editable)", "Available", "On hand (current)", "On hand", "On hand (new)"];
const inventory = {
  name: "shopify-inventory",
  columns: { name: ["Title"], sku: ["SKU"], description: [] },
  listsOnlyStock: true,
  listsAllLocations: true,
  createReader,
} as const;

export const shopifyFormats: readonly ShopFormat[] = [
  {
    ...inventory,
    requiredHeadings: ["Handle", "Option1 Value|SKU", "Location", quantities.join("|")],
    columns: { ...inventory.columns, location: ["Location"], quantity: quantities },
    converters: { sku, quantity: availableQuantity },
    countedHeadings: ["On hand (new)", "On hand"],
    committedHeadings: ["Committed (not editable)", "Committed"],
  },
  {
    ...inventory,
    requiredHeadings: ["Handle", "SKU", "HS Code", "COO"],
    converters: { sku },
    // Every other heading is the name of a location.
    locationHeading:
      /^(?![\W_]*(?:(?:handle|title|sku|barcode|price|hs.?code|coo|bin.?name)[\W_]*$|option.?\d|variant))(.+)$/is,
  },
  {
    name: "shopify-products",
    requiredHeadings: ["Handle|URL handle", "Title", "URL handle|Option1 Value|Variant Price|Variant SKU"],
    columns: {
      name: ["Title"],
      sku: ["Variant SKU", "SKU"],
      description: ["Body (HTML)", "Description"],
      category: ["Type", "Product Category"],
      price: ["Variant Price", "Price"],
      quantity: ["Variant Inventory Qty", "Inventory quantity"],
      retired: ["Status"],
      requiresShipping: ["Requires shipping", "Variant Requires Shipping"],
    },
    converters: {
      sku,
      retired: retiredFromStatus({ active: ["active", "unlisted"], retired: ["draft", "archived"] }),
    },
    createReader,
  },
];
