/** Generates the commands about money that release 2.0 sent, for property tests. Resends and restores still bring them. */
import * as fc from "fast-check";
import type { movements } from "../../../../src/features/orders/legacy/movements.ts";
import type { payouts } from "../../../../src/features/orders/legacy/payouts.ts";
import { orderNumber } from "../../../../src/lib/units.ts";
import {
  type CommandGenerator,
  earlyOrderNumber,
  earlyOrders,
  requestId,
} from "../../generator.test-support.ts";

const target = fc
  .tuple(requestId, earlyOrderNumber)
  .map(([id, order]) => ({ id, order, purchase: earlyOrders }));

const payments = [
  { paid: "provider", reference: "pi-1" },
  { paid: "provider", reference: "pi-2" },
  { paid: "provider", reference: "pi-2", droppedSharer: orderNumber(900) },
  { paid: "provider" },
  { paid: "elsewhere" },
  { paid: "unpaid" },
  { paid: "elsewhere", amountMinor: 5 },
  { paid: "provider", reference: "pi-1", amountMinor: 400 },
] as const;

const outcomes = [
  { outcome: "settled", amountMinor: 0 },
  { outcome: "settled", amountMinor: 0, purchaseVersion: 1 },
  { outcome: "failed", amountMinor: 5, failedMinor: 5 },
  { outcome: "unknown", cause: "no-payment", amountMinor: 0 },
  { outcome: "unknown", cause: "transferring", amountMinor: 5, transferKey: "payout-pi-1-0" },
] as const;

const amounts = [
  { amountMinor: 5 },
  { amountMinor: -5 },
  { amountMinor: -2, correction: true },
  { amountMinor: 2, correction: true },
  { amountMinor: 5, formerMethod: "unspecified" },
] as const;

export const generator: CommandGenerator<typeof payouts | typeof movements> = {
  "move-money": {
    weight: 2,
    arbitrary: fc.tuple(target, fc.constantFrom(...amounts)).map(([named, amount]) => ({
      kind: "move-money",
      ...named,
      ...amount,
      sharers: [],
      blockedPayments: [],
    })),
  },
  "set-payment": {
    weight: 2,
    arbitrary: fc
      .tuple(target, fc.constantFrom(...payments))
      .map(([named, payment]) => ({ kind: "set-payment", ...named, ...payment, sharers: [] })),
  },
  "settle-by-hand": { weight: 1, arbitrary: target.map((named) => ({ kind: "settle-by-hand", ...named })) },
  "record-payout": {
    weight: 1,
    arbitrary: fc
      .tuple(target, fc.constantFrom(...outcomes))
      .map(([named, outcome]) => ({ kind: "record-payout", ...named, ...outcome })),
  },
};
