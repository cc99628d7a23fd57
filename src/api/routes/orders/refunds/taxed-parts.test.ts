/** On which parts of an order a tax was charged, and so which refunds give it back. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { byDepth } from "../../../../lib/depth.test-support.ts";
import { integerBetween, pick, type Random, seededRandom } from "../../../../lib/random.ts";
import { bodyWithLines, shopFor } from "../../../../processes/frontend/test-support/shop.test-support.ts";

type Shop = Awaited<ReturnType<typeof shopFor>>;

const coatWithPostage = (of?: string) => ({
  name: "Coat",
  quantity: 1,
  adjustments: [
    { kind: "shipping", amountMinor: 595 },
    { kind: "tax", label: "VAT", amountMinor: 1995, included: true, of },
  ],
});

async function returnedVat({ ok }: Shop, order: number): Promise<number> {
  const { returns } = await ok(`POST /orders/${order}/return`, { lines: [{ line: 0, quantity: 1 }] });
  return returns[0].breakdown.taxes[0].amountMinor;
}

async function reportedTaxes({ ok, world }: Shop) {
  const day = new Date(world.market.wallClock).toISOString().slice(0, 10);
  return (await ok(`GET /reports/sales?from=${day}&to=${day}`)).total.taxes;
}

test("one included VAT amount is in the postage too, so it has a taxable amount, and a return keeps the postage's", async (t) => {
  const shop = await shopFor(t);
  await shop.add("Coat", { quantity: 9, priceMinor: 11_900 });
  await shop.ok("POST /orders", coatWithPostage());
  assert.partialDeepStrictEqual(await reportedTaxes(shop), [
    { taxable: { collectedMinor: 10_500, undetermined: 0 } },
  ]);
  assert.equal(await returnedVat(shop, 0), 1900);
});

test("an order of 1.0 keeps its reading of an included tax", async (t) => {
  const shop = await shopFor(t, { replayedRules: 15 });
  await shop.add("Coat", { quantity: 9, priceMinor: 11_900 });
  await shop.ok("POST /orders", coatWithPostage());
  const order = coatWithPostage("order");
  await shop.upgrade();
  assert.equal(await returnedVat(shop, 0), 1995);
  assert.equal(await returnedVat(shop, (await shop.ok("POST /orders", order)).number), 1900);
});

test("only a tax can name the goods or the order, and not beside a line", async (t) => {
  const { refused } = await shopFor(t);
  for (const wrong of [
    { kind: "discount", amountMinor: -1, of: "order" },
    { kind: "tax", amountMinor: 1, of: "goods", line: 0 },
  ])
    await refused("malformed", "POST /orders", { name: "FishCo", quantity: 1, adjustments: [wrong] });
});

test("in drawn orders, each part gives back the tax that a calculator finds in its price", async (t) => {
  const [shop, random] = [await shopFor(t), seededRandom(132)];
  for (let i = 0; i < byDepth(30, 90); i++) {
    const included = random() < 0.6;
    const of = [undefined, "goods", "order"][integerBetween(random, included ? 0 : 1, 2)];
    const statesOnlyAmount = included && random() < 0.5;
    // Two lines, the shipping and a fee. Only an included tax that names no part leaves room for a reduced rate.
    const parts = [{ line: 0 }, { line: 1 }, { of: "shipping" }, { of: "fee" }].map((target, place) => {
      const isOwn = of === undefined && place % 2 === 0 && random() < 0.4;
      const percent = isOwn ? 7 * integerBetween(random, 0, 1) : of === "goods" && place > 1 ? 0 : 19;
      const net = 100 * integerBetween(random, 1, 50);
      const tax = (net * percent) / 100;
      return { target, isOwn, percent, net, tax, price: included ? net + tax : net };
    });
    const [label, covered] = [`VAT ${i}`, parts.filter(({ percent }) => percent === 19)];
    const total = (field: "net" | "tax"): number => covered.reduce((sum, part) => sum + part[field], 0);
    for (const line of [0, 1])
      await shop.add(`item-${i}-${line}`, { quantity: 1, priceMinor: parts[line]?.price });
    const { number } = await shop.ok("POST /orders", {
      ...bodyWithLines({ [`item-${i}-0`]: 1, [`item-${i}-1`]: 1 }),
      adjustments: [
        { kind: "shipping", amountMinor: parts[2]?.price },
        { kind: "fee", amountMinor: parts[3]?.price },
        {
          kind: "tax",
          label,
          included,
          amountMinor: total("tax"),
          ...(statesOnlyAmount ? { taxableMinor: total("net") } : { of }),
        },
        ...parts.flatMap(({ isOwn, target, tax }) =>
          isOwn ? { kind: "tax", label: "reduced", included, amountMinor: tax, ...target } : [],
        ),
      ],
    });
    const first = integerBetween(random, 0, 3);
    for (const { target, net, tax } of [...parts.slice(first), ...parts.slice(0, first)]) {
      const order = await shop.ok(`POST /orders/${number}/refunds`, { refundMinor: net + tax, ...target });
      const taxes: { amountMinor: number }[] = order.refunds.at(-1).breakdown.taxes ?? [];
      assert.equal(
        taxes.reduce((sum, each) => sum + each.amountMinor, 0),
        tax,
        JSON.stringify(order),
      );
    }
    assert.partialDeepStrictEqual(
      await reportedTaxes(shop).then((all) => all.find((each: { label: string }) => each.label === label)),
      {
        taxable: { collectedMinor: total("net"), refundedMinor: total("net"), undetermined: 0 },
        netMinor: 0,
      },
    );
  }
});

const vatIn = ({ taxes }: { taxes?: { label: string; amountMinor: number }[] }): number =>
  taxes?.find(({ label }) => label === "VAT")?.amountMinor ?? 0;

type Price = ReturnType<typeof drawPrice>;

function drawPrice(random: Random, low: number, high: number, percent: number) {
  const units = integerBetween(random, low, high);
  return { net: 100 * units, vat: percent * units, gross: (100 + percent) * units };
}

/** The VAT of these prices, as one entry or as one for each price, forwards or backwards. */
function drawVatEntries(random: Random, prices: Price[]) {
  const taxed = prices.filter(({ vat }) => vat > 0);
  const groups = random() < 0.4 ? [taxed] : taxed.map((price) => [price]);
  return (random() < 0.5 ? groups : groups.toReversed()).map((group) => ({
    amountMinor: group.reduce((sum, { vat }) => sum + vat, 0),
    taxableMinor: group.reduce((sum, { net }) => sum + net, 0),
  }));
}

