import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { bodyWithLines, shopFor } from "../../../processes/frontend/test-support/shop.test-support.ts";

import { addKey, buyerTokenHeaders, localTokenHeaders, setAccess } from "../access/access.test-support.ts";

const describeLines = ({ lines }: { lines: Record<string, unknown>[] }): string[] =>
  lines.map(({ name, quantity, priceMinor }) => `${quantity} ${name} at ${priceMinor}`);

test("a reference that a buyer chose never becomes the payment of their order", async (t) => {
  const shop = await shopFor(t, { replayedRules: 15 });
  const asShop = (request: string, body?: object) => shop.ok(request, body, localTokenHeaders);
  await shop.add("Tea", { quantity: 4 });
  await asShop("POST /orders", { name: "Tea", quantity: 1, reference: "pi_ada" });
  const ben = await buyerTokenHeaders(await addKey(shop.world, "site", "checkout"), "ben");
  const tea = { name: "Tea", quantity: 1 };
  const confirm = async ({ id }: { id: string }, body = {}) => {
    const { reference, holdReference } = await asShop(`POST /holds/${id}/confirm`, body);
    return [reference, holdReference];
  };
  const old = await shop.ok("POST /holds", { ...tea, reference: "cart-1" }, ben);
  assert.deepEqual(await confirm(old), ["cart-1", undefined]);
  await shop.upgrade();
  const own = await asShop("POST /holds", { ...tea, reference: "pi_cy" });
  assert.deepEqual(await confirm(own), ["pi_cy", undefined]);

  const labeled = { ...tea, reference: "pi_ada" };
  const hold = await shop.ok("POST /holds", labeled, ben);
  await shop.ok(`PATCH /holds/${hold.id}`, { metadata: { note: "gift" } }, ben);
  assert.deepEqual(await confirm(hold), [undefined, "pi_ada"]);
  const entry = await shop.ok("POST /waiting-list", labeled, ben);
  await asShop("PATCH /stocks/Tea", { delta: 2 });
  assert.deepEqual(await confirm(entry), [undefined, "pi_ada"]);
  const paid = await shop.ok("POST /holds", labeled, ben);
  assert.deepEqual(await confirm(paid, { reference: "pi_ben" }), ["pi_ben", "pi_ada"]);
  assert.deepEqual((await asShop("GET /orders/0/purchase")).sharedWith, []);
});

