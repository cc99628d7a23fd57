/** The law: every report and export selects the same events for a period, whether it is given as days or as times. */
/// <reference lib="esnext.temporal" />
import assert from "node:assert/strict";
import { test } from "node:test";
import { testSeed } from "../../../scripts/test-seed.ts";
import { BazaarClient, type Period } from "../../client/index.ts";
import { integerBetween, seededRandom } from "../../lib/random.ts";
import { shopFor } from "../../processes/frontend/test-support/shop.test-support.ts";

const random = seededRandom(testSeed);
const below = (bound: number): number => integerBetween(random, 0, bound - 1);
const quarterMs = 900_000;
/** Clocks go forward in Berlin on 28 March, and back in Santiago, across midnight, on 4 April. */
const zones = ["UTC", "Europe/Berlin", "America/Santiago", "Asia/Kathmandu", "Pacific/Kiritimati"];
const firstDay = Temporal.PlainDate.from("2027-03-26");

const countRows = (csv: string): number => csv.trim().split("\n").length - 1;

test("all reports count the same orders for a period", async (t) => {
  const { world, ok } = await shopFor(t);
  const times: number[] = [];
  for (let at = Date.parse(`${firstDay}`); times.length < 80; at += below(28) * quarterMs) {
    // Each order is at the very beginning or end of a quarter of an hour.
    world.market.wallClock = Math.max(world.market.wallClock, at - below(2));
    const { number } = await ok("POST /orders", { name: "FishCo", quantity: 1 });
    await ok(`POST /orders/${number}/payment`, { paid: "elsewhere" });
    times.push(world.market.wallClock);
  }
  const client = new BazaarClient({ url: world.url });
  t.after(() => client.close());
  const countInAll = async (period: Period) => ({
    sales: (await client.salesReport(period)).total.orders,
    hours: (await client.salesReport({ ...period, by: "hour" })).periods.reduce(
      (sum, { orders }) => sum + orders,
      0,
    ),
    cashBook: (await Array.fromAsync(client.eachCashBookRow(period))).length,
    cashBookFile: countRows(await client.exportCashBook(period)),
    orders: (await Array.fromAsync(client.eachOrder(period))).length,
    ordersFile: countRows(await client.exportOrders(period)),
    payments: countRows(await client.exportOrders({ ...period, payments: true })),
    movements: countRows(
      await (await fetch(`${world.url}/changes?format=csv&${new URLSearchParams({ ...period })}`)).text(),
    ),
  });
  for (const timeZone of zones) {
    const from = firstDay.add({ days: below(6) });
    const to = from.add({ days: below(6) });
    const start = from.toZonedDateTime(timeZone).epochMilliseconds;
    const end = to.add({ days: 1 }).toZonedDateTime(timeZone).epochMilliseconds;
    const [early, late] = [start - below(99) * quarterMs, end + below(99) * quarterMs];
    const [since, until] = [new Date(early).toISOString(), new Date(late).toISOString()];
    for (const [period, low, high] of [
      [{ from: `${from}`, to: `${to}`, timeZone }, start, end],
      [{ since, until, timeZone }, early, late],
      [{ from: `${from}`, until, timeZone }, start, late],
    ] as const) {
      const expected = times.filter((at) => at >= low && at < high).length;
      for (const [report, count] of Object.entries(await countInAll(period)))
        assert.equal(count, expected, `${report} for ${JSON.stringify(period)}`);
    }
  }
});

test("every route that has a period takes all its parameters, and refuses a contradictory one", async (t) => {
  const { world, refused } = await shopFor(t);
  const { paths } = (await (await fetch(`${world.url}/openapi.json`)).json()) as {
    paths: Record<string, { get?: { parameters: { name?: string }[] } }>;
  };
  const names = ["from", "since", "timeZone", "to", "until"];
  const routes: string[] = [];
  for (const [path, { get }] of Object.entries(paths)) {
    const own = get?.parameters.map(({ name = "" }) => name) ?? [];
    if (!path.startsWith("/reports/") && !names.some((name) => own.includes(name))) continue;
    assert.deepEqual(own.filter((name) => names.includes(name)).sort(), names, path);
    if (own.includes("format")) routes.push(`${path}?format=csv&`);
    if (path !== "/changes") routes.push(`${path}?`);
  }
  assert.ok(routes.length >= 6, routes.join());
  for (const route of routes)
    for (const [query, message] of [
      ["from=2027-03-02&to=2027-03-01", /is after to/],
      ["from=2027-03-01&since=2027-03-01T00:00Z", /either from or since/],
      ["to=2027-03-01&until=2027-03-01T00:00Z", /either to or until/],
    ] as const)
      assert.match((await refused("malformed", `GET ${route}${query}`)).message, message);
});
