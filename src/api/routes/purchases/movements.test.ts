import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { integerBetween, seededRandom } from "../../../lib/random.ts";
import { shopFor } from "../../../processes/frontend/test-support/shop.test-support.ts";

/** A Plate costs 20.00, so that an order of five costs 100.00. */
async function openShop(t: TestContext, options?: Parameters<typeof shopFor>[1]) {
  const shop = await shopFor(t, options);
  await shop.add("Plate", { quantity: 99, priceMinor: 2_000 });
  const purchase = (order = 0) => shop.ok(`GET /orders/${order}/purchase`);
  return {
    ...shop,
    purchase,
    buy: (fields = {}) => shop.ok("POST /orders", { name: "Plate", quantity: 5, ...fields }),
    move: (amountMinor: number, fields = {}) =>
      shop.ok("POST /orders/0/movements", { amountMinor, method: "cash", ...fields }),
    /** Asserts that the movement is refused, and returns the obstacle and the largest amount. */
    async obstacleTo(amountMinor: number, fields = {}): Promise<readonly [string, number]> {
      const body = { amountMinor, method: "cash", ...fields };
      const error = await shop.refused("movement-refused", "POST /orders/0/movements", body);
      return [error.obstacle, error.availableMinor];
    },
    report: async (outcome: object) =>
      await shop.ok("POST /orders/0/purchase/outcome", { version: (await purchase()).version, ...outcome }),
    cashBook: async (): Promise<readonly string[]> =>
      (await shop.ok("GET /reports/cash-book")).map((row: Record<string, unknown>) => {
        const methods = ["cash", "bank", "chargeback", "unspecified"].filter((each) => `${each}Minor` in row);
        const amounts = methods.map((method) => `${row[`${method}Minor`]} ${method}`);
        return [row.kind, ...amounts, row.reference].join(" ").trim();
      }),
  };
}

const onePlate = { lines: [{ line: 0, quantity: 1 }] };
const inCash = { paidElsewhere: true, movement: { method: "cash" } };

test("an order is paid by card and in cash, and the provider should hold only the card's part", async (t) => {
  const { ok, buy, move, obstacleTo, purchase, cashBook } = await openShop(t);
  assert.equal((await buy({ paid: "unpaid" })).paid, "unpaid");
  await ok("POST /orders/0/payment", { paid: "provider", reference: "pi_1", amountMinor: 4_000 });
  assert.deepEqual(await obstacleTo(6_001), ["exceeds-debt", 6_000]);
  await move(6_000);
  assert.partialDeepStrictEqual(await purchase(), {
    balance: { owedBy: "nobody" },
    payments: [{ paid: "provider", amountMinor: 4_000 }],
    providerBalanceMinor: 4_000,
    movedMinor: 6_000,
  });

  await ok("POST /orders/0/return", { ...onePlate, ...inCash });
  assert.equal((await purchase()).providerBalanceMinor, 4_000);
  await ok("POST /orders/0/return", onePlate);
  assert.partialDeepStrictEqual(await purchase(), { providerBalanceMinor: 2_000, payableMinor: 2_000 });
  assert.deepEqual(await obstacleTo(-2_000), ["provider-refunds", 0]);
  assert.deepEqual(await obstacleTo(1), ["exceeds-debt", 0]);
  assert.deepEqual(await cashBook(), ["payment 6000 cash", "refund -2000 cash"]);
});

test("a deposit shows as paid elsewhere until it is handed back", async (t) => {
  const { ok, buy, move, obstacleTo, purchase, cashBook } = await openShop(t);
  await buy({ paid: "unpaid" });
  await move(1_000);
  const order = await move(2_000, { method: "bank", reference: "RF-1" });
  assert.partialDeepStrictEqual(order, { paid: "elsewhere", paidMinor: 3_000 });
  assert.deepEqual((await purchase()).payments, [
    { order: 0, paid: "elsewhere", amountMinor: 3_000, movedMinor: 3_000, unpaidMinor: 7_000 },
  ]);

  await ok("POST /orders/0/cancel");
  assert.deepEqual(await obstacleTo(-3_001), ["exceeds-debt", 3_000]);
  assert.equal((await move(-3_000)).paid, "unpaid");
  assert.partialDeepStrictEqual(await purchase(), { balance: { owedBy: "nobody" }, providerBalanceMinor: 0 });
  assert.deepEqual(await cashBook(), [
    "payment 1000 cash",
    "installment 2000 bank RF-1",
    "refund -3000 cash",
  ]);
});

