/** Works out a purchase's figures for the API, and whether it needs staff. Undefined fields are not serialized. */

import { present } from "../../../lib/assert.ts";
import type { Position } from "../../../lib/units.ts";
import { changesAsOf } from "../../../market/changes/order-changes.ts";
import { payoutNote } from "../../../market/changes/shown-order.ts";
import { sum } from "../../../market/money/allocation/line-shares.ts";
import { paidElsewhereTotal, refundableAmount, refundSteps } from "../../../market/money/order-amounts.ts";
import {
  chargedAmount,
  currentReference,
  droppedSharerOf,
  paymentWay,
  statedWay,
} from "../../../market/money/order-payment.ts";
import {
  lastMoneyChange,
  lastSettlementByHand,
  latestOutcome,
  numbersOf,
  owedAmount,
  type PurchaseOrders,
  parentOf,
  purchaseVersion,
  sharersMax,
} from "../../../market/money/purchase.ts";
import { eventsOfKind } from "../../../market/tables/order-events.ts";
import type { OrderState } from "../../../market/tables/rows.ts";
import { referencesOf } from "../orders/reading/read-purchase.ts";
import type { needReasons } from "./schemas.ts";

/** The refunds and negative differences that are not marked as paid elsewhere. */
function payableAmount(states: readonly OrderState[]): number {
  const refunds = states
    .flatMap(refundSteps)
    .filter((step) => !step.isPaidElsewhere && step.exchangedFor === undefined);
  const charges = states.filter((state) => statedWay(state) !== "elsewhere").map(chargedAmount);
  return sum(refunds.map(({ refundMinor }) => refundMinor)) - sum(charges.filter((amount) => amount < 0));
}

const statesBefore = (states: readonly OrderState[], position: Position): readonly OrderState[] =>
  states
    .filter(({ order }) => order.position < position)
    .map((state) => ({ order: state.order, ...changesAsOf(state, (position - 1) as Position) }));

/** What has become payable since the last settlement by hand. */
function newlyPayableAmount(states: readonly OrderState[]): number {
  const { position } = present(lastSettlementByHand(states), "a settlement");
  return Math.max(0, payableAmount(states) - payableAmount(statesBefore(states, position)));
}

/** What was payable when a program last compared the books, if they agreed and the payments are still the same. */
function confirmedAmount(states: readonly OrderState[]): number | undefined {
  const compared = states
    .flatMap((state) => eventsOfKind(state, "payout-recorded"))
    .filter(({ cause }) => cause !== "transferring")
    .sort((a, b) => a.position - b.position)
    .findLast(({ outcome, amountMinor }) => outcome !== "unknown" || amountMinor > 0);
  if (compared?.outcome !== "settled") return undefined;
  const hasNewPayment = states
    .filter((state) => chargedAmount(state) > 0)
    .flatMap((state) => [state.order, ...eventsOfKind(state, "payment-changed")])
    .some(({ position }) => position > compared.position);
  const amount = payableAmount(statesBefore(states, compared.position));
  return hasNewPayment || amount > payableAmount(states) ? undefined : amount;
}

const wasEverPayable = (states: readonly OrderState[]): boolean =>
  payableAmount(states) > 0 || states.flatMap(refundSteps).some(({ kind }) => kind === "reversal");

/** The references before each correction that may have followed or overtaken a transfer. */
export function referencesBeforeCorrections(states: readonly OrderState[]): readonly string[] {
  const corrections = states.flatMap((state) => eventsOfKind(state, "payment-changed"));
  const references = [...new Set(corrections.map(({ position }) => position))]
    .sort((a, b) => a - b)
    .map((position) => statesBefore(states, position))
    .filter(wasEverPayable)
    .flatMap(referencesOf);
  return [...new Set(references)];
}

function figuresOf({ states, missingOrders }: PurchaseOrders, sharers: readonly number[]) {
  const dropped = states.flatMap((state) => droppedSharerOf(state) ?? []);
  const sharedWith = [...new Set([...dropped, ...sharers])].slice(0, sharersMax);
  const payments = states.map((state) => ({
    order: state.order.number,
    amountMinor: chargedAmount(state),
    paid: paymentWay(state, parentOf(states, state)) ?? ("unstated" as const),
    reference: currentReference(state),
  }));
  // An exchange's credit counts as refunded in the old order, and as paid in the new one.
  const balanceMinor =
    sum(states.map((state) => refundableAmount(state) + paidElsewhereTotal(state))) -
    sum(payments.map(({ paid, amountMinor }) => (paid === "elsewhere" ? amountMinor : 0)));
  const throughProvider = payments.filter(({ paid }) => paid === "provider" || paid === "unstated");
  const [settlement, payout] = [lastSettlementByHand(states), latestOutcome(states)];
  return {
    orders: numbersOf(states),
    references: referencesOf(states),
    unreferencedOrders: throughProvider
      .filter((one) => one.amountMinor > 0 && !one.reference)
      .map(({ order }) => order),
    missingOrders,
    // Without this figure, every version of the client pays nothing.
    providerBalanceMinor:
      missingOrders.length + sharedWith.length > 0 || settlement ? undefined : balanceMinor,
    version: purchaseVersion(states),
    payments,
    sharedWith,
    payableMinor: payableAmount(states),
    confirmedMinor: confirmedAmount(states),
    settledByHand: settlement && {
      at: new Date(settlement.at).toISOString(),
      current: settlement.position > lastMoneyChange(states),
      failedMinor: settlement.failedMinor,
    },
    payout: payout && {
      ...payout,
      at: new Date(payout.at).toISOString(),
      byHand: payout.byHand || undefined,
    },
  };
}
type Figures = ReturnType<typeof figuresOf>;

