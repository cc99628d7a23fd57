/** Compares places and withheld units with a plain model, in random shops whose bundles share components. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { testSeed } from "../../../scripts/test-seed.ts";
import { goods, openShop, requestIdInSession } from "../../app/fixture.test-support.ts";
import { integerBetween, seededRandom } from "../../lib/random.ts";
import { itemId } from "../../lib/units.ts";
import { itemWithId } from "../../market/state/market.ts";
import { checkWithheldUnits } from "./offers.ts";
import { waitingListQueries } from "./queries.ts";

const [componentCount, itemCount] = [4, 9];
const byId = (id: number) => ({ kind: "id", id: itemId(id) }) as const;

/** Customers join while everything is sold out. Then the items get stock and terms, while offers are paused. */
function randomShop(seed: number) {
  const random = seededRandom(seed);
  const between = (low: number, high: number) => integerBetween(random, low, high);
  const items = Array.from({ length: itemCount }, (_, i) => {
    const length = i < componentCount ? 0 : between(0, 3);
    const uses = new Map(Array.from({ length }, () => [between(1, componentCount), between(1, 2)]));
    const stock = random() < 0.2 ? 0 : between(1, 12);
    const terms = { retired: random() < 0.15, maxPerCustomer: between(1, 5) };
    return { id: i + 1, uses, takes: new Map([[i + 1, 1], ...uses]), stock, terms };
  });
  const { restock: _, ...definition } = goods;
  const shop = openShop({
    ...definition,
    items: items.map(({ id }) => ({ name: `item-${id}`, priceMinor: 5, quantity: 0 })),
  });
  let sequence = 0;
  const run = (command: object) =>
    assert.notEqual(shop.runOne({ ...command, id: requestIdInSession(sequence++) } as never).kind, "refused");
  const itemOf = (id: number) => items[id - 1] ?? assert.fail();
  const entries = Array.from({ length: between(1, 25) }, () => ({
    item: itemOf(between(1, itemCount)),
    quantity: between(1, 3),
  }));
  run({ kind: "set-offers", isPaused: true });
  for (const [i, { item, quantity }] of entries.entries())
    run({
      kind: "join-waiting-list",
      item: byId(item.id),
      quantity,
      customer: `fan ${i}`,
      ticks: 9,
      hold: [i + 1, 0, 0, 0],
    });
  for (const { id, uses, stock, terms } of items) {
    const components = Array.from(uses, ([used, units]) => ({ item: byId(used), units }));
    run({
      kind: "edit-item",
      item: byId(id),
      uses: components,
      terms: { ...terms, retired: terms.retired || null },
    });
    if (stock > 0) run({ kind: "edit-item", item: byId(id), delta: stock });
  }
  const missingFor = ({ item, quantity }: (typeof entries)[number]) =>
    [...item.takes].filter(([id, units]) => itemOf(id).stock < units * quantity).map(([id]) => id);
  return { market: shop.market, items, itemOf, entries, missingFor };
}

const seeds = Array.from({ length: 150 }, (_, i) => testSeed + i);

test("a place counts the earlier entries for the same item, and those that need a missing stock, on pages of any size", () => {
  for (const seed of seeds) {
    const { market, entries, missingFor } = randomShop(seed);
    const expected = entries.map((entry, i) => {
      const missing = missingFor(entry);
      const contested = missing.length > 0 ? missing : [...entry.item.takes.keys()];
      return entries
        .slice(0, i + 1)
        .filter(
          ({ item }) =>
            item === entry.item || (!item.terms.retired && contested.some((id) => item.takes.has(id))),
        ).length;
    });
    for (const limit of [1, 4, 100]) {
      const places = [];
      for (let after = 0; places.length < entries.length;) {
        const page = waitingListQueries[1].run(market, { kind: "waiting-list", after, limit });
        places.push(...page.map(({ waiting }) => waiting?.place));
        after = page.at(-1)?.waiting?.entry.position ?? assert.fail(`seed ${seed}`);
      }
      assert.deepEqual(places, expected, `seed ${seed}, limit ${limit}`);
    }
  }
});

test("an order is refused exactly if it needs units that entries could get", () => {
  for (const seed of seeds) {
    const { market, items, itemOf, entries, missingFor } = randomShop(seed);
    const fillable = entries.filter(
      (entry) =>
        !entry.item.terms.retired &&
        entry.quantity <= entry.item.terms.maxPerCustomer &&
        missingFor(entry).length === 0,
    );
    const wanted = (id: number) =>
      fillable.reduce((sum, { item, quantity }) => sum + quantity * (item.takes.get(id) ?? 0), 0);
    for (const item of items)
      for (let quantity = 1; missingFor({ item, quantity }).length === 0; quantity++) {
        const [short] =
          [...item.takes].find(([id, units]) => units * quantity + wanted(id) > itemOf(id).stock) ?? [];
        const line = { line: 0, item: itemWithId(market, itemId(item.id)), quantity };
        assert.equal(
          checkWithheldUnits(market, [line], () => true)?.id,
          short,
          `seed ${seed}: ${quantity} of item ${item.id}`,
        );
      }
  }
});
