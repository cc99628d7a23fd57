/**
 * The law: every personal text belongs to one purchase. Erasing the purchase's customer removes it, or else, if the
 * purchase names none, erasing any of its orders or its hold. No other purchase loses a text.
 *
 * Each request plants unique texts. They are then searched in the feed, in replies and in the bytes of SQLite's files.
 */
import assert from "node:assert/strict";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { byDepth, longTest } from "../../../lib/depth.test-support.ts";
import { integerBetween, seededRandom } from "../../../lib/random.ts";
import { logIndex, term } from "../../../lib/units.ts";
import { allocationsSince } from "../../../market/versions.ts";
import { shopFor } from "../../../processes/frontend/test-support/shop.test-support.ts";
import { Scratch } from "../../../storage/sqlite/scratch.test-support.ts";

type Shop = Awaited<ReturnType<typeof shopFor>>;
const fish = { name: "FishCo", quantity: 1 };
const firstSeed = Number(process.env.BAZAAR_TEST_SEED ?? 1);

async function erase({ ok }: Shop, subject: object): Promise<void> {
  for (let after = "0"; after !== undefined;)
    after = (await ok("POST /customers/forget", { ...subject, after, force: true })).next;
}

async function readFeed({ world }: Shop): Promise<string> {
  let text = "";
  for (let after = 0; after < world.market.position;) {
    const { body } = await world.get(`/changes?after=${after}&limit=1000`);
    text += JSON.stringify(body);
    after = Number(body.next);
  }
  return text;
}

async function readStoredBytes(t: TestContext, { world }: Shop): Promise<string> {
  const scratch = new Scratch();
  scratch.begin();
  t.after(() => scratch.end());
  const store = await scratch.open();
  for (const [i, rows] of world.market.rowChanges.entries()) store.append(logIndex(i + 1), term(1), rows);
  await store.flush();
  await store.close();
  return readdirSync(scratch.dir)
    .map((name) => readFileSync(join(scratch.dir, name), "latin1"))
    .join();
}

const plantedIn = (text: string): string[] => [...new Set(text.match(/planted-\d+-\d+-/g))].sort();

/** One buyer's purchase, and everything that can store a text in it. */
async function beginPurchase(shop: Shop, buyer: number, upTo: (most: number) => number) {
  let count = 0;
  const prefix = `planted-${buyer}-`;
  const plant = (): string => `${prefix}${count++}-`;
  const some = (...names: string[]): object =>
    Object.fromEntries(
      names
        .filter(() => upTo(3) > 0)
        .map((name) => [name, name === "metadata" ? { [plant()]: plant() } : plant()]),
    );
  const repeats: (() => Promise<unknown>)[] = [];
  const orders: number[] = [];
  const send = async (request: string, body: object) => {
    const key = { "idempotency-key": `a-long-enough-key-${buyer}-${repeats.length}` };
    repeats.push(() => shop.send(request, body, key));
    const { data, error } = await shop.send(request, body, key);
    assert.ok(
      data || error.code === 409 || error.code === 410 || /.-not-found/.test(error.reason),
      `${request}: ${error?.message}`,
    );
    if (data?.number !== undefined && !orders.includes(data.number)) orders.push(data.number);
    return data;
  };
  let customer = upTo(3) > 0 ? plant() : undefined;
  const { id } = await send("POST /holds", {
    name: "cup",
    quantity: 4,
    customer,
    ...some("reference", "metadata"),
  });
  const anOrder = (): number | undefined => orders[upTo(orders.length - 1)];
  const lines = [{ line: 0, quantity: 1 }];
  const pay = (more?: object) =>
    send(`POST /holds/${id}/confirm`, { ifExpired: "retake", ...some("reference", "metadata"), ...more });
  const ofHold = [
    pay,
    () => pay({ totalMinor: 1 }),
    () => send(`POST /holds/${id}/confirm`, some("reference", "metadata")),
    () => send(`PATCH /holds/${id}`, { metadata: { address: plant() } }),
    () => send(`PATCH /holds/${id}`, { expiresIn: 900 }),
    () => send("POST /holds/release", { ids: [id], ...some("note") }),
  ];
  const onOrder = (request: string, body: object) =>
    send(request.replace(" ", ` /orders/${anOrder()}`), { ...body, ...some("note") });
  const ofOrder = [
    pay,
    () => onOrder("PATCH ", { metadata: { address: plant() } }),
    () => onOrder("POST /fulfillments", { lines, ...some("tracking") }),
    () => onOrder("POST /fulfillments/tracking", { id: 1, tracking: plant() }),
    () => onOrder("POST /refunds", { refundMinor: 5, paidElsewhere: true, ...some("reference") }),
    () => onOrder("POST /refunds/correct", { refundId: 1, refundMinor: 3, ...some("reference") }),
    () => onOrder("POST /return", { lines }),
    () =>
      onOrder("POST /exchange", {
        return: lines,
        lines: [{ name: "cup", quantity: 2 }],
        ...some("reference", "metadata"),
      }),
    () => onOrder("POST /payment", { paid: "provider", reference: plant() }),
    () => onOrder("POST /cancel", {}),
    () =>
      onOrder("POST /return", {
        lines,
        paidElsewhere: true,
        movement: { method: "bank", reference: plant() },
      }),
    async () => {
      const path = `POST /orders/${anOrder()}`;
      const [method, reference] = [upTo(1) ? "bank" : "provider", plant()];
      await send(`${path}/movements`, { amountMinor: 1, overpaid: true, method, reference, ...some("note") });
    },
    async () => {
      const path = `/orders/${anOrder()}/purchase`;
      const { version, references } = await shop.ok(`GET ${path}`);
      const payments = [...references, plant()].map((id) => ({
        id,
        receivedMinor: 9,
        refunds: [{ id: plant(), amountMinor: 1, state: "done" }],
      }));
      await send(`POST ${path}/copy`, { version, payments });
    },
  ];
  return {
    owns: (text: string): boolean => text.startsWith(prefix),
    async act(): Promise<void> {
      const actions = orders.length === 0 ? ofHold : ofOrder;
      await actions[upTo(actions.length - 1)]?.();
    },
    async erase(): Promise<void> {
      await erase(
        shop,
        customer ? { customer } : orders.length > 0 && upTo(1) ? { order: anOrder() } : { hold: id },
      );
      customer = undefined;
    },
    async readReplies(): Promise<string> {
      const paths = [
        `holds/${id}`,
        ...orders.flatMap((n) => ["", "/history", "/purchase"].map((part) => `orders/${n}${part}`)),
      ];
      return JSON.stringify(
        await Promise.all([
          ...paths.map((path) => shop.send(`GET /${path}`)),
          ...repeats.map((repeat) => repeat()),
        ]),
      );
    },
  };
}

