/**
 * The law: whatever the network loses or delays, and whenever the page is reloaded, what the office tells staff about an
 * entry is what the market has done with it, then and later.
 */
import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { testSeed } from "../../../scripts/test-seed.ts";
import { addKey, localTokenHeaders, setAccess } from "../../api/routes/access/access.test-support.ts";
import { integerBetween, seededRandom } from "../../lib/random.ts";
import { shopFor } from "../../processes/frontend/test-support/shop.test-support.ts";
import { createMarketApi } from "./market-requests.ts";
import { EarlierWriteError, isRefusal, type MarketApi } from "./office.ts";

type Fate = "answered" | "reply lost" | "delayed";

async function startOffice(t: TestContext, scope: string) {
  const shop = await shopFor(t);
  await shop.add("Mug", { quantity: 1_000, requiresShipping: true });
  await shop.ok("POST /orders", { name: "Mug", quantity: 500 });
  const { secret } = await addKey(shop.world, "staff", scope);
  await setAccess(shop.world, { kind: "private" });
  const network = { fate: (): Fate => "answered", delayed: [] as (() => Promise<Response>)[] };
  const realFetch = fetch;
  t.mock.method(globalThis, "fetch", async (url: string, init: RequestInit) => {
    const fate = url.includes("/api/-/") ? network.fate() : "answered";
    if (fate === "answered") return await realFetch(url, init);
    if (fate === "delayed") network.delayed.push(() => realFetch(url, { ...init, signal: null }));
    else await (await realFetch(url, init)).text();
    throw new TypeError("Failed to fetch");
  });
  t.after(() => sessionStorage.clear());
  return { ...shop, network, load: () => createMarketApi(`${shop.world.url}/api/-/`, secret) };
}

const writesByScope: Record<string, (note: string, quantity: number) => Parameters<MarketApi["request"]>> = {
  checkout: (reference, quantity) => ["POST", "orders", { name: "Mug", quantity, reference }],
  stock: (note, quantity) => ["PATCH", "items/Mug", { delta: -quantity, note }],
  fulfill: (note, quantity) => ["POST", "to-ship/0/fulfillments", { lines: [{ line: 0, quantity }], note }],
};

for (const [scope, writeOf] of Object.entries(writesByScope))
  test(`staff with the scope ${scope} are told the truth about each entry`, async (t) => {
    const { network, load, ok } = await startOffice(t, scope);
    const random = seededRandom(testSeed);
    const draw = <T>(...all: T[]): T => all[integerBetween(random, 0, all.length - 1)] as T;
    const toldSaved: string[] = [];
    const seen = new Set<string>();
    let api = load();
    const readNotice = async (): Promise<void> => {
      const { outcome = "none", id = "" } = (await api.findOut()) ?? {};
      seen.add(outcome);
      if (outcome === "saved") toldSaved.push(id);
      api.dismiss();
    };
    network.fate = () => draw("answered", "answered", "answered", "reply lost", "delayed");
    for (let entry = 0; entry < 60; entry++) {
      // The market refuses the larger quantity.
      const [id, quantity] = [`entry ${entry}`, draw(1, 1, 1, 900)];
      for (let isPressed = true; isPressed;) {
        const work = () => api.request(...writeOf(id, quantity));
        const failure = await api.attempt({ id, name: "Save" }, work).then(
          () => void toldSaved.push(id),
          (error: unknown) => error,
        );
        if (failure instanceof EarlierWriteError) await readNotice();
        isPressed = isRefusal(failure, "outcome-unknown") && draw(true, false);
        if (draw(true, false, false)) await (await network.delayed.shift()?.())?.text();
      }
      if (draw(true, false)) api = load();
      if (draw(true, false)) await readNotice();
    }
    network.fate = () => "answered";
    await readNotice();
    for (const arrive of network.delayed) await (await arrive()).text();
    const changes = JSON.stringify(await ok("GET /changes?limit=1000", undefined, localTokenHeaders));
    assert.deepEqual(changes.match(/entry \d+/g), toldSaved);
    assert.deepEqual([...seen].sort(), ["none", "saved", "unknown", "unsaved"]);
  });

test("a write whose key the market may have forgotten is neither repeated nor called unsaved", async (t) => {
  const { network, load } = await startOffice(t, "stock");
  network.fate = () => "reply lost";
  await assert.rejects(load().request("PATCH", "items/Mug", { delta: 1 }));
  network.fate = () => assert.fail("nothing is sent");
  const later = Date.now() + 31 * 24 * 3_600_000;
  t.mock.method(Date, "now", () => later);
  assert.equal((await load().findOut())?.outcome, "untraceable");
});
