import assert from "node:assert/strict";
import { truncateSync } from "node:fs";
import { test } from "node:test";
import { sales } from "../../app/features.ts";
import { findItem, idempotencyKeyId, named, order, tick } from "../../app/fixture.test-support.ts";
import { endImport } from "../../app/reserved-stock.ts";
import { type Command, latestRules } from "../../app/schema.ts";
import { importRow } from "../../features/imports/import-rows.ts";
import { waitingListTable } from "../../features/waiting-lists/tables.ts";
import { salesTable, toPublicSale } from "../../features/waiting-room/tables.ts";
import { webhooksTable } from "../../features/webhooks/tables.ts";
import { ByteWriter } from "../../lib/bytes.ts";
import type { Hash128 } from "../../lib/hash128.ts";
import { itemId, orderNumber, position } from "../../lib/units.ts";
import { bookOf } from "../../market/money/book/book.ts";
import { marketState, rowsOf } from "../../market/state/market.ts";
import { newOrderNumber } from "../../market/state/order-numbers.ts";
import { findAllChanges } from "../../storage/store/all-pages.test-support.ts";
import { ArchivedShop } from "./archived-shop.test-support.ts";

let nextIdempotencyKey = 0;
const newRequestId = () => idempotencyKeyId(nextIdempotencyKey++);
const holdId = (word: number): Hash128 => [word, 0, 0, 0];
const itemNamed = (name: string) => ({ kind: "name", name }) as const;

const buy = (name = "Rope", quantity = 1) => order(newRequestId(), "buy", named(name, quantity));
const cancel = (number: number): Command => ({
  kind: "cancel",
  id: newRequestId(),
  order: orderNumber(number),
});
const addItem = (name: string): Command => ({
  kind: "add-item",
  id: newRequestId(),
  item: { name, priceMinor: 1, quantity: 1 },
});
const deliver = (name: string): Command => ({
  kind: "change-item",
  id: newRequestId(),
  item: itemNamed(name),
  delta: 1,
});
const hold = (word: number, name = "Lamp"): Command => ({
  ...{ kind: "hold", id: newRequestId(), hold: holdId(word), shape: "single", lines: [named(name, 1)] },
  ...{ ticks: 60, ticksMax: 60, unitsMax: 5, customer: `customer-${word}` },
});
const joinWaitingList = (word: number): Command => ({
  ...{ kind: "join-waiting-list", id: newRequestId(), hold: holdId(word), item: itemNamed("Äpfel") },
  ...{ quantity: 1, ticks: 60, customer: `customer-${word}` },
});
const release = (word: number): Command => ({ kind: "release-hold", id: newRequestId(), hold: holdId(word) });
const settle = (word: number): Command => ({
  ...{ kind: "settle-hold", id: newRequestId(), hold: holdId(word), reference: `payment-${word}` },
  ...{ searched: position(0), recorded: position(0) },
});

/** Runs the commands, and returns each one's order number or refusal reason. */
async function runForOutcomes(
  shop: ArchivedShop,
  ...commands: Command[]
): Promise<readonly (number | string)[]> {
  return (await shop.run(...commands)).map((reply) => {
    if (reply.kind === "placed") return reply.order.number;
    return reply.kind === "refused" ? reply.refusal.reason : reply.kind;
  });
}

const kindsInJsonLines = (lines: string): readonly string[] =>
  lines
    .trim()
    .split("\n")
    .map((line) => JSON.parse(line).kind);

test("a point-in-time restore never reuses the number of an order that it drops, and lists all dropped changes in a file", async (t) => {
  const shop = await ArchivedShop.create(t, 8);
  await shop.run(buy());
  const moment = Date.now();
  await shop.run(buy(), hold(1), joinWaitingList(2), deliver("Rope"), addItem("Vase"));
  await shop.run({ kind: "add-webhook", id: newRequestId(), url: "https://shop.example/" });

  const restored = await shop.restore(moment);
  assert.deepEqual(await runForOutcomes(restored, cancel(1), buy(), cancel(1), cancel(1_000_002)), [
    "order-not-found",
    1_000_002,
    "order-not-found",
    "cancelled",
  ]);
  await restored.run(addItem("Vase"));
  assert.equal(findItem(restored.state.market, itemNamed("Vase"))?.id, 5);
  assert.equal(findItem(restored.state.market, { kind: "id", id: itemId(4) })?.terms?.retired, true);
  assert.deepEqual(kindsInJsonLines(restored.readRestoredFile("dropped-changes.jsonl")), [
    "order-placed",
    "hold-made",
    "waiting-list-joined",
    "item-changed",
    "item-added",
  ]);
  assert.deepEqual(kindsInJsonLines(restored.readRestoredFile("dropped-commands.jsonl")), ["add-webhook"]);
  assert.match(restored.restoreOutput, /hold made: 1.*dropped-changes.jsonl/);
  assert.deepEqual((await restored.state.store.digest()).problems, []);
});

