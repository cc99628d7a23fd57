/** The law: a restore carries only what took effect. The market's replies say what did. */
import assert from "node:assert/strict";
import { truncateSync } from "node:fs";
import { test } from "node:test";
import { testSeed } from "../../../scripts/test-seed.ts";
import { idempotencyKeyId, named, order } from "../../app/fixture.test-support.ts";
import { type Command, latestRules } from "../../app/schema.ts";
import { accessSettingsOf, apiKeysTable } from "../../features/access/tables.ts";
import { webhooksTable } from "../../features/webhooks/tables.ts";
import { integerBetween, seededRandom } from "../../lib/random.ts";
import { orderNumber, position } from "../../lib/units.ts";
import { rowsOf } from "../../market/state/market.ts";
import { ArchivedShop } from "../carry-out/archived-shop.test-support.ts";

let requests = 0;
const signedBy = (id: number | undefined) => id !== undefined && { by: { key: { id, name: "staff" } } };
/** The key 0 is the operator's token. */
const request = (key = 0) => ({ id: idempotencyKeyId(requests++), ...signedBy(key) });
const revoke = (key: number, by = 0): Command => ({
  kind: "change-key",
  ...request(by),
  key: position(key),
  status: "revoked",
});
const erase = (number: number, by: number | undefined): Command => ({
  kind: "forget-customer",
  customer: `customer-${number}`,
  orders: [orderNumber(number)],
  changes: [],
  ...signedBy(by),
});

async function addKey(shop: ArchivedShop): Promise<number> {
  await shop.run({ kind: "add-key", ...request(), name: "staff", scopes: ["admin"], nonce: [1, 2, 3, 4] });
  return shop.state.market.position;
}

const placeOrders = (shop: ArchivedShop, length: number) =>
  shop.run(
    ...Array.from({ length }, (_, i) => ({
      ...order(request().id, "buy", named("Rope", 1)),
      customer: `customer-${i}`,
    })),
  );

/** Whether each of the first orders has lost its customer. */
async function erasedOrders({ state }: ArchivedShop, length: number): Promise<readonly boolean[]> {
  const found = await state.store.ordersNumbered(Array.from({ length }, (_, i) => orderNumber(i)));
  return found.map((each) => each?.order.customer === undefined);
}

test("a restore repeats what a key did before its revocation, and nothing that it tried afterwards", async (t) => {
  const shop = await ArchivedShop.create(t, latestRules);
  await placeOrders(shop, 2);
  const [key, other] = [await addKey(shop), await addKey(shop)];
  await shop.run({ kind: "add-webhook", ...request(), url: "https://shop.example/" });
  const [moment, webhook] = [Date.now(), shop.state.market.position];
  await shop.run(
    erase(0, key),
    revoke(key),
    erase(1, key),
    revoke(other, key),
    { kind: "set-access", ...request(key), changes: { kind: "private" } },
    { kind: "remove-webhook", ...request(key), webhook },
    { kind: "cancel", ...request(key), order: orderNumber(1) },
  );
  const restored = await shop.restore(moment);
  const { market, store } = restored.state;
  assert.equal(rowsOf(market, apiKeysTable).get(other)?.status, "suspended");
  assert.equal(accessSettingsOf(market).kind, "open");
  assert.equal(rowsOf(market, webhooksTable).size, 1);
  assert.equal((await store.order(orderNumber(1)))?.cancellation, undefined);
  assert.deepEqual(await erasedOrders(restored, 2), [true, false]);
});

test("among drawn changes of keys and access, a restore repeats exactly the accepted erasures", async (t) => {
  const [shop, random, count] = [await ArchivedShop.create(t, latestRules), seededRandom(testSeed), 30];
  await placeOrders(shop, count);
  let key = await addKey(shop);
  const moment = Date.now();
  const accepted: boolean[] = [];
  for (let i = 0; i < count; i++) {
    if (random() < 0.3) key = await addKey(shop);
    const commands: Command[] = [
      { kind: "set-access", ...request(), changes: { kind: random() < 0.5 ? "open" : "private" } },
    ];
    if (random() < 0.3) commands.push(revoke(key));
    const at = integerBetween(random, 0, commands.length);
    const replies = await shop.run(...commands.toSpliced(at, 0, erase(i, random() < 0.6 ? key : undefined)));
    accepted.push(replies[at]?.kind !== "refused");
    // The restore replays no entry before the newest full copy.
    if (i === count / 2) await shop.takeFullCopy();
  }
  assert.deepEqual(await erasedOrders(await shop.restore(moment), count), accepted);
});

test("a restore repeats no erasure that a refund prevented, and refuses none that the market accepted", async (t) => {
  const shop = await ArchivedShop.create(t, latestRules);
  await placeOrders(shop, 3);
  const refund = (number: number): Command => ({
    kind: "refund",
    ...request(),
    order: orderNumber(number),
    refundMinor: 1,
  });
  const eraseIfFinished = (number: number) => ({ ...erase(number, 0), ifFinished: { linkedOrders: [] } });
  await shop.run(refund(0), refund(1), refund(2));
  const moment = Date.now();
  // A restore drops a program's outcomes, so order 1's refund is unpaid again afterwards.
  await shop.run({
    kind: "record-payout",
    ...request(),
    order: orderNumber(1),
    purchase: [],
    outcome: "settled",
    amountMinor: 0,
  });
  const replies = await shop.run(eraseIfFinished(0), eraseIfFinished(1), erase(2, 0));
  assert.deepEqual(
    replies.map(({ kind }) => kind),
    ["refused", "done", "done"],
  );
  assert.deepEqual(await erasedOrders(await shop.restore(moment), 3), [false, true, true]);
});

test("a restore repeats an erasure whose key was added during a gap in the archive", async (t) => {
  const shop = await ArchivedShop.create(t, latestRules);
  await placeOrders(shop, 1);
  const [moment, key] = [Date.now(), await addKey(shop)];
  truncateSync(shop.lastSegment, 20);
  await shop.run(erase(0, key));
  await shop.takeFullCopy();
  assert.deepEqual(await erasedOrders(await shop.restore(moment), 1), [true]);
});
