/**
 * Puts a purchase's balance into words, and chooses the remedies that staff are offered. Only `balance` can establish a
 * debt, and so offer a remedy that pays or collects it. `need` says what is in doubt while the balance is unknown.
 * money-remedies.ts has the remedies' requests.
 */
import { present, unreachable } from "../../lib/assert.ts";
import type { Api, Office, Order } from "./office.ts";
import { netPayment, type RefundRow, refundRows, returnedUnitsOfLine } from "./refund-preview.ts";

type Purchase = Api["Purchase"];
type Need = NonNullable<Purchase["need"]>;
type Money = Office["money"];

const remedyLabels = {
  "record-payment": "Record payment",
  "pay-another-way": "Pay another way",
  chargeback: "A chargeback paid it",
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
type BalanceFacts = { readonly [Key in "balance" | "payments" | "cardRefunds"]?: Purchase[Key] | undefined };

const refundWhatIsMissing = ({ cardRefunds }: BalanceFacts): string =>
  `refund what is missing ${cardRefunds === "staff" ? "yourself" : "only if no payout program runs"}.`;

export const noRefundsDue =
  "Your provider should have refunded nothing. If it has made a refund, collect the excess";

function withProviderRefunds(sentence: string, facts: BalanceFacts, money: Money): string {
  const { balance } = facts;
  if (balance?.providerRefundsMinor === undefined) return sentence;
  if (balance.providerRefundsMinor === 0) return `${sentence} ${noRefundsDue} and settle by hand.`.trim();
  return `${sentence} Refunds at your provider should total ${money(balance.providerRefundsMinor)}, which Bazaar cannot see; ${refundWhatIsMissing(facts)} If they total more, collect the excess and settle by hand.`.trim();
}

/** Says who owes whom how much. It is empty if the market has sent no balance. */
export function balanceSentence(facts: BalanceFacts, money: Money): string {
  const { balance, payments = [] } = facts;
  if (balance === undefined) return "";
  const { owedBy, amountMinor = 0, providerRefundsMinor } = balance;
  const unstated = unstatedOrder({ payments });
  if (owedBy === "unknown" && unstated !== undefined)
    return providerRefundsMinor === undefined
      ? `It is not recorded how #${unstated} was paid.`
      : `It is not recorded how this was paid; if it was paid, ${money(providerRefundsMinor)} in all is to be refunded. Then ${refundWhatIsMissing(facts)}`;
  const sentences = {
    nobody: "Nothing is owed.",
    buyer: `The buyer owes ${money(amountMinor)}.`,
    shop: `You owe the buyer ${money(amountMinor)}.`,
    unknown: providerRefundsMinor === undefined ? "It is not known who owes what." : "",
  };
  return withProviderRefunds(sentences[owedBy], facts, money);
}

function buyerDebtRow(purchase: Purchase, amount: string, orders: readonly Order[]): Row {
  if (!purchase.payments?.some(({ unpaidMinor }) => unpaidMinor))
    return [
      `The buyer owes ${amount}, which ${usesProvider(purchase) ? "the provider refunded in excess or never received" : "was refunded in excess"}.`,
      "record-refund",
      "correct-refund",
      "edit-payment",
      "settle",
    ];
  const row: Row = [`The buyer owes ${amount}.`, "record-payment", "cancel-order"];
  // A refund that is wrongly marked as paid elsewhere raises the debt.
  return orders.some(({ paidElsewhereMinor }) => paidElsewhereMinor) ? [...row, "correct-refund"] : row;
}

/** Why the provider has not made a transfer that it has the money for, according to a current outcome. */
export function transferProblem({ payout }: Purchase): "failed" | "refused" | undefined {
  if (!payout?.current || payout.reason !== undefined) return undefined;
  return payout.outcome === "failed" || payout.outcome === "refused" ? payout.outcome : undefined;
}

function shopDebtRow(purchase: Purchase, amount: string): Row {
  const problem = transferProblem(purchase);
  if (problem === undefined)
    return [
      `You owe the buyer ${amount}${usesProvider(purchase) ? ", which the provider cannot refund" : ""}.`,
      "pay-another-way",
      "edit-payment",
    ];
  const cause = problem === "failed" ? "after a failed transfer" : "that the provider refused";
  return [
    `You owe the buyer ${amount} ${cause}, unless a chargeback has paid it.`,
    "chargeback",
    "pay-another-way",
    "check-again",
  ];
}

/** A program reports only that it cannot read the payments, so all ids are named unless one is missing. */
function noPaymentRow(purchase: Purchase, amount: string | false): Row {
  const { unreferencedOrders, references } = purchase;
  const cause =
    unreferencedOrders.length > 0
      ? `payment of #${unreferencedOrders.join(", #")} is unknown`
      : `provider does not know payment “${references.join("” or “")}”`;
  return [
    amount ? `You may owe up to ${amount}, because the ${cause}.` : `The ${cause}.`,
    hasErasedPayment(purchase) ? "settle" : "edit-payment",
  ];
}

const sharedRow = ({ sharedWith = [] }: Purchase, effect: string): Row => [
  `${effect}, because the same payment is on #${sharedWith.join(", #")}.`,
  "edit-payment",
  "open-order",
];

/** A settlement by hand covers all that came before it, so only later refunds and orders are named. */
function reopenedRow(
  refundsMinor: number,
  { settledByHand }: Purchase,
  money: Money,
  orders: readonly Order[],
): Row {
  const change =
    refundsMinor > 0
      ? `Refunds of ${money(refundsMinor)} were recorded since you settled this by hand. No program pays them, so pay them yourself.`
      : "This has changed since you settled it by hand.";
  const charges = orders.flatMap(({ number, at, paid, exchange }) =>
    paid === "unpaid" && exchange && settledByHand && at > settledByHand.at
      ? `Collect ${money(exchange.differenceMinor)} for #${number}.`
      : [],
  );
  return [[change, ...charges].join(" "), "settle"];
}

/** The row for a need while the balance names no debt. */
function needRow(
  { reason, amountMinor }: Need,
  purchase: Purchase,
  money: Money,
  orders: readonly Order[],
): Row {
  const [amount, unstated] = [money(amountMinor), unstatedOrder(purchase)];
  switch (reason) {
    case "shortfall":
      return unstated === undefined
        ? [`The provider lacks ${amount}, and it is not known who owes it.`, "edit-payment", "settle"]
        : [
            `The provider lacks ${amount}, and it is not recorded how #${unstated} was paid. If your shop's program collects it, wait.`,
            "edit-payment",
          ];
    case "failed":
    case "refused":
    case "exceeds-payments":
      return [
        `You may owe ${amount}, so check what the buyer has paid and got back.`,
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
      return [`The provider got less than was charged, so you may owe up to ${amount}.`, "edit-payment"];
    case "shared":
      return sharedRow(purchase, `Refunds of up to ${amount} wait`);
    case "no-payment":
      return noPaymentRow(purchase, amountMinor > 0 && amount);
    case "missing-order":
      return [
        `You may owe up to ${amount}, because order #${purchase.missingOrders[0]} of an exchange is missing.`,
        "settle",
      ];
    case "reopened":
      return reopenedRow(amountMinor, purchase, money, orders);
    case "late-failure":
      return [`You may owe ${amount}, because a transfer failed after you settled this.`, "settle"];
    case "former-payment":
      return [`${amount} was refunded on a former payment, so check who got it.`, "edit-payment", "settle"];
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
      if (purchase.cardRefunds === "staff")
        return unstated === undefined
          ? [
              `Refunds of ${amount} are not marked as made, and it is not known who owes what.`,
              "edit-payment",
              "settle",
            ]
          : [balanceSentence(purchase, money), "edit-payment"];
      return purchase.balance?.providerRefundsMinor === undefined
        ? [`No payout program has confirmed refunds of ${amount}.`, "check-again"]
        : [balanceSentence(purchase, money), "check-again"];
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

/** Whether staff make card refunds, and those are all that is open. Only then would a program report `settled`. */
const awaitsStaffRefund = (purchase: Purchase): boolean =>
  purchase.cardRefunds === "staff" &&
  purchase.need !== undefined &&
  purchase.need.reason !== "noted" &&
  purchase.balance?.providerRefundsMinor !== undefined &&
  unstatedOrder(purchase) === undefined &&
  !hasErasedPayment(purchase);

/** The row for a purchase whose balance names no debt. */
function doubtRow(purchase: Purchase, money: Money, orders: readonly Order[]): Row | undefined {
  const { need, payout, payments = [], sharedWith = [], settledByHand } = purchase;
  if (awaitsStaffRefund(purchase)) return [balanceSentence(purchase, money), "mark-refunded"];
  const isOutdated = need && payout?.current === false && comparedReasons.includes(need.reason);
  if (isOutdated && purchase.cardRefunds === "staff")
    return ["This changed after a payout program last checked it, so check at your provider.", "settle"];
  if (isOutdated)
    return hasErasedPayment(purchase)
      ? ["No program can check this again, because the payment's id is erased.", "settle"]
      : ["This changed after the payout program last checked it, so wait for its next check.", "check-again"];
  if (need) return needRow(need, purchase, money, orders);
  if (sharedWith.length > 0 && !settledByHand) return sharedRow(purchase, "No refund will be paid out");
  const doubtful = payments.find(({ unpaidUnknown }) => unpaidUnknown);
  if (doubtful === undefined) return undefined;
  const sentence = `#${doubtful.order} is not recorded as fully paid, and what is open is not known.`;
  return purchase.formerReferences?.some((id) => !purchase.references.includes(id))
    ? [`${sentence} Check the refunds of its former payment, then settle by hand.`, "settle"]
    : [sentence, "edit-payment", "settle"];
}

function rowFor(purchase: Purchase, money: Money, orders: readonly Order[]): Row | undefined {
  const { balance, providerBalanceMinor } = purchase;
  if (balance?.amountMinor !== undefined) {
    const debtRow = balance.owedBy === "buyer" ? buyerDebtRow : shopDebtRow;
    const [sentence, ...remedies] = debtRow(purchase, money(balance.amountMinor), orders);
    return [withProviderRefunds(sentence, purchase, money), ...remedies];
  }
  const row = doubtRow(purchase, money, orders);
  if (!row?.includes("settle") || !hasErasedPayment(purchase) || providerBalanceMinor === undefined)
    return row;
  // After an erasure, staff must make the comparison that no program can.
  const [sentence, ...remedies] = row;
  return [
    `${sentence} Payments less refunds at your provider should come to ${money(providerBalanceMinor)}; even out only a difference with the buyer.`,
    ...remedies,
  ];
}

const hasGoods = (order: Order): boolean =>
  order.status === "filled" &&
  order.lines.some(({ quantity }, line) => returnedUnitsOfLine(order, line) < quantity);

/** The order on which a remedy acts, or undefined if the purchase cannot take that remedy. */
function targetOf(kind: RemedyKind, purchase: Purchase, orders: readonly Order[]): number | undefined {
  const { payments = [], sharedWith = [], settledByHand } = purchase;
  const first = present(purchase.orders[0], "the first order");
  switch (kind) {
    case "check-again": {
      if (purchase.cardRefunds === "staff") return undefined;
      // It restates the first payment, which would reopen a settlement, and end a sharing with a dropped order.
      const isStated = (payments[0]?.paid ?? "unstated") !== "unstated" && !hasErasedPayment(purchase);
      return isStated && !settledByHand && sharedWith.length === 0 ? first : undefined;
    }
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
    case "record-payment":
    case "pay-another-way":
    case "chargeback":
    case "mark-refunded":
    case "remove-note":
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
