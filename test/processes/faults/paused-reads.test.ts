/** Tests that reads which a pause has delayed are current or fail, while a majority of the replicas keeps running. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { call, dataOf } from "../../../lab/harness/http.ts";
import { present } from "../../../src/lib/assert.ts";
import { startMarket } from "../market.test-support.ts";

/** Longer than a front-end waits for a leader before it refuses orders, and shorter than a read's deadline. */
const pauseMs = 2_200;
/** The replicas take turns to answer reads, so some of these go to the paused follower. */
const readCount = 24;

test("an order shows its acknowledged refund after a follower and the front-end were paused", async (t) => {
  const market = await startMarket(t);
  const [url] = await market.frontendUrls();
  const frontends = await market.processes("frontend");
  const followers = await market.followers();
  let shownCount = 0;
  for (const name of [...followers, ...followers]) {
    const { number } = dataOf(await call(`${url}/orders`, { body: { name: "FishCo", quantity: 1 } }));
    const path = `${url}/orders/${number}`;
    const { processes } = await market.untilHealthy();
    const follower = present(
      processes.find((row) => row.name === name),
      "the follower",
    );
    market.signal("SIGSTOP", [follower]);
    const { refunds } = dataOf(await call(`${path}/refunds`, { body: { refundMinor: 100 } }));
    assert.partialDeepStrictEqual(refunds, [{ refundMinor: 100 }]);
    const reads = Array.from({ length: readCount }, () => call(path));
    // The front-end must have begun the reads when it is paused.
    await Promise.race(reads);
    market.signal("SIGSTOP", frontends);
    await sleep(pauseMs);
    market.signal("SIGCONT", [...frontends, follower]);
    for (const answer of await Promise.all(reads)) {
      if (answer.status === 503) continue;
      assert.deepEqual(dataOf(answer).refunds, refunds);
      shownCount++;
    }
  }
  assert.ok(shownCount > 0, "every read failed");
});
