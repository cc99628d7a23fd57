/** Reads from stored rows where units are, for invariants. It uses none of the product's functions for that. */
import { present } from "../../../src/lib/assert.ts";
import type { OrderLine } from "../../../src/market/tables/order-line.ts";
import type { ItemRow } from "../../../src/market/tables/rows.ts";
import type { ReplicaRows } from "./replica-rows.ts";

/** Units of one item at one location. */
export interface Units {
  readonly id: number;
  readonly location: string;
  readonly quantity: number;
  /** Whether the units belong to an item without a stock of its own. */
  readonly isUnstocked?: boolean;
}

export class Tally {
  readonly #units = new Map<string, number>();

  add(all: readonly Units[], sign = 1): void {
    for (const { id, location, quantity } of all)
      this.#units.set(`${id} ${location}`, this.at(id, location) + sign * quantity);
  }

  at(id: number, location: string): number {
    return this.#units.get(`${id} ${location}`) ?? 0;
  }
}

/** What the line's units from `start` to just before `end` have taken. */
export function takenBy(line: OrderLine, start = 0, end: number = line.quantity): readonly Units[] {
  return [{ ...line, units: 1 }, ...(line.uses ?? [])].flatMap(({ id, units, from }): Units[] => {
    const quantity = (end - start) * units;
    if (from === undefined || from.length === 0)
      return [{ id, location: "default", quantity, isUnstocked: from !== undefined }];
    const each = from.flatMap((source) =>
      Array.from({ length: source.quantity }, () => ({ ...source, id, quantity: 1 })),
    );
    return each.slice(start * units, end * units);
  });
}

type Counter = "quantity" | "held" | "supplied";
export type Place = Record<Counter, number> & {
  readonly id: number;
  readonly location: string;
  readonly name: string;
};

/**
 * The item at each location, with a name for messages. The location `default` has the item's totals minus those of the
 * other selling locations.
 */
export function placesOf({ id, name, places = [], ...sums }: ItemRow): readonly Place[] {
  const rest = (counter: Counter): number =>
    places.reduce((units, place) => units - (place.isAside ? 0 : place[counter]), sums[counter] ?? 0);
  const first = {
    location: "default",
    quantity: rest("quantity"),
    held: rest("held"),
    supplied: rest("supplied"),
  };
  return [first, ...places].map((place) => {
    return { ...place, id, name: places.length === 0 ? name : `${name} at ${place.location}` };
  });
}

interface TradedUnits {
  /** The units that customers have. Units that they sold to the market count as negative. */
  readonly kept: readonly Units[];
  /** What each return gave back, and where it was sent; nowhere, if it was written off. */
  readonly returned: readonly { readonly units: Units; readonly to: string | undefined }[];
}

/** The state of one unit of a line. A number is the id of the fulfillment that has shipped it. */
type UnitState = "unshipped" | "returned" | number;

/** A fulfillment ships a line's first unshipped units, preferring those from its location. A return gives back its last shipped or unshipped ones. */
export function tradedUnits({ orders, cancellations, journal }: ReplicaRows): TradedUnits {
  /** The states of each line's units, only for orders that the journal names. */
  const states = new Map<number, UnitState[][]>();
  const linesOf = (order: number) => present(orders[order], "a changed order").lines;
  const statesOf = (order: number, line: number): UnitState[] => {
    if (!states.has(order))
      states.set(
        order,
        linesOf(order).map(({ quantity }) => Array(quantity).fill("unshipped")),
      );
    return present(states.get(order)?.[line], "a changed line");
  };
  const returned = journal
    .flatMap(({ entries }) => entries)
    .flatMap((entry) => {
      if (entry.kind === "order-fulfilled")
        for (const { line, quantity } of entry.lines)
          replaceFirst(statesOf(entry.order, line), quantity, "unshipped", entry.id, (i) =>
            takenBy(present(linesOf(entry.order)[line], "a shipped line"), i, i + 1).every(
              ({ location, isUnstocked }) => isUnstocked || location === entry.location,
            ),
          );
      if (entry.kind === "fulfillment-cancelled")
        for (const units of states.get(entry.order) ?? [])
          replaceFirst(units, units.length, entry.id, "unshipped");
      if (entry.kind !== "units-returned") return [];
      return entry.lines.flatMap(({ line, quantity, fulfilled, location }) =>
        returnLast(statesOf(entry.order, line), quantity, fulfilled)
          .flatMap((i) => takenBy(present(linesOf(entry.order)[line], "a returned line"), i, i + 1))
          .map((units) => ({ units, to: entry.restocked ? (location ?? units.location) : undefined })),
      );
    });
  const kept = orders
    .filter(({ number }) => !cancellations.has(number))
    .flatMap(({ number, side, lines }) =>
      lines
        .flatMap((line, i) => keptUnitsOf(line, states.get(number)?.[i]))
        .map((units) => (side === "buy" ? units : { ...units, quantity: -units.quantity })),
    );
  return { kept, returned };
}

function replaceFirst(
  states: UnitState[],
  count: number,
  from: UnitState,
  to: UnitState,
  isPreferred = (_: number): boolean => true,
): void {
  const indexes = [...states.keys()].filter((at) => states[at] === from);
  indexes.sort((a, b) => Number(isPreferred(b)) - Number(isPreferred(a)));
  for (const i of indexes.slice(0, count)) states[i] = to;
}

/** Returns the indexes of the units. */
function returnLast(states: UnitState[], count: number, isShipped = false): readonly number[] {
  const isMeant = (i: number): boolean =>
    isShipped ? typeof states[i] === "number" : states[i] === "unshipped";
  const indexes = [...states.keys()].filter(isMeant).slice(-count);
  for (const i of indexes) states[i] = "returned";
  return indexes;
}

const keptUnitsOf = (line: OrderLine, states?: readonly UnitState[]): readonly Units[] =>
  states?.flatMap((state, i) => (state === "returned" ? [] : takenBy(line, i, i + 1))) ?? takenBy(line);