test("a refund is paid in cash only while its transfer is known to have failed, and only once", async (t) => {
  const { ok, refused, buy, move, obstacleTo, purchase, report } = await openShop(t);
  await buy({ reference: "pi_1" });
  await ok("POST /orders/0/return", onePlate);
  await report({ outcome: "unknown", reason: "transferring", amountMinor: 2_000, transferKey: "k" });
  assert.deepEqual(await obstacleTo(-2_000), ["provider-refunds", 0]);
  await report({ outcome: "failed", amountMinor: 2_000 });
  const { version } = await purchase();
  await move(-2_000, { version });

  assert.partialDeepStrictEqual(await purchase(), { providerBalanceMinor: 10_000, payableMinor: 0 });
  assert.equal((await obstacleTo(-2_000))[1], 0);
  assert.deepEqual(await obstacleTo(2_000, { correction: true }), ["exceeds-movements", 0]);
  const claim = { version, outcome: "unknown", reason: "transferring", amountMinor: 2_000 };
  await refused("purchase-changed", "POST /orders/0/purchase/outcome", claim);
  await report({ outcome: "settled", amountMinor: 0 });
  await ok("POST /orders/0/refunds", { refundMinor: 500 });
  assert.deepEqual((await purchase()).balance, { owedBy: "unknown", providerRefundsMinor: 500 });
});

test("a movement replaces a transfer only if the program that reports it compares the books", async (t) => {
  const { ok, buy, move, obstacleTo, report } = await openShop(t);
  await buy({ paid: "unpaid" });
  await ok("POST /orders/0/payment", { paid: "provider", reference: "pi_1", amountMinor: 2_000 });
  await move(8_000);
  await ok("POST /orders/0/refunds", { refundMinor: 3_000 });
  await report({ outcome: "refused", amountMinor: 3_000 });
  assert.deepEqual(await obstacleTo(-3_000), ["provider-refunds", 1_000]);
  await report({ outcome: "failed", amountMinor: 3_000, failedMinor: 2_000 });
  await move(-3_000);
});

