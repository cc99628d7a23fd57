import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { stageImportCommand } from "../../../lab/features/imports/generator.test-support.ts";
import { findItem, idempotencyKeyId, named, order, tick } from "../../app/fixture.test-support.ts";
import { activeHolds } from "../../app/reserved-stock.ts";
import { type Command, latestRules, type Reply } from "../../app/schema.ts";
import { findDelivery } from "../../features/imports/deliveries.ts";
import { importRow } from "../../features/imports/import-rows.ts";
import { areOffersPaused } from "../../features/waiting-lists/pause.ts";
import { waitingListTable } from "../../features/waiting-lists/tables.ts";
import { present } from "../../lib/assert.ts";
import { ByteWriter } from "../../lib/bytes.ts";
import { longTest } from "../../lib/depth.test-support.ts";
import { itemId } from "../../lib/units.ts";
import { stockByLocation } from "../../market/items/item-stock.ts";
import { rowsOf } from "../../market/state/market.ts";
import { ArchivedShop } from "../carry-out/archived-shop.test-support.ts";

let nextIdempotencyKey = 0;
const command = (kind: Command["kind"], fields: object) =>
  ({ kind, id: idempotencyKeyId(nextIdempotencyKey++), ...fields }) as Command;
const item = { kind: "name", name: "Lamp" } as const;
const shippingTerms = { requiresShipping: true } as const;
const holdIdField = (id: number) => ({ hold: [id, 0, 0, 0] });
const holdLimits = { ticks: 600, ticksMax: 600, unitsMax: 99 };
const hold = (id: number, quantity: number, name = "Lamp") =>
  command("hold", { ...holdIdField(id), ...holdLimits, shape: "single", lines: [named(name, quantity)] });
const joinWaitingList = (id: number, quantity: number) =>
  command("join-waiting-list", { ...holdIdField(id), item, quantity, customer: `c${id}`, ticks: 600 });
const confirm = (id: number) => command("confirm-hold", holdIdField(id));
const release = (id: number) => command("release-hold", holdIdField(id));
const buy = (quantity: number, name = "Lamp") =>
  order(idempotencyKeyId(nextIdempotencyKey++), "buy", named(name, quantity));
const ship = (order: number, fields = {}) => command("fulfill", { order, ...fields });
const cancel = (order: number) => command("cancel", { order });
const deliver = (delta: number) => command("edit-item", { item, delta });
const addLocation = (name: string, sells: boolean) => command("add-location", { name, sells });
const move = (quantity: number, from: string, to: string) =>
  command("transfer", { from, to, lines: [{ item, quantity }] });

function importVases(): readonly [stage: Command, commit: Command, apply: Command] {
  const rows = new ByteWriter();
  importRow.write(rows, {
    kind: "add-item",
    item: { name: "Vase", priceMinor: 1, quantity: 5, terms: shippingTerms },
  });
  const about = { import: [9, 9, 9, 9] };
  return [
    command("stage-import", { ...about, part: 0, rows: rows.finish() }),
    command("commit-import", { ...about, parts: 1 }),
    { kind: "apply-import" },
  ];
}

const isSecondPayment = (reply: Reply): boolean =>
  reply.kind === "refused" && reply.refusal.reason === "refund-due" && reply.refusal.cause === "paid-twice";

async function runWithoutRefusals(shop: ArchivedShop, ...commands: Command[]): Promise<void> {
  const refusals = (await shop.run(...commands)).filter(({ kind }) => kind === "refused");
  assert.deepEqual(
    refusals.filter((reply) => !isSecondPayment(reply)),
    [],
  );
}

/** Creates a shop with ten lamps, and runs the commands. */
async function createShopAndRun(t: TestContext, ...commands: Command[]): Promise<ArchivedShop> {
  const shop = await ArchivedShop.create(t, latestRules);
  await runWithoutRefusals(shop, command("edit-item", { item, terms: shippingTerms }), ...commands);
  return shop;
}

