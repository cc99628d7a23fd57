/** The law: every list that has pages in the OpenAPI document has an iterator, which yields all its rows. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { pagedPaths } from "../processes/frontend/test-support/paged-lists.test-support.ts";
import { shopFor } from "../processes/frontend/test-support/shop.test-support.ts";
import { BazaarClient } from "./client.ts";
import { Requester } from "./requester.ts";

const identity = ({ name, id, number, position, orders }: Record<string, unknown>) =>
  id ?? number ?? position ?? orders ?? name;

test("the client iterates over every list that has pages", { timeout: 60_000 }, async (t) => {
  const { world, ok, add } = await shopFor(t);
  for (let i = 0; i < 5; i++) {
    const line = { name: `Wine ${i}`, quantity: 1, customer: "ada" };
    await add(line.name, { quantity: 2, requiresShipping: true });
    await ok("POST /orders", line);
    await ok(`POST /orders/${i}/payment`, { paid: "elsewhere", amountMinor: 1 });
    await ok("POST /holds", line);
    await ok("POST /waiting-list", { ...line, customer: "ben" });
    await ok("POST /sales", { name: `drop-${i}`, items: [line.name], opensAt: "2099-01-01T00:00:00Z" });
  }
  const client = new BazaarClient({ url: world.url, resource: "stocks" });
  t.after(() => client.close());
  const requests = t.mock.method(Requester.prototype, "get").mock;
  const changes = await ok("GET /changes?limit=1000");
  const iterated: string[] = [];
  for (const method of Object.getOwnPropertyNames(BazaarClient.prototype)) {
    if (!method.startsWith("each")) continue;
    requests.resetCalls();
    const rows = [];
    for await (const row of Reflect.get(client, method).call(client, { limit: 2 })) {
      rows.push(identity(row));
      // The feed has no end.
      if (method === "eachChange" && rows.length === changes.length) break;
    }
    const path = String(requests.calls[0]?.arguments[0]).replace("/-/", "/");
    assert.ok(requests.callCount() > 2 && !rows.includes(undefined), method);
    assert.deepEqual(rows, (await ok(`GET ${path}?limit=1000`)).map(identity), method);
    iterated.push(path);
  }
  assert.deepEqual(iterated.sort(), (await pagedPaths(world)).sort());
});

test("`sales` returns more sales than one page has by default", async (t) => {
  const { world, ok } = await shopFor(t);
  for (let i = 0; i < 101; i++) {
    await ok("POST /sales", { name: `drop-${i}`, items: ["FishCo"], opensAt: "2099-01-01T00:00:00Z" });
    await ok(`POST /sales/drop-${i}/end`, {});
  }
  const client = new BazaarClient({ url: world.url });
  t.after(() => client.close());
  assert.equal((await client.sales()).length, 101);
});
