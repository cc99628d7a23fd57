/**
 * Staff who do not follow the manual. The laws: no program pays a buyer more than is due, none says `settled` while the
 * buyer is owed money, and the manual's remedies end every case with nothing owed. The judge is true-books.ts.
 *
 * Some histories leave the market and the provider exactly as a faultless history does, in which another amount is due.
 * No program can decide those, so they are not drawn:
 * 1. Money moved outside the provider, or in a payment that nobody names, although the recorded payments are complete.
 *    An example is a refund in cash that is not marked before the program runs.
 * 2. An order names a stranger's payment that no other purchase names, and that holds no more than that order charged.
 * 3. Staff state what is false: a mark or a settlement by hand for money that never moved.
 */
import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { testSeed } from "../../scripts/test-seed.ts";
import { byDepth } from "../../src/lib/depth.test-support.ts";
import { type Item, openShop, prices, type Shop, TruePurchase, ways } from "./true-books.ts";

const items = fc.constantFrom<Item>("teapot", "vase", "cup");
const sharings = ["one payment", "one payment, named once", "entered twice", "another order's id"] as const;
const openings = fc.constantFrom(...ways, ...sharings);
const acts = fc.record({
  kind: fc.constantFrom(
    "refund",
    "refund",
    "exchange",
    "exchange",
    "exchange",
    "return",
    "cancel",
    "dashboard",
    "correct",
    "erase",
    "remedy",
  ),
  item: items,
  way: fc.constantFrom(...ways),
  amount: fc.constantFrom(100, 1_000, 2_000, 4_600),
  pick: fc.nat(5),
  /** What becomes of the program's transfers after the act. */
  program: fc.constantFrom("paid", "paid", "failed", "not run"),
});
type Drawn<Of> = Of extends fc.Arbitrary<infer Value> ? Value : never;

async function open(
  shop: Shop,
  opening: Drawn<typeof openings>,
  item: Item,
  other: Item,
): Promise<TruePurchase[]> {
  const [first, second] = [new TruePurchase(shop), new TruePurchase(shop)];
  switch (opening) {
    case "one payment":
    case "one payment, named once": {
      const reference = first.payByCard(prices[item] + prices[other]);
      second.payments.push(reference);
      [first.owed, second.owed, first.needsHand, second.needsHand] = [
        prices[item],
        prices[other],
        true,
        true,
      ];
      return [
        await first.buy(item, { reference }),
        await second.buy(other, opening === "one payment" ? { reference } : {}),
      ];
    }
    case "entered twice":
      await first.buy(item);
      return [
        first,
        await second.buy(item, { ...second.pay(0, "unmarked unpaid"), reference: first.payments[0] }),
      ];
    case "another order's id":
      await first.buy(item);
      return [
        first,
        await second.buy(other, { ...second.pay(prices[other], "missing"), reference: first.payments[0] }),
      ];
    default:
      return [await first.buy(item, opening)];
  }
}

/** Takes one step of "What staff must do" for a purchase whose payments are recorded rightly. Returns its name. */
async function applyRemedy(
  purchase: TruePurchase,
  need: string,
  amount: number,
  prefersCash: boolean,
): Promise<string> {
  assert.equal(need === "shortfall" ? -amount : amount, purchase.owed, `the amount of ${need}`);
  const isOwed = need === "failed" || need === "exceeds-payments";
  const index = purchase.unmarked.findIndex((refund) => refund.amount <= amount);
  if (isOwed && index >= 0 && (prefersCash || need !== "failed")) {
    for (const refund of purchase.unmarked.splice(index, 1)) {
      purchase.owed -= refund.amount;
      await refund.mark();
    }
    return "mark";
  }
  if (need === "failed" || need === "surplus") {
    assert.ok(purchase.refundInDashboard(amount) > 0, `the dashboard cannot remedy ${need}`);
    return "dashboard";
  }
  assert.match(need, /^(exceeds-payments|shortfall)$/);
  await purchase.settleByHand();
  return "hand";
}

async function followManual(
  purchases: readonly TruePurchase[],
  pick: number,
  seen: Set<string>,
): Promise<void> {
  // The program runs after each single correction, while the other entries are still wrong.
  for (const purchase of purchases)
    while (await purchase.correctPayment(pick)) for (const each of purchases) await each.payOut();
  for (const purchase of purchases) {
    for (let step = 0; ; step++) {
      const { outcome, amountMinor, reason = outcome } = await purchase.payOut();
      if (outcome === "settled") break;
      assert.ok(step < 10, `the remedy does not end ${reason}`);
      seen.add(reason);
      if (purchase.needsHand || (reason === "shared" && purchases.some(({ isErased }) => isErased)))
        await purchase.settleByHand();
      else seen.add(await applyRemedy(purchase, reason, amountMinor, pick % 2 === 0));
    }
    assert.deepEqual([purchase.owed, await purchase.isListed()], [0, false]);
  }
}

