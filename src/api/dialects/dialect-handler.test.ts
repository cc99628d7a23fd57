/**
 * Tests how a front-end that imitates a published system (a dialect) tells that system's requests from those of
 * Bazaar's own API, and executes them.
 */
import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { present } from "../../lib/assert.ts";
import {
  sendRaw,
  setUpSharedWorld,
  startWorldForTest,
  until,
  type World,
  withIdempotencyKey,
} from "../../processes/frontend/test-support/fake-world.test-support.ts";
import { dialects } from "./all.ts";

interface ReceivedReply {
  readonly status: number;
  readonly headers: Headers;
  readonly text: string;
}

async function fetchReply(world: World, path: string, init?: RequestInit): Promise<ReceivedReply> {
  const reply = await fetch(world.url + path, init);
  return { status: reply.status, headers: reply.headers, text: await reply.text() };
}

/** Sends the body as bytes, so that `fetch` adds no content type. */
function postBytes(world: World, path: string, body: string, type?: string): Promise<ReceivedReply> {
  const headers = type === undefined ? {} : { "content-type": type };
  return fetchReply(world, path, { method: "POST", body: Buffer.from(body), headers });
}

describe("a front-end without a dialect", () => {
  const world = setUpSharedWorld();

  test("names the dialect in the 404 of each of its routes that Bazaar's own API lacks", async () => {
    const known: string[] = [];
    for (const [name, { answers }] of Object.entries(dialects))
      for (const route of Object.keys(answers)) {
        const [method = "", path = ""] = route
          .replace(/:\w+$/, "1")
          .replace(/\?\w+$/, "$&=1")
          .split(" ");
        const { status, text } = await fetchReply(world, path, { method });
        const { error } = JSON.parse(text);
        if (error?.reason !== "not-found") known.push(route);
        else assert.deepEqual([status, /`--dialect (\w+)`/.exec(error.message)?.[1]], [404, name], route);
      }
    assert.deepEqual(
      known.filter((route) => !/ \/(stocks|orders|products|leader)\b/.test(route)),
      [],
    );
  });

  test("names no dialect for a request that no dialect would answer", async () => {
    for (const request of ["GET /nothing", "GET /lookup", "GET /api/heartbeat", "POST /heartbeat"]) {
      const [method = "", path = ""] = request.split(" ");
      const { status, text } = await fetchReply(world, path, { method });
      assert.equal(status, 404, request);
      assert.match(text, /There is nothing at \S+ See \/openapi\.json/, request);
    }
  });
});

