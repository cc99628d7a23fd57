/** Compares the net sales by tax with a shop's own books, which use nothing but the API and plain arithmetic. */
import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { testSeed } from "../../../../scripts/test-seed.ts";
import { BazaarClient } from "../../../client/index.ts";
import { byDepth } from "../../../lib/depth.test-support.ts";
import { integerBetween, seededRandom } from "../../../lib/random.ts";
import { shopFor } from "../../../processes/frontend/test-support/shop.test-support.ts";

/** What is left of a line or of the shipping. `labels` are the taxes that it has, or may have. */
interface Part {
  readonly target: { readonly line: number } | { readonly of: "shipping" };
  readonly labels: readonly string[];
  gross: number;
  tax: number;
  units: number;
}
type Taken = readonly { readonly part: Part; readonly gross: number; readonly tax: number }[];

interface Sale {
  readonly parts: readonly Part[];
  /** The taxes whose taxable amount nobody can tell from the order. */
  readonly doubtful: readonly string[];
  readonly refunds: (Taken | undefined)[];
  isCancelled: boolean;
}

/** Taxable amounts by day and label: collected, refunded, net, and the number of undetermined entries. */
type Books = Record<string, readonly number[]>;

function enter(books: Books, key: string, amounts: readonly number[]): void {
  books[key] = amounts.map((amount, i) => amount + (books[key]?.[i] ?? 0));
  if (books[key].every((amount) => amount === 0)) delete books[key];
}

