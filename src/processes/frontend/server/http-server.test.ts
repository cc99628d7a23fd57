/** Tests a front-end's HTTP API while all its replicas work. */
import assert from "node:assert/strict";
import { describe, test } from "node:test";
import {
  setUpSharedWorld,
  startWorldForTest,
  statusAndReason,
  stocks,
  untilKeyExpired,
  type World,
  withIdempotencyKey,
} from "../test-support/fake-world.test-support.ts";

const fishOrder = { name: "FishCo", quantity: 1 };
const fishBatch = { orders: [fishOrder] };

/** Fetches all pages of a list by following each page's reference to the next. */
async function fetchAllPages(world: World, path: string, parameter: string) {
  const found = [];
  for (let next: string | undefined = ""; next !== undefined;) {
    const { body } = await world.get(`${path}${next && `&${parameter}=${next}`}`);
    found.push(...body.list);
    next = body.next;
  }
  return found;
}

describe("a front-end", () => {
  const world = setUpSharedWorld();

  test("sells an item, and shows the order and the item's new stock", async () => {
    const { body: earlier } = await world.get("/stocks/LanternWorks");
    const placed = await world.post("/orders", { name: "lanternworks", quantity: 3 });
    const { transaction_number, ...facts } = placed.body.data;
    assert.deepEqual([placed.status, facts.name, facts.total], [200, "LanternWorks", 37.05]);
    assert.match(placed.headers.get("idempotency-key") ?? "", /^bz-\d+-\d+-[0-9a-f]{8}$/);
    const number = facts.order_number;
    assert.deepEqual([transaction_number, facts.number], [number, number]);
    const order = await world.get(`/orders/${number}`);
    assert.deepEqual(order.body.data, facts);
    const item = await world.get("/stocks/LanternWorks");
    assert.equal(item.body.data.quantity, earlier.data.quantity - 3);
    assert.equal(item.headers.get("x-cache"), "bypass");
    for (const { headers } of [order, item])
      assert.equal(headers.get("bazaar-position"), placed.headers.get("bazaar-position"));
  });

  test("finds an item by id, by percent-encoded name or in any letter case, and replies with its stored name", async () => {
    for (const spelling of ["1", "%31", "FishCo", "%46ISHCO", "fishco"])
      assert.equal((await world.get(`/stocks/${spelling}`)).body.data.name, "FishCo", spelling);
    const init = { method: "PATCH", headers: { "content-type": "application/json" }, body: '{"delta":1}' };
    assert.equal((await world.get("/stocks/fishco", init)).body.data.name, "FishCo");
    assert.equal((await world.get("/stocks/FishCo?consistency=stale")).headers.get("age"), "0");
  });

  test("rejects numbers with leading zeros, signs or exponents in paths and query parameters", async () => {
    const init = { method: "PATCH", headers: { "content-type": "application/json" }, body: '{"delta":-5}' };
    const before = (await world.get("/stocks/1")).body.data.quantity;
    for (const id of ["0001", "01", "%301", "+1", "%201", "1%20", "1e0", "1.0", "0x1", "-1", "00", "0"]) {
      assert.equal((await world.get(`/stocks/${id}`)).status, 404, id);
      assert.equal((await world.get(`/stocks/${id}`, init)).status, 404, id);
    }
    assert.equal((await world.get("/stocks/1")).body.data.quantity, before);
    assert.equal((await world.get("/orders/0")).status, 200);
    for (const number of ["00", "000", "%300", "007"]) {
      assert.deepEqual(
        statusAndReason(await world.get(`/orders/${number}`)),
        [404, "order-not-found"],
        number,
      );
      assert.equal((await world.post(`/orders/${number}/cancel`, {})).status, 404, number);
    }
    for (const number of ["+1", "%201", "1e0", "1.0", "-1"])
      assert.equal((await world.get(`/orders/${number}`)).status, 400, number);
    for (const name of ["limit", "after", "before", "atLeast"]) {
      assert.equal((await world.get(`/orders?${name}=1`)).status, 200);
      for (const value of ["01", "+1", "%2B1", "%201", "1%20", "1e0", "1.0", ""])
        assert.equal((await world.get(`/orders?${name}=${value}`)).status, 400, `${name}=${value}`);
    }
    const { body } = await world.get("/orders?limit=007");
    const message = 'limit must be an integer from 1 to 1000, without leading zeros; got "007"';
    assert.equal(body.error?.message, message);
  });

  test("returns no items for a search that is only whitespace", async () => {
    for (const q of ["%20", "%E2%80%8B"])
      assert.deepEqual((await world.get(`/stocks?q=${q}`)).body.list, [], q);
  });

  test("sells items by sku, whether or not the sku is numeric", async () => {
    const sku = "4006381333931";
    const pen = { name: "Pen", priceMinor: 250, quantity: 10, sku };
    const added = await world.post("/stocks", pen);
    assert.equal(added.body.data.sku, sku);
    assert.deepEqual((await world.get(`/stocks?sku=${sku}`)).body.list, [added.body.data]);
    assert.deepEqual((await world.get("/stocks?sku=0")).body.list, []);
    assert.equal((await world.get("/stocks?sku=0&q=a")).status, 400);
    assert.equal((await world.get(`/stocks/${sku}`)).status, 404);
    assert.equal((await world.post("/orders", { sku, quantity: 3 })).body.data.name, "Pen");
    const lines = [{ sku }, { name: "pen" }].map((item) => ({ ...item, quantity: 1 }));
    assert.equal((await world.post("/orders", { lines })).body.data.lines.length, 2);
    assert.equal((await world.post("/orders", { sku: "0", quantity: 1 })).status, 404);
    assert.deepEqual(statusAndReason(await world.post("/stocks", { ...pen, name: "Other" })), [
      409,
      "sku-taken",
    ]);
    assert.equal((await world.get("/stocks/Pen")).body.data.quantity, 5);
  });

  test("refuses to reuse a batch's idempotency key for a different batch or for a single order", async () => {
    const send = (path: string, body: unknown, key: string) =>
      world.post(path, body, withIdempotencyKey(key));
    const first = await send("/orders/batch", fishBatch, "batch-1");
    assert.equal(first.status, 200);
    const others = [[fishOrder, fishOrder], [{ ...fishOrder, quantity: 2 }]];
    for (const orders of others)
      assert.deepEqual(statusAndReason(await send("/orders/batch", { orders }, "batch-1")), [
        422,
        "idempotency-key-reused",
      ]);
    assert.equal((await send("/orders", fishOrder, "batch-1")).status, 422);
    assert.deepEqual((await send("/orders/batch", fishBatch, '"batch-1"')).body, first.body);
    // A key that the front-end generated for one batch cannot be reused for a different batch either.
    const issued = (await world.post("/orders/batch", fishBatch)).headers.get("idempotency-key") ?? "";
    assert.equal((await send("/orders/batch", { orders: others[1] }, issued)).status, 422);
    const own = await send("/orders", fishOrder, "batch-1/0");
    assert.equal(own.body.data.order_number, (first.body.list[0]?.data?.order_number ?? 0) + 2);
  });

  test("replays the answer for the same idempotency key and body, and refuses a different body", async () => {
    const first = await world.post("/orders", fishOrder, withIdempotencyKey("my-key"));
    const again = await world.post("/orders", fishOrder, withIdempotencyKey("my-key"));
    assert.deepEqual(again.body, first.body);
    assert.equal(first.headers.get("idempotency-key"), "my-key");
    const replayed = [first, again].map(({ headers }) => headers.get("idempotent-replayed"));
    assert.deepEqual(replayed, [null, "true"]);
    const other = await world.post("/orders", { ...fishOrder, quantity: 2 }, withIdempotencyKey("my-key"));
    assert.deepEqual(statusAndReason(other), [422, "idempotency-key-reused"]);
  });

  test("replays a refusal for the same idempotency key, even if there is enough stock by then", async () => {
    const order = { name: "QuarryBank", quantity: 101 };
    const first = await world.post("/orders", order, withIdempotencyKey("refused-key"));
    const { code, reason, message, plainMessage, ...facts } = first.body.error ?? assert.fail("no error");
    assert.deepEqual([first.status, code, reason], [409, 409, "insufficient-stock"]);
    assert.deepEqual(facts, { name: "QuarryBank", line: 0, requested: 101, available: 100 });
    assert.match(message, /Only 100 of "QuarryBank" .* use a new Idempotency-Key: this one keeps/);
    const keyless = await world.post("/orders", order);
    assert.equal(plainMessage, keyless.body.error?.message);
    assert.doesNotMatch(keyless.body.error?.message ?? "", /Idempotency-Key/);
    const restocked = await world.post("/orders", { name: "QuarryBank", quantity: 1, type: "sell" });
    assert.equal(restocked.status, 200);
    const again = await world.post("/orders", order, withIdempotencyKey("refused-key"));
    assert.equal(again.headers.get("idempotent-replayed"), "true");
    assert.deepEqual(again.body, first.body);
    assert.equal((await world.post("/orders", order, withIdempotencyKey("new-key"))).status, 200);
  });

  test("an order sent without an idempotency key gets a generated one, which replays the reply until it expires", async () => {
    const placeTwice = async () => {
      const first = await world.post("/orders", fishOrder);
      const key = first.headers.get("idempotency-key") ?? "";
      return { first, key, again: await world.post("/orders", fishOrder, withIdempotencyKey(key)) };
    };
    let twice = await placeTwice();
    // An idempotency key that the front-end generated expires about a second after its reply was delivered. On a busy
    // machine that can happen between the two requests, so try again.
    while (twice.again.body.error?.reason === "idempotency-key-expired") twice = await placeTwice();
    assert.equal(twice.again.headers.get("idempotent-replayed"), "true");
    assert.deepEqual(twice.again.body, twice.first.body);
    const batch = await world.post("/orders/batch", fishBatch, withIdempotencyKey(twice.key));
    assert.deepEqual(statusAndReason(batch), [422, "idempotency-key-reused"]);
    assert.equal((await world.post("/orders", fishOrder, withIdempotencyKey("bz-1-1-00000000"))).status, 400);
    const key = (await world.post("/orders", fishOrder)).headers.get("idempotency-key") ?? "";
    await untilKeyExpired(world, key);
    const late = await world.post("/orders", fishOrder, withIdempotencyKey(key));
    assert.deepEqual(statusAndReason(late), [422, "idempotency-key-expired"]);
  });

  test("returns an order's number as both `number` and `order_number` in every kind of reply", async () => {
    const { body: placed } = await world.post("/orders", fishOrder);
    const { number } = placed.data;
    const shown = [
      placed.data,
      (await world.get(`/orders/${number}`)).body.data,
      (await world.get("/orders?limit=1")).body.list[0],
      (await world.post(`/orders/${number}/cancel`, {})).body.data,
    ];
    for (const data of shown) assert.deepEqual([data?.number, data?.order_number], [number, number]);
    const [one] = (await world.post("/orders/batch", fishBatch)).body.list;
    assert.deepEqual([one?.data?.number, one?.data?.order_number], [number + 1, number + 1]);
  });

  test("returns a result for each order in a batch, and the same results when the batch is repeated with its idempotency key", async () => {
    const orders = [
      fishOrder,
      { name: "nix", quantity: 1 },
      { lines: [{ id: 2, quantity: 1, maxPriceMinor: 1 }] },
      { lines: [{ id: 2, quantity: 1, minPriceMinor: 1 }], type: "sell" },
    ];
    const first = await world.post("/orders/batch", { orders }, withIdempotencyKey("batch"));
    const reasons = first.body.list.map((slot) => slot.error?.reason ?? slot.data?.status);
    assert.deepEqual(reasons, ["filled", "item-not-found", "price-changed", "filled"]);
    const again = await world.post("/orders/batch", { orders }, withIdempotencyKey("batch"));
    assert.equal(again.headers.get("idempotent-replayed"), "true");
    assert.deepEqual(again.body, first.body);
    const two = { orders: orders.slice(0, 2) };
    const fresh = await world.post("/orders/batch", two);
    const key = fresh.headers.get("idempotency-key") ?? "";
    assert.match(key, /^bz-\d+-\d+-2-[0-9a-f]{8}$/);
    assert.deepEqual((await world.post("/orders/batch", two, withIdempotencyKey(key))).body, fresh.body);
  });

  test("refuses an order with `price-changed` if the price is outside its `maxPriceMinor` or `minPriceMinor`", async () => {
    const { priceMinor } = (await world.get("/stocks/FishCo")).body.data;
    const limits = [
      [{ maxPriceMinor: priceMinor - 1 }, "price-changed"],
      [{ maxPriceMinor: priceMinor }, undefined],
      [{ type: "sell", minPriceMinor: priceMinor + 1 }, "price-changed"],
    ] as const;
    for (const [limit, reason] of limits)
      assert.equal((await world.post("/orders", { ...fishOrder, ...limit })).body.error?.reason, reason);
  });

  test("adds an item once per idempotency key, and then finds it by name and by topic", async () => {
    const item = { name: "Fox/Den & Söhne", priceMinor: 150, quantity: 7, topic: "woods" };
    const added = await world.post("/stocks", item, withIdempotencyKey("add-1"));
    assert.deepEqual([added.status, added.body.data.price], [200, 1.5]);
    const again = await world.post("/stocks", item, withIdempotencyKey("add-1"));
    assert.deepEqual(again.body, added.body);
    assert.equal(again.headers.get("idempotent-replayed"), "true");
    assert.deepEqual(statusAndReason(await world.post("/stocks", item)), [409, "name-taken"]);
    assert.deepEqual((await world.get(`/stocks/${encodeURIComponent(item.name)}`)).body, added.body);
    assert.deepEqual((await world.get("/stocks?topic=WOODS")).body.list, [added.body.data]);
  });

  test("refuses a new item whose name differs from an existing one only in whitespace or invisible characters", async () => {
    const item = { name: "Чай  с\u00a0лимоном ", priceMinor: 150, quantity: 7 };
    const added = await world.post("/stocks", item);
    assert.equal(added.body.data.name, "Чай с лимоном");
    for (const name of ["Чай с лимоном", "\tЧай с  лимоном", item.name])
      assert.deepEqual(statusAndReason(await world.post("/stocks", { ...item, name })), [409, "name-taken"]);
    const hidden = await world.post("/stocks", { ...item, name: "Fish\u200bCo" });
    assert.equal(hidden.status, 400);
    assert.match(hidden.body.error?.message ?? "", /U\+200B ZERO WIDTH SPACE/);
    const lost = await world.get("/stocks/Fish%E2%80%8BCo");
    assert.match(lost.body.error?.message ?? "", /^There is no item .* U\+200B ZERO WIDTH SPACE/);
    assert.equal((await world.get(`/stocks/${encodeURIComponent(item.name)}`)).body.data.quantity, 7);
    const listed = await world.get(`/stocks?q=${encodeURIComponent("ЛИМОН")}`);
    assert.deepEqual(listed.body.list, [added.body.data]);
  });

  test("accepts a body that begins with a byte order mark", async () => {
    assert.equal((await world.post("/orders", '\ufeff{"name":"FishCo","quantity":1}')).status, 200);
  });

  test("pages through all items and orders, even if a replica returns fewer rows than the page size", async () => {
    for (let i = 0; i < 5; i++)
      await world.post("/orders", {
        name: "MossAndMoor",
        quantity: 1,
        customer: "carla",
        reference: `r${i}`,
      });
    for (const rowsMax of [Number.POSITIVE_INFINITY, 2]) {
      world.market.rowsMax = rowsMax;
      const items = await fetchAllPages(world, "/stocks?limit=4", "after");
      const names = stocks.items.map(({ name }) => name);
      assert.deepEqual(
        items.slice(0, 10).map(({ name }) => name),
        names,
      );
      const orders = await fetchAllPages(world, "/orders?customer=carla&name=mossandmoor&limit=3", "before");
      assert.deepEqual(
        orders.map(({ reference }) => reference),
        ["r4", "r3", "r2", "r1", "r0"],
      );
    }
    world.market.rowsMax = Number.POSITIVE_INFINITY;
  });

  test("serves /leader, /cluster, the health checks, /metrics and the OpenAPI description", async () => {
    const leader = await world.get("/leader");
    assert.deepEqual([leader.body.data.leader, leader.body.data.term], ["order-1", 1]);
    assert.equal((await world.get("/cluster")).body.data.engine, "embedded");
    assert.equal((await world.get("/livez")).status, 200);
    assert.equal((await world.get("/readyz")).status, 200);
    const metrics = await (await fetch(`${world.url}/metrics`)).text();
    assert.match(
      metrics,
      /^bazaar_orders_total\{process="frontend-1",role="frontend",outcome="placed"\} [1-9]/m,
    );
    const api = (await (await fetch(`${world.url}/openapi.json`)).json()) as {
      paths: Record<string, object>;
    };
    assert.deepEqual(Object.keys(api.paths["/orders"] ?? {}), ["post", "get"]);
    const page = await fetch(`${world.url}/openapi.html`);
    assert.equal(page.headers.get("content-type"), "text/html; charset=utf-8");
    assert.match(page.headers.get("content-security-policy") ?? "", /^default-src 'none'/);
    assert.doesNotMatch(await page.text(), /https?:/, "it works without the internet");
    assert.equal((await fetch(`${world.url}/stocks/FishCo`, { method: "HEAD" })).status, 200);
  });

  test("a read with the parameter `atLeast` waits until the market has reached that log position", async () => {
    const { position } = world.market;
    assert.equal((await world.get(`/stocks/FishCo?atLeast=${position}`)).status, 200);
    const later = world.get(`/stocks/FishCo?atLeast=${position + 1}`);
    await world.post("/orders", fishOrder);
    assert.equal((await later).status, 200);
  });
});

