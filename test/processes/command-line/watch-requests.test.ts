import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { join } from "node:path";
import { test } from "node:test";
import { call, dataOf } from "../../../lab/harness/http.ts";
import { bazaarScriptPath, collectOutput } from "../../../lab/harness/processes.ts";
import { eventually } from "../../../lab/harness/wait.ts";
import { readLoggedEvents } from "../../../src/processes/supervisor/children/logged-events.ts";
import { isRequestEvent } from "../../../src/protocol/request-events.ts";
import { registerCleanup, startMarket } from "../market.test-support.ts";

test("`bazaar watch --requests` prints the steps of each request without revealing customer names or other client input", async (t) => {
  const market = await startMarket(t, { words: ["--standalone", "--dialect", "asterix"] });
  const timeline = await market.watch();
  const watcher = spawn(process.execPath, [bazaarScriptPath, "watch", "--requests", "--data", market.data]);
  registerCleanup(t, () => watcher.kill("SIGKILL"));
  const output = collectOutput(watcher);
  const api = `${market.url}/api`;
  await eventually("a traced hit", async () => {
    await call(`${api}/stocks/FishCo`);
    return output.stdout.includes('cache HIT: "FishCo" (1000 in stock)');
  });

  const fish = { name: " fishco ", quantity: 2, customer: "secret-customer", reference: "secret-reference" };
  for (let i = 0; i < 2; i++) await call(`${api}/orders`, { body: fish, key: "secret-key" });
  await call(`${api}/orders`, { body: { ...fish, name: "secret-item" } });
  const { id } = dataOf(await call(`${api}/holds`, { body: fish }));
  await call(`${api}/holds/${id}`);
  await call(`${api}/holds/${id}/confirm`, { body: {} });
  for (const path of [
    "/stocks/secret",
    "/stocks?topic=secret",
    "/orders?customer=secret-customer",
    "/secret",
  ])
    await call(api + path);
  await call(`${market.url}/cache_invalid/secret`);
  await eventually("the last trace", () => output.stdout.includes("GET /cache_invalid/:name"));

  const { stdout } = output;
  assert.match(
    stdout,
    /POST \/orders .*\n(.+\n)+.*buy 2 of "FishCo".*\n(.+\n)*.*own disk\n(.+\n)*.*order 0 placed/,
  );
  for (const step of [
    "was decided before",
    "2 of an unknown item",
    "gets the hold from order-1",
    "order 1 placed",
  ])
    assert.ok(stdout.includes(step), `${step}\n${stdout}`);
  assert.doesNotMatch(stdout, new RegExp(`secret|${String(id).slice(0, 8)}`));
  await market.stop();
  const others = [...timeline.events, ...readLoggedEvents(join(market.data, "logs"))];
  assert.deepEqual(
    others.filter(({ event }) => isRequestEvent(event)),
    [],
  );
});
