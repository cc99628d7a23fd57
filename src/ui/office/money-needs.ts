/**
 * Puts a purchase's balance into words, and chooses the remedies that staff are offered. Only `balance` can establish a
 * debt, and so offer a remedy that pays or collects it. `need` says what is in doubt while the balance is unknown.
 * money-remedies.ts and record-money.ts have the remedies' requests.
 */
import { present, unreachable } from "../../lib/assert.ts";
import { formatDateTime } from "./days.ts";
import type { Api, Office, Order } from "./office.ts";
import { netPayment, type RefundRow, refundRows, returnedUnitsOfLine } from "./refund-preview.ts";

type Purchase = Api["Purchase"];
type Need = NonNullable<Purchase["need"]>;
type Money = Office["money"];

const remedyLabels = {
  "record-money": "Record money",
  "check-again": "Check again",
  "mark-refunded": "Mark as refunded",
  settle: "Settle by hand",
  "remove-note": "Remove note",
  "edit-payment": "Edit payment",
  "cancel-order": "Cancel order",
  "correct-refund": "Correct refund",
  "record-refund": "Record as refund",
  "open-order": "Open",
} as const;
export type RemedyKind = keyof typeof remedyLabels;

export interface Remedy {
  readonly kind: RemedyKind;
  readonly label: string;
  /** The order that the remedy changes or opens. It is the first order if the remedy concerns the whole purchase. */
  readonly order: number;
}

export interface Advice {
  readonly sentence: string;
  readonly remedies: readonly Remedy[];
}

/** A sentence and its remedies, before those that the purchase cannot take are dropped. */
type Row = readonly [sentence: string, ...remedies: RemedyKind[]];

export const unstatedOrder = ({ payments = [] }: Partial<Purchase>): number | undefined =>
  payments.find(({ paid, amountMinor }) => paid === "unstated" && amountMinor > 0)?.order;

/** Only an erasure leaves a payment at the provider without its id. */
const hasErasedPayment = ({ payments = [] }: Purchase): boolean =>
  payments.some(({ paid, reference }) => paid === "provider" && reference === undefined);

/** Whether money went to the provider, as far as is recorded. */
export const usesProvider = ({ payments = [] }: Pick<Purchase, "payments">): boolean =>
  payments.some(({ paid, amountMinor }) => paid === "provider" && amountMinor > 0);

/** What the buyer has yet to pay for one order of the purchase. */
export function unpaidOf({ payments = [] }: Purchase, order: number): number | "unknown" {
  const payment = payments.find((each) => each.order === order);
  return payment?.unpaidUnknown ? "unknown" : (payment?.unpaidMinor ?? 0);
}

/** The part of a purchase that its balance's sentence depends on. */
type BalanceFacts = {
  readonly [Key in "balance" | "need" | "payments" | "cardRefunds" | "providerRefundedMinor"]?:
    | Purchase[Key]
    | undefined;
};

/** What is open at the provider. It always names the total, because a restore forgets which refunds were made. */
function providerSentence(
  { balance, need, cardRefunds, providerRefundedMinor: madeMinor }: BalanceFacts,
  money: Money,
): string {
  const totalMinor = balance?.providerRefundsMinor;
  if (totalMinor === undefined) return "";
  const total = `at your provider should total ${money(totalMinor)}`;
  if (totalMinor === madeMinor)
    return need?.reason === "unconfirmed" && need.amountMinor === 0
      ? `Refunds ${total}. Check that at your provider.`
      : "";
  if (madeMinor !== undefined && madeMinor > totalMinor)
    return `Refunds ${total}, but ${money(madeMinor)} were made, which is ${money(madeMinor - totalMinor)} too much.`;
  const due = madeMinor
    ? `${money(totalMinor - madeMinor)} is due; with the ${money(madeMinor)} already made, refunds ${total}.`
    : `Refunds ${total}.`;
  if (cardRefunds === undefined || totalMinor === 0) return `${due} Check that at your provider.`;
  return `${due} ${cardRefunds === "staff" ? "Refund what is missing there." : "Leave that to your payout program."}`;
}

