/**
 * Reads Shopify's product and inventory exports. Rows with the same handle (URL name) are variants of one product, and
 * only the first row has the product's shared fields. The product export exists with an old and a new set of headings.
 * The inventory export has either a column for each location, or a row for each variant and location.
 *
 * `cellUnder(…)` gives a row's cell under the first of several headings that the file has, and `cells` has the same row
 * by item field. In `requiredHeadings`, `|` means "or".
 */

import { finding } from "../../findings/finding.ts";
import type { AddRowWarning } from "../../findings/warning-collector.ts";
import { normalizeHeading } from "../../map/heading-key.ts";
import type { FieldTexts } from "../columns/item-fields.ts";
import { notStockedPattern } from "../columns/row-numbers.ts";
import {
  type CellByHeading,
  composeId,
  parseIntegerCell,
  readNumberedColumnPairs,
  retiredCellConverter,
  type ShopFormat,
  type ShopReader,
} from "./shop-format.ts";

const optionNumbers = [1, 2, 3] as const;

/**
 * Creates the reader for one file. The import first calls `prescan` for every row, which collects the shared fields of
 * each product. It then calls `readItem` for every row, which returns the row's item or the reason to skip the row.
 */
function createReader(): ShopReader {
  // The shared fields and the option names of each product, by handle.
  const products = new Map<string, { readonly cells: FieldTexts; readonly optionNames: string[] }>();
  const handleOf = (cellUnder: CellByHeading, { name = "" }: FieldTexts): string =>
    cellUnder("Handle", "URL handle") || name;
  return {
    prescan(cellUnder, cells) {
      const handle = handleOf(cellUnder, cells);
      if (!cells.name || products.has(handle)) return;
      const { name, description = "", category = "", retired = "", hidden, published = "" } = cells;
      const optionNames = optionNumbers.map((n) => cellUnder(`Option${n} Name`));
      const shared = { name, description, category, retired, published, ...(hidden && { hidden }) };
      products.set(handle, { cells: shared, optionNames });
    },
    readItem(cellUnder, cells) {
      const handle = handleOf(cellUnder, cells);
      const product = products.get(handle);
      const options = readNumberedColumnPairs(optionNumbers.length, (n) => ({
        name: product?.optionNames[n - 1] || cellUnder(`Option${n} Name`) || `Option ${n}`,
        value: cellUnder(`Option${n} Value`),
      }));
      const hasPicture = cellUnder("Image Src", "Product image URL") !== "";
      const hasVariantData = options.length > 0 || cells.sku || cells.price || cells.quantity;
      // Shopify writes an extra row for each further picture of a product. Such a row is not an item.
      if (!hasVariantData && (hasPicture || !cells.name))
        return hasPicture ? "it has only a picture" : "it has no variant";
      const { name = "", ...sharedCells } = product?.cells ?? {};
      const values = options.map(({ value }) => value);
      // The id tells the file's items apart. If a row has neither a handle nor a name, its id is empty, and its sku
      // identifies the item.
      const id = handle === "" ? "" : composeId(handle, ...values);
      // If the item has no sku and another item has its name, the import appends the handle, as in `Mug (mug-2)`.
      const identity = { id, codeIfNameTaken: handle };
      // The row is an independent item if its product has no name or no variants. Shopify gives the option value
      // "Default Title" to a product without variants.
      if (name === "" || values.every((value) => /^default title$/i.test(value)))
        return { ...identity, cells: { ...sharedCells, name } };
      return {
        ...identity,
        // The empty name makes the import name the variant after its product and options.
        cells: { ...sharedCells, name: "" },
        variant: { productId: handle, product: name, options },
      };
    },
  };
}

