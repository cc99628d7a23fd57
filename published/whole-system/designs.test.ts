/** Tests that each published design behaves as its documents describe, where it differs from the others. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { designs } from "../../src/protocol/designs.ts";
import type { DialectName } from "../../src/protocol/dialects.ts";
import { Trace } from "../protocol/trace.ts";
import { Cache, itemKey } from "../tiers/cache.ts";
import type { CourseRules } from "../tiers/stock-check.ts";
import { CourseWorld } from "./world.test-support.ts";

const rules: CourseRules = {
  sides: ["buy"],
  items: [
    ...["a", "b", "c", "d"].map((name) => ({ name, topic: "ds", priceMinor: 100, quantity: 5 })),
    { name: "last", topic: "gs", priceMinor: 100, quantity: 1 },
  ],
};

async function start(protocol: DialectName, catalogIds?: number[]) {
  const world = await CourseWorld.start(rules, protocol, catalogIds);
  const { frontEnd, api, trace } = world;
  return {
    world,
    heartbeat: () => frontEnd.router.heartbeat(),
    buy: async (name: string) => (await api.order({ name, side: "buy", quantity: 1 }, trace)).status,
    lookUp: async (name: string) => (await frontEnd.item(name, trace)).cache,
    search: async (topic: string) => (await frontEnd.search(topic, trace)).cache,
    /** Removes and returns the logged lines that match. */
    takeLines: (pattern: RegExp) => world.log.splice(0).filter((line) => pattern.test(line)),
  };
}

for (const [protocol, sold] of [
  ["asterix", 2],
  ["pygmy", 2],
  ["toystore", 1],
  ["flask", 1],
] as const) {
  test(`${protocol} sells its last unit ${sold === 1 ? "once" : "twice"} to two simultaneous buyers`, async () => {
    const { world, buy } = await start(protocol);
    const statuses = await Promise.all([buy("last"), buy("last")]);
    assert.equal(statuses.filter((status) => status === 200).length, sold);
    assert.equal(world.stock("last"), 1 - sold);
  });
}

for (const protocol of ["toystore", "flask"] as const) {
  test(`${protocol} fails orders after the leader's death, until its next heartbeat`, async () => {
    const { world, buy, heartbeat } = await start(protocol);
    world.kill("order-3");
    for (const name of ["a", "b"]) await assert.rejects(buy(name), { name: "NoAnswer" });
    await heartbeat();
    assert.equal(await buy("a"), 200);
    assert.equal(world.frontEnd.router.leader, 2);
    await world.startReplica(3);
    await heartbeat();
    assert.equal(world.frontEnd.router.leader, 2, "a returning replica does not take over");
    assert.equal(world.orderLog(3).length, 1);
  });
}

for (const protocol of ["asterix", "toystore", "flask", "pygmy"] as const) {
  test(`${protocol} reports its order servers as dead exactly while orders fail after their return`, async () => {
    const { world, buy, heartbeat } = await start(protocol);
    const ids = protocol === "pygmy" ? [1, 2] : [1, 2, 3];
    for (const id of ids) world.kill(`order-${id}`);
    await heartbeat();
    for (const id of ids) await world.startReplica(id);
    const observe = async () => [world.frontEnd.router.deadTiers, await buy("a").catch(() => "failed")];
    assert.deepEqual(await observe(), protocol === "asterix" ? [[], 200] : [["order"], "failed"]);
    await heartbeat();
    assert.deepEqual(await observe(), [[], 200]);
  });
}

for (const [protocol, kept] of [
  ["toystore", "a"],
  ["flask", "b"],
] as const) {
  test(`a returning replica of ${protocol} ${kept === "a" ? "keeps" : "gives up"} an order that only its own log has`, async () => {
    const { world, buy, heartbeat } = await start(protocol);
    for (const to of ["order-2", "order-1"])
      world.loseMessage({ leg: "asks", from: "order-3", to, kind: "record" });
    await buy("a");
    world.kill("order-3");
    await heartbeat();
    await buy("b");
    await buy("c");
    await world.startReplica(3);
    assert.deepEqual(
      world.orderLog(3).map(({ name }) => name),
      [kept, "c"],
    );
    assert.equal(
      world.log.some((line) => line.includes("LOSES its order 0")),
      kept === "b",
    );
  });
}

test("a returning replica of flask keeps its log if no other log is newer", async () => {
  const { world, buy } = await start("flask");
  for (const follower of ["order-1", "order-2"]) world.kill(follower);
  await buy("a");
  world.kill("order-3");
  await world.startReplica(2);
  await world.startReplica(3);
  assert.equal(world.orderLog(3).length, 1);
});