async function trade(t: TestContext, seed: number, timeZone: string) {
  const shop = await shopFor(t);
  const random = seededRandom(seed);
  const between = (low: number, high: number): number => integerBetween(random, low, high);
  const pick = <T>(all: readonly T[]): T => all[between(0, all.length - 1)] as T;
  const [books, sales] = [{} as Books, [] as Sale[]];
  const { market } = shop.world;
  market.wallClock = Date.parse("2026-11-30T10:00Z");
  // The first two prices keep every rate and discount exact, so that sums for the whole order split without rounding.
  const prices = [119_000, 238_000, 1990, 350, 10, 7770];
  for (const priceMinor of prices) await shop.add(`for ${priceMinor}`, { priceMinor, quantity: 1000 });

  const book = ({ doubtful }: Sale, taken: Taken, sign: 1 | -1): void => {
    const day = new Date(market.wallClock).toLocaleDateString("sv", { timeZone });
    if (!day.startsWith("2026-12")) return;
    for (const label of new Set(taken.flatMap(({ part, gross }) => (gross === 0 ? [] : part.labels)))) {
      const net = taken.reduce(
        (all, { part, gross, tax }) => all + (part.labels.includes(label) ? gross - tax : 0),
        0,
      );
      const known = sign > 0 ? [net, 0, net, 0] : [0, net, -net, 0];
      enter(books, `${day} ${label}`, doubtful.includes(label) ? [0, 0, 0, 1] : known);
    }
  };
  const take = (part: Part, gross: number): Taken[number] => ({
    part,
    gross,
    tax: gross && Math.round((part.tax * gross) / part.gross),
  });
  const giveBack = (sale: Sale, taken: Taken): Taken => {
    for (const { part, gross, tax } of taken) [part.gross, part.tax] = [part.gross - gross, part.tax - tax];
    book(sale, taken, -1);
    return taken;
  };

  /** Enters a new sale in the books, and returns the body of its request. */
  const sell = (): object => {
    const [included, isOrderWide, isDiscounted] = [random() < 0.5, random() < 0.3, random() < 0.5];
    const offered = isOrderWide ? prices.slice(0, 2) : prices.slice(2);
    const bought = offered
      .filter((_, i) => i === 1 || random() < 0.5)
      .map((price) => ({ price, quantity: between(1, 4) }));
    const adjustments: object[] = [];
    const sale = { parts: [] as Part[], doubtful: [] as string[], refunds: [], isCancelled: false };
    const addTax = (label: string, amountMinor: number, target: object): void =>
      void adjustments.push({ kind: "tax", label, amountMinor, ...target, ...(included && { included }) });
    const charge = (target: Part["target"], value: number, units: number): void => {
      const rate = isOrderWide ? 19 : pick([0, 7, 19]);
      const labels = [
        `${rate}% ${included}`,
        ...(!isOrderWide && random() < 0.1 ? [`city ${included}`] : []),
      ];
      const tax = Math.round((value * rate) / (included ? 100 + rate : 100));
      if (!isOrderWide) for (const [i, label] of labels.entries()) addTax(label, i === 0 ? tax : 1, target);
      if (labels.length > 1) sale.doubtful.push(...labels);
      sale.parts.push({
        target,
        labels,
        units,
        tax,
        gross: value + (included ? 0 : tax + labels.length - 1),
      });
    };
    const discounts = bought.map(({ price, quantity }) => (isDiscounted ? (price * quantity) / 10 : 0));
    const discountsOf =
      random() < 0.5 ? discounts.entries() : [[undefined, discounts.reduce((a, b) => a + b)] as const];
    for (const [line, amount] of discountsOf)
      adjustments.push({ kind: "discount", line, amountMinor: -amount });
    for (const [line, { price, quantity }] of bought.entries())
      charge({ line }, price * quantity - (discounts[line] ?? 0), quantity);
    const hasShipping = random() < 0.5;
    if (isOrderWide)
      addTax(
        `19% ${included}`,
        sale.parts.reduce((all, { tax }) => all + tax, 0),
        included && hasShipping ? { of: "goods" } : {},
      );
    if (hasShipping) {
      adjustments.push(
        { kind: "shipping", amountMinor: 590 },
        { kind: "discount", of: "shipping", amountMinor: -100 },
      );
      if (!isOrderWide) charge({ of: "shipping" }, 490, 0);
      else {
        if (!included) sale.doubtful.push(`19% ${included}`);
        sale.parts.push({ target: { of: "shipping" }, labels: sale.doubtful, units: 0, gross: 490, tax: 0 });
      }
    }
    sales.push(sale);
    book(
      sale,
      sale.parts.map((part) => take(part, part.gross)),
      1,
    );
    return { lines: bought.map(({ price, quantity }) => ({ name: `for ${price}`, quantity })), adjustments };
  };

  const steps = byDepth(100, 160, 300);
  for (let step = 0; step < steps; step++) {
    // Each half of the steps crosses one of December's ends in every zone.
    market.wallClock += step === steps / 2 ? 30 * 86_400_000 : between(0, (96 * 3_600_000) / steps);
    const number = between(0, sales.length);
    const [sale, path] = [sales[number], `POST /orders/${number}`];
    const action = pick([
      "sell",
      "sell",
      "return",
      "return",
      "exchange",
      "refund",
      "refund",
      "reverse",
      "cancel",
    ]);
    if (sale === undefined || action === "sell") {
      await shop.ok("POST /orders", sell());
      continue;
    }
    const part = pick(sale.parts);
    const reversible = between(0, sale.refunds.length - 1);
    const reversed = sale.refunds[reversible];
    if (action === "reverse" && reversed !== undefined) {
      await shop.reverse(reversible + 1, number);
      giveBack(
        sale,
        reversed.map(({ part, gross, tax }) => ({ part, gross: -gross, tax: -tax })),
      );
      sale.refunds[reversible] = undefined;
    } else if (action === "refund" && part.gross > 0) {
      const refundMinor = between(1, part.gross);
      await shop.ok(`${path}/refunds`, { refundMinor, ...part.target });
      sale.refunds.push(giveBack(sale, [take(part, refundMinor)]));
    } else if (action === "cancel" && !sale.isCancelled && sale.parts.some(({ gross }) => gross > 0)) {
      await shop.ok(`${path}/cancel`);
      sale.isCancelled = true;
      sale.refunds.push(
        giveBack(
          sale,
          sale.parts.map((each) => take(each, each.gross)),
        ),
      );
    } else if ((action === "return" || action === "exchange") && !sale.isCancelled && part.units > 0) {
      const lines = [{ ...part.target, quantity: between(1, part.units) }];
      part.units -= lines[0]?.quantity ?? 0;
      const gross =
        action === "return"
          ? (await shop.ok(`${path}/return`, { lines })).returns.at(-1).refundMinor
          : (await shop.ok(`${path}/exchange`, { return: lines, ...sell() })).exchange.creditMinor;
      const taken = giveBack(sale, [take(part, gross)]);
      sale.refunds.push(action === "return" && gross > 0 ? taken : undefined);
    }
  }
  return { ...shop, books };
}

const zones = ["Europe/Berlin", "America/St_Johns", "Asia/Kathmandu"];

