/**
 * Reads a table in which several rows belong to one product:
 *
 *     Name   Size  Price  Quantity
 *     Shirt        20               the *product row*: skipped, or a pool if it alone has a quantity
 *     Shirt  S            4         a variant, which inherits what it leaves blank
 *     Mug          8      9         a product without variants: one item
 *
 * What a row is depends only on the rows of its own product.
 */

import { productTermNames } from "../../../market/items/term-declarations.ts";
import { foldName } from "../../../market/values/names.ts";
import { saysNoPattern } from "../../cells/cell-text.ts";
import { toSingleLine } from "../../cells/fitted-text.ts";
import type { Pair } from "../../cells/pair-list.ts";
import { stripIdDecimals } from "../../cells/spoiled-codes.ts";
import { finding } from "../../findings/finding.ts";
import { nameKey } from "../columns/exported-item.ts";
import type { FieldTexts } from "../columns/item-fields.ts";
import { optionsLabel } from "../columns/item-row.ts";
import { untrackedStockWarning } from "../columns/read-item-row.ts";
import type { RowCondition, ShopItem, ShopReader, ShopRow } from "./shop-format.ts";
import {
  ambiguousParent,
  composeId,
  fillDown,
  meets,
  missingProductWarning,
  poolItem,
  productRowSkipReason,
} from "./shop-format.ts";

export interface RowLayout {
  /** The headings of the key that a product's rows share. Without it, they share the name, or leave it blank. */
  readonly handle?: readonly string[];
  /** The row is a variant of the product above it, and its name is not read. */
  readonly isChild?: RowCondition;
  /** Gives the row's options. `names` stand in for the names that it leaves blank. A product row has none. */
  options?(row: ShopRow, names?: readonly string[]): readonly Pair[];
  /** The headings of the options' names, in the order of `options`. */
  readonly optionNames?: readonly string[];
  /** The heading under which "no" or `none` says that stock is not counted, and `product` that the variants share it. */
  readonly stockTracking?: string;
  /** The product row says that it has variants. */
  readonly declaresVariants?: RowCondition;
  /** Gives the price of a variant that has none of its own. */
  priceOfVariant?(productPrice: string, row: ShopRow): string;
  /** Set if no platform exported the table. `parent` names a variant's product by name, sku or `ID`. */
  readonly table?: { readonly parent: readonly string[]; readonly productRowsAreItems: boolean };
}

/** A product, as its own row describes it, or else the row of its first variant that has a name. */
interface Product {
  readonly id: string;
  /** The keys by which rows refer to it. */
  readonly keys: ReadonlySet<string>;
  readonly cells: FieldTexts;
  readonly hasOwnRow: boolean;
  readonly optionNames: readonly string[];
  readonly tracking: string;
  role?: Role;
}

/** What a product's own row is. `item` says that the product has no variants, and `doubtful` that the user is asked. */
type Role = "item" | "product" | "pool" | "doubtful";

interface Variant extends Readonly<Record<"name" | "sku" | "label", string>> {
  readonly hasParent: boolean;
  readonly hasPrice: boolean;
  readonly hasQuantity: boolean;
}

const missingVariantsWarning = finding.adjustedValue`The file has no rows for the product's variants, so it becomes one item.`;

const keyOf = (text = ""): string => nameKey(toSingleLine(text));
const hasPrice = ({ price, priceMinor }: FieldTexts): boolean => Boolean(price || priceMinor);
const meansUntracked = (tracking: string): boolean =>
  saysNoPattern.test(tracking) || /^none$/i.test(tracking);

