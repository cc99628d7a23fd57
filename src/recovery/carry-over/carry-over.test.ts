import assert from "node:assert/strict";
import { rmSync, truncateSync } from "node:fs";
import { type TestContext, test } from "node:test";
import * as fc from "fast-check";
import { testSeed } from "../../../scripts/test-seed.ts";
import { renderChangePage } from "../../api/http/pages/render-change-page.ts";
import { findItem, idempotencyKeyId, named, order, tick } from "../../app/fixture.test-support.ts";
import { type Command, latestRules } from "../../app/schema.ts";
import { parseChanges } from "../../client/parse-changes.ts";
import { present } from "../../lib/assert.ts";
import { byDepth, longTest } from "../../lib/depth.test-support.ts";
import { orderNumber, position } from "../../lib/units.ts";
import { fulfillmentStateOf } from "../../market/changes/order-units.ts";
import { createRenderer } from "../../market/changes/renderer.ts";
import { movementsOf } from "../../market/money/legacy/older-records.ts";
import { paidElsewhereTotal, refundedTotal, refundSteps } from "../../market/money/order-amounts.ts";
import { currentDigest, referenceDigest, statedAmount } from "../../market/money/order-payment.ts";
import { withBreakdowns } from "../../market/money/refund-breakdown.ts";
import { isFromRestore, isIrreversible } from "../../storage/archive/reading/irreversible.ts";
import { readChangesAfter } from "../../storage/archive/reading/newest-state.ts";
import { writeAcceptedLoss } from "../../storage/archive/shipping/accepted.ts";
import { ArchivedShop } from "../carry-out/archived-shop.test-support.ts";

let nextIdempotencyKey = 0;
const command = (kind: Command["kind"], fields: object) =>
  ({ kind, id: idempotencyKeyId(nextIdempotencyKey++), ...fields }) as Command;
const lamp = { kind: "name", name: "Lamp" } as const;
const oneUnit = { lines: [{ line: 0, quantity: 1 }] };
const buy = (): Command => ({
  ...order(idempotencyKeyId(nextIdempotencyKey++), "buy", named("Lamp", 2)),
  customer: "ann",
});
const ship = (order: number, fields = {}) => command("fulfill", { order, ...fields });
const cancel = (order: number) => command("cancel", { order });
const returnUnits = (order: number, fields = {}) =>
  command("return-units", { order, ...oneUnit, restock: true, ...fields });
const refund = (order: number, refundMinor: number, fields = {}) =>
  command("refund", { order, refundMinor, ...fields });
const notCarriedWarningFile = "archive-notes/warnings/not-carried.json";

/**
 * Creates a shop with orders 0 to 2, each for two lamps and a total of 1,000. Four lamps remain in stock. Also returns
 * the current time, to restore to.
 */
async function createShopWithOrders(
  t: TestContext,
  rules: number = latestRules,
): Promise<readonly [ArchivedShop, moment: number]> {
  const shop = await ArchivedShop.create(t, rules);
  await shop.run(
    command("edit-item", { item: lamp, terms: { requiresShipping: true } }),
    buy(),
    buy(),
    buy(),
  );
  return [shop, Date.now()];
}

const readOrderState = async ({ state }: ArchivedShop, number: number) =>
  present((await state.store.ordersNumbered([orderNumber(number)]))[0], "the order");

/** Summarizes the status and refunded amount of orders 0 to 2, and the number of lamps in stock. */
async function summarizeOrders(shop: ArchivedShop): Promise<string> {
  assert.deepEqual((await shop.state.store.digest()).problems, []);
  const states = await Promise.all([0, 1, 2].map((number) => readOrderState(shop, number)));
  const texts = states.map(
    (state) => `${state.cancellation ? "cancelled" : fulfillmentStateOf(state)} ${refundedTotal(state)}`,
  );
  return `${texts.join(", ")}; ${findItem(shop.state.market, lamp)?.quantity} free`;
}

const readNotCarried = (shop: ArchivedShop): readonly string[] =>
  shop
    .readRestoredFile("not-carried.jsonl")
    .trim()
    .split("\n")
    .map((line) => JSON.parse(line))
    .map(({ order, kind, reason }) => `${order} ${kind} ${reason}`);

async function readChangeFeed({ state }: ArchivedShop, after = 0) {
  const page = await state.store.changes({
    after: position(after),
    through: state.market.position,
    limit: 99,
  });
  return parseChanges(JSON.parse(renderChangePage(createRenderer("USD", 2), page)).data);
}

