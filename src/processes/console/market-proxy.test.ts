import assert from "node:assert/strict";
import { test } from "node:test";
import { isAllowedConsoleCall } from "./market-proxy.ts";

test("the console forwards every call of the order page, but no call that manages access", () => {
  for (const action of ["cancel", "return", "refunds", "exchange", "fulfillments", "fulfillments/cancel"])
    assert.ok(isAllowedConsoleCall("POST", `-/orders/7/${action}`, "stocks"), action);
  assert.ok(isAllowedConsoleCall("PATCH", "-/orders/7", "stocks"));
  for (const path of ["-/keys", "-/access", "-/orders/7/../../keys"])
    for (const method of ["GET", "POST", "PATCH"])
      assert.ok(!isAllowedConsoleCall(method, path, "stocks"), path);
});
