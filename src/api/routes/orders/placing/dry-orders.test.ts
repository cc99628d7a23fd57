/** The dry runs of orders and exchanges. test/intent also tries one before each drawn order and exchange. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { testSeed } from "../../../../../scripts/test-seed.ts";
import { byDepth } from "../../../../lib/depth.test-support.ts";
import { integerBetween, seededRandom } from "../../../../lib/random.ts";
import { bodyWithLines, shopFor } from "../../../../processes/frontend/test-support/shop.test-support.ts";

const withoutTimes = (reply: object): object =>
  JSON.parse(JSON.stringify(reply, (key, value) => (/^(at|requestId)$|At$/.test(key) ? "" : value)));
const quote = "POST /orders?dryRun=true";
const fish = { name: "FishCo", quantity: 1 };
const oneBack = { return: [{ line: 0, quantity: 1 }] };

test("in drawn sales, a dry run changes nothing, and answers what the request and the purchase then answer", async (t) => {
  const { world, send, ok, add } = await shopFor(t);
  const random = seededRandom(testSeed);
  const pick = <T>(...all: T[]): T => all[integerBetween(random, 0, all.length - 1)] as T;
  for (const name of ["north", "south"]) await ok("POST /locations", { name });
  const locations = [{ name: "north", quantity: 3_000 }];
  await add("Wine", { priceMinor: 8_900, requiresShipping: true, locations, maxPerOrder: 4 });
  await add("Box", { priceMinor: 1_070, quantity: 3_000, uses: [{ name: "Wine", units: 2 }] });
  await add("Hat", { priceMinor: 500, quantity: 3_000, maxPerCustomer: 1 });
  const unseen = new Set(["orders", "exchange", "insufficient-stock", "customer-limit", "field-required"]);
  let last = 0;
  for (let i = 0; i < (unseen.size > 0 ? 2_000 : byDepth(60, 200, 2_000)); i++) {
    const path = random() < 0.4 ? "orders" : `orders/${Math.max(0, last - pick(0, 0, 1, 2))}/exchange`;
    const body = {
      ...(path !== "orders" && { ...oneBack, restock: pick(true, true, false) }),
      ...bodyWithLines({ [pick("Wine", "Box", "Hat")]: pick(1, 2, 2, 5) }),
      customer: `buyer ${Math.floor(i / 20)}`,
      ...pick({}, {}, {}, { from: ["south"] }),
      ...pick({}, { adjustments: [] }, { adjustments: [{ kind: pick("tax", "shipping"), amountMinor: 49 }] }),
      ...pick<object>(
        {},
        { reference: `pi_${pick(i, i, 0)}` },
        { paid: "unpaid" },
        { paid: "elsewhere", movement: { method: "cash" } },
      ),
    };
    const before = [await ok("GET /stocks"), world.market.orders.length];
    const dry = await send(`POST /${path}?dryRun=true`, body);
    assert.deepEqual([await ok("GET /stocks"), world.market.orders.length], before);
    const real = await send(`POST /${path}`, body);
    if (real.data) {
      last = real.data.number;
      real.data.balance = (await ok(`GET /orders/${last}/purchase`)).balance;
    }
    assert.deepEqual(withoutTimes(dry), withoutTimes(real));
    unseen.delete(dry.error?.reason ?? path.split("/").at(-1));
  }
  assert.deepEqual([...unseen], []);
});

test("a dry run needs a sale's ticket, and uses up neither that nor an idempotency key nor a number", async (t) => {
  const { ok, refused } = await shopFor(t);
  await ok("POST /sales", { name: "drop", items: ["FishCo"], presale: true });
  const { ticket } = await ok("POST /sales/drop/admissions", { customer: "ann" });
  const [order, key] = [{ ...fish, customer: "ann", ticket }, { "idempotency-key": "basket" }];
  await refused("not-admitted", quote, { ...fish, customer: "ann" });
  for (const request of [quote, quote, "POST /orders"])
    assert.equal((await ok(request, order, key)).number, 0);
  await refused("not-admitted", quote, order, key);
});

test("the dry run of an exchange takes an offer's price, leaves the offer open, and lets waiting customers come first", async (t) => {
  const { ok, refused, add } = await shopFor(t);
  await add("Hat", { quantity: 0, priceMinor: 500 });
  const { totalMinor } = await ok("POST /orders", { ...fish, customer: "ann" });
  const { id: offer } = await ok("POST /waiting-list", { name: "Hat", customer: "ann" });
  await ok("PATCH /stocks/Hat", { delta: 1 });
  await ok("PATCH /stocks/Hat", { priceMinor: 900 });
  const [request, swap] = ["POST /orders/0/exchange", { ...oneBack, ...bodyWithLines({ Hat: 1 }) }];
  await refused("insufficient-stock", `${request}?dryRun=true`, swap);
  for (const query of ["?dryRun=true", "?dryRun=true", ""])
    assert.equal((await ok(request + query, { ...swap, offer })).exchange.differenceMinor, 500 - totalMinor);
  await refused("order-not-found", "POST /orders/9/exchange?dryRun=true", swap);
});

test("a stranger's dry run shows no hidden item, no balance, and no secret of the next order", async (t) => {
  const asShop = { authorization: "Bearer the-shop-s-token" };
  const { ok, refused } = await shopFor(t, { token: "the-shop-s-token" });
  await ok("POST /stocks", { name: "Hat", priceMinor: 1, quantity: 9, hidden: true }, asShop);
  await ok("POST /stocks", { name: "Set", priceMinor: 1, uses: [{ name: "Hat" }] }, asShop);
  await refused("item-not-found", quote, { name: "Hat", quantity: 1 });
  await refused("unauthorized", quote, { ...fish, adjustments: [{ kind: "fee", amountMinor: 1 }] });
  const set = { name: "Set", quantity: 1, reference: "pi_1" };
  const [dry, { secret, ...real }] = [await ok(quote, set), await ok("POST /orders", set)];
  assert.deepEqual([withoutTimes(dry), typeof secret], [withoutTimes(real), "string"]);
  assert.doesNotMatch(JSON.stringify(dry), /Hat/);
  await refused("unauthorized", "POST /orders/0/exchange?dryRun=true", { ...oneBack, lines: [fish] });
  const own = await ok(quote, fish, asShop);
  assert.deepEqual([own.secret, own.balance.owedBy], [undefined, "nobody"]);
});

test("under the rules of 2.0, the dry run of an order or an exchange waits, and that of a refund works", async (t) => {
  const { ok, refused, upgrade, world } = await shopFor(t, { rules: 16 });
  await ok("POST /orders", fish);
  const swap = ["POST /orders/0/exchange?dryRun=true", { ...oneBack, lines: [fish] }] as const;
  const { mock } = t.mock.method(world.market, "rows");
  for (const [request, body] of [[quote, fish], swap] as const)
    assert.equal((await refused("unavailable", request, body)).code, 503);
  assert.equal((await ok("POST /orders/0/refunds?dryRun=true", { refundMinor: 1 })).refundedMinor, 1);
  assert.ok(mock.calls.every((call) => call.arguments[0].kind !== "dry-sale"));
  await upgrade();
  assert.deepEqual([(await ok(quote, fish)).number, (await ok(...swap)).number], [1, 1]);
});

test("neither a published system's API nor a batch takes a dry run for an order", async (t) => {
  const { world, ok, refused } = await shopFor(t, { dialect: "asterix" });
  await ok(quote, { ...fish, type: "buy" });
  await refused("malformed", "POST /orders/batch?dryRun=true", { orders: [fish] });
  assert.deepEqual(world.market.orders, []);
});
