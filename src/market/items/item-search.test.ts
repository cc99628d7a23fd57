import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { byDepth } from "../../lib/depth.test-support.ts";
import { itemId } from "../../lib/units.ts";
import { normalizeForSearch } from "../values/search-text.ts";
import { type ItemFilter, ItemSearch } from "./item-search.ts";
import {
  addToItemTable,
  clearItemTable,
  emptyItemTable,
  type ItemTable,
  type NamedItem,
  setSku,
  setTitleAndTopic,
} from "./item-table.ts";
import { itemsPerBlock } from "./text-block.ts";

type Texts = Partial<Pick<NamedItem, "title" | "topic" | "sku">>;

function addItem(table: ItemTable<NamedItem>, name: string, { title, topic, sku }: Texts = {}) {
  const id = itemId(table.items.length + 1);
  addToItemTable(table, {
    id,
    name,
    title,
    topic,
    sku,
    terms: undefined,
    links: undefined,
  });
}

test("an item search ignores case in any script, and reflects later changes to the items", () => {
  const table = emptyItemTable<NamedItem>();
  const find = (filter: Partial<ItemFilter>) =>
    new ItemSearch(table, { limit: 9, ...filter }).run()?.map(({ name }) => name);
  addItem(table, "Чай", { title: "Индийский чай", topic: "Напитки" });
  addItem(table, "Käse", { topic: "Käse" });
  const [tea] = table.items;
  assert.ok(tea !== undefined);
  assert.deepEqual(find({ q: "чай" }), ["Чай"]);
  assert.deepEqual(find({ q: "ИНДИЙ" }), ["Чай"]);
  assert.deepEqual(find({ q: "KÄS" }), ["Käse"]);
  assert.deepEqual(find({ topic: "напитки" }), ["Чай"]);
  assert.deepEqual(find({ topic: "напит" }), []);
  assert.deepEqual(find({ q: "чайиндийский" }), []);
  setTitleAndTopic(table, tea, { title: "Grüner Tee", topic: undefined });
  assert.deepEqual(find({ q: "ИНДИЙ" }), []);
  assert.deepEqual(find({ topic: "напитки" }), []);
  assert.deepEqual(find({ q: "GRÜN" }), ["Чай"]);
  addItem(table, "Grünkohl");
  assert.deepEqual(find({ q: "grün", after: itemId(1) }), ["Grünkohl"]);
  assert.deepEqual(find({ after: itemId(1), limit: 1 }), ["Käse"]);
  setSku(table, tea, "BT-42-RED");
  for (const q of ["bt-42-red", "BT-42", "42-r"]) {
    assert.deepEqual(find({ q, searchSkus: true }), ["Чай"]);
    assert.deepEqual(find({ q }), []);
  }
  clearItemTable(table);
  assert.deepEqual(find({ q: "grün" }), []);
});

/** A reference implementation of the search, as simple as possible. */
function matchesFilter({ name, title, topic, sku }: NamedItem, filter: ItemFilter): boolean {
  if (
    filter.topic !== undefined &&
    (topic === undefined || normalizeForSearch(topic) !== normalizeForSearch(filter.topic))
  )
    return false;
  if (filter.q === undefined) return true;
  const whole = normalizeForSearch(filter.q);
  return (filter.searchWords ? whole.split(" ") : [whole]).every(
    (part) =>
      part !== "" &&
      [name, title, filter.searchSkus ? sku : undefined].some(
        (text) => text !== undefined && normalizeForSearch(text).includes(part),
      ),
  );
}

function referenceSearch(table: ItemTable<NamedItem>, filter: ItemFilter): NamedItem[] {
  const { after = 0, limit } = filter;
  return table.items.filter((item) => item.id > after && matchesFilter(item, filter)).slice(0, limit);
}

/**
 * Random texts from a small alphabet, so that searches often match. It has characters of one, two and three bytes, a
 * surrogate pair, and some that normalisation changes.
 */
const someText = (maxLength: number) =>
  fc
    .array(fc.constantFrom("a", "B", "b", " ", "c", "é", "ß", "я", "Я", "茶", "🍎", "\u200d"), {
      minLength: 1,
      maxLength,
    })
    .map((characters) => characters.join(""));
const someTitleAndTopic = fc.record(
  { title: someText(12), sku: someText(6), topic: fc.constantFrom("a", "A", "ab", "茶", " ") },
  { requiredKeys: [] },
);
const someFilter = fc
  .record(
    {
      q: someText(4),
      searchSkus: fc.boolean(),
      searchWords: fc.boolean(),
      topic: fc.constantFrom("a", "AB", "茶", "b"),
      after: fc.nat(3 * itemsPerBlock),
    },
    { requiredKeys: [] },
  )
  .chain((filter) => fc.record({ filter: fc.constant(filter), limit: fc.constantFrom(1, 5, 1_000) }))
  .map(({ filter: { after, ...filter }, limit }): ItemFilter => {
    return { ...filter, ...(after !== undefined && { after: itemId(after) }), limit };
  });
const someItem = fc.record({ name: someText(8), texts: someTitleAndTopic });

function addItems(table: ItemTable<NamedItem>, items: readonly { name: string; texts: Texts }[]) {
  for (const { name, texts } of items) addItem(table, `${name}${table.items.length}`, texts);
}

test("a search finds the same items as a simple reference implementation", async () => {
  await fc.assert(
    fc.property(
      fc.array(someItem, { maxLength: 3 * itemsPerBlock, size: "max" }),
      fc.array(someFilter, { minLength: 1, maxLength: 20 }),
      (items, asked) => {
        const table = emptyItemTable<NamedItem>();
        addItems(table, items);
        for (const filter of asked)
          assert.deepEqual(new ItemSearch(table, filter).run(), referenceSearch(table, filter));
      },
    ),
  );
});

test("if items change while a search is paused, its results reflect the items as they are when the search finishes", async () => {
  const manyBlocks = 40;
  const change = fc.record({ at: fc.nat(manyBlocks * itemsPerBlock - 1), texts: someTitleAndTopic });
  await fc.assert(
    fc.property(
      fc.array(someItem, { minLength: 1, maxLength: 9 }),
      someFilter,
      fc.array(fc.array(change, { maxLength: 4 }), { minLength: 3, maxLength: 8 }),
      (some, filter, pauses) => {
        const table = emptyItemTable<NamedItem>();
        while (table.items.length < manyBlocks * itemsPerBlock) addItems(table, some);
        const search = new ItemSearch(table, filter);
        for (const changes of pauses) {
          const found = search.run(() => true);
          if (found !== undefined) assert.deepEqual(found, referenceSearch(table, filter));
          for (const {
            at,
            texts: { title, topic },
          } of changes) {
            setTitleAndTopic(table, table.items[at] as NamedItem, { title, topic });
          }
          addItems(table, some.slice(0, 1));
        }
        assert.deepEqual(search.run(), referenceSearch(table, filter));
      },
    ),
    { numRuns: byDepth(10, 10, 50) },
  );
});