test("the refusal names the way to pay an exchange's difference that such a program could not", async (t) => {
  const { ok, add, refused, buy, report, cashBook } = await openShop(t);
  await add("Saucer", { quantity: 1, priceMinor: 500 });
  await buy({ reference: "pi_1" });
  await ok("POST /orders/0/exchange", { return: onePlate.lines, lines: [{ name: "Saucer", quantity: 1 }] });
  await report({ outcome: "refused", amountMinor: 1_500 });
  const movement = { amountMinor: -1_500, method: "cash" };
  const { message } = await refused("movement-refused", "POST /orders/0/movements", movement);
  assert.match(message, /"paid": "elsewhere" as the new order's payment/);
  await ok("POST /orders/1/payment", { paid: "elsewhere", movement: { method: "cash" } });
  assert.deepEqual(await cashBook(), ["refund -1500 cash"]);
});

test("a statement about the payment cannot count a movement's money again", async (t) => {
  const { ok, refused, buy, move } = await openShop(t);
  await buy({ paid: "unpaid" });
  await move(3_000);
  const stated = await refused("payment-not-applicable", "POST /orders/0/payment", { paid: "elsewhere" });
  assert.equal(stated.obstacle, "has-movements");
  const card = { paid: "provider", reference: "pi_1" };
  assert.equal((await refused("movement-refused", "POST /orders/0/payment", card)).availableMinor, 7_000);
  const preview = await ok("POST /orders/0/payment?dryRun=true", { ...card, amountMinor: 5_000 });
  assert.deepEqual(preview.balance, { owedBy: "buyer", amountMinor: 2_000 });
  await ok("POST /orders/0/payment", { ...card, amountMinor: 7_000 });
  await ok("POST /orders/0/payment", { ...card, reference: "pi_2" });
});

test("a card's payment is accepted after the buyer has handed back a refund in cash", async (t) => {
  const { ok, buy, move, report, purchase } = await openShop(t);
  await buy({ reference: "pi_1" });
  await ok("POST /orders/0/refunds", { refundMinor: 500 });
  await report({ outcome: "settled", amountMinor: 0 });
  await ok("POST /orders/0/refunds/correct", { refundId: 1, refundMinor: 0 });
  await report({ outcome: "shortfall", amountMinor: 500 });
  await move(500);
  const lines = [{ name: "Plate", quantity: 2 }];
  await ok("POST /orders/0/exchange", { return: onePlate.lines, lines, paid: "unpaid" });
  await ok("POST /orders/1/payment", { paid: "provider", reference: "pi_2" });
  assert.equal((await purchase()).providerBalanceMinor, 11_500);
});

test("without a program, the buyer can hand back what a marked refund has paid in excess", async (t) => {
  const { ok, buy, move, obstacleTo, report, purchase } = await openShop(t);
  await buy({ reference: "pi_1" });
  await ok("POST /orders/0/refunds", { refundMinor: 2_000 });
  await report({ outcome: "settled", amountMinor: 0 });
  await ok("POST /orders/0/refunds/correct", { refundId: 1, refundMinor: 500 });
  assert.deepEqual(await obstacleTo(1_501), ["exceeds-debt", 1_500]);
  await move(1_500);
  assert.deepEqual(await obstacleTo(1), ["exceeds-debt", 0]);
  const { providerBalanceMinor, need } = await purchase();
  assert.deepEqual([providerBalanceMinor, need], [8_000, undefined]);
});

test("a card refund that is corrected to cash is a refund in the cash book, and its withdrawal a correction", async (t) => {
  const { ok, buy, cashBook } = await openShop(t);
  await buy({ reference: "pi_1" });
  await ok("POST /orders/0/refunds", { refundMinor: 500 });
  await ok("POST /orders/0/refunds/correct", { refundId: 1, ...inCash });
  await ok("POST /orders/0/refunds/correct", { refundId: 2, refundMinor: 0, movement: inCash.movement });
  assert.deepEqual(await cashBook(), ["refund -500 cash", "correction 500 cash"]);
});

test("no money moves while the balance is unknown, unless the purchase was settled by hand", async (t) => {
  const { ok, buy, move, obstacleTo, purchase } = await openShop(t);
  await buy();
  assert.deepEqual(await obstacleTo(1), ["unknown-balance", 0]);
  await ok("POST /orders/0/purchase/settle", { version: (await purchase()).version });
  await ok("POST /orders/0/refunds", { refundMinor: 500 });
  assert.deepEqual(await obstacleTo(-10_001), ["exceeds-movements", 10_000]);
  await move(-300);
  const reopened = await purchase();
  assert.equal(reopened.providerBalanceMinor, undefined);
  assert.deepEqual(reopened.need, { reason: "reopened", amountMinor: 200 });
});

test("a wrong method is corrected in one row of 0, and no balance changes", async (t) => {
  const { world, send, buy, move, purchase, cashBook } = await openShop(t);
  await buy({ paid: "elsewhere" });
  const before = await purchase();
  await move(10_000, { method: "bank", formerMethod: "unspecified" });
  await buy({ paid: "elsewhere", movement: { method: "cash" } });

  assert.deepEqual(await purchase(), before);
  assert.deepEqual(await cashBook(), [
    "payment 10000 unspecified",
    "correction 10000 bank -10000 unspecified",
    "payment 10000 cash",
  ]);
  const csv = await (await fetch(`${world.url}/reports/cash-book?format=csv`)).text();
  assert.deepEqual(
    csv
      .trimEnd()
      .split("\r\n")
      .map((line) => line.split(",").slice(-4).join()),
    ["cash,bank,chargeback,unspecified", ",,,100", ",100,,-100", "100,,,"],
  );
  const page = await send("GET /reports/cash-book?limit=2");
  assert.deepEqual(
    page.data.map(({ amountMinor }: { amountMinor: number }) => amountMinor),
    [10_000, 0],
  );
});

test("a dry run shows the balance of the whole purchase, and records nothing", async (t) => {
  const { ok, refused, buy, cashBook } = await openShop(t);
  await buy({ quantity: 1, paid: "elsewhere" });
  const lines = [{ name: "Plate", quantity: 3 }];
  await ok("POST /orders/0/exchange", { return: onePlate.lines, lines, paid: "unpaid" });
  const body = { amountMinor: 1_500, method: "cash" };
  const { balance } = await ok("POST /orders/1/movements?dryRun=true", body);
  assert.deepEqual(balance, { owedBy: "buyer", amountMinor: 2_500 });
  await refused("movement-refused", "POST /orders/0/movements?dryRun=true", { ...body, amountMinor: 4_001 });
  await refused("order-not-found", "POST /orders/2/movements?dryRun=true", body);
  assert.deepEqual(await cashBook(), ["payment 2000 unspecified"]);
});

test("a retry records no second movement, and another method under its key is refused", async (t) => {
  const { ok, refused, buy, cashBook } = await openShop(t);
  await buy({ paid: "unpaid" });
  const requests = [
    ["movements", { amountMinor: 3_000, method: "cash" }, { method: "bank" }],
    ["refunds", { refundMinor: 100, ...inCash }, { movement: { method: "cash", reference: "7" } }],
  ] as const;
  for (const [path, body, other] of requests) {
    const key = { "idempotency-key": `the-key-of-these-${path}` };
    const first = await ok(`POST /orders/0/${path}`, body, key);
    assert.deepEqual(await ok(`POST /orders/0/${path}`, body, key), first);
    await refused("idempotency-key-reused", `POST /orders/0/${path}`, { ...body, ...other }, key);
  }
  assert.deepEqual(await cashBook(), ["payment 3000 cash", "refund -100 cash"]);
  // The first request uses up the entry that it corrects.
  const rebooking = { amountMinor: 3_000, method: "bank", formerMethod: "cash" };
  const rebook = () =>
    ok("POST /orders/0/movements", rebooking, { "idempotency-key": "the-key-of-a-correction" });
  assert.deepEqual(await rebook(), await rebook());
});

test("the feed shows a movement and wakes payout programs, and an erasure removes only its reference", async (t) => {
  const { ok, buy, move, purchase, cashBook } = await openShop(t);
  await buy({ customer: "ada", paid: "unpaid" });
  await move(3_000, { method: "bank", reference: "RF-ada" });
  await buy({ customer: "ada", paid: "elsewhere", movement: { method: "bank", reference: "RF-ada-2" } });
  assert.partialDeepStrictEqual((await ok("GET /changes")).slice(-7), [
    { kind: "order-placed", order: { paid: "unpaid" } },
    { kind: "payment-changed", payment: { number: 0, paid: "unpaid" } },
    {
      kind: "money-moved",
      moved: { number: 0, amountMinor: 3_000 },
      movement: { method: "bank", reference: "RF-ada" },
    },
    { kind: "order-refunded", refund: { number: 0, refundMinor: 0 } },
    { kind: "payment-changed", payment: { number: 0, paid: "elsewhere", amountMinor: 3_000 } },
    { kind: "order-placed", order: { paid: "elsewhere" }, movement: { reference: "RF-ada-2" } },
    { kind: "payment-changed", payment: { number: 1, paid: "elsewhere" } },
  ]);
  assert.deepEqual(
    (await ok("GET /orders/0/history")).map(({ kind }: { kind: string }) => kind),
    ["order-placed", "money-moved"],
  );

  await ok("POST /customers/forget", { customer: "ada", force: true });
  assert.doesNotMatch(JSON.stringify(await ok("GET /changes")), /ada/);
  assert.deepEqual(await cashBook(), ["payment 3000 bank", "payment 10000 bank"]);
  assert.deepEqual((await purchase()).balance, { owedBy: "buyer", amountMinor: 7_000 });
});

test("in drawn movements, a reader that knows only `payment-changed` sees how each order is paid", async (t) => {
  const { ok, send, buy } = await openShop(t);
  const random = seededRandom(136);
  for (let i = 0; i < 8; i++) {
    const { number } = await buy({ paid: random() < 0.7 ? "unpaid" : "elsewhere" });
    for (let step = 0; step < 6; step++) {
      const amountMinor = 2_000 * integerBetween(random, -1, 2);
      const correction = (amountMinor < 0 && random() < 0.7) || undefined;
      if (amountMinor === 0) await send(`POST /orders/${number}/return`, onePlate);
      else await send(`POST /orders/${number}/movements`, { amountMinor, method: "cash", correction });
      const { payment } = (await ok("GET /changes?limit=1000")).findLast(
        ({ kind }: { kind: string }) => kind === "payment-changed",
      );
      const { paid, paidMinor } = await ok(`GET /orders/${number}`);
      assert.deepEqual([payment.number, payment.paid, payment.amountMinor], [number, paid, paidMinor]);
    }
  }
});

test("a request that could be read in two ways is refused", async (t) => {
  const { refused, buy, cashBook } = await openShop(t);
  await buy({ reference: "pi_1" });
  const [plate, movement] = [{ name: "Plate", quantity: 1 }, { method: "cash" }];
  const exchange = { return: onePlate.lines, lines: [plate] };
  const requests: readonly (readonly [string, object])[] = [
    ["/0/refunds", { refundMinor: 1, movement }],
    ["/0/return", { ...onePlate, paidElsewhere: false, movement }],
    ["/0/cancel", { movement }],
    ["/0/exchange", { ...exchange, movement }],
    ["/0/exchange", { ...exchange, paid: "unpaid", paidElsewhere: true }],
    ["", { ...plate, paid: "unpaid", movement }],
    ["", { ...plate, paid: "elsewhere", reference: "pi_2" }],
    ["", { ...plate, paid: "elsewhere", type: "sell" }],
    ["/batch", { orders: [{ ...plate, paid: "unpaid" }] }],
    ["/0/movements", { amountMinor: 1 }],
    ["/0/movements", { amountMinor: 0, ...movement }],
    ["/0/movements", { amountMinor: 1, ...movement, formerMethod: "cash" }],
    ["/0/movements", { amountMinor: 1, ...movement, formerMethod: "bank", correction: true }],
  ];
  for (const [path, body] of requests) await refused("malformed", `POST /orders${path}`, body);
  assert.deepEqual(await cashBook(), []);
});
