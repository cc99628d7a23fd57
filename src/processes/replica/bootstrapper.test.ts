/**
 * Tests `Bootstrapper`, which loads a new market's initial items, with a fake log. The test decides when appended
 * commands are applied.
 */

import assert from "node:assert/strict";
import { test } from "node:test";
import { setImmediate } from "node:timers/promises";
import { goods } from "../../app/fixture.test-support.ts";
import type { Command } from "../../app/schema.ts";
import { apply, emptyMarket, latestRules, schema } from "../../app/schema.ts";
import { OperatingFailure } from "../../lib/failure.ts";
import { bootstrapCommand } from "../../market/core/bootstrap.ts";
import type { MarketDefinition } from "../../market/definition/definition.ts";
import { isBootstrapped } from "../../market/state/market.ts";
import { StoredRowCache } from "../../market/state/stored-rows.ts";
import { Bootstrapper } from "./bootstrapper.ts";

const items = Array.from({ length: 20 }, (_, i) => ({ name: `item ${i}.`, priceMinor: 1, quantity: 1 }));
const largeMarket: MarketDefinition = { ...goods, items };

function createFakeLog() {
  const market = emptyMarket();
  const waiting: Command[] = [];
  const state = { refuses: false, unreadable: false, appended: 0, problems: [] as string[] };
  const leader = () => {
    const leaderTerm = { leads: true };
    const bootstrapper = new Bootstrapper({
      market,
      commands: async (there) => {
        if (state.unreadable) throw new OperatingFailure("wrong-data", "no items");
        return bootstrapCommand(latestRules, largeMarket, there, 2);
      },
      leads: () => leaderTerm.leads,
      append: (command) => {
        if (state.refuses) throw new OperatingFailure("unavailable", "no room");
        state.appended++;
        waiting.push(command);
      },
      onProblem: (reason) => state.problems.push(reason),
      onFatal: (error) => assert.fail(String(error)),
    });
    return { leaderTerm, bootstrapper };
  };
  /** Commits and applies the next entry. */
  const applyNext = () => {
    const command = waiting.shift();
    assert.ok(command, "nothing is appended");
    apply(market, { at: 1, commands: [command] }, new StoredRowCache(schema));
  };
  return { market, waiting, state, leader, applyNext };
}

const itemNames = items.map(({ name }) => name);

test("a new market's leader loads each initial item once, with at most four commands pending at a time", async () => {
  const { market, waiting, state, leader, applyNext } = createFakeLog();
  const { bootstrapper } = leader();
  bootstrapper.proceed();
  while (!isBootstrapped(market)) {
    await setImmediate();
    assert.ok(waiting.length <= 4);
    applyNext();
    bootstrapper.proceed();
  }
  await setImmediate();
  assert.equal(state.appended, 10);
  assert.deepEqual(
    market.items.map(({ name }) => name),
    itemNames,
  );
});

test("a new leader continues loading the market's initial items where the previous leader left off", async () => {
  for (let applied = 0; applied <= 3; applied++) {
    const { market, waiting, leader, applyNext } = createFakeLog();
    const first = leader();
    first.bootstrapper.proceed();
    await setImmediate();
    for (let i = 0; i < applied; i++) applyNext();
    // Depose the leader, and drop the entries that were not applied yet, as can happen at a change of leader.
    first.leaderTerm.leads = false;
    waiting.length = 0;
    first.bootstrapper.proceed();
    const { bootstrapper } = leader();
    while (!isBootstrapped(market)) {
      bootstrapper.proceed();
      await setImmediate();
      applyNext();
    }
    assert.deepEqual(
      market.items.map(({ name }) => name),
      itemNames,
    );
  }
});

test("the leader retries loading the market's initial items after a failed append to the log", async () => {
  const { market, state, leader, applyNext } = createFakeLog();
  const { bootstrapper } = leader();
  state.refuses = true;
  bootstrapper.proceed();
  await setImmediate();
  assert.equal(state.appended, 0);
  state.refuses = false;
  while (!isBootstrapped(market)) {
    bootstrapper.proceed();
    await setImmediate();
    applyNext();
  }
  assert.equal(market.items.length, items.length);
});

test("a leader that cannot read a new market's initial items reports the error once, and loads them when they become readable", async () => {
  const { market, state, leader, applyNext } = createFakeLog();
  const { bootstrapper } = leader();
  state.unreadable = true;
  for (let i = 0; i < 3; i++) {
    bootstrapper.proceed();
    await setImmediate();
  }
  assert.deepEqual(state.problems, ["no items"]);
  state.unreadable = false;
  while (!isBootstrapped(market)) {
    bootstrapper.proceed();
    await setImmediate();
    applyNext();
  }
  assert.equal(market.items.length, items.length);
});
