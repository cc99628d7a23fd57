/**
 * Tests `bazaar cut` and `bazaar slow`, which simulate partitions and slow links between processes until `bazaar heal`.
 */
import assert from "node:assert/strict";
import { afterEach, test } from "node:test";
import { call, dataOf } from "../../../lab/harness/http.ts";
import type { Market } from "../../../lab/harness/market.ts";
import { eventually } from "../../../lab/harness/wait.ts";
import { present } from "../../../src/lib/assert.ts";
import { fullTest } from "../../../src/lib/depth.test-support.ts";
import { Ledger } from "../ledger.test-support.ts";
import { isFullDepth, leaseTimeoutMs, runSuccessfully, shareMarket } from "../market.test-support.ts";
import { assertReplicasAgree, makePreferredReplicaLeader } from "../recovery.test-support.ts";

const leader = "order-3";
const followers = ["order-1", "order-2"] as const;
const item = "BoarCo";
/** A front-end must notice that its link was cut or healed within this many reads. */
const readsToNoticeMax = 15;

const sharedMarket = shareMarket({ frontends: 2, catalogs: 1 });
let ledger: Ledger | undefined;
/**
 * Returns the shared client that places and remembers orders. All tests must order through it, because its final check
 * fails if the market has any order that it did not place.
 */
const sharedLedger = (): Ledger => {
  ledger ??= new Ledger(sharedMarket());
  return ledger;
};
afterEach(() => runSuccessfully(sharedMarket(), "heal"));

/** Returns the market once the replica with the highest id leads, so that no leadership transfer disturbs the test. */
async function marketWithStableLeader(): Promise<Market> {
  await makePreferredReplicaLeader(sharedMarket());
  return sharedMarket();
}

/**
 * Returns the result of an experiment during which `leader` led throughout. A busy machine can cause an election, after
 * which the experiment's fault hits a follower. Such a result is discarded, whatever it is. An error is never discarded.
 */
async function underOneLeader<T>(experiment: () => Promise<T>): Promise<T> {
  for (let attempt = 0; attempt < 5; attempt++) {
    const market = await marketWithStableLeader();
    const before = await market.status();
    const result = await experiment();
    if (before.leader === leader && (await market.status()).term === before.term) return result;
    await market.ask({ verb: "heal" });
  }
  assert.fail("the leader changed during each of five attempts");
}

async function healAndAssertAgreement(market: Market): Promise<void> {
  await runSuccessfully(market, "heal");
  assert.equal((await market.untilHealthy()).links, undefined);
  await assertReplicasAgree(market, sharedLedger());
}

async function waitForStepDown(market: Market, name: string): Promise<void> {
  await eventually(`${name} to step down`, async () => (await market.process(name)).state !== "leader");
}

/** Places 11 orders, and returns their median latency in milliseconds. */
async function medianOrderLatencyMs(): Promise<number> {
  const took: number[] = [];
  for (let i = 0; i < 11; i++) {
    const answer = await sharedLedger().tryOneOrder();
    assert.equal(answer.status, 200, answer.body);
    took.push(answer.tookMs);
  }
  return present(took.sort((a, b) => a - b)[5], "the median");
}

test("a slow follower does not delay orders, but a slow leader delays every order", async (t) => {
  const market = await marketWithStableLeader();
  const calmMs = await medianOrderLatencyMs();
  // This round trip exceeds the deadline of an order, so an order that waited for the follower would fail.
  await runSuccessfully(market, "slow", followers[0], "6000", "--loss", "0.01");
  const { links } = await market.status();
  assert.deepEqual(links, { cuts: [], slows: [{ name: followers[0], delayMs: 6_000, loss: 0.01 }] });
  const followerMs = await medianOrderLatencyMs();
  assert.match(await runSuccessfully(market, "slow", followers[0], "0"), /no longer slowed/);
  // Let the follower catch up first. With a lagging follower or packet loss, a slow leader could lose its quorum.
  await assertReplicasAgree(market, sharedLedger());
  const leaderMs = await underOneLeader(async () => {
    await market.ask({ verb: "slow", name: leader, delayMs: 50, loss: 0 });
    return await medianOrderLatencyMs();
  });
  t.diagnostic(`orders took ${[calmMs, followerMs, leaderMs].map(Math.round).join(", ")} ms`);
  // An order crosses the slow links four times: a round trip from the front-end, and another to a follower.
  assert.ok(leaderMs >= 4 * 50, `${leaderMs} ms`);
  await healAndAssertAgreement(market);
});

// To save time, this runs only when BAZAAR_TEST_DEPTH is `full`. The Raft scenario
// partitioned-replica-does-not-disturb.txt and lessons.test.ts cover the same behaviour.
fullTest("a follower that can send but not receive does not depose the leader", async () => {
  const market = await marketWithStableLeader();
  const timeline = await market.watch();
  const [deaf] = followers;
  const before = timeline.eventsOfKind(deaf, "state-changed").length;
  await runSuccessfully(market, "cut", leader, deaf, "--one-way");
  await eventually("it to look for a leader", async () => (await market.process(deaf)).state === "candidate");
  await sharedLedger().placeOrders(2_000);
  // The follower sends pre-votes, but starts no election.
  const states = timeline
    .eventsOfKind(deaf, "state-changed")
    .slice(before)
    .map(({ state }) => state);
  assert.ok(states.includes("pre-candidate") && !states.includes("candidate"), `${states}`);
  await healAndAssertAgreement(market);
});

