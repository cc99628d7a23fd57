/**
 * The PostgreSQL baseline: an HTTP server with a connection pool that runs one prepared statement per request. The
 * database runs alone or with a synchronous standby.
 */
import { randomUUID } from "node:crypto";
import { options } from "./options.ts";
import { type Execution, PostgresConnection, PostgresPool, type Row } from "./postgres-client.ts";
import { statements, tables } from "./postgres-schema.ts";
import { startPostgresServers } from "./postgres-servers.ts";
import {
  isSameRequest,
  type KeyedRequest,
  type Line,
  type Outcome,
  orderJson,
  serve,
  stocks,
} from "./shop.ts";

const poolSize = 16;
const expireEveryMs = 1_000;

const servers = await startPostgresServers(options.standby);
const { port } = servers;
const setupConnection = await PostgresConnection.connect(port, {});
await setupConnection.script(tables);
const rows = stocks().map(
  ({ id, name, priceMinor, quantity }) => `(${id}, '${name}', ${priceMinor}, ${quantity})`,
);
await setupConnection.script(`INSERT INTO items VALUES ${rows.join(", ")}`);
// Analyze only `items`. If the planner knew that the other tables are empty, it would prepare full table scans for
// them.
await setupConnection.script("VACUUM ANALYZE items");
setupConnection.close();
const pool = new PostgresPool(
  await Promise.all(Array.from({ length: poolSize }, () => PostgresConnection.connect(port, statements))),
);

const execution = ({ id, quantity }: Line, at: string): Execution => {
  return { statement: "place", values: [id, quantity, at] };
};

function placedOrderJson(line: Line, [row]: readonly Row[] = [], at: string): string | undefined {
  return row && orderJson(Number(row[0]), line, row[1] ?? "", Number(row[2]), at);
}

const lineOf = (row: Row): Line => ({ id: Number(row[1]), quantity: Number(row[2]) });

function orderOf(row: Row): string | undefined {
  const [number, , , name, price, at, customer] = row;
  return name ? orderJson(Number(number), lineOf(row), name, Number(price), at ?? "", customer) : undefined;
}

function holdOf(row: Row): string | undefined {
  const [id, , quantity, name, price, expiresAt, customer] = row;
  if (!name) return undefined;
  const lines = [{ ...lineOf(row), name, priceMinor: Number(price) }];
  return JSON.stringify({ id, lines, totalMinor: Number(quantity) * Number(price), expiresAt, customer });
}

const isRowOf =
  (request: KeyedRequest) =>
  (row: Row): boolean =>
    isSameRequest({ ...lineOf(row), customer: row[6] ?? null }, request);

const uniqueViolation = "C23505";

/**
 * Runs a statement that has an idempotency key, and retries it once after a race. Two simultaneous requests with the
 * same key do not see each other, so the second one violates the unique index, or finds its hold already ended. It has
 * had no effect, and its retry returns the first request's result.
 */
async function runIdempotent(
  keyed: Execution,
  isSame: (row: Row) => boolean,
  jsonOf: (row: Row) => string | undefined,
): Promise<Outcome> {
  const attempt = async (): Promise<Row | undefined> => (await pool.run([keyed]))[0]?.[0];
  const found = await attempt().catch((error: Error) => {
    if (!error.message.includes(uniqueViolation)) throw error;
  });
  const row = found ?? (await attempt());
  if (row?.at(-1) !== "t") return { kind: "new", json: row && jsonOf(row) };
  return isSame(row) ? { kind: "replayed", json: jsonOf(row) } : { kind: "reused" };
}

const expiryTimer =
  options.secret === undefined
    ? undefined
    : setInterval(
        () => void pool.run([{ statement: "expire", values: [] }]).catch(console.error),
        expireEveryMs,
      );

serve(
  {
    order: async (line) => {
      const at = new Date().toISOString();
      const [result] = await pool.run([execution(line, at)]);
      return placedOrderJson(line, result, at);
    },
    // The whole batch is one pipelined transaction. Its lines are sorted by item id, so that batches cannot deadlock.
    orders: async (lines) => {
      const at = new Date().toISOString();
      const sorted = [...lines.entries()].sort(([, a], [, b]) => a.id - b.id);
      const results = await pool.run(sorted.map(([, line]) => execution(line, at)));
      const replies = new Array<string | undefined>(lines.length);
      for (const [i, [index, line]] of sorted.entries())
        replies[index] = placedOrderJson(line, results[i], at);
      return replies;
    },
    keyed: {
      order: (request) => {
        const { id, quantity, customer, key } = request;
        return runIdempotent(
          { statement: "placeOnce", values: [id, quantity, customer, key] },
          isRowOf(request),
          orderOf,
        );
      },
      ofCustomer: async (customer) => {
        const [found = []] = await pool.run([{ statement: "ofCustomer", values: [customer] }]);
        return found.flatMap((row) => orderOf(row) ?? []);
      },
    },
    holds: {
      hold: (request, seconds) => {
        const { id, quantity, customer, key } = request;
        const values = [id, quantity, customer, key, randomUUID().replaceAll("-", ""), seconds];
        return runIdempotent({ statement: "hold", values }, isRowOf(request), holdOf);
      },
      confirm: (id, key) =>
        runIdempotent({ statement: "confirm", values: [id, key] }, (row) => row[7] === id, orderOf),
    },
    item: async (id) => {
      const [[row] = []] = await pool.run([{ statement: "item", values: [id] }]);
      return (
        row && JSON.stringify({ id, name: row[0], priceMinor: Number(row[1]), quantity: Number(row[2]) })
      );
    },
    orderNumber: async (number) => {
      const [[row] = []] = await pool.run([{ statement: "order", values: [number] }]);
      return row && orderOf(row);
    },
    close: async () => {
      clearInterval(expiryTimer);
      pool.close();
      await servers.close();
    },
  },
  servers.pids,
);
