/**
 * Staff who do exactly what the back office tells them. They read its sentences and the provider's dashboard, and press
 * its buttons. They enter each movement of money in the true books, but never decide anything from those.
 */
import assert from "node:assert/strict";
import { present } from "../../src/lib/assert.ts";
import { type Advice, adviceFor, balanceSentence, type RemedyKind } from "../../src/ui/office/money-needs.ts";
import { plainRemedies } from "../../src/ui/office/money-remedies.ts";
import { type Api, type Order, RequestRefusedError, type SendRequest } from "../../src/ui/office/office.ts";
import { type Movement, previewMovement } from "../../src/ui/office/record-money.ts";
import { sum } from "./provider-books.ts";
import type { TruePurchase } from "./true-books.ts";

export const money = (minor: number): string => `€${minor}`;

/** Reads the amount that follows these words, which are a regular expression. */
function amountAfter(words: string, text: string): number | undefined {
  const digits = new RegExp(`(?:${words}) €(-?\\d+)`).exec(text)?.[1];
  return digits === undefined ? undefined : Number(digits);
}

/** What the buyer does, where the advice leaves that open. */
export interface Buyer {
  readonly pays: "card" | "cash" | "a part by card" | "a part in cash" | "nothing";
  /** If set, the buyer answers a transfer that did not arrive with a chargeback, which takes this much more. */
  readonly chargebackBeyond?: number | undefined;
}

interface Page {
  readonly purchase: Api["Purchase"];
  readonly orders: readonly Order[];
  readonly advice: Advice | undefined;
}

const remedyOf = ({ advice }: Page, kind: RemedyKind) => advice?.remedies.find((each) => each.kind === kind);

export class ObedientStaff {
  /** The remedies that they have carried out, and notable cases that they have met. */
  readonly done = new Set<string>();
  readonly truth: TruePurchase;
  readonly #hasProgram: boolean;

  /** `hasProgram` is the answer that they get if they ask who makes card refunds. */
  constructor(truth: TruePurchase, hasProgram: boolean) {
    [this.truth, this.#hasProgram] = [truth, hasProgram];
  }

  readonly request: SendRequest = async (method, path, body) => {
    const { data, error } = await this.truth.shop.send(`${method} /api/-/${path}`, body);
    if (error) throw new RequestRefusedError(error);
    return { data, position: 0 };
  };

  purchase(): Promise<Api["Purchase"]> {
    return this.truth.shop.ok(`GET /orders/${this.truth.number}/purchase`);
  }

  async page(): Promise<Page> {
    const purchase = await this.purchase();
    const orders = await Promise.all(
      purchase.orders.map((number) => this.truth.shop.ok(`GET /orders/${number}`)),
    );
    return { purchase, orders, advice: adviceFor(purchase, money, orders) };
  }

  /** The refunds that the provider's dashboard shows. */
  get refunded(): number {
    return sum(this.truth.payments.map((id) => this.truth.shop.books.sent(id)));
  }

  async press(kind: keyof typeof plainRemedies, lackingMinor = 0): Promise<void> {
    const page = await this.page();
    const { order } = present(remedyOf(page, kind), `the button ${kind}`);
    const { method, path, body } = plainRemedies[kind](page.purchase, order, lackingMinor);
    await this.request(method, path, body);
    this.done.add(kind);
  }

  /** Saves “Record money”, checks that its review was right, and returns the message. */
  async recordMoney(movement: Movement, shown?: Page): Promise<string> {
    const page = shown ?? (await this.page());
    const number = remedyOf(page, "record-money")?.order ?? this.truth.number;
    const order = present(
      page.orders.find((each) => each.number === number),
      "the remedy's order",
    );
    const tools = { request: this.request, money };
    const { path, body, balance, message } = await previewMovement(tools, page, order, movement);
    await this.request("POST", path, body);
    assert.deepEqual(balance, (await this.purchase()).balance, "the review");
    this.truth.owed += movement.amountMinor;
    this.done.add(
      movement.method === "chargeback" ? "chargeback" : movement.amountMinor > 0 ? "money in" : "money out",
    );
    return message;
  }

  /** Pays the buyer, in as many entries as the office asks for. */
  async #payBack(due: number): Promise<void> {
    const message = await this.recordMoney({ amountMinor: -due, method: "bank" }).catch(
      (error: Error) => error.message,
    );
    const first = amountAfter("by itself. Enter", message);
    if (first === undefined) return assert.equal(amountAfter("Now pay", message), due, message);
    await this.#payBack(first);
    await this.#payBack(due - first);
  }

