import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { bodyWithLines, shopFor } from "../../../processes/frontend/test-support/shop.test-support.ts";

async function startShopWithLocations(t: Parameters<typeof shopFor>[0]) {
  const shop = await shopFor(t);
  for (const name of ["north", "south", "damaged"])
    await shop.ok("POST /locations", { name, sells: name !== "damaged" });
  await shop.add("Shoe", {
    locations: [
      { name: "south", quantity: 5 },
      { name: "North", quantity: 3 },
    ],
  });
  await shop.add("Sock", { quantity: 4, location: "south" });
  const where = async (item = "Shoe"): Promise<string> => {
    const { quantity, locations } = await shop.ok(`GET /stocks/${item}`);
    return [
      quantity,
      ...locations.map((each: Record<string, unknown>) => `${each.name} ${each.quantity}+${each.held}`),
    ].join(", ");
  };
  return { ...shop, where };
}

const describeSourceLocations = ({
  lines,
}: {
  lines: { from: { location: string; quantity: number }[] }[];
}): string[] =>
  lines.map(({ from }) => from.map(({ location, quantity }) => `${location} ${quantity}`).join());

describe("stock at several locations", { concurrency: true }, () => {
  test("an order takes its units from the first location that has everything, or else from several locations in turn", async (t) => {
    const { ok, refused, where } = await startShopWithLocations(t);
    assert.deepEqual(describeSourceLocations(await ok("POST /holds", bodyWithLines({ Shoe: 1, Sock: 1 }))), [
      "south 1",
      "south 1",
    ]);
    assert.deepEqual(describeSourceLocations(await ok("POST /orders", bodyWithLines({ Shoe: 1 }))), [
      "north 1",
    ]);
    const whole = await refused("insufficient-stock", "POST /orders", {
      ...bodyWithLines({ Shoe: 5 }),
      split: false,
    });
    assert.deepEqual([whole.available, whole.held], [4, 1]);
    assert.match(whole.message, /there are 4 at "south", not 5/);
    assert.equal(
      (
        await refused("insufficient-stock", "POST /orders", {
          ...bodyWithLines({ Shoe: 3 }),
          from: ["north"],
        })
      ).held,
      undefined,
    );
    assert.equal(
      (
        await refused("insufficient-stock", "POST /orders", {
          ...bodyWithLines({ Shoe: 3 }),
          from: ["north", "NORTH"],
        })
      ).available,
      2,
    );
    const split = await ok("POST /orders", { ...bodyWithLines({ Shoe: 5 }), from: ["south", "north"] });
    assert.deepEqual(
      [describeSourceLocations(split), await where()],
      [["south 4,north 1"], "1, north 1+0, south 0+1"],
    );
    await refused("location-not-selling", "POST /orders", {
      ...bodyWithLines({ Shoe: 1 }),
      from: ["damaged"],
    });
    await refused("location-not-found", "POST /holds", { ...bodyWithLines({ Shoe: 1 }), from: ["west"] });
  });

  test("returned units go back to the last location that supplied the order, unless the return names a location", async (t) => {
    const { ok, where } = await startShopWithLocations(t);
    const { number } = await ok("POST /orders", bodyWithLines({ Shoe: 7 }));
    await ok(`POST /orders/${number}/return`, { lines: [{ line: 0, quantity: 1 }] });
    assert.equal(await where(), "2, north 0+0, south 2+0");
    const { returns } = await ok(`POST /orders/${number}/return`, {
      lines: [{ line: 0, quantity: 4 }],
      location: "Damaged",
    });
    assert.deepEqual(
      [returns[1].location, await where()],
      ["damaged", "2, north 0+0, south 2+0, damaged 4+0"],
    );
    await ok(`POST /orders/${number}/cancel`);
    assert.equal(await where(), "4, north 2+0, south 2+0, damaged 4+0");
  });

  test("a transfer between locations moves all of its lines or none, and cannot move held units", async (t) => {
    const { ok, refused, where } = await startShopWithLocations(t);
    await ok("POST /holds", bodyWithLines({ Sock: 2 }));
    const way = { from: "south", to: "damaged" };
    await refused("insufficient-stock", "POST /transfers", {
      ...way,
      ...bodyWithLines({ Shoe: 1, Sock: 3 }),
    });
    await refused("insufficient-stock", "POST /transfers", {
      ...way,
      lines: [
        { name: "Shoe", quantity: 3 },
        { id: 11, quantity: 3 },
      ],
    });
    await refused("malformed", "POST /transfers", {
      from: "south",
      to: "South",
      ...bodyWithLines({ Shoe: 1 }),
    });
    await ok("POST /transfers", { ...way, ...bodyWithLines({ Shoe: 2 }) });
    assert.equal(await where(), "6, north 3+0, south 3+0, damaged 2+0");
    const { stock } = (await ok("GET /changes?after=0")).at(-1);
    assert.deepEqual(stock, [
      { id: 11, quantity: -2, location: "south" },
      { id: 11, quantity: 0, location: "damaged", aside: 2 },
    ]);
  });

  test("the CSV exports of orders and of stock movements show the locations that units were taken from", async (t) => {
    const { ok, world } = await startShopWithLocations(t);
    await ok("POST /orders", bodyWithLines({ Shoe: 6 }));
    const exported = async (table: string) => (await fetch(`${world.url}/${table}?format=csv`)).text();
    assert.match(await exported("orders"), /,from,unpaid\r\n.*,"north: 3, south: 3",0\r\n$/);
    assert.match(
      await exported("changes"),
      /,location,aside\r\n.*order-placed,11,Shoe,,-3,[^\r]*,south,\r\n$/s,
    );
  });

  test("re-importing exported items reports a problem if a location's column was renamed, or if the file comes from another market", async (t) => {
    const [{ world }, other] = [await startShopWithLocations(t), await shopFor(t)];
    const exported = await (await fetch(`${world.url}/stocks?format=csv`)).text();
    const load = (body: string) =>
      world.get("/stocks/import?dryRun=true", {
        method: "POST",
        headers: { "content-type": "text/csv" },
        body,
      });
    assert.match(
      JSON.stringify((await load(exported.replace("@ north", "@ nord"))).body),
      /There is no location .{2}nord/,
    );
    await other.ok("PATCH /stocks/FishCo", { priceMinor: 7 });
    const foreign = (await (await fetch(`${other.world.url}/stocks?format=csv`)).text()).replaceAll(
      /v1:\w+/g,
      "v1:other",
    );
    assert.match(JSON.stringify((await load(foreign)).body), /exported from another market/);
  });

  test("a restock or stocktake applies to a single location, which is `default` unless the request names another", async (t) => {
    const { ok, refused, where } = await startShopWithLocations(t);
    await refused("insufficient-stock", "PATCH /stocks/Shoe", { delta: -1 });
    assert.equal(
      (await refused("stock-changed", "PATCH /stocks/Shoe", { onHand: 1, expected: 8 })).location,
      "default",
    );
    await ok("PATCH /stocks/Shoe", { onHand: 1, expected: 3, location: "north" });
    const sale = await ok("POST /orders", { name: "Shoe", quantity: 2, type: "sell" });
    assert.equal(await where(), "8, default 2+0, north 1+0, south 5+0");
    await ok("POST /transfers", { from: "default", to: "north", ...bodyWithLines({ Shoe: 1 }) });
    await refused("insufficient-stock", `POST /orders/${sale.number}/cancel`);
    await refused("location-taken", "POST /locations", { name: "Default" });
    assert.deepEqual((await ok("GET /locations")).at(-1), { name: "damaged", sells: false });
  });
});
