/** Builds valid item names from the titles, options and codes in an imported file. */
import { cleanName } from "../../../market/values/names.ts";
import { requestLimits } from "../../../market/values/request-limits.ts";
import { removeInvisibleCharacters, shortenText, toSingleLine } from "../cells/fitted-text.ts";
import { restoreFormulas } from "../cells/formula-text.ts";
import { withoutNumberMarker } from "../cells/workbook-cells.ts";
import type { AddRowWarning } from "../findings/warning-collector.ts";
import type { ColumnCells } from "./columns/item-columns.ts";
import { optionsLabel, type RowSource, shortenWithWarning, variantName } from "./columns/item-row.ts";
import type { ShopItem } from "./shops/shop-format.ts";

const { nameCodePoints, optionsPerItem } = requestLimits;

/** Only this many characters at the start of a long cell are processed to produce an item's name or title. */
export const scannedCharactersMax = 8_000;

/** When a name is shortened, at most this many code points of its suffix are kept. */
const suffixCodePointsMax = 80;

export const discardWarning: AddRowWarning = () => {};

export const cleanCellText = (text: string): string =>
  cleanName(
    removeInvisibleCharacters(toSingleLine(withoutNumberMarker(text).slice(0, scannedCharactersMax))),
  );

/** Joins a name and its suffix. If the result is too long, the name is shortened, because the suffix makes it unique. */
export function appendNameSuffix(start: string, ending: string, note = discardWarning): string {
  const whole = start + ending;
  if (shortenWithWarning(whole, "name", note) === whole) return whole;
  const end = shortenText(ending, suffixCodePointsMax);
  return shortenText(start, nameCodePoints - [...end].length) + end;
}

export const appendCodeToName = (name: string, code: string, note = discardWarning): string =>
  appendNameSuffix(name, ` (${cleanCellText(code)})`, note);

/** Normalises a cell's text as the market would store it in an item's name. */
export const toStoredName = (text: string): string =>
  restoreFormulas(shortenText(cleanCellText(text))).normalize("NFC");

/**
 * Returns the two names that an imported item may get: `plain` if it is the first row with its title, and `coded`, with
 * its id appended, if an earlier row has that title.
 */
export function possibleNames(
  { id, hint = id, variant }: ShopItem,
  cells: ColumnCells,
): Pick<RowSource, "plain" | "coded"> {
  const own = toStoredName(cells.name ?? "");
  if (variant === undefined) return { plain: { name: own }, coded: { name: appendCodeToName(own, hint) } };
  const options = variant.options
    .slice(0, optionsPerItem)
    .map(({ name, value }) => ({ name, value: shortenText(cleanCellText(value)) }));
  const ending = variantName("", cleanCellText(variant.label ?? optionsLabel(options)));
  const title = toStoredName(variant.product);
  const coded = appendCodeToName(title, variant.productId);
  const plain = /^\d+$/.test(title) ? coded : title;
  return {
    plain: { name: own || appendNameSuffix(plain, ending), product: plain },
    coded: { name: own ? appendCodeToName(own, hint) : appendNameSuffix(coded, ending), product: coded },
  };
}