// To save time, this runs only when BAZAAR_TEST_DEPTH is `full`. The next test also checks that a leader steps down.
fullTest("a leader that can send to its followers but not receive from them steps down", async () => {
  const market = await marketWithStableLeader();
  for (const follower of followers) await runSuccessfully(market, "cut", follower, leader, "--one-way");
  await market.waitForLeaderOtherThan(leader);
  await waitForStepDown(market, leader);
  await sharedLedger().placeOrders(1_000);
  const { stdout, stderr, code } = await market.run("status");
  assert.match(stdout, /traffic from order-1 to order-3 is blocked/, `exit code ${code}: ${stdout}${stderr}`);
  await healAndAssertAgreement(market);
});

test("a leader that is cut off from both followers steps down, another one leads, and orders continue", async (t) => {
  const market = await marketWithStableLeader();
  await sharedLedger().placeOrders(100);
  const timeline = await market.watch();
  for (const follower of followers) await runSuccessfully(market, "cut", leader, follower);
  const began = performance.now();
  const next = await market.waitForLeaderOtherThan(leader);
  const tookMs = performance.now() - began;
  t.diagnostic(`another leader after ${Math.round(tookMs)} ms`);
  await waitForStepDown(market, leader);
  await sharedLedger().placeOrders(isFullDepth ? 2_000 : 200);
  const behind = await market.process(leader);
  const ahead = await market.process(next);
  assert.ok((behind.position ?? 0) < (ahead.position ?? 0), "nothing reaches it");
  assert.match((await market.run("status")).stdout, /order-3 and order-1 are cut off from each other/);

  // Restart the isolated replica, and check that its links stay cut. As in a real partition, its peers must not notice
  // that it exited.
  await market.kill(leader);
  const again = await eventually("it to be back", async () => {
    const row = await market.process(leader);
    return row.life === "ready" && row.pid !== behind.pid && row.state === "candidate" && row;
  });
  const lost = followers.map((follower) => timeline.eventsOfKind(follower, "peer-lost").length);
  await sharedLedger().placeOrders(isFullDepth ? 1_000 : 200);
  assert.equal((await market.process(leader)).position, again.position);
  const after = followers.map((follower) => timeline.eventsOfKind(follower, "peer-lost").length);
  assert.deepEqual(after, lost);
  assert.ok(timeline.eventsOfKind(leader, "link-cut").length >= 2);
  await healAndAssertAgreement(market);
  assert.ok(timeline.eventsOfKind(leader, "links-healed").length > 0);
});

const partitions = [
  ["cut off from the leader", "frontend-2", leader],
  ["that the leader does not reach", leader, "frontend-2", "--one-way"],
  ["that does not reach the leader", "frontend-2", leader, "--one-way"],
] as const;

for (const [what, ...words] of partitions.slice(0, isFullDepth ? 3 : 1)) {
  test(`a front-end ${what} never serves stale stock, and recovers when the link is healed`, async (t) => {
    const market = await marketWithStableLeader();
    const [near = "", far = ""] = await market.frontendUrls();
    const path = `/stocks/${item}`;
    const isCached = async (): Promise<boolean> => (await call(far + path)).headers.get("x-cache") === "hit";
    const buy = async (url: string): Promise<void> => {
      const bought = await call(`${url}/orders`, { body: { name: item, quantity: 1 } });
      assert.equal(bought.status, 200, bought.body);
      left--;
    };
    let left = Number(dataOf(await call(near + path)).quantity);
    /**
     * Buys at the connected front-end, then reads at the partitioned one, which must show the new stock or answer 503.
     */
    const isRefused = async (): Promise<boolean> => {
      await buy(near);
      const read = await call(far + path);
      if (read.status === 503) return true;
      assert.equal(dataOf(read).quantity, left);
      return false;
    };
    const fresh = await underOneLeader(async () => {
      await eventually("the far one to have it cached", isCached, leaseTimeoutMs);
      await runSuccessfully(market, "cut", ...words);
      let reads = 0;
      while (reads < readsToNoticeMax && !(await isRefused())) reads++;
      return reads;
    });
    assert.ok(fresh < readsToNoticeMax, "the cut has no effect");
    const healing = runSuccessfully(market, "heal");
    let refused = 1;
    while (await isRefused()) assert.ok(++refused < readsToNoticeMax, "it does not recover");
    await healing;
    for (let i = 0; i < 10; i++) assert.equal(await isRefused(), false);
    t.diagnostic(`${fresh} reads were fresh, ${refused} refused`);
    await eventually("the far one to have it cached again", isCached, leaseTimeoutMs);
    await buy(far);
    assert.equal(dataOf(await call(near + path)).quantity, left);
  });
}
