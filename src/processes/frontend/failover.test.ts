/**
 * Tests a front-end whose leader fails, pauses, refuses orders or is missing, and the front-end's own start and stop.
 */
import assert from "node:assert/strict";
import { once } from "node:events";
import { connect, createServer } from "node:net";
import { text } from "node:stream/consumers";
import { after, before, describe, test } from "node:test";
import { OperatingFailure } from "../../lib/failure.ts";
import { within } from "../../lib/waiting.ts";
import { oldestServedRules } from "../../market/versions.ts";
import { requestTimeouts } from "../../protocol/request-deadlines.ts";
import { startFrontend } from "./main.ts";
import type { FakeReplica } from "./test-support/fake-replica.test-support.ts";
import {
  cluster,
  fetchAnswer,
  post,
  startWorld,
  stocks,
  until,
  type World,
} from "./test-support/fake-world.test-support.ts";

describe("during a failover", () => {
  let world: World;
  before(async () => {
    world = await startWorld({ replicas: 3 });
  });
  after(() => world.close());

  /** The replica with this number. */
  function replica(id: number): FakeReplica {
    return world.replicas[id - 1] ?? assert.fail(`no replica ${id}`);
  }

  test("an order that the old leader applied but did not answer is resent, answered, and executed only once", async () => {
    replica(3).dropsReplies = true;
    const before = world.market.orders.length;
    const placing = post(`${world.url}/orders`, { name: "FishCo", quantity: 1 });
    await until("the old leader applied the order", () => world.market.orders.length === before + 1);
    replica(3).dropsReplies = false;
    replica(3).lead(1, undefined, false);
    replica(3).disconnect();
    replica(2).lead(2, 2, true);
    const placed = await placing;
    assert.equal(placed.status, 200);
    assert.equal(placed.body.data.order_number, before);
    assert.equal(world.market.orders.length, before + 1);
    await until("the resend was told", () => world.events.some(({ kind }) => kind === "orders-resent"));
    assert.equal((await fetchAnswer(`${world.url}/leader`)).body.data.leader, "order-2");
  });

  test("requests that wait at a paused leader are resent to the new leader with the higher term", async () => {
    replica(2).silent = true;
    const taken = replica(2).submissions;
    const placing = post(`${world.url}/orders`, { name: "FishCo", quantity: 1 });
    const reading = fetchAnswer(`${world.url}/stocks/FishCo`);
    await until(
      "the paused leader holds both",
      () => replica(2).submissions > taken && replica(2).questions > 0,
    );
    replica(1).lead(3, 1, true);
    assert.equal((await placing).status, 200);
    assert.equal((await reading).status, 200);
    replica(2).silent = false;
    replica(2).lead(3, 1, false);
  });

  test("an order that the leader refuses with `not-leader` is retried instead of failed", async () => {
    const taken = replica(1).submissions;
    replica(1).refusal = "not-leader";
    const placing = post(`${world.url}/orders`, { name: "FishCo", quantity: 1 });
    await until("it refused more than once", () => replica(1).submissions > taken + 1);
    replica(1).refusal = undefined;
    assert.equal((await placing).status, 200);
  });

  test("stale reads of orders and items are still served while there is no leader", async () => {
    replica(1).lead(3, undefined, false);
    await until("nobody leads", () =>
      world.events.some((event) => event.kind === "leader-seen" && event.leader === null && event.term === 3),
    );
    assert.equal((await fetchAnswer(`${world.url}/orders/0?consistency=stale`)).status, 200);
    assert.equal((await fetchAnswer(`${world.url}/stocks/FishCo?consistency=stale`)).status, 200);
    assert.equal((await fetchAnswer(`${world.url}/leader`)).status, 503);
    assert.equal((await fetchAnswer(`${world.url}/readyz`)).status, 503);
  });

  test("reads with `consistency=stale` get 503 only if no replica has the required data yet", async () => {
    for (const id of [1, 2]) replica(id).hasNoMarket = true;
    for (const path of ["/stocks/FishCo", "/stocks", "/orders"])
      for (let i = 0; i < 3; i++)
        assert.equal((await fetchAnswer(`${world.url}${path}?consistency=stale`)).status, 200, path);
    replica(3).hasNoMarket = true;
    const none = fetchAnswer(`${world.url}/stocks/FishCo?consistency=stale`);
    const far = fetchAnswer(`${world.url}/orders/0?consistency=stale&atLeast=1000000`);
    assert.deepEqual([(await none).status, (await none).body.error?.reason], [503, "unavailable"]);
    assert.equal((await far).status, 503);
    assert.match((await far).body.error?.message ?? "", /position 1000000 .* not have reached it yet/);
    for (const id of [1, 2, 3]) replica(id).hasNoMarket = false;
  });

  test("reads and new orders fail with 503 and Retry-After if no leader is elected in time", async () => {
    const reading = fetchAnswer(`${world.url}/stocks/FishCo`);
    const refused = await (async () => {
      const limitMs = performance.now() + requestTimeouts.leaderlessMs + 2_000;
      for (;;) {
        const controller = new AbortController();
        const timer = setTimeout(() => controller.abort(), 200);
        try {
          const headers = { "content-type": "application/json" };
          const body = '{"name":"FishCo","quantity":1}';
          const response = await fetch(`${world.url}/orders`, {
            method: "POST",
            headers,
            body,
            signal: controller.signal,
          });
          return { status: response.status, headers: response.headers };
        } catch {
          assert.ok(performance.now() < limitMs, "orders still wait"); // an order that waits is given up by its client
        } finally {
          clearTimeout(timer);
        }
      }
    })();
    assert.equal(refused.status, 503);
    assert.equal(refused.headers.get("retry-after"), "1");
    assert.equal(refused.headers.get("idempotency-key"), null);
    const body = { name: "FishCo", quantity: 1 };
    const fresh = await post(`${world.url}/orders`, body);
    assert.match(fresh.body.error?.message ?? "", /Nothing happened; try again/);
    await until("the refused orders were told", () => {
      const told = world.events.map((event) => (event.kind === "orders-failed" ? event.unavailable : 0));
      return told.reduce((sum, orders) => sum + orders, 0) >= 2;
    });
    // With a client-chosen idempotency key, the error must not claim that nothing happened: an earlier request with
    // that key may have succeeded.
    const keyed = await post(`${world.url}/orders`, body, { "idempotency-key": "sent-before" });
    assert.equal(keyed.status, 503);
    assert.doesNotMatch(keyed.body.error?.message ?? "", /nothing happened/i);
    const told = /This attempt changed nothing.* still unknown; retry with the same Idempotency-Key/;
    assert.match(keyed.body.error?.message ?? "", told);
    const read = await reading;
    assert.equal(read.status, 503);
    assert.equal(read.body.error?.reason, "unavailable");
    replica(3).lead(4, 3, true);
    await until("the new leader is seen", () =>
      world.events.some((event) => event.kind === "leader-seen" && event.term === 4),
    );
    assert.equal((await post(`${world.url}/orders`, { name: "FishCo", quantity: 1 })).status, 200);
  });
});

