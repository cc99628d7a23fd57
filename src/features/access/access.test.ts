import assert from "node:assert/strict";
import { test } from "node:test";
import {
  findItem,
  goods,
  named,
  openShop,
  requestIdInSession,
  tick,
} from "../../app/fixture.test-support.ts";
import { type Command, type Reply, restoreMarket } from "../../app/schema.ts";
import type { Hash128 } from "../../lib/hash128.ts";
import { position } from "../../lib/units.ts";
import type { Actor } from "../../market/changes/actor.ts";
import { counters, marketState, rowsOf } from "../../market/state/market.ts";
import { buyerHoldsTable } from "./buyer-holds.ts";
import { access } from "./feature.ts";
import { accessSettingsOf, apiKeysMax, apiKeysTable } from "./tables.ts";

const operator: Actor = { key: { id: 0, name: "local" } };
const [item = assert.fail(), other = assert.fail()] = goods.items.map(({ name }) => name);

const outcome = (reply: Reply): string => (reply.kind === "refused" ? reply.refusal.reason : reply.kind);

/**
 * Creates a market with the access mode `shop` and one API key. The returned `run` function gives a command a new
 * request id if it has none.
 */
function shopWithApiKey(limits: object = {}) {
  const shop = openShop();
  let sequence = 0;
  const run = (command: object, by: Actor | null = operator): Reply =>
    shop.run([{ id: requestIdInSession(sequence++), ...command, ...(by && { by }) } as Command]).replies[0] ??
    assert.fail();
  const addKey = (): Reply =>
    run({ kind: "add-key", name: "web", scopes: ["checkout"], nonce: [1, 2, 3, 4] });
  const key = { id: addKey().position, name: "web" };
  run({ kind: "set-access", changes: { kind: "shop", ...limits } });
  const buyer = (name: string): Actor => ({ key, buyer: name });
  let holds = 0;
  const hold = (name: string, ticks: number, lines = [named(item, 1)]) => {
    const id: Hash128 = [++holds, 0, 0, 0];
    const reply = run(
      { kind: "hold", shape: "lines", lines, hold: id, ticks, ticksMax: 900, unitsMax: 100 },
      buyer(name),
    );
    return {
      id,
      reply,
      seconds: reply.kind === "hold" ? reply.hold.expires - shop.market.ticks - 1 : outcome(reply),
    };
  };
  const wait = (ticks: number): void => void shop.run(Array(ticks).fill(tick));
  return { shop, key, run, addKey, buyer, hold, wait };
}

const place = { kind: "place", side: "buy", shape: "single", lines: [named(item, 1)] };

test("a market that requires API keys refuses writes without a key or with a revoked key, even retries", () => {
  const { shop, key, run } = shopWithApiKey();
  const keyed = { ...place, id: { kind: "client", key: [9, 9, 9, 9], earlier: [] } };
  assert.equal(outcome(run(keyed, null)), "unauthorized");
  assert.equal(outcome(run(keyed, { key })), "placed");
  run({ kind: "change-key", key: key.id, status: "revoked" });
  assert.equal(outcome(run(keyed, { key })), "unauthorized");
  assert.equal(outcome(run(keyed)), "replayed");
  assert.equal(outcome(run({ kind: "change-key", key: key.id, status: "active" })), "key-revoked");
  assert.equal(shop.orders.length, 1);
  run({ kind: "set-access", changes: { kind: "open" } });
  assert.equal(outcome(run(place, null)), "placed");
  assert.equal(outcome(run(place, { key })), "unauthorized");
});

test("a request can be retried with a different API key, but not with a different note or buyer", () => {
  const { key, run } = shopWithApiKey();
  const again = { ...place, id: requestIdInSession(500) };
  assert.equal(outcome(run(again, { key, note: "a" })), "placed");
  assert.equal(outcome(run(again, { ...operator, note: "a" })), "replayed");
  assert.equal(outcome(run(again, { key, note: "b" })), "key-reused");
  assert.equal(outcome(run(again, { key, note: "a", buyer: "ann" })), "key-reused");
});

