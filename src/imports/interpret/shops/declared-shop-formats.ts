/**
 * Declares how the import reads the product exports of shop platforms that need no custom code. To support another
 * platform, add a `ShopDeclaration` to `shopDeclarations`. `createShopFormat` turns it into a `ShopFormat`.
 *
 * An *item* is what Bazaar sells. A *product*, such as a shirt, groups items that are its *variants*. The variants
 * differ in their *options*, such as `Size`. `ShopFormat` and `RowLayout` describe all fields. In short:
 *
 * - `requiredHeadings` identify the platform. A file needs all of them. `"a|b"` means either `a` or `b`.
 * - `columns` gives the possible headings of each item field.
 * - `translations` gives other spellings of a heading. `#` stands for a number.
 * - `handle` names the column whose cell, such as `blue-shirt`, is the same in all rows of one product. Set `hasNoIds`
 *   if the export has neither such a column nor ids.
 * - `options` names the two columns of each option: the one with its name, and the one with its value.
 * - `optionsByPattern` has a pattern and a heading. The pattern extracts all options from the cell under that heading.
 * - `stockTracking` names the column that says whether the platform tracks the item's stock.
 * - `surcharge` names the column with the amount that a variant adds to its product's price.
 * - `discounts` names the columns with discounts. The import does not apply a discount, but warns about it.
 *
 * Four fields hold *conditions*. A row meets the condition `[/^sku$/i, "Item Type"]` if the pattern matches the row's
 * cell under the heading `Item Type`.
 *
 * - `isChild`: the row is a variant of the product above it.
 * - `isProduct`: the row is a product. Its option cells list all available choices, not the values of one variant.
 * - `declaresVariants`: the row says that its product has variants. The import warns if the file has no rows for them.
 * - `skipped`: the row is skipped. The key of each condition completes the warning "The row is skipped, because …".
 *
 * Columns that a declaration omits are recognized by their headings, as in any spreadsheet. That includes the columns
 * that restrict an item's sale.
 */

import { saysNoPattern } from "../../cells/yes-no.ts";
import type { ItemField } from "../columns/item-fields.ts";
import { GroupedRowReader } from "./grouped-row-reader.ts";
import type { RowLayout } from "./row-layout.ts";
import { requiresShippingFromType, type ShopFormat } from "./shop-format.ts";

interface ShopDeclaration
  extends RowLayout,
    Pick<ShopFormat, "name" | "requiredHeadings" | "columns" | "translations" | "hasNoIds"> {
  /**
   * Matches the heading of a per-location quantity column, and captures the location's name. The import assumes that
   * these columns together list all of the shop's stock.
   */
  readonly locationHeading?: RegExp;
  /** Matches a remark that is ignored when a column is identified, such as the location in `Price [Main Street]`. */
  readonly removedFromHeadings?: RegExp;
  /** By item field, the part of a cell that is not read, such as `;Sale` in the list of categories `Mugs;Sale`. */
  readonly removedFromCells?: Readonly<Partial<Record<ItemField, RegExp>>>;
}

/** Turns a declaration into the `ShopFormat` that the import uses. */
export function createShopFormat(declaration: ShopDeclaration): ShopFormat {
  const { stockTracking = [], locationHeading, removedFromHeadings, removedFromCells = {} } = declaration;
  return {
    ...declaration,
    cellConverters: {
      // The column for `requiresShipping` may have a product type, such as `digital`, instead of yes or no.
      ...(declaration.columns.requiresShipping && { requiresShipping: requiresShippingFromType }),
      ...Object.fromEntries(
        Object.entries(removedFromCells).map(([field, part]) => [
          field,
          (cell: string) => cell.replace(part, ""),
        ]),
      ),
    },
    ...(locationHeading && {
      listsAllLocations: true,
      locationOfHeading: (heading) => locationHeading.exec(heading)?.[1],
    }),
    ...(removedFromHeadings && { bareHeading: (heading) => heading.replace(removedFromHeadings, "") }),
    // If the platform does not track the item's stock, its quantities are ignored.
    convertLocationCell: (cell, _location, cellUnder) =>
      saysNoPattern.test(cellUnder(...stockTracking)) ? "" : cell,
    createReader: () => new GroupedRowReader(declaration),
  };
}

/**
 * Builds the pairs of column headings for product options 1, 2 and so on. `name` and `value` are templates, in which
 * `#` stands for the option's number.
 */
const numberedOptionHeadings = (
  name: string,
  value: string,
  numbers = [..."123456"],
): NonNullable<RowLayout["options"]> => numbers.map((n) => [name.replace("#", n), value.replace("#", n)]);

/** The pattern of a condition that is met if the cell is not empty. */
const filled = /./;
const bundleSkipReason = "it is a bundle or lists a part of one";

