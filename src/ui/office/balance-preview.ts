/**
 * Works out the balance that an exchange or a payment will leave, because those requests have no dry run. It continues
 * the market's present balance by the market's own rule, and returns undefined where that does not decide the result.
 */
import { sum } from "../../market/money/allocation/line-shares.ts";
import { providerRefundOf } from "../../market/money/provider-refund.ts";
import { balanceSentence, unstatedOrder, usesProvider } from "./money-needs.ts";
import { proposedPayment } from "./money-remedies.ts";
import type { Api, Office } from "./office.ts";

type Purchase = Api["Purchase"];
type Balance = NonNullable<Purchase["balance"]>;
type Way = NonNullable<Purchase["payments"]>[number]["paid"];

/** A debt is positive if the buyer owes it. `refundsMinor` is what the provider should have refunded. */
interface Books {
  readonly debtMinor: number;
  readonly heldMinor: number;
  readonly refundsMinor: number;
}

/** The present figures, if the purchase's records explain its balance. */
function booksOf(purchase: Purchase): Books | undefined {
  const { balance, providerBalanceMinor, payments = [] } = purchase;
  if (!balance || providerBalanceMinor === undefined || unstatedOrder(purchase) !== undefined)
    return undefined;
  if (balance.owedBy === "unknown" && balance.providerRefundsMinor === undefined) return undefined;
  const debtMinor = (balance.owedBy === "shop" ? -1 : 1) * (balance.amountMinor ?? 0);
  const heldMinor = providerBalanceMinor - debtMinor;
  // A program has found a failed transfer or an excess refund, and only its next outcome can tell.
  const isUnexplained = debtMinor < 0 ? heldMinor > 0 : debtMinor > proposedPayment(purchase);
  if (isUnexplained && purchase.payout?.current) return undefined;
  const received = payments.filter(({ paid, amountMinor }) => paid === "provider" && amountMinor > 0);
  return { debtMinor, heldMinor, refundsMinor: sum(received.map((each) => each.amountMinor)) - heldMinor };
}

function balanceAfter(books: Books, addedDebtMinor: number, receivedMinor: number): Balance {
  const refundMinor = providerRefundOf(books.debtMinor + addedDebtMinor, books.heldMinor + receivedMinor);
  const debtMinor = books.debtMinor + addedDebtMinor + refundMinor;
  const providerRefundsMinor = books.refundsMinor + refundMinor;
  const refunds = providerRefundsMinor > 0 && { providerRefundsMinor };
  if (debtMinor === 0) return { owedBy: refunds ? "unknown" : "nobody", ...refunds };
  return { owedBy: debtMinor > 0 ? "buyer" : "shop", amountMinor: Math.abs(debtMinor), ...refunds };
}

export function balanceAfterExchange(
  purchase: Purchase,
  differenceMinor: number,
  paid: Way,
): Balance | undefined {
  const books = booksOf(purchase);
  if (books === undefined || (differenceMinor > 0 && paid === "unstated")) return undefined;
  if (paid === "elsewhere") return balanceAfter(books, 0, 0);
  const isReceived = differenceMinor > 0 && paid === "provider";
  return isReceived ? balanceAfter(books, 0, differenceMinor) : balanceAfter(books, differenceMinor, 0);
}

/** The balance once a further payment is added. */
export function balanceAfterPayment(purchase: Purchase, amountMinor: number, paid: Way): Balance | undefined {
  const books = booksOf(purchase);
  return books && balanceAfter(books, -amountMinor, paid === "provider" ? amountMinor : 0);
}

/** The balance once an order's payment is replaced. With exchanges, it depends on the sequence of all charges and refunds. */
export function balanceAfterEdit(
  purchase: Purchase,
  { paid, amountMinor, reference }: { paid: Way; amountMinor: number; reference?: string | undefined },
): Balance | undefined {
  const { payments: [old, ...others] = [], providerBalanceMinor, formerReferences, payout } = purchase;
  if (old === undefined || others.length > 0 || providerBalanceMinor === undefined) return undefined;
  // The provider may have refunded money from a payment that the order then no longer names.
  const losesPayment = usesProvider(purchase) && reference !== old.reference;
  if (formerReferences || (losesPayment && purchase.payableMinor !== 0)) return undefined;
  if ((payout || purchase.need?.reason === "owed") && booksOf(purchase) === undefined) return undefined;
  const debtMinor = providerBalanceMinor + (old.paid === "elsewhere" ? old.amountMinor : 0);
  const paidMinor = paid === "unpaid" ? 0 : amountMinor;
  return balanceAfter(
    { debtMinor, heldMinor: 0, refundsMinor: 0 },
    -paidMinor,
    paid === "provider" ? paidMinor : 0,
  );
}

/** Puts a previewed balance into words. */
export const previewSentence = (
  balance: Balance | undefined,
  { caller: { cardRefunds }, money }: Pick<Office, "caller" | "money">,
): string =>
  balance ? balanceSentence({ balance, cardRefunds }, money) : "Who owes what is shown once this is saved.";

/** Money that a review is about to record as given to the buyer outside the provider. */
export interface HandOver {
  readonly kind: "exchange" | "return" | "cancellation" | "refund";
  readonly amountMinor: number;
  readonly reference?: string | undefined;
}

/**
 * Says why the money cannot be handed over and what to do instead, or returns undefined if it can. A credit first lowers
 * the buyer's debt, so the shop owes all of it only to a buyer who has none. A chargeback is exempt, because the bank
 * takes it whatever the buyer owes. It is entered as a refund with the dispute's id.
 */
export function handOverProblem(
  purchase: Pick<Purchase, "balance" | "payments">,
  { kind, amountMinor, reference }: HandOver,
  money: Office["money"],
): string | undefined {
  const { owedBy, amountMinor: debtMinor = 0 } = purchase.balance ?? {};
  if (amountMinor <= 0 || owedBy !== "buyer") return undefined;
  const hasProvider = usesProvider(purchase);
  if (hasProvider && kind === "refund" && reference) return undefined;
  const [credit, restMinor] = [`the ${money(amountMinor)}`, amountMinor - debtMinor];
  const remedy = kind === "exchange" ? "Choose “not yet”" : "Untick “Paid elsewhere”";
  const deduction = restMinor > 0 ? `that debt from ${credit}` : `${credit} from that debt`;
  return [
    `The buyer still owes ${money(debtMinor)}, so do not hand over ${credit}.`,
    `${remedy}, which deducts ${deduction}.`,
    restMinor > 0 && `You then owe the buyer ${money(restMinor)}.`,
    restMinor > 0 && !hasProvider && "Press “Settle by hand” on the order's page, and hand over only that.",
    hasProvider &&
      kind !== "exchange" &&
      "If this is a chargeback, record it under “Refund”, with the dispute's id as the reference.",
  ]
    .filter(Boolean)
    .join(" ");
}
