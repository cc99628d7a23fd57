import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { goods, idempotencyKeyId, named, openShop } from "../../app/fixture.test-support.ts";
import type { Command } from "../../app/schema.ts";
import { itemId } from "../../lib/units.ts";

const names = ["Mug", "Bowl"];
const limits = { hold: [1, 0, 0, 0], unitsMax: 99 };
const byId = (i: number) => ({ kind: "id", id: itemId(i + 1) });

function shopWithHold(rules?: number) {
  const shop = openShop(
    { ...goods, items: names.map((name) => ({ name, priceMinor: 5, quantity: 4 })) },
    rules,
  );
  const send = (kind: Command["kind"], body: object) =>
    shop.runOne({ kind, id: idempotencyKeyId(shop.market.position), ...body } as Command);
  const lines = names.map((name) => named(name, 2));
  assert.equal(
    send("hold", { ...limits, shape: "lines", lines, ticks: 60, ticksMax: 60, customer: "ann" }).kind,
    "hold",
  );
  return send;
}

test("after any renames, the names that a hold shows have the same effect as their ids", async () => {
  const step = fc.record({
    renamed: fc.nat(1),
    priceMinor: fc.constantFrom(5, 6),
    terms: fc.record({ maxPerOrder: fc.integer({ min: 3, max: 6 }) }),
    deltas: fc.array(fc.integer({ min: -1, max: 2 }), { maxLength: 3 }),
  });
  const property = fc.property(fc.array(step, { minLength: 1, maxLength: 5 }), (steps) => {
    const [withNames, withIds] = [shopWithHold(), shopWithHold()];
    let shown: readonly { id: number; name: string; quantity: number }[] = names.map((name, i) => ({
      id: i + 1,
      name,
      quantity: 2,
    }));
    for (const [n, { renamed, deltas, ...edit }] of steps.entries()) {
      for (const send of [withNames, withIds])
        assert.partialDeepStrictEqual(
          send("edit-item", { item: byId(renamed), texts: { name: `Cup ${n}` }, ...edit }),
          { item: { name: `Cup ${n}`, ...edit } },
        );
      const wanted = shown.map((line, i) => ({
        ...line,
        quantity: Math.max(1, line.quantity + (deltas[i] ?? 0)),
      }));
      const reply = withNames("change-hold", {
        ...limits,
        lines: wanted.map(({ name, quantity }) => named(name.toUpperCase(), quantity)),
      });
      const lines = wanted.map(({ id, quantity }) => ({ item: byId(id - 1), quantity }));
      assert.deepEqual(reply, withIds("change-hold", { ...limits, lines }));
      if (reply.kind === "hold") shown = reply.hold.lines;
    }
  });
  await fc.assert(property, { numRuns: 40 });
});

test("a former name is unknown under rules 11, and means the new item once one has taken it", () => {
  for (const [rules, expected] of [
    [11, { refusal: { reason: "item-not-found" } }],
    [12, { hold: { lines: [{ id: 1, name: "Mug", quantity: 1 }] } }],
  ] as const) {
    const send = shopWithHold(rules);
    const change = () => send("change-hold", { ...limits, lines: [named("Mug", 1)] });
    send("edit-item", { item: byId(0), texts: { name: "Cup" } });
    assert.partialDeepStrictEqual(change(), expected);
    send("add-item", { item: { name: "Mug", priceMinor: 5, quantity: 4 } });
    assert.partialDeepStrictEqual(change(), { hold: { lines: [{ id: 3 }] } });
  }
});

test("a former name does not bypass a sale's queue", () => {
  const send = shopWithHold();
  send("edit-item", { item: byId(0), texts: { name: "Cup" } });
  send("create-sale", {
    name: "drop",
    items: ["Cup"],
    products: [],
    admissionSeconds: 10,
    nonce: [1, 2, 3, 4],
    seedHash: "00",
  });
  assert.partialDeepStrictEqual(send("change-hold", { ...limits, lines: [named("Mug", 3)] }), {
    refusal: { reason: "not-admitted" },
  });
});

test("an exchange takes an offer by the name that the offer shows", () => {
  const send = shopWithHold();
  const offer = [2, 0, 0, 0];
  send("place", { side: "buy", shape: "single", lines: [named("Mug", 2)], customer: "bob" });
  send("join-waiting-list", { item: byId(0), quantity: 1, customer: "bob", hold: offer, ticks: 30 });
  send("change-item", { item: byId(0), delta: 1 });
  send("edit-item", { item: byId(0), texts: { name: "Cup" } });
  const returned = { lines: [{ line: 0, quantity: 1 }], restock: false };
  assert.equal(
    send("exchange", { order: 0, returned, shape: "single", lines: [named("Mug", 1)], offer }).kind,
    "placed",
  );
});
