/** Reads the orders that have not been fully shipped, and decides from which stock location to pick their units. */
import { type PackingOrder, packingOrder } from "../../../market/changes/packing-order.ts";
import { onHand, stockByLocation } from "../../../market/items/item-stock.ts";
import type { ItemRow, OrderState } from "../../../market/tables/rows.ts";
import type { TableReads } from "../../http/exports/table-reads.ts";
import { type OrderConditions, toOrderSelection } from "./order-conditions.ts";

type PackingPart = PackingOrder["parts"][number];

export const readUnshippedOrders = (reads: TableReads, conditions: OrderConditions) =>
  reads.orders(toOrderSelection({ ...conditions, fulfillment: ["unfulfilled", "partial"] }));

/**
 * Decides from which location to pick each unit for a list of orders. Normally that is the location recorded in the
 * order. If earlier shipments have taken the units from there, another location supplies them.
 */
export class StockPicker {
  readonly #reads: TableReads;
  /**
   * For each item, the locations whose physical stock differs from the units assigned to them. `left` is how many more
   * units can be picked there.
   */
  readonly #stockImbalancesByItem = new Map<
    number,
    { readonly location: string; readonly isShort: boolean; left: number }[]
  >();

  constructor(reads: TableReads) {
    this.#reads = reads;
  }

  /**
   * Assigns a stock location to every unit that these orders still have to ship. Returns the orders with those
   * locations, and the rows of all their items.
   */
  async pick(states: readonly OrderState[]) {
    const orders = states.map(packingOrder);
    const ids = orders.flatMap(({ lines, parts }) => [...lines, ...parts].map(({ id }) => id));
    const items = await this.#reads.itemsWithIds(new Set(ids));
    for (const item of items.values())
      if (item.places && !this.#stockImbalancesByItem.has(item.id)) this.#recordStockImbalances(item);
    for (const order of orders) order.parts = order.parts.flatMap((part) => this.#assignLocations(part));
    return { orders, items };
  }

  #recordStockImbalances(item: ItemRow): void {
    const shelves = stockByLocation(item).flatMap((stock) => {
      const { location, displaced = 0 } = stock;
      return displaced === 0
        ? []
        : { location, isShort: displaced < 0, left: displaced < 0 ? onHand(stock) : displaced };
    });
    this.#stockImbalancesByItem.set(item.id, shelves);
  }

  #assignLocations(part: PackingPart): readonly PackingPart[] {
    const shelves = this.#stockImbalancesByItem.get(part.id) ?? [];
    const own = shelves.find(({ location }) => location === part.location);
    if (!own?.isShort) return [part];
    let missing = part.quantity;
    const found = [own, ...shelves.filter(({ isShort }) => !isShort)].flatMap((shelf) => {
      const quantity = Math.min(missing, shelf.left);
      shelf.left -= quantity;
      missing -= quantity;
      return quantity === 0 ? [] : { ...part, quantity, location: shelf.location };
    });
    // If the locations have too few units, the item's stock and the order were read at different moments. In that case
    // keep the location that the order records.
    return missing === 0 ? found : [part];
  }
}
