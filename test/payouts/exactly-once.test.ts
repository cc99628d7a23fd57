/**
 * The law of payouts: running the program again, twice at once or after a crash pays nothing twice, and whatever it
 * does not pay is reported. The judges are a provider's own books, and the receipts that staff gave the buyer.
 */
import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import * as fc from "fast-check";
import { testSeed } from "../../scripts/test-seed.ts";
import { TableReads } from "../../src/api/http/exports/table-reads.ts";
import { idempotencyKeyId } from "../../src/app/fixture.test-support.ts";
import { type Command, decodeCommand, latestRules } from "../../src/app/schema.ts";
import { BazaarClient, type Order } from "../../src/client/index.ts";
import { present } from "../../src/lib/assert.ts";
import { byDepth, longTest } from "../../src/lib/depth.test-support.ts";
import { shopFor } from "../../src/processes/frontend/test-support/shop.test-support.ts";
import { ArchivedShop } from "../../src/recovery/carry-out/archived-shop.test-support.ts";
import { Books, type Status, sum } from "./provider-books.ts";
import { stepwise } from "./stepwise.ts";

const lines = [{ line: 0, quantity: 1 }];

async function start(t: TestContext) {
  const shop = await shopFor(t);
  for (const [name, priceMinor] of Object.entries({ Oil: 1_070, Wine: 8_900, Hamper: 30_000 }))
    await shop.add(name, { priceMinor, quantity: 50 });
  const market = new BazaarClient({ url: shop.world.url });
  t.after(() => market.close());
  return { ...shop, market };
}

const acts = fc.record({
  kind: fc.constantFrom(
    "refund",
    "refund",
    "return",
    "return",
    "exchange",
    "exchange",
    "correct",
    "correct",
    "mark",
    "cancel",
  ),
  pick: fc.nat(9),
  amount: fc.integer({ min: 1, max: 6_000 }),
  paidElsewhere: fc.constantFrom(false, false, true),
});
type Act = typeof acts extends fc.Arbitrary<infer Value> ? Value : never;

/** Staff at work on one purchase. They keep a receipt of every refund that they promise through the provider. */
class Staff {
  readonly orders: number[] = [];
  readonly books = new Books();
  readonly #receipts: { number: number; refundId: number; amount: number; paidElsewhere: boolean }[] = [];
  readonly #market: BazaarClient;
  #changeFromExchanges = 0;

  constructor(market: BazaarClient) {
    this.#market = market;
  }

  get promised(): number {
    return this.#changeFromExchanges + sum(this.#receipts.map((one) => (one.paidElsewhere ? 0 : one.amount)));
  }

