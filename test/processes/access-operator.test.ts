/** Tests local administration of a market that requires keys, without `BAZAAR_TOKEN`. */
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { call, dataOf, type Request } from "../../lab/harness/http.ts";
import type { Market } from "../../lab/harness/market.ts";
import { bazaar, entry, outputOf } from "../../lab/harness/processes.ts";
import { eventually } from "../../lab/harness/wait.ts";
import { addKey, holdOutcome, outcome, stdoutOf } from "./access.test-support.ts";
import { cleanUp, startMarket } from "./market.test-support.ts";

const small = { orders: 1, catalogs: 0 };

/** Starts a console with all rights. Returns a function that calls it as its page does. */
async function openConsole(t: TestContext, { data }: Market) {
  const words = ["console", "--control", "--lab", "--port", "0", "--data", data];
  const child = spawn(process.execPath, [entry, ...words]);
  cleanUp(t, () => child.kill());
  const output = outputOf(child);
  const [, url, token = ""] = await eventually(
    "the console's address",
    () => /^console +(\S+)#(\S+)$/m.exec(output.stdout) ?? undefined,
  );
  return (path: string, request: Request = {}) => call(`${url}api/${path}`, { ...request, token });
}

test("a market is set to require keys, restarted and restored", async (t) => {
  const market = await startMarket(t, { ...small, frontends: 2 });

  await t.test("an open market behind a proxy warns once, until it requires keys", async () => {
    const urls = await market.frontendUrls();
    await eventually("both front-ends to warn", async () => {
      for (const url of urls)
        await (await fetch(`${url}/stocks`, { headers: { "x-forwarded-for": "192.0.2.1" } })).text();
      return (await market.processes("frontend")).every(({ warnings = [] }) => warnings.length > 0);
    });
    const warning = /The market is open, and requests come through a proxy/g;
    const status = await stdoutOf(market, "status");
    assert.match(status, /^access: open$/m);
    assert.deepEqual([status.match(warning)?.length, market.said.match(warning)?.length], [1, 1]);
    await stdoutOf(market, "access", "private");
    const closed = await stdoutOf(market, "status");
    assert.match(closed, /^access: private$/m);
    assert.doesNotMatch(closed, warning);
  });

  await t.test(
    "`up` without --access keeps the access mode, and a console survives the restart",
    async () => {
      const ask = await openConsole(t, market);
      assert.equal(outcome(await ask("market/stocks")), "200");
      await market.stop();
      // A start on a public address leaves such a file.
      writeFileSync(join(market.data, "token"), "no longer valid\n");
      await market.up(small);
      assert.match(market.said, /^access +private: /m);
      assert.equal(outcome(await call(`${market.url}/stocks`)), "401 unauthorized");
      assert.equal(outcome(await ask("market/orders", { body: { name: "FishCo", quantity: 1 } })), "200");
      assert.equal((await ask("market/keys", { body: { name: "mine", scopes: ["admin"] } })).status, 404);
      dataOf(await ask("market/orders/0"));
      assert.equal((await ask("lab/lesson", { body: { number: 1 } })).status, 200);
      // The lesson has killed every process.
      await eventually(
        "the restart",
        async () => (await call(`${market.url}/readyz`).catch(() => undefined))?.status === 200,
      );
    },
  );

  await t.test("the subcommands for keys and access work", async () => {
    writeFileSync(market.file("items.csv"), "name,price,quantity\nNewCo,2,7\n");
    await stdoutOf(market, "import", market.file("items.csv"));
    const [items, shopped, lesson] = await Promise.all([
      stdoutOf(market, "export", "items"),
      stdoutOf(market, "shop", "--iterations", "4"),
      stdoutOf(market, "lesson", "1"),
      stdoutOf(market, "webhook", "list"),
      stdoutOf(market, "forget-customer", "ann"),
      stdoutOf(market, "check"),
    ]);
    assert.match(items, /NewCo/);
    assert.match(shopped, /verified: every order placed is there/);
    assert.match(lesson, /You have seen lesson 1/);
  });

  await t.test("restored keys stay suspended until `key resume`", async () => {
    const key = await addKey(market, "web");
    await stdoutOf(market, "backup", market.file("backup"));
    const { stdout } = await bazaar("restore", market.file("backup"), "--data", market.file("restored"));
    assert.match(stdout, /^access +private; after a restore, 1 key waits for `key resume ID`$/m);
    const restored = await startMarket(t, {
      standalone: true,
      prepare: (data) => renameSync(market.file("restored"), data),
    });
    assert.equal(outcome(await call(`${restored.url}/stocks`)), "401 unauthorized");
    assert.equal(await holdOutcome(restored.url, key.secret), "401 invalid-token");
    const warnings = async () => (await restored.process("frontend-1")).warnings?.join() ?? "";
    assert.match(await warnings(), /^Keys are suspended/);
    await stdoutOf(restored, "key", "resume", `${key.id}`);
    assert.equal(await holdOutcome(restored.url, key.secret), "200");
    assert.equal(await warnings(), "");
  });
});

test("a dialect enforces the access mode, even on routes that buy with GET", async (t) => {
  const market = await startMarket(t, {
    standalone: true,
    words: ["--dialect", "pygmy", "--access", "shop"],
  });
  const statuses = (request: Request = {}): Promise<number[]> =>
    Promise.all(
      ["lookup", "buy"].map(async (path) => (await call(`${market.url}/${path}?item=1`, request)).status),
    );
  assert.deepEqual(await statuses(), [200, 401]);
  assert.deepEqual(await statuses({ token: (await addKey(market, "web")).secret }), [200, 200]);
  await stdoutOf(market, "access", "private");
  assert.deepEqual(await statuses(), [401, 401]);
  assert.match(await stdoutOf(market, "shop", "--dialect", "pygmy", "--iterations", "4"), /none refused/);
});

test("a market whose items are called keys keeps that path, and manages its keys under /api/-", async (t) => {
  const market = await startMarket(t, {
    standalone: true,
    definition: { name: "locksmith", resource: "keys", items: [{ name: "Skeleton", price: 3, quantity: 9 }] },
    words: ["--access", "shop"],
  });
  const { id } = await addKey(market, "web");
  for (const path of ["keys", "api/keys", "api/-/items"])
    assert.match((await call(`${market.url}/${path}`)).body, /^{"data":\[{[^}]*"Skeleton"/, path);
  assert.equal(outcome(await call(`${market.url}/api/-/keys`)), "401 unauthorized");
  assert.equal((await call(`${market.url}/keys/${id}`, { method: "DELETE" })).status, 405);
  assert.match(await stdoutOf(market, "export", "items"), /Skeleton/);
  assert.match(await stdoutOf(market, "key", "revoke", `${id}`), /\(web\) is revoked/);
});
