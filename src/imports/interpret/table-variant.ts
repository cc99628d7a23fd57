/**
 * Identifies product variants in an imported table that is not a shop platform's export. A variant's identity depends
 * only on its own row: its product, and its option columns such as `Size`. The market stores that identity with the
 * item, as an `ItemSource`, so that a later import of the table finds the same item.
 */
import type { ItemSource } from "../../features/imports/sources.ts";
import { requestLimits } from "../../market/values/request-limits.ts";
import { shortenText } from "../cells/fitted-text.ts";
import type { Pair } from "../cells/pair-list.ts";
import type { OptionColumnsIdentity } from "./columns/row-identity.ts";
import { cleanCellText, possibleNames, toStoredName } from "./item-names.ts";
import { sourceDigest } from "./item-source.ts";

/** The `system` of an `ItemSource` that comes from such a table. For a shop's export, it is the platform's name. */
export const genericTableSystem = "table";

/** Markets store these digests, so the algorithm must never change. */
export const optionDigests = (options: readonly Pair[]): readonly Pair[] =>
  options.map(({ name, value }) => ({
    name: sourceDigest([name]).slice(0, 4),
    value: sourceDigest([value]).slice(0, 8),
  }));

/** Returns the `optionDigests` that were stored with an item when it was imported. */
export const storedOptionDigests = ({ variant: joinedDigests }: ItemSource): readonly Pair[] =>
  Array.from(joinedDigests.matchAll(/(.{4})(.{8})/g), ([, name = "", value = ""]) => ({ name, value }));

/** `productKey`, such as `mug-2`, is no part of the source. It only makes a name unique, and may be empty. */
export function buildOptionColumnsIdentity(
  product: string,
  rowOptions: readonly Pair[],
  productKey: string,
): OptionColumnsIdentity {
  const name = toStoredName(product);
  const options = rowOptions.slice(0, requestLimits.optionsPerItem).map((option) => ({
    name: shortenText(cleanCellText(option.name)),
    value: shortenText(cleanCellText(option.value)),
  }));
  // Each option takes 12 characters, 4 for its name and 8 for its value. `storedOptionDigests` splits them again.
  const joinedDigests = optionDigests(options)
    .map((option) => option.name + option.value)
    .join("");
  const productDigest = sourceDigest([genericTableSystem, name]);
  // `possibleNames` takes a shop's item and its cells, but needs only the product and the options of a variant.
  const shopItem = { id: "", variant: { productId: productKey || product, product, options } };
  const source = { system: genericTableSystem, handle: productDigest, variant: joinedDigests };
  return { nameWithoutOptions: name, options, source, ...possibleNames(shopItem, {}) };
}
