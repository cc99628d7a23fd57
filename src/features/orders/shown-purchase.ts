/** Works out a purchase's figures for the API, and whether it needs staff. Undefined fields are not serialized. */

import { payoutNote } from "../../market/changes/shown-order.ts";
import { sum } from "../../market/money/allocation/line-shares.ts";
import {
  balanceOf,
  mayHaveRefundedMore,
  providerRefundedAmount,
  unpaidByOrder,
} from "../../market/money/balance.ts";
import { refundSteps } from "../../market/money/order-amounts.ts";
import {
  currentReference,
  droppedSharerOf,
  movedAmount,
  paymentAmount,
  paymentByMovements,
  paymentWay,
} from "../../market/money/order-payment.ts";
import {
  confirmedAmount,
  newlyPayableAmount,
  payableAmount,
  providerBalance,
  wasEverPayable,
} from "../../market/money/payable.ts";
import {
  lastMoneyChange,
  lastSettlementByHand,
  latestOutcome,
  numbersOf,
  owedAmount,
  type PurchaseOrders,
  parentOf,
  purchaseVersion,
  referencesOf,
  sharersMax,
  statesBeforeStatements,
} from "../../market/money/purchase.ts";
import { eventsOfKind, payoutReasons } from "../../market/tables/order-events.ts";
import type { OrderState } from "../../market/tables/rows.ts";
import type { CardRefunder } from "./operation.ts";

export const needReasons = [
  "failed",
  "refused",
  "shortfall",
  ...payoutReasons,
  "owed",
  "noted",
  "unconfirmed",
] as const;

/** The references before each correction that may have followed or overtaken a transfer. */
export const referencesBeforeCorrections = (states: readonly OrderState[]): readonly string[] => [
  ...new Set(statesBeforeStatements(states).filter(wasEverPayable).flatMap(referencesOf)),
];

function figuresOf(purchase: PurchaseOrders, sharers: readonly number[]) {
  const { states, missingOrders } = purchase;
  const dropped = states.flatMap((state) => droppedSharerOf(state) ?? []);
  const sharedWith = [...new Set([...dropped, ...sharers])].slice(0, sharersMax);
  const balance = balanceOf(purchase, sharers.length > 0);
  const unpaidAmounts = unpaidByOrder(purchase, balance);
  const payments = states.map((state) => {
    const unpaid = unpaidAmounts.get(state.order.number);
    return {
      order: state.order.number,
      amountMinor: paymentAmount(state),
      paid: paymentWay(state, parentOf(states, state)) ?? ("unstated" as const),
      ...paymentByMovements(state),
      movedMinor: paymentByMovements(state) && movedAmount([state]),
      reference: currentReference(state),
      unpaidMinor: unpaid === "unknown" ? undefined : unpaid,
      unpaidUnknown: unpaid === "unknown" || undefined,
    };
  });
  const throughProvider = payments.filter(({ paid }) => paid === "provider" || paid === "unstated");
  const [settlement, payout] = [lastSettlementByHand(states), latestOutcome(states)];
  return {
    orders: numbersOf(states),
    references: referencesOf(states),
    unreferencedOrders: throughProvider
      .filter((one) => one.amountMinor > 0 && !one.reference)
      .map(({ order }) => order),
    missingOrders,
    balance,
    // Without this figure, every version of the client pays nothing.
    providerBalanceMinor:
      missingOrders.length + sharedWith.length > 0 || settlement ? undefined : providerBalance(states),
    version: purchaseVersion(states),
    payments,
    movedMinor: movedAmount(states) || undefined,
    sharedWith,
    payableMinor: payableAmount(states),
    confirmedMinor: confirmedAmount(states),
    providerRefundedMinor: providerRefundedAmount(states) || undefined,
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

const openAmount = ({ payableMinor, confirmedMinor, providerRefundedMinor = 0 }: Figures): number =>
  payableMinor - (confirmedMinor ?? Math.min(providerRefundedMinor, payableMinor));

/** The differences of exchanges for which nobody has said how they were paid, and which no outcome has found paid. */
function unstatedDifference({ payments }: Figures, states: readonly OrderState[]): number {
  const isOpen = (state: OrderState): boolean =>
    state.order.details?.exchange !== undefined &&
    !eventsOfKind(state, "payout-recorded").some(({ outcome }) => outcome === "settled");
  const open = numbersOf(states.filter(isOpen));
  const unstated = payments.filter(({ order, paid }) => paid === "unstated" && open.includes(order));
  return sum(unstated.map(({ amountMinor }) => Math.max(0, amountMinor)));
}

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
  if (figures.sharedWith.length > 0) return { reason: "shared", amountMinor };
  if (amountMinor > 0 && figures.unreferencedOrders.length > 0) return { reason: "no-payment", amountMinor };
  const differenceMinor = unstatedDifference(figures, states);
  if (differenceMinor > 0) return { reason: "no-payment", amountMinor: differenceMinor };
  return amountMinor > 0 && providerBalanceMinor < 0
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
  // Another order can name the same payment after a program has settled this purchase.
  const isShared = figures.sharedWith.length > 0 && !settledByHand;
  if (payout?.current && payout.outcome === "settled" && !isShared) return undefined;
  // Programs that record no outcomes may report in the order's metadata.
  const noted: Need | undefined =
    payout === undefined && states.some(payoutNote)
      ? { reason: "noted", amountMinor: payableMinor }
      : undefined;
  if (figures.balance.owedBy === "nobody") return noted;
  const [reported, evident] = [reportedNeed(figures), evidentNeed(figures, states)];
  // One settlement by hand ends both, so neither may hide the other.
  if (reported?.reason === "late-failure" && evident !== undefined)
    return { ...reported, amountMinor: reported.amountMinor + evident.amountMinor };
  return (
    (payout?.current ? (reported ?? evident) : (evident ?? reported)) ??
    noted ??
    needOfBalance(figures, states)
  );
}

/** What is left if nothing is at fault: refunds that nobody has confirmed, or a plain debt. */
function needOfBalance(figures: Figures, states: readonly OrderState[]): Need | undefined {
  const { balance, providerRefundedMinor = 0 } = figures;
  const { owedBy, amountMinor, providerRefundsMinor } = balance;
  if (providerRefundsMinor !== undefined && providerRefundsMinor !== providerRefundedAmount(states))
    return { reason: "unconfirmed", amountMinor: Math.abs(providerRefundsMinor - providerRefundedMinor) };
  if (amountMinor !== undefined)
    return { reason: owedBy === "buyer" ? "shortfall" : "exceeds-payments", amountMinor };
  const doubtedMinor = providerRefundsMinor === undefined ? openAmount(figures) : 0;
  return doubtedMinor > 0 || mayHaveRefundedMore(states, balance)
    ? { reason: "unconfirmed", amountMinor: doubtedMinor }
    : undefined;
}

export function purchaseForApi(
  purchase: PurchaseOrders,
  sharedWith: readonly number[],
  cardRefunds: CardRefunder | undefined,
) {
  const figures = figuresOf(purchase, sharedWith);
  return { ...figures, cardRefunds, need: needOf(figures, purchase.states) };
}

export type ShownPurchase = ReturnType<typeof purchaseForApi>;

/** An order that the buyer has or may have to pay yet. */
export const isUnpaid = ({ unpaidMinor, unpaidUnknown }: ShownPurchase["payments"][number]): boolean =>
  (unpaidMinor ?? unpaidUnknown) !== undefined;

export const needsStaff = ({ need, payments }: ShownPurchase): boolean =>
  need !== undefined || payments.some(isUnpaid);
