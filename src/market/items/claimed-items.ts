/**
 * A claim is a front-end's acknowledgement in advance that it has stopped serving some items from its cache
 * (protocol/lease.ts). The leader and the front-end must agree exactly on which items a claim includes. So both use
 * `isClaimed`, and neither resolves a name in the way that an order does.
 */
import type { ItemId } from "../../lib/units.ts";
import { foldName } from "../values/names.ts";
import type { ItemReference } from "./item-reference.ts";

/**
 * Identifies an item in a claim: by its id, or by its case-folded name, because a front-end often does not know the id
 * of an ordered item.
 */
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
