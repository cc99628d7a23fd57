/** Tests how the client retries after broken connections, timeouts, 503 and 504. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { sampleOrder, startClientAndService } from "./client.test-support.ts";
import { BazaarClient } from "./client.ts";
import { ClientFailure } from "./failure.ts";
import type { Fault } from "./fake-http.test-support.ts";
import { type FakeOptions, startFakeService } from "./fake-service.test-support.ts";

/** Injects the fault into the first `count` orders only. */
function faultInFirstOrders(count: number, fault: Fault): FakeOptions {
  let left = count;
  return { fault: ({ method }) => (method === "POST" && left-- > 0 ? fault : undefined) };
}

test("an item change whose reply is lost is retried, and takes effect only once", async (t) => {
  let dropped = false;
  const { client } = await startClientAndService(t, {
    fault: () => {
      if (dropped) return undefined;
      dropped = true;
      return { kind: "drop-after" };
    },
  });
  const changed = await client.changeItem("FishCo", { delta: 5 });
  assert(changed.kind === "changed");
  assert.equal(changed.item.quantity, 1_005);
  assert.equal(changed.facts.replayed, true);
});

test("an order whose reply is lost is retried with the same idempotency key, and placed only once", async (t) => {
  const { client, service } = await startClientAndService(t, faultInFirstOrders(2, { kind: "drop-after" }));
  const result = await client.order(sampleOrder);
  assert(result.kind === "placed");
  assert.equal(result.facts.replayed, true);
  assert.equal(result.facts.attempts, 3);
  assert.equal(service.market.orders.length, 1);
  assert.deepEqual(
    service.requests.map(({ key }) => key),
    [result.key, result.key, result.key],
  );
  assert.equal(client.counters.retriesLost, 2);
  assert.equal(client.counters.ordersResent, 2);
});

test("an order that is never answered is sent again on another connection", async (t) => {
  const { client, service } = await startClientAndService(t, faultInFirstOrders(1, { kind: "hang" }), {
    attemptTimeoutMs: 30,
  });
  assert.equal((await client.order(sampleOrder)).kind, "placed");
  const [first, ...later] = service.requests;
  assert(later.length > 0);
  assert(later.every(({ key, connection }) => key === first?.key && connection !== first?.connection));
  assert.equal(service.market.orders.length, 1);
});

test("the timeout doubles with every attempt that gets no reply", async (t) => {
  const { client } = await startClientAndService(t, faultInFirstOrders(2, { kind: "hang" }), {
    attemptTimeoutMs: 30,
  });
  const { facts } = await client.order(sampleOrder);
  assert(facts.attempts >= 3);
  assert(facts.endNs - facts.startNs >= 90e6);
});

test("after a timeout, the client does not reuse the connections that were already open", async (t) => {
  let stopped = 0;
  const { client, service } = await startClientAndService(
    t,
    { fault: ({ connection }) => (connection <= stopped ? { kind: "hang" } : undefined) },
    { attemptTimeoutMs: 30 },
  );
  await Promise.all([client.item("FishCo"), client.item("FishCo"), client.item("FishCo")]);
  stopped = Math.max(...service.requests.map(({ connection }) => connection));
  await client.order(sampleOrder);
  const [first = 0, ...later] = service.requests
    .filter(({ method }) => method === "POST")
    .map(({ connection }) => connection);
  assert(first <= stopped);
  assert(later.length > 0 && later.every((connection) => connection > stopped));
});

test("the client replaces a connection after a few seconds of use, so that its requests spread over all front-ends", async (t) => {
  let nowNs = 0;
  const { client, service } = await startClientAndService(t, {}, { clock: () => nowNs });
  const connections: number[] = [];
  for (let seconds = 0; seconds <= 13; seconds++) {
    nowNs = seconds * 1e9;
    await client.item("FishCo");
    connections.push(service.requests.at(-1)?.connection ?? 0);
  }
  assert.deepEqual(connections, [1, 1, 1, 1, 1, 1, 1, 2, 2, 2, 2, 2, 2, 2]);
});

test("after a 503, the client waits at least as long as Retry-After says before it retries", async (t) => {
  const { client, service } = await startClientAndService(
    t,
    faultInFirstOrders(1, { kind: "status", status: 503, headers: { "retry-after": "1" } }),
  );
  const result = await client.order(sampleOrder);
  assert(result.kind === "placed");
  assert(result.facts.endNs - result.facts.startNs >= 1e9);
  assert.equal(new Set(service.requests.map(({ key }) => key)).size, 1);
  assert.equal(client.counters.retries503, 1);
});

test("after a 504, the client retries with the same idempotency key and returns the order's outcome", async (t) => {
  const { client, service } = await startClientAndService(
    t,
    faultInFirstOrders(1, { kind: "status", status: 504, apply: true }),
  );
  const result = await client.order(sampleOrder);
  assert(result.kind === "placed");
  assert.equal(result.facts.replayed, true);
  assert.equal(service.market.orders.length, 1);
  assert.equal(client.counters.retries504, 1);
});

test("the client resends a whole batch with the same idempotency key while any of its orders has a 503 or 504", async (t) => {
  const slot = (status: number) => ({ error: { code: status, reason: "some reason", message: "" } });
  const bodies = [503, 504].map((status) => JSON.stringify({ data: [slot(409), slot(status)] }));
  const { client, service } = await startClientAndService(t, {
    fault: () => {
      const body = bodies.shift();
      return body === undefined ? undefined : { kind: "body", body };
    },
  });
  const result = await client.batch([sampleOrder, sampleOrder]);
  assert(result.kind === "batch");
  assert.deepEqual(
    result.results.map(({ kind }) => kind),
    ["placed", "placed"],
  );
  assert.deepEqual(
    service.requests.map(({ key }) => key),
    [result.key, result.key, result.key],
  );
});

