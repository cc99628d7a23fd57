/** A payment provider with idempotency keys like Stripe's. Its rows, and no figure of the market, judge the payouts. */
export const hourMs = 3_600_000;
export const dayMs = 24 * hourMs;

export const sum = (rows: readonly { readonly amountMinor: number }[]): number =>
  rows.reduce((total, { amountMinor }) => total + amountMinor, 0);

export interface Refund {
  readonly id: string;
  readonly payment: string;
  readonly amountMinor: number;
  readonly key?: string;
  state: "pending" | "done" | "failed";
}

export type RefundRequest = Required<Pick<Refund, "payment" | "amountMinor" | "key">>;
export type Answer = "accepted" | "refused" | "error";

/** What can become of a request whose key is new: the answer, the refund that it makes, and whether the key stays free. */
export const fates = {
  done: { answer: "accepted", state: "done" },
  pending: { answer: "accepted", state: "pending" },
  refused: { answer: "refused" },
  "refused, key unused": { answer: "refused", leavesKey: true },
  "error before": { answer: "error" },
  "error after": { answer: "error", state: "done" },
  lost: { answer: "error", leavesKey: true },
} as const;
export type Fate = keyof typeof fates;

export class MockProvider {
  readonly payments: { readonly id: string; readonly amountMinor: number }[] = [];
  readonly refunds: Refund[] = [];
  readonly #keys = new Map<string, { parameters: string; answer: Answer; atMs: number }>();

  /** Returns the payment's id. */
  charge(amountMinor: number): string {
    const id = `pi_${this.payments.length}`;
    this.payments.push({ id, amountMinor });
    return id;
  }

  /** What the provider still holds, in all or of one payment. */
  held(payment?: string): number {
    const isMeant = (id: string) => id === (payment ?? id);
    const refunds = this.refunds.filter((each) => each.state !== "failed" && isMeant(each.payment));
    return sum(this.payments.filter(({ id }) => isMeant(id))) - sum(refunds);
  }

  /** Leaves out a payment that it does not know. */
  read(payment: string) {
    const refunds = this.refunds
      .filter((each) => each.payment === payment)
      .map(({ payment: _, ...row }) => row);
    return this.payments
      .filter(({ id }) => id === payment)
      .map(({ id, amountMinor }) => ({ id, receivedMinor: amountMinor, refunds }));
  }

  addRefund(refund: Omit<Refund, "id">): void {
    this.refunds.push({ id: `re_${this.refunds.length}`, ...refund });
  }

  /** A key is forgotten after a day. Until then it repeats its first answer, also an error. */
  receive(request: RefundRequest, fate: Fate, atMs: number): Answer {
    const { payment, amountMinor, key } = request;
    const [parameters, known] = [`${payment} ${amountMinor}`, this.#keys.get(key)];
    if (known && atMs - known.atMs < dayMs) return known.parameters === parameters ? known.answer : "error";
    const outcome = fates[amountMinor > this.held(payment) ? "refused" : fate];
    if ("state" in outcome) this.addRefund({ ...request, state: outcome.state });
    if (!("leavesKey" in outcome)) this.#keys.set(key, { parameters, answer: outcome.answer, atMs });
    return outcome.answer;
  }
}
