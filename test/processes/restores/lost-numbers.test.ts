/** Tests with default settings that a client which holds a lost order's number cannot reach another buyer's order. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { call, dataOf } from "../../../lab/harness/http.ts";
import type { Market } from "../../../lab/harness/market.ts";
import { restoreAndStart } from "../archive.test-support.ts";
import { runSuccessfully, startMarket } from "../market.test-support.ts";

const token = "the-operators-token-for-this-test";
const options = { standalone: true, environment: { BAZAAR_TOKEN: token } };
// The name of a built-in market does not make a market a sample.
const definition = {
  name: "stocks",
  resource: "stocks",
  currency: "EUR",
  items: [{ name: "Mug", price: 12.5, quantity: 20 }],
};

const buy = async ({ url }: Market, customer: string): Promise<unknown> =>
  dataOf(await call(`${url}/orders`, { token, body: { name: "Mug", quantity: 1, customer } })).number;

async function listNumbers({ url }: Market, query: string): Promise<readonly number[]> {
  const { status, body } = await call(`${url}/orders${query}`, { token });
  assert.equal(status, 200, body);
  return JSON.parse(body).data.map(({ number }: { number: number }) => number);
}

test("after a backup is restored, cancelling a lost order cancels no other buyer's order", async (t) => {
  const original = await startMarket(t, { ...options, definition });
  await buy(original, "ada");
  const file = original.file("monday.bak");
  await runSuccessfully(original, "backup", file);
  const lost = await buy(original, "ben");
  await original.stop();

  const staging = await restoreAndStart(t, [file, "--staging"], options);
  assert.equal(await buy(staging.market, "tester"), 1, "a staging copy loses no order");

  const { market, said } = await restoreAndStart(t, [file], options);
  assert.match(said, /New orders get numbers from 1000001 on\./);
  assert.deepEqual(await listNumbers(market, `?after=${lost}`), []);
  assert.equal(await buy(market, "cleo"), 1_000_001);
  assert.equal((await call(`${market.url}/orders/${lost}/cancel`, { token, body: {} })).status, 404);
  assert.equal((await call(`${market.url}/orders/${lost}`, { token })).status, 404);
  assert.equal(dataOf(await call(`${market.url}/orders/1000001`, { token })).status, "filled");
  assert.deepEqual(await listNumbers(market, `?after=${lost}`), [1_000_001]);
  assert.deepEqual(await listNumbers(market, ""), [1_000_001, 0]);
  await runSuccessfully(market, "check", "--deep");
});

test("a built-in market that requires keys is a real shop, whose restore skips the lost numbers", async (t) => {
  const original = await startMarket(t, { ...options, words: ["--min-access", "shop"] });
  const file = original.file("monday.bak");
  await runSuccessfully(original, "backup", file);
  await original.stop();
  assert.match((await restoreAndStart(t, [file], options)).said, /New orders get numbers from 1000000 on\./);
});
