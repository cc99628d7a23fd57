/**
 * Creates a market with many items and a long order history, for `npm run proof -- orders-first`. The data is skewed to
 * make queries expensive: one customer has almost a third of all orders, one item was never bought by that customer,
 * and some orders have 100 lines.
 */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { call } from "../../lab/harness/http.ts";
import type { Market, MarketOptions } from "../../lab/harness/market.ts";
import { requestLimits } from "../../src/market/values/request-limits.ts";

export const largeMarketResource = "wares";
/** This customer has 30 % of the orders, but none for `rareItem`. */
export const busyCustomer = "guest";
export const rareItem = "B";
/** All orders of this customer have the maximum number of lines. */
export const maxLinesCustomer = "wholesale";

const { ordersPerBatch, linesPerOrder } = requestLimits;
const customerCount = 10_000;
const maxLinesOrdersMax = 2_000;
const maxLinesOrdersPerBatch = 1_000;
const batchesAtOnce = 2;
const retriesMax = 100;
const initialStock = 1_000_000_000;

const itemName = (id: number): string => (id === 2 ? rareItem : `ware ${id}`);

/**
 * Returns the start options for a market in `directory`. Unless one exists there, it first writes a definition with
 * this many items.
 */
export function largeMarketOptions(directory: string, items: number): MarketOptions {
  const file = join(directory, "market.json");
  if (existsSync(join(directory, "data", "cluster.json"))) return { directory };
  mkdirSync(directory, { recursive: true });
  const goods = Array.from({ length: items }, (_, i) => {
    return {
      name: itemName(i + 1),
      title: `Ware number ${i + 1}`,
      priceMinor: 100 + (i % 900),
      quantity: initialStock,
    };
  });
  writeFileSync(
    file,
    JSON.stringify({
      name: largeMarketResource,
      resource: largeMarketResource,
      hideSalesFigures: false,
      itemDefaults: { requiresShipping: false },
      items: goods,
    }),
  );
  return { directory, words: ["--market", file, "--access", "open"] };
}

/** Reads the number of items from the market definition in `directory`. */
export function readItemCount(directory: string): number {
  const file = JSON.parse(readFileSync(join(directory, "market.json"), "utf8")) as {
    items: readonly unknown[];
  };
  return file.items.length;
}

/**
 * Returns the lines for an order with the maximum number of lines. They name items by id, which is short, so that as
 * many such orders as possible fit into one request body.
 */
export function maxOrderLines(): readonly { readonly id: number; readonly quantity: number }[] {
  return Array.from({ length: linesPerOrder }, (_, i) => ({ id: i + 1, quantity: 1 }));
}

/** Builds the body of the `i`-th order with which the market is filled. */
function buildPastOrder(i: number, items: number): Readonly<Record<string, unknown>> {
  // A deterministic pseudo-random number, so that consecutive orders get different items and customers.
  const spread = (i * 7_919) % 1_000_003;
  const isBusy = i % 10 < 3;
  const isRare = !isBusy && i % 100 === 99;
  return {
    name: isRare ? rareItem : itemName(3 + (spread % (items - 2))),
    quantity: 1,
    customer: isBusy ? busyCustomer : `customer ${spread % customerCount}`,
  };
}

export async function countOrders(market: Market): Promise<number> {
  return Math.max(...(await market.status()).processes.map((row) => row.orders ?? 0));
}

/** Places orders until the market has `total` of them. Resolves to the number of orders placed. */
export async function fillWithOrders(market: Market, items: number, total: number): Promise<number> {
  const before = await countOrders(market);
  if (before >= total) return 0;
  const wide = Math.min(maxLinesOrdersMax, Math.ceil(total / 50));
  const batches: (() => readonly unknown[])[] = [];
  for (let first = before; first < total - wide; first += ordersPerBatch) {
    const count = Math.min(ordersPerBatch, total - wide - first);
    batches.push(() => Array.from({ length: count }, (_, i) => buildPastOrder(first + i, items)));
  }
  const wideOrder = { customer: maxLinesCustomer, lines: maxOrderLines() };
  for (let left = wide; left > 0; left -= maxLinesOrdersPerBatch) {
    const count = Math.min(maxLinesOrdersPerBatch, left);
    batches.push(() => Array.from({ length: count }, () => wideOrder));
  }
  const lane = async (): Promise<void> => {
    for (let batch = batches.shift(); batch !== undefined; batch = batches.shift()) {
      await placeBatch(market, batch());
    }
  };
  await Promise.all(Array.from({ length: batchesAtOnce }, lane));
  return (await countOrders(market)) - before;
}

/**
 * Places a batch of orders. It retries without an idempotency key, so the market may end up with slightly more orders
 * than intended.
 */
async function placeBatch(market: Market, orders: readonly unknown[]): Promise<void> {
  for (let attempt = 0; attempt < retriesMax; attempt++) {
    const answer = await call(`${market.url}/orders/batch`, { body: { orders } });
    if (answer.status === 200) return;
    if (![429, 503, 504].includes(answer.status)) {
      throw new Error(`a batch was answered ${answer.status}: ${answer.body}`);
    }
  }
  throw new Error(`a batch was not carried out in ${retriesMax} attempts`);
}