test("shipments and refunds made after the restore point stay recorded, so no order is shipped or refunded twice", async (t) => {
  const [shop, moment] = await createShopWithOrders(t);
  const shared = shop.state.market.position;
  await shop.run(ship(0, { tracking: "DHL 1" }), cancel(1), refund(2, 400), buy(), ship(3));
  const restored = await shop.restore(moment);
  assert.equal(await summarizeOrders(restored), "fulfilled 0, cancelled 1000, unfulfilled 400; 4 free");
  assert.match(
    restored.restoreOutput,
    /were shipped: 1, such as order 3.*refunds: 1\).*--undo cancellations/s,
  );
  assert.throws(() => restored.readRestoredFile(notCarriedWarningFile), /ENOENT/);
  const replies = await restored.run(ship(0), ship(1), refund(2, 1_000));
  assert.deepEqual(
    replies.map((reply) => reply.kind === "refused" && reply.refusal.reason),
    ["nothing-to-fulfill", "already-cancelled", "refund-too-large"],
  );
  assert.deepEqual(
    (await readChangeFeed(restored, shared))
      .slice(0, -1)
      .map((each) => each.kind === "change-carried" && { ...each.original, at: each.at, stock: each.stock }),
    (await readChangeFeed(shop, shared))
      .slice(0, 3)
      .map(({ id: _, ...original }, number) => ({ ...original, number })),
  );
  await restored.run(tick, ship(2));
  const isNewSale: boolean[] = [];
  for await (const row of readChangesAfter(restored.state, shared))
    isNewSale.push(row.changes.some(isIrreversible) && !isFromRestore(row));
  assert.deepEqual(isNewSale, [false, false, false, false, true]);
});

longTest(
  "if a restore drops a shipped order, the shipped units are deducted from the stock exactly once, unless they were returned",
  async (t) => {
    const [shop, moment] = await createShopWithOrders(t);
    const free = async (restored: ArchivedShop) => (await summarizeOrders(restored)).split("; ")[1];
    await shop.run(buy(), ship(3), returnUnits(3), returnUnits(3, { restock: false }));
    await shop.run(buy(), ship(4), command("cancel-fulfillment", { order: 4, fulfillment: 1 }));
    const first = await shop.restore(moment);
    assert.equal(await free(first), "3 free");
    assert.match(first.restoreOutput, /written off shipped units that no restored order accounts for \(1\)/);
    await first.run(buy(), ship(1_000_005, oneUnit));
    await shop.run(tick);
    assert.equal(await free(await first.restore()), "1 free");
    assert.equal(await free(await shop.restore(moment)), "2 free", "a relative's parcel counts too");
    assert.equal(await free(await shop.restore(moment, "3", first.origin.cluster)), "4 free");
  },
);

longTest(
  "a restore stores a warning if the stock is too low to deduct the units shipped for a dropped order",
  async (t) => {
    const [shop, moment] = await createShopWithOrders(t);
    await shop.run(command("edit-item", { item: lamp, delta: 2 }), buy(), buy(), buy());
    await shop.run(ship(3, oneUnit), ship(4), ship(5));
    const restored = await shop.restore(moment);
    assert.match(await summarizeOrders(restored), /; 0 free/);
    assert.deepEqual(readNotCarried(restored), ["5 order-fulfilled not-written-off"]);
    assert.match(restored.readRestoredFile(notCarriedWarningFile), /such as order 5/);
  },
);

test("a restore does not report missing log entries if the archive's latest full backup is more recent than its last log entry", async (t) => {
  const [shop] = await createShopWithOrders(t);
  await shop.run(tick);
  rmSync(shop.lastSegment);
  await shop.takeFullCopy();
  assert.match(
    (await shop.restore()).restoreOutput,
    /^archive .*\n+full copy .* newer than the archived log/,
  );
});

test("a shipment, return or refund made after the restore point is not applied twice when it is retried on the restored market", async (t) => {
  const [shop, moment] = await createShopWithOrders(t);
  const requests = [ship(0, oneUnit), returnUnits(1), refund(2, 100)];
  await shop.run(...requests);
  const first = await shop.restore(moment);
  for (const restored of [first, await first.restore(), await shop.restore(moment)]) {
    const replies = await restored.run(...requests, { ...requests[2], refundMinor: 7 } as Command);
    assert.equal(replies.map(({ kind }) => kind).join(), "replayed,replayed,replayed,key-reused");
    assert.equal(await summarizeOrders(restored), "partial 0, unfulfilled 500, unfulfilled 100; 5 free");
  }
});

