import assert from "node:assert/strict";
import { test } from "node:test";
import { createMarketApi } from "./market-requests.ts";

test("if a proxy answers a write request with its own error, the back office reports that the outcome is unknown", async (t) => {
  const statuses = [403, 408, 503];
  t.mock.method(globalThis, "fetch", async () => {
    const status = Number(statuses.pop());
    return Response.json({ error: { code: status, message: "No." } }, { status });
  });
  t.after(() => sessionStorage.clear());
  while (statuses.length > 0) {
    const { request } = createMarketApi(`/${statuses.length}/`, "secret");
    await assert.rejects(request("POST", "orders/1/refund", {}), /not known whether this was done/);
  }
});
