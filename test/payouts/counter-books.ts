/**
 * What has really happened to the money of one purchase at a shop's counter, kept by plain arithmetic. No amount is read
 * from the market.
 */
import { type Books, sum } from "./provider-books.ts";

export type Method = "cash" | "bank" | "chargeback";

export class CounterBooks {
  /** What the buyer has to pay for all that they keep. */
  chargeMinor = 0;
  /** What the till and the bank account have gained, and what chargebacks have cost. */
  readonly gains: Record<Method, number> = { cash: 0, bank: 0, chargeback: 0 };
  readonly payments: string[] = [];
  readonly #provider: Books;

  constructor(provider: Books) {
    this.#provider = provider;
  }

  get outsideMinor(): number {
    return sum(Object.values(this.gains));
  }

  get heldMinor(): number {
    return sum(this.payments.map((id) => this.#provider.left(id)));
  }

  get refundedMinor(): number {
    return sum(this.payments.map((id) => this.#provider.sent(id)));
  }

  /** Positive if the buyer owes it, and negative if the shop does. */
  get debtMinor(): number {
    return this.chargeMinor - this.outsideMinor - this.heldMinor;
  }

  /** Returns the payment's id. */
  chargeCard(amountMinor: number): string {
    const id = `pi_${this.#provider.received.size}`;
    this.#provider.received.set(id, amountMinor);
    this.payments.push(id);
    return id;
  }

  refundInDashboard(amountMinor: number): void {
    let rest = amountMinor;
    for (const id of this.payments) {
      const part = Math.min(rest, this.#provider.left(id));
      if (part > 0) this.#provider.send(id, part, "paid");
      rest -= part;
    }
  }
}
