import assert from "node:assert/strict";
import { test } from "node:test";
import { bodyWithLines, shopFor } from "../../../../processes/frontend/test-support/shop.test-support.ts";

test("the sales report and the payments export count each payment and refund on its own date, and an exchange at its net amount", async (t) => {
  const { world, add, ok } = await shopFor(t);
  const day = (date: number): string => `2027-03-0${date}T00:00:00.000Z`;
  const exported = async (date: number): Promise<readonly string[]> => {
    const reply = await fetch(
      `${world.url}/orders?format=csv&payments=true&since=${day(date)}&until=${day(date + 1)}`,
    );
    return (await reply.text())
      .replaceAll(`${day(date)},`, "")
      .split("\r\n")
      .slice(1, -1);
  };
  world.market.wallClock = Date.parse(day(1));
  await add("Hoodie", { quantity: 9, priceMinor: 2500 });
  await add("Cap", { quantity: 9, priceMinor: 1000 });
  const adjustments = [
    { kind: "discount", amountMinor: -2000 },
    { kind: "shipping", amountMinor: 490 },
    { kind: "fee", amountMinor: 10 },
    { kind: "tax", amountMinor: 400 },
    { kind: "tax", amountMinor: 33, included: true },
  ];
  await ok("POST /orders", { ...bodyWithLines({ Hoodie: 4 }), adjustments });
  world.market.wallClock = Date.parse(day(2));
  const one = [{ line: 0, quantity: 1 }];
  await ok("POST /orders/0/return", { lines: one });
  await ok("POST /orders/0/refunds", { refundMinor: 5, of: "fee", paidElsewhere: true, reference: "=1" });
  await ok("POST /orders/0/exchange", { return: one, ...bodyWithLines({ Hoodie: 1 }), adjustments: [] });
  await ok("POST /orders/0/exchange", { return: one, ...bodyWithLines({ Cap: 1 }), adjustments: [] });
  world.market.wallClock = Date.parse(day(3));
  for (const number of [0, 1, 2]) await ok(`POST /orders/${number}/cancel`);

  assert.partialDeepStrictEqual(await ok("GET /reports/sales?from=2027-03-01&to=2027-03-03"), {
    total: { revenueMinor: 0, paidMinor: 9300, netMinor: 0 },
    periods: [
      {
        discountMinor: -2000,
        shippingMinor: 490,
        feeMinor: 10,
        taxMinor: 400,
        includedTaxMinor: 33,
        paidMinor: 8900,
        refundedMinor: 0,
      },
      { paidMinor: 400, refundedMinor: 3205, netMinor: -2805 },
      { paidMinor: 0, refundedMinor: 6095 },
    ],
  });
  assert.deepEqual(await exported(1), ["0,payment,89,100,-20,4.9,0.1,4,0.33,0,USD,,,,,0"]);
  assert.deepEqual(await exported(2), [
    "0,return,-21,,,,,,,,USD,,,,,",
    "0,refund,-0.05,,,,,,,,USD,,'=1,,-0.05,",
    // The first order's payment is assumed, so it is not known whether the difference is still open.
    "1,exchange,4,25,0,0,0,0,0,-21,USD,,,,,",
    "2,exchange,-11,10,0,0,0,0,0,-21,USD,,,,,0",
  ]);
  assert.deepEqual(
    (await exported(3)).map((row) => row.split(",")[2]),
    ["-25.95", "-25", "-10"],
  );
  assert.deepEqual(await exported(4), []);

  world.market.wallClock = Date.parse(day(5));
  await ok("POST /orders", { ...bodyWithLines({ Cap: 3 }), paid: "elsewhere" });
  const closedDay = await exported(5);
  world.market.wallClock = Date.parse(day(6));
  await ok("POST /orders/3/return", { lines: one });
  await ok("POST /orders/3/movements", { amountMinor: -1000, method: "cash" });
  const takesBack = (await ok("GET /orders/3/purchase")).movements.at(-1).id;
  await ok("POST /orders/3/movements", { takesBack, amountMinor: -600, method: "bank" });
  assert.deepEqual(await exported(5), closedDay, "money that goes out later leaves the payment's row alone");
  assert.deepEqual(await exported(6), [
    "3,return,-10,,,,,,,,USD,,,,,",
    "3,refund,0,,,,,,,,USD,,,,-10,",
    "3,reversal,0,,,,,,,,USD,,,,10,",
    "3,refund,0,,,,,,,,USD,,,,-6,",
  ]);
});

for (const { taxes, orders, refunds } of [
  { taxes: 250, orders: 1, refunds: 8 },
  { taxes: 0, orders: 6, refunds: 90 },
])
  test(`the payments export spreads many refunds with ${taxes} taxes over several turns of the event loop`, async (t) => {
    const { add, ok, textsByTurn } = await shopFor(t);
    await add("Cap", { quantity: orders, priceMinor: 100_000 });
    const adjustments = Array.from({ length: taxes }, (_, i) => ({
      kind: "tax",
      amountMinor: 900,
      label: `T${i}`,
    }));
    for (let number = 0; number < orders; number++) {
      await ok("POST /orders", { ...bodyWithLines({ Cap: 1 }), ...(taxes > 0 && { adjustments }) });
      for (let i = 0; i < refunds; i++) await ok(`POST /orders/${number}/refunds`, { refundMinor: 500 });
    }

    const rows = (await textsByTurn("/orders?format=csv&payments=true")).map(
      (text) => text.match(/,refund,/g) ?? [],
    );
    assert.equal(rows.flat().length, orders * refunds);
    assert.ok(rows.every(({ length }) => length < 0.6 * orders * refunds));
  });
