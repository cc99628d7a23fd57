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

/** Says why a difference cannot be handed to a buyer who has yet to pay, or returns undefined if it can. */
export function handOverProblem(
  purchase: Pick<Purchase, "balance">,
  differenceMinor: number,
  money: Office["money"],
): string | undefined {
  const { owedBy, amountMinor = 0 } = purchase.balance ?? {};
  if (differenceMinor >= 0 || owedBy !== "buyer") return undefined;
  const difference = `the ${money(-differenceMinor)}`;
  const deduction =
    amountMinor < -differenceMinor ? `that debt from ${difference}` : `${difference} from that debt`;
  return `The buyer still owes ${money(amountMinor)}, so do not hand over the difference. Choose “not yet”, which deducts ${deduction}.`;
}
