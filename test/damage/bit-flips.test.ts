/**
 * The law: a flipped bit in a database is harmless, or the start or one scrub finds it. None in the loaded state
 * survives the start. Whether a flip is harmless is judged by the store's queries, without any code of the scrub.
 */
import assert from "node:assert/strict";
import { readFileSync, rmSync, writeFileSync } from "node:fs";
import type { DatabaseSync } from "node:sqlite";
import { type TestContext, test } from "node:test";
import { isDeepStrictEqual } from "node:util";
import { testSeed } from "../../scripts/test-seed.ts";
import { at } from "../../src/app/fixture.test-support.ts";
import { schema } from "../../src/app/schema.ts";
import { present } from "../../src/lib/assert.ts";
import { byDepth } from "../../src/lib/depth.test-support.ts";
import { OperatingFailure } from "../../src/lib/failure.ts";
import { itemId, position } from "../../src/lib/units.ts";
import { fulfillmentStates } from "../../src/market/changes/order-units.ts";
import { StoreDamage } from "../../src/storage/sqlite/file/damage.ts";
import { openForReading } from "../../src/storage/sqlite/file/database.ts";
import { toReadFailure, toStoreFailure } from "../../src/storage/sqlite/file/file-failure.ts";
import { loadState } from "../../src/storage/sqlite/load-state.ts";
import { prepareQueries, type ReaderQueries } from "../../src/storage/sqlite/queries.ts";
import { Scratch } from "../../src/storage/sqlite/scratch.test-support.ts";
import { scrub } from "../../src/storage/sqlite/scrub.ts";
import { hashToBlob } from "../../src/storage/sqlite/tables/columns.ts";
import { decodeOrder } from "../../src/storage/sqlite/tables/journal-rows.ts";
import { prepareColumn, selectValue } from "../../src/storage/sqlite/tables/statements.ts";
import { entriesWriter, openSampleDatabase } from "../../src/storage/sqlite/write-entries.test-support.ts";
import type { OrderFilter } from "../../src/storage/store/port.ts";
import { drawFlips, type Flip, flipBit } from "./bit-flips.ts";
import { shortHistory } from "./short-history.ts";

/** Rows in these tables would exclude other rows of the history. */
const emptyTrees = ["copying"];

/** After these flips the file looks like somebody else's, so the start leaves it to the operator. */
const refusals = /belongs to replica|not a replica's database|has format -?\d+, but|uses rules version/;

const history = shortHistory();
const entries = [...history.before.flat(), ...history.after];
const orders = entries.flatMap((rows) => rows.orders);
const journal = entries.flatMap((rows) => rows.journal);
const requestKeys = entries.flatMap((rows) =>
  rows.answers.flatMap(({ id }) => (id.kind === "key" ? [id.key] : [])),
);
const holdKeys = journal.flatMap((row) =>
  row.entries.map((change) => schema.kindOfChange(change).key?.(change)),
);
const customers = ["Ann", "Bob Lee", "Cy", "Dee", "Eve"];
const items = [1, 2, 3, 4].map(itemId);
const references = orders.flatMap(({ number }) => [`paid ${number}`, `card ${number}`]);
const texts = ["wine", "oil", "rare", "bob lee", "cy", "1 high st", "dhl 3", ...references];

const orderFilters: readonly Partial<OrderFilter>[] = [
  ...([{}, { owed: true }, { unsettled: true }, { isPayment: true }, { status: "cancelled" }] as const),
  ...items.flatMap((item) => [{ item }, { uses: item }, { search: { text: "?", items: new Set([item]) } }]),
  ...customers.map((customer) => ({ customer })),
  ...references.map((reference) => ({ reference })),
  ...texts.map((text) => ({ search: { text, items: new Set<number>() } })),
  ...orders.flatMap((order) => [{ since: order.at }, { until: order.at }]),
  ...fulfillmentStates.flatMap((state) => [
    { fulfillment: [state] },
    ...orders.map((order) => ({ fulfillment: [state], asOf: order.position })),
  ]),
];

