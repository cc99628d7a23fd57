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
 * Identifies a claimed item by its id or its case-folded name. Names are allowed because a front-end often does not
 * know the id of an ordered item.
 */
export type ClaimKey = ItemId | string;

export interface ClaimableItem {
  readonly id: ItemId;
  readonly name: string;
}

/**
 * Converts item references to claim keys, without duplicates. References by SKU are skipped, because an item cannot be
 * claimed by its SKU.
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
