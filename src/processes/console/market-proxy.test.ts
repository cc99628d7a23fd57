import assert from "node:assert/strict";
import { test } from "node:test";
import { isAllowedConsoleCall } from "./market-proxy.ts";

test("the console's allowlist includes the calls that the order page makes, and excludes calls that manage API keys or access", () => {
  for (const action of [
    "cancel",
    "return",
    "refunds",
    "exchange",
    "payment",
    "movements",
    "purchase/settle",
    "fulfillments",
    "fulfillments/cancel",
    "purchase/resume",
  ])
    assert.ok(isAllowedConsoleCall("POST", `-/orders/7/${action}`, "stocks"), action);
  assert.ok(isAllowedConsoleCall("PATCH", "-/orders/7", "stocks"));
  assert.ok(isAllowedConsoleCall("GET", "-/reports/cash-book", "stocks"));
  for (const path of ["-/keys", "-/access", "-/orders/7/../../keys"])
    for (const method of ["GET", "POST", "PATCH"])
      assert.ok(!isAllowedConsoleCall(method, path, "stocks"), path);
});