/** Says who owes whom how much. It is empty if the market has sent no balance. */
export function balanceSentence(facts: BalanceFacts, money: Money): string {
  const { balance, payments = [] } = facts;
  if (balance === undefined) return "";
  const { owedBy, amountMinor = 0, providerRefundsMinor } = balance;
  const [unstated, atProvider] = [unstatedOrder({ payments }), providerSentence(facts, money)];
  if (owedBy === "unknown" && unstated !== undefined)
    return providerRefundsMinor === undefined
      ? `It is not recorded how #${unstated} was paid.`
      : `It is not recorded how #${unstated} was paid; if it was paid, ${money(providerRefundsMinor)} in all is to be refunded.`;
  const sentences = {
    nobody: "Nothing is owed.",
    buyer: `The buyer owes ${money(amountMinor)}.`,
    shop: `You owe the buyer ${money(amountMinor)}.`,
    unknown:
      providerRefundsMinor === undefined
        ? "It is not known who owes what."
        : atProvider
          ? ""
          : "Nothing is owed.",
  };
  return `${sentences[owedBy]} ${atProvider}`.trim();
}

function buyerDebtRow(purchase: Purchase, amount: string, orders: readonly Order[]): Row {
  if (!purchase.payments?.some(({ unpaidMinor }) => unpaidMinor))
    return [
      `The buyer owes ${amount}, which ${usesProvider(purchase) ? "the provider refunded in excess or never received" : "was refunded in excess"}.`,
      "record-money",
      "record-refund",
      "correct-refund",
    ];
  const row: Row = [`The buyer owes ${amount}.`, "record-money", "cancel-order"];
  // A refund that is wrongly marked as paid elsewhere raises the debt.
  return orders.some(({ paidElsewhereMinor }) => paidElsewhereMinor) ? [...row, "correct-refund"] : row;
}

/** Whether a current outcome says that the provider has not made a transfer that it has the money for. */
const hasFailedTransfer = ({ payout }: Purchase): boolean =>
  !!payout?.current && payout.reason === undefined && ["failed", "refused"].includes(payout.outcome);

/** A refund in the dashboard changes nothing in the market, so it may not have woken the program. */
export const transferCaution = (purchase: Purchase): string | undefined =>
  purchase.payout && hasFailedTransfer(purchase)
    ? `The failure was reported on ${formatDateTime(purchase.payout.at)}, so look at your provider first. If it was refunded since, use “Check again” instead. While a dispute is open, wait. If you have lost one, record a chargeback.`
    : undefined;

const shopDebtRow = (purchase: Purchase, amount: string): Row =>
  hasFailedTransfer(purchase)
    ? [
        `You owe the buyer ${amount} after a failed transfer, unless a chargeback has paid it.`,
        "record-money",
        "check-again",
      ]
    : [
        `You owe the buyer ${amount}${usesProvider(purchase) ? ", which the provider cannot refund" : ""}.`,
        "record-money",
      ];

const unknownRow = ({ formerReferences, references }: Purchase, sentence: string): Row =>
  formerReferences?.some((id) => !references.includes(id))
    ? [`${sentence} Check the refunds of its former payment, then settle by hand.`, "check-again", "settle"]
    : [sentence, "check-again", "edit-payment", "settle"];

