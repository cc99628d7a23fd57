/**
 * The mail-order shop's bookkeeper says how orders were paid, moves money, and records outcomes. It works between the rounds, when
 * nobody else changes an order, and checks each purchase against what it has said so far.
 */
import { present } from "../../../src/lib/assert.ts";
import type { Clients } from "../../sim/market/clients.ts";
import { jsonRequest } from "../../sim/market/writes.ts";
import type { Request } from "../../sim/modules/http.ts";
import type { Reply } from "../../sim/world/http-client.ts";
import { sum } from "./model-actions.ts";
import { assertMatchesModel } from "./model-assertion.ts";

interface Statement {
  readonly paid: string;
  readonly reference?: string;
  readonly amountMinor?: number;
}

interface Purchase {
  readonly orders: readonly number[];
  readonly version: number;
  readonly payments: readonly (Statement & { readonly order: number })[];
  readonly sharedWith: readonly number[];
  readonly providerBalanceMinor?: number;
  readonly movedMinor?: number;
  readonly balance: { readonly owedBy: string; readonly amountMinor?: number };
  readonly payout?: { readonly outcome: string; readonly current: boolean; readonly transferKey?: string };
}

export interface CashBookRow {
  readonly order: number;
  readonly method?: string;
  readonly amountMinor?: number;
}

type Send = (request: Request, key?: string) => Promise<Reply>;

const statements: readonly Statement[] = [
  { paid: "elsewhere" },
  { paid: "elsewhere", amountMinor: 100 },
  { paid: "elsewhere", amountMinor: 700 },
  { paid: "provider", reference: "card-1" },
  { paid: "provider", reference: "card-2", amountMinor: 100 },
];

export class Bookkeeper {
  readonly #clients: Clients;
  readonly #send: Send;
  readonly #stated = new Map<number, Statement>();
  readonly #settledByHand = new Set<number>();
  /** The accepted movements. They are the only money that the shop books as `bank`. */
  readonly #movements: { readonly order: number; readonly amountMinor: number }[] = [];
  #failures = 0;

  constructor(clients: Clients, send: Send) {
    this.#clients = clients;
    this.#send = send;
  }

  get hasMovedMoney(): boolean {
    return this.#movements.length > 0;
  }

