/** Builds names that a market accepts from a file's titles, options and codes. */
import { cleanName } from "../../market/values/names.ts";
import { requestLimits } from "../../market/values/request-limits.ts";
import type { Note } from "./cells/file-notes.ts";
import { oneLine, shortened, withoutInvisibles } from "./cells/fitted-text.ts";
import { restoreFormulas } from "./cells/formula-text.ts";
import type { ColumnCells } from "./columns/item-columns.ts";
import { fitted, optionsLabel, type RowSource, variantName } from "./columns/item-row.ts";
import type { ShopItem } from "./shops/shop-format.ts";
import { withoutNumberSign } from "./xlsx/workbook-cells.ts";

const { nameCodePoints, optionsPerItem } = requestLimits;

/** This many characters of a text are searched for its first words. */
export const charactersRead = 8_000;

/** Maximum number of code points kept of the suffix that follows a shortened name. */
const endingCodePoints = 80;

export const ignore: Note = () => {};

export const tidy = (text: string): string =>
  cleanName(withoutInvisibles(oneLine(withoutNumberSign(text).slice(0, charactersRead))));

/** Joins a name and its suffix. If the result is too long, the name is shortened, because the suffix makes it unique. */
export function withEnding(start: string, ending: string, note = ignore): string {
  const whole = start + ending;
  if (fitted(whole, "name", note) === whole) return whole;
  const end = shortened(ending, endingCodePoints);
  return shortened(start, nameCodePoints - [...end].length) + end;
}

export const withCode = (name: string, code: string, note = ignore): string =>
  withEnding(name, ` (${tidy(code)})`, note);

/** Normalises a cell's text as the market would store it in an item's name. */
export const storedName = (text: string): string => restoreFormulas(shortened(tidy(text))).normalize("NFC");

/** The item's possible names: one if it is the first row with its title, and another if an earlier row has that title. */
export function possibleNames(
  { id, hint = id, variant }: ShopItem,
  cells: ColumnCells,
): Pick<RowSource, "plain" | "coded"> {
  const own = storedName(cells.name ?? "");
  if (variant === undefined) return { plain: { name: own }, coded: { name: withCode(own, hint) } };
  const options = variant.options
    .slice(0, optionsPerItem)
    .map(({ name, value }) => ({ name, value: shortened(tidy(value)) }));
  const ending = variantName("", tidy(variant.label ?? optionsLabel(options)));
  const title = storedName(variant.product);
  const coded = withCode(title, variant.productId);
  const plain = /^\d+$/.test(title) ? coded : title;
  return {
    plain: { name: own || withEnding(plain, ending), product: plain },
    coded: { name: own ? withCode(own, hint) : withEnding(coded, ending), product: coded },
  };
}
