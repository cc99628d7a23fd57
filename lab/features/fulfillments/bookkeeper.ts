/**
 * The mail-order shop's bookkeeper says how orders were paid, moves money, and runs a payout program by hand. It works
 * between the rounds, when nobody else changes an order, and checks each purchase against what it has done so far.
 * While a market still has the old rules, the bookkeeper can only read the book.
 */

import type { components } from "../../../src/client/api.generated.ts";
import { assert, present } from "../../../src/lib/assert.ts";
import { replyPosition } from "../../sim/market/retried-write.ts";
import type { SimulationContext } from "../../sim/market/simulated-feature.ts";
import { isTransient } from "../../sim/market/until-answered.ts";
import { jsonRequest } from "../../sim/market/writes.ts";
import type { Outcome, Request } from "../../sim/modules/http.ts";
import type { Reply } from "../../sim/world/http-client.ts";
import { sum } from "./model-actions.ts";
import { assertMatchesModel } from "./model-assertion.ts";
import { sumAmounts } from "./model-cash.ts";
import type { ShopModel } from "./model-shop.ts";

interface Statement {
  readonly paid: string;
  readonly reference?: string;
  readonly amountMinor?: number;
}

interface ProviderPayment {
  readonly id: string;
  readonly receivedMinor: number;
  readonly refunds: { id: string; amountMinor: number; state: "done"; key: string }[];
}

type Api = components["schemas"];
type Purchase = Api["Purchase"];

interface Transport {
  sendOnce(request: Request, key?: string): Promise<Outcome>;
  sendUntilAnswered(request: Request, key?: string): Promise<Reply>;
}

export const bookkeepingSituations = {
  stated: "a payment was stated",
  moved: "money was moved outside the provider",
  takenBack: "a movement was taken back",
  writtenOff: "a debt was written off",
  refunded: "the provider made a claimed refund",
  refused: "the provider refused a claimed refund",
} as const;

const statements: readonly Statement[] = [
  { paid: "elsewhere" },
  { paid: "elsewhere", amountMinor: 100 },
  { paid: "elsewhere", amountMinor: 700 },
  { paid: "provider", reference: "card-1" },
  { paid: "provider", reference: "card-2", amountMinor: 100 },
];

/**
 * The requests that need the new rules. None can have an effect, even if it arrives after their adoption: no purchase
 * reaches this version.
 */
function probesOfNewRules(number: number): readonly Request[] {
  const change = (path: string, body = {}) =>
    jsonRequest("POST", `/orders/${number}/${path}`, { ...body, version: 1_000_000 });
  return [
    change("payment", { paid: "elsewhere" }),
    change("movements", { amountMinor: 1, method: "bank" }),
    change("refunds/correct", { refundId: 1, refundMinor: 0 }),
    change("purchase/settle"),
    change("purchase/resume"),
    change("purchase/copy", { payments: [] }),
    jsonRequest("POST", "/orders?dryRun=true", { name: "Voucher", quantity: 1 }),
  ];
}

/** How often the bookkeeper repeats a change until the market has the new rules. The whole shop waits meanwhile. */
const waitsForNewRulesChance = 0.05;

const standingOf = ({ movements }: Purchase): Purchase["movements"] =>
  movements.filter((row) => row.state !== "failed" && (row.takesBack ?? row.takenBackBy) === undefined);