  async workOn(number: number): Promise<void> {
    const { schedule } = this.#clients;
    if (schedule.chance(0.3)) return await this.#raceOutcomes(number);
    // Once money has moved, a statement may be refused.
    const { orders } = await this.#readChecked(number);
    if (!this.#movements.some(({ order }) => orders.includes(order))) await this.#statePayment(number);
    if (!orders.some((order) => this.#settledByHand.has(order))) await this.#moveMoney(number);
  }

  /** Money moves up to the debt, and in its direction. If a program claims the same version, exactly one of them wins. */
  async #moveMoney(order: number): Promise<void> {
    const { schedule } = this.#clients;
    const { version, balance } = await this.#readChecked(order);
    const { owedBy, amountMinor: debtMinor = 0 } = balance;
    const size = schedule.pick([debtMinor + 1, debtMinor, Math.ceil(debtMinor / 3)]) || 1;
    const amountMinor = owedBy === "shop" ? -size : size;
    const claim = { version, outcome: "unknown", reason: "transferring", amountMinor: ++this.#failures };
    const [status, ...claims] = await Promise.all([
      this.#post(order, "movements", { version, amountMinor, method: "bank" }),
      ...(schedule.chance(0.3) ? [this.#post(order, "purchase/outcome", claim)] : []),
    ]);
    assertMatchesModel(
      `the status of a movement of ${amountMinor} against ${JSON.stringify(balance)}, beside the claims ${claims}`,
      status,
      size <= debtMinor && !claims.includes(200) ? 200 : 409,
    );
    if (status === 200) this.#movements.push({ order, amountMinor });
  }

  async #statePayment(number: number): Promise<void> {
    const statement = this.#clients.schedule.pick(statements);
    const status = await this.#post(number, "payment", statement);
    if (status === 422 && (await this.#exceedsCharge(number, statement))) return;
    assertMatchesModel("the status of a stated payment", status, 200);
    // A statement without an amount keeps the earlier one.
    const amountMinor = this.#stated.get(number)?.amountMinor;
    this.#stated.set(number, { ...(amountMinor !== undefined && { amountMinor }), ...statement });
  }

  /** Reads the revisions of a purchase's orders, which the bookkeeper's work can raise. */
  async readRevisions(number: number): Promise<readonly (readonly [order: number, revision: number])[]> {
    const read = async (order: number): Promise<readonly [number, number]> => {
      const { body } = await this.#send({ method: "GET", url: `/orders/${order}` });
      return [order, JSON.parse(body).data.revision ?? 0];
    };
    return await Promise.all((await this.#readChecked(number)).orders.map(read));
  }

  async checkEverything(): Promise<void> {
    await Promise.all(
      [...this.#stated.keys(), ...this.#settledByHand].map((number) => this.#readChecked(number)),
    );
  }

  /** Checks that the cash book has each movement once. */
  checkCashBook(rows: readonly CashBookRow[]): void {
    assertMatchesModel(
      "the cash book's transfers",
      rows
        .filter(({ method }) => method === "bank")
        .map(({ order, amountMinor }) => ({ order, amountMinor })),
      this.#movements,
    );
  }

  /** A program and staff have seen the same version, so exactly one of their outcomes is recorded. */
  async #raceOutcomes(number: number): Promise<void> {
    const { version, payments } = await this.#readChecked(number);
    // A transfer needs a payment's id, and the market stores its key with the order that names one.
    const key = payments.some(({ reference }) => reference !== undefined) ? `key-${version}` : undefined;
    const failure = { outcome: "failed", amountMinor: ++this.#failures, transferKey: key };
    const statuses = await Promise.all([
      this.#post(number, "purchase/settle", { version }),
      this.#post(number, "purchase/outcome", { version, ...failure }),
    ]);
    assertMatchesModel("the statuses of two outcomes for one version", statuses.toSorted(), [200, 409]);
    const isSettled = statuses[0] === 200;
    if (isSettled) this.#settledByHand.add(number);
    const { outcome, current, transferKey } = present((await this.#readChecked(number)).payout, "an outcome");
    assertMatchesModel(
      `the outcome of order ${number}`,
      [outcome, current, transferKey],
      isSettled ? ["settled", true, undefined] : ["failed", true, failure.transferKey],
    );
  }

  async #exceedsCharge(number: number, { amountMinor }: Statement): Promise<boolean> {
    const { body } = await this.#send({ method: "GET", url: `/orders/${number}` });
    const { totalMinor, grandTotalMinor = totalMinor, exchange } = JSON.parse(body).data;
    return amountMinor !== undefined && amountMinor > (exchange?.differenceMinor ?? grandTotalMinor);
  }

  #movedFor(orders: readonly number[]): number {
    return sum(this.#movements.map(({ order, amountMinor }) => (orders.includes(order) ? amountMinor : 0)));
  }

  async #readChecked(number: number): Promise<Purchase> {
    const { body } = await this.#send({ method: "GET", url: `/orders/${number}/purchase` });
    const purchase: Purchase = JSON.parse(body).data;
    const { orders, payments, sharedWith, providerBalanceMinor } = purchase;
    for (const shown of payments) {
      const stated = this.#stated.get(shown.order);
      // A part that was paid elsewhere is shown together with the money that has come in since.
      const sinceMinor = stated?.paid === "elsewhere" ? this.#movedFor([shown.order]) : 0;
      const expected = sinceMinor > 0 ? { paid: "elsewhere" } : stated;
      assertMatchesModel(`the payment of order ${shown.order}`, shown, { ...shown, ...expected });
    }
    assertMatchesModel(
      `the money that has moved for order ${number}`,
      purchase.movedMinor ?? 0,
      this.#movedFor(orders),
    );
    const own = orders.flatMap((order) => this.#stated.get(order)?.reference ?? []);
    const isShared = [...this.#stated].some(
      ([order, { reference = "" }]) => !orders.includes(order) && own.includes(reference),
    );
    assertMatchesModel(
      `whether order ${number} shares a payment, and whether its payouts are stopped`,
      [sharedWith.length > 0, providerBalanceMinor === undefined],
      [isShared, isShared || orders.some((order) => this.#settledByHand.has(order))],
    );
    return purchase;
  }

  async #post(number: number, path: string, body: object): Promise<number> {
    const request = jsonRequest("POST", `/orders/${number}/${path}`, body);
    return (await this.#send(request, this.#clients.newIdempotencyKey())).status;
  }
}
