import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { testSeed } from "../../../../../scripts/test-seed.ts";
import { byDepth } from "../../../../lib/depth.test-support.ts";
import { integerBetween, seededRandom } from "../../../../lib/random.ts";
import {
  bodyWithLines,
  shopFor,
  submitReversal,
} from "../../../../processes/frontend/test-support/shop.test-support.ts";
import { TableReads } from "../../../http/exports/table-reads.ts";

async function openShop(t: TestContext, options?: Parameters<typeof shopFor>[1]) {
  const shop = await shopFor(t, options);
  for (const name of ["north", "south"]) await shop.ok("POST /locations", { name });
  const locations = [{ name: "north", quantity: 3_000 }];
  await shop.add("Wine", { priceMinor: 8_900, requiresShipping: true, locations, maxPerCustomer: 3_000 });
  await shop.add("Box", { priceMinor: 1_070, quantity: 3_000, uses: [{ name: "Wine", units: 2 }] });
  const adjustments = [
    { kind: "shipping", amountMinor: 690 },
    { kind: "tax", amountMinor: 1_421, line: 0 },
  ];
  const buy = async (): Promise<string> =>
    `/orders/${(await shop.ok("POST /orders", { ...bodyWithLines({ Wine: 2, Box: 2 }), adjustments, customer: "ann" })).number}`;
  return { ...shop, buy };
}

const withoutTimes = (reply: object): object =>
  JSON.parse(JSON.stringify(reply, (key, value) => (/^(at|requestId)$|At$/.test(key) ? "" : value)));
const oneOf = (line: number) => ({ lines: [{ line, quantity: 1 }] });

for (const hasPayments of [false, true])
  test(`${hasPayments ? "with" : "without"} payments, a dry run changes nothing, and answers what the request and the purchase then answer`, async (t) => {
    const { world, send, ok, buy } = await openShop(t);
    const random = seededRandom(testSeed);
    const pick = <T>(...all: T[]): T => all[integerBetween(random, 0, all.length - 1)] as T;
    const unseen = new Set([
      "refunds",
      "return",
      "cancel",
      "refund-too-large",
      "location-not-found",
      "order-fulfilled",
      "write-off-too-large",
      "refunds/correct",
    ]);
    const compare = async (order: string, action: string, body: object): Promise<void> => {
      const before = await ok(`GET ${order}`);
      const dry = await send(`POST ${order}/${action}?dryRun=true`, body);
      assert.deepEqual(await ok(`GET ${order}`), before);
      const real = await send(`POST ${order}/${action}`, body);
      if (real.data) real.data.balance = (await ok(`GET ${order}/purchase`)).balance;
      assert.deepEqual(withoutTimes(dry), withoutTimes(real));
      unseen.delete(dry.error?.reason ?? action);
    };
    // Only the run without payments waits for the rare refusals.
    if (hasPayments) unseen.clear();
    for (let i = 0; i < (unseen.size > 0 ? 200 : byDepth(3, 15, 200)); i++) {
      const order = await buy();
      if (hasPayments) {
        const card = { paid: "provider", reference: `pi_${pick(i, i, i, 0)}` };
        await ok(`POST ${order}/payment`, pick<object>(card, { paid: "elsewhere" }, { paid: "unpaid" }));
        const exchange = { return: oneOf(0).lines, ...bodyWithLines({ Box: 1 }), adjustments: [] };
        if (random() < 0.5) await ok(`POST ${order}/exchange`, exchange);
      }
      for (let step = 0; step < 6; step++) {
        const [refundMinor, refundId] = [pick(500, 1_070, 30_000), pick(1, 2)];
        if (random() < 0.15) await send(`POST ${order}/fulfillments`, oneOf(pick(0, 1)));
        if (random() < 0.2) submitReversal(world, Number(order.split("/").at(-1)), refundId);
        const [action, fields] = pick<[string, object]>(
          ["refunds", { refundMinor, ...pick({}, { line: 0 }, { paidElsewhere: true, reference: "dp_1" }) }],
          ["refunds/correct", { refundId, refundMinor }],
          ["return", { ...oneOf(pick(0, 1)), ...pick({}, { location: pick("SOUTH", "west") }) }],
          ["return", { ...oneOf(pick(0, 1)), restock: false, missingAt: pick("north", "south") }],
          step < 4 ? ["return", { ...oneOf(1), refundMinor }] : ["cancel", { restock: pick(true, false) }],
        );
        await compare(order, action, {
          ...fields,
          ...(random() < 0.3 && { paidElsewhere: pick(true, false) }),
        });
        if (!hasPayments) continue;
        await compare(order, "movements", {
          amountMinor: pick(500, -500),
          method: "cash",
          correction: random() < 0.2,
        });
        if (random() < 0.3)
          await compare(
            order,
            "payment",
            pick<object>(
              { paid: "unpaid" },
              { paid: "provider", reference: `pi_${pick(i, 0, -1)}`, amountMinor: 700 },
            ),
          );
      }
    }
    assert.deepEqual([...unseen], []);
  });

