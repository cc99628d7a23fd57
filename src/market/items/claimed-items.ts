/**
 * Identifies the items of a claim, which acknowledges their cache invalidation in advance (protocol/lease.ts). The
 * leader and the front-end must agree exactly on which items a claim includes, so both use `isClaimed`, and neither
 * resolves a name as an order does.
 */
import type { ItemId } from "../../lib/units.ts";
import { foldName } from "../values/names.ts";
import type { ItemReference } from "./item-reference.ts";

/** An item's id, or its case-folded name. A front-end often does not know the id of an item that is ordered. */
export type ClaimKey = ItemId | string;

export interface ClaimableItem {
  readonly id: ItemId;
  readonly name: string;
}

/** Returns the claim keys of these items, without duplicates. An item cannot be claimed by its sku. */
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