  async sell(customer: string): Promise<void> {
    for (const { name, quantity } of await this.#market.allItems({ maxQuantity: 25 }))
      await this.#market.changeItem(name, { delta: 50 - quantity });
    const adjustments = [{ kind: "shipping", amountMinor: 690 }] as const;
    const sold = await this.#market.order({
      name: "Wine",
      quantity: 3,
      customer,
      reference: `paid by ${customer}`,
      adjustments,
    });
    assert.ok(sold.kind === "placed");
    this.orders.push(sold.order.number);
    this.books.received.set(`paid by ${customer}`, 27_390);
  }

  #keep(
    { number }: Order,
    shown: Pick<Order, "refundId" | "refundMinor"> | undefined,
    paidElsewhere: boolean,
  ): void {
    this.#receipts.push({
      number,
      refundId: present(shown?.refundId, "an id"),
      amount: present(shown?.refundMinor, "an amount"),
      paidElsewhere,
    });
  }

  async #exchange(number: number, name: string): Promise<boolean> {
    const reference = `p${this.orders[0]}-${this.orders.length}`;
    const isDearer = name === "Hamper";
    const result = await this.#market.exchange(number, {
      return: lines,
      lines: [{ name, quantity: 1 }],
      ...(isDearer && { reference }),
    });
    if (result.kind === "refused") return false;
    const { differenceMinor } = present(result.order.exchange, "the exchange");
    this.orders.push(result.order.number);
    if (isDearer) this.books.received.set(reference, differenceMinor);
    else this.#changeFromExchanges -= differenceMinor;
    return true;
  }

  async #correct({ kind, pick, amount }: Act): Promise<boolean> {
    const wrong = this.#receipts[pick % this.#receipts.length];
    if (wrong === undefined) return false;
    const { number, refundId } = wrong;
    const right =
      kind === "mark" ? { paidElsewhere: !wrong.paidElsewhere } : { refundMinor: pick < 3 ? 0 : amount };
    const result = await this.#market.correctRefund(number, { refundId, ...right });
    if (result.kind === "refused") return false;
    const { refunds = [] } = result.order;
    wrong.refundId = present(refunds.find(({ corrects }) => corrects === refundId)?.refundId, "the new id");
    wrong.amount = right.refundMinor ?? wrong.amount;
    wrong.paidElsewhere = right.paidElsewhere ?? wrong.paidElsewhere;
    for (const freed of refunds) if (freed.freedBy === wrong.refundId) this.#keep(result.order, freed, false);
    return true;
  }

  /** Returns whether the market accepted the act. */
  async perform(act: Act): Promise<boolean> {
    const { kind, pick, amount, paidElsewhere } = act;
    const number = present(this.orders[pick % this.orders.length], "an order");
    if (kind === "exchange") return await this.#exchange(number, amount % 2 ? "Hamper" : "Oil");
    if (kind === "correct" || kind === "mark") return await this.#correct(act);
    const result = await {
      refund: () =>
        this.#market.refundOrder(number, { refundMinor: amount, paidElsewhere, reference: "note" }),
      return: () => this.#market.returnUnits(number, { lines, paidElsewhere }),
      cancel: () => this.#market.cancelOrder(number, { paidElsewhere }),
    }[kind]();
    if (result.kind === "refused") return false;
    const { order } = result;
    this.#keep(
      order,
      { refund: order.refunds?.at(-1), return: order.returns.at(-1), cancel: order }[kind],
      paidElsewhere,
    );
    return true;
  }
}

const days = fc.record({
  first: acts,
  /** How far the first program gets before the `second` act, which the other program sees from its start. */
  lead: fc.integer({ min: 1, max: 3 }),
  second: acts,
  dashboard: fc.constantFrom(0, 0, 0, 500),
  status: fc.constantFrom<Status>("paid", "pending", "failed"),
  /** Who moves next: one of two programs, the bank or staff. Programs that have not ended by then crash. */
  turns: fc.array(
    fc.oneof({ arbitrary: fc.nat(1), weight: 9 }, fc.constantFrom("paid", "failed"), {
      arbitrary: acts,
      weight: 2,
    }),
    { maxLength: 16, size: "max" },
  ),
  retriesFailures: fc.boolean(),
});
type Day = typeof days extends fc.Arbitrary<infer Value> ? Value : never;

async function playTurns(market: BazaarClient, staff: Staff, day: Day, seen: Set<string>): Promise<void> {
  const { books, orders } = staff;
  if (await staff.perform(day.first)) seen.add(day.first.kind);
  books.sendInDashboard(day.dashboard);
  const programs = [0, -1].map((i) =>
    stepwise((pause) =>
      market.payOut(present(orders.at(i), "an order"), books.api(day.status, pause, i === 0), {
        record: false,
      }),
    ),
  );
  // A transfer may be under way while staff lower a refund, so the limit is the day's highest promise.
  let limit = Math.max(books.sent(), staff.promised);
  for (const turn of [...Array<number>(day.lead).fill(0), day.second, 1, 1, ...day.turns]) {
    if (typeof turn === "number") await programs[turn]?.();
    else if (typeof turn === "object") await staff.perform(turn);
    else for (const one of books.transfers.filter(({ status }) => status === "pending")) one.status = turn;
    limit = Math.max(limit, staff.promised);
    assert.ok(books.sent() <= limit, `${books.sent()} was sent, but only ${limit} promised`);
  }
}

