/**
 * The law: however slow the market is, only a search that scans has an empty page before its end. The lists come from
 * the OpenAPI document.
 */
import assert from "node:assert/strict";
import { connect } from "node:net";
import { type TestContext, test } from "node:test";
import { testSeed } from "../../../../scripts/test-seed.ts";
import { BazaarClient, signBuyerToken } from "../../../client/index.ts";
import { integerBetween, seededRandom } from "../../../lib/random.ts";
import { until } from "../../../processes/frontend/test-support/fake-world.test-support.ts";
import { pagedPaths } from "../../../processes/frontend/test-support/paged-lists.test-support.ts";
import { shopFor } from "../../../processes/frontend/test-support/shop.test-support.ts";
import { listLimits } from "../request/limits.ts";

const random = seededRandom(testSeed);
const below = (bound: number): number => integerBetween(random, 0, bound - 1);

/** Every list gets a few rows, with many orders and changes before, between and after them. */
async function drawShop(t: TestContext) {
  const shop = await shopFor(t);
  const { ok, add } = shop;
  await add("Cup", { quantity: 999 });
  await add("Vase", { quantity: 99, requiresShipping: true });
  const sellCups = () =>
    ok("POST /orders/batch", { orders: Array(5 + below(15)).fill({ name: "Cup", quantity: 1 }) });
  for (let i = 0; i < 6; i++) {
    await sellCups();
    const line = { name: "Vase", quantity: 1, customer: "ada", reference: `r${i}` };
    const [first, second] = [await ok("POST /orders", line), await ok("POST /orders", line)];
    await ok(`POST /orders/${first.number}/payment`, { paid: "elsewhere", amountMinor: 1 + below(99) });
    await ok(`POST /orders/${second.number}/cancel`, {});
    await add(`Rare ${i}`, { quantity: 0 });
    await ok("POST /holds", line);
    await ok("POST /waiting-list", { ...line, name: `Rare ${i}`, reference: undefined });
    await ok("POST /sales", { name: `drop-${i}`, items: [`Rare ${i}`], opensAt: "2099-01-01T00:00:00Z" });
  }
  await sellCups();
  /** The replica looks at few rows for each answer, and the front-end's time is over at once. */
  const slowDown = (): void => {
    shop.world.market.scannedRowsMax = 1 + below(3);
    t.mock.property(listLimits as { continueMs: number }, "continueMs", 0);
  };
  return { ...shop, slowDown };
}

/** Returns the rows of each page. Going forward, the feed ends where its link no longer moves. */
async function readPages(url: string, headers = {}): Promise<object[][]> {
  const reply = await fetch(url, { headers });
  const { data, error } = (await reply.json()) as { data: object[]; error?: object };
  assert.equal(error, undefined, url);
  const [, link] = /<(.*)>/.exec(reply.headers.get("link") ?? "") ?? [];
  const next = link && new URL(link, url).href;
  if (next === url) return data.length === 0 ? [] : assert.fail(`${url} repeats its rows`);
  return next === undefined ? [data] : [data, ...(await readPages(next, headers))];
}

function assertLaw(pages: readonly object[][], rows: readonly object[], what: string): void {
  assert.ok(rows.length > 0, `${what} needs rows`);
  assert.deepEqual(pages.flat(), rows, what);
  const sizes = pages.map((page) => page.length);
  assert.ok(!sizes.slice(0, -1).includes(0), `${what} has pages of ${sizes} rows`);
}

test("on a slow market, no list has an empty page before its end, unless it is a search that scans", async (t) => {
  const { world, ok, slowDown } = await drawShop(t);
  const lists = [
    ...(await pagedPaths(world)).map((path) => `${path}?`),
    ...["customer=ada", "reference=r2", "name=Vase", "status=cancelled", "fulfillment=unfulfilled"].map(
      (filter) => `/orders?${filter}&`,
    ),
    ...["name=Vase", "name=Vase&before=999999", "before=999999"].map((filter) => `/changes?${filter}&`),
    "/purchases?customer=ada&",
    "/reports/cash-book?since=2020-01-01T00:00:00Z&",
  ];
  const scans = ["/orders?q=ada&", "/orders?uses=Vase&"];
  const expected = new Map();
  for (const list of [...lists, ...scans]) expected.set(list, await ok(`GET ${list}limit=1000`));
  slowDown();
  for (const list of lists) {
    const query = `${list}limit=${2 + below(5)}`;
    assertLaw(await readPages(world.url + query), expected.get(list), query);
  }
  for (const scan of scans) {
    const pages = await readPages(world.url + scan);
    assert.deepEqual([pages[0], pages.flat()], [[], expected.get(scan)], `${scan} reports how far it got`);
  }
});

test("the cash book's first page has rows, although each read of the journal takes over a second", async (t) => {
  const { world } = await drawShop(t);
  const { market } = world;
  const [now, rows] = [performance.now.bind(performance), market.rows.bind(market)];
  let delayMs = 0;
  t.mock.method(performance, "now", () => now() + delayMs);
  t.mock.method(market, "rows", (...values: Parameters<typeof rows>) => {
    if (values[0].kind === "changes") delayMs += 1_100;
    return rows(...values);
  });
  market.scannedRowsMax = 5;
  const client = new BazaarClient({ url: world.url });
  t.after(() => client.close());
  const period = { since: "2020-01-01T00:00:00Z" };
  assert.notEqual((await client.cashBook(period)).rows.length, 0);
  assert.equal((await Array.fromAsync(client.eachCashBookRow(period))).length, 6);
});

test("a page is not sent empty because the caller may not see the rows that a replica found", async (t) => {
  const { world, ok } = await shopFor(t, { token: "operator" });
  const operator = { authorization: "Bearer operator" };
  for (const customer of ["ada@shop.example", "Ada@shop.example", "ADA@shop.example"])
    await ok("POST /orders", { name: "FishCo", quantity: 1, customer }, operator);
  const { secret } = await ok("POST /keys", { name: "shop", scopes: ["checkout"] }, operator);
  const buyer = {
    authorization: `Bearer ${await signBuyerToken({ secret, customer: "ada@shop.example" })}`,
  };
  const rows = await ok("GET /orders", undefined, buyer);
  assertLaw(await readPages(`${world.url}/orders?limit=1`, buyer), rows, "a buyer's orders");
});

test("a list stops reading on when its client has left", async (t) => {
  const { world, slowDown } = await drawShop(t);
  const [replica = assert.fail()] = world.replicas;
  slowDown();
  for (const [path, listKind] of [
    ["/orders?customer=nobody", "orders"],
    ["/changes?name=FishCo", "changes"],
    ["/purchases?customer=nobody", "orders"],
    ["/reports/cash-book", "changes"],
  ] as const) {
    Object.assign(replica, { listKind, holdsLists: true, lists: 0 });
    const socket = connect(world.port, "127.0.0.1");
    socket.write(`GET ${path} HTTP/1.1\r\nhost: 127.0.0.1\r\n\r\n`);
    await until("the first query", () => replica.heldLists > 0);
    socket.resetAndDestroy();
    await world.get("/orders/0");
    replica.releaseLists();
    for (let i = 0; i < 3; i++) await world.get("/orders/0");
    assert.equal(replica.lists, 1, path);
  }
});
