import assert from "node:assert/strict";
import { test } from "node:test";
import { BazaarClient } from "../../../client/client.ts";
import { bodyWithLines, shopFor } from "../../../processes/frontend/test-support/shop.test-support.ts";
import { addKey, bearer } from "../access/access.test-support.ts";

test("warehouse staff can use the /to-ship routes with an API key that has only the `fulfill` scope", async (t) => {
  const { ok, add, refused, world } = await shopFor(t);
  const { secret } = await addKey(world, "fulfill");
  const packer = bearer(secret);
  const client = new BazaarClient({ url: world.url, token: secret });
  t.after(() => client.close());
  const table = "/orders?format=csv&shipping=true";
  const exported = async (): Promise<string> =>
    await (await fetch(world.url + table, { headers: packer })).text();
  const buy = (units: Record<string, number>, more = {}) =>
    ok("POST /orders", { ...bodyWithLines(units), ...more });
  await add("LP", { quantity: 50, sku: "LP-1", requiresShipping: true });
  await add("Download", { quantity: 50 });
  await add("Set", {
    uses: [
      { name: "LP", units: 2 },
      { name: "Download", units: 1 },
    ],
  });
  await buy(
    { LP: 3, Download: 1, Set: 1 },
    { customer: "ann", metadata: { address: "1 High St\nYork", note: "=1+1" } },
  );
  await buy({ LP: 1 });
  await ok("POST /orders/1/refunds", { refundMinor: 100 });
  await buy({ Download: 1 });

  await t.test(
    "a key with the `fulfill` scope can ship orders, but sees no prices, even in a replayed reply",
    async () => {
      const ship = () =>
        ok(
          "POST /to-ship/0/fulfillments",
          { lines: [{ line: 0, quantity: 1 }] },
          { ...packer, "idempotency-key": "a" },
        );
      const read = (path: string) => ok(`GET ${path}`, undefined, packer);
      const seen = [
        await ship(),
        await ship(),
        await client.changeParcelTracking(0, { id: 1, tracking: "DHL 1" }),
        await client.shipParcel(1),
        await client.cancelParcel(1, { id: 1 }),
        await read("/to-ship"),
        await read("/to-ship/0"),
      ];
      assert.partialDeepStrictEqual(seen, [
        { kind: "fulfilled", order: { number: 1, fulfillment: "fulfilled" } },
        { kind: "changed", order: { number: 1, fulfillment: "unfulfilled" } },
      ]);
      assert.doesNotMatch(JSON.stringify(seen), /Minor|price|"total"/);
      assert.doesNotMatch(
        JSON.stringify([await read("/stocks/LP"), await read("/stocks")]),
        /volume|unitsSold/,
      );
      await refused("forbidden", "POST /orders/0/fulfillments", {}, packer);
      await refused("order-not-found", "GET /to-ship/2", undefined, packer);
      await refused("malformed", `GET ${table}&payments=true`, undefined, packer);
      await refused("forbidden", "GET /orders?format=csv&shipping=false", undefined, packer);
    },
  );

  await t.test(
    "the list of orders to ship shows only units that still have to be shipped, and marks fully refunded orders",
    async () => {
      const { orders, next = "" } = await client.ordersToShip({ limit: 1 });
      assert.deepEqual(
        orders.flatMap(({ parts }) => parts.map(({ name, quantity }) => `${quantity} ${name}`)),
        ["2 LP", "2 LP"],
      );
      assert.partialDeepStrictEqual(await client.ordersToShip({ after: next }), {
        orders: [{ number: 1, fullyRefunded: true }],
        next: undefined,
      });
      assert.deepEqual((await exported()).replace(/,20\S+?Z,/g, ",,").split("\r\n"), [
        "order_number,at,customer,line,item,sku,quantity,location,parts,fully_refunded,tracking,metadata.address,metadata.note,other_metadata,unpaid",
        `0,,ann,0,LP,LP-1,2,default,2 x LP (default),,,"1 High St\nYork",'=1+1,,`,
        `0,,ann,2,Set,,1,default,2 x LP (default),,,"1 High St\nYork",'=1+1,,`,
        "1,,,0,LP,LP-1,1,default,1 x LP (default),yes,,,,,",
        "",
      ]);
    },
  );

  await t.test(
    "importing the shipping export with its tracking column filled in records the parcels",
    async () => {
      assert.partialDeepStrictEqual(await client.importParcels(await exported()), { shipped: 0, skipped: 3 });
      const file = (await exported()).replace(/\),(yes)?,/g, "$&DHL 2");
      for (const dryRun of [true, false])
        assert.partialDeepStrictEqual(await client.importParcels(file, { dryRun }), {
          shipped: 1,
          problems: [{ order: 1 }],
        });
      assert.partialDeepStrictEqual(await ok("GET /orders/0"), {
        fulfillment: "fulfilled",
        fulfillments: [{ id: 2, tracking: "DHL 2" }],
      });
    },
  );

  await t.test(
    "importing a file of parcels again ships nothing twice, even if a tracking number was corrected in between",
    async () => {
      await buy({ LP: 3 });
      const file = Buffer.from(
        "\ufeffLabels\r\nOrder #;Tracking Number;Line;Qty\r\n#3;0034;0;1\r\n3;0035;0;3\r\n99;X;;\r\n",
        "utf16le",
      );
      const problems = [
        { line: 4, order: 3 },
        { line: 5, order: 99 },
      ];
      for (const dryRun of [true, false])
        assert.partialDeepStrictEqual(await client.importParcels(file, { dryRun }), {
          shipped: 1,
          partial: [3],
          problems,
        });
      await client.changeParcelTracking(3, { id: 1, tracking: "0043" });
      assert.partialDeepStrictEqual(await client.importParcels(file), {
        shipped: 0,
        unchanged: 1,
        partial: [3],
      });
    },
  );

  await t.test(
    "a table of parcels with an invalid row is refused with the reason, and none of its parcels is shipped",
    async () => {
      for (const [row, expected] of [
        ["3,3.4E+19", /Line 3: A spreadsheet/],
        ["three,B", /not an order number/],
        ["3,B,moon", /moon/],
        ["3,B,,many", /both line and quantity/],
        ['3,"B', /quotation mark/],
        [`3,${"B".repeat(999)}`, /tracking/],
        ["3,B\n".repeat(10_000), /more than 10000 rows/],
      ] as const) {
        const result = await client.importParcels(`order,tracking,location,quantity\n3,A\n${row}`);
        assert.match(result.kind === "refused" ? result.message : "", expected);
      }
      assert.equal((await ok("GET /orders/3")).fulfillments.length, 1);
    },
  );

  await t.test(
    "if an order ships a unit that was reserved for a second order, the shipping export assigns the second order to a location with stock",
    async () => {
      await ok("POST /locations", { name: "south" });
      await add("Mug", { quantity: 1, requiresShipping: true });
      await ok("PATCH /stocks/Mug", { delta: 1, location: "south" });
      await buy({ Mug: 1 });
      await buy({ Mug: 1 });
      assert.match(await exported(), /^5,.*Mug \(south\)/m);
      await client.importParcels("order,tracking,location\n4,C,South");
      assert.match(await exported(), /^5,.*Mug \(default\)/m);
    },
  );

  await t.test(
    "an order with one unit exchanged is marked `fullyRefunded` if its other unit was refunded, but not if that unit was free",
    async () => {
      await add("Sticker", { quantity: 5, priceMinor: 0, requiresShipping: true });
      const [refunded, gift] = [await buy({ LP: 2 }), await buy({ LP: 1, Sticker: 1 })];
      for (const { number } of [refunded, gift])
        await ok(`POST /orders/${number}/exchange`, {
          return: [{ line: 0, quantity: 1 }],
          ...bodyWithLines({ LP: 1 }),
        });
      await ok(`POST /orders/${refunded.number}/refunds`, { refundMinor: 100 });
      assert.equal((await ok(`GET /to-ship/${refunded.number}`)).fullyRefunded, true);
      assert.equal((await ok(`GET /to-ship/${gift.number}`)).fullyRefunded, false);
    },
  );

  await t.test(
    "importing a file of parcels again ships nothing twice, even if erasing the customer removed the tracking numbers",
    async () => {
      const { number } = await buy({ LP: 2 }, { customer: "eve" });
      const file = `order,line,quantity,tracking\n${number},0,1,DHL 77\n`;
      assert.partialDeepStrictEqual(await client.importParcels(file), { shipped: 1 });
      await ok("POST /customers/forget", { customer: "eve", force: true });
      assert.partialDeepStrictEqual(await client.importParcels(file), {
        shipped: 0,
        problems: [{ order: number }],
      });
    },
  );
});
