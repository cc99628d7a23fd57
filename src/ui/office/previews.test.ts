/** What the office shows before a return, refund, cancellation, correction or exchange is what the market records. */
import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { testSeed } from "../../../scripts/test-seed.ts";
import { byDepth } from "../../lib/depth.test-support.ts";
import { integerBetween, seededRandom } from "../../lib/random.ts";
import { previewExchange, proposeTaxes, readBoughtLines, returnedAmounts } from "./exchange-quote.ts";
import type { FormValues } from "./form-values.ts";
import type { Api } from "./office.ts";
import { lookUpEnteredLines, readQuote } from "./quote.ts";
import { previewRefund, type RefundPreview, type RefundRequest, refundRows } from "./refund-preview.ts";
import { officeFor, taxValues } from "./shop.test-support.ts";
import { taxesInUse } from "./tax-rates.ts";

type Order = Api["Order"];
type Shop = Awaited<ReturnType<typeof officeFor>>;

const prices = {
  Card: 390,
  Poster: 2_900,
  Book: 1_490,
  Pen: 333,
  Gift: 0,
  M: 11_900,
  L: 11_900,
  S: 5_950,
  XL: 23_800,
};

async function openShop(t: TestContext): Promise<Shop> {
  const shop = await officeFor(t);
  for (const [name, priceMinor] of Object.entries(prices)) {
    const variant = name.length < 3 && { product: "Shirt", options: { size: name } };
    await shop.add(name, { priceMinor, quantity: 5_000, ...variant });
  }
  return shop;
}

const vat = (rate: number, amountMinor: number, line?: number): object => ({
  ...{ kind: "tax", label: `VAT ${rate}%`, included: true, amountMinor },
  ...(line !== undefined && { line }),
});
const buy = (
  shop: Shop,
  names: readonly string[],
  adjustments: readonly object[],
  quantity = 1,
): Promise<Order> =>
  shop.ok("POST /orders", { lines: names.map((name) => ({ name, quantity })), adjustments });

/** Previews an exchange with the proposed taxes. It is undefined if the office would ask for a tax. */
async function exchange(
  shop: Shop,
  order: Order,
  asked: RefundRequest,
  names: readonly string[],
  typed: FormValues = {},
): Promise<Awaited<ReturnType<typeof previewExchange>> | undefined> {
  const items = JSON.stringify(names.map((name) => ({ name, units: 1 })));
  const values = { items, keepsDiscount: "on", ...typed };
  const [bought, lines] = [
    await readBoughtLines(shop.request, order),
    await lookUpEnteredLines(shop.request, values),
  ];
  const known = { bought, returned: returnedAmounts(order, bought, asked.lines), values, decimals: 2 };
  for (const line of lines) {
    const taxes = proposeTaxes(line, lines, known, true);
    if (!taxes?.every(({ rate }) => rate)) return undefined;
    Object.assign(values, taxValues(line.id, taxes));
  }
  return previewExchange(shop, order.number, asked, values);
}

const oneOf = (...lines: number[]): RefundRequest => ({
  lines: lines.map((line) => ({ line, quantity: 1 })),
});

test("an exchange computes each tax from a rate that the order shows", async (t) => {
  const shop = await openShop(t);
  const swap = async (order: Order, lines: number[], ...names: string[]) =>
    (await exchange(shop, order, oneOf(...lines), names))?.body.adjustments;
  assert.deepEqual(await swap(await buy(shop, ["Card"], [vat(19, 62, 0)]), [0], "Poster"), [vat(19, 463, 0)]);
  const mixed = await buy(shop, ["Book", "M"], [vat(7, 97, 0), vat(19, 1_900, 1)]);
  assert.deepEqual(await swap(mixed, [0], "M"), [vat(19, 1_900, 0)]);
  assert.deepEqual(await swap(mixed, [0], "S"), [vat(19, 950, 0)]);
  assert.deepEqual(await swap(mixed, [0, 1], "Poster", "L"), [vat(7, 190, 0), vat(19, 1_900, 1)]);
  assert.equal(await swap(mixed, [0, 1], "Poster"), undefined);

  const code = (amountMinor: number) => ({ kind: "discount", label: "TEN", amountMinor, line: 0 });
  const discounted = await buy(shop, ["M"], [code(-1_190), vat(19, 1_710, 0)]);
  assert.deepEqual(await swap(discounted, [0], "S"), [code(-595), vat(19, 855, 0)]);
  assert.deepEqual(await swap(discounted, [0], "XL"), [code(-1_190), vat(19, 3_610, 0)]);

  const twoRates = [vat(19, 1_500, 0), vat(7, 164, 0)];
  const bundle = await buy(shop, ["M"], twoRates);
  assert.deepEqual(await swap(bundle, [0], "L"), twoRates);
  assert.equal(await swap(bundle, [0], "XL"), undefined);
});

