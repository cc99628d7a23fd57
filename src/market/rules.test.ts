/**
 * The behaviour of rules version 1 must never change, because databases are rebuilt from logs that were written
 * under it. So the expectations for version 1 in this file must never be changed.
 */

import assert from "node:assert/strict";
import { test } from "node:test";
import { goods, named, openShop, order, requestIdInSession, tick } from "../app/fixture.test-support.ts";
import { type Command, encodeCommand, latestRules, rulesOf, schema } from "../app/schema.ts";
import { orderNumber } from "../lib/units.ts";
import { marketState } from "./state/market.ts";
import { encodeState } from "./state/state-codec.ts";

const cancelFirstOrder = (sequence: number) =>
  ({ kind: "cancel", id: requestIdInSession(sequence), order: orderNumber(0) }) as const;

test("a cancellation that lifts the stock above its maximum is refused under rules version 1, and accepted under version 2", () => {
  const shop = openShop({ ...goods, maxQuantity: 50 }, 1);
  shop.run([
    order(requestIdInSession(0), "buy", named("Rope", 5)),
    order(requestIdInSession(1), "sell", named("Rope", 5)),
  ]);
  const refused = shop.runOne(cancelFirstOrder(2));
  assert.deepEqual(refused.kind === "refused" && refused.refusal, {
    reason: "max-quantity-exceeded",
    line: 0,
    id: 2,
    name: "Rope",
    requested: 5,
    available: 0,
  });
  shop.runOne({ kind: "adopt-rules", version: 2 });
  assert.equal(shop.runOne(cancelFirstOrder(3)).kind, "cancelled");
  // Repeating the refused request still returns its stored refusal.
  assert.equal(shop.runOne(cancelFirstOrder(2)).kind, "replayed");
});

test("an order stores the item's name as the caller spelt it under rules version 1, and its canonical spelling from version 2 on", () => {
  const shop = openShop(goods, 1);
  const buy = order(requestIdInSession(0), "buy", named("LAMP", 1));
  shop.run([buy, { kind: "adopt-rules", version: 2 }, { ...buy, id: requestIdInSession(1) }]);
  assert.deepEqual(
    shop.orders.map(({ lines }) => lines[0]?.name),
    ["LAMP", "Lamp"],
  );
});

test("a command that adopts an older rules version has no effect", () => {
  const shop = openShop();
  shop.run([tick, { kind: "adopt-rules", version: 1 }]);
  assert.equal(shop.market.rules.version, latestRules);
  assert.equal(shop.market.earlierKeysUntil, 0);
});

test("rules version 1 still has the limits that it was released with, and newer rules do not apply to older versions", () => {
  const released = {
    version: 1,
    answerLifetimeTicks: 2_592_000,
    sessionsMax: 10_000,
    sessionAnswersMax: 1_000_000,
    idleCheckTicks: 3_600,
    itemsMax: 100_000,
    stockMax: 1_000_000_000_000,
    totalMinorMax: 9_007_199_254_740_991,
    hashEveryCommands: 1_024,
    hashesKept: 16,
    cancellationMayExceedMaximum: false,
    ordersUseCanonicalNames: false,
    cleansReferencedNames: false,
    keysCoverBatches: false,
    keepsJournal: false,
    activeHoldLinesMax: 0,
    endedHoldTicks: 86_400,
    endedHoldLinesMax: 100_000,
    expiredLinesPerCommand: 500,
    releasedLinesPerCommand: 2_000,
    reportsHeldUnits: false,
    erasesNotesOfCommands: false,
    purchaseCountsMax: 250_000,
    purchaseCountsKept: Number.POSITIVE_INFINITY,
    comparesCustomerKeys: false,
    clockStepMsMax: Number.POSITIVE_INFINITY,
    importBytesMax: 0,
    importRemovalsMax: 5_000,
    importIdleTicks: 10,
    importRemovalCharactersMax: 2_000_000,
    importCharactersPerCommand: 100_000,
    webhooksMax: 0,
    webhookClaimTicks: 15,
    webhookRetryTicks: 259_200,
  };
  const newer = Object.entries(rulesOf(1)).filter(([name]) => !(name in released));
  assert.deepEqual(rulesOf(1), { ...released, ...Object.fromEntries(newer) });
  for (const [name, value] of newer) assert.notEqual(value, true, name);
  for (let version = 2; version <= 8; version++)
    assert.partialDeepStrictEqual(rulesOf(version), Object.fromEntries(newer));
});

test("under rules version 1, the command that creates a market and the market's state keep their original encodings", () => {
  const found = encodeCommand({ kind: "found", rules: 1, definition: { ...goods, items: [] } });
  assert.equal(Buffer.from(found).toString("hex").slice(0, 4), "033b");
  const [bytes] = encodeState(schema, marketState(openShop(goods, 1).market), 100_000);
  assert.equal(bytes?.[0], 2);
});

test("each kind of request still hashes to the value that release 0.3 stored with its idempotency key", () => {
  const line = named("Lamp", 1);
  const fields = {
    ...{
      ...line,
      id: requestIdInSession(0),
      side: "buy",
      shape: "single",
      lines: [line],
      customer: "ann",
      order: 0,
    },
    ...{
      hold: [1, 2, 3, 4],
      ticks: 9,
      ticksMax: 9,
      unitsMax: 9,
      searched: 1,
      recorded: 1,
      scopes: ["admin"],
    },
    ...{
      name: "drop",
      items: ["Lamp"],
      products: [],
      admissionSeconds: 10,
      nonce: [1, 2, 3, 4],
      seedHash: "00",
    },
  };
  const firstWords = {
    place: 1614862295,
    cancel: 1884556125,
    hold: 554893078,
    "change-hold": 391104961,
    "extend-hold": 1243580762,
    "confirm-hold": 3094549024,
    "release-hold": 3627906941,
    "settle-hold": 4263997,
    "join-waiting-list": 3910059096,
    "create-sale": 4186415090,
    "add-key": 26608676,
  };
  for (const [kind, word] of Object.entries(firstWords))
    assert.equal(schema.bodyHash({ ...fields, kind } as Command)[0], word, kind);
});
