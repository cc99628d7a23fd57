/** Generates random changes of a purchase's book by staff, payout programs and restores, for property tests. */
import * as fc from "fast-check";
import type { money } from "../../../../src/features/orders/money/feature.ts";
import { referenceDigest } from "../../../../src/market/money/order-payment.ts";
import {
  type CommandGenerator,
  earlyOrderNumber,
  purchaseContext,
  requestId,
} from "../../generator.test-support.ts";

const target = fc
  .tuple(requestId, earlyOrderNumber, purchaseContext)
  .map(([id, order, context]) => ({ id, order, context }));

/** A history's first commands have these positions. */
const earlyPosition = fc.integer({ min: 1, max: 30 });
const movementId = fc.oneof(
  fc.constantFrom("p0", "p1", "o0", "r0.1"),
  earlyPosition.map((position) => `m${position}.0`),
);

const movements = fc.oneof(
  fc.constantFrom(
    { amountMinor: 5, method: "cash" },
    { amountMinor: 5, method: "bank", overpaid: true },
    { amountMinor: -5, method: "chargeback" },
    { amountMinor: 5, method: "provider", reference: "pi-2", overpaid: true },
    { amountMinor: -5, method: "provider", overpaid: true },
  ),
  movementId.map((takesBack) => ({ amountMinor: 0, takesBack })),
  movementId.map((takesBack) => ({ amountMinor: 2, method: "cash", takesBack }) as const),
);

const statements = fc.constantFrom(
  { paid: "provider", reference: "pi-1" },
  { paid: "provider", reference: "pi-2" },
  { paid: "provider" },
  { paid: "elsewhere" },
  { paid: "unpaid" },
  { paid: "elsewhere", amountMinor: 5 },
  { paid: "provider", reference: "pi-1", amountMinor: 400 },
);

const providerRefund = fc.constantFrom(
  { id: "re-1", amountMinor: 5, state: "pending", key: "payout-pi-1-0" },
  { id: "re-1", amountMinor: 5, state: "failed", key: "payout-pi-1-0" },
  { id: "re-2", amountMinor: 2, state: "done" },
);
const providerPayments = fc
  .tuple(fc.subarray(["pi-1", "pi-2"]), fc.uniqueArray(providerRefund, { selector: ({ id }) => id }))
  .map(([ids, refunds]) => ids.map((id, i) => ({ id, receivedMinor: 400, refunds: i === 0 ? refunds : [] })));

/** A restore sends only changes that fit the book. These fit any, because each movement has a new id. */
const carriedChanges = fc.nat().chain((position) => {
  const row = { id: `m${90_000 + position}.0`, amountMinor: 5, state: "done" } as const;
  const digest = referenceDigest("pi-3");
  return fc.constantFrom(
    { book: { stop: "unchecked" }, references: [] },
    { book: { movements: [{ ...row, method: "cash" }] }, references: [] },
    { book: { movements: [{ ...row, method: "provider", digest }] }, references: ["pi-3"], isCopy: true },
    { book: {}, references: [], statement: { paid: "unpaid" } },
  );
});

export const generator: CommandGenerator<typeof money> = {
  "record-movement": {
    weight: 2,
    arbitrary: fc
      .tuple(target, movements)
      .map(([named, movement]) => ({ kind: "record-movement", overpaid: false, ...named, ...movement })),
  },
  "state-payment": {
    weight: 2,
    arbitrary: fc
      .tuple(target, statements)
      .map(([named, statement]) => ({ kind: "state-payment", ...named, ...statement })),
  },
  "write-off-debt": { weight: 1, arbitrary: target.map((named) => ({ kind: "write-off-debt", ...named })) },
  "resume-purchase": { weight: 1, arbitrary: target.map((named) => ({ kind: "resume-purchase", ...named })) },
  "copy-provider": {
    weight: 2,
    arbitrary: fc
      .tuple(target, earlyPosition, providerPayments)
      .map(([named, purchaseVersion, payments]) => ({
        kind: "copy-provider",
        ...named,
        purchaseVersion,
        payments,
      })),
  },
  "refuse-claim": {
    weight: 1,
    arbitrary: fc
      .tuple(target, movementId, fc.integer({ min: 1, max: 3 }))
      .map(([named, claim, attempt]) => ({ kind: "refuse-claim", ...named, claim, attempt })),
  },
  "carry-book": {
    weight: 1,
    arbitrary: fc
      .tuple(target, carriedChanges)
      .map(([named, change]) => ({ kind: "carry-book", isCopy: false, ...named, ...change })),
  },
};
