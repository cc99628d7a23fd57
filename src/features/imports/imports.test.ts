import assert from "node:assert/strict";
import { test } from "node:test";
import { stageImportCommand } from "../../../lab/features/imports/generator.test-support.ts";
import {
  findItem,
  named,
  openShop,
  order,
  requestIdInSession,
  Shop,
  tick,
} from "../../app/fixture.test-support.ts";
import type { Command } from "../../app/schema.ts";
import { requiredRules, restoreMarket, schema } from "../../app/schema.ts";
import { present } from "../../lib/assert.ts";
import { ByteReader } from "../../lib/bytes.ts";
import { formatHash } from "../../lib/hash128.ts";
import { itemId } from "../../lib/units.ts";
import { counters, marketState } from "../../market/state/market.ts";
import { encodeState, readState } from "../../market/state/state-codec.ts";
import { itemsTable } from "../../market/tables/rows.ts";
import { journalSince } from "../../market/versions.ts";
import type { ImportRow } from "./import-rows.ts";
import { digestOfOverwritten } from "./overwritten-values.ts";
import { importRules } from "./rules.ts";
import { stagedPartsTable } from "./tables.ts";

const lamp = { kind: "id", id: itemId(1) } as const;
const rope = { kind: "id", id: itemId(2) } as const;
const addItemRow = (name: string, sku?: string): ImportRow => ({
  kind: "add-item",
  item: { name, priceMinor: 5, quantity: 6, ...(sku !== undefined && { sku }) },
});
const stageCommand = (part: number, ...rows: readonly ImportRow[]): Command =>
  stageImportCommand(requestIdInSession(10 + part), part, rows);
const commitCommand = (parts: number, sequence = 30): Command => {
  return { kind: "commit-import", id: requestIdInSession(sequence), import: [1, 2, 3, 4], parts };
};
const applyPart: Command = { kind: "apply-import" };
const firstPart = stageCommand(0, addItemRow("New"), {
  kind: "edit-item",
  item: lamp,
  delta: -4,
  supplied: 10,
  priceMinor: 7,
});
const secondPart = stageCommand(1, addItemRow("Other"), {
  kind: "edit-item",
  item: rope,
  delta: 3,
  supplied: 50,
});

/** Returns the name, stock and price of every item. */
const itemSummaries = (shop: Shop): readonly string[] =>
  [...shop.rowsOf(itemsTable).values()].map(
    ({ name, quantity, priceMinor }) => `${name} ${quantity} ${priceMinor}`,
  );
const initialSummaries = ["Lamp 10 500", "Rope 50 150", "Äpfel 0 3"];

test("an uploaded import changes nothing until it is committed, and is then applied one batch of rows at a time", () => {
  const shop = openShop();
  shop.run([firstPart, secondPart]);
  assert.deepEqual(itemSummaries(shop), initialSummaries);
  assert.deepEqual(shop.runOne(commitCommand(2)), { kind: "import", position: 5, parts: 2 });
  // The import's stock reductions take effect at once, so that nobody can buy those units.
  assert.deepEqual(itemSummaries(shop), ["Lamp 6 500", "Rope 50 150", "Äpfel 0 3"]);
  assert.equal(shop.runOne({ kind: "apply-import" }).kind, "import");
  assert.deepEqual(shop.runOne(applyPart), { kind: "import", position: 7, parts: 0 });
  assert.deepEqual(itemSummaries(shop), ["Lamp 6 7", "Rope 53 150", "Äpfel 0 3", "New 6 5", "Other 6 5"]);
  assert.equal(shop.rowsOf(stagedPartsTable).size, 0);
  const moved = shop.journal.flatMap(({ entries }) =>
    entries.map((entry) => ("delta" in entry ? entry.delta : entry.kind)),
  );
  assert.deepEqual(moved, [-4, "item-added", 0, "item-added", 3]);
  assert.equal(shop.recomputedHash(), formatHash(counters(shop.market).hash));
});