/** Runs the program undisturbed, after the provider has forgotten its keys. */
async function assertSettles(market: BazaarClient, { books, orders, promised }: Staff): Promise<string> {
  books.keys.clear();
  const before = books.sent();
  const bounced = sum(
    books.transfers.map((one) => (one.status === "failed" && !one.acknowledged ? one.amountMinor : 0)),
  );
  const payout = await market.payOut(present(orders[0], "the order"), books.api(), { record: false });
  assert.equal(books.sent(), Math.max(before, promised - bounced), "all is paid, except what has bounced");
  const owed = promised - books.sent();
  assert.deepEqual(payout, {
    outcome: ["shortfall", "settled", "failed"][Math.sign(owed) + 1],
    amountMinor: Math.abs(owed),
  });
  if (owed <= 0) assert.ok(books.transfers.every((one) => one.acknowledged === (one.status === "failed")));
  return payout.outcome;
}

/**
 * Repeats a market's commands in one with an archive, and restores that to the time after `kept` of the commands that
 * followed the sale. The program then reads the restored orders, and must pay what is due, or nothing if one was dropped.
 */
async function assertSurvivesRestore(
  t: TestContext,
  { market, world }: Awaited<ReturnType<typeof start>>,
  staff: Staff,
  kept: number,
): Promise<string> {
  const commands = Array.from(world.market.commandCounts.keys(), (hex) =>
    decodeCommand(Buffer.from(hex, "hex")),
  )
    .filter(({ kind }) => kind !== "open-session" && kind !== "acknowledge")
    .map((command, i) => ({ ...command, id: idempotencyKeyId(i) }) as Command);
  const later = commands.splice(commands.findIndex(({ kind }) => kind === "place") + 1 + kept);
  try {
    const archived = await ArchivedShop.create(t, latestRules);
    await archived.run(...commands);
    const [moment, { nextOrder }] = [Date.now(), archived.state.market];
    await archived.run(...later, { kind: "tick" });
    const { store, market: restored } = (await archived.restore(moment)).state;
    t.mock.method(TableReads, "open", async () => ({
      position: restored.position,
      order: store.order.bind(store),
      hasRules: () => true,
      // The market has one purchase, so no other order can share its payments.
      newestOrders: () => [],
    }));
    if (nextOrder === staff.orders.length) return await assertSettles(market, staff).then(() => "restored");
    const transfers = staff.books.transfers.length;
    for (const number of staff.orders)
      assert.equal((await market.payOut(number, staff.books.api(), { record: false })).outcome, "unknown");
    assert.equal(staff.books.transfers.length, transfers);
    return "dropped";
  } finally {
    t.mock.reset();
  }
}

longTest("after a restore, payouts pay nothing twice, and nothing if an exchange was dropped", async (t) => {
  const seen = new Set<string>();
  const property = fc.property(days, acts, fc.nat(6), async (day, unpaid, kept) => {
    const shop = await start(t);
    const staff = new Staff(shop.market);
    await staff.sell("ann");
    await playTurns(shop.market, staff, day, new Set());
    await staff.perform(unpaid);
    seen.add(await assertSurvivesRestore(t, shop, staff, kept));
  });
  const act = (kind: Act["kind"]): Act => ({ kind, pick: 4, amount: 500, paidElsewhere: false });
  const examples = (["return", "exchange"] as const).map((kind): [Day, Act, number] => [
    {
      first: act("refund"),
      lead: 3,
      second: act(kind),
      dashboard: 0,
      status: "paid",
      turns: [],
      retriesFailures: false,
    },
    act("correct"),
    0,
  ]);
  await fc.assert(property, { numRuns: byDepth(3, 4, 40), seed: testSeed, examples });
  assert.deepEqual([...seen], ["restored", "dropped"]);
});

test("payouts pay nothing twice, and report all that they do not pay", async (t) => {
  const { market, ok } = await start(t);
  const seen = new Set<string>();
  let customers = 0;
  const property = fc.property(
    fc.array(days, { minLength: 1, maxLength: 4 }),
    fc.option(acts, { freq: 2 }),
    async (history, afterErasure) => {
      const [staff, customer] = [new Staff(market), `buyer ${++customers}`];
      const { books, orders } = staff;
      await staff.sell(customer);
      for (const day of history) {
        await playTurns(market, staff, day, seen);
        const outcome = await assertSettles(market, staff);
        seen.add(outcome);
        if (outcome !== "failed" || !day.retriesFailures) continue;
        books.sendInDashboard(staff.promised - books.sent());
        assert.equal(await assertSettles(market, staff), "settled");
      }
      if (afterErasure === null) return;
      await ok("POST /customers/forget", { customer, force: true });
      await staff.perform(afterErasure);
      const transfers = books.transfers.length;
      const { outcome } = await market.payOut(present(orders.at(-1), "an order"), books.api());
      assert.deepEqual([outcome, books.transfers.length], ["unknown", transfers]);
      const { providerBalanceMinor } = await ok(`GET /orders/${orders[0]}/purchase`);
      assert.equal(providerBalanceMinor, sum([...books.received.values()]) - staff.promised);
      seen.add(outcome);
    },
  );
  await fc.assert(property, { numRuns: byDepth(25, 60, 500), seed: testSeed });
  assert.equal(
    [...seen].sort().join(" "),
    "cancel correct exchange failed mark refund return settled shortfall unknown",
  );
});

