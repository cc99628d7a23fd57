/**
 * Tests the published course protocol with real TCP connections and files. The only faults are clean stops of
 * processes.
 */

import assert from "node:assert/strict";
import { appendFile, mkdir, readdir, readFile, rm, writeFile } from "node:fs/promises";
import { createServer } from "node:net";
import { join } from "node:path";
import { test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { probePortError } from "../../src/lib/net/port-blocks.ts";
import { closeServer, listen } from "../../src/lib/net/server-socket.ts";
import type { MarketDefinition } from "../../src/market/definition/definition.ts";
import { dialectNames } from "../../src/protocol/dialects.ts";
import { CourseSystem } from "./system.test-support.ts";

const market: MarketDefinition = {
  name: "fish",
  resource: "stocks",
  currency: "USD",
  sides: ["buy", "sell"],
  maxQuantity: 20,
  items: [
    { name: "FishCo", priceMinor: 17_99, quantity: 10 },
    { name: "BoarCo", priceMinor: 28_59, quantity: 10 },
  ],
};

/**
 * Polls until `holds` returns true, for up to 10 s. Tests must poll because on a busy machine a message may take effect
 * only after its sender has timed out.
 */
async function waitUntil(what: string, holds: () => Promise<boolean> | boolean): Promise<void> {
  const endMs = performance.now() + 10_000;
  while (!(await holds())) {
    assert.ok(performance.now() < endMs, `waited in vain until ${what}`);
    await sleep(5);
  }
}

test("the course system serves a subset of Bazaar's API, and reports no log positions", async (t) => {
  const system = await CourseSystem.start(t, market);
  const first = await system.httpRequest("/stocks/FishCo");
  assert.equal(first.headers.get("x-cache"), "miss");
  assert.equal(first.headers.get("bazaar-position"), null);
  assert.deepEqual(
    [first.data.id, first.data.price, first.data.quantity, first.data.volume],
    [1, 17.99, 10, 0],
  );
  assert.equal((await system.httpRequest("/stocks/FishCo")).headers.get("x-cache"), "hit");

  const order = await system.httpRequest("/api/orders", { name: "FishCo", quantity: 4 });
  assert.deepEqual([order.status, order.data.order_number, order.data.total], [200, 0, 71.96]);
  assert.equal(order.headers.get("bazaar-position"), null);
  const changed = await system.httpRequest("/stocks/FishCo");
  assert.deepEqual([changed.data.quantity, changed.headers.get("x-cache")], [6, "miss"]);
  await system.httpRequest("/stocks/BoarCo");
  assert.equal(
    (await system.httpRequest("/stocks/FishCo")).headers.get("x-cache"),
    "miss",
    "the cache holds one item",
  );

  assert.equal((await system.httpRequest("/orders/0")).data.quantity, 4);
  assert.equal((await system.httpRequest("/orders/1")).error.reason, "order-not-found");
  const short = await system.httpRequest("/orders", { name: "FishCo", quantity: 7 });
  assert.deepEqual([short.status, short.error.reason, short.error.available], [409, "insufficient-stock", 6]);
  const tooMany = await system.httpRequest("/orders", { name: "FishCo", quantity: 15, type: "sell" });
  assert.equal(tooMany.error.reason, "max-quantity-exceeded");
  assert.equal((await system.httpRequest("/orders", { name: "Nope", quantity: 1 })).status, 404);
  assert.equal((await system.httpRequest("/orders", { name: "FishCo", quantity: 0 })).status, 400);
  assert.equal((await system.httpRequest("/stocks/Nope")).status, 404);
  assert.match((await system.httpRequest("/lookup?item=1")).error.message, /--dialect pygmy/);
  assert.equal((await system.httpRequest("/stocks")).data.length, 2);
  assert.equal((await system.httpRequest("/leader")).data.leader, "order-3");
});

test("the replica with the next highest id replaces a stopped leader, and a restarted replica fetches the orders that it missed", async (t) => {
  const system = await CourseSystem.start(t, market);
  const buy = async (expected: number): Promise<void> => {
    const { data } = await system.httpRequest("/orders", { name: "FishCo", quantity: 1 });
    assert.equal(data?.order_number, expected);
  };
  await buy(0);
  await waitUntil("the followers have the order", async () => {
    return (await system.readOrderLog("order-1").catch(() => "")) === (await system.readOrderLog("order-3"));
  });
  await system.stop("order-3");
  await buy(1);
  assert.equal((await system.httpRequest("/leader")).data.leader, "order-2");
  await system.start("order-3");
  assert.equal(await system.readOrderLog("order-3"), await system.readOrderLog("order-2"));
  await waitUntil("the follower is told who leads", () => system.status("order-2")?.state === "leader");
  await buy(2);
  await waitUntil("the returned replica has the new order", () => system.status("order-3")?.orders === 3);
  assert.equal(system.status("order-3")?.stateHash, system.status("order-2")?.stateHash);
});

test("in the course system, the catalog keeps its stock across a restart, and a replica skips a half-written order with a warning", async (t) => {
  const system = await CourseSystem.start(t, market);
  await system.httpRequest("/orders", { name: "BoarCo", quantity: 3 });
  await system.stop("catalog-1");
  await system.start("catalog-1");
  await waitUntil(
    "the catalog is reached again",
    async () => (await system.httpRequest("/stocks/BoarCo")).status === 200,
  );
  assert.equal((await system.httpRequest("/stocks/BoarCo")).data.quantity, 7);

  await waitUntil("the follower has it", () => system.status("order-1")?.orders === 1);
  await system.stop("order-1");
  await appendFile(join(system.folder, "order-1", "order_log_9090.csv"), "1,BoarCo,buy,2");
  await system.start("order-1");
  assert.equal(system.status("order-1")?.orders, 1);
  assert.ok(system.events.some(({ kind }) => kind === "warning"));
  assert.match(
    await readFile(join(system.folder, "order-1", "order_log_9090.csv.damaged"), "utf8"),
    /buy,2$/,
  );
  await system.httpRequest("/orders", { name: "BoarCo", quantity: 1 });
  await waitUntil("the next order has its own line", async () =>
    /^1,BoarCo,buy,1$/m.test(await system.readOrderLog("order-1")),
  );
});

for (const protocol of dialectNames) {
  test(`${protocol} opens the files of version 0.6, and keeps their contents when it writes its own`, async (t) => {
    const system = await CourseSystem.start(t, market, { protocol });
    const restart = async (meanwhile?: (name: string) => Promise<void>): Promise<void> => {
      for (const name of system.names) await system.stop(name);
      for (const name of system.names) await meanwhile?.(name);
      for (const name of system.names) await system.start(name);
    };
    await restart(async (name) => {
      const folder = join(system.folder, name);
      await rm(folder, { recursive: true, force: true });
      await mkdir(folder);
      if (name.startsWith("catalog"))
        await writeFile(
          join(folder, "stock.json"),
          '[{"name":"FishCo","priceMinor":500,"quantity":13,"id":1,"volume":3}]',
        );
      if (name === "order-1")
        await writeFile(
          join(folder, "orders.log"),
          '{"number":0,"id":1,"name":"FishCo","side":"sell","quantity":3,"reference":"a b","priceMinor":700}\n',
        );
    });
    assert.equal((await system.httpRequest("/orders", { name: "FishCo", quantity: 1 })).data.total, 5);
    await restart();
    const { type, total, reference } = (await system.httpRequest("/orders/0")).data;
    assert.deepEqual([type, total, reference], ["sell", 21, "a b"]);
    const { quantity, volume, price } = (await system.httpRequest("/stocks/FishCo")).data;
    assert.deepEqual([quantity, volume, price], [12, 4, 5]);
    assert.ok(!(await readdir(join(system.folder, "order-1"))).includes("orders.log"));
  });
}

test("a system whose start fails on a taken port leaves no other port open", async (t) => {
  const ports: number[] = [];
  await t.test("start", async (inner) => {
    const system = await CourseSystem.start(inner, market);
    ports.push(...system.names.map((name) => system.address(name).port));
    for (const name of system.names) await system.stop(name);
    const squatter = createServer((socket) => socket.destroy());
    await listen(squatter, system.address("order-1"));
    const starts = system.names.filter((name) => name !== "frontend-1").map((name) => system.start(name));
    await assert.rejects(Promise.all(starts), /EADDRINUSE/).finally(() => closeServer(squatter));
  });
  for (const port of ports) assert.equal(await probePortError("127.0.0.1", port), undefined);
});

test("a front-end lists its routes, and advises no dialect that it already serves", async (t) => {
  const system = await CourseSystem.start(t, market, { dialect: "asterix" });
  assert.match(await (await fetch(system.url)).text(), /^GET \/stocks\/\{name\}$/m);
  const { status, error } = await system.httpRequest("/orders/abc");
  assert.deepEqual([status, error.reason], [400, "malformed"]);
  assert.match(error.message, /must be an integer/);
});
