/**
 * Fills a shop day by day through its API. Rare things happen only on the first and last days, so shops of different
 * ages give answers of the same size, and a read that searches the days between is found out.
 */
import assert from "node:assert/strict";
import { existsSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { dayMs } from "../../src/lib/iso-time.ts";
import { type Data, repeat, type Shop, times } from "../delay-shop.ts";
import { TimedMarket } from "./timed-market.ts";

/** The values that reads ask for, by the name of their placeholder. */
export type Samples = Readonly<Record<string, string | number>>;

export interface ShopSize {
  readonly days: number;
  readonly ordersPerDay: number;
}

/** Every shop's last day, so that a kept shop does not age. It has one order, and one refund of an old order. */
const todayMs = Date.parse("2026-12-01");
export const nowMs = todayMs + dayMs / 2;
/** The number of days at each end of the history on which rare things happen. */
const rareDays = 3;
export const shopSizeMin: ShopSize = { days: 2 * rareDays, ordersPerDay: 50 };
/** One of this many orders has each of these events. */
const oneIn = { checkout: 25, cash: 50, refund: 25, return: 125 } as const;
const itemCount = 100;
const plenty = 10_000_000;
const fixedSamples = {
  ...{
    item: "Item 1",
    sku: "SKU-1",
    rareItem: "Rarity",
    bundle: "Gift box",
    product: "Shirt",
    topic: "Home",
  },
  ...{ location: "Depot", customer: "regular@example.com", sale: "drop", soldOutItem: "Sold out" },
} as const;

async function addItems(shop: Shop): Promise<void> {
  const { rareItem, bundle, product, topic, location, soldOutItem, sale } = fixedSamples;
  const add = (name: string, fields: object): Promise<unknown> =>
    shop.text("POST /items", { name, priceMinor: 2_500, requiresShipping: true, ...fields });
  await shop.text("POST /locations", { name: location, sells: true });
  for (let i = 0; i < itemCount; i++)
    await add(`Item ${i}`, {
      ...{ sku: `SKU-${i}`, topic, quantity: plenty },
      ...(i % 10 === 9 && { location }),
      ...(i < 5 && { product, options: { size: `${i}` } }),
    });
  await add(bundle, { uses: [1, 2].map((i) => ({ name: `Item ${i}`, units: i })) });
  await add(rareItem, { quantity: plenty });
  await add(soldOutItem, { quantity: 0 });
  await add("Ticket", { quantity: 100 });
  await shop.text("POST /sales", { name: sale, items: ["Ticket"], unitsPerBuyer: 1 });
}

/** Has one to three lines. Its buyer is one of those who order on this day only. */
const ordinaryOrder = (day: number, i: number): object => ({
  lines: times(1 + (i % 3), (line) => ({
    name: line === 0 && i % 10 === 0 ? fixedSamples.bundle : `Item ${(7 * i + 31 * line) % itemCount}`,
    quantity: 2,
  })),
  customer: `buyer.${day}.${i}@example.com`,
  reference: `pi_${day}_${i}`,
  metadata: { name: `Buyer ${i}`, address: `${i} Harbour Street, Springfield` },
});

const adjustments = [
  { kind: "shipping", amountMinor: 490, label: "Post" },
  { kind: "tax", amountMinor: 700, label: "VAT 19 %", included: true },
];

/** Refunds a part of the order, and records that the payment provider has paid it out. */
async function refund(shop: Shop, order: number): Promise<void> {
  const amountMinor = 300;
  await shop.text(`POST /orders/${order}/refunds`, { refundMinor: amountMinor });
  const { version, movements } = await shop.data(`GET /orders/${order}/purchase`);
  // An earlier release may fill the shop, and has no movements at the provider.
  if (movements)
    await shop.text(`POST /orders/${order}/movements`, { amountMinor: -amountMinor, method: "provider" });
  else
    await shop.text(`POST /orders/${order}/purchase/outcome`, { version, outcome: "settled", amountMinor });
}

/** Returns the numbers of the day's orders. Single requests are quicker than batches and imports, which the market paces. */
async function sell(shop: Shop, day: number, count: number): Promise<readonly number[]> {
  const numbers: number[] = [];
  await repeat(count, async (i) => {
    const order = ordinaryOrder(day, i);
    const hold = i % oneIn.checkout === 4 && (await shop.data("POST /holds", order));
    const { number } = await (hold
      ? shop.data(`POST /holds/${hold.id}/confirm`, { adjustments })
      : shop.data("POST /orders", { ...order, adjustments }));
    numbers[i] = number;
    if (i % oneIn.cash === 1) await shop.text(`POST /orders/${number}/payment`, { paid: "elsewhere" });
  });
  return numbers;
}

/** Ships the orders of the day before, refunds some, and takes some units back. */
async function serve(shop: Shop, numbers: readonly number[]): Promise<void> {
  await repeat(numbers.length, async (i) => {
    const order = numbers[i] ?? assert.fail();
    await shop.text(`POST /orders/${order}/fulfillments`, { tracking: `DHL ${order}` });
    if (i % oneIn.refund === 2) await refund(shop, order);
    if (i % oneIn.return !== 3) return;
    const lines = [{ line: 0, quantity: 1, fulfilled: true }];
    await shop.text(`POST /orders/${order}/return`, { lines, refundMinor: 2_500, paidElsewhere: true });
  });
  const [{ name: from } = assert.fail()] = await shop.data<readonly Data[]>("GET /locations");
  const transfer = { from, to: fixedSamples.location, lines: [{ name: "Item 8", quantity: 1 }] };
  await shop.text("POST /transfers", transfer);
}

/** Leaves one order of each kind that a filter looks for: of the rare item and partly shipped, unpaid, and cancelled. */
async function addRareOrders(shop: Shop, day: number): Promise<void> {
  const { rareItem, customer } = fixedSamples;
  const place = async (name: string): Promise<number> =>
    (await shop.data("POST /orders", { name, quantity: 2, customer })).number;
  const [partial, unpaid, cancelled] = [await place(rareItem), await place("Item 0"), await place("Item 0")];
  await shop.text(`POST /orders/${partial}/fulfillments`, { lines: [{ line: 0, quantity: 1 }] });
  await shop.text(`POST /orders/${unpaid}/payment`, { paid: "unpaid" });
  await shop.text(`POST /orders/${cancelled}/cancel`, { paidElsewhere: true });
  await shop.text(`PATCH /items/${rareItem}`, { priceMinor: 3_000 + day });
}

async function fill(market: TimedMarket, { days, ordersPerDay }: ShopSize): Promise<Samples> {
  const { shop } = market;
  const dayStartMs = (day: number): number => todayMs - (days - day) * dayMs;
  const date = (day: number): string => new Date(dayStartMs(day)).toISOString().slice(0, 10);
  const position = async (): Promise<number> =>
    (await shop.market.process("order-1")).position ?? assert.fail();
  const samples: Record<string, string | number> = { ...fixedSamples };
  await addItems(shop);
  let numbers: readonly number[] = [];
  for (let day = 0; day < days; day++) {
    await market.setClock(dayStartMs(day) + dayMs / 2);
    if (day === 1) Object.assign(samples, { oldOrder: numbers[2], oldPosition: await position() });
    if (day === days - 1) Object.assign(samples, { newOrder: numbers[2], newPosition: await position() });
    if (day > 0) await serve(shop, numbers);
    numbers = await sell(shop, day, ordersPerDay);
    if (day < rareDays || day >= days - rareDays) await addRareOrders(shop, day);
    if (day % 50 === 49) console.error(`filling: ${day + 1} of ${days} days`);
  }
  await market.setClock(nowMs - dayMs / 24);
  await refund(shop, Number(samples.oldOrder));
  const [lastOrder = assert.fail()] = await sell(shop, days, 1);
  const { item, soldOutItem, customer } = fixedSamples;
  const hold = await shop.data("POST /holds", { name: item, quantity: 1, customer, expiresIn: 86_400 });
  const entry = await shop.data("POST /waiting-list", { name: soldOutItem, customer });
  const idOf = async (name: string): Promise<Data["id"]> => (await shop.data(`GET /items/${name}`)).id;
  const { next: itemCursor } = JSON.parse(await shop.text("GET /items?limit=1")) as { next: string };
  return {
    ...samples,
    itemCursor,
    ...{ lastOrder, hold: hold.id, entry: entry.id, oldReference: "pi_0_2", lastPosition: await position() },
    ...{ itemId: await idOf(item), rareItemId: await idOf(fixedSamples.rareItem) },
    ...{ oldDay: date(1), oldDayEnd: date(2), oldMonthEnd: date(31) },
    ...{ monthAgo: date(days - 30), yesterday: date(days - 1), today: date(days) },
  };
}

/** Leaves a stopped market in `directory`/data, unless an earlier call has completed one there. */
export async function provideShop(entry: string, directory: string, size: ShopSize): Promise<Samples> {
  const samplesFile = join(directory, "samples.json");
  if (existsSync(samplesFile)) return JSON.parse(readFileSync(samplesFile, "utf8")) as Samples;
  // A copy of a market refuses to start while the market is still where it last ran.
  const filling = `${directory}.filling`;
  for (const unfinished of [directory, filling]) rmSync(unfinished, { recursive: true, force: true });
  mkdirSync(filling, { recursive: true });
  const definition = { name: "shop", resource: "items", currency: "EUR", items: [] };
  const market = await TimedMarket.start(entry, todayMs - size.days * dayMs, {
    directory: filling,
    definition,
  });
  let samples: Samples;
  try {
    samples = await fill(market, size);
  } finally {
    await market.close();
  }
  renameSync(filling, directory);
  writeFileSync(samplesFile, JSON.stringify(samples));
  return samples;
}