longTest(
  "if two related markets each accept a refund under the same idempotency key, a later restore applies both refunds",
  async (t) => {
    const [shop, moment] = await createShopWithOrders(t);
    const other = await shop.restore(moment);
    const [twice, partial] = [refund(0, 100), refund(1, 700)];
    await shop.run(twice, refund(1, 700));
    await other.run(twice, partial);
    const restored = await shop.restore(moment);
    assert.equal((await restored.run(twice, partial)).map(({ kind }) => kind).join(), "replayed,key-reused");
    assert.match(await summarizeOrders(restored), /^unfulfilled 200, unfulfilled 1000,/);
  },
);

longTest(
  "a restore warns about a refund that two related markets both recorded, and counts it twice until one copy is reversed",
  async (t) => {
    const [shop, moment] = await createShopWithOrders(t);
    await shop.run(refund(1, 50));
    const other = await shop.restore(moment);
    await shop.run(refund(0, 100));
    await other.run(refund(0, 100), refund(1, 50));
    const restored = await shop.restore();
    assert.match(await summarizeOrders(restored), /^unfulfilled 200, unfulfilled 100,/);
    assert.match(
      restored.readRestoredFile(notCarriedWarningFile),
      /same one twice: 1, such as order 0.*to-check.jsonl/s,
    );
    await restored.run(command("reverse-refund", { order: 0, refundId: 2 }));
    assert.match(await summarizeOrders(await restored.restore()), /^unfulfilled 100, unfulfilled 100,/);
  },
);

longTest(
  "a restore warns that shipments and refunds are unknown if another market in the archive has a log but no full copy",
  async (t) => {
    const [shop, moment] = await createShopWithOrders(t);
    const other = await shop.restore(moment);
    await other.run(refund(0, 100));
    for await (const key of other.objects.list("copies/")) await other.objects.delete(key);
    assert.match(
      (await shop.restore(moment)).restoreOutput,
      /no usable full copy.*repeat that copy's shipments and refunds/,
    );
  },
);

longTest(
  "if a restore re-applies refunds under new ids, a re-applied reversal still reverses the right refund",
  async (t) => {
    const [shop, moment] = await createShopWithOrders(t);
    const reverse = (order: number, refundId: number) => command("reverse-refund", { order, refundId });
    await shop.run(returnUnits(0), refund(0, 400), refund(0, 40, { line: 0 }), reverse(0, 2));
    await shop.run(cancel(1), reverse(1, 1), refund(1, 900));
    const restored = await shop.restore(moment, "returns");
    assert.equal(await summarizeOrders(restored), "unfulfilled 40, cancelled 900, unfulfilled 0; 6 free");
    assert.deepEqual(readNotCarried(restored), ["0 units-returned undone"]);
    assert.partialDeepStrictEqual(await readChangeFeed(restored), [
      { original: { refund: { number: 0, line: 0 } } },
      { original: { reversal: { number: 0, refundId: 1, refundMinor: 400 } } },
    ]);
  },
);

longTest(
  "changes dropped with restore --undo stay dropped in later restores, even if another restored market has copies of them",
  async (t) => {
    const [shop, moment] = await createShopWithOrders(t);
    await shop.run(cancel(0), refund(1, 100), refund(2, 400));
    const attempt = await shop.restore(moment);
    const restored = await shop.restore(moment, "cancellations,1");
    assert.deepEqual(readNotCarried(restored), ["0 order-cancelled undone", "1 order-refunded undone"]);
    assert.match(restored.restoreOutput, /again because of --undo: 2, such as order 0/);
    assert.throws(() => restored.readRestoredFile(notCarriedWarningFile), /ENOENT/);
    await attempt.run(tick);
    await shop.run(refund(2, 50));
    assert.equal(
      await summarizeOrders(await restored.restore()),
      "unfulfilled 0, unfulfilled 0, unfulfilled 450; 4 free",
    );
    await assert.rejects(shop.restore(moment, "cancelations"), /cannot undo "cancelations"/);
  },
);

