/**
 * Collects the products of an imported file, and sums up their variants, in a first pass over its rows.
 *
 * A row refers to its product by a *key*: the normalised text of the product's handle (such as `blue-shirt`) or name.
 * In a generic table, which no shop platform exported, the sku and the `ID` cell of a product's row are keys too. So
 * if the product `Shirt` has the sku `S-1`, its variants may have the name `Shirt`, or have `S-1` under `Parent`.
 *
 * A `RowLayout` lists the headings under which a file format has a row's handle, parent and options. `cellUnder` gives
 * a row's cell under the first of the given headings that the file has. `cells` has the row's cells by item field.
 */

import { toSingleLine } from "../../cells/fitted-text.ts";
import { stripIdDecimals } from "../../cells/spoiled-codes.ts";
import { nameKey } from "../columns/exported-item.ts";
import type { FieldTexts } from "../columns/item-fields.ts";
import { isGenericTable, matchesCondition, type RowLayout, readRowOptions } from "./row-layout.ts";
import type { CellByHeading } from "./shop-format.ts";

/** A product, as one row describes it: the product's own row, or else the row of its first variant that has a name. */
export interface Product {
  /** The product's handle as the file spells it, or its name if it has no handle. */
  readonly id: string;
  /** All keys by which other rows may refer to this product. */
  readonly keys: readonly string[];
  readonly cells: FieldTexts;
  readonly optionNames: readonly string[];
  /** The cell that says how the platform tracks the product's stock. */
  readonly stockTracking: string;
  /** True if `cells` come from the product's own row, and false if they come from a variant's row. */
  readonly hasOwnRow: boolean;
}

/** A summary of a product's variant rows. */
export interface VariantSummary {
  someHasQuantity: boolean;
  someLacksPrice: boolean;
  /**
   * Whether a variant deliberately refers to the product's own row, and does not merely have the same name. It does so
   * if it names a parent, leaves its own name blank, or refers to or repeats that row's sku or id.
   */
  someRefersToProductRow: boolean;
}

/** How one row belongs to a product. */
interface Membership {
  readonly key: string;
  /**
   * Whether the row points to another row as its parent: by a cell under `Parent`, or by a row type such as "variant".
   */
  readonly hasParent: boolean;
  /** Whether the row has a parent, or options such as a size. */
  readonly isVariant: boolean;
}

export type MembershipFinder = (cellUnder: CellByHeading, cells: FieldTexts) => Membership;

export const toProductKey = (text: string): string => nameKey(toSingleLine(text));

export const hasPrice = ({ price, priceMinor }: FieldTexts): boolean => Boolean(price || priceMinor);

/**
 * Returns a function that tells to which product a row belongs. Call it for each row in the file's order, because a row
 * without a key belongs to the previous row's product. For the same reason, each pass needs its own finder.
 */
export function createMembershipFinder(layout: RowLayout): MembershipFinder {
  let previousKey = "";
  return (cellUnder, { name = "" }) => {
    // A `0` under `Parent` means that the row has no parent.
    const parent = stripIdDecimals(cellUnder(...(layout.parent ?? []))).replace(/^0$/, "");
    const hasParent = parent !== "" || matchesCondition(cellUnder, layout.isChild);
    // A row without a parent refers to its product by its handle, or else by its name.
    const reference = hasParent ? parent : cellUnder(...(layout.handle ?? [])) || name;
    const key = toProductKey(reference) || previousKey;
    previousKey = key;
    return { key, hasParent, isVariant: hasParent || readRowOptions(cellUnder, layout).length > 0 };
  };
}

export class ProductIndex {
  readonly #layout: RowLayout;
  readonly #findMembership: MembershipFinder;
  readonly #productByKey = new Map<string, Product>();
  readonly #variantsByKey = new Map<string, VariantSummary & { readonly skus: Set<string> }>();
  readonly #keysOfSeveralRows = new Set<string>();
  readonly #keysOfSeveralProducts = new Set<string>();

