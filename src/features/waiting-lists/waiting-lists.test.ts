import assert from "node:assert/strict";
import { test } from "node:test";
import { stageImportCommand } from "../../../lab/features/imports/generator.test-support.ts";
import { testSeed } from "../../../scripts/test-seed.ts";
import { goods, named, openShop, order, requestIdInSession, tick } from "../../app/fixture.test-support.ts";
import { estimateCommandWork, latestRules, schema } from "../../app/schema.ts";
import { integerBetween, seededRandom } from "../../lib/random.ts";
import { itemId } from "../../lib/units.ts";
import { rowsOf, tableIndexOf } from "../../market/state/market.ts";
import { correctionsSince, integritySince, salesSince } from "../../market/versions.ts";
import { holdsTable } from "../holds/tables.ts";
import { EncodedOrders } from "../orders/encoded-orders.ts";
import { waitlistedItemsUsing } from "./offers.ts";
import { waitingListTable } from "./tables.ts";

const byId = (id: number) => ({ kind: "id", id: itemId(id) }) as const;

function soldOutShop(rules = integritySince) {
  const { restock: _, ...definition } = goods;
  const items = Array.from({ length: 51 }, (_, i) => ({ name: `item-${i + 1}`, priceMinor: 5, quantity: 0 }));
  const shop = openShop({ ...definition, items }, rules);
  let sequence = 0;
  const id = () => requestIdInSession(sequence++);
  const join = (item: number, customer: string, quantity = 1) =>
    shop.runOne({
      kind: "join-waiting-list",
      id: id(),
      item: byId(item),
      quantity,
      customer,
      ticks: 9,
      hold: [sequence, 0, 0, 0],
    });
  return { shop, id, join, entries: () => rowsOf(shop.market, waitingListTable).all() };
}

for (const [rules, price] of [
  [salesSince, 5],
  [integritySince, 70],
])
  test(`if one import restocks an item and raises its price from 5 to 70, a waiting customer is offered it for ${price} under rules version ${rules}`, () => {
    const { shop, id, join } = soldOutShop(rules);
    shop.run([
      {
        kind: "add-item",
        id: id(),
        item: { name: "Ticket", priceMinor: 5, quantity: 1, uses: [{ item: byId(2), units: 1 }] },
      },
    ]);
    join(52, "bob");
    const offer = { kind: "make-offers", items: [itemId(52)] } as const;
    shop.run([
      stageImportCommand(id(), 0, [{ kind: "edit-item", item: byId(2), delta: 1, supplied: 0 }]),
      stageImportCommand(id(), 1, [{ kind: "edit-item", item: byId(52), priceMinor: 70 }]),
      { kind: "commit-import", id: id(), import: [1, 2, 3, 4], parts: 2 },
    ]);
    shop.run([{ kind: "apply-import" }, offer, { kind: "apply-import" }, offer]);
    assert.deepEqual(
      rowsOf(shop.market, holdsTable)
        .all()
        .map(({ totalMinor }) => totalMinor),
      [price],
    );
  });

test("waiting-list entries for items that are no longer sold are evicted only when room is needed for new entries", () => {
  const { shop, id, join, entries } = soldOutShop();
  const firstItems = () =>
    entries()
      .slice(0, 3)
      .map(({ item }) => item);
  for (let item = 1; item <= 50; item++) join(item, "ann");
  assert.partialDeepStrictEqual(join(51, "ann"), { refusal: { reason: "waiting-list-full" } });
  for (const item of [2, 3, 4])
    shop.run([
      {
        kind: "edit-item",
        id: id(),
        item: byId(item),
        terms: item === 3 ? { availableUntil: 1 } : { retired: true },
      },
      tick,
    ]);
  assert.deepEqual(firstItems(), [1, 2, 3]);
  assert.equal(join(51, "ann").kind, "waiting-list-entry");
  assert.deepEqual(firstItems(), [1, 3, 4]);
  Object.assign(shop.market, { rules: { ...shop.market.rules, entriesBeforeEviction: 49 } });
  shop.run([tick, tick]);
  assert.deepEqual(firstItems(), [1, 4, 5]);
});

