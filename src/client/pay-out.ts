/**
 * Compares what a payment provider holds for a purchase with what it should hold, and refunds the excess
 * (docs/payouts.md). It keeps no state, so it can run again, twice at once, or after a crash.
 */
import type { Purchase, PurchaseResult } from "./order-types.ts";

export interface ProviderRefund {
  readonly id: string;
  readonly amountMinor: number;
  /** False while the transfer is pending, because it then counts as paid. */
  readonly failed: boolean;
  /** Whether `acknowledge` was called for it. */
  readonly acknowledged: boolean;
}

export interface ProviderPayment {
  readonly id: string;
  /** What has arrived, before refunds, chargebacks and fees. */
  readonly receivedMinor: number;
  /** All its refunds, whoever made them, including failed ones. */
  readonly refunds: readonly ProviderRefund[];
}

export interface PaymentProvider {
  /** Reads the purchase's payments, the first order's first. Returns `undefined` if the provider does not know them. */
  payments(purchase: Purchase): Promise<readonly ProviderPayment[] | undefined>;
  /** Requests a refund. Must resolve if the provider refuses it or its key, and reject if the outcome is unknown. */
  refund(payment: string, amountMinor: number, idempotencyKey: string): Promise<unknown>;
  /** Records with a failed refund that staff have dealt with it, so that it no longer holds money back. */
  acknowledge(refund: string): Promise<unknown>;
}

export interface Payout {
  /** All but `settled` need staff. `unknown` means that an order or its payment cannot be found. */
  readonly outcome: "settled" | "failed" | "refused" | "shortfall" | "unknown";
  /** What the buyer has yet to get, or what the provider lacks in a `shortfall`. Otherwise 0. */
  readonly amountMinor: number;
}

/** Each round makes at most one transfer. This allows one for every order of the largest purchase, and conflicts. */
const roundsMax = 400;

const unknown: Payout = { outcome: "unknown", amountMinor: 0 };

const total = (refunds: readonly ProviderRefund[]): number =>
  refunds.reduce((sum, { amountMinor }) => sum + amountMinor, 0);

const heldMinor = ({ receivedMinor, refunds }: ProviderPayment): number =>
  receivedMinor - total(refunds.filter(({ failed }) => !failed));

export async function payOut(
  read: () => Promise<PurchaseResult>,
  provider: PaymentProvider,
): Promise<Payout> {
  let found = await read();
  let lastKey: string | undefined;
  for (let round = 0; round < roundsMax; round++) {
    if (found.kind === "missing" || found.purchase.unreferencedOrders.length > 0) return unknown;
    const { references } = found.purchase;
    const payments = await provider.payments(found.purchase);
    // Read the market last. Against an older figure, the payment for a new exchange would look like an excess.
    found = await read();
    if (found.kind === "missing" || found.purchase.providerBalanceMinor === undefined || !payments)
      return unknown;
    if (JSON.stringify(found.purchase.references) !== JSON.stringify(references)) continue;

    const excess =
      payments.reduce((sum, one) => sum + heldMinor(one), 0) - found.purchase.providerBalanceMinor;
    const refunds = payments.flatMap((payment) => payment.refunds);
    const failures = refunds.filter(({ failed, acknowledged }) => failed && !acknowledged);
    if (excess <= 0) {
      for (const { id } of failures) await provider.acknowledge(id);
      return { outcome: excess === 0 ? "settled" : "shortfall", amountMinor: Math.abs(excess) };
    }
    // A failed transfer is never repeated, because staff may be paying it in another way.
    const due = excess - total(failures);
    if (due <= 0) return { outcome: "failed", amountMinor: excess };
    // Programs that have seen the same refunds use the same key, whatever they pay, so only one of them succeeds.
    const key = `payout-${payments[0]?.id}-${refunds.length}`;
    const payment = payments.findLast((one) => heldMinor(one) > 0);
    if (key === lastKey || payment === undefined) return { outcome: "refused", amountMinor: excess };
    lastKey = key;
    await provider.refund(payment.id, Math.min(due, heldMinor(payment)), key);
  }
  throw new Error(
    `The payout did not end in ${roundsMax} rounds. Check the amounts that \`payments\` returns.`,
  );
}
