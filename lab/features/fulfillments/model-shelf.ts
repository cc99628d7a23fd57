/** The physical shelf. Each piece of goods is an object that lies at a location, and may be reserved for a buyer. */
import { present } from "../../../src/lib/assert.ts";
import { type GoodName, goodNames, goods, type Line, type ShownLine, sum } from "./model-actions.ts";

export interface Piece {
  readonly name: GoodName;
  readonly location: string;
  state: "free" | "held" | "committed";
}

const contentsOf = (name: GoodName) => goods[name].uses ?? { name, units: 1 };

export class Shelf {
  readonly #pieces = new Set<Piece>();

  constructor() {
    for (const name of goodNames)
      for (const [location, units] of Object.entries(goods[name].stock ?? {}))
        this.fill(name, location, units);
  }

  find(name: GoodName, location?: string, state?: Piece["state"]): readonly Piece[] {
    return [...this.#pieces].filter(
      (piece) =>
        piece.name === name &&
        piece.location === (location ?? piece.location) &&
        piece.state === (state ?? piece.state),
    );
  }

  put(pieces: readonly Piece[]): void {
    for (const piece of pieces) this.#pieces.add(piece);
  }

  remove(pieces: readonly Piece[]): void {
    for (const piece of pieces) this.#pieces.delete(piece);
  }

  /** Free pieces are delivered or lost, until the location has so many pieces in all. */
  fill(name: GoodName, location: string, units: number): void {
    const missing = units - this.find(name, location).length;
    if (missing < 0) this.remove(this.find(name, location, "free").slice(missing));
    else this.put(Array.from({ length: missing }, () => ({ name, location, state: "free" })));
  }

  /** Whether the free pieces and the `returned` ones suffice for the lines. */
  covers(lines: readonly Line[], returned: readonly Piece[] = []): boolean {
    return [...Map.groupBy(lines, (line) => contentsOf(line.name).name)].every(
      ([name, same]) =>
        sum(same.map((line) => line.quantity * contentsOf(line.name).units)) <=
        this.find(name, undefined, "free").length + returned.filter((piece) => piece.name === name).length,
    );
  }

  /** Holds free pieces at the locations that the market has chosen. Returns the pieces of each unit of the line. */
  pick(line: ShownLine): readonly (readonly Piece[])[] {
    const { name, units } = contentsOf(line.name);
    const { from = [{ location: "default", quantity: line.quantity * units }] } = line.uses?.[0] ?? line;
    const pieces = from.flatMap(({ location, quantity }) =>
      Array.from({ length: quantity }, () => {
        const piece = present(
          this.find(name, location, "free")[0],
          `a sold ${name} on the shelf at ${location}`,
        );
        piece.state = "held";
        return piece;
      }),
    );
    return Array.from({ length: line.quantity }, (_, i) => pieces.slice(i * units, (i + 1) * units));
  }
}
