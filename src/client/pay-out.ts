/**
 * Pays what the shop owes for one purchase through the payment provider (docs/build/payouts.md). Each round sends the
 * provider's payments and refunds to the market, which copies them, and may answer with a refund to ask for: a *claim*.
 * The market decides everything, so this can run again, twice at once, or after a crash.
 */
import type { components } from "./api.generated.ts";
import { ClientFailure } from "./failure.ts";
import type { Purchase, PurchaseResult } from "./order-types.ts";
import type { PaymentProvider, Payout, ProviderPayment } from "./payout-types.ts";
import type { Refused } from "./types.ts";

/** The market's calls for one purchase, and a clock that also runs while the machine is suspended. */
export interface PayoutMarket {
  purchase(): Promise<PurchaseResult>;
  copy(body: {
    readonly version: number;
    readonly payments: readonly ProviderPayment[];
  }): Promise<({ readonly kind: "copied" } & components["schemas"]["CopiedPurchase"]) | Refused>;
  refusal(body: {
    readonly claim: string;
    readonly attempt: number;
  }): Promise<{ readonly kind: "recorded" } | Refused>;
  nowMs(): number;
}

/** Each round makes at most one refund. This allows one for every payment of the largest purchase, and conflicts. */
const roundsMax = 400;

/** An older round is dropped, because the market assumes that no request reaches the provider an hour late. */
const roundMsMax = 600_000;

/** Throws if a program was written for Bazaar 2.0. */
export function checkProvider(provider: PaymentProvider, options?: { readonly record?: boolean }): void {
  if ("acknowledge" in provider || options?.record === false)
    throw new TypeError(
      'Bazaar now records every refund at the provider. Remove the option "record", and import stripeProvider from "bazaar-client/stripe", or rewrite your adapter without "acknowledge" (docs/build/payouts.md#another-provider).',
    );
}

function payoutOf({ balance }: Purchase): Payout {
  const { owedBy, stop, amountMinor = 0, byHandMinor = 0, pendingMinor = 0 } = balance;
  if (stop !== undefined) return { outcome: "stopped", amountMinor, reason: stop };
  if (owedBy === "buyer") return { outcome: "shortfall", amountMinor };
  if (byHandMinor > 0) return { outcome: "by-hand", amountMinor: byHandMinor };
  const openMinor = amountMinor + pendingMinor;
  return { outcome: openMinor > 0 ? "pending" : "settled", amountMinor: openMinor };
}

/** Whether the provider is to refund something now. */
export const isPayable = ({ balance }: Purchase): boolean =>
  balance.stop === undefined && (balance.byProviderMinor ?? 0) > 0;

const notRecorded = (refused: Refused): ClientFailure =>
  new ClientFailure("undecided", `the market has not recorded the payout: ${refused.message}`, {
    definite: true,
    status: refused.status,
    cause: refused,
  });

export async function payOut(market: PayoutMarket, provider: PaymentProvider): Promise<Payout> {
  async function read(): Promise<Purchase> {
    const found = await market.purchase();
    if (found.kind === "missing") throw new RangeError("The market has no order with this number.");
    return found.purchase;
  }

  const answeredClaims = new Set<string>();
  for (let round = 0; round < roundsMax; round++) {
    const beganMs = market.nowMs();
    const isLate = (): boolean => market.nowMs() - beganMs > roundMsMax;
    // The version is read first, so that the market refuses a copy that another program has overtaken.
    const purchase = await read();
    const payments = await provider.payments(purchase);
    if (isLate()) continue;
    const copied = await market.copy({ version: purchase.version, payments });
    if (copied.kind === "refused" && copied.reason === "purchase-changed") continue;
    if (copied.kind === "refused") throw notRecorded(copied);

    const { claim } = copied;
    // A provider may list a refund some time after making it. Asking again would not help.
    if (claim === undefined || answeredClaims.has(claim.id)) {
      const after = await read();
      if (isPayable(after) && after.version !== purchase.version) continue;
      return payoutOf(after);
    }
    if (isLate()) continue;
    const answer = await provider.refund(claim.payment, claim.amountMinor, claim.key);
    answeredClaims.add(claim.id);
    // Any other answer may be a stale repetition, so the next round reads the refund's state.
    if (answer !== "refused") continue;
    const recorded = await market.refusal({ claim: claim.id, attempt: claim.attempt });
    if (recorded.kind === "refused") throw notRecorded(recorded);
  }
  throw new Error(`The payout did not end in ${roundsMax} rounds. Check what \`payments\` returns.`);
}