/** The row for a need while the balance names no debt. */
function needRow(
  { reason, amountMinor }: Need,
  purchase: Purchase,
  money: Money,
  orders: readonly Order[],
): Row {
  const [amount, unstated] = [money(amountMinor), unstatedOrder(purchase)];
  if (unstated !== undefined && ["shortfall", "no-payment", "unconfirmed"].includes(reason)) {
    const isDifference = unstated !== purchase.orders[0];
    const wait = isDifference ? ` Up to ${amount} is open. If your shop's program collects it, wait.` : "";
    return [balanceSentence(purchase, money) + wait, "edit-payment"];
  }
  switch (reason) {
    case "shortfall":
    case "failed":
    case "refused":
    case "exceeds-payments":
    case "former-payment":
      return [
        `${amount} is in doubt, so check what the buyer has paid and got back${reason === "former-payment" ? ", also on a former payment" : ""}.`,
        "edit-payment",
        "settle",
      ];
    case "surplus":
      return [
        `The provider holds ${amount} too much: refund it there, or correct the payment.`,
        "edit-payment",
        "check-again",
      ];
    case "underpaid":
      return [
        `The provider got less than is recorded, so refunds of up to ${amount} wait. Enter the amount that the card really paid.`,
        "edit-payment",
      ];
    case "shared":
      return [
        `${amountMinor > 0 ? `Refunds of up to ${amount} wait` : "No refund will be paid out"}, because the same payment is on #${purchase.sharedWith?.join(", #")}.`,
        "edit-payment",
        "open-order",
      ];
    case "no-payment":
      // A program reports only that it cannot read the payments, so all ids are named.
      return hasErasedPayment(purchase)
        ? [`Up to ${amount} is in doubt, because the payment's id is erased.`, "settle"]
        : [`The provider does not know payment “${purchase.references.join("” or “")}”.`, "edit-payment"];
    case "missing-order":
      return [
        `You may owe up to ${amount}, because order #${purchase.missingOrders[0]} of an exchange is missing.`,
        "settle",
      ];
    case "reopened":
      return [
        `This has changed since you settled it by hand${amountMinor > 0 ? `, and no program pays its new refunds of ${amount}` : ""}. Record any money that changes hands, and then settle it again.`,
        "record-money",
        "settle",
      ];
    case "late-failure":
      return [
        `You may owe ${amount}, because a transfer failed after you settled this.`,
        "record-money",
        "settle",
      ];
    case "transferring":
      return hasErasedPayment(purchase)
        ? [
            `A transfer of up to ${amount} was begun and no program can finish it, so check at your provider.`,
            "settle",
          ]
        : [`The payout program is paying up to ${amount}, so do not pay it yourself.`];
    case "owed":
      return [`You may owe ${amount} from a reversed refund.`, "correct-refund"];
    case "noted": {
      const note = orders.find(({ payoutNote }) => payoutNote)?.payoutNote;
      return [
        note ? `Your program noted: “${note}”` : "Your program has left a note on the order.",
        "remove-note",
      ];
    }
    case "unconfirmed":
      if (purchase.balance?.providerRefundsMinor === undefined)
        return unknownRow(
          purchase,
          `Refunds${amountMinor > 0 ? ` of ${amount}` : ""} are not confirmed, and it is not known who owes what.`,
        );
      return (purchase.providerRefundedMinor ?? 0) > purchase.balance.providerRefundsMinor
        ? [balanceSentence(purchase, money), "record-money", "record-refund", "mark-refunded"]
        : [balanceSentence(purchase, money), "mark-refunded", "check-again"];
    default:
      return unreachable(reason);
  }
}

/** The reasons whose amounts come from a comparison with the provider, which any later change of money outdates. */
const comparedReasons: readonly Need["reason"][] = [
  "failed",
  "refused",
  "exceeds-payments",
  "shortfall",
  "surplus",
  "underpaid",
  "former-payment",
];

/** Staff compare with the provider, unless a program does. It cannot find a payment whose id is erased. */
const staffMayCompare = (purchase: Purchase): boolean =>
  purchase.cardRefunds !== "program" || hasErasedPayment(purchase);

/** `providerBalanceMinor` counts the `unstated` order as paid through the provider. */
function comparisonRow(providerBalanceMinor: number, unstated: number | undefined, money: Money): Row {
  const rest = providerBalanceMinor < 0 ? " Once that is marked, the office says what else is owed." : "";
  const check = `Check at your provider that its payments less its refunds come to ${money(Math.max(0, providerBalanceMinor))}.${rest}`;
  return unstated === undefined
    ? [check, "mark-refunded", "check-again"]
    : [
        `If #${unstated} was not paid through your provider, say so first. ${check}`,
        "edit-payment",
        "mark-refunded",
        "check-again",
      ];
}

