/**
 * What really happened to a buyer's money, kept by plain arithmetic, and staff who record it more or less faithfully.
 * No amount is read from the market. Every order has one unit, so its value is its price less its refunds.
 */
import assert from "node:assert/strict";
import type { TestContext } from "node:test";
import { BazaarClient, type Payout } from "../../src/client/index.ts";
import { present } from "../../src/lib/assert.ts";
import { shopFor } from "../../src/processes/frontend/test-support/shop.test-support.ts";
import { Books } from "./provider-books.ts";

export const prices = { teapot: 6_400, vase: 8_400, cup: 1_800 } as const;
export type Item = keyof typeof prices;
const lines = [{ line: 0, quantity: 1 }];

export async function openShop(t: TestContext, options?: Parameters<typeof shopFor>[1]) {
  const shop = await shopFor(t, options);
  for (const [name, priceMinor] of Object.entries(prices)) await shop.add(name, { priceMinor, quantity: 50 });
  const market = new BazaarClient({ url: shop.world.url });
  t.after(() => market.close());
  let count = 0;
  return { ...shop, market, books: new Books(), newName: (kind: string): string => `${kind}_${++count}` };
}
export type Shop = Awaited<ReturnType<typeof openShop>>;

/** How a charge is paid, and what staff enter. With `stranger`, they enter another buyer's larger payment. */
export const ways = [
  "right",
  "missing",
  "mistyped",
  "stranger",
  "first id",
  "too much",
  "too little",
  "cash",
  "unmarked cash",
  "unpaid",
  "unmarked unpaid",
] as const;
export type Way = (typeof ways)[number];

export type TransferFate = "paid" | "failed" | "refused";

type Statement =
  { readonly paid: "provider"; readonly reference: string } | { readonly paid: "elsewhere" | "unpaid" };

export interface Entry {
  readonly reference?: string | undefined;
  readonly isCash?: boolean;
  readonly isUnpaid?: boolean;
  /** What staff should have entered, if they did not. */
  readonly truth?: Statement;
}

export class TruePurchase {
  /** What the buyer has handed over, less what they got back and the value of what they keep. */
  owed = 0;
  /** The value of the newest order, which has the goods. */
  value = 0;
  isErased = false;
  /** Set if the manual has no remedy but a settlement by hand. */
  needsHand = false;
  readonly orders: number[] = [];
  /** The buyer's own payments. */
  readonly payments: string[] = [];
  readonly misrecorded: (Statement & { readonly order: number })[] = [];
  /** The refunds and negative differences that are not marked as paid elsewhere. */
  readonly unmarked: { readonly amount: number; mark(): Promise<unknown> }[] = [];
  readonly shop: Shop;
  readonly customer: string;

  constructor(shop: Shop) {
    [this.shop, this.customer] = [shop, shop.newName("buyer")];
  }

  get number(): number {
    return present(this.orders.at(-1), "an order");
  }

  payByCard(amount: number): string {
    const id = this.shop.newName("pi");
    this.shop.books.received.set(id, amount);
    this.payments.push(id);
    this.owed += amount;
    return id;
  }

  pay(amount: number, way: Way): Entry {
    if (way === "unpaid") return { isUnpaid: true };
    if (way === "unmarked unpaid") return { truth: { paid: "unpaid" } };
    if (way === "cash" || way === "unmarked cash") {
      this.owed += amount;
      return way === "cash" ? { isCash: true } : { truth: { paid: "elsewhere" } };
    }
    if (way === "too little") this.needsHand = true;
    if (way === "too little") return { reference: this.payByCard(amount / 2) };
    if (way === "too much") return { reference: this.payByCard(amount + 2_000) };
    const id = this.payByCard(amount);
    const reference = {
      right: id,
      missing: undefined,
      mistyped: `${id}x`,
      stranger: new TruePurchase(this.shop).payByCard(amount + 2_000),
      "first id": this.payments[0],
    }[way];
    return reference === id ? { reference } : { reference, truth: { paid: "provider", reference: id } };
  }

