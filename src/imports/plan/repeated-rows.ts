/** Refuses a row of an imported file that edits the same item as an earlier row, or assigns the same name or sku. */

import type { ItemId } from "../../lib/units.ts";
import { foldName } from "../../market/values/names.ts";
import { type Finding, finding, phrase } from "../findings/finding.ts";
import { jobRemedy } from "../findings/remedies.ts";
import { type ItemFileRow, rowQuantities } from "../interpret/columns/item-row.ts";
import type { ItemDifference } from "./comparison.ts";

export class SeenItems {
  /** The latest line that mentions each item, keyed by the item's id, new name or new sku. */
  readonly #linesByItem = new Map<ItemId | string, number>();

  has(id: ItemId): boolean {
    return this.#linesByItem.has(id);
  }

  /**
   * Remembers the row, and returns a problem if it repeats an earlier one. `difference` has the item that the row adds,
   * or else the existing item and the row's edit of that item.
   */
  add(row: ItemFileRow, difference: ItemDifference): Finding | undefined {
    const keys = itemKeys(difference);
    const earlier = keys.map((key) => this.#linesByItem.get(key)).find((line) => line !== undefined);
    for (const key of keys) this.#linesByItem.set(key, row.line);
    if (earlier === undefined) return undefined;
    const hasUnitsForExistingItem = difference.kind !== "added" && rowQuantities(row).length > 0;
    const advice = hasUnitsForExistingItem
      ? phrase`For a count, use ${jobRemedy("count")}. For a delivery, use ${jobRemedy("receive")}.`
      : "If they are different goods, give them different names and skus.";
    // Deleting a row is never advised, because its units would be lost.
    return finding.repeatedItem`Line ${{ earlier }} is about the same item. ${advice} Otherwise merge them into one row, with all of the item's units.`;
  }
}

function itemKeys(difference: ItemDifference): (ItemId | string)[] {
  const keys: (ItemId | string)[] = difference.kind === "added" ? [] : [difference.item.id];
  const { name, sku } = difference.kind === "added" ? difference.item : (difference.edit.texts ?? {});
  if (name !== undefined) keys.push(`name ${foldName(name)}`);
  if (sku !== undefined) keys.push(`sku ${sku}`);
  return keys;
}
