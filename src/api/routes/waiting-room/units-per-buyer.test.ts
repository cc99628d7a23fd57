/**
 * Tests sales with `unitsPerBuyer`: how fast buyers are admitted, in virtual time, and how the limit is enforced, over
 * HTTP.
 */
import assert from "node:assert/strict";
import { test } from "node:test";
import { sales } from "../../../app/features.ts";
import { goods, named, openShop, requestIdInSession } from "../../../app/fixture.test-support.ts";
import { apply, commandsProposedWithTick, schema } from "../../../app/schema.ts";
import { lotBits } from "../../../features/orders/admission.ts";
import { rankOf } from "../../../features/waiting-room/admission.ts";
import { buildCensus } from "../../../features/waiting-room/census.ts";
import { admissionStatusOf, admissionThresholdOf, findSale } from "../../../features/waiting-room/tables.ts";
import { present } from "../../../lib/assert.ts";
import { byDepth } from "../../../lib/depth.test-support.ts";
import { integerBetween, seededRandom } from "../../../lib/random.ts";
import { StoredRowCache } from "../../../market/state/stored-rows.ts";
import { bodyWithLines, shopFor } from "../../../processes/frontend/test-support/shop.test-support.ts";
import { localTokenHeaders } from "../access/access.test-support.ts";

const nonce = [1, 2, 3, 4] as const;
const admissionSeconds = 20;

/**
 * Simulates a sale with a queue of buyers, numbered from 0 by their place. Once admitted, a buyer is no longer reported
 * to the leader as present, as if the buyer's front-end had died.
 */
function simulateQueue(units: number, buyers: number, unitsPerBuyer: number | undefined, items = ["LP"]) {
  const { maxQuantity: _, restock: __, ...definition } = goods;
  const pack = (name: string, size: number) =>
    ({
      name,
      priceMinor: 1,
      quantity: 0,
      hasNoStock: true,
      uses: [{ item: { kind: "name", name: "LP" }, units: size }],
    }) as const;
  const { market } = openShop({
    ...definition,
    items: [
      { name: "LP", priceMinor: 1, quantity: units },
      pack("Single", 1),
      pack("Pair", 2),
      { name: "CD", priceMinor: 1, quantity: 40 },
    ],
  });
  const stored = new StoredRowCache(schema);
  let [at, sequence] = [1_700_000_000_000, 0];
  const run = (...commands: Parameters<typeof apply>[1]["commands"]) =>
    apply(market, { at, commands }, stored).replies[0]?.kind;
  const terms = { name: "drop", items, products: [], admissionSeconds, nonce, seedHash: "" };
  run({
    kind: "create-sale",
    id: requestIdInSession(sequence++),
    ...terms,
    ...(unitsPerBuyer && { unitsPerBuyer }),
  });
  const sale = () => present(findSale(market, "drop"), "the sale");
  const ticketOf = (buyer: number) => ({
    sale: nonce,
    arrival: 0,
    lot: buyer * 2 ** (lotBits - 10),
    customer: `b${buyer}`,
  });
  const ranks = Array.from({ length: buyers }, (_, buyer) => rankOf(ticketOf(buyer)));
  const request = (buyer: number, quantity: number, name: string) =>
    ({
      id: requestIdInSession(sequence++),
      shape: "single",
      lines: [named(name, quantity)],
      customer: `b${buyer}`,
      admission: ticketOf(buyer),
    }) as const;
  return {
    market,
    standing: (buyer: number) => admissionStatusOf(sale(), rankOf(ticketOf(buyer)), market.ticks),
    /** Lets this many seconds pass, and returns how many buyers have been admitted so far. */
    wait(seconds: number): number {
      for (let i = 0; i < seconds; i++) {
        const threshold = admissionThresholdOf(sale());
        const census = buildCensus(
          ranks.filter((rank) => rank >= threshold),
          threshold,
        );
        sales.queries[0].run(market, {
          kind: "sale",
          name: "drop",
          withCensus: false,
          report: { sale: sale().id, frontend: 1, census },
        });
        at += 1_000;
        run({ kind: "tick" }, ...commandsProposedWithTick(market));
      }
      return sale().admitted;
    },
    pace: (pacing: "scarcest" | "total") =>
      run({ kind: "pace-sale", id: requestIdInSession(sequence++), name: "drop", pacing }),
    swap: (buyer: number, quantity: number) =>
      run({
        kind: "change-hold",
        hold: [buyer, 0, 0, 1],
        unitsMax: 100,
        ticksMax: 600,
        ...request(buyer, quantity, "LP"),
      }),
    buy: (buyer: number, quantity: number, name = "LP") =>
      run({ kind: "place", side: "buy", ...request(buyer, quantity, name) }),
    hold: (buyer: number, quantity: number, name = "LP") =>
      run({
        kind: "hold",
        hold: [buyer, 0, 0, 1],
        ticks: 600,
        ticksMax: 600,
        unitsMax: 100,
        ...request(buyer, quantity, name),
      }),
  };
}

