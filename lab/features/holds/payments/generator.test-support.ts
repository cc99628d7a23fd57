/** Generates random commands that settle the payment of a hold, for property tests. */
import * as fc from "fast-check";
import type { CommandOf } from "../../../../src/app/schema.ts";
import type { payments } from "../../../../src/features/holds/payments.ts";
import { itemId, orderNumber, position, ticks } from "../../../../src/lib/units.ts";
import { type CommandGenerator, requestId } from "../../generator.test-support.ts";
import { holdId } from "../generator.test-support.ts";

const settleHoldCommand: fc.Arbitrary<CommandOf<"settle-hold">> = fc
  .tuple(
    requestId,
    holdId,
    fc.option(fc.constantFrom("paid", "paid again")),
    fc.constantFrom(0, 1_000),
    fc.constantFrom(0, 0, 5),
    fc.constantFrom({}, {}, { totalMinor: 1 }, { order: orderNumber(0) }),
  )
  .map(([id, hold, reference, searched, recorded, amount]) => ({
    ...amount,
    ...({
      kind: "settle-hold",
      id,
      hold,
      searched: position(searched),
      recorded: position(recorded),
    } as const),
    ...(reference !== null && { reference }),
  }));

const refusedPaymentFields = fc.constantFrom(
  {},
  { refused: { payment: 7, cause: "paid-twice" }, reference: "kept" },
);

const keepRefundCommand: fc.Arbitrary<CommandOf<"keep-refund">> = fc
  .tuple(holdId, refusedPaymentFields)
  .map(([hold, payment]) => ({
    ...payment,
    kind: "keep-refund",
    refunded: {
      ...{ hold, position: position(5), at: 1, tick: ticks(7), expires: ticks(9), totalMinor: 1 },
      shape: "single",
      lines: [{ id: itemId(2), name: "Rope", quantity: 1, priceMinor: 1 }],
      end: { how: "expired", position: position(900), at: 2, tick: ticks(9) },
      marks: { refundCause: "insufficient-stock" },
    },
  }));

export const generator: CommandGenerator<typeof payments> = {
  "settle-hold": { weight: 6, arbitrary: settleHoldCommand },
  "keep-refund": { weight: 1, arbitrary: keepRefundCommand },
  "keep-shipped-hold": {
    weight: 1,
    arbitrary: holdId.map((hold) => ({ kind: "keep-shipped-hold", hold, number: orderNumber(900) })),
  },
  "keep-shipped-key": {
    weight: 1,
    arbitrary: requestId.map((id) => ({ kind: "keep-shipped-key", id, number: orderNumber(900) })),
  },
};