test("a point-in-time restore keeps a webhook's newest URL, and pauses it", async (t) => {
  const shop = await ArchivedShop.create(t, 11);
  await shop.run({ kind: "add-webhook", id: newRequestId(), url: "https://shop.example/" });
  const [moment, webhook, url] = [Date.now(), shop.state.market.position, "https://moved.example/"];
  await shop.run({ kind: "adopt-rules", version: 12 });
  await shop.run({ kind: "move-webhook", id: newRequestId(), webhook, url });
  await shop.run({ kind: "add-webhook", id: newRequestId(), url: "https://later.example/" });
  await shop.run({ kind: "remove-webhook", id: newRequestId(), webhook: shop.state.market.position });
  const restored = await shop.restore(moment);
  const { market } = restored.state;
  assert.deepEqual(kindsInJsonLines(restored.readRestoredFile("dropped-commands.jsonl")), [
    "add-webhook",
    "remove-webhook",
  ]);
  assert.partialDeepStrictEqual(rowsOf(market, webhooksTable).all(), [{ url, failure: { isFinal: true } }]);
});

for (const [rules, afterRestore] of [
  [8, 9],
  [9, 9],
  [latestRules - 1, latestRules - 1],
] as const)
  test(`a restore leaves rules ${rules} at ${afterRestore}, the lowest that can skip numbers`, async (t) => {
    const shop = await ArchivedShop.create(t, rules);
    const moment = Date.now();
    await shop.run(deliver("Rope"));
    assert.equal((await shop.restore(moment)).state.market.rules.version, afterRestore);
  });

test("a restore during an import skips the numbers that the archive may lack", async (t) => {
  const shop = await ArchivedShop.create(t, latestRules);
  const writer = new ByteWriter();
  importRow.write(writer, { kind: "add-item", item: { name: "Vase", priceMinor: 1, quantity: 1 } });
  const rows = writer.finish();
  await shop.run({ kind: "stage-import", id: newRequestId(), import: holdId(1), part: 0, rows });
  await shop.run({ kind: "commit-import", id: newRequestId(), import: holdId(1), parts: 1 });
  const { market } = (await shop.restore()).state;
  assert.ok(endImport(market)[Symbol.iterator]().next().value, "the import is unfinished");
  assert.equal(newOrderNumber(market), 1_000_000);
});

for (const [rules, afterRestore] of [
  [8, "notice"],
  [latestRules, "warning"],
] as const)
  test(`under rules version ${rules}, a sale that was paused automatically during a restore is reported as a ${afterRestore}`, async (t) => {
    const severities = ({ state }: ArchivedShop) =>
      sales.paused(state.market).map(({ severity = "warning" }) => severity);
    const change = (name: string, state: "running" | "paused"): Command => ({
      kind: "change-sale",
      id: newRequestId(),
      name,
      state,
    });
    const shop = await ArchivedShop.create(t, rules);
    const terms = { products: [], admissionSeconds: 60, nonce: holdId(1), seedHash: "0" };
    for (const name of ["Rope", "Lamp"])
      await shop.run({ kind: "create-sale", id: newRequestId(), name, items: [name], ...terms });
    await shop.run(change("Rope", "paused"));
    assert.deepEqual(severities(shop), ["notice"]);

    const restored = await (await shop.restore()).restore();
    const { market } = restored.state;
    assert.deepEqual(severities(restored), ["notice", afterRestore]);
    for (const sale of rowsOf(market, salesTable).all())
      assert.equal(toPublicSale(market, sale).state, "paused");
    await restored.run(change("Lamp", "running"), change("Lamp", "paused"));
    assert.deepEqual(severities(restored), ["notice", "notice"]);
  });

