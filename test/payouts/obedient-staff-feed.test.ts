/**
 * A payout program that takes its amounts from the feed, skips `money-moved`, and keeps a refund until the provider has
 * the money for it. Staff pay in the office what the provider cannot. A later payment by card must not pay that again.
 */
import assert from "node:assert/strict";
import { test } from "node:test";
import { testSeed } from "../../scripts/test-seed.ts";
import { byDepth } from "../../src/lib/depth.test-support.ts";
import { pick, seededRandom } from "../../src/lib/random.ts";
import { ObedientStaff } from "./obedient-staff.ts";
import { sum } from "./provider-books.ts";
import { type Item, openShop, TruePurchase } from "./true-books.ts";

/** What the feed has left to the provider. An order's history is its part of the feed. */
async function leftToProvider({ shop, orders }: TruePurchase): Promise<number> {
  const amounts = new Map<string, number>();
  for (const number of orders)
    for (const change of await shop.ok(`GET /orders/${number}/history`)) {
      const { kind, order, returned, refund, reversal, payment } = change;
      const keep = (id: number | string, minor: number) => amounts.set(`${number} ${id}`, minor);
      if (kind === "units-returned" && returned.exchangedFor === undefined)
        keep(returned.refundId, returned.refundMinor);
      if (kind === "order-refunded" && !refund.reference) keep(refund.refundId, refund.refundMinor);
      if (kind === "order-cancelled") keep(order.refundId, order.refundMinor);
      if (kind === "order-placed") keep("difference", Math.max(0, -(order.exchange?.differenceMinor ?? 0)));
      if (kind === "refund-reversed") keep(reversal.refundId, 0);
      if (kind === "payment-changed" && payment.paid === "elsewhere") keep("difference", 0);
    }
  return sum([...amounts.values()]);
}

test("staff pay the refund that was too large for the card, although the program has paid a later one", async (t) => {
  const truth = await new TruePurchase(await openShop(t)).buy("teapot", "cash");
  await truth.exchange("vase", "right");
  for (const minor of [3_000, 2_000]) await truth.refund(minor);
  truth.refundInDashboard(2_000);
  await new ObedientStaff(truth, true).followAdvice({ pays: "cash" });
  assert.deepEqual([truth.owed, await leftToProvider(truth)], [0, 2_000]);
});

test("the feed leaves no refund of a cash sale to the provider once staff have paid it", async (t) => {
  const [shop, random] = [await openShop(t), seededRandom(testSeed)];
  const items: readonly Item[] = ["teapot", "vase", "cup"];
  let cashMinor = 0;
  for (let i = 0; i < byDepth(4, 30); i++) {
    const truth = await new TruePurchase(shop).buy(pick(random, items), "cash");
    const staff = new ObedientStaff(truth, true);
    await truth.refund(100);
    for (let round = 0; round < 3 && truth.value > 0; round++) {
      for (let acts = pick(random, [0, 1, 2, 3]); acts > 0 && truth.value > 0; acts--) {
        const act = pick(random, [100, 100, 300, "exchange", "exchange", "return", "cancel"] as const);
        if (act !== "exchange") await truth.refund(act, random() < 0.2);
        else await truth.exchange("cup", truth.value < 1_800 ? "cash" : "right");
      }
      assert.equal(await leftToProvider(truth), truth.owed, "before staff pay");
      await staff.followAdvice({ pays: "cash" });
      assert.deepEqual([truth.owed, await leftToProvider(truth)], [0, 0], `order ${truth.number}`);
    }
    cashMinor += truth.value;
  }
  const rows: { amountMinor: number; kind: string }[] = await shop.ok("GET /reports/cash-book?limit=1000");
  assert.equal(sum(rows.map(({ amountMinor }) => amountMinor)), cashMinor);
  assert.deepEqual(new Set(rows.map(({ kind }) => kind)), new Set(["payment", "refund"]));
});
