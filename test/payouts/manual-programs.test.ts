/**
 * The manual's payout program follows unpaid orders, set-offs, stated amounts and movements.
 * The law: after each act, Stripe has refunded exactly what the buyer has paid beyond the value that they keep.
 */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { netBalanceMinor, type Session } from "../../examples/drop/demo/stand-in-session.ts";
import { present } from "../../src/lib/assert.ts";
import { codeInManual, startManualProgram, thisCheckout } from "./manual-program.ts";
import { done, openStripeShop, type StripeShop } from "./stripe-shop.ts";

/** Each history ends with a cancellation. The acts are those of `actsOf`. */
const histories = [
  "unpaid 149",
  "unpaid 25 6, return 25, card 125, refund 10",
  "unpaid 25 6, return 25, cash 125, refund 10",
  "unpaid 25 6, return 25, card 125, correct 20, refund 10",
  "unpaid 150, refund 25, card 125, correct 30",
  "unpaid 64, exchange 18, card 18 0, refund 5",
  "unpaid 64, exchange 84, card 64 20, refund 5",
  "unpaid 100, cash 100, refund 20, exchange 110, card 10, refund 5",
  "paid 100, refund 20, exchange 110, card 30, refund 5",
  "paid 100, refund 20, exchange 110, card 10, refund 25",
  "paid 100, refund 20, exchange 110, refund 10, card 20, correct 0, refund 15",
  "paid 100, exchange 130, refund 20, card 10, refund 15",
  "paid 100, exchange 130, refund 20, cash 10, refund 15",
  "unpaid 100, card 40, take 60, refund 20",
  "unpaid 100, card 40, take 60, till 20",
  "unpaid 100, take 30, card 70, refund 80, give 10",
  "unpaid 100, take 30, refund 100, give 30",
];

/** The acts of staff on one purchase, and books that take no amount from the market. */
function actsOf({ market, ...shop }: StripeShop) {
  const books = { value: 0, cash: 0, atStripe: 0, sessions: [] as Session[] };
  const orders: number[] = [];
  let lastRefund = 0;
  const newest = (): number => present(orders.at(-1), "an order");
  const markUnpaid = () => done(market.setPayment(newest(), { paid: "unpaid" }));
  function charge(amount: number): string {
    const session = shop.charge(amount);
    books.sessions.push(session);
    books.atStripe += amount;
    return session.payment;
  }
  function takeOff(amount: number): void {
    books.value -= amount;
    lastRefund = amount;
  }
  function move(amountMinor: number): Promise<number> {
    books.cash += amountMinor;
    return done(market.recordMovement(newest(), { amountMinor, method: "cash" }));
  }
  const acts: Record<string, (...amounts: number[]) => Promise<unknown>> = {
    async paid(price) {
      books.value = price;
      orders.push(await shop.order(price, { reference: charge(price) }));
    },
    async unpaid(price, quantity = 1) {
      books.value = price * quantity;
      orders.push(await shop.order(price, {}, quantity));
      await markUnpaid();
    },
    async exchange(price) {
      orders.push(await shop.exchange(newest(), price));
      if (price > books.value) await markUnpaid();
      books.value = price;
    },
    /** One payment, with a part for each of the newest orders. */
    async card(...parts) {
      const reference = charge(parts.reduce((a, b) => a + b));
      for (const [i, order] of orders.slice(-parts.length).entries())
        if (parts[i])
          await done(market.setPayment(order, { paid: "provider", reference, amountMinor: parts[i] }));
    },
    cash(amountMinor) {
      books.cash += amountMinor;
      return done(market.setPayment(newest(), { paid: "elsewhere", amountMinor }));
    },
    take: (amountMinor) => move(amountMinor),
    give: (amountMinor) => move(-amountMinor),
    till(refundMinor) {
      books.cash -= refundMinor;
      takeOff(refundMinor);
      return done(
        market.refundOrder(newest(), { refundMinor, paidElsewhere: true, movement: { method: "cash" } }),
      );
    },
    refund(amount) {
      takeOff(amount);
      return shop.refund(newest(), amount);
    },
    return(price) {
      takeOff(price);
      return done(market.returnUnits(newest(), { lines: [{ line: 0, quantity: 1 }] }));
    },
    correct(refundMinor) {
      books.value += lastRefund - refundMinor;
      return done(market.correctRefund(newest(), { refundId: 1, refundMinor }));
    },
    cancel() {
      books.value = 0;
      return done(market.cancelOrder(newest()));
    },
  };
  return { books, acts };
}

test("the guide to refunds has at most 1,800 words, and its program at most 15 lines", () => {
  assert.ok(
    readFileSync(new URL("docs/build/payouts.md", thisCheckout), "utf8").trim().split(/\s+/).length <= 1_800,
  );
  assert.ok(present(codeInManual(thisCheckout, "js"), "the program").trimEnd().split("\n").length <= 15);
});

test("the guide's program refunds what the buyer has overpaid", async (t) => {
  const token = "the-token-of-the-operator";
  const shop = await openStripeShop(t, { token });
  const program = startManualProgram(t, thisCheckout, shop.url, token, shop.standIn);
  const purchases = histories.map((history) => ({
    history,
    left: [...history.split(", "), "cancel"],
    ...actsOf(shop),
  }));
  while (purchases.some(({ left }) => left.length > 0)) {
    for (const { left, acts } of purchases) {
      const [act, ...amounts] = left.shift()?.split(" ") ?? [];
      if (act) await present(acts[act], act)(...amounts.map(Number));
    }
    await program.reaches(shop.market.position);
    for (const { history, left, books } of purchases) {
      books.atStripe = Math.max(0, Math.min(books.atStripe, books.value - books.cash));
      assert.equal(netBalanceMinor(books.sessions), books.atStripe, `${history}; before [${left}]`);
    }
  }
  assert.ok(program.hasPrinted(/^\d+ { outcome: 'settled', amountMinor: 0 }$/m));
});
