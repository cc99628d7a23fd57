/**
 * The command with which release 2.0 recorded money outside the payment provider, and the limits that it inferred. No
 * route submits it. Stored logs, resent requests and restores still bring it.
 */
import { list, optional, type RecordOf, type ValueOf, varint } from "../../../lib/codec.ts";
import { moneyMoved, paymentImplied, payoutPrompted } from "../../../market/changes/event-changes.ts";
import { command, excludeFromRetryHash } from "../../../market/core/command.ts";
import type { Feature } from "../../../market/core/feature.ts";
import { sum } from "../../../market/money/allocation/line-shares.ts";
import {
  type Balance,
  balanceOf,
  isDebtKnown,
  type OlderPurchase,
  providerRefundedAmount,
  replayEntries,
} from "../../../market/money/legacy/inferred-balance.ts";
import {
  bookedSign,
  lastSettlementByHand,
  latestOutcome,
  movementsOf,
} from "../../../market/money/legacy/older-records.ts";
import { grandTotal } from "../../../market/money/order-amounts.ts";
import { sharersMax } from "../../../market/money/purchase.ts";
import { recordChange, recordEvent } from "../../../market/state/transaction.ts";
import { eventsOfKind, movementFields } from "../../../market/tables/order-events.ts";
import type { OrderState } from "../../../market/tables/rows.ts";
import { safeDefaultsSince } from "../../../market/versions.ts";
import { checkEventLimit } from "../amendments.ts";
import type { movementRefused } from "../hand-back.ts";
import { ifRevisionField } from "../if-revision.ts";
import { recordImpliedPayment } from "../money/draft.ts";
import { staffRefusals } from "../money/staff-command.ts";
import { replyWithOrder } from "../purchase-command.ts";
import { foundOrders, loadOlderPurchase, olderCommandDefaults, purchaseBody } from "./payouts.ts";

const movementBody = {
  ...purchaseBody,
  /** Only a restore sends `insteadMinor`, because it does not carry the outcome by which that was decided. */
  ...movementFields,
  sharers: foundOrders(sharersMax),
  blockedPayments: excludeFromRetryHash(list(varint())),
  /**
   * What payments and refunds have booked under the corrected method, in the corrected direction. The front-end reads it
   * from the journal. It only ever grows, so an outdated figure allows no more than the current one.
   */
  bookedMinor: excludeFromRetryHash(optional(64, varint())),
  ...ifRevisionField,
};
type MovementRequest = RecordOf<typeof movementBody>;

/** How much of the earlier movements in the other direction a correction may take back. */
function correctableAmount(states: readonly OrderState[], isIn: boolean): number {
  const standing = states
    .flatMap(movementsOf)
    .filter((event) => bookedSign(event) === (isIn ? -1 : 1))
    .map(({ amountMinor, insteadMinor = 0 }) => amountMinor + insteadMinor);
  if (!isIn) return sum(standing);
  // While the provider holds money, it would refund whatever comes in beyond the buyer's debt.
  const { debtMinor, heldMinor } = replayEntries(states);
  return Math.min(-sum(standing), heldMinor > 0 ? debtMinor : Number.POSITIVE_INFINITY);
}

/** What is left under the corrected method, in the corrected direction, after the movements and their corrections. */
function bookedAmount(states: readonly OrderState[], request: MovementRequest): number {
  if (request.bookedMinor === undefined) return Number.POSITIVE_INFINITY;
  const [corrected, sign] = [request.formerMethod ?? request.method, bookedSign(request)];
  const moved = states
    .flatMap((state) => eventsOfKind(state, "money-moved"))
    .filter((event) => bookedSign(event) === sign)
    .map(({ amountMinor, method = "unspecified", formerMethod }) =>
      method === corrected ? amountMinor : formerMethod === corrected ? -amountMinor : 0,
    );
  return Math.max(0, request.bookedMinor + sign * sum(moved));
}

/** What the buyer owes, or, if negative, the shop. It includes what the provider is known to have refunded in excess. */
function netDebt(
  states: readonly OrderState[],
  { owedBy, amountMinor = 0, providerRefundsMinor }: Balance,
): number {
  const excessMinor =
    (providerRefundedAmount(states) ?? 0) - (providerRefundsMinor ?? Number.POSITIVE_INFINITY);
  return (owedBy === "shop" ? -amountMinor : amountMinor) + Math.max(0, excessMinor);
}

/** What the shop owes by its own records, because the provider holds too little to refund it. */
const beyondProvider = (states: readonly OrderState[]): number =>
  Math.max(0, -replayEntries(states).debtMinor);

