/** Builds valid item names from the titles, options and codes in an imported file. */
import { cleanName } from "../../market/values/names.ts";
import { requestLimits } from "../../market/values/request-limits.ts";
import type { Note } from "./cells/file-notes.ts";
import { shortenText, toSingleLine, withoutInvisibles } from "./cells/fitted-text.ts";
import { restoreFormulas } from "./cells/formula-text.ts";
import type { ColumnCells } from "./columns/item-columns.ts";
import { optionsLabel, type RowSource, shortenWithNote, variantName } from "./columns/item-row.ts";
import type { ShopItem } from "./shops/shop-format.ts";
import { withoutNumberMarker } from "./xlsx/workbook-cells.ts";

const { nameCodePoints, optionsPerItem } = requestLimits;

/** Only this many characters at the start of a long cell are processed to produce an item's name or title. */
export const scannedCharactersMax = 8_000;

/** When a name is shortened, at most this many code points of its suffix are kept. */
const suffixCodePointsMax = 80;

export const ignoreNote: Note = () => {};

export const tidyText = (text: string): string =>
  cleanName(withoutInvisibles(toSingleLine(withoutNumberMarker(text).slice(0, scannedCharactersMax))));

/** Joins a name and its suffix. If the result is too long, the name is shortened, because the suffix makes it unique. */
export function withSuffix(start: string, ending: string, note = ignoreNote): string {
  const whole = start + ending;
  if (shortenWithNote(whole, "name", note) === whole) return whole;
  const end = shortenText(ending, suffixCodePointsMax);
  return shortenText(start, nameCodePoints - [...end].length) + end;
}

export const withCode = (name: string, code: string, note = ignoreNote): string =>
  withSuffix(name, ` (${tidyText(code)})`, note);

/** Normalises a cell's text as the market would store it in an item's name. */
export const storedName = (text: string): string =>
  restoreFormulas(shortenText(tidyText(text))).normalize("NFC");

/**
 * Returns the two names that an imported item may get: `plain` if it is the first row with its title, and `coded`, with
 * its id appended, if an earlier row has that title.
 */
export function possibleNames(
  { id, hint = id, variant }: ShopItem,
  cells: ColumnCells,
): Pick<RowSource, "plain" | "coded"> {
  const own = storedName(cells.name ?? "");
  if (variant === undefined) return { plain: { name: own }, coded: { name: withCode(own, hint) } };
  const options = variant.options
    .slice(0, optionsPerItem)
    .map(({ name, value }) => ({ name, value: shortenText(tidyText(value)) }));
  const ending = variantName("", tidyText(variant.label ?? optionsLabel(options)));
  const title = storedName(variant.product);
  const coded = withCode(title, variant.productId);
  const plain = /^\d+$/.test(title) ? coded : title;
  return {
    plain: { name: own || withSuffix(plain, ending), product: plain },
    coded: { name: own ? withCode(own, hint) : withSuffix(coded, ending), product: coded },
  };
}
