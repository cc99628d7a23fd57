import assert from "node:assert/strict";
import { test } from "node:test";
import { correctionsSince } from "../../../market/versions.ts";
import { until } from "../../../processes/frontend/test-support/fake-world.test-support.ts";
import { shopFor } from "../../../processes/frontend/test-support/shop.test-support.ts";

for (const isUpgraded of [true, false])
  test(`the notes of an exchange to a customer and of a release of their hold, stored under rules 10, ${isUpgraded ? "are erased under later rules" : "stay under those rules"}`, async (t) => {
    const { ok, send, world } = await shopFor(t, { rules: correctionsSince });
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
    if (isUpgraded) {
      world.market.adoptLatestRules();
      world.replicas[0]?.lead(2, 1, true);
      await until(
        "the rules are known",
        () => world.events.filter(({ kind }) => kind === "leader-seen").length > 1,
      );
    }
    assert.equal((await ok("POST /customers/forget", { customer: "bob", force: true })).orders, 1);
    const feed = JSON.stringify(await send("GET /changes?after=0"));
    assert.deepEqual(
      [...new Set(feed.match(/\w+ \w+ Bob/g))],
      isUpgraded ? [] : ["gift for Bob", "call from Bob"],
    );
    assert.match(feed, /"ann"/);
  });
