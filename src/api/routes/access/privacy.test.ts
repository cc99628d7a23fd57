import assert from "node:assert/strict";
import { describe, type TestContext, test } from "node:test";
import { parseItem } from "../../../client/parse.ts";
import { parseSale } from "../../../client/parsers.generated.ts";
import { operationalRoutes } from "../../../processes/frontend/server/operations.ts";
import type { WorldOptions } from "../../../processes/frontend/test-support/fake-world.test-support.ts";
import { bodyWithLines, shopFor } from "../../../processes/frontend/test-support/shop.test-support.ts";
import { featureApis } from "../index.ts";
import { openLiveStream } from "../live/page.test-support.ts";
import {
  addKey,
  bearer,
  buyerTokenHeaders,
  jsonRequest,
  localTokenHeaders,
  setAccess,
} from "./access.test-support.ts";

type Headers = Record<string, string>;

/**
 * Starts a market that requires API keys and has a cache. Its product "Air" has the hidden variant "Secret" and the
 * visible variant "Plain".
 */
async function startShopWithHiddenItem(t: TestContext, options?: WorldOptions) {
  const prepare: WorldOptions["prepare"] = (replica) => {
    replica.leases.remainingMs = 600_000;
  };
  const shop = await shopFor(t, { cache: 64, prepare, ...options });
  const admin = (request: string, body?: object) => shop.ok(request, body, localTokenHeaders);
  const variant = { priceMinor: 100, quantity: 5, topic: "shoes", product: "Air" };
  const { id } = await admin("POST /stocks", {
    ...variant,
    name: "Secret",
    sku: "s-1",
    options: { size: "1" },
    hidden: true,
  });
  await admin("POST /stocks", { ...variant, name: "Plain", options: { size: "2" } });
  const buyer = await buyerTokenHeaders(await addKey(shop.world, "checkout"), "ann");
  await setAccess(shop.world, { kind: "shop", requestsPerBuyer: 0, requestsPerAddress: 0 });
  const read = async (path: string, headers: Headers = {}) =>
    (await fetch(shop.world.url + path, { headers })).text();
  const warm = async (path: string, headers: Headers = {}) => {
    for (let isHit = false; !isHit;)
      isHit = (await shop.world.get(path, { headers })).headers.get("x-cache") === "hit";
  };
  return { ...shop, id, buyer, admin, read, warm };
}

