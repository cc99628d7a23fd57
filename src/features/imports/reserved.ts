/**
 * Tracks what an import reserves while its rows are staged (uploaded but not yet applied): names, product and bundle
 * memberships, and units. All this is derived from the rows alone, so a restarted replica computes the same result.
 */
import type { ItemId } from "../../lib/units.ts";
import type { LocationDefinition } from "../../market/definition/definition.ts";
import { foldName } from "../../market/values/names.ts";
import { type ImportRow, nameAndSkuOf, stockChangesOfRow } from "./import-rows.ts";

/**
 * What an import's uploaded but not yet applied rows reserve. All names are case-folded, except those in
 * `possibleComponents`.
 */
export class ImportReservations {
  addedItemCount = 0;
  readonly names = new Set<string>();
  readonly skus = new Set<string>();
  readonly locations = new Map<string, LocationDefinition>();
  /** The ids of the items that will join each product. New items are listed as 0. */
  readonly joiningVariants = new Map<string, number[]>();
  /**
   * The names of the newly added items that a bundle may use as components. New bundles are left out, because a bundle
   * cannot be a component.
   */
  readonly possibleComponents = new Set<string>();
  /** `newBundles` has the existing items that will become bundles, and `newComponents` those that will become components. */
  readonly newBundles = new Set<ItemId>();
  readonly newComponents = new Set<ItemId>();
  /** The units to be removed from each item, by location. */
  readonly removals = new Map<ItemId, Map<string, number>>();

  /** The number of pairs of an item and a location whose stock the import lowers. */
  get removalCount(): number {
    return [...this.removals.values()].reduce((sum, { size }) => sum + size, 0);
  }

  add(row: ImportRow): void {
    if (row.kind === "add-location") return void this.locations.set(foldName(row.name), row);
    const { name, sku } = nameAndSkuOf(row);
    if (name !== undefined) this.names.add(foldName(name));
    if (sku !== undefined) this.skus.add(sku);
    const { product, uses = [] } = row.kind === "add-item" ? row.item : row;
    if (product) {
      const items = this.joiningVariants.getOrInsert(foldName(product.name), []);
      items.push(row.kind === "add-item" ? 0 : row.item.id);
    }
    for (const { item } of uses) if (item.kind === "id") this.newComponents.add(item.id);
    if (row.kind === "add-item") {
      this.addedItemCount++;
      if (uses.length === 0) this.possibleComponents.add(row.item.name);
      return undefined;
    }
    const { id } = row.item;
    if (uses.length > 0) this.newBundles.add(id);
    for (const { location, delta } of stockChangesOfRow(row).filter((stock) => stock.delta < 0)) {
      const units = this.removals.get(id) ?? new Map<string, number>();
      this.removals.set(id, units.set(foldName(location), (units.get(foldName(location)) ?? 0) - delta));
    }
    return undefined;
  }
}