longTest(
  "a restore re-applies each shipment and refund once, even if several markets in the archive contain it",
  async (t) => {
    const [shop, moment] = await createShopWithOrders(t);
    await shop.run(refund(1, 100));
    const first = await shop.restore(moment);
    await first.run(ship(0, { ...oneUnit, tracking: "mistaken" }), refund(1, 100));
    await shop.run(ship(0, { ...oneUnit, tracking: "real" }));
    const second = await shop.restore();
    await first.run(command("cancel-fulfillment", { order: 0, fulfillment: 1 }));
    for (const restored of [await second.restore(), await shop.restore(moment)]) {
      assert.equal(await summarizeOrders(restored), "partial 0, unfulfilled 200, unfulfilled 0; 4 free");
      assert.match(
        JSON.stringify(await readOrderState(restored, 0)),
        /real.*mistaken.*fulfillment-cancelled.*"id":2/,
      );
    }
  },
);

longTest(
  "if two archived markets changed an order in conflicting ways, a restore applies the compatible changes and warns about the rest",
  async (t) => {
    const [shop, moment] = await createShopWithOrders(t);
    const other = await shop.restore();
    await shop.run(cancel(0), refund(1, 400), ship(2, oneUnit));
    await other.run(ship(0, oneUnit), refund(1, 1_000), ship(2));
    const restored = await shop.restore(moment);
    assert.equal(await summarizeOrders(restored), "fulfilled 1000, unfulfilled 1000, fulfilled 0; 4 free");
    assert.deepEqual(readNotCarried(restored), [
      "1 order-refunded conflict",
      "2 order-fulfilled conflict",
      "0 order-cancelled conflict",
    ]);
    assert.match(restored.readRestoredFile(notCarriedWarningFile), /conflicting changes.*: 3/);
  },
);

longTest(
  "a restore never applies another market's cancellation to a different order that has the same number",
  async (t) => {
    const [shop] = await createShopWithOrders(t);
    const other = await shop.restoreWithoutSkipping();
    await shop.run(buy());
    assert.equal((await other.run(buy(), cancel(3))).at(-1)?.kind, "cancelled");
    assert.equal((await readOrderState(await shop.restore(), 3)).cancellation, undefined);
  },
);

longTest(
  "a restore omits the changes made in a trial restore if --undo names it, or if the operator has accepted losing them",
  async (t) => {
    const [shop] = await createShopWithOrders(t);
    const trial = await shop.restore();
    const { cluster } = trial.origin;
    await trial.run(cancel(0));
    const { index } = trial.state.last;
    await writeAcceptedLoss(shop.objects, cluster, index);
    await trial.run(refund(1, 7));
    assert.equal(
      await summarizeOrders(await shop.restore(undefined, cluster)),
      "unfulfilled 0, unfulfilled 0, unfulfilled 0; 4 free",
    );
    const restored = await shop.restore();
    assert.equal(await summarizeOrders(restored), "unfulfilled 0, unfulfilled 7, unfulfilled 0; 4 free");
    assert.match(restored.restoreOutput, new RegExp(`--undo ${cluster}`));
    assert.deepEqual(restored.origin.restorations[0]?.accepted, {
      [cluster]: index,
      [shop.origin.cluster]: shop.state.last.index,
    });
    assert.equal(
      await summarizeOrders(await shop.restore(undefined, cluster)),
      "unfulfilled 0, unfulfilled 0, unfulfilled 0; 4 free",
      "the copies in another market are left out too",
    );
  },
);

longTest(
  "a restore re-applies a return with its location, refund amount and exchange, even if it undoes the order's shipment",
  async (t) => {
    const [shop, moment] = await createShopWithOrders(t);
    await shop.run(
      command("add-location", { name: "Repair", sells: false }),
      returnUnits(0, { location: "repair", refundMinor: 123 }),
      command("exchange", {
        order: 1,
        returned: { ...oneUnit, restock: false },
        shape: "single",
        lines: [named("Rope", 1)],
      }),
      ship(2),
      returnUnits(2),
    );
    const restored = await shop.restore(moment, "fulfillments");
    assert.equal(
      await summarizeOrders(restored),
      "unfulfilled 123, unfulfilled 500, unfulfilled 500; 5 free",
    );
    assert.equal((await readOrderState(restored, 0)).returns?.[0]?.lines[0]?.location, "Repair");
    assert.equal((await readOrderState(restored, 1)).returns?.[0]?.exchangedFor, 3);
    assert.deepEqual(readNotCarried(restored), ["2 order-fulfilled undone"]);
  },
);

