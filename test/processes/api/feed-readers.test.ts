import assert from "node:assert/strict";
import { test } from "node:test";
import { call, dataOf } from "../../../lab/harness/http.ts";
import { eventually } from "../../../lab/harness/wait.ts";
import { startMarket } from "../market.test-support.ts";

test("200 readers wait for the feed through the ticks of an idle market, and all get the next order", async (t) => {
  const market = await startMarket(t, { standalone: true });
  const position = async (): Promise<number> => (await market.process("order-1")).position ?? assert.fail();
  const url = `${market.url}/changes?after=${await position()}&wait=30`;
  const readers = Array.from({ length: 201 }, () => call(url));
  assert.equal((await Promise.race(readers)).status, 503);
  const allWaitingAt = await position();
  await eventually("a tick", async () => (await position()) > allWaitingAt);
  dataOf(await call(`${market.url}/orders`, { body: { name: "FishCo", quantity: 1 } }));
  const answers = await Promise.all(readers);
  assert.equal(answers.filter(({ body }) => body.includes('"order-placed"')).length, 200);
});
