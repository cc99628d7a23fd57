/**
 * Models the physical stock at the shop's two locations. Each physical unit (a *piece*) is an object that is assigned
 * to a location, and may be reserved for a buyer. A packer may take a piece from the other location's shelf instead. So
 * the pieces that really lie on each shelf are counted separately from those assigned to it.
 */
import { present } from "../../../src/lib/assert.ts";
import {
  type Line,
  type ReplyLine,
  type ShopItemName,
  shopItemNames,
  shopItems,
  sum,
} from "./model-actions.ts";

export interface Piece {
  readonly name: ShopItemName;
  location: string;
  state: "free" | "held" | "committed";
}

export const stockUsedPerUnit = (name: ShopItemName) => shopItems[name].uses ?? { name, units: 1 };

const otherLocation = (location: string): string => (location === "default" ? "annex" : "default");

export class Shelf {
  readonly #pieces = new Set<Piece>();
  readonly #onHand = new Map<string, number>();

  constructor() {
    for (const name of shopItemNames)
      for (const [location, units] of Object.entries(shopItems[name].stock ?? {}))
        this.setOnHand(name, location, units);
  }

  findPieces(name: ShopItemName, location?: string, state?: Piece["state"]): readonly Piece[] {
    return [...this.#pieces].filter(
      (piece) =>
        piece.name === name &&
        piece.location === (location ?? piece.location) &&
        piece.state === (state ?? piece.state),
    );
  }

  onHand(name: ShopItemName, location?: string): number {
    return location === undefined
      ? this.findPieces(name).length
      : (this.#onHand.get(`${name} ${location}`) ?? 0);
  }

  /** Whether the item is never shipped, and has never lain in the annex. */
  isDownload(name: ShopItemName): boolean {
    return shopItems[name].isHandedOver === true && !this.#onHand.has(`${name} annex`);
  }

  #addOnHand(name: ShopItemName, location: string, units: number): void {
    if (units === 0) return;
    this.#onHand.set(`${name} ${location}`, this.onHand(name, location) + units);
  }

  /**
   * Puts `pieces` (single units of stock) on the shelf at the location `shelf`. By default each piece goes to the
   * location recorded in it. `remove` has the same default.
   */
  put(pieces: readonly Piece[], shelf?: string): void {
    for (const piece of pieces) {
      this.#pieces.add(piece);
      this.#addOnHand(piece.name, shelf ?? piece.location, 1);
    }
  }

  remove(pieces: readonly Piece[], shelf?: string): void {
    for (const piece of pieces)
      if (this.#pieces.delete(piece)) this.#addOnHand(piece.name, shelf ?? piece.location, -1);
  }

  /**
   * Chooses a shelf for each of `pieces`: `shelf` if it is given, and otherwise the piece's own until that is empty.
   * Returns `undefined` if a shelf has too few units. All pieces in `listed`, which includes `pieces`, get
   * their shelves in turn.
   */
  pick(
    pieces: readonly Piece[],
    shelf?: string,
    listed: readonly Piece[] = pieces,
  ): ReadonlyMap<Piece, string> | undefined {
    const picked = new Map<Piece, string>();
    for (const piece of listed) {
      const hasMore = (location: string): boolean =>
        [...picked].filter(([{ name }, at]) => name === piece.name && at === location).length <
        this.onHand(piece.name, location);
      const found = (shelf === undefined ? [piece.location, otherLocation(piece.location)] : [shelf]).find(
        hasMore,
      );
      if (found === undefined) return undefined;
      picked.set(piece, found);
    }
    for (const piece of listed) if (!pieces.includes(piece)) picked.delete(piece);
    return picked;
  }

  /**
   * Corrects the recorded locations of pieces (physical units) after shipments. If a shelf's count is negative, the
   * missing pieces really came from the other shelf. If more pieces are recorded at a location than lie on its shelf,
   * free pieces are reassigned to the other location.
   */
  reconcileLocations(): void {
    for (const name of shopItemNames)
      for (const location of ["default", "annex"]) {
        const overdrawn = Math.max(0, -this.onHand(name, location));
        this.#addOnHand(name, location, overdrawn);
        this.#addOnHand(name, otherLocation(location), -overdrawn);
        const missing = Math.max(0, this.findPieces(name, location).length - this.onHand(name, location));
        for (const piece of this.findPieces(name, location, "free").slice(0, missing))
          piece.location = otherLocation(location);
      }
  }

  /** Adds or removes unreserved units until the location's shelf holds `units` units of the item in total. */
  setOnHand(name: ShopItemName, location: string, units: number): void {
    const missing = units - this.onHand(name, location);
    if (missing < 0) this.remove(this.findPieces(name, location, "free").slice(missing));
    else this.put(Array.from({ length: missing }, () => ({ name, location, state: "free" })));
  }

  /**
   * Whether the free pieces (physical units of stock), plus the `returned` ones, are enough to fill these order lines.
   */
  hasEnoughFor(lines: readonly Line[], returned: readonly Piece[] = []): boolean {
    return [...Map.groupBy(lines, (line) => stockUsedPerUnit(line.name).name)].every(
      ([name, same]) =>
        sum(same.map((line) => line.quantity * stockUsedPerUnit(line.name).units)) <=
        this.findPieces(name, undefined, "free").length +
          returned.filter((piece) => piece.name === name).length,
    );
  }

  /**
   * Marks free pieces (physical units) as held for an order line, at the locations that the market's reply names.
   * Returns one list of pieces for each ordered unit, since a unit of a bundle takes several pieces.
   */
  holdPieces(line: ReplyLine): readonly (readonly Piece[])[] {
    const { name, units } = stockUsedPerUnit(line.name);
    const { from = [{ location: "default", quantity: line.quantity * units }] } = line.uses?.[0] ?? line;
    const pieces = from.flatMap(({ location, quantity }) =>
      Array.from({ length: quantity }, () => {
        const piece = present(
          this.findPieces(name, location, "free")[0],
          `a sold ${name} on the shelf at ${location}`,
        );
        piece.state = "held";
        return piece;
      }),
    );
    return Array.from({ length: line.quantity }, (_, i) => pieces.slice(i * units, (i + 1) * units));
  }
}
