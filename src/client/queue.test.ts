import assert from "node:assert/strict";
import { getEventListeners } from "node:events";
import { test } from "node:test";
import type { FakeAnswer } from "./fake-http.test-support.ts";
import { okAnswer, refusalAnswer, startScriptedClient } from "./scripted.test-support.ts";
import { Sender } from "./sender.ts";

const queueReply = (status: string, ticket: string, retryIn = 0): FakeAnswer =>
  okAnswer({ ticket, status, retryIn, sale: "open", available: 1, held: 0 });

test("`waitInQueue` polls at the interval that the queue requests, and always sends its latest ticket", async (t) => {
  const steps = [queueReply("waiting", "a", 0.15), queueReply("missed", "b"), queueReply("admitted", "b")];
  const { client, bodies, requests } = await startScriptedClient(t, steps);
  const { signal } = new AbortController();
  const seen: string[] = [];
  const times: number[] = [];
  const result = await client.waitInQueue("a/b", {
    customer: "ada",
    signal,
    onProgress({ status, facts }) {
      seen.push(status);
      times.push(facts.startNs / 1e6);
    },
  });
  assert.partialDeepStrictEqual(result, { kind: "admitted", ticket: "b" });
  assert.deepEqual(seen, ["waiting", "missed", "admitted"]);
  assert.deepEqual(bodies, [
    { customer: "ada" },
    { customer: "ada", ticket: "a" },
    { customer: "ada", ticket: "b" },
  ]);
  assert.partialDeepStrictEqual(requests[0], { path: "/api/-/sales/a%2Fb/queue", key: undefined });
  const [first = 0, second = 0, third = 0] = times;
  assert(second - first > 140 && third - second > 90, `${times}`);
  assert.equal(getEventListeners(signal, "abort").length, 0);
});

test("`waitInQueue` obeys the polling interval that the queue requests, but waits at most ten minutes", async (t) => {
  const pause = t.mock.method(Sender.prototype, "pause", () => Promise.resolve());
  const { client } = await startScriptedClient(t, [
    queueReply("waiting", "a", 538),
    queueReply("waiting", "a", 1e9),
    queueReply("admitted", "a"),
  ]);
  await client.waitInQueue("drop", { customer: "ada" });
  assert.deepEqual(
    pause.mock.calls.map((call) => call.arguments[0]),
    [538_000, 600_000],
  );
});

test("once it has a ticket, `waitInQueue` keeps waiting through lost connections and server errors, even beyond the client's deadline", async (t) => {
  const late: FakeAnswer = { ...refusalAnswer(503, "unavailable"), headers: { "retry-after": "60" } };
  const { client, bodies } = await startScriptedClient(t, [
    { kind: "drop-before" },
    late,
    refusalAnswer(500, "internal"),
    queueReply("sold-out", "a"),
  ]);
  const interruptions: unknown[] = [];
  const result = await client.waitInQueue("drop", {
    ticket: "a",
    onInterruption: ({ status }) => void interruptions.push(status),
  });
  assert.equal(result.kind, "sold-out");
  assert.deepEqual(interruptions, [503, 500]);
  assert.deepEqual(bodies, Array(3).fill({ ticket: "a" }));
});

test("if `waitInQueue` cannot reach the service before it has a ticket, it fails at the client's deadline", async (t) => {
  const { client } = await startScriptedClient(t, [{ kind: "drop-before" }], { deadlineMs: 20 });
  await assert.rejects(client.waitInQueue("drop"), { code: "unreachable", definite: true });
});

test("a 403 about a waiting-room ticket is returned as a refusal, while a 403 about the credentials is thrown", async (t) => {
  const facts = { sale: "drop", why: "used" };
  const { client } = await startScriptedClient(t, [
    refusalAnswer(403, "not-admitted", facts),
    refusalAnswer(403, "invalid-ticket"),
    refusalAnswer(403, "forbidden"),
  ]);
  assert.partialDeepStrictEqual(await client.hold({ name: "Rare", quantity: 1, ticket: "a" }), {
    kind: "refused",
    reason: "not-admitted",
    ...facts,
  });
  assert.partialDeepStrictEqual(await client.waitInQueue("drop", { ticket: "a" }), {
    kind: "refused",
    reason: "invalid-ticket",
  });
  await assert.rejects(client.waitInQueue("drop", { ticket: "a" }), { code: "not-authorised" });
});

test("aborting the signal or closing the client immediately ends `waitInQueue`'s pause between polls", {
  timeout: 20_000,
}, async (t) => {
  const { client, requests } = await startScriptedClient(t, [queueReply("waiting", "a", 60)]);
  const stop = new AbortController();
  const { signal } = stop;
  const onProgress = (): void => void setImmediate(() => stop.abort(new Error("left")));
  await assert.rejects(client.waitInQueue("drop", { signal, onProgress }), /left/);
  await assert.rejects(client.waitInQueue("drop", { signal }), /left/);
  assert.equal(requests.length, 1);
  await assert.rejects(
    client.waitInQueue("drop", { onProgress: () => void setImmediate(() => client.close()) }),
    { code: "closed" },
  );
});

test("aborting the signal ends `waitInQueue` at once while it waits for a reply", {
  timeout: 20_000,
}, async (t) => {
  const { client } = await startScriptedClient(t, [{ kind: "hang" }], { attemptTimeoutMs: 60_000 });
  await assert.rejects(client.waitInQueue("drop", { signal: AbortSignal.timeout(20) }), {
    name: "TimeoutError",
  });
});
