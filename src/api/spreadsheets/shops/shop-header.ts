/** Recognises the files of other shop systems by their headings. */
import { foldHeading } from "../columns/heading-meaning.ts";
import { magentoCatalog, magentoSources } from "./magento.ts";
import { prestaShop } from "./prestashop.ts";
import type { ShopFormat } from "./shop-format.ts";
import { shopifyInventoryColumns, shopifyInventoryRows, shopifyProducts } from "./shopify.ts";
import { square } from "./square.ts";
import { vendure } from "./vendure.ts";
import { wooCommerce } from "./woocommerce.ts";

/** The first one that fits is taken. */
const formats: readonly ShopFormat[] = [
  ...[shopifyInventoryRows, shopifyInventoryColumns, shopifyProducts],
  ...[wooCommerce, magentoCatalog, magentoSources, square, prestaShop, vendure],
];

export const shopNames: readonly string[] = [...new Set(formats.map(({ name }) => name))];

export interface ShopHeader {
  readonly format: ShopFormat;
  /** The index of the first column with this heading. */
  readonly placeOf: (heading: string) => number | undefined;
}

const keyOf = (heading: string): string => foldHeading(heading).replaceAll(" ", "");

export function recognizeShop(headings: readonly string[]): ShopHeader | undefined {
  const keys = headings.map(keyOf);
  for (const format of formats) {
    const { bareHeading } = format;
    const own = bareHeading === undefined ? keys : headings.map((heading) => keyOf(bareHeading(heading)));
    // Each row asks for the same few headings.
    const places = new Map<string, number>();
    const placeOf = (heading: string): number | undefined => {
      let place = places.get(heading);
      if (place === undefined) {
        // Names of stores may differ only in punctuation.
        place = headings.includes(heading) ? headings.indexOf(heading) : own.indexOf(keyOf(heading));
        places.set(heading, place);
      }
      return place < 0 ? undefined : place;
    };
    if (format.signs.every((sign) => sign.split("|").some((heading) => placeOf(heading) !== undefined)))
      return { format, placeOf };
  }
  return undefined;
}
