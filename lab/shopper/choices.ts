/** The random choices of a client, from a seeded stream of its own: the same seed gives the same choices. */

import type { Side } from "../../src/client/types.ts";
import { assert, present } from "../../src/lib/assert.ts";
import { firstIndexWhere } from "../../src/lib/binary-search.ts";
import { integerBetween, pick, type Random, seededRandom } from "../../src/lib/random.ts";
import type { ShopOptions } from "./options.ts";

export type RandomChoices = ReturnType<typeof createRandomChoices>;

/** What the market allows in an order, which restricts a client's random choices. */
export interface MarketLimits {
  /**
   * The only side (buy or sell) that the market allows, if any. It is a function because this may be discovered during
   * the run.
   */
  readonly oneSide: () => Side | undefined;
  /** Maximum units of one order. */
  readonly quantityMax: number;
}

export function createRandomChoices(
  options: ShopOptions,
  client: number,
  names: readonly string[],
  { oneSide, quantityMax }: MarketLimits,
) {
  // Put the client's number into the upper 32 bits of the seed, so that each client gets its own random sequence.
  const random = seededRandom((options.seed % 2 ** 32) + (client % 2 ** 21) * 2 ** 32);
  const { low, high } = options.quantity;
  return {
    item: createItemPicker(options.items, names, random),
    quantity: () => Math.min(quantityMax, integerBetween(random, low, high)),
    side: (): Side => {
      if (options.sides !== "mix") return options.sides;
      // Draw even if the market allows only one side, so that the client's later random choices are the same in every
      // market.
      const drawn = random() < 0.5 ? "buy" : "sell";
      return oneSide() ?? drawn;
    },
    /** Returns true with the given probability. */
    chance: (probability: number) => random() < probability,
    below: (count: number) => integerBetween(random, 0, count - 1),
  };
}

function createItemPicker(
  items: ShopOptions["items"],
  names: readonly string[],
  random: Random,
): () => string {
  assert(names.length > 0, "a shop needs at least one item");
  if (items !== "zipf") return () => pick(random, names);
  const upTo: number[] = [];
  let total = 0;
  for (let rank = 1; rank <= names.length; rank++) {
    total += 1 / rank;
    upTo.push(total);
  }
  return () => {
    const target = random() * total;
    const index = firstIndexWhere(0, names.length - 1, (i) => (upTo[i] as number) >= target);
    return present(names[index], "item");
  };
}