test("a purchase shows one moment, although its orders change while they are read", async (t) => {
  const { ok, market } = await start(t);
  await ok("POST /orders", { name: "Wine", quantity: 2, reference: "p0" });
  await ok("POST /orders/0/exchange", { return: lines, lines: [{ name: "Oil", quantity: 3 }] });
  const read = t.mock.method(TableReads.prototype, "order").mock;
  read.mockImplementationOnce(async function (this: TableReads, number) {
    read.restore();
    await ok("POST /orders/1/refunds", { refundMinor: 100 });
    await ok("POST /orders/1/exchange", { return: lines, lines: [{ name: "Hamper", quantity: 1 }] });
    await ok("POST /orders/1/cancel");
    return await this.order(number);
  }, 1);
  const figuresOf = async (number: number): Promise<object> => {
    const { orders, references, unreferencedOrders, missingOrders, providerBalanceMinor } = await ok(
      `GET /orders/${number}/purchase`,
    );
    return { orders, references, unreferencedOrders, missingOrders, providerBalanceMinor };
  };
  const same = { references: ["p0"], unreferencedOrders: [], missingOrders: [] };
  assert.deepEqual(await figuresOf(0), {
    ...same,
    orders: [0, 1],
    providerBalanceMinor: 12_110,
  });
  assert.deepEqual(await figuresOf(2), {
    ...same,
    orders: [0, 1, 2],
    providerBalanceMinor: 38_900,
  });
  assert.equal((await market.purchase(3)).kind, "missing");
});

test("a purchase of more than 200 orders has no figure, and is not paid out", async (t) => {
  const { ok, market } = await start(t);
  const staff = new Staff(market);
  await staff.sell("ann");
  for (let i = 0; i < 200; i++)
    await market.exchange(i, { return: lines, lines: [{ name: "Oil", quantity: 1 }] });
  const { missingOrders, providerBalanceMinor, need } = await ok("GET /orders/0/purchase");
  assert.deepEqual(
    need,
    { reason: "missing-order", amountMinor: 8_900 },
    "the difference and the last credit",
  );
  assert.deepEqual([missingOrders, providerBalanceMinor], [[200], undefined]);
  assert.equal((await market.payOut(0, staff.books.api())).outcome, "unknown");
});

test("the client previews refunds, lists debts, and ends none by a smaller refund", async (t) => {
  const { market, reverse } = await start(t);
  await new Staff(market).sell("ann");
  await market.returnUnits(0, { lines });
  const previews = [
    await market.refundOrder(0, { refundMinor: 100, dryRun: true }),
    await market.correctRefund(0, { refundId: 1, refundMinor: 5, dryRun: true }),
    await market.returnUnits(0, { lines, dryRun: true }),
    await market.cancelOrder(0, { dryRun: true }),
    await market.orderByNumber(0),
  ];
  assert.deepEqual(
    previews.map((one) => ("order" in one && one.kind !== "refused" ? one.order.refundedMinor : one)),
    [9_000, 5, 17_800, 27_390, 8_900],
  );
  const debts = async () => (await market.orders({ owed: true })).orders.map(({ owedMinor }) => owedMinor);
  assert.deepEqual(await debts(), []);
  await reverse(1);
  assert.deepEqual(await debts(), [8_900]);
  const small = await market.refundOrder(0, { refundMinor: 500, dryRun: false });
  assert.partialDeepStrictEqual(small, { kind: "refused", reason: "field-required" });
});
