import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { testSeed } from "../../../scripts/test-seed.ts";
import { createMarketApi } from "./market-requests.ts";
import { SavedEarlierError } from "./office.ts";

test("if a proxy answers a write request with its own error, the back office reports that the outcome is unknown", async (t) => {
  const statuses = [403, 408, 503];
  t.mock.method(globalThis, "fetch", async () => {
    const status = Number(statuses.pop());
    return Response.json({ error: { code: status, message: "No." } }, { status });
  });
  const { request } = createMarketApi("/", "secret");
  while (statuses.length > 0)
    await assert.rejects(request("POST", "orders/1/refund", {}), /not known whether this was done/);
});

test("the back office retries a write with the same idempotency key until the outcome is known or the dialog closes", async (t) => {
  const answers = [undefined, 504, 503, 200, 409, 504, 504, 200];
  const keys: unknown[] = [];
  t.mock.method(globalThis, "fetch", async (_: string, { headers }: { headers: Record<string, string> }) => {
    keys.push(headers["idempotency-key"]);
    const status = answers.shift();
    if (status === undefined) throw new TypeError("Failed to fetch");
    return Response.json(
      status === 200 ? { data: {} } : { error: { code: status, reason: "unavailable", message: "No." } },
      {
        status,
      },
    );
  });
  const { request, beginAttempt } = createMarketApi("/", "secret");
  const end = beginAttempt();
  const send = () => request("POST", "orders/1/return", { lines: [] });
  await assert.rejects(send(), /not known whether this was done/);
  while (answers.length > 2) await send().catch(() => {});
  end();
  while (answers.length > 0) await send().catch(() => {});
  assert.deepEqual(
    keys.map((key) => keys.indexOf(key)),
    [0, 0, 0, 0, 4, 5, 6, 7],
  );
});

test("an order that is edited or entered anew after lost replies is placed once, and tells which form of it did", async (t) => {
  const fates = fc.constantFrom("answered", "request lost", "reply lost");
  const tries = fc.array(
    fc.tuple(fc.constantFrom("ada", "ben", "sold out", "malformed"), fates, fc.boolean()),
  );
  const fetched = t.mock.method(globalThis, "fetch");
  const property = fc.property(
    tries,
    fc.iterator(fates, { minLength: Infinity }),
    async (drawn, laterFates) => {
      const [bodiesByKey, saved] = [new Map<string, string>(), [] as string[]];
      const refuse = (code: number, reason: string) =>
        Response.json({ error: { code, reason, message: reason } }, { status: code });
      const answer = (key: string, name: string): Response => {
        if (name === "malformed") return refuse(400, "malformed");
        if ((bodiesByKey.get(key) ?? name) !== name) return refuse(422, "idempotency-key-reused");
        if (!bodiesByKey.has(key) && name !== "sold out") saved.push(name);
        bodiesByKey.set(key, name);
        return name === "sold out" ? refuse(409, "insufficient-stock") : Response.json({ data: name });
      };
      let nextFate: () => string;
      fetched.mock.mockImplementation(async (_, init) => {
        const [fate, key] = [nextFate(), new Headers(init?.headers).get("idempotency-key")];
        const reply = fate !== "request lost" && answer(`${key}`, JSON.parse(`${init?.body}`).name);
        if (!reply || fate === "reply lost") throw new TypeError("Failed to fetch");
        return reply;
      });
      const { request, beginAttempt } = createMarketApi("/", "secret");
      let close = beginAttempt();
      for (const [name, fate, isNewDialog] of [...drawn, ["eve", undefined, true] as const]) {
        if (isNewDialog) {
          close();
          close = beginAttempt();
        }
        const first = [fate];
        nextFate = () => (fate === undefined ? "answered" : (first.pop() ?? String(laterFates.next().value)));
        const told = await request("POST", "orders", { name }).then(
          ({ data }) => data,
          (error: unknown) => (error instanceof SavedEarlierError ? error.data : undefined),
        );
        if (told !== undefined) return assert.deepEqual(saved, [told]);
      }
      assert.fail("a valid write that gets every answer is saved");
    },
  );
  await fc.assert(property, { seed: testSeed, numRuns: 300 });
});

test("an equal order in a later dialog is reported as the earlier one if that was saved, and the next is a new one", async (t) => {
  const keys: (string | null)[] = [];
  t.mock.method(globalThis, "fetch", async (_: string, { headers }: RequestInit) => {
    const key = new Headers(headers).get("idempotency-key");
    const isReplayed = keys.includes(key);
    if (!isReplayed && keys.push(key) === 1) throw new TypeError("Failed to fetch");
    return Response.json(
      { data: keys.indexOf(key) },
      { headers: isReplayed ? { "idempotent-replayed": "true" } : {} },
    );
  });
  const { request, beginAttempt } = createMarketApi("/", "secret");
  const enter = () => {
    const close = beginAttempt();
    return request("POST", "orders", { name: "Mug" }).finally(close);
  };
  await assert.rejects(enter(), /not known whether this was done/);
  beginAttempt()();
  await assert.rejects(enter(), (error) => error instanceof SavedEarlierError && error.data === 0);
  assert.equal((await enter()).data, 1);
});