const shopDeclarations: readonly ShopDeclaration[] = [
  {
    name: "etsy",
    hasNoIds: true,
    requiredHeadings: ["Title", "Currency code", "Materials", "Image1"],
    columns: { name: ["Title"], description: ["Description"] },
    // An Etsy listing with variations has several comma-separated skus in one cell. Ignore such a cell.
    removedFromCells: { sku: /^.*,.*/s },
    declaresVariants: [filled, "Variation 1 values"],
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
    removedFromCells: { category: /;.*/s },
    handle: ["handleId", "handle"],
    isProduct: [/^product$/i, "fieldType"],
    options: numberedOptionHeadings("productOptionName#", "productOptionDescription#"),
    declaresVariants: [filled, "productOptionName1"],
    surcharge: "surcharge",
    discounts: ["discountValue"],
    skipped: { "it has only a picture": [/^media$/i, "fieldType"] },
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
    // Only the first category is read, without its leading slash: `/mugs, /sale` becomes `mugs`.
    removedFromCells: { category: /^\/|,.*/gs },
    handle: ["Product ID [Non Editable]"],
    options: numberedOptionHeadings("Option Name #", "Option Value #"),
    discounts: ["Sale Price"],
  },
  {
    // BigCommerce has two export layouts. In this one, the column `Item` marks a row as a product or a variant.
    name: "bigcommerce",
    requiredHeadings: ["Item", "ID", "Name", "Options", "Inventory Tracking"],
    columns: {
      name: ["Name"],
      price: ["Price"],
      quantity: ["Current Stock"],
      requiresShipping: ["Requires shipping", "Type"],
    },
    handle: ["ID"],
    isChild: [/^variant$/i, "Item"],
    // Captures `Size` and `XL` from `Name=Size|Value=XL`, without any colour code or picture after the value.
    optionsByPattern: [/Name=([^|]*)\|Value=(.*?)(?=[:[]#|\[http|\|?Type=|$)/g, "Options"],
    stockTracking: ["Inventory Tracking"],
    discounts: ["Sale Price"],
    skipped: { "it has only a picture": [/^(?:image|video)$/i, "Item"] },
  },
  {
    // In BigCommerce's other layout, the column `Item Type` marks a row as a product, a sku (variant) or a rule.
    name: "bigcommerce",
    requiredHeadings: ["Item Type", "Product Name", "Product Code/SKU"],
    columns: {
      name: ["Product Name"],
      sku: ["Product Code/SKU"],
      price: ["Price"],
      requiresShipping: ["Requires shipping", "Product Type"],
    },
    removedFromCells: { category: /;.*/s, price: /^\[FIXED\]/ },
    handle: ["Product ID"],
    isChild: [/^sku$/i, "Item Type"],
    isProduct: [/^product$/i, "Item Type"],
    // Captures `Size` and `XL` from `[RB]Size=XL`, without any colour code after the value.
    optionsByPattern: [/\[\w+\]([^=]*)=(.*?)(?=:#|,\[|$)/g, "Product Name"],
    stockTracking: ["Track Inventory"],
    discounts: ["Sale Price"],
    skipped: {
      "it is a rule, whose change of price or availability is not applied": [/^rule$/i, "Item Type"],
    },
  },
  {
    name: "lightspeed",
    requiredHeadings: ["handle", "variant_option_one_name", "retail_price"],
    columns: { name: ["name"], category: ["product_category", "type"], price: ["retail_price"] },
    locationHeading: /^inventory[_ ](.+)$/i,
    handle: ["handle"],
    options: numberedOptionHeadings("variant_option_#_name", "variant_option_#_value", [
      "one",
      "two",
      "three",
    ]),
    stockTracking: ["track_inventory"],
    skipped: { [bundleSkipReason]: [filled, "composite_sku"] },
  },
  {
    name: "loyverse",
    requiredHeadings: ["Handle", "Name", "Sold by weight"],
    columns: { name: ["Name"], price: ["Default price", "Price"] },
    removedFromHeadings: /(?<=^price) ?\[.*/is,
    locationHeading: /^in[ _]?stock[ _]?\[(.+)\]$/i,
    removedFromCells: { price: /^variable$/i },
    handle: ["Handle"],
    options: numberedOptionHeadings("Option # name", "Option # value"),
    stockTracking: ["Track stock"],
    skipped: {
      [bundleSkipReason]: [filled, "SKU of included item"],
      // The pattern matches cells such as `Y`, `true` and `1`.
      "it is sold by weight": [/^[yt1]/i, "Sold by weight"],
    },
  },
  {
    name: "medusa",
    requiredHeadings: ["Product Handle", "Product Title", "Variant Title"],
    columns: { name: ["Product Title"], sku: ["Variant SKU"] },
    translations: {
      "Variant Option # Name": ["Option # Name"],
      "Variant Option # Value": ["Option # Value"],
    },
    handle: ["Product Handle"],
    options: numberedOptionHeadings("Variant Option # Name", "Variant Option # Value"),
    stockTracking: ["Variant Manage Inventory"],
  },
];

export const declaredShopFormats: readonly ShopFormat[] = shopDeclarations.map(createShopFormat);