async function restoreDroppingCommands(
  t: TestContext,
  kept: Command[],
  dropped: Command[],
  ...undo: string[]
) {
  const shop = await createShopAndRun(t, ...kept);
  const moment = Date.now();
  await runWithoutRefusals(shop, ...dropped);
  const restored = await shop.restore(moment, ...undo);
  assert.deepEqual((await restored.state.store.digest()).problems, []);
  assert.equal(areOffersPaused(restored.state.market), false);
  return restored;
}

/** Summarizes an item's available units at each location, the active holds, and the customers on the waiting list. */
function summarizeStock({ state: { market } }: ArchivedShop, name = "Lamp"): string {
  const free = stockByLocation(present(findItem(market, { kind: "name", name }), name)).filter(
    (at) => at.quantity > 0,
  );
  return [
    ...free.map(({ quantity, location }) => `${quantity} at ${location}`),
    ...Array.from(activeHolds(market).values(), ({ hold }) => `hold ${hold[0]}`),
    ...rowsOf(market, waitingListTable)
      .all()
      .map(({ customer }) => `${customer} waits`),
  ].join(", ");
}

test("a point-in-time restore keeps or drops a delivery's name together with its units", async (t) => {
  const delivery = (name: string, supplied: number): Command[] => [
    stageImportCommand(idempotencyKeyId(nextIdempotencyKey++), 0, [
      { kind: "edit-item", item: { kind: "id", id: itemId(1) }, delta: 5, supplied },
    ]),
    command("commit-import", {
      import: [1, 2, 3, 4],
      parts: 1,
      delivery: { foldedName: name.toLowerCase(), name, contents: [1, 1, 1, 1], units: 5 },
    }),
  ];
  const apply: Command = { kind: "apply-import" };
  const restored = await restoreDroppingCommands(t, delivery("A", 10), [apply, ...delivery("B", 15), apply]);
  await restored.run(apply);
  assert.equal(summarizeStock(restored), "15 at default");
  assert.deepEqual(
    ["a", "b"].map((name) => findDelivery(restored.state.market, name)?.units),
    [5, undefined],
  );
});

test("a point-in-time restore releases a hold whose units were shipped later, even if there is enough stock to keep the hold", async (t) => {
  const oneUnit = { lines: [{ line: 0, quantity: 1 }] };
  const restored = await restoreDroppingCommands(
    t,
    [hold(1, 3), hold(2, 2)],
    [confirm(1), confirm(2), ship(0, oneUnit)],
  );
  assert.equal(summarizeStock(restored), "7 at default, hold 2");
  assert.match(restored.restoreOutput, /released +holds whose units were shipped or removed \(1\)/);
  assert.throws(() => restored.readRestoredFile("archive-notes/warnings/not-carried.json"), /ENOENT/);
});

longTest(
  "when a restore must end holds to cover shipped units, it first ends those that their buyers later gave up",
  async (t) => {
    const pair = { name: "Pair", priceMinor: 1, quantity: 0, hasNoStock: true, uses: [{ item, units: 2 }] };
    const restored = await restoreDroppingCommands(
      t,
      [command("add-item", { item: pair }), hold(1, 2, "Pair"), hold(2, 3), hold(3, 3)],
      [release(1), confirm(2), cancel(0), buy(3, "Pair"), ship(1)],
    );
    assert.equal(summarizeStock(restored), "1 at default, hold 3");
  },
);

longTest(
  "a restore does not offer already shipped units to the waiting list, and removes their recipient from the list",
  async (t) => {
    const restored = await restoreDroppingCommands(
      t,
      [buy(5), hold(1, 5), joinWaitingList(2, 5), joinWaitingList(3, 5)],
      [cancel(0), confirm(1), confirm(2), ship(1), ship(2)],
    );
    assert.equal(summarizeStock(restored), "c3 waits");
  },
);