describe("a front-end that imitates the Flask stock bazaar", () => {
  const world = setUpSharedWorld({ dialect: "flask", token: "sesame" });

  test("a look-up honors consistency=stale, which its 503 recommends, and ignores other parameters", async () => {
    const ageOf = async (query: string) => {
      const { status, headers, text } = await fetchReply(world, `/stocks?stock_name=FishCo&${query}`);
      assert.deepEqual([status, JSON.parse(text).stock_name], [200, "FishCo"]);
      return headers.get("age");
    };
    assert.notEqual(await ageOf("consistency=stale&broker=me"), null);
    assert.equal(await ageOf("consistency=any&broker=me"), null);
  });

  test("GET /leader is answered in the dialect's format, while GET /api/leader is answered in the API's format", async () => {
    const { port } = (await world.get("/api/leader")).body.data as unknown as { readonly port: number };
    assert.deepEqual(JSON.parse((await fetchReply(world, "/leader")).text), { leader: port });
  });

  test("requests that match none of the imitated system's routes are answered by Bazaar's own API", async () => {
    assert.equal((await world.get("/stocks/FishCo")).body.data.name, "FishCo");
    assert.equal((await world.get("/stocks?limit=3")).body.list.length, 3);
    assert.equal((await world.get("/orders")).status, 401);
    assert.equal((await fetchReply(world, "/rm")).status, 404);
  });

  test("reads JSON that is sent as a form or without a type, and ignores unknown fields", async () => {
    const order = `{"stock_name":"FishCo","trade_type":"buy","quantity":"2","broker":"me"}`;
    for (const type of [undefined, "application/x-www-form-urlencoded", "application/json"]) {
      const { status, text } = await postBytes(world, "/orders", order, type);
      assert.equal(status, 200, text);
    }
    assert.equal(world.market.orders.at(-1)?.lines[0]?.quantity, 2);
    assert.equal((await postBytes(world, "/orders", order, "text/csv")).status, 415);
    assert.equal((await postBytes(world, "/api/orders", order)).status, 415);
  });

  test("a body that is not a JSON object, or an order without a stock name, gets a 400 that says why", async () => {
    for (const body of ["[]", "null", "7", "{", ""]) {
      const { status, text } = await postBytes(world, "/orders", body);
      assert.equal(status, 400);
      assert.match(text, /"message":"the body must be/i);
    }
    const nameless = await postBytes(world, "/orders", "{}");
    assert.deepEqual([nameless.status, nameless.headers.get("bazaar-reason")], [400, "malformed"]);
    assert.match(nameless.text, /^{"order_no":-1,"message":"stock_name must/);
  });

  test("a malformed order is told the name that the invalid field has in Flask's API", async () => {
    for (const [field, order] of [
      ["stock_name", { name: "FishCo", quantity: 1 }],
      ["stock_name", { stock_name: "", trade_type: "Buy", quantity: 1 }],
      ["trade_type", { stock_name: "FishCo", trade_type: "lend", quantity: 1 }],
      ["quantity", { stock_name: "FishCo", trade_type: "Buy", quantity: 0 }],
      ["quantity", { stock_name: "FishCo", quantity: 0 }],
    ] as const) {
      const { status, text } = await postBytes(world, "/orders", JSON.stringify(order));
      assert.equal(status, 400, text);
      assert.match(JSON.parse(text).message, new RegExp(`^${field} must`));
    }
  });

  test("an order lookup without a token shows the trade type as the client spelled it, but hides the order's reference", async () => {
    const first = world.market.orders.length;
    await postBytes(world, "/orders", `{"stock_name":"FishCo","trade_type":"Buy","quantity":2}`);
    const order = { name: "FishCo", quantity: 1, reference: "for Obelix", customer: "Getafix" };
    await world.post("/api/orders", order);
    const shown = { stock_name: "FishCo", trade_type: "Buy", quantity: 2 };
    for (const [i, data] of [shown, { ...shown, trade_type: "buy", quantity: 1 }].entries()) {
      const { text } = await fetchReply(world, `/orders?order_no=${first + i}`);
      assert.deepEqual(JSON.parse(text), { data: { order_no: first + i, ...data } });
    }
    assert.doesNotMatch((await fetchReply(world, `/api/orders/${first}`)).text, /reference/);
  });

  test("documents both the dialect and the API in OpenAPI", async () => {
    const { info, servers } = JSON.parse((await fetchReply(world, "/openapi.json")).text);
    assert.match(info.description, /GET \/rm\?stock_name/);
    assert.deepEqual(servers, [{ url: "/api" }]);
  });
});

describe("a front-end that imitates the book store Pygmy", () => {
  const world = setUpSharedWorld({ dialect: "pygmy" });

  test("look-ups and searches honor consistency=stale, which their 503 recommends", async () => {
    for (const path of ["/lookup?item=1", "/query?item=1", "/search?topic=ds", "/query?topic=ds"]) {
      assert.equal((await fetchReply(world, path)).headers.get("age"), null, path);
      assert.notEqual((await fetchReply(world, `${path}&consistency=stale`)).headers.get("age"), null, path);
    }
  });

  test("GET /buy places an order, while HEAD, POST or OPTIONS /buy and GET /api/buy get a 404", async () => {
    const { length } = world.market.orders;
    for (const method of ["HEAD", "POST", "OPTIONS"])
      assert.equal((await fetchReply(world, "/buy?item=1", { method })).status, 404);
    assert.equal((await fetchReply(world, "/api/buy?item=1")).status, 404);
    assert.equal(world.market.orders.length, length);
    assert.equal((await fetchReply(world, "/buy?item=1")).text, "Bought FishCo");
    assert.equal((await fetchReply(world, "/buy?item=BoarCo")).text, "Bought BoarCo");
    assert.equal(world.market.orders.length, length + 2);
  });

  test("requests that are pipelined behind a request that closes the connection are not executed", async () => {
    const { length } = world.market.orders;
    const buy = "GET /buy?item=1 HTTP/1.1\r\nHost: a\r\n\r\n";
    const order =
      'POST /api/orders HTTP/1.1\r\nHost: a\r\nContent-Type: application/json\r\nContent-Length: 30\r\n\r\n{"name":"FishCo","quantity":1}';
    assert.equal((await sendRaw(world.port, buy + buy + order)).match(/^HTTP/gm)?.length, 1);
    assert.equal(world.market.orders.length, length + 1);
  });

  test("GET /buy reports the same book title as GET /lookup, even if the item's title field differs from its name", async () => {
    const item = { name: "Dune", title: "Dune, the first book", priceMinor: 100, quantity: 1 };
    const { id } = (await world.post("/api/stocks", item)).body.data as unknown as { readonly id: number };
    const { books } = JSON.parse((await fetchReply(world, `/lookup?item=${id}`)).text);
    assert.equal((await fetchReply(world, `/buy?item=${id}`)).text, `Bought ${books[0].title}`);
  });

  test("GET /buy returns an idempotency key, and repeating the request with that key replays the reply without a second order", async () => {
    const { length } = world.market.orders;
    const first = await fetchReply(world, "/buy?item=2");
    const key = present(first.headers.get("idempotency-key"), "the reply's key");
    const again = await fetchReply(world, "/buy?item=2", { headers: withIdempotencyKey(key) });
    assert.deepEqual([again.text, again.headers.get("idempotent-replayed")], [first.text, "true"]);
    assert.equal(world.market.orders.length, length + 1);
  });

  test("POST /update refuses an invalid cost or delta with a 400 that names the invalid field", async () => {
    for (const [body, field] of [
      [`{"cost":1.234}`, "priceMinor"],
      [`{"cost":-1}`, "priceMinor"],
      [`{"cost":"7"}`, "priceMinor"],
      [`{"delta":0.5}`, "delta"],
    ] as const) {
      const { status, text } = await postBytes(world, "/update?item=1", body);
      assert.equal(status, 400, text);
      assert.match(text, new RegExp(`"message":"${field} must be`));
    }
    assert.equal(
      (await postBytes(world, "/update?item=1", "{}")).text,
      (await fetchReply(world, "/lookup?item=1")).text,
    );
  });

  test("GET /buy answers 404 for an unknown item id, and for an id with a leading zero", async () => {
    const { length } = world.market.orders;
    for (const item of ["99", "01", "0"]) {
      const { status, text } = await fetchReply(world, `/buy?item=${item}`);
      assert.equal(status, 404);
      assert.match(text, /item-not-found/);
    }
    assert.equal(world.market.orders.length, length);
  });

  test("ignores a slash at the end of a path", async () => {
    assert.equal((await fetchReply(world, "/heartbeat/")).text, "Heartbeat successful!");
    assert.equal((await fetchReply(world, "/invalidate/?topic=a/")).text, "Successfully invalidated topic");
  });
});

test("the toy store's look-up honors consistency=stale, which its 503 recommends", async (t) => {
  const world = await startWorldForTest(t, { dialect: "toystore" });
  const { status, headers } = await fetchReply(world, "/products/FishCo?consistency=stale");
  assert.deepEqual([status, headers.has("age")], [200, true]);
});

describe("a dialect's order query", { concurrency: true }, () => {
  const [name, type, quantity] = ["FishCo", "buy", 2];
  for (const [dialect, path, shown] of [
    ["asterix", "/orders/", { data: { number: 0, name, type, quantity } }],
    ["toystore", "/orders/", { number: 0, name, qty: quantity }],
    ["flask", "/orders?order_no=", { data: { order_no: 0, stock_name: name, trade_type: type, quantity } }],
  ] as const)
    test(`of ${dialect} shows only what never changes, and needs a leader only to call an order unknown`, async (t) => {
      const world = await startWorldForTest(t, { dialect, replicas: 3 });
      const query = async (number: number) => JSON.parse((await fetchReply(world, `${path}${number}`)).text);
      const lagAt = (position: typeof world.market.position | undefined): void => {
        for (const replica of world.replicas.slice(0, 2)) replica.laggingPosition = position;
      };
      lagAt(world.market.position);
      assert.equal((await world.post("/api/orders", { name, quantity })).status, 200);
      for (const _ of world.replicas) assert.deepEqual(await query(0), shown);
      lagAt(undefined);
      assert.equal((await world.post("/api/orders/0/cancel", {})).status, 200);
      world.replicas[2]?.lead(1, undefined, false);
      await until("nobody leads", () =>
        world.events.some((event) => event.kind === "leader-seen" && event.leader === null),
      );
      const [known, unknown, inApi] = await Promise.all([query(0), query(1), world.get("/api/orders/0")]);
      assert.deepEqual([known, unknown.error.code, inApi.status], [shown, 503, 503]);
      // With a leader, the front-end shuts down faster.
      world.replicas[2]?.lead(2, 3, true);
    });
});

describe("a front-end that imitates Asterix and Double Trouble", () => {
  const world = setUpSharedWorld({
    dialect: "asterix",
    catalogs: 1,
    cache: 8,
    prepare: ({ leases }) => {
      leases.remainingMs = 2_000;
    },
  });

  test("replies spell an item's name as the client did, or as stored if the item was requested by id", async () => {
    assert.equal((await world.get("/stocks/fishCO")).body.data.name, "fishCO");
    assert.equal((await world.get("/stocks/1")).body.data.name, "FishCo");
    assert.equal((await world.post("/orders", { name: "FISHCO", quantity: 1 })).body.data.name, "FISHCO");
    const lines = [{ name: "boarco" }, { id: 1 }].map((item) => ({ ...item, quantity: 1 }));
    const { data } = (await world.post("/orders", { lines, reference: "r1" })).body;
    const names = (data.lines as readonly { readonly name: string }[]).map(({ name }) => name);
    assert.deepEqual([data.reference, ...names], ["r1", "boarco", "FishCo"]);
  });

  test("GET /stocks/:name accepts and refuses the same query parameters as the API, and a malformed %-escape gets a 400", async () => {
    assert.notEqual((await world.get("/stocks/FishCo?consistency=stale")).headers.get("age"), null);
    assert.equal((await world.get("/stocks/FishCo?fresh=1")).status, 400);
    const { status, text } = await fetchReply(world, "/cache_invalid/%ZZ");
    assert.equal(status, 400);
    assert.match(text, /malformed %-escape/);
  });

  test("after GET /cache_invalid evicts an item, the next read of that item misses the cache and the one after it hits", async () => {
    const cacheOf = async (name: string) => (await world.get(`/stocks/${name}`)).headers.get("x-cache");
    let tries = 0;
    while ((await cacheOf("FishCo")) !== "hit") assert.ok(++tries < 2_000, "it is never kept");
    await fetchReply(world, "/cache_invalid/BoarCo");
    assert.equal(await cacheOf("FishCo"), "hit");
    await fetchReply(world, "/cache_invalid/FISHco");
    assert.equal(await cacheOf("FishCo"), "miss");
    assert.equal(await cacheOf("FishCo"), "hit");
  });
});

test("an order with an unknown outcome gets a 500 whose headers give the reason and an idempotency key for a safe retry", async (t) => {
  const world = await startWorldForTest(t, { dialect: "toystore" });
  const replica = present(world.replicas[0], "the leader");
  replica.corruptsReplyTo = ({ kind }) => kind === "place";
  const order = `{"name":"FishCo","qty":1}`;
  const unknown = await postBytes(world, "/orders", order);
  replica.corruptsReplyTo = () => false;
  assert.deepEqual([unknown.status, JSON.parse(unknown.text)], [500, { error: "Internal Server Error" }]);
  assert.equal(unknown.headers.get("bazaar-reason"), "outcome-unknown");
  const key = present(unknown.headers.get("idempotency-key"), "the reply's key");
  const again = await fetchReply(world, "/orders", {
    method: "POST",
    body: Buffer.from(order),
    headers: withIdempotencyKey(key),
  });
  assert.equal(again.headers.get("idempotent-replayed"), "true");
  assert.equal(world.market.orders.length, 1);
});

test("when imitating a published system, a front-end keeps HTTP connections alive only if that system did, except under /api", async (t) => {
  for (const [dialect, path, replies] of [
    ["asterix", "/orders/0", 2],
    ["toystore", "/orders/0", 1],
    ["pygmy", "/heartbeat", 1],
    ["flask", "/orders?order_no=0", 1],
  ] as const) {
    const world = await startWorldForTest(t, { dialect });
    const answered = async (path: string): Promise<number | undefined> => {
      const first = `GET ${path} HTTP/1.1\r\nHost: a\r\nConnection: keep-alive\r\n\r\n`;
      const last = "GET /livez HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n";
      return (await sendRaw(world.port, first + last)).match(/^HTTP/gm)?.length;
    };
    assert.deepEqual([await answered(path), await answered("/api/orders/0")], [replies, 2], dialect);
  }
});
