/**
 * Reads the records of release 2.0 and earlier ones as steps of the book: statements about payments, movements with
 * corrections by amount, a payout program's outcomes, and settlements by hand. Those releases inferred what the provider
 * had done. The results of this file must never change, because later commands refer to them.
 */
import { eventsOfKind, type OrderEvent } from "../../tables/order-events.ts";
import type { OrderHistory, OrderState } from "../../tables/rows.ts";
import { sum } from "../allocation/line-shares.ts";
import type { BookStep, Movement } from "../book-step.ts";
import {
  bookEventsOf,
  chargedAmount,
  currentDigest,
  paymentAmount,
  paymentWay,
  statedWay,
} from "../order-payment.ts";
import { owedAmount, type PurchaseOrders, parentOf } from "../purchase.ts";
import {
  balanceOf,
  isDebtKnown,
  providerRefundedAmount,
  replayEntries,
  reportedDebt,
} from "./inferred-balance.ts";
import {
  lastSettlementByHand,
  latestOutcome,
  providerBalance,
  statesBefore,
  statesWithPaymentsBefore,
} from "./older-records.ts";

type States = readonly OrderState[];

const isOlder = (event: OrderEvent): boolean =>
  event.kind === "payment-changed"
    ? event.book === undefined
    : event.kind === "money-moved" || event.kind === "payout-recorded" || event.kind === "purchase-settled";

const isOlderCorrection = (event: OrderEvent): boolean =>
  event.kind === "refund-reversed" || (event.kind === "refund-corrected" && !event.keepsMethod);

function statedElsewhereBefore(history: OrderHistory, position: number): number {
  const [state] = statesBefore([{ cancellation: undefined, ...history }], position);
  return state !== undefined && statedWay(state) === "elsewhere" ? paymentAmount(state) : 0;
}

function amountsOf(history: OrderHistory, event: OrderEvent): readonly Partial<Movement>[] {
  if (event.kind === "payment-changed") {
    const amountMinor =
      statedElsewhereBefore(history, event.position + 1) - statedElsewhereBefore(history, event.position);
    return amountMinor === 0 ? [] : [{ amountMinor, isOwn: true }];
  }
  if (event.kind !== "money-moved") return [];
  const { amountMinor, correction, formerMethod } = event;
  if (formerMethod === undefined) return [{ amountMinor, ...(correction && { corrects: "amount" }) }];
  return [
    { amountMinor: -amountMinor, method: formerMethod, corrects: "method" },
    { amountMinor, corrects: "method" },
  ];
}

/** The older movements of one order outside the provider. Each has the amount that the cash book shows for its command. */
export const olderMovementsOf = (history: OrderHistory): readonly Movement[] =>
  (history.events ?? [])
    .filter(isOlder)
    .flatMap((event) => amountsOf(history, event).map((row) => ({ event, row })))
    .map(({ event: { order, position, at }, row }, i) => ({
      ...({ id: `o${order}.${i + 1}`, order, position, at, amountMinor: 0, state: "done" } as const),
      ...row,
    }));

const wayOf = (states: States, state: OrderState) => paymentWay(state, parentOf(states, state));

const unstatedDifferences = (states: States): number =>
  sum(
    states.map((state) =>
      state.order.details?.exchange && !wayOf(states, state) ? Math.max(0, chargedAmount(state)) : 0,
    ),
  );

/** The debt as the book would have it, if the provider had refunded nothing. */
function debtWithoutRefunds(states: States): number {
  const isPaidThere = (state: OrderState): boolean =>
    (wayOf(states, state) ?? (state.order.details?.exchange ? "unpaid" : "provider")) === "provider";
  return (
    providerBalance(states) -
    sum(states.filter(isPaidThere).map((state) => Math.max(0, paymentAmount(state))))
  );
}

/** The last outcome that named a debt. After a settlement by hand, programs no longer compared the books. */
function lastComparison(states: States) {
  const settlements = states.flatMap((state) => eventsOfKind(state, "purchase-settled"));
  const firstSettlement = Math.min(...settlements.map(({ position }) => position));
  return states
    .flatMap((state) => eventsOfKind(state, "payout-recorded"))
    .filter((event) => event.position < firstSettlement && reportedDebt(event) !== undefined)
    .sort((a, b) => a.position - b.position)
    .at(-1);
}

/** Whether the purchase named payments before this position, and names none of them now. */
function arePaymentsReplaced(states: States, position: number): boolean {
  const digestsOf = (some: States) => new Set(some.flatMap((state) => currentDigest(state) ?? []));
  const before = digestsOf(statesWithPaymentsBefore(states, position));
  return before.size > 0 && before.isDisjointFrom(digestsOf(states));
}

