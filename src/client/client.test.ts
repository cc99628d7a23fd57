import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { inspect } from "node:util";
import { sampleOrder, startClientAndService } from "./client.test-support.ts";
import { BazaarClient } from "./client.ts";
import type { OrderFilter } from "./types.ts";

test("the client reads an item by name and by id, and reports the reply's status and log position", async (t) => {
  const { client } = await startClientAndService(t, {});
  const byName = await client.item("BoarCo");
  const byId = await client.item(2);
  assert(byName.kind === "found" && byId.kind === "found");
  assert.deepEqual(byName.item, byId.item);
  assert.equal(byName.item.priceMinor, 2_859);
  assert.equal(byName.facts.position, 1);
  assert.equal(byName.facts.status, 200);
  assert(byName.facts.endNs > byName.facts.startNs);
});

test('reading an unknown item returns the result "missing" instead of throwing', async (t) => {
  const { client } = await startClientAndService(t, {});
  assert.equal((await client.item("no such")).kind, "missing");
});

test("a client without the `resource` option discovers the URL path of the market's items by itself", async (t) => {
  const { service } = await startClientAndService(t, {});
  const client = new BazaarClient({ url: service.url });
  t.after(() => client.close());
  assert.equal((await client.item("FishCo")).kind, "found");
  // This fake service lacks the `/api/-/` routes. The client must notice that on its first request, and not try them
  // again.
  assert.equal((await client.item("no such")).kind, "missing");
  assert.equal(service.requests.filter(({ path }) => path.startsWith("/api/-/")).length, 1);
});

test("if the caller may not read `/cluster`, the items' path is `-/items`", async (t) => {
  const { service } = await startClientAndService(t, {
    fault: ({ path }) => (path === "/api/cluster" ? { kind: "status", status: 403 } : undefined),
  });
  const client = new BazaarClient({ url: service.url });
  t.after(() => client.close());
  assert.equal(await client.resource(), "-/items");
});

/** Creates a client whose clock advances by 0.6 s each time it is read. */
function clientWithFastClock(t: TestContext, url: string): BazaarClient {
  let ns = 0;
  const client = new BazaarClient({ url, clock: () => (ns += 600_000_000) });
  t.after(() => client.close());
  return client;
}

test("the client discovers that items are served at /stocks even if /cluster keeps answering 503", async (t) => {
  const { service } = await startClientAndService(t, {
    fault: ({ path }) => (path === "/api/cluster" ? { kind: "status", status: 503 } : undefined),
  });
  assert.equal(await clientWithFastClock(t, service.url).resource(), "stocks");
});

test("the client retries `/cluster` to discover where items are served, if the first request fails and the standard paths return 404", async (t) => {
  const cluster = { market: "garden", resource: "plants", leader: null, term: 1, processes: [] };
  const { service } = await startClientAndService(t, {
    fault: ({ path }) => {
      if (path !== "/api/cluster") return { kind: "status", status: 404 };
      if (service.requests.length === 1) return { kind: "status", status: 503 };
      return { kind: "body", body: JSON.stringify({ data: cluster }) };
    },
  });
  assert.equal(await clientWithFastClock(t, service.url).resource(), "plants");
});

test("the client reads all items page by page, and fetches a page only when the iteration reaches it", async (t) => {
  const { client, service } = await startClientAndService(t, {});
  const page = await client.items({ limit: 2 });
  assert.equal(page.items.length, 2);
  assert.equal(page.next, "i2");
  const names = ["FishCo", "BoarCo", "MenhirCo"];
  assert.deepEqual(
    (await client.allItems({ limit: 1 })).map(({ name }) => name),
    names,
  );
  const before = service.requests.length;
  for await (const { name } of client.eachItem({ limit: 2 })) if (name === "BoarCo") break;
  assert.equal(service.requests.length, before + 1);
});

test("the client filters the list of items by topic and by search text", async (t) => {
  const { client } = await startClientAndService(t, { topics: ["sea", "land"] });
  const names = async (filter: { readonly topic?: string; readonly q?: string }): Promise<string[]> =>
    (await client.allItems(filter)).map(({ name }) => name);
  assert.deepEqual(await names({ topic: "sea" }), ["FishCo", "MenhirCo"]);
  assert.deepEqual(await names({ q: "Boar" }), ["BoarCo"]);
});