describe("holds with several lines (baskets)", { concurrency: true }, () => {
  test("editing a hold keeps the original prices of the units that stay, and a refused edit changes nothing", async (t) => {
    const { ok, refused, add, quantities } = await shopFor(t);
    await add("Tea", { quantity: 5 });
    const { id } = await ok("POST /holds", { name: "Tea", quantity: 2 });
    assert.deepEqual(describeLines(await ok(`PATCH /holds/${id}`, bodyWithLines({ Tea: 3 }))), [
      "3 Tea at 100",
    ]);
    await ok("PATCH /stocks/Tea", { priceMinor: 150 });
    const more = await ok(`PATCH /holds/${id}`, bodyWithLines({ Tea: 4 }));
    assert.deepEqual(
      [describeLines(more), more.totalMinor, more.version, more.name],
      [["3 Tea at 100", "1 Tea at 150"], 450, 3, undefined],
    );
    const short = await refused(
      "insufficient-stock",
      `PATCH /holds/${id}`,
      bodyWithLines({ Tea: 1, FishCo: 1_000_000 }),
    );
    assert.deepEqual([short.line, await ok(`GET /holds/${id}`)], [1, more]);
    const { requested, available, held } = await refused(
      "insufficient-stock",
      `PATCH /holds/${id}`,
      bodyWithLines({ Tea: 6 }),
    );
    assert.deepEqual([requested, available, held], [6, 5, undefined]);
    assert.equal((await ok(`PATCH /holds/${id}`, bodyWithLines({ Tea: 4 }))).version, 3);
    await ok("PATCH /stocks/Tea", { retired: true });
    await refused("item-retired", `PATCH /holds/${id}`, bodyWithLines({ Tea: 5 }));
    assert.deepEqual(describeLines(await ok(`PATCH /holds/${id}`, bodyWithLines({ Tea: 1 }))), [
      "1 Tea at 100",
    ]);
    assert.deepEqual(await quantities("Tea"), [4]);
  });

  test("if there is too little stock to enlarge a hold, the error reports how many units other holds have reserved", async (t) => {
    const { ok, refused, add } = await shopFor(t);
    await add("Tea", { quantity: 3 });
    await ok("POST /holds", { name: "Tea", quantity: 1 });
    const { id } = await ok("POST /holds", { name: "Tea", quantity: 2 });
    assert.equal(
      (await refused("insufficient-stock", `PATCH /holds/${id}`, bodyWithLines({ Tea: 3 }))).held,
      1,
    );
  });

  test("a customer at the purchase limit can swap a held variant for another, even if the two variants' shared stock is sold out", async (t) => {
    const { ok, refused, add } = await shopFor(t);
    await add("Hall", { quantity: 1 });
    for (const name of ["Adult", "Child"]) await add(name, { product: "Ticket", uses: [{ name: "Hall" }] });
    await ok("PATCH /product-groups/Ticket", { maxPerCustomer: 1 });
    const { id } = await ok("POST /holds", { ...bodyWithLines({ Adult: 1 }), customer: "ann" });
    await ok(`PATCH /holds/${id}`, bodyWithLines({ Child: 1 }));
    await ok("PATCH /stocks/Hall", { delta: 5 });
    await refused("customer-limit", `PATCH /holds/${id}`, bodyWithLines({ Child: 1, Adult: 1 }));
    await ok(`DELETE /holds/${id}`);
    await ok("POST /orders", { ...bodyWithLines({ Adult: 1 }), customer: "ann" });
  });

  test("a hold cannot grow beyond a purchase limit that was set after the hold was created", async (t) => {
    const { ok, refused } = await shopFor(t);
    const { id } = await ok("POST /holds", { ...bodyWithLines({ FishCo: 1 }), customer: "ann" });
    await ok("PATCH /stocks/FishCo", { maxPerCustomer: 3 });
    await refused("customer-limit", `PATCH /holds/${id}`, bodyWithLines({ FishCo: 4 }));
    await ok(`PATCH /holds/${id}`, bodyWithLines({ FishCo: 2 }));
    await ok(`POST /holds/${id}/confirm`, { version: 2 });
    assert.equal(
      (await refused("customer-limit", "POST /orders", { ...bodyWithLines({ FishCo: 2 }), customer: "ann" }))
        .available,
      1,
    );
  });

  test("a hold made with `split: false` takes additional units only from the location that it already uses", async (t) => {
    const { ok, refused } = await shopFor(t);
    await ok("POST /locations", { name: "north" });
    await ok("PATCH /stocks/FishCo", { delta: 2, location: "north" });
    const { id } = await ok("POST /holds", {
      ...bodyWithLines({ FishCo: 1 }),
      from: ["north", "default"],
      split: false,
    });
    await refused("insufficient-stock", `PATCH /holds/${id}`, bodyWithLines({ FishCo: 3 }));
    assert.deepEqual((await ok(`PATCH /holds/${id}`, bodyWithLines({ FishCo: 2 }))).lines[0].from, [
      { location: "north", quantity: 2 },
    ]);
  });

  test("confirming an edited hold requires the hold's current version, and is refused if the given total is wrong", async (t) => {
    const { ok, refused, world } = await shopFor(t);
    const { id, totalMinor } = await ok("POST /holds", bodyWithLines({ FishCo: 1 }));
    await refused("hold-changed", `POST /holds/${id}/confirm`, { totalMinor: totalMinor - 1 });
    await ok(`PATCH /holds/${id}`, { ...bodyWithLines({ FishCo: 10 }), version: 1 });
    await refused("hold-changed", `PATCH /holds/${id}`, { ...bodyWithLines({ FishCo: 5 }), version: 1 });
    for (const body of [{}, { version: 1 }, { totalMinor: 10 * totalMinor }, { version: 2, totalMinor }])
      assert.equal((await refused("hold-changed", `POST /holds/${id}/confirm`, body)).version, 2);
    const before = world.market.position;
    await ok(`POST /holds/${id}/confirm`, { version: 2, totalMinor: 10 * totalMinor });
    const changes = await ok(`GET /changes?after=${before}`);
    assert.equal(changes.find(({ kind }: { kind: string }) => kind === "order-placed").order.hold, id);
  });

  test("holds can be listed by customer or by item, and all of a customer's holds can be released at once", async (t) => {
    const { ok, send, refused } = await shopFor(t);
    const ids: string[] = [];
    for (const [customer, id] of [
      ["ann@x.org", 1],
      ["bob", 1],
      ["Ann@x.org", 2],
    ])
      ids.push((await ok("POST /holds", { lines: [{ id, quantity: 1 }], customer })).id);
    const listed = async (query: string) =>
      (await ok(`GET /holds?${query}`)).map(({ id }: { id: string }) => ids.indexOf(id));
    assert.deepEqual(
      [await listed("customer=ANN@x.org"), await listed("name=fishco"), await listed("name=None")],
      [[0, 2], [0, 1], []],
    );
    assert.deepEqual(await listed(`after=${(await send("GET /holds?limit=2")).next}`), [2]);
    await refused("malformed", "POST /holds/release", {});
    await refused("malformed", "POST /holds/release", { customer: "ann@x.org", version: 1 });
    await refused("item-not-found", "POST /holds/release", { name: "None" });
    assert.deepEqual(await ok("POST /holds/release", { customer: "ann@x.org", note: "ann phoned" }), {
      released: 2,
      remaining: 0,
    });
    assert.deepEqual(await listed("limit=9"), [1]);
    const isNamed = async () => /ann/i.test(JSON.stringify(await ok("GET /changes")));
    assert.ok(await isNamed());
    await ok("POST /customers/forget", { customer: "ann@x.org" });
    assert.ok(!(await isNamed()), "an erasure also removes the note");
  });

  for (const [secondsPerItem, secondsLeft] of [
    [1_800, 1_800],
    [0, 900],
  ] as const)
    test(`units that a buyer adds to a hold are held for at most ${secondsLeft} seconds if secondsPerItem is ${secondsPerItem}`, async (t) => {
      const { ok, refused, world } = await shopFor(t, {
        config: { access: "shop", run: 1 },
        longestHold: 14 * 86_400,
      });
      const ann = await buyerTokenHeaders(await addKey(world, "web", "checkout"), "ann");
      await setAccess(world, { secondsPerItem });
      const long = `PATCH /holds/${(await ok("POST /holds", bodyWithLines({ FishCo: 1 }), ann)).id}`;
      const { expiresAt } = await ok(long, { expiresIn: 13 * 86_400 }, localTokenHeaders);
      assert.partialDeepStrictEqual(
        await refused("hold-cannot-grow", long, bodyWithLines({ FishCo: 10 }), ann),
        {
          secondsLeft,
        },
      );
      await ok(long, bodyWithLines({ FishCo: 3 }), localTokenHeaders);
      assert.equal((await ok(long, bodyWithLines({ FishCo: 2 }), ann)).expiresAt, expiresAt);
      await refused("hold-cannot-grow", long, bodyWithLines({ FishCo: 3 }), ann);

      await ok("POST /stocks", { name: "Rare", priceMinor: 1, quantity: 0 }, localTokenHeaders);
      await ok("POST /stocks", { name: "Socks", priceMinor: 1, quantity: 9 }, localTokenHeaders);
      const offer = `PATCH /holds/${(await ok("POST /waiting-list", { name: "Rare" }, ann)).id}`;
      await ok("PATCH /stocks/Rare", { delta: 1 }, localTokenHeaders);
      for (const Socks of [1, 2]) {
        const changed = await ok(offer, bodyWithLines({ Rare: 1, Socks }), ann);
        assert.equal(Date.parse(changed.expiresAt) - Date.parse(changed.at), 1_000 * secondsLeft);
      }
      await ok(offer, { expiresIn: 86_400 }, localTokenHeaders);
      await refused("hold-cannot-grow", offer, bodyWithLines({ Rare: 1, Socks: 3 }), ann);
    });

  test("an anonymous caller cannot add units to a hold that the shop has extended beyond 15 minutes", async (t) => {
    const { ok, refused } = await shopFor(t, { token: "the-shop-s-token" });
    const change = `PATCH /holds/${(await ok("POST /holds", { ...bodyWithLines({ FishCo: 1 }), expiresIn: 900 })).id}`;
    await ok(change, bodyWithLines({ FishCo: 2 }));
    await ok(change, { expiresIn: 86_400 }, localTokenHeaders);
    await refused("hold-cannot-grow", change, bodyWithLines({ FishCo: 3 }));
  });

  test("a buyer cannot edit or list another buyer's hold, and cannot enlarge their own beyond the limit on held units", async (t) => {
    const { ok, refused, world } = await shopFor(t, { config: { access: "shop", run: 1 } });
    const key = await addKey(world, "web", "checkout");
    const [ann, bob] = [await buyerTokenHeaders(key, "ann"), await buyerTokenHeaders(key, "bob")];
    await setAccess(world, { unitsPerBuyer: 3, secondsPerItem: 100 });
    const { id } = await ok("POST /holds", { lines: [{ id: 2, quantity: 2 }], expiresIn: 100 }, ann);
    await refused("hold-not-found", `PATCH /holds/${id}`, bodyWithLines({ FishCo: 1 }), bob);
    assert.deepEqual(
      [(await ok("GET /holds", undefined, ann)).length, await ok("GET /holds", undefined, bob)],
      [1, []],
    );
    await refused("buyer-limit", `PATCH /holds/${id}`, bodyWithLines({ FishCo: 4 }), ann);
    await ok(`PATCH /holds/${id}`, bodyWithLines({ FishCo: 3 }), ann);
    await ok(`POST /holds/release`, { ids: [id] }, localTokenHeaders);
    const again = await ok("POST /holds", { lines: [{ id: 2, quantity: 1 }], expiresIn: 100 }, ann);
    assert.ok(
      Date.parse(again.expiresAt) - Date.parse(again.at) > 90_000,
      "the dropped item's time was given back",
    );
  });
});
