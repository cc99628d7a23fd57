/**
 * Writes and parses the headings of per-location quantity columns in item exports and imports. `quantity @ north` has
 * the stock at the location `north`. `not for sale @ damaged` has the stock at a location whose units are not sold.
 */
import { restoreFormulas } from "../../cells/formula-text.ts";

export interface LocationInImportFile {
  readonly name: string;
  /** Whether the stock at this location is for sale. If the file does not say, a new location sells. */
  readonly sells?: boolean;
}

export function formatLocationHeading({ name, sells }: LocationInImportFile): string {
  return `${sells === false ? "not for sale" : "quantity"} @ ${name}`;
}

/**
 * Also accepts `available`, `counted` and `on hand` as synonyms of `quantity`. An export puts an apostrophe before text
 * that could run as a formula, as in the location `a;'=b`, so `restoreFormulas` removes it.
 */
export function parseLocationHeading(heading: string): LocationInImportFile | undefined {
  const [, notForSale, name] =
    /^(?:quantity|available|counted|on[ _]?hand|(not[ _]for[ _]sale))[ _]?@[ _]?(.+)$/is.exec(
      restoreFormulas(heading),
    ) ?? [];
  return name === undefined ? undefined : { name, ...(notForSale && { sells: false }) };
}
