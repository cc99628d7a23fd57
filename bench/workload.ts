/** The requests that the benchmarks send. Bazaar, the peers and the bare server all get the same. */

export interface Request {
  readonly method: "GET" | "POST";
  readonly path: string;
  /** JSON. */
  readonly body?: string;
}

/** Items of a market or a peer, with ids from 1. Enough that orders of 64 clients rarely meet at one item. */
export const itemCount = 1_000;

/** The items and the customers of a shop, in the headline. */
export const shopItemCount = 10_000;
export const customerCount = 100_000;

/** Where the pages of the buyers come from. */
export const shopOrigin = "https://shop.example";

/** So many units of each item that none runs out. PostgreSQL's `integer` must hold it. */
export const unitsOfEach = 1_000_000_000;

/** Number of different requests, sent in turn. */
const variety = 4_000;

/** `length` different numbers below `count`, neighbours far apart. `count` must not be divisible by 7,919. */
const scattered = (count: number, length = count): number[] =>
  Array.from({ length }, (_, i) => (i * 7_919) % count);

const orderBody = (id: number): string => `{"lines":[{"id":${id},"quantity":1}],"type":"buy"}`;

const order = (id: number): Request => ({ method: "POST", path: "/orders", body: orderBody(id) });

/** One unit of each item in turn, or of 4,000 among many. */
export function spreadOrders(items = itemCount): readonly Request[] {
  return scattered(items, Math.min(items, variety)).map((i) => order(i + 1));
}

/** Zipf's law with exponent 1: the first item gets an eighth of the orders, the second half as many, and so on. */
export function skewedOrders(): readonly Request[] {
  const weights = Array.from({ length: itemCount }, (_, i) => 1 / (i + 1));
  const total = weights.reduce((sum, weight) => sum + weight, 0);
  const ids: number[] = [];
  let below = 0;
  for (const [i, weight] of weights.entries()) {
    below += weight / total;
    while (ids.length < Math.round(below * variety)) ids.push(i + 1);
  }
  return scattered(ids.length).map((i) => order(ids[i] ?? 1));
}

export const oneItemOrders: readonly Request[] = [order(1)];

/**
 * Each request has `orders` orders. They take the items in turn, so consecutive requests share no item if there are enough for
 * all of them.
 */
export function batches(orders: number, itemsMax = itemCount): readonly Request[] {
  const items = scattered(Math.min(itemCount, itemsMax));
  return Array.from({ length: 10 }, (_, batch) => {
    const bodies = Array.from({ length: orders }, (_, i) =>
      orderBody((items[(batch * orders + i) % items.length] ?? 0) + 1),
    );
    return { method: "POST", path: "/orders/batch", body: `{"orders":[${bodies.join(",")}]}` };
  });
}

/** So many items, in turn. */
export function itemQueries(items: number): readonly Request[] {
  return scattered(items).map((i) => ({ method: "GET", path: `/stocks/${i + 1}` }));
}

export const oneItemQueries: readonly Request[] = [{ method: "GET", path: "/stocks/1" }];

/** Orders 1 to 1,000, which exist after a moment of load. */
export const orderQueries: readonly Request[] = scattered(1_000).map((i) => {
  return { method: "GET", path: `/orders/${i + 1}` };
});