describe("a front-end that is configured with an API token", () => {
  const world = setUpSharedWorld({ token: "sesame", guardsSells: true });
  const bearer = { authorization: "Bearer sesame" };

  test("requires the token to change items and to list orders", async () => {
    const item = { name: "new", priceMinor: 1, quantity: 1 };
    for (const path of ["/orders", "/api/orders"]) {
      const none = await world.get(path);
      assert.deepEqual(statusAndReason(none), [401, "unauthorized"]);
      assert.equal(none.headers.get("www-authenticate"), 'Bearer realm="bazaar"');
      const wrong = await world.get(path, { headers: { authorization: "Bearer open" } });
      assert.deepEqual(statusAndReason(wrong), [401, "invalid-token"]);
      assert.equal(wrong.headers.get("www-authenticate"), 'Bearer realm="bazaar", error="invalid_token"');
      assert.equal((await world.get(path, { headers: bearer })).status, 200);
    }
    assert.equal((await world.post("/stocks", item)).status, 401);
    assert.equal((await world.post("/stocks", item, { authorization: "bearer sesame" })).status, 200);
  });

  test("shows an order's customer only to clients with the API token or the order's secret", async () => {
    const body = { ...fishOrder, customer: "Ada", reference: "r-1" };
    const { data: placed } = (await world.post("/orders", body, withIdempotencyKey("k"))).body;
    const { data: again } = (await world.post("/orders", body, withIdempotencyKey("k"))).body;
    assert.match(placed.secret, /^[0-9a-f]{32}$/);
    assert.equal(again.secret, placed.secret);
    const { secret, transaction_number: _, customer, reference, ...open } = placed;
    assert.deepEqual([customer, reference], ["Ada", "r-1"]);
    const path = `/orders/${placed.number}`;
    // A wrong token is ignored, because this call does not require a token.
    for (const headers of [{}, { authorization: "Bearer other" }] as Record<string, string>[])
      assert.deepEqual((await world.get(path, { headers })).body.data, open);
    const entitled = [
      await world.get(`${path}?secret=${secret}`),
      await world.get(path, { headers: { "order-secret": secret } }),
      await world.get(path, { headers: bearer }),
    ];
    for (const { body } of entitled) assert.deepEqual(body.data, { ...open, customer, reference });
    const other = (await world.post("/orders", { ...body, customer: "Bob" })).body.data;
    assert.equal((await world.get(`${path}?secret=${other.secret}`)).status, 403);
    const batch = await world.post("/orders/batch", { orders: [body] });
    assert.match(batch.body.list[0]?.data?.secret ?? "", /^[0-9a-f]{32}$/);
  });

  test("lets everybody buy and read items, but with `--guard-sells` requires the API token for sell orders", async () => {
    const sell = { ...fishOrder, type: "sell" };
    const lines = { lines: [{ id: 1, quantity: 1 }], type: "sell" };
    assert.equal((await world.post("/orders", fishOrder)).status, 200);
    assert.equal((await world.post("/orders/batch", { orders: [fishOrder, fishOrder] })).status, 200);
    for (const path of ["/stocks/FishCo", "/stocks"]) assert.equal((await world.get(path)).status, 200);
    const { length } = world.market.orders;
    for (const path of ["/orders", "/api/orders?"]) {
      for (const order of [sell, lines])
        assert.deepEqual(statusAndReason(await world.post(path, order)), [401, "unauthorized"]);
      const wrong = await world.post(path, sell, { authorization: "Bearer open" });
      assert.deepEqual(statusAndReason(wrong), [401, "invalid-token"]);
    }
    assert.equal((await world.post("/orders/batch", { orders: [fishOrder, sell] })).status, 401);
    assert.equal(world.market.orders.length, length, "nothing of it happened");
    assert.equal((await world.post("/orders", sell, bearer)).status, 200);
    assert.equal((await world.post("/orders/batch", { orders: [fishOrder, lines] }, bearer)).status, 200);
  });
});

test("`bazaar_errors_total` counts every error by its reason, including the errors of orders inside a batch", async (t) => {
  const world = await startWorldForTest(t);
  const tooMany = { name: "FishCo", quantity: 1_000_000 };
  assert.equal((await world.post("/orders", tooMany)).status, 409);
  assert.equal((await world.post("/orders/batch", { orders: [tooMany, fishOrder, tooMany] })).status, 200);
  assert.equal((await world.get("/nothing")).status, 404);
  const page = await (await fetch(`${world.url}/metrics`)).text();
  for (const [reason, count] of Object.entries({ "insufficient-stock": 3, "not-found": 1, internal: 0 }))
    assert.match(page, new RegExp(`^bazaar_errors_total\\{.*reason="${reason}"\\} ${count}$`, "m"));
});