describe("hidden items and hidden sales figures", { concurrency: true }, () => {
  test("no read shows a hidden item to strangers or buyers, even after an admin's request has filled the cache", async (t) => {
    const { id, buyer, admin, read, warm, send, ok, refused } = await startShopWithHiddenItem(t);
    await admin("POST /stocks", {
      name: "Secret draft",
      priceMinor: 1,
      quantity: 1,
      retired: true,
      hidden: true,
    });
    await admin("POST /sales", { name: "drop", items: ["Secret", "Plain"] });
    const pages = ["", "?topic=shoes", "?product=Air"].map((query) => `/stocks${query}`);
    const others = [
      `/${id}`,
      `/${id}?consistency=stale`,
      "?q=secr",
      "?sku=s-1",
      "?sort=name",
      "?maxQuantity=5",
    ];
    const paths = [...pages, ...others.map((rest) => `/stocks${rest}`), "/sales/drop"];
    for (const path of [...pages, "/stocks/Secret"]) await warm(path, localTokenHeaders);
    for (const path of pages) await warm(path);
    for (const path of [...paths, "/stocks?retired=true"]) {
      for (const headers of [{}, buyer]) assert.doesNotMatch(await read(path, headers), /Secret/, path);
      assert.match(await read(path, localTokenHeaders), /Secret/, path);
    }
    assert.equal(await read("/stocks/Secret"), (await read("/stocks/Absent")).replaceAll("Absent", "Secret"));
    for (const sort of ["", "&sort=stock"])
      assert.equal((await ok(`GET /stocks?topic=shoes&limit=1${sort}`))[0].name, "Plain");
    assert.equal((await ok("GET /product-groups/Air")).variants, 1);
    assert.equal((await ok("GET /sales/drop")).available, 5);

    await admin("PATCH /stocks/Secret", { hidden: false });
    for (const path of paths) assert.match(await read(path), /Secret/, path);
    await admin("PATCH /product-groups/Air", { hidden: true });
    for (const path of paths) assert.doesNotMatch(await read(path), /Secret|Plain/, path);
    await refused("product-not-found", "GET /product-groups/Air");
    await send("PATCH /stocks/Plain", { product: null }, localTokenHeaders);
    await refused("item-not-found", "GET /stocks/Plain");
  });

  test("a buyer cannot hold a hidden item, but keeps the units that were held before it was hidden", async (t) => {
    const { id, buyer, admin, send, ok, refused } = await startShopWithHiddenItem(t);
    await admin("POST /sales", { name: "drop", items: ["Secret"] });
    const hold = await ok("POST /holds", bodyWithLines({ Plain: 2 }), buyer);
    const change = `PATCH /holds/${hold.id}`;
    for (const request of ["POST /holds", change, "POST /waiting-list"]) {
      for (const quantity of [1, 11]) {
        const answer = async (name: string) =>
          JSON.stringify(
            await send(
              request,
              request === change ? bodyWithLines({ [name]: quantity }) : { name, quantity },
              buyer,
            ),
          );
        assert.equal(await answer("Secret"), (await answer("Absent")).replaceAll("Absent", "Secret"));
      }
    }
    for (const item of [{ id }, { sku: "s-1" }])
      await refused("item-not-found", "POST /holds", { lines: [{ ...item, quantity: 1 }] }, buyer);
    await admin("PATCH /stocks/Plain", { hidden: true });
    await refused("item-not-found", change, bodyWithLines({ Plain: 3 }), buyer);
    await ok(change, bodyWithLines({ Plain: 1 }), buyer);
    await admin(`POST /holds/${hold.id}/confirm`, { version: 2 });
  });

  test("a buyer on a hidden item's waiting list is offered units only once the item is visible", async (t) => {
    const { buyer, admin, ok } = await startShopWithHiddenItem(t);
    const { id } = await ok("POST /waiting-list", { name: "Plain", quantity: 6 }, buyer);
    for (const [hidden, status] of [
      [true, "waiting"],
      [false, "offered"],
    ]) {
      await admin("PATCH /stocks/Plain", { hidden, delta: 1 });
      assert.equal((await admin(`GET /waiting-list/${id}`)).status, status);
    }
  });

  test("a buyer can buy a bundle that contains a hidden item, and no reply to the buyer names that item", async (t) => {
    const { buyer, admin, ok, read, refused } = await startShopWithHiddenItem(t);
    await admin("POST /stocks", { name: "Box", priceMinor: 1, uses: [{ name: "Secret", units: 2 }] });
    const hold = () =>
      ok("POST /holds", bodyWithLines({ Box: 1 }), { ...buyer, "idempotency-key": "the-first-box-of-ann" });
    const [made, repeated] = [await hold(), await hold()];
    const short = await refused("insufficient-stock", "POST /holds", bodyWithLines({ Box: 2 }), buyer);
    assert.deepEqual([short.name, short.requested, short.available, short.held], ["Box", 2, 1, 1]);
    assert.doesNotMatch(JSON.stringify([made, repeated, short, await read("/holds", buyer)]), /Secret/);
    const { number } = await admin(`POST /holds/${made.id}/confirm`, {});
    for (const path of ["/stocks/Box", `/holds/${made.id}`, `/orders/${number}`, "/orders"]) {
      assert.match(await read(path, localTokenHeaders), /Secret/, path);
      assert.match(await read(path, buyer), /^(?!.*Secret).*Box/, path);
    }
  });

  test("after a bundle's component or its product is hidden, cached replies for the bundle no longer name the component", async (t) => {
    const { admin, read, warm } = await startShopWithHiddenItem(t);
    await admin("POST /stocks", { name: "Box", topic: "sets", priceMinor: 1, uses: [{ name: "Plain" }] });
    const paths = ["/stocks/Box", "/stocks?topic=sets"];
    for (const edit of ["PATCH /stocks/Plain", "PATCH /product-groups/Air"])
      for (const hidden of [true, false]) {
        for (const path of paths) await warm(path);
        await admin(edit, { hidden });
        for (const path of paths) assert.equal((await read(path)).includes("Plain"), !hidden, path);
      }
  });

  test("the live stock stream shows anonymous callers no hidden items once the market requires API keys", async (t) => {
    const { world, admin, refused } = await startShopWithHiddenItem(t);
    const open = (headers?: Headers) => openLiveStream(`${world.url}/live?product=Air`, headers);
    const [own, strangers] = [await open(localTokenHeaders), await open()];
    assert.equal((await own.next())?.items.length, 2);
    assert.equal((await strangers.next())?.items.length, 1);
    await refused("item-not-found", "GET /live?name=Secret");
    await admin("PATCH /stocks/Plain", { hidden: true });
    await strangers.until({ items: [] });
    await setAccess(world, { kind: "open" });
    const early = await open();
    assert.equal((await early.next())?.items.length, 2);
    await setAccess(world, { kind: "shop" });
    while ((await early.next()) !== undefined);
    own.close();
  });

  test("with `hideSalesFigures`, strangers and buyers see no sales figures, even in replies from the cache", async (t) => {
    const { world, buyer, admin, read, warm, ok, refused } = await startShopWithHiddenItem(t, {
      dialect: "flask",
    });
    await admin("POST /sales", { name: "drop", items: ["Plain"] });
    const figures = /volume|sellVolume|unitsSold|admitted|buyers/;
    const paths = [
      "/stocks/Plain",
      "/stocks",
      "/stocks?sort=name",
      "/stocks?stock_name=Plain",
      "/sales/drop",
    ];
    await setAccess(world, { hideSalesFigures: true });
    for (const path of paths.slice(0, 2))
      for (const headers of [localTokenHeaders, {}]) await warm(path, headers);
    for (const path of paths) {
      assert.match(await read(path, localTokenHeaders), figures, path);
      for (const headers of [{}, buyer]) assert.doesNotMatch(await read(path, headers), figures, path);
    }
    await refused("forbidden", "GET /stocks?sort=sales");
    await admin("GET /stocks?sort=sales");
    assert.match(await read("/stocks?stock_name=Secret"), /Stock not found/);
    assert.equal(parseItem(await ok("GET /stocks/Plain")).name, "Plain");
    assert.equal(parseSale(await ok("GET /sales/drop")).name, "drop");
    await setAccess(world, { hideSalesFigures: false });
    for (const path of paths) assert.match(await read(path), figures, path);
  });

  test("the CSV export of items has a `hidden` column, and an import changes an item's visibility only if that cell was edited", async (t) => {
    const [first, second] = [await shopFor(t), await shopFor(t)];
    const exported = async () => (await fetch(`${first.world.url}/stocks?format=csv`)).text();
    const hiddenAfter = async ({ world, ok }: typeof first, body: string) => {
      const reply = await world.get("/stocks/import", {
        method: "POST",
        headers: { "content-type": "text/csv" },
        body,
      });
      assert.equal(reply.status, 200, reply.body.error?.message);
      return (await ok("GET /stocks/FishCo")).hidden;
    };
    const before = await exported();
    assert.doesNotMatch(before, /hidden/);
    await first.ok("PATCH /stocks/FishCo", { hidden: true });
    await first.add("Draft", { quantity: 1, hidden: true });
    const file = await exported();
    assert.equal(await hiddenAfter(first, before), true);
    assert.equal(await hiddenAfter(first, file), true);
    assert.equal(await hiddenAfter(first, file.replace(",yes,", ",,")), undefined);
    assert.equal(await hiddenAfter(first, file), undefined);
    await hiddenAfter(second, file);
    assert.equal((await second.ok("GET /stocks/Draft")).hidden, true);
  });
});

