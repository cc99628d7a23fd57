/** Draws a small shop, opens it through the HTTP API, and reads back what an import may change. */
import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import type { Dice } from "../intent/table-spellings.ts";

export function shopAt(url: string, token?: string) {
  const headers: Record<string, string> = token ? { authorization: `Bearer ${token}` } : {};
  /** Sends a request such as `GET /stocks`, asserts that it succeeds, and returns the reply's data. */
  async function ok(request: string, body?: object | string): Promise<ReturnType<typeof JSON.parse>> {
    const [method = "", path = ""] = request.split(/ (.*)/);
    const type = typeof body === "string" ? "text/csv" : "application/json";
    const response = await fetch(url + path, {
      method,
      headers: { ...headers, "content-type": type, "idempotency-key": randomUUID() },
      body: typeof body === "object" ? JSON.stringify(body) : (body ?? null),
    });
    const { data, error } = JSON.parse(await response.text());
    // The office may still be renewing its last preview.
    if (error?.reason === "import-in-progress") return await ok(request, body);
    assert.equal(error, undefined, request);
    return data;
  }
  return { url, headers, ok };
}
export type Shop = ReturnType<typeof shopAt>;

/** Downloads one of Bazaar's exports. The drawn texts have no commas, so no cell is quoted. */
export async function download({ url, headers }: Shop, path: string): Promise<string[][]> {
  const text = await (await fetch(url + path, { headers })).text();
  return text
    .trim()
    .split(/\r?\n/)
    .map((line) => line.split(","));
}

export interface Item {
  /** It is empty if Bazaar may choose the name. */
  readonly name: string;
  readonly sku: string;
  /** Only the variants of the shirt have a size. */
  readonly size: string;
  /** It is compared only if it is set. */
  readonly product?: string;
  priceMinor: number;
  onHand: number;
  readonly hidden?: true;
}

/** An order for some units of one item, which are on the shelf until its parcel leaves. */
export interface Order {
  readonly number: number;
  readonly sku: string;
  readonly quantity: number;
  parcels: string[];
}

export interface Books {
  /** Two digits in every name and sku, so that several draws can share a market. */
  readonly tag: number;
  readonly items: Item[];
  readonly orders: Order[];
}

/** With `hasNumericSkus`, every sku has five digits, and begins with a zero. */
export async function openMarket(shop: Shop, dice: Dice, hasNumericSkus: boolean, tag = 10): Promise<Books> {
  const others = dice.shuffle(["Mug", "Teapot", "Candle", "Grüner Tee"]).slice(dice.between(0, 2));
  const kinds = [
    ...["S", "M", "L"].map((size) => [`Shirt ${tag}`, size]),
    ...others.map((name) => [`${name} ${tag}`, ""]),
  ];
  const items = kinds.map(([name = "", size = ""], i) => ({
    name: size ? `${name} - ${size}` : name,
    sku: hasNumericSkus
      ? `0${tag}${i}${dice.between(0, 9)}`
      : `${name.slice(0, 2).toUpperCase()}${tag}-${i}${size}`,
    size,
    priceMinor: dice.between(900, 4_000),
    onHand: dice.between(15, 25),
  }));
  const rows = items.map(({ sku, size, priceMinor, onHand }, i) => [
    kinds[i]?.[0],
    sku,
    size,
    priceMinor,
    onHand,
    "yes",
  ]);
  const body = ["name,sku,size,price cents,quantity,requires shipping", ...rows].join("\n");
  // The test market begins with items that have no skus.
  await shop.ok("POST /stocks/import?similar=new", body);
  const orders: Order[] = [];
  for (const { name, sku } of dice.shuffle(items).slice(0, 3)) {
    const quantity = dice.between(1, 3);
    const { number } = await shop.ok("POST /orders", { name, quantity });
    orders.push({ number, sku, quantity, parcels: [] });
  }
  return { tag, items, orders };
}

/** Asserts that the market has the items and parcels of `books`, and no further item. */
export async function assertMarket({ ok }: Shop, books: Books, context = ""): Promise<void> {
  const lists = await Promise.all(
    ["", "&retired=true"].map((filter) => ok(`GET /stocks?limit=1000${filter}`)),
  );
  const listed: (Item & { id: number; quantity: number })[] = lists.flat().sort((a, b) => a.id - b.id);
  // The test market begins with items of its own, which no file names.
  const drawn = listed.slice(listed.findIndex(({ name }) => name === books.items[0]?.name));
  const items = drawn.map(({ name, sku, priceMinor, onHand, quantity, product, hidden }, i) => ({
    ...{ sku: sku ?? "", priceMinor, onHand: onHand ?? quantity },
    name: books.items[i]?.name === "" ? "" : name,
    size: books.items[i]?.size ?? "",
    ...(hidden && { hidden }),
    ...(books.items[i]?.product && { product }),
  }));
  const orders = books.orders.map(async (order) => {
    const { fulfillments = [] } = await ok(`GET /orders/${order.number}`);
    return { ...order, parcels: fulfillments.map(({ tracking }: { tracking: string }) => tracking) };
  });
  assert.deepEqual({ ...books, items, orders: await Promise.all(orders), context }, { ...books, context });
}
