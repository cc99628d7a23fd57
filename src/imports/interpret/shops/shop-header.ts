/**
 * Recognises from its headings whether an imported file is the export of a known shop platform, such as Shopify. The
 * result, a `ShopHeader`, has the platform's format and finds the file's columns by heading.
 */
import { normalizeHeading } from "../../map/heading-key.ts";
import { declaredShopFormats } from "./declared-shop-formats.ts";
import { magentoCatalog, magentoSources } from "./magento.ts";
import { prestaShop } from "./prestashop.ts";
import type { ShopFormat } from "./shop-format.ts";
import { shopifyInventoryColumnsFormat, shopifyInventoryRowsFormat, shopifyProducts } from "./shopify.ts";
import { square } from "./square.ts";
import { vendure } from "./vendure.ts";
import { wooCommerce } from "./woocommerce.ts";

/** The known formats. The first that matches a file is used. */
const shopFormats: readonly ShopFormat[] = [
  ...[shopifyInventoryRowsFormat, shopifyInventoryColumnsFormat, shopifyProducts],
  ...[wooCommerce, magentoCatalog, magentoSources, square, prestaShop, vendure],
  ...declaredShopFormats,
];

export const shopNames: readonly string[] = [...new Set(shopFormats.map(({ name }) => name))];

export interface ShopHeader {
  readonly format: ShopFormat;
  /** The index of the first column with this heading. */
  readonly columnIndexOf: (heading: string) => number | undefined;
}

const headingKey = (heading: string): string => normalizeHeading(heading).replaceAll(" ", "");

/** Returns a heading and its translations. In the keys of `translations`, `#` stands for a number in the heading. */
function headingSpellings(heading: string, { translations }: ShopFormat): readonly string[] {
  const [number = "#"] = /\d+/.exec(heading) ?? [];
  const others = translations?.[heading.replace(number, "#")] ?? [];
  return [heading, ...others.map((other) => other.replace("#", number))];
}

/**
 * Returns the header of a file with these `headings`, read as the given format. `keys` are the normalized headings. A
 * caller that tries many formats passes them in, so that the headings are normalized only once.
 */
export function createShopHeader(
  format: ShopFormat,
  headings: readonly string[],
  keys = headings.map(headingKey),
): ShopHeader {
  // Some formats ignore a remark in a heading, such as the language in Vendure's `name:en`.
  const { bareHeading: withoutRemark } = format;
  const formatKeys = withoutRemark ? headings.map((heading) => headingKey(withoutRemark(heading))) : keys;
  // Try an exact match first, because the headings of two locations may differ only in punctuation.
  const find = (heading: string): number =>
    headings.includes(heading) ? headings.indexOf(heading) : formatKeys.indexOf(headingKey(heading));
  // Cache the column indexes, because every row looks up the same few headings.
  const indexByHeading = new Map<string, number | undefined>();
  const columnIndexOf = (heading: string): number | undefined => {
    if (!indexByHeading.has(heading))
      indexByHeading.set(
        heading,
        headingSpellings(heading, format)
          .map(find)
          .find((columnIndex) => columnIndex >= 0),
      );
    return indexByHeading.get(heading);
  };
  return { format, columnIndexOf };
}

/** Returns the first format whose `requiredHeadings` are all in the file. `|` separates alternatives. */
export function recognizeShop(headings: readonly string[]): ShopHeader | undefined {
  const keys = headings.map(headingKey);
  return shopFormats
    .map((format) => createShopHeader(format, headings, keys))
    .find(({ format, columnIndexOf }) =>
      format.requiredHeadings.every((required) =>
        required.split("|").some((heading) => columnIndexOf(heading) !== undefined),
      ),
    );
}
