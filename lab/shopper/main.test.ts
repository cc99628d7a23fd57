import assert from "node:assert/strict";
import { mkdtemp, readFile, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import {
  type FakeOptions,
  type FakeService,
  startFakeService,
} from "../../src/client/fake-service.test-support.ts";
import { startShop } from "./main.ts";
import { shopExitCode } from "./report.ts";
import { formatShopReport } from "./report-text.ts";

async function startTestService(t: TestContext, options: FakeOptions = {}): Promise<FakeService> {
  const service = await startFakeService(options);
  t.after(() => service.close());
  return service;
}

test("in session mode, a client looks items up, orders, and verifies each of its orders", async (t) => {
  const {
    url,
    market: { orders },
  } = await startTestService(t);
  const report = await startShop({ url, clients: 3, iterations: 20, p: 1, sides: "buy" }).done;
  assert.equal(report.rounds, 60);
  assert.equal(report.requests.lookup?.count, 60);
  assert.equal(report.ordersPlaced, orders.length);
  assert(report.ordersVerified >= report.ordersPlaced);
  assert.equal(report.errors, 0);
  assert.equal(report.ordersInFlight, 0);
  assert.deepEqual(report.mismatches, []);
  assert.equal(shopExitCode(report), 0);
});

test("a client of `bazaar shop` does not order an item after a look-up shows that the item is out of stock", async (t) => {
  const { url } = await startTestService(t, { quantity: 0 });
  const report = await startShop({ url, clients: 1, iterations: 5, p: 1 }).done;
  assert.equal(report.requests.lookup?.count, 5);
  assert.equal(report.requests.order, undefined);
});

test("`shop` counts orders refused for insufficient stock by their reason, and not as errors", async (t) => {
  const { url } = await startTestService(t, { quantity: 2 });
  const report = await startShop({
    url,
    clients: 1,
    iterations: 10,
    mode: "order",
    sides: "buy",
    quantity: { low: 3, high: 3 },
  }).done;
  assert.deepEqual(report.ordersRefused, { "insufficient-stock": 10 });
  assert.equal(report.errors, 0);
  assert.equal(shopExitCode(report), 0);
});

test("simulated clients stop sending sell orders once the market answers that it allows only buying", async (t) => {
  const {
    url,
    market: { orders },
  } = await startTestService(t, { sides: ["buy"] });
  const report = await startShop({
    url,
    clients: 1,
    iterations: 40,
    mode: "order",
    quantity: { low: 1, high: 1 },
  }).done;
  assert.deepEqual(report.ordersRefused, { "side-not-allowed": 1 });
  assert.equal(orders.length, 39);
});

test("two `shop` runs with the same seed place the same orders, and another seed places different ones", async (t) => {
  const run = async (seed: number): Promise<unknown[]> => {
    const {
      url,
      market: { orders },
    } = await startTestService(t);
    await startShop({ url, clients: 1, iterations: 15, mode: "order", items: "zipf", seed }).done;
    return orders;
  };
  assert.deepEqual(await run(7), await run(7));
  assert.notDeepEqual(await run(7), await run(8));
});

for (const [fact, lie] of Object.entries({
  quantity: (order: Record<string, unknown>) => ({
    ...order,
    lines: (order.lines as object[]).map((line) => ({ ...line, quantity: 11 })),
  }),
  side: (order: Record<string, unknown>) => ({ ...order, type: order.type === "buy" ? "sell" : "buy" }),
  "lost order": () => undefined,
})) {
  test(`\`shop\` reports a mismatch and exits with 3 if the service misreports an order: ${fact}`, async (t) => {
    const { url } = await startTestService(t, { lie });
    const report = await startShop({ url, clients: 2, iterations: 5, p: 1, sides: "buy" }).done;
    assert(report.mismatchesTotal >= report.ordersPlaced);
    assert.equal(report.mismatches[0]?.what, "own-order");
    assert.equal(typeof report.mismatches[0]?.orderNumber, "number");
    assert.equal(shopExitCode(report), 3);
    assert.match(formatShopReport(report), /own-order: order \d+/);
  });
}

test("the report of `shop` counts all mismatches, but prints only the first ten", async (t) => {
  const { url } = await startTestService(t, { lie: () => undefined });
  const report = await startShop({ url, clients: 1, iterations: 20, p: 1 }).done;
  assert.match(formatShopReport(report), /WRONG: 2\d .*\n( {2}client 0: .*\n){10}.*--json lists more\)\n$/);
});

