/** The shop's server in a rehearsal: it receives payments and their callbacks, and passes offers from the feed on to buyers. */
import type { BazaarClient } from "../../src/client/client.ts";
import type { Change, Hold } from "../../src/client/types.ts";
import type { Payment } from "./audit.ts";
import type { Role } from "./roles.ts";
import type { Sleep } from "./shared-sleep.ts";

export type PaymentOutcome = "bought" | "refunded" | "unpaid";

/** How late a late payment is. It must exceed one tick, because a hold expires at the first tick after its deadline. */
const lateByMs = { least: 1_500, most: 4_000 } as const;

export class Shop {
  readonly payments: Payment[] = [];
  /** The feed since the rehearsal began. */
  readonly changes: Change[] = [];
  /** For each customer: what to do with their offer. */
  readonly awaitedOffers = new Map<string, { readonly item: string; readonly take: (offer: Hold) => void }>();
  readonly #client: BazaarClient;
  readonly #sleep: Sleep;
  #next: number | string;

  /** `client` has the scopes `checkout` and `read`. The feed is read after `position`. */
  constructor(client: BazaarClient, sleep: Sleep, position: number) {
    this.#client = client;
    this.#sleep = sleep;
    this.#next = position;
  }

  /** A buyer pays for a hold as their role prescribes. */
  async checkOut(hold: Hold, { pays, slowness }: Role): Promise<PaymentOutcome> {
    if (pays === "never") return "unpaid";
    const leftMs = Date.parse(hold.expiresAt) - Date.now();
    const lateMs = lateByMs.least + slowness * (lateByMs.most - lateByMs.least);
    await this.#sleep(pays === "late" ? leftMs + lateMs : (slowness * leftMs) / 3);
    const payments = Array.from({ length: pays === "twice" ? 2 : 1 }, () => this.#receive(hold));
    // The provider repeats callbacks, at the same time or later.
    await Promise.all(
      [...payments, ...(pays === "twice" ? payments : [])].map((each) => this.#callBack(each, hold)),
    );
    if (pays === "late") for (const payment of payments) await this.#callBack(payment, hold);
    return payments.some(({ conclusions }) => conclusions.includes("ordered")) ? "bought" : "refunded";
  }

  #receive({ id, totalMinor }: Hold): Payment {
    const reference = `rehearsal-payment-${this.payments.length}`;
    const payment = { reference, hold: id, amountMinor: totalMinor, conclusions: [] };
    this.payments.push(payment);
    return payment;
  }

  async #callBack(
    { reference, amountMinor, conclusions }: Payment,
    { id, version = 1 }: Hold,
  ): Promise<void> {
    const { outcome } = await this.#client.settlePayment(id, { reference, totalMinor: amountMinor, version });
    conclusions.push(outcome);
  }

  /** Reads the feed to its end. */
  async readFeed(): Promise<void> {
    for (;;) {
      const { changes, next } = await this.#client.changes({ after: this.#next, limit: 1_000 });
      this.#next = next;
      if (changes.length === 0) return;
      this.changes.push(...changes);
      for (const change of changes) {
        if (change.kind !== "hold-offered") continue;
        const { customer = "" } = change.hold;
        this.awaitedOffers.get(customer)?.take(change.hold);
        this.awaitedOffers.delete(customer);
      }
    }
  }
}
