/**
 * Draws what staff, buyers and a payout program do with a purchase on a front-end of 2.0. It keeps the purchase's true
 * money by plain arithmetic. Requests that 2.0 refuses change nothing.
 */
import assert from "node:assert/strict";
import { present } from "../../src/lib/assert.ts";
import { integerBetween, pick, type Random } from "../../src/lib/random.ts";
import { sum } from "../../src/market/money/allocation/line-shares.ts";
import { type Fate, LostConnection, type Provider } from "./provider.ts";

// biome-ignore lint/suspicious/noExplicitAny: the replies of 2.0 have no types here
type Json = any;

export interface OlderShop {
  /** Returns the reply's data, or `undefined` after a refusal. */
  send(request: string, body?: object): Promise<Json>;
  payOut(order: number, adapter: object, options: { readonly record: boolean }): Promise<unknown>;
}

export const prices = { cup: 1_000, teapot: 2_500, vase: 4_000 } as const;
const items = ["cup", "teapot", "vase"] as const;
const amounts = [300, 500, 1_000, 1_000, 1_500, 2_500];
const methods = ["cash", "cash", "bank", "chargeback"];
const fates: readonly Fate[] = ["pending", "failed", "refused", "reply lost", "request lost", "delayed"];
const oneUnit = [{ line: 0, quantity: 1 }];

export class OlderHistory {
  readonly orders: number[] = [];
  /** The accepted steps, for a failure's message. */
  readonly steps: string[] = [];
  /** The payment that each order names now. Staff's last word counts as the truth. */
  readonly #named = new Map<number, string>();
  /** What staff and the buyer have evened out without a record, when they settled by hand. */
  #evenedOutMinor = 0;
  /** The log position before the first order. */
  #startPosition = 0;
  /** The last accepted movement. */
  #moved: { readonly order: number; readonly amountMinor: number; readonly method: string } | undefined;
  hasSettledByHand = false;
  /** What the provider had refunded, by the last outcome that said what it held. */
  confirmedMinor = 0;
  readonly name: string;
  readonly #shop: OlderShop;
  readonly #provider: Provider;
  readonly #random: Random;
  /** A payment of another purchase, which staff may enter by mistake. */
  readonly #strangersPayment: string | undefined;
  readonly #hasProgram: boolean;

  constructor(name: string, shop: OlderShop, provider: Provider, random: Random, stranger?: OlderHistory) {
    [this.name, this.#shop, this.#provider, this.#random] = [name, shop, provider, random];
    this.#strangersPayment = stranger?.ownPayments[0];
    this.#hasProgram = !this.#oneIn(4);
  }

  get first(): number {
    return present(this.orders[0], "an order");
  }

  get #newest(): number {
    return present(this.orders.at(-1), "an order");
  }

