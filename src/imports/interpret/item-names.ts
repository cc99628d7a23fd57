/**
 * Builds valid item names and skus from an imported file. A market requires names that are short, unique and on one line. Shop
 * platforms do not. So a second item called `Mug` gets a *code*, which is its sku or id, and becomes `Mug (mug-2)`.
 * A *suffix* is any text appended to a name, such as the code in ` (mug-2)` or a variant's option in ` - Large`.
 */
import { cleanName, foldName } from "../../market/values/names.ts";
import { requestLimits } from "../../market/values/request-limits.ts";
import { removeInvisibleCharacters, shortenText, toSingleLine } from "../cells/fitted-text.ts";
import { restoreFormulas } from "../cells/formula-text.ts";
import { type Pair, writePairs } from "../cells/pair-list.ts";
import { finding } from "../findings/finding.ts";
import type { AddRowWarning } from "../findings/finding-list.ts";
import type { FieldTexts } from "./columns/item-fields.ts";
import {
  type ItemAndProductNames,
  optionsLabel,
  type PossibleNames,
  variantName,
} from "./columns/item-row.ts";
import { shortenWithWarning } from "./columns/read-item-row.ts";
import type { ShopItem } from "./shops/shop-format.ts";

const { nameCodePoints, optionsPerItem, skuCodePoints } = requestLimits;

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
function appendNameSuffix(name: string, suffix: string, warn = discardWarning): string {
  if (shortenWithWarning(name + suffix, "name", warn) === name + suffix) return name + suffix;
  const keptSuffix = shortenText(suffix, suffixCodePointsMax);
  return shortenText(name, nameCodePoints - [...keptSuffix].length) + keptSuffix;
}

export const appendCodeToName = (name: string, code: string, warn = discardWarning): string =>
  appendNameSuffix(name, ` (${cleanCellText(code)})`, warn);

/** The text after the product's name in a variant's name, such as ` - Large`. A shop may have its own label. */
const variantSuffix = (shopLabel: string | undefined, options: readonly Pair[]): string =>
  variantName("", cleanCellText(shopLabel ?? optionsLabel(options)));

/** Reduces a row's options to the number and the length that a market accepts. */
export const fitOptions = (
  options: readonly Pair[],
  fit = (text: string) => shortenText(cleanCellText(text)),
): Pair[] =>
  options.slice(0, optionsPerItem).map(({ name, value }) => ({ name: fit(name), value: fit(value) }));

/** The name that the market would store for a cell. */
export const toStoredName = (text: string): string =>
  restoreFormulas(shortenText(cleanCellText(text))).normalize("NFC");

export function possibleNames({ id, codeIfNameTaken, variant }: ShopItem, cells: FieldTexts): PossibleNames {
  const code = codeIfNameTaken ?? id;
  const rowName = toStoredName(cells.name ?? "");
  if (variant === undefined)
    return { plainNames: { name: rowName }, namesWithId: { name: appendCodeToName(rowName, code) } };
  const optionsSuffix = variantSuffix(variant.label, fitOptions(variant.options));
  const productName = toStoredName(variant.product);
  const productWithId = appendCodeToName(productName, variant.productId);
  return {
    plainNames: { name: rowName || appendNameSuffix(productName, optionsSuffix), product: productName },
    namesWithId: {
      name: rowName ? appendCodeToName(rowName, code) : appendNameSuffix(productWithId, optionsSuffix),
      product: productWithId,
    },
  };
}

/** The first `owner` that asks for a name keeps it. Each later one gets its `code` appended, unless that is empty. */
function uniqueNames(): (name: string, owner: string, code: string, warn?: AddRowWarning) => string {
  const ownerByName = new Map<string, string>();
  return (name, owner, code, warn = discardWarning) => {
    const key = foldName(name);
    if (!ownerByName.has(key)) ownerByName.set(key, owner);
    if (code === "" || ownerByName.get(key) === owner) return name;
    warn(finding.adjustedValue`The name is also used by an earlier row, so a code is added to it.`);
    return appendCodeToName(name, code, warn);
  };
}

type NameWriter = (cells: FieldTexts, item: ShopItem, warn: AddRowWarning) => ItemAndProductNames | undefined;

/**
 * Returns a function that writes an item's name, sku, product, options and pool into `cells`. Its result has the names
 * to use if the market has another item of that name. A file that `listsOnlyStock` changes no product or options.
 */
export function uniqueNameWriter(listsOnlyStock: boolean): NameWriter {
  const [productName, itemName] = [uniqueNames(), uniqueNames()];
  const ownerBySku = new Map<string, string>();
  return (cells, item, warn) => {
    const [{ variant, pool }, { sku = "" }] = [item, cells];
    const fit = (text: string, what: string): string => shortenWithWarning(cleanCellText(text), what, warn);
    // Two skus are two items, even if their product and options are the same.
    const owner = variant ? `${item.id} ${sku}` : item.id || sku;
    const isTaken = (ownerBySku.get(sku) ?? owner) !== owner;
    if (isTaken || [...sku.slice(0, 4 * skuCodePoints)].length > skuCodePoints) {
      const reason = isTaken ? "also used by an earlier row" : "too long";
      warn(finding.adjustedValue`The sku is ${reason}, so this item gets no sku.`);
      cells.sku = "";
    } else if (sku !== "") ownerBySku.set(sku, owner);
    let name = fit(cells.name ?? "", "name");
    let fallback: ItemAndProductNames | undefined;
    if (variant !== undefined) {
      const [{ productId }, plainProduct] = [variant, fit(variant.product, "name")];
      const product = productName(plainProduct, productId, productId, warn);
      if (variant.options.length > optionsPerItem)
        warn(finding.adjustedValue`Only the first ${optionsPerItem} options are kept.`);
      const options = fitOptions(variant.options, (text) => fit(text, "option"));
      if (!listsOnlyStock) Object.assign(cells, { product, options: writePairs(options) });
      const suffix = variantSuffix(variant.label, options);
      // A product without an id has its name as `productId`, and `Mug (Mug)` would be of no use.
      if (name === "" && productId !== variant.product) {
        const withId = appendCodeToName(plainProduct, productId);
        fallback = { name: appendNameSuffix(withId, suffix), ...(!listsOnlyStock && { product: withId }) };
      }
      name ||= appendNameSuffix(product, suffix, warn);
    }
    // The pool's own row asks with the same id, so both rows get the same name.
    const poolName = pool && itemName(shortenText(cleanCellText(pool.name)), pool.id, pool.codeIfNameTaken);
    if (poolName !== undefined) cells.uses = writePairs([{ name: poolName, value: "1" }]);
    const code = cells.sku || (item.codeIfNameTaken ?? item.id);
    cells.name = name && itemName(name, owner, code, warn);
    return fallback ?? (name && code ? { name: appendCodeToName(name, code) } : undefined);
  };
}
