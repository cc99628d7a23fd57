/**
 * Gives a file's items names and skus that a market accepts. Shop platforms allow long names, names of only digits, and
 * two items with one name or sku. So a second `Mug` with the sku `M-2` becomes `Mug (M-2)`, with a warning.
 */

import { foldName } from "../../market/values/names.ts";
import { requestLimits } from "../../market/values/request-limits.ts";
import { shortenText } from "../cells/fitted-text.ts";
import { writePairs } from "../cells/pair-list.ts";
import { finding } from "../findings/finding.ts";
import type { AddRowWarning } from "../findings/warning-collector.ts";
import type { FieldTexts } from "./columns/item-fields.ts";
import { shortenWithWarning } from "./columns/read-item-row.ts";
import type { ItemAndProductNames } from "./columns/row-identity.ts";
import {
  appendCodeToName,
  appendNameSuffix,
  cleanCellText,
  discardWarning,
  variantSuffix,
} from "./item-names.ts";
import type { ShopItem } from "./shops/shop-format.ts";

const { optionsPerItem, skuCodePoints } = requestLimits;

/** The first `owner` that asks for a name keeps it. Each later one gets its `code` appended, unless that is empty. */
function uniqueNames() {
  const ownerByName = new Map<string, string>();
  return (name: string, owner: string, code: string, warn = discardWarning): string => {
    const [key, isDigits] = [foldName(name), /^\d+$/.test(name)];
    if (!ownerByName.has(key)) ownerByName.set(key, owner);
    if (code === "" || (ownerByName.get(key) === owner && !isDigits)) return name;
    const reason = isDigits ? "has only digits" : "is also used by an earlier row";
    warn(finding.adjustedValue`The name ${reason}, so a code is added to it.`);
    return appendCodeToName(name, code, warn);
  };
}

/**
 * Returns a function that writes an item's name, sku, product, options and pool into `cells`. Its result has the names
 * to use if the market has another item of that name. A file that `listsOnlyStock` changes no product or options.
 */
export function uniqueNameWriter(listsOnlyStock: boolean) {
  const [productName, itemName] = [uniqueNames(), uniqueNames()];
  const ownerBySku = new Map<string, string>();
  return (cells: FieldTexts, item: ShopItem, warn: AddRowWarning): ItemAndProductNames | undefined => {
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
      const options = variant.options
        .slice(0, optionsPerItem)
        .map((one) => ({ name: fit(one.name, "option"), value: fit(one.value, "option") }));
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