test("`shop` accepts that someone else has cancelled one of its orders, as long as the order's other fields are unchanged", async (t) => {
  const shopWith = async (changed: object): Promise<number> => {
    const { url } = await startTestService(t, {
      lie: (order) => ({
        ...order,
        status: "cancelled",
        cancelledAt: "2026-01-03T00:00:00.000Z",
        ...changed,
      }),
    });
    return (await startShop({ url, clients: 1, iterations: 5, mode: "order", sides: "buy" }).done)
      .mismatchesTotal;
  };
  assert.equal(await shopWith({}), 0);
  assert((await shopWith({ totalMinor: 1 })) > 0);
});

test("`shop` reports a stale read if a look-up shows an older log position than an acknowledged order", async (t) => {
  const { url } = await startTestService(t, { readPosition: () => 1 });
  const report = await startShop({ url, clients: 1, iterations: 20, p: 1, sides: "buy", items: ["FishCo"] })
    .done;
  assert.equal(report.mismatches[0]?.what, "backward-read");
  assert.equal(shopExitCode(report), 3);
});

test("after a dropped connection, `shop` retries with the same idempotency key, so each order is placed once and no error is counted", async (t) => {
  const keys = new Set<string | undefined>();
  const {
    url,
    market: { orders },
  } = await startTestService(t, {
    // Every third order loses its first reply.
    fault: ({ method, key }) =>
      method === "POST" && !keys.has(key) && keys.add(key).size % 3 === 0
        ? { kind: "drop-after" }
        : undefined,
  });
  const report = await startShop({
    url,
    clients: 2,
    iterations: 15,
    mode: "order",
    sides: "buy",
    quantity: { low: 1, high: 1 },
  }).done;
  assert.equal(orders.length, 30);
  assert.equal(report.ordersPlaced, 30);
  assert.equal(report.errors, 0);
  assert(report.retriesLost >= 10);
  assert(report.ordersReplayed >= 10);
});

test("an order that gets only 504s until its deadline is reported as an error with an unknown outcome", async (t) => {
  const { url } = await startTestService(t, {
    fault: ({ method }) => (method === "POST" ? { kind: "status", status: 504 } : undefined),
  });
  const report = await startShop({ url, clients: 1, iterations: 2, mode: "order", deadlineMs: 2_000 }).done;
  assert.equal(report.errors, 2);
  assert.equal(report.ordersUnknown, 2);
  assert(report.retries504 > 0);
  assert.match(report.errorMessages[0] ?? "", /504/);
  assert.equal(shopExitCode(report), 1);
});

test("a client stops verifying its orders after the first unanswered query", async (t) => {
  const { url } = await startTestService(t, {
    fault: ({ path }) => (/\/orders\/\d+$/.test(path) ? { kind: "status", status: 503 } : undefined),
  });
  const report = await startShop({ url, clients: 2, iterations: 30, mode: "order", deadlineMs: 2_000 }).done;
  assert.equal(report.ordersVerified, 0);
  assert(report.ordersPlaced > 40 && report.errors < 15, `${report.errors} of ${report.ordersPlaced}`);
  assert.equal(shopExitCode(report), 1);
});

test("stopping a `shop` run lets the pending orders finish before the run ends", async (t) => {
  let hang = true;
  const { url, requests } = await startTestService(t, {
    fault: ({ method }) => (method === "POST" && hang ? { kind: "hang" } : undefined),
  });
  const running = startShop({ url, clients: 3, mode: "order", seconds: 600, quantity: { low: 1, high: 1 } });
  while (requests.filter(({ method }) => method === "POST").length < 3) await new Promise(setImmediate);
  assert.equal(running.snapshot().placed, 0);
  hang = false;
  running.stop();
  const { rounds, ordersPlaced, ordersInFlight } = await running.done;
  assert.deepEqual([rounds, ordersPlaced, ordersInFlight], [3, 3, 0]);
});

