/**
 * Tests products, bundles and stock locations with real processes: selling while leaders are killed, the client
 * library, market files and backups.
 */
import assert from "node:assert/strict";
import { readFileSync, renameSync } from "node:fs";
import { type TestContext, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import type { Market } from "../../../lab/harness/market.ts";
import { bazaar } from "../../../lab/harness/processes.ts";
import { BazaarClient } from "../../../src/client/client.ts";
import type { Change, Hold, Item } from "../../../src/client/types.ts";
import { present } from "../../../src/lib/assert.ts";
import {
  isFullDepth,
  registerCleanup,
  runSuccessfully,
  shareMarket,
  startMarket,
} from "../market.test-support.ts";

const hallSeats = isFullDepth ? 1_000 : 200;
const earlyTickets = isFullDepth ? 120 : 24;
const buyersPerWave = isFullDepth ? 300 : 60;
const seatsPerTicket = { Early: 1, Regular: 1, Family: 4 } as const;
type TicketType = keyof typeof seatsPerTicket;
const ticketTypes = Object.keys(seatsPerTicket) as TicketType[];

const shoeVariant = (size: string) => ({
  ...{ name: `Air ${size}`, price: 120, product: "Air", options: { size } },
  locations: [
    { name: "north", quantity: 1 },
    { name: "south", quantity: 5 },
  ],
});

/**
 * A new market's items are written to the log 1,000 per entry. The 1,000 filler items below ensure that one product and
 * one bundle have items in two different entries.
 */
const definition = {
  name: "fair",
  resource: "goods",
  locations: [{ name: "north" }, { name: "south" }, { name: "damaged", sells: false }],
  products: [{ name: "Air", maxPerCustomer: 2 }],
  items: [
    { name: "Hall", price: 0, quantity: hallSeats, retired: true },
    ...ticketTypes.map((name) => ({
      ...{ name, price: 20, product: "Concert", uses: [{ name: "Hall", units: seatsPerTicket[name] }] },
      ...(name === "Early" && { quantity: earlyTickets }),
    })),
    shoeVariant("42"),
    { name: "Tea", price: 6, quantity: 20 },
    ...Array.from({ length: 1_000 }, (_, i) => ({ name: `Item ${i}.`, price: 1, quantity: 1 })),
    shoeVariant("43"),
    { name: "Cup", price: 9, quantity: 5 },
    { name: "Box", price: 19, uses: [{ name: "Tea", units: 2 }, { name: "Cup" }] },
  ],
};

const market = shareMarket({ frontends: 2, catalogs: 1, definition });

function createClient(t: TestContext, url: string): BazaarClient {
  const client = new BazaarClient({ url, deadlineMs: 120_000 });
  registerCleanup(t, () => client.close());
  return client;
}

async function fetchItem(client: BazaarClient, name: string): Promise<Item> {
  const result = await client.item(name);
  assert.ok(result.kind === "found", name);
  return result.item;
}

/** Computes how many units of each item can still be bought, given the tickets sold so far. */
function remainingStock(sold: Readonly<Record<TicketType, number>>): Readonly<Record<string, number>> {
  const seats = ticketTypes.reduce((left, ticket) => left - sold[ticket] * seatsPerTicket[ticket], hallSeats);
  const early = Math.min(seats, earlyTickets - sold.Early);
  return { Hall: seats, Early: early, Regular: seats, Family: Math.floor(seats / seatsPerTicket.Family) };
}

test("three ticket types that share a hall's seats sell out without overselling, even though the leader is killed twice", async (t) => {
  const clients = (await market().frontendUrls()).map((url) => createClient(t, url));
  const clientOf = (i: number): BazaarClient => present(clients[i % 2], "a front-end");
  /**
   * The tickets sold so far, in acknowledged orders and holds. No ticket is ever returned, so a later read is stale if
   * it shows more stock than should remain.
   */
  const sold = { Early: 0, Regular: 0, Family: 0 };
  const stale: string[] = [];
  let cached = 0;

  const views = [...ticketTypes, {}, { product: "Concert" }];
  const read = async (client: BazaarClient, turn: number): Promise<void> => {
    const view = present(views[turn % views.length], "a view");
    const left = remainingStock(sold);
    const result = typeof view === "string" ? await client.item(view) : await client.items(view);
    const items =
      "items" in result ? result.items : "item" in result ? [result.item] : assert.fail("missing");
    if (result.facts.cache === "hit") cached++;
    for (const { name, quantity } of items)
      if (quantity > (left[name] ?? Infinity))
        stale.push(`${JSON.stringify(view)} shows ${quantity} ${name}, after only ${left[name]} were left`);
  };
  const readEverything = () =>
    Promise.all(clients.flatMap((client) => views.map((_, turn) => read(client, turn))));

  const buy = async (buyer: number): Promise<void> => {
    const client = clientOf(buyer);
    const name = present(ticketTypes[buyer % 3], "a ticket");
    const wish = { name, quantity: 1, customer: `buyer ${buyer}` };
    const result = buyer % 4 < 2 ? await client.order(wish) : await client.hold(wish);
    if (result.kind === "refused") {
      assert.equal(result.reason, "insufficient-stock");
      assert.ok(
        result.name === "Early" || (result.name === "Hall" && result.usedBy === name),
        result.message,
      );
      return;
    }
    sold[name]++;
    await read(clientOf(buyer + 1), buyer);
    if (result.kind === "held") assert.equal((await client.confirmHold(result.hold.id)).kind, "placed");
  };

  /**
   * One wave of buyers. First three buy one at a time. Then two thirds buy concurrently, `fault` is injected after the
   * first reply, and the last third buy right after the fault.
   */
  const rush = async (fault: () => Promise<unknown>): Promise<void> => {
    // Begin with single purchases: each must invalidate the cached stock of the other ticket types too. Under load,
    // those types' own sales would hide a missing invalidation.
    await readEverything();
    for (const buyer of ticketTypes.keys()) {
      await buy(buyer);
      await readEverything();
    }
    const first = Array.from({ length: (2 * buyersPerWave) / 3 }, (_, buyer) => buy(buyer));
    await Promise.race(first);
    await fault();
    await Promise.all([
      ...first,
      ...Array.from({ length: buyersPerWave / 3 }, (_, i) => buy(first.length + i)),
    ]);
    await market().untilHealthy();
  };

  let isSelling = true;
  const sell = async (): Promise<void> => {
    try {
      for (let kills = 0; kills < 2; kills++) await rush(() => market().killOrPauseLeader("kill"));
      await rush(async () => {});
    } finally {
      isSelling = false;
    }
  };
  const watch = async (): Promise<void> => {
    for (; isSelling; await sleep(isFullDepth ? 10 : 200)) await readEverything();
  };
  await Promise.all([sell(), watch()]);
  await readEverything();

  assert.deepEqual(stale, []);
  assert.ok(cached > 0, "some reads came from a cache");
  assert.equal(remainingStock(sold).Hall, 0);
  assert.equal((await fetchItem(clientOf(0), "Hall")).retired, true);
  assert.ok(sold.Early <= earlyTickets);
  const ordered = { Early: 0, Regular: 0, Family: 0 };
  for await (const { lines } of clientOf(0).eachOrder())
    for (const { name, quantity } of lines) ordered[name as TicketType] += quantity;
  assert.deepEqual(ordered, sold);
  for (const [name, unitsSold] of Object.entries({ ...sold, Hall: hallSeats }))
    assert.partialDeepStrictEqual(await fetchItem(clientOf(1), name), { quantity: 0, held: 0, unitsSold });
  assert.equal(await market().findReplicaDifferences("--deep"), "");
  assert.deepEqual(await market().findUnexpectedExits(), []);
});

test("the client library reads and changes products, locations, bundles and holds", async (t) => {
  const client = createClient(t, market().url);
  const is = assert.partialDeepStrictEqual;
  const location = { name: "incoming", sells: false };
  const added = await client.addLocation(location);
  is(added, { kind: "added", location });
  is(await client.addLocation(location), { reason: "location-taken", location: "incoming" });
  assert.deepEqual((await client.locations()).at(-1), location);

  const cap = { name: "Cap", priceMinor: 900, product: "Caps/Hats", options: { colour: "red" } };
  is(await client.addItem({ ...cap, locations: [{ name: "incoming", quantity: 8 }] }), {
    item: { ...cap, quantity: 0, locations: [{ name: "incoming", quantity: 8, held: 0, sells: false }] },
  });
  const transfer = { from: "incoming", to: "north", lines: [{ name: "Cap", quantity: 6 }] };
  is(await client.transfer(transfer), { kind: "transferred", transfer });
  const product = { name: "Caps/Hats", variants: 1, maxPerOrder: 3 };
  is(await client.changeProduct(product.name, { maxPerOrder: 3 }), { kind: "changed", product });
  is(await client.product(product.name), { kind: "found", product });
  is(await client.product("Nothing"), { kind: "missing" });
  is(await client.changeItem("Cap", { location: "north", onHand: 7, expected: 6 }), {
    item: { quantity: 7, productTerms: { maxPerOrder: 3 } },
  });
  is(await client.addItem({ name: "Two caps", priceMinor: 1_500, uses: [{ name: "Cap", units: 2 }] }), {
    item: { quantity: 3, uses: [{ name: "Cap", units: 2 }] },
  });

  const made = await client.hold({ name: "Two caps", quantity: 1, from: ["north"], split: false });
  assert.ok(made.kind === "held");
  const { id } = made.hold;
  is(made.hold.lines, [{ uses: [{ name: "Cap", from: [{ location: "north", quantity: 2 }] }] }]);
  const lines = [{ name: "Two caps", quantity: 2 }];
  const changed = await client.changeHold(id, { lines, version: made.hold.version });
  assert.ok(changed.kind === "held");
  is(await client.order({ lines }), {
    reason: "insufficient-stock",
    name: "Cap",
    usedBy: "Two caps",
    held: 4,
  });
  is(await client.confirmHold(id), { reason: "hold-changed", version: 2, totalMinor: 3_000 });
  const placed = await client.confirmHold(id, { version: changed.hold.version, totalMinor: 3_000 });
  assert.ok(placed.kind === "placed");
  is(
    await client.returnUnits(placed.order.number, { lines: [{ line: 0, quantity: 1 }], location: "damaged" }),
    {
      order: { returns: [{ location: "damaged" }] },
    },
  );

  const { changes } = await client.changes({ after: present(added.facts.position, "a position") - 1 });
  const expected: readonly (Pick<Change, "kind"> & Record<string, unknown>)[] = [
    { kind: "location-added", location },
    { kind: "units-transferred", transfer, stock: [{ location: "incoming", aside: -6 }, { quantity: 6 }] },
    { kind: "product-changed", product },
    { kind: "hold-changed", hold: { id, version: 2 } },
    { kind: "order-placed", order: { hold: id } },
    { kind: "units-returned", returned: { location: "damaged" } },
  ];
  for (const change of expected)
    is(
      changes.find(({ kind }) => kind === change.kind),
      change,
    );

  for (const customer of ["eve", "eve", "fay"]) await client.hold({ name: "Cap", quantity: 1, customer });
  const holds: Hold[] = [];
  for await (const hold of client.eachHold({ name: "Cap", limit: 2 })) holds.push(hold);
  assert.deepEqual(
    holds.map(({ customer }) => customer),
    ["eve", "eve", "fay"],
  );
  is(await client.releaseHolds({ customer: "eve" }), { kind: "released", released: 2, remaining: 0 });
  assert.deepEqual((await client.holds({ name: "Cap" })).holds, holds.slice(2));
});

test("products, customers' purchase counts, bundles, locations and a changed hold all survive a restart and a restore", async (t) => {
  const first = createClient(t, market().url);
  const ada = { quantity: 1, customer: "ada" };
  assert.equal((await first.order({ name: "Air 42", ...ada, from: ["south"] })).kind, "placed");
  const boxes = await first.order({ name: "Box", quantity: 2 });
  const made = await first.hold({ name: "Air 42", ...ada });
  assert.ok(boxes.kind === "placed" && made.kind === "held");
  const { id } = made.hold;
  const lines = ["Air 43", "Box"].map((name) => ({ name, quantity: 1 }));
  assert.equal((await first.changeHold(id, { lines })).kind, "held");
  const { number } = boxes.order;
  await first.returnUnits(number, { lines: [{ line: 0, quantity: 1 }], location: "damaged" });
  assert.equal((await first.changeItem("Box", { uses: [{ name: "Tea", units: 1 }] })).kind, "changed");

  const stateOf = async (client: BazaarClient) => ({
    items: await client.allItems(),
    variants: await client.allItems({ product: "Air" }),
    locations: await client.locations(),
    holds: (await client.holds()).holds,
    orders: (await client.orders({ name: "Box" })).orders,
  });
  const before = await stateOf(first);
  assert.partialDeepStrictEqual(before.variants, [
    { name: "Air 42", maxPerCustomer: 2, quantity: 5, held: 0 },
    { name: "Air 43", maxPerCustomer: 2, quantity: 5, held: 1 },
  ]);
  const file = market().file("fair.bak");
  await runSuccessfully(market(), "backup", file);

  const assertContinues = async (next: Market): Promise<void> => {
    const client = createClient(t, next.url);
    const is = assert.partialDeepStrictEqual;
    assert.deepEqual(await stateOf(client), before);
    is(await client.order({ name: "Air 42", ...ada }), { reason: "customer-limit", product: "Air" });
    is(await client.confirmHold(id), { reason: "hold-changed", version: 2 });
    is(await client.confirmHold(id, { version: 2 }), { order: { totalMinor: 13_900 } });
    is(await client.cancelOrder(number), { kind: "cancelled" });
    is(await fetchItem(client, "Cup"), {
      quantity: 3,
      unitsSold: 1,
      locations: [{ name: "damaged", quantity: 1 }],
    });
    await next.untilHealthy();
    assert.equal(await next.findReplicaDifferences("--deep"), "");
  };
  await market().stop();
  // Restart the market only when the tests run at full depth. It adds little: the restore below reads the same rows,
  // and the next test restarts a market.
  if (isFullDepth) {
    await market().up();
    await assertContinues(market());
    await market().stop();
  }

  const directory = market().file("restored");
  const restored = await bazaar("restore", file, "--data", directory, "--orders", "1");
  assert.equal(restored.code, 0, restored.stderr);
  await assertContinues(
    await startMarket(t, { standalone: true, prepare: (data) => renameSync(directory, data) }),
  );
});

test("a market created from the example with bundles in docs/build/market-files.md can be restarted, and passes `shop` and `verify`", async (t) => {
  const page = readFileSync(new URL("../../../docs/build/market-files.md", import.meta.url), "utf8");
  const [, text] = /^## Products, uses and locations$.*?^```json\n(.*?)^```/ms.exec(page) ?? [];
  const definition = JSON.parse(present(text, "the example")) as object;
  const small = await startMarket(t, { standalone: true, definition });
  await small.stop();
  await small.up();
  assert.partialDeepStrictEqual(await createClient(t, small.url).allItems(), [
    { name: "Air 42", options: { size: "42" }, productTerms: { maxPerCustomer: 2 } },
    { name: "Socks", quantity: 42 },
    { name: "Three socks", quantity: 14 },
  ]);

  const history = small.file("history.jsonl");
  const shopping = ["--iterations", "10", "--alone", "--record", history];
  await runSuccessfully(small, "shop", "--real-shop", ...shopping);
  const verified = await bazaar("verify", history);
  assert.match(verified.stdout, /^ok: .* on 2 items, values exact/);
  const named = await small.run("shop", "--real-shop", "--items", "Three socks", ...shopping);
  assert.match(named.stderr, /Three socks uses other items/);

  const course = await bazaar(
    "up",
    "--log",
    "course",
    "--market",
    small.file("market.json"),
    "--data",
    small.file("course"),
    "--port",
    "0",
  );
  assert.equal(course.code, 2);
  assert.match(course.stderr, /published protocol does not support products, bundles or locations/);
});
