/** Staff at work on the purchase of order 0. Money changes hands, and the true books change, only if the market accepts. */
import assert from "node:assert/strict";
import type { Purchase } from "../../src/client/index.ts";
import { pick, type Random } from "../../src/lib/random.ts";
import { type Item, prices, type RestorableShop } from "./restorable-shop.ts";
import type { Account, TrueBooks } from "./true-books.ts";

const lines = [{ line: 0, quantity: 1 }];
const customer = "ann";

export const saleWays = ["card", "deposit", "outside", "unpaid", "short", "mistyped", "unstated"] as const;

/** Positive if the buyer owes it. */
export const debtOf = ({ balance: { owedBy, amountMinor = 0 } }: Purchase): number =>
  owedBy === "shop" ? -amountMinor : amountMinor;

export const hasClaim = ({ movements }: Purchase): boolean => movements.some(({ claim }) => claim);

interface Receipt {
  readonly refundId: number;
  readonly amountMinor: number;
  /** Absent if the refund is left to the provider. */
  readonly account?: Account | undefined;
}

export class Staff {
  /** Set until the order names the payment that the buyer has made. */
  unnamedPayment: string | undefined;
  #order = 0;
  /** The newest order's refunds without goods. */
  receipts: Receipt[] = [];
  readonly #shop: RestorableShop;
  readonly #books: TrueBooks;
  readonly #random: Random;
  readonly #log: string[];

  constructor(shop: RestorableShop, books: TrueBooks, random: Random, log: string[]) {
    [this.#shop, this.#books, this.#random, this.#log] = [shop, books, random, log];
  }

  purchase(): Promise<Purchase> {
    return this.#shop.ok("GET /orders/0/purchase");
  }

  /** Sends a dry run and then the request, and compares them. Returns the order, or undefined after a refusal. */
  async #try(path: string, body: object) {
    const dry = await this.#shop.send(`POST ${path}?dryRun=true`, body);
    const { data, error } = await this.#shop.send(`POST ${path}`, body);
    this.#log.push(`${path} ${JSON.stringify(body)}: ${error?.obstacle ?? error?.reason ?? "ok"}`);
    assert.deepEqual(dry.error, error, "the dry run differs in its refusal");
    if (error) return void assert.equal(error.reason, "movement-refused", error.message);
    const { balance, ...previewed } = dry.data;
    const { secret: _, ...order } = data;
    assert.deepEqual(previewed, order, "the dry run differs in its order");
    assert.deepEqual(balance, (await this.purchase()).balance, "the dry run differs in its balance");
    return data;
  }

  async #do(path: string, body: object) {
    return (
      (await this.#try(path, body)) ?? assert.fail("the market has refused what staff must be able to do")
    );
  }

  #account(): Account {
    return pick(this.#random, ["cash", "bank"] as const);
  }