/** Whether a correction after the position `since` has withdrawn a card refund that the provider may have made. */
function mayHaveRefundedMore(states: States, since: number, confirmedMinor: number): boolean {
  const dueBefore = (position: number): number => {
    const earlier = statesWithPaymentsBefore(states, position);
    return [...earlier, ...states].some((state) => currentDigest(state) !== undefined)
      ? replayEntries(earlier).refundsMinor
      : 0;
  };
  return states
    .flatMap(({ events = [] }) => events)
    .filter(
      (event) => event.position > since && (event.kind === "payment-changed" || isOlderCorrection(event)),
    )
    .some(({ position }) => dueBefore(position) > Math.max(confirmedMinor, dueBefore(position + 1)));
}

/** Whether the older records leave the debt, or what the provider has refunded, in doubt. */
function isInDoubt(purchase: PurchaseOrders, debtMinor: number): boolean {
  const { states } = purchase;
  const [balance, outcome] = [balanceOf(purchase, false), latestOutcome(states)];
  if (outcome?.reason === "transferring" || outcome?.transferKey !== undefined) return true;
  if (!isDebtKnown(states, balance)) {
    // An assumed payment has a stop of its own.
    const [first] = states;
    const isAssumed = first !== undefined && chargedAmount(first) > 0 && wayOf(states, first) === undefined;
    const isReopened =
      lastSettlementByHand(states) !== undefined || states.some((state) => owedAmount(state) > 0);
    return !isAssumed || isReopened || unstatedDifferences(states) > 0;
  }
  if (balance.providerRefundsMinor !== undefined) return providerRefundedAmount(states) === undefined;
  return debtMinor !== (balance.owedBy === "shop" ? -1 : 1) * (balance.amountMinor ?? 0);
}

/** What concerns the whole purchase: what a program has confirmed at the provider, a write-off, and a stop. */
export function olderStepsOf({ states: all, missingOrders }: PurchaseOrders): readonly BookStep[] {
  // Commands of older kinds are refused once the book has a change of its own.
  const end = Math.min(Number.MAX_SAFE_INTEGER, ...all.flatMap(bookEventsOf).map(({ position }) => position));
  const hasOlder = ({ events = [] }: OrderState): boolean =>
    events.some((event) => isOlder(event) || isOlderCorrection(event));
  const mayBeOlder = all.length > 1 || all.some(hasOlder);
  const states = mayBeOlder ? statesWithPaymentsBefore(all, end) : [];
  const order = states[0]?.order.number;
  if (order === undefined || !(states.some(hasOlder) || unstatedDifferences(states) > 0)) return [];

  const steps: BookStep[] = [];
  const debtBefore = (position: number): number =>
    debtWithoutRefunds(statesWithPaymentsBefore(states, position));
  const [compared, settlement] = [lastComparison(states), lastSettlementByHand(states)];
  const confirmedMinor = compared ? (reportedDebt(compared) ?? 0) - debtBefore(compared.position) : 0;
  // As in the book, refunds go with a payment that is replaced, and a person must look.
  const isReplaced =
    confirmedMinor > 0 && compared !== undefined && arePaymentsReplaced(states, compared.position);
  const refundedMinor = isReplaced ? 0 : confirmedMinor;
  const writtenOffMinor = settlement ? debtBefore(settlement.position) + refundedMinor : 0;
  if (compared !== undefined) {
    const { position, at, outcome, cause } = compared;
    // A program of 2.0 also counted payments for exchanges that no order names. A copy that lacks them must stop.
    const differencesMinor = isReplaced ? 0 : unstatedDifferences(statesWithPaymentsBefore(states, position));
    const paidMinor = Math.max(
      0,
      -refundedMinor,
      differencesMinor - Math.max(0, reportedDebt(compared) ?? 0),
    );
    const movements = [-refundedMinor - paidMinor, paidMinor].map(
      (amountMinor, i) =>
        ({
          id: `p${order}.${i + 1}`,
          order,
          position,
          at,
          amountMinor,
          method: "provider",
          state: "done",
        }) as const,
    );
    steps.push({
      position,
      movements: movements.filter(({ amountMinor }) => amountMinor !== 0),
      ...((outcome === "failed" || outcome === "refused") && cause === undefined && { stop: "failed" }),
    });
  }
  if (settlement !== undefined) {
    const { position, at } = settlement;
    const movement = { id: `w${order}`, order, position, at, amountMinor: writtenOffMinor } as const;
    steps.push({ position, movements: [{ ...movement, method: "written-off", state: "done" }] });
  }
  const debtMinor = debtWithoutRefunds(states) + refundedMinor - writtenOffMinor;
  const isWithdrawn = mayHaveRefundedMore(states, (settlement ?? compared)?.position ?? 0, refundedMinor);
  if (isReplaced || isWithdrawn || isInDoubt({ states, missingOrders }, debtMinor))
    steps.push({ position: end - 0.5, stop: "unchecked" });
  return steps;
}