  /** The payments that the buyer has made, and that an order names. */
  get ownPayments(): readonly string[] {
    return [...new Set(this.#named.values())].filter((id) => id.startsWith(`${this.name}-`));
  }

  /** Whether every id that an order names is a payment of this buyer. */
  get isReadable(): boolean {
    return [...this.#named.values()].every((id) => this.ownPayments.includes(id));
  }

  /** What the buyer may get back, given the purchase's charge and what has come in past the provider. */
  dueMinor(chargeMinor: number, pastProviderMinor: number): number {
    const heldMinor = sum(this.ownPayments.map((id) => this.#provider.left(id)));
    return heldMinor + pastProviderMinor - chargeMinor - this.#evenedOutMinor;
  }

  #oneIn(cases: number): boolean {
    return integerBetween(this.#random, 1, cases) === 1;
  }

  #pick<const T>(values: readonly T[]): T {
    return pick(this.#random, values);
  }

  async #post(step: string, path: string, body: object): Promise<Json> {
    const data = await this.#shop.send(`POST ${path}`, body);
    if (data !== undefined) this.steps.push(`${step}: ${path} ${JSON.stringify(body)}`);
    return data;
  }

  #purchase(): Promise<Json> {
    return this.#shop.send(`GET /orders/${this.first}/purchase`);
  }

  /** Charges a card, sometimes with another amount, and returns the id that staff enter. */
  #chargeCard(amountMinor: number): string {
    if (this.#strangersPayment !== undefined && this.#oneIn(25)) return this.#strangersPayment;
    const id = `${this.name}-${this.steps.length}-${this.#provider.received.size}`;
    if (this.#oneIn(25)) return `mistyped-${id}`;
    this.#provider.received.set(id, amountMinor + (this.#oneIn(15) ? this.#pick([-200, 700]) : 0));
    return id;
  }

  #method(): object {
    return this.#oneIn(4) ? {} : { movement: { method: this.#pick(["cash", "bank"]), reference: "slip" } };
  }

  #refundWay(): object {
    return this.#oneIn(4) ? { paidElsewhere: true, ...this.#method() } : { paidElsewhere: false };
  }

  #paymentOf(chargeMinor: number): { readonly reference?: string; readonly paid?: string } {
    const way = this.#pick(["card", "card", "card", "card", "unpaid", "unpaid", "elsewhere", "unstated"]);
    if (way === "elsewhere" && chargeMinor !== 0) return { paid: way, ...this.#method() };
    if (way === "unstated" || chargeMinor <= 0) return {};
    return way === "card" ? { reference: this.#chargeCard(chargeMinor) } : { paid: way };
  }

  async #place(step: string, path: string, body: object, chargeMinor: number): Promise<void> {
    const payment = this.#paymentOf(chargeMinor);
    const order = await this.#post(step, path, { ...body, ...payment });
    if (order === undefined) return;
    this.orders.push(order.number);
    if (payment.reference !== undefined) this.#named.set(order.number, payment.reference);
  }

  async #exchange(): Promise<void> {
    const [name, { lines }] = [this.#pick(items), await this.#shop.send(`GET /orders/${this.#newest}`)];
    const body = { return: oneUnit, lines: [{ name, quantity: 1 }] };
    await this.#place(
      "exchange",
      `/orders/${this.#newest}/exchange`,
      body,
      prices[name] - lines[0].priceMinor,
    );
  }

  async #state(): Promise<void> {
    const order = this.#pick(this.orders);
    const { amountMinor: chargeMinor } = (await this.#purchase()).payments.find(
      (each: Json) => each.order === order,
    );
    const paid = this.#pick(["provider", "provider", "elsewhere", "elsewhere", "unpaid"]);
    const amountMinor =
      paid !== "unpaid" && chargeMinor > 0 && this.#oneIn(2) ? this.#pick(amounts) : undefined;
    const kept = this.#oneIn(3) ? this.#named.get(order) : undefined;
    const reference =
      paid === "provider" && chargeMinor > 0
        ? (kept ?? this.#chargeCard(amountMinor ?? chargeMinor))
        : undefined;
    const body = { paid, amountMinor, reference, ...(paid === "elsewhere" && this.#method()) };
    const step = amountMinor === undefined ? "statement" : "partial statement";
    if ((await this.#post(step, `/orders/${order}/payment`, body)) === undefined) return;
    if (reference === undefined) this.#named.delete(order);
    else this.#named.set(order, reference);
  }

  async #move(): Promise<void> {
    const { owedBy, amountMinor: debtMinor = this.#pick(amounts) } = (await this.#purchase()).balance;
    const sizeMinor = this.#oneIn(2) ? debtMinor : Math.min(debtMinor, this.#pick(amounts));
    const isOut = owedBy === "shop" || (owedBy !== "buyer" && this.#oneIn(2));
    const [order, body] = [
      this.#pick(this.orders),
      { amountMinor: isOut ? -sizeMinor : sizeMinor, method: this.#pick(methods) },
    ];
    if (await this.#post(isOut ? "money out" : "money in", `/orders/${order}/movements`, body))
      this.#moved = { order, ...body };
  }

  async #correctMovement(): Promise<void> {
    if (this.#moved === undefined) return await this.#move();
    const { order, amountMinor, method } = this.#moved;
    const [path, partMinor] = [`/orders/${order}/movements`, Math.trunc(amountMinor / this.#pick([1, 1, 2]))];
    if (this.#oneIn(2))
      return await this.#post("corrected amount", path, {
        amountMinor: -partMinor,
        method,
        correction: true,
      });
    const body = {
      amountMinor: partMinor,
      method: method === "cash" ? "bank" : "cash",
      formerMethod: method,
    };
    await this.#post("corrected method", path, body);
  }

  async #refund(): Promise<void> {
    const path = `/orders/${this.#pick(this.orders)}`;
    const [step, route, body] = this.#pick([
      ["refund", "refunds", { refundMinor: this.#pick(amounts), line: 0 }],
      ["refund", "refunds", { refundMinor: 300, line: 0 }],
      ["return", "return", { lines: oneUnit }],
      ["cancellation", "cancel", {}],
    ]);
    await this.#post(step, `${path}/${route}`, { ...body, ...this.#refundWay() });
  }

  async #correctRefund(): Promise<void> {
    const path = `/orders/${this.#pick(this.orders)}`;
    const { refunds = [], returns = [] } = await this.#shop.send(`GET ${path}`);
    if (refunds.length + returns.length === 0) return await this.#refund();
    const { refundId } = this.#pick<Json>([...refunds, ...returns]);
    const change = this.#pick([
      { refundMinor: this.#pick([0, ...amounts]) },
      { paidElsewhere: true, ...this.#method() },
      { paidElsewhere: false },
    ]);
    await this.#post("corrected refund", `${path}/refunds/correct`, { refundId, ...change });
  }

  async #payOut(): Promise<void> {
    const [fate, record] = [this.#oneIn(2) ? "done" : this.#pick(fates), !this.#oneIn(10)];
    const before = this.#provider.refunds.length;
    const result = await this.#shop
      .payOut(this.first, this.#provider.olderAdapter(fate), { record })
      .catch((error) =>
        error instanceof LostConnection || /seen this transfer's key/.test(error.message)
          ? "threw"
          : assert.fail(error),
      );
    this.steps.push(
      `payout ${fate}: ${JSON.stringify({ record, result, made: this.#provider.refunds.slice(before) })}`,
    );
    await this.#noteConfirmation();
  }

  /** Staff make the refunds that the provider lacks in its dashboard, and press "Mark as refunded". They may forget either. */
  async #markAsRefunded(): Promise<void> {
    const { providerBalanceMinor, version, payout } = await this.#purchase();
    if (providerBalanceMinor === undefined || this.ownPayments.length === 0) return;
    const lacking = (): number =>
      providerBalanceMinor - sum(this.ownPayments.map((id) => this.#provider.left(id)));
    const isForgotten = this.#oneIn(10);
    for (const payment of isForgotten ? [] : this.ownPayments) {
      const amountMinor = Math.min(-lacking(), this.#provider.left(payment));
      if (amountMinor <= 0) continue;
      this.#provider.send({ payment, amountMinor, state: "done" });
      this.steps.push(`dashboard refund: ${amountMinor} to ${payment}`);
    }
    if (this.#oneIn(4)) return;
    const amountMinor = isForgotten ? 0 : lacking();
    const found =
      amountMinor < 0
        ? { outcome: "refused", reason: "exceeds-payments" }
        : { outcome: amountMinor > 0 ? "shortfall" : "settled" };
    const body = { ...found, amountMinor: Math.abs(amountMinor), version, transferKey: payout?.transferKey };
    await this.#post("mark", `/orders/${this.first}/purchase/outcome`, body);
    await this.#noteConfirmation();
  }

  async #noteConfirmation(): Promise<void> {
    const { payout, providerBalanceMinor, payments } = await this.#purchase();
    if (!payout?.current || payout.outcome === "unknown" || providerBalanceMinor === undefined) return;
    const heldMinor = providerBalanceMinor + (payout.outcome === "shortfall" ? -1 : 1) * payout.amountMinor;
    const byCard = payments.filter(
      ({ order, paid }: Json) => paid === "provider" || (paid === "unstated" && order === this.first),
    );
    this.confirmedMinor = sum(byCard.map(({ amountMinor }: Json) => Math.max(0, amountMinor))) - heldMinor;
  }

  #failLate(): void {
    const refund = this.#provider.refunds.findLast(({ payment }) => this.ownPayments.includes(payment));
    if (refund === undefined || refund.state === "failed") return;
    refund.state = "failed";
    this.steps.push(`late failure: ${refund.id}`);
  }

  /** The purchase's charge, and what has come in past the provider, both as 2.0 shows them. */
  async recordedMoney(): Promise<readonly [chargeMinor: number, pastProviderMinor: number]> {
    const orders = await Promise.all(this.orders.map((number) => this.#shop.send(`GET /orders/${number}`)));
    const rows: Json[] = await this.#shop.send(
      `GET /reports/cash-book?limit=1000&after=${this.#startPosition}`,
    );
    return [
      sum(orders.map((order) => order.totalMinor - (order.refundedMinor ?? 0))),
      sum(rows.map(({ order, amountMinor = 0 }) => (this.orders.includes(order) ? amountMinor : 0))),
    ];
  }

  async #settleByHand(): Promise<void> {
    const { version } = await this.#purchase();
    if ((await this.#post("settlement", `/orders/${this.first}/purchase/settle`, { version })) === undefined)
      return;
    this.hasSettledByHand = true;
    this.#evenedOutMinor += this.dueMinor(...(await this.recordedMoney()));
  }

  async draw(): Promise<void> {
    const [name, quantity] = [this.#pick(items), this.#pick([1, 2, 3])];
    await this.#place("order", "/orders", { name, quantity, customer: this.name }, prices[name] * quantity);
    this.#startPosition = (await this.#purchase()).version - 1;
    const payOut = () => (this.#hasProgram ? this.#payOut() : this.#markAsRefunded());
    const weighted: readonly (readonly [number, () => unknown])[] = [
      [6, () => this.#refund()],
      [8, () => this.#refund().then(payOut)],
      [5, payOut],
      [8, () => this.#move()],
      [6, () => this.#state()],
      [5, () => this.#exchange()],
      [4, () => this.#correctMovement()],
      [4, () => this.#correctRefund()],
      [1, () => this.#markAsRefunded()],
      [2, () => this.#failLate()],
      [1, () => this.#settleByHand()],
      [1, () => this.#post("erasure", "/customers/forget", { customer: this.name, force: !this.#oneIn(3) })],
    ];
    const steps = weighted.flatMap(([weight, step]) => Array<() => unknown>(weight).fill(step));
    for (let left = integerBetween(this.#random, 1, 12); left > 0; left--) await this.#pick(steps)();
  }
}
