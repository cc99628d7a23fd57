import assert from "node:assert/strict";
import { test } from "node:test";
import { isDeepStrictEqual } from "node:util";
import { byDepth } from "../../../../lib/depth.test-support.ts";
import { integerBetween, pick, seededRandom } from "../../../../lib/random.ts";
import { shopFor } from "../../../../processes/frontend/test-support/shop.test-support.ts";
import { addKey, buyerTokenHeaders, localTokenHeaders } from "../../access/access.test-support.ts";

type Shop = Awaited<ReturnType<typeof shopFor>>;

const loggedWarnings = ({ world }: Shop): string[] =>
  world.events.flatMap((event) => (event.kind === "warning" ? event.message : []));

/** Refunds each line, and returns the taxes that came back with it. */
async function taxesOfLines({ ok }: Shop, number: number, lineCount: number): Promise<unknown[]> {
  const taxes = [];
  for (let line = 0; line < lineCount; line++) {
    const { returns } = await ok(`POST /orders/${number}/return`, { lines: [{ line, quantity: 1 }] });
    taxes.push(
      returns.at(-1).breakdown?.taxes?.filter(({ amountMinor }: { amountMinor: number }) => amountMinor),
    );
  }
  return taxes;
}

test("in drawn orders, a tax that names no part gets a warning exactly if it is not refunded like one on the goods", async (t) => {
  const [shop, random] = [await shopFor(t), seededRandom(136)];
  const prices = [0, 4_000, 11_900, 23_800];
  for (const priceMinor of prices) await shop.add(`at-${priceMinor}`, { quantity: 999, priceMinor });
  const seen = new Set<boolean>();
  for (let i = 0; i < byDepth(40, 200); i++) {
    const ordered = prices.filter((price) => price === 11_900 || random() < 0.5);
    const lines = ordered.map((price) => ({ name: `at-${price}`, quantity: 1 }));
    const others = [
      { kind: "shipping", amountMinor: pick(random, [0, 595]) },
      { kind: "fee", amountMinor: 238 },
      { kind: "discount", amountMinor: -2_000 },
      { kind: "tax", label: "duty", included: true, amountMinor: 90, line: lines.length - 1 },
      { kind: "tax", label: "postal", included: true, amountMinor: 0, of: "shipping" },
    ].filter(() => random() < 0.4);
    const amountMinor = integerBetween(random, 1_000, 3_000);
    const goodsMinor = ordered.reduce((sum, price) => sum + price);
    const taxableMinor = pick(random, [undefined, goodsMinor - amountMinor, goodsMinor + 595 - amountMinor]);
    const vat = { kind: "tax", label: "VAT", included: true, amountMinor, taxableMinor };
    const unnamed = await shop.ok("POST /orders", { lines, adjustments: [...others, vat] });
    const named = await shop.ok("POST /orders", { lines, adjustments: [...others, { ...vat, of: "goods" }] });
    const differs = !isDeepStrictEqual(
      await taxesOfLines(shop, unnamed.number, lines.length),
      await taxesOfLines(shop, named.number, lines.length),
    );
    assert.equal(unnamed.warnings !== undefined, differs, JSON.stringify(unnamed));
    assert.equal(named.warnings, undefined);
    seen.add(differs);
  }
  assert.equal(seen.size, 2);
});

test("every way to place an order warns of such a tax, the log does so once, and later replies do not", async (t) => {
  const shop = await shopFor(t, { replayedRules: 15 });
  await shop.add("Coat", { quantity: 9, priceMinor: 11_900 });
  const line = { name: "Coat", quantity: 1 };
  const adjustments = [
    { kind: "shipping", amountMinor: 595 },
    { kind: "tax", amountMinor: 1_900, included: true },
  ];
  assert.equal((await shop.ok("POST /orders", { ...line, adjustments })).warnings, undefined);
  await shop.upgrade();
  const { id } = await shop.ok("POST /holds", line);
  const returned = [{ line: 0, quantity: 1 }];
  const replies = [
    await shop.ok("POST /orders", { ...line, adjustments }),
    (await shop.ok("POST /orders/batch", { orders: [{ ...line, adjustments }] }))[0].data,
    await shop.ok(`POST /holds/${id}/confirm`, { adjustments, reference: "pi_1", ifExpired: "retake" }),
    await shop.ok("POST /orders/0/exchange", { return: returned, lines: [line], adjustments }),
  ];

  assert.match(loggedWarnings(shop).join(), /Send "of": "goods"/);
  for (const { warnings } of replies) assert.deepEqual(warnings, loggedWarnings(shop));
  assert.equal((await shop.ok("POST /orders/1/return", { lines: returned })).warnings, undefined);
});

test("a confirmation warns if its order does not take the reference that a buyer gave the hold", async (t) => {
  const shop = await shopFor(t);
  await shop.add("Tea", { quantity: 4 });
  const ben = await buyerTokenHeaders(await addKey(shop.world, "site", "checkout"), "ben");
  const confirm = async (holder: Record<string, string>, body = {}) => {
    const { id } = await shop.ok("POST /holds", { name: "Tea", quantity: 1, reference: "cart" }, holder);
    return (await shop.ok(`POST /holds/${id}/confirm`, body, localTokenHeaders)).warnings;
  };
  assert.equal(await confirm(localTokenHeaders), undefined);
  assert.equal(await confirm(ben, { reference: "pi_ben" }), undefined);
  assert.deepEqual(await confirm(ben), loggedWarnings(shop));
  assert.match(loggedWarnings(shop).join(), /"holdReference"/);

  const { id } = await shop.ok("POST /holds", { name: "Tea", quantity: 1, reference: "cart" }, ben);
  const { number } = await shop.ok(`POST /holds/${id}/confirm`, {}, localTokenHeaders);
  await shop.ok(
    `POST /orders/${number}/payment`,
    { paid: "provider", reference: "pi_late" },
    localTokenHeaders,
  );
  const late = { reference: "pi_late", ifExpired: "retake" };
  assert.equal((await shop.ok(`POST /holds/${id}/confirm`, late, localTokenHeaders)).warnings, undefined);
});
