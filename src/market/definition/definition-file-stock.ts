/** Reads the parts of a market file that describe locations, products and bundles. */

import { type ComponentsRequest, hasRepeatedName, type ProductRequest } from "../items/item-links.ts";
import { defaultLocation } from "../items/item-stock.ts";
import type { ItemTerms } from "../items/item-terms.ts";
import { editableProductTermNames } from "../items/term-declarations.ts";
import { foldName } from "../values/names.ts";
import { requestLimits } from "../values/request-limits.ts";
import { type ItemDefinition, type LocationDefinition, toStockFields } from "./definition.ts";
import { cleanText, type FieldReader, readTerms } from "./definition-fields.ts";

const { locationsMax, usesPerItem, optionsPerItem, variantsPerProduct, quantityMax, stockMax, itemsMax } =
  requestLimits;

export const stockFields = ["product", "options", "uses", "locations"];

type ItemStockFields = Pick<ItemDefinition, "quantity" | "stocks" | "hasNoStock" | "product" | "uses">;

/**
 * Reads each item's stock, product and components, in the order of the file, and checks them against the earlier items.
 */
export class StockReader {
  readonly locations: readonly LocationDefinition[];
  readonly #marketFields: FieldReader;
  /** The products seen so far, keyed by case-folded name. */
  readonly #products = new Map<
    string,
    { readonly terms: ItemTerms; readonly fields?: FieldReader; variants: number }
  >();
  /** Whether each item read so far is a bundle, keyed by case-folded name. */
  readonly #isBundleByName = new Map<string, boolean>();
  /**
   * The names of the non-bundle items read so far. Most files have no bundles, so these names are added to
   * `#isBundleByName` only when a bundle appears.
   */
  readonly #nonBundleNames: string[] = [];

  constructor(market: FieldReader) {
    this.#marketFields = market;
    this.locations = market.objects("locations", ["name", "sells"], locationsMax - 1).map((fields) => {
      const sells = fields.flag("sells", true);
      return { name: fields.newText("name"), sells };
    });
    for (const fields of market.objects("products", ["name", ...editableProductTermNames], itemsMax)) {
      const name = foldName(fields.newText("name"));
      if (this.#products.has(name))
        fields.addProblem("name", "repeats the name of an earlier product; list each product once");
      this.#products.set(name, { terms: readTerms(fields), fields, variants: 0 });
    }
  }

  read(item: FieldReader, name: string): ItemStockFields {
    const product = this.#readProduct(item);
    if (!item.has("uses")) {
      this.#nonBundleNames.push(name);
      return product === undefined ? this.#readStocks(item) : { ...this.#readStocks(item), product };
    }
    for (const plain of this.#nonBundleNames.splice(0)) this.#isBundleByName.set(foldName(plain), false);
    const uses = this.#readComponents(item);
    this.#isBundleByName.set(foldName(name), uses.length > 0);
    const hasNoStock = uses.length > 0 && !item.has("quantity") && !item.has("locations");
    return {
      ...(hasNoStock ? { quantity: 0, hasNoStock } : this.#readStocks(item)),
      ...(product && { product }),
      ...(uses.length > 0 && { uses }),
    };
  }

  /** Reports the products that no item belongs to. Call this after the last item. */
  reportUnusedProducts(): void {
    for (const { fields, variants } of this.#products.values())
      if (variants === 0)
        fields?.addProblem(
          "name",
          "is not the product of any item; correct the name, or set product on its variants",
        );
  }

  #readStocks(item: FieldReader): Pick<ItemDefinition, "quantity" | "stocks"> {
    if (!item.has("locations")) return { quantity: item.number("quantity") };
    if (item.has("quantity"))
      item.addProblem("quantity", "is given together with locations; give only one of them");
    const known = [defaultLocation, ...this.locations.map((location) => foldName(location.name))];
    const stocks = item.objects("locations", ["name", "quantity"], locationsMax).map((fields) => {
      const name = fields.text("name");
      if (!known.includes(foldName(name)))
        fields.addProblem("name", "is not a location of the market; add it to the file's locations");
      return { name, quantity: fields.number("quantity") };
    });
    const most = this.#marketFields.get("maxQuantity");
    if (
      stocks.reduce((sum, { quantity }) => sum + quantity, 0) > (typeof most === "number" ? most : stockMax)
    )
      item.addProblem("locations", "add up to more than the maximum stock of one item; lower the quantities");
    return toStockFields(stocks);
  }

  #readProduct(item: FieldReader): ProductRequest | undefined {
    if (!item.has("product")) {
      if (item.has("options"))
        item.addProblem("options", "are allowed only for a variant of a product; add the field product");
      return undefined;
    }
    const name = item.newText("product");
    const product = this.#products.getOrInsert(foldName(name), { terms: {}, variants: 0 });
    if (++product.variants === variantsPerProduct + 1)
      item.addProblem(
        "product",
        `has more than ${variantsPerProduct} variants; split it into several products`,
      );
    const bringsTerms = product.variants === 1 && Object.keys(product.terms).length > 0;
    return {
      name,
      ...(item.has("options") && { options: readOptions(item) }),
      ...(bringsTerms && { terms: product.terms }),
    };
  }

  #readComponents(item: FieldReader): ComponentsRequest {
    const names: string[] = [];
    const uses = item.objects("uses", ["name", "units"], usesPerItem).map((fields) => {
      const name = fields.text("name");
      const units = fields.has("units") ? fields.number("units") : 1;
      const usesOthers = this.#isBundleByName.get(foldName(name));
      if (usesOthers === undefined)
        fields.addProblem(
          "name",
          "does not name an earlier item; list each item before the items that use it",
        );
      if (usesOthers)
        fields.addProblem(
          "name",
          "is a bundle itself, and bundles cannot be nested; list its components instead",
        );
      if (units < 1 || units > quantityMax) fields.addProblem("units", `must be from 1 to ${quantityMax}`);
      names.push(name);
      return { item: { kind: "name", name }, units } as const;
    });
    if (hasRepeatedName(names)) item.addProblem("uses", "lists an item twice; merge the two entries");
    return uses;
  }
}

function readOptions(item: FieldReader): Required<ProductRequest>["options"] {
  const names = Object.keys(item.get("options") ?? {});
  if (names.length > optionsPerItem || hasRepeatedName(names.map(cleanText))) {
    item.addProblem(
      "options",
      `must be an object of at most ${optionsPerItem} different names, such as {"size": "42"}`,
    );
    return [];
  }
  const fields = item.child("options", item.get("options"), names);
  return names.map((name) => ({
    name: fields.checkedText(name, cleanText(name)),
    value: fields.newText(name),
  }));
}
