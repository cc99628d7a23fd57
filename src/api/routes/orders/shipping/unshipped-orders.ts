/** Reads the orders that have not been fully shipped, and decides from which stock location to pick their units. */
import type { OrderNumber } from "../../../../lib/units.ts";
import { packingOrder } from "../../../../market/changes/packing-order.ts";
import { isShortAt, ShelfPicker } from "../../../../market/stock/shelf-picker.ts";
import type { ItemRow, OrderState } from "../../../../market/tables/rows.ts";
import { foldName } from "../../../../market/values/names.ts";
import { type TableReads, TableRefused } from "../../../http/exports/table-reads.ts";
import { describeValue, malformed } from "../../../http/request/problem.ts";
import { type OrderConditions, toOrderSelection } from "../reading/order-conditions.ts";

export const readUnshippedOrders = (reads: TableReads, conditions: OrderConditions) =>
  reads.orders(toOrderSelection({ ...conditions, fulfillment: ["unfulfilled", "partial"] }));

/** Returns the canonical name of the location to which a list is limited. Throws `TableRefused` if there is none such. */
export async function readLocationName(
  reads: TableReads,
  given: string | undefined,
): Promise<string | undefined> {
  if (given === undefined) return undefined;
  const all = await reads.locations();
  const found = all.find(({ name }) => foldName(name) === foldName(given));
  if (found !== undefined) return found.name;
  throw new TableRefused(
    malformed(`there is no location ${describeValue(given)}; GET /locations lists them`),
  );
}

/**
 * Makes the pick list. Where a shelf is short, older orders get its units first. The picker reads those orders itself,
 * so an order has the same parts on every page and under every filter.
 */
export class StockPicker {
  readonly #reads: TableReads;
  readonly #shelves = new ShelfPicker();
  /** By item id: all unshipped orders up to this number have got their units of the item from `#shelves`. */
  readonly #lastPicked = new Map<number, number>();

  constructor(reads: TableReads) {
    this.#reads = reads;
  }

  /**
   * Assigns a stock location to every unit that these orders still have to ship. Returns the orders with those
   * locations, and the rows of all their items. `waiting` has the orders, older ones too, whose units this call found
   * booked at a short shelf. Order numbers must ascend, also from one call to the next.
   */
  async pick(states: readonly OrderState[]) {
    const orders = states.map(packingOrder);
    const ids = orders.flatMap(({ lines, parts }) => [...lines, ...parts].map(({ id }) => id));
    const items = await this.#reads.itemsWithIds(new Set(ids));
    const lastShort = new Map<number, number>();
    for (const { number, parts } of orders)
      for (const { id, location } of parts)
        if (isShortAt(items.get(id) as ItemRow, location)) lastShort.set(id, number);
    const wanted = new Map(orders.map((order) => [order.number, order]));
    const waiting = new Set<OrderNumber>();
    for (const [id, last] of lastShort) {
      const item = items.get(id) as ItemRow;
      const users = { uses: item.name, after: this.#lastPicked.get(id) ?? -1, before: last + 1 };
      for await (const found of readUnshippedOrders(this.#reads, users))
        for (const order of found.map((state) => wanted.get(state.order.number) ?? packingOrder(state)))
          order.parts = order.parts.flatMap((part) => {
            if (part.id !== id || !isShortAt(item, part.location)) return part;
            waiting.add(order.number);
            return this.#shelves.pick(item, part);
          });
      this.#lastPicked.set(id, last);
    }
    return { orders, items, waiting };
  }
}
