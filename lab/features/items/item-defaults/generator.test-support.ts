/** Generates random `set-item-defaults` commands for property tests. */

import * as fc from "fast-check";
import type { itemDefaults } from "../../../../src/features/items/item-defaults.ts";
import { type CommandGenerator, requestId } from "../../generator.test-support.ts";

const optionalDefaultFields = fc.record(
  {
    keepsShipping: fc.constant(true as const),
    coversBundles: fc.boolean(),
    saleUnitsPerBuyer: fc.option(fc.integer({ min: 1, max: 3 })),
  },
  { requiredKeys: [] },
);

export const generator: CommandGenerator<typeof itemDefaults> = {
  "set-item-defaults": {
    weight: 2,
    arbitrary: fc
      .tuple(requestId, fc.boolean(), optionalDefaultFields)
      .map(([id, requiresShipping, later]) => ({
        kind: "set-item-defaults",
        id,
        requiresShipping,
        ...later,
      })),
  },
};
