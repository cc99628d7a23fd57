/**
 * Builds the item for a variant's row in an imported file. The variant inherits what its row leaves blank:
 *
 *     Name   Size  Price  Surcharge  Category
 *     Shirt        20                Clothes    the *product row*
 *     Shirt  XL           2                     a variant of `Shirt` with `Size=XL`, for 22, in `Clothes`
 *
 * `product.cells` are the cells to inherit from. With `hasProductRow`, they are those of the product row. Otherwise
 * they come from a stand-in, usually the row of the first variant, and less is inherited.
 */

import { productTermNames } from "../../../market/items/term-declarations.ts";
import { foldName } from "../../../market/values/names.ts";
import {
  detectCellDecimalMark,
  readNumber,
  stripNumberFormatting,
  unambiguousNumber,
} from "../../cells/numbers.ts";
import type { Pair } from "../../cells/pair-list.ts";
import type { FieldTexts } from "../columns/item-fields.ts";
import { type Product, toProductKey } from "./product-index.ts";
import { type RowLayout, readRowOptions } from "./row-layout.ts";
import { type CellByHeading, composeId, type ShopItem } from "./shop-format.ts";

/**
 * `ownCells` has the variant's row by item field, and `cellUnder` looks up a cell of that row by heading. `layout` has
 * the headings of the options and the surcharge. With `usesPool`, the variant has no stock of its own. It uses a
 * *pool*: an item that holds the stock of the whole product.
 */
export function buildVariantItem(
  cellUnder: CellByHeading,
  ownCells: FieldTexts,
  layout: RowLayout,
  product: Product,
  { hasProductRow, usesPool }: { readonly hasProductRow: boolean; readonly usesPool: boolean },
): ShopItem {
  const productId = product.id;
  const { name: productName = "", sku: productSku } = product.cells;
  const rowOptions = numberRepeatedNames(readRowOptions(cellUnder, layout, product.optionNames));
  // A row without options gets one made-up option, so that it differs from the product's other variants.
  const options =
    rowOptions.length > 0 ? rowOptions : [{ name: "Variant", value: ownCells.sku || ownCells.name || "" }];

  const cells = { ...ownCells };
  for (const field of inheritedFields(ownCells, hasProductRow)) cells[field] ||= product.cells[field] ?? "";
  if (layout.surcharge !== undefined && !ownCells.price)
    cells.price = addSurcharge(cells.price ?? "", cellUnder(layout.surcharge));
  if (usesPool) cells.quantity = "";

  // Clearing the name makes the import name the variant after its product and options.
  const repeatsProductName = toProductKey(ownCells.name ?? "") === toProductKey(productName);
  // If a platform writes options in its own syntax, the name cell may hold `[RB]Size=XL` instead of a name.
  const nameMayHoldOptions = layout.optionsByPattern !== undefined;
  if (repeatsProductName || nameMayHoldOptions) cells.name = "";

  return {
    id: composeId(productId, ...options.map(({ value }) => value)),
    // If another item has the same name and this variant has no sku, this code is appended, as in `Mug (mug-2)`.
    codeIfNameTaken: productId,
    cells,
    variant: { productId, product: productName, options },
    ...(usesPool && { pool: { id: productId, name: productName, codeIfNameTaken: productSku || productId } }),
  };
}

const commonFields = ["description", "category", "currency"] as const;
/** The terms of a product are its rules of sale, such as `maxPerOrder`. */
const commonFieldsAndTerms = [...commonFields, ...productTermNames, "published"] as const;
const commonFieldsTermsAndPrices = [...commonFieldsAndTerms, "price", "priceMinor"] as const;

function inheritedFields(ownCells: FieldTexts, hasProductRow: boolean): readonly (keyof FieldTexts)[] {
  if (hasProductRow) return commonFieldsTermsAndPrices;
  // A stand-in never passes on its price. It passes on its terms only to a row without a name, which continues it.
  return ownCells.name ? commonFields : commonFieldsAndTerms;
}

/**
 * Makes the names of a variant's options unique, because some platforms allow the same name twice. A repeated name gets
 * its position in the list appended: `Size`, `Color`, `Size` becomes `Size`, `Color`, `Size 3`.
 */
const numberRepeatedNames = (options: readonly Pair[]): readonly Pair[] =>
  options.map((option, i) =>
    options.findIndex((other) => foldName(other.name) === foldName(option.name)) < i
      ? { ...option, name: `${option.name} ${i + 1}` }
      : option,
  );

/**
 * Returns the price plus the surcharge as a cell: `20` and `-2` give 18. If either amount is ambiguous or invalid, or
 * their currencies differ, the result is a text such as `20 plus x`, which the import later refuses as a price.
 */
function addSurcharge(priceCell: string, surcharge: string): string {
  if (surcharge === "") return priceCell;
  const price = readAmount(priceCell);
  const extra = readAmount(surcharge.replace(minusSignPattern, "").replace(/^\+/, ""));
  const currencies = new Set([price.currency, extra.currency].filter(Boolean));
  if (price.millionths === undefined || extra.millionths === undefined || currencies.size > 1)
    return `${priceCell} plus ${surcharge}`;
  const [currency] = currencies;
  const sign = minusSignPattern.test(surcharge) ? -1 : 1;
  return unambiguousNumber(String((price.millionths + sign * extra.millionths) / 10 ** decimals), currency);
}

/** Amounts are added in millionths, because shop platforms store prices with up to 6 decimals. */
const decimals = 6;
/** The minus sign may follow up to 5 characters, enough for a currency and a space, as in `EUR -2`. */
const minusSignPattern = /(?<=^\D{0,5})[-−]/;

/** `millionths` is `undefined` if the number is invalid, or ambiguous like `1,234`. */
function readAmount(text: string) {
  const { number: digits, currency } = stripNumberFormatting(text);
  const isAmbiguous = detectCellDecimalMark(digits) === "either";
  const parsed = isAmbiguous ? undefined : readNumber(digits, { mark: ".", decimals });
  return { millionths: typeof parsed === "number" ? parsed : undefined, currency };
}