test("a bundle's tax amounts are proposed only while its discount stays the same", async (t) => {
  const shop = await openShop(t);
  const discount = { kind: "discount", amountMinor: -1_190, line: 0 };
  const bundle = await buy(shop, ["M"], [discount, vat(19, 1_350, 0), vat(7, 148, 0)]);
  assert.equal((await exchange(shop, bundle, oneOf(0), ["L"]))?.body.differenceMinor, 0);
  for (const typed of [{ keepsDiscount: "" }, { discount: "5" }])
    assert.equal(await exchange(shop, bundle, oneOf(0), ["L"], typed), undefined);
  assert.equal(await exchange(shop, bundle, oneOf(0), ["L", "M"]), undefined);
});

test("a bundle's tax that fits a rate by chance keeps its amount", async (t) => {
  const shop = await openShop(t);
  await shop.add("Box", { priceMinor: 8_900, quantity: 9 });
  const taxes = (low: number, high: number) => [{ ...vat(7, low, 0), label: "Reduced" }, vat(19, high, 0)];
  const order = await buy(shop, ["Box"], taxes(470, 1_696), 2);
  assert.deepEqual((await exchange(shop, order, oneOf(0), ["Box"]))?.body.adjustments, taxes(235, 848));
  assert.equal(await exchange(shop, order, oneOf(0), ["Box"], { discount: "50%" }), undefined);
});

test("exchanging each unit for an equal one costs nothing, however discount and taxes round", async (t) => {
  const shop = await openShop(t);
  const taxes = [vat(7, 2_492, 0), vat(19, 6_764, 0)].map((tax) => ({ ...tax, included: false }));
  await buy(shop, ["M"], [{ kind: "discount", amountMinor: -100, line: 0 }, ...taxes], 3);
  for (let i = 0; i < 3; i++) {
    const swap = await exchange(shop, await shop.ok("GET /orders/0"), oneOf(0), ["L"]);
    assert.equal((await shop.ok("POST /orders/0/exchange", swap?.body)).exchange.differenceMinor, 0);
  }
});

async function twoWarehouses(t: TestContext): Promise<Shop> {
  const shop = await officeFor(t);
  for (const name of ["north", "south"]) await shop.ok("POST /locations", { name });
  const locations = ["north", "south"].map((name) => ({ name, quantity: 1 }));
  await shop.add("Tea", { requiresShipping: true, locations });
  await shop.add("Ebook", { quantity: 9 });
  await shop.add("Set", { uses: [{ name: "Tea" }, { name: "Ebook" }] });
  return shop;
}

test("a return of some units that left from two locations asks where they go", async (t) => {
  const shop = await twoWarehouses(t);
  await buy(shop, ["Tea"], [], 2);
  const says = async (asked: RefundRequest) =>
    `${(await previewRefund(shop, 0, "return", asked)).shown.units}`;
  assert.match(await says(oneOf(0)), /at one or more of north and south/);
  for (const location of ["north", "south"])
    await shop.ok("POST /orders/0/fulfillments", { location, ...oneOf(0) });
  await assert.rejects(says(oneOf(0)), /shipped from several locations. Under “Restock”, choose/);
  assert.match(await says({ ...oneOf(0), location: "north" }), /at north\.$/);
  assert.match(await says({ ...oneOf(0), restock: false }), /written off/);
  assert.match(await says({ lines: [{ line: 0, quantity: 2 }] }), /at north and south/);
});

test("a review promises no shelf to a download, and notices a chargeback that is entered twice", async (t) => {
  const shop = await twoWarehouses(t);
  await buy(shop, ["Ebook"], []);
  const { shown } = await previewRefund(shop, 0, "return", { ...oneOf(0), location: "north" });
  assert.match(`${shown.units}`, /at north, unless it is a download\.$/);
  const chargeback = { refundMinor: 1, reference: "dp_1", paidElsewhere: true };
  const isUsed = async () => (await previewRefund(shop, 0, "refund", chargeback)).shown.isReferenceUsed;
  assert.equal(await isUsed(), false);
  await shop.ok("POST /orders/0/refunds", chargeback);
  assert.equal(await isUsed(), true);
  await shop.reverse(1);
  assert.equal(await isUsed(), false);
});