/** In a table that no platform exported, `read` gives `undefined` for a row that needs no other row. */
export function groupedRows(layout: RowLayout): ShopReader<ShopItem | undefined> {
  const { handle = [], table, optionNames = [], stockTracking } = layout;
  const products = new Map<string, Product>();
  const variantsByKey = new Map<string, Variant[]>();
  const ambiguousKeys = new Set<string>();
  const keyAbove = fillDown<string>();
  const trackingOf = (row: ShopRow): string => (stockTracking ? row.cell(stockTracking) : "");
  const locate = (row: ShopRow) => {
    const parent = stripIdDecimals(row.cell(...(table?.parent ?? []))).replace(/^0$/, "");
    const hasParent = parent !== "" || meets(row, layout.isChild);
    const key = keyAbove(row, keyOf(hasParent ? parent : row.cell(...handle) || row.cells.name) || undefined);
    const label = optionsLabel(layout.options?.(row) ?? []);
    return { key: key ?? "", parent, hasParent, label, isVariant: hasParent || label !== "" };
  };
  return {
    scan(row) {
      const { key, hasParent, label, isVariant } = locate(row);
      const { cell, cells } = row;
      const { name = "", sku = "", quantity } = cells;
      if (isVariant) {
        const variant = { name, sku, label, hasParent, hasPrice: hasPrice(cells), hasQuantity: !!quantity };
        if (!variantsByKey.get(key)?.push(variant)) variantsByKey.set(key, [variant]);
      }
      const known = products.get(key);
      if (hasParent || name === "" || (known && (isVariant || known.hasOwnRow))) return;
      const aliases = table?.parent.length ? [sku, cell("ID")].map((one) => keyOf(stripIdDecimals(one))) : [];
      const product = {
        id: cell(...handle) || name,
        keys: new Set([key, ...aliases].filter(Boolean)),
        cells,
        hasOwnRow: !isVariant,
        optionNames: optionNames.map((heading) => heading && cell(heading)),
        tracking: trackingOf(row),
      };
      for (const one of product.keys) {
        if (keyOf((products.get(one) ?? product).id) !== keyOf(product.id)) ambiguousKeys.add(one);
        products.set(one, product);
      }
    },
    read(row) {
      const { key, parent, hasParent, isVariant } = locate(row);
      if (hasParent && ambiguousKeys.has(key)) return ambiguousParent(parent, "12");
      const product = products.get(key);
      const isUntracked = meansUntracked(trackingOf(row) || product?.tracking || "");
      if (isUntracked) row.warn(untrackedStockWarning);
      const cells = isUntracked ? { ...row.cells, quantity: "" } : row.cells;
      if (product === undefined && isVariant && !(table && cells.name)) row.warn(missingProductWarning);
      if (product === undefined || !(isVariant || cells.name)) return table ? undefined : { id: "", cells };
      const variants = () => [...product.keys].flatMap((one) => variantsByKey.get(one) ?? []);
      product.role ??= roleOf(product, variants(), layout);
      // Such an id is not meant for people, so it is appended to no name.
      const internal = (...parts: (string | undefined)[]) => ({
        id: composeId(key, ...parts),
        codeIfNameTaken: "",
      });
      if (product.role === "item") {
        if (meets(row, layout.declaresVariants)) row.warn(missingVariantsWarning);
        if (row.cell(...handle) !== "" && !(table && cells.sku)) return { id: product.id, cells };
        return table ? undefined : { ...internal(cells.sku), cells };
      }
      if (isVariant) return variantItem({ ...row, cells }, product, layout);
      if (product.role === "pool") return poolItem(row, { id: product.id });
      if (product.role === "product") return productRowSkipReason;
      return { ...internal("", cells.sku), possibleProductRow: true };
    },
  };
}

function roleOf({ cells, hasOwnRow, tracking }: Product, variants: Variant[], { table }: RowLayout): Role {
  if (variants.length === 0) return "item";
  if (table) {
    // A `Cap` in only one size is no variant, and neither is a named row whose parent has a price of its own.
    const rows = hasOwnRow ? [...variants, { name: cells.name, label: "" }] : variants;
    const labelByName = new Map(rows.map(({ name, label }) => [keyOf(name), label]));
    const areVariants =
      rows.some(({ name, label }) => name === "" || labelByName.get(keyOf(name)) !== label) ||
      (cells.price === "" && variants.some(({ hasParent }) => hasParent));
    if (!areVariants) return "item";
  }
  if (!hasOwnRow) return "product";
  const isShared = /product$/i.test(tracking) || !variants.some(({ hasQuantity }) => hasQuantity);
  const isPool = isShared && /\d/.test(cells.quantity ?? "") && !meansUntracked(tracking);
  const areNamesakes = variants.some(
    ({ name, sku, hasParent }) => name && !hasParent && !(sku && sku === cells.sku),
  );
  const couldBeItem = cells.sku && hasPrice(cells) && variants.every((one) => one.hasPrice);
  const hasPriceColumn = (cells.price ?? cells.priceMinor) !== undefined;
  if (table && areNamesakes && !(isPool && hasPriceColumn && !couldBeItem)) return "doubtful";
  return isPool ? "pool" : "product";
}

const commonFields = ["description", "category", "currency"] as const;
const termFields = [...productTermNames, "published", "restriction"] as const;

function variantItem(row: ShopRow, product: Product, layout: RowLayout): ShopItem {
  const { id, role, hasOwnRow, optionNames } = product;
  const { name: productName = "", sku: productSku } = product.cells;
  const cells = { ...row.cells };
  if (layout.table) row.warn(finding.adjustedValue`The row is read as a variant of its product.`);
  // Some platforms allow an option's name twice: `Size`, `Size` becomes `Size`, `Size 2`.
  const options = (layout.options?.(row, optionNames) ?? []).map(({ name, value }, i, all) => {
    const isRepeated = all.findIndex((other) => foldName(other.name) === foldName(name)) < i;
    return { name: isRepeated ? `${name} ${i + 1}` : name, value };
  });
  if (options.length === 0) options.push({ name: "Variant", value: cells.sku || cells.name || "" });
  // Another variant never passes on its price, and its terms only to a row that continues it.
  const hasProductRow = hasOwnRow && !(role === "doubtful" && layout.table?.productRowsAreItems);
  const terms = hasProductRow || !cells.name ? termFields : [];
  const prices = hasProductRow ? (["price", "priceMinor"] as const) : [];
  for (const field of [...commonFields, ...terms, ...prices]) cells[field] ||= product.cells[field] ?? "";
  if (layout.priceOfVariant && !row.cells.price) cells.price = layout.priceOfVariant(cells.price ?? "", row);
  if (role === "pool") cells.quantity = "";
  if (layout.isChild || keyOf(cells.name) === keyOf(productName)) cells.name = "";
  return {
    id: composeId(id, ...options.map(({ value }) => value)),
    codeIfNameTaken: id,
    cells,
    variant: { productId: id, product: productName, options },
    ...(role === "pool" && { pool: { id, name: productName, codeIfNameTaken: productSku || id } }),
  };
}