test("the client lists orders newest first, and can filter them by item or by order number", async (t) => {
  const { client } = await startClientAndService(t, {});
  for (const name of ["FishCo", "BoarCo", "FishCo", "FishCo", "BoarCo"])
    await client.order({ name, quantity: 1 });
  const numbers = async (filter: OrderFilter): Promise<number[]> => {
    const all: number[] = [];
    for await (const { number } of client.eachOrder(filter)) all.push(number);
    return all;
  };
  assert.deepEqual(await numbers({ limit: 2 }), [4, 3, 2, 1, 0]);
  assert.deepEqual(await numbers({ name: "FishCo", limit: 1 }), [3, 2, 0]);
  assert.deepEqual(await numbers({ after: 0, before: 4, limit: 2 }), [3, 2, 1]);
  const { next } = await client.orders({ limit: 2 });
  assert(next !== undefined);
  assert.equal((await client.orders({ before: next, limit: 1 })).orders[0]?.number, 2);
});

test("the client adds, reprices and restocks an item, and sends each request with its own idempotency key", async (t) => {
  const { client, service } = await startClientAndService(t, {});
  const added = await client.addItem({ name: "CowCo", priceMinor: 100, quantity: 3 });
  assert(added.kind === "changed");
  assert.equal(added.item.id, 4);
  const changed = await client.changeItem("CowCo", { priceMinor: 250, delta: -2, title: "Cows" });
  assert(changed.kind === "changed");
  const { priceMinor, quantity, title } = changed.item;
  assert.deepEqual([priceMinor, quantity, title], [250, 1, "Cows"]);
  const refused = await client.changeItem(4, { delta: -2 });
  assert(refused.kind === "refused");
  assert.deepEqual([refused.reason, refused.available], ["insufficient-stock", 1]);
  assert.deepEqual(
    service.requests.map(({ method, path, key }) => [method, path, key]),
    [
      ["POST", "/api/stocks", added.key],
      ["PATCH", "/api/stocks/CowCo", changed.key],
      ["PATCH", "/api/stocks/4", refused.key],
    ],
  );
});

test("returning some units of an order restocks them, and the order lists the return", async (t) => {
  const { client, service } = await startClientAndService(t, {});
  const placed = await client.order({ name: "FishCo", quantity: 3 });
  assert(placed.kind === "placed");
  assert.deepEqual(placed.order.returns, []);
  const returned = await client.returnUnits(0, { lines: [{ line: 0, quantity: 2 }] });
  assert(returned.kind === "returned");
  assert.deepEqual(returned.order.returns, [
    { at: "2026-01-02T03:04:07.008Z", lines: [{ line: 0, quantity: 2 }], restocked: true },
  ]);
  assert.equal(service.market.items[0]?.quantity, 999);
});

test("`forgetCustomer` keeps sending requests until the service has erased everything, and adds up their results", async (t) => {
  const { client } = await startClientAndService(t, {});
  assert.partialDeepStrictEqual(await client.forgetCustomer("Ann"), {
    kind: "forgotten",
    orders: 3,
    unshipped: [4],
  });
});

test("list filters are sent to the service unchanged", async (t) => {
  const { client, service } = await startClientAndService(t, {});
  await client.items({ sort: "stock", maxQuantity: 5, retired: true });
  await client.orders({ since: "2026-01-01T00:00:00Z", until: "2026-02-01", status: "filled" });
  assert.deepEqual(
    service.requests.map(({ path }) => path),
    [
      "/api/stocks?sort=stock&maxQuantity=5&retired=true",
      "/api/orders?since=2026-01-01T00%3A00%3A00Z&until=2026-02-01&status=filled",
    ],
  );
});

test("the client parses an item's terms of sale", async (t) => {
  const price = { priceMinor: 100, currency: "USD" };
  const terms = { maxPerCustomer: 2, availableFrom: "2026-01-01T00:00:00.000Z", unit: "g", retired: true };
  const data = { id: 1, name: "Tea", ...price, ...terms, quantity: 3, held: 4, volume: 0 };
  const { client } = await startClientAndService(t, {
    fault: () => ({ kind: "body", body: JSON.stringify({ data }) }),
  });
  const found = await client.item("Tea");
  assert(found.kind === "found");
  const none = { title: undefined, topic: undefined, sku: undefined };
  assert.deepEqual(found.item, { ...data, ...none, maxPerOrder: undefined, availableUntil: undefined });
});

test("the client follows the change feed page by page, and keeps waiting for changes that happen later", async (t) => {
  const { client, service } = await startClientAndService(t, {}, { consistency: "session" });
  await client.order(sampleOrder);
  await client.order(sampleOrder);
  const page = await client.changes();
  assert.deepEqual(
    page.changes.map((change) => change.kind === "order-placed" && change.order.number),
    [0, 1],
  );
  assert.deepEqual(page.changes[0]?.stock, [{ id: 1, quantity: -2, held: 0 }]);

  const numbers: number[] = [];
  for await (const change of client.eachChange({ after: page.changes[0]?.position ?? 0, limit: 7 })) {
    assert(change.kind === "order-placed");
    numbers.push(change.order.number);
    if (numbers.length === 3) break;
    await client.order(sampleOrder);
  }
  assert.deepEqual(numbers, [1, 2, 3]);
  assert.deepEqual(
    service.requests.filter(({ method }) => method === "GET").map(({ path }) => path),
    ["/api/changes", ...[2, 3, 4].map((after) => `/api/changes?limit=7&after=${after}&wait=30`)],
  );
});

