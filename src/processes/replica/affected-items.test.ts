import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { someCommand } from "../../../lab/features/commands.test-support.ts";
import {
  acknowledgement,
  changedItems,
  goods,
  named,
  openShop,
  order,
  requestIdInSession,
  tick,
} from "../../app/fixture.test-support.ts";
import type { Command } from "../../app/schema.ts";
import { latestRules } from "../../app/schema.ts";
import { OperatingFailure } from "../../lib/failure.ts";
import { itemId, logIndex, orderNumber, term } from "../../lib/units.ts";
import type { WriteSet } from "../../market/core/write-set.ts";
import { allItems } from "../../market/state/market.ts";
import { linePartsOf } from "../../market/tables/order-line.ts";
import type { ItemRow } from "../../market/tables/rows.ts";
import type { InvalidationScope } from "../../protocol/lease.ts";
import { sampleStoreWith } from "../../storage/state-copy/copy.test-support.ts";
import { computeWriteSet, itemsToAnnounce, OrderItemLookup, toInvalidationScope } from "./affected-items.ts";
import { LeaderTerm } from "./leader-term.ts";

const nothingUnapplied = {
  ticks: 0,
  additions: 0,
  renames: 0,
  orders: 0,
  relinks: 0,
  revised: [],
  shortestTimer: Number.POSITIVE_INFINITY,
};
const noOrderItems = (): undefined => undefined;
const invalidationScope = (...given: Parameters<typeof computeWriteSet<Command>>) =>
  toInvalidationScope(computeWriteSet(...given));
const { market } = openShop();
const addItemCommand: Command = {
  kind: "add-item",
  id: requestIdInSession(9),
  item: { name: "New", priceMinor: 1, quantity: 1 },
};

/** Whether `scope` covers every cached item and list affected by these changed or new rows. */
function scopeIncludesChanges(
  scope: InvalidationScope,
  rows: readonly ItemRow[],
  before: readonly ItemRow[],
): boolean {
  if (scope.kind === "all") return true;
  return rows.every(({ id, topic }) => {
    const earlier = before[id - 1];
    const listed = scope.kind === "lists" || (earlier !== undefined && earlier.topic === topic);
    return listed && (earlier === undefined || scope.items.includes(id));
  });
}

/**
 * Appends random entries built from these commands, and applies them with a lag of up to three entries. Each entry's
 * invalidation is computed when the entry is appended. Asserts that it covers every item that the entry changes.
 */
async function assertInvalidationsAreComplete(definition: typeof goods, command: fc.Arbitrary<Command>) {
  const entries = fc.array(fc.array(command, { minLength: 1, maxLength: 6 }), { maxLength: 25 });
  const lags = fc.iterator(fc.integer({ min: 0, max: 3 }), { minLength: Infinity });
  await fc.assert(
    fc.property(entries, lags, (list, lag) => {
      const shop = openShop(definition);
      const leaderTerm = new LeaderTerm(term(1), shop.market.position);
      const appended: { commands: readonly Command[]; position: number; scope: InvalidationScope }[] = [];
      let applied = 0;
      const applyNext = (): void => {
        const next = appended[applied++];
        assert.ok(next);
        const itemsBefore = allItems(shop.market);
        const { rows } = shop.run(next.commands);
        assert.equal(shop.market.position, next.position);
        assert.ok(
          scopeIncludesChanges(next.scope, changedItems(rows), itemsBefore),
          JSON.stringify(next.scope),
        );
        leaderTerm.applied(logIndex(applied), shop.market.position, changedItems(rows));
      };
      for (const commands of list) {
        const writeSet = computeWriteSet(shop.market, commands, leaderTerm.unapplied, (command) =>
          "order" in command && shop.orders.some(({ number }) => number === command.order)
            ? linePartsOf(shop.orderState(command.order).order.lines).map(({ id }) => id)
            : undefined,
        );
        leaderTerm.appended(logIndex(appended.length + 1), commands.length, writeSet);
        appended.push({ commands, position: leaderTerm.position, scope: toInvalidationScope(writeSet) });
        const behind: number = lag.next().value ?? 0;
        while (appended.length - applied > behind) applyNext();
      }
      while (applied < appended.length) applyNext();
      assert.deepEqual(leaderTerm.unapplied, { ...nothingUnapplied, writeSets: leaderTerm.writeSets });
    }),
  );
}

