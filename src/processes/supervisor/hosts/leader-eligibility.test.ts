import assert from "node:assert/strict";
import { test } from "node:test";
import { setImmediate } from "node:timers/promises";
import type { HostRecord } from "../data-directory/host-record.ts";
import type { KnownHost } from "./host-registry.ts";
import { type ArchiveWitness, LeaderEligibility } from "./leader-eligibility.ts";
import { LeaderTakeover } from "./leader-takeover.ts";

const hostRecord = (id: number, changes: Partial<HostRecord>): HostRecord => ({
  ...{ name: `host-${id}`, address: "127.0.0.1", controlPort: 1, beat: 0, highestPosition: 100 },
  ...{ orders: [{ id, name: `order-${id}`, port: 1 }], reaches: [1, 11], candidates: [id], ...changes },
});

const otherHost = (changes: Partial<HostRecord> = {}, isCurrent = true): KnownHost => {
  return {
    record: hostRecord(11, changes),
    isProven: true,
    isUp: true,
    isCurrent,
    isAbandoned: false,
    clockOffsetMs: 0,
  };
};

const draining = { isDraining: true, candidates: [] };

/**
 * Simulates several rounds in which the hosts exchange their status, and returns the fitness rating of a draining
 * host's replica after each round. Each argument is the other host's status in one round.
 */
function fitnessPerSync(...others: readonly KnownHost[]): readonly unknown[] {
  const advice = new LeaderEligibility();
  advice.evaluate(hostRecord(1, {}), [otherHost()]);
  return others.map((host) => advice.evaluate(hostRecord(1, draining), [host]).get(1));
}

test("while a host is being drained, its replica must first give up leadership, and may then lead only as a last resort", () => {
  assert.deepEqual(fitnessPerSync(otherHost(), otherHost(), otherHost(), otherHost()), [
    "fit",
    "unfit",
    "last-resort",
    "last-resort",
  ]);
});

test("a replica on a host that is being drained may still be leader if no other host can take over", () => {
  for (const host of [otherHost(draining), otherHost({}, false), otherHost({ reaches: [1] })])
    assert.deepEqual(fitnessPerSync(host, host, host), ["fit", "fit", "fit"]);
  assert.deepEqual(fitnessPerSync(otherHost(), otherHost(draining)), ["fit", "fit"], "both began together");
  assert.equal(
    fitnessPerSync(otherHost(), otherHost(), otherHost(), otherHost({}, false)).at(-1),
    "fit",
    "the successor was lost",
  );
});

const newHost = hostRecord(1, { highestPosition: 1 });

/** Rates a new host's replica once the archive has answered, and returns the rating and the obstacle. */
async function rateNewHost(archive: ArchiveWitness, others: readonly KnownHost[], first = newHost) {
  const eligibility = new LeaderEligibility(archive);
  const before = eligibility.evaluate(first, others).get(1);
  await setImmediate();
  return {
    before,
    after: eligibility.evaluate(newHost, others).get(1),
    obstacle: eligibility.obstacle ?? "",
  };
}

const unreadable: ArchiveWitness = () => Promise.reject(new Error("no answer"));

test("with --auto-restore, a new host among new hosts leads only once the archive has confirmed the log", async () => {
  for (const others of [[], [otherHost({ highestPosition: 1 })]]) {
    assert.deepEqual(await rateNewHost(async () => undefined, others), {
      before: "unfit",
      after: "fit",
      obstacle: "",
    });
    for (const archive of [unreadable, async () => "no answer"]) {
      const { after, obstacle } = await rateNewHost(archive, others);
      assert.equal(after, "unfit");
      assert.match(obstacle, /no answer/);
    }
  }
});

test("neither the market's creator nor a new host that hears an established one needs the archive", async () => {
  assert.equal((await rateNewHost(unreadable, [otherHost()])).after, "fit");
  assert.equal((await rateNewHost(unreadable, [], hostRecord(1, { highestPosition: 0 }))).after, "fit");
});

const isolatedLeader = otherHost({ reaches: [11] });

/** A starting host whose replica follows order-11. `sync` returns the replica's rating after ten further syncs. */
function startNewcomer(isAnswered = false) {
  const takeover = new LeaderTakeover(async () => isAnswered);
  const eligibility = new LeaderEligibility(undefined, takeover);
  const sync = async (others = [isolatedLeader], self: Partial<HostRecord> = {}, view: object = {}) => {
    let rating: unknown;
    for (let i = 0; i < 10; i++) {
      const replica = { id: 1, leader: 11, position: 100, ...view };
      rating = eligibility.evaluate(hostRecord(1, { reaches: [], ...self }), others, [replica]).get(1);
      await setImmediate();
    }
    return rating;
  };
  return { takeover, sync };
}

test("a new host claims the lead from an unreachable one once, and names it until it has long been absent", async (t) => {
  const { takeover, sync } = startNewcomer();
  assert.equal(await sync(), "claim");
  assert.equal(await sync([isolatedLeader], {}, { leader: 1 }), "fit");
  let nowMs = Math.ceil(performance.now()) + 600_000;
  t.mock.method(performance, "now", () => nowMs);
  assert.equal(await sync(), "fit", "it has lost the lead again");
  await sync([]);
  assert.equal(takeover.from, "host-11");
  nowMs += 121_000;
  await sync([]);
  assert.equal(takeover.from, undefined);
});

test("once the deposed host has stopped cleanly, the next deploy may use its name at once", async () => {
  const { takeover, sync } = startNewcomer();
  await sync();
  await sync([isolatedLeader], {}, { leader: 1 });
  assert.equal(takeover.from, "host-11");
  await sync([{ ...isolatedLeader, isUp: false, record: { ...isolatedLeader.record, isStopped: true } }]);
  assert.equal(takeover.from, undefined);
});

test("no claim comes from a host that reaches the leader, lags, drains, faces two connected hosts, or was deposed", async () => {
  const third = { ...isolatedLeader, record: hostRecord(21, { reaches: [11, 21] }) };
  const deposer = { reaches: [11], claimedFrom: "host-1" };
  assert.equal(await startNewcomer(true).sync(), "fit");
  assert.equal(await startNewcomer().sync([isolatedLeader], {}, { position: 99 }), "fit");
  assert.equal(await startNewcomer().sync([isolatedLeader], draining), "last-resort");
  assert.equal(await startNewcomer().sync([isolatedLeader, third]), "last-resort");
  assert.equal(await startNewcomer().sync([otherHost(deposer)]), "last-resort");
  const partitioned = startNewcomer();
  assert.equal(await partitioned.sync([otherHost({ claimedFrom: "host-1" })], { reaches: [1, 11] }), "fit");
  assert.equal(await partitioned.sync([isolatedLeader], { reaches: [1] }), "fit");
});
