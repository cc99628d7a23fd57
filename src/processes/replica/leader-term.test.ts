import assert from "node:assert/strict";
import { test } from "node:test";
import { goods, named, openShop, order, requestIdInSession } from "../../app/fixture.test-support.ts";
import type { Command } from "../../app/schema.ts";
import { logIndex, position, term } from "../../lib/units.ts";
import { allItems } from "../../market/state/market.ts";
import { computeWriteSet } from "./affected-items.ts";
import { LeaderTerm } from "./leader-term.ts";

const tick: Command = { kind: "tick" };
const openSessionCommand: Command = { kind: "open-session" };
const { market } = openShop({ ...goods, restock: { everyTicks: 100, when: 0, to: 1 } });

function append(leaderTerm: LeaderTerm, index: number, commands: readonly Command[]): void {
  const writeSet = computeWriteSet(market, commands, leaderTerm.unapplied, () => undefined);
  leaderTerm.appended(logIndex(index), commands.length, writeSet);
}

test("the leader throws if a log entry changes an item whose cached copies were not invalidated", () => {
  const leaderTerm = new LeaderTerm(term(1), position(0));
  append(leaderTerm, 1, [order(requestIdInSession(0), "buy", named("Lamp", 1))]);
  assert.throws(
    () => leaderTerm.applied(logIndex(1), position(1), allItems(market)),
    /changed item 2 outside its write set/,
  );
});

test("the leader keeps track of the commands that it has appended to the log but not yet applied", () => {
  const leaderTerm = new LeaderTerm(term(4), position(10));
  append(leaderTerm, 7, [openSessionCommand, tick]);
  append(leaderTerm, 9, [tick]);
  assert.equal(leaderTerm.position, 13);
  assert.deepEqual(leaderTerm.unapplied, {
    ticks: 2,
    additions: 0,
    renames: 0,
    relinks: 0,
    revised: [],
    orders: 0,
    shortestTimer: Number.POSITIVE_INFINITY,
    writeSets: leaderTerm.writeSets,
  });
  leaderTerm.applied(logIndex(7), position(12), []);
  // Entry 8 is an internal entry that the log itself appended between the leader's two entries.
  leaderTerm.applied(logIndex(8), position(12), []);
  assert.deepEqual(leaderTerm.unapplied, {
    ticks: 1,
    additions: 0,
    renames: 0,
    relinks: 0,
    revised: [],
    orders: 0,
    shortestTimer: Number.POSITIVE_INFINITY,
    writeSets: leaderTerm.writeSets,
  });
  leaderTerm.applied(logIndex(9), position(13), []);
  assert.deepEqual(leaderTerm.unapplied, {
    ticks: 0,
    additions: 0,
    renames: 0,
    relinks: 0,
    revised: [],
    orders: 0,
    shortestTimer: Number.POSITIVE_INFINITY,
    writeSets: leaderTerm.writeSets,
  });
  assert.equal(leaderTerm.position, 13);
});

test("the leader's safety check throws if an entry is applied at a different position than predicted", () => {
  const leaderTerm = new LeaderTerm(term(1), position(0));
  append(leaderTerm, 1, [tick]);
  assert.throws(() => leaderTerm.applied(logIndex(1), position(2), []), /expected entry 1 to end at 1/);
});

test("the leader throws if log entries are applied out of order", () => {
  const leaderTerm = new LeaderTerm(term(1), position(0));
  append(leaderTerm, 1, [tick]);
  assert.throws(() => leaderTerm.applied(logIndex(2), position(1), []), /expected entry 1 to end/);
});
