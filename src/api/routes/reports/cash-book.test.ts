import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { shopFor } from "../../../processes/frontend/test-support/shop.test-support.ts";

async function openShop(t: TestContext) {
  const shop = await shopFor(t);
  const on = (day: string): void => {
    shop.world.market.wallClock = Date.parse(day);
  };
  on("2026-12-30");
  await shop.add("Vase", { quantity: 9, priceMinor: 10_000 });
  await shop.add("Bowl", { quantity: 9, priceMinor: 2_000 });
  return {
    ...shop,
    on,
    buy: (fields = {}) => shop.ok("POST /orders", { name: "Vase", quantity: 1, ...fields }),
    pay: (order: number, amountMinor?: number) =>
      shop.ok(`POST /orders/${order}/payment`, { paid: "elsewhere", amountMinor }),
    async settle(order: number): Promise<void> {
      const { version } = await shop.ok(`GET /orders/${order}/purchase`);
      await shop.ok(`POST /orders/${order}/purchase/settle`, { version });
    },
    /** The export's rows, without their time of day and their columns from `key` on. */
    async exported(query = ""): Promise<readonly string[]> {
      const text = await (await fetch(`${shop.world.url}/reports/cash-book?format=csv${query}`)).text();
      const rows = text.split("\r\n").slice(1, -1);
      return rows.map((row) => row.replace("T00:00:00.000Z", "").split(",").slice(0, -8).join());
    },
  };
}

test("each payment, installment and correction counts on its own day, by its difference", async (t) => {
  const { on, ok, buy, pay, exported } = await openShop(t);
  await buy({ customer: "ada" });
  await pay(0, 3_000);
  on("2027-01-02");
  await ok("POST /orders/0/movements", { amountMinor: 7_000, method: "cash" });
  await pay(0, 3_000);
  await pay(0, 2_000);
  const { id } = (await ok("GET /orders/0/purchase")).movements.at(-1);
  await ok("POST /orders/0/movements", {
    takesBack: id,
    amountMinor: 3_000,
    method: "provider",
    reference: "pi_1",
  });

  assert.deepEqual(await exported("&until=2027-01-01T00:00:00Z"), ["2026-12-30,payment,0,ada,30,USD,,,,"]);
  assert.deepEqual(await exported("&since=2027-01-01T00:00:00Z"), [
    "2027-01-02,installment,0,ada,70,USD,,,,",
    "2027-01-02,correction,0,ada,-10,USD,,,,",
    "2027-01-02,correction,0,ada,-20,USD,,,,",
  ]);
});

test("chargebacks keep their reference through corrections, as text, until the customer is erased", async (t) => {
  const { ok, reverse, buy, exported } = await openShop(t);
  await buy({ customer: "=ada", reference: "pi_1" });
  await ok("POST /orders/0/refunds", { refundMinor: 100 });
  await ok("POST /orders/0/refunds", {
    refundMinor: 500,
    paidElsewhere: true,
    reference: "+dp_1",
    note: "ada",
  });
  await ok("POST /orders/0/refunds/correct", { refundId: 2, refundMinor: 0 });
  await ok("POST /orders/0/refunds/correct", { refundId: 1, paidElsewhere: true });
  await ok("POST /orders/0/refunds", { refundMinor: 700, paidElsewhere: true, reference: "dp_2" });
  await reverse(5);

  assert.deepEqual(await exported(), [
    "2026-12-30,refund,0,'=ada,-5,USD,'+dp_1,,,",
    "2026-12-30,correction,0,'=ada,5,USD,'+dp_1,,,",
    "2026-12-30,refund,0,'=ada,-1,USD,,,,",
    "2026-12-30,refund,0,'=ada,-7,USD,dp_2,,,",
    "2026-12-30,correction,0,'=ada,7,USD,dp_2,,,",
  ]);
  assert.equal((await ok("GET /reports/cash-book"))[0].note, "ada");
  await ok("POST /customers/forget", { customer: "=ada" });
  const rows = await ok("GET /reports/cash-book");
  assert.doesNotMatch(JSON.stringify(rows), /ada|dp_/);
  assert.partialDeepStrictEqual(
    rows,
    [-500, 500, -100, -700, 700].map((amountMinor) => ({ amountMinor })),
  );
});

test("a settlement is one row with the debt that it ended, even if another order names its payment later", async (t) => {
  const { ok, buy, pay, settle, exported } = await openShop(t);
  await buy();
  await pay(0, 3_000);
  await ok("POST /orders/0/cancel");
  await settle(0);
  await buy();
  await ok("POST /orders/1/payment", { paid: "provider", reference: "pi_1", amountMinor: 1_000 });
  await settle(1);
  await buy({ reference: "pi_1" });
  await buy();
  await pay(3);
  const exchange = { return: [{ line: 0, quantity: 1 }], lines: [{ name: "Bowl", quantity: 1 }] };
  await ok("POST /orders/3/exchange", { ...exchange, paidElsewhere: true });
  await settle(4);

  assert.deepEqual(await exported(), [
    "2026-12-30,payment,0,,30,USD,,,,",
    "2026-12-30,settlement,0,,,USD,,shop,30,",
    "2026-12-30,settlement,1,,,USD,,buyer,90,",
    "2026-12-30,payment,3,,100,USD,,,,",
    "2026-12-30,refund,4,,-80,USD,,,,",
    "2026-12-30,settlement,3,,,USD,,nobody,,",
  ]);
});

test("an erasure leaves the debt that a settlement ended", async (t) => {
  const { ok, buy, settle, exported } = await openShop(t);
  await buy({ name: "Bowl", customer: "ada", reference: "pi_1" });
  await ok("POST /orders/0/exchange", {
    return: [{ line: 0, quantity: 1 }],
    lines: [{ name: "Vase", quantity: 1 }],
  });
  await ok("POST /orders/1/payment", { paid: "unpaid" });
  await settle(0);
  assert.deepEqual(await exported(), ["2026-12-30,settlement,0,ada,,USD,,buyer,80,"]);

  await ok("POST /customers/forget", { customer: "ada" });
  assert.deepEqual(await exported(), ["2026-12-30,settlement,0,,,USD,,buyer,80,"]);
});
