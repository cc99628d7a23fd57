import assert from "node:assert/strict";
import { test } from "node:test";
import { isRefused } from "./refusals.ts";
import { refusalAnswer, startScriptedClient } from "./scripted.test-support.ts";
import type { OrderResult, Refused } from "./types.ts";

const teaOrder = { name: "Tea", quantity: 5 };

function amountOverLimit(result: OrderResult): number | undefined {
  if (!isRefused(result, "insufficient-stock", "price-changed")) return undefined;
  if (result.reason === "price-changed") return result.priceMinor - result.limitMinor;
  // @ts-expect-error: only the other reason has this field
  assert.equal(result.limitMinor, undefined);
  return result.requested - result.available;
}

test("`isRefused` narrows a refusal's type to the fields of its reason", async (t) => {
  const { client } = await startScriptedClient(t, [
    refusalAnswer(409, "insufficient-stock", { name: "Tea", requested: 5, available: 2 }),
    refusalAnswer(409, "price-changed", { name: "Tea", priceMinor: 900, limitMinor: 800 }),
    refusalAnswer(409, "item-retired", { name: "Tea" }),
  ]);
  for (const expected of [3, 100, undefined])
    assert.equal(amountOverLimit(await client.order(teaOrder)), expected);
});

test("the client returns a refusal with an unknown reason as an ordinary `Refused` result", async (t) => {
  interface Logged extends Refused {
    readonly shop: string;
  }
  const { client } = await startScriptedClient(t, [refusalAnswer(409, "embargo", { name: "Tea" })]);
  const result = await client.order(teaOrder);
  assert(!isRefused(result, "item-retired") && result.kind === "refused" && result.reason === "embargo");
  assert.equal(result.name, "Tea");
  const logged: Logged = { ...result, shop: "north" };
  assert.equal(amountOverLimit({ ...logged, key: result.key, facts: result.facts }), undefined);
  // @ts-expect-error: a misspelt reason
  assert(!isRefused(result, "insufficient-stocks"));
});
