/** Tests the limits of imports whose items have many locations or variants. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { stageImportCommand } from "../../../lab/features/imports/generator.test-support.ts";
import { goods, named, openShop, order, requestIdInSession, Shop } from "../../app/fixture.test-support.ts";
import { estimateCommandWork, restoreMarket } from "../../app/schema.ts";
import { itemId } from "../../lib/units.ts";
import { validateNewDefinition } from "../../market/definition/definition-validation.ts";
import { marketState } from "../../market/state/market.ts";
import { requestLimits } from "../../market/values/request-limits.ts";
import type { ImportRow } from "./import-rows.ts";

const locations = Array.from({ length: 50 }, (_, i) => ({ name: `Store ${i}`, sells: true }));
const stocks = locations.map(({ name }) => ({ location: name, quantity: 1 }));
const makeItems = (count: number, fields: object) =>
  Array.from({ length: count }, (_, i) => ({ name: `I${i}`, priceMinor: 1, quantity: 1, ...fields }));
const editRows = (count: number, fields: object): ImportRow[] =>
  Array.from({ length: count }, (_, i) => ({
    kind: "edit-item",
    item: { kind: "id", id: itemId(i + 1) },
    ...fields,
  }));
const commitCommand = (parts: number) =>
  ({ kind: "commit-import", id: requestIdInSession(9), import: [1, 2, 3, 4], parts }) as const;
const marketWithStores = { ...goods, locations, items: makeItems(30, { stocks }) };

test("an import of items with many locations is applied in small steps, and continues after a restart between steps", () => {
  let shop = openShop(marketWithStores);
  const late = editRows(1, { priceMinor: 3 });
  shop.run([
    stageImportCommand(requestIdInSession(0), 0, editRows(30, { priceMinor: 2 })),
    stageImportCommand(requestIdInSession(1), 1, late),
    commitCommand(2),
  ]);
  const changed: number[] = [];
  while (changed.length < 4) {
    shop = new Shop(restoreMarket(marketState(shop.market)), shop);
    shop.overrideRules({ importCharactersPerCommand: 10_000 });
    changed.push(shop.run([{ kind: "apply-import" }]).items.length);
  }
  assert.deepEqual(changed, [11, 11, 8, 1]);
  assert.deepEqual(
    shop.market.items.map(({ priceMinor }) => priceMinor),
    [3, ...Array(29).fill(2)],
  );
});

test("an import that lowers the stock of items with many locations is refused if recording those changes would exceed the size limit", () => {
  const shop = openShop(marketWithStores);
  shop.overrideRules({ importRemovalCharactersMax: 10_000 });
  const { replies, items } = shop.run([
    stageImportCommand(requestIdInSession(0), 0, editRows(30, { delta: -1, supplied: 1 })),
    commitCommand(1),
  ]);
  assert.deepEqual([replies.map(({ kind }) => kind), items], [["import", "refused"], []]);
});

test("an import that edits a product's existing variants does not count them twice towards the limit on variants", () => {
  const count = requestLimits.variantsPerProduct - 1;
  const product = { name: "Air" };
  const shop = openShop({ ...goods, items: makeItems(count, { product }) });
  const add = (name: string): ImportRow => ({
    kind: "add-item",
    item: { name, priceMinor: 1, quantity: 0, product },
  });
  assert.equal(
    shop.runOne(stageImportCommand(requestIdInSession(0), 0, [...editRows(5, { product }), add("Last")]))
      .kind,
    "import",
  );
  assert.equal(shop.runOne(stageImportCommand(requestIdInSession(1), 1, [add("One more")])).kind, "refused");
});

test("the estimated work to process an order is higher in a market with many stock locations", () => {
  assert.match(
    validateNewDefinition({ ...marketWithStores, items: makeItems(1_000, { stocks }) })[0]?.problem ?? "",
    /bazaar import/,
  );
  const buy = order(requestIdInSession(0), "buy", named("I0", 1));
  assert.ok(estimateCommandWork(buy, openShop(marketWithStores).market) >= 2 * estimateCommandWork(buy));
});