test("a batch that still has an order without a result at the deadline fails with `outcome-unknown`", async (t) => {
  const body = JSON.stringify({ data: [{ error: { code: 503, reason: "unavailable", message: "" } }] });
  const { client } = await startClientAndService(
    t,
    { fault: () => ({ kind: "body", body }) },
    { deadlineMs: 200 },
  );
  await assert.rejects(client.batch([sampleOrder]), { code: "outcome-unknown", definite: false });
});

test("if an attempt's reply was lost and the retry gets 401 or 404, the client reports that the request may have had an effect", async (t) => {
  for (const status of [401, 404]) {
    const faults: Fault[] = [{ kind: "drop-after" }, { kind: "status", status, reason: "not-found" }];
    const { client, service } = await startClientAndService(t, { fault: () => faults.shift() });
    await assert.rejects(client.order(sampleOrder), { status, definite: false });
    assert.equal(service.market.orders.length, 1);
  }
});

test("reads are repeated after a lost connection and after 503", async (t) => {
  let asked = 0;
  const { client } = await startClientAndService(t, {
    fault: () => [{ kind: "drop-before" } as const, { kind: "status", status: 503 } as const][asked++],
  });
  assert.equal((await client.item("FishCo")).kind, "found");
  assert.equal(client.counters.retriesLost, 1);
  assert.equal(client.counters.retries503, 1);
  assert.equal(client.counters.ordersResent, 0);
});

test("an order that gets only 503 replies until its deadline fails as unreachable, and certainly had no effect", async (t) => {
  // The second reply asks for a delay that would end after the deadline, so the call fails without waiting for it. No
  // request is in flight then, so the outcome is certain.
  const faults: Fault[] = [
    { kind: "status", status: 503 },
    { kind: "status", status: 503, headers: { "retry-after": "30" } },
  ];
  const { client } = await startClientAndService(t, { fault: () => faults.shift() }, { deadlineMs: 30_000 });
  await assert.rejects(client.order(sampleOrder), (failure) => {
    assert(failure instanceof ClientFailure);
    assert.equal(failure.code, "unreachable");
    assert.equal(failure.definite, true);
    assert.equal(failure.status, 503);
    return true;
  });
});

test("an order whose replies are all lost fails at its deadline with `outcome-unknown`, and the error includes its idempotency key", async (t) => {
  // Only requests advance the client's clock, so the deadline cannot pass before the order has arrived.
  const { client, service } = await startClientAndService(
    t,
    { fault: () => ({ kind: "drop-after" }) },
    { deadlineMs: 30_000 },
  );
  t.mock.method(process.hrtime, "bigint", () => BigInt(service.requests.length * 10e9));
  await assert.rejects(client.order(sampleOrder), (failure) => {
    assert(failure instanceof ClientFailure);
    assert.equal(failure.code, "outcome-unknown");
    assert.equal(failure.definite, false);
    assert.equal(failure.key, service.requests[0]?.key);
    return true;
  });
  assert.equal(service.market.orders.length, 1);
});

test("an order that is still waiting for a free connection at its deadline fails, and certainly had no effect", async (t) => {
  const { client, service } = await startClientAndService(
    t,
    { fault: () => ({ kind: "hang" }) },
    { connections: 1, deadlineMs: 300 },
  );
  const calls = await Promise.allSettled(Array.from({ length: 20 }, () => client.order(sampleOrder)));
  // Each call's 300 ms deadline must run while it waits for the connection. If the deadlines ran one after another, all
  // twenty calls would be sent, and no failure would be definite.
  const definite = calls.filter((call) => call.status === "rejected" && call.reason.definite === true).length;
  assert(definite > 0 && definite <= calls.length - service.requests.length);
});

test("an order whose connections are all refused fails as unreachable, and certainly had no effect", async () => {
  const service = await startFakeService();
  await service.close();
  const client = new BazaarClient({ url: service.url, resource: "stocks", deadlineMs: 400 });
  try {
    await assert.rejects(client.order(sampleOrder), {
      name: "ClientFailure",
      code: "unreachable",
      definite: true,
    });
  } finally {
    client.close();
  }
});

test("a long poll of the change feed does not time out before its requested wait has passed", async (t) => {
  const faults: Fault[] = [{ kind: "hang" }];
  const { client } = await startClientAndService(
    t,
    { fault: () => faults.shift() },
    { attemptTimeoutMs: 30, deadlineMs: 500 },
  );
  const { facts } = await client.changes({ wait: 1 });
  assert.equal(facts.attempts, 2);
  assert(facts.endNs - facts.startNs >= 1_030e6);
});

test("closing the client makes all pending and later calls fail", async (t) => {
  const { client, service } = await startClientAndService(
    t,
    { fault: () => ({ kind: "hang" }) },
    { connections: 1 },
  );
  const waiting = assert.rejects(client.order(sampleOrder), { code: "closed", definite: false });
  const queued = [1, 2, 3].map(() =>
    assert.rejects(client.order(sampleOrder), { code: "closed", definite: true }),
  );
  while (service.requests.length === 0) await new Promise(setImmediate);
  client.close();
  await Promise.all([waiting, ...queued]);
  await assert.rejects(client.item("FishCo"), { code: "closed" });
});
