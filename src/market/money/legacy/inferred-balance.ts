/**
 * Infers who owes whom as release 2.0 did, which kept no record of the provider's refunds. Only the replay of older
 * commands, the reader of older records and the cash book's older rows use it.
 */
import { eventsOfKind } from "../../tables/order-events.ts";
import type { OrderState } from "../../tables/rows.ts";
import { sum } from "../allocation/line-shares.ts";
import { refundSteps } from "../order-amounts.ts";
import {
  chargedAmount,
  currentDigest,
  paymentAmount,
  paymentWay,
  statedWay,
  uncollectedAmount,
} from "../order-payment.ts";
import { owedAmount, type PurchaseOrders, parentOf } from "../purchase.ts";
import {
  droppedSharerOf,
  isPayable,
  lastMoneyChange,
  lastSettlementByHand,
  latestOutcome,
  movementsOf,
  payableAmount,
  payableDifference,
  statesBefore,
  statesBeforeStatements,
  statesWithPaymentsBefore,
} from "./older-records.ts";

export interface OlderPurchase extends PurchaseOrders {
  /** Digests of former payments from which no program can have paid this purchase's refunds, because they were shared. */
  readonly blockedPayments?: readonly number[];
}

export interface Balance {
  readonly owedBy: "buyer" | "shop" | "nobody" | "unknown";
  /** The debt of the buyer or the shop. It is positive. */
  readonly amountMinor?: number;
  /**
   * What the provider should have refunded in all, while no payout program has confirmed it. A debt beside it holds
   * once the provider has refunded exactly this.
   */
  readonly providerRefundsMinor?: number;
}

type States = readonly OrderState[];
type Outcome = NonNullable<ReturnType<typeof latestOutcome>>;

const unknown: Balance = { owedBy: "unknown" };
const nobody: Balance = { owedBy: "nobody" };

/** In this file, a debt is positive if the buyer owes it, and negative if the shop does. */
const balanceWith = (debtMinor: number): Balance =>
  debtMinor === 0 ? nobody : { owedBy: debtMinor > 0 ? "buyer" : "shop", amountMinor: Math.abs(debtMinor) };

/** What the provider should have received for the order. An unstated payment counts, as it does for payout programs. */
const receivedByProvider = (state: OrderState): number =>
  (statedWay(state) ?? "provider") === "provider" ? Math.max(0, paymentAmount(state)) : 0;

const usesProvider = (states: States): boolean => states.some((state) => receivedByProvider(state) > 0);

const hasUnstatedPayment = (states: States): boolean =>
  states.some(
    (state) => chargedAmount(state) > 0 && paymentWay(state, parentOf(states, state)) === undefined,
  );

/** What a charge, a refund or a movement adds to the debt, and to the money at the provider. */
interface Entry {
  readonly position: number;
  debtMinor: number;
  readonly receivedMinor: number;
  /** What the shop has paid in place of a refund by the provider, which therefore still holds that money. */
  readonly insteadMinor?: number;
}

/** A late payment shares its position with the movement out that it follows. */
const byOccurrence = (a: Entry, b: Entry): number =>
  a.position - b.position || a.receivedMinor - b.receivedMinor;

/**
 * A payment at the provider is dated at its order. But a part that was stated after money went out may replace that
 * money, so it is dated there. Otherwise the replay would count both for a while, and refund the excess. `paidOutAt` has
 * the positions of the purchase's movements out, newest first.
 */
function latePayments(state: OrderState, paidOutAt: readonly number[]): readonly Entry[] {
  let restMinor = receivedByProvider(state);
  return paidOutAt.flatMap((position) => {
    const [earlier] = restMinor > 0 ? statesBefore([state], position) : [];
    const lateMinor = earlier ? restMinor - receivedByProvider(earlier) : 0;
    if (lateMinor <= 0) return [];
    restMinor -= lateMinor;
    return { position, debtMinor: -lateMinor, receivedMinor: lateMinor };
  });
}

/** The order's charge, refunds and movements, as if each had been recorded rightly at once: a correction joins what it corrects. */
function entriesOf(state: OrderState, paidOutAt: readonly number[]): readonly Entry[] {
  const refunds = new Map<number, Entry>();
  for (const step of refundSteps(state)) {
    const original = refunds.get(step.corrects ?? step.freedBy ?? step.refundId);
    const entry = original ?? { position: step.position, debtMinor: 0, receivedMinor: 0 };
    if (isPayable(step)) entry.debtMinor -= step.refundMinor;
    refunds.set(step.refundId, entry);
  }
  const late = latePayments(state, paidOutAt);
  const lateMinor = sum(late.map(({ receivedMinor }) => receivedMinor));
  const charge: Entry = {
    position: state.order.position,
    debtMinor: uncollectedAmount(state) - payableDifference(state) + lateMinor,
    receivedMinor: receivedByProvider(state) - lateMinor,
  };
  const movements = movementsOf(state).map(({ position, amountMinor, insteadMinor = 0 }) => ({
    position,
    debtMinor: -amountMinor,
    receivedMinor: 0,
    insteadMinor,
  }));
  return [charge, ...late, ...new Set(refunds.values()), ...movements];
}