for (let seed = testSeed; seed < testSeed + byDepth(1, 2, 30); seed++)
  test(`December's report and tax file have the net sales of the shop's own books (seed ${seed})`, async (t) => {
    const timeZone = zones[(seed - testSeed) % zones.length] ?? "UTC";
    const { ok, world, books } = await trade(t, seed, timeZone);
    assert.ok(Object.keys(books).length > 5);

    const { since, until, periods, total } = await ok(
      `GET /reports/sales?from=2026-12-01&to=2026-12-31&timeZone=${timeZone}`,
    );
    const [reported, exported, sums, totals]: [Books, Books, Books, Books] = [{}, {}, {}, {}];
    for (const [i, { taxes }] of periods.entries())
      for (const { label, taxable = {} } of taxes)
        enter(reported, `2026-12-${`${i + 1}`.padStart(2, "0")} ${label}`, Object.values(taxable));
    assert.deepEqual(reported, books);
    for (const [key, amounts] of Object.entries(books)) enter(sums, key.slice(11), amounts);
    for (const { label, taxable } of total.taxes) enter(totals, label, Object.values(taxable));
    assert.deepEqual(totals, sums);

    const client = new BazaarClient({ url: world.url });
    t.after(() => client.close());
    const file = await client.exportOrders({
      payments: true,
      breakdown: "taxes",
      since,
      until,
      timeZone,
      decimal: "comma",
    });
    const [headings = [], ...rows] = file
      .trim()
      .split("\r\n")
      .map((line) => line.split(";"));
    for (const row of rows) {
      const cell = (heading: string): string => row[headings.indexOf(heading)] ?? "missing";
      const amounts = ["collected", "refunded", "net"].map((name) => cell(`taxable_${name}`));
      for (const amount of amounts) assert.match(amount, cell("undetermined") ? /^$/ : /^-?\d+(,\d\d?)?$/);
      const cents = amounts.map((amount) => Math.round(100 * Number(amount.replace(",", "."))));
      enter(exported, `${cell("at").slice(0, 10)} ${cell("label")}`, [
        ...cents,
        cell("undetermined") ? 1 : 0,
      ]);
      const at = new Date(cell("at"));
      assert.ok(cell("at").startsWith(at.toLocaleString("sv", { timeZone }).replace(" ", "T")), cell("at"));
      assert.match(cell("at"), /^2026-12-/);
    }
    assert.deepEqual(exported, books);
  });

const vat = { kind: "tax", label: "VAT", amountMinor: 1900 };
const [shipping, fee] = [
  { kind: "shipping", amountMinor: 500 },
  { kind: "fee", amountMinor: 200 },
];

test("the tax file says why an order does not determine a taxable amount", async (t) => {
  const { ok, add, world } = await shopFor(t);
  world.market.wallClock = Date.parse("2026-11-30T23:30Z");
  await add("Coat", { quantity: 99, priceMinor: 10_000 });
  const cases = [
    [[vat], ["100,"]],
    [[{ ...vat, line: 0 }, shipping, fee], ["100,"]],
    [[vat, shipping, { ...vat, of: "shipping", amountMinor: 95 }], ["105,"]],
    [[vat, shipping, { kind: "discount", of: "shipping", amountMinor: -500 }], ["100,"]],
    [[vat, shipping], [",shipping-or-fee"]],
    [[vat, fee], [",shipping-or-fee"]],
    [
      [
        { ...vat, line: 0 },
        { ...fee, line: 0 },
      ],
      [",shipping-or-fee"],
    ],
    [
      [vat, { ...vat, label: "City" }],
      [",several-taxes", ",several-taxes"],
    ],
    [[vat, { kind: "discount", amountMinor: -10_000 }], [",exceeds-price"]],
    [[{ ...vat, included: true, amountMinor: 10_001 }], [",exceeds-price"]],
  ] as const;
  for (const [adjustments] of cases) await ok("POST /orders", { name: "Coat", quantity: 1, adjustments });
  const reply = await fetch(
    `${world.url}/orders?format=csv&payments=true&breakdown=taxes&timeZone=Europe/Berlin`,
  );
  const [, ...rows] = (await reply.text()).trim().split("\r\n");
  assert.equal(rows[0], "0,2026-12-01T00:30:00.000+01:00,payment,VAT,false,19,0,19,USD,,,,100,0,100,");
  assert.deepEqual(
    rows.map((row) => row.split(",").slice(-2).join()),
    cases.flatMap(([, ends]) => ends),
  );
});

test("an export refuses an unknown time zone, and a time zone for JSON", async (t) => {
  const { refused } = await shopFor(t);
  assert.match((await refused("malformed", "GET /orders?format=csv&timeZone=Berlin")).message, /IANA/);
  assert.match((await refused("malformed", "GET /changes?format=jsonl&timeZone=UTC")).message, /format=csv/);
});
