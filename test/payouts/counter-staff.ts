/**
 * Staff who serve one buyer through the API. They record first, and move money only if the market has accepted it. They
 * lose replies, leave optional fields out, mistype, and never settle by hand. Every order has one unit.
 */
import assert from "node:assert/strict";
import type { Purchase } from "../../src/client/index.ts";
import { present } from "../../src/lib/assert.ts";
import { CounterBooks, type Method } from "./counter-books.ts";
import { type Item, prices, type Shop } from "./true-books.ts";

/** How one act goes. */
export interface Manner {
  /** `later` is an order that is not paid yet, or a refund that is not handed over with its record. */
  readonly way: "card" | "cash" | "bank" | "later";
  /** Whether the first reply to each request is lost, so that it is sent again under its key. */
  readonly losesReplies: boolean;
  /** Whether the requests lack every field that 1.0 did not need. */
  readonly omitsFields: boolean;
  readonly slip: "method" | "amount" | undefined;
}

interface Misbooking {
  readonly amountMinor: number;
  readonly method: Method;
  readonly formerMethod: Method | "unspecified";
}

const careful: Manner = { way: "cash", losesReplies: false, omitsFields: false, slip: undefined };
const lines = [{ line: 0, quantity: 1 }];
const typoMinor = 90;

export class CounterStaff {
  readonly books: CounterBooks;
  readonly orders: number[] = [];
  /** The notable cases that they have met. */
  readonly met = new Set<string>();
  /** What is left to refund of the newest order. */
  valueMinor = 0;
  manner = careful;
  readonly #shop: Shop;
  readonly #isTaxed: boolean;
  readonly #meanwhile: () => Promise<void>;
  readonly #misbooked: Misbooking[] = [];
  /** The charges of the orders that are stated as unpaid. */
  readonly #unpaid = new Map<number, number>();
  /** The newest order's last refund, while the order has its goods. */
  #lastRefund: { readonly amountMinor: number; readonly method: Method | undefined } | undefined;

  /** `meanwhile` lets a payout program run between the requests of one act. */
  constructor(shop: Shop, isTaxed: boolean, meanwhile: () => Promise<void>) {
    [this.#shop, this.#isTaxed, this.#meanwhile] = [shop, isTaxed, meanwhile];
    this.books = new CounterBooks(shop.books);
  }

  get #path(): string {
    return `/orders/${present(this.orders.at(-1), "an order")}`;
  }

