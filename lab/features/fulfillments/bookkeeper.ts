/**
 * The mail-order shop's bookkeeper says how orders were paid, moves money, and records outcomes. It works between the rounds, when
 * nobody else changes an order, and checks each purchase against what it has said so far.
 */

import type { components } from "../../../src/client/api.generated.ts";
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

type Api = components["schemas"];
type Purchase = Api["Purchase"] & Required<Pick<Api["Purchase"], "balance" | "payments" | "sharedWith">>;
type Send = (request: Request, key?: string) => Promise<Reply>;

const statements: readonly Statement[] = [
  { paid: "elsewhere" },
  { paid: "elsewhere", amountMinor: 100 },
  { paid: "elsewhere", amountMinor: 700 },
  { paid: "provider", reference: "card-1" },
  { paid: "provider", reference: "card-2", amountMinor: 100 },
];

export function createBookkeeper(clients: Clients, send: Send) {
  const { schedule } = clients;
  const stated = new Map<number, Statement>();
  const settledByHand = new Set<number>();
  /** The accepted movements. They are the only money that the shop books as `bank`. */
  const movements: { readonly order: number; readonly amountMinor: number }[] = [];
  let failures = 0;

  /** Money moves up to the debt, and in its direction. If a program claims the same version, exactly one of them wins. */
  async function moveMoney(order: number): Promise<void> {
    const { version, balance } = await readChecked(order);
    const { owedBy, amountMinor: debtMinor = 0 } = balance;
    const size = schedule.pick([debtMinor + 1, debtMinor, Math.ceil(debtMinor / 3)]) || 1;
    const amountMinor = owedBy === "shop" ? -size : size;
    const claim = { version, outcome: "unknown", reason: "transferring", amountMinor: ++failures };
    const [status, ...claims] = await Promise.all([
      post(order, "movements", { version, amountMinor, method: "bank" }),
      ...(schedule.chance(0.3) ? [post(order, "purchase/outcome", claim)] : []),
    ]);
    assertMatchesModel(
      `the status of a movement of ${amountMinor} against ${JSON.stringify(balance)}, beside the claims ${claims}`,
      status,
      size <= debtMinor && !claims.includes(200) ? 200 : 409,
    );
    if (status === 200) movements.push({ order, amountMinor });
  }

  async function statePayment(number: number): Promise<void> {
    const statement = schedule.pick(statements);
    const status = await post(number, "payment", statement);
    if (status === 422 && (await exceedsCharge(number, statement))) return;
    assertMatchesModel("the status of a stated payment", status, 200);
    // A statement without an amount keeps the earlier one.
    const amountMinor = stated.get(number)?.amountMinor;
    stated.set(number, { ...(amountMinor !== undefined && { amountMinor }), ...statement });
  }

  /** A program and staff have seen the same version, so exactly one of their outcomes is recorded. */
  async function raceOutcomes(number: number): Promise<void> {
    const { version, payments } = await readChecked(number);
    // A transfer needs a payment's id, and the market stores its key with the order that names one.
    const key = payments.some(({ reference }) => reference !== undefined) ? `key-${version}` : undefined;
    const failure = { outcome: "failed", amountMinor: ++failures, transferKey: key };
    const statuses = await Promise.all([
      post(number, "purchase/settle", { version }),
      post(number, "purchase/outcome", { version, ...failure }),
    ]);
    assertMatchesModel("the statuses of two outcomes for one version", statuses.toSorted(), [200, 409]);
    const isSettled = statuses[0] === 200;
    if (isSettled) settledByHand.add(number);
    const { outcome, current, transferKey } = present((await readChecked(number)).payout, "an outcome");
    assertMatchesModel(
      `the outcome of order ${number}`,
      [outcome, current, transferKey],
      isSettled ? ["settled", true, undefined] : ["failed", true, failure.transferKey],
    );
  }

  async function exceedsCharge(number: number, { amountMinor }: Statement): Promise<boolean> {
    const { body } = await send({ method: "GET", url: `/orders/${number}` });
    const { totalMinor, grandTotalMinor = totalMinor, exchange } = JSON.parse(body).data;
    return amountMinor !== undefined && amountMinor > (exchange?.differenceMinor ?? grandTotalMinor);
  }

  function movedFor(orders: readonly number[]): number {
    return sum(movements.map(({ order, amountMinor }) => (orders.includes(order) ? amountMinor : 0)));
  }

  async function readChecked(number: number): Promise<Purchase> {
    const { body } = await send({ method: "GET", url: `/orders/${number}/purchase` });
    const purchase: Purchase = JSON.parse(body).data;
    const { orders, payments, sharedWith, providerBalanceMinor } = purchase;
    for (const shown of payments) {
      const own = stated.get(shown.order);
      // A part that was paid elsewhere is shown together with the money that has come in since.
      const sinceMinor = own?.paid === "elsewhere" ? movedFor([shown.order]) : 0;
      const expected = sinceMinor > 0 ? { paid: "elsewhere" } : own;
      assertMatchesModel(`the payment of order ${shown.order}`, shown, { ...shown, ...expected });
    }
    assertMatchesModel(
      `the money that has moved for order ${number}`,
      purchase.movedMinor ?? 0,
      movedFor(orders),
    );
    const own = orders.flatMap((order) => stated.get(order)?.reference ?? []);
    const isShared = [...stated].some(
      ([order, { reference = "" }]) => !orders.includes(order) && own.includes(reference),
    );
    assertMatchesModel(
      `whether order ${number} shares a payment, and whether its payouts are stopped`,
      [sharedWith.length > 0, providerBalanceMinor === undefined],
      [isShared, isShared || orders.some((order) => settledByHand.has(order))],
    );
    return purchase;
  }

  async function post(number: number, path: string, body: object): Promise<number> {
    const request = jsonRequest("POST", `/orders/${number}/${path}`, body);
    return (await send(request, clients.newIdempotencyKey())).status;
  }

  return {
    get hasMovedMoney(): boolean {
      return movements.length > 0;
    },

    async workOn(number: number): Promise<void> {
      if (schedule.chance(0.3)) return await raceOutcomes(number);
      // Once money has moved, a statement may be refused.
      const { orders } = await readChecked(number);
      if (!movements.some(({ order }) => orders.includes(order))) await statePayment(number);
      if (!orders.some((order) => settledByHand.has(order))) await moveMoney(number);
    },

    /** Reads the revisions of a purchase's orders, which the bookkeeper's work can raise. */
    async readRevisions(number: number): Promise<readonly (readonly [order: number, revision: number])[]> {
      const read = async (order: number): Promise<readonly [number, number]> => {
        const { body } = await send({ method: "GET", url: `/orders/${order}` });
        return [order, JSON.parse(body).data.revision ?? 0];
      };
      return await Promise.all((await readChecked(number)).orders.map(read));
    },

    async checkEverything(): Promise<void> {
      await Promise.all([...stated.keys(), ...settledByHand].map((number) => readChecked(number)));
    },

    /** Checks that the cash book has each movement once. */
    checkCashBook(rows: readonly Api["CashBookRow"][]): void {
      assertMatchesModel(
        "the cash book's transfers",
        rows.flatMap(({ order, bankMinor }) =>
          bankMinor === undefined ? [] : { order, amountMinor: bankMinor },
        ),
        movements,
      );
    },
  };
}
