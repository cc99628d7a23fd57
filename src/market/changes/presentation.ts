/** What the API's form of an item, an order or a hold depends on, besides its row. */

import { formatMinorUnits } from "../values/money.ts";

/**
 * The kind of caller that a reply is for. Only `staff` sees hidden items, and `public-without-figures` sees no sales
 * figures.
 */
export type Audience = "staff" | "public" | "public-without-figures";

export interface Presentation {
  /** The currency of all prices. */
  readonly currency: string;
  /** The number of decimal places of the currency. */
  readonly digits: number;
  readonly audience: Audience;
  /** The market's own limit. No item shows a higher one. */
  readonly maxPerOrder: number | undefined;
  /** Formats Unix milliseconds in ISO 8601. */
  isoTime(at: number): string;
}

/** A number that `JSON.stringify` writes digit by digit. */
export interface RawJson {
  readonly rawJSON: string;
}

/** TypeScript's library does not declare `JSON.rawJSON` yet. */
const json = JSON as JSON & { rawJSON(text: string): RawJson };

/** Converts minor units to the main unit. A double prints every decimal of up to 15 digits exactly. */
export const priceForApi = (minor: number, digits: number): number | RawJson =>
  minor < 1e15 ? minor / 10 ** digits : json.rawJSON(formatMinorUnits(minor, digits));

export function visibleComponents<Use extends { readonly hidden?: true }>(
  uses: readonly Use[] | undefined,
  audience: Audience,
): readonly Use[] | undefined {
  const visible = audience === "staff" ? uses : uses?.filter(({ hidden }) => !hidden);
  return visible?.length === 0 ? undefined : visible;
}
