/** A market and a mock of Stripe for the example shop, with what its buyers and staff do. */
import assert from "node:assert/strict";
import { existsSync, readFileSync } from "node:fs";
import type { TestContext } from "node:test";
import type { Session } from "../../../examples/drop/demo/stand-in-session.ts";
import { StripeStandIn } from "../../../examples/drop/demo/stripe-stand-in.ts";
import { eventually } from "../../../lab/harness/wait.ts";
import { BazaarClient } from "../../../src/client/client.ts";
import { present } from "../../../src/lib/assert.ts";
import { choosePort } from "../../../src/lib/net/choose-port.test-support.ts";
import { type Program, startDropProgram } from "../drop.test-support.ts";
import { registerCleanup, startMarket } from "../market.test-support.ts";

export const waitTimeoutMs = 60_000;

/** The shop itself runs once `startShop` is called. */
export async function startDropShop(t: TestContext) {
  const token = "the-token-of-the-operator";
  const market = await startMarket(t, {
    standalone: true,
    words: ["--access", "shop", "--longest-hold", `${14 * 86_400}`],
    environment: { BAZAAR_TOKEN: token },
  });
  const operator = new BazaarClient({ url: market.url, token });
  registerCleanup(t, () => operator.close());
  const key = await operator.addKey({ name: "shop", scopes: ["checkout", "read"] });
  assert.ok(key.kind === "added");
  const port = await choosePort();
  const url = `http://127.0.0.1:${port}`;
  const standIn = await StripeStandIn.start(`${url}/stripe`);
  registerCleanup(t, () => standIn.close());

  let shop: Program;
  const startShop = async () => {
    const program = startDropProgram("shop/server.ts", [], {
      SHOP_URL: url,
      PORT: port,
      BAZAAR_URL: market.url,
      BAZAAR_KEY: key.secret,
      SALE: "drop",
      POSITION_FILE: market.file("position.txt"),
      STRIPE_URL: standIn.url,
      STRIPE_SECRET_KEY: standIn.secretKey,
      STRIPE_WEBHOOK_SECRET: standIn.webhookSecret,
    });
    registerCleanup(t, () => program.stop("SIGKILL"));
    await program.says(/^ready/m);
    shop = program;
    return program;
  };

  let buyers = 0;
  /** Creates a buyer with a hold on the only unit of a new item. */
  const newBuyer = async (priceMinor = 14_900) => {
    const name = `Shoe ${++buyers}`;
    const headers = { cookie: `visitor=buyer-${buyers}` };
    const post = (path: string) => fetch(`${url}${path}`, { method: "POST", headers });
    const { customer } = (await (await fetch(`${url}/session`, { headers })).json()) as { customer: string };
    await operator.addItem({ name, priceMinor, quantity: 1 });
    const basket = await operator.hold({ name, quantity: 1, customer });
    assert.ok(basket.kind === "held");
    const { id } = basket.hold;
    return {
      name,
      id,
      post,
      async followLink(order: number): Promise<string> {
        const reply = await fetch(`${url}/difference?order=${order}`, { headers, redirect: "manual" });
        return `${reply.status} ${await reply.text()}`;
      },
      async openDifference(order: number): Promise<Session> {
        const reply = await fetch(`${url}/difference?order=${order}`, { headers });
        return present(standIn.sessions.get(reply.url.split("/").at(-1) ?? ""), await reply.text());
      },
      async checkOut(): Promise<Session> {
        const page = await (await post(`/checkout?hold=${id}`)).text();
        return present(standIn.sessions.get(page.split("/").at(-1) ?? ""), page);
      },
      async hold() {
        const found = await operator.holdById(id);
        assert.ok(found.kind === "found");
        return found.hold;
      },
      orders: async () => (await operator.orders({ customer })).orders,
    };
  };
  type Buyer = Awaited<ReturnType<typeof newBuyer>>;

  /** Presses a button on the fake Stripe page. The buyer does not return to the shop, so only callbacks notify the shop. */
  const press = (path: string, body: string) =>
    fetch(`${standIn.url}${path}`, { method: "POST", body, redirect: "manual" });
  const delivered = ({ callbacks }: Session) =>
    eventually(
      "the callbacks",
      () => callbacks.every(({ sent, accepted }) => sent === accepted),
      waitTimeoutMs,
    );
  const pay = async (session: Session, method = "card") => {
    await press(`/pay/${session.id}`, `method=${method}`);
    await delivered(session);
  };
  /** Pays at Stripe, but delays the payment's callback to the shop until `meanwhile` has finished. */
  const payLate = async (session: Session, meanwhile: () => Promise<unknown>) => {
    const done = Promise.withResolvers<void>();
    standIn.callbackDelay = done.promise;
    await press(`/pay/${session.id}`, "method=card");
    standIn.callbackDelay = Promise.resolve();
    await meanwhile().finally(done.resolve);
    await delivered(session);
  };
  const buy = async (method = "card", priceMinor?: number) => {
    const buyer = await newBuyer(priceMinor);
    const session = await buyer.checkOut();
    await pay(session, method);
    const order = present((await buyer.orders())[0], "the order");
    return { buyer, session, order, number: order.number };
  };
  let marks = 0;
  /** Waits until the shop has processed the change feed so far, by placing a marker order and waiting for its email. */
  const caughtUp = async () => {
    const customer = `mark-${++marks}`;
    const { facts } = await operator.order({ name: "FishCo", quantity: 1, customer });
    await shop.says(new RegExp(`^mail to ${customer}:`, "m"));
    const paidUntil = (): number => {
      const file = market.file("position.txt.payouts");
      return existsSync(file) ? Number(readFileSync(file, "utf8")) : 0;
    };
    await eventually("the payouts", () => paidUntil() >= Number(facts.position), waitTimeoutMs);
  };
  const refunded = async ({ refunds }: Session) => {
    await caughtUp();
    return refunds.map(({ amount }) => amount);
  };
  const expired = (session: Session) =>
    eventually("the expiry", () => session.state === "expired", waitTimeoutMs);
  const refundInDashboard = ({ payment }: Session, amount: number) =>
    fetch(`${standIn.url}/v1/refunds`, {
      method: "POST",
      headers: { authorization: `Bearer ${standIn.secretKey}` },
      body: `payment_intent=${payment}&amount=${amount}`,
    });
  const lines = [{ line: 0, quantity: 1 }];
  const exchange = async (number: number, priceMinor: number) => {
    const name = `Instead of ${number}`;
    await operator.addItem({ name, priceMinor, quantity: 1 });
    const result = await operator.exchange(number, {
      return: lines,
      lines: [{ name, quantity: 1 }],
      adjustments: [],
    });
    assert.ok(result.kind === "placed", JSON.stringify(result));
    return result.order.number;
  };
  const act = async (session: Session, action: string) => {
    await press(`/payments/${session.id}`, `action=${action}`);
    await delivered(session);
  };
  /**
   * Asserts the payment's state and the buyer's orders. Then has the fake Stripe resend all its callbacks in reverse
   * order, and asserts that nothing changed.
   */
  const assertEnds = async (
    buyer: Buyer,
    session: Session,
    state: Session["state"],
    orders: readonly Session[],
  ) => {
    const expected = [state, orders.map(({ payment }) => payment)];
    const actual = async () => [session.state, (await buyer.orders()).map(({ reference }) => reference)];
    assert.deepEqual(await actual(), expected);
    await act(session, "repeat");
    assert.deepEqual(await actual(), expected);
  };

  return {
    market,
    operator,
    key,
    url,
    standIn,
    newBuyer,
    pay,
    payLate,
    buy,
    caughtUp,
    refunded,
    expired,
    refundInDashboard,
    lines,
    exchange,
    act,
    assertEnds,
    startShop,
    delivered,
  };
}
