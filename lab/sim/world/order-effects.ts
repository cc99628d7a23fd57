/**
 * Counts how often each order of a published protocol took effect, from the files at the end of a simulated run.
 *
 * The quantities of an item's orders are powers of four, and no order is tried more than three times. So the base-four
 * digits of the stock taken say how often the orders of each quantity took effect. Only clients that race for a last
 * copy order the same quantity; the order logs tell their orders apart by the reference.
 */

import type { CourseOrder } from "../../../published/protocol/messages.ts";
import { present } from "../../../src/lib/assert.ts";
import type { InitialItem, Operation, Recording } from "../../check/history.ts";

/** A line of an order server's log. */
export type LoggedOrder = Pick<CourseOrder, "number" | "name" | "quantity" | "reference">;

/** The order logs and the stock, as their files have them after all requests have ended. */
export interface FinalState {
  readonly logs: readonly (readonly LoggedOrder[])[];
  /** For each catalog, the units of each item that it has taken from the stock. */
  readonly taken: readonly ReadonlyMap<string, number>[];
}

/** How often one order took effect, in the stock and in the order logs. */
export interface OrderEffects {
  /** How many times one catalog took this order's units from the stock. More than once is a violation. */
  readonly taken: number;
  /** Under how many different order numbers the order appears in the logs. */
  readonly numbers: number;
}

const base = 4;

/** The quantity of an item's nth order, where n is `digit` and counts from 0. */
export const quantityOfNthOrder = (digit: number): number => base ** digit;

/** The reference that a client gives its orders. */
export const referenceOfClient = (client: Operation["client"]): string => `client ${client}`;

/**
 * How often the item's traded `volume` contains orders of `quantity` units. An item with a single copy has no further
 * digits, and the attempts of two clients can take that copy more than three times.
 */
export function timesTaken(item: InitialItem, volume: number, quantity: number): number {
  return item.quantity + item.volume === 1 ? volume : Math.floor(volume / quantity) % base;
}

export const isAcknowledgedOrder = ({ op, status }: Operation): boolean => op === "order" && status === 200;

/**
 * Returns the effects of each order of the history. If orders have the same item and quantity, units that no log
 * explains are attributed to the one that began first.
 */
export function countOrderEffects(
  { header, operations }: Recording,
  { logs, taken }: FinalState,
): ReadonlyMap<Operation, OrderEffects> {
  const effects = new Map<Operation, OrderEffects>();
  const latestFirst = operations.filter(({ op }) => op === "order").sort((a, b) => b.start - a.start);
  for (const alike of Map.groupBy(latestFirst, ({ item, quantity }) => `${quantity} ${item}`).values()) {
    let attributed = 0;
    for (const order of alike) {
      const { item = "", quantity = 1, client } = order;
      const lines = logs
        .flat()
        .filter((line) => line.name === item && line.quantity === quantity)
        .filter((line) => alike.length === 1 || line.reference === referenceOfClient(client));
      const numbers = new Set(lines.map(({ number }) => number)).size;
      const initial = present(
        header.initial?.find((one) => one.item === item),
        `the initial state of ${item}`,
      );
      const total = Math.max(...taken.map((units) => timesTaken(initial, units.get(item) ?? 0, quantity)));
      const own =
        order === alike.at(-1) ? total - attributed : Math.max(numbers, Number(isAcknowledgedOrder(order)));
      attributed += own;
      effects.set(order, { taken: own, numbers });
    }
  }
  return effects;
}