for (let seed = firstSeed; seed < firstSeed + byDepth(1, 1, 40); seed++)
  test(`an erasure removes all texts of its purchase and no others, with BAZAAR_TEST_SEED=${seed}`, async (t) => {
    const random = seededRandom(seed);
    const upTo = (most: number): number => integerBetween(random, 0, most);
    const shop = await shopFor(t);
    shop.world.market.overrideRules({ endedHoldTicks: 2 });
    await shop.add("cup", { quantity: 1_000, requiresShipping: true });
    const purchases = [];
    for (let buyer = 0; buyer < 8; buyer++) purchases.push(await beginPurchase(shop, buyer, upTo));
    for (let round = 0; round < 3; round++)
      for (const purchase of purchases) {
        for (let step = 0; step < 5; step++) await purchases[upTo(7)]?.act();
        shop.world.market.tick(upTo(1));
        const before = plantedIn(await readFeed(shop));
        shop.world.market.scannedRowsMax = 20;
        await purchase.erase();
        shop.world.market.scannedRowsMax = Infinity;
        assert.deepEqual(
          plantedIn(await readFeed(shop)),
          before.filter((text) => !purchase.owns(text)),
        );
        if (round === 2) assert.deepEqual(plantedIn(await purchase.readReplies()), []);
      }
    const left = plantedIn(await readFeed(shop));
    assert.ok(left.length > 0);
    assert.deepEqual(plantedIn(await readStoredBytes(t, shop)), left);
  });

test("an address that confirmed an erased hold under rules 12 is there for shipping, and can then be erased", async (t) => {
  const shop = await shopFor(t, { replayedRules: allocationsSince });
  await shop.add("cup", { quantity: 1, requiresShipping: true });
  const { id } = await shop.ok("POST /holds", { name: "cup", quantity: 1, customer: "ann" });
  await erase(shop, { customer: "ann" });
  const metadata = { address: "1 Elm Street" };
  const { number } = await shop.ok(`POST /holds/${id}/confirm`, { metadata });
  assert.deepEqual((await shop.ok(`GET /orders/${number}`)).metadata, metadata);
  await shop.upgrade();
  assert.deepEqual((await shop.ok("POST /customers/forget", { hold: id, force: true })).unshipped, [number]);
  assert.doesNotMatch((await readFeed(shop)) + (await readStoredBytes(t, shop)), /Elm Street/i);
});

longTest(
  "a hold with more changes than one command can erase loses them all, but a hold released with it keeps its own",
  async (t) => {
    const shop = await shopFor(t);
    const { id } = await shop.ok("POST /holds", fish);
    const other = await shop.ok("POST /holds", { ...fish, reference: "planted-1-0-" });
    for (let i = 0; i < 510; i++)
      await shop.ok(`PATCH /holds/${id}`, { metadata: { to: `planted-0-${i}-` } });
    await shop.ok("POST /holds/release", { ids: [id, other.id], note: "planted-2-0-" });
    await erase(shop, { hold: id });
    assert.deepEqual(plantedIn(await readFeed(shop)), ["planted-1-0-"]);
    assert.equal((await shop.ok(`GET /holds/${other.id}`)).reference, "planted-1-0-");
  },
);

test("an erasure by number never reaches an order that has a customer", async (t) => {
  const shop = await shopFor(t);
  await shop.ok("POST /orders", { ...fish, reference: "guest's" });
  await shop.ok("POST /orders/0/exchange", {
    return: [{ line: 0, quantity: 1 }],
    lines: [fish],
    customer: "bob",
    reference: "Bob's",
  });
  await erase(shop, { order: 0 });
  assert.equal((await shop.ok("GET /orders/1")).reference, "Bob's");
  for (const [body, message] of [
    [{ order: 1 }, /belongs to "bob"; erase that customer/],
    [{ order: 2 }, /no order 2/],
    [{ hold: "a".repeat(32) }, /no such hold/],
    [{ order: 0, customer: "bob" }, /exactly one/],
    [{}, /exactly one/],
  ] as const)
    assert.match((await shop.send("POST /customers/forget", body)).error.message, message);
});
