/** Tests that an operator on the market's own machine can administer a protected market without `BAZAAR_TOKEN`. */
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { call, dataOf, type HttpRequestOptions } from "../../../lab/harness/http.ts";
import type { Market } from "../../../lab/harness/market.ts";
import { bazaar, bazaarScriptPath, collectOutput } from "../../../lab/harness/processes.ts";
import { eventually } from "../../../lab/harness/wait.ts";
import { addKey, statusAndReason, stdoutOf, tryHoldWithToken } from "../access.test-support.ts";
import { registerCleanup, startMarket } from "../market.test-support.ts";

const smallMarketOptions = { orders: 1, catalogs: 0 };

/**
 * Starts `bazaar console` with all permissions. Returns a function that sends API requests to it, as the browser would.
 */
async function openConsole(t: TestContext, { data }: Market) {
  const words = ["console", "--control", "--lab", "--port", "0", "--data", data];
  const child = spawn(process.execPath, [bazaarScriptPath, ...words]);
  registerCleanup(t, () => child.kill());
  const output = collectOutput(child);
  const [, url, token = ""] = await eventually(
    "the console's address",
    () => /^console +(\S+)#(\S+)$/m.exec(output.stdout) ?? undefined,
  );
  return (path: string, request: HttpRequestOptions = {}) => call(`${url}api/${path}`, { ...request, token });
}

test("a market that is switched to private access stays private after a restart and after a restore", async (t) => {
  const market = await startMarket(t, { ...smallMarketOptions, frontends: 2 });

  await t.test(
    "a market that requires no API keys warns once about requests from a proxy, and stops warning when it is made private",
    async () => {
      const urls = await market.frontendUrls();
      await eventually("both front-ends to warn", async () => {
        for (const url of urls)
          await (await fetch(`${url}/stocks`, { headers: { "x-forwarded-for": "192.0.2.1" } })).text();
        return (await market.processes("frontend")).every(({ warnings = [] }) => warnings.length > 0);
      });
      const warning = /The market is open, and requests come through a proxy/g;
      const status = await stdoutOf(market, "status");
      assert.match(status, /^access: open$/m);
      assert.deepEqual(
        [status.match(warning)?.length, market.supervisorOutput.match(warning)?.length],
        [1, 1],
      );
      await stdoutOf(market, "access", "private");
      const closed = await stdoutOf(market, "status");
      assert.match(closed, /^access: private$/m);
      assert.doesNotMatch(closed, warning);
    },
  );

  await t.test(
    "restarting without --access keeps the market private, and a running console still works afterwards",
    async () => {
      const ask = await openConsole(t, market);
      assert.equal(statusAndReason(await ask("market/stocks")), "200");
      await market.stop();
      // Plant a stale token file, as an earlier start on a public address would have left behind.
      writeFileSync(join(market.data, "token"), "no longer valid\n");
      await market.up(smallMarketOptions);
      assert.match(market.supervisorOutput, /^access +private: /m);
      assert.equal(statusAndReason(await call(`${market.url}/stocks`)), "401 unauthorized");
      assert.equal(
        statusAndReason(await ask("market/orders", { body: { name: "FishCo", quantity: 1 } })),
        "200",
      );
      assert.equal((await ask("market/keys", { body: { name: "mine", scopes: ["admin"] } })).status, 404);
      dataOf(await ask("market/orders/0"));
      assert.equal((await ask("lab/lesson", { body: { number: 1 } })).status, 200);
      // Lesson 1 kills every process, so wait until the market is ready again.
      await eventually(
        "the restart",
        async () => (await call(`${market.url}/readyz`).catch(() => undefined))?.status === 200,
      );
    },
  );

  await t.test(
    "local subcommands such as import, export, shop and check work on a private market without an API key",
    async () => {
      writeFileSync(market.file("items.csv"), "name,sku,price,quantity\nNewCo,N,2,7\n");
      await stdoutOf(market, "import", market.file("items.csv"), "--similar", "new");
      const [items, shopped, lesson] = await Promise.all([
        stdoutOf(market, "export", "items"),
        stdoutOf(market, "shop", "--real-shop", "--iterations", "4"),
        stdoutOf(market, "lesson", "1"),
        stdoutOf(market, "webhook", "list"),
        stdoutOf(market, "forget-customer", "ann"),
        stdoutOf(market, "check"),
      ]);
      assert.match(items, /NewCo/);
      assert.match(shopped, /verified: every order placed is there/);
      assert.match(lesson, /You have seen lesson 1/);
    },
  );

  await t.test("after a restore, API keys are suspended until the operator runs `key resume`", async () => {
    const key = await addKey(market, "web");
    await stdoutOf(market, "backup", market.file("backup"));
    const { stdout } = await bazaar("restore", market.file("backup"), "--data", market.file("restored"));
    assert.match(stdout, /^access +private; after a restore, 1 key waits for `key resume ID`$/m);
    const restored = await startMarket(t, {
      standalone: true,
      prepare: (data) => renameSync(market.file("restored"), data),
    });
    assert.equal(statusAndReason(await call(`${restored.url}/stocks`)), "401 unauthorized");
    assert.equal(await tryHoldWithToken(restored.url, key.secret), "401 invalid-token");
    const warnings = async () => (await restored.process("frontend-1")).warnings?.join() ?? "";
    assert.match(await warnings(), /^Keys are suspended/);
    await stdoutOf(restored, "key", "resume", `${key.id}`);
    assert.equal(await tryHoldWithToken(restored.url, key.secret), "200");
    assert.equal(await warnings(), "");
  });
});

test("`--access` also protects the routes of `--dialect pygmy`, including `GET /buy`", async (t) => {
  const market = await startMarket(t, {
    standalone: true,
    words: ["--dialect", "pygmy", "--access", "shop"],
  });
  const statuses = (request: HttpRequestOptions = {}): Promise<number[]> =>
    Promise.all(
      ["lookup", "buy"].map(async (path) => (await call(`${market.url}/${path}?item=1`, request)).status),
    );
  assert.deepEqual(await statuses(), [200, 401]);
  assert.deepEqual(await statuses({ token: (await addKey(market, "web")).secret }), [200, 200]);
  await stdoutOf(market, "access", "private");
  assert.deepEqual(await statuses(), [401, 401]);
  assert.match(
    await stdoutOf(market, "shop", "--real-shop", "--dialect", "pygmy", "--iterations", "4"),
    /none refused/,
  );
});

test("if the items are served under /keys, API keys are managed under /api/-/keys instead", async (t) => {
  const market = await startMarket(t, {
    standalone: true,
    definition: { name: "locksmith", resource: "keys", items: [{ name: "Skeleton", price: 3, quantity: 9 }] },
    words: ["--access", "shop"],
  });
  const { id } = await addKey(market, "web");
  for (const path of ["keys", "api/keys", "api/-/items"])
    assert.match((await call(`${market.url}/${path}`)).body, /^{"data":\[{[^}]*"Skeleton"/, path);
  assert.equal(statusAndReason(await call(`${market.url}/api/-/keys`)), "401 unauthorized");
  assert.equal((await call(`${market.url}/keys/${id}`, { method: "DELETE" })).status, 405);
  assert.match(await stdoutOf(market, "export", "items"), /Skeleton/);
  assert.match(await stdoutOf(market, "key", "revoke", `${id}`), /\(web\) is revoked/);
});
