/**
 * A shop's till and bank statement by day, kept from the true books. Whatever a buyer has handed over or got back, and
 * the provider has not seen, went through one of the two. No amount is read from the market.
 */
import { sum } from "./provider-books.ts";
import type { TruePurchase } from "./true-books.ts";

export type Account = "till" | "bank";

/** What the buyer has paid past the provider, less what they got back in that way. */
export const paidPastProvider = ({ owed, value, payments, shop }: TruePurchase): number =>
  owed + value - sum(payments.map((id) => shop.books.left(id)));

export class TillAndBank {
  readonly #entries: { readonly day: number; readonly account: Account; readonly amountMinor: number }[] = [];

  enter(day: number, account: Account, amountMinor: number): void {
    this.#entries.push({ day, account, amountMinor });
  }

  /** What the account has gained on this day. */
  gain(day: number, account: Account): number {
    return sum(
      this.#entries.map((one) => (one.day === day && one.account === account ? one.amountMinor : 0)),
    );
  }
}