/** Orders wine, whose price includes a duty, and a glass, with postage. Each refund must give back its price's VAT. */
async function assertVatBesideDuty(shop: Shop, id: number, prices: Price[], vatEntries: object[]) {
  const lines = [`wine-${id}`, `glass-${id}`].map((name) => ({ name, quantity: 1 }));
  for (const [i, { name }] of lines.entries())
    await shop.add(name, { quantity: 1, priceMinor: prices[i]?.gross });
  const adjustments = [
    { kind: "shipping", amountMinor: prices[2]?.gross },
    { kind: "tax", label: "duty", included: true, amountMinor: 10, line: 0 },
    ...vatEntries.map((entry) => ({ kind: "tax", label: "VAT", included: true, ...entry })),
  ];
  const { number } = await shop.ok("POST /orders", { lines, adjustments });
  for (const [i, { gross, vat }] of prices.entries()) {
    const target = i < 2 ? { line: i } : { of: "shipping" };
    const { refunds } = await shop.ok(`POST /orders/${number}/refunds`, { refundMinor: gross, ...target });
    assert.equal(vatIn(refunds.at(-1).breakdown), vat, JSON.stringify({ target, prices, adjustments }));
  }
}

test("in drawn orders, the taxable amount of an included tax tells whether it is in the postage and in a line with a duty", async (t) => {
  const [shop, random] = [await shopFor(t), seededRandom(136)];
  for (let i = 0; i < byDepth(40, 120); i++) {
    const prices = [pick(random, [0, 19]), 19, pick(random, [0, 19])].map((percent) =>
      drawPrice(random, 1, 30, percent),
    );
    const roundedUp = pick(random, [0, 0, 1]);
    const entries = drawVatEntries(random, prices).map((entry, place) => ({
      ...entry,
      taxableMinor: entry.taxableMinor + (place === 0 ? roundedUp : 0),
    }));
    await assertVatBesideDuty(shop, i, prices, entries);
  }
});

test("in drawn orders, an included tax without a taxable amount is in the goods if the other prices are below it", async (t) => {
  const [shop, random] = [await shopFor(t), seededRandom(137)];
  for (let i = 0; i < byDepth(20, 60); i++) {
    const prices = [drawPrice(random, 80, 200, 19), drawPrice(random, 1, 4, 19), drawPrice(random, 1, 9, 0)];
    const entries = drawVatEntries(random, prices).map(({ amountMinor }) => ({ amountMinor }));
    await assertVatBesideDuty(shop, i, prices, entries);
  }
});

const vatEntry = (amountMinor: number, taxableMinor: number) => ({
  kind: "tax",
  label: "VAT",
  included: true,
  amountMinor,
  taxableMinor,
});
const taxOfFirstLine = (amountMinor: number) => ({
  kind: "tax",
  label: "other",
  included: true,
  amountMinor,
  line: 0,
});
const postage = (amountMinor: number) => ({ kind: "shipping", amountMinor });
const discount = (offMinor: number) => ({ kind: "discount", amountMinor: -offMinor });

for (const [what, prices, quantity, adjustments, vatOfFirstLine] of [
  [
    "a taxable amount from before a discount",
    [11_900],
    1,
    [postage(595), discount(11_781), vatEntry(114, 10_500)],
    19,
  ],
  [
    "a gift card and a duty",
    [11_900],
    1,
    [postage(490), discount(2_000), taxOfFirstLine(150), vatEntry(1_900, 10_000)],
    1_900,
  ],
  [
    "a gift card and a reduced rate",
    [10_700, 1_190],
    1,
    [discount(1_000), taxOfFirstLine(700), vatEntry(190, 1_000)],
    0,
  ],
  ["net prices that are rounded per unit", [999], 3, [postage(490), vatEntry(479, 2_520)], 479],
  [
    "an entry of 0 % for the postage",
    [2_380],
    1,
    [postage(490), vatEntry(380, 2_000), vatEntry(0, 490)],
    380,
  ],
  [
    "two entries on one taxable amount",
    [1_180],
    1,
    [postage(490), vatEntry(90, 1_000), vatEntry(90, 1_000)],
    180,
  ],
] as const)
  test(`a return gives back the VAT of its line, in an order with ${what}`, async (t) => {
    const shop = await shopFor(t);
    for (const [i, priceMinor] of prices.entries()) await shop.add(`item-${i}`, { quantity, priceMinor });
    await shop.ok("POST /orders", {
      lines: prices.map((_, i) => ({ name: `item-${i}`, quantity })),
      adjustments,
    });
    const { returns } = await shop.ok("POST /orders/0/return", { lines: [{ line: 0, quantity }] });
    assert.equal(vatIn(returns[0].breakdown), vatOfFirstLine);
  });
