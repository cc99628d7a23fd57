/**
 * Tests the live stock stream (`GET /live`) with real processes: during a failover, without a leader, and at its
 * limits.
 */
import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { call, dataOf, metricTotal } from "../../../lab/harness/http.ts";
import { eventually } from "../../../lab/harness/wait.ts";
import { addKey, buyerTokenHeaders } from "../../../src/api/routes/access/access.test-support.ts";
import { openLiveStream, stockEvent, type TestPage } from "../../../src/api/routes/live/page.test-support.ts";
import { liveLimits } from "../../../src/api/services/live/limits.ts";
import { startWorldForTest } from "../../../src/processes/frontend/test-support/fake-world.test-support.ts";
import { registerCleanup, startMarket } from "../market.test-support.ts";

const buyOne = async (url: string, name: string) =>
  dataOf(await call(`${url}/orders`, { body: { name, quantity: 1 } }));

describe("the live stock stream", { concurrency: true, timeout: 200_000 }, () => {
  test("a live stock stream continues after a leader failover, and without a leader it marks its counts as stale and takes no new subscriber", async (t) => {
    const market = await startMarket(t, { catalogs: 1 });
    const { url } = market;
    const page = await openLiveStream(`${url}/live?name=FishCo`);
    const first = await market.leader();
    await market.killAndKeepDown(first);
    const second = await market.waitForLeaderOtherThan(first);
    await buyOne(url, "FishCo");
    const left = stockEvent("FishCo", 999);
    await page.until(left);

    await market.killAndKeepDown(second);
    await page.until({ ...left, stale: true });
    const refused = ["FishCo", "BoarCo", "Nothing"].map((name) => call(`${url}/live?name=${name}`));
    for (const { status } of await Promise.all(refused)) assert.equal(status, 503);

    await market.start(second);
    assert.deepEqual(await page.next(), left);
    await market.stop();
  });

  test("live stock streams beyond the limits on items and connections get 503, while orders are still served", async (t) => {
    const { streams } = liveLimits;
    const items = Array.from({ length: streams + 1 }, (_, i) => ({
      name: `Seat${i}`,
      price: 1,
      quantity: 2,
    }));
    const definition = { name: "hall", resource: "seats", items };
    const { url } = await startMarket(t, { orders: 1, catalogs: 1, definition, openFilesMax: 2_928 });
    const pages: TestPage[] = [];
    registerCleanup(t, () => pages.map((page) => page.close()));
    const open = async (count: number): Promise<void> => {
      for (let first = 0; first < count; first += 100) {
        const names = items.slice(first, first + 100).map(({ name }) => name);
        pages.push(...(await Promise.all(names.map((name) => openLiveStream(`${url}/live?name=${name}`)))));
      }
    };
    const assertRefused = async (name: string, why: RegExp): Promise<void> => {
      const { status, headers, body } = await call(`${url}/live?name=${name}`);
      assert.deepEqual([status, headers.get("retry-after")], [503, "5"]);
      assert.match(body, why);
    };

    await open(streams);
    await assertRefused(`Seat${streams}`, /2000 different items/);
    await open(100);
    await assertRefused("Seat0", /2100 clients/);
    await buyOne(url, `Seat${streams - 1}`);
    await pages[streams - 1]?.until(stockEvent(`Seat${streams - 1}`, 1));
    pages[streams - 1]?.close();
    await eventually(
      "the page to be forgotten",
      async () => (await metricTotal(url, "bazaar_live_pages")) === 2_099,
    );
    pages.push(await openLiveStream(`${url}/live?name=Seat${streams}`));
  });

  test("a live stock stream ends when the buyer's token expires", async (t) => {
    const world = await startWorldForTest(t);
    const buyer = await buyerTokenHeaders(await addKey(world, "checkout"), "ann", {
      exp: Math.ceil(Date.now() / 1_000) + 6,
    });
    const page = await openLiveStream(`${world.url}/live?name=FishCo`, buyer);
    assert.deepEqual([await page.next(), await page.next()], [stockEvent("FishCo", 1_000), undefined]);
  });
});
