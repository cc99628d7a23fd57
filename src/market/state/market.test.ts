import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { someCommand } from "../../../lab/features/commands.test-support.ts";
import {
  acknowledgement,
  at,
  changedItems,
  findItem,
  goods,
  named,
  openShop,
  order,
  requestIdInSession,
  Shop,
  tick,
} from "../../app/fixture.test-support.ts";
import type { Command } from "../../app/schema.ts";
import {
  apply,
  decodeBatch,
  emptyMarket,
  encodeBatch,
  encodeCommand,
  latestRules,
  restoreMarket,
  rulesOf,
} from "../../app/schema.ts";
import { present } from "../../lib/assert.ts";
import { formatHash } from "../../lib/hash128.ts";
import { itemId } from "../../lib/units.ts";
import { ItemSearch } from "../items/item-search.ts";
import { itemsTable } from "../tables/rows.ts";
import { marketState, replaceMarketState } from "./market.ts";
import { hasOrder } from "./order-numbers.ts";
import { noStoredRows } from "./stored-rows.ts";

const { hashEveryCommands, hashesKept } = rulesOf(latestRules);

const someCommands = fc.array(someCommand, { minLength: 1, maxLength: 80 });
/** Random numbers of commands per log entry, for dividing a list of commands into entries. */
const someEntrySizes = fc.array(fc.integer({ min: 1, max: 9 }), { minLength: 1 });

function splitIntoEntries(list: readonly Command[], lengths: readonly number[]): Command[][] {
  const entries: Command[][] = [];
  for (let from = 0, i = 0; from < list.length; i++) {
    const length = lengths[i % lengths.length] ?? 1;
    entries.push(list.slice(from, from + length));
    from += length;
  }
  return entries;
}

test("a market whose state was replaced by another market's state then behaves exactly like that market", async () => {
  await fc.assert(
    fc.property(someCommands, someCommands, someCommands, (own, others, further) => {
      const replaced = openShop();
      replaced.run(own);
      const other = openShop();
      other.run(others);
      replaceMarketState(replaced.market, marketState(other.market));
      assert.deepEqual(marketState(replaced.market), marketState(other.market));
      const goesOn = new Shop(replaced.market, other);
      assert.deepEqual(goesOn.run(further), other.run(further));
    }),
  );
});

test("after any commands, each item's free and held units equal its supply minus its net sales", async () => {
  await fc.assert(
    fc.property(someCommands, someEntrySizes, (list, lengths) => {
      const shop = openShop();
      for (const entry of splitIntoEntries(list, lengths)) shop.run(entry);
      const traded = new Map<number, { net: number; volume: number }>();
      const cancelled = new Set(shop.cancellations.map(({ order }) => order));
      for (const row of shop.orders) {
        const isCancelled = cancelled.has(row.number);
        for (const line of row.lines) {
          const sums = traded.get(line.id) ?? { net: 0, volume: 0 };
          if (!isCancelled) sums.net += row.side === "buy" ? -line.quantity : line.quantity;
          sums.volume += line.quantity;
          traded.set(line.id, sums);
        }
      }
      for (const entry of shop.journal.flatMap(({ entries }) => entries)) {
        if (entry.kind !== "units-returned" || cancelled.has(entry.order)) continue;
        for (const { id, quantity } of entry.lines)
          present(traded.get(id), "a returned line").net += quantity;
      }
      for (const item of shop.rowsOf(itemsTable).values()) {
        const { net, volume } = traded.get(item.id) ?? { net: 0, volume: 0 };
        assert.equal(item.quantity + (item.held ?? 0), item.supplied + net);
        assert.equal(item.volume, volume);
        const soldBack = shop.orders
          .flatMap(({ side, lines }) => (side === "sell" ? lines : []))
          .reduce((sum, { id, quantity }) => sum + (id === item.id ? quantity : 0), 0);
        assert.equal(item.sellVolume, volume === 0 ? undefined : soldBack);
        assert.ok(item.quantity >= 0 && item.quantity <= 100);
      }
      assert.deepEqual(
        shop.orders.map((row) => row.number),
        [...Array(shop.market.nextOrder).keys()].filter((number) => hasOrder(shop.market, number)),
      );
    }),
  );
});

