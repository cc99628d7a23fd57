import assert from "node:assert/strict";
import { test } from "node:test";
import { latestRules } from "../../../app/schema.ts";
import { defaultAccess } from "../../../features/access/tables.ts";
import { FakeMarket } from "../../../processes/frontend/test-support/fake-replica.test-support.ts";
import { stocks } from "../../../processes/frontend/test-support/fake-world.test-support.ts";
import { openAccessNotice } from "../../../protocol/service.ts";
import { AccessCopy } from "./access-copy.ts";

/**
 * Simulates a minute in which a request with an API key arrives every `everyMs`. Returns how often the front-end read
 * the keys from the leader, and how many requests waited for such a read.
 */
function simulateApiKeyUse(everyMs: number): { reads: number; waits: number } {
  const market = new FakeMarket(stocks);
  const counts = { reads: 0, waits: 0 };
  let nowMs = 0;
  const copy = new AccessCopy(
    {
      now: () => nowMs,
      replicas: {
        gate: openAccessNotice,
        rules: { version: latestRules, earlierKeys: false },
        reached: [1],
        leaderlessMs: 0,
        ask(query, _freshness, _recipient, _deadlineMs, onAnswer) {
          counts.reads++;
          onAnswer({ kind: "rows", correlationId: 0, position: market.position, ...market.rows(query) }, 0);
        },
      },
    },
    defaultAccess,
  );
  const isKnown = (): boolean => copy.canCheckKey(1, 0);
  for (; nowMs < 60_000; nowMs += 50) {
    if (nowMs % everyMs === 0 && !isKnown()) copy.refreshUntil(isKnown, () => counts.waits++);
    copy.tick(nowMs);
  }
  return counts;
}

test("a front-end asks the leader exactly once per request to verify a rarely used API key", () => {
  assert.deepEqual(simulateApiKeyUse(15_000), { reads: 4, waits: 4 });
  assert.deepEqual(simulateApiKeyUse(2_000), { reads: 30, waits: 30 });
});

test("when an API key is used frequently, only its first request waits for a read from the leader", () => {
  for (const everyMs of [50, 350, 900])
    assert.equal(simulateApiKeyUse(everyMs).waits, 1, `every ${everyMs} ms`);
});
