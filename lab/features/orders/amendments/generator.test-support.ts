/** Random commands of the feature `amendments`. */

import fc from "fast-check";
import type { amendments } from "../../../../src/features/orders/amendments.ts";
import {
  type CommandGenerator,
  earlyOrder,
  metadataChange,
  requestId,
} from "../../generator.test-support.ts";

export const generator: CommandGenerator<typeof amendments> = {
  refund: {
    weight: 3,
    arbitrary: fc
      .tuple(requestId, earlyOrder, fc.nat(300))
      .map(([id, order, refundMinor]) => ({ kind: "refund", id, order, refundMinor, reference: "re-1" })),
  },
  "annotate-order": {
    weight: 3,
    arbitrary: fc
      .tuple(requestId, earlyOrder, metadataChange)
      .map(([id, order, metadata]) => ({ kind: "annotate-order", id, order, metadata })),
  },
};