test("a review is refused for missing stock, and counts what the exchange gives back", async (t) => {
  const shop = await twoWarehouses(t);
  const lines = ["Tea", "Set"].map((name) => ({ name, quantity: 2 }));
  await assert.rejects(readQuote(shop.request, "orders", { lines }), /Tea/);
  const order = await shop.ok("POST /orders", { name: "Tea", quantity: 1, from: ["south"] });
  for (const [asked, name, isShort] of [
    [{}, "Set", false],
    [{ restock: false }, "Ebook", false],
    [{ restock: false }, "Set", true],
    [{ location: "north" }, "Tea", true],
  ] as const) {
    const values = { from: "south", items: JSON.stringify([{ name, units: 1 }]) };
    const preview = previewExchange(shop, order.number, { ...oneOf(0), ...asked }, values);
    await (isShort ? assert.rejects(preview, /Tea.*south/) : assert.doesNotReject(preview, name));
  }
});

test("the average of two rates under one name is not taken for a rate", async (t) => {
  const shop = await openShop(t);
  shop.world.market.wallClock = Date.UTC(2027, 2, 1);
  // 7 % of the book and 19 % of the poster look like 14.6 % of both.
  const order = await buy(shop, ["Book", "Poster"], [{ ...vat(0, 97 + 463), label: "VAT" }]);
  assert.equal(await exchange(shop, order, oneOf(0), ["Pen"]), undefined);
  assert.equal((await exchange(shop, order, oneOf(0), ["Book"]))?.body.differenceMinor, 0);
  assert.deepEqual(taxesInUse(await shop.ok("GET /reports/sales?from=2027-03-01&to=2027-03-02")), [
    { label: "VAT", included: true, rate: "" },
  ]);
});

test("the taxes in use have the rate of their label or of their amounts", async (t) => {
  const shop = await openShop(t);
  shop.world.market.wallClock = Date.UTC(2027, 2, 1);
  await buy(shop, ["Book", "M"], [vat(7, 97, 0), { ...vat(19, 1_900, 1), label: "MwSt" }]);
  assert.deepEqual(taxesInUse(await shop.ok("GET /reports/sales?from=2027-03-01&to=2027-03-02")), [
    { label: "MwSt", included: true, rate: "19%" },
    { label: "VAT 7%", included: true, rate: "7%" },
  ]);
});

test("a refund above what is left of its line shows which parts the rest is taken from", async (t) => {
  const shop = await openShop(t);
  const { number } = await buy(shop, ["Pen", "M"], [{ kind: "shipping", amountMinor: 490 }]);
  const { shown } = await previewRefund(shop, number, "refund", { line: 0, refundMinor: 3_330 });
  assert.deepEqual(shown.beyond, ["M", "the shipping"]);
  assert.deepEqual(
    (await previewRefund(shop, number, "refund", { line: 0, refundMinor: 333 })).shown.beyond,
    [],
  );
  const returned = await previewRefund(shop, number, "return", { ...oneOf(0), refundMinor: 334 });
  assert.partialDeepStrictEqual(returned.shown, { defaultMinor: 333, beyond: ["the shipping"] });
  await assert.rejects(previewRefund(shop, number, "refund", { refundMinor: 12_724 }), /Only 12723 is left/);
});

