/** Histories of money that once came out wrong, each through the API. */
import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { TableReads } from "../../src/api/http/exports/table-reads.ts";
import { BazaarClient, type CashBookRow, type Purchase } from "../../src/client/index.ts";
import { longTest } from "../../src/lib/depth.test-support.ts";
import { shopFor } from "../../src/processes/frontend/test-support/shop.test-support.ts";
import { dayMs, type Fate, sum } from "./mock-provider.ts";
import { RestorableShop } from "./restorable-shop.ts";
import { debtOf } from "./staff.ts";
import { SteppedPrograms } from "./stepped-programs.ts";
import { TrueBooks } from "./true-books.ts";

const lines = [{ line: 0, quantity: 1 }];
const paidInCash = { paid: "elsewhere", movement: { method: "cash" } };
const inCash = { paidElsewhere: true, movement: { method: "cash" } };

/** Sells a clock as order 0. With `card`, it is paid in full by the payment `pi_0`. */
async function sell(t: TestContext, priceMinor: number, payment: "card" | object) {
  const [shop, books] = [await RestorableShop.open(t), new TrueBooks()];
  const { ok } = shop;
  const purchase = (order = 0): Promise<Purchase> => ok(`GET /orders/${order}/purchase`);
  const cashBook = (query = ""): Promise<CashBookRow[]> => ok(`GET /reports/cash-book${query}`);
  const paid = payment === "card" ? { reference: books.provider.charge(priceMinor) } : payment;
  await ok("POST /goods", { name: "clock", priceMinor, quantity: 50 });
  await ok("POST /orders", { name: "clock", quantity: 1, customer: "ann", ...paid });
  return {
    ...{ shop, ok, refused: shop.refused, provider: books.provider, purchase, cashBook },
    move: (body: object) => ok("POST /orders/0/movements", body),
    refund: (refundMinor: number) => ok("POST /orders/0/refunds", { refundMinor }),
    payOut: (fate: Fate = "done") => new SteppedPrograms(shop, books, []).run(() => fate),
    listed: async () =>
      (await ok("GET /purchases")).map(({ orders, need }: Purchase) => [
        orders[0],
        need?.reason,
        need?.amountMinor,
      ]),
    async gains() {
      const rows = await cashBook();
      const gain = (field: "cashMinor" | "bankMinor") =>
        sum(rows.map((row) => ({ amountMinor: row[field] ?? 0 })));
      return { cash: gain("cashMinor"), bank: gain("bankMinor") };
    },
  };
}

test("10.00 by one card and 15.00 by another both count, and each card gets its part back", async (t) => {
  const { ok, refused, provider, purchase, move, listed, payOut } = await sell(t, 2_500, { paid: "unpaid" });
  const [first, second] = [provider.charge(1_000), provider.charge(1_500)];
  await ok("POST /orders/0/payment", { paid: "provider", reference: first, amountMinor: 1_000 });
  const statement = { paid: "provider", reference: second, amountMinor: 1_500 };
  assert.equal(
    (await refused("movement-refused", "POST /orders/0/payment", statement)).obstacle,
    "further-payment",
  );
  await move({ method: "provider", reference: second, amountMinor: 1_500 });
  assert.partialDeepStrictEqual(await purchase(), {
    balance: { owedBy: "nobody" },
    references: [first, second],
  });
  assert.deepEqual(await listed(), []);
  await ok("POST /orders/0/cancel");
  await payOut();
  assert.deepEqual([provider.held(first), provider.held(second), await listed()], [0, 0, []]);
});

test("after a transfer of 30.00 for 25.00, the shop owes 5.00", async (t) => {
  const { refused, move, listed, gains } = await sell(t, 2_500, { paid: "unpaid" });
  const transfer = { method: "bank", amountMinor: 3_000 };
  assert.match((await refused("movement-refused", "POST /orders/0/movements", transfer)).message, /overpaid/);
  await move({ ...transfer, overpaid: true });
  assert.deepEqual([await listed(), await gains()], [[[0, "overpaid", 500]], { cash: 0, bank: 3_000 }]);
  await move({ method: "bank", amountMinor: -500 });
  assert.deepEqual(await listed(), []);
});

