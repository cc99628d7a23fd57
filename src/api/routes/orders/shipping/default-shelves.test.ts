import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { requestLimits } from "../../../../market/values/request-limits.ts";
import { shopFor } from "../../../../processes/frontend/test-support/shop.test-support.ts";

/**
 * Places one order in the south for each list of line quantities. A further order, booked north, then takes `taken` of
 * their mugs. So north keeps `taken` mugs for them, and east has two that are free.
 */
async function shopWithShortShelf(t: TestContext, orders: readonly (readonly number[])[], taken: number) {
  const shop = await shopFor(t);
  const { ok } = shop;
  const stock = { north: taken, south: orders.flat().reduce((sum, units) => sum + units), east: 2 };
  const locations = Object.entries(stock).map(([name, quantity]) => ({ name, quantity }));
  for (const { name } of locations) await ok("POST /locations", { name });
  await shop.add("Mug", { requiresShipping: true, locations });
  const order = (quantities: readonly number[], at: string) => ({
    lines: quantities.map((quantity) => ({ name: "Mug", quantity })),
    from: [at],
  });
  await ok("POST /orders/batch", {
    orders: [...orders.map((each) => order(each, "south")), order([taken], "north")],
  });
  await ok(`POST /orders/${orders.length}/fulfillments`, { location: "south" });
  return {
    ...shop,
    listed: async (number: number): Promise<string[]> =>
      (await ok(`GET /to-ship/${number}`)).parts.map(({ location }: { location: string }) => location),
    northAndSouth: async (): Promise<number[]> =>
      (await ok("GET /stocks/Mug")).locations.slice(0, 2).map(({ onHand }: { onHand: number }) => onHand),
  };
}

const oneOfLine = (line: number) => ({ lines: [{ line, quantity: 1 }] });

for (const root of ["/orders", "/to-ship"])
  test(`a newer order's parcel under ${root} leaves the shelf that the pick list names`, async (t) => {
    const { ok, listed, northAndSouth } = await shopWithShortShelf(t, [[1], [1]], 1);
    assert.deepEqual([await listed(0), await listed(1)], [["south"], ["north"]]);
    await ok(`POST ${root}/1/fulfillments`, {});
    assert.deepEqual(await northAndSouth(), [0, 1]);
  });

test("a parcel with a later line leaves the short shelf to the order's earlier line", async (t) => {
  const { ok, listed, northAndSouth } = await shopWithShortShelf(t, [[1, 1]], 1);
  assert.deepEqual(await listed(0), ["south", "north"]);
  await ok("POST /orders/0/fulfillments", oneOfLine(1));
  assert.deepEqual(await northAndSouth(), [0, 1]);
});

test("two simultaneous parcels of one line leave the two listed shelves", async (t) => {
  const { ok, listed, northAndSouth } = await shopWithShortShelf(t, [[1], [2]], 1);
  assert.deepEqual(await listed(1), ["south", "north"]);
  await Promise.all([1, 2].map(() => ok("POST /orders/1/fulfillments", oneOfLine(0))));
  assert.deepEqual(await northAndSouth(), [0, 1]);
});

test("simultaneous parcels of several orders leave the shelves that were listed for them", async (t) => {
  const { ok, northAndSouth } = await shopWithShortShelf(t, [[1], [1], [1], [1]], 2);
  const shipped = await Promise.all([0, 3, 1].map((number) => ok(`POST /orders/${number}/fulfillments`, {})));
  assert.deepEqual(
    shipped.map(({ fulfillments }) => fulfillments[0].location),
    [undefined, "north", undefined],
  );
  assert.deepEqual(await northAndSouth(), [1, 0]);
});

test("a retry records no second parcel, although the older orders have changed", async (t) => {
  const { ok, northAndSouth } = await shopWithShortShelf(t, [[1], [2]], 2);
  const ship = () => ok("POST /orders/1/fulfillments", oneOfLine(0), { "idempotency-key": "parcel-1" });
  await ship();
  await ok("POST /orders/0/fulfillments", {});
  assert.equal((await ship()).fulfillments.length, 1);
  assert.deepEqual(await northAndSouth(), [1, 0]);
});

test("an imported parcel follows the pick list after an earlier row took its units elsewhere", async (t) => {
  const { world, northAndSouth } = await shopWithShortShelf(t, [[2], [1, 2]], 3);
  const body = "order,tracking,line,quantity,location\n1,A1,0,1,east\n1,A2,1,2,";
  await world.get("/to-ship/import", { method: "POST", headers: { "content-type": "text/csv" }, body });
  assert.deepEqual(await northAndSouth(), [1, 2]);
});

test("behind too many older orders, a parcel needs its parts only if it leaves another shelf than was booked", async (t) => {
  const last = requestLimits.ordersAhead + 2;
  const orders = Array.from({ length: last + 1 }, () => [1]);
  const { ok, refused, northAndSouth } = await shopWithShortShelf(t, orders, 1);
  await refused("parts-required", `POST /orders/${last}/fulfillments`, {});
  await ok(`POST /orders/${last - 1}/fulfillments`, {});
  assert.deepEqual(await northAndSouth(), [1, last - 1]);
  await refused("parts-required", `POST /orders/${last}/fulfillments`, {});
  await ok(`POST /orders/${last}/fulfillments`, { parts: (await ok(`GET /to-ship/${last}`)).parts });
  assert.deepEqual(await northAndSouth(), [0, last - 1]);
});