longTest(
  "a restore that re-applies later changes does not bring back the personal data of an erased customer",
  async (t) => {
    const [shop] = await createShopWithOrders(t);
    const other = await shop.restore();
    await other.run(
      ship(0, { tracking: "secret" }),
      refund(0, 1, { reference: "secret", paidElsewhere: true, by: { note: "secret" } }),
    );
    const texts = async () =>
      JSON.stringify(await readChangeFeed(await shop.restore())).match(/secret/g)?.length;
    assert.equal(await texts(), 3);
    await shop.run({ kind: "forget-customer", customer: "ann", orders: [orderNumber(0)], changes: [] });
    assert.equal(await texts(), undefined);
  },
);

longTest("a restore keeps the note of an exchange only if both orders had the same customer", async (t) => {
  const [shop, moment] = await createShopWithOrders(t);
  const exchange = (customer: string) =>
    command("exchange", {
      ...{ order: 0, returned: { ...oneUnit, restock: true }, shape: "single", lines: [named("Rope", 1)] },
      ...{ customer, by: { note: `for ${customer}` } },
    });
  await shop.run(exchange("ann"), exchange("bob"));
  const feed = JSON.stringify(await readChangeFeed(await shop.restore(moment)));
  assert.deepEqual(feed.match(/units-returned|for \w+/g), ["for ann", "units-returned", "units-returned"]);
});

longTest(
  "a restore re-applies the changes before a damaged archive segment, and stores a warning about those after it",
  async (t) => {
    const [shop, moment] = await createShopWithOrders(t);
    await shop.run(ship(0));
    await shop.run(ship(1));
    truncateSync(shop.lastSegment, 20);
    await shop.run(refund(2, 400), buy(), ship(3));
    const restored = await shop.restore(moment);
    assert.equal(await summarizeOrders(restored), "fulfilled 0, unfulfilled 0, unfulfilled 0; 4 free");
    assert.deepEqual(readNotCarried(restored), ["2 refund beyond-damage"]);
    assert.match(restored.readRestoredFile(notCarriedWarningFile), /could not be read.*such as order 2/);
  },
);

longTest(
  "a restore re-applies a shipment with its corrected tracking number, from the same location if that still has the stock",
  async (t) => {
    const [shop] = await createShopWithOrders(t);
    const deliver = () => command("edit-item", { item: lamp, location: "south", delta: 2 });
    await shop.run(command("add-location", { name: "south", sells: true }), deliver());
    const moment = Date.now();
    await shop.run(
      ship(0, { location: "south", tracking: "mistyped" }),
      command("change-tracking", { order: 0, fulfillment: 1, tracking: "corrected" }),
      deliver(),
      ship(1, { location: "south" }),
    );
    const restored = await shop.restore(moment);
    assert.equal(await summarizeOrders(restored), "fulfilled 0, fulfilled 0, unfulfilled 0; 6 free");
    assert.partialDeepStrictEqual((await readOrderState(restored, 0)).events, [
      { location: "south" },
      { texts: { tracking: "corrected" } },
    ]);
    assert.equal(readNotCarried(restored).length, 1);
  },
);

longTest("a restore re-applies a shipment from the shelf that the pick list had named", async (t) => {
  const [shop] = await createShopWithOrders(t);
  await shop.run(
    command("add-location", { name: "south", sells: true }),
    command("edit-item", { item: lamp, delta: -4 }),
    command("edit-item", { item: lamp, location: "south", delta: 2 }),
    buy(),
    ship(3, { location: "default" }),
  );
  const moment = Date.now();
  await shop.run(ship(2, { ahead: [0, 1] }), ship(1, { ahead: [0] }));
  const restored = await shop.restore(moment);
  assert.equal(await summarizeOrders(restored), "unfulfilled 0, fulfilled 0, fulfilled 0; 0 free");
  assert.partialDeepStrictEqual((await readOrderState(restored, 2)).events, [{ location: "south" }]);
  assert.deepEqual(findItem(restored.state.market, lamp)?.places, findItem(shop.state.market, lamp)?.places);
});

longTest("a restore re-applies a shipment from several shelves, and a write-off at its shelf", async (t) => {
  const [shop] = await createShopWithOrders(t, 10);
  await shop.run(
    command("add-location", { name: "south", sells: true }),
    command("edit-item", { item: lamp, location: "south", delta: 2 }),
    command("place", { side: "buy", shape: "single", lines: [{ item: lamp, quantity: 2 }] }),
  );
  const moment = Date.now();
  const { order } = await readOrderState(await shop.restore(), 3);
  const parts = ["south", "default"].map((location) => ({
    line: 0,
    id: order.lines[0]?.id,
    quantity: 1,
    location,
  }));
  await shop.run({ kind: "adopt-rules", version: latestRules });
  await shop.run(ship(3, { parts }), returnUnits(0, { restock: false, location: "south" }));
  const restored = await shop.restore(moment);
  assert.partialDeepStrictEqual((await readOrderState(restored, 3)).events, [{ parts }]);
  assert.equal((await readOrderState(restored, 0)).returns?.[0]?.lines[0]?.location, "south");
});

