/**
 * The mail-order shop's bookkeeper says how orders were paid, and records outcomes. It works between the rounds, when
 * nobody else changes an order, and checks each purchase against what it has said so far.
 */
import { present } from "../../../src/lib/assert.ts";
import type { Clients } from "../../sim/market/clients.ts";
import { jsonRequest } from "../../sim/market/writes.ts";
import type { Request } from "../../sim/modules/http.ts";
import type { Reply } from "../../sim/world/http-client.ts";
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
  readonly payout?: { readonly outcome: string; readonly current: boolean; readonly transferKey?: string };
}

type Send = (request: Request, key?: string) => Promise<Reply>;

const statements: readonly Statement[] = [
  { paid: "elsewhere" },
  { paid: "provider", reference: "card-1" },
  { paid: "provider", reference: "card-2", amountMinor: 100 },
];

export class Bookkeeper {
  readonly #clients: Clients;
  readonly #send: Send;
  readonly #stated = new Map<number, Statement>();
  readonly #settledByHand = new Set<number>();
  #failures = 0;

  constructor(clients: Clients, send: Send) {
    this.#clients = clients;
    this.#send = send;
  }

  async workOn(number: number): Promise<void> {
    const { schedule } = this.#clients;
    if (schedule.chance(0.3)) return await this.#raceOutcomes(number);
    const statement = schedule.pick(statements);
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

  async #readChecked(number: number): Promise<Purchase> {
    const { body } = await this.#send({ method: "GET", url: `/orders/${number}/purchase` });
    const purchase: Purchase = JSON.parse(body).data;
    const { orders, payments, sharedWith, providerBalanceMinor } = purchase;
    for (const shown of payments)
      assertMatchesModel(`the payment of order ${shown.order}`, shown, {
        ...shown,
        ...this.#stated.get(shown.order),
      });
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
