/** The formats of the shop platforms whose rows need little or no code of their own. */

import { saysNoPattern } from "../../cells/cell-text.ts";
import {
  detectCellDecimalMark,
  readNumber,
  stripNumberFormatting,
  unambiguousNumber,
} from "../../cells/numbers.ts";
import type { Pair } from "../../cells/pair-list.ts";
import { shopPriceDecimals } from "../columns/read-item-row.ts";
import { groupedRows, type RowLayout } from "./grouped-rows.ts";
import { numberedColumns, optionCharactersMax, optionsIn } from "./option-columns.ts";
import type { ShopFormat, ShopReader, ShopRow } from "./shop-format.ts";
import { fillDown, requiresShippingFromType, retiredFromStatus } from "./shop-format.ts";

const grouped = (layout: RowLayout): Pick<ShopFormat, "createReader" | "convertLocationCell"> => ({
  createReader: () => groupedRows(layout) as ShopReader,
  convertLocationCell: (cell, row) =>
    layout.stockTracking && saysNoPattern.test(row.cell(layout.stockTracking)) ? "" : cell,
});

/** The pattern captures the name and the value of each option. */
const matchOptions = (cell: string, pattern: RegExp): Pair[] =>
  Array.from(cell.slice(0, optionCharactersMax).matchAll(pattern), ([, name = "", value = ""]) => ({
    name,
    value,
  }));

/** If an amount is ambiguous or invalid, or the currencies differ, the result is a text that is refused as a price. */
function addSurcharge(price: string, { cell }: ShopRow): string {
  if (cell("surcharge") === "") return price;
  const minusSign = /(?<=^\D{0,5})[-−]/;
  const surcharge = cell("surcharge").replace(minusSign, "").replace(/^\+/, "");
  const amounts = [price, surcharge].map(stripNumberFormatting);
  const [currency, otherCurrency] = new Set(amounts.flatMap((one) => one.currency ?? []));
  const [base, extra] = amounts.map(
    ({ number }) =>
      detectCellDecimalMark(number) !== "either" &&
      readNumber(number, { mark: ".", decimals: shopPriceDecimals }),
  );
  if (typeof base !== "number" || typeof extra !== "number" || otherCurrency)
    return `${price} plus ${cell("surcharge")}`;
  const sum = minusSign.test(cell("surcharge")) ? base - extra : base + extra;
  return unambiguousNumber(String(sum / 10 ** shopPriceDecimals), currency);
}

/** A row without a name is another variant of the product above it. Its sku identifies it. */
function createVendureReader(): ShopReader {
  const productAbove = fillDown<ShopRow>();
  const list = (cell: string): string[] => cell.split("|").map((part) => part.trim());
  return {
    read(row) {
      const product = productAbove(row, row.cells.name ? row : undefined) ?? row;
      const { name = "", description = "", category = "" } = product.cells;
      // A group's name may be followed by its code: `size:shoe-size`.
      const groups = list(product.cell("optionGroups")).map((group) => group.split(":", 1)[0]);
      const options = list(row.cell("optionValues"))
        .map((value, i) => ({ name: groups[i] || `Option ${i + 1}`, value }))
        .filter(({ value }) => value !== "");
      if (options.length === 0 || name === "") return { id: "", cells: { name, description, category } };
      const variant = { productId: product.cell("slug") || product.cell("sku"), product: name, options };
      return { id: "", cells: { name: "", description, category }, variant };
    },
  };
}

const prestaShopPrices = [
  ...["Price tax excluded", "Price tax included", "Price tax excluded or Price tax included"],
  ...["Price (tax excl.)", "Price (tax incl.)"],
];
const wixOptions = optionsIn(numberedColumns("productOptionName#", "productOptionDescription#"));
const filled = /./;
const bundleSkipReason = "it is a bundle or lists a part of one";

