/**
 * Tests how the sender handles write requests that have no idempotency key, which is how the published course systems'
 * clients send them.
 */
import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { type FakeHttp, type Fault, startFakeHttp } from "./fake-http.test-support.ts";
import { Sender } from "./sender.ts";
import type { Attempt } from "./transport.ts";

const orderRequest: Attempt = { method: "POST", path: "/orders", headers: {}, body: "{}" };
const writeWithoutKey = { kind: "change", key: undefined } as const;

/**
 * Starts a sender and a fake server. The server injects one of `faults` into each request in turn, and answers later
 * requests with 200.
 */
async function startSenderWithFaults(
  t: TestContext,
  faults: readonly Fault[],
  options: { readonly attemptTimeoutMs?: number; readonly deadlineMs?: number } = {},
): Promise<{ service: FakeHttp; sender: Sender }> {
  const left = [...faults];
  const service = await startFakeHttp(
    () => ({ status: 200, body: {} }),
    () => left.shift(),
  );
  const sender = new Sender({
    url: service.url,
    ...options,
  });
  t.after(async () => {
    sender.close();
    await service.close();
  });
  return { service, sender };
}

test("a write without an idempotency key is not resent after its connection breaks, and fails with `outcome-unknown`", async (t) => {
  const { service, sender } = await startSenderWithFaults(t, [{ kind: "drop-after" }]);
  await assert.rejects(sender.send(orderRequest, writeWithoutKey), {
    code: "outcome-unknown",
    definite: false,
  });
  assert.equal(service.requests.length, 1);
});

test("a client option that is explicitly undefined gets its default value", async (t) => {
  const { service } = await startSenderWithFaults(t, []);
  const sender = new Sender({
    url: service.url,
    deadlineMs: undefined,
    attemptTimeoutMs: undefined,
  } as never);
  t.after(() => sender.close());
  assert.equal((await sender.send(orderRequest, writeWithoutKey)).answer.status, 200);
});

test("a write without an idempotency key is retried after a 503, because it had no effect", async (t) => {
  const { service, sender } = await startSenderWithFaults(t, [{ kind: "status", status: 503 }]);
  assert.equal((await sender.send(orderRequest, writeWithoutKey)).answer.status, 200);
  assert.deepEqual(
    service.requests.map(({ key }) => key),
    [undefined, undefined],
  );
});

test("after a 504 that supplies an idempotency key, every retry of the write uses that key, even after a broken connection", async (t) => {
  const unknown = { kind: "status", status: 504, headers: { "idempotency-key": "bz-1" } } as const;
  const { service, sender } = await startSenderWithFaults(t, [unknown, { kind: "drop-after" }]);
  assert.equal((await sender.send(orderRequest, writeWithoutKey)).answer.status, 200);
  assert.deepEqual(
    service.requests.map(({ key }) => key),
    [undefined, "bz-1", "bz-1"],
  );
});

test("if a 500 reply supplies an idempotency key, the client retries the write with that key", async (t) => {
  const unknown = { kind: "status", status: 500, headers: { "idempotency-key": "bz-1" } } as const;
  const { service, sender } = await startSenderWithFaults(t, [unknown]);
  assert.equal((await sender.send(orderRequest, writeWithoutKey)).answer.status, 200);
  assert.equal(service.requests.at(-1)?.key, "bz-1");
});

test("a 504 is returned to the caller without a retry if neither the request nor the reply has an idempotency key", async (t) => {
  const { service, sender } = await startSenderWithFaults(t, [{ kind: "status", status: 504 }]);
  assert.equal((await sender.send(orderRequest, writeWithoutKey)).answer.status, 504);
  assert.equal(service.requests.length, 1);
});

test("a write without an idempotency key waits for its reply until the overall deadline, and not just for one attempt's timeout", async (t) => {
  const { service, sender } = await startSenderWithFaults(t, [{ kind: "hang" }], {
    attemptTimeoutMs: 10,
    deadlineMs: 200,
  });
  const startedMs = performance.now();
  await assert.rejects(sender.send(orderRequest, writeWithoutKey), { code: "outcome-unknown" });
  assert(performance.now() - startedMs >= 190);
  assert.equal(service.requests.length, 1);
});
