import assert from "node:assert/strict";
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { call, dataOf } from "../../lab/harness/http.ts";
import { eventually } from "../../lab/harness/wait.ts";
import { startMarket, temporaryDirectory } from "./market.test-support.ts";

test("a warm-up gives way to real orders, and leaves no trace in the market", async (t) => {
  const archive = temporaryDirectory(t);
  const market = await startMarket(t, {
    orders: 1,
    catalogs: 1,
    words: ["--warm-up", "--access-log", "--archive", archive],
  });
  const body = { orders: Array(200).fill({ name: "FishCo", quantity: 1, type: "sell" }) };
  let real = 0;
  const [, scratch] = await eventually("the warm-up to end", async () => {
    dataOf(await call(`${market.url}/orders/batch`, { body }));
    real += body.orders.length;
    return /warmed up with (\d+)|warm-up ended early/.exec(market.said) ?? undefined;
  });
  assert.ok(Number(scratch) > 0 && Number(scratch) < 20_000, market.said);
  assert.equal(dataOf(await call(`${market.url}/orders`, { body: body.orders[0] })).number, real);
  const metrics = (await call(`${market.url}/metrics`)).body;
  assert.match(metrics, new RegExp(`^bazaar_orders_total.*"placed".* ${real + 1}$`, "m"));
  assert.doesNotMatch(readFileSync(join(market.data, "logs", "frontend-1.log"), "utf8"), /holds/);
  assert.deepEqual([existsSync(join(market.data, "warm-up")), readdirSync(archive).length], [false, 1]);
});