  constructor(layout: RowLayout) {
    this.#layout = layout;
    this.#findMembership = createMembershipFinder(layout);
  }

  /** Call this for each row, in the file's order. */
  addRow(cellUnder: CellByHeading, cells: FieldTexts): void {
    const { key, hasParent, isVariant } = this.#findMembership(cellUnder, cells);
    if (isVariant) this.#addVariant(key, cells, hasParent);
    const knownProduct = this.#productByKey.get(key);
    // A row with a parent is never alone: the parent's row has the same key, even if it comes later in the file.
    if (hasParent || knownProduct !== undefined) this.#keysOfSeveralRows.add(key);
    const { name } = cells;
    if (hasParent || !name) return;
    // The first row with this key describes the product. If that was a variant, the product's own row replaces it.
    const replacesVariant = !isVariant && knownProduct?.hasOwnRow === false;
    if (knownProduct !== undefined && !replacesVariant) return;
    const { handle = [], options = [], stockTracking = [] } = this.#layout;
    const skuAndId = isGenericTable(this.#layout) ? [cells.sku ?? "", cellUnder("ID")] : [];
    this.#addProduct({
      keys: [key, ...skuAndId.map(stripIdDecimals).map(toProductKey)].filter((one) => one !== ""),
      // Each option is a pair of headings, as in `Option1 Name` and `Option1 Value`. For `Size`, the first is empty.
      optionNames: options.map(([nameHeading]) => nameHeading && cellUnder(nameHeading)),
      id: cellUnder(...handle) || name,
      stockTracking: cellUnder(...stockTracking),
      cells,
      hasOwnRow: !isVariant,
    });
  }

  productWithKey(key: string): Product | undefined {
    return this.#productByKey.get(key);
  }

  /**
   * Returns `undefined` if the product has no variants. Normally all variants use the same key. If they use several, at
   * most one is the product's name, so some refer to its row. `count`, `units` and `someLacksPrice` then cover only the
   * first key's variants, which suffices because they are needed only if no variant refers to that row.
   */
  variantsOf({ keys, cells }: Product): VariantSummary | undefined {
    const summaries = keys.flatMap((key) => this.#variantsByKey.get(key) ?? []);
    const [first, second] = summaries;
    if (first === undefined) return undefined;
    // If the product's sku equals its name, `keys` has that key twice, and both give the same summary.
    const usesSeveralKeys = second !== undefined && second !== first;
    const repeatsProductSku = first.skus.has(cells.sku ?? "");
    return {
      ...first,
      someHasQuantity: summaries.some((summary) => summary.someHasQuantity),
      someRefersToProductRow: first.someRefersToProductRow || usesSeveralKeys || repeatsProductSku,
    };
  }

  hasSeveralRows(key: string): boolean {
    return this.#keysOfSeveralRows.has(key);
  }

  /** Whether several products have this key, as when two products have the same sku. */
  isAmbiguous(key: string): boolean {
    return this.#keysOfSeveralProducts.has(key);
  }

  #addProduct(product: Product): void {
    for (const key of product.keys) {
      const other = this.#productByKey.get(key);
      if (other && toProductKey(other.id) !== toProductKey(product.id)) this.#keysOfSeveralProducts.add(key);
      this.#productByKey.set(key, product);
    }
  }

  #addVariant(key: string, cells: FieldTexts, hasParent: boolean): void {
    const variants = this.#variantsByKey.get(key) ?? {
      someHasQuantity: false,
      someLacksPrice: false,
      someRefersToProductRow: false,
      skus: new Set(),
    };
    this.#variantsByKey.set(key, variants);
    variants.someHasQuantity ||= Boolean(cells.quantity);
    variants.someLacksPrice ||= !hasPrice(cells);
    variants.someRefersToProductRow ||= hasParent || !cells.name;
    if (cells.sku && isGenericTable(this.#layout)) variants.skus.add(cells.sku);
  }
}