/** In the history's JSON, a flip may rename a flag that is false. The flag is then absent, which means the same. */
const withoutUnsetFlags = (rows: unknown): string =>
  JSON.stringify(rows, (_, value) => (value === false ? undefined : value));

function askEverything(queries: ReaderQueries): Readonly<Record<string, unknown>> {
  const loaded = queries.load();
  const { position: through, nextOrder } = present(loaded.state, "a state").counters;
  const numbers = orders.map(({ number }) => number).filter((number) => number < nextOrder);
  const changeFilters = [
    {},
    ...items.flatMap((item) => [{ item }, { item, newestFirst: true as const }]),
    ...orders.map(({ at }) => ({ since: at, until: at + 1 })),
    ...customers.map((customer) => ({ customer })),
    ...holdKeys.flatMap((key) => (key === undefined ? [] : { key })),
    ...numbers.map((order) => ({ order })),
  ];
  const quarterOf = (ms: number): number => Math.floor(ms / 900_000);
  const quarters = new Set(orders.flatMap((order) => [quarterOf(order.at), quarterOf(order.at) + 1]));
  return {
    loaded,
    orders: withoutUnsetFlags(queries.ordersNumbered(numbers).map((order) => order && decodeOrder(order))),
    journal: withoutUnsetFlags(queries.journalRows(journal.map((row) => row.position))),
    keys: [
      withoutUnsetFlags(queries.answers(Buffer.concat(requestKeys.map(hashToBlob)))),
      queries.keysAfter(0),
    ],
    lists: orderFilters.map((filter) => queries.orders({ ...filter, limit: 100 })),
    feed: changeFilters.map((filter) =>
      queries.changes({ ...filter, after: position(0), through, limit: 1_000 }),
    ),
    revenue: [[0, quarterOf(2 * at)], [...quarters].sort((a, b) => a - b)].map((bounds) =>
      queries.revenue(bounds),
    ),
  };
}

/** Runs a step of the start, and converts its errors as the thread does that runs it in production. */
function asThread<T>(convert: typeof toStoreFailure, step: () => T): T {
  try {
    return step();
  } catch (error) {
    throw convert("the file", error, true);
  }
}

/** Starts on the file, scrubs it, and uses it. `observe` gets each result. Returns who found damage. */
function useFile(file: string, observe: (name: string, result: unknown) => void): string {
  const opened: DatabaseSync[] = [];
  let hasStarted = false;
  try {
    const writer = asThread(toStoreFailure, () => openSampleDatabase(file));
    opened.push(writer);
    const write = asThread(toStoreFailure, () => entriesWriter(writer));
    const database = asThread(toReadFailure, () => openForReading(file));
    opened.unshift(database);
    const loaded = asThread(toReadFailure, () => loadState(database));
    const queries = asThread(toReadFailure, () => prepareQueries(database));
    hasStarted = true;
    observe("the loaded state", loaded);
    if (scrub(database).problems.length > 0) return "found by the scrub";
    for (const [name, result] of Object.entries(askEverything(queries))) observe(name, result);
    write(history.after);
    for (const [name, result] of Object.entries(askEverything(queries)))
      observe(`${name} after a write`, result);
    return "harmless";
  } catch (error) {
    if (hasStarted) throw error;
    if (error instanceof StoreDamage) return "found by the start";
    if (error instanceof OperatingFailure && refusals.test(error.message)) return "refused by the start";
    throw error;
  } finally {
    for (const database of opened) database.close();
  }
}

function createDatabase(t: TestContext): string {
  const scratch = new Scratch();
  scratch.begin();
  t.after(() => scratch.end());
  const database = openSampleDatabase(scratch.file);
  history.before.forEach(entriesWriter(database));
  // A long history would have freed pages too.
  database.exec("CREATE TABLE dropped AS SELECT zeroblob(10000); DROP TABLE dropped");
  const empty = prepareColumn(database, "SELECT name FROM dbstat GROUP BY name HAVING sum(ncell) = 0").all();
  database.close();
  assert.deepEqual(empty, emptyTrees, "extend short-history.ts, so that every table has rows");
  return scratch.file;
}

