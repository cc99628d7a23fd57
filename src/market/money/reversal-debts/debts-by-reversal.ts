/** Tracks which reversed refund each debt belongs to. Debts are kept per part, where several reversals can add up. */
import { addTo } from "../allocation/kept-units.ts";
import { sum } from "../allocation/line-shares.ts";
import type { PaymentPart } from "../allocation/payment-parts.ts";

/** What is owed for one part's reversed returns, for one line's lowered returns, or since the cancellation. */
export interface DebtAccount {
  readonly kind: "returns" | "line" | "cancellation";
  readonly part?: PaymentPart;
  balance(): number;
  add(amount: number): void;
}
export type AmountsByAccount = ReadonlyMap<DebtAccount, number>;

export class DebtsByReversal {
  readonly #accounts: readonly DebtAccount[];
  /** What each reversal has added to the accounts, less the inferred payments. Keyed by refund id, oldest reversal first. */
  readonly #debtsByRefund = new Map<number, Map<DebtAccount, number>>();

  constructor(accounts: readonly DebtAccount[]) {
    this.#accounts = accounts;
  }

  balances(): Map<DebtAccount, number> {
    return new Map(this.#accounts.map((account) => [account, Math.max(0, account.balance())]));
  }

  /** Attributes to a reversed refund what the accounts have gained since `before`. */
  open(refundId: number, before: AmountsByAccount): void {
    const gains = this.balances();
    for (const [account, amount] of before) addTo(gains, account, -amount);
    this.#debtsByRefund.set(refundId, new Map([...gains].filter(([, gain]) => gain > 0)));
  }

  /** Deducts what the accounts have lost since `before`: from the debts of `refundId`, and then from the oldest ones. */
  pay(before: AmountsByAccount, refundId = 0): void {
    const reversals = [this.#debtsByRefund.get(refundId), ...this.#debtsByRefund.values()];
    for (const [account, now] of this.balances()) {
      let left = (before.get(account) ?? 0) - now;
      for (const debts of left > 0 ? reversals : []) {
        const paid = Math.min(left, debts?.get(account) ?? 0);
        if (debts && paid > 0) addTo(debts, account, -paid);
        left -= paid;
      }
    }
  }

  /** Divides the accounts' balances among the reversals, newest first. */
  *shares(): Iterable<{ refundId: number; account: DebtAccount; amount: number }> {
    const left = this.balances();
    for (const [refundId, debts] of [...this.#debtsByRefund].reverse())
      for (const [account, owed] of debts) {
        const amount = Math.min(owed, left.get(account) ?? 0);
        addTo(left, account, -amount);
        yield { refundId, account, amount };
      }
  }

  /** Removes a refund's share from the accounts. Returns a function that tells how much that was. */
  close(id: number): (kind: DebtAccount["kind"], part?: PaymentPart) => number {
    const own = [...this.shares()].filter(({ refundId }) => refundId === id);
    for (const { account, amount } of own) account.add(-amount);
    this.#debtsByRefund.delete(id);
    return (kind, part) =>
      sum(
        own.map(({ account, amount }) =>
          account.kind === kind && (!part || account.part === part) ? amount : 0,
        ),
      );
  }

  /** Lowers each part's debts by its `excess`, and returns the amounts. The reversals' debts stay, for `uncover`. */
  cover(excess: Map<PaymentPart | undefined, number>): AmountsByAccount {
    const covered = new Map<DebtAccount, number>();
    for (const [account, balance] of this.balances()) {
      const amount = Math.min(balance, excess.get(account.part) ?? 0);
      if (amount <= 0) continue;
      account.add(-amount);
      addTo(excess, account.part, -amount);
      covered.set(account, amount);
    }
    return covered;
  }

  /** Undoes `cover`, except for debts that were closed since. */
  uncover(covered: AmountsByAccount = new Map()): void {
    for (const [account, amount] of covered) {
      const owed = sum(Array.from(this.#debtsByRefund.values(), (debts) => debts.get(account) ?? 0));
      account.add(Math.min(amount, owed - account.balance()));
    }
  }
}
