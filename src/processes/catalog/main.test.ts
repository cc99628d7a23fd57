/** Tests a real catalog over TCP, with fake replicas and a fake front-end. */

import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { goods, idempotencyKeyId, named, order } from "../../app/fixture.test-support.ts";
import type { Command } from "../../app/schema.ts";
import { latestRules } from "../../app/schema.ts";
import { present } from "../../lib/assert.ts";
import { choosePort } from "../../lib/net/choose-port.test-support.ts";
import { Dialer } from "../../lib/net/dialer.ts";
import { position } from "../../lib/units.ts";
import { type Hello, helloFrame } from "../../protocol/hello.ts";
import type { CatalogConfig, ProcessEvent, ProcessHost, RunningProcess } from "../../protocol/process.ts";
import type { Freshness, Query } from "../../protocol/reads/read-request.ts";
import { readRequests } from "../../protocol/reads/read-request.ts";
import { type ReadReply, serviceFrames } from "../../protocol/service.ts";
import { FakeFeed } from "./fake-feed.test-support.ts";
import { decodeItems, History } from "./history.test-support.ts";
import { startCatalog } from "./main.ts";

const cluster = "c";
/** Values for the catalog's silence timeout: `longSilenceMs` never expires during a test, and `shortSilenceMs` expires quickly. */
const longSilenceMs = 1_000_000;
const shortSilenceMs = 80;

/** A front-end's connection to a catalog. */
class FakeFrontend {
  readonly #dialer: Dialer;
  readonly #connected = Promise.withResolvers<void>();
  readonly #pendingReads = new Map<number, (answered: ReadReply) => void>();
  readonly lost = Promise.withResolvers<void>();
  #lastCorrelationId = 0;

  constructor(port: number, role: Hello["role"] = "frontend") {
    this.#dialer = new Dialer(
      { host: "127.0.0.1", port },
      {
        connected: (connection) => {
          const hello = { cluster, role, name: `${role}-1`, id: latestRules, incarnation: 1 };
          connection.send(helloFrame, hello);
          this.#connected.resolve();
        },
        frame: (_kind, body) => {
          for (const answered of serviceFrames.readReplies.read(body))
            this.#pendingReads.get(answered.correlationId)?.(answered);
        },
        lost: () => this.lost.resolve(),
        refused: () => {},
      },
    );
  }

  async ask(query: Query, freshness: Freshness = { kind: "stale" }): Promise<ReadReply> {
    await this.#connected.promise;
    const correlationId = ++this.#lastCorrelationId;
    const { promise, resolve } = Promise.withResolvers<ReadReply>();
    this.#pendingReads.set(correlationId, resolve);
    const asked = { correlationId, freshness, query };
    this.#dialer.send(readRequests, [asked]);
    return promise;
  }

  async readAtLeast(at: number, query: Query) {
    const answered = await this.ask(query, { kind: "at-least", position: position(at) });
    assert.ok(answered.kind === "rows", JSON.stringify(answered));
    return { position: answered.position, items: decodeItems(answered.rows) };
  }

  close(): void {
    this.#dialer.close();
  }
}

class World {
  readonly history = new History();
  readonly feeds: FakeFeed[] = [];
  readonly events: ProcessEvent[] = [];
  readonly #test: TestContext;
  port = 0;
  #lastIdempotencyKey = 0;

  constructor(test: TestContext) {
    this.#test = test;
    this.history.add({ kind: "found", rules: latestRules, definition: goods });
  }

  async openFeeds(count: number): Promise<void> {
    for (let id = 1; id <= count; id++) {
      const feed = await FakeFeed.open(this.history, cluster, id);
      this.#test.after(() => feed.close());
      this.feeds.push(feed);
    }
  }

  feed(id: number): FakeFeed {
    return present(this.feeds[id - 1], "a feed");
  }

  async start(id: number, silenceMs: number, port?: number): Promise<RunningProcess> {
    this.port = port ?? (await choosePort());
    const config: CatalogConfig = {
      role: "catalog",
      name: `catalog-${id}`,
      id,
      cluster,
      orders: this.feeds.map(({ address }) => address),
      listen: { host: "127.0.0.1", port: this.port },
    };
    const host: ProcessHost = {
      emit: (event) => this.events.push(event),
      watched: true,
      cluster: () => Promise.reject(new Error("no catalog asks for the cluster")),
      metrics: () => Promise.reject(new Error("no catalog asks for others' metrics")),
      fatal: (error) => assert.fail(String(error)),
    };
    const running = await startCatalog(config, host, silenceMs);
    this.#test.after(() => running.stop());
    return running;
  }

  connectFrontend(role?: Hello["role"]): FakeFrontend {
    const asking = new FakeFrontend(this.port, role);
    this.#test.after(() => asking.close());
    return asking;
  }

  /** Appends one log entry, which every replica applies. Returns its position. */
  appendEntry(...commands: Command[]): number {
    const entry = this.history.add(...commands);
    for (const feed of this.feeds) feed.sendLastEntry();
    return entry.position;
  }