  async #add(order: number, item: Item, { truth, isUnpaid }: Entry): Promise<void> {
    this.orders.push(order);
    this.owed -= prices[item] - this.value;
    this.value = prices[item];
    if (truth) this.misrecorded.push({ ...truth, order });
    if (isUnpaid) await this.shop.ok(`POST /orders/${order}/payment`, { paid: "unpaid" });
  }

  async buy(item: Item, how: Way | Entry = "right"): Promise<this> {
    const { ok } = this.shop;
    for (const { name, quantity } of await this.shop.market.allItems({ maxQuantity: 10 }))
      await this.shop.market.changeItem(name, { delta: 50 - quantity });
    const entry = typeof how === "string" ? this.pay(prices[item], how) : how;
    const { id } = await ok("POST /holds", { name: item, quantity: 1, customer: this.customer });
    await this.#add(
      (await ok(`POST /holds/${id}/confirm`, { reference: entry.reference })).number,
      item,
      entry,
    );
    if (entry.isCash) await ok(`POST /orders/${this.number}/payment`, { paid: "elsewhere" });
    return this;
  }

  /** A negative difference is left to the program, unless `way` is `cash`. */
  async exchange(item: Item, way: Way = "right"): Promise<void> {
    const { ok } = this.shop;
    const difference = prices[item] - this.value;
    const entry = difference > 0 || (difference < 0 && way === "cash") ? this.pay(difference, way) : {};
    const body = {
      return: lines,
      lines: [{ name: item, quantity: 1 }],
      reference: entry.reference,
      paidElsewhere: entry.isCash,
    };
    const { number } = await ok(`POST /orders/${this.number}/exchange`, body);
    await this.#add(number, item, entry);
    if (difference < 0 && !entry.isCash)
      this.unmarked.push({
        amount: -difference,
        mark: () => ok(`POST /orders/${number}/payment`, { paid: "elsewhere" }),
      });
  }

  /** A return and a cancellation refund the whole value. */
  async refund(what: number | "return" | "cancel", paidElsewhere = false): Promise<void> {
    const [{ ok }, path] = [this.shop, `POST /orders/${this.number}`];
    const amount = typeof what === "number" ? what : this.value;
    const { refundId } =
      typeof what === "number"
        ? (await ok(`${path}/refunds`, { refundMinor: what, line: 0, paidElsewhere })).refunds.at(-1)
        : what === "return"
          ? (await ok(`${path}/return`, { lines, paidElsewhere })).returns.at(-1)
          : await ok(`${path}/cancel`, { paidElsewhere });
    this.value -= amount;
    if (paidElsewhere) return;
    this.owed += amount;
    this.unmarked.push({
      amount,
      mark: () => ok(`${path}/refunds/correct`, { refundId, paidElsewhere: true }),
    });
  }

  /** Says that the newest order's last refund without a return, which is unmarked, should have had another amount. */
  async correctRefund(from: number, to: number): Promise<void> {
    const { refundId } = (await this.shop.ok(`GET /orders/${this.number}`)).refunds.at(-1);
    await this.shop.ok(`POST /orders/${this.number}/refunds/correct`, { refundId, refundMinor: to });
    this.lowerValue(to - from);
  }

  lowerValue(amount: number): void {
    this.value -= amount;
    this.owed += amount;
  }

  /** Refunds as much of the amount as the buyer's payments allow, and returns that. */
  refundInDashboard(amount: number): number {
    let rest = amount;
    for (const id of this.payments) {
      const part = Math.min(rest, this.shop.books.left(id));
      if (part > 0) this.shop.books.send(id, part, "paid");
      rest -= part;
    }
    this.owed -= amount - rest;
    return amount - rest;
  }

  /** Checks that the purchase stays listed, unless its payment is shared, or only its id was at fault. */
  async erase(): Promise<void> {
    const { sharedWith, need } = await this.shop.ok(`GET /orders/${this.number}/purchase`);
    const isOnlyWrongId = need?.reason === "no-payment" && need.amountMinor === 0;
    const staysListed = sharedWith.length === 0 && !isOnlyWrongId && (await this.isListed());
    const result = await this.shop.market.forgetCustomer(
      this.isErased ? { order: this.number } : this.customer,
      { force: true },
    );
    assert.equal(result.kind, "forgotten");
    assert.ok(!staysListed || (await this.isListed()), "it stays listed after an erasure");
    [this.isErased, this.needsHand] = [true, true];
  }

  /** Corrects one payment that was recorded wrongly. Returns false if none is left that can be corrected. */
  async correctPayment(pick = 0): Promise<boolean> {
    const [wrong] = this.isErased ? [] : this.misrecorded.splice(pick % this.misrecorded.length, 1);
    if (wrong === undefined) return false;
    const { order, ...truth } = wrong;
    await this.shop.ok(`POST /orders/${order}/payment`, truth);
    return true;
  }

  /** Staff and the buyer even out in cash, and staff record that. */
  async settleByHand(): Promise<void> {
    const { version } = await this.shop.ok(`GET /orders/${this.number}/purchase`);
    await this.shop.ok(`POST /orders/${this.number}/purchase/settle`, { version });
    [this.owed, this.needsHand] = [0, true];
  }

  /** Whether the list of purchases that need staff has this one. */
  async isListed(filter: { readonly unpaid?: boolean } = {}): Promise<boolean> {
    for (let before = this.number + 1; before > Math.min(...this.orders);) {
      const { purchases, next } = await this.shop.market.purchasesInNeed({ ...filter, before, limit: 1 });
      if (purchases[0]?.orders.includes(this.number)) return true;
      before = Number(next ?? 0);
    }
    return false;
  }

  /** Runs a payout program, and judges each transfer and the outcome. */
  async payOut(status: TransferFate = "paid", client = this.shop.market): Promise<Payout> {
    const { books } = this.shop;
    const before = books.transfers.length;
    const provider = status === "refused" ? { ...books.api(), refund: async () => {} } : books.api(status);
    const payout = await client.payOut(this.number, provider, { record: true });
    for (const { payment, amountMinor } of books.transfers.slice(before)) {
      assert.ok(this.payments.includes(payment), `${amountMinor} went to a stranger`);
      assert.ok(amountMinor <= this.owed, `${amountMinor} was sent, but ${this.owed} was due`);
      if (status === "paid") this.owed -= amountMinor;
    }
    if (payout.outcome === "settled") assert.ok(this.owed <= 0, `settled, but ${this.owed} is owed`);
    return payout;
  }
}
