/** Generates random commands that exchange an order's units for others, for property tests. */

import * as fc from "fast-check";
import type { exchanges } from "../../../../src/features/orders/exchanges.ts";
import type { Hash128 } from "../../../../src/lib/hash128.ts";
import { type CommandGenerator, earlyOrderNumber, handBack } from "../../generator.test-support.ts";
import { placeCommand } from "../generator.test-support.ts";

const offerId = fc.nat(30).map((word): Hash128 | undefined => (word <= 6 ? [word, 0, 0, 9] : undefined));

export const generator: CommandGenerator<typeof exchanges> = {
  exchange: {
    weight: 5,
    arbitrary: fc
      .tuple(placeCommand, earlyOrderNumber, fc.boolean(), offerId, handBack)
      .map(([{ side: _, ...purchase }, order, restock, offer, paid]) => ({
        ...purchase,
        ...paid,
        kind: "exchange",
        order,
        ...(offer && { offer }),
        returned: { lines: [{ line: 0, quantity: 1 }], restock },
      })),
  },
};