test('the client parses each kind of change in the feed, and returns an unknown kind as "other"', async (t) => {
  const at = "2026-01-02T03:04:05.006Z";
  const price = { priceMinor: 100, currency: "USD" };
  const item = { id: 1, name: "Tea", ...price, quantity: 3, held: 2, volume: 0 };
  const lines = [{ id: 1, name: "Tea", quantity: 2, priceMinor: 100 }];
  const hold = { id: "f00d", version: 1, status: "confirmed", lines, totalMinor: 200, currency: "USD", at };
  const about = [
    { kind: "item-added", item },
    { kind: "item-restocked" },
    { kind: "hold-ended", hold: { ...hold, expiresAt: at, endedAt: at, order: 7 } },
    { kind: "units-returned", returned: { number: 7, lines: [{ line: 0, quantity: 1 }], restocked: true } },
    { kind: "customer-erased", orders: [3, 7], changes: [5] },
    { kind: "price-sung" },
  ];
  const stock = [{ id: 1, quantity: 2, held: -2 }];
  const data = about.map((change, i) => ({ id: `9-${i}`, position: 9, at, stock, ...change }));
  const { client } = await startClientAndService(t, {
    fault: () => ({ kind: "body", body: JSON.stringify({ data, next: "9" }) }),
  });
  const { changes, next } = await client.changes({ after: 8 });
  assert.equal(next, "9");
  assert(changes.every((change) => change.position === 9 && change.stock[0]?.held === -2));
  const [added, restocked, ended, returned, erased, unknown] = changes;
  assert(added?.kind === "item-added" && added.item.held === 2);
  assert.equal(restocked?.kind, "item-restocked");
  assert(ended?.kind === "hold-ended" && ended.hold.order === 7 && ended.hold.lines[0]?.quantity === 2);
  assert(returned?.kind === "units-returned");
  assert.deepEqual(returned.returned, about[3]?.returned);
  assert(erased?.kind === "customer-erased");
  assert.deepEqual([erased.orders, erased.changes], [[3, 7], [5]]);
  assert.equal(unknown?.kind, "other");
});

test("cancelling an order returns its units to stock, and a second cancellation is refused", async (t) => {
  const { client } = await startClientAndService(t, {});
  await client.order(sampleOrder);
  const cancelled = await client.cancelOrder(0);
  assert(cancelled.kind === "cancelled");
  assert.equal(cancelled.order.status, "cancelled");
  assert.equal(cancelled.order.cancelledAt, "2026-01-02T03:04:06.007Z");
  const again = await client.cancelOrder(0);
  assert(again.kind === "refused");
  assert.equal(again.reason, "already-cancelled");
  const asked = await client.cancelOrder(0, cancelled.key);
  assert.equal(asked.kind, "cancelled");
  const fish = await client.item("FishCo");
  assert(fish.kind === "found");
  assert.equal(fish.item.quantity, 1_000);
});

test("with session consistency, reads ask for at least the log position that the client has seen; by default they do not", async (t) => {
  const { client, service } = await startClientAndService(t, {}, { consistency: "session" });
  await client.item("FishCo");
  await client.order(sampleOrder);
  await client.item("BoarCo");
  await client.orderByNumber(0);
  await client.items({ limit: 1 });
  assert.equal(client.position, 2);
  assert.deepEqual(
    service.requests.filter(({ method }) => method === "GET").map(({ path }) => path),
    [
      "/api/stocks/FishCo?consistency=stale&atLeast=0",
      "/api/stocks/BoarCo?consistency=stale&atLeast=2",
      "/api/orders/0?consistency=stale&atLeast=2",
      "/api/stocks?limit=1&consistency=stale&atLeast=2",
    ],
  );
  const plain = new BazaarClient({ url: service.url, resource: "stocks" });
  t.after(() => plain.close());
  await plain.item("FishCo");
  assert.equal(service.requests.at(-1)?.path, "/api/stocks/FishCo");
});