test("a refund that the provider has not finished is pending, and is listed as failed once it fails", async (t) => {
  const { provider, refund, listed, payOut } = await sell(t, 2_500, "card");
  await refund(700);
  await payOut("pending");
  assert.deepEqual(await listed(), [[0, "transferring", 700]]);
  for (const each of provider.refunds) each.state = "failed";
  await payOut();
  assert.deepEqual([await listed(), provider.refunds.length], [[[0, "failed", 700]], 1]);
});

test("20.00 from the till does not book the card's refund of 20.00 as cash", async (t) => {
  const { ok, provider, move, refund, listed, payOut, gains } = await sell(t, 10_000, { paid: "unpaid" });
  await move({ method: "provider", reference: provider.charge(2_000), amountMinor: 2_000 });
  await move({ method: "cash", amountMinor: 8_000 });
  for (const amountMinor of [2_000, 3_000]) await refund(amountMinor);
  await move({ method: "cash", amountMinor: -2_000 });
  const { refunds } = await ok("GET /orders/0");
  assert.deepEqual(
    refunds.map(({ paidElsewhere = false }) => paidElsewhere),
    [false, false],
  );
  await payOut();
  assert.deepEqual([provider.held(), await gains()], [0, { cash: 6_000, bank: 0 }]);
  assert.deepEqual(await listed(), [[0, "exceeds-payments", 1_000]]);
});

test("marking 5.00 as refunded says what staff have refunded, with a review and a row in the history", async (t) => {
  const { ok, refused, move, refund, listed } = await sell(t, 2_500, "card");
  const mark = { method: "provider", amountMinor: -500 };
  assert.equal(
    (await refused("movement-refused", "POST /orders/0/movements", mark)).obstacle,
    "exceeds-debt",
  );
  await refund(2_000);
  const { balance } = await ok("POST /orders/0/movements?dryRun=true", mark);
  assert.partialDeepStrictEqual(balance, { owedBy: "shop", amountMinor: 1_500 });
  assert.deepEqual(await listed(), [[0, "unconfirmed", 2_000]]);
  await move(mark);
  assert.deepEqual(await listed(), [[0, "unconfirmed", 1_500]]);
  const rows = (await ok("GET /orders/0/history")).filter(
    ({ kind }: { kind: string }) => kind === "book-changed",
  );
  assert.partialDeepStrictEqual(rows, [{ book: { movements: [{ amountMinor: -500 }] } }]);
});

test("staff take back an entry by choosing it, so its own account loses the money", async (t) => {
  const { shop, ok, purchase, move, gains } = await sell(t, 2_500, paidInCash);
  const newest = async () => (await purchase()).movements.at(-1)?.id;
  await move({ takesBack: await newest(), method: "bank", amountMinor: 2_500 });
  assert.deepEqual(await gains(), { cash: 0, bank: 2_500 });
  await ok("POST /orders/0/payment", { paid: "unpaid" });
  await move({ method: "cash", amountMinor: 1_000 });
  const { error } = await shop.send("POST /orders/0/movements", {
    method: "bank",
    amountMinor: -1_000,
    correction: true,
  });
  assert.deepEqual([error.code, /takesBack/.test(error.message)], [400, true]);
  assert.deepEqual(await gains(), { cash: 1_000, bank: 0 });
  await move({ takesBack: await newest() });
  assert.deepEqual([await gains(), debtOf(await purchase())], [{ cash: 0, bank: 0 }, 2_500]);
});