test("after any commands, the state hash equals the sum of the hashes of all rows written so far", async () => {
  await fc.assert(
    fc.property(someCommands, someEntrySizes, (list, lengths) => {
      const shop = openShop();
      for (const entry of splitIntoEntries(list, lengths)) {
        shop.run(entry);
        const state = marketState(shop.market);
        assert.equal(formatHash(state.counters.hash), shop.recomputedHash());
        assert.deepEqual(shop.lastRows?.counters, state.counters);
        assert.deepEqual([...shop.rowsOf(itemsTable).values()], state.items);
        assert.equal(shop.repliesBySession.size, state.sessionAnswers.length);
      }
    }),
  );
});

test("how commands are grouped into log entries does not affect replies, state or published hashes", async () => {
  // Leave out customer erasures. An erasure affects only what earlier log entries stored, so its result does depend on
  // the grouping.
  const command = someCommand.filter(({ kind }) => kind !== "forget-customer");
  const many = fc.array(command, { minLength: 1, maxLength: 60 });
  await fc.assert(
    fc.property(many, someEntrySizes, (list, lengths) => {
      // Prepend enough commands that a state hash is published in the middle of the list.
      const quiet = Array.from({ length: hashEveryCommands - 5 }, () => acknowledgement(0));
      const [whole, parts] = [openShop(), openShop()];
      whole.run(quiet);
      parts.run(quiet);
      const atOnce = whole.run(list).replies;
      const inParts = splitIntoEntries(list, lengths).flatMap((entry) => parts.run(entry).replies);
      assert.deepEqual(inParts, atOnce);
      assert.deepEqual(marketState(parts.market), marketState(whole.market));
      assert.deepEqual(parts.orders, whole.orders);
    }),
  );
});

test("a market restored from a saved state gives the same results for later commands as the original", async () => {
  await fc.assert(
    fc.property(someCommands, someCommands, someEntrySizes, (before, after, lengths) => {
      const shop = openShop();
      for (const entry of splitIntoEntries(before, lengths)) shop.run(entry);
      const state = marketState(shop.market);
      const saved = structuredClone({ ...state, items: [...state.items].reverse() });
      const restored = restoreMarket(saved);
      const other = new Shop(restored, shop);
      for (const entry of splitIntoEntries(after, lengths))
        assert.deepEqual(other.run(entry), shop.run(entry));
      assert.deepEqual(marketState(restored), marketState(shop.market));
    }),
  );
});

test("a log entry has the same effect after it is encoded and decoded", async () => {
  await fc.assert(
    fc.property(someCommands, (list) => {
      const [plain, decoded] = [openShop(), openShop()];
      const batch = decodeBatch(encodeBatch(at, list.map(encodeCommand)));
      assert.deepEqual(decoded.run(batch.commands), plain.run(list));
    }),
  );
});

test("one request id never places two orders, however commands are repeated and grouped into entries", async () => {
  await fc.assert(
    fc.property(someCommands, someEntrySizes, (list, lengths) => {
      const shop = openShop();
      const filled = new Set<string>();
      for (const entry of splitIntoEntries([...list, ...list], lengths)) {
        for (const [i, reply] of shop.run(entry).replies.entries()) {
          const command = entry[i];
          if (reply.kind !== "placed" || command?.kind !== "place") continue;
          const id = JSON.stringify(command.id);
          assert.ok(!filled.has(id), id);
          filled.add(id);
        }
      }
    }),
  );
});

test("state hashes are published at regular positions, and the last few are kept", () => {
  const shop = openShop();
  const count = hashEveryCommands * (hashesKept + 2);
  const seen = new Map<number, string>();
  for (let i = 0; shop.market.position < count; i++) {
    shop.runOne(
      i % 2 === 0
        ? order(requestIdInSession(i), i % 4 === 0 ? "buy" : "sell", named("Rope", 1))
        : acknowledgement(i),
    );
    if (shop.market.position % hashEveryCommands === 0) {
      seen.set(shop.market.position, formatHash(marketState(shop.market).counters.hash));
    }
  }
  const { hashes } = marketState(shop.market).counters;
  assert.deepEqual(
    hashes.map(({ position, hash }) => [position, formatHash(hash)]),
    [...seen].slice(-hashesKept),
  );
});

