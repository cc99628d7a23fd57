/**
 * Shopify's files of products and of inventory. Rows with the same handle are variants of one product, and only the
 * first has what they share. Products have had two sets of headings. The inventory has either a column for each store,
 * or a row for each variant and store.
 */

import { foldHeading } from "../columns/heading-meaning.ts";
import type { ColumnCells } from "../columns/item-columns.ts";
import {
  numberedPairs,
  parseIntegerCell,
  retiredCellConverter,
  type ShopFormat,
  type ShopReader,
  type ShopRow,
} from "./shop-format.ts";

const optionNumbers = [1, 2, 3] as const;

function createReader(): ShopReader {
  const products = new Map<string, { readonly cells: ColumnCells; readonly optionNames: string[] }>();
  const handleOf = (row: ShopRow, { name = "" }: ColumnCells): string => row("Handle", "URL handle") || name;
  return {
    survey(row, cells) {
      const handle = handleOf(row, cells);
      if (!cells.name || products.has(handle)) return;
      const { name, title = "", topic = "", retired = "" } = cells;
      const optionNames = optionNumbers.map((n) => row(`Option${n} Name`));
      products.set(handle, { cells: { name, title, topic, retired }, optionNames });
    },
    item(row, cells) {
      const handle = handleOf(row, cells);
      const product = products.get(handle);
      const options = numberedPairs(optionNumbers.length, (n) => ({
        name: product?.optionNames[n - 1] || row(`Option${n} Name`) || `Option ${n}`,
        value: row(`Option${n} Value`),
      }));
      const hasPicture = row("Image Src", "Product image URL") !== "";
      if (
        options.length === 0 &&
        !cells.sku &&
        !cells.price &&
        !cells.quantity &&
        (hasPicture || !cells.name)
      )
        return hasPicture ? "it has only a picture" : "it has no variant";
      const { name = "", ...shared } = product?.cells ?? {};
      const values = options.map(({ value }) => value);
      const item = { id: handle && [handle, ...values].join("\n"), hint: handle };
      // Shopify gives this option to a product without variants.
      if (name === "" || values.every((value) => /^default title$/i.test(value)))
        return { ...item, cells: { ...shared, name } };
      return {
        ...item,
        cells: { ...shared, name: "" },
        variant: { productId: handle, product: name, options },
      };
    },
  };
}

/** Exports put an apostrophe before codes of digits, so that spreadsheets keep them. */
const sku = (cell: string): string => cell.replace(/^'(?=\d)/, "");

const stockCell = (cell: string): string => (/^not stocked$/i.test(cell) ? "" : cell);

export const shopifyProducts: ShopFormat = {
  name: "shopify-products",
  signs: ["Handle|URL handle", "Title", "URL handle|Option1 Value|Variant Price|Variant SKU"],
  columns: {
    name: ["Title"],
    sku: ["Variant SKU", "SKU"],
    title: ["Body (HTML)", "Description"],
    topic: ["Type", "Product Category"],
    price: ["Variant Price", "Price"],
    quantity: ["Variant Inventory Qty", "Inventory quantity"],
    retired: ["Status"],
    requiresShipping: ["Requires shipping", "Variant Requires Shipping"],
  },
  values: { sku, retired: retiredCellConverter(["active", "unlisted"], ["draft", "archived"]) },
  open: createReader,
};

/** Units on hand include those that are sold and not yet shipped. Only the others can be sold here. */
function availableQuantity(cell: string, row: ShopRow): string {
  const state = (name: string): string => stockCell(row(`${name} (not editable)`, name));
  const counted = row("On hand (new)") || row("On hand");
  if (counted === "") return state("Available") || stockCell(cell);
  const before = row("On hand (current)");
  const isDifference = state("Committed") === "" && before !== "" && state("Available") !== "";
  const [first, second] = isDifference
    ? [before, state("Available")]
    : [state("Committed"), state("Unavailable")];
  const unclear = [counted, first, second].find((text) => Number.isNaN(parseIntegerCell(text)));
  if (unclear !== undefined) return stockCell(unclear);
  const taken =
    parseIntegerCell(first) + (isDifference ? -parseIntegerCell(second) : parseIntegerCell(second));
  return String(parseIntegerCell(counted) - taken);
}

const quantities = ["Available (not editable)", "Available", "On hand (current)", "On hand", "On hand (new)"];

const inventory = {
  name: "shopify-inventory",
  isInventory: true,
  listsAllStores: true,
  open: createReader,
} as const;
const identity = { name: ["Title"], sku: ["SKU"], title: [] } as const;

export const shopifyInventoryRows: ShopFormat = {
  ...inventory,
  signs: ["Handle", "Option1 Value|SKU", "Location", quantities.join("|")],
  columns: { ...identity, location: ["Location"], quantity: quantities },
  values: { sku, quantity: availableQuantity },
  committed: ["Committed (not editable)", "Committed"],
};

/** Any heading that does not match this pattern is the name of a store. */
const nonStoreHeading = /^(?:handle|title|sku|barcode|price|hscode|coo|binname|(?:option\d|variant).*)$/;

export const shopifyInventoryColumns: ShopFormat = {
  ...inventory,
  signs: ["Handle", "SKU", "HS Code", "COO"],
  columns: identity,
  values: { sku },
  storeOf: (heading) =>
    nonStoreHeading.test(foldHeading(heading).replaceAll(" ", "")) ? undefined : heading,
  storeValue: stockCell,
};