test("a dry run neither stores nor replays an idempotency key, and refuses a missing order", async (t) => {
  const { ok, refused, buy } = await openShop(t);
  const order = await buy();
  const refund = async (dryRun: boolean, refundMinor: number) =>
    (await ok(`POST ${order}/refunds?dryRun=${dryRun}`, { refundMinor }, { "idempotency-key": "one-refund" }))
      .refundedMinor;
  assert.deepEqual([await refund(true, 1), await refund(false, 2), await refund(true, 2)], [1, 2, 4]);
  await refused("order-not-found", "POST /orders/9/cancel?dryRun=true");
});

test("a dry run reads again if a parcel is undone after it has read the items", async (t) => {
  const { ok, buy } = await openShop(t);
  const order = await buy();
  await ok(`POST ${order}/fulfillments`);
  t.mock.method(TableReads.prototype, "locations").mock.mockImplementationOnce(async function (
    this: TableReads,
  ) {
    await ok(`POST ${order}/fulfillments/cancel`, { id: 1 });
    return this.locations();
  });
  assert.equal((await ok(`POST ${order}/cancel?dryRun=true`)).status, "cancelled");
});

test("debts from rules 11 are listed until they are closed, and a refund no longer closes more than it pays", async (t) => {
  const { upgrade, ok, refused, reverse, buy } = await openShop(t, { replayedRules: 11 });
  for (let i = 0; i < 5; i++) {
    await ok(`POST ${await buy()}/return`, oneOf(1));
    await reverse(1, i);
  }
  const warnings = async (...call: Parameters<typeof ok>) => (await ok(...call)).warnings;
  const dropped = /pays 500, but lowers owedMinor by 1070.*other 570/;
  assert.match(`${await warnings("POST /orders/0/refunds", { refundMinor: 500 })}`, dropped);
  await upgrade();
  assert.equal(await warnings("PATCH /orders/0", { metadata: { note: "late" } }), undefined);
  const listed = async () =>
    (await ok("GET /orders?owed=true&uses=Wine&status=filled")).map(
      ({ number }: { number: number }) => number,
    );
  assert.deepEqual(await listed(), [4, 3, 2, 1]);
  for (const query of ["?dryRun=true", ""])
    await refused("field-required", `POST /orders/1/refunds${query}`, { refundMinor: 500 });
  assert.equal(await warnings("POST /orders/2/refunds", { refundMinor: 1_070 }), undefined);
  assert.equal(
    await warnings("POST /orders/3/refunds", { refundMinor: 500, paidElsewhere: false }),
    undefined,
  );
  assert.equal(
    await warnings("POST /orders/4/refunds/correct", { refundId: 1, refundMinor: 500 }),
    undefined,
  );
  assert.deepEqual(await listed(), [3, 1]);
});
