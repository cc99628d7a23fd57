/** What the report, the exports, the list of orders to ship and the previews say about unpaid orders. */
import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { testSeed } from "../../../../../scripts/test-seed.ts";
import { BazaarClient } from "../../../../client/client.ts";
import { byDepth } from "../../../../lib/depth.test-support.ts";
import { integerBetween, seededRandom } from "../../../../lib/random.ts";
import { bodyWithLines, shopFor } from "../../../../processes/frontend/test-support/shop.test-support.ts";
import { TableReads } from "../../../http/exports/table-reads.ts";

const lines = [{ line: 0, quantity: 1 }];
const report = "GET /reports/sales?from=2027-03-01&to=2027-03-02";

async function openShop(t: TestContext, options = {}) {
  const shop = await shopFor(t, options);
  const { world, ok } = shop;
  const setDay = (day: number): void => {
    world.market.wallClock = Date.UTC(2027, 2, day);
  };
  setDay(1);
  for (const [name, priceMinor] of Object.entries({ Cup: 2_560, Teapot: 6_400, Vase: 8_400 }))
    await shop.add(name, { priceMinor, quantity: 1_000, requiresShipping: true });
  return {
    ...shop,
    setDay,
    buy: (units: Record<string, number>, reference?: string) =>
      ok("POST /orders", { ...bodyWithLines(units), reference }),
    state: (order: number, paid: string, amountMinor?: number) =>
      ok(`POST /orders/${order}/payment`, { paid, amountMinor }),
    exchange: (order: number, name: string) =>
      ok(`POST /orders/${order}/exchange`, { return: lines, ...bodyWithLines({ [name]: 1 }) }),
    async column(query: string, name = "unpaid"): Promise<readonly (string | undefined)[]> {
      const text = await (await fetch(`${world.url}/orders?format=csv${query}`)).text();
      const [headings = [], ...rows] = text
        .trim()
        .split("\r\n")
        .map((row) => row.split(","));
      return rows.map((cells) => cells[headings.indexOf(name)]);
    },
    /** The field of the total, and of each of the two days. */
    async reported(field = "unpaidMinor"): Promise<readonly number[]> {
      const { total, periods } = await ok(`${report}&unpaid=true`);
      return [total, ...periods].map((each) => each[field]);
    },
    marks: async (): Promise<readonly string[]> =>
      (await ok("GET /to-ship?limit=1000")).map((order: object) =>
        Object.keys(order)
          .filter((key) => key.startsWith("unpaid"))
          .join(),
      ),
  };
}

test("a return is set off against an unpaid order, and recording the rest ends all marks", async (t) => {
  const { ok, buy, state, setDay, column, reported, marks } = await openShop(t);
  await buy({ Cup: 1, Teapot: 2 });
  await state(0, "unpaid");
  setDay(2);
  assert.deepEqual((await ok("POST /orders/0/cancel?dryRun=true")).balance, { owedBy: "nobody" });
  assert.deepEqual((await ok("POST /orders/0/return?dryRun=true", { lines })).balance, {
    owedBy: "buyer",
    amountMinor: 12_800,
  });
  await ok("POST /orders/0/return", { lines });
  assert.deepEqual(await reported(), [12_800, 12_800, 0]);
  assert.equal((await ok(report)).total.unpaidMinor, undefined);
  for (const query of ["", "&revenue=true", "&payments=true", "&payments=true&breakdown=parts"])
    assert.deepEqual(await column(query), ["128", ""]);
  assert.equal((await ok("GET /to-ship/0")).unpaid, true);

  await state(0, "elsewhere", 12_800);
  assert.deepEqual(await reported(), [0, 0, 0]);
  assert.deepEqual(await reported("netMinor"), [12_800, 15_360, -2_560]);
  assert.deepEqual(await column("&payments=true"), ["0", ""]);
  assert.deepEqual(await column("&payments=true", "paid_elsewhere"), ["128", ""]);
  assert.deepEqual(await marks(), [""]);
});

test("an unpaid difference is unpaid, whatever is said about the first order", async (t) => {
  const { buy, state, exchange, setDay, column, reported, marks } = await openShop(t);
  await buy({ Teapot: 2 });
  setDay(2);
  await exchange(0, "Vase");
  const shown = (): Promise<unknown> =>
    Promise.all([reported(), reported("unpaidUnknown"), column(""), column("&payments=true"), marks()]);
  assert.deepEqual(await shown(), [
    [2_000, 0, 2_000],
    [0, 0, 0],
    ["0", "20"],
    ["0", "20"],
    ["", "unpaid"],
  ]);
  await state(0, "unpaid");
  assert.deepEqual(await shown(), [
    [14_800, 12_800, 2_000],
    [0, 0, 0],
    ["128", "20"],
    ["128", "20"],
    ["unpaid", "unpaid"],
  ]);
});

test("goods that replace unpaid ones are marked for packers, although the debt stays on the first order", async (t) => {
  const { buy, state, exchange, column, marks } = await openShop(t);
  await buy({ Teapot: 1 });
  await state(0, "unpaid");
  await exchange(0, "Cup");
  assert.deepEqual([await column(""), await marks()], [["25.6", "0"], ["unpaid"]]);
  await state(0, "elsewhere", 2_560);
  assert.deepEqual(await marks(), [""]);
});

