import assert from "node:assert/strict";
import { createHmac, hash } from "node:crypto";
import { describe, type TestContext, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { linesOf, shopFor } from "../../../processes/frontend/testing/shop.test-support.ts";
import { addKey, bearer, buyerOf, localTokenHeaders } from "../access/access.test-support.ts";

async function saleOf(t: TestContext, sale: object = { items: ["Rare"] }) {
  const shop = await shopFor(t);
  const { ok, add, world } = shop;
  await add("Rare", { quantity: 2, product: "Shoe" });
  await add("Other", { quantity: 2, product: "Shoe" });
  await add("Gift", { uses: [{ name: "Rare" }] });
  const created = await ok("POST /sales", { name: "drop", admissionSeconds: 60, ...sale });
  const visit = (body: object, headers = {}) => ok("POST /sales/drop/queue", body, headers);
  /** Asks until the answer has this status. Each round lets a second pass in the market. */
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
  /** Keeps asking until the leader knows of this buyer. */
  const beCounted = async (ticket: string) => {
    while ((await ok("GET /sales/drop")).waiting === 0) await Promise.all([visit({ ticket }), sleep(50)]);
  };
  const why = async (...call: Parameters<typeof ok>) => (await shop.refused("not-admitted", ...call)).why;
  return { ...shop, created, visit, waitFor, beCounted, why };
}

describe("a sale", { concurrency: true }, () => {
  test("requires a ticket for every way of taking its units, except from an administrator", async (t) => {
    const { ok, why, send, world, quantities } = await saleOf(t);
    const [admin, web] = [await addKey(world, "admin"), await addKey(world, "checkout")];
    const { id } = await ok("POST /holds", { name: "Other", quantity: 1 });
    const rare = { name: "Rare", quantity: 1 };
    assert.equal(await why("POST /orders", rare), "no-ticket");
    assert.equal(await why("POST /orders", { name: "Gift", quantity: 1 }, bearer(web.secret)), "no-ticket");
    assert.equal(await why("POST /holds", rare, await buyerOf(admin, "ann")), "no-ticket");
    assert.equal(await why(`PATCH /holds/${id}`, linesOf({ Rare: 1 })), "no-ticket");
    assert.equal((await send("POST /orders/batch", { orders: [rare] })).data[0].error.code, 403);
    assert.deepEqual(await quantities("Rare"), [2]);
    await ok("POST /orders", rare, bearer(admin.secret));
    await ok("POST /orders", { ...rare, type: "sell" });
    await ok("POST /sales/drop/end");
    await ok("POST /orders", rare);
  });

  test("ranks an early buyer according to the published seed, however often the buyer polls", async (t) => {
    const { ok, visit, waitFor, created, why, world } = await saleOf(t, {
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

  test("reports how long admissions wait for pausing buyers, even if the opening is moved earlier", async (t) => {
    const { ok, visit, beCounted, world } = await saleOf(t, {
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

  test("admits a customer for one purchase, and a refused order does not use up the admission", async (t) => {
    const { ok, refused, waitFor, why, world } = await saleOf(t, { products: ["shoe"] });
    const { ticket } = await waitFor("admitted", { customer: "ann" });
    const order = { name: "Rare", quantity: 1, customer: "ann", ticket };
    assert.equal(await why("POST /orders", { ...order, customer: "bob" }), "other-customer");
    await refused("invalid-ticket", "POST /orders", { ...order, ticket: ticket.replace(/\.\d+\./, ".0.") });
    await refused("invalid-ticket", "POST /sales/drop/queue", { customer: "bob", ticket });
    await refused("insufficient-stock", "POST /orders", { ...order, quantity: 3 });
    const { id } = await ok("POST /holds", order);
    assert.equal(await why("POST /orders", order), "used");
    await ok(`PATCH /holds/${id}`, { ...linesOf({ Rare: 2 }), ticket });
    world.market.tick(62);
    await ok(`PATCH /holds/${id}`, { ...linesOf({ Rare: 1, Other: 1 }), ticket });
    assert.equal(await why(`PATCH /holds/${id}`, { ...linesOf({ Rare: 2, Other: 1 }), ticket }), "used");
    await ok(`PATCH /holds/${id}`, linesOf({ Other: 1, FishCo: 5 }));
    assert.equal(await why(`PATCH /holds/${id}`, { ...linesOf({ Other: 2 }), ticket }), "used");
    await ok(`POST /holds/${id}/confirm`, { version: 4 });
    assert.equal((await ok("POST /sales/drop/end")).buyers, 1);
  });

  test("moves a buyer who missed their admission to the back, and reports when all units are held or sold", async (t) => {
    const { ok, waitFor, visit, why, world } = await saleOf(t);
    const first = await waitFor("admitted", { customer: "ann" });
    const { id } = await ok("POST /holds", { name: "Rare", quantity: 2 }, localTokenHeaders);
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

  test("admits nobody while paused, and withholds freed units from the waiting list while its buyers need them", async (t) => {
    const { ok, waitFor, visit, beCounted, world, quantities } = await saleOf(t);
    const { number } = await ok("POST /orders", { name: "Rare", quantity: 2 }, localTokenHeaders);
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

  test("of a shared stock admits buyers for the items that use it, and is not sold out before its item is available", async (t) => {
    const { ok, waitFor, add, why } = await saleOf(t);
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

  test("that is sold out lets a declined offer pass to the next customer on the waiting list", async (t) => {
    const { ok, waitFor, visit, beCounted, world } = await saleOf(t);
    const { number } = await ok("POST /orders", { name: "Rare", quantity: 2 }, localTokenHeaders);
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

  test("shares neither its name nor its items with another running sale", async (t) => {
    const { ok, refused, send } = await saleOf(t);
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
    const again = await ok("POST /sales", {
      name: "drop",
      products: ["Shoe"],
      opensAt: "2020-01-01T00:00:00Z",
    });
    assert.equal(again.opensAt, "2026-01-01T00:00:00.000Z");
    assert.equal((await ok("POST /sales/drop/queue", { customer: "ann" })).sale, "open");
    const { data, next } = await send("GET /sales?limit=1");
    const [, second] = await ok(`GET /sales?after=${next}`);
    assert.deepEqual([data[0].status, second.status, second.available], ["ended", "open", 4]);
  });
});