test("the state hash is the same whether orders are applied in one log entry or in separate entries", () => {
  const [whole, parts] = [openShop(), openShop()];
  for (const shop of [whole, parts]) {
    shop.run(Array.from({ length: hashEveryCommands - 4 }, () => acknowledgement(0)));
  }
  const orders = [0, 1, 2, 3].map((i) => order(requestIdInSession(i), "buy", named("Lamp", 1)));
  whole.run(orders);
  for (const command of orders) parts.runOne(command);
  const { hashes } = marketState(whole.market).counters;
  assert.equal(hashes.length, 1);
  assert.deepEqual(hashes, marketState(parts.market).counters.hashes);
});

test("the bootstrap command is accepted only as the first command", () => {
  const shop = openShop();
  assert.throws(
    () => shop.runOne({ kind: "found", rules: latestRules, definition: goods }),
    /bootstrapped once/,
  );
  assert.throws(() => apply(emptyMarket(), { at, commands: [tick] }, noStoredRows), /before the market/);
});

test("the market's definition is written to the store only by the log entry that creates the market", () => {
  const shop = new Shop();
  const { rows } = shop.run([{ kind: "found", rules: latestRules, definition: goods }]);
  assert.deepEqual(rows.definition, goods);
  assert.deepEqual(
    changedItems(rows).map((item) => [item.id, item.name, item.changed]),
    [
      [1, "Lamp", 1],
      [2, "Rope", 1],
      [3, "Äpfel", 1],
    ],
  );
  assert.equal("definition" in shop.run([tick]).rows, false);
});

test("automatic restocking refills low stocks only at the scheduled times, and counts the new units as supplied", () => {
  const shop = openShop();
  shop.runOne(order(requestIdInSession(0), "buy", named("Lamp", 8)));
  shop.run([tick, tick]);
  assert.equal(shop.lastItems.length, 0);
  const { rows } = shop.run([tick]);
  assert.deepEqual(
    changedItems(rows).map((item) => [item.name, item.quantity, item.supplied, item.volume]),
    [
      ["Lamp", 20, 28, 8],
      ["Äpfel", 20, 20, 0],
    ],
  );
});

test("a log entry without commands changes nothing but the market's time", () => {
  const shop = openShop();
  const before = marketState(shop.market);
  const { replies, rows } = shop.run([]);
  assert.deepEqual(replies, []);
  assert.deepEqual(rows.counters, { ...before.counters, time: at });
});

test("items are found by id, and by name regardless of the case of the letters A to Z", () => {
  const { market } = openShop();
  for (const name of ["Lamp", "lamp", "LAMP"]) assert.equal(findItem(market, { kind: "name", name })?.id, 1);
  assert.equal(findItem(market, { kind: "name", name: "ÄPFEL" })?.id, 3);
  assert.equal(findItem(market, { kind: "name", name: "äpfel" }), undefined);
  assert.equal(findItem(market, { kind: "id", id: itemId(2) })?.name, "Rope");
  assert.equal(findItem(market, { kind: "id", id: itemId(4) }), undefined);
});

for (const [what, filter, ids] of [
  ["without a filter returns all of them", { limit: 10 }, [1, 2, 3]],
  ["returns no more than the limit", { limit: 2 }, [1, 2]],
  ["after an id returns only higher ids", { limit: 10, after: itemId(1) }, [2, 3]],
  ["by topic ignores case", { limit: 10, topic: "hOME" }, [1]],
  ["by topic does not match a part of a topic", { limit: 10, topic: "Hom" }, []],
  ["by text matches a part of a name", { limit: 10, q: "AM" }, [1]],
  ["by text matches a part of a title", { limit: 10, q: "long R" }, [2]],
  [
    "with several conditions requires all of them",
    { limit: 10, q: "p", topic: "home", after: itemId(1) },
    [],
  ],
] as const) {
  test(`listing a market's items ${what}`, () => {
    const { market } = openShop();
    assert.deepEqual(
      new ItemSearch(market, filter).run()?.map((item) => item.id),
      ids,
    );
  });
}