longTest(
  "a customer keeps their place on the waiting list if a restore withdraws their offer because the units were already shipped",
  async (t) => {
    const restored = await restoreDroppingCommands(
      t,
      [hold(1, 10), joinWaitingList(2, 1), deliver(1)],
      [deliver(50), buy(1), ship(0)],
    );
    assert.equal(summarizeStock(restored), "hold 1, c2 waits");
    assert.match(restored.readRestoredFile("to-check.jsonl"), /"order":0.*written-off-elsewhere/);
  },
);

longTest(
  "if a restore drops a stock transfer, units shipped from its destination are deducted at its source location",
  async (t) => {
    const restored = await restoreDroppingCommands(
      t,
      [addLocation("cellar", false), move(6, "default", "cellar")],
      [addLocation("south", true), move(2, "cellar", "south"), buy(2), ship(0, { location: "south" })],
    );
    assert.equal(summarizeStock(restored), "4 at default, 4 at cellar");
  },
);

longTest(
  "restore --undo does not undo a cancellation if the freed units were shipped to another buyer",
  async (t) => {
    const kept = [buy(4), buy(4), hold(1, 2)];
    const restored = await restoreDroppingCommands(
      t,
      kept,
      [cancel(0), cancel(1), buy(3), ship(2)],
      "cancellations",
    );
    assert.equal(summarizeStock(restored), "1 at default, hold 1");
    assert.match(restored.restoreOutput, /despite --undo.*: 1, such as order 0/);
    assert.match(restored.readRestoredFile("not-carried.jsonl"), /^.*"order":1.*"undone"}\n$/);
  },
);

longTest(
  "a restore deducts shipped units even if an item import was only half uploaded at the restore point",
  async (t) => {
    const [stage, ...others] = importVases();
    assert.equal(
      summarizeStock(await restoreDroppingCommands(t, [stage], [...others, buy(3), ship(0)])),
      "7 at default",
    );
  },
);

longTest(
  "an item import that was committed but not yet applied at the restore point does not put shipped units back in stock",
  async (t) => {
    const [stage, commit, apply] = importVases();
    const restored = await restoreDroppingCommands(t, [stage, commit], [apply, buy(3, "Vase"), ship(0)]);
    assert.equal(summarizeStock(restored, "Vase"), "2 at default");
  },
);

longTest(
  "a restore deducts the units that another restored market has shipped, and counts a shipment that both recorded only once",
  async (t) => {
    const shop = await createShopAndRun(t, buy(3), buy(2));
    const other = await shop.restore();
    await runWithoutRefusals(shop, cancel(0), ship(1, { tracking: "DHL 1" }), hold(1, 8));
    await runWithoutRefusals(other, ship(0), ship(1, { tracking: "DHL 1" }));
    const restored = await shop.restore();
    await restored.run(tick);
    assert.deepEqual(
      [summarizeStock(restored), summarizeStock(await restored.restore())],
      ["5 at default", "5 at default"],
    );
  },
);

const settle = (id: number, reference = "paid") =>
  command("settle-hold", { ...holdIdField(id), reference, searched: Number.MAX_SAFE_INTEGER, recorded: 0 });

/** Returns each command's reply kind or refusal reason, including replies that are replayed for an idempotency key. */
async function runForOutcomes(shop: ArchivedShop, ...commands: Command[]): Promise<string> {
  const text = (reply: Reply): string => {
    if (reply.kind === "replayed" && reply.answer.outcome.kind === "reply")
      return text(reply.answer.outcome.reply as Reply);
    if (reply.kind !== "refused") return reply.kind;
    const { refusal } = reply;
    return refusal.reason === "shipped-before-restore" ? `shipped ${refusal.order}` : refusal.reason;
  };
  return (await shop.run(...commands)).map(text).join(", ");
}