test("a dry run of an import changes no items, and leaves no staged parts behind", () => {
  const shop = openShop();
  shop.run([firstPart, { ...commitCommand(1), isDryRun: true } as Command, applyPart]);
  assert.deepEqual(itemSummaries(shop), initialSummaries);
  assert.equal(shop.rowsOf(stagedPartsTable).size, 0);
});

test("an import that moves stock to another location moves fewer units if some were sold meanwhile", () => {
  const shop = openShop();
  const stocks = [{ location: "north", delta: 12, supplied: 0 }];
  const move = { kind: "edit-item", item: lamp, delta: 0, supplied: 10, stocks, moved: 10 } as const;
  shop.run([stageCommand(0, { kind: "add-location", name: "north", sells: true }, move), commitCommand(1)]);
  shop.run([order(requestIdInSession(40), "buy", named("Lamp", 3)), applyPart]);
  const [item] = shop.market.items;
  assert.deepEqual([item?.quantity, item?.places?.[0]?.quantity], [9, 9]);
});

test("an import refuses to add a duplicate of an item from another shop platform, even under a different name", () => {
  const shop = openShop();
  const sourced = (name: string) => ({
    ...addItemRow(name),
    source: { system: "shop", handle: "jug", variant: "" },
  });
  shop.run([stageCommand(0, sourced("Jug")), commitCommand(1), applyPart]);
  assert.equal(
    shop.runOne(stageImportCommand(requestIdInSession(40), 0, [sourced("Pitcher")])).kind,
    "refused",
  );
  assert.equal(
    shop.runOne(stageImportCommand(requestIdInSession(41), 0, [addItemRow("Pitcher")])).kind,
    "import",
  );
});

test("if one row of an import is refused, the whole import is dropped and no item changes", () => {
  const impossible: readonly (readonly [reason: string, rows: readonly ImportRow[]])[] = [
    ["name-taken", [addItemRow("Äpfel")]],
    ["name-taken", [addItemRow("NEW")]],
    ["sku-taken", [addItemRow("A", "1"), addItemRow("B", "1")]],
    ["max-quantity-exceeded", [{ kind: "edit-item", item: rope, delta: 51, supplied: 50 }]],
    ["item-not-found", [{ kind: "edit-item", item: { kind: "id", id: itemId(9) } }]],
  ];
  for (const [reason, rows] of impossible) {
    const shop = openShop();
    shop.run([firstPart]);
    const reply = shop.runOne(stageCommand(1, ...rows));
    assert.ok(reply.kind === "refused" && reply.refusal.reason === reason, JSON.stringify(reply));
    const late = shop.runOne(commitCommand(1));
    assert.ok(late.kind === "refused" && late.refusal.reason === "import-dropped");
    assert.deepEqual(itemSummaries(shop), initialSummaries);
    assert.equal(shop.rowsOf(stagedPartsTable).size, 0);
  }
});

test("an import that lowers an item's stock is refused if orders placed during the import leave too few units", () => {
  const shop = openShop();
  shop.run([firstPart, order(requestIdInSession(1), "buy", named("Lamp", 7))]);
  const reply = shop.runOne(commitCommand(1));
  assert.ok(reply.kind === "refused" && reply.refusal.reason === "insufficient-stock");
  assert.equal(findItem(shop.market, lamp)?.quantity, 3);
  assert.equal(
    shop.runOne({
      kind: "add-item",
      id: requestIdInSession(2),
      item: { name: "N", priceMinor: 1, quantity: 1 },
    }).kind,
    "item-added",
  );
});

test("an import does not add units if the item was restocked after the import was planned", () => {
  const add = stageCommand(0, { kind: "edit-item", item: lamp, delta: 5, supplied: 10 });
  const again = stageImportCommand(requestIdInSession(50), 0, [
    { kind: "edit-item", item: lamp, delta: 5, supplied: 10 },
  ]);
  const shop = openShop();
  shop.run([
    order(requestIdInSession(1), "buy", named("Lamp", 2)),
    add,
    commitCommand(1),
    applyPart,
    applyPart,
  ]);
  const reply = shop.runOne(again);
  assert.ok(reply.kind === "refused" && reply.refusal.reason === "stock-changed", JSON.stringify(reply));
  assert.equal(findItem(shop.market, lamp)?.quantity, 13);
});

