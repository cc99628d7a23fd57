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
  isSameRequest,
  type KeyedRequest,
  type Line,
  type Outcome,
  orderJson,
  type Stock,
  serve,
  stocks,
} from "./shop.ts";

interface OrderRow extends Line {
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
  for (const stock of stocks()) insertItem.run(stock);
})();

const takeStock = database.prepare<[number, number, number], Pick<Stock, "name" | "priceMinor">>(
  "UPDATE items SET quantity = quantity - ? WHERE id = ? AND quantity >= ? RETURNING name, priceMinor",
);
const insertOrder = database.prepare<[number, string, number, number, string]>(
  "INSERT INTO orders (item, name, quantity, price, at) VALUES (?, ?, ?, ?, ?)",
);
const insertKeyed = database.prepare<[number, string | null, number, number, string, string | null, string]>(
  "INSERT INTO orders (item, name, quantity, price, at, customer, key) VALUES (?, ?, ?, ?, ?, ?, ?)",
);
const findItem = database.prepare<[number], Stock>("SELECT * FROM items WHERE id = ?");
const selectOrders = "SELECT number, item AS id, name, quantity, price, at, customer FROM orders";
const findOrder = database.prepare<[number], OrderRow>(`${selectOrders} WHERE number = ?`);
const findKey = database.prepare<[string], OrderRow>(`${selectOrders} WHERE key = ?`);
const findCustomer = database.prepare<[string], OrderRow>(
  `${selectOrders} INDEXED BY orders_by_customer WHERE customer = ? AND name IS NOT NULL ORDER BY number DESC LIMIT 100`,
);

const jsonOf = (row: OrderRow): string | undefined =>
  row.name === null ? undefined : orderJson(row.number, row, row.name, row.price, row.at, row.customer);

function place(line: Line, at: string): string | undefined {
  const item = takeStock.get(line.quantity, line.id, line.quantity);
  if (item === undefined) return undefined;
  const { lastInsertRowid } = insertOrder.run(line.id, item.name, line.quantity, item.priceMinor, at);
  return orderJson(Number(lastInsertRowid), line, item.name, item.priceMinor, at);
}

function placeOnce(request: KeyedRequest, at: string): Outcome {
  const { id, quantity, customer, key } = request;
  const first = findKey.get(key);
  if (first !== undefined) {
    return isSameRequest(first, request) ? { kind: "replayed", json: jsonOf(first) } : { kind: "reused" };
  }
  const { name = null, priceMinor: price = 0 } = takeStock.get(quantity, id, quantity) ?? {};
  const number = Number(insertKeyed.run(id, name, quantity, price, at, customer, key).lastInsertRowid);
  return { kind: "new", json: jsonOf({ number, id, name, quantity, price, at, customer }) };
}

type Decide<Request, Reply> = (request: Request, at: string) => Reply;

/** Returns a function that runs `decide` for each of a list of requests, all in one transaction. */
function inOneTransaction<Request, Reply>(
  decide: Decide<Request, Reply>,
): (requests: readonly Request[]) => Reply[] {
  return database.transaction((requests: readonly Request[]) => {
    const at = new Date().toISOString();
    return requests.map((request) => decide(request, at));
  });
}

/** Wraps `decide` so that all requests from one turn of the event loop are committed in one transaction. */
function withGroupCommit<Request, Reply>(
  decide: Decide<Request, Reply>,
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

const placeAll = inOneTransaction(place);

serve({
  order: withGroupCommit(place),
  keyed: {
    order: withGroupCommit(placeOnce),
    ofCustomer: async (customer) => findCustomer.all(customer).flatMap((row) => jsonOf(row) ?? []),
  },
  orders: async (lines) => placeAll(lines),
  item: async (id) => {
    const item = findItem.get(id);
    return item && JSON.stringify(item);
  },
  orderNumber: async (number) => {
    const row = findOrder.get(number);
    return row && jsonOf(row);
  },
  close: async () => {
    database.close();
    directory.remove();
  },
});
