/**
 * Short versions of three checks from `npm run proof`, on one market: faults under load, concurrent retries with one
 * idempotency key, and the loss of a majority.
 */
import assert from "node:assert/strict";
import { test } from "node:test";
import type { Market } from "../../lab/harness/market.ts";
import { hotItems } from "../../lab/torture/test-market.ts";
import { fullTest } from "../../src/lib/depth.test-support.ts";
import { Findings } from "../proof/findings.ts";
import { type LoadScenario, proveUnderLoad, scenarioMarket } from "../proof/load-scenarios.ts";
import { proveMajorityLost } from "../proof/majority-lost.ts";
import { proveOneKey } from "../proof/one-key.ts";
import { isFullDepth, shareMarket } from "./market.test-support.ts";
import { killLeader, Visitor } from "./visitor.test-support.ts";

const theMarket = shareMarket(scenarioMarket);

/**
 * Runs a check, and asserts that it found no violation. Latency is not checked here, because other tests share the CPU.
 */
async function prove(proof: (market: Market, findings: Findings) => Promise<void>): Promise<void> {
  const findings = new Findings("");
  await proof(theMarket(), findings);
  assert.deepEqual(findings.faults, []);
  assert.deepEqual(await theMarket().unexpectedEnds(), []);
}

const directReaders = { items: hotItems, readersPerReplica: 2, askEveryMs: isFullDepth ? 40 : 200 };
const paced = {
  writers: 4,
  readers: 2,
  crossReaders: 1,
  rate: isFullDepth ? 150 : 40,
  readRate: isFullDepth ? 100 : 40,
  pipelinedEveryMs: isFullDepth ? 50 : 250,
  directReaders,
};

/** A scenario that injects each of these faults once, so that a normal run needs only one recorded history. */
const together: LoadScenario = {
  ...paced,
  ports: "all",
  orders: isFullDepth ? 500 : 200,
  falsifies: true,
  faults: {
    "leader killed while a front-end was paused": 1,
    "market without catalogs": 1,
    "deposed leader": 1,
    "killed front-end": 1,
    "paused front-end": 1,
    "killed follower": 1,
    "killed market": 1,
  },
};

const scenarios: Readonly<Record<string, LoadScenario>> = isFullDepth
  ? {
      "without faults": { ...paced, writers: 16, pipelinedEveryMs: 0, orders: 2_000, falsifies: true },
      "while processes are killed": {
        ...paced,
        faults: { "killed leader": 4, "killed follower": 1, "killed front-end": 1, "killed market": 1 },
      },
      "while processes are paused": {
        ...paced,
        faults: {
          "deposed leader": 2,
          "paused front-end": 2,
          "paused leader and front-end": 1,
          "paused catalog": 1,
        },
      },
      "while leadership is transferred": { ...paced, faults: { "killed leader": 1 }, awaitsTransfers: true },
      "at the public port, while catalogs and front-ends die": {
        ...paced,
        ports: "public",
        faults: { "killed catalog": 2, "killed front-end": 2, "market without catalogs": 2 },
      },
      "while everything happens": together,
    }
  : { "while processes are killed and paused": together };

for (const [name, scenario] of Object.entries(scenarios)) {
  test(`clients see no error, no stale read and no lost order, ${name}`, async () => {
    await prove((market, findings) => proveUnderLoad(market, scenario, findings));
  });
}

test("`bazaar shop` succeeds in every mode although leaders are killed", async (t) => {
  const market = theMarket();
  const modes = ["session", "mixed", "search", "lookup", "order", "query"];
  // Rate-limit the shoppers, so that they do not place so many orders that the final verification takes too long.
  const visitors = modes.map(
    (mode) => new Visitor(t, market, "--mode", mode, "--rate", isFullDepth ? "40" : "20"),
  );
  await Promise.all(visitors.map((one) => one.untilShopping()));
  for (let kills = isFullDepth ? 3 : 1; kills > 0; kills--) await killLeader(market, 50);
  for (const { ordersVerified, ordersPlaced } of await Promise.all(visitors.map((one) => one.leave()))) {
    assert(ordersVerified >= ordersPlaced);
  }
});

// This runs only at full depth, because lesson 2 and session.test.ts also retry an order across a failover and a
// restart.
fullTest(
  "retries with one idempotency key across a leader crash and a restart give one order and one answer",
  async () => {
    await prove((market, findings) => proveOneKey(market, { copies: 50, rounds: 2 }, findings));
  },
);

// This runs only at full depth, because lesson 7 and recovery.test.ts also test the loss of a majority.
fullTest(
  "without a majority, orders are refused or have an unknown outcome, which a retry with the same key resolves",
  async () => {
    await prove((market, findings) => proveMajorityLost(market, { orders: 20 }, findings));
  },
);