test("a customer regains their place in a waiting list if their offered units are written off, even if the offer predates a rules upgrade", () => {
  const { shop, id, join, entries } = soldOutShop(salesSince);
  join(1, "ann");
  const { position, hold } = entries()[0] ?? assert.fail();
  shop.run([
    { kind: "edit-item", id: id(), item: byId(1), delta: 1 },
    { kind: "adopt-rules", version: integritySince },
  ]);
  shop.run([{ kind: "release-hold", id: id(), hold, writeOff: true }]);
  assert.partialDeepStrictEqual(entries(), [{ customer: "ann", rank: position, quantity: 1, ticks: 9 }]);
});

test("writing off the units offered to a waiting customer does not put that customer back on the waiting list if their data is erased", () => {
  for (const isErasedFirst of [true, false]) {
    const { shop, id, join, entries } = soldOutShop();
    join(1, "ann");
    const { hold } = entries()[0] ?? assert.fail();
    shop.run([{ kind: "edit-item", id: id(), item: byId(1), delta: 1 }]);
    const erase = { kind: "forget-customer", customer: "ann", orders: [], changes: [] } as const;
    const release = { kind: "release-hold", id: id(), hold, writeOff: true } as const;
    shop.run(isErasedFirst ? [erase, release, tick] : [release, erase, tick]);
    assert.deepEqual(entries(), []);
  }
});

test("when a customer is erased, the units offered to them go to the next waiting customer at once", () => {
  const { shop, id, join } = soldOutShop();
  shop.runOne({ kind: "adopt-rules", version: correctionsSince });
  for (const customer of ["ann", "bob"]) join(1, customer);
  shop.run([{ kind: "edit-item", id: id(), item: byId(1), delta: 1 }]);
  shop.run([{ kind: "forget-customer", customer: "ann", orders: [], changes: [] }]);
  const offers = rowsOf(shop.market, holdsTable).all(({ marks }) => marks?.isOffer === true);
  const outcomes = offers.map(({ customer = "nobody", end }) => `${customer} ${end?.how ?? "active"}`);
  assert.deepEqual(outcomes.sort(), ["bob active", "nobody released"]);
  assert.doesNotMatch(JSON.stringify(shop.journal.at(-1)), /"ann"/);
});

test("erasing a customer again removes their name from changes that were recorded during the first erasure", () => {
  const { shop, id, join, entries } = soldOutShop();
  const search = () =>
    shop.journal.filter((row) => JSON.stringify(row).includes('"ann"')).map((row) => row.position);
  const erase = () => ({ kind: "forget-customer", customer: "ann", orders: [], changes: search() }) as const;
  join(1, "ann");
  const { hold } = entries()[0] ?? assert.fail();
  // Add two units: one for the first offer, and one that is offered to Ann as soon as the write-off puts her back on
  // the list.
  shop.run([{ kind: "edit-item", id: id(), item: byId(1), delta: 2 }]);
  shop.run([{ kind: "release-hold", id: id(), hold, writeOff: true }, erase()]);
  assert.equal(search().length, 1);
  shop.run([erase()]);
  assert.deepEqual([search(), rowsOf(shop.market, holdsTable).all((row) => "customer" in row)], [[], []]);
});

test("while waiting-list offers are paused, the market reports a notice for the `status` and `doctor` subcommands to show", () => {
  const { shop, id } = soldOutShop();
  const notesAfter = (isPaused: boolean) => {
    shop.runOne({ kind: "set-offers", id: id(), isPaused });
    return schema.features.flatMap((feature) => feature.paused?.(shop.market) ?? []);
  };
  assert.partialDeepStrictEqual(notesAfter(true), [
    { severity: "notice", title: "Offers to waiting lists are paused" },
  ]);
  assert.deepEqual(notesAfter(false), []);
});

test("removing many entries does not shift their list once for each", (t) => {
  const { shop, id, join, entries } = soldOutShop();
  for (let i = 0; i < 50; i++) join(1 + (i % 2), `fan ${i}`);
  const [list = []] = tableIndexOf(shop.market, waitingListTable).byItem.get(itemId(1))?.values() ?? [];
  const shifts = t.mock.fn(Array.prototype.splice);
  Object.defineProperty(list, "splice", { value: shifts });
  shop.runOne({ kind: "remove-entries", id: id(), name: "item-1" });
  assert.equal(shifts.mock.callCount(), 1);
  assert.deepEqual(new Set(entries().map(({ item }) => item)), new Set([2]));
  assert.deepEqual([...tableIndexOf(shop.market, waitingListTable).byItem.keys()], [2]);
});

