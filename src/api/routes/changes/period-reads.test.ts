/** The reads that replicas narrow down equal a plain selection from the whole answer. */
import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { testSeed } from "../../../../scripts/test-seed.ts";
import { integerBetween, seededRandom } from "../../../lib/random.ts";
import { shopFor } from "../../../processes/frontend/test-support/shop.test-support.ts";

const hourMs = 3_600_000;
const random = seededRandom(testSeed);
const below = (bound: number): number => integerBetween(random, 0, bound - 1);

async function drawShop(t: TestContext) {
  const shop = await shopFor(t);
  const { world, ok, send } = shop;
  for (const name of ["Cup", "Pot"]) await shop.add(name, { quantity: 999 });
  const times: number[] = [];
  for (let number = 0; number < 40; number++) {
    world.market.wallClock += below(8) === 0 ? -below(90 * hourMs) : below(9 * hourMs);
    times.push(world.market.wallClock);
    await ok("POST /orders", { name: below(2) ? "Cup" : "Pot", quantity: 5, customer: `buyer ${number}` });
    const [old, action] = [below(number + 1), below(9)];
    if (action === 0) await send(`POST /orders/${old}/cancel`, {});
    else if (action === 1) await send("POST /customers/forget", { customer: `buyer ${old}`, force: true });
    else await send(`POST /orders/${old}/refunds`, { refundMinor: 3, paidElsewhere: true });
  }
  return { ...shop, times };
}

test("a period's export has the rows of that period, even after the clock was set back", async (t) => {
  const { world, times } = await drawShop(t);
  const lines = async (path: string): Promise<string[]> => {
    const reply = await fetch(world.url + path);
    assert.equal(reply.status, 200, path);
    return (await reply.text())
      .trim()
      .split("\n")
      .slice(1)
      .map((line) => line.trim());
  };
  for (const path of [
    "/orders?format=csv&payments=true",
    "/changes?format=csv",
    "/reports/cash-book?format=csv",
  ]) {
    const all = await lines(path);
    assert.ok(all.length > 10, path);
    for (let i = 0; i < 4; i++) {
      const start = times[below(times.length)] ?? 0;
      const [since, until] = [i === 0 ? 0 : start, start + 1 + below(20 * hourMs)];
      const period = `${i === 0 ? "" : `&since=${new Date(since).toISOString()}`}&until=${new Date(until).toISOString()}`;
      const isInPeriod = (line: string): boolean => {
        const at = Date.parse(/\d{4}-\d\d-\d\dT[\d:.]+Z/.exec(line)?.[0] ?? assert.fail(line));
        return at >= since && at < until;
      };
      assert.deepEqual(await lines(path + period), all.filter(isInPeriod), path + period);
    }
  }
});

test("the links of a backward read lead through the reversed feed, and end", async (t) => {
  const { world, ok, refused } = await drawShop(t);
  for (const filter of ["", "&name=Cup"]) {
    const found: object[] = [];
    for (let query: string | undefined = `?before=999999&limit=9${filter}`; query !== undefined;) {
      const reply: Response = await fetch(`${world.url}/changes${query}`);
      found.push(...((await reply.json()) as { data: object[] }).data);
      query = /<(.*)>/.exec(reply.headers.get("link") ?? "")?.[1];
    }
    assert.deepEqual(found, (await ok(`GET /changes?limit=1000${filter}`)).reverse());
  }
  for (const other of ["after=0", "wait=1"]) await refused("malformed", `GET /changes?before=5&${other}`);
});