/**
 * Whether a payout program has announced a transfer, or added up the provider's failed ones. Such a program compares the
 * two books, and so sees a movement. Any other may go by the feed's refunds, and pay one again unless it is corrected.
 */
const wasCompared = (states: readonly OrderState[]): boolean =>
  states
    .flatMap((state) => eventsOfKind(state, "payout-recorded"))
    .some(({ cause, failedMinor }) => cause === "transferring" || failedMinor > 0);

/** The largest amount that may move, and what forbids more. */
function limitOf(
  purchase: OlderPurchase,
  { amountMinor, correction, formerMethod, sharers }: MovementRequest,
): Omit<ValueOf<typeof movementRefused>, "reason"> {
  const [{ states }, isIn] = [purchase, amountMinor > 0];
  // No program pays for a change of method, or after a settlement by hand.
  if (formerMethod ?? lastSettlementByHand(states))
    return {
      obstacle: "exceeds-movements",
      availableMinor: sum(states.map(({ order }) => grandTotal(order))),
    };
  if (correction)
    return { obstacle: "exceeds-movements", availableMinor: Math.max(0, correctableAmount(states, isIn)) };
  const balance = balanceOf(purchase, sharers.length > 0);
  const isKnown = isDebtKnown(states, balance);
  const owedMinor = isKnown ? Math.max(0, Math.sign(amountMinor) * netDebt(states, balance)) : 0;
  const availableMinor =
    isIn || wasCompared(states) ? owedMinor : Math.min(owedMinor, beyondProvider(states));
  const mayProviderPay =
    availableMinor < owedMinor ||
    balance.providerRefundsMinor ||
    latestOutcome(states)?.reason === "transferring";
  const ordinary = isKnown ? "exceeds-debt" : "unknown-balance";
  return { obstacle: !isIn && mayProviderPay ? "provider-refunds" : ordinary, availableMinor };
}

/** The records explain what the provider cannot pay. A program has reported any further debt as a transfer not made. */
function replacedRefunds(
  states: readonly OrderState[],
  { amountMinor, correction, formerMethod }: MovementRequest,
): number {
  if (correction ?? formerMethod ?? lastSettlementByHand(states)) return 0;
  return Math.max(0, -amountMinor - beyondProvider(states));
}

const moveMoney = command({
  ...olderCommandDefaults,
  kind: "move-money",
  code: 77,
  since: safeDefaultsSince,
  body: movementBody,
  problem: ({ amountMinor }) => (amountMinor === 0 ? "a movement needs an amount" : undefined),
  refusals: staffRefusals,
  changes: [moneyMoved, paymentImplied, payoutPrompted],
  decide(transaction, request) {
    const found = loadOlderPurchase(transaction, request);
    if (found.reason !== undefined) return found;
    const { order, amountMinor, correction, formerMethod, method, blockedPayments } = request;
    if (found.named.order.side !== "buy")
      return { reason: "payment-not-applicable", obstacle: "sell-order" } as const;
    // The money of a movement that a restore repeats has moved, whatever the restored market would allow.
    const isCarried = transaction.actor?.carriedFrom !== undefined;
    if (!isCarried) {
      const tooMany = checkEventLimit(found.named, "money-moved");
      if (tooMany !== undefined) return tooMany;
      const { obstacle, availableMinor: limitMinor } = limitOf({ ...found, blockedPayments }, request);
      const availableMinor = Math.min(limitMinor, bookedAmount(found.states, request));
      if (Math.abs(amountMinor) > availableMinor)
        return { reason: "movement-refused", obstacle, availableMinor } as const;
    }
    const insteadMinor = isCarried ? request.insteadMinor : replacedRefunds(found.states, request);
    const changed = recordEvent(transaction, found.named, {
      kind: "money-moved",
      order,
      amountMinor,
      ...(insteadMinor && { insteadMinor }),
      ...(correction && { correction }),
      ...(formerMethod && { formerMethod }),
      ...(method && { method }),
    });
    recordImpliedPayment(transaction, found.named, changed);
    if (formerMethod === undefined) recordChange(transaction, payoutPrompted, { orders: [order] });
    return replyWithOrder(transaction, request);
  },
  describe: ({ order, amountMinor }) => `record a movement of ${amountMinor} for order ${order}`,
});

export const movements = {
  name: "movements",
  tables: [],
  commands: [moveMoney],
  queries: [],
} as const satisfies Feature;
