import assert from "node:assert/strict";
import { test } from "node:test";
import {
  setUpSharedWorld,
  statusAndReason,
} from "../../../processes/frontend/test-support/fake-world.test-support.ts";

const world = setUpSharedWorld();

async function fetchReport(query: string) {
  const { status, body } = await world.get(`/reports/sales?${query}`);
  assert.equal(status, 200, JSON.stringify(body));
  return body.data as unknown as { since: string; until: string; total: object; periods: readonly object[] };
}

async function postAtTime(time: string, path: string, body: object): Promise<void> {
  world.market.wallClock = Date.parse(time);
  assert.equal((await world.post(path, body)).status, 200);
}

const paymentFigures = (paidMinor: number) => ({
  discountMinor: 0,
  shippingMinor: 0,
  feeMinor: 0,
  taxMinor: 0,
  includedTaxMinor: 0,
  paidMinor,
  refundedMinor: 0,
  taxes: [],
  netMinor: paidMinor,
});

test("the sales report counts orders on the day on which they were placed, net of later returns and cancellations", async () => {
  await postAtTime("2027-02-01T00:00Z", "/stocks", { name: "Lamp", priceMinor: 250, quantity: 99 });
  const lamps = (quantity: number) => ({ name: "Lamp", quantity });
  await postAtTime("2027-02-28T18:14:59.999Z", "/orders", lamps(1));
  await postAtTime("2027-02-28T18:15Z", "/orders", lamps(5));
  await postAtTime("2027-03-03T12:00Z", "/orders", lamps(3));
  await postAtTime("2027-03-03T12:00Z", "/orders", { ...lamps(7), type: "sell" });
  await postAtTime("2027-03-01T12:00Z", "/orders", lamps(1));
  await postAtTime("2027-04-01T00:00Z", "/orders/1/return", { lines: [{ line: 0, quantity: 2 }] });
  await postAtTime("2027-04-01T00:00Z", "/orders/2/return", { lines: [{ line: 0, quantity: 1 }] });
  await postAtTime("2027-04-01T00:00Z", "/orders/2/cancel", {});
  await postAtTime("2027-04-01T00:00Z", "/orders/3/cancel", {});
  const { id } = (await world.get("/stocks/Lamp")).body.data ?? {};
  assert.deepEqual(await fetchReport("from=2027-03-01&to=2027-03-03&timeZone=Asia/Kathmandu"), {
    currency: "USD",
    since: "2027-02-28T18:15:00.000Z",
    until: "2027-03-03T18:15:00.000Z",
    total: {
      revenueMinor: 1_000,
      orders: 2,
      units: 4,
      returnedMinor: 1_250,
      returnedUnits: 5,
      ...paymentFigures(2_250),
    },
    periods: [
      {
        since: "2027-02-28T18:15:00.000Z",
        revenueMinor: 1_000,
        orders: 2,
        units: 4,
        ...paymentFigures(1_500),
      },
      { since: "2027-03-01T18:15:00.000Z", revenueMinor: 0, orders: 0, units: 0, ...paymentFigures(0) },
      { since: "2027-03-02T18:15:00.000Z", revenueMinor: 0, orders: 0, units: 0, ...paymentFigures(750) },
    ],
    bestSellers: [{ id, name: "Lamp", units: 4, revenueMinor: 1_000 }],
  });
});

test("a report without a date range covers today", async () => {
  const before = Date.now();
  const { since, until, periods } = await fetchReport("timeZone=Pacific/Kiritimati&by=hour");
  assert.ok(Date.parse(since) <= Date.now() && before < Date.parse(until));
  assert.equal(periods.length, 24);
});

test("a sales report covers at most 1,096 days, or 92 days if hourly, and a longer or malformed range gets 400 with advice", async () => {
  assert.equal((await fetchReport("from=2027-01-01&to=2029-12-31")).periods.length, 1_096);
  assert.equal((await fetchReport("from=2027-07-01&to=2027-09-30&by=hour")).periods.length, 92 * 24);
  for (const [query, message] of [
    ["from=2027-01-01&to=2030-01-01", /at most 1096 days, not 1097; ask for fewer/],
    ["from=2027-07-01&to=2027-10-01&by=hour", /at most 92 days, not 93; .* or by day/],
    ["from=2027-03-02&to=2027-03-01", /from \(2027-03-02\) is after to \(2027-03-01\)/],
    ["since=2027-03-01T00:00Z&until=2027-03-01T09:01Z", /each quarter of an hour/],
    ["since=1970-01-01T00:00Z&until=1970-01-02T00:00Z", /from 1980 on/],
    ["to=2001-01-01", /must end after it begins/],
    ["from=2027-02-30", /from must be a day/],
    ["from=2027-03-01T00:00Z", /from must be a day/],
    ["from=1979-12-31&to=1980-01-01", /1980 to 9998/],
    ["timeZone=Mars/Olympus", /timeZone must be the IANA name/],
    ["timeZone=%2B05:07", /timeZone must be the IANA name/],
    ["by=week", /"hour" or "day"/],
  ] as const) {
    const answer = await world.get(`/reports/sales?${query}`);
    assert.deepEqual(statusAndReason(answer), [400, "malformed"], query);
    assert.match(answer.body.error?.message ?? "", message);
  }
});