/** The part of a debt that the provider refunds: what the shop owes, as far as the provider holds money. */
const providerRefundOf = (debtMinor: number, heldMinor: number): number =>
  Math.min(Math.max(0, -debtMinor), heldMinor);

/**
 * Works out the debt from the market's records alone. A refund first lowers what the buyer owes, and the provider pays
 * the rest as far as it holds money. The sequence matters, because a refund may have left before a later charge.
 */
export function replayEntries(
  states: States,
): Readonly<Record<"debtMinor" | "heldMinor" | "refundsMinor", number>> {
  const paidOutAt = states
    .flatMap(movementsOf)
    .flatMap(({ position, amountMinor }) => (amountMinor < 0 ? position : []))
    .sort((a, b) => b - a);
  let [debtMinor, heldMinor, refundsMinor] = [0, 0, 0];
  for (const entry of states.flatMap((state) => entriesOf(state, paidOutAt)).sort(byOccurrence)) {
    debtMinor += entry.debtMinor;
    heldMinor += entry.receivedMinor;
    const unmadeMinor = Math.min(entry.insteadMinor ?? 0, refundsMinor);
    const refundMinor = providerRefundOf(debtMinor - unmadeMinor, heldMinor + unmadeMinor) - unmadeMinor;
    debtMinor += refundMinor;
    heldMinor -= refundMinor;
    refundsMinor += refundMinor;
  }
  return { debtMinor, heldMinor, refundsMinor };
}

/** A refund that was withdrawn counts, because it may have been paid before. */
function mayProviderHaveRefunded(states: States): boolean {
  const hasWithdrawn = states
    .flatMap(refundSteps)
    .some((step) => step.kind === "reversal" && isPayable(step));
  return usesProvider(states) && (hasWithdrawn || replayEntries(states).refundsMinor > 0);
}

const digestsOf = (states: States): readonly number[] =>
  states.flatMap((state) => currentDigest(state) ?? []);

/** The balance while no payout program has compared the present figures with the provider's. */
function recordedBalance({ states, blockedPayments = [] }: OlderPurchase): Balance {
  const [{ debtMinor, refundsMinor }, named] = [replayEntries(states), digestsOf(states)];
  const refundedEarlier = statesBeforeStatements(states)
    .filter(mayProviderHaveRefunded)
    .flatMap(digestsOf)
    .filter((digest) => !blockedPayments.includes(digest));
  // The refunds of a payment that a correction has removed may have reached the buyer or a stranger.
  if (refundedEarlier.some((digest) => !named.includes(digest))) return unknown;
  const unconfirmed: Balance = { ...unknown, providerRefundsMinor: refundsMinor };
  if (hasUnstatedPayment(states)) return refundsMinor > 0 && debtMinor >= 0 ? unconfirmed : unknown;
  if (refundedEarlier.length === 0 && !mayProviderHaveRefunded(states)) return balanceWith(debtMinor);
  return debtMinor === 0 ? unconfirmed : { ...balanceWith(debtMinor), providerRefundsMinor: refundsMinor };
}

const outcomesOf = (states: States) => states.flatMap((state) => eventsOfKind(state, "payout-recorded"));

/** The position at which a program or staff last said that nothing was open, or 0 if none has. */
const lastConfirmation = (states: States): number =>
  Math.max(0, ...outcomesOf(states).map((each) => (each.outcome === "settled" ? each.position : 0)));

/** The ids of the order's refunds that were first granted after `position`, and of their replacements. */
function refundsGrantedAfter(state: OrderState, position: number): ReadonlySet<number> {
  const ids = new Set<number>();
  for (const { kind, refundId, corrects, position: at } of refundSteps(state))
    if (kind !== "reversal" && (corrects === undefined ? at > position : ids.has(corrects)))
      ids.add(refundId);
  return ids;
}

/**
 * Whether the confirmation at `position` is in doubt because a refund has since been marked as paid elsewhere. A later
 * refund for which the provider had no money left casts no doubt, because only staff could pay it.
 */
function isDoubtedByMark(states: States, position: number): boolean {
  const marks = states.flatMap((state) => {
    const later = refundsGrantedAfter(state, position);
    return eventsOfKind(state, "refund-corrected")
      .filter((each) => each.position > position)
      .filter(({ withdrawn, replacement }) => withdrawn?.paidElsewhere === false && replacement.paidElsewhere)
      .map((each) => ({ at: each.position, wasConfirmed: !later.has(each.refundId) }));
  });
  if (marks.length === 0) return false;
  const afterMarks = statesBefore(states, Math.max(...marks.map(({ at }) => at)) + 1);
  return marks.some(({ wasConfirmed }) => wasConfirmed) || replayEntries(afterMarks).heldMinor > 0;
}