test("when four buyers each want two units and only four units exist, `unitsPerBuyer` lets the first two in the queue get them", () => {
  const outcomes = [undefined, 2].map((unitsPerBuyer) => {
    const { wait, buy } = simulateQueue(4, 4, unitsPerBuyer);
    return [wait(8), [3, 2, 1, 0].filter((buyer) => buy(buyer, 2) === "placed")];
  });
  assert.deepEqual(outcomes, [
    [4, [3, 2]],
    [2, [1, 0]],
  ]);
});

test("with `unitsPerBuyer`, the next buyer is not admitted while an admitted buyer could still add the remaining units to their hold", () => {
  const { wait, hold, buy } = simulateQueue(3, 5, 2);
  assert.deepEqual([wait(8), hold(0, 1), wait(5)], [1, "hold", 1]);
  assert.deepEqual([wait(admissionSeconds), buy(1, 1), wait(5)], [2, "placed", 3]);
});

test("a sale admits no more buyers than its stock can serve if each of them buys the largest multipack", () => {
  assert.equal(simulateQueue(8, 9, 2, ["Single", "Pair"]).wait(8), 2);
  assert.equal(simulateQueue(8, 9, 2, ["LP", "Pair"]).wait(8), 4);
});

test("with `unitsPerBuyer`, every purchase leaves enough stock for the admitted buyers who are further ahead in the queue", () => {
  for (let seed = 1; seed <= byDepth(20, 40, 1_000); seed++) {
    const random = seededRandom(seed);
    const limit = integerBetween(random, 1, 4);
    let left = integerBetween(random, 1, 20);
    const { market, wait, standing, buy } = simulateQueue(left, 100, limit);
    const wishes = new Map(Array.from({ length: 100 }, (_, i) => [99 - i, integerBetween(random, 1, limit)]));
    const admitted = () => [...wishes].filter(([buyer]) => typeof standing(buyer) === "number");
    for (let second = 0; left > 0; second++) {
      assert.ok(second < 1_000, `seed ${seed}: ${left} units stay unsold`);
      if (random() < 0.1) market.hints.clear();
      wait(1);
      for (const [buyer, wish] of admitted().filter(() => random() < 0.08)) {
        const quantity = Math.min(wish, left);
        assert.equal(buy(buyer, quantity), "placed", `seed ${seed}`);
        wishes.delete(buyer);
        left -= quantity;
        const owed = admitted().reduce((sum, [other, units]) => sum + (other < buyer ? units : 0), 0);
        assert.ok(left >= owed, `seed ${seed}: ${left} units are left for ${owed}`);
      }
    }
  }
});

test("with `pacing: scarcest`, no buyer gets a unit that a buyer ahead of them in the queue wants", () => {
  const offers = [
    ["LP", "LP", 1],
    ["Pair", "LP", 2],
    ["CD", "CD", 1],
  ] as const;
  for (let seed = 1; seed <= byDepth(10, 20, 500); seed++) {
    const random = seededRandom(seed);
    const left = { LP: integerBetween(random, 1, 12), CD: 40 };
    const { market, wait, standing, buy, pace } = simulateQueue(left.LP, 40, 2, ["LP", "CD"]);
    pace("scarcest");
    const wishes = new Map(
      Array.from({ length: 40 }, (_, i) => [39 - i, present(offers[integerBetween(random, 0, 2)], "a wish")]),
    );
    const admitted = () =>
      [...wishes].filter(
        ([buyer, [, stock, units]]) => typeof standing(buyer) === "number" && units <= left[stock],
      );
    for (let second = 0; standing(39) !== "missed"; second++) {
      assert.ok(second < 1_000, `seed ${seed}: the queue stands still`);
      if (random() < 0.1) market.hints.clear();
      wait(1);
      for (const [buyer, [name, stock, units]] of admitted().filter(() => random() < 0.2)) {
        const rivals = admitted().filter(([other, wish]) => other < buyer && wish[1] === stock);
        assert.equal(buy(buyer, 1, name), "placed", `seed ${seed}`);
        wishes.delete(buyer);
        left[stock] -= units;
        const owed = rivals.reduce((sum, [, wish]) => sum + wish[2], 0);
        assert.ok(left[stock] >= owed, `seed ${seed}: ${left[stock]} of ${stock} are left for ${owed}`);
      }
    }
  }
});

test("with `pacing: scarcest`, buyers are admitted one at a time while an item has only one unit left", () => {
  for (const isSold of [true, false]) {
    const { wait, buy, pace } = simulateQueue(1, 30, 2, ["LP", "CD"]);
    assert.deepEqual([pace("scarcest"), wait(8), buy(0, 2, "CD"), wait(3)], ["sale", 1, "placed", 2]);
    assert.deepEqual([isSold ? buy(1, 1) : pace("total"), wait(3)], isSold ? ["placed", 21] : ["sale", 20]);
  }
});