test("a row that names the values which it overwrites needs rules 16", () => {
  const row = { kind: "edit-item", item: lamp, priceMinor: 7 } as const;
  const overwrites = present(digestOfOverwritten({ priceMinor: 5 }, row), "a digest");
  assert.equal(requiredRules(stageCommand(0, { ...row, overwrites })), 16);
  assert.equal(requiredRules(stageCommand(0, row)), journalSince);
});

test("an unfinished import blocks item edits and other imports until it times out", () => {
  const shop = openShop();
  const edit = (sequence: number): Command => {
    return { kind: "change-item", id: requestIdInSession(sequence), item: lamp, priceMinor: 1 };
  };
  const [, refused, other] = shop.run([
    firstPart,
    edit(1),
    stageImportCommand(requestIdInSession(40), 0, [addItemRow("X")]),
  ]).replies;
  for (const reply of [refused, other])
    assert.ok(reply?.kind === "refused" && reply.refusal.reason === "import-in-progress");
  shop.run(Array(importRules.of(shop.market).importIdleTicks).fill(tick));
  assert.equal(shop.runOne(edit(2)).kind, "item-changed");
  assert.equal(shop.recomputedHash(), formatHash(counters(shop.market).hash));
});

test("an import gives the same result if the state is encoded and restored after any of its steps", () => {
  const steps = [firstPart, secondPart, commitCommand(2), applyPart, applyPart];
  const whole = openShop();
  whole.run(steps);
  for (let done = 0; done <= steps.length; done++) {
    const shop = openShop();
    shop.run(steps.slice(0, done));
    const parts = [...encodeState(schema, marketState(shop.market), 100)];
    const copy = new Shop(restoreMarket(readState(schema, new ByteReader(Buffer.concat(parts)))), shop);
    copy.run(steps.slice(done));
    assert.deepEqual(marketState(copy.market), marketState(whole.market));
  }
});

/** Stages and commits a delivery of five lamps, as a front-end would that has not seen the name yet. */
function deliverLamps(shop: Shop, name: string, sequence: number) {
  const supplied = findItem(shop.market, lamp)?.supplied ?? 0;
  shop.runOne(
    stageImportCommand(requestIdInSession(sequence), 0, [
      { kind: "edit-item", item: lamp, delta: 5, supplied },
    ]),
  );
  const delivery = { foldedName: name.toLowerCase(), name, contents: [1, 1, 1, 1], units: 5 } as const;
  return shop.runOne({
    kind: "commit-import",
    id: requestIdInSession(sequence + 1),
    import: [1, 2, 3, 4],
    parts: 1,
    delivery,
  });
}

test("a delivery's name is accepted once, also if the state is restored before its units are added", () => {
  const shop = openShop();
  deliverLamps(shop, "DN 1", 1);
  const parts = [...encodeState(schema, marketState(shop.market), 100)];
  const copy = new Shop(restoreMarket(readState(schema, new ByteReader(Buffer.concat(parts)))), shop);
  copy.run([order(requestIdInSession(3), "buy", named("Lamp", 2)), applyPart]);
  assert.partialDeepStrictEqual(deliverLamps(copy, "dn 1", 4), {
    refusal: { reason: "delivery-name-taken" },
  });
  copy.run([applyPart]);
  assert.deepEqual([findItem(copy.market, lamp)?.quantity, copy.rowsOf(stagedPartsTable).size], [13, 0]);
});

test("at the limit of deliveries, a new name is refused and no old one is forgotten", () => {
  const shop = openShop();
  Object.assign(shop.market, { rules: { ...shop.market.rules, deliveriesMax: 1 } });
  deliverLamps(shop, "A", 1);
  shop.run([applyPart]);
  assert.partialDeepStrictEqual(deliverLamps(shop, "B", 3), { refusal: { what: "deliveries" } });
  assert.partialDeepStrictEqual(deliverLamps(shop, "A", 5), { refusal: { reason: "delivery-name-taken" } });
});
