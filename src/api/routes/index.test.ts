import assert from "node:assert/strict";
import { test } from "node:test";
import type { Refusal } from "../../app/schema.ts";
import { itemId } from "../../lib/units.ts";
import { createRenderer } from "../../market/changes/renderer.ts";
import { refusalToProblem } from "../http/writes/change-result.ts";
import { IdempotencyKeys } from "../http/writes/idempotency-keys.ts";
import { replyRenderers } from "./index.ts";

const context = {
  views: replyRenderers,
  renderer: createRenderer("USD"),
  hasToken: false,
  warnOnce: assert.fail,
  idempotencyKeys: new IdempotencyKeys("ab".repeat(32)),
};
const explain = (refused: Refusal) => refusalToProblem(context, refused);

test("each kind of refusal by the market is converted to the right HTTP status, reason and details", () => {
  const of = { line: 1, id: itemId(3), name: "fox" };
  const shortage = { requested: 9, available: 4 };
  const prices = { priceMinor: 999, limitMinor: 998 };
  const cases = [
    [{ reason: "item-not-found", line: 0, item: "nix" }, 404, { item: "nix", line: 0 }],
    [{ reason: "insufficient-stock", ...of, ...shortage }, 409, { name: "fox", line: 1, ...shortage }],
    [{ reason: "max-quantity-exceeded", ...of, ...shortage }, 409, { name: "fox", line: 1, ...shortage }],
    [{ reason: "price-changed", ...of, ...prices }, 409, { name: "fox", line: 1, ...prices }],
    [{ reason: "side-not-allowed", side: "sell" }, 422, { type: "sell" }],
    [{ reason: "out-of-range", what: "total" }, 422, undefined],
    [{ reason: "name-taken", name: "fox" }, 409, { name: "fox" }],
  ] as const;
  for (const [refused, status, facts] of cases) {
    const shown = explain(refused);
    assert.deepEqual([shown.status, shown.reason, shown.facts], [status, refused.reason, facts]);
  }
});

test("a refusal for exceeding a limit names the limit and says what to do", () => {
  assert.match(
    explain({ reason: "out-of-range", what: "the number of customers" }).message,
    /at most 1,000,000 .* retire the items of past sales/,
  );
  const stocktake = {
    reason: "insufficient-stock",
    id: itemId(1),
    name: "fox",
    requested: 9,
    available: 4,
  } as const;
  assert.match(
    explain({ ...stocktake, reserved: { held: 5, committed: 0 } }).message,
    /cannot fall by 9: it has 4 units free\. .* holds: release these/,
  );
  assert.match(explain({ ...stocktake, line: 0 }).message, /Ask for fewer/);
});
