import assert from "node:assert/strict";
import { createHmac, hash } from "node:crypto";
import { describe, type TestContext, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { bodyWithLines, shopFor } from "../../../processes/frontend/test-support/shop.test-support.ts";
import { addKey, bearer, buyerTokenHeaders, localTokenHeaders } from "../access/access.test-support.ts";

async function startShopWithSale(t: TestContext, sale: object = { items: ["Rare"] }) {
  const shop = await shopFor(t);
  const { ok, add, world } = shop;
  await add("Rare", { quantity: 2, product: "Shoe" });
  await add("Other", { quantity: 2, product: "Shoe" });
  await add("Gift", { uses: [{ name: "Rare" }] });
  const created = await ok("POST /sales", { name: "drop", admissionSeconds: 60, ...sale });
  const visit = (body: object, headers = {}) => ok("POST /sales/drop/queue", body, headers);
  /** Polls the queue until the reply has this status. Between polls, the market's clock advances by a second. */
  const waitFor = async (status: string, body: object, headers = {}) => {
    let place = await visit(body, headers);
    for (let rounds = 0; place.status !== status; rounds++) {
      assert.ok(rounds < 40, `still ${place.status}`);
      await sleep(260);
      world.market.tick();
      place = await visit({ ticket: place.ticket }, headers);
    }
    return place;
  };
  /** Keeps polling the queue until the leader counts this buyer as waiting. */
  const beCounted = async (ticket: string) => {
    while ((await ok("GET /sales/drop")).waiting === 0) await Promise.all([visit({ ticket }), sleep(50)]);
  };
  const why = async (...call: Parameters<typeof ok>) => (await shop.refused("not-admitted", ...call)).why;
  return { ...shop, created, visit, waitFor, beCounted, why };
}

describe("sales with a waiting room", { concurrency: true }, () => {
  test("during a sale, every order or hold for its items needs a ticket, unless an admin key asks to skip the queue", async (t) => {
    const { ok, why, send, world, quantities } = await startShopWithSale(t);
    const [admin, web] = [await addKey(world, "admin"), await addKey(world, "checkout")];
    const { id } = await ok("POST /holds", { name: "Other", quantity: 1 });
    const rare = { name: "Rare", quantity: 1 };
    assert.equal(await why("POST /orders", rare), "no-ticket");
    assert.equal(await why("POST /orders", { name: "Gift", quantity: 1 }, bearer(web.secret)), "no-ticket");
    assert.equal(await why("POST /holds", rare, await buyerTokenHeaders(admin, "ann")), "no-ticket");
    assert.equal(await why(`PATCH /holds/${id}`, bodyWithLines({ Rare: 1 })), "no-ticket");
    assert.equal((await send("POST /orders/batch", { orders: [rare] })).data[0].error.code, 403);
    assert.deepEqual(await quantities("Rare"), [2]);
    const [asAdmin, skipping] = [bearer(admin.secret), { ...rare, skipQueue: true }];
    const { ticket } = await ok("POST /sales/drop/queue", { customer: "ann" });
    assert.equal(await why("POST /orders", rare, asAdmin), "no-ticket");
    assert.equal(await why("POST /holds", { ...skipping, customer: "ann", ticket }, asAdmin), "waiting");
    for (const caller of [{}, bearer(web.secret), await buyerTokenHeaders(admin, "ann")])
      assert.equal(await why("POST /holds", skipping, caller), "no-ticket");
    await ok("PATCH /stocks/Rare", { delta: 4 });
    await ok("POST /orders", skipping, asAdmin);
    await ok("POST /holds", skipping, asAdmin);
    await ok(`PATCH /holds/${id}`, { lines: [rare], skipQueue: true }, asAdmin);
    const { number } = await ok("POST /orders", { name: "Other", quantity: 1 });
    const exchange = { return: [{ line: 0, quantity: 1 }], lines: [rare] };
    assert.equal(await why(`POST /orders/${number}/exchange`, exchange, asAdmin), "no-ticket");
    await ok(`POST /orders/${number}/exchange`, { ...exchange, skipQueue: true }, asAdmin);
    const [skipped, queued] = await ok("POST /orders/batch", { orders: [skipping, rare] }, asAdmin);
    assert.deepEqual(
      [skipped.error, queued.error.why, await quantities("Rare")],
      [undefined, "no-ticket", [1]],
    );
    await ok("POST /orders", { ...rare, type: "sell" });
    await ok("POST /sales/drop/end");
    await ok("POST /orders", rare);
  });

  test("under the rules of 1.0, an admin key skips the queue whether it asks to or not", async (t) => {
    const { ok, add, world } = await shopFor(t, { replayedRules: 15 });
    await add("Rare", { quantity: 2 });
    await ok("POST /sales", { name: "drop", items: ["Rare"] });
    const asAdmin = bearer((await addKey(world, "admin")).secret);
    for (const skipQueue of [false, true])
      await ok("POST /orders", { name: "Rare", quantity: 1, skipQueue }, asAdmin);
  });

  test("a buyer who queues before a sale opens gets one lottery rank, which can be verified from the published seed", async (t) => {
    const { ok, visit, waitFor, created, why, world } = await startShopWithSale(t, {
      items: ["Rare"],
      opensAt: "2026-01-01T00:01:00Z",
    });
    const first = await visit({ customer: "Ann@example.com" });
    assert.deepEqual(
      [first.status, first.sale, first.rank, first.place, created.seed],
      ["waiting", "scheduled", undefined, undefined, undefined],
    );
    assert.equal((await visit({ customer: "ann@example.com" })).ticket, first.ticket);
    assert.equal(
      await why("POST /orders", {
        name: "Rare",
        quantity: 1,
        customer: "ann@example.com",
        ticket: first.ticket,
      }),
      "waiting",
    );
    world.market.tick(62);
    const { rank } = await waitFor("admitted", { ticket: first.ticket });
    const { seed, seedHash, admitted } = await ok("GET /sales/DROP");
    assert.deepEqual([hash("sha256", seed), seedHash, admitted], [created.seedHash, created.seedHash, 1]);
    assert.equal(
      rank,
      Number.parseInt(createHmac("sha256", seed).update("ann@example.com").digest("hex").slice(0, 7), 16),
    );
    assert.ok((await visit({ customer: "bob" })).rank >= 2 ** 28);
  });

  test("after a sale's opening is moved earlier, `admitsIn` shows the seconds until admissions begin", async (t) => {
    const { ok, visit, beCounted, world } = await startShopWithSale(t, {
      items: ["Rare"],
      opensAt: "2100-01-01T00:00:00Z",
    });
    world.market.overrideRules({ barrierEveryTicks: 1, earlyPollsPerTick: 1 / 64 });
    await beCounted((await visit({ customer: "ann" })).ticket);
    world.market.tick();
    assert.equal((await ok("GET /sales/drop")).admitsIn, undefined);
    await ok("PATCH /sales/drop", { opensAt: "2020-01-01T00:00:00Z" });
    world.market.tick(3);
    assert.partialDeepStrictEqual(await ok("GET /sales/drop"), { status: "open", admitted: 0, admitsIn: 60 });
  });

  test("an admitted ticket is valid for one purchase by its own customer, and a refused order does not use it up", async (t) => {
    const { ok, refused, waitFor, why, world } = await startShopWithSale(t, { products: ["shoe"] });
    const { ticket } = await waitFor("admitted", { customer: "ann" });
    const order = { name: "Rare", quantity: 1, customer: "ann", ticket };
    assert.equal(await why("POST /orders", { ...order, customer: "bob" }), "other-customer");
    await refused("invalid-ticket", "POST /orders", { ...order, ticket: ticket.replace(/\.\d+\./, ".0.") });
    await refused("invalid-ticket", "POST /sales/drop/queue", { customer: "bob", ticket });
    await refused("insufficient-stock", "POST /orders", { ...order, quantity: 3 });
    const { id } = await ok("POST /holds", order);
    assert.equal(await why("POST /orders", order), "used");
    await ok(`PATCH /holds/${id}`, { ...bodyWithLines({ Rare: 2 }), ticket });
    world.market.tick(62);
    await ok(`PATCH /holds/${id}`, { ...bodyWithLines({ Rare: 1, Other: 1 }), ticket });
    assert.equal(
      await why(`PATCH /holds/${id}`, { ...bodyWithLines({ Rare: 2, Other: 1 }), ticket }),
      "used",
    );
    await ok(`PATCH /holds/${id}`, bodyWithLines({ Other: 1, FishCo: 5 }));
    assert.equal(await why(`PATCH /holds/${id}`, { ...bodyWithLines({ Other: 2 }), ticket }), "used");
    await ok(`POST /holds/${id}/confirm`, { version: 4 });
    assert.equal((await ok("POST /sales/drop/end")).buyers, 1);
  });

  test("a buyer who lets their admission expire gets a new ticket at the back of the queue", async (t) => {
    const { ok, waitFor, visit, why, world } = await startShopWithSale(t);
    const first = await waitFor("admitted", { customer: "ann" });
    const { id } = await ok("POST /holds", { name: "Rare", quantity: 2, skipQueue: true }, localTokenHeaders);
    world.market.tick(62);
    assert.equal(
      await why("POST /orders", { name: "Rare", quantity: 1, customer: "ann", ticket: first.ticket }),
      "missed",
    );
    const { ticket, rank } = await waitFor("missed", { ticket: first.ticket });
    const { status, available, held } = await visit({ ticket });
    assert.deepEqual([rank > first.rank, status, available, held], [true, "waiting", 0, 2]);
    await ok(`POST /holds/${id}/confirm`);
    await waitFor("sold-out", { ticket });
  });

  test("a paused sale admits nobody, and its queued buyers keep their priority over the item's waiting list", async (t) => {
    const { ok, waitFor, visit, beCounted, world, quantities } = await startShopWithSale(t);
    const { number } = await ok(
      "POST /orders",
      { name: "Rare", quantity: 2, skipQueue: true },
      localTokenHeaders,
    );
    const entry = await ok("POST /waiting-list", { name: "Rare", customer: "bob", quantity: 2 });
    assert.equal((await ok("POST /sales/drop/pause")).status, "paused");
    await ok(`POST /orders/${number}/cancel`);
    let place = await visit({ customer: "ann" });
    await beCounted(place.ticket);
    world.market.tick(2);
    assert.equal((await ok("GET /sales/drop")).admitted, 0);
    await ok("POST /sales/drop/resume");
    place = await waitFor("admitted", { ticket: place.ticket });
    world.market.tick(2);
    assert.deepEqual(await quantities("Rare"), [2]);
    await ok("PATCH /stocks/Rare", { delta: 1 });
    world.market.tick(2);
    assert.equal((await ok(`GET /waiting-list/${entry.id}`)).status, "offered");
    await ok("POST /orders", { name: "Rare", quantity: 1, customer: "ann", ticket: place.ticket });
  });

  test("a ticket for a sale of an item also allows buying bundles that use it, but not the items of another sale", async (t) => {
    const { ok, waitFor, add, why } = await startShopWithSale(t);
    await ok("PATCH /stocks/Rare", { retired: true });
    const { ticket } = await waitFor("admitted", { customer: "ann" });
    await ok("POST /orders", { name: "Gift", quantity: 1, customer: "ann", ticket });
    await add("Later", { quantity: 3, availableFrom: "2030-01-01T00:00:00Z" });
    await ok("POST /sales", { name: "next", items: ["Later"] });
    assert.equal((await ok("POST /sales/next/queue", { customer: "bob" })).status, "waiting");
    assert.equal(
      await why("POST /orders", { name: "Later", quantity: 1, customer: "ann", ticket }),
      "no-ticket",
    );
  });

  test("units that a customer on the waiting list declines are offered to the next customer on that list, not to buyers in the waiting room", async (t) => {
    const { ok, waitFor, visit, beCounted, world } = await startShopWithSale(t);
    const { number } = await ok(
      "POST /orders",
      { name: "Rare", quantity: 2, skipQueue: true },
      localTokenHeaders,
    );
    const join = (customer: string) => ok("POST /waiting-list", { name: "Rare", quantity: 2, customer });
    const [first, second] = [await join("ann"), await join("bob")];
    const { ticket } = await waitFor("sold-out", { customer: "cy" });
    await beCounted(ticket);
    world.market.tick();
    await ok(`POST /orders/${number}/cancel`);
    world.market.tick(2);
    assert.equal((await visit({ ticket })).status, "sold-out");
    await ok(`DELETE /holds/${first.id}`);
    assert.equal((await ok(`GET /waiting-list/${second.id}`)).status, "offered");
  });

  test("a new sale is refused if a running sale has the same name or any of the same items", async (t) => {
    const { ok, refused, send } = await startShopWithSale(t);
    await refused("sale-exists", "POST /sales", { name: "Drop", items: ["Other"] });
    await refused("sale-overlaps", "POST /sales", { name: "next", products: ["Shoe"] });
    await refused("sale-overlaps", "POST /sales", { name: "next", items: ["Gift"] });
    await refused("item-not-found", "POST /sales", { name: "next", items: ["Nothing"] });
    await refused("malformed", "POST /sales", { name: "next" });
    await refused("malformed", "POST /sales/drop/queue", {});
    await refused("sale-not-found", "POST /sales/next/queue", { customer: "ann" });
    await ok("POST /sales/drop/end");
    await refused("sale-ended", "POST /sales/drop/resume");
    assert.equal((await ok("POST /sales/drop/queue", { customer: "ann" })).sale, "ended");
    await ok("POST /sales", { name: "gifts", items: ["Gift"] });
    await refused("sale-overlaps", "POST /sales", { name: "drop", products: ["Shoe"] });
    await ok("POST /sales/gifts/end");
    const again = { name: "drop", products: ["Shoe"] };
    for (const opensAt of ["2020-01-01T00:00:00Z", "2025-12-31T23:49:00Z"])
      await refused("opening-passed", "POST /sales", { ...again, opensAt });
    await ok("POST /sales", { ...again, opensAt: "2025-12-31T23:51:00Z" });
    assert.equal((await ok("POST /sales/drop/queue", { customer: "ann" })).sale, "open");
    const { data, next } = await send("GET /sales?limit=1");
    const [, second] = await ok(`GET /sales?after=${next}`);
    assert.deepEqual([data[0].status, second.status, second.available], ["ended", "open", 4]);
  });
});
