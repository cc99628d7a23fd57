/** The law: a late payment buys at its hold's price, unless the shop has erased the customer, or taken the price away. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { byDepth } from "../../../lib/depth.test-support.ts";
import { integerBetween, seededRandom } from "../../../lib/random.ts";
import { shopFor } from "../../../processes/frontend/test-support/shop.test-support.ts";

const firstSeed = Number(process.env.BAZAAR_TEST_SEED ?? 1);
const payment = { ifExpired: "retake", reference: "payment-1", metadata: { address: "1 Elm Street" } };

test("a payment that arrives after its customer's erasure is refunded, and its address is never stored", async (t) => {
  const { add, ok, refused, world, quantities } = await shopFor(t);
  await add("mug", { quantity: 1 });
  const { id } = await ok("POST /holds", { name: "mug", quantity: 1, customer: "ada" });
  await ok("POST /customers/forget", { customer: "ada" });
  assert.equal((await ok(`GET /holds/${id}`)).status, "expired");
  await refused("hold-expired", `POST /holds/${id}/confirm`, { metadata: payment.metadata });
  assert.equal((await refused("refund-due", `POST /holds/${id}/confirm`, payment)).cause, "customer-erased");
  assert.deepEqual(await quantities("mug"), [1]);
  assert.doesNotMatch(JSON.stringify((await world.get("/changes")).body), /Elm Street|"ada"/);
});

test("a late payment for a released hold is refunded once its price is corrected", async (t) => {
  const { add, ok, refused } = await shopFor(t);
  await add("mug", { quantity: 1, priceMinor: 125 });
  const { id } = await ok("POST /holds", { name: "mug", quantity: 1 });
  await ok("PATCH /stocks/mug", { priceMinor: 1250 });
  await ok("POST /holds/release", { name: "mug" });
  assert.equal((await refused("refund-due", `POST /holds/${id}/confirm`, payment)).cause, "price-changed");
});

test("a repeated request for a hold whose unit was sold meanwhile shows that it has expired", async (t) => {
  const { add, ok, world } = await shopFor(t);
  await add("mug", { quantity: 1 });
  const reserve = () =>
    ok("POST /holds", { name: "mug", quantity: 1, expiresIn: 5 }, { "idempotency-key": "basket-0123456789" });
  assert.equal((await reserve()).status, "active");
  world.market.tick(7);
  await ok("POST /orders", { name: "mug", quantity: 1 });
  assert.equal((await reserve()).status, "expired");
});

for (let seed = firstSeed; seed < firstSeed + byDepth(1, 3, 40); seed++)
  test(`drawn payments buy exactly what the shop still offers, with BAZAAR_TEST_SEED=${seed}`, async (t) => {
    const random = seededRandom(seed);
    const pick = <T>(values: readonly T[]) => values[integerBetween(random, 0, values.length - 1)] as T;
    const { add, ok, send, world } = await shopFor(t);
    world.market.overrideRules({ endedHoldTicks: 3 });
    const prices = new Map([
      ["mug", 100],
      ["cup", 100],
    ]);
    for (const name of prices.keys()) await add(name, { quantity: 1_000 });
    const names = [...prices.keys()];
    type Basket = { id: string; name: string; customer?: string; price?: number } & Record<string, unknown>;
    const baskets: Basket[] = [];
    const outcomes = new Set<string>();
    const reserve = async () => {
      const [name, customer] = [pick(names), pick(["ada", "ben", "cleo", "cleo", undefined, undefined])];
      const { id } = await ok("POST /holds", { name, quantity: 1, customer, expiresIn: 5 });
      baskets.push({ id, name, ...(customer && { customer }), price: prices.get(name) ?? 0, isActive: true });
    };
    const pay = async () => {
      const basket = pick(baskets);
      if (basket === undefined) return;
      baskets.splice(baskets.indexOf(basket), 1);
      const { data, error } = await send(`POST /holds/${basket.id}/confirm`, {
        ...payment,
        reference: basket.id,
      });
      const isRepriced = basket.isReleased && basket.price !== prices.get(basket.name);
      const expected = basket.isErased ? "customer-erased" : isRepriced ? "price-changed" : basket.price;
      assert.equal(data?.totalMinor ?? error.cause, expected, JSON.stringify(basket));
      outcomes.add(error?.cause ?? "ordered");
    };
    const others = [
      async () => {
        const [name, priceMinor] = [pick(names), pick([100, 900])];
        await ok(`PATCH /stocks/${name}`, { priceMinor });
        prices.set(name, priceMinor);
      },
      async () => {
        const name = pick(names);
        await ok("POST /holds/release", { name });
        for (const basket of baskets)
          if (basket.name === name) Object.assign(basket, { isReleased: true, isActive: false });
      },
      async () => {
        const basket = pick(baskets);
        if (!basket?.isActive) return;
        await ok(`DELETE /holds/${basket.id}`);
        Object.assign(basket, { isReleased: true, isActive: false });
      },
      async () => {
        const customer = pick(["ada", "ben"]);
        for (let after = "0"; after !== undefined;)
          after = (await ok("POST /customers/forget", { customer, after, force: true })).next;
        for (const basket of baskets)
          if (basket.customer === customer) Object.assign(basket, { isErased: true, isActive: false });
      },
      async () => {
        // The longer wait also moves the ended holds from memory to the journal.
        world.market.tick(pick([7, 12]));
        for (const basket of baskets) basket.isActive = false;
      },
    ];
    for (let step = 0; step < 400; step++) await pick([reserve, reserve, reserve, pay, pay, ...others])();
    assert.deepEqual([...outcomes].sort(), ["customer-erased", "ordered", "price-changed"]);
  });
