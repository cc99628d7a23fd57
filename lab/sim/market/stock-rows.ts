/**
 * Computes from a replica's stored rows where each item's units are, for the simulator's invariants. It is independent
 * of the production code's stock logic.
 */
import { present } from "../../../src/lib/assert.ts";
import type { OrderLine } from "../../../src/market/tables/order-line.ts";
import type { ItemRow } from "../../../src/market/tables/rows.ts";
import type { ReplicaRows } from "./replica-rows.ts";

/** Units of one item at one location. */
export interface UnitsAtLocation {
  readonly id: number;
  readonly location: string;
  readonly quantity: number;
  /** Whether the units belong to an item without a stock of its own. */
  readonly isUnstocked?: boolean;
}

export class StockTally {
  readonly #units = new Map<string, number>();

  add(all: readonly UnitsAtLocation[], sign = 1): void {
    for (const { id, location, quantity } of all)
      this.#units.set(`${id} ${location}`, this.unitsAt(id, location) + sign * quantity);
  }

  unitsAt(id: number, location: string): number {
    return this.#units.get(`${id} ${location}`) ?? 0;
  }
}

/**
 * Returns the stock that an order line took, by item and location, including bundle components. `start` and `end`
 * (exclusive) select a range of the line's units.
 */
export function stockTakenByLine(
  line: OrderLine,
  start = 0,
  end: number = line.quantity,
): readonly UnitsAtLocation[] {
  return [{ ...line, units: 1 }, ...(line.uses ?? [])].flatMap(({ id, units, from }): UnitsAtLocation[] => {
    const quantity = (end - start) * units;
    if (from === undefined || from.length === 0)
      return [{ id, location: "default", quantity, isUnstocked: from !== undefined }];
    const each = from.flatMap((source) =>
      Array.from({ length: source.quantity }, () => ({ ...source, id, quantity: 1 })),
    );
    return each.slice(start * units, end * units);
  });
}

type StockCounter = "quantity" | "held" | "supplied";
export type LocationCounters = Record<StockCounter, number> & {
  readonly id: number;
  readonly location: string;
  readonly name: string;
};

/**
 * Returns an item's stock counters for each location, with a label for error messages. The counters of the location
 * `default` are not stored: they are the item's totals minus those of the other locations whose stock is for sale.
 */
export function countersByLocation({ id, name, places = [], ...sums }: ItemRow): readonly LocationCounters[] {
  const rest = (counter: StockCounter): number =>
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
  readonly kept: readonly UnitsAtLocation[];
  /**
   * The units of each return, and the location `to` where they were restocked. `to` is `undefined` if they were written
   * off.
   */
  readonly returned: readonly { readonly units: UnitsAtLocation; readonly to: string | undefined }[];
}

/** The state of one unit of a line. A number is the id of the fulfillment that has shipped it. */
type UnitState = "unshipped" | "returned" | number;

/**
 * Replays the orders and the journal to find which units customers have, and which they returned. It follows the
 * market's rules: a fulfillment ships a line's first unshipped units, preferring those from its location, and a return
 * takes the line's last shipped or unshipped units.
 */
export function tradedUnits({ orders, cancellations, journal }: ReplicaRows): TradedUnits {
  /**
   * Maps an order's number to the state of each unit of each line. Only orders with fulfillments or returns in the
   * journal are included.
   */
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
  const changes = journal.flatMap(({ entries }) => entries);
  const parcels = changes.filter((entry) => entry.kind === "order-fulfilled");
  const returned = changes.flatMap((entry) => {
    if (entry.kind === "order-fulfilled")
      for (const { line, quantity } of entry.lines)
        markShipped(statesOf(entry.order, line), quantity, entry.id, (i) =>
          stockTakenByLine(present(linesOf(entry.order)[line], "a shipped line"), i, i + 1).every(
            ({ location, isUnstocked }) => isUnstocked || location === entry.location,
          ),
        );
    if (entry.kind === "fulfillment-cancelled") {
      const parcel = parcels.find(({ order, id }) => order === entry.order && id === entry.id);
      for (const { line, quantity } of present(parcel, "an undone parcel").lines)
        markUnshipped(statesOf(entry.order, line), quantity, entry.id);
    }
    if (entry.kind !== "units-returned") return [];
    return entry.lines.flatMap(({ line, quantity, fulfilled, location, moved = [] }) =>
      markLastUnitsReturned(statesOf(entry.order, line), quantity, fulfilled)
        .flatMap((i) => stockTakenByLine(present(linesOf(entry.order)[line], "a returned line"), i, i + 1))
        .map((units) => {
          // A download stays at `default`, whatever location the return names.
          const isDownload =
            units.location === "default" && moved.some((each) => each.id === units.id && !each.location);
          const to = isDownload ? units.location : (location ?? units.location);
          return { units, to: entry.restocked ? to : undefined };
        }),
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

function markShipped(
  states: UnitState[],
  count: number,
  parcel: number,
  isPreferred: (unit: number) => boolean,
): void {
  const indexes = [...states.keys()].filter((at) => states[at] === "unshipped");
  indexes.sort((a, b) => Number(isPreferred(b)) - Number(isPreferred(a)));
  for (const i of indexes.slice(0, count)) states[i] = parcel;
}

/** All `count` units of an undone parcel are to ship again. The line's last shipped units stand in for returned ones. */
function markUnshipped(states: UnitState[], count: number, parcel: number): void {
  const indexes = [...states.keys()].filter((at) => typeof states[at] === "number");
  indexes.sort((a, b) => Number(states[a] === parcel) - Number(states[b] === parcel));
  for (const i of indexes.slice(-count)) states[i] = "unshipped";
}

/** Marks the last `count` shipped (or unshipped) units of a line as returned, and returns their indexes. */
function markLastUnitsReturned(states: UnitState[], count: number, isShipped = false): readonly number[] {
  const isMeant = (i: number): boolean =>
    isShipped ? typeof states[i] === "number" : states[i] === "unshipped";
  const indexes = [...states.keys()].filter(isMeant).slice(-count);
  for (const i of indexes) states[i] = "returned";
  return indexes;
}

const keptUnitsOf = (line: OrderLine, states?: readonly UnitState[]): readonly UnitsAtLocation[] =>
  states?.flatMap((state, i) => (state === "returned" ? [] : stockTakenByLine(line, i, i + 1))) ??
  stockTakenByLine(line);
