import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { goods, openShop } from "../../app/fixture.test-support.ts";
import { ItemRanking, type ItemRankingQuery, type ItemSortOrder, itemRankOf } from "./item-ranking.ts";

const words = ["Ash", "ash tray", "Birch", "birch", "Cedar"];
const items = fc.array(
  fc.record({ word: fc.constantFrom(...words), quantity: fc.nat(5), retired: fc.boolean() }),
  {
    minLength: 1,
    maxLength: 60,
  },
);

test("paging through a sorted item list returns each matching item once and in order, for any page size", async () => {
  const orders = fc.constantFrom<ItemSortOrder>("id", "name", "stock", "sales");
  await fc.assert(
    fc.property(
      items,
      orders,
      fc.integer({ min: 1, max: 9 }),
      fc.option(fc.nat(5)),
      (rows, sort, limit, most) => {
        const definitions = rows.map(({ word, quantity, retired }, i) => {
          return { name: `${word} ${i}`, priceMinor: 1, quantity, ...(retired && { terms: { retired } }) };
        });
        const { market } = openShop({ ...goods, items: definitions });
        const query: ItemRankingQuery = { sort, limit, ...(most !== null && { maxQuantity: most }) };
        const found = [];
        for (let after: ItemRankingQuery["after"]; ;) {
          const page = new ItemRanking(market, { ...query, ...(after && { after }) }).run() ?? [];
          found.push(...page);
          const last = page.at(-1);
          if (last === undefined || page.length < limit) break;
          after = itemRankOf(sort, last);
        }
        const listed = market.items.filter(
          ({ terms, quantity }) => !terms?.retired && quantity <= (most ?? 9),
        );
        assert.deepEqual(new Set(found), new Set(listed));
        assert.equal(found.length, listed.length);
        const values = found.map((item) => itemRankOf(sort, item).value);
        assert.ok(values.every((value, i) => i === 0 || (values[i - 1] as string) <= value));
      },
    ),
  );
});

test("filtering and sorting a long list of items gives the correct result even if the work is paused and resumed", () => {
  const definitions = Array.from({ length: 5_000 }, (_, i) => {
    return { name: `${i % 2 ? "odd" : "even"} ${i}`, priceMinor: 1, quantity: 5_000 - i };
  });
  const { market } = openShop({ ...goods, maxQuantity: 5_000, items: definitions });
  const ranking = new ItemRanking(market, { sort: "stock", q: "ODD", limit: 2 });
  let pauses = 0;
  let found = ranking.run(() => true);
  for (; found === undefined; found = ranking.run(() => true)) pauses++;
  assert.ok(pauses > 1);
  assert.deepEqual(
    found.map(({ name }) => name),
    ["odd 4999", "odd 4997"],
  );
});
