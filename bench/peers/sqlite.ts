/**
 * The SQLite baseline, which runs inside the HTTP server's process. All orders that arrive in one turn of the event
 * loop share a transaction and one `fsync`, which is the fastest way to keep a single durable copy. A refused request
 * is stored under its idempotency key as a row of `orders` whose `name` is NULL, so a single look-up finds either the
 * earlier order or the earlier refusal.
 */
import { join } from "node:path";
import Database from "better-sqlite3";
import { TemporaryDirectory } from "../temporary-directory.ts";
import { options } from "./options.ts";
import {
  initialItems,
  isSameRequest,
  type KeyedOutcome,
  type KeyedRequest,
  type OrderLine,
  orderJson,
  type StockItem,
  serveShop,
} from "./shop.ts";

interface OrderRow extends OrderLine {
  readonly number: number;
  readonly name: string | null;
  readonly price: number;
  readonly at: string;
  readonly customer: string | null;
}

const directory = new TemporaryDirectory("sqlite");
const database = new Database(join(directory.path, "shop.db"));
database.pragma("journal_mode = WAL");
// In WAL mode only FULL syncs every commit.
database.pragma("synchronous = FULL");
if (options.tuned) {
  // Checkpoint rarely: random idempotency keys and customers dirty pages all over the indexes, and a checkpoint writes
  // each page only once, however often it changed.
  database.pragma("wal_autocheckpoint = 10000");
  database.pragma("cache_size = -262144");
}
database.exec(`
  CREATE TABLE items (id INTEGER PRIMARY KEY, name TEXT, priceMinor INTEGER, quantity INTEGER CHECK (quantity >= 0));
  CREATE TABLE orders (number INTEGER PRIMARY KEY, item INTEGER, name TEXT, quantity INTEGER, price INTEGER, at TEXT,
    customer TEXT, key TEXT);
  CREATE UNIQUE INDEX orders_by_key ON orders (key) WHERE key IS NOT NULL;
  CREATE INDEX orders_by_customer ON orders (customer) WHERE customer IS NOT NULL`);
const insertItem = database.prepare("INSERT INTO items VALUES (:id, :name, :priceMinor, :quantity)");
database.transaction(() => {
  for (const stock of initialItems()) insertItem.run(stock);
})();

const takeStock = database.prepare<[number, number, number], Pick<StockItem, "name" | "priceMinor">>(
  "UPDATE items SET quantity = quantity - ? WHERE id = ? AND quantity >= ? RETURNING name, priceMinor",
);
const insertOrder = database.prepare<[number, string, number, number, string]>(
  "INSERT INTO orders (item, name, quantity, price, at) VALUES (?, ?, ?, ?, ?)",
);
const insertKeyedOrder = database.prepare<
  [number, string | null, number, number, string, string | null, string]
>("INSERT INTO orders (item, name, quantity, price, at, customer, key) VALUES (?, ?, ?, ?, ?, ?, ?)");
const findItem = database.prepare<[number], StockItem>("SELECT * FROM items WHERE id = ?");
const selectOrdersSql = "SELECT number, item AS id, name, quantity, price, at, customer FROM orders";
const findOrder = database.prepare<[number], OrderRow>(`${selectOrdersSql} WHERE number = ?`);
const findOrderByKey = database.prepare<[string], OrderRow>(`${selectOrdersSql} WHERE key = ?`);
const findOrdersOfCustomer = database.prepare<[string], OrderRow>(
  `${selectOrdersSql} INDEXED BY orders_by_customer WHERE customer = ? AND name IS NOT NULL ORDER BY number DESC LIMIT 100`,
);

const rowToOrderJson = (row: OrderRow): string | undefined =>
  row.name === null ? undefined : orderJson(row.number, row, row.name, row.price, row.at, row.customer);

function placeOrder(line: OrderLine, at: string): string | undefined {
  const item = takeStock.get(line.quantity, line.id, line.quantity);
  if (item === undefined) return undefined;
  const { lastInsertRowid } = insertOrder.run(line.id, item.name, line.quantity, item.priceMinor, at);
  return orderJson(Number(lastInsertRowid), line, item.name, item.priceMinor, at);
}

function placeKeyedOrder(request: KeyedRequest, at: string): KeyedOutcome {
  const { id, quantity, customer, key } = request;
  const first = findOrderByKey.get(key);
  if (first !== undefined) {
    return isSameRequest(first, request)
      ? { kind: "replayed", json: rowToOrderJson(first) }
      : { kind: "reused" };
  }
  const { name = null, priceMinor: price = 0 } = takeStock.get(quantity, id, quantity) ?? {};
  const number = Number(insertKeyedOrder.run(id, name, quantity, price, at, customer, key).lastInsertRowid);
  return { kind: "new", json: rowToOrderJson({ number, id, name, quantity, price, at, customer }) };
}

type RequestHandler<Request, Reply> = (request: Request, at: string) => Reply;

/** Returns a function that runs `decide` for each of a list of requests, all in one transaction. */
function inOneTransaction<Request, Reply>(
  decide: RequestHandler<Request, Reply>,
): (requests: readonly Request[]) => Reply[] {
  return database.transaction((requests: readonly Request[]) => {
    const at = new Date().toISOString();
    return requests.map((request) => decide(request, at));
  });
}

/** Wraps `decide` so that all requests from one turn of the event loop are committed in one transaction. */
function withGroupCommit<Request, Reply>(
  decide: RequestHandler<Request, Reply>,
): (request: Request) => Promise<Reply> {
  const decideAll = inOneTransaction(decide);
  const waiting: { request: Request; resolve: (reply: Reply) => void; reject: (error: unknown) => void }[] =
    [];
  const commit = (): void => {
    const group = waiting.splice(0);
    try {
      const replies = decideAll(group.map(({ request }) => request));
      for (const [i, reply] of replies.entries()) group[i]?.resolve(reply);
    } catch (error) {
      for (const { reject } of group) reject(error);
    }
  };
  return (request) =>
    new Promise((resolve, reject) => {
      if (waiting.push({ request, resolve, reject }) === 1) setImmediate(commit);
    });
}

const placeOrderBatch = inOneTransaction(placeOrder);

serveShop({
  order: withGroupCommit(placeOrder),
  keyed: {
    order: withGroupCommit(placeKeyedOrder),
    ofCustomer: async (customer) =>
      findOrdersOfCustomer.all(customer).flatMap((row) => rowToOrderJson(row) ?? []),
  },
  orders: async (lines) => placeOrderBatch(lines),
  item: async (id) => {
    const item = findItem.get(id);
    return item && JSON.stringify(item);
  },
  orderNumber: async (number) => {
    const row = findOrder.get(number);
    return row && rowToOrderJson(row);
  },
  close: async () => {
    database.close();
    directory.remove();
  },
});
