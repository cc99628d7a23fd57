/** A scrub finds a lost or altered row in every table. A new table fails here until it is hashed, checked or exempt. */
import assert from "node:assert/strict";
import { DatabaseSync } from "node:sqlite";
import { test } from "node:test";
import { schema } from "../../src/app/schema.ts";
import { byDepth } from "../../src/lib/depth.test-support.ts";
import { indexWriter } from "../../src/storage/sqlite/indexes/index-writer.ts";
import { revenueWriter } from "../../src/storage/sqlite/revenue/revenue-writer.ts";
import { scrub } from "../../src/storage/sqlite/scrub.ts";
import { createTableSql } from "../../src/storage/sqlite/tables/described-tables.ts";
import { prepare, prepareColumn, transactional } from "../../src/storage/sqlite/tables/statements.ts";
import { copyWriter } from "../../src/storage/sqlite/write-copy.ts";
import { createMemoryDatabase, entriesWriter } from "../../src/storage/sqlite/write-entries.test-support.ts";
import { shortHistory } from "./short-history.ts";

/** The damage that a scrub need not find, by the reason. */
const exemptions = {
  "a copy verifies it": /^copying\./,
  "only a start reads it, and verifies it": /^(market\.(cluster|replica)|state_seal\.rows_hash)$/,
  "the next transaction writes it again": /^state_seal\.deleted$/,
  "the sums are discarded without it": /^revenue_mark\.deleted$/,
  "a higher level of the oldest run only delays its merge": /^change_runs\.level$/,
  "nothing reads it": /^item_sales\.id$/,
};

/** Queries ignore a row of zeros. */
const relevantRows: Readonly<Record<string, string>> = {
  cash_totals: "sums <> zeroblob(length(sums))",
};

const history = shortHistory();
const original = createMemoryDatabase();
const write = entriesWriter(original);
history.before.forEach(write);
transactional(original, revenueWriter(original, { stored: 1, step: 1e6 }).step)();
const image = original.serialize();

function openImage(bytes: Uint8Array): DatabaseSync {
  const database = new DatabaseSync(":memory:");
  database.deserialize(bytes);
  return database;
}

function problemsAfter(damage: (database: DatabaseSync) => unknown): string {
  const database = openImage(image);
  damage(database);
  const { problems } = scrub(database);
  database.close();
  return problems.join();
}

/** SQL for another value of the same type. */
const alteredSql = (column: string): string => `CASE typeof(${column})
  WHEN 'text' THEN '7' || ${column} WHEN 'blob' THEN unhex('7e' || substr(hex(${column}), 3))
  ELSE iif(${column} = 0, 1, ${column} - 1000) END`;

test("the undamaged database has no problem", () =>
  assert.equal(
    problemsAfter(() => {}),
    "",
  ));

const describedSql = schema.tables.map(createTableSql).join();
const tables = prepareColumn<[], string>(
  original,
  "SELECT name FROM sqlite_schema WHERE type = 'table'",
).all();

// The tables that features describe share one reader and one hash, and bit-flips.test.ts tries each of them.
for (const table of tables.filter((name) => name === "items" || !describedSql.includes(`TABLE "${name}"`)))
  test(`a scrub finds a deleted or altered row in ${table}`, () => {
    const columns = prepare(original, `PRAGMA table_info(${table})`).all() as { name: string; pk: number }[];
    const key = columns.filter(({ pk }) => pk > 0).map(({ name }) => name);
    const firstRow = (condition: string): string =>
      `(${key}) = (SELECT ${key} FROM ${table} WHERE ${condition} AND ${relevantRows[table] ?? "TRUE"} LIMIT 1)`;
    const filled = columns
      .map(({ name }) => name)
      .filter(
        (name) => name !== "one" && original.prepare(`SELECT 1 FROM ${table} WHERE ${name} NOTNULL`).get(),
      );
    const damages = [
      ["deleted", `DELETE FROM ${table} WHERE ${firstRow("TRUE")}`] as const,
      ...filled
        .slice(byDepth(-1, -1, 0))
        .map(
          (name) =>
            [
              name,
              `UPDATE ${table} SET ${name} = ${alteredSql(name)} WHERE ${firstRow(`${name} NOTNULL`)}`,
            ] as const,
        ),
    ];
    const missed = damages
      .filter(([name]) => !Object.values(exemptions).some((pattern) => pattern.test(`${table}.${name}`)))
      .filter(([, sql]) => problemsAfter((database) => database.exec(sql)) === "");
    assert.deepEqual(
      missed.map(([name]) => name),
      [],
    );
  });

test("a scrub finds an altered constraint, and ignores an operator's own index", () => {
  const alter = (database: DatabaseSync): void => {
    database.enableDefensive(false);
    database.exec(`PRAGMA writable_schema = ON;
      UPDATE sqlite_schema SET sql = replace(sql, 'one = 1', 'one < 1') WHERE name = 'copying'`);
  };
  assert.match(problemsAfter(alter), /declaration of copying/);
  assert.equal(
    problemsAfter((database) => database.exec("CREATE INDEX mine ON orders (at)")),
    "",
  );
});

test("a write reports a search mark that was set back as damage", () => {
  const database = openImage(image);
  database.exec("UPDATE search_mark SET position = 1");
  assert.throws(() => entriesWriter(database)(history.after), /is damaged.*ahead of search_mark/);
});

test("an erasure during the state hash repeats it without rests, and is no problem", () => {
  const database = openImage(image);
  const urgencies = new Set<boolean | undefined>();
  const { problems } = scrub(database, (isUrgent) => {
    if (isUrgent === false && !urgencies.has(false)) entriesWriter(database)(history.after);
    urgencies.add(isUrgent);
  });
  assert.deepEqual([problems, urgencies.has(true)], [[], true]);
});

test("a scrub gives no verdict if a copy begins meanwhile", () => {
  const database = openImage(image);
  const { begin } = copyWriter(database, indexWriter(database));
  let calls = 0;
  assert.throws(() => scrub(database, () => void (++calls === 10 && begin())), /being copied/);
});
