import assert from "node:assert/strict";
import { test } from "node:test";
import { createMarketApi } from "./market-requests.ts";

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
