/**
 * Staff who do exactly what the back office tells them. They read its sentences and the provider's dashboard, and press
 * its buttons. They enter each movement of money in the true books, but never decide anything from those.
 */
import assert from "node:assert/strict";
import { present } from "../../src/lib/assert.ts";
import { balanceAfterPayment } from "../../src/ui/office/balance-preview.ts";
import { type Advice, adviceFor, balanceSentence, type RemedyKind } from "../../src/ui/office/money-needs.ts";
import {
  planRemedy,
  proposedPayment,
  type RemedyChoice,
  type RemedyPlan,
  remedySender,
  type ShownPurchase,
} from "../../src/ui/office/money-remedies.ts";
import { type Api, RequestRefusedError, type SendRequest } from "../../src/ui/office/office.ts";
import { sum } from "./provider-books.ts";
import type { TruePurchase } from "./true-books.ts";

export const money = (minor: number): string => `€${minor}`;

/** Reads the amount that follows these words, which are a regular expression. */
function amountAfter(words: string, text: string): number | undefined {
  const digits = new RegExp(`(?:${words}) €(-?\\d+)`).exec(text)?.[1];
  return digits === undefined ? undefined : Number(digits);
}

/** What a text says that the provider should have refunded in all. */
const refundsDue = (words: string, text: string): number | undefined =>
  text.includes("should have refunded nothing") ? 0 : amountAfter(words, text);

/** What the buyer does, where the advice leaves that open. */
export interface Buyer {
  readonly pays: "card" | "cash" | "a part by card" | "a part in cash" | "nothing";
  /** If set, the buyer answers a transfer that did not arrive with a chargeback, which takes this much more. */
  readonly chargebackBeyond?: number | undefined;
}

export class ObedientStaff {
  /** The remedies that they have carried out, and notable cases that they have met. */
  readonly done = new Set<string>();
  readonly truth: TruePurchase;
  readonly #afterRequest: () => Promise<unknown>;

  /** `afterRequest` lets a payout program run between the requests of one remedy. */
  constructor(truth: TruePurchase, afterRequest = async (): Promise<unknown> => undefined) {
    [this.truth, this.#afterRequest] = [truth, afterRequest];
  }

  readonly request: SendRequest = async (method, path, body) => {
    const { data, error } = await this.truth.shop.send(`${method} /api/-/${path}`, body);
    if (error) throw new RequestRefusedError(error);
    return { data, position: 0 };
  };

  purchase(): Promise<Api["Purchase"]> {
    return this.truth.shop.ok(`GET /orders/${this.truth.number}/purchase`);
  }

  async page(): Promise<ShownPurchase & { readonly advice: Advice | undefined }> {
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

  async press(choice: RemedyChoice, page?: ShownPurchase): Promise<RemedyPlan> {
    const shown = page ?? (await this.page());
    const plan = planRemedy(choice, shown, money);
    if (plan.kind === "refused") return plan;
    let writes = 0;
    const request: SendRequest = async (method, path, body) => {
      if (method !== "GET" && writes++ > 0) await this.#afterRequest();
      return await this.request(method, path, body);
    };
    await remedySender(request, shown.purchase, plan.requests)();
    this.done.add(choice.kind);
    return plan;
  }

  /** A review's balance agrees with the books, and with the market's unless that awaits a program's next check. */
  async checkPreview(preview: Api["Purchase"]["balance"]): Promise<void> {
    if (preview === undefined) return;
    const figures = ({ owedBy, amountMinor = 0, providerRefundsMinor = 0 }: typeof preview) =>
      [owedBy === "shop" ? -amountMinor : amountMinor, providerRefundsMinor] as const;
    const [debt, refunds] = figures(preview);
    assert.equal(debt, refunds - this.refunded - this.truth.owed, "the review's debt");
    const { balance, payout } = await this.purchase();
    if (payout === undefined || (!payout.current && balance?.providerRefundsMinor !== undefined))
      assert.deepEqual(figures(preview), figures(present(balance, "the balance")), "the review");
    this.done.add("preview");
  }

  /** Brings the provider's refunds to the total that a text names, if any. */
  #matchRefunds(text: string): void {
    const missing = (refundsDue("total|if it was paid,", text) ?? this.refunded) - this.refunded;
    if (missing < 0 && text.includes("collect the excess")) this.truth.owed -= missing;
    else assert.equal(this.truth.refundInDashboard(missing), missing, "the dashboard can refund it");
    if (missing > 0) this.done.add("dashboard");
  }

  /** Settles by hand, and moves the money that the text names. */
  async #settle(text: string): Promise<void> {
    const { version } = await this.purchase();
    await this.request("POST", `orders/${this.truth.number}/purchase/settle`, { version });
    this.done.add("settle");
    const held = sum(this.truth.payments.map((id) => this.truth.shop.books.left(id)));
    this.truth.owed -= held - (amountAfter("should come to", text) ?? held);
    if (text.includes("pay them yourself")) this.truth.owed -= amountAfter("Refunds of", text) ?? 0;
    this.truth.owed += amountAfter("buyer owes", text) ?? 0;
    this.truth.owed -= amountAfter("You owe the buyer|then pay|pay the other", text) ?? 0;
    this.#matchRefunds(text);
  }

