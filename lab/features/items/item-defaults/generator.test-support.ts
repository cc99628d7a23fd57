/** Random commands of the feature `item-defaults`. */

import fc from "fast-check";
import type { itemDefaults } from "../../../../src/features/items/item-defaults.ts";
import { type CommandGenerator, requestId } from "../../generator.test-support.ts";

export const generator: CommandGenerator<typeof itemDefaults> = {
  "set-item-defaults": {
    weight: 2,
    arbitrary: fc
      .tuple(requestId, fc.boolean())
      .map(([id, requiresShipping]) => ({ kind: "set-item-defaults", id, requiresShipping })),
  },
};