test("in query mode, a client places ten orders and then only queries them", async (t) => {
  const {
    url,
    market: { orders },
  } = await startTestService(t);
  const report = await startShop({
    url,
    clients: 1,
    iterations: 30,
    mode: "query",
    sides: "buy",
    quantity: { low: 1, high: 1 },
  }).done;
  assert.equal(orders.length, 10);
  assert((report.requests.query?.count ?? 0) >= 30);
});

test("`shop --record` fails with a clear message if the history file cannot be written", async (t) => {
  const { url } = await startTestService(t);
  const record = join(tmpdir(), "no such folder", "history.jsonl");
  await assert.rejects(startShop({ url, record }).done, {
    name: "OperatingFailure",
    message: /^The history cannot be written to .*history\.jsonl: ENOENT/,
  });
});

test("`shop --record` writes a header and one history line for each look-up, order and query", async (t) => {
  const { url } = await startTestService(t);
  const folder = await mkdtemp(join(tmpdir(), "bazaar-shop-"));
  t.after(() => rm(folder, { recursive: true }));
  const record = join(folder, "history.jsonl");
  const report = await startShop({ url, clients: 4, iterations: 25, record, alone: true }).done;
  const [header, ...lines] = (await readFile(record, "utf8"))
    .trimEnd()
    .split("\n")
    .map((line) => JSON.parse(line));
  assert.equal(header.complete, true);
  assert.equal(header.initial.length, 3);
  const count = (op: string): number => lines.filter((line) => line.op === op).length;
  assert.equal(count("read"), report.requests.lookup?.count);
  assert.equal(count("order"), report.requests.order?.count);
  assert.equal(count("query"), report.requests.query?.count);
});

test("in search mode, `bazaar shop` searches by topic if the items have topics, and otherwise by name", async (t) => {
  const paths = async (options: FakeOptions): Promise<ReadonlySet<string>> => {
    const { url, requests } = await startTestService(t, options);
    const report = await startShop({ url, clients: 1, iterations: 20, mode: "search" }).done;
    assert.equal(report.requests.search?.count, 20);
    assert.deepEqual(report.mismatches, []);
    return new Set(requests.slice(-20).map(({ path }) => path));
  };
  const byTopic = await paths({ topics: ["sea", "land"] });
  assert.deepEqual([...byTopic].sort(), ["/api/stocks?topic=land", "/api/stocks?topic=sea"]);
  assert((await paths({})).has("/api/stocks?q=FishCo"));
});

test("`shop` reports a stale read if a search shows an older log position than an acknowledged order", async (t) => {
  const { url } = await startTestService(t, { topics: ["sea"], listPosition: () => 1 });
  const report = await startShop({ url, clients: 1, iterations: 40, mode: "mixed", p: 0.5 }).done;
  assert(report.mismatches.some(({ what }) => what === "backward-read"));
});

test("in mixed mode on a market with topics, clients send orders, look-ups and searches", async (t) => {
  const { url } = await startTestService(t, { topics: ["sea", "land"] });
  const { requests } = await startShop({ url, clients: 2, iterations: 50, mode: "mixed", p: 0.5 }).done;
  assert(requests.order && requests.lookup && requests.search);
});

test("the report of `shop` shows latencies by request kind, the number of placed and refused orders, and the verdict", async (t) => {
  const { url } = await startTestService(t);
  const text = formatShopReport(await startShop({ url, clients: 1, iterations: 20, p: 1 }).done);
  assert.match(text, /^1 client, mode session, seed 1: 20 rounds/);
  assert.match(text, /^lookup +20 /m);
  assert.match(text, /^20 orders placed, none refused$/m);
  assert.match(text, /^verified: every order placed is there, as it was confirmed$/m);
});

test("`startShop` rejects out-of-range options, and item names that the market does not have", async (t) => {
  const { url } = await startTestService(t);
  assert.throws(() => startShop({ url, clients: 0, p: 2 }), /clients must be .*; p must be/);
  await assert.rejects(startShop({ url, items: ["NoCo"] }).done, /no item NoCo; it has FishCo, BoarCo/);
});