test("with session consistency, the client reports `state-lost` once if a restore has lost data that the client saw", async (t) => {
  let lost = true;
  const { client, service } = await startClientAndService(
    t,
    {
      fault: ({ method }) =>
        lost && method === "GET" ? { kind: "status", status: 410, reason: "position-lost" } : undefined,
    },
    { consistency: "session" },
  );
  await client.order(sampleOrder);
  await assert.rejects(client.item("FishCo"), { code: "state-lost", definite: true, status: 410 });
  lost = false;
  await client.item("FishCo");
  assert.match(service.requests.at(-1)?.path ?? "", /atLeast=0$/);
});

test("a 404 for an unknown route throws, instead of reporting a missing item", async (t) => {
  const { client } = await startClientAndService(t, {}, { resource: "toys" });
  await assert.rejects(client.item("FishCo"), { code: "bad-reply", status: 404 });
  await assert.rejects(client.changeItem("FishCo", { delta: 1 }), { code: "bad-reply", definite: true });
});

test("the client fails with `outcome-unknown` if the market answers that the order's idempotency key has expired", async (t) => {
  const { client } = await startClientAndService(t, {
    fault: () => ({
      kind: "status",
      status: 422,
      reason: "idempotency-key-expired",
    }),
  });
  await assert.rejects(client.order(sampleOrder, "long ago"), { code: "outcome-unknown", definite: false });
});

test("placing an order returns the order, its idempotency key and its log position", async (t) => {
  const { client, service } = await startClientAndService(t, {}, { token: "secret" });
  const result = await client.order({ ...sampleOrder, type: "sell" });
  assert(result.kind === "placed");
  assert.equal(result.order.number, 0);
  assert.equal(result.order.side, "sell");
  assert.equal(result.order.totalMinor, 2 * 1_799);
  assert.equal(result.facts.position, 2);
  assert.match(result.key, /^[0-9a-f]{32}$/);
  assert.equal(service.requests[0]?.key, result.key);
  assert.equal(service.requests[0]?.authorization, "Bearer secret");
});

test("a refused order returns its reason and the available quantity instead of throwing", async (t) => {
  const { client } = await startClientAndService(t, { quantity: 1 });
  const result = await client.order(sampleOrder);
  assert(result.kind === "refused");
  assert.equal(result.reason, "insufficient-stock");
  assert.equal(result.available, 1);
  assert.equal(result.facts.status, 409);
});

test("a batch uses one idempotency key and returns a result for each order", async (t) => {
  const { client, service } = await startClientAndService(t, {});
  const result = await client.batch([sampleOrder, { name: "no such", quantity: 1 }, sampleOrder]);
  assert(result.kind === "batch");
  assert.deepEqual(
    result.results.map(({ kind }) => kind),
    ["placed", "refused", "placed"],
  );
  assert.equal(service.requests[0]?.key, result.key);
});

test("an order that is looked up by number equals the acknowledged order", async (t) => {
  const { client } = await startClientAndService(t, {});
  const placed = await client.order(sampleOrder);
  assert(placed.kind === "placed");
  const found = await client.orderByNumber(placed.order.number);
  assert(found.kind === "found");
  assert.deepEqual(found.order, placed.order);
  assert.equal((await client.orderByNumber(7)).kind, "missing");
});

test("the client reads the leader and the cluster's status", async (t) => {
  const { client } = await startClientAndService(t, {});
  assert.deepEqual(await client.leader(), { leader: "order-3", id: 3, port: 1, term: 2 });
  const cluster = await client.cluster();
  assert.equal(cluster.market, "stocks");
  assert.deepEqual(cluster.processes, [{ name: "order-3", role: "order", id: 3, up: true }]);
});

test("a malformed reply throws, and leaves an order's outcome unknown", async (t) => {
  const { client } = await startClientAndService(t, {
    fault: () => ({ kind: "body", body: `{"data":{"name":"FishCo"}}` }),
  });
  await assert.rejects(client.item("FishCo"), { code: "bad-reply", definite: true });
  await assert.rejects(client.order(sampleOrder), { code: "bad-reply", definite: false, body: /FishCo/ });
  await assert.rejects(client.order(sampleOrder), (failure) => !inspect(failure).includes("FishCo"));
});

test("the client sends the caller's X-Request-Id with every retry, and omits an id that is not a valid header value", async (t) => {
  const ids = ["first", "two\nlines", undefined];
  let faults = 1;
  const fault = () => (faults-- > 0 ? ({ kind: "drop-before" } as const) : undefined);
  const { client, service } = await startClientAndService(t, { fault }, { requestId: () => ids.shift() });
  for (let i = 0; i < 3; i++) await client.item("FishCo");
  assert.deepEqual(
    service.requests.map(({ requestId }) => requestId),
    ["first", "first", undefined, undefined],
  );
});
