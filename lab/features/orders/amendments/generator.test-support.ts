/**
 * Generates random commands that refund an order, reverse a refund, or change an order's metadata, for property tests.
 */

import * as fc from "fast-check";
import type { amendments } from "../../../../src/features/orders/amendments.ts";
import {
  type CommandGenerator,
  earlyOrderNumber,
  handBack,
  metadataChange,
  requestId,
} from "../../generator.test-support.ts";

export const generator: CommandGenerator<typeof amendments> = {
  refund: {
    weight: 3,
    arbitrary: fc
      .tuple(
        requestId,
        earlyOrderNumber,
        fc.nat(300),
        fc.constantFrom({}, {}, { of: "shipping" } as const, { line: 1 }),
        handBack,
      )
      .map(([id, order, refundMinor, target, paid]) => ({
        kind: "refund",
        id,
        order,
        refundMinor,
        reference: "re-1",
        ...target,
        ...paid,
      })),
  },
  "reverse-refund": {
    weight: 3,
    arbitrary: fc
      .tuple(requestId, earlyOrderNumber, fc.constantFrom(1, 1, 2))
      .map(([id, order, refundId]) => ({ kind: "reverse-refund", id, order, refundId })),
  },
  "annotate-order": {
    weight: 3,
    arbitrary: fc
      .tuple(requestId, earlyOrderNumber, metadataChange)
      .map(([id, order, metadata]) => ({ kind: "annotate-order", id, order, metadata })),
  },
};
