/** Generates random corrections of refunds, for property tests. */
import * as fc from "fast-check";
import type { corrections } from "../../../../src/features/orders/corrections.ts";
import { orderNumber } from "../../../../src/lib/units.ts";
import {
  type CommandGenerator,
  earlyOrderNumber,
  purchaseContext,
  requestId,
} from "../../generator.test-support.ts";

const whatIsRight = fc.oneof(
  fc.nat(300).map((refundMinor) => ({ refundMinor })),
  fc.constantFrom({ refundMinor: 0 }, { paidElsewhere: true, reference: "re-2" }, { of: "order" } as const, {
    line: 1,
  }),
  purchaseContext.map((context) => ({ paidElsewhere: true, context })),
  fc.nat(30).map((purchaseVersion) => ({
    paidElsewhere: true,
    purchase: [orderNumber(0), orderNumber(1)],
    purchaseVersion,
  })),
);

export const generator: CommandGenerator<typeof corrections> = {
  "correct-refund": {
    weight: 3,
    arbitrary: fc
      .tuple(requestId, earlyOrderNumber, fc.constantFrom(1, 1, 2), fc.boolean(), whatIsRight)
      .map(([id, order, refundId, freedPaidElsewhere, right]) => ({
        kind: "correct-refund",
        id,
        order,
        refundId,
        freedPaidElsewhere,
        ...right,
      })),
  },
};
