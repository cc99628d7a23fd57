/** Identifies a row of a plain table that has columns such as `Size`, by its own cells alone. */
import type { ItemSource } from "../../features/imports/sources.ts";
import { requestLimits } from "../../market/values/request-limits.ts";
import { shortenText } from "./cells/fitted-text.ts";
import type { Pair } from "./cells/pair-list.ts";
import type { TableVariant } from "./columns/item-row.ts";
import { digest } from "./file-sources.ts";
import { possibleNames, storedName, tidyText } from "./item-names.ts";

export const tableSystem = "table";

/** Short digests of the names and values. Markets store them, so they must never change. */
export const optionDigests = (options: readonly Pair[]): readonly Pair[] =>
  options.map(({ name, value }) => ({
    name: digest([name]).slice(0, 4),
    value: digest([value]).slice(0, 8),
  }));

/** The `optionDigests` in the source of an item that a plain table added. */
export const storedOptions = ({ variant }: ItemSource): readonly Pair[] =>
  Array.from(variant.matchAll(/(.{4})(.{8})/g), ([, name = "", value = ""]) => ({ name, value }));

/** `handle` is empty if the table has none. */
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
