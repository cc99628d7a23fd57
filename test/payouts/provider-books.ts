/** A mock of a payment provider, whose books judge the payouts. */
import assert from "node:assert/strict";
import type { PaymentProvider } from "../../src/client/index.ts";
import { present } from "../../src/lib/assert.ts";

export const sum = (amounts: readonly number[]): number => amounts.reduce((a, b) => a + b, 0);

export type Status = "paid" | "pending" | "failed";

export class Books {
  readonly received = new Map<string, number>();
  readonly transfers: { payment: string; amountMinor: number; status: Status; acknowledged: boolean }[] = [];
  readonly keys = new Set<string>();

  /** What has reached the buyer, or is on its way. */
  sent(payment?: string): number {
    return sum(
      this.transfers
        .filter((one) => one.status !== "failed" && one.payment === (payment ?? one.payment))
        .map((one) => one.amountMinor),
    );
  }

  left(payment: string): number {
    return present(this.received.get(payment), payment) - this.sent(payment);
  }

  send(payment: string, amountMinor: number, status: Status): void {
    assert.ok(amountMinor > 0 && amountMinor <= this.left(payment), "a transfer fits its payment");
    this.transfers.push({ payment, amountMinor, status, acknowledged: false });
  }

  sendInDashboard(amountMinor: number): void {
    let rest = amountMinor;
    for (const payment of this.received.keys()) {
      const part = Math.min(rest, this.left(payment));
      if (part > 0) this.send(payment, part, "paid");
      rest -= part;
    }
  }

  /** The provider's API. It awaits `pause` wherever a program can be overtaken or crash. */
  api(
    status: Status = "paid",
    pause = async (): Promise<void> => {},
    findsPayments = false,
  ): PaymentProvider {
    return {
      payments: async ({ references }) => {
        const payments = [];
        // Like the example shop, a program may find payments that the purchase did not list.
        for (const id of findsPayments ? this.received.keys() : references) {
          if (!this.received.has(id)) return undefined;
          const refunds = this.transfers
            .map((one, i) => ({ ...one, id: `${i}`, failed: one.status === "failed" }))
            .filter(({ payment }) => payment === id);
          payments.push({ id, receivedMinor: present(this.received.get(id), id), refunds });
          await pause();
        }
        return payments;
      },
      refund: async (payment, amountMinor, key) => {
        await pause();
        if (!this.keys.has(key)) this.send(payment, amountMinor, status);
        this.keys.add(key);
        await pause();
      },
      acknowledge: async (id) => {
        await pause();
        present(this.transfers[Number(id)], id).acknowledged = true;
      },
    };
  }
}