test("cancelling an order of 100.00 hands back no more than its deposit of 30.00", async (t) => {
  const { ok, refused, move, listed, gains } = await sell(t, 10_000, { paid: "unpaid" });
  await move({ method: "cash", amountMinor: 3_000 });
  const refusal = await refused("movement-refused", "POST /orders/0/cancel", inCash);
  assert.partialDeepStrictEqual(refusal, { obstacle: "exceeds-received", availableMinor: 3_000 });
  await ok("POST /orders/0/cancel");
  await refused("movement-refused", "POST /orders/0/movements", { method: "cash", amountMinor: -3_001 });
  await move({ method: "cash", amountMinor: -3_000 });
  assert.deepEqual([await gains(), await listed()], [{ cash: 0, bank: 0 }, []]);
});

test("two orders that name one payment stay listed after their customer is erased", async (t) => {
  const { ok, listed } = await sell(t, 2_500, "card");
  await ok("POST /orders", { name: "clock", quantity: 1, customer: "ann", reference: "pi_0" });
  const expected = [1, 0].map((order) => [order, "shared", 0]);
  assert.deepEqual(await listed(), expected);
  await ok("POST /customers/forget", { customer: "ann", force: true });
  assert.deepEqual(await listed(), expected);
});

test("a customer who has the goods and has not paid is erased only with force", async (t) => {
  const { ok, refused, listed } = await sell(t, 2_500, { paid: "unpaid" });
  const { orders } = await refused("orders-unfinished", "POST /customers/forget", { customer: "ann" });
  assert.partialDeepStrictEqual(orders, [{ number: 0, unpaid: true }]);
  await ok("POST /customers/forget", { customer: "ann", force: true });
  assert.deepEqual(await listed(), [[0, "shortfall", 2_500]]);
});

test("the difference of an exchange that names no payment is unpaid, also in the report", async (t) => {
  const { ok, listed } = await sell(t, 2_500, "card");
  await ok("POST /orders/0/exchange", { return: lines, lines: [{ name: "teapot", quantity: 1 }] });
  assert.deepEqual(await listed(), [[0, "shortfall", 3_900]]);
  assert.equal((await ok("GET /reports/sales?unpaid=true")).total.unpaidMinor, 3_900);
});

test("the cancelled copy of an order refunds nothing, and correcting its payment frees the real order", async (t) => {
  const { ok, provider, refund, listed, payOut } = await sell(t, 2_500, "card");
  await ok("POST /orders", { name: "clock", quantity: 1, reference: "pi_0" });
  await ok("POST /orders/1/cancel");
  await refund(100);
  await payOut();
  assert.deepEqual(
    [provider.refunds, await listed()],
    [
      [],
      [
        [1, "shared", 2_500],
        [0, "shared", 100],
      ],
    ],
  );
  await ok("POST /orders/1/payment", { paid: "unpaid" });
  await payOut();
  assert.deepEqual([provider.held(), await listed()], [2_400, []]);
});

test("a payment that is taken back and recorded again is not refunded a second time", async (t) => {
  const { ok, provider, purchase, move, refund, listed, payOut } = await sell(t, 2_500, "card");
  await refund(700);
  await payOut();
  await move({ takesBack: (await purchase()).movements[0]?.id });
  await move({ method: "provider", reference: "pi_0", amountMinor: 2_500, overpaid: true });
  await ok("POST /orders/0/purchase/resume", { version: (await purchase()).version });
  await payOut();
  assert.deepEqual([provider.held(), await listed()], [1_800, []]);
});

test("a chargeback pays a refund that the provider has refused", async (t) => {
  const { provider, move, refund, listed, payOut, cashBook } = await sell(t, 2_500, "card");
  await refund(700);
  await payOut("refused");
  await move({ method: "chargeback", amountMinor: -700 });
  await payOut();
  assert.deepEqual([provider.refunds, await listed()], [[], []]);
  assert.partialDeepStrictEqual(await cashBook(), [{ amountMinor: -700, chargebackMinor: -700 }]);
});

