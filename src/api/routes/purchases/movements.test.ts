/** What staff can enter into a purchase's book. test/payouts draws whole histories. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { idempotencyKeyId, named } from "../../../app/fixture.test-support.ts";
import { type Command, decodeCommand, encodeCommand } from "../../../app/schema.ts";
import { integerBetween, seededRandom } from "../../../lib/random.ts";
import { moneyShop } from "./money-shop.test-support.ts";

const cash = (amountMinor: number) => ({ amountMinor, method: "cash" });
const card = (amountMinor: number, reference: string) => ({ amountMinor, method: "provider", reference });
const lines = [{ line: 0, quantity: 1 }];

test("a refund is set off against what is unpaid, and staff pay only what the provider cannot", async (t) => {
  const { buy, move, refund, balance, obstacle } = await moneyShop(t);
  await buy({ paid: "unpaid" });
  await move(card(30, "pi_1"));
  await refund(20);
  assert.deepEqual(await balance(), { owedBy: "buyer", amountMinor: 50 });
  assert.equal(await obstacle("movements", cash(51)), "exceeds-debt 50");
  await move(cash(50));
  assert.equal(await obstacle("movements", cash(-1)), "exceeds-debt 0");
  await refund(45);
  assert.deepEqual(await balance(), {
    owedBy: "shop",
    amountMinor: 45,
    byHandMinor: 15,
    byProviderMinor: 30,
  });
  assert.equal(await obstacle("movements", cash(-16)), "provider-refunds 15");
  await move(cash(-15));
  assert.equal(await obstacle("movements", { amountMinor: -31, method: "provider" }), "exceeds-received 30");
  await move({ amountMinor: -30, method: "provider" });
  assert.deepEqual(await balance(), { owedBy: "nobody" });
});

test("a statement replaces the order's payment, unless it could mean a further one", async (t) => {
  const { buy, state, move, balance, obstacle, refused, cashBook, ok } = await moneyShop(t);
  await buy({ paid: "unpaid" });
  await state({ paid: "provider", reference: "pi_1", amountMinor: 30 });
  await state({ paid: "provider", reference: "pi_1", amountMinor: 40 });
  for (const body of [{ paid: "provider", reference: "pi_2" }, { paid: "elsewhere" }])
    assert.equal(await obstacle("payment", body), "further-payment 60");
  assert.equal(await obstacle("movements", card(5, "pi_1")), "payment-recorded 0");
  await move(cash(60));
  assert.equal(
    await obstacle("payment", { paid: "provider", reference: "pi_1", amountMinor: 41 }),
    "exceeds-debt 40",
  );
  await refused("payment-not-applicable", "POST /orders/0/payment", { paid: "elsewhere", amountMinor: 101 });
  // The stated amount stands when only the id is corrected.
  assert.partialDeepStrictEqual(await state({ paid: "provider", reference: "pi_2" }), {
    reference: "pi_2",
    paidMinor: 40,
  });
  const { revision } = await ok("GET /orders/0");
  assert.equal((await state({ paid: "provider", reference: "pi_2" })).revision, revision);
  assert.deepEqual(await balance(), { owedBy: "nobody" });
  await state({ paid: "unpaid" });
  assert.deepEqual(
    [await balance(), await cashBook()],
    [{ owedBy: "buyer", amountMinor: 40 }, ["payment cash 60"]],
  );
});

test("a statement neither repeats nor replaces a deposit after the order was cancelled", async (t) => {
  const { buy, move, ok, obstacle } = await moneyShop(t);
  for (const [deposit, statement] of [
    [cash(30), { paid: "elsewhere", amountMinor: 30 }],
    [card(40, "pi_1"), { paid: "provider", reference: "pi_2", amountMinor: 60 }],
  ] as const) {
    const { number } = await buy({ paid: "unpaid" });
    await move(deposit, number);
    await ok(`POST /orders/${number}/cancel`);
    assert.equal(await obstacle("payment", statement, number), "further-payment 0");
  }
});

test("an assumed payment is in no cash book, and nothing is added until it is stated", async (t) => {
  const { buy, refund, move, balance, obstacle, resume, idAt, cashBook, lists } = await moneyShop(t);
  await buy();
  await lists([]);
  await refund(20);
  await resume();
  assert.deepEqual(await balance(), {
    owedBy: "shop",
    amountMinor: 20,
    stop: "no-payment",
    unverified: true,
  });
  assert.equal(await obstacle("movements", cash(-20)), "assumed 0");
  await move({ takesBack: await idAt(0), ...cash(100) });
  await move(cash(-20));
  assert.deepEqual(
    [await balance(), await cashBook()],
    [{ owedBy: "nobody" }, ["payment cash 100", "refund cash -20"]],
  );
});

test("an entry is taken back whole and once, under its own method, and a refund's only by its correction", async (t) => {
  const { buy, state, refund, move, obstacle, idAt, cashBook, ok, balance } = await moneyShop(t);
  await buy({ paid: "elsewhere", movement: { method: "cash" } });
  await state({ paid: "elsewhere", movement: { method: "bank" } });
  await refund(20, { paidElsewhere: true, movement: { method: "cash" } });
  assert.equal(await obstacle("movements", { takesBack: await idAt(-1) }), "belongs-to-refund 0");
  await ok("POST /orders/0/refunds/correct", { refundId: 1, refundMinor: 15 });
  await ok("POST /orders/0/refunds/correct", { refundId: 2, movement: { method: "bank" } });
  const takesBack = await idAt(2);
  assert.equal((await move({ takesBack })).paid, "unpaid");
  for (const id of [takesBack, await idAt(-1), "m0.0"])
    assert.equal(await obstacle("movements", { takesBack: id }), "not-found 0");
  assert.deepEqual(await cashBook(), [
    "payment cash 100",
    "correction cash -100 bank 100",
    "refund cash -20",
    "correction cash 5",
    "correction cash 15 bank -15",
    "correction bank -100",
  ]);
  assert.deepEqual(await balance(), { owedBy: "buyer", amountMinor: 100 });
});

test("no short form hands back more than came in, or what the provider has refunded", async (t) => {
  const { buy, move, refund, obstacle, ok, pays } = await moneyShop(t, { pi_1: 100 });
  await buy({ paid: "unpaid" });
  await move(cash(30));
  const paidElsewhere = true;
  await refund(40);
  for (const [action, body] of [
    ["refunds", { refundMinor: 31 }],
    ["refunds/correct", { refundId: 1 }],
    ["return", { lines }],
    ["cancel", {}],
    ["exchange", { return: lines, lines: [{ name: "Cup", quantity: 1 }] }],
  ] as const)
    for (const query of ["", "?dryRun=true"])
      assert.equal(
        await obstacle(action + query, { ...body, paidElsewhere }),
        "exceeds-received 30",
        action + query,
      );

  await buy({ reference: "pi_1" });
  for (const refundMinor of [10, 20]) await refund(refundMinor, {}, 1);
  await ok("POST /orders/1/refunds/correct", { refundId: 1, paidElsewhere });
  await pays("settled 0", [20], 1);
  assert.equal(await obstacle("refunds/correct", { refundId: 2, paidElsewhere }, 1), "provider-refunds 0");
});

test("an exchange's negative difference can be paid from the till until the provider has refunded it", async (t) => {
  const { buy, exchange, state, balance, pays, obstacle, cashBook } = await moneyShop(t, { pi_1: 100 });
  await buy({ reference: "pi_1" });
  await exchange(0, "Teapot");
  await state({ paid: "elsewhere", movement: { method: "cash" } }, 1);
  assert.deepEqual(await balance(), { owedBy: "nobody" });
  await state({ paid: "provider" }, 1);
  await pays("settled 0", [36]);
  assert.equal(await obstacle("payment", { paid: "elsewhere" }, 1), "provider-refunds 0");
  assert.deepEqual(await cashBook(), ["refund cash -36", "correction cash 36"]);
});

test("a retry records no second movement, and another method under its key is refused", async (t) => {
  const { buy, ok, refused, cashBook } = await moneyShop(t);
  await buy({ paid: "unpaid" });
  const [path, key] = ["POST /orders/0/movements", { "idempotency-key": "deposit" }];
  assert.deepEqual(await ok(path, cash(30), key), await ok(path, cash(30), key));
  await refused("idempotency-key-reused", path, { amountMinor: 30, method: "bank" }, key);
  await refused("purchase-changed", path, { ...cash(30), version: 1 });
  assert.deepEqual(await cashBook(), ["payment cash 30"]);
});

test("a movement is recorded although an exchange overtakes it, unless it names a version", async (t) => {
  const { buy, ok, refused, purchase, world, cashBook } = await moneyShop(t);
  await buy({ quantity: 2, paid: "unpaid" });
  const submit = world.market.submit.bind(world.market);
  let overtakes = 0;
  t.mock.method(world.market, "submit", (commands: readonly Uint8Array[]) => {
    if (commands.some((bytes) => decodeCommand(bytes).kind === "record-movement") && overtakes-- > 0) {
      const exchange = {
        kind: "exchange",
        order: 0,
        returned: { lines, restock: true },
        shape: "single",
        lines: [named("Cup", 1)],
      };
      submit([
        encodeCommand({ ...exchange, id: idempotencyKeyId(world.market.position) } as unknown as Command),
      ]);
    }
    return submit(commands);
  });
  overtakes = 1;
  await ok("POST /orders/0/movements", cash(5), { "idempotency-key": "deposit" });
  const { version, orders } = await purchase();
  overtakes = 1;
  await refused("purchase-changed", "POST /orders/0/movements", { ...cash(5), version });
  assert.deepEqual([orders, await cashBook()], [[0, 1], ["payment cash 5"]]);
});

test("the feed shows only money outside the provider as `money-moved`, and an erasure removes only references", async (t) => {
  const { buy, move, idAt, ok, cashBook, balance } = await moneyShop(t);
  await buy({ paid: "unpaid" });
  await move(card(10, "pi_ann_1"));
  await move(card(20, "pi_ann_2"));
  await move(cash(30));
  await move({ takesBack: await idAt(-1), amountMinor: 30, method: "bank", reference: "RF-ann" });
  const feed = [
    { kind: "payment-changed", payment: { paid: "provider", reference: "pi_ann_1", amountMinor: 10 } },
    { kind: "book-changed", book: { number: 0, movements: [{ amountMinor: 20, reference: "pi_ann_2" }] } },
    { kind: "payment-changed", payment: { paid: "provider", amountMinor: 30 } },
    { kind: "money-moved", moved: { amountMinor: 30 }, movement: { method: "cash" } },
    { kind: "money-moved", moved: { amountMinor: -30, correction: true }, movement: { method: "cash" } },
    { kind: "money-moved", moved: { amountMinor: 30 }, movement: { method: "bank", reference: "RF-ann" } },
  ];
  assert.partialDeepStrictEqual((await ok("GET /changes")).slice(-6), feed);
  assert.partialDeepStrictEqual((await ok("GET /orders/0/history")).slice(1), feed.toSpliced(2, 1));
  assert.equal((await ok("GET /orders?reference=pi_ann_2")).length, 1);

  await ok("POST /customers/forget", { customer: "ann", force: true });
  assert.doesNotMatch(JSON.stringify([await ok("GET /changes"), await ok("GET /purchases")]), /ann/);
  assert.deepEqual(await cashBook(), ["payment cash 30", "correction cash -30 bank 30"]);
  assert.deepEqual(await balance(), { owedBy: "buyer", amountMinor: 40 });
});

test("in drawn movements, a reader that knows only `payment-changed` sees how each order is paid", async (t) => {
  const { ok, send, buy, purchase } = await moneyShop(t);
  const random = seededRandom(136);
  for (let i = 0; i < 8; i++) {
    const { number } = await buy({ quantity: 3, paid: random() < 0.7 ? "unpaid" : "elsewhere" });
    for (let step = 0; step < 6; step++) {
      const [amountMinor, path] = [50 * integerBetween(random, -1, 2), `POST /orders/${number}`];
      const { movements } = await purchase(number);
      const takesBack = movements[integerBetween(random, 0, 2 * movements.length)]?.id;
      const added = random() < 0.3 ? card(amountMinor, `pi_${i}_${step}`) : cash(amountMinor);
      if (amountMinor === 0) await send(`${path}/return`, { lines });
      else await send(`${path}/movements`, takesBack ? { takesBack } : added);
      const { payment } = (await ok("GET /changes?limit=1000")).findLast(
        ({ kind }: { kind: string }) => kind === "payment-changed",
      );
      const { paid, paidMinor } = await ok(`GET /orders/${number}`);
      assert.deepEqual([payment.number, payment.paid, payment.amountMinor], [number, paid, paidMinor]);
    }
  }
});

test("a request that could be read in two ways is refused, and one of release 2.0 is told the new step", async (t) => {
  const { ok, refused, buy, cashBook } = await moneyShop(t);
  await buy({ reference: "pi_1" });
  const [cup, movement] = [{ name: "Cup", quantity: 1 }, { method: "cash" }];
  const exchange = { return: lines, lines: [cup] };
  const requests: readonly (readonly [string, object])[] = [
    ["/0/refunds", { refundMinor: 1, movement }],
    ["/0/return", { lines, paidElsewhere: false, movement }],
    ["/0/cancel", { movement }],
    ["/0/exchange", { ...exchange, movement }],
    ["/0/exchange", { ...exchange, paid: "unpaid", paidElsewhere: true }],
    ["", { ...cup, paid: "unpaid", movement }],
    ["", { ...cup, paid: "elsewhere", reference: "pi_2" }],
    ["", { ...cup, paid: "elsewhere", type: "sell" }],
    ["/batch", { orders: [{ ...cup, paid: "unpaid" }] }],
    ["/0/movements", {}],
    ["/0/movements", { amountMinor: 1 }],
    ["/0/movements", cash(0)],
    ["/0/movements", { amountMinor: 1, method: "provider" }],
    ["/0/movements", { takesBack: "p0", method: "bank" }],
  ];
  for (const [path, body] of requests) await refused("malformed", `POST /orders${path}`, body);
  for (const old of [{ formerMethod: "bank" }, { correction: true }])
    assert.match(
      (await refused("malformed", "POST /orders/0/movements", { ...cash(1), ...old })).message,
      /"takesBack"/,
    );
  assert.match(
    (await refused("forbidden", "POST /orders/0/purchase/outcome", { version: 1 })).message,
    /client of 3\.0/,
  );
  assert.match(
    (await refused("malformed", "PATCH /orders/0", { metadata: { payout: "failed" } })).message,
    /^metadata cannot set "payout".*movements/,
  );
  await ok("PATCH /orders/0", { metadata: { payout: null } });
  assert.deepEqual(await cashBook(), []);
});

test("under the previous release's rules, the book is shown, and its changes wait", async (t) => {
  const { buy, refund, balance, refused, upgrade, move } = await moneyShop(t, {}, { rules: 16 });
  await buy({ paid: "elsewhere" });
  await refund(20);
  assert.deepEqual(await balance(), { owedBy: "shop", amountMinor: 20, byHandMinor: 20 });
  await refused("unavailable", "POST /orders/0/movements", cash(-20));
  await upgrade();
  await move(cash(-20));
  assert.deepEqual(await balance(), { owedBy: "nobody" });
});