test("report, exports and marks show the value of the goods that each buyer keeps, less what the buyer has paid", async (t) => {
  const { ok, buy, state, setDay, column, reported, marks } = await openShop(t);
  const random = seededRandom(testSeed);
  const books: { day: number; open: number }[] = [];
  for (let order = 0; order < byDepth(8, 20, 300); order++) {
    const [day, kept] = [integerBetween(random, 0, 3), integerBetween(random, 1, 3)];
    const paid = 6_400 * integerBetween(random, 0, kept);
    setDay(day);
    const { at } = await buy({ Teapot: 3 });
    await state(order, "unpaid");
    for (let units = 3; units > kept; units--) await ok(`POST /orders/${order}/return`, { lines });
    if (paid > 0) await state(order, "elsewhere", paid);
    books.push({ day: new Date(at).getUTCDate(), open: 6_400 * kept - paid });
  }
  const openOn = (wanted: number): number =>
    books.reduce((sum, { day, open }) => sum + (day === wanted ? open : 0), 0);
  assert.deepEqual(await reported(), [openOn(1) + openOn(2), openOn(1), openOn(2)]);
  for (const query of ["", "&payments=true"])
    assert.deepEqual(
      (await column(query)).filter(Boolean),
      books.map(({ open }) => `${open / 100}`),
    );
  assert.deepEqual(
    await marks(),
    books.map(({ open }) => (open > 0 ? "unpaid" : "")),
  );
});

test("exports and the list of orders to ship read no purchase of an ordinary order", async (t) => {
  const { ok, buy, state, column, marks } = await openShop(t);
  for (const reference of ["pi_1", undefined, undefined]) await buy({ Cup: 2 }, reference);
  await state(1, "elsewhere");
  await ok("POST /orders/0/return", { lines });
  const reads = (["order", "newestOrders"] as const).map((name) => t.mock.method(TableReads.prototype, name));
  assert.deepEqual(
    [await column(""), await column("&payments=true"), await marks()],
    [
      ["0", "0", "0"],
      ["0", "", "0", "0"],
      ["", "", ""],
    ],
  );
  assert.deepEqual(
    reads.map(({ mock }) => mock.callCount()),
    [0, 0],
  );
});

test("the report lets replicas skip purchases that need no staff", async (t) => {
  const { world, buy, state, reported } = await openShop(t);
  await buy({ Cup: 1 });
  await state(0, "unpaid");
  const { mock } = t.mock.method(world.market, "rows");
  assert.deepEqual(await reported(), [2_560, 2_560, 0]);
  assert.deepEqual(
    mock.calls.flatMap(({ arguments: [query] }) => (query.kind === "orders" ? [query.mayNeedStaff] : [])),
    [true],
  );
});

test("a report whose search for unpaid orders is late gives no partial sum", async (t) => {
  const { ok, refused, buy, state } = await openShop(t);
  await buy({ Cup: 1 });
  await state(0, "unpaid");
  const { newestOrders } = TableReads.prototype;
  const now = performance.now.bind(performance);
  t.mock.method(
    TableReads.prototype,
    "newestOrders",
    async function* (this: TableReads, ...query: Parameters<typeof newestOrders>) {
      for await (const page of newestOrders.apply(this, query)) {
        const late = t.mock.method(performance, "now", () => now() + 60_000);
        try {
          yield { ...page, next: 0 };
        } finally {
          late.mock.restore();
        }
      }
    },
  );
  assert.match((await refused("unavailable", `${report}&unpaid=true`)).message, /shorter period/);
  assert.equal((await ok(report)).total.netMinor, 2_560);
});

test("the shipping export marks unpaid orders, and still imports as a tracking table", async (t) => {
  const { world, buy, state, exchange, column } = await openShop(t);
  const client = new BazaarClient({ url: world.url });
  t.after(() => client.close());
  for (const Teapot of [1, 2]) await buy({ Teapot });
  await exchange(1, "Vase");
  for (const order of [0, 2]) await state(order, "unpaid");
  assert.deepEqual(await column("&shipping=true"), ["yes", "", "yes"]);
  const table = await (await fetch(`${world.url}/orders?format=csv&shipping=true`)).text();
  const filled = table.replace(/^(\d+)(.*\),,)/gm, "$1$2DHL $1");
  assert.partialDeepStrictEqual(await client.importParcels(filled), { shipped: 3 });
});

test("an exchange is marked for packers until a payout program finds its difference at the provider", async (t) => {
  const { world, buy, exchange, marks } = await openShop(t);
  const client = new BazaarClient({ url: world.url });
  t.after(() => client.close());
  await buy({ Teapot: 1 }, "pay-1");
  await exchange(0, "Vase");
  const payments = [{ id: "pay-1", receivedMinor: 6_400, refunds: [] }];
  const provider = {
    payments: async () => payments,
    refund: () => assert.fail(),
  };
  await client.payOut(1, provider);
  assert.deepEqual(await marks(), ["unpaid"]);
  payments.push({ id: "pay-2", receivedMinor: 2_000, refunds: [] });
  await client.payOut(1, provider);
  assert.deepEqual(await marks(), [""]);
});