/** Tries each flip on the intact file, and reports how many had each outcome. */
function assertNoneEscapes(t: TestContext, file: string, flips: readonly Flip[]): void {
  // Stop the clock, because a page of a list also ends when its time is up.
  t.mock.method(performance, "now", () => 0);
  const intact = readFileSync(file);
  const expected = new Map<string, unknown>();
  assert.equal(
    useFile(file, (name, result) => expected.set(name, result)),
    "harmless",
  );
  const tally: Record<string, number> = {};
  const escaped: string[] = [];
  for (const flip of flips) {
    for (const suffix of ["", "-wal", "-shm"]) rmSync(file + suffix, { force: true });
    writeFileSync(file, intact);
    flipBit(file, flip);
    try {
      const outcome = useFile(file, (name, result) =>
        assert.ok(isDeepStrictEqual(result, expected.get(name)), `wrong: ${name}`),
      );
      tally[outcome] = (tally[outcome] ?? 0) + 1;
    } catch (error) {
      const near = intact.toString("latin1", Math.max(0, flip.offset - 16), flip.offset + 16);
      escaped.push(`${JSON.stringify({ ...flip, near })}: ${String(error)}`);
    }
  }
  t.diagnostic(`${flips.length} flips: ${JSON.stringify(tally)}`);
  assert.ok(
    escaped.length === 0,
    [`These escaped with BAZAAR_TEST_SEED=${testSeed}:`, ...escaped].join("\n"),
  );
}

test("a flipped bit in any table or index is harmless, or is found by the start or by one scrub", (t) => {
  const file = createDatabase(t);
  assertNoneEscapes(t, file, drawFlips(file, testSeed, byDepth(10, undefined, 1_000)));
});

test("no flip escapes that SQLite or a row's encoding would overlook", (t) => {
  const file = createDatabase(t);
  const bytes = readFileSync(file);
  const database = openForReading(file);
  const padded = selectValue(
    database,
    "SELECT records FROM journal WHERE substr(records, -4) = zeroblob(4)",
  ) as Uint8Array;
  database.close();
  const firstFreeLeaf = (bytes.readUInt32BE(32) - 1) * bytes.readUInt16BE(16) + 8;
  assertNoneEscapes(t, file, [
    // This makes the file read-only.
    { tree: "(header)", offset: 18, bit: 0 },
    { tree: "(free list)", offset: firstFreeLeaf, bit: 7 },
    { tree: "orders", offset: bytes.indexOf("buysingle") + 4, bit: 1 },
    // The first distance in a block, and the padding that an erasure has left. No hash covers either.
    { tree: "journal", offset: bytes.indexOf(padded), bit: 1 },
    { tree: "journal", offset: bytes.indexOf(padded) + padded.length - 1, bit: 2 },
    { tree: "webhooks", offset: bytes.lastIndexOf("isHeldUp"), bit: 1 },
  ]);
});

test("a scrub checks the free list, which SQLite skips if a view comes first among its tables", (t) => {
  const file = createDatabase(t);
  // The header counts the free pages.
  flipBit(file, { tree: "(header)", offset: 39, bit: 2 });
  assert.equal(
    useFile(file, () => {}),
    "found by the scrub",
  );
});

test("a scrub finds a lowered mark of the search index, which would list a customer's changes twice", (t) => {
  const file = createDatabase(t);
  const database = openSampleDatabase(file);
  database.exec("UPDATE search_mark SET position = (SELECT max(position) FROM event_texts)");
  database.close();
  assert.equal(
    useFile(file, () => {}),
    "found by the scrub",
  );
});

test("a scrub finds a mark under a wrong key, which would fail a later write", (t) => {
  const file = createDatabase(t);
  const database = openSampleDatabase(file);
  database.exec("PRAGMA ignore_check_constraints = ON; UPDATE revenue_mark SET one = 0");
  database.close();
  assert.equal(
    useFile(file, () => {}),
    "found by the scrub",
  );
});
