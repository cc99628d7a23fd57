/**
 * Example requests and replies from the documents of the published course systems, ordered so that they work on a new
 * market. Only stock levels and counters are adapted to Bazaar's built-in markets.
 */
import assert from "node:assert/strict";
import type { DialectName } from "../../src/protocol/dialects.ts";

export interface DocumentedCall {
  /** The request, as `METHOD /path`. */
  readonly ask: string;
  readonly body?: unknown;
  readonly status: number;
  /**
   * The expected reply. A string must equal the whole body. For an object, the top-level fields must match exactly, but
   * nested objects may have additional fields.
   */
  readonly reply: unknown;
  /** A read to send first, so that its item is in the cache. The test repeats both requests if it was not cached. */
  readonly kept?: string;
}

export interface Conversation {
  /** The Content-Type header that this system's clients send, or undefined if they send none. */
  readonly contentType?: string;
  readonly calls: readonly DocumentedCall[];
  /** The calls to test while a majority of the order replicas is down. */
  readonly leaderless: readonly DocumentedCall[];
}

/** A placeholder in expected replies, which `assertCall` replaces with the current leader's port. */
const leaderPort = "the leader's port";

const get = (path: string, reply: unknown, status = 200): DocumentedCall => {
  return { ask: `GET ${path}`, status, reply };
};
const post = (path: string, body: object, reply: unknown, status = 200): DocumentedCall => {
  return { ask: `POST ${path}`, body, status, reply };
};

const titles = {
  cooking: "Cooking for the Impatient Graduate Student",
  grade: "How to get a good grade in 677 in 20 minutes a day",
  project: "How to finish Project 3 on time",
  rpcs: "RPCs for Dummies",
};
const cooking = { id: 4, title: titles.cooking, topic: "gs", cost: 400 };
const grade = { id: 1, title: titles.grade, topic: "ds", cost: 100 };
const project = { id: 5, title: titles.project, topic: "ds", cost: 200 };
const rpcs = { id: 2, title: titles.rpcs, topic: "ds", cost: 200 };
const bought = ({ id, title }: { readonly id: number; readonly title: string }): DocumentedCall =>
  get(`/buy?item=${id}`, `Bought ${title}`);

const boars = (quantity: number) => ({ data: { name: "BoarCo", price: 28.59, quantity } });
const boarOrder = { name: "BoarCo", type: "buy", quantity: 34 };
const menhirOrder = { name: "MenhirCo", type: "sell", quantity: 13 };
const stock1 = { stock_name: "Stock1", price: 9.99 };
const flaskOrder = (trade_type: string, quantity: number, stock_name = "Stock1") => ({
  stock_name,
  trade_type,
  quantity,
});
const failed = { order_no: -1, message: "Trade failed!" };