  #enter(account: Account | undefined, amountMinor: number): void {
    if (account) this.#books.entries.push({ atMs: this.#shop.nowMs, account, amountMinor });
  }

  #handOut(account: Account, amountMinor: number): void {
    const books = this.#books;
    this.#enter(account, -amountMinor);
    books.assertNotPaidTwice("a clerk", books.raisedAtProviderMinor - books.copied.raisedMinor);
  }

  /** For what people may do although it raises the buyer's debt. */
  #change(valueMinor: number, account?: Account, amountMinor = valueMinor): void {
    this.#books.valueMinor += valueMinor;
    this.#enter(account, amountMinor);
    this.#books.raisedMinor += Math.max(0, valueMinor - (account ? amountMinor : 0));
  }

  async sell(item: Item, way: (typeof saleWays)[number]): Promise<void> {
    const [books, priceMinor, method] = [this.#books, prices[item], this.#account()];
    const card = () => books.provider.charge(way === "short" ? priceMinor - 700 : priceMinor);
    if (way === "mistyped" || way === "unstated") this.unnamedPayment = card();
    if (way === "short") books.raisedAtProviderMinor += 700;
    const payment = {
      card: () => ({ reference: card() }),
      short: () => ({ reference: card() }),
      deposit: () => ({ paid: "unpaid" }),
      unpaid: () => ({ paid: "unpaid" }),
      outside: () => ({ paid: "elsewhere", movement: { method } }),
      mistyped: () => ({ reference: "pi_mistyped" }),
      unstated: () => ({}),
    }[way]();
    await this.#do("/orders", { name: item, quantity: 1, customer, ...payment });
    this.#change(priceMinor, way === "outside" ? method : undefined);
    if (way !== "deposit") return;
    await this.collect(1_000, "provider");
    await this.collect(priceMinor - 1_000);
  }

  /** Takes money from the buyer, although it may be more than they owe. */
  async collect(
    amountMinor: number,
    method = pick(this.#random, ["provider", "provider", "cash", "bank"] as const),
    overpaid = false,
  ) {
    const way = this.#books.isErased && method === "provider" ? "cash" : method;
    const reference = way === "provider" ? this.#books.provider.charge(amountMinor) : undefined;
    await this.#do(`/orders/${this.#order}/movements`, { amountMinor, method: way, reference, overpaid });
    if (way !== "provider") this.#enter(way, amountMinor);
  }

  /** Returns false if the market refuses. */
  async payByHand(amountMinor: number): Promise<boolean> {
    const method = this.#account();
    const order = await this.#try(`/orders/${this.#order}/movements`, { amountMinor: -amountMinor, method });
    if (order) this.#handOut(method, amountMinor);
    return order !== undefined;
  }

  /** A return and a cancellation refund the whole value. */
  async refund(what: number | "return" | "cancel", isOutside = false): Promise<void> {
    const account = isOutside ? this.#account() : undefined;
    const paid = account && { paidElsewhere: true, movement: { method: account } };
    const amountMinor = typeof what === "number" ? what : this.#books.valueMinor;
    const [action, body] =
      typeof what === "number"
        ? ["refunds", { refundMinor: what, line: 0 }]
        : [what, what === "return" && { lines }];
    const order = await this.#try(`/orders/${this.#order}/${action}`, { ...body, ...paid });
    if (order === undefined) return assert.ok(isOutside, "a refund is refused");
    this.#change(-amountMinor, account);
    this.receipts =
      action === "refunds"
        ? [...this.receipts, { refundId: order.refunds.at(-1).refundId, amountMinor, account }]
        : [];
  }

  /** If the refund was paid outside, the buyer hands back what was too much, or gets what was missing. */
  async correctRefund(amountMinor: number): Promise<void> {
    const wrong = this.receipts.at(-1);
    if (!wrong || wrong.amountMinor === amountMinor || amountMinor >= this.#books.valueMinor) return;
    const order = await this.#try(`/orders/${this.#order}/refunds/correct`, {
      refundId: wrong.refundId,
      refundMinor: amountMinor,
    });
    if (order === undefined) return;
    this.#change(wrong.amountMinor - amountMinor, wrong.account);
    this.receipts.pop();
    if (amountMinor > 0)
      this.receipts.push({ ...wrong, refundId: order.refunds.at(-1).refundId, amountMinor });
  }

  /** The buyer wants a refund at the counter that was left to the provider, and has not got it so far. */
  async turnRefundOutside(): Promise<void> {
    const [receipt, account] = [this.receipts.at(-1), this.#account()];
    if (!receipt || receipt.account || receipt.amountMinor > -this.#books.debtMinor) return;
    const body = { refundId: receipt.refundId, paidElsewhere: true, movement: { method: account } };
    if (!(await this.#try(`/orders/${this.#order}/refunds/correct`, body))) return;
    this.receipts.pop();
    this.#handOut(account, receipt.amountMinor);
  }

  async exchange(item: Item, way: "card" | "outside" | "later"): Promise<void> {
    const [differenceMinor, method] = [prices[item] - this.#books.valueMinor, this.#account()];
    const isByCard = way === "card" && differenceMinor > 0 && !this.#books.isErased;
    const order = await this.#try(`/orders/${this.#order}/exchange`, {
      ...{ return: lines, lines: [{ name: item, quantity: 1 }], differenceMinor },
      ...(isByCard && { reference: this.#books.provider.charge(differenceMinor) }),
      ...(way === "outside" && { paidElsewhere: true, movement: { method } }),
    });
    if (order === undefined) return assert.equal(way, "outside", "an exchange is refused");
    [this.#order, this.receipts] = [order.number, []];
    this.#change(differenceMinor, way === "outside" ? method : undefined);
    if (isByCard) this.#books.raisedMinor -= differenceMinor;
  }

  /** Takes back an entry of money that never moved, or that went through the other account. */
  async takeBack(isReplaced: boolean): Promise<void> {
    const { movements } = await this.purchase();
    const wrong = pick(
      this.#random,
      movements.filter(
        (row) =>
          /cash|bank/.test(row.method) && (row.takesBack ?? row.takenBackBy ?? row.refundId) === undefined,
      ),
    );
    if (wrong === undefined) return;
    const { id, amountMinor } = wrong;
    const [account, other] =
      wrong.method === "cash" ? (["cash", "bank"] as const) : (["bank", "cash"] as const);
    const body = { takesBack: id, ...(isReplaced && { amountMinor, method: other }) };
    if (!(await this.#try(`/orders/${wrong.order}/movements`, body))) return;
    if (isReplaced)
      for (const [to, sign] of [
        [account, -1],
        [other, 1],
      ] as const)
        this.#enter(to, sign * amountMinor);
    else this.#change(0, account, -amountMinor);
  }

  /** Staff may say so to the market, which refuses while a program is asking for a refund. */
  async refundInDashboard(amountMinor: number, isMarked: boolean): Promise<void> {
    const books = this.#books;
    const payment = books.provider.payments.find(({ id }) => books.provider.held(id) >= amountMinor)?.id;
    if (payment === undefined || this.#books.isErased || this.unnamedPayment) return;
    this.#log.push(`dashboard: ${amountMinor} of ${payment}`);
    books.provider.addRefund({ payment, amountMinor, state: "done" });
    books.raisedMinor += amountMinor;
    books.raisedAtProviderMinor += amountMinor;
    if (isMarked)
      await this.#try(`/orders/${this.#order}/movements`, {
        amountMinor: -amountMinor,
        method: "provider",
        overpaid: true,
      });
  }

  /** Staff and the buyer even out past the books. The market writes off the debt that it knows. */
  async writeOff(): Promise<void> {
    const [purchase, books] = [await this.purchase(), this.#books];
    if (!(await this.#try("/orders/0/purchase/settle", { version: purchase.version })))
      return assert.ok(hasClaim(purchase));
    books.gapMinor += debtOf(purchase) - books.debtMinor;
    books.waivedMinor += books.debtMinor;
  }

  async erase(): Promise<void> {
    const before = await this.purchase();
    await this.#shop.ok("POST /customers/forget", { customer, force: true });
    this.#log.push("the customer is erased");
    this.#books.isErased = true;
    const after = await this.purchase();
    const sums = (each: Purchase) => [
      each.chargeMinor,
      debtOf(each),
      each.movements.map((row) => row.amountMinor),
    ];
    assert.deepEqual(sums(after), sums(before), "the erasure has changed a sum");
    assert.ok(after.need || !before.need, "the erasure has ended a listing");
  }

  /** Takes one step that `need` and `balance` ask for. The amounts are the market's. */
  async followAdvice(): Promise<void> {
    const { need, balance, version, movements } = await this.purchase();
    const isAssumed = movements.some((row) => row.method === "assumed" && !row.takenBackBy);
    const { gapMinor, isErased } = this.#books;
    const claim = movements.find(({ claim }) => claim);
    if (claim && isErased) return await this.#withdraw(claim.id, -claim.amountMinor);
    const resume = () => this.#do("/orders/0/purchase/resume", { version });
    const part = (amountMinor: number) =>
      pick(this.#random, [amountMinor, amountMinor, Math.min(amountMinor, 300)]);
    const pay = async () =>
      assert.ok(await this.payByHand(part(balance.byHandMinor ?? 0)), "`byHandMinor` is refused");
    switch (need?.reason) {
      case "shortfall":
        if (isAssumed) break;
        return await this.collect(part(need.amountMinor));
      case "exceeds-payments":
        return await pay();
      case "failed":
      case "overpaid":
        return await (this.#random() < 0.6 ? pay() : resume());
      case "no-payment":
      case "differs":
      case "unchecked":
        break;
      default:
        return assert.notEqual(need?.reason, "shared");
    }
    // Staff look at the provider's dashboard and the till's roll.
    if (this.unnamedPayment && !this.#books.isErased) {
      await this.#do("/orders/0/payment", { paid: "provider", reference: this.unnamedPayment });
      this.unnamedPayment = undefined;
    } else if (isAssumed) await this.writeOff();
    else if (gapMinor === 0) await resume();
    else if (
      need.reason === "unchecked" &&
      gapMinor > 0 &&
      balance.owedBy === "shop" &&
      gapMinor <= need.amountMinor
    )
      await this.#enterLostPayment(gapMinor);
    else await this.writeOff();
  }

  /** After an erasure, no program can end a claim. The market refuses until a day has passed. */
  async #withdraw(claim: string, amountMinor: number): Promise<void> {
    if (!(await this.#try("/orders/0/movements", { takesBack: claim }))) return;
    if (!this.#books.isCopied)
      await this.#do("/orders/0/movements", {
        amountMinor: -amountMinor,
        method: "provider",
        overpaid: true,
      });
    this.#books.copied = this.#books.providerState();
  }

  /** No money moves now, but the cash book counts it on this day. */
  async #enterLostPayment(amountMinor: number): Promise<void> {
    await this.#do(`/orders/${this.#order}/movements`, {
      amountMinor: -amountMinor,
      method: "cash",
      overpaid: true,
    });
    this.#enter("cash", -amountMinor);
    this.#books.waivedMinor += amountMinor;
    this.#books.gapMinor = 0;
  }
}