async function perform(
  purchase: TruePurchase,
  { kind, item, way, amount, pick }: Drawn<typeof acts>,
): Promise<unknown> {
  if (kind === "erase") return await purchase.erase();
  if (kind === "correct") return await purchase.correctPayment(pick);
  if (purchase.value === 0) return;
  if (kind === "exchange") return await purchase.exchange(item, way);
  if (kind === "return" || kind === "cancel") return await purchase.refund(kind, way.endsWith("cash"));
  if (amount >= purchase.value) return;
  if (kind === "dashboard") purchase.refundInDashboard(amount);
  return await purchase.refund(amount, kind === "refund" && way.endsWith("cash"));
}

test("whatever staff enter, no buyer gets too much, no debt is hidden, and the remedies end the case", async (t) => {
  let shop = await openShop(t);
  const seen = new Set<string>();
  const histories = fc.array(acts, { minLength: 2, maxLength: 6 });
  const property = fc.property(openings, items, items, histories, async (opening, item, other, history) => {
    // The fake replica scans all its orders for each list.
    if (shop.world.market.orders.length > 100) shop = await openShop(t);
    const purchases = await open(shop, opening, item, other);
    for (const act of history) {
      if (act.kind === "remedy") await followManual(purchases, act.pick, seen);
      else await perform(purchases[act.pick % purchases.length] as TruePurchase, act);
      if (act.program === "not run") continue;
      for (const purchase of purchases) {
        const { outcome, reason = outcome, amountMinor } = await purchase.payOut(act.program);
        if (outcome === "failed" || outcome === "refused")
          assert.ok(amountMinor >= purchase.owed, `${reason} ${amountMinor} understates ${purchase.owed}`);
        seen.add(reason);
        // Without a refund, only an overpayment is owed. The market cannot know of one in a payment that it cannot read.
        if (purchase.owed > 0 && purchase.unmarked.length > 0)
          assert.ok(await purchase.isListed(), `${reason} is not listed`);
      }
    }
    await followManual(purchases, history.length, seen);
  });
  await fc.assert(property, { numRuns: byDepth(30, 120, 600), seed: testSeed });
  const expected = byDepth(false, true, true)
    ? ["dashboard", "mark", "exceeds-payments", "failed", "no-payment", "shared", "shortfall", "surplus"]
    : ["no-payment", "shared"];
  assert.deepEqual(
    expected.filter((name) => !seen.has(name)),
    [],
  );
});

test("a refund of 1.00 pays nothing if one payment covers two holds", async (t) => {
  const shop = await openShop(t);
  const [teapot] = await open(shop, "one payment", "teapot", "vase");
  assert.ok(teapot);
  await teapot.refund(100);
  assert.deepEqual(
    [(await teapot.payOut()).reason, shop.books.sent(), await teapot.isListed()],
    ["shared", 0, true],
  );
  teapot.refundInDashboard(100);
  await teapot.settleByHand();
  assert.deepEqual(
    [(await teapot.payOut()).outcome, shop.books.sent(), await teapot.isListed()],
    ["settled", 100, false],
  );
});

test("cancelling the copy of a telephone order refunds nothing, and its correction frees the real order", async (t) => {
  const shop = await openShop(t);
  const [real, copy] = await open(shop, "entered twice", "teapot", "teapot");
  assert.ok(real && copy);
  await copy.refund("cancel");
  await real.refund(100);
  for (const each of [copy, real]) assert.equal((await each.payOut()).reason, "shared");
  await copy.correctPayment();
  for (const each of [copy, real]) assert.equal((await each.payOut()).outcome, "settled");
  assert.equal(shop.books.sent(), 100);
});

test("a buyer who paid a difference afterwards gets 84.00 for the vase, whenever staff record that payment", async (t) => {
  for (const isInTime of [true, false]) {
    const purchase = await new TruePurchase(await openShop(t)).buy("teapot");
    await purchase.exchange("vase", "missing");
    if (isInTime) await purchase.correctPayment();
    await purchase.refund("return");
    if (!isInTime) {
      assert.deepEqual(await purchase.payOut(), {
        outcome: "unknown",
        reason: "underpaid",
        amountMinor: 2_000,
      });
      await purchase.correctPayment();
    }
    assert.deepEqual([(await purchase.payOut()).outcome, purchase.shop.books.sent()], ["settled", 8_400]);
  }
});

test("a difference of 46.00 that was handed over in cash is not paid again", async (t) => {
  const purchase = await new TruePurchase(await openShop(t)).buy("teapot");
  await purchase.exchange("cup", "cash");
  assert.deepEqual([(await purchase.payOut()).outcome, purchase.shop.books.sent()], ["settled", 0]);
});

test("the refund of a customer who is erased at once stays listed until staff settle it", async (t) => {
  const shop = await openShop(t);
  const purchase = await new TruePurchase(shop).buy("teapot");
  const listed = async (filter = {}) =>
    (await shop.market.purchasesInNeed(filter)).purchases.map(({ need }) => need?.amountMinor);
  await purchase.refund("cancel");
  assert.deepEqual(await listed({ customer: purchase.customer, unconfirmed: true }), [6_400]);
  await purchase.erase();
  assert.deepEqual(await listed(), [6_400]);
  assert.deepEqual([(await purchase.payOut()).outcome, await listed()], ["unknown", [6_400]]);
  await purchase.settleByHand();
  assert.deepEqual([(await purchase.payOut()).outcome, await listed()], ["settled", []]);
});