longTest(
  "a restore to a moment under rules 10 keeps the amounts and breakdowns of refunds made under later rules",
  async (t) => {
    const shop = await ArchivedShop.create(t, 10);
    await shop.run(
      { ...buy(), adjustments: [{ kind: "shipping", amountMinor: 300 }] } as Command,
      refund(0, 200, { line: 0 }),
    );
    const moment = Date.now();
    await shop.run({ kind: "adopt-rules", version: latestRules }, returnUnits(0));
    await shop.run(command("reverse-refund", { order: 0, refundId: 2 }), refund(0, 400), refund(0, 70));
    const refundsOf = async (market: ArchivedShop) => {
      const state = await readOrderState(market, 0);
      return withBreakdowns(state.order, refundSteps(state)).map(({ refundMinor, breakdown }) => [
        refundMinor,
        breakdown.shippingMinor,
      ]);
    };
    const expected = [
      [200, 0],
      [400, 0],
      [-400, 0],
      [400, 0],
      [70, 30],
    ];
    assert.deepEqual(await refundsOf(shop), expected);
    const restored = await shop.restore(moment);
    assert.deepEqual(await refundsOf(restored), expected);
    assert.deepEqual((await restored.state.store.digest()).problems, []);
  },
);

longTest(
  "a restore to a moment under rules 10 adopts the rules that a write-off at a shelf needs",
  async (t) => {
    const [shop] = await createShopWithOrders(t, 10);
    await shop.run(
      command("add-location", { name: "south", sells: true }),
      command("edit-item", { item: lamp, location: "south", delta: 2 }),
    );
    const moment = Date.now();
    await shop.restore();
    await shop.run({ kind: "adopt-rules", version: latestRules });
    await shop.run(returnUnits(0, { restock: false, location: "south" }));
    const restored = await shop.restore(moment);
    assert.equal((await readOrderState(restored, 0)).returns?.[0]?.lines[0]?.location, "south");
  },
);

longTest("a restore to a moment under rules 10 repeats the undo of a parcel after a return", async (t) => {
  const [shop] = await createShopWithOrders(t, 10);
  await shop.run(ship(0, oneUnit), ship(0, oneUnit), returnUnits(0));
  const moment = Date.now();
  await shop.run({ kind: "adopt-rules", version: latestRules });
  await shop.run(command("cancel-fulfillment", { order: 0, fulfillment: 2 }));
  const summary = await summarizeOrders(await shop.restore(moment));
  assert.equal(summary, "partial 500, unfulfilled 0, unfulfilled 0; 5 free");
});

const correct = (order: number, refundId: number, fields: object) =>
  command("correct-refund", { order, refundId, freedPaidElsewhere: false, ...fields });

/** What a payout program lets the provider keep of order 0. */
async function providerBalance(shop: ArchivedShop): Promise<number> {
  const state = await readOrderState(shop, 0);
  return 1_000 - refundedTotal(state) + paidElsewhereTotal(state);
}