test("the number of API keys is limited, and revoking a key frees a slot", () => {
  const { shop, key, run, addKey } = shopWithApiKey();
  for (let i = 1; i < apiKeysMax; i++) addKey();
  assert.equal(outcome(addKey()), "too-many-keys");
  run({ kind: "change-key", key: key.id, status: "revoked" });
  for (let i = 0; i < 400; i++) run({ kind: "change-key", key: addKey().position, status: "revoked" });
  assert.equal(rowsOf(shop.market, apiKeysTable).size, 500);
  assert.equal(outcome(run({ kind: "change-key", key: key.id, status: "revoked" })), "key-not-found");
});

test("a change of the access mode is not undone when the startup command from `up --access` is delivered again", () => {
  const { shop, run } = shopWithApiKey();
  const start: Command = { kind: "start-access", access: "private", run: 7 };
  shop.run([start]);
  assert.equal(accessSettingsOf(shop.market).kind, "private");
  run({ kind: "set-access", changes: { kind: "shop" } });
  shop.run([start]);
  assert.equal(accessSettingsOf(shop.market).kind, "shop");
});

test("a buyer can extend or release a hold only if their name matches the hold's customer exactly", () => {
  const { run, buyer, hold } = shopWithApiKey();
  const { id } = hold("ann@example.org", 60);
  const extension = { kind: "extend-hold", hold: id, ticks: 90, ticksMax: 900 };
  for (const command of [extension, { kind: "release-hold", hold: id }]) {
    assert.equal(outcome(run(command, buyer("Ann@example.org"))), "hold-not-found");
    assert.equal(outcome(run(command, buyer("ann@example.org"))), "hold");
  }
});

test("a hold beyond a buyer's unit limit is refused, and the same request succeeds after earlier holds expire", () => {
  const { run, buyer, hold, wait } = shopWithApiKey({ unitsPerBuyer: 3 });
  hold("ann", 20, [named(item, 1), named(other, 1)]);
  const more = {
    kind: "hold",
    id: requestIdInSession(900),
    shape: "single",
    lines: [named(item, 2)],
    hold: [9, 0, 0, 0],
    ticks: 5,
    ticksMax: 9,
    unitsMax: 9,
  };
  assert.partialDeepStrictEqual(run(more, buyer("ann")), {
    refusal: { reason: "buyer-limit", limit: "units", allowed: 3, available: 1, ticks: 21 },
  });
  assert.equal(hold("ben", 20).seconds, 20);
  wait(21);
  assert.equal(outcome(run(more, buyer("ann"))), "hold");
});

test("a buyer whose holds on an item have lasted `secondsPerItem` in total must wait before holding that item again", () => {
  const { run, buyer, hold, wait } = shopWithApiKey({ secondsPerItem: 100 });
  assert.equal(hold("ann", 60).seconds, 60);
  wait(61);
  const last = hold("ann", 60);
  assert.equal(last.seconds, 39);
  assert.equal(
    outcome(run({ kind: "extend-hold", hold: last.id, ticks: 60, ticksMax: 900 }, buyer("ann"))),
    "buyer-limit",
  );
  wait(40);
  assert.partialDeepStrictEqual(hold("ann", 1).reply, { refusal: { limit: "seconds", ticks: 100 } });
  assert.equal(hold("ann", 60, [named(other, 1)]).seconds, 60);
  wait(99);
  assert.equal(hold("ann", 1).seconds, "buyer-limit");
  wait(1);
  assert.equal(hold("ann", 900).seconds, 100);
});