test("a returning replica of asterix fetches from the leader, or from the others if the front-end is down", async () => {
  const { world, buy, takeLines } = await start("asterix");
  for (const follower of ["order-1", "order-2"]) world.kill(follower);
  await buy("a");
  await world.startReplica(1);
  assert.deepEqual(takeLines(/resync/), [
    "order-1 resync: the front-end names order-3 as the leader",
    "order-1 resync: fetches 1 missed order from order-3",
  ]);
  world.kill("frontend-1");
  await world.startReplica(2);
  assert.deepEqual(world.orderLog(2), world.orderLog(3));
});

for (const [protocol, expiredResult] of [
  ["asterix", "miss"],
  ["toystore", "hit"],
] as const) {
  test(`after ten seconds, a look-up that ${protocol} has cached is a ${expiredResult}`, async (t) => {
    t.mock.timers.enable({ apis: ["setTimeout"] });
    const { lookUp } = await start(protocol);
    await lookUp("a");
    t.mock.timers.tick(9_999);
    assert.equal(await lookUp("a"), "hit");
    t.mock.timers.tick(1);
    assert.equal(await lookUp("a"), expiredResult);
  });
}

for (const [protocol, eviction, order] of [
  ["toystore", '"b", the least recently used', '"c": 5, "a": 5, "d": 5'],
  ["asterix", '"a", which expires first', '"b": 5, "c": 5, "d": 5'],
] as const) {
  test(`the full cache of ${protocol} evicts ${eviction}, and logs its order`, async () => {
    const { lookUp, takeLines } = await start(protocol);
    for (const name of ["a", "b", "c", "a", "d"]) await lookUp(name);
    assert.deepEqual(takeLines(/evicts|caches "d"/), [
      `frontend-1 cache full: evicts ${eviction}`,
      `frontend-1 caches "d"; the cache is [${order}]`,
    ]);
  });
}

test("pygmy's servers take turns, and one whose heartbeat failed is skipped until a heartbeat succeeds", async () => {
  const { world, buy, heartbeat, takeLines } = await start("pygmy");
  const servers = async (): Promise<readonly string[]> => {
    for (const name of ["a", "b"]) await buy(name);
    return takeLines(/for the stock/).map((line) => line.replace(/ asks| for the stock/g, ""));
  };
  assert.deepEqual(await servers(), ["order-1 catalog-1", "order-2 catalog-2"]);
  for (const name of ["order-1", "catalog-2"]) world.kill(name);
  await assert.rejects(buy("c"), { name: "NoAnswer" });
  await heartbeat();
  assert.deepEqual(await servers(), ["order-2 catalog-1", "order-2 catalog-1"]);
  await world.startReplica(1);
  await world.startCatalog(2);
  await heartbeat();
  assert.deepEqual(await servers(), ["order-1 catalog-2", "order-2 catalog-1"]);
  assert.deepEqual([world.stock("a", 1), world.stock("a", 2)], [2, 2]);
  const numbers = [1, 2].map((id) => world.orderLog(id).map(({ number }) => number));
  assert.deepEqual(numbers, [
    [0, 2],
    [1, 3, 5, 7],
  ]);
  for (const number of numbers.flat())
    assert.equal((await world.api.orderByNumber(number, world.trace)).status, 200);
});

test("a catalog of pygmy invalidates the item and its topic before it writes, and forwards the write once", async () => {
  const { buy, search, takeLines } = await start("pygmy");
  assert.deepEqual([await search("ds"), await search("gs"), await search("ds")], ["miss", "miss", "hit"]);
  await buy("a");
  assert.deepEqual(takeLines(/^catalog-\d (invalidates|changes|forwards)/), [
    'catalog-1 invalidates "a" and the topic "ds"',
    'catalog-1 changes the stock of "a" from 5 to 4',
    "catalog-1 forwards the change to catalog-2",
    'catalog-2 invalidates "a" and the topic "ds"',
    'catalog-2 changes the stock of "a" from 5 to 4',
  ]);
  assert.deepEqual([await search("ds"), await search("gs")], ["miss", "hit"]);
});

test("a returning catalog of pygmy does not apply a forwarded change that its copy already has", async () => {
  const { world, buy } = await start("pygmy");
  const forward = world.delayMessage({ leg: "asks", from: "catalog-1", to: "catalog-2", kind: "copy" });
  const resync = world.delayMessage({ leg: "asks", from: "catalog-2", to: "catalog-1", kind: "resync" });
  world.kill("catalog-2");
  const started = world.startCatalog(2);
  await resync.reached;
  const bought = buy("a");
  await forward.reached;
  resync.release();
  await started;
  forward.release();
  await bought;
  await buy("a");
  assert.deepEqual([world.stock("a", 1), world.stock("a", 2)], [3, 3]);
});