export const conversations: Readonly<Record<DialectName, Conversation>> = {
  asterix: {
    contentType: "application/json",
    calls: [
      get("/stocks/BoarCo", boars(1_000)),
      post("/orders", boarOrder, { data: { transaction_number: 0 } }),
      get("/stocks/BoarCo", boars(966)),
      post("/orders", menhirOrder, { data: { transaction_number: 1 } }),
      get("/orders/0", { data: { number: 0, ...boarOrder } }),
      get("/orders/1", { data: { number: 1, ...menhirOrder } }),
      get(
        "/orders/9999999",
        { error: { code: 400, message: "Bad request. 9999999 order not found in ORDER LOG" } },
        400,
      ),
      get("/get_order_leader", { data: { order_leader: leaderPort } }),
      get("/cache_invalid/MenhirCo", { data: "cache invalidation successful" }),
      get("/stocks/NoSuchCo", { error: { code: 404 } }, 404),
      post("/orders", { name: "NoSuchCo", quantity: 1, type: "buy" }, { error: { code: 404 } }, 404),
      post(
        "/orders",
        { name: "FishCo", quantity: 1_001, type: "buy" },
        { error: { code: 409, available: 1_000 } },
        409,
      ),
    ],
    leaderless: [
      get(
        "/get_order_leader",
        { error: { code: 500, message: "Internal Server Error. Check get_order_leader logs" } },
        500,
      ),
    ],
  },

  toystore: {
    contentType: "application/json",
    calls: [
      get("/products/fox", { name: "fox", qty: 100, cost: 9.99 }),
      get("/products/Lego", { name: "Lego", qty: 100, cost: 29.99 }),
      post("/orders", { name: "whale", qty: 1 }, { data: { order_number: 0 } }),
      post("/orders", { name: "bicycle", qty: 5 }, { data: { order_number: 1 } }),
      get("/products/bicycle", { name: "bicycle", qty: 95, cost: 99.99 }),
      post("/orders", { name: "bicycle", qty: 4 }, { data: { order_number: 2 } }),
      get("/orders/1", { number: 1, name: "bicycle", qty: 5 }),
      { ask: "DELETE /delete/bicycle", status: 200, reply: { message: "Item bicycle deleted from cache" } },
      get("/products/cat", { error: { code: 404 } }, 404),
      get("/orders/99", { error: { code: 404 } }, 404),
      post("/orders", { name: "fox", qty: 101 }, { error: { code: 409, available: 100 } }, 409),
    ],
    leaderless: [post("/orders", { name: "monopoly", qty: 1 }, { error: "Internal Server Error" }, 500)],
  },

  pygmy: {
    contentType: "application/json",
    calls: [
      get("/search?topic=ds", { books: [grade, rpcs, project].map((book) => ({ ...book, stock: 5 })) }),
      get("/lookup?item=4", { books: [{ ...cooking, stock: 5 }] }),
      bought(cooking),
      get("/lookup?item=4", { books: [{ ...cooking, stock: 4 }] }),
      get("/query?item=4", { books: [{ ...cooking, stock: 4 }] }),
      get("/query?topic=none", { books: [] }),
      get("/lookup?item=99", { books: [] }),
      ...Array.from({ length: 5 }, () => bought(rpcs)),
      get("/buy?item=2", "Out of Stock"),
      post("/update?item=2", { delta: 2, order: 1 }, { books: [{ ...rpcs, stock: 2 }] }),
      bought(rpcs),
      post("/update?item=2", { cost: 250.5, order: 0 }, { books: [{ ...rpcs, cost: 250.5, stock: 1 }] }),
      get("/lookup?item=2", { books: [{ ...rpcs, cost: 250.5, stock: 1 }] }),
      post("/update?item=99", { delta: 2 }, { books: [] }),
      get("/invalidate?item=4", "Successfully invalidated item"),
      get("/invalidate?topic=gs", "Successfully invalidated topic"),
      get("/heartbeat", "Heartbeat successful!"),
    ],
    leaderless: [get("/heartbeat", "Heartbeat successful!")],
  },

  flask: {
    calls: [
      get("/stocks?stock_name=Stock1", { ...stock1, trade_volume: 0, quantity: 100 }),
      post("/orders", flaskOrder("buy", 3), { order_no: 0 }),
      post("/orders", flaskOrder("Sell", 2), { order_no: 1 }),
      get("/stocks?stock_name=Stock1", { ...stock1, trade_volume: 5, quantity: 99 }),
      get("/orders?order_no=0", { data: { order_no: 0, ...flaskOrder("buy", 3) } }),
      get("/orders?order_no=1", { data: { order_no: 1, ...flaskOrder("Sell", 2) } }),
      get("/stocks?stock_name=Stock11", { error: { code: 404, message: "Stock not found" } }, 404),
      post("/orders", flaskOrder("buy", 1, "Stock11"), { order_no: -1, message: "Stock not found!" }, 404),
      post("/orders", flaskOrder("buy", 100), failed, 404),
      post("/orders", flaskOrder("sell", 2), failed, 404),
      get("/orders?order_no=2", { error: { code: 404, message: "order not found" } }, 404),
      {
        ...get("/rm?stock_name=Stock1", { stock_name: "Stock1", message: "removed successfully" }),
        kept: "GET /stocks?stock_name=Stock1",
      },
      get("/rm?stock_name=Stock10", { message: "this stock isn't exist in cache" }),
      get("/leader", { leader: leaderPort }),
    ],
    leaderless: [get("/leader", { error: { code: 503 } }, 503)],
  },
};

interface ReceivedReply {
  readonly status: number;
  /** The body, which is parsed if its content type is JSON. */
  readonly body: unknown;
}

async function ask(
  url: string,
  { ask, body }: Pick<DocumentedCall, "ask" | "body">,
  contentType: string | undefined,
): Promise<ReceivedReply> {
  const [method = "", path = ""] = ask.split(" ");
  const reply = await fetch(url + path, {
    method,
    headers: {
      connection: "close",
      ...(body !== undefined && contentType !== undefined && { "content-type": contentType }),
    },
    // The body is sent as bytes, so that `fetch` adds no Content-Type.
    ...(body !== undefined && { body: Buffer.from(JSON.stringify(body)) }),
  });
  const text = await reply.text();
  const isJson = reply.headers.get("content-type")?.startsWith("application/json") === true;
  return { status: reply.status, body: isJson ? JSON.parse(text) : text };
}

/** Prepares the actual reply (`heard`) for comparison, by dropping nested fields that `expected` does not have. */
function comparable(expected: unknown, heard: unknown): unknown {
  if (typeof expected !== "object" || typeof heard !== "object") return heard;
  return { ...heard, ...(pickExpectedFields(expected, heard) as object) };
}

function pickExpectedFields(expected: unknown, heard: unknown): unknown {
  if (Array.isArray(expected) && Array.isArray(heard))
    return heard.map((each, i) => (i < expected.length ? pickExpectedFields(expected[i], each) : each));
  if (typeof expected !== "object" || expected === null || typeof heard !== "object" || heard === null)
    return heard;
  const fields = heard as Readonly<Record<string, unknown>>;
  return Object.fromEntries(
    Object.entries(expected).map(([name, value]) => [name, pickExpectedFields(value, fields[name])]),
  );
}

/**
 * Sends a documented request, and asserts that the reply is the documented one. `port` is the current leader's port.
 */
export async function assertCall(
  url: string,
  call: DocumentedCall,
  contentType: string | undefined,
  port: number | undefined,
): Promise<void> {
  const { kept, status } = call;
  const reply: unknown = JSON.parse(JSON.stringify(call.reply), (_, value) =>
    value === leaderPort ? port : value,
  );
  if (kept !== undefined) await ask(url, { ask: kept }, contentType);
  const heard = await ask(url, call, contentType);
  assert.deepEqual({ status: heard.status, body: comparable(reply, heard.body) }, { status, body: reply });
}
