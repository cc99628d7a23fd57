/**
 * Builds valid item names from an imported file. A market requires names that are short, unique and on one line. Shop
 * platforms do not. So a second item called `Mug` gets a *code*, which is its sku or id, and becomes `Mug (mug-2)`.
 * A *suffix* is any text appended to a name, such as the code in ` (mug-2)` or a variant's option in ` - Large`.
 */
import { cleanName } from "../../market/values/names.ts";
import { requestLimits } from "../../market/values/request-limits.ts";
import { removeInvisibleCharacters, shortenText, toSingleLine } from "../cells/fitted-text.ts";
import { restoreFormulas } from "../cells/formula-text.ts";
import type { Pair } from "../cells/pair-list.ts";
import type { AddRowWarning } from "../findings/warning-collector.ts";
import type { FieldTexts } from "./columns/item-fields.ts";
import { optionsLabel, variantName } from "./columns/item-row.ts";
import { shortenWithWarning } from "./columns/read-item-row.ts";
import type { PossibleNames } from "./columns/row-identity.ts";
import type { ShopItem } from "./shops/shop-format.ts";

const { nameCodePoints, optionsPerItem } = requestLimits;

/** Only this many characters at the start of a long cell are processed to produce an item's name or description. */
export const scannedCharactersMax = 8_000;

/** When a name is shortened, at most this many code points of its suffix are kept. */
const suffixCodePointsMax = 80;

/** A warning callback that does nothing, for callers that only compute a name. */
export const discardWarning: AddRowWarning = () => {};

/** Reduces a cell to one line of visible text. */
export const cleanCellText = (text: string): string =>
  cleanName(removeInvisibleCharacters(toSingleLine(text.slice(0, scannedCharactersMax))));

/** Joins a name and its suffix. If that is too long, the name is shortened, because the suffix makes it unique. */
export function appendNameSuffix(name: string, suffix: string, warn = discardWarning): string {
  if (shortenWithWarning(name + suffix, "name", warn) === name + suffix) return name + suffix;
  const keptSuffix = shortenText(suffix, suffixCodePointsMax);
  return shortenText(name, nameCodePoints - [...keptSuffix].length) + keptSuffix;
}

export const appendCodeToName = (name: string, code: string, warn = discardWarning): string =>
  appendNameSuffix(name, ` (${cleanCellText(code)})`, warn);

/** The text after the product's name in a variant's name, such as ` - Large`. A shop may have its own label. */
export const variantSuffix = (shopLabel: string | undefined, options: readonly Pair[]): string =>
  variantName("", cleanCellText(shopLabel ?? optionsLabel(options)));

/** The name that the market would store for a cell. */
export const toStoredName = (text: string): string =>
  restoreFormulas(shortenText(cleanCellText(text))).normalize("NFC");

export function possibleNames({ id, codeIfNameTaken, variant }: ShopItem, cells: FieldTexts): PossibleNames {
  const code = codeIfNameTaken ?? id;
  const rowName = toStoredName(cells.name ?? "");
  if (variant === undefined)
    return { plainNames: { name: rowName }, namesWithId: { name: appendCodeToName(rowName, code) } };
  const options = variant.options
    .slice(0, optionsPerItem)
    .map(({ name, value }) => ({ name, value: shortenText(cleanCellText(value)) }));
  const optionsSuffix = variantSuffix(variant.label, options);
  const productName = toStoredName(variant.product);
  const productWithId = appendCodeToName(productName, variant.productId);
  // A market refuses a name that has only digits, so such a product gets its id even in `plainNames`.
  const plainProduct = /^\d+$/.test(productName) ? productWithId : productName;
  return {
    plainNames: { name: rowName || appendNameSuffix(plainProduct, optionsSuffix), product: plainProduct },
    namesWithId: {
      name: rowName ? appendCodeToName(rowName, code) : appendNameSuffix(productWithId, optionsSuffix),
      product: productWithId,
    },
  };
}
