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
  /** They are of an item without a stock of its own. */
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

/** The item at each location, with a name for messages. `default` has what the others that sell leave of its sums. */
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

interface Traded {
  /** What customers have. What they sold to the market is negative. */
  readonly kept: readonly Units[];
  /** What each return gave back, and where it was sent; nowhere, if it was written off. */
  readonly returned: readonly { readonly units: Units; readonly to: string | undefined }[];
}

/** A return gives back the last units that a line still has. */
export function tradedUnits({ orders, cancellations, journal }: ReplicaRows): Traded {
  const left = orders.map(({ lines }) => lines.map(({ quantity }) => quantity));
  const returns = journal.flatMap(({ entries }) =>
    entries.filter((entry) => entry.kind === "units-returned"),
  );
  const returned = returns.flatMap(({ order, lines, restocked }) =>
    lines.flatMap(({ line, quantity, location }) => {
      const end = left[order]?.[line] ?? 0;
      left[order]?.splice(line, 1, end - quantity);
      const taken = takenBy(present(orders[order]?.lines[line], "a returned line"), end - quantity, end);
      return taken.map((units) => ({ units, to: restocked ? (location ?? units.location) : undefined }));
    }),
  );
  const kept = orders
    .filter(({ number }) => !cancellations.has(number))
    .flatMap(({ number, side, lines }) =>
      lines
        .flatMap((line, i) => takenBy(line, 0, left[number]?.[i]))
        .map((units) => (side === "buy" ? units : { ...units, quantity: -units.quantity })),
    );
  return { kept, returned };
}
