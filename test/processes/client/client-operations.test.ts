/** Tests the client library's administrative methods against a real market. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { BazaarClient } from "../../../src/client/client.ts";
import { choosePort } from "../../../src/lib/net/choose-port.test-support.ts";
import { registerCleanup, startMarket } from "../market.test-support.ts";

test("the typed client manages webhooks, ships orders and imports items", async (t) => {
  const market = await startMarket(t, { standalone: true, words: ["--allow-private-webhooks"] });
  const client = new BazaarClient({ url: market.url });
  registerCleanup(t, () => client.close());
  // Nothing listens on this port.
  const url = `http://127.0.0.1:${await choosePort()}/`;
  const added = await client.addWebhook(url);
  assert.ok(added.kind === "changed" && added.webhook.secret?.startsWith("whsec_"));
  const { id } = added.webhook;
  assert.partialDeepStrictEqual(await client.webhooks(), [{ id, url, secret: undefined }]);
  assert.equal((await client.resumeWebhook(id)).kind, "changed");
  const rotated = await client.rotateWebhook(id, { overlapSeconds: 60 });
  assert.ok(rotated.kind === "changed" && rotated.webhook.secret?.startsWith("whsec_"));
  assert.notEqual(rotated.webhook.secret, added.webhook.secret);
  assert.partialDeepStrictEqual(await client.moveWebhook(id, `${url}b`), { webhook: { id, url: `${url}b` } });
  assert.partialDeepStrictEqual(await client.removeWebhook(id), { kind: "changed", webhook: { dropped: 0 } });
  assert.deepEqual(await client.webhooks(), []);
  for (const call of ["removeWebhook", "resumeWebhook", "rotateWebhook"] as const) {
    const missing = await client[call](7);
    assert.ok(missing.kind === "refused" && missing.reason === "webhook-not-found");
  }

  await client.changeItemDefaults({ requiresShipping: true });
  assert.deepEqual(await client.itemDefaults(), { requiresShipping: true });
  await client.addItem({ name: "Hoodie", priceMinor: 2_500, quantity: 5 });
  const basket = await client.hold({ name: "Hoodie", quantity: 2 });
  assert.ok(basket.kind === "held");
  const metadata = { cart: "7" };
  assert.partialDeepStrictEqual(await client.changeHold(basket.hold.id, { metadata }), {
    hold: { metadata },
  });
  await client.confirmHold(basket.hold.id);
  const after = client.position;
  const parcel = { lines: [{ line: 0, quantity: 1 }], tracking: "DHL 1" };
  assert.partialDeepStrictEqual(await client.fulfillOrder(0, parcel), {
    order: {
      metadata,
      fulfillment: "partial",
      fulfillments: [parcel],
      lines: [{ fulfilled: 1, unfulfilled: 1 }],
    },
  });
  assert.partialDeepStrictEqual(await client.returnUnits(0, { lines: parcel.lines }), {
    reason: "return-ambiguous",
    line: 0,
    fulfilled: 1,
    unfulfilled: 1,
  });
  await client.changeTracking(0, { id: 1, tracking: "UPS 2" });
  await client.cancelFulfillment(0, { id: 1 });
  await client.changeItem("Hoodie", { onHand: 4, expected: 5 });
  assert.partialDeepStrictEqual((await client.changes({ after })).changes, [
    { kind: "order-fulfilled", fulfillment: { number: 0, ...parcel }, stock: [{ committed: -1 }] },
    { kind: "tracking-changed", fulfillment: { number: 0, id: 1, tracking: "UPS 2" } },
    { kind: "fulfillment-cancelled", fulfillment: { number: 0, id: 1 } },
    { kind: "item-changed", counted: true, item: { committed: 2, onHand: 4 } },
  ]);

  const file = "name;sku;price;quantity\nKäse;K;3,50;12\n";
  assert.partialDeepStrictEqual(await client.importItems(file, { dryRun: true, similar: "new" }), {
    kind: "imported",
    added: 1,
  });
  assert.partialDeepStrictEqual(await client.importItems(file, { similar: "new" }), {
    kind: "imported",
    added: 1,
    problems: [],
  });
  assert.partialDeepStrictEqual(await client.importItems(file), { added: 0, unchanged: 1 });
  await client.addLocation({ name: "north" });
  const bytes = Buffer.from("name;sku;price;quantity\nMüsli;M;2,50;7\n", "latin1");
  assert.partialDeepStrictEqual(
    await client.importItems(bytes, { location: "north", encoding: "windows-1252" }),
    {
      format: "table",
      skipped: 0,
      addedLocations: [],
    },
  );
  assert.partialDeepStrictEqual(await client.item("Müsli"), {
    item: { locations: [{ name: "north", quantity: 7 }] },
  });
  assert.equal((await client.importItems("name\n\n")).kind, "refused");

  const hoodie = { name: "Hoodie", quantity: 1 };
  assert.partialDeepStrictEqual(await client.order({ ...hoodie, paid: "unpaid", dryRun: true }), {
    order: { number: 1, balance: { owedBy: "buyer", amountMinor: 2_500 } },
  });
  const swap = { return: [{ line: 0, quantity: 1 }], lines: [{ name: "Käse", quantity: 1 }] };
  for (const dryRun of [true, false])
    assert.partialDeepStrictEqual(await client.exchange(0, { ...swap, dryRun }), {
      order: { number: 1, exchange: { differenceMinor: -2_150 } },
    });
});
