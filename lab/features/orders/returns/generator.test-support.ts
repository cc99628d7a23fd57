/** Generates random commands that return units of an order, for property tests. */

import * as fc from "fast-check";
import type { CommandOf } from "../../../../src/app/schema.ts";
import type { returns } from "../../../../src/features/orders/returns.ts";
import { orderNumber } from "../../../../src/lib/units.ts";
import { type CommandGenerator, handBack, requestId } from "../../generator.test-support.ts";
import { locationNames } from "../../items/generator.test-support.ts";

const returnCommand: fc.Arbitrary<CommandOf<"return-units">> = fc
  .tuple(
    requestId,
    fc.constantFrom(0, 0, 1, 2),
    fc.boolean(),
    fc.integer({ min: 1, max: 9 }),
    fc.nat(1),
    fc.option(locationNames, { freq: 2 }),
    handBack,
  )
  .map(([id, number, restock, quantity, line, location, paid]) => {
    const target = restock && location !== null && { location };
    return {
      kind: "return-units",
      id,
      order: orderNumber(number),
      lines: [{ line, quantity }],
      restock,
      ...target,
      ...paid,
    };
  });

export const generator: CommandGenerator<typeof returns> = {
  "return-units": { weight: 9, arbitrary: returnCommand },
};
