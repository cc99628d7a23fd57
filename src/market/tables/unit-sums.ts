import type { ItemId } from "../../lib/units.ts";
import { defaultLocation } from "../items/item-stock.ts";
import type { LinePart } from "./order-line.ts";

/** Adds up units by item and by location. */
export class UnitSums {
  readonly #unitsByItem = new Map<ItemId, number>();
  /** The sums by item id and location, for all locations except `default`. */
  readonly #unitsByLocation = new Map<ItemId, Map<string, number>>();

  get ids(): readonly ItemId[] {
    return [...this.#unitsByItem.keys()];
  }

  add(parts: readonly Pick<LinePart, "id" | "quantity" | "location">[]): void {
    for (const { id, quantity, location } of parts) {
      this.#unitsByItem.set(id, this.total(id) + quantity);
      if (location === undefined) continue;
      const places = this.#unitsByLocation.get(id) ?? new Map<string, number>();
      this.#unitsByLocation.set(id, places.set(location, (places.get(location) ?? 0) + quantity));
    }
  }

  total(id: ItemId): number {
    return this.#unitsByItem.get(id) ?? 0;
  }

  atLocation(id: ItemId, location: string): number {
    const places = this.#unitsByLocation.get(id);
    if (location !== defaultLocation) return places?.get(location) ?? 0;
    return [...(places?.values() ?? [])].reduce((rest, units) => rest - units, this.total(id));
  }
}
