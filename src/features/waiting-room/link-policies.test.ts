import assert from "node:assert/strict";
import { test } from "node:test";
import { stageImportCommand } from "../../../lab/features/imports/generator.test-support.ts";
import { goods, named, openShop, order, requestIdInSession, Shop } from "../../app/fixture.test-support.ts";
import { type Command, restoreMarket } from "../../app/schema.ts";
import { itemId } from "../../lib/units.ts";
import { marketState } from "../../market/state/market.ts";
import type { ImportRow } from "../imports/import-rows.ts";

const itemRef = (id: number) => ({ kind: "id", id: itemId(id) }) as const;
const joinProductRow = (id: number, name: string) =>
  ({ kind: "edit-item", item: itemRef(id), product: { name } }) as const;
const stageParts = (...rows: readonly ImportRow[]) =>
  rows.map((row, i) => stageImportCommand(requestIdInSession(10 + i), i, [row]));
const commitCommand: Command = {
  kind: "commit-import",
  id: requestIdInSession(20),
  import: [1, 2, 3, 4],
  parts: 2,
};
const createSaleCommand: Command = {
  kind: "create-sale",
  id: requestIdInSession(3),
  name: "drop",
  items: [],
  products: ["Old"],
  admissionSeconds: 10,
  nonce: [1, 2, 3, 4],
  seedHash: "00",
};
const holdCommand = (sequence: number): Command => ({
  kind: "hold",
  id: requestIdInSession(sequence),
  hold: [sequence, 0, 0, 0],
  shape: "single",
  lines: [named("Lamp", 1)],
  ticks: 60,
  ticksMax: 60,
  unitsMax: 10,
});
const partsAddingComponent = stageParts(joinProductRow(3, "Old"), {
  kind: "edit-item",
  item: itemRef(1),
  uses: [{ item: itemRef(2), units: 1 }],
});

function outcomeOf(shop: Shop, command: Command): string {
  const reply = shop.runOne(command);
  return reply.kind === "refused" ? reply.refusal.reason : "done";
}

function shopWithStagedRename(rules?: number): Shop {
  const shop = openShop(goods, rules);
  shop.run([
    ...[1, 2].map((id) => ({ ...joinProductRow(id, "Old"), id: requestIdInSession(id) })),
    createSaleCommand,
    ...stageParts(joinProductRow(1, "New"), joinProductRow(2, "New")),
  ]);
  return shop;
}

test("from rules version 9, buyers cannot bypass a sale's queue while an import is renaming the product on sale", () => {
  for (const [rules, outcome] of [
    [8, "done"],
    [9, "not-admitted"],
  ] as const) {
    const shop = shopWithStagedRename(rules);
    shop.run([commitCommand, { kind: "apply-import" }]);
    assert.equal(outcomeOf(shop, order(requestIdInSession(30), "buy", named("Lamp", 1))), outcome);
    assert.equal(outcomeOf(shop, order(requestIdInSession(31), "buy", named("Rope", 1))), "not-admitted");
  }
});

test("an import is refused if renaming a product would change more rows than the limit for one command", () => {
  const shop = shopWithStagedRename();
  shop.overrideRules({ renamedRowsMax: 101 });
  assert.partialDeepStrictEqual(shop.runOne(commitCommand), { refusal: { why: "too-large" } });
});

test("an import cannot turn an item into a bundle if a buyer placed a hold on the item during the upload", () => {
  const shop = openShop();
  shop.run([...partsAddingComponent, holdCommand(30)]);
  assert.partialDeepStrictEqual(shop.runOne(commitCommand), {
    refusal: { why: "held", name: "Lamp", by: "Rope" },
  });
});

test("while an import turns an item into a bundle, holds and new sales for that item are refused, even after a restart", () => {
  const first = openShop();
  first.run([...partsAddingComponent, commitCommand, { kind: "apply-import" }]);
  for (const shop of [new Shop(restoreMarket(marketState(first.market)), first), first]) {
    for (const command of [createSaleCommand, holdCommand(30)])
      assert.equal(outcomeOf(shop, command), "import-in-progress");
    shop.run([{ kind: "apply-import" }]);
    assert.equal(outcomeOf(shop, holdCommand(31)), "done");
  }
});

test("an import's unfinished dry run is cancelled when somebody edits an item, creates a sale or starts a real import", () => {
  const part = (sequence: number) =>
    stageImportCommand(requestIdInSession(sequence), 0, [joinProductRow(2, "Old")]);
  const others: readonly Command[] = [
    { ...joinProductRow(3, "Old"), id: requestIdInSession(2) },
    createSaleCommand,
    { ...part(2), import: [5, 6, 7, 8] },
  ];
  for (const command of others) {
    const first = openShop(goods);
    first.run([
      { ...joinProductRow(1, "Old"), id: requestIdInSession(1) },
      { ...part(10), isDryRun: true },
    ]);
    const shop = new Shop(restoreMarket(marketState(first.market)), first);
    assert.equal(outcomeOf(shop, { ...part(11), isDryRun: true }), "import-in-progress");
    assert.equal(outcomeOf(shop, command), "done");
    assert.equal(
      outcomeOf(shop, { ...commitCommand, parts: 1, isDryRun: true } as Command),
      "import-dropped",
    );
  }
});