test("a hold that is released immediately counts as only one second towards the total time that a buyer may hold the item", () => {
  const { shop, key, run, buyer, hold, wait } = shopWithApiKey({ secondsPerItem: 10 });
  for (let i = 0; i < 3; i++) {
    assert.equal(outcome(run({ kind: "confirm-hold", hold: hold("ann", 900).id }, { key })), "placed");
    wait(1);
  }
  let granted = 0;
  for (let held = hold("ben", 900); typeof held.seconds === "number"; held = hold("ben", 900)) {
    run({ kind: "release-hold", hold: held.id }, buyer("ben"));
    wait(1);
    assert.ok(++granted <= 10);
  }
  assert.equal(granted, 10);
  assert.deepEqual(counters(restoreMarket(marketState(shop.market))), counters(shop.market));
  wait(11);
  assert.equal(rowsOf(shop.market, buyerHoldsTable).size, 0);
});

test("a buyer who has used up the time allowed for holding one item cannot reset that limit by holding many other items", () => {
  const { run, buyer, hold, wait } = shopWithApiKey({ secondsPerItem: 20 });
  hold("ann", 20);
  wait(21);
  const outcomes = Array.from({ length: 201 }, (_, i) => {
    run({ kind: "add-item", item: { name: `n${i}`, priceMinor: 1, quantity: 1 } });
    const { id, reply } = hold("ann", 1, [named(`n${i}`, 1)]);
    run({ kind: "release-hold", hold: id }, buyer("ann"));
    return reply;
  });
  assert.equal(outcomes.filter(({ kind }) => kind === "hold").length, 199);
  assert.partialDeepStrictEqual(outcomes.at(-1), { refusal: { limit: "items", ticks: 20 } });
  assert.partialDeepStrictEqual(hold("ann", 1).reply, { refusal: { limit: "seconds" } });
});

test("a market that requires API keys refuses an anonymous request to erase a customer", () => {
  const { shop } = shopWithApiKey();
  const erasure = { kind: "forget-customer", customer: "ann", orders: [], changes: [] } as const;
  assert.deepEqual(shop.run([erasure, { ...erasure, by: operator }]).replies.map(outcome), [
    "unauthorized",
    "done",
  ]);
});

test("in the access mode `open`, the per-buyer limits on held units and hold time are not enforced", () => {
  const { hold } = shopWithApiKey({ kind: "open", unitsPerBuyer: 1, secondsPerItem: 5 });
  assert.deepEqual([hold("ann", 60).seconds, hold("ann", 60).seconds], [60, 60]);
});

test("once an item is no longer on sale, the shop can still extend a hold on it, but the buyer cannot", () => {
  for (const [terms, reason] of [
    [{ retired: true }, "item-retired"],
    [{ availableUntil: 1 }, "not-on-sale"],
  ] as const) {
    const { shop, key, run, buyer, hold } = shopWithApiKey();
    const { id } = hold("ann", 10);
    assert.ok(findItem(shop.market, { kind: "name", name: item }));
    assert.equal(
      outcome(run({ kind: "edit-item", item: { kind: "name", name: item }, terms })),
      "item-changed",
    );
    const extension = { kind: "extend-hold", hold: id, ticks: 90, ticksMax: 900 };
    assert.equal(outcome(run(extension, buyer("ann"))), reason);
    assert.equal(outcome(run(extension, { key })), "hold");
  }
});

test("a restore suspends active API keys, and leaves revoked keys revoked", () => {
  const { shop, key } = shopWithApiKey();
  const row = rowsOf(shop.market, apiKeysTable).get(position(key.id)) ?? assert.fail();
  const restored = (status: typeof row.status) =>
    apiKeysTable.restored?.({ ...row, status }, counters(shop.market), 0).status;
  assert.deepEqual([restored("active"), restored("revoked")], ["suspended", "revoked"]);
});

test("a point-in-time restore keeps the latest setting for hiding sales figures", () => {
  for (const hideSalesFigures of [true, false]) {
    const [earlier, newest] = [
      shopWithApiKey({ hideSalesFigures: !hideSalesFigures }),
      shopWithApiKey({ hideSalesFigures }),
    ];
    for (const command of access.rewind.carryOver(earlier.shop.market, newest.shop.market))
      earlier.run(command);
    assert.equal(accessSettingsOf(earlier.shop.market).hideSalesFigures === true, hideSalesFigures);
  }
});
