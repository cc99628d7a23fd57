import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { goods, idempotencyKeyId, named, requestIdInSession, Shop } from "../../app/fixture.test-support.ts";
import { type Command, estimateCommandWork } from "../../app/schema.ts";
import { logIndex, term } from "../../lib/units.ts";
import { allocationsSince } from "../../market/versions.ts";
import { memoryDatabase } from "./databases.test-support.ts";
import { indexWriter } from "./indexes/index-writer.ts";
import { revenueWriter } from "./revenue/revenue-writer.ts";
import { searchIndexCoverageReader } from "./search/search-tables.ts";
import { searchWriter } from "./search/search-writer.ts";
import { EntryGroup } from "./tables/entry-group.ts";
import { allTablesSql } from "./tables/sql-schema.ts";
import { prepareColumn } from "./tables/statements.ts";
import { WriteBuffer } from "./write-buffer.ts";
import { groupWriter } from "./write-group.ts";

const hold = [1, 2, 3, 4] as const;
const namesOf = (count: number, prefix: string) => Array.from({ length: count }, (_, i) => prefix + i);

function shopWithHold(bundles: number, components: number, prefix: string) {
  const shop = new Shop();
  let keys = 0;
  const command = (body: object) => ({ id: idempotencyKeyId(++keys), ...body }) as Command;
  const items = namesOf(components, prefix).map((name) => ({ name, priceMinor: 5, quantity: 100 }));
  shop.run([{ kind: "found", rules: allocationsSince, definition: { ...goods, items } }]);
  const uses = items.map(({ name }) => ({ item: named(name, 1).item, units: 1 }));
  const lines = namesOf(bundles, "b").map((name) => {
    shop.run([command({ kind: "add-item", item: { name, priceMinor: 5, quantity: 1, uses } })]);
    return named(name, 1);
  });
  shop.run([command({ kind: "hold", hold, shape: "lines", lines, ticks: 9, ticksMax: 9, unitsMax: 100 })]);
  return { shop, command, lines };
}

const changes = {
  annotated: () => ({ kind: "annotate-hold", metadata: [{ key: "note", value: "gift" }] }),
  extended: () => ({ kind: "extend-hold", ticks: 20, ticksMax: 20 }),
  "extended without effect": () => ({ kind: "extend-hold", ticks: 1, ticksMax: 20 }),
  changed: (lines: unknown[]) => ({ kind: "change-hold", lines: lines.slice(1), unitsMax: 100 }),
};

for (const [what, change] of Object.entries(changes))
  test(`a hold that is ${what} counts with its size towards the limits of log entries and transactions`, () => {
    for (const [bundles, components] of [
      [10, 3],
      [100, 1],
      [45, 20],
    ] as const)
      for (const prefix of ["c", "Organic cotton shirt, navy, size "]) {
        const { shop, command, lines } = shopWithHold(bundles, components, prefix);
        const request = command({ hold, ...change(lines) });
        assert.ok(estimateCommandWork(request, shop.market) >= bundles * components);
        const { rows, replies } = shop.run([request]);
        assert.equal(replies[0]?.kind, "hold");
        const buffer = new WriteBuffer();
        for (let index = 1; !buffer.isGroupFull; index++) buffer.add(logIndex(index), term(1), rows);
        const { rowBytes, answers } = buffer.sealOldest();
        const bytes = rowBytes.length + answers.length;
        assert.ok(bytes < 8 * 2 ** 20, `${bundles} bundles of ${components}: ${bytes} bytes`);
      }
  });

test("a large hold in the reply to a request without a key counts until the reply is forgotten", () => {
  const { shop, command } = shopWithHold(45, 20, "c");
  const { rows } = shop.run([command({ hold, ...changes["extended without effect"]() })]);
  const [group, id] = [new EntryGroup(), requestIdInSession(1)];
  group.add(logIndex(1), term(1), { ...rows, answers: rows.answers.map((answer) => ({ ...answer, id })) });
  assert.ok(group.weight > 45 * 20);
  group.add(logIndex(2), term(1), { ...rows, answers: [], forgotten: [id] });
  assert.equal(group.weight, 2);
});

test("the search index catches up with the changes of a large hold in steps of bounded size", () => {
  const { shop, command } = shopWithHold(45, 20, "Organic cotton shirt, navy, size ");
  const database = memoryDatabase(allTablesSql);
  const group = new EntryGroup();
  group.add(
    logIndex(1),
    term(1),
    shop.run(Array.from({ length: 60 }, () => command({ hold, ...changes.annotated() }))).rows,
  );
  groupWriter(database, indexWriter(database), revenueWriter(database))(group.seal());
  const [search, coverage] = [searchWriter(database), searchIndexCoverageReader(database)];
  const bytesBetween = prepareColumn(
    database,
    "SELECT total(length(records)) FROM journal WHERE last > ? AND last <= ?",
  );
  assert.equal(coverage().position, 0);
  while (search.isBehind) {
    const { position } = coverage();
    search.step();
    assert.ok(Number(bytesBetween.get(position, coverage().position)) < 2 * 2 ** 20);
  }
  assert.equal(coverage().position, shop.market.position);
  database.close();
});

test("any series of changes to a hold of any shape keeps a transaction below 13 MiB", async () => {
  const upTo = (max: number) => fc.integer({ min: 1, max });
  const series = fc.array(fc.oneof(upTo(500), fc.constantFrom(...Object.values(changes))), {
    minLength: 1,
    maxLength: 4,
  });
  const property = fc.property(
    upTo(44),
    upTo(20),
    upTo(120),
    series,
    fc.boolean(),
    (bundles, components, nameLength, steps, hasKeys) => {
      const { shop, command, lines } = shopWithHold(bundles + 1, components, "c".repeat(nameLength));
      const annotation = (length: number) => ({
        kind: "annotate-hold",
        metadata: [{ key: "note", value: "ü".repeat(length) }],
      });
      const { rows, replies } = shop.run(
        steps.map((step) =>
          command({ hold, ...(typeof step === "number" ? annotation(step) : step(lines)) }),
        ),
      );
      for (const reply of replies) assert.equal(reply?.kind, "hold");
      const buffer = new WriteBuffer();
      for (let index = 1; !buffer.isGroupFull; index++) {
        const answers = rows.answers.map((answer, i) =>
          hasKeys ? answer : { ...answer, id: requestIdInSession(index * steps.length + i) },
        );
        buffer.add(logIndex(index), term(1), { ...rows, answers });
      }
      const { rowBytes, answers } = buffer.sealOldest();
      // A group weighs 40,000, and a row of up to 319 bytes has no extra weight.
      assert.ok(rowBytes.length + answers.length < 13 * 2 ** 20);
    },
  );
  await fc.assert(property, {
    numRuns: 15,
    endOnFailure: true,
    examples: [[9, 5, 120, [changes["extended without effect"]], false]],
  });
});