  buyLamp(): number {
    return this.appendEntry(order(idempotencyKeyId(++this.#lastIdempotencyKey), "buy", named("Lamp", 1)));
  }

  get followedReplicas(): (string | undefined)[] {
    return this.events.map((event) => (event.kind === "feed-following" ? event.replica : undefined));
  }
}

const lampQuery: Query = { kind: "item", item: "LAMP" };

test("a catalog has every item when it is ready, and answers all queries about items", async (t) => {
  const world = new World(t);
  await world.openFeeds(3);
  const running = await world.start(2, longSilenceMs);
  assert.deepEqual(
    world.feeds.map(({ followers }) => followers),
    [0, 1, 0],
  );
  assert.deepEqual(
    world.feed(2).hellos.map(({ role, name }) => [role, name]),
    [["catalog", "catalog-2"]],
  );
  assert.deepEqual(world.followedReplicas, ["order-2"]);
  assert.equal(running.status().position, 1);
  const asking = world.connectFrontend();
  const { items } = world.history.last;
  const named = async (query: Query) => (await asking.readAtLeast(1, query)).items;
  assert.deepEqual(await named(lampQuery), [items[0]]);
  assert.deepEqual(await named({ kind: "item", item: 2 }), [items[1]]);
  assert.deepEqual(await named({ kind: "item", item: "Unknown" }), []);
  assert.deepEqual(await named({ kind: "items", after: 0, limit: 9 }), items);
  assert.deepEqual(await named({ kind: "items", after: 1, limit: 1 }), [items[1]]);
  assert.deepEqual(await named({ kind: "items", topic: "home", after: 0, limit: 9 }), [items[0]]);
  assert.deepEqual(await named({ kind: "items", q: "LONG", after: 0, limit: 9 }), [items[1]]);
  assert.deepEqual(await asking.readAtLeast(1, { kind: "position" }), { position: 1, items: [] });
});

test("a read with a minimum position waits until the catalog reaches it, while a read that allows stale data is answered at once", async (t) => {
  const world = new World(t);
  await world.openFeeds(1);
  await world.start(1, longSilenceMs);
  const asking = world.connectFrontend();
  const later = asking.readAtLeast(3, lampQuery);
  const now = await asking.ask(lampQuery);
  assert.ok(now.kind === "rows" && now.position === 1);
  assert.equal(world.buyLamp(), 2);
  assert.equal(world.buyLamp(), 3);
  const answer = await later;
  assert.equal(answer.position, 3);
  assert.deepEqual(answer.items, [world.history.last.items[0]]);
});

test("a catalog refuses order queries and reads that need the leader, and accepts connections only from front-ends", async (t) => {
  const world = new World(t);
  await world.openFeeds(1);
  await world.start(1, longSilenceMs);
  const asking = world.connectFrontend();
  const refused = { kind: "failed", code: "not-leader" };
  assert.partialDeepStrictEqual(await asking.ask(lampQuery, { kind: "latest" }), refused);
  assert.partialDeepStrictEqual(await asking.ask({ kind: "order", number: 0 }), refused);
  assert.partialDeepStrictEqual(await asking.ask({ kind: "orders", limit: 1 }), refused);
  await world.connectFrontend("catalog").lost.promise;
});

test("when its replica fails, a catalog keeps serving and follows the next replica", async (t) => {
  const world = new World(t);
  await world.openFeeds(3);
  await world.start(3, longSilenceMs);
  const asking = world.connectFrontend();
  world.buyLamp();
  await asking.readAtLeast(2, lampQuery);
  await world.feed(3).close();
  const served = await asking.ask(lampQuery);
  assert.ok(served.kind === "rows" && served.position === 2);
  const at = world.buyLamp();
  assert.equal((await asking.readAtLeast(at, lampQuery)).position, at);
  assert.deepEqual(world.followedReplicas, ["order-3", "order-1"]);
});

test("a catalog switches to a responsive replica, even if two replicas are silent", async (t) => {
  const world = new World(t);
  await world.openFeeds(3);
  await world.start(1, shortSilenceMs);
  const asking = world.connectFrontend();
  world.feed(1).silent = true;
  world.feed(2).silent = true;
  const at = world.buyLamp();
  assert.equal((await asking.readAtLeast(at, lampQuery)).position, at);
  assert.ok(world.followedReplicas.includes("order-3"));
});

test("a starting catalog does not become ready until it has received all items", async (t) => {
  const world = new World(t);
  await world.openFeeds(1);
  world.feed(1).silent = true;
  let ready = false;
  const starting = world.start(1, shortSilenceMs).then((running) => {
    ready = true;
    return running;
  });
  // Wait until the catalog has given up on the silent replica and reconnected. It must still not be ready.
  while (world.feed(1).hellos.length < 2) await new Promise(setImmediate);
  assert.equal(ready, false);
  world.feed(1).silent = false;
  assert.equal((await starting).status().position, 1);
});

test("if its port is in use, a catalog fails to start and disconnects from its replica", async (t) => {
  const world = new World(t);
  await world.openFeeds(1);
  const { port } = world.feed(1).address;
  await assert.rejects(world.start(1, longSilenceMs, port), { code: "EADDRINUSE" });
  while (world.feed(1).followers > 0) await new Promise(setImmediate);
});

test("a catalog tells a replica which log position its reads are waiting for, and repeats that to the next replica", async (t) => {
  const world = new World(t);
  await world.openFeeds(2);
  await world.start(1, longSilenceMs);
  const asking = world.connectFrontend();
  const next = world.history.last.position + 1;
  const first = asking.readAtLeast(next, lampQuery);
  while (!world.feed(1).awaited.includes(next)) await asking.ask(lampQuery);
  world.buyLamp();
  await first;
  await world.feed(1).close();
  const { awaited } = world.feed(2);
  while (awaited.length < 1) await asking.ask(lampQuery);
  const second = asking.readAtLeast(next + 1, lampQuery);
  while (awaited.length < 2) await asking.ask(lampQuery);
  world.buyLamp();
  await second;
  assert.deepEqual(awaited, [next, next + 1]);
});
