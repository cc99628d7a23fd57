/** The reference model's record of an order: where each unit is, and how much of the payment the shop still has. */
import { present } from "../../../src/lib/assert.ts";
import { type Basket, type LineUnits, type Return, shopItems, sum } from "./model-actions.ts";
import { lineListPrice } from "./model-cash.ts";
import type { Piece } from "./model-shelf.ts";
import { Till } from "./model-till.ts";

export interface Unit {
  readonly line: number;
  readonly pieces: readonly Piece[];
  /** The id of the fulfillment that has shipped this unit. */
  parcel?: number | undefined;
  /** For a shipped unit, the shelf that each of its pieces left. */
  shelves?: ReadonlyMap<Piece, string> | undefined;
  isReturned?: true;
  /** Whether its return has put it back on `shelves`. */
  isReshelved?: boolean;
}

export class Order {
  readonly basket: Basket;
  readonly units: readonly Unit[];
  readonly till: Till;
  metadata: object;
  /** Each fulfillment's tracking text. The index is the fulfillment's id minus one. */
  readonly parcels: { tracking: string | undefined; readonly isImported: boolean }[] = [];
  /** The units that came back after they were shipped, oldest return first. */
  readonly shippedReturns = new Set<Unit>();
  isCancelled = false;

  constructor(basket: Basket, units: readonly Unit[]) {
    this.basket = basket;
    this.units = units;
    this.till = new Till(basket);
    this.metadata = basket.metadata ?? {};
  }

  get balanceMinor(): number {
    return this.till.balanceMinor;
  }

  requiresShipping(line: number): boolean {
    return !shopItems[present(this.basket.lines[line], "a line").name].isHandedOver;
  }

  /**
   * Returns the units that the buyer has not returned, optionally only those of one line, or only the shipped or
   * unshipped ones.
   */
  keptUnits(line?: number, isShipped?: boolean): readonly Unit[] {
    return this.units.filter(
      (unit) =>
        !unit.isReturned && unit.line === (line ?? unit.line) && isShipped !== (unit.parcel === undefined),
    );
  }

  /**
   * Whether a label for these units, which names no location, may be the reprint of an earlier parcel's label. That
   * parcel has the same units, and the two parcels do not leave from one and the same shelf.
   */
  mayBeReprint(units: readonly Unit[], shelves: ReadonlyMap<Piece, string>): boolean {
    const linesOf = (some: readonly Unit[]): string => `${some.map(({ line }) => line)}`;
    return this.parcels.some((_, i) => {
      const earlier = this.units.filter(({ parcel }) => parcel === i + 1);
      const left = earlier.flatMap((unit) => [...(unit.shelves?.values() ?? [])]);
      return linesOf(earlier) === linesOf(units) && new Set([...left, ...shelves.values()]).size > 1;
    });
  }

  /**
   * Selects the unshipped units that a shipment of `lines` takes, preferring those at `location`. Without `lines`, it
   * selects all unshipped units. Returns none if a line has too few.
   */
  unitsToShip(lines?: readonly LineUnits[], location?: string): readonly Unit[] {
    const open = (line?: number) =>
      this.keptUnits(line, false).filter((unit) => this.requiresShipping(unit.line));
    if (lines === undefined) return open();
    if (lines.some(({ line, quantity }) => quantity > open(line).length)) return [];
    const rank = ({ pieces }: Unit): number => Number(pieces.some((piece) => piece.location !== location));
    return lines.flatMap(({ line, quantity }) =>
      open(line)
        .sort((a, b) => rank(a) - rank(b))
        .slice(0, quantity),
    );
  }

  /**
   * Selects the units that a return takes back. Returns `undefined` if the refund is too large, if a line has too few
   * units, or if it is unclear whether shipped or unshipped units are meant, or to which shelf they go back.
   */
  unitsToReturn(back: Return): readonly Unit[] | undefined {
    const units: Unit[] = [];
    for (const { line, quantity, fulfilled } of back.lines) {
      const meant = this.keptUnits(line, fulfilled);
      const states = new Set(meant.map(({ parcel }) => parcel === undefined));
      if (meant.length < quantity || states.size > 1) return undefined;
      const origins = new Set(meant.flatMap(({ pieces, shelves }) => pieces.map((one) => shelves?.get(one))));
      if (back.restock && !back.location && quantity < meant.length && origins.size > 1) return undefined;
      units.push(...meant.slice(-quantity));
    }
    return (back.refundMinor ?? 0) > this.balanceMinor ? undefined : units;
  }

  get fulfillmentStatus(): string | undefined {
    if (this.isCancelled) return undefined;
    const isOpen = this.unitsToShip().length > 0;
    if (this.units.some(({ parcel }) => parcel !== undefined)) return isOpen ? "partial" : "fulfilled";
    return isOpen ? "unfulfilled" : undefined;
  }

  /** The list price of the units that the buyer keeps. */
  get revenueMinor(): number {
    return sum(
      this.basket.lines.map(({ name }, i) => lineListPrice({ name, quantity: this.keptUnits(i).length })),
    );
  }
}
