/** The law: following `Link` yields the rows of one long page, each once and in the same order. */
import assert from "node:assert/strict";
import { test } from "node:test";
import {
  startWorldForTest,
  type World,
} from "../../../processes/frontend/test-support/fake-world.test-support.ts";
import { pagedPaths } from "../../../processes/frontend/test-support/paged-lists.test-support.ts";

const awkward = 'é&+%>;],"next":"1"}';
const origin = "https://shop.example";
const proxy = `${origin}/behind/a/prefix`;

/** Follows a list as a client does whose proxy strips a prefix from each path. */
async function follow(world: World, path: string) {
  const [rows, caches]: [unknown[], unknown[]] = [[], []];
  for (let url = proxy + path; ;) {
    assert.ok(url.startsWith(proxy) && caches.length < 100, url);
    const { status, headers, body } = await world.get(url.slice(proxy.length), { headers: { origin } });
    assert.equal(status, 200, `${url}: ${body.error?.message}`);
    assert.match(headers.get("access-control-expose-headers") ?? "", /\bLink\b/);
    rows.push(...body.list);
    caches.push(headers.get("x-cache"));
    const [, target] = /^<([^>]+)>; rel="next"$/.exec(headers.get("link") ?? "") ?? [];
    assert.equal(target === undefined, body.next === undefined, url);
    if (target === undefined || (path.startsWith("/changes") && body.list.length === 0))
      return { rows, caches };
    url = new URL(target, url).href;
  }
}

test("every paged route is followed by its Link header, which keeps the filters", async (t) => {
  const world = await startWorldForTest(t, { catalogs: 1, allowedOrigins: [origin] });
  for (let i = 0; i < 5; i++) {
    const [name, rare] = [`Wine ${i}`, `Rare ${i}`];
    const line = { name, quantity: 1, customer: i === 2 ? "bob" : awkward };
    for (const [path, body] of [
      ["/stocks", { name, priceMinor: 2, quantity: 9, requiresShipping: true }],
      ["/stocks", { name: rare, priceMinor: 1, quantity: 0 }],
      ["/orders", line],
      [`/orders/${i}/payment`, { paid: "elsewhere", amountMinor: 1 }],
      ["/holds", line],
      ["/waiting-list", { ...line, name: rare }],
      ["/sales", { name: `drop-${i}`, items: [name], opensAt: "2099-01-01T00:00:00Z" }],
    ] as const)
      assert.equal((await world.post(path, body)).body.error, undefined);
  }
  const paged = await pagedPaths(world);
  const filtered = [
    "/orders?after=0&",
    `/orders?customer=${encodeURIComponent(awkward)}&`,
    "/api/-/items?sort=name&q=wine&",
  ];
  for (const path of [...paged.map((each) => `${each}?`), ...filtered]) {
    const { rows, caches } = await follow(world, `${path}limit=2`);
    assert.ok(caches.length > 1, `${path} needs more rows`);
    assert.deepEqual(rows, (await world.get(`${path}limit=1000`)).body.list, path);
  }
});

test("a cached page has a Link too", async (t) => {
  const world = await startWorldForTest(t, {
    cache: 8,
    allowedOrigins: [origin],
    prepare: ({ leases }) => {
      leases.remainingMs = 60_000;
    },
  });
  for (let i = 0; i < 102; i++)
    await world.post("/stocks", {
      name: `Cup ${i}`,
      priceMinor: 1,
      quantity: 1,
      topic: i < 101 ? awkward : "other",
    });
  for (const path of ["/stocks", `/stocks?topic=${encodeURIComponent(awkward)}`]) {
    const all = (await world.get(`${path}${path.includes("?") ? "&" : "?"}limit=1000`)).body.list;
    assert.deepEqual((await follow(world, path)).rows, all);
    assert.deepEqual(await follow(world, path), { rows: all, caches: ["hit", "bypass"] });
  }
});
