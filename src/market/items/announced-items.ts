/**
 * An *announcement* is a front-end's notice that it has already stopped serving some items from its cache, so that the leader
 * need not wait for it to invalidate them (protocol/lease.ts).
 *
 * The leader and the front-end must agree exactly on which items an announcement includes. So both use the simple comparison in
 * `isAnnounced`, instead of the name look-up that orders use.
 */
import type { ItemId } from "../../lib/units.ts";
import { foldName } from "../values/names.ts";
import type { ItemReference } from "./item-reference.ts";

/**
 * Identifies an announced item by its id or its case-folded name. Names are allowed because a front-end often does not
 * know the id of an ordered item.
 */
export type AnnouncementKey = ItemId | string;

export interface AnnounceableItem {
  readonly id: ItemId;
  readonly name: string;
}

/**
 * Converts item references to announcement keys, without duplicates. References by SKU are skipped, because an item cannot be
 * announced by its SKU.
 */
export function announcementKeys(references: readonly ItemReference[]): readonly AnnouncementKey[] {
  const keys = new Set<AnnouncementKey>();
  for (const reference of references) {
    if (reference.kind === "id") keys.add(reference.id);
    else if (reference.kind === "name") keys.add(foldName(reference.name));
  }
  return [...keys];
}

export function isAnnounced(
  keys: Pick<ReadonlySet<AnnouncementKey>, "has">,
  { id, name }: AnnounceableItem,
): boolean {
  return keys.has(id) || keys.has(foldName(name));
}
