/**
 * A *claim* is a front-end's notice that it has already stopped serving some items from its cache, so that the leader
 * need not wait for it to invalidate them (protocol/lease.ts).
 *
 * The leader and the front-end must agree exactly on which items a claim includes. So both use the simple comparison in
 * `isClaimed`, instead of the name look-up that orders use.
 */
import type { ItemId } from "../../lib/units.ts";
import { foldName } from "../values/names.ts";
import type { ItemReference } from "./item-reference.ts";

/**
 * Identifies an item that a front-end has stopped serving from its cache (has *claimed*). It is the item's id, or else
 * its case-folded name, because a front-end often does not know the id of an ordered item.
 */
export type ClaimKey = ItemId | string;

export interface ClaimableItem {
  readonly id: ItemId;
  readonly name: string;
}

/**
 * Returns the ids and case-folded names by which a front-end reports that it has stopped serving these items from its
 * cache. Duplicates are removed. Items that are referred to by sku are left out, because skus cannot be used for this.
 */
export function claimKeys(references: readonly ItemReference[]): readonly ClaimKey[] {
  const keys = new Set<ClaimKey>();
  for (const reference of references) {
    if (reference.kind === "id") keys.add(reference.id);
    else if (reference.kind === "name") keys.add(foldName(reference.name));
  }
  return [...keys];
}

export function isClaimed(keys: Pick<ReadonlySet<ClaimKey>, "has">, { id, name }: ClaimableItem): boolean {
  return keys.has(id) || keys.has(foldName(name));
}
