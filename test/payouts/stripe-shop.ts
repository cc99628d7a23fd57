/** A market in this process and a mock of Stripe, with the acts of staff that payout programs must follow. */
import assert from "node:assert/strict";
import type { TestContext } from "node:test";
import Stripe from "stripe";
import { parseSessionForm, type Session } from "../../examples/drop/demo/stand-in-session.ts";
import { StripeStandIn } from "../../examples/drop/demo/stripe-stand-in.ts";
import { eventually } from "../../lab/harness/wait.ts";
import { BazaarClient, type Order, type Refused } from "../../src/client/index.ts";
import { stripeProvider } from "../../src/client/stripe.ts";
import type { WorldOptions } from "../../src/processes/frontend/test-support/fake-world.test-support.ts";
import { shopFor } from "../../src/processes/frontend/test-support/shop.test-support.ts";

/** The options that make the `stripe` package call the mock. */
export const mockAddress = ({ url }: StripeStandIn) =>
  ({ protocol: "http", host: "127.0.0.1", port: new URL(url).port }) as const;

/** Asserts that a write succeeds, and returns its order's number. */
export async function done(write: Promise<{ readonly order: Order } | Refused>): Promise<number> {
  const result = await write;
  assert.ok(!("reason" in result), JSON.stringify(result));
  return result.order.number;
}

export const sum = (amounts: readonly number[]): number => amounts.reduce((a, b) => a + b, 0);

/** Staff say that they have looked at a stopped purchase. */
export async function resume(market: BazaarClient, number: number): Promise<number> {
  const found = await market.purchase(number);
  assert.ok(found.kind === "found");
  return await done(market.resumePurchase(number, { version: found.purchase.version }));
}

/** After an upgrade, staff look at each purchase for which a transfer of 2.0 may have been under way. Returns their orders. */
export async function resumeUnchecked(market: BazaarClient): Promise<number[]> {
  const resumed: number[] = [];
  await eventually("no unchecked purchase", async () => {
    const listed = await Array.fromAsync(market.eachPurchaseInNeed());
    const unchecked = listed.filter(({ balance }) => balance.stop === "unchecked");
    for (const {
      orders: [number = 0],
      version,
    } of unchecked)
      if ((await market.resumePurchase(number, { version })).kind === "changed") resumed.push(number);
    return unchecked.length === 0;
  });
  return resumed;
}

/** A buyer pays at Stripe. The payment's id is `pi_` followed by `name`. */
export function addPayment(
  standIn: StripeStandIn,
  name: string,
  amountMinor: number,
  { currency = "usd" } = {},
): Session {
  const form = new URLSearchParams({
    expires_at: `${Date.now() / 1_000 + 3_600}`,
    "line_items[0][price_data][currency]": currency,
    success_url: "/",
    cancel_url: "/",
  });
  const blank = parseSessionForm(form, `cs_${name}`, `pi_${name}`);
  const session: Session = { ...blank, subtotal: amountMinor, state: "paid" };
  standIn.sessions.set(session.id, session);
  return session;
}

export async function openStripeShop(t: TestContext, options: WorldOptions = {}) {
  const { world, upgrade } = await shopFor(t, options);
  const market = new BazaarClient({ url: world.url, ...(options.token && { token: options.token }) });
  const standIn = await StripeStandIn.start(world.url);
  // Nothing here receives callbacks, so the mock never sends one.
  standIn.callbackDelay = new Promise(() => {});
  t.after(() => {
    standIn.close();
    return market.close();
  });
  const stripe = new Stripe(standIn.secretKey, {
    ...mockAddress(standIn),
    telemetry: false,
    maxNetworkRetries: 0,
  });
  let count = 0;

  async function newLine(priceMinor: number, quantity = 1) {
    const name = `Item ${++count}`;
    await market.addItem({ name, priceMinor, quantity });
    return { name, quantity };
  }

  return {
    url: world.url,
    upgrade,
    market,
    standIn,
    stripe,
    provider: stripeProvider(stripe),
    charge: (amountMinor: number, currency = "usd"): Session =>
      addPayment(standIn, `${++count}`, amountMinor, { currency }),
    order: async (priceMinor: number, more = {}, quantity = 1): Promise<number> =>
      done(market.order({ ...(await newLine(priceMinor, quantity)), ...more })),
    exchange: async (number: number, priceMinor: number, more = {}): Promise<number> =>
      done(
        market.exchange(number, {
          return: [{ line: 0, quantity: 1 }],
          lines: [await newLine(priceMinor)],
          ...more,
        }),
      ),
    refund: (number: number, refundMinor: number): Promise<number> =>
      done(market.refundOrder(number, { refundMinor })),
    resume: (number: number): Promise<number> => resume(market, number),
    refundInDashboard: ({ payment }: Session, amount: number) =>
      stripe.refunds.create({ payment_intent: payment, amount }),
  };
}
export type StripeShop = Awaited<ReturnType<typeof openStripeShop>>;