test("the cache invalidation for a new log entry covers every item that changes when the entry is applied", async () => {
  await assertInvalidationsAreComplete(goods, someCommand);
});

test("an item is invalidated in the caches when it is automatically restocked after a purchase", async () => {
  const items = goods.items.map((item) => ({ ...item, quantity: 20 }));
  const purchase = fc
    .tuple(fc.integer({ min: 1, max: 1_000 }), fc.constantFrom(...items))
    .map(([number, { name }]) => order(requestIdInSession(number), "buy", named(name, 1)));
  const command = fc.oneof(
    someCommand,
    { arbitrary: purchase, weight: 2 },
    { arbitrary: fc.constant(tick), weight: 2 },
  );
  await assertInvalidationsAreComplete(
    { ...goods, items, restock: { everyTicks: 1, when: 19, to: 20 } },
    command,
  );
});

test("an item is invalidated in the cache only once per log entry, even if several orders refer to it in different ways", () => {
  const commands = [
    order(requestIdInSession(1), "buy", named("rope", 1), named("Lamp", 1)),
    order(requestIdInSession(2), "sell", named("ROPE", 1)),
    order(requestIdInSession(3), "buy", { item: { kind: "id", id: 1 as never }, quantity: 1 }),
  ];
  assert.deepEqual(invalidationScope(market, commands, nothingUnapplied, noOrderItems), {
    kind: "items",
    items: [2, 1],
  });
});

test("commands that change no item, such as an order for an unknown item, invalidate nothing in the cache", () => {
  const commands: Command[] = [
    { kind: "open-session" },
    acknowledgement(3),
    order(requestIdInSession(1), "buy", named("Unknown", 1)),
  ];
  assert.deepEqual(invalidationScope(market, commands, nothingUnapplied, noOrderItems), {
    kind: "items",
    items: [],
  });
});

test("an order for an unknown item invalidates all cached items if a pending command adds an item", () => {
  const buysNew = order(requestIdInSession(1), "buy", named("New", 1));
  assert.deepEqual(
    invalidationScope(market, [buysNew], { ...nothingUnapplied, additions: 1 }, noOrderItems),
    {
      kind: "all",
    },
  );
  assert.deepEqual(invalidationScope(market, [addItemCommand, buysNew], nothingUnapplied, noOrderItems), {
    kind: "all",
  });
  const known = order(requestIdInSession(1), "buy", named("Lamp", 1));
  assert.deepEqual(
    invalidationScope(market, [addItemCommand, known], { ...nothingUnapplied, additions: 1 }, noOrderItems),
    {
      kind: "lists",
      items: [1],
    },
  );
});

test("an automatic restock invalidates only those cached items that are low on stock or that a pending command may change", () => {
  const items = [5, 0, 5].map((quantity, i) => ({ name: `Toy ${i + 1}`, priceMinor: 1, quantity }));
  const toys = openShop({ ...goods, items, restock: { everyTicks: 1, when: 0, to: 5 } }).market;
  const leaderTerm = new LeaderTerm(term(1), toys.position);
  const restock = () => invalidationScope(toys, [tick], leaderTerm.unapplied, noOrderItems);
  const append = (index: number, command: Command) =>
    leaderTerm.appended(
      logIndex(index),
      1,
      computeWriteSet(toys, [command], leaderTerm.unapplied, noOrderItems),
    );
  assert.deepEqual(restock(), { kind: "items", items: [2] });
  append(1, order(requestIdInSession(1), "buy", named("Toy 3", 5)));
  assert.deepEqual(restock(), { kind: "items", items: [3, 2] });
  append(2, addItemCommand);
  assert.equal(restock().kind, "all");
});

test("a clock tick invalidates the whole item cache only if an automatic restock is due at that tick", () => {
  const every = goods.restock?.everyTicks;
  assert.equal(every, 3);
  const touches = [0, 1, 2, 3].map(
    (ticks) => invalidationScope(market, [tick], { ...nothingUnapplied, ticks }, noOrderItems).kind,
  );
  assert.deepEqual(touches, ["items", "items", "all", "items"]);
  assert.equal(invalidationScope(market, [tick, tick, tick], nothingUnapplied, noOrderItems).kind, "all");
});

