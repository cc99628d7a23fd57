/**
 * The client reports a failure as definite (certainly without effect) only with proof: an error in Bazaar's own format,
 * or a connection that was never made.
 */
import assert from "node:assert/strict";
import http from "node:http";
import { test } from "node:test";
import { sampleOrder } from "./client.test-support.ts";
import { type FakeAnswer, startFakeHttp } from "./fake-http.test-support.ts";
import { NodeTransport } from "./node-transport.ts";
import { refusalAnswer, startScriptedClient } from "./scripted.test-support.ts";
import { Sender } from "./sender.ts";

/** Adds a Retry-After that is longer than the client's deadline, so that the client gives up at once. */
const withLongRetryAfter = (answer: FakeAnswer): FakeAnswer => ({
  ...answer,
  headers: { "retry-after": "3600" },
});
const proxyError = { status: 503, body: "upstream connect error or disconnect/reset before headers" };
const orderRequest = { method: "POST", path: "/orders", headers: {}, body: "{}" } as const;

test("after an error reply from a proxy, whatever its status, the client reports that the order may have taken effect", async (t) => {
  for (const status of [302, 401, 403, 408, 409, 429, 503])
    for (const body of [
      "",
      proxyError.body,
      { error: { code: status, message: "Try later." } },
      { error: { reason: "upstream-reset" } },
      refusalAnswer(504, "outcome-unknown").body,
      refusalAnswer(503, "backendError").body,
    ]) {
      const { client } = await startScriptedClient(t, [withLongRetryAfter({ status, body })]);
      await assert.rejects(client.order(sampleOrder, "k"), { definite: false, status, key: "k" });
    }
});

test("when Bazaar refuses an order, the client reports that it certainly had no effect, unless an earlier attempt ended in a proxy error", async (t) => {
  const reasons = { unauthorized: 401, "request-timeout": 408, "too-many-requests": 429, unavailable: 503 };
  for (const [reason, status] of Object.entries(reasons)) {
    const { client } = await startScriptedClient(
      t,
      [proxyError, withLongRetryAfter(refusalAnswer(status, reason))],
      {
        attemptTimeoutMs: 30_000,
      },
    );
    await assert.rejects(client.order(sampleOrder), { definite: false, status });
    await assert.rejects(client.order(sampleOrder), { definite: true, status });
  }
});

test("a write request without an idempotency key is not retried after a proxy's 503", async (t) => {
  const proxy = await startFakeHttp(() => proxyError);
  t.after(() => proxy.close());
  const sender = new Sender({ url: proxy.url });
  t.after(() => sender.close());
  await sender.send(orderRequest, { kind: "change", key: undefined });
  assert.equal(proxy.requests.length, 1);
});

test("a request that times out while waiting for a pooled connection is reported as having had no effect", async (t) => {
  const service = await startFakeHttp(
    () => proxyError,
    () => ({ kind: "hang" }),
  );
  t.after(() => service.close());
  const transport = new NodeTransport(new URL(service.url), 1, () => 0);
  t.after(() => transport.close());
  void transport.send(orderRequest, { silenceMs: 60_000, wholeMs: 60_000 });
  assert.partialDeepStrictEqual(await transport.send(orderRequest, { silenceMs: 1, wholeMs: 1 }), {
    definite: true,
  });
});

test("a lost reply leaves the order's outcome unknown, even if the runtime's `node:http` emits no `socket` event", async (t) => {
  const { request } = http;
  t.mock.method(http, "request", (options: http.RequestOptions) => {
    const outgoing = request(options);
    const emit = outgoing.emit.bind(outgoing);
    outgoing.emit = (event: string, ...values: unknown[]): boolean =>
      event !== "socket" && emit(event, ...values);
    return outgoing;
  });
  const { client } = await startScriptedClient(t, [
    { kind: "drop-after" },
    withLongRetryAfter(refusalAnswer(503, "unavailable")),
  ]);
  await assert.rejects(client.order(sampleOrder), { code: "outcome-unknown", definite: false });
});