for (const ids of [
  [1, 2],
  [2, 1],
]) {
  test(`if pygmy's catalogs ${ids.join(" and ")} start together, both get the newer stock`, async () => {
    const { world, buy } = await start("pygmy");
    world.kill("catalog-2");
    await buy("a");
    world.kill("catalog-1");
    await Promise.all(ids.map((id) => world.startCatalog(id)));
    assert.deepEqual([world.stock("a", 1), world.stock("a", 2)], [4, 4]);
  });
}

test("the printed cache has quantities, and ends with the toy that was just cached, however long it is", async () => {
  const lines: string[] = [];
  const trace = new Trace((event) => "text" in event && lines.push(event.text));
  const cache = new Cache(64, designs.toystore, () => undefined);
  for (let quantity = 1; quantity <= 12; quantity++) {
    const item = { name: `t${quantity}`, priceMinor: 1, quantity, volume: 0 };
    await cache.get(itemKey(item.name), trace, async () => ({ kind: "item", item }));
    assert.ok(lines.at(-1)?.endsWith(`"t${quantity}": ${quantity}]`), lines.at(-1));
  }
  assert.match(lines.at(-1) ?? "", /the cache is \[2 more, "t3": 3, "t4": 4, /);
});

test("only asterix caches the reply for an unknown item, and its log never shows that name", async () => {
  for (const protocol of ["asterix", "toystore", "flask", "pygmy"] as const) {
    const { world, lookUp, takeLines } = await start(protocol);
    const second = protocol === "asterix" ? "hit" : "miss";
    assert.deepEqual([await lookUp("typo"), await lookUp("typo")], ["miss", second]);
    assert.equal((await world.api.item("typo", world.trace)).status, 404);
    for (const name of ["a", "b", "c", "typo"]) await lookUp(name);
    await world.frontEnd.invalidate({ name: "typo" }, world.trace);
    assert.equal(await lookUp("typo"), "miss");
    assert.deepEqual(takeLines(/typo/), []);
  }
});

test("a returning replica of flask names each order that it missed", async () => {
  const { world, buy, takeLines } = await start("flask");
  await buy("a");
  world.kill("order-1");
  for (const name of ["b", "c"]) await buy(name);
  await world.startReplica(1);
  assert.deepEqual(takeLines(/resync/), [
    "order-1 resync: takes the newest log, that of order-2, with 2 missed orders",
    'order-1 resync: missed order 1: buy 1 of "b"',
    'order-1 resync: missed order 2: buy 1 of "c"',
  ]);
});

test("three catalogs of pygmy take turns, each gets every change, and a returning one copies any that runs", async () => {
  const { world, buy, heartbeat, takeLines } = await start("pygmy", [1, 2, 3]);
  const stocks = () => [1, 2, 3].map((id) => world.stock("a", id));
  for (let i = 0; i < 3; i++) await buy("a");
  assert.deepEqual(
    takeLines(/for the stock/).map((line) => /catalog-(\d)/.exec(line)?.[1]),
    ["1", "2", "3"],
  );
  assert.deepEqual(stocks(), [2, 2, 2]);
  for (const name of ["catalog-1", "catalog-2"]) world.kill(name);
  await heartbeat();
  await buy("a");
  await world.startCatalog(2);
  assert.deepEqual(stocks(), [2, 1, 1]);
  await heartbeat();
  world.kill("catalog-2");
  await heartbeat();
  await buy("a");
  world.kill("catalog-3");
  await Promise.all([1, 2, 3].map((id) => world.startCatalog(id)));
  assert.deepEqual(stocks(), [0, 0, 0]);
});

test("a returning catalog of pygmy applies a third catalog's change once, although its copy has it too", async () => {
  const { world, buy } = await start("pygmy", [1, 2, 3]);
  await buy("b");
  const forward = world.delayMessage({ leg: "asks", from: "catalog-2", to: "catalog-3", kind: "copy" });
  const applied = world.onMessage(
    { leg: "answers", from: "catalog-2", to: "catalog-1", kind: "copy" },
    () => undefined,
  );
  const resync = world.delayMessage({ leg: "asks", from: "catalog-3", to: "catalog-1", kind: "resync" });
  world.kill("catalog-3");
  const started = world.startCatalog(3);
  await resync.reached;
  const bought = buy("a");
  await Promise.all([forward.reached, applied]);
  resync.release();
  await started;
  forward.release();
  await bought;
  for (let i = 0; i < 3; i++) await buy("a");
  assert.deepEqual(
    [1, 2, 3].map((id) => world.stock("a", id)),
    [1, 1, 1],
  );
});