test("a late payment that must be refunded is still reported as `refund-due` after a point-in-time restore", async (t) => {
  const shop = await ArchivedShop.create(t, latestRules);
  const [active, ended, waiting, later, ofLaterItem] = [1, 2, 3, 4, 5] as const;
  const all = [active, ended, waiting, later, ofLaterItem];
  const refunds = all.map(() => "refund-due");
  await shop.run(hold(active), hold(ended), release(ended), joinWaitingList(waiting));
  const moment = Date.now();
  await shop.run(tick, addItem("Vase"), hold(later), hold(ofLaterItem, "Vase"), deliver("Äpfel"));
  await shop.run(...all.map(release), buy("Lamp", 10), buy("Vase"), buy("Äpfel"));
  assert.deepEqual(await runForOutcomes(shop, ...all.map(settle)), refunds);

  const restored = await shop.restore(moment);
  const { market, store } = restored.state;
  assert.deepEqual(await runForOutcomes(restored, ...all.map(settle)), refunds);
  assert.deepEqual(
    await runForOutcomes(restored, { kind: "confirm-hold", id: newRequestId(), hold: holdId(active) }),
    ["hold-released"],
  );
  assert.equal(findItem(market, itemNamed("Lamp"))?.quantity, 10);
  assert.equal(rowsOf(market, waitingListTable).size, 0);
  const recorded = await findAllChanges(store, { key: holdId(later), through: market.position, limit: 9 });
  assert.match(JSON.stringify(recorded), /refund-due.*payment-4/, "it is found when the hold is forgotten");
  assert.deepEqual((await store.digest()).problems, []);
  assert.deepEqual(await runForOutcomes(await restored.restore(), ...all.map(settle)), refunds);
});

test("after a restore, wrong and duplicate payments are still refused, and the correct payment confirms the hold", async (t) => {
  const shop = await ArchivedShop.create(t, latestRules);
  const [active, ended, later] = [1, 2, 3] as const;
  const payAll = (values: object) => [active, ended, later].map((word) => ({ ...settle(word), ...values }));
  await shop.run(hold(active), hold(ended), release(ended));
  const moment = Date.now();
  await shop.run(tick, hold(later), ...payAll({ reference: "short", totalMinor: 1 }));
  await shop.run(...payAll({}), ...payAll({ reference: "second" }));

  const restored = await (await shop.restore(moment)).restore();
  assert.deepEqual(
    await runForOutcomes(restored, ...payAll({ reference: "short" })),
    Array(3).fill("hold-changed"),
  );
  assert.deepEqual(
    await runForOutcomes(restored, ...payAll({ reference: "second" })),
    Array(3).fill("refund-due"),
  );
  assert.deepEqual(await runForOutcomes(restored, ...payAll({})), [2_000_003, 2_000_004, "hold-not-found"]);
  const { market, store } = restored.state;
  const recorded = await findAllChanges(store, { key: holdId(later), through: market.position, limit: 9 });
  assert.deepEqual(JSON.stringify(recorded).match(/short|second/g), ["short", "second"]);
  assert.deepEqual((await store.digest()).problems, []);
});

test("a point-in-time restore neither reuses order numbers nor brings back erased customers, even if a later archive file is damaged", async (t) => {
  const shop = await ArchivedShop.create(t, latestRules);
  const moment = Date.now();
  await shop.run(hold(1), release(1), { ...buy("Lamp", 10), customer: "customer-1" }, settle(1));
  const changes = Array.from({ length: shop.state.market.position }, (_, i) => position(i + 1));
  await shop.run(buy(), buy(), buy());
  truncateSync(shop.lastSegment, 20);
  await shop.run(buy(), addItem("Vase"), {
    kind: "forget-customer",
    customer: "customer-1",
    orders: [orderNumber(0)],
    changes,
  });

  const restored = await shop.restore(moment);
  assert.deepEqual(await runForOutcomes(restored, buy(), settle(1)), [1_001_002, "refund-due"]);
  assert.equal(restored.state.market.items.length, 4);
  assert.deepEqual(kindsInJsonLines(restored.readRestoredFile("dropped-commands.jsonl")), [
    "place",
    "add-item",
  ]);
  const files = ["orders.csv", "changes.jsonl", "commands.jsonl"].map((name) =>
    restored.readRestoredFile(`dropped-${name}`),
  );
  assert.doesNotMatch(JSON.stringify([files, marketState(restored.state.market)]), /customer-1|payment-1/);
});

