/**
 * The conformance tests that every implementation of `ReplicatedLog` must pass. An implementation provides a group of
 * three members that can be crashed and restarted. The tests check the contract in `port.ts`.
 */
import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { OperatingFailure } from "../../lib/failure.ts";
import { type LogIndex, logIndex, type Term, term } from "../../lib/units.ts";
import { bytes, type LogGroup, readCommittedEntries, text } from "./group.test-support.ts";
import { defineLeaseTests } from "./leases.test-support.ts";
import type { ReplicatedLog } from "./port.ts";
import { type ConformanceTest, runWithStableLeader } from "./trial.test-support.ts";

/**
 * The time limit of each test, in milliseconds. Without it, a bug could make a test wait forever instead of failing.
 */
const timeout = 60_000;

function appendAll(log: ReplicatedLog, fence: Term, payloads: readonly string[]): void {
  payloads.forEach((payload, i) => {
    log.append(bytes(payload), fence, 100 + i);
  });
}

export function describeLogConformance(name: string, open: () => Promise<LogGroup>): void {
  // The tests mostly wait for elections and leases, so several run at once.
  describe(`${name} fulfils the contract of the ReplicatedLog interface`, { concurrency: 6 }, () => {
    const contractTest = (what: string, rule: ConformanceTest): void => {
      it(what, { timeout }, ({ signal }) => runWithStableLeader(open, rule, signal));
    };

    contractTest(
      "every member delivers the same entries, in the order in which they were appended",
      async (group) => {
        const leader = await group.leader();
        const payloads = Array.from({ length: 50 }, (_, i) => `entry ${i}`);
        appendAll(leader, leader.leadership.term, payloads);
        const lists = await Promise.all(group.members().map((member) => readCommittedEntries(member, 50)));
        for (const list of lists) {
          assert.deepEqual(
            list.map((entry) => text(entry.payload)),
            payloads,
          );
          assert.deepEqual(
            list.map((entry) => entry.index),
            lists[0]?.map((entry) => entry.index),
          );
        }
      },
    );

    contractTest(
      "entries have consecutive indexes, and delivery begins after the requested index",
      async (group) => {
        const leader = await group.leader();
        appendAll(leader, leader.leadership.term, ["a", "b", "c", "d"]);
        const all: LogIndex[] = [];
        for await (const batch of leader.committed(logIndex(0))) {
          all.push(...batch.map((entry) => entry.index));
          if (all.length >= 4 && (all.at(-1) ?? 0) >= leader.commitIndex) break;
        }
        assert.deepEqual(
          all,
          all.map((_, i) => i + 1),
        );
        const [first] = await readCommittedEntries(leader, 1, logIndex((all.at(-1) ?? 0) - 1));
        assert.equal(first && text(first.payload), "d");
      },
    );

    contractTest(
      "the token passed to append is delivered once, and only on the member that appended",
      async (group) => {
        const leader = await group.leader();
        leader.append(bytes("mine"), leader.leadership.term, 42);
        for (const member of group.members()) {
          const [entry] = await readCommittedEntries(member, 1);
          assert.equal(entry?.token, member === leader ? 42 : undefined);
        }
        const [again] = await readCommittedEntries(leader, 1);
        assert.equal(again && text(again.payload), "mine");
        assert.equal(again?.token, undefined);
      },
    );

    contractTest("a second concurrent reader of committed entries is refused", async (group) => {
      const leader = await group.leader();
      leader.append(bytes("a"), leader.leadership.term, 1);
      for await (const _ of leader.committed(logIndex(0))) {
        await assert.rejects(readCommittedEntries(leader, 1), {
          name: "AssertionError",
          message: /one reader/,
        });
        break;
      }
      assert.equal((await readCommittedEntries(leader, 1)).length, 1);
    });

    contractTest(
      "an append on a follower, or with the wrong term, is refused and appends nothing",
      async (group) => {
        const leader = await group.leader();
        const follower = group.members().find((member) => !member.leadership.leading);
        assert.ok(follower);
        const wrong = term(leader.leadership.term + 1);
        const refused = (error: unknown) => error instanceof OperatingFailure && error.definite;
        assert.throws(() => leader.append(bytes("x"), wrong, 1), refused);
        assert.throws(() => follower.append(bytes("x"), leader.leadership.term, 1), refused);
        leader.append(bytes("good"), leader.leadership.term, 2);
        const [entry] = await readCommittedEntries(follower, 1);
        assert.equal(entry && text(entry.payload), "good");
      },
    );

    contractTest(
      "a read barrier returns an index that includes every entry delivered before",
      async (group) => {
        const leader = await group.leader();
        appendAll(leader, leader.leadership.term, ["a", "b", "c"]);
        const seen = await readCommittedEntries(leader, 3);
        const index = await leader.barrier();
        assert.ok(index >= (seen.at(-1)?.index ?? 0));
      },
    );

    contractTest("a follower refuses a read barrier with a definite error", async (group) => {
      await group.leader();
      const follower = group.members().find((member) => !member.leadership.leading);
      assert.ok(follower);
      await assert.rejects(
        follower.barrier(),
        (error) => error instanceof OperatingFailure && error.definite,
      );
    });

    contractTest(
      "entries are delivered with the index that append returned, and the leader's term",
      async (group) => {
        const leader = await group.leader();
        const { term: ours } = leader.leadership;
        const indexes = ["a", "b", "c"].map((payload, i) => leader.append(bytes(payload), ours, i + 1));
        for (const member of group.members()) {
          const entries = await readCommittedEntries(member, 3);
          assert.deepEqual(
            entries.map((entry) => [entry.index, entry.term, text(entry.payload)]),
            indexes.map((index, i) => [index, ours, ["a", "b", "c"][i]]),
          );
        }
      },
    );

    contractTest(
      "delivered entries survive a crash of the leader, and a new leader continues the log",
      async (group) => {
        const leader = await group.leader();
        appendAll(leader, leader.leadership.term, ["a", "b"]);
        await readCommittedEntries(leader, 2);
        await group.crash(leader);
        const next = await group.leader();
        assert.notEqual(next, leader);
        next.append(bytes("c"), next.leadership.term, 7);
        for (const member of group.members()) {
          assert.deepEqual(
            (await readCommittedEntries(member, 3)).map((entry) => text(entry.payload)),
            ["a", "b", "c"],
          );
        }
      },
    );

    contractTest("delivered entries survive a crash of all members", async (group) => {
      const leader = await group.leader();
      const payloads = Array.from({ length: 20 }, (_, i) => `entry ${i}`);
      appendAll(leader, leader.leadership.term, payloads);
      await readCommittedEntries(leader, 20);
      await group.crash(...group.members());
      await group.restart();
      await group.leader();
      for (const member of group.members()) {
        assert.deepEqual(
          (await readCommittedEntries(member, 20)).map((entry) => text(entry.payload)),
          payloads,
        );
      }
    });

    contractTest(
      "the log can be read again from the beginning after 5 MB of entries were delivered",
      async (group) => {
        const leader = await group.leader();
        const large = "x".repeat(50_000);
        appendAll(
          leader,
          leader.leadership.term,
          Array.from({ length: 100 }, (_, i) => `${i} ${large}`),
        );
        await readCommittedEntries(leader, 100);
        const again = await readCommittedEntries(leader, 100);
        assert.deepEqual(
          again.map((entry) => Number.parseInt(text(entry.payload), 10)),
          Array.from({ length: 100 }, (_, i) => i),
        );
      },
    );

    contractTest("closing the log ends the iteration over committed entries", async (group) => {
      const leader = await group.leader();
      const reading = (async () => {
        for await (const _ of leader.committed(leader.commitIndex));
        return "ended";
      })();
      await group.crash(leader);
      assert.equal(await reading, "ended");
    });

    defineLeaseTests(contractTest);
  });
}
