/**
 * Gives a row of a generic table with option columns, such as `Size`, an identity that depends only on its own cells.
 */
import type { ItemSource } from "../../features/imports/sources.ts";
import { requestLimits } from "../../market/values/request-limits.ts";
import { shortenText } from "./cells/fitted-text.ts";
import type { Pair } from "./cells/pair-list.ts";
import type { TableVariant } from "./columns/item-row.ts";
import { digest } from "./file-sources.ts";
import { possibleNames, storedName, tidyText } from "./item-names.ts";

export const tableSystem = "table";

/**
 * Hashes each option's name and value to short digests. Markets store these digests, so the algorithm must never
 * change.
 */
export const optionDigests = (options: readonly Pair[]): readonly Pair[] =>
  options.map(({ name, value }) => ({
    name: digest([name]).slice(0, 4),
    value: digest([value]).slice(0, 8),
  }));

/** Extracts the `optionDigests` from the stored source of an item that was imported from a generic table. */
export const storedOptions = ({ variant }: ItemSource): readonly Pair[] =>
  Array.from(variant.matchAll(/(.{4})(.{8})/g), ([, name = "", value = ""]) => ({ name, value }));

/**
 * Builds the identity and possible names of a variant in a generic table. `handle` is empty if the table has no such
 * column.
 */
export function tableVariant(product: string, given: readonly Pair[], handle: string): TableVariant {
  const name = storedName(product);
  const options = given.slice(0, requestLimits.optionsPerItem).map((option) => ({
    name: shortenText(tidyText(option.name)),
    value: shortenText(tidyText(option.value)),
  }));
  const variant = optionDigests(options)
    .map((option) => option.name + option.value)
    .join("");
  return {
    name,
    options,
    stored: { system: tableSystem, handle: digest([tableSystem, name]), variant },
    ...possibleNames({ id: "", variant: { productId: handle || product, product, options } }, {}),
  };
}