const usesOf = (ids: Iterable<number>) => Array.from(ids, (each) => ({ item: byId(each), units: 1 }));

test("the waiting lists that draw on some stocks are those of these items and of their bundles, after any edits", () => {
  for (let seed = testSeed; seed < testSeed + 30; seed++) {
    const random = seededRandom(seed);
    const someComponents = () =>
      new Set(Array.from({ length: integerBetween(random, 0, 3) }, () => integerBetween(random, 1, 6)));
    const { shop, id, join } = soldOutShop(latestRules);
    const [awaited, components] = [new Set<number>(), new Map<number, Set<number>>()];
    // Some shops get more waiting lists than a component has bundles, and others fewer.
    const joinShare = random() / 2;
    for (let step = 0; step < 80; step++) {
      const item = integerBetween(random, 1, 30);
      if (random() < joinShare) {
        assert.equal(join(item, `fan ${step}`).kind, "waiting-list-entry");
        awaited.add(item);
      } else if (item > 6 && random() < 0.8) {
        const used = someComponents();
        const reply = shop.runOne({ kind: "edit-item", id: id(), item: byId(item), uses: usesOf(used) });
        assert.notEqual(reply.kind, "refused");
        components.set(item, used);
      } else {
        shop.runOne({ kind: "remove-entries", id: id(), name: `item-${item}` });
        awaited.delete(item);
      }
      const stocks = [...someComponents(), item];
      const expected = [...awaited].filter((each) =>
        stocks.some((stock) => stock === each || components.get(each)?.has(stock)),
      );
      const found = waitlistedItemsUsing(shop.market, new Set(stocks.map(itemId))).map((each) => each.id);
      assert.deepEqual(found.sort(), expected.sort(), `seed ${seed}, step ${step}`);
      const even = waitlistedItemsUsing(
        shop.market,
        new Set(stocks.map(itemId)),
        (each) => each.id % 2 === 0,
      );
      assert.deepEqual(
        even.map((each) => each.id).sort(),
        expected.filter((each) => each % 2 === 0),
      );
    }
  }
});

test("ordering a bundle costs no more with many unrelated waiting lists, or with many bundles of the same component", (t) => {
  /** Counts the waiting lists that one order iterates over or looks up. */
  function countVisits({ lists, bundles }: { lists: number; bundles: number }) {
    const { shop, id, join } = soldOutShop(latestRules);
    shop.runOne({ kind: "edit-item", id: id(), item: byId(51), delta: 1 });
    for (let i = 0; i < bundles; i++) {
      const item = { name: `kit-${i}`, priceMinor: 5, quantity: 1, uses: usesOf([51]) };
      shop.runOne({ kind: "add-item", id: id(), item });
    }
    for (let item = 1; item <= lists; item++) join(item, `fan ${item}`);
    const { byItem } = tableIndexOf(shop.market, waitingListTable);
    const [scans, lookups] = [t.mock.method(byItem, "keys"), t.mock.method(byItem, "has")];
    assert.notEqual(shop.runOne(order(id(), "buy", named("kit-0", 1))).kind, "refused");
    return scans.mock.callCount() * lists + lookups.mock.callCount();
  }
  assert.equal(countVisits({ lists: 50, bundles: 1 }), countVisits({ lists: 5, bundles: 1 }));
  assert.equal(countVisits({ lists: 1, bundles: 50 }), countVisits({ lists: 1, bundles: 5 }));
});

