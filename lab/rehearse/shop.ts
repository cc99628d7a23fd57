/**
 * The simulated shop's server in a rehearsal. It takes payments, handles the payment provider's callbacks, and passes
 * waiting-list offers from the change feed on to the buyers.
 */
import type { BazaarClient } from "../../src/client/client.ts";
import type { Change, Hold } from "../../src/client/types.ts";
import type { Payment } from "./audit.ts";
import type { BuyerRole } from "./roles.ts";
import type { Sleep } from "./shared-sleep.ts";

export type PaymentOutcome = "bought" | "refunded" | "unpaid";

/**
 * How long after its hold's deadline a late payment arrives. This must exceed a second, because holds expire only at
 * the leader's once-a-second tick.
 */
const latePaymentDelayMs = { least: 1_500, most: 4_000 } as const;

/**
 * `client` needs an API key with the scopes `checkout` and `read`. The shop reads the change feed from just after
 * `position`.
 */
export function createShop(client: BazaarClient, sleep: Sleep, position: number) {
  const payments: Payment[] = [];
  /** All entries of the market's change feed since the rehearsal began. */
  const changes: Change[] = [];
  /** For each customer on a waiting list: the item, and a callback to call when the market offers them a hold on it. */
  const awaitedOffers = new Map<string, { readonly item: string; readonly take: (offer: Hold) => void }>();
  let feedCursor: number | string = position;

  function recordPayment({ id, totalMinor }: Hold): Payment {
    const reference = `rehearsal-payment-${payments.length}`;
    const payment = { reference, hold: id, amountMinor: totalMinor, conclusions: [] };
    payments.push(payment);
    return payment;
  }

  async function handlePaymentCallback(
    { reference, amountMinor, conclusions }: Payment,
    { id, version = 1 }: Hold,
  ): Promise<void> {
    const { outcome } = await client.settlePayment(id, { reference, totalMinor: amountMinor, version });
    conclusions.push(outcome);
  }

  return {
    awaitedOffers,
    changes,
    payments,

    /**
     * Simulates a buyer's payment for a hold (on time, late, twice or never, according to the buyer's role), and settles
     * it with the market.
     */
    async checkOut(hold: Hold, { pays, slowness }: BuyerRole): Promise<PaymentOutcome> {
      if (pays === "never") return "unpaid";
      const leftMs = Date.parse(hold.expiresAt) - Date.now();
      const lateMs =
        latePaymentDelayMs.least + slowness * (latePaymentDelayMs.most - latePaymentDelayMs.least);
      await sleep(pays === "late" ? leftMs + lateMs : (slowness * leftMs) / 3);
      const own = Array.from({ length: pays === "twice" ? 2 : 1 }, () => recordPayment(hold));
      // Payment providers repeat callbacks, so simulate both concurrent and later duplicates.
      await Promise.all(
        [...own, ...(pays === "twice" ? own : [])].map((each) => handlePaymentCallback(each, hold)),
      );
      if (pays === "late") for (const payment of own) await handlePaymentCallback(payment, hold);
      return own.some(({ conclusions }) => conclusions.includes("ordered")) ? "bought" : "refunded";
    },

    /** Reads all new entries of the change feed, and hands each waiting-list offer to its buyer. */
    async readFeed(): Promise<void> {
      for (;;) {
        const { changes: page, next } = await client.changes({ after: feedCursor, limit: 1_000 });
        feedCursor = next;
        if (page.length === 0) return;
        changes.push(...page);
        for (const change of page) {
          if (change.kind !== "hold-offered") continue;
          const { customer = "" } = change.hold;
          awaitedOffers.get(customer)?.take(change.hold);
          awaitedOffers.delete(customer);
        }
      }
    },
  };
}
export type Shop = ReturnType<typeof createShop>;
