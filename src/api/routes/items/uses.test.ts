import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { BazaarClient } from "../../../client/index.ts";
import { bodyWithLines, shopFor } from "../../../processes/frontend/test-support/shop.test-support.ts";

async function startConcertShop(t: Parameters<typeof shopFor>[0]) {
  const shop = await shopFor(t);
  await shop.add("Hall", { quantity: 10, retired: true });
  await shop.add("Adult", { uses: [{ name: "Hall" }] });
  await shop.add("Family", { quantity: 2, uses: [{ name: "Hall", units: 4 }] });
  return { ...shop, left: () => shop.quantities("Hall", "Adult", "Family") };
}

describe("bundles (items that use another item's stock)", { concurrency: true }, () => {
  test("a bundle order is refused if the shared stock is insufficient, and the error names the component that ran out", async (t) => {
    const { ok, refused, left } = await startConcertShop(t);
    assert.deepEqual(await left(), [10, 10, 2]);
    const short = await refused("insufficient-stock", "POST /orders", bodyWithLines({ Adult: 3, Family: 2 }));
    assert.deepEqual([short.name, short.usedBy, short.requested, short.available], ["Hall", "Adult", 11, 10]);
    await ok("POST /holds", bodyWithLines({ Adult: 3 }));
    const { lines } = await ok("POST /orders", bodyWithLines({ Family: 1 }));
    assert.deepEqual(lines[0].uses, [{ id: 11, name: "Hall", units: 4 }]);
    assert.deepEqual(await left(), [3, 3, 0]);
    const held = await refused("insufficient-stock", "POST /orders", bodyWithLines({ Family: 1 }));
    assert.equal(held.held, 3);
    assert.match(held.message, /"Hall", which "Family" uses, .* 3 units are held/);
    const low = await ok("GET /stocks?maxQuantity=3&sort=stock");
    assert.deepEqual(
      low.map(({ name, ownQuantity }: Record<string, unknown>) => [name, ownQuantity]),
      [
        ["Family", 1],
        ["Adult", undefined],
      ],
    );
  });

  test("a bundle whose own stock is 0 says so, and sells once that stock is raised", async (t) => {
    const { ok, refused, add } = await startConcertShop(t);
    await add("Gift", { quantity: 0, uses: [{ name: "Hall" }] });
    const refusalOf = async (lines: Record<string, number>): Promise<string> =>
      (await refused("insufficient-stock", "POST /orders", bodyWithLines(lines))).message;
    assert.match(
      await refusalOf({ Gift: 1 }),
      /^"Gift" is sold out\. .* stock of its own.* add units to the bundle/,
    );
    await ok("PATCH /stocks/Gift", { delta: 11 });
    await ok("POST /orders", bodyWithLines({ Gift: 10 }));
    assert.equal(await refusalOf({ Gift: 1 }), '"Hall", which "Gift" uses, is sold out.');
  });

  test("a bundle's change feed names the components that a client has to follow too", async (t) => {
    const { world, ok, send, add } = await startConcertShop(t);
    const namesFor = async (query: string) => (await send(`GET /changes?${query}`)).stockDependsOn;
    const { next } = await send("GET /changes");
    await ok("PATCH /stocks/Hall", { delta: -2 });
    const { body, headers } = await world.get(`/changes?name=adult&after=${next}`);
    assert.partialDeepStrictEqual(body, { stockDependsOn: ["Hall"] });
    assert.deepEqual(body.list, []);
    assert.equal(headers.get("link"), `<?name=adult&after=${body.next}>; rel="next"`);
    assert.equal((await ok(`GET /changes?name=Hall&after=${next}`)).length, 1);
    for (const query of ["", "name=Hall", "name=Adult&prices=only"])
      assert.equal(await namesFor(query), undefined, query);
    assert.deepEqual(await namesFor("name=Family&prices=include"), ["Hall"], "it has its own stock too");
    assert.deepEqual(await namesFor("name=Adult&after=999999&wait=1"), ["Hall"], "a poll that times out");

    await add('Tent "]', { quantity: 5, hidden: true });
    await ok("PATCH /stocks/Hall", { name: "Arena" });
    await ok("PATCH /stocks/Adult", { uses: [{ name: "Arena" }, { name: 'Tent "]' }] });
    const client = new BazaarClient({ url: world.url });
    t.after(() => client.close());
    assert.deepEqual((await client.changes({ name: "Adult" })).stockDependsOn, ["Arena", 'Tent "]']);
  });

  test("returning a bundle restocks the items that it originally took, even if its `uses` have changed since", async (t) => {
    const { ok, add, left, quantities } = await startConcertShop(t);
    const { number } = await ok("POST /orders", bodyWithLines({ Family: 2, Adult: 1 }));
    await add("Tent", { quantity: 50 });
    await ok("PATCH /stocks/Family", { uses: [{ name: "Tent", units: 5 }], force: true });
    await ok(`POST /orders/${number}/return`, { lines: [{ line: 0, quantity: 1 }] });
    const sold = () =>
      Promise.all(
        ["Hall", "Adult", "Family"].map(async (name) => (await ok(`GET /stocks/${name}`)).unitsSold),
      );
    assert.deepEqual(
      [await left(), await sold()],
      [
        [5, 5, 1],
        [5, 1, 1],
      ],
    );
    await ok(`POST /orders/${number}/cancel`);
    assert.deepEqual([await left(), await sold(), await quantities("Tent")], [[10, 10, 2], [0, 0, 0], [50]]);
  });

  test("a bundle cannot use another bundle, and cannot be restocked if it has no stock of its own", async (t) => {
    const { ok, refused } = await startConcertShop(t);
    await refused("uses-nested", "POST /stocks", { name: "Two", priceMinor: 1, uses: [{ name: "Adult" }] });
    await refused("uses-nested", "PATCH /stocks/Hall", { uses: [{ name: "FishCo" }] });
    await refused("uses-nested", "PATCH /stocks/FishCo", { uses: [{ id: 1 }] });
    await refused("uses-repeated", "PATCH /stocks/Adult", { uses: [{ name: "Hall" }, { id: 11 }] });
    await refused("no-own-stock", "PATCH /stocks/Adult", { delta: 1 });
    await refused("no-own-stock", "POST /orders", { name: "Adult", quantity: 1, type: "sell" });
    const hold = await ok("POST /holds", bodyWithLines({ Adult: 2 }));
    assert.equal((await ok("PATCH /stocks/Adult", { uses: null })).quantity, 0);
    await ok(`DELETE /holds/${hold.id}`);
    await refused("insufficient-stock", "POST /orders", bodyWithLines({ Adult: 1 }));
  });

  test("selling a bundle records stock movements only for it and its component, not for other bundles that share the stock", async (t) => {
    const { ok, world } = await startConcertShop(t);
    await ok("POST /orders", bodyWithLines({ Adult: 1 }));
    const [{ stock }] = await ok(`GET /changes?after=${world.market.position - 1}`);
    assert.deepEqual(stock, [
      { id: 12, quantity: 0 },
      { id: 11, quantity: -1 },
    ]);
  });
});
