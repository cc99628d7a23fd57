import assert from "node:assert/strict";
import { describe, type TestContext, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { present } from "../../../lib/assert.ts";
import { overrideLimits } from "../../../lib/override-limits.test-support.ts";
import {
  sendRaw,
  stocks,
  type WorldOptions,
} from "../../../processes/frontend/test-support/fake-world.test-support.ts";
import { shopFor } from "../../../processes/frontend/test-support/shop.test-support.ts";
import { liveLimits } from "../../services/live/limits.ts";
import { addKey, bearer, localTokenHeaders, setAccess } from "../access/access.test-support.ts";
import { openLiveStream, stockEvent } from "./page.test-support.ts";

overrideLimits(liveLimits, { updateMs: 20, checkMs: 20, staleAfterMs: 30_000 });

const leasedOptions: WorldOptions = {
  cache: 64,
  prepare: ({ leases }) => {
    leases.remainingMs = 60_000;
  },
};

async function startShopWithRareItem(t: TestContext, options?: WorldOptions) {
  const shop = await shopFor(t, options);
  const { url, frontend, replicas } = shop.world;
  await shop.add("Rare", { quantity: 5 });
  const metric = (name: string) =>
    frontend.metrics?.().find((sample) => sample.name === `bazaar_live_${name}`)?.value;
  return {
    ...shop,
    leader: present(replicas.at(-1), "a replica"),
    watch: (query: string, headers?: Record<string, string>) =>
      openLiveStream(`${url}/live?${query}`, headers),
    buy: (name: string, quantity = 1) => shop.ok("POST /orders", { name, quantity }),
    metric,
    async untilMetric(name: string, value: number): Promise<void> {
      while (metric(name) !== value) await sleep(5);
    },
  };
}

describe("the live stock stream (GET /live)", { concurrency: true, timeout: 60_000 }, () => {
  for (const [how, options] of [
    ["with a lease", leasedOptions],
    ["without a lease", {}],
  ] as const) {
    test(`the stream sends a new event when the watched item is ordered or held, ${how}`, async (t) => {
      const { watch, buy, ok } = await startShopWithRareItem(t, options);
      const page = await watch("name=rare");
      assert.deepEqual(await page.next(), stockEvent("Rare", 5));
      await buy("Rare");
      assert.deepEqual(await page.next(), stockEvent("Rare", 4));
      await buy("FishCo");
      await ok("POST /holds", { name: "Rare", quantity: 3, customer: "ann" });
      assert.deepEqual(await (await watch("name=Rare")).next(), stockEvent("Rare", 1, 3));
      assert.deepEqual(await page.next(), stockEvent("Rare", 1, 3));
    });

    test(`a bundle's stream reflects the stock and the holds of its components, ${how}`, async (t) => {
      const { watch, buy, ok, add } = await startShopWithRareItem(t, options);
      await add("Pair", { uses: [{ name: "Rare", units: 2 }] });
      await add("Signed", { quantity: 2, uses: [{ name: "Rare" }] });
      const [pair, signed] = [await watch("name=Pair"), await watch("name=Signed")];
      assert.deepEqual(
        [await pair.next(), await signed.next()],
        [stockEvent("Pair", 2), stockEvent("Signed", 2)],
      );
      await buy("Rare", 2);
      assert.deepEqual(await pair.next(), stockEvent("Pair", 1));
      await ok("POST /holds", { name: "Pair", quantity: 1 });
      assert.deepEqual(await pair.next(), stockEvent("Pair", 0, 1));
      assert.deepEqual(await signed.next(), stockEvent("Signed", 1, 1));
    });

    test(`a product's stream is updated when variants are added or retired, ${how}`, async (t) => {
      const { world, watch, buy, ok, add, refused } = await startShopWithRareItem(t, options);
      // Limit each reply to one row, so that a product's variants take several reads.
      world.market.rowsMax = 1;
      const variant = (size: string, available: number) => {
        return { name: `Air${size}`, available, held: 0, options: { size } };
      };
      await add("Air42", { quantity: 2, product: "Air", options: { size: "42" } });
      const page = await watch("product=air");
      assert.deepEqual(await page.next(), { items: [variant("42", 2)] });
      await add("Air43", {
        product: "Air",
        options: { size: "43" },
        uses: [{ name: "FishCo" }, { name: "Rare" }],
      });
      assert.deepEqual(await page.next(), { items: [variant("42", 2), variant("43", 5)] });
      await buy("Rare");
      assert.deepEqual(await page.next(), { items: [variant("42", 2), variant("43", 4)] });
      await ok("PATCH /stocks/Air42", { retired: true });
      assert.deepEqual(await page.next(), { items: [variant("43", 4)] });
      await ok("PATCH /product-groups/Air", { retired: true });
      assert.deepEqual([await page.next(), await page.next()], [{ items: [] }, undefined]);
      await refused("product-not-found", "GET /live?product=Air");
    });
  }

  test("the stream shows a retired item as having 0 units, and ends when the item is renamed", async (t) => {
    const { watch, ok, refused, untilMetric } = await startShopWithRareItem(t, leasedOptions);
    const page = await watch("name=Rare");
    await ok("PATCH /stocks/Rare", { retired: true });
    await page.until(stockEvent("Rare", 0));
    await ok("PATCH /stocks/Rare", { name: "Common" });
    assert.deepEqual([await page.next(), await page.next()], [{ items: [] }, undefined]);
    await refused("item-not-found", "GET /live?name=Rare");
    await untilMetric("streams", 0);
  });

  test("a front-end reads a changed item only once, however many browsers are watching it", async (t) => {
    const { watch, buy, metric, untilMetric, leader } = await startShopWithRareItem(t, leasedOptions);
    while (leader.leases.acknowledgements === 0) await buy("FishCo");
    const pages = await Promise.all(["Rare", "rare", "RARE"].map((name) => watch(`name=${name}`)));
    await buy("FishCo");
    pages.push(await watch("name=Rare"));
    assert.deepEqual([metric("pages"), metric("streams"), metric("reads_total")], [4, 1, 1]);
    await buy("Rare");
    for (const page of pages) await page.until(stockEvent("Rare", 4));
    assert.deepEqual([metric("reads_total"), metric("events_total")], [2, 8]);
    for (const page of pages) page.close();
    await untilMetric("streams", 0);
    assert.equal(metric("pages"), 0);
  });

  test("the stream never goes back to older stock figures from a lagging replica", async (t) => {
    const { world, watch, buy } = await startShopWithRareItem(t, { replicas: 2 });
    const { market, replicas } = world;
    const page = await watch("name=Rare");
    assert.deepEqual(await page.next(), stockEvent("Rare", 5));
    const [oldPosition, oldRows] = [market.position, market.rows({ kind: "item", item: "Rare" })];
    const rows = market.rows.bind(market);
    market.rows = (query, at) => (query.kind === "item" && at === oldPosition ? oldRows : rows(query, at));
    present(replicas[0], "a follower").laggingPosition = oldPosition;
    for (let left = 4; left >= 0; left--) {
      await buy("Rare");
      assert.deepEqual(await page.next(), stockEvent("Rare", left));
    }
  });

  test("an anonymous caller's stream ends when the market becomes private, and an API key's stream ends when the key is revoked", async (t) => {
    const { world, watch, refused, send } = await startShopWithRareItem(t, leasedOptions);
    const [kept, revoked] = [await addKey(world, "checkout"), await addKey(world, "read")];
    const [stranger, ofKept, ofRevoked] = [
      await watch("name=Rare"),
      await watch("name=Rare", bearer(kept.secret)),
      await watch("name=Rare", bearer(revoked.secret)),
    ];
    await setAccess(world, { kind: "private" });
    const revoking = send(`DELETE /keys/${revoked.id}`, undefined, localTokenHeaders);
    for (const page of [stranger, ofRevoked])
      assert.deepEqual([await page.next(), await page.next()], [stockEvent("Rare", 5), undefined]);
    await refused("unauthorized", "GET /live?name=Rare");
    await send("POST /orders", { name: "Rare", quantity: 1 }, localTokenHeaders);
    await ofKept.until(stockEvent("Rare", 4));
    await revoking;
  });

  test("the stream's reply has CORS, no-store and no-buffering headers, and a HEAD request gets no body", async (t) => {
    const origin = "https://shop.example";
    const { world, watch } = await startShopWithRareItem(t, { allowedOrigins: [origin] });
    assert.partialDeepStrictEqual((await watch("name=Rare", { origin })).reply.headers, {
      "access-control-allow-origin": origin,
      "cache-control": "no-store",
      "x-accel-buffering": "no",
      "transfer-encoding": "chunked",
      connection: "close",
    });
    const head = (name: string) => sendRaw(world.port, `HEAD /live?name=${name} HTTP/1.1\r\nHost: a\r\n\r\n`);
    assert.match(await head("Rare"), /^HTTP\/1.1 200 .*text\/event-stream.*\r\n\r\n$/s);
    assert.match(await head("Nothing"), /^HTTP\/1.1 404 /);
  });

  test("GET /live answers 400 unless it has exactly one of the parameters `name` and `product`", async (t) => {
    const { refused } = await startShopWithRareItem(t);
    for (const query of ["", "name=", "name=Rare&product=Air", "name=Rare&name=FishCo", "item=Rare"])
      await refused("malformed", `GET /live?${query}`);
  });

  test("if a market's items are served at /live, the live stock stream is still available at /api/-/live", async (t) => {
    const { world, ok } = await shopFor(t, { config: { market: { ...stocks, resource: "live" } } });
    assert.equal((await ok("GET /live?limit=1")).length, 1);
    const page = await openLiveStream(`${world.url}/api/-/live?name=FishCo`);
    assert.deepEqual(await page.next(), stockEvent("FishCo", 1_000));
  });

  test("all live stock streams end when the front-end stops", async (t) => {
    const { world, watch } = await startShopWithRareItem(t, leasedOptions);
    const page = await watch("name=Rare");
    const stopped = world.frontend.stop();
    assert.deepEqual([await page.next(), await page.next()], [stockEvent("Rare", 5), undefined]);
    await stopped;
  });
});
