/** The contract between the payout program and an adapter for a payment provider, and what the program reports. */
import type { Purchase } from "./order-types.ts";

export interface ProviderRefund {
  readonly id: string;
  readonly amountMinor: number;
  readonly state: "pending" | "done" | "failed";
  /** The key that `refund` has stored with it. */
  readonly key?: string;
}

export interface ProviderPayment {
  readonly id: string;
  /** What has arrived, before refunds, chargebacks and fees. */
  readonly receivedMinor: number;
  /** All its refunds, whoever made them, including failed ones. */
  readonly refunds: readonly ProviderRefund[];
}

export interface PaymentProvider {
  /** Reads those of the purchase's `references` that the provider knows in its `currency`. It may add further payments. */
  payments(purchase: Purchase): Promise<readonly ProviderPayment[]>;
  /**
   * Asks for a refund under an idempotency key, and stores the key with the refund. Resolves to `"refused"` only if this
   * request has made no refund, and never will. Rejects if that is unknown, also if the key had other parameters.
   */
  refund(payment: string, amountMinor: number, key: string): Promise<unknown>;
  /** Returns the ids of the payments whose refunds have changed since the last call. */
  changedPayments?(): Promise<readonly string[]>;
}

export interface Payout {
  /** `shortfall` means that the buyer owes money, and `by-hand` that the shop owes more than the provider can refund. */
  readonly outcome: "settled" | "pending" | "shortfall" | "by-hand" | "stopped";
  /** What is owed, or on its way. */
  readonly amountMinor: number;
  readonly reason?: NonNullable<Purchase["balance"]["stop"]>;
}