/**
 * What the provider had refunded when a program or staff last said that nothing was open. It is undefined if that is in
 * doubt now: a transfer has failed, a refund has turned out to be paid elsewhere, or a payment's id was replaced.
 */
export function providerRefundedAmount(states: States): number | undefined {
  const position = lastConfirmation(states);
  if (position === 0) return 0;
  const [compared, named] = [statesWithPaymentsBefore(states, position), digestsOf(states)];
  const hasFailed = outcomesOf(states).some(
    (each) => each.position > position && (each.outcome === "failed" || each.cause === "late-failure"),
  );
  const isPaidOtherwise = isDoubtedByMark(states, position);
  if (hasFailed || isPaidOtherwise || digestsOf(compared).some((digest) => !named.includes(digest)))
    return undefined;
  // A program sets a late refund off against a new charge, which the replay then shows as a debt.
  const { refundsMinor, debtMinor } = replayEntries(compared);
  return Math.max(0, refundsMinor - Math.max(0, debtMinor));
}

/** The debt that a payout program found, if it could tell. */
export function reportedDebt({
  outcome,
  amountMinor,
}: Pick<Outcome, "outcome" | "amountMinor">): number | undefined {
  if (outcome === "settled") return 0;
  if (outcome === "unknown" || amountMinor === 0) return undefined;
  return outcome === "shortfall" ? amountMinor : -amountMinor;
}

/** `isShared` says whether an order of another purchase names one of this purchase's payments. */
export function balanceOf(purchase: OlderPurchase, isShared: boolean): Balance {
  const { states, missingOrders } = purchase;
  if (states[0]?.order.side === "sell") return nobody;
  const [settlement, payout] = [lastSettlementByHand(states), latestOutcome(states)];
  if (settlement !== undefined)
    return settlement.position > lastMoneyChange(states) && payout?.reason !== "late-failure"
      ? nobody
      : unknown;
  const isInDoubt = (state: OrderState): boolean =>
    droppedSharerOf(state) !== undefined || owedAmount(state) > 0;
  if (isShared || missingOrders.length > 0 || states.some(isInDoubt)) return unknown;
  if (payout === undefined) return recordedBalance(purchase);

  const compared = statesBefore(states, payout.position);
  // A purchase that was not paid through the provider has no payment for a program to find.
  if (payout.reason === "no-payment" && !(usesProvider(compared) && usesProvider(states)))
    return recordedBalance(purchase);
  const debtMinor = reportedDebt(payout);
  if (debtMinor === undefined) return unknown;
  const isExplained = debtMinor === replayEntries(compared).debtMinor;
  // What the provider lacks for an unstated payment may have been paid in another way.
  if (payout.current)
    return debtMinor > 0 && !isExplained && hasUnstatedPayment(states) ? unknown : balanceWith(debtMinor);
  // If the program found what the records do not explain, such as a failed transfer, only its next outcome can tell.
  return isExplained ? recordedBalance(purchase) : unknown;
}

/** Whether the debts are known, at least once the provider has made its refunds. */
export const isDebtKnown = (states: States, { owedBy, providerRefundsMinor }: Balance): boolean =>
  owedBy !== "unknown" || (providerRefundsMinor !== undefined && !hasUnstatedPayment(states));

/** Whether the order's own history leaves money open. */
function isUnsettled(state: OrderState): boolean {
  if (state.order.side !== "buy") return false;
  const last = latestOutcome([state]);
  if (last === undefined) return lastMoneyChange([state]) > 0 || uncollectedAmount(state) > 0;
  return !last.current || last.outcome !== "settled" || owedAmount(state) > 0 || uncollectedAmount(state) > 0;
}

/** A refund counts as unpaid until a payout program has confirmed it, or staff have said that they paid it. */
export function hasUnpaidRefund(purchase: PurchaseOrders): boolean {
  const { states, missingOrders } = purchase;
  if (!states.some(isUnsettled) && missingOrders.length === 0) return false;
  // No program confirms a refund of a shared payment, so the answer does not depend on the sharers.
  const { owedBy, providerRefundsMinor } = balanceOf(purchase, false);
  if (owedBy === "shop") return true;
  if (providerRefundsMinor !== undefined) return providerRefundsMinor > (providerRefundedAmount(states) ?? 0);
  // The balance is also unknown if nobody said how an order was paid, although nothing was refunded.
  return (
    owedBy === "unknown" &&
    (payableAmount(states) > 0 || missingOrders.length > 0 || states.some((state) => owedAmount(state) > 0))
  );
}