test("retrying the payment for a shipped order that was lost in a restore creates neither a refund nor a new order", async (t) => {
  const payments = () => [settle(1), settle(2), settle(3), settle(4)];
  const restored = await restoreDroppingCommands(
    t,
    [hold(1, 6), hold(2, 1), release(2), hold(4, 1)],
    [hold(3, 1), ...payments(), settle(1, "twice"), settle(3, "twice"), ship(0), ship(1), ship(2)],
  );
  const shipped = "shipped 0, shipped 1, shipped 2";
  for (const shop of [await restored.restore(), restored]) {
    assert.equal(await runForOutcomes(shop, ...payments()), `${shipped}, placed`);
    assert.equal(await runForOutcomes(shop, confirm(1), confirm(2), confirm(3)), shipped);
    assert.equal(
      await runForOutcomes(shop, settle(1, "twice"), settle(3, "twice")),
      "refund-due, refund-due",
    );
    assert.equal(summarizeStock(shop), "1 at default");
  }
});

test("a payment whose order was refunded and then dropped by a restore buys nothing, unless that refund is undone", async (t) => {
  const retries = [settle(1), settle(2), settle(3), buy(1), settle(4), settle(5)];
  const refund = (order: number) => command("refund", { order, refundMinor: 1 });
  const giveBack = command("return-units", { order: 2, lines: [{ line: 0, quantity: 1 }], restock: true });
  const holds = [1, 2, 3, 4, 5].map((id) => hold(id, 1));
  const refunds = [cancel(0), refund(1), giveBack, cancel(3), cancel(4)];
  const restored = await restoreDroppingCommands(t, holds, [...retries, ...refunds], "4");
  const expected = "shipped 0, shipped 1, shipped 2, shipped 3, placed, placed";
  for (const shop of [await restored.restore(undefined, "4"), restored])
    assert.equal(await runForOutcomes(shop, ...retries), expected);
});

longTest(
  "after a restore drops an order that was shipped, a retry of that order is refused unless its shipment was cancelled or undone",
  async (t) => {
    const vase = command("add-item", {
      item: { name: "Vase", priceMinor: 1, quantity: 1, terms: shippingTerms },
    });
    const orders = [buy(1), buy(1, "Vase"), buy(1), buy(1), buy(1)];
    const recall = command("cancel-fulfillment", { order: 2, fulfillment: 1 });
    const restored = await restoreDroppingCommands(
      t,
      [],
      [vase, ...orders, ship(1), ship(0), ship(2), recall, ship(3)],
      "3",
    );
    assert.equal(await runForOutcomes(restored, ...orders), "shipped 0, shipped 1, placed, placed, placed");
  },
);

longTest(
  "retrying a batch of orders that a restore dropped places only the orders that were not shipped",
  async (t) => {
    const orders = [1, 2, 3].flatMap((word) =>
      [0, 1, 2].map((place) => {
        const key = [word, 7, 7, 7] as const;
        return order(
          { kind: "client", key, earlier: [], batch: { place, content: key } },
          "buy",
          named("Lamp", 1),
        );
      }),
    );
    const parcels = [2, 4, 5, 8, 6].map((number) => ship(number));
    const restored = await restoreDroppingCommands(t, orders.slice(0, 1), [...orders.slice(1), ...parcels]);
    assert.equal(
      await runForOutcomes(restored, ...orders),
      "replayed, placed, shipped 2, placed, shipped 4, shipped 5, shipped 6, placed, shipped 8",
    );
  },
);

longTest(
  "if another restored market has shipped an order's units, cancelling the order without restocking keeps them off sale",
  async (t) => {
    const shop = await createShopAndRun(t, hold(1, 10));
    const other = await shop.restore();
    await runWithoutRefusals(shop, settle(1));
    await runWithoutRefusals(other, settle(1), ship(1_000_000));
    const restored = await shop.restore();
    assert.equal(await runForOutcomes(restored, settle(1)), "ordered-before");
    assert.match(
      restored.readRestoredFile("archive-notes/warnings/not-carried.json"),
      /cancel it with .*restock.*false/,
    );
    await runWithoutRefusals(restored, command("cancel", { order: 0, writeOff: true }));
    assert.equal(summarizeStock(restored), "");
  },
);