test("with `pacing: scarcest`, the queue waits while an admitted buyer could still swap their held item for the item with the least stock", () => {
  const { wait, hold, swap, buy, pace } = simulateQueue(2, 30, 2, ["LP", "CD"]);
  pace("scarcest");
  assert.deepEqual([wait(8), hold(0, 2, "CD"), wait(5), wait(admissionSeconds)], [1, "hold", 1, 2]);
  assert.deepEqual([swap(0, 2), hold(1, 2, "CD"), swap(1, 2)], ["refused", "hold", "hold"]);
  assert.deepEqual([wait(590), wait(15), buy(2, 2)], [2, 3, "placed"]);
});

test("in a sale paced by its scarcest item, a buyer can reduce the quantity of their hold even after their turn has ended", () => {
  const { wait, hold, swap, pace } = simulateQueue(2, 30, 2, ["LP", "CD"]);
  pace("scarcest");
  assert.deepEqual([wait(8), hold(0, 2), wait(admissionSeconds + 5), swap(0, 1)], [1, "hold", 1, "hold"]);
});

test("a sale's admission mode (`pacing`) can be set at creation or later, and the mode `scarcest` requires `unitsPerBuyer`", async (t) => {
  const { ok, refused } = await shopFor(t);
  const [sale, strict] = [{ name: "drop", items: ["FishCo"] }, { pacing: "scarcest" }];
  await refused("no-units-per-buyer", "POST /sales", { ...sale, ...strict });
  await ok("POST /sales", sale);
  await refused("no-units-per-buyer", "PATCH /sales/drop", strict);
  await ok("POST /sales/drop/end");
  await refused("sale-ended", "PATCH /sales/drop", strict);
  assert.partialDeepStrictEqual(await ok("POST /sales", { ...sale, ...strict, unitsPerBuyer: 1 }), strict);
  for (const body of [{}, { pacing: "fast" }, { ...strict, opensAt: "2100-01-01T00:00:00Z" }])
    await refused("malformed", "PATCH /sales/drop", body);
  await ok("PATCH /sales/drop", { pacing: "total" });
  assert.equal((await ok("GET /sales/drop")).pacing, "total");
});

test("an admitted buyer cannot exceed `unitsPerBuyer` by ordering a multipack, enlarging a hold or making an exchange", async (t) => {
  const { ok, add, refused } = await shopFor(t);
  await add("LP", { quantity: 30 });
  await add("Pair", { uses: [{ name: "LP", units: 2 }] });
  const sale = { name: "drop", items: ["LP", "Pair"], presale: true };
  await refused("malformed", "POST /sales", { ...sale, unitsPerBuyer: 0 });
  assert.equal((await ok("POST /sales", { ...sale, unitsPerBuyer: 2 })).unitsPerBuyer, 2);
  const ann = { customer: "ann" };
  const { ticket } = await ok("POST /sales/drop/admissions", ann);
  const taking = (units: Record<string, number>) => ({ ...bodyWithLines(units), ticket });
  const refusal = await refused("admission-limit", "POST /orders", { ...ann, ...taking({ Pair: 2 }) });
  assert.partialDeepStrictEqual(refusal, { code: 409, sale: "drop", requested: 4, available: 2 });
  const { id } = await ok("POST /holds", { ...ann, ...taking({ LP: 1, FishCo: 5 }) });
  await refused("admission-limit", `PATCH /holds/${id}`, taking({ LP: 3 }));
  await ok(`PATCH /holds/${id}`, taking({ LP: 2 }));
  const { number } = await ok(`POST /holds/${id}/confirm`, { version: 2 });
  const [exchange, one] = [`POST /orders/${number}/exchange`, { return: [{ line: 0, quantity: 1 }] }];
  await refused("not-admitted", exchange, { ...one, ...bodyWithLines({ Pair: 1 }) });
  await ok("POST /sales/drop/admissions", ann);
  await refused("admission-limit", exchange, { ...one, ...taking({ LP: 4 }) });
  await ok(exchange, { ...one, ...taking({ LP: 3 }) });
  await ok("POST /orders", { ...bodyWithLines({ LP: 5 }), skipQueue: true }, localTokenHeaders);
});

test("a new sale gets a default `unitsPerBuyer` that follows the configured limits, but always allows buying one bundle", async (t) => {
  const { ok, add } = await shopFor(t);
  await add("LP", { quantity: 9, maxPerOrder: 5, maxPerCustomer: 3 });
  await add("Family", { uses: [{ name: "BoarCo", units: 4 }] });
  await ok("PATCH /item-defaults", { saleUnitsPerBuyer: 2 });
  for (const [name, units] of Object.entries({ LP: 3, FishCo: 2, BoarCo: 4 }))
    assert.equal((await ok("POST /sales", { name, items: [name] })).unitsPerBuyer, units);
});
