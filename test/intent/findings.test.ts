/** Regression tests for command sequences that random histories reach too rarely. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { stageImportCommand } from "../../lab/features/imports/generator.test-support.ts";
import { goods, idempotencyKeyId, named, openShop } from "../../src/app/fixture.test-support.ts";
import type { Command } from "../../src/app/schema.ts";
import type { ImportRow } from "../../src/features/imports/import-rows.ts";
import { itemId } from "../../src/lib/units.ts";

const itemReference = (id: number) => ({ kind: "id", id: itemId(id) }) as const;
const [shoe, sock, set] = [itemReference(1), itemReference(2), itemReference(3)];
const product = { name: "Runner" };
const sale = {
  name: "drop",
  items: [],
  products: ["Runner"],
  admissionSeconds: 10,
  nonce: [1, 2, 3, 4],
  seedHash: "00",
};
const hold = { hold: [1, 1, 1, 1], shape: "single", ticks: 9, ticksMax: 9, unitsMax: 9 };

function openShoeShop(rules?: number) {
  const stock = { priceMinor: 1, quantity: 5 };
  const items = [{ name: "Shoe", product }, { name: "Sock" }, { name: "Set" }];
  const shop = openShop({ ...goods, items: items.map((each) => ({ ...each, ...stock })) }, rules);
  const send = (kind: Command["kind"], fields: object) =>
    shop.runOne({ kind, ...fields, id: idempotencyKeyId(shop.market.position) } as Command);
  const accept: typeof send = (kind, fields) => {
    const reply = send(kind, fields);
    assert.notEqual(reply.kind, "refused");
    return reply;
  };
  return {
    shop,
    send,
    accept,
    payLate() {
      accept("release-hold", hold);
      return send("settle-hold", { hold: hold.hold, searched: 0, recorded: 0, version: 2 });
    },
    importRows(...rows: readonly ImportRow[]) {
      const part = stageImportCommand(idempotencyKeyId(0), 0, rows);
      accept("stage-import", part);
      return send("commit-import", { import: part.import, parts: 1 });
    },
  };
}

for (const [name, history] of [
  ["Shoe", "shrank during the sale"],
  ["Sock", "has an item that joined the sale"],
] as const)
  test(`a late payment for a released hold cannot bypass a sale's queue, even if the hold ${history}`, () => {
    const { accept, payLate } = openShoeShop();
    accept("hold", { ...hold, lines: [named(name, 2)] });
    accept("create-sale", sale);
    accept("change-hold", { ...hold, lines: [named(name, name === "Shoe" ? 1 : 3)] });
    accept("edit-item", { item: sock, product });
    assert.partialDeepStrictEqual(payLate(), { refusal: { reason: "refund-due", cause: "not-admitted" } });
  });

test("a buyer admitted to a sale under rules version 8 can still pay late after the market upgrades to rules version 9", () => {
  const { shop, accept, send } = openShoeShop(8);
  accept("create-sale", sale);
  shop.runOne({
    kind: "admit",
    steps: [{ sale: shop.market.position, below: 2, count: 1, hasQueue: true, frontends: [] }],
  });
  const admission = { sale: sale.nonce, customer: "ann", arrival: 0, lot: 1 };
  accept("hold", { ...hold, lines: [named("Shoe", 1)], customer: "ann", admission });
  accept("release-hold", hold);
  shop.runOne({ kind: "adopt-rules", version: 9 });
  assert.equal(send("settle-hold", { hold: hold.hold, searched: 0, recorded: 0 }).kind, "placed");
});

test("an import that would remove a product's purchase limit by replacing all its variants is refused", () => {
  const { accept, importRows } = openShoeShop();
  const terms = { maxPerCustomer: 1 };
  accept("edit-product", { product: product.name, terms });
  const reply = importRows(
    { kind: "edit-item", item: shoe, product: null, terms },
    { kind: "edit-item", item: sock, product },
  );
  assert.partialDeepStrictEqual(reply, { refusal: { name: "Sock", why: "loses-terms" } });
});

test("an import is refused if one of its rows would take a bundle out of a sale, even if a later row would put it back", () => {
  const { accept, importRows } = openShoeShop();
  accept("edit-item", { item: set, uses: [{ item: shoe, units: 1 }] });
  accept("create-sale", sale);
  const reply = importRows(
    { kind: "edit-item", item: set, uses: [{ item: sock, units: 1 }] },
    { kind: "edit-item", item: sock, product },
  );
  assert.partialDeepStrictEqual(reply, { refusal: { name: "Set", why: "leaves-sale" } });
});

test("purchases of a variant count towards its product's limit, even if the variant was added while the limit was temporarily off", () => {
  const { send, accept } = openShoeShop();
  const limit = (maxPerCustomer: number | null) =>
    accept("edit-product", { product: product.name, terms: { maxPerCustomer } });
  const order = { side: "buy", shape: "single", customer: "ann", lines: [named("Sock", 1)] };
  limit(1);
  limit(null);
  accept("edit-item", { item: sock, product });
  accept("place", order);
  limit(1);
  assert.partialDeepStrictEqual(send("place", order), { refusal: { reason: "customer-limit" } });
});
