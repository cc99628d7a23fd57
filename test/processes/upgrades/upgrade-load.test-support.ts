/**
 * A shop that keeps working with the previous release's programs while its market is upgraded. Buyers order and staff
 * refund with that release's client, and the payout program of its manual pays through a mock of Stripe, until today's
 * program takes over. The load keeps its own ledger of what the market has acknowledged.
 */
import assert from "node:assert/strict";
import type { TestContext } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import type { Session } from "../../../examples/drop/demo/stand-in-session.ts";
import { StripeStandIn } from "../../../examples/drop/demo/stripe-stand-in.ts";
import { eventually } from "../../../lab/harness/wait.ts";
import { BazaarClient, type Order } from "../../../src/client/index.ts";
import { present } from "../../../src/lib/assert.ts";
import { startManualProgram, thisCheckout } from "../../payouts/manual-program.ts";
import { addPayment, done, resumeUnchecked } from "../../payouts/stripe-shop.ts";
import { isFullDepth, registerCleanup } from "../market.test-support.ts";

/** The market must be started with this `BAZAAR_TOKEN`. */
export const operatorToken = "the-operator's-token";
/** The time limit for a process's restart, and for a request that waits for it. */
export const restartWithinMs = 120_000;

const [stock, priceMinor] = [1_000_000, 2_000];
/** On a busy machine, the payout program falls behind faster staff, and every step of a test waits for it. */
const [buyerPauseMs, staffPauseMs] = isFullDepth ? [50, 200] : [300, 400];
/** Partial refunds take turns through the amounts from 1 to this, so that one is not mistaken for another. */
const partialRefundMinorMax = 97;

/** An acknowledged order. `owedMinor` is the sum of its acknowledged refunds, including that of its cancellation. */
interface Sale {
  readonly number: number;
  readonly payment: Session;
  owedMinor: number;
  isCancelled: boolean;
  /** The staff of the load leave it to `interruptTransfers`. */
  readonly isInterrupted: boolean;
}

interface Programs {
  /** Reads without a key, as a buyer's browser does. */
  readonly visitor: BazaarClient;
  readonly shop: BazaarClient;
  readonly operator: BazaarClient;
  readonly stripe: StripeStandIn;
  /** Staff with today's client. */
  readonly office: BazaarClient;
  payouts: ReturnType<typeof startManualProgram>;
  startPayouts(checkout: URL, position: string | undefined): Programs["payouts"];
}

const paidOutMinor = ({ refunds }: Session): number => refunds.reduce((sum, { amount }) => sum + amount, 0);

export const readSettings = async (operator: BazaarClient) => ({
  access: await operator.access(),
  itemDefaults: await operator.itemDefaults(),
});
type Settings = Awaited<ReturnType<typeof readSettings>>;

export class UpgradeLoad {
  /** The market's access and item defaults before the upgrade. */
  readonly settings: Settings;
  readonly #programs: Programs;
  /** In the order of their acknowledgements. */
  readonly #sales: Sale[] = [];
  readonly #workers: readonly Promise<void>[];
  /** The errors that have ended a buyer or the staff. */
  readonly #failures: unknown[] = [];
  #refundsRecorded = 0;
  #cancellationsSent = 0;
  #isStopped = false;

