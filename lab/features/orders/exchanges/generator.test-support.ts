/** Random commands of the feature `exchanges`. */

import fc from "fast-check";
import type { exchanges } from "../../../../src/features/orders/exchanges.ts";
import { type CommandGenerator, earlyOrder } from "../../generator.test-support.ts";
import { placeCommand } from "../generator.test-support.ts";

export const generator: CommandGenerator<typeof exchanges> = {
  exchange: {
    weight: 5,
    arbitrary: fc
      .tuple(placeCommand, earlyOrder, fc.boolean())
      .map(([{ side: _, ...purchase }, order, restock]) => ({
        ...purchase,
        kind: "exchange",
        order,
        returned: { lines: [{ line: 0, quantity: 1 }], restock },
      })),
  },
};