longTest("restores carry marks and corrections once, so that the provider pays nothing twice", async (t) => {
  const [paidElsewhere, refundMinor, refundId] = [fc.boolean(), fc.nat(400), fc.integer({ min: 1, max: 4 })];
  const some = (fields: Record<string, fc.Arbitrary<unknown>>) => fc.record(fields, { requiredKeys: [] });
  const part = fc.constantFrom({}, { line: 0 }, { of: "goods" }, { reference: "dp_1" });
  const request = fc.oneof(
    fc
      .tuple(refundMinor, part, some({ paidElsewhere }))
      .map(([minor, of, mark]) => refund(0, minor, { ...of, ...mark })),
    some({ paidElsewhere, refundMinor }).map((fields) => returnUnits(0, fields)),
    some({ paidElsewhere }).map((mark) => command("cancel", { order: 0, ...mark })),
    refundId.map((id) => command("reverse-refund", { order: 0, refundId: id })),
    {
      weight: 3,
      arbitrary: fc
        .tuple(refundId, part, some({ paidElsewhere, refundMinor, freedPaidElsewhere: paidElsewhere }))
        .map(([id, of, fields]) => correct(0, id, { ...of, ...fields })),
    },
  );
  const refundsOf = async (shop: ArchivedShop) => {
    const state = await readOrderState(shop, 0);
    const steps = withBreakdowns(state.order, refundSteps(state));
    return steps.map((step) => [
      step.at,
      step.allocation,
      step.isPaidElsewhere,
      step.of,
      step.line,
      step.texts?.reference,
    ]);
  };
  const check = async (rules: number, requests: readonly Command[]): Promise<void> => {
    t.mock.timers.reset();
    const [shop] = await createShopWithOrders(t, rules);
    await shop.run(refund(0, 300));
    const [moment, shared] = [Date.now(), shop.state.market.position];
    await shop.run({ kind: "adopt-rules", version: latestRules }, ...requests);
    const first = await shop.restore(moment);
    for (const restored of [first, await first.restore()]) {
      assert.equal(await providerBalance(restored), await providerBalance(shop));
      assert.deepEqual(await refundsOf(restored), await refundsOf(shop));
      assert.throws(() => restored.readRestoredFile(notCarriedWarningFile), /ENOENT/);
      const feed = await readChangeFeed(restored, shared);
      assert.deepEqual(
        feed.filter(({ kind }) => kind !== "change-carried"),
        [],
      );
      assert.equal(new Set(feed.map(({ id }) => id)).size, (await readChangeFeed(shop, shared)).length);
      assert.deepEqual((await restored.state.store.digest()).problems, []);
    }
  };
  const correctionOfFreedMoney = [
    returnUnits(0, { paidElsewhere: true }),
    correct(0, 1, { refundMinor: 30, freedPaidElsewhere: true }),
    correct(0, 4, { refundMinor: 100 }),
    command("cancel", { order: 0, paidElsewhere: true }),
  ];
  await fc.assert(fc.property(fc.constantFrom(latestRules, 11, 10), fc.array(request), check), {
    seed: testSeed,
    numRuns: byDepth(1, 3, 15),
    examples: [[10, correctionOfFreedMoney]],
  });
});

longTest(
  "a restore reports a correction as a conflict only if it has another effect than before",
  async (t) => {
    const [shop, moment] = await createShopWithOrders(t);
    await shop.run(returnUnits(0), refund(0, 400), correct(0, 2, { refundMinor: 40 }));
    await shop.run(refund(1, 400), returnUnits(1), correct(1, 1, { refundMinor: 40 }));
    const restored = await shop.restore(moment, "returns");
    assert.match(await summarizeOrders(restored), /^unfulfilled 40, unfulfilled 40,/);
    assert.deepEqual(readNotCarried(restored), [
      "0 units-returned undone",
      "1 units-returned undone",
      "1 refund-corrected conflict",
    ]);
  },
);

const settle = (order: number, purchase = [order]) => command("settle-by-hand", { order, purchase });
const setPayment = (order: number, reference: string) =>
  command("set-payment", { order, paid: "provider", reference, purchase: [], sharers: [] });

longTest("restores keep a payment's amount, also of an erased order and from before its rules", async (t) => {
  const [shop, moment] = await createShopWithOrders(t, 13);
  const pay = (order: number, amountMinor: number) => ({ ...setPayment(order, `pi_${order}`), amountMinor });
  await shop.run({ kind: "adopt-rules", version: latestRules });
  await shop.run(pay(0, 800), setPayment(0, "pi_right"), pay(1, 800), pay(1, 900), setPayment(2, "pi_2"));
  await shop.run({ kind: "forget-customer", customer: "ann", orders: [orderNumber(1)], changes: [] });
  await shop.restore(moment);
  const restored = await shop.restore(moment);
  const states = await Promise.all([0, 1, 2].map((number) => readOrderState(restored, number)));
  assert.deepEqual(states.map(statedAmount), [800, 900, undefined]);
});

longTest("undoing refunds keeps corrected payments and settlements by hand", async (t) => {
  const [shop, moment] = await createShopWithOrders(t);
  await shop.run(cancel(0), settle(0), setPayment(1, "pi_1"), refund(2, 5), settle(2));
  assert.deepEqual(readNotCarried(await shop.restore(moment, "refunds")), ["2 order-refunded undone"]);
  assert.deepEqual(readNotCarried(await shop.restore(moment, "payments")), [
    "0 purchase-settled undone",
    "1 payment-changed undone",
    "2 purchase-settled undone",
  ]);
});