  /** Follows the balance's sentence, which ends each dialog. Staff who have a list of due refunds leave them to it. */
  async readBalance(hasProgram: boolean): Promise<void> {
    const purchase = await this.purchase();
    const sentence = balanceSentence(purchase, money);
    if (this.refunded > (refundsDue("total", sentence) ?? this.refunded)) await this.#settle(sentence);
    else if (
      purchase.cardRefunds !== "staff" &&
      !(hasProgram && sentence.includes("only if no payout program runs"))
    )
      this.#matchRefunds(sentence);
  }

  async #collect(page: ShownPurchase, sentence: string, { pays }: Buyer): Promise<void> {
    const proposed = proposedPayment(page.purchase);
    const amountMinor = pays.startsWith("a part") ? Math.ceil(proposed / 2) : proposed;
    // The market refuses a payment's id for an erased customer.
    const paid = pays.endsWith("card") && !this.truth.isErased ? "provider" : "elsewhere";
    const review = planRemedy({ kind: "record-payment", paid, amountMinor }, page, money);
    if (review.kind === "refused") return await this.#settle(`${sentence.split(".")[0]} ${review.message}`);
    const { reference } = this.truth.pay(amountMinor, paid === "provider" ? "right" : "cash");
    await this.press({ kind: "record-payment", paid, amountMinor, reference }, page);
    await this.checkPreview(balanceAfterPayment(page.purchase, amountMinor, paid));
    if (amountMinor < proposed) this.done.add("part payment");
    else if (
      page.purchase.payments?.some((one) => one.paid === "unpaid" && (one.unpaidMinor ?? 0) < one.amountMinor)
    )
      this.done.add("set-off");
  }

  async #payAnotherWay(page: ShownPurchase): Promise<void> {
    const { kind, message } = await this.press({ kind: "pay-another-way" }, page);
    if (kind === "refused") await this.#settle(message);
    else this.truth.owed -= present(amountAfter("Now pay", message), "the amount to pay");
  }

  /** The shop has lost the dispute, so what the buyer took beyond the debt lowers the price of the goods. */
  async #recordChargeback(page: ShownPurchase, beyond: number): Promise<void> {
    const loss = Math.min(beyond, this.truth.value);
    const amountMinor = Math.max(1, this.truth.owed + loss);
    this.truth.owed -= amountMinor;
    this.truth.lowerValue(Math.max(0, loss));
    const { kind, message } = await this.press({ kind: "chargeback", amountMinor }, page);
    if (kind === "requests") return;
    const refundMinor = amountAfter("record the other", message);
    if (refundMinor)
      await this.request("POST", `orders/${this.truth.number}/refunds`, { refundMinor, paidElsewhere: true });
    await this.#settle(message);
  }

  /** Carries out one remedy. Returns false if the office gives no advice. */
  async followAdvice(buyer: Buyer): Promise<boolean> {
    const { advice, ...page } = await this.page();
    if (advice === undefined) return false;
    const { sentence, remedies } = advice;
    const offers = (kind: RemedyKind): boolean => remedies.some((remedy) => remedy.kind === kind);
    const debt = amountAfter("buyer owes", sentence);
    if (offers("mark-refunded")) {
      assert.ok(await this.truth.isListed(), "a due refund is listed");
      this.#matchRefunds(sentence);
      await this.press({ kind: "mark-refunded" }, page);
      assert.equal(balanceSentence(await this.purchase(), money), "Nothing is owed.");
      return true;
    }
    if (buyer.pays === "nothing" && (await this.#giveUp(advice, debt ?? 0))) return true;
    if (offers("record-payment")) await this.#collect(page, sentence, buyer);
    else if (offers("chargeback") && buyer.chargebackBeyond !== undefined)
      await this.#recordChargeback(page, buyer.chargebackBeyond);
    else if (offers("pay-another-way")) await this.#payAnotherWay(page);
    else if (offers("check-again")) await this.press({ kind: "check-again" }, page);
    else {
      assert.ok(offers("settle"), `no button helps: ${sentence}`);
      await this.#settle(sentence);
    }
    return true;
  }

  /** Cancels the order of a buyer who does not pay, or lets them keep the money. Returns false if neither is possible. */
  async #giveUp({ remedies }: Advice, debt: number): Promise<boolean> {
    const remedy = remedies.find(
      ({ kind }) => kind === "cancel-order" || (kind === "record-refund" && debt <= this.truth.value),
    );
    if (remedy === undefined) return false;
    assert.equal(remedy.order, this.truth.number, "the remedy acts on the order that has the goods");
    await this.truth.refund(remedy.kind === "cancel-order" ? "cancel" : debt);
    this.done.add(remedy.kind);
    return true;
  }
}
