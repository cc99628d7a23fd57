/**
 * Gives a row of a generic table with option columns, such as `Size`, an identity that depends only on its own cells.
 */
import type { ItemSource } from "../../features/imports/sources.ts";
import { requestLimits } from "../../market/values/request-limits.ts";
import { shortenText } from "./cells/fitted-text.ts";
import type { Pair } from "./cells/pair-list.ts";
import type { TableVariant } from "./columns/item-row.ts";
import { sourceDigest } from "./file-sources.ts";
import { cleanCellText, possibleNames, toStoredName } from "./item-names.ts";

export const genericTableSystem = "table";

/**
 * Hashes each option's name and value to short digests. Markets store these digests, so the algorithm must never
 * change.
 */
export const optionDigests = (options: readonly Pair[]): readonly Pair[] =>
  options.map(({ name, value }) => ({
    name: sourceDigest([name]).slice(0, 4),
    value: sourceDigest([value]).slice(0, 8),
  }));

/** Extracts the `optionDigests` from the stored source of an item that was imported from a generic table. */
export const storedOptionDigests = ({ variant }: ItemSource): readonly Pair[] =>
  Array.from(variant.matchAll(/(.{4})(.{8})/g), ([, name = "", value = ""]) => ({ name, value }));

/**
 * Builds the identity and possible names of a variant in a generic table. `handle` is empty if the table has no such
 * column.
 */
export function tableVariant(product: string, given: readonly Pair[], handle: string): TableVariant {
  const name = toStoredName(product);
  const options = given.slice(0, requestLimits.optionsPerItem).map((option) => ({
    name: shortenText(cleanCellText(option.name)),
    value: shortenText(cleanCellText(option.value)),
  }));
  const variant = optionDigests(options)
    .map((option) => option.name + option.value)
    .join("");
  return {
    name,
    options,
    stored: { system: genericTableSystem, handle: sourceDigest([genericTableSystem, name]), variant },
    ...possibleNames({ id: "", variant: { productId: handle || product, product, options } }, {}),
  };
}