  async settleByHand(): Promise<void> {
    const { version } = await this.purchase();
    await this.request("POST", `orders/${this.truth.number}/purchase/settle`, { version });
    this.done.add("settle");
  }

  /** Makes the refunds that the provider lacks by a sentence, and returns what it has refunded in excess. */
  #matchProvider(sentence: string): number {
    const held = sum(this.truth.payments.map((id) => this.truth.shop.books.left(id)));
    const total = amountAfter("should total", sentence);
    const missing =
      total === undefined ? held - (amountAfter("come to", sentence) ?? held) : total - this.refunded;
    if (missing <= 0) return -missing;
    assert.equal(this.truth.refundInDashboard(missing), missing, "the dashboard can refund it");
    this.done.add("dashboard");
    return 0;
  }

  /** Follows the balance's sentence, which ends each dialog. Staff who have a list of due refunds leave them to it. */
  async readBalance(): Promise<void> {
    const purchase = await this.purchase();
    if (!this.#hasProgram && purchase.cardRefunds !== "staff")
      this.#matchProvider(balanceSentence(purchase, money));
  }

  async #collect(page: Page, debt: number, { pays }: Buyer): Promise<void> {
    const share = (minor: number): number => (pays.startsWith("a part") ? Math.ceil(minor / 2) : minor);
    if (pays.startsWith("a part")) this.done.add("part payment");
    // An order takes one payment by card, and that of an erased customer takes none.
    const open = page.purchase.payments?.find(({ paid, unpaidMinor }) => unpaidMinor && paid !== "provider");
    if (!pays.endsWith("card") || !open?.unpaidMinor || this.truth.isErased)
      return void (await this.recordMoney({ amountMinor: share(debt), method: "cash" }, page));
    const amountMinor = share(open.unpaidMinor);
    const body = { paid: "provider", reference: this.truth.payByCard(amountMinor), amountMinor };
    const { data } = await this.request<Order>("POST", `orders/${open.order}/payment?dryRun=true`, body);
    await this.request("POST", `orders/${open.order}/payment`, body);
    assert.deepEqual(data.balance, (await this.purchase()).balance, "the review");
    this.done.add("card payment");
  }

  /** The shop has lost the dispute, so what the buyer took beyond the debt lowers the price of the goods. */
  async #recordChargeback(debt: number, beyond: number): Promise<void> {
    const taken = Math.max(1, debt + Math.min(beyond, this.truth.value));
    const enter = (amount: number) => this.recordMoney({ amountMinor: -amount, method: "chargeback" });
    const message = await enter(taken).catch((error: Error) => error.message);
    const here = amountAfter("Enter", message);
    if (here === undefined) return assert.equal(message, "It is recorded.");
    await enter(here);
    await this.truth.refund(taken - here, true);
  }

  /** Carries out one remedy. Returns false if the office gives no advice. */
  async followAdvice(buyer: Buyer): Promise<boolean> {
    const page = await this.page();
    if (page.advice === undefined) return false;
    const { sentence } = page.advice;
    assert.ok(await this.truth.isListed(), `it is listed: ${sentence}`);
    const [debt, due] = [
      amountAfter("buyer owes|which is", sentence),
      amountAfter("You owe the buyer", sentence),
    ];
    if (debt !== undefined && buyer.pays === "nothing" && (await this.#giveUp(page, debt))) return true;
    if (debt !== undefined) await this.#collect(page, debt, buyer);
    else if (due !== undefined && sentence.includes("chargeback") && buyer.chargebackBeyond !== undefined)
      await this.#recordChargeback(due, buyer.chargebackBeyond);
    else if (due !== undefined) await this.#payBack(due);
    else if (this.#hasProgram && remedyOf(page, "check-again")) await this.press("check-again");
    else if (remedyOf(page, "mark-refunded"))
      await this.press("mark-refunded", this.#matchProvider(sentence));
    else {
      assert.ok(remedyOf(page, "settle"), `no button helps: ${sentence}`);
      await this.settleByHand();
    }
    return true;
  }

  /** Cancels the order of a buyer who does not pay, or lets them keep the money. Returns false if neither is possible. */
  async #giveUp(page: Page, debt: number): Promise<boolean> {
    const remedy =
      remedyOf(page, "cancel-order") ??
      (debt <= this.truth.value ? remedyOf(page, "record-refund") : undefined);
    if (remedy === undefined) return false;
    assert.equal(remedy.order, this.truth.number, "the remedy acts on the order that has the goods");
    await this.truth.refund(remedy.kind === "cancel-order" ? "cancel" : debt);
    this.done.add(remedy.kind);
    return true;
  }
}
