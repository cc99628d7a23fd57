/** Recognizes the export of a known shop platform by its headings. */
import { normalizeHeading } from "../../map/heading-key.ts";
import { declaredShopFormats } from "./declared-shop-formats.ts";
import { magentoFormats } from "./magento.ts";
import type { ColumnFinder, ShopFormat } from "./shop-format.ts";
import { shopifyFormats } from "./shopify.ts";
import { square } from "./square.ts";
import { wooCommerce } from "./woocommerce.ts";

/** The first that fits a file is used. */
const shopFormats = [...shopifyFormats, wooCommerce, ...magentoFormats, square, ...declaredShopFormats];

export const shopNames: readonly string[] = [...new Set(shopFormats.map(({ name }) => name))];

export interface ShopHeader {
  readonly format: ShopFormat;
  readonly columnIndexOf: ColumnFinder;
}

const keyOf = (heading: string): string => normalizeHeading(heading).replaceAll(" ", "");

export function columnFinder(
  headings: readonly string[],
  keys = headings.map(keyOf),
  translations: ShopFormat["translations"] = {},
): ColumnFinder {
  const found = new Map<string, number | undefined>();
  const find = (heading: string): number | undefined => {
    const [number = "#"] = /\d+/.exec(heading) ?? [];
    const key = heading.replace(number, "#");
    const others = (Object.hasOwn(translations, key) && translations[key]) || [];
    // An exact match comes first, because the headings of two locations may differ only in punctuation.
    return [heading, ...others.map((other) => other.replace("#", number))]
      .map((one) => (headings.includes(one) ? headings.indexOf(one) : keys.indexOf(keyOf(one))))
      .find((index) => index >= 0);
  };
  return (heading) => (found.has(heading) ? found : found.set(heading, find(heading))).get(heading);
}

export function recognizeShop(headings: readonly string[]): ShopHeader | undefined {
  const plainKeys = headings.map(keyOf);
  for (const format of shopFormats) {
    const { headingRemark, translations, requiredHeadings } = format;
    const keys = headingRemark ? headings.map((one) => keyOf(one.replace(headingRemark, ""))) : plainKeys;
    const columnIndexOf = columnFinder(headings, keys, translations);
    if (requiredHeadings.every((any) => any.split("|").some((one) => columnIndexOf(one) !== undefined)))
      return { format, columnIndexOf };
  }
  return undefined;
}
