/** A payment provider's books, with an adapter for the payout program of 2.0 and one for today's. */
import assert from "node:assert/strict";
import type { PaymentProvider } from "../../src/client/index.ts";
import { sum } from "../../src/market/money/allocation/line-shares.ts";

/** What becomes of a request for a refund. A delayed request arrives after the upgrade. */
export type Fate = "done" | "pending" | "failed" | "refused" | "reply lost" | "request lost" | "delayed";

export interface Refund {
  readonly id: string;
  readonly payment: string;
  readonly amountMinor: number;
  state: "done" | "pending" | "failed";
  /** Adapters of 2.0 did not store the key with the refund. */
  readonly key?: string;
  acknowledged?: true;
}

export class LostConnection extends Error {}

export class Provider {
  readonly received = new Map<string, number>();
  readonly refunds: Refund[] = [];
  readonly #requestsByKey = new Map<string, string>();
  readonly #delayed: { readonly payment: string; deliver(): unknown }[] = [];

  refunded(payment: string): number {
    const made = this.refunds.filter((each) => each.payment === payment && each.state !== "failed");
    return sum(made.map(({ amountMinor }) => amountMinor));
  }

  left(payment: string): number {
    return (this.received.get(payment) ?? 0) - this.refunded(payment);
  }

  /** Does nothing if the payment has too little left. */
  send(refund: Omit<Refund, "id">): void {
    assert.ok(refund.amountMinor > 0);
    if (refund.amountMinor <= this.left(refund.payment))
      this.refunds.push({ id: `re_${this.refunds.length}`, ...refund });
  }

  deliverDelayedRequests(payments: readonly string[]): void {
    for (const { payment, deliver } of this.#delayed) if (payments.includes(payment)) deliver();
  }

  forgetKeys(payments: readonly string[]): void {
    for (const key of this.#requestsByKey.keys())
      if (payments.some((id) => key.startsWith(`payout-${id}-`))) this.#requestsByKey.delete(key);
  }

  /** Returns false if the key was used for another request. */
  #request(key: string, refund: Omit<Refund, "id">): boolean {
    const request = `${refund.payment} ${refund.amountMinor}`;
    if (!this.#requestsByKey.has(key)) this.send(refund);
    return this.#requestsByKey.getOrInsert(key, request) === request;
  }

  #read(ids: readonly string[]) {
    return ids.flatMap((id) => {
      const [receivedMinor, own] = [this.received.get(id), this.refunds.filter((one) => one.payment === id)];
      const refunds = own.map(({ payment, acknowledged, ...refund }) => refund);
      return receivedMinor === undefined ? [] : { id, receivedMinor, refunds };
    });
  }

  olderAdapter(fate: Fate) {
    const find = (id: string) => this.refunds.find((each) => each.id === id) ?? assert.fail(id);
    return {
      payments: async ({ references }: { readonly references: readonly string[] }) =>
        references.every((id) => this.received.has(id))
          ? this.#read(references).map((payment) => ({
              ...payment,
              refunds: payment.refunds.map(({ id, amountMinor, state }) => ({
                id,
                amountMinor,
                failed: state === "failed",
                acknowledged: find(id).acknowledged === true,
              })),
            }))
          : undefined,
      refund: async (payment: string, amountMinor: number, key: string) => {
        if (fate === "refused") return;
        const state = fate === "pending" || fate === "failed" ? fate : "done";
        const deliver = () => this.#request(key, { payment, amountMinor, state });
        if (fate === "delayed") this.#delayed.push({ payment, deliver });
        if (fate === "delayed" || fate === "request lost") throw new LostConnection();
        if (!deliver()) return "key-in-use";
        if (fate === "reply lost") throw new LostConnection();
        return undefined;
      },
      acknowledge: async (id: string) => {
        find(id).acknowledged = true;
      },
    };
  }

  adapter(): PaymentProvider {
    return {
      payments: async ({ references }) => this.#read(references),
      refund: async (payment, amountMinor, key) => {
        if (!this.#request(key, { payment, amountMinor, state: "done", key })) throw new LostConnection();
      },
    };
  }
}