/** Places a drawn order, and returns a function that previews and records one drawn change of it. */
async function drawOrder(shop: Shop, seed: number, seen: Set<string>): Promise<() => Promise<void>> {
  const random = seededRandom(seed);
  const between = (low: number, high: number): number => integerBetween(random, low, high);
  const pick = <T>(all: readonly T[]): T => all[between(0, all.length - 1)] as T;
  const names = (["M", "Book", "Pen", "Gift"] as const).filter((name) => name === "M" || random() < 0.6);
  const [included, quantity, isOrderWide] = [random() < 0.5, between(1, 4), random() < 0.2];
  const adjustments = names.flatMap((name, line): object[] => {
    const [discount, rate] = [name === "Gift" ? 0 : pick([0, between(1, 200)]), pick([7, 19])];
    const tax = Math.round(((prices[name] * quantity - discount) * rate) / (included ? 100 + rate : 100));
    return [
      ...(discount ? [{ kind: "discount", amountMinor: -discount, line }] : []),
      { ...vat(rate, tax, isOrderWide ? undefined : line), included },
    ];
  });
  adjustments.push({ kind: "shipping", amountMinor: 495 }, { ...vat(19, 79), included, of: "shipping" });
  if (random() < 0.3)
    adjustments.push({ kind: "fee", amountMinor: 150 }, { kind: "discount", amountMinor: -301 });
  let order = await buy(shop, names, adjustments, quantity);
  const { number } = order;
  return async () => {
    const left = (order.grandTotalMinor ?? 0) - (order.refundedMinor ?? 0);
    const rows = refundRows(order);
    const lines = names.flatMap((_, line) => {
      const returned = rows.flatMap((row) => row.lines ?? []).filter((each) => each.line === line);
      const kept = returned.reduce((count, each) => count - each.quantity, quantity);
      return kept > 0 && !order.cancelledAt && random() < 0.5
        ? { line, quantity: between(1, Math.min(2, kept)) }
        : [];
    });
    const amount = Math.min(left, pick([between(1, 300), between(1, 9_000), rows.at(-1)?.refundMinor || 1]));
    const reversible = rows.filter(
      (row) => row.refundMinor && !row.reversedAt && row.exchangedFor === undefined,
    );
    const kind = pick([
      ...(lines.length > 0 ? (["return", "return", "exchange"] as const) : []),
      ...(left > 0 ? (["refund", "refund"] as const) : []),
      ...(reversible.length > 0 ? (["reversal", "correction"] as const) : []),
      ...(!order.cancelledAt && random() < 0.3 ? (["cancellation"] as const) : []),
    ]);
    if (kind === undefined) return;
    const returning = { lines, ...(random() < 0.3 && { refundMinor: amount }) };
    const refundId = reversible.length > 0 ? pick(reversible).refundId : 0;
    const asked = {
      return: returning,
      exchange: returning,
      refund: {
        refundMinor: amount,
        // The dialog always says how a refund is paid.
        paidElsewhere: false,
        ...pick([{}, { of: "shipping" }, { of: "goods" }, { line: 0 }] as const),
      },
      reversal: { refundId },
      correction: { refundId, refundMinor: amount },
      cancellation: {},
    }[kind];
    if (kind === "reversal") {
      order = await shop.reverse(refundId, number);
      return void seen.add(kind);
    }
    const note = `${kind} in the history of seed ${seed}`;
    const swap =
      kind === "exchange" &&
      (await exchange(shop, order, asked, [pick(["L", "Poster"])], { shipping: "6.90" }));
    if (swap === undefined) return;
    const preview = swap || (await previewRefund(shop, number, kind as "return", asked));
    const shown = "credit" in preview.shown ? preview.shown.credit : preview.shown;
    const saved: Order = await shop.ok(`POST /${preview.path}`, preview.body);
    order = await shop.ok(`GET /orders/${number}`);
    seen.add(kind);
    assert.equal((order.grandTotalMinor ?? 0) - (order.refundedMinor ?? 0), shown.remainingMinor, note);
    const { balance } = swap ? swap.shown.quote : (preview as RefundPreview);
    assert.deepEqual(balance, (await shop.ok(`GET /orders/${number}/purchase`)).balance, note);
    assert.deepEqual(refundRows(order)[rows.length]?.breakdown, shown.breakdown, note);
    if (swap) assert.deepEqual(saved.adjustments, swap.body.adjustments, note);
    if (swap) assert.equal(saved.exchange?.differenceMinor, swap.body.differenceMinor, note);
  };
}

test("in drawn histories, what the preview showed is what was recorded", async (t) => {
  const [shop, seen] = [await openShop(t), new Set<string>()];
  const kinds = ["cancellation", "correction", "exchange", "refund", "return", "reversal"];
  // Some seeds need more orders until each kind of change has been drawn.
  for (let i = 0; i < (seen.size < kinds.length ? 200 : byDepth(2, 6, 200)); i++) {
    const change = await drawOrder(shop, testSeed + i, seen);
    for (let step = 0; step < 8; step++) await change();
  }
  assert.deepEqual([...seen].sort(), kinds);
});

test("an exchange at an equal price costs nothing, however the amounts were rounded", async (t) => {
  const shop = await openShop(t);
  const random = seededRandom(testSeed);
  for (let i = 0; i < byDepth(2, 6, 50); i++) {
    const discount = integerBetween(random, 1, 999);
    const taxes = [4, 4.875].map((rate) => ({
      ...{ kind: "tax", label: `${rate}%`, ...(i % 2 && { line: 0 }) },
      amountMinor: Math.round(((7 * prices.M - discount) * rate) / 100),
    }));
    let order = await buy(shop, ["M"], [{ kind: "discount", amountMinor: -discount }, ...taxes], 7);
    for (let unit = 0; unit < 4; unit++) {
      const { path, body } = (await exchange(shop, order, oneOf(0), ["L"])) ?? assert.fail("no proposal");
      assert.equal(body.differenceMinor, 0);
      await shop.ok(`POST /${path}`, body);
      order = await shop.ok(`GET /orders/${order.number}`);
    }
  }
});