/** Removes the apostrophe that Shopify puts before a numeric sku to stop spreadsheets from converting it. */
const cleanSku = (cell: string): string => cell.replace(/^'(?=\d)/, "");

export const shopifyProducts: ShopFormat = {
  name: "shopify-products",
  // `URL handle` alone marks the new headings. `Handle` marks the old ones only together with a variant column.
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
  cellConverters: {
    sku: cleanSku,
    retired: retiredCellConverter({ active: ["active", "unlisted"], retired: ["draft", "archived"] }),
  },
  createReader,
};

const quantityCalculationText = "On hand, less Shopify's committed and unavailable units";
const calculatedQuantityNote = finding.stockMeaning`The column "Available" is ignored. The available quantity is read as ${quantityCalculationText}.`;

/**
 * Computes the available quantity in a row of Shopify's inventory. The units on hand are under "On hand (new)", where a
 * person may enter a count, or under "On hand". "On hand (current)" has their number at the time of the export.
 *
 * The units on hand include some that are not for sale, which are subtracted:
 * - Usually those are "Committed" (sold and not yet shipped) plus "Unavailable".
 * - Without "Committed", they are "On hand (current)" minus "Available". So if 10 were on hand and 7 available, a new
 *   count of 12 gives 9.
 *
 * If one of these cells is not a number, the function returns that cell's text, so that the import refuses the row.
 *
 * If "On hand (new)" and "On hand" are both empty, nothing is computed. The result is then the cell under "Available",
 * or else `fallback`: the row's cell under the first of the `quantityHeadings` that the file has.
 */
function availableQuantity(fallback: string, cellUnder: CellByHeading, warn: AddRowWarning): string {
  // Shopify may mark a heading as "(not editable)". A cell that says "not stocked" is read as empty.
  const unitsCell = (name: string): string =>
    cellUnder(`${name} (not editable)`, name).replace(notStockedPattern, "");
  const onHand = cellUnder("On hand (new)") || cellUnder("On hand");
  const statedAvailable = unitsCell("Available");
  if (onHand === "") return statedAvailable || fallback;
  const onHandAtExport = unitsCell("On hand (current)");
  const committed = unitsCell("Committed");
  const derivesFromAvailable = committed === "" && onHandAtExport !== "" && statedAvailable !== "";
  const operands = derivesFromAvailable
    ? [onHandAtExport, statedAvailable]
    : [committed, unitsCell("Unavailable")];
  const invalidCell = [onHand, ...operands].find((text) => Number.isNaN(parseIntegerCell(text)));
  if (invalidCell !== undefined) return invalidCell;
  const unitsNotForSale = derivesFromAvailable
    ? parseIntegerCell(onHandAtExport) - parseIntegerCell(statedAvailable)
    : parseIntegerCell(committed) + parseIntegerCell(unitsCell("Unavailable"));
  const available = parseIntegerCell(onHand) - unitsNotForSale;
  if (statedAvailable !== "" && parseIntegerCell(statedAvailable) !== available) warn(calculatedQuantityNote);
  return String(available);
}

const quantityHeadings = [
  "Available (not editable)",
  "Available",
  "On hand (current)",
  "On hand",
  "On hand (new)",
];

const inventoryFormatBase = {
  name: "shopify-inventory",
  listsOnlyStock: true,
  // The file's locations together have all of the shop's units.
  listsAllLocations: true,
  createReader,
} as const;
/**
 * An inventory export has no descriptions. `description: []` keeps Shopify's "Title" from being read as a description.
 */
const itemIdentityColumns = { name: ["Title"], sku: ["SKU"], description: [] } as const;

export const shopifyInventoryRowsFormat: ShopFormat = {
  ...inventoryFormatBase,
  requiredHeadings: ["Handle", "Option1 Value|SKU", "Location", quantityHeadings.join("|")],
  columns: { ...itemIdentityColumns, location: ["Location"], quantity: quantityHeadings },
  cellConverters: { sku: cleanSku, quantity: availableQuantity },
  // This column counts the sold but unshipped units, which the available quantity does not include.
  committedHeadings: ["Committed (not editable)", "Committed"],
};

/** In Shopify's inventory export, any heading that does not match this pattern is the name of a location. */
const nonLocationHeadingPattern =
  /^(?:handle|title|sku|barcode|price|hscode|coo|binname|(?:option\d|variant).*)$/;

export const shopifyInventoryColumnsFormat: ShopFormat = {
  ...inventoryFormatBase,
  // The last two are customs data: the tariff number and the country of origin.
  requiredHeadings: ["Handle", "SKU", "HS Code", "COO"],
  columns: itemIdentityColumns,
  cellConverters: { sku: cleanSku },
  locationOfHeading: (heading) =>
    nonLocationHeadingPattern.test(normalizeHeading(heading).replaceAll(" ", "")) ? undefined : heading,
};
