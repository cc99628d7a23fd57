/**
 * Decides which write-offs a restore repeats: the net loss of each item at each location.
 *
 * The shelf has the restored units plus the sum of all later edits. A negative sum is written off. A positive one is
 * dropped, because adding it may have been the mistake. So the restored market never has more than the shelf, whether an
 * addition was a delivery or corrected a write-off: -10, +10 and -3 leave -3, and so do +100 and -103.
 */
import type { ItemId } from "../../lib/units.ts";
import type { StockEdit } from "./later-history.ts";

export interface NetLosses {
  /** The newest removals that add up to each net loss. An older one may be in the next backup that is restored. */
  readonly writeOffs: readonly StockEdit[];
  /** The items whose additions have cancelled removals. Entering those additions again would count units twice. */
  readonly nettedItems: readonly ItemId[];
}

/** `edits` are in the order in which they were made. */
export function planNetLosses(edits: readonly StockEdit[]): NetLosses {
  const writeOffs: StockEdit[] = [];
  const nettedItems = new Set<ItemId>();
  for (const ofShelf of Map.groupBy(edits, ({ id, location }) => `${id} ${location}`).values()) {
    let loss = Math.max(0, -ofShelf.reduce((sum, { units }) => sum + units, 0));
    for (const removal of ofShelf.filter(({ units }) => units < 0).reverse()) {
      const units = Math.min(loss, -removal.units);
      loss -= units;
      if (units > 0) writeOffs.push({ ...removal, units: -units });
      if (units < -removal.units) nettedItems.add(removal.id);
    }
  }
  return { writeOffs: writeOffs.sort((a, b) => a.origin - b.origin), nettedItems: [...nettedItems] };
}
