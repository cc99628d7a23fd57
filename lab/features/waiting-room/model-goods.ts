/** The scarce goods of a simulated market. Their stocks are small, so that they are sold out most of the time. */
import type { Line } from "./model-recording.ts";

export interface ScarceItem {
  /** The initial stock. It is absent if the item has no stock of its own. */
  readonly quantity?: number;
  readonly uses?: Readonly<Record<string, number>>;
  readonly product?: string;
  /** The purchase limit per customer. It counts all variants of the item's product together. */
  readonly maxPerCustomer?: number;
}

export const scarceItems: Readonly<Record<string, ScarceItem>> = {
  "Sneaker-41": { quantity: 2, product: "Sneaker", maxPerCustomer: 2 },
  "Sneaker-42": { quantity: 2, product: "Sneaker", maxPerCustomer: 2 },
  Pin: { quantity: 2 },
  Gift: { uses: { Pin: 1 } },
  Sock: { quantity: 40 },
  "Vinyl-red": { quantity: 2, product: "Vinyl", maxPerCustomer: 2 },
  "Vinyl-blue": { quantity: 2, product: "Vinyl", maxPerCustomer: 2 },
  Room: { quantity: 2 },
  Cake: { quantity: 30 },
  Slice: { uses: { Cake: 1 } },
  Stall: { uses: { Room: 1 } },
  // A lodge is a bundle of a room and cake. It tests side effects on other items: freeing a room can trigger a
  // waiting-list offer of a lodge, which also takes cake.
  Lodge: { uses: { Room: 1, Cake: 2 } },
};

/**
 * The items and products that every simulated sale lists. `saleItemNames` names the items that hold their stock. The
 * bundle "Gift" is not listed, but is affected because it contains a "Pin".
 */
export const saleListing = { items: ["Pin"], products: ["Sneaker"] } as const;
export const saleItemNames: readonly string[] = ["Sneaker-41", "Sneaker-42", "Pin"];

/** Returns how many units of each item the lines need. A bundle counts as its components. */
export function unitsNeededPerItem(lines: readonly Line[]): ReadonlyMap<string, number> {
  const units = new Map<string, number>();
  for (const { name, quantity } of lines) {
    for (const [stock, each] of Object.entries(scarceItems[name]?.uses ?? { [name]: 1 }))
      units.set(stock, (units.get(stock) ?? 0) + each * quantity);
  }
  return units;
}

export const usesAnyStock = (lines: readonly Line[], stocks: Iterable<string>): boolean =>
  [...stocks].some((stock) => unitsNeededPerItem(lines).has(stock));

export const competeForStock = (a: readonly Line[], b: readonly Line[]): boolean =>
  usesAnyStock(a, unitsNeededPerItem(b).keys());

export const countMatchingUnits = (lines: readonly Line[], matches: (name: string) => boolean): number =>
  lines.reduce((sum, { name, quantity }) => sum + (matches(name) ? quantity : 0), 0);

/**
 * Returns the extra units needed to change a hold from the lines `held` to the lines `wanted`. `wanted` must name each
 * item once.
 */
export const addedLines = (wanted: readonly Line[], held: readonly Line[] = []): readonly Line[] =>
  wanted
    .map(({ name, quantity }) => ({
      name,
      quantity: quantity - countMatchingUnits(held, (other) => other === name),
    }))
    .filter(({ quantity }) => quantity > 0);