export const declaredShopFormats: readonly ShopFormat[] = [
  {
    name: "prestashop",
    requiredHeadings: ["Name", "Active (0/1)|Product ID", prestaShopPrices.join("|")],
    columns: {
      name: ["Name"],
      sku: ["Reference"],
      description: ["Description", "Summary", "Short description"],
      category: ["Categories (x,y,z...)", "Category"],
      price: prestaShopPrices,
      quantity: ["Quantity"],
      retired: ["Active (0/1)"],
    },
    converters: { category: /[,;].*/s, retired: retiredFromStatus({ active: [1], retired: [0] }) },
    discounts: ["Discount amount", "Discount percent"],
    roundsPrices: true,
    createReader: () => ({ read: ({ cell }) => ({ id: cell("Product ID", "ID") }) }),
  },
  {
    name: "vendure",
    requiredHeadings: ["name", "optionGroups", "optionValues", "sku"],
    columns: {
      category: ["facets"],
      price: ["price"],
      quantity: ["stockOnHand"],
      name: ["name"],
      sku: ["sku"],
      description: ["description"],
    },
    // Facets are tags, such as `category:Mugs|brand:Acme`.
    converters: { category: (cell) => /(?:^|\|)\s*category:([^|]*)/i.exec(cell)?.[1] ?? "" },
    headingRemark: /:[a-z]{2}(?:_\w+)?$/i,
    createReader: createVendureReader,
  },
  {
    name: "etsy",
    ids: "none",
    requiredHeadings: ["Title", "Currency code", "Materials", "Image1"],
    columns: { name: ["Title"], description: ["Description"] },
    // A listing with variations has several skus in one cell.
    converters: { sku: /^.*,.*/s },
    ...grouped({ declaresVariants: [filled, "Variation 1 values"] }),
  },
  {
    name: "wix",
    requiredHeadings: ["handleId|handle", "fieldType", "name"],
    columns: {
      name: ["name"],
      description: ["description", "plainDescription"],
      category: ["collection", "categorySlugs"],
      quantity: ["inventory"],
    },
    translations: { "productOptionDescription#": ["productOptionChoices#"] },
    converters: { category: /;.*/s },
    discounts: ["discountValue"],
    skipped: { "it has only a picture": [/^media$/i, "fieldType"] },
    ...grouped({
      handle: ["handleId", "handle"],
      optionNames: wixOptions.optionNames,
      // A product row lists all choices there.
      options: (row, names) =>
        /^product$/i.test(row.cell("fieldType")) ? [] : wixOptions.options(row, names),
      declaresVariants: [filled, "productOptionName1"],
      priceOfVariant: addSurcharge,
    }),
  },
  {
    name: "squarespace",
    requiredHeadings: ["Product ID [Non Editable]", "Title", "SKU"],
    columns: {
      name: ["Title"],
      sku: ["SKU"],
      description: ["Description"],
      category: ["Categories"],
      price: ["Price"],
      requiresShipping: ["Requires shipping", "Product Type [Non Editable]"],
    },
    converters: { category: /^\/|,.*/gs, requiresShipping: requiresShippingFromType },
    discounts: ["Sale Price"],
    ...grouped({
      handle: ["Product ID [Non Editable]"],
      ...optionsIn(numberedColumns("Option Name #", "Option Value #")),
    }),
  },
  {
    name: "bigcommerce",
    requiredHeadings: ["Item", "ID", "Name", "Options", "Inventory Tracking"],
    columns: {
      name: ["Name"],
      price: ["Price"],
      quantity: ["Current Stock"],
      requiresShipping: ["Requires shipping", "Type"],
    },
    converters: { requiresShipping: requiresShippingFromType },
    discounts: ["Sale Price"],
    skipped: { "it has only a picture": [/^(?:image|video)$/i, "Item"] },
    ...grouped({
      handle: ["ID"],
      isChild: [/^variant$/i, "Item"],
      // `Name=Size|Value=XL`, which a color's code or a picture may follow.
      options: ({ cell }) =>
        matchOptions(cell("Options"), /Name=([^|]*)\|Value=(.*?)(?=[:[]#|\[http|\|?Type=|$)/g),
      stockTracking: "Inventory Tracking",
    }),
  },
  {
    name: "bigcommerce",
    requiredHeadings: ["Item Type", "Product Name", "Product Code/SKU"],
    columns: {
      name: ["Product Name"],
      sku: ["Product Code/SKU"],
      price: ["Price"],
      requiresShipping: ["Requires shipping", "Product Type"],
    },
    converters: { category: /;.*/s, price: /^\[FIXED\]/, requiresShipping: requiresShippingFromType },
    discounts: ["Sale Price"],
    skipped: {
      "it is a rule, whose change of price or availability is not applied": [/^rule$/i, "Item Type"],
    },
    ...grouped({
      handle: ["Product ID"],
      isChild: [/^sku$/i, "Item Type"],
      // `[RB]Size=XL`, which a color's code may follow.
      options: ({ cell }) =>
        /^product$/i.test(cell("Item Type"))
          ? []
          : matchOptions(cell("Product Name"), /\[\w+\]([^=]*)=(.*?)(?=:#|,\[|$)/g),
      stockTracking: "Track Inventory",
    }),
  },
  {
    name: "lightspeed",
    requiredHeadings: ["handle", "variant_option_one_name", "retail_price"],
    columns: { name: ["name"], category: ["product_category", "type"], price: ["retail_price"] },
    locationHeading: /^inventory[_ ](.+)$/i,
    listsAllLocations: true,
    skipped: { [bundleSkipReason]: [filled, "composite_sku"] },
    ...grouped({
      handle: ["handle"],
      ...optionsIn(
        numberedColumns("variant_option_#_name", "variant_option_#_value", ["one", "two", "three"]),
      ),
      stockTracking: "track_inventory",
    }),
  },
  {
    name: "loyverse",
    requiredHeadings: ["Handle", "Name", "Sold by weight"],
    columns: { name: ["Name"], price: ["Default price", "Price"] },
    headingRemark: /(?<=^price) ?\[.*/is,
    locationHeading: /^in[ _]?stock[ _]?\[(.+)\]$/i,
    listsAllLocations: true,
    converters: { price: /^variable$/i },
    skipped: {
      [bundleSkipReason]: [filled, "SKU of included item"],
      "it is sold by weight": [/^[yt1]/i, "Sold by weight"],
    },
    ...grouped({
      handle: ["Handle"],
      ...optionsIn(numberedColumns("Option # name", "Option # value")),
      stockTracking: "Track stock",
    }),
  },
  {
    name: "medusa",
    requiredHeadings: ["Product Handle", "Product Title", "Variant Title"],
    columns: { name: ["Product Title"], sku: ["Variant SKU"] },
    translations: {
      "Variant Option # Name": ["Option # Name"],
      "Variant Option # Value": ["Option # Value"],
    },
    ...grouped({
      handle: ["Product Handle"],
      ...optionsIn(numberedColumns("Variant Option # Name", "Variant Option # Value")),
      stockTracking: "Variant Manage Inventory",
    }),
  },
];