interface Need {
  readonly reason: (typeof needReasons)[number];
  readonly amountMinor: number;
}

const openAmount = ({ payableMinor, confirmedMinor = 0 }: Figures): number => payableMinor - confirmedMinor;

/** What the market can tell without a program. */
function evidentNeed(figures: Figures, states: readonly OrderState[]): Need | undefined {
  const { providerBalanceMinor = 0, settledByHand } = figures;
  const amountMinor = openAmount(figures);
  if (settledByHand)
    return settledByHand.current
      ? undefined
      : { reason: "reopened", amountMinor: newlyPayableAmount(states) };
  if (figures.missingOrders.length > 0) {
    const credits = states
      .flatMap(refundSteps)
      .filter((step) => figures.missingOrders.some((order) => order === step.exchangedFor));
    return {
      reason: "missing-order",
      amountMinor: amountMinor + sum(credits.map((step) => step.refundMinor)),
    };
  }
  if (amountMinor === 0) return undefined;
  if (figures.sharedWith.length > 0) return { reason: "shared", amountMinor };
  if (figures.unreferencedOrders.length > 0) return { reason: "no-payment", amountMinor };
  return providerBalanceMinor < 0
    ? { reason: "exceeds-payments", amountMinor: -providerBalanceMinor }
    : undefined;
}

/** What the program has reported. If it could not compare the figures, all that is unconfirmed is in doubt. */
function reportedNeed(figures: Figures): Need | undefined {
  const { payout, unreferencedOrders } = figures;
  if (payout === undefined || payout.outcome === "settled") return undefined;
  const reason = payout.reason ?? (payout.outcome === "unknown" ? "no-payment" : payout.outcome);
  const amountMinor = payout.amountMinor || openAmount(figures);
  // An id that the provider does not know is a fault even before a refund waits for it.
  if (reason === "no-payment" && payout.current && unreferencedOrders.length === 0)
    return { reason, amountMinor };
  // The market knows better whether these still apply.
  const isEvident = reason === "shared" || reason === "missing-order" || reason === "reopened";
  return isEvident || amountMinor === 0 ? undefined : { reason, amountMinor };
}

function needOf(figures: Figures, states: readonly OrderState[]): Need | undefined {
  const owedMinor = sum(states.map(owedAmount));
  const { payout, payableMinor, settledByHand } = figures;
  if (owedMinor > 0 && !settledByHand) return { reason: "owed", amountMinor: owedMinor };
  if (payout?.current && payout.outcome === "settled") return undefined;
  const [reported, evident] = [reportedNeed(figures), evidentNeed(figures, states)];
  // One settlement by hand ends both, so neither may hide the other.
  if (reported?.reason === "late-failure" && evident !== undefined)
    return { ...reported, amountMinor: reported.amountMinor + evident.amountMinor };
  const need = payout?.current ? (reported ?? evident) : (evident ?? reported);
  if (need !== undefined) return need;
  // Programs that record no outcomes may report in the order's metadata.
  if (payout === undefined && states.some(payoutNote)) return { reason: "noted", amountMinor: payableMinor };
  const amountMinor = openAmount(figures);
  return amountMinor > 0 ? { reason: "unconfirmed", amountMinor } : undefined;
}

/** A shop need not record outcomes, so an unconfirmed refund counts only on request, or after an outcome that needed staff. */
export function purchaseForApi(
  purchase: PurchaseOrders,
  sharedWith: readonly number[],
  withUnconfirmed = false,
) {
  const figures = figuresOf(purchase, sharedWith);
  const need = needOf(figures, purchase.states);
  const wasOpen = figures.payout !== undefined && figures.payout.outcome !== "settled";
  return {
    ...figures,
    need: need?.reason !== "unconfirmed" || withUnconfirmed || wasOpen ? need : undefined,
  };
}
