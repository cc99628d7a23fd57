import assert from "node:assert/strict";
import { findItem, idempotencyKeyId, named, order, tick } from "../../app/fixture.test-support.ts";
import { type Command, latestRules } from "../../app/schema.ts";
import { longTest } from "../../lib/depth.test-support.ts";
import { ArchivedShop } from "../carry-out/archived-shop.test-support.ts";

longTest(
  "a point-in-time restore to before an exchange keeps the return, and the customer's waiting-list offer can be confirmed again",
  async (t) => {
    let keys = 0;
    const command = (kind: Command["kind"], fields: object) =>
      ({ kind, id: idempotencyKeyId(keys++), ...fields }) as Command;
    const item = { kind: "name", name: "Lamp" } as const;
    const offer = [1, 2, 3, 4];
    const shop = await ArchivedShop.create(t, latestRules);
    await shop.run(
      { ...order(idempotencyKeyId(keys++), "buy", named("Lamp", 6)), customer: "ann" },
      command("join-waiting-list", { item, quantity: 5, customer: "ann", hold: offer, ticks: 600 }),
      command("edit-item", { item, delta: 1 }),
      tick,
    );
    const moment = Date.now();
    const returned = { lines: [{ line: 0, quantity: 6 }], restock: true };
    const exchange = command("exchange", {
      order: 0,
      returned,
      shape: "single",
      lines: [named("Lamp", 5)],
      offer,
    });
    assert.partialDeepStrictEqual(await shop.run(exchange), [{ kind: "placed" }]);
    const restored = await shop.restore(moment);
    const withNewKey = { ...exchange, id: idempotencyKeyId(keys++) } as Command;
    assert.partialDeepStrictEqual(
      await restored.run(exchange, withNewKey, command("confirm-hold", { hold: offer })),
      [
        { kind: "key-reused" },
        { refusal: { reason: "return-too-large" } },
        { kind: "placed", order: { number: 1_000_002 } },
      ],
    );
    const lamp = findItem(restored.state.market, item);
    assert.deepEqual([lamp?.quantity, lamp?.held], [6, undefined]);
    assert.deepEqual((await restored.state.store.digest()).problems, []);
  },
);
