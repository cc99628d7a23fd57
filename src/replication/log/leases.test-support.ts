/**
 * The part of the conformance suite that checks the cache leases of front-ends. Leases depend on real time, so these
 * tests do too: they compare the time at which the log delivers an entry with the time at which each lease ends.
 *
 * A slow machine cannot make a test fail. If a lease expires early there, the test only proves less.
 */
import assert from "node:assert/strict";
import { setTimeout } from "node:timers/promises";
import { frontendId, type LogIndex, logIndex } from "../../lib/units.ts";
import { leaseTimes } from "../raft/lease-times.ts";
import { bytes, readCommittedEntries } from "./group.test-support.ts";
import type { ReplicatedLog } from "./port.ts";
import type { ConformanceTest, Trial } from "./trial.test-support.ts";

let lastHolderNumber = 0;
const frontend = frontendId(1);

/** A lease from the point of view of its holder. */
class LeaseHolder {
  readonly #log: ReplicatedLog;
  readonly #holderNumber: number;
  /** The time, by `performance.now`, until which the holder may rely on its lease. */
  validUntilMs: number;

  private constructor(log: ReplicatedLog, number: number, until: number) {
    this.#log = log;
    this.#holderNumber = number;
    this.validUntilMs = until;
  }

  /** Requests a new lease repeatedly, until the leader grants one. */
  static acquire(group: Trial, leader: ReplicatedLog): Promise<LeaseHolder> {
    return group.until(() => {
      const number = ++lastHolderNumber;
      const askedAt = performance.now();
      const remainingMs = leader.leases.grant(number, true, frontend);
      return remainingMs === undefined ? undefined : new LeaseHolder(leader, number, askedAt + remainingMs);
    });
  }

  /** Renews the lease. Returns false if it has already expired. */
  renew(): boolean {
    const askedAt = performance.now();
    const remainingMs = this.#log.leases.grant(this.#holderNumber, false, frontend);
    if (remainingMs !== undefined) this.validUntilMs = Math.max(this.validUntilMs, askedAt + remainingMs);
    return remainingMs !== undefined;
  }

  /**
   * Renews the lease at the same interval as front-ends do, up to `times` times. Stops early when the promise `given`
   * resolves or the lease has expired.
   */
  async keepRenewing(given: Promise<unknown>, times: number): Promise<void> {
    const over = given.then(() => true);
    for (let i = 0; i < times && this.renew(); i++) {
      if (await Promise.race([over, setTimeout(leaseTimes.renewEveryMs, false)])) return;
    }
  }

  acknowledge(through: LogIndex): void {
    this.#log.leases.acknowledge(this.#holderNumber, through);
  }

  end(): void {
    this.#log.leases.end(this.#holderNumber);
  }
}

/** Waits until `member` delivers an entry after the index `after`, and returns the time at which it did. */
async function nextDeliveryTime(member: ReplicatedLog, after = logIndex(0)): Promise<number> {
  await readCommittedEntries(member, 1, after);
  return performance.now();
}

function appendText(leader: ReplicatedLog, payload: string): LogIndex {
  return leader.append(bytes(payload), leader.leadership.term, 1);
}

export function defineLeaseTests(contractTest: (what: string, rule: ConformanceTest) => void): void {
  contractTest(
    "no entry is delivered before a lease holder acknowledges it, as long as the lease is renewed",
    async (group) => {
      const leader = await group.leader();
      const holder = await LeaseHolder.acquire(group, leader);
      const index = appendText(leader, "a");
      const given = group.members().map((member) => nextDeliveryTime(member));
      await holder.keepRenewing(Promise.race(given), 10);
      const acknowledgedAt = performance.now();
      holder.acknowledge(index);
      for (const at of await Promise.all(given)) {
        assert.ok(
          at >= Math.min(acknowledgedAt, holder.validUntilMs),
          `given ${acknowledgedAt - at} ms too early`,
        );
      }
    },
  );

  contractTest(
    "an entry that a lease holder does not acknowledge is delivered only after the lease expires",
    async (group) => {
      const leader = await group.leader();
      const holder = await LeaseHolder.acquire(group, leader);
      appendText(leader, "a");
      const given = group.members().map((member) => nextDeliveryTime(member));
      for (const at of await Promise.all(given)) {
        assert.ok(at >= holder.validUntilMs, `given ${holder.validUntilMs - at} ms too early`);
      }
      assert.equal(holder.renew(), false);
    },
  );

  contractTest(
    "a lease holder's acknowledgement of one entry does not unblock later entries",
    async (group) => {
      const leader = await group.leader();
      const holder = await LeaseHolder.acquire(group, leader);
      const first = appendText(leader, "a");
      appendText(leader, "b");
      const second = nextDeliveryTime(leader, first);
      holder.acknowledge(first);
      assert.ok((await second) >= holder.validUntilMs);
    },
  );

  contractTest(
    "a new lease holder need not acknowledge entries appended before its lease began",
    async (group) => {
      const leader = await group.leader();
      const former = await LeaseHolder.acquire(group, leader);
      const index = appendText(leader, "a");
      const given = nextDeliveryTime(leader);
      const fresh = await LeaseHolder.acquire(group, leader);
      former.acknowledge(index);
      // Keep renewing the new lease until the entry is delivered. If the log wrongly waited for the new holder to
      // acknowledge the entry, the test would time out.
      await fresh.keepRenewing(given, Number.POSITIVE_INFINITY);
      await given;
    },
  );

  contractTest(
    "a lease that its holder has given up blocks no entry, and cannot be renewed",
    async (group) => {
      const leader = await group.leader();
      let isInTime = false;
      // The test must see the entry delivered before the lease's original expiry time. A busy machine may be too slow
      // for that, so repeat until it happens.
      while (!isInTime) {
        const holder = await LeaseHolder.acquire(group, leader);
        const index = appendText(leader, "a");
        holder.end();
        assert.equal(holder.renew(), false);
        isInTime = (await nextDeliveryTime(leader, logIndex(index - 1))) < holder.validUntilMs;
      }
    },
  );

  contractTest(
    "a new leader delivers no unacknowledged entry until the old leader's leases have expired",
    async (group) => {
      const leader = await group.leader();
      const holder = await LeaseHolder.acquire(group, leader);
      appendText(leader, "a");
      await group.crash(leader);
      const next = await group.leader();
      appendText(next, "b");
      for (const at of await Promise.all(group.members().map((member) => nextDeliveryTime(member)))) {
        assert.ok(at >= holder.validUntilMs, `given ${holder.validUntilMs - at} ms too early`);
      }
    },
  );

  contractTest(
    "a new leader's read barrier includes all surviving entries of earlier terms",
    async (group) => {
      const leader = await group.leader();
      await LeaseHolder.acquire(group, leader);
      appendText(leader, "a");
      await group.crash(leader);
      const next = await group.leader();
      const { term } = next.leadership;
      const covered = await next.barrier();
      appendText(next, "b");
      for await (const batch of next.committed(covered)) {
        assert.ok(batch.every((entry) => entry.term >= term));
        if (batch.some((entry) => entry.payload.length > 0)) break;
      }
    },
  );

  contractTest("followers grant no leases", async (group) => {
    await group.leader();
    for (const { leadership, leases } of group.members()) {
      if (!leadership.leading) assert.equal(leases.grant(++lastHolderNumber, true, frontend), undefined);
    }
  });
}