longTest("restores keep movements with their method, also one that replaced a failed transfer", async (t) => {
  const [shop, moment] = await createShopWithOrders(t);
  const purchase = { purchase: [], sharers: [], blockedPayments: [] };
  const by = { movement: { method: "bank", reference: "RF-1" } } as const;
  for (const order of [0, 1])
    await shop.run(
      setPayment(order, `pi_${order}`),
      refund(order, 50),
      command("record-payout", { order, purchase: [], outcome: "failed", amountMinor: 50, failedMinor: 50 }),
      { ...command("move-money", { order, amountMinor: -50, ...purchase }), by },
    );
  const changes = [shop.state.market.position];
  await shop.run({ kind: "forget-customer", customer: "ann", orders: [orderNumber(1)], changes });
  await shop.restore(moment);
  const restored = await shop.restore(moment);

  for (const number of [0, 1]) {
    const moved = movementsOf(await readOrderState(restored, number));
    assert.partialDeepStrictEqual(moved, [{ amountMinor: -50, insteadMinor: 50 }]);
    assert.equal(moved.length, 1);
  }
  const carried = (await readChangeFeed(restored)).filter(
    (each) => each.kind === "change-carried" && each.original.kind === "money-moved",
  );
  assert.deepEqual(
    carried.map(({ movement }) => movement),
    [by.movement, { method: "bank" }],
  );
  assert.deepEqual(readNotCarried(await shop.restore(moment, "movements")), [
    "0 money-moved undone",
    "1 money-moved undone",
  ]);
});

longTest("a carried settlement is a conflict if it covers a refund that staff did not see", async (t) => {
  const [shop] = await createShopWithOrders(t);
  const returned = { ...oneUnit, restock: true };
  await shop.run(command("exchange", { order: 1, returned, shape: "single", lines: [named("Lamp", 1)] }));
  const moment = Date.now();
  const other = await shop.restore();
  await shop.run(refund(0, 5), refund(3, 5));
  await other.run(settle(0), settle(1, [1, 3]), refund(2, 5), settle(2));
  assert.deepEqual(readNotCarried(await shop.restore(moment)), [
    "0 purchase-settled conflict",
    "1 purchase-settled conflict",
  ]);
});

for (const wasErased of [false, true])
  longTest(
    `another market's changes bring no texts to an order that was erased ${wasErased ? "again" : "by its number"}`,
    async (t) => {
      const [shop] = await createShopWithOrders(t);
      await shop.run(order(idempotencyKeyId(nextIdempotencyKey++), "buy", named("Lamp", 2)));
      const ownerless = [shop.state.market.position];
      const erase: Command = {
        kind: "forget-customer",
        customer: "",
        orders: [orderNumber(3)],
        changes: [],
        ownerless,
      };
      if (wasErased) await shop.run(erase);
      const other = await shop.restore();
      await shop.run(ship(3, { ...oneUnit, tracking: "secret parcel", by: { note: "secret note" } }));
      if (!wasErased) await shop.run(setPayment(3, "secret id"));
      await other.run(tick);
      const moment = Date.now();
      await other.run(erase);
      await other.run(ship(3, { ...oneUnit, tracking: "after the erasure" }));
      for (const restored of [await other.restore(moment), await other.restore()]) {
        const state = await readOrderState(restored, 3);
        let stored = "";
        for await (const row of readChangesAfter(restored.state, position(0))) stored += JSON.stringify(row);
        assert.doesNotMatch(stored, /secret/);
        assert.match(stored, /after the erasure/);
        assert.equal(fulfillmentStateOf(state), "fulfilled");
        assert.equal(currentDigest(state), wasErased ? undefined : referenceDigest("secret id"));
      }
    },
  );

longTest(
  "a restore to before an upgrade keeps the hold of a customer erased since then from being paid",
  async (t) => {
    const [shop] = await createShopWithOrders(t, 16);
    const hold = [1, 2, 3, 4];
    const limits = { ticks: 600, ticksMax: 600, unitsMax: 9 };
    await shop.run(
      command("hold", { hold, shape: "single", lines: [named("Lamp", 1)], customer: "bob", ...limits }),
    );
    const [moment, changes] = [Date.now(), [shop.state.market.position]];
    await shop.run({ kind: "adopt-rules", version: latestRules });
    await shop.run({ kind: "forget-customer", customer: "bob", orders: [], changes });
    const restored = await shop.restore(moment);
    const [reply] = await restored.run(command("confirm-hold", { hold, reference: "pi_9" }));
    assert.partialDeepStrictEqual(reply, { kind: "refused", refusal: { reason: "hold-expired" } });
  },
);