test("cancelling an order invalidates its items in the cache, or the whole cache if the leader cannot tell which items it contains", () => {
  const cancel: Command = { kind: "cancel", id: requestIdInSession(1), order: orderNumber(3) };
  const itemsOf = (command: Command) => ("order" in command && command.order === 3 ? [itemId(2)] : undefined);
  const unapplied = { ...nothingUnapplied, orders: 5 };
  assert.deepEqual(invalidationScope(market, [cancel], unapplied, itemsOf), { kind: "items", items: [2] });
  const other: Command = { ...cancel, order: orderNumber(4) };
  assert.equal(invalidationScope(market, [cancel, other], unapplied, itemsOf).kind, "all");
});

test("cancelling an order that has not been placed yet invalidates no cached items", () => {
  const cancel: Command = { kind: "cancel", id: requestIdInSession(1), order: orderNumber(1) };
  const place = order(requestIdInSession(2), "buy", named("Lamp", 1));
  const one = { ...nothingUnapplied, orders: 1 };
  assert.deepEqual(invalidationScope(market, [cancel], one, noOrderItems), { kind: "items", items: [] });
  assert.deepEqual(invalidationScope(market, [cancel, place], one, noOrderItems), {
    kind: "items",
    items: [1],
  });
  assert.equal(invalidationScope(market, [place, cancel], one, noOrderItems).kind, "all");
});

test("an item update invalidates that item in the cache, and also all cached lists if it sets the item's topic", () => {
  const item = { kind: "name", name: "rope" } as const;
  const reprice: Command = { kind: "change-item", id: requestIdInSession(1), item, priceMinor: 3 };
  assert.deepEqual(invalidationScope(market, [reprice], nothingUnapplied, noOrderItems), {
    kind: "items",
    items: [2],
  });
  const move: Command = { ...reprice, topic: "Home" };
  assert.deepEqual(invalidationScope(market, [move], nothingUnapplied, noOrderItems), {
    kind: "lists",
    items: [2],
  });
});

test("the command that creates a market invalidates every item in the cache", () => {
  assert.equal(
    invalidationScope(
      market,
      [{ kind: "found", rules: latestRules, definition: goods }],
      nothingUnapplied,
      noOrderItems,
    ).kind,
    "all",
  );
});

const cancelCommand = (number: number): Command => ({
  kind: "cancel",
  id: requestIdInSession(1),
  order: orderNumber(number),
});

test("`OrderItemLookup` returns the items that a cancellation affects only after it has loaded the order from the store", async () => {
  const store = sampleStoreWith(5);
  const [items, command] = [new OrderItemLookup(store), cancelCommand(3)];
  assert.equal(items.itemsOfOrder(command), undefined);
  await items.load(command);
  const state = await store.order(orderNumber(3));
  assert.deepEqual(
    items.itemsOfOrder(command),
    state?.order.lines.map(({ id }) => id),
  );
  assert.equal(items.load(tick), undefined);
});

test("`OrderItemLookup` returns undefined instead of throwing if the order is missing or the store is overloaded", async () => {
  const busy = {
    ordersNumbered: () => Promise.reject(new OperatingFailure("unavailable", "too many reads wait")),
  };
  for (const store of [sampleStoreWith(5), busy]) {
    const [items, command] = [new OrderItemLookup(store), cancelCommand(1e6)];
    await items.load(command);
    assert.equal(items.itemsOfOrder(command), undefined);
  }
});

test("the shortcut for invalidating cached items is not used for bundle components, or while items are being added or renamed", () => {
  const shop = openShop().market;
  const toAnnounce = (
    ahead: Partial<typeof nothingUnapplied> = {},
    change: Partial<Pick<WriteSet, "all" | "lists">> = {},
  ) => {
    const writeSet = Object.assign(
      computeWriteSet(shop, [], { ...nothingUnapplied, ...ahead }, noOrderItems),
      change,
    );
    writeSet.items.add(itemId(1));
    return itemsToAnnounce(writeSet)?.map(({ id }) => id);
  };
  assert.deepEqual(toAnnounce(), [1]);
  for (const pending of ["additions", "renames", "relinks"])
    assert.equal(toAnnounce({ [pending]: 1 }), undefined);
  for (const wider of ["all", "lists"]) assert.equal(toAnnounce({}, { [wider]: true }), undefined);
  shop.users.set(itemId(1), new Set([itemId(2)]));
  assert.equal(toAnnounce(), undefined);
});
