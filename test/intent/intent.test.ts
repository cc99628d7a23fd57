/**
 * Runs random mixes of item edits and imports with sales, waiting lists, holds, purchase limits, payments and erasures
 * of customers, and compares the results with a model of the shopkeeper's intent (docs/internals/testing.md).
 */
import assert from "node:assert/strict";
import { test } from "node:test";
import { testSeed } from "../../scripts/test-seed.ts";
import { latestRules } from "../../src/app/schema.ts";
import { byDepth } from "../../src/lib/depth.test-support.ts";
import { commandGenerators } from "./commands.ts";
import { formatTrace, playHistory } from "./history.ts";

test("random sequences of all kinds of commands never violate the shop's limits, prices or sale settings", () => {
  const accepted = new Set<string>();
  for (let seed = testSeed; seed < testSeed + byDepth(30, 60, 3_000); seed++) {
    const replay = `Replay: BAZAAR_TEST_SEED=${seed} node --test test/intent/intent.test.ts`;
    try {
      const history = playHistory(seed, latestRules);
      if (history.faults.length > 0) assert.fail(`${formatTrace(history)}\n${history.faults.join("\n")}`);
      for (const { command, reply } of history.outcomes)
        if (reply.kind !== "refused") accepted.add(command.kind);
    } catch (cause) {
      throw new Error(replay, { cause });
    }
  }
  for (const [kind, entry] of Object.entries(commandGenerators))
    assert(typeof entry === "string" || accepted.has(kind), `no ${kind} was accepted`);
});

const frequentFaults = [
  "a request took units of a sale without an admission",
  "an edit lifted a product's limit from a variant",
  "an order was not counted by its quota",
  "a payment had two outcomes",
  "a refund is not in the feed exactly once",
];
const rareFaults = [
  "a request exceeded a limit per customer",
  "a buyer took units for longer than buyers may",
  "an offer got an outdated price",
  "a customer was offered what they no longer wait for",
  "a payment bought other goods than were held",
];

test("under the older rules version 8, random command sequences find that version's known bugs", () => {
  const missing = new Set([...frequentFaults, ...byDepth([], rareFaults)]);
  for (let seed = 1; seed <= 3_000 && missing.size > 0; seed++)
    for (const fault of playHistory(seed, 8).faults) missing.delete(fault);
  assert.deepEqual([...missing], []);
});