test("a front-end says that it is starting, and sends nothing, until the market has adopted rules that are served", async (t) => {
  const world = await startWorld({
    rules: oldestServedRules - 1,
    starting: async ({ get, post }, [replica = assert.fail("no replica")]) => {
      // A malformed query reaches no replica. It gets 400 until the front-end has heard of the rules.
      while ((await get("/stocks?x=1")).status !== 503);
      const order = { name: "FishCo", quantity: 1 };
      for (const { status, body } of [
        await get("/stocks/FishCo"),
        await get("/stocks?consistency=stale"),
        await get("/orders"),
        await get("/readyz"),
        await post("/orders", order),
        await post("/orders", order, { "idempotency-key": "the-first-order" }),
      ]) {
        assert.equal(status, 503);
        assert.match(body.error?.message ?? "", /is starting/);
      }
      assert.equal((await get("/livez")).status, 200);
      assert.deepEqual([replica.submissions, replica.questions], [0, 0]);
      replica.market.adoptLatestRules();
      replica.lead(1, 1, true);
    },
  });
  t.after(() => world.close());
  assert.equal((await world.post("/orders", { name: "FishCo", quantity: 1 })).status, 200);
});

test("a front-end fails to start with a clear error if its port is in use", async () => {
  const server = createServer().listen(0, "127.0.0.1");
  await once(server, "listening");
  const address = server.address();
  assert.ok(typeof address === "object" && address !== null);
  const config = {
    role: "frontend",
    name: "frontend-1",
    id: 1,
    cluster,
    orders: [],
    catalogs: [],
    cache: 0,
    listen: { host: "127.0.0.1", port: address.port },
    market: stocks,
    secret: "ab".repeat(32),
  } as const;
  const host = {
    emit: () => {},
    watched: false,
    cluster: async () => assert.fail("not asked"),
    metrics: async () => assert.fail("not asked"),
    fatal: () => {},
  };
  await assert.rejects(startFrontend(config, host), (error) => {
    return error instanceof OperatingFailure && /is taken by another program/.test(error.message);
  });
  server.close();
  await once(server, "close");
});

test("before a front-end shuts down, it answers its pending orders and records in the log that they were answered", async () => {
  const world = await startWorld();
  const [replica] = world.replicas;
  assert.ok(replica !== undefined);
  replica.refusal = "unavailable";
  const taken = replica.submissions;
  const placing = post(`${world.url}/orders`, { name: "FishCo", quantity: 1 });
  await until("the order is under way", () => replica.submissions > taken);
  const stopping = world.frontend.stop();
  replica.refusal = undefined;
  assert.equal((await placing).status, 200);
  const position = world.market.position;
  await stopping;
  assert.equal(world.market.position, position + 1, "the acknowledgement was logged");
  await assert.rejects(fetch(`${world.url}/livez`));
  await world.close();
});

test("a market's only front-end places an order that arrives on an accepted connection after its stop has begun", async (t) => {
  const world = await startWorld({ config: { sharesPort: true } });
  t.after(() => world.close());
  const socket = connect(world.port, "127.0.0.1");
  await once(socket, "connect");
  // Connections are accepted in order, so this reply shows that the first one was accepted.
  await world.get("/livez");
  // Stop the clock, so that the time for last requests cannot run out on a busy machine.
  const nowMs = performance.now();
  const clock = t.mock.method(performance, "now", () => nowMs);
  const stopping = world.frontend.stop();
  assert.equal(await within(200, stopping), "late");
  const body = JSON.stringify({ name: "FishCo", quantity: 1 });
  const head = `Host: localhost\r\nContent-Type: application/json\r\nContent-Length: ${body.length}`;
  socket.write(`POST /orders HTTP/1.1\r\n${head}\r\n\r\n${body}`);
  assert.match(await text(socket), /^HTTP\/1\.1 200 /);
  clock.mock.restore();
  await stopping;
});