test("the cash book has the same rows in pages of one and in its export, and a write-off has no amount", async (t) => {
  const { shop, ok, purchase, move, cashBook } = await sell(t, 2_500, paidInCash);
  await ok("POST /orders/0/refunds", { refundMinor: 500, ...inCash });
  await move({ takesBack: (await purchase()).movements[0]?.id, method: "bank", amountMinor: 2_000 });
  await ok("POST /orders/0/purchase/settle", { version: (await purchase()).version });
  const [rows, paged] = [await cashBook(), [] as CashBookRow[]];
  for (let after: string | undefined = "0"; after !== undefined;) {
    const page = await shop.send(`GET /reports/cash-book?limit=1&after=${after}`);
    paged.push(...page.data);
    after = page.next;
  }
  assert.deepEqual(paged, rows);
  assert.deepEqual([rows.at(-1)?.amountMinor, rows.at(-1)?.settled?.amountMinor], [undefined, 500]);
  const csv = await (await fetch(`${shop.url}/reports/cash-book?format=csv`)).text();
  assert.deepEqual(
    csv
      .split("\r\n")
      .slice(1, -1)
      .map((line) => line.split(",").slice(0, 5)),
    rows.map(({ at, kind, order, customer, amountMinor }) =>
      [at, kind, order, customer, amountMinor === undefined ? "" : amountMinor / 100].map(String),
    ),
  );
});

test("a purchase shows one moment, although its orders change while they are read", async (t) => {
  const { ok, purchase } = await sell(t, 2_500, "card");
  await ok("POST /orders/0/exchange", { return: lines, lines: [{ name: "cup", quantity: 1 }] });
  const read = t.mock.method(TableReads.prototype, "order").mock;
  read.mockImplementationOnce(async function (this: TableReads, number) {
    read.restore();
    await ok("POST /orders/1/refunds", { refundMinor: 100 });
    await ok("POST /orders/1/exchange", { return: lines, lines: [{ name: "vase", quantity: 1 }] });
    return await this.order(number);
  }, 1);
  const figures = async () => {
    const { orders, missingOrders, chargeMinor } = await purchase();
    return [orders, missingOrders, chargeMinor];
  };
  assert.deepEqual(await figures(), [[0, 1], [], 1_800]);
  assert.deepEqual(await figures(), [[0, 1, 2], [], 8_400]);
});

longTest("a purchase of more than 200 orders is not paid out", async (t) => {
  const { ok, provider, purchase, payOut } = await sell(t, 2_500, "card");
  for (let order = 0; order < 200; order++)
    await ok(`POST /orders/${order}/exchange`, { return: lines, lines: [{ name: "cup", quantity: 1 }] });
  await payOut();
  assert.partialDeepStrictEqual(await purchase(), { missingOrders: [200], balance: { stop: "unchecked" } });
  assert.deepEqual(provider.refunds, []);
});

test("the credit of an exchange whose order a restore has dropped is not paid out, even after a look", async (t) => {
  const { shop, ok, provider, listed, payOut } = await sell(t, 2_500, "card");
  const pointMs = shop.markRestorePoint();
  await ok("POST /orders/0/exchange", { return: lines, lines: [{ name: "cup", quantity: 1 }] });
  shop.wait(dayMs);
  await shop.restore(pointMs, "carried");
  const end = async (action: string) =>
    ok(`POST /orders/0/purchase/${action}`, { version: (await ok("GET /orders/0/purchase")).version });
  await end("resume");
  await payOut();
  assert.deepEqual([provider.refunds, await listed()], [[], [[0, "unchecked", 2_500]]]);
  await end("settle");
  assert.deepEqual(await listed(), []);
});

test("the client previews refunds, lists debts, and ends none by a smaller refund", async (t) => {
  const { world, add, ok, reverse } = await shopFor(t);
  const market = new BazaarClient({ url: world.url });
  t.after(() => market.close());
  await add("Wine", { priceMinor: 8_900, quantity: 50 });
  await ok("POST /orders", {
    name: "Wine",
    quantity: 3,
    reference: "pi_0",
    adjustments: [{ kind: "shipping", amountMinor: 690 }],
  });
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