test("entries above a lowered limit per customer withhold nothing, and an order does not check each of them", () => {
  const { shop, id, join, entries } = soldOutShop(latestRules);
  for (let i = 0; i < 20; i++) join(1, `pair ${i}`, 2);
  join(1, "single");
  shop.run([
    { kind: "edit-item", id: id(), item: byId(1), terms: { maxPerCustomer: 1 } },
    { kind: "edit-item", id: id(), item: byId(1), delta: 5 },
  ]);
  const offers = rowsOf(shop.market, holdsTable).all();
  assert.deepEqual(
    offers.map(({ customer }) => customer),
    ["single"],
  );
  const checked = new Set();
  for (const row of entries()) {
    const { customer } = row;
    Object.defineProperty(row, "customer", { get: () => checked.add(customer) && customer });
  }
  assert.notEqual(
    shop.runOne({ ...order(id(), "buy", named("item-1", 1)), customer: "ann" }).kind,
    "refused",
  );
  assert.deepEqual([...checked], ["pair 0"]);
});

test("offers shift a waiting list once, and copy none", (t) => {
  const { shop, id, join, entries } = soldOutShop(latestRules);
  for (let i = 0; i < 60; i++) join(1, `fan ${i}`, i < 30 ? 9 : 1);
  const groups = () => [
    ...(tableIndexOf(shop.market, waitingListTable).byItem.get(itemId(1))?.values() ?? []),
  ];
  const before = groups();
  const shifts = t.mock.fn(Array.prototype.splice);
  for (const group of before) Object.defineProperty(group, "splice", { value: shifts });
  shop.runOne({ kind: "edit-item", id: id(), item: byId(1), delta: 5 });
  assert.deepEqual(
    shifts.mock.calls.map((call) => call.arguments),
    [[0, 5]],
  );
  assert.ok(groups().every((group, i) => group === before[i]));
  assert.equal(groups()[1]?.[0]?.customer, "fan 35");
  assert.deepEqual(groups().flat(), entries());
});

test("unlisting any entries, in any order, leaves the others in their groups by rank", () => {
  const random = seededRandom(testSeed);
  for (let round = 0; round < 50; round++) {
    const { shop, join, entries } = soldOutShop(latestRules);
    for (let i = 0; i < 40; i++) join(integerBetween(random, 1, 2), `fan ${i}`, integerBetween(random, 1, 3));
    const leaving = entries().filter(() => integerBetween(random, 0, 50) < round);
    const index = tableIndexOf(shop.market, waitingListTable);
    index.unlist(round % 2 ? leaving : leaving.toReversed());
    for (const [item, groups] of index.byItem)
      for (const [quantity, group] of groups)
        assert.deepEqual(
          group,
          entries().filter((row) => row.item === item && row.quantity === quantity && !leaving.includes(row)),
        );
  }
});

test("the waiting lists that an order may have to search count towards the size of a log entry, but not towards the limit of a batch", () => {
  const { shop, id, join } = soldOutShop(latestRules);
  for (let item = 11; item <= 50; item++)
    shop.runOne({ kind: "edit-item", id: id(), item: byId(item), uses: usesOf([1]) });
  const commands = ["item-1", "item-11", "item-2"].map((name) => order(id(), "buy", named(name, 1)));
  const batch = new EncodedOrders();
  for (const command of commands) batch.add(command);
  const query = { kind: "stock-work", orders: batch.bodies(0, 3) };
  const { run } = schema.queries.find(({ name }) => name === query.kind) ?? assert.fail();
  const estimates = () => [
    commands.map((each) => estimateCommandWork(each, shop.market)),
    run(shop.market, query),
  ];
  assert.deepEqual(estimates(), [
    [5, 7, 5],
    [0, 2, 0],
  ]);
  for (let item = 11; item <= 50; item++) join(item, `fan ${item}`);
  assert.deepEqual(estimates(), [
    [7, 9, 5],
    [0, 2, 0],
  ]);
  const joining = (item: number) => ({ kind: "join-waiting-list", item: byId(item), quantity: 1 });
  assert.deepEqual(
    [11, 2].map(
      (item) => estimateCommandWork(joining(item), shop.market) - estimateCommandWork(joining(item)),
    ),
    [2, 0],
  );
  assert.equal(estimateCommandWork(order(id(), "sell", named("item-1", 1)), shop.market), 5);
  assert.equal(
    estimateCommandWork(order(id(), "buy", named("item-1", 1), named("item-11", 1)), shop.market),
    10,
  );
});
