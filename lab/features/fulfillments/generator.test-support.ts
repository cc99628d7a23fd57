/** Random commands of the feature `fulfillments`. */

import * as fc from "fast-check";
import type { fulfillments } from "../../../src/features/orders/fulfillments.ts";
import { itemId } from "../../../src/lib/units.ts";
import { type CommandGenerator, earlyOrderNumber, requestId } from "../generator.test-support.ts";

export const generator: CommandGenerator<typeof fulfillments> = {
  fulfill: {
    weight: 5,
    arbitrary: fc
      .tuple(
        requestId,
        earlyOrderNumber,
        fc.boolean(),
        fc.constantFrom("", "default", "north", "south", "damaged"),
        fc.option(fc.tuple(fc.integer({ min: 1, max: 3 }), fc.constantFrom("default", "north", "south")), {
          freq: 2,
        }),
        fc.option(fc.uniqueArray(earlyOrderNumber, { maxLength: 3 }), { freq: 2 }),
      )
      .map(([id, order, isPart, location, picked, ahead]) => ({
        kind: "fulfill",
        id,
        order,
        ...(location && { location }),
        ...(ahead && { ahead }),
        ...(isPart && { lines: [{ line: 0, quantity: 1 }], tracking: "DHL 1" }),
        ...(isPart &&
          picked && { parts: [{ line: 0, id: itemId(picked[0]), quantity: 1, location: picked[1] }] }),
      })),
  },
  "change-tracking": {
    weight: 1,
    arbitrary: fc
      .tuple(requestId, earlyOrderNumber)
      .map(([id, order]) => ({ kind: "change-tracking", id, order, fulfillment: 1, tracking: "UPS 2" })),
  },
  "cancel-fulfillment": {
    weight: 2,
    arbitrary: fc
      .tuple(requestId, earlyOrderNumber)
      .map(([id, order]) => ({ kind: "cancel-fulfillment", id, order, fulfillment: 1 })),
  },
};