/** The row for a purchase whose balance names no debt. */
function doubtRow(purchase: Purchase, money: Money, orders: readonly Order[]): Row | undefined {
  const { need, payout, payments = [], providerBalanceMinor } = purchase;
  const isOutdated = need && payout?.current === false && comparedReasons.includes(need.reason);
  const doubtful = payments.find(({ unpaidUnknown }) => unpaidUnknown);
  const awaitsComparison = need
    ? ["no-payment", "unconfirmed"].includes(need.reason)
    : doubtful !== undefined;
  const isUncheckable = awaitsComparison && hasErasedPayment(purchase);
  const isBalanceKnown =
    purchase.balance?.providerRefundsMinor !== undefined && unstatedOrder(purchase) === undefined;
  if (need && (isOutdated || isUncheckable) && isBalanceKnown)
    return needRow({ ...need, reason: "unconfirmed" }, purchase, money, orders);
  if (isOutdated && !staffMayCompare(purchase))
    return [
      "This changed after the payout program last checked it, so wait for its next check.",
      "check-again",
    ];
  if ((isOutdated || isUncheckable) && providerBalanceMinor !== undefined)
    return comparisonRow(providerBalanceMinor, unstatedOrder(purchase), money);
  if (isOutdated)
    return [
      "This changed after its last check, so check what the buyer has paid and got back.",
      "check-again",
      "settle",
    ];
  if (need) return needRow(need, purchase, money, orders);
  if (doubtful === undefined) return undefined;
  return unknownRow(
    purchase,
    `#${doubtful.order} is not recorded as fully paid, and what is open is not known.`,
  );
}

function rowFor(purchase: Purchase, money: Money, orders: readonly Order[]): Row | undefined {
  const { owedBy, amountMinor } = purchase.balance ?? {};
  if (amountMinor === undefined) return doubtRow(purchase, money, orders);
  const [sentence, ...remedies] = (owedBy === "buyer" ? buyerDebtRow : shopDebtRow)(
    purchase,
    money(amountMinor),
    orders,
  );
  return [`${sentence} ${providerSentence(purchase, money)}`.trim(), ...remedies];
}

const hasGoods = (order: Order): boolean =>
  order.status === "filled" &&
  order.lines.some(({ quantity }, line) => returnedUnitsOfLine(order, line) < quantity);

/** The order on which a remedy acts, or undefined if the purchase cannot take that remedy. */
function targetOf(kind: RemedyKind, purchase: Purchase, orders: readonly Order[]): number | undefined {
  const { payments = [], sharedWith = [], settledByHand } = purchase;
  const first = present(purchase.orders[0], "the first order");
  switch (kind) {
    case "check-again":
      // It restates a payment, which would reopen a settlement, and end a sharing with a dropped order.
      return purchase.cardRefunds === "staff" ||
        hasErasedPayment(purchase) ||
        settledByHand ||
        sharedWith.length > 0
        ? undefined
        : payments.find(({ paid }) => paid === "provider")?.order;
    case "mark-refunded":
      return staffMayCompare(purchase) ? first : undefined;
    case "record-money":
      return payments.find(({ unpaidMinor }) => unpaidMinor)?.order ?? first;
    case "remove-note":
      return orders.find(({ payoutNote }) => payoutNote)?.number;
    case "edit-payment":
      return unstatedOrder(purchase) ?? payments.find(({ unpaidUnknown }) => unpaidUnknown)?.order ?? first;
    case "cancel-order":
      return orders.findLast((order) => hasGoods(order) && !order.lines.some(({ fulfilled }) => fulfilled))
        ?.number;
    case "record-refund":
      return orders.findLast((order) => order.status === "filled" && netPayment(order) > 0)?.number;
    case "correct-refund":
      return (
        orders.find(({ owedMinor }) => owedMinor) ??
        orders.findLast(({ paidElsewhereMinor }) => paidElsewhereMinor) ??
        orders.findLast((order) => standingRefunds(order).length > 0)
      )?.number;
    case "open-order":
      return sharedWith[0];
    case "settle":
      return first;
    default:
      return unreachable(kind);
  }
}

/** The refunds that the buyer is to get as money, oldest first. */
export const standingRefunds = (order: Order): readonly RefundRow[] =>
  refundRows(order).filter((row) => row.refundMinor > 0 && !row.reversedAt && row.exchangedFor === undefined);

/**
 * Returns undefined if the purchase does not need staff. `orders` are all orders of the purchase, oldest first. A list
 * that shows only the sentence can omit them.
 */
export function adviceFor(
  purchase: Purchase,
  money: Money,
  orders: readonly Order[] = [],
): Advice | undefined {
  const row = rowFor(purchase, money, orders);
  if (row === undefined) return undefined;
  const [sentence, ...kinds] = row;
  const remedies = kinds.flatMap((kind) => {
    const order = targetOf(kind, purchase, orders);
    const label = kind === "open-order" ? `${remedyLabels[kind]} #${order}` : remedyLabels[kind];
    return order === undefined ? [] : { kind, label, order };
  });
  return { sentence, remedies };
}
