/** On which parts of an order a tax was charged, and so which refunds give it back. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { byDepth } from "../../../../lib/depth.test-support.ts";
import { integerBetween, seededRandom } from "../../../../lib/random.ts";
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

test("an order of 1.0 keeps its reading of an included tax, and the new words wait for the upgrade", async (t) => {
  const shop = await shopFor(t, { rules: 15 });
  await shop.add("Coat", { quantity: 9, priceMinor: 11_900 });
  await shop.ok("POST /orders", coatWithPostage());
  const { id } = await shop.ok("POST /holds", { name: "Coat", quantity: 1 });
  const order = coatWithPostage("order");
  const { adjustments, ...line } = order;
  for (const [request, body] of [
    ["POST /orders", order],
    ["POST /orders/batch", { orders: [line, order] }],
    [`POST /holds/${id}/confirm`, { adjustments }],
    [`POST /holds/${id}/confirm`, { adjustments, ifExpired: "retake" }],
    ["POST /orders/0/exchange", { return: [{ line: 0, quantity: 1 }], lines: [line], adjustments }],
  ] as const)
    await shop.refused("unavailable", request, body);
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

test("in drawn orders, an included tax stays in the goods if the prices without a further tax are too small for it", async (t) => {
  const [shop, random] = [await shopFor(t), seededRandom(136)];
  for (let i = 0; i < byDepth(20, 60); i++) {
    // The wine's price includes a duty besides the VAT. Its VAT alone exceeds the postage, which is free of VAT.
    const hasGlass = random() < 0.5;
    const nets = [integerBetween(random, 50, 90), ...(hasGlass ? [integerBetween(random, 1, 90)] : [])];
    const goods = nets.map((net, line) => ({
      name: `item-${i}-${line}`,
      net: 100 * net,
      vat: 19 * net,
      line,
    }));
    const total = (field: "net" | "vat"): number => goods.reduce((sum, each) => sum + each[field], 0);
    const postage = 100 * integerBetween(random, 1, 9);
    const stated = hasGlass || random() < 0.5 ? { taxableMinor: total("net") } : {};
    for (const { name, net, vat } of goods) await shop.add(name, { quantity: 1, priceMinor: net + vat });
    const { number } = await shop.ok("POST /orders", {
      lines: goods.map(({ name }) => ({ name, quantity: 1 })),
      adjustments: [
        { kind: "shipping", amountMinor: postage },
        { kind: "tax", label: "duty", included: true, amountMinor: 150, line: 0 },
        { kind: "tax", label: "VAT", included: true, amountMinor: total("vat"), ...stated },
      ],
    });
    const refundedVat = async (refund: object): Promise<number> => {
      const { refunds } = await shop.ok(`POST /orders/${number}/refunds`, refund);
      const taxes: { label: string; amountMinor: number }[] = refunds.at(-1).breakdown.taxes ?? [];
      return taxes.find(({ label }) => label === "VAT")?.amountMinor ?? 0;
    };
    assert.equal(await refundedVat({ refundMinor: postage, of: "shipping" }), 0, `order ${number}`);
    for (const { net, vat, line } of goods)
      assert.equal(await refundedVat({ refundMinor: net + vat, line }), vat, `order ${number}, line ${line}`);
  }
});