export function createBookkeeper(
  { clients, reached, newRulesPosition }: SimulationContext<string>,
  { sendOnce, sendUntilAnswered }: Transport,
  shop: ShopModel,
) {
  const { schedule } = clients;
  const stated = new Map<number, Statement>();
  /** The accepted movements and their take-backs. They are the only money that the shop books as `bank`. */
  const transfers: { readonly order: number; readonly amountMinor: number }[] = [];
  /** The provider's books. It has received what the market showed when the payment was first read. */
  const providerPayments = new Map<string, ProviderPayment>();
  const readUnderOldRules = new Set<number>();

  function checkHasNewRules({ url }: Request, reply: Reply): void {
    // A request that is invalid has no position.
    const position = reply.status === 422 ? Number.MAX_SAFE_INTEGER : replyPosition(reply);
    assert(
      position >= newRulesPosition(),
      () => `the old rules answered ${url}: ${reply.status} ${reply.body}`,
    );
  }

  async function probeNewRules(request: Request): Promise<void> {
    const outcome = await sendOnce(request, clients.newIdempotencyKey());
    if (outcome.kind !== "reply" || isTransient(outcome)) return;
    assert([200, 409].includes(outcome.status), () => `${request.url} was answered ${outcome.body}`);
    checkHasNewRules(request, outcome);
  }

  async function statePayment(number: number): Promise<void> {
    const [statement, { balance, payments }] = [schedule.pick(statements), await readChecked(number)];
    const { totalMinor, grandTotalMinor = totalMinor, exchange } = await read(`/orders/${number}`);
    const chargeMinor: number = exchange?.differenceMinor ?? grandTotalMinor;
    const { status, error } = await post(number, "payment", statement);
    const isPartlyPaid =
      balance.owedBy === "buyer" ||
      payments.some(({ order, paid }) => paid === "unpaid" || stated.get(order)?.amountMinor !== undefined);
    // A negative difference that is paid elsewhere hands money back, which the shop may not have.
    const mayBeRefused = error?.obstacle === "further-payment" ? isPartlyPaid : chargeMinor < 0;
    if (error?.reason === "movement-refused" && mayBeRefused) return;
    const exceedsCharge = statement.amountMinor !== undefined && statement.amountMinor > chargeMinor;
    assertMatchesModel(
      `the status of a stated payment, ${error?.obstacle}`,
      status,
      exceedsCharge ? 422 : 200,
    );
    if (exceedsCharge) return;
    // A statement without an amount keeps the earlier one.
    const amountMinor = stated.get(number)?.amountMinor;
    stated.set(number, { ...(amountMinor !== undefined && { amountMinor }), ...statement });
    reached(bookkeepingSituations.stated);
  }

  /** Money moves in the debt's direction, up to what staff may pay. A program may copy the same version at once. */
  async function moveMoney(order: number): Promise<void> {
    const purchase = await readChecked(order);
    const { version, balance } = purchase;
    const { owedBy, amountMinor: debtMinor = 0, byHandMinor = 0 } = balance;
    const size = schedule.pick([debtMinor + 1, debtMinor, Math.ceil(debtMinor / 3)]) || 1;
    const amountMinor = owedBy === "shop" ? -size : size;
    const isAssumed = standingOf(purchase).some(({ method }) => method === "assumed");
    const isAllowed = !isAssumed && size <= (owedBy === "shop" ? byHandMinor : debtMinor);
    const [{ status, error }, copied] = await Promise.all([
      post(order, "movements", { version, amountMinor, method: "bank" }),
      schedule.chance(0.3) ? copyProvider(order, purchase) : undefined,
    ]);
    const isOvertaken =
      copied?.data?.claim || (copied?.status === 200 && error?.reason === "purchase-changed");
    assertMatchesModel(
      `the status of a movement of ${amountMinor} against ${JSON.stringify(balance)}, beside ${JSON.stringify(copied)}`,
      status,
      isAllowed && !isOvertaken ? 200 : 409,
    );
    if (status !== 200) return;
    transfers.push({ order, amountMinor });
    reached(bookkeepingSituations.moved);
  }

  async function takeBackTransfer(number: number): Promise<void> {
    const row = standingOf(await readChecked(number)).findLast(({ method }) => method === "bank");
    if (row === undefined) return;
    const { status } = await post(number, "movements", { takesBack: row.id });
    assertMatchesModel("the status of a take-back", status, 200);
    transfers.push({ order: row.order, amountMinor: -row.amountMinor });
    reached(bookkeepingSituations.takenBack);
  }

  function copyProvider(number: number, purchase: Purchase) {
    const payments = purchase.references.map((id) => {
      const own = standingOf(purchase).filter(({ reference }) => reference === id);
      return providerPayments.getOrInsert(id, { id, receivedMinor: sumAmounts(own), refunds: [] });
    });
    return post(number, "purchase/copy", { version: purchase.version, payments });
  }

  /** Asks the provider for each claim, and leaves none open. No claim exceeds the debt, or repeats a refund's key. */
  async function payOut(number: number): Promise<void> {
    for (;;) {
      const { status, data } = await copyProvider(number, await readChecked(number));
      assertMatchesModel("the status of a copy", status, 200);
      const copied = await readChecked(number);
      const { claim } = data;
      const open = copied.movements
        .filter((row) => row.claim)
        .map(({ id, amountMinor }) => [id, -amountMinor]);
      assertMatchesModel("the open claims", open, claim ? [[claim.id, claim.amountMinor]] : []);
      if (claim === undefined) return;
      const { refunds } = present(providerPayments.get(claim.payment), "the claim's payment");
      assertMatchesModel(
        `whether the claim ${JSON.stringify(claim)} exceeds the debt, or has a spent key`,
        [copied.balance.owedBy === "buyer", refunds.some(({ key }) => key === claim.key)],
        [false, false],
      );
      if (schedule.chance(0.3)) {
        await post(number, "purchase/refusal", { claim: claim.id, attempt: claim.attempt });
        // An attempt that a movement's rival was granted has not been refused yet.
        if (claim.attempt > 1) await post(number, "purchase/refusal", { claim: claim.id, attempt: 1 });
        assertMatchesModel("the stop after a refusal", (await readChecked(number)).balance.stop, "failed");
        reached(bookkeepingSituations.refused);
      } else {
        refunds.push({
          id: `refund-${claim.id}`,
          amountMinor: claim.amountMinor,
          state: "done",
          key: claim.key,
        });
        reached(bookkeepingSituations.refunded);
      }
    }
  }

  /** Two of the staff have seen the same version, so exactly one of their changes is recorded. */
  async function raceWriteOff(number: number): Promise<void> {
    const { version, balance, orders } = await readChecked(number);
    const replies = await Promise.all(
      ["settle", "resume"].map((path) => post(number, `purchase/${path}`, { version })),
    );
    const statuses = replies.map(({ status }) => status);
    assertMatchesModel("the statuses of two changes of one version", statuses.toSorted(), [200, 409]);
    for (const order of orders) shop.uncheckedOrders.delete(order);
    const { owedBy, amountMinor } = (await readChecked(number)).balance;
    assertMatchesModel(
      `the debt of order ${number}`,
      [owedBy, amountMinor],
      statuses[0] === 200 ? ["nobody", undefined] : [balance.owedBy, balance.amountMinor],
    );
    if (statuses[0] === 200) reached(bookkeepingSituations.writtenOff);
  }

  const transfersOf = (orders: readonly number[]) => transfers.filter(({ order }) => orders.includes(order));

  async function readChecked(number: number): Promise<Purchase> {
    const purchase: Purchase = await read(`/orders/${number}/purchase`);
    const { orders, payments, sharedWith, references, movements, chargeMinor, balance } = purchase;
    // A payment is shown together with the money that has come in since.
    for (const shown of payments.filter(({ order }) => transfersOf([order]).length === 0))
      assertMatchesModel(`the payment of order ${shown.order}`, shown, {
        ...shown,
        ...stated.get(shown.order),
      });
    const { owedBy, amountMinor = 0 } = balance;
    assertMatchesModel(
      `the charge, the transfers and the debt of order ${number}`,
      [
        chargeMinor,
        sumAmounts(movements.filter(({ method }) => method === "bank")),
        owedBy === "shop" ? -amountMinor : amountMinor,
      ],
      [
        sum(orders.map((order) => present(shop.orders.get(order), "an order").balanceMinor)),
        sumAmounts(transfersOf(orders)),
        chargeMinor - sumAmounts(movements.filter(({ state }) => state !== "failed")),
      ],
    );
    if (orders.some((order) => shop.uncheckedOrders.has(order)))
      assertMatchesModel(`whether the balance of order ${number} is unverified`, balance.unverified, true);
    const isShared = [...stated].some(
      ([order, { reference = "" }]) => !orders.includes(order) && references.includes(reference),
    );
    assertMatchesModel(`whether order ${number} shares a payment`, sharedWith.length > 0, isShared);
    return purchase;
  }

  async function read(url: string) {
    return JSON.parse((await sendUntilAnswered({ method: "GET", url })).body).data;
  }

  async function post(number: number, path: string, body: object) {
    const request = jsonRequest("POST", `/orders/${number}/${path}`, body);
    const reply = await sendUntilAnswered(request, clients.newIdempotencyKey());
    checkHasNewRules(request, reply);
    return { status: reply.status, ...JSON.parse(reply.body) };
  }

  return {
    get hasMovedMoney(): boolean {
      return transfers.length > 0;
    },

    async workOn(number: number): Promise<void> {
      const { orders } = await readChecked(number);
      if (!Number.isFinite(newRulesPosition())) {
        readUnderOldRules.add(number);
        await Promise.all(probesOfNewRules(number).map(probeNewRules));
        if (!schedule.chance(waitsForNewRulesChance)) return;
      }
      for (const order of orders) shop.ordersWithOwnBooks.add(order);
      // Once money has moved, a statement may count it again, and is then refused.
      if (transfersOf(orders).length === 0 && schedule.chance(0.7)) await statePayment(number);
      await moveMoney(number);
      await payOut(number);
      if (schedule.chance(0.3)) await takeBackTransfer(number);
      if (schedule.chance(0.3)) await raceWriteOff(number);
      await Promise.all(
        orders.map(async (order) =>
          shop.revisions.set(order, (await read(`/orders/${order}`)).revision ?? 0),
        ),
      );
    },

    async checkEverything(): Promise<void> {
      const numbers = new Set([
        ...stated.keys(),
        ...transfers.map(({ order }) => order),
        ...readUnderOldRules,
        ...shop.uncheckedOrders,
      ]);
      await Promise.all([...numbers].map((number) => readChecked(number)));
    },

    /** Checks that the cash book has each movement once. */
    checkCashBook(rows: readonly Api["CashBookRow"][]): void {
      assertMatchesModel(
        "the cash book's transfers",
        rows.flatMap(({ order, bankMinor }) =>
          bankMinor === undefined ? [] : { order, amountMinor: bankMinor },
        ),
        transfers,
      );
    },
  };
}