  private constructor(programs: Programs, settings: Settings) {
    this.settings = settings;
    this.#programs = programs;
    this.#workers = [
      this.#repeat(buyerPauseMs, () => this.#buy()),
      this.#repeat(buyerPauseMs, () => this.#buy()),
      this.#repeat(staffPauseMs, (turn) => this.#refundOrCancel(turn)),
    ];
  }

  /** Adds an item and two keys to the market at `url`, which must have no orders, and starts the load. */
  static async start(t: TestContext, release: URL, url: string): Promise<UpgradeLoad> {
    const old: { BazaarClient: typeof BazaarClient } = await import(`${release}src/client/index.ts`);
    function connect(token?: string, Client = old.BazaarClient): BazaarClient {
      const client = new Client({ url, deadlineMs: restartWithinMs, ...(token && { token }) });
      registerCleanup(t, () => client.close());
      return client;
    }
    const operator = connect(operatorToken);
    async function addKey(name: string): Promise<string> {
      const result = await operator.addKey({ name, scopes: ["read", "checkout"] });
      assert.ok(result.kind === "added", JSON.stringify(result));
      return result.secret;
    }
    const added = await operator.addItem({ name: "Lamp", priceMinor, quantity: stock });
    assert.ok(added.kind !== "refused", JSON.stringify(added));
    const stripe = await StripeStandIn.start(url);
    // Nothing here receives callbacks, so the mock never sends one.
    stripe.callbackDelay = new Promise(() => {});
    registerCleanup(t, () => stripe.close());
    const payoutsKey = await addKey("payouts");
    function startPayouts(checkout: URL, position: string | undefined): Programs["payouts"] {
      const program = startManualProgram(t, checkout, url, payoutsKey, stripe, position);
      registerCleanup(t, program.stop);
      return program;
    }
    const programs = {
      visitor: connect(),
      shop: connect(await addKey("web")),
      office: connect(operatorToken, BazaarClient),
      operator,
      stripe,
      // The program has run before, so it pays the refunds that are recorded while it starts.
      payouts: startPayouts(release, "0"),
      startPayouts,
    };
    const load = new UpgradeLoad(programs, await readSettings(operator));
    registerCleanup(t, () => {
      load.#isStopped = true;
    });
    return load;
  }

  /**
   * Waits until an order that begins after this call has been refunded at Stripe, and a further cancellation has been
   * paid. Throws if a request has failed, the payout program has exited, or the market's settings have changed.
   */
  async untilMoreIsPaidOut(): Promise<void> {
    const { stripe, payouts } = this.#programs;
    const payments = (): readonly Session[] => [...stripe.sessions.values()];
    const fullyRefunded = (): number => payments().filter(({ state }) => state === "refunded").length;
    const [paymentsBefore, fullyRefundedBefore] = [payments().length, fullyRefunded()];
    await payouts.until("a new order's refund and a cancellation to be paid", () => {
      assert.ifError(this.#failures[0]);
      const newPayments = payments().slice(paymentsBefore);
      return newPayments.some((each) => paidOutMinor(each) > 0) && fullyRefunded() > fullyRefundedBefore;
    });
    await this.verifySettings();
  }

  /** Waits for further orders and refunds, while no program can pay. */
  async untilMoreIsRecorded(): Promise<void> {
    const [sales, refunds] = [this.#sales.length, this.#refundsRecorded];
    const hasGrown = (): boolean => {
      assert.ifError(this.#failures[0]);
      return this.#sales.length > sales + 2 && this.#refundsRecorded > refunds + 1;
    };
    await eventually("further orders and refunds", hasGrown, restartWithinMs);
    await this.verifySettings();
  }

  /** Leaves two transfers of the old program under way. Stripe has made one of them, and not the other. */
  async interruptTransfers(): Promise<void> {
    const { shop, stripe, payouts } = this.#programs;
    const [made, lost] = [await this.#buy(true), await this.#buy(true)];
    lost.payment.serverError = "before";
    stripe.isThrottled = (request) =>
      paidOutMinor(made.payment) > 0 && request.endsWith(made.payment.payment);
    for (const sale of [made, lost]) {
      await done(shop.refundOrder(sale.number, { refundMinor: 500 }));
      sale.owedMinor = 500;
    }
    await payouts.until("both requests", () =>
      [made, lost].every(({ payment }) => stripe.refundRepliesByKey.has(`payout-${payment.payment}-0`)),
    );
  }

  /** Checks that the old program has ended with the upgrade step, and follows that step. The market needs the new rules. */
  async replacePayoutProgram(): Promise<void> {
    const { payouts: old, office, stripe, startPayouts } = this.#programs;
    assert.match(await old.fails(), /bazaar-client\/stripe/);
    const interrupted = this.#sales.filter(({ isInterrupted }) => isInterrupted);
    for (const { payment } of interrupted) payment.serverError = undefined;
    stripe.isThrottled = () => false;
    stripe.refundRepliesByKey.clear();
    this.#programs.payouts = startPayouts(thisCheckout, await old.stop());
    await this.untilMoreIsPaidOut();
    assert.deepEqual(
      interrupted.map(({ payment }) => paidOutMinor(payment)),
      [500, 0],
    );
    const unchecked = await resumeUnchecked(office);
    assert.deepEqual(
      interrupted.filter(({ number }) => !unchecked.includes(number)),
      [],
    );
  }

  async verifySettings(): Promise<void> {
    assert.deepEqual(await readSettings(this.#programs.operator), this.settings);
  }

  /** Stops buyers and staff, and compares the market and Stripe with the ledger. Returns a line with the counts. */
  async stopAndVerify(): Promise<string> {
    const { shop, office, payouts } = this.#programs;
    this.#isStopped = true;
    await Promise.all(this.#workers);
    assert.ifError(this.#failures[0]);
    const sales = this.#sales.toSorted((a, b) => a.number - b.number);
    assert.deepEqual(
      sales.map(({ number }) => number),
      [...sales.keys()],
    );
    const orders: Order[] = [];
    for await (const order of shop.eachOrder()) orders.unshift(order);
    assert.deepEqual(
      orders.map((each) => [
        each.number,
        each.reference,
        each.refundedMinor ?? 0,
        each.status === "cancelled",
      ]),
      sales.map((each) => [each.number, each.payment.payment, each.owedMinor, each.isCancelled]),
    );
    const cancelled = sales.filter(({ isCancelled }) => isCancelled).length;
    assert.equal(await this.#readStock(), stock - sales.length + cancelled);

    await payouts.reaches(await this.#lastChangePosition());
    assert.deepEqual(
      sales.map(({ payment }) => `${payment.payment} ${paidOutMinor(payment)}`),
      sales.map(({ payment, owedMinor }) => `${payment.payment} ${owedMinor}`),
    );
    const unsettled = await office.purchasesInNeed();
    assert.deepEqual([unsettled.purchases, unsettled.next], [[], undefined]);
    const transfers = sales.flatMap(({ payment }) => payment.refunds).length;
    return `${sales.length} orders, ${this.#refundsRecorded} partial refunds, ${cancelled} cancellations, ${transfers} refunds at Stripe`;
  }

  async #repeat(pauseMs: number, act: (turn: number) => Promise<unknown>): Promise<void> {
    try {
      for (let turn = 0; !this.#isStopped; turn++) {
        await act(turn);
        await sleep(pauseMs);
      }
    } catch (error) {
      this.#failures.push(error);
    }
  }

  /** Pays, orders and reads. The read must never show a unit that has been bought, unless a cancellation freed it. */
  async #buy(isInterrupted = false): Promise<Sale> {
    const { shop, stripe } = this.#programs;
    const payment = addPayment(stripe, `${stripe.sessions.size}`, priceMinor);
    const number = await done(shop.order({ name: "Lamp", quantity: 1, reference: payment.payment }));
    const sale = { number, payment, owedMinor: 0, isCancelled: false, isInterrupted };
    this.#sales.push(sale);
    const quantity = await this.#readStock();
    assert.ok(quantity < stock - number + this.#cancellationsSent, `${quantity} units after order ${number}`);
    return sale;
  }

  /**
   * In turn, refunds a part of the newest order, refunds a part of the oldest, and cancels the oldest. Buyers are
   * faster, so the oldest order is usually from an earlier step of the upgrade.
   */
  async #refundOrCancel(turn: number): Promise<void> {
    const { shop } = this.#programs;
    const refundable = this.#sales.filter(
      ({ owedMinor, isInterrupted }) => !isInterrupted && owedMinor + partialRefundMinorMax < priceMinor,
    );
    const sale = refundable.at(turn % 3 === 0 ? -1 : 0);
    if (sale === undefined) return;
    if (turn % 3 === 2) {
      this.#cancellationsSent++;
      await done(shop.cancelOrder(sale.number));
      sale.owedMinor = priceMinor;
      sale.isCancelled = true;
    } else {
      const refundMinor = 1 + (turn % partialRefundMinorMax);
      await done(shop.refundOrder(sale.number, { refundMinor }));
      sale.owedMinor += refundMinor;
      this.#refundsRecorded++;
    }
  }

  async #readStock(): Promise<number> {
    const read = await this.#programs.visitor.item("Lamp");
    assert.ok(read.kind === "found", JSON.stringify(read));
    return read.item.quantity;
  }

  async #lastChangePosition(): Promise<number> {
    let position: number | undefined;
    for (let after = "0"; ;) {
      const { changes, next } = await this.#programs.shop.changes({ after, limit: 1_000 });
      if (changes.length === 0) return present(position, "a change");
      [position, after] = [changes.at(-1)?.position, next];
    }
  }
}