const proxied = { "x-forwarded-for": "192.0.2.1" };

/** The ways in which a caller of an open market lacks the right to administer it. */
const openMarketStrangers: readonly { name: string; options: WorldOptions; headers: Headers }[] = [
  { name: "without the market's token", options: { token: "sesame" }, headers: {} },
  { name: "behind a proxy", options: {}, headers: proxied },
  {
    name: "behind a gateway that sends its own token",
    options: {},
    headers: { ...proxied, ...bearer("opaque") },
  },
];

async function startOpenMarket(t: TestContext, options?: WorldOptions) {
  const shop = await startShopWithHiddenItem(t, options);
  await setAccess(shop.world, { kind: "open", hideSalesFigures: true });
  await shop.admin("POST /stocks", { name: "Box", priceMinor: 1, uses: [{ name: "Secret", units: 1 }] });
  return shop;
}

describe("strangers in an open market", () => {
  for (const { name, options, headers } of openMarketStrangers)
    test(`no route shows a hidden item, a sales figure or a customer to a stranger ${name}`, async (t) => {
      const { world, id, admin, warm } = await startOpenMarket(t, options);
      await admin("POST /stocks", { name: "Late", priceMinor: 1, quantity: 5 });
      await admin("POST /sales", { name: "drop", items: ["Late"] });
      await admin("PATCH /stocks/Late", { hidden: true, name: "Secret too" });
      await admin("PATCH /stocks/Secret", { delta: 25 });
      const customer = "carla@example.org";
      const { number } = await admin("POST /orders", { ...bodyWithLines({ Box: 1 }), customer });
      const hiddenOrder = await admin("POST /orders", {
        ...bodyWithLines({ Plain: 1, Secret: 1 }),
        customer,
      });
      await admin("POST /holds", { ...bodyWithLines({ Secret: 1 }), customer });
      await admin("POST /waiting-list", { name: "Secret", quantity: 50, customer: `${customer}.uk` });
      const hold = await admin("POST /holds", bodyWithLines({ Box: 1 }));
      for (const path of ["/stocks", "/stocks/Secret", "/stocks/Box"]) await warm(path, localTokenHeaders);
      const values: Record<string, readonly unknown[]> = {
        ":name": [id, "Box", "Plain", "Air", "drop"],
        ":number": [number, hiddenOrder.number],
        ":id": [hold.id],
      };
      const lines = [{ id }, { name: "Box" }].flatMap((item) =>
        [1, 40].map((quantity) => ({ ...item, quantity })),
      );
      const bodies = [
        ...lines.flatMap((line) => [line, { lines: [line] }, { ...line, customer: "ben" }]),
        { orders: lines.map((line) => ({ lines: [line] })) },
        { name: "Box", quantity: 1, type: "sell" },
        {},
      ];
      const hiddenThings = /Secret|"s-1"|carla|"(volume|sellVolume|unitsSold|admitted|buyers|issued)"/;
      const routes = [...featureApis.flatMap(({ routes }) => routes), ...operationalRoutes];
      const answered = new Set<string>();
      // The manual and the back office are fixed texts that name these fields. The stream never ends, and is read below.
      for (const { method, path } of routes.filter(({ path }) => !/^\/(openapi|office|live$)/.test(path))) {
        const parameter = /:\w+/.exec(path)?.[0] ?? "";
        for (const value of values[parameter] ?? [""]) {
          const url = path.replace("{items}", "stocks").replace(parameter, String(value));
          const requests =
            method === "GET"
              ? ["", "", "?consistency=stale", "?format=csv"].map((query) => [query, undefined] as const)
              : bodies.map((body) => ["", body] as const);
          for (const [query, body] of requests) {
            const reply = await fetch(world.url + url + query, jsonRequest(method, headers, body));
            assert.doesNotMatch(
              await reply.text(),
              hiddenThings,
              `${method} ${url}${query} ${JSON.stringify(body)}`,
            );
            if (reply.ok) answered.add(`${method} ${path}`);
            if (reply.status === 401 && !path.startsWith("/holds")) break;
          }
        }
      }
      for (const route of [
        "GET /{items}",
        "GET /sales/:name",
        "GET /orders/:number",
        "POST /orders/batch",
        "PATCH /holds/:id",
      ])
        assert.ok(answered.has(route), route);
      const stream = await openLiveStream(`${world.url}/live?product=Air`, headers);
      assert.deepEqual((await stream.next())?.items.length, 1);
      stream.close();
    });

  for (const { name, options, headers } of openMarketStrangers.slice(0, 2))
    test(`a stranger ${name} cannot tell a hidden item from an absent one by any write`, async (t) => {
      const { admin, send, ok } = await startOpenMarket(t, options);
      const hold = await ok("POST /holds", bodyWithLines({ Plain: 1 }), headers);
      const writes: Record<string, (name: string, quantity: number) => object> = {
        "POST /orders": (name, quantity) => ({ name, quantity }),
        "POST /api/orders": (name, quantity) => ({ name, quantity, type: "sell" }),
        "POST /orders/batch": (name, quantity) => ({
          orders: [bodyWithLines({ Plain: 1, [name]: quantity })],
        }),
        "POST /holds": (name, quantity) => ({ name, quantity }),
        [`PATCH /holds/${hold.id}`]: (name, quantity) => bodyWithLines({ [name]: quantity }),
        "POST /waiting-list": (name, quantity) => ({ name, quantity, customer: "ben" }),
      };
      for (const [request, body] of Object.entries(writes))
        for (const quantity of [1, 9]) {
          const answer = async (name: string) =>
            JSON.stringify(await send(request, body(name, quantity), headers));
          const absent = await answer("Absent");
          assert.match(absent, /item-not-found/, request);
          assert.equal(await answer("Secret"), absent.replaceAll("Absent", "Secret"), request);
        }
      assert.equal((await admin("GET /stocks/Secret")).quantity, 5);
    });

  test("a caller who may administer an open market sees and orders hidden items without credentials", async (t) => {
    const { ok } = await startOpenMarket(t);
    await ok("POST /orders", { name: "Secret", quantity: 2 });
    assert.partialDeepStrictEqual(await ok("GET /stocks/Secret"), { hidden: true, unitsSold: 2 });
  });

  test("a stranger behind a proxy gets the order's secret, is not named in the feed, and can retry by any way", async (t) => {
    const { admin, ok } = await startOpenMarket(t);
    const order = { name: "Plain", quantity: 1, customer: "ben" };
    const key = { "idempotency-key": "the-first-order-of-ben" };
    const { number, secret } = await ok("POST /orders", order, { ...proxied, ...key });
    assert.equal((await ok(`GET /orders/${number}`, undefined, proxied)).customer, undefined);
    await admin("PATCH /stocks/Plain", { hidden: true });
    assert.equal((await ok(`GET /orders/${number}?secret=${secret}`, undefined, proxied)).customer, "ben");
    for (const headers of [proxied, {}, localTokenHeaders])
      assert.equal((await ok("POST /orders", order, { ...headers, ...key })).number, number);
    const [placed, ...others] = await admin(`GET /orders/${number}/history`);
    assert.deepEqual([placed.kind, placed.by, others], ["order-placed", undefined, []]);
    const [{ data }] = await ok("POST /orders/batch", { orders: [{ name: "Box", quantity: 1 }] }, proxied);
    assert.match(data.secret, /^[0-9a-f]{32}$/);
  });

  test("strangers can order during an upgrade, and their orders are marked once the rules know the mark", async (t) => {
    const { ok, refused, upgrade } = await startOpenMarket(t, { replayedRules: 15 });
    await refused("item-not-found", "GET /stocks/Secret", undefined, proxied);
    await ok("POST /orders", { name: "Plain", quantity: 1 }, proxied);
    await upgrade();
    await refused("item-not-found", "POST /orders", { name: "Secret", quantity: 1 }, proxied);
  });
});