  get #method(): Method | undefined {
    const { way } = this.manner;
    return way === "cash" || way === "bank" ? way : undefined;
  }

  purchase(): Promise<Purchase> {
    return this.#shop.ok(`GET ${this.#path}/purchase`);
  }

  /** Sends a request, and calls `onAccepted` once if the market accepts it. Returns the reason of a refusal. */
  async #send(path: string, body: object, onAccepted: (data: { number: number }) => void) {
    const headers = { "idempotency-key": this.#shop.newName("key") };
    const { data, error } = await this.#shop.send(`POST ${path}`, body, headers);
    if (error === undefined) onAccepted(data);
    if (this.manner.losesReplies && error === undefined) {
      await this.#meanwhile();
      assert.equal((await this.#shop.ok(`POST ${path}`, body, headers)).number, data.number);
      this.met.add("lost reply");
    }
    return error as { readonly reason: string; readonly obstacle?: string } | undefined;
  }

  async #record(path: string, body: object, onAccepted: (data: { number: number }) => void): Promise<void> {
    assert.equal(await this.#send(path, body, onAccepted), undefined, `${path} ${JSON.stringify(body)}`);
  }

  /** A request that has two readings must be refused. */
  async #expectRequired(field: string, path: string, body: object): Promise<void> {
    assert.equal((await this.#shop.refused("field-required", `POST ${path}`, body)).field, field);
    this.met.add(`no ${field}`);
  }

  #typedMethod(method: Method): Method {
    if (this.manner.slip !== "method") return method;
    return method === "cash" ? "bank" : "cash";
  }

  /** The field that describes a request's movement, and the function that then moves the money. */
  #handOver(amountMinor: number, method: Method | undefined): readonly [fields: object, move: () => void] {
    if (method === undefined) return [{}, () => {}];
    const typed = this.manner.omitsFields ? "unspecified" : this.#typedMethod(method);
    return [
      typed === "unspecified" ? {} : { movement: { method: typed, reference: "slip 7" } },
      () => this.#move(amountMinor, method, typed),
    ];
  }

  #move(amountMinor: number, method: Method, formerMethod: Misbooking["formerMethod"]): void {
    this.books.gains[method] += amountMinor;
    if (formerMethod !== method && amountMinor !== 0)
      this.#misbooked.push({ amountMinor, method, formerMethod });
  }

  #quote(item: Item) {
    const taxMinor = this.#isTaxed ? prices[item] / 10 : 0;
    const adjustments = taxMinor > 0 ? [{ kind: "tax" as const, amountMinor: taxMinor }] : [];
    return { totalMinor: prices[item] + taxMinor, adjustments };
  }

  /** Places the first order or an exchange's. Without the optional fields, a second request says how it was paid. */
  async #place(path: string, body: object, totalMinor: number): Promise<void> {
    const { way, omitsFields } = this.manner;
    const dueMinor = totalMinor - this.valueMinor;
    const method = dueMinor === 0 ? undefined : this.#method;
    const isUnpaid = way === "later" && dueMinor > 0;
    const [described, move] = this.#handOver(dueMinor, method);
    const statement = method ? { paid: "elsewhere", ...described } : isUnpaid && { paid: "unpaid" };
    const reference = way === "card" && dueMinor > 0 ? this.books.chargeCard(dueMinor) : undefined;
    await this.#record(path, { ...body, reference, ...(!omitsFields && statement) }, ({ number }) => {
      this.orders.push(number);
      this.books.chargeMinor += dueMinor;
      [this.valueMinor, this.#lastRefund] = [totalMinor, undefined];
      if (isUnpaid) this.#unpaid.set(number, dueMinor);
      if (!omitsFields) move();
    });
    if (!omitsFields || !statement) return;
    // A program would pay a negative difference that is not yet marked.
    if (dueMinor > 0) await this.#meanwhile();
    await this.#record(`${this.#path}/payment`, statement, move);
  }

  async buy(item: Item): Promise<void> {
    const { totalMinor, adjustments } = this.#quote(item);
    const order = { name: item, quantity: 1, customer: this.#shop.newName("buyer") };
    if (this.manner.way !== "card")
      return await this.#place("/orders", { ...order, adjustments }, totalMinor);
    const { id, version } = await this.#shop.ok("POST /holds", order);
    const confirmation = { adjustments, ...(!this.manner.omitsFields && { ifExpired: "retake" }) };
    await this.#place(`/holds/${id}/confirm`, confirmation, totalMinor);
    const second = {
      reference: this.#shop.newName("second"),
      version,
      totalMinor: prices[item],
      adjustments,
    };
    const settled = this.#shop.market.settlePayment(id, second);
    if (this.manner.omitsFields) await assert.rejects(settled, /payment-in-doubt/);
    else assert.deepEqual(await settled, { outcome: "refund", cause: "paid-twice" });
  }

  async exchange(item: Item): Promise<void> {
    const { totalMinor, adjustments } = this.#quote(item);
    const [path, body] = [`${this.#path}/exchange`, { return: lines, lines: [{ name: item, quantity: 1 }] }];
    if (this.manner.omitsFields && this.#isTaxed) await this.#expectRequired("adjustments", path, body);
    const isOptional = this.manner.omitsFields && !this.#isTaxed;
    await this.#place(path, isOptional ? body : { ...body, adjustments }, totalMinor);
  }

  /** A return and a cancellation refund the whole value. */
  async refund(what: number | "return" | "cancel"): Promise<void> {
    const [amountMinor, method] = [typeof what === "number" ? what : this.valueMinor, this.#method];
    const path = `${this.#path}/${typeof what === "number" ? "refunds" : what}`;
    const body =
      typeof what === "number"
        ? { refundMinor: what, line: 0, reference: "ticket-78" }
        : { ...(what === "return" && { lines }) };
    if (this.manner.omitsFields && "reference" in body)
      await this.#expectRequired("paidElsewhere", path, body);
    const [described, move] = this.#handOver(-amountMinor, method);
    const isOptional = this.manner.omitsFields && method === undefined && !("reference" in body);
    const paidElsewhere = isOptional ? undefined : method !== undefined;
    await this.#record(path, { ...body, paidElsewhere, ...described }, () => {
      this.#lowerCharge(amountMinor);
      this.#lastRefund = typeof what === "number" ? { amountMinor, method } : undefined;
      move();
    });
  }

  #lowerCharge(amountMinor: number): void {
    this.valueMinor -= amountMinor;
    this.books.chargeMinor -= amountMinor;
  }

  /** Corrects the last refund's amount. If it was handed over, the difference changes hands in the same way. */
  async correctRefund(refundMinor: number): Promise<void> {
    const last = this.#lastRefund;
    if (last === undefined || refundMinor === last.amountMinor || refundMinor >= this.valueMinor) return;
    const { refundId } = (await this.#shop.ok(`GET ${this.#path}`)).refunds.at(-1);
    const [described, move] = this.#handOver(last.amountMinor - refundMinor, last.method);
    await this.#record(`${this.#path}/refunds/correct`, { refundId, refundMinor, ...described }, () => {
      this.#lowerCharge(refundMinor - last.amountMinor);
      this.#lastRefund = refundMinor > 0 ? { ...last, amountMinor: refundMinor } : undefined;
      move();
    });
    this.met.add("corrected refund");
  }

  /** Pays the last card refund from the till or the bank, without asking whether the provider has made it. */
  async handOverRefund(): Promise<void> {
    const [last, method] = [this.#lastRefund, this.#method ?? "cash"];
    if (last === undefined || last.method !== undefined) return;
    const { refundId } = (await this.#shop.ok(`GET ${this.#path}`)).refunds.at(-1);
    const [described, move] = this.#handOver(-last.amountMinor, method);
    await this.#record(
      `${this.#path}/refunds/correct`,
      { refundId, paidElsewhere: true, ...described },
      move,
    );
    this.#lastRefund = { ...last, method };
    this.met.add("card refund handed over");
  }

  /** Enters cash that never came, if the market accepts it, and takes the entry back. */
  async mistakeCash(amountMinor: number): Promise<void> {
    const [path, entry] = [`${this.#path}/movements`, { amountMinor, method: "cash" }];
    if (await this.#send(path, entry, () => {})) return;
    await this.#meanwhile();
    await this.#record(path, { ...entry, amountMinor: -amountMinor, correction: true }, () => {});
    this.met.add("cash taken back");
  }

  /** The buyer sends this much more than they owe. Staff record what the refusal allows, and return the rest. */
  async takeOverpayment(excessMinor: number, method: Method): Promise<void> {
    const [{ books }, { balance }, path] = [this, await this.purchase(), `${this.#path}/movements`];
    if (balance?.owedBy !== "buyer" || balance.providerRefundsMinor !== undefined) return;
    const amountMinor = books.debtMinor + excessMinor;
    books.gains[method] += amountMinor;
    const refusal = await this.#shop.refused("movement-refused", `POST ${path}`, { amountMinor, method });
    assert.deepEqual([refusal.obstacle, amountMinor - refusal.availableMinor], ["exceeds-debt", excessMinor]);
    books.gains[method] -= excessMinor;
    await this.#record(path, { amountMinor: refusal.availableMinor, method }, () => {});
    this.met.add("overpayment");
  }

  /** The buyer pays up to this much of an unpaid order by card. The market must accept that, because the card is charged. */
  async takeCard(mostMinor: number): Promise<void> {
    const [number, chargeMinor = 0] = [...this.#unpaid].at(-1) ?? [];
    const amountMinor = Math.min(mostMinor, chargeMinor, this.books.debtMinor);
    if (number === undefined || amountMinor <= 0) return;
    this.#unpaid.delete(number);
    const reference = this.books.chargeCard(amountMinor);
    const isOptional = this.manner.omitsFields && amountMinor === chargeMinor;
    const statement = { paid: "provider", reference, ...(!isOptional && { amountMinor }) };
    await this.#record(`/orders/${number}/payment`, statement, () => {});
    if (amountMinor < chargeMinor) this.met.add("a part by card");
  }

  /** Tries to take money in, or to pay it out, whether or not it is owed. Returns whether the market has accepted it. */
  async tryMovement(amountMinor: number, method: Method): Promise<boolean> {
    const path = `${this.#path}/movements`;
    const excessMinor = this.manner.slip === "amount" && amountMinor > 0 ? typoMinor : 0;
    const typed = { amountMinor: amountMinor + excessMinor, method: this.#typedMethod(method) };
    const { version, balance, payout } = await this.purchase();
    const optional = this.manner.omitsFields ? {} : { reference: "slip 8", version };
    const { debtMinor, refundedMinor } = this.books;
    const laterDebtMinor = debtMinor + (balance?.providerRefundsMinor ?? refundedMinor) - refundedMinor;
    const owedMinor = amountMinor > 0 ? Math.max(debtMinor, laterDebtMinor) : -laterDebtMinor;
    const refusal = await this.#send(path, { ...typed, ...optional }, () => {
      assert.ok(
        Math.abs(typed.amountMinor) <= owedMinor,
        `${typed.amountMinor} moved, but ${owedMinor} was owed`,
      );
      assert.notEqual(payout?.reason, "transferring");
      this.#move(amountMinor, method, typed.method);
      this.met.add(`${method} ${amountMinor > 0 ? "in" : "out"}`);
    });
    if (refusal !== undefined) {
      assert.equal(refusal.reason, "movement-refused");
      this.met.add(`${refusal.obstacle}`);
      return false;
    }
    if (excessMinor === 0) return true;
    await this.#meanwhile();
    await this.#record(path, { ...typed, amountMinor: -excessMinor, correction: true }, () => {});
    this.met.add("corrected amount");
    return true;
  }

  /** Counts the till and reads the bank statement, and names the right method of what was booked under another. */
  async reconcile(): Promise<void> {
    for (const misbooking of this.#misbooked.splice(0)) {
      await this.#record(`${this.#path}/movements`, misbooking, () => {});
      this.met.add("corrected method");
    }
  }

  /**
   * Makes the card refunds that are due. Unless the balance then names the right debt, or staff forget it, records what
   * the provider holds.
   */
  async refundInDashboard(isMarked: boolean): Promise<void> {
    const { books } = this;
    const { balance, version, providerBalanceMinor } = await this.purchase();
    const { owedBy, providerRefundsMinor: totalMinor } = present(balance, "a balance");
    if (owedBy !== "unknown" && totalMinor === undefined) return;
    const lacking = (): number => present(providerBalanceMinor, "the provider's balance") - books.heldMinor;
    books.refundInDashboard(totalMinor === undefined ? -lacking() : totalMinor - books.refundedMinor);
    if (!isMarked || (owedBy !== "unknown" && totalMinor === books.refundedMinor)) return;
    const found =
      lacking() < 0
        ? { outcome: "refused", reason: "exceeds-payments" }
        : { outcome: lacking() > 0 ? "shortfall" : "settled" };
    const outcome = { ...found, version, amountMinor: Math.abs(lacking()) };
    await this.#record(`${this.#path}/purchase/outcome`, outcome, () => {});
    this.met.add(`marked ${found.outcome}`);
  }

  /** Collects or pays the debt that the balance names. Returns false if it names none. */
  async evenOut(method: Method): Promise<boolean> {
    this.manner = careful;
    const { owedBy, amountMinor } = present((await this.purchase()).balance, "a balance");
    if (amountMinor === undefined) return false;
    const isAccepted = await this.tryMovement(owedBy === "shop" ? -amountMinor : amountMinor, method);
    assert.ok(isAccepted, `the ${owedBy} can pay ${amountMinor}`);
    return true;
  }
}
