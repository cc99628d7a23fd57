/** Each stop: what causes it, what it forbids, and what ends it. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { idempotencyKeyId } from "../../../app/fixture.test-support.ts";
import { type Command, encodeCommand } from "../../../app/schema.ts";
import { adoptLatestRules } from "../../../processes/frontend/test-support/fake-world.test-support.ts";
import { moneyShop } from "./money-shop.test-support.ts";

const cash = (amountMinor: number) => ({ amountMinor, method: "cash" });
const dayMs = 86_400_000;

test("a failed refund waits until staff try again or pay, and taking their payment back stops it again", async (t) => {
  const { buy, refund, pays, refunds, resume, move, idAt, lists } = await moneyShop(t, { p: 100 });
  await buy({ reference: "p" });
  await refund(20);
  await lists(["0: unconfirmed 20"]);
  for (const amounts of [[20], [20, 20]]) {
    await pays("settled 0", amounts);
    Object.assign(refunds.at(-1) ?? assert.fail(), { state: "failed" });
    await pays("failed 20", amounts);
    if (amounts.length === 1) await resume();
  }
  await move(cash(-20));
  await lists([]);
  await move({ takesBack: await idAt(-1), amountMinor: -20, method: "bank" });
  await move({ takesBack: await idAt(-1) });
  await pays("failed 20", [20, 20]);
});

test("a claim keeps its key, and fails only when every attempt is refused, or a day later", async (t) => {
  const { buy, refund, copy, ok, balance, obstacle, resume, world, refundAtProvider } = await moneyShop(t, {
    p: 100,
  });
  await buy({ reference: "p" });
  await refund(20);
  const refuse = ({ id, attempt }: { id: string; attempt: number }) =>
    ok("POST /orders/0/purchase/refusal", { claim: id, attempt });
  const first = await copy();
  await refund(5);
  refundAtProvider("p", 5);
  const second = await copy();
  assert.deepEqual(second, { ...first, attempt: 2, key: "payout-p-0", amountMinor: 20 });
  for (let i = 0; i < 2; i++) await refuse(first);
  assert.deepEqual([await copy(), await balance()], [undefined, { owedBy: "nobody", pendingMinor: 20 }]);
  assert.equal(await obstacle("movements", cash(-20)), "provider-refunds 0");
  await refuse(second);
  assert.equal((await balance()).stop, "failed");

  await resume();
  await copy();
  await refuse(await copy());
  world.market.wallClock += dayMs - 1;
  await copy();
  assert.equal((await balance()).pendingMinor, 20);
  world.market.wallClock += 1;
  await copy();
  assert.partialDeepStrictEqual(await balance(), { stop: "failed", byHandMinor: 20 });
});

test("an open claim that is no longer owed is not repeated, and blocks what would hide it", async (t) => {
  const { buy, refund, copy, ok, refused, balance, obstacle, idAt, move, world, purchase } = await moneyShop(
    t,
    { p: 100 },
  );
  await buy({ reference: "p" });
  await refund(20);
  const { id } = await copy();
  await refused("orders-unfinished", "POST /customers/forget", { customer: "ann" });
  await ok("POST /orders/0/refunds/correct", { refundId: 1, refundMinor: 0 });
  assert.deepEqual([await copy(), (await balance()).stop], [undefined, "unchecked"]);
  for (const [action, body] of [
    ["movements", { takesBack: id }],
    ["movements", { takesBack: await idAt(0) }],
    ["payment", { paid: "unpaid" }],
    ["purchase/settle", { version: (await purchase()).version }],
  ] as const)
    assert.equal(await obstacle(action, body), "open-claim 0");
  world.market.wallClock += dayMs;
  await move({ takesBack: id });
  assert.deepEqual(await balance(), { owedBy: "nobody", stop: "unchecked", unverified: true });
});

test("a copy of an outdated reading is refused", async (t) => {
  const { buy, refund, purchase, refused } = await moneyShop(t);
  await buy({ reference: "p" });
  const { version } = await purchase();
  await refund(20);
  const payment = { id: "p", receivedMinor: 100, refunds: [] };
  await refused("purchase-changed", "POST /orders/0/purchase/copy", { version, payments: [payment] });
  await refused("malformed", "POST /orders/0/purchase/copy", { version, payments: [payment, payment] });
});

test("another amount at the provider is copied, and nothing is paid until staff have looked", async (t) => {
  const { buy, refund, pays, resume, obstacle, lists } = await moneyShop(t, { more: 106, less: 70 });
  for (const reference of ["more", "less"]) await refund(10, {}, (await buy({ reference })).number);
  await pays("differs 16", []);
  await pays("differs 20", [], 1);
  assert.equal(await obstacle("movements", cash(-16)), "stopped 0");
  for (const order of [0, 1]) await resume(order);
  await pays("settled 0", [16]);
  await lists(["1: shortfall 20"]);
});

test("a refund that staff have marked gives way to the provider's, and stops the purchase if it was not made", async (t) => {
  const { buy, refund, move, pays, refundAtProvider, resume, purchase } = await moneyShop(t, { p: 100 });
  await buy({ reference: "p" });
  await refund(20);
  await move({ amountMinor: -20, method: "provider" });
  refundAtProvider("p", 20);
  await refund(5);
  await pays("settled 0", [20, 5]);
  assert.partialDeepStrictEqual((await purchase()).movements.slice(1, 4), [
    { amountMinor: -20 },
    { amountMinor: -20, reference: "re_0", of: "p0" },
    { amountMinor: 20 },
  ]);
  await refund(7);
  await move({ amountMinor: -7, method: "provider" });
  await pays("differs 7", [20, 5]);
  await resume();
  await pays("settled 0", [20, 5, 7]);
});

test("an id that the provider does not know is listed, until it is corrected or staff pay by hand", async (t) => {
  const { buy, refund, pays, state, resume, move, lists, exchange, ok } = await moneyShop(t, { p: 100 });
  for (const reference of ["typo", "basket"]) await buy({ reference });
  await pays("no-payment 0", []);
  await exchange(0, "Teapot");
  await state({ paid: "provider", reference: "p" });
  assert.equal((await ok("GET /orders/2")).reference, "p");
  await pays("settled 0", [36]);

  await refund(10, {}, 1);
  await pays("no-payment 10", [36], 1);
  await resume(1);
  await pays("by-hand 10", [36], 1);
  await move(cash(-10), 1);
  await lists([]);
});

test("replacing a payment that has refunds stops the purchase, and the same id brings them back", async (t) => {
  const { buy, refund, pays, state, resume } = await moneyShop(t, { stranger: 100, p: 100 });
  await buy({ reference: "stranger" });
  await refund(20);
  await pays("settled 0", [20]);
  await state({ paid: "provider", reference: "p" });
  await pays("unchecked 20", [20]);
  await state({ paid: "provider", reference: "stranger" });
  await resume();
  await pays("settled 0", [20]);
});

test("a shared payment stops both purchases through erasures, until one is corrected or written off", async (t) => {
  const { buy, refund, pays, lists, ok, refused, state, settle, move } = await moneyShop(t, { p: 100 });
  await buy({ reference: "p" });
  await buy({ reference: "p", customer: "copy" });
  await refund(1);
  await ok("POST /customers/forget", { customer: "copy" });
  await lists(["1: shared 0", "0: shared 1"]);
  await pays("shared 1", []);
  await refused("order-erased", "POST /orders/1/payment", { paid: "provider", reference: "q" });
  await state({ paid: "unpaid" }, 1);
  await pays("settled 0", [1]);

  await buy({ paid: "unpaid" });
  for (const reference of ["q", "p"]) await move({ amountMinor: 50, method: "provider", reference }, 2);
  await lists(["2: shared 0", "1: shortfall 100", "0: shared 0"]);
  await settle(2);
  await lists(["1: shortfall 100", "0: shared 0"]);
});

test("a payment that a checkout has refused pays for no order", async (t) => {
  const { ok, send, buy, state, balance } = await moneyShop(t);
  const { id } = await ok("POST /holds", { name: "Vase", quantity: 1 });
  for (const reference of ["first", "second"])
    await send(`POST /holds/${id}/confirm`, { reference, ifExpired: "retake" });
  assert.deepEqual(await balance(), { owedBy: "nobody" });
  await buy({ reference: "second" });
  assert.equal((await balance(1)).stop, "shared");
  await state({ paid: "unpaid" }, 1);
  assert.deepEqual(await balance(1), { owedBy: "buyer", amountMinor: 100 });
});

test("a write-off ends a debt, a later refund is paid, and a change at the provider stops the purchase", async (t) => {
  const { buy, refund, settle, pays, refundAtProvider, move, idAt, purchase } = await moneyShop(t, {
    p: 100,
  });
  await buy({ reference: "p" });
  await refund(20);
  await settle();
  await pays("settled 0", []);
  const writeOff = await idAt(-1);
  await refund(5);
  await pays("settled 0", [5]);
  refundAtProvider("p", 20);
  await pays("differs 20", [5, 20]);
  await move({ takesBack: writeOff });
  assert.equal((await purchase()).balance.owedBy, "nobody");
});

test("a buyer's debt that was written off is not paid back with a later refund", async (t) => {
  const { buy, move, settle, refund, pays, idAt, balance, resume } = await moneyShop(t, { p: 40 });
  await buy({ paid: "unpaid" });
  await move({ amountMinor: 40, method: "provider", reference: "p" });
  await settle();
  await refund(30);
  await resume();
  await pays("differs 30", []);
  await move({ takesBack: await idAt(-1) });
  assert.partialDeepStrictEqual(await balance(), { owedBy: "buyer", amountMinor: 30 });
});

test("what was paid from the till is not booked again by a correction, and stays stopped when it is taken back", async (t) => {
  const { buy, refund, pays, state, move, resume, obstacle, idAt } = await moneyShop(t, {
    typo: 100,
    p: 100,
  });
  await buy({ reference: "typo" });
  await refund(20);
  await pays("settled 0", [20]);
  await state({ paid: "provider", reference: "p" });
  await move({ ...cash(-20), overpaid: true });
  await resume();
  assert.equal(await obstacle("refunds/correct", { refundId: 1, paidElsewhere: true }), "exceeds-debt 0");
  await move({ takesBack: await idAt(-1) });
  await pays("unchecked 20", [20]);
});

test("a payment that the adapter adds is not refunded before it is known to be this purchase's alone", async (t) => {
  const { buy, refund, pays, provider } = await moneyShop(t);
  await buy({ paid: "unpaid" });
  await buy({ reference: "p", customer: "bob" });
  await refund(20);
  await pays("shared 20", [], 0, {
    ...provider,
    payments: async () => [{ id: "p", receivedMinor: 100, refunds: [] }],
  });
});

test("no sum of a book leaves the safe integers", async (t) => {
  const { buy, obstacle, refused, purchase } = await moneyShop(t);
  await buy({ reference: "p" });
  const [amountMinor, { version }] = [Number.MAX_SAFE_INTEGER, await purchase()];
  assert.equal(await obstacle("movements", { ...cash(amountMinor), overpaid: true }), "exceeds-debt 0");
  const payments = [{ id: "p", receivedMinor: amountMinor, refunds: [] }];
  await refused("too-many-changes", "POST /orders/0/purchase/copy", { version, payments });
});

test("erasing the customer of an exchange leaves no id of their payment's refunds", async (t) => {
  const { buy, exchange, refund, pays, ok, purchase } = await moneyShop(t, { p: 18, bobs: 82 });
  await buy({ name: "Cup", reference: "p" });
  await exchange(0, "Vase", { customer: "bob", reference: "bobs" });
  await refund(5, {}, 1);
  await pays("settled 0", [5]);
  await ok("POST /customers/forget", { customer: "bob" });
  assert.doesNotMatch(JSON.stringify([await purchase(), await ok("GET /changes")]), /bob|re_0/);
});

test("after an erasure, staff compare with the provider, and then may pay by hand", async (t) => {
  const { buy, refund, ok, pays, resume, balance, lists } = await moneyShop(t, { p: 100 });
  await buy({ reference: "p" });
  await refund(20);
  await ok("POST /customers/forget", { customer: "ann", force: true });
  await pays("no-payment 20", []);
  await resume();
  assert.deepEqual(await balance(), { owedBy: "shop", amountMinor: 20, byHandMinor: 20 });
  await lists(["0: exceeds-payments 20"]);
});

test("an exchange's difference is listed under its debtor, also in the export, whose texts stay text", async (t) => {
  const { buy, exchange, ok, state, lists, world } = await moneyShop(t);
  await buy({ name: "Cup", reference: "p" });
  await exchange(0, "Vase", { customer: "=bob" });
  assert.partialDeepStrictEqual(await ok("GET /purchases"), [
    { orders: [0, 1], customer: "ann", debtor: "=bob" },
  ]);
  for (const filter of [{ customer: "ann" }, { customer: "=bob" }, { order: 1 }])
    await lists(["0,1: shortfall 82"], filter);
  await lists([], { until: "2000-01-01T00:00:00Z" });
  const [, row] = (await (await fetch(`${world.url}/purchases?format=csv`)).text()).split("\r\n");
  assert.match(row ?? "", /^0,1,[^,]+,'=bob,shortfall,buyer,0\.82,false,0,0,USD,p$/);
  await state({ paid: "provider", reference: "q" }, 1);
  await lists([]);
});

test("a program is refused while staff make the card refunds", async (t) => {
  const { buy, refused, purchase } = await moneyShop(t, {}, { config: { cardRefunds: "staff" } });
  await buy({ reference: "p" });
  const { version, cardRefunds } = await purchase();
  assert.equal(cardRefunds, "staff");
  await refused("forbidden", "POST /orders/0/purchase/copy", { version, payments: [] });
});

test("a copy stops if it lacks an exchange's payment that only a program of 2.0 has seen", async (t) => {
  const shop = await moneyShop(t, { p: 64 }, { rules: 16 });
  const { market } = shop.world;
  await shop.buy({ name: "Teapot", reference: "p" });
  await shop.exchange(0, "Vase");
  await shop.refund(50, {}, 1);
  // The buyer has paid the difference of 36 by a payment that no order names, and has got the 50 back.
  shop.refundAtProvider("p", 50);
  const outcome = { outcome: "settled", amountMinor: 0, purchase: [0, 1], id: idempotencyKeyId(99) };
  market.submit([encodeCommand({ kind: "record-payout", order: 0, ...outcome } as unknown as Command)]);
  await adoptLatestRules(shop.world);
  assert.deepEqual(await shop.balance(), { owedBy: "nobody" });
  await shop.copy();
  assert.partialDeepStrictEqual(await shop.balance(), { owedBy: "buyer", amountMinor: 36, stop: "differs" });
});
