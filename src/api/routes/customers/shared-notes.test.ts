import assert from "node:assert/strict";
import { test } from "node:test";
import { correctionsSince } from "../../../market/versions.ts";
import { shopFor } from "../../../processes/frontend/test-support/shop.test-support.ts";

test("the notes of an exchange to a customer and of a release of their hold, stored under rules 10, are erased", async (t) => {
  const { ok, send, upgrade } = await shopFor(t, { replayedRules: correctionsSince });
  const fish = { name: "FishCo", quantity: 1 };
  const { number } = await ok("POST /orders", { ...fish, customer: "ann" });
  const returned = [{ line: 0, quantity: 1 }];
  await ok(`POST /orders/${number}/exchange`, {
    return: returned,
    lines: [fish],
    customer: "bob",
    note: "gift for Bob",
  });
  const { id } = await ok("POST /holds", { ...fish, customer: "bob" });
  await ok("POST /holds/release", { ids: [id], note: "call from Bob" });
  await upgrade();
  assert.equal((await ok("POST /customers/forget", { customer: "bob", force: true })).orders, 1);
  const feed = JSON.stringify(await send("GET /changes?after=0"));
  assert.doesNotMatch(feed, /Bob/);
  assert.match(feed, /"ann"/);
});
