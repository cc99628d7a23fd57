/**
 * The conformance suite for adapters of the log port. An adapter provides a group of three members that can
 * be crashed and restarted; the suite checks the contract of `port.ts`.
 */
import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { OperatingFailure } from "../../lib/failure.ts";
import { type LogIndex, logIndex, type Term, term } from "../../lib/units.ts";
import { bytes, type LogGroup, take, text } from "./group.test-support.ts";
import { defineLeaseTests } from "./leases.test-support.ts";
import type { ReplicatedLog } from "./port.ts";
import { type Rule, tryRule } from "./trial.test-support.ts";

/** If a rule is broken, a test may wait for ever; it must fail instead. */
const timeout = 60_000;

function appendAll(log: ReplicatedLog, fence: Term, payloads: readonly string[]): void {
  payloads.forEach((payload, i) => {
    log.append(bytes(payload), fence, 100 + i);
  });
}

export function describeLog(name: string, open: () => Promise<LogGroup>): void {
  // The tests mostly wait for elections and leases, so several run at once.
  describe(`${name} keeps the contract of the log port`, { concurrency: 6 }, () => {
    const keeps = (what: string, rule: Rule): void => {
      it(what, { timeout }, ({ signal }) => tryRule(open, rule, signal));
    };

    keeps("gives every member the same entries in the order of their appends", async (group) => {
      const leader = await group.leader();
      const payloads = Array.from({ length: 50 }, (_, i) => `entry ${i}`);
      appendAll(leader, leader.leadership.term, payloads);
      const lists = await Promise.all(group.members().map((member) => take(member, 50)));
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
    });

    keeps("numbers entries without a gap, and begins after the requested index", async (group) => {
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
      const [first] = await take(leader, 1, logIndex((all.at(-1) ?? 0) - 1));
      assert.equal(first && text(first.payload), "d");
    });

    keeps("returns the token once, and only to the member that appended", async (group) => {
      const leader = await group.leader();
      leader.append(bytes("mine"), leader.leadership.term, 42);
      for (const member of group.members()) {
        const [entry] = await take(member, 1);
        assert.equal(entry?.token, member === leader ? 42 : undefined);
      }
      const [again] = await take(leader, 1);
      assert.equal(again && text(again.payload), "mine");
      assert.equal(again?.token, undefined);
    });

    keeps("has one reader at a time", async (group) => {
      const leader = await group.leader();
      leader.append(bytes("a"), leader.leadership.term, 1);
      for await (const _ of leader.committed(logIndex(0))) {
        await assert.rejects(take(leader, 1), { name: "AssertionError", message: /one reader/ });
        break;
      }
      assert.equal((await take(leader, 1)).length, 1);
    });

    keeps(
      "refuses an append whose fence is not the current leadership, and appends nothing",
      async (group) => {
        const leader = await group.leader();
        const follower = group.members().find((member) => !member.leadership.leading);
        assert.ok(follower);
        const wrong = term(leader.leadership.term + 1);
        const refused = (error: unknown) => error instanceof OperatingFailure && error.definite;
        assert.throws(() => leader.append(bytes("x"), wrong, 1), refused);
        assert.throws(() => follower.append(bytes("x"), leader.leadership.term, 1), refused);
        leader.append(bytes("good"), leader.leadership.term, 2);
        const [entry] = await take(follower, 1);
        assert.equal(entry && text(entry.payload), "good");
      },
    );

    keeps("answers a barrier with an index that covers everything delivered before", async (group) => {
      const leader = await group.leader();
      appendAll(leader, leader.leadership.term, ["a", "b", "c"]);
      const seen = await take(leader, 3);
      const index = await leader.barrier();
      assert.ok(index >= (seen.at(-1)?.index ?? 0));
    });

    keeps("refuses a barrier on a follower with a definite error", async (group) => {
      await group.leader();
      const follower = group.members().find((member) => !member.leadership.leading);
      assert.ok(follower);
      await assert.rejects(
        follower.barrier(),
        (error) => error instanceof OperatingFailure && error.definite,
      );
    });

    keeps("returns the index and the term of an appended entry", async (group) => {
      const leader = await group.leader();
      const { term: ours } = leader.leadership;
      const indexes = ["a", "b", "c"].map((payload, i) => leader.append(bytes(payload), ours, i + 1));
      for (const member of group.members()) {
        const entries = await take(member, 3);
        assert.deepEqual(
          entries.map((entry) => [entry.index, entry.term, text(entry.payload)]),
          indexes.map((index, i) => [index, ours, ["a", "b", "c"][i]]),
        );
      }
    });

    keeps(
      "keeps delivered entries when the leader crashes, and continues under another leader",
      async (group) => {
        const leader = await group.leader();
        appendAll(leader, leader.leadership.term, ["a", "b"]);
        await take(leader, 2);
        await group.crash(leader);
        const next = await group.leader();
        assert.notEqual(next, leader);
        next.append(bytes("c"), next.leadership.term, 7);
        for (const member of group.members()) {
          assert.deepEqual(
            (await take(member, 3)).map((entry) => text(entry.payload)),
            ["a", "b", "c"],
          );
        }
      },
    );

    keeps("keeps delivered entries when every member crashes", async (group) => {
      const leader = await group.leader();
      const payloads = Array.from({ length: 20 }, (_, i) => `entry ${i}`);
      appendAll(leader, leader.leadership.term, payloads);
      await take(leader, 20);
      await group.crash(...group.members());
      await group.restart();
      await group.leader();
      for (const member of group.members()) {
        assert.deepEqual(
          (await take(member, 20)).map((entry) => text(entry.payload)),
          payloads,
        );
      }
    });

    keeps("serves a reader from the beginning although other readers are far ahead", async (group) => {
      const leader = await group.leader();
      const large = "x".repeat(50_000);
      appendAll(
        leader,
        leader.leadership.term,
        Array.from({ length: 100 }, (_, i) => `${i} ${large}`),
      );
      await take(leader, 100);
      const again = await take(leader, 100);
      assert.deepEqual(
        again.map((entry) => Number.parseInt(text(entry.payload), 10)),
        Array.from({ length: 100 }, (_, i) => i),
      );
    });

    keeps("ends its readers when it is closed", async (group) => {
      const leader = await group.leader();
      const reading = (async () => {
        for await (const _ of leader.committed(leader.commitIndex));
        return "ended";
      })();
      await group.crash(leader);
      assert.equal(await reading, "ended");
    });

    defineLeaseTests(keeps);
  });
}