test("a second restore does not reuse order numbers issued after the first restore, and still knows which refunds are due", async (t) => {
  const original = await ArchivedShop.create(t, latestRules);
  await original.run(hold(1));
  const moment = Date.now();
  await original.run(buy());
  const first = await original.restore(moment);
  const begun = Date.now();
  assert.deepEqual(await runForOutcomes(first, release(1), buy("Lamp", 10), settle(1)), [
    "hold",
    1_000_001,
    "refund-due",
  ]);
  assert.deepEqual(await runForOutcomes(await first.restore(begun), buy(), settle(1)), [
    2_000_002,
    "refund-due",
  ]);
  const again = await original.restore();
  assert.deepEqual(await runForOutcomes(again, buy(), settle(1)), [3_000_003, "refund-due"]);
  assert.match(again.restoreOutput, /shares this market's history up to position \d+\./);
});

test("a point-in-time restore warns if it makes hidden items visible again", async (t) => {
  const shop = await ArchivedShop.create(t, latestRules);
  const hide = (name: string): Command => ({
    kind: "edit-item",
    id: newRequestId(),
    item: itemNamed(name),
    terms: { hidden: true },
  });
  await shop.run(hide("Lamp"));
  const moment = Date.now();
  await shop.run(hide("Rope"), addItem("Later"), hide("Later"));
  assert.match((await shop.restore(moment)).restoreOutput, /visible again: 1, such as "Rope"/);
});

test("a point-in-time restore repeats the erasure of a purchase that names no customer", async (t) => {
  const shop = await ArchivedShop.create(t, latestRules);
  await shop.run({ ...buy(), reference: "kept" }, { ...buy(), reference: "erased" });
  const [moment, ownerless] = [Date.now(), [shop.state.market.position]];
  await shop.run({ kind: "forget-customer", customer: "", orders: [orderNumber(1)], changes: [], ownerless });
  const { store } = (await shop.restore(moment)).state;
  const orders = await Promise.all([0, 1].map((number) => store.order(orderNumber(number))));
  assert.deepEqual(
    orders.map((state) => state?.order.reference),
    ["kept", undefined],
  );
});

test("a payment that an order shared before a restore dropped it is unchecked, until staff have looked", async (t) => {
  const shop = await ArchivedShop.create(t, latestRules);
  const paidWith = (reference: string) => ({ ...buy(), reference, customer: reference });
  const correct = (number: number, reference: string): Command => ({
    ...{ kind: "set-payment", id: newRequestId(), order: orderNumber(number), paid: "provider", reference },
    ...{ purchase: [], sharers: [] },
  });
  await shop.run(
    ...Array.from({ length: 7 }, () => deliver("Rope")),
    ...["plain", "erased", "own"].map(paidWith),
  );
  const moment = Date.now();
  await shop.run(...["plain", "erased", "own"].map(paidWith), cancel(0), correct(5, "other"));
  await shop.run({
    kind: "forget-customer",
    customer: "erased",
    orders: [1, 4].map(orderNumber),
    changes: [],
  });
  const restored = await shop.restore(moment);
  const sharing = async (): Promise<readonly string[]> =>
    (await restored.state.store.ordersNumbered([0, 1, 2].map(orderNumber))).map((state) => {
      return bookOf({ states: state ? [state] : [], missingOrders: [] }).stop ?? "payable";
    });
  assert.deepEqual(await sharing(), ["unchecked", "unchecked", "payable"]);
  const context = { orders: [orderNumber(0)], isShared: false };
  await restored.run({
    kind: "resume-purchase",
    id: idempotencyKeyId(9_001),
    order: orderNumber(0),
    context,
  });
  assert.deepEqual(await sharing(), ["payable", "unchecked", "payable"]);
});

test("a restore does not repeat an erasure that was refused because of a refused payment", async (t) => {
  const shop = await ArchivedShop.create(t, latestRules);
  await shop.run({ ...hold(1), customer: "ann" } as Command, release(1), buy("Lamp", 10), settle(1));
  const changes = Array.from({ length: shop.state.market.position }, (_, i) => position(i + 1));
  const moment = Date.now();
  const ifFinished = { linkedOrders: [] };
  const [reply] = await shop.run({
    kind: "forget-customer",
    customer: "ann",
    orders: [],
    changes,
    ifFinished,
  });
  assert.equal(reply?.kind, "refused");

  const { market, store } = (await shop.restore(moment)).state;
  const recorded = await findAllChanges(store, { key: holdId(1), through: market.position, limit: 9 });
  assert.match(JSON.stringify(recorded), /payment-1/);
});
