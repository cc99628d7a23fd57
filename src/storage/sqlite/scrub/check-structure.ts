/** Verifies the structure of the file. Reading rows relies on it: a search in a damaged tree may never end. */
import { DatabaseSync } from "node:sqlite";
import { changeMarkSql } from "../search/change-index.ts";
import { allTablesSql, runIndexes } from "../tables/sql-schema.ts";
import { fileOf, prepareArrays, selectValue } from "../tables/statements.ts";
import type { Check } from "./check.ts";

/**
 * Lets SQLite verify its trees, its SQL indexes and its list of free pages. This is one long read. Table by table, it
 * would miss a page that two trees claim.
 */
export const checkPages: Check = (database) => {
  const result = String(selectValue(database, "PRAGMA integrity_check(1)"));
  return result === "ok" ? undefined : `${fileOf(database)} is damaged (${result.split("\n").at(-1)})`;
};

/** The declarations of tables, indexes and views, by name. */
function readDeclarations(database: DatabaseSync): ReadonlyMap<string, string> {
  const select = prepareArrays<[], [string, string]>(
    database,
    "SELECT name, sql FROM sqlite_schema WHERE sql IS NOT NULL",
  );
  return new Map(select.all());
}

/**
 * Compares the file's declarations with those of a new file. A damaged constraint would otherwise show only in a later
 * write. Whatever an operator has added is ignored.
 */
export const checkDeclarations: Check = (database) => {
  using model = new DatabaseSync(":memory:");
  model.exec(allTablesSql);
  const expected = readDeclarations(model);
  for (const [name, sql] of readDeclarations(database))
    if (sql !== (expected.get(name) ?? sql)) return `the SQL declaration of ${name} has changed`;
  return undefined;
};

/** For each problem, a table and a condition that no row of an intact file meets. */
const impossibleRows: readonly (readonly [problem: string, from: string])[] = [
  // On a read-only connection, `integrity_check` ignores CHECK constraints.
  ...Array.from(
    allTablesSql.matchAll(/(\w+) \(\s+one INTEGER/g),
    ([, table]) => [`the only row of ${table} has a wrong key`, `${table} WHERE +one <> 1`] as const,
  ),
  ["search_mark is ahead of the state", "search_mark WHERE position > (SELECT position FROM state)"],
  ...["event_texts", "journal_customers"].map(
    (table) =>
      [
        `${table} is ahead of search_mark`,
        `${table} WHERE position > ifnull((SELECT position FROM search_mark), 0)`,
      ] as const,
  ),
  ["change_mark is ahead of the state", "change_mark WHERE position > (SELECT position FROM state)"],
  ["change_hours is ahead of change_mark", `change_hours WHERE max(first, last) > ${changeMarkSql}`],
  ["change_runs is ahead of change_mark", `change_runs WHERE live AND next - 1 > ${changeMarkSql}`],
  // No seal covers these runs. A merge takes the runs of one level, which must therefore be neighbors.
  // `first >> 31` is a run's span (merge-runs.ts). Each span has its own levels.
  [
    "the levels of change_runs do not descend",
    "change_runs AS a, change_runs AS b WHERE a.live AND b.live AND a.first >> 31 = b.first >> 31 AND a.first < b.first AND a.level < b.level",
  ],
  ...runIndexes.flatMap((index) => [
    [
      `two runs in ${index}_runs overlap`,
      `${index}_runs AS a, ${index}_runs AS b WHERE a.live AND b.live AND a.id < b.id AND a.first < b.next AND b.first < a.next`,
    ] as const,
    // The ids of runs are used again, so a later run would inherit such a block.
    [
      `a block in ${index}_blocks has no run`,
      `${index}_blocks WHERE run NOT IN (SELECT id FROM ${index}_runs)`,
    ] as const,
  ]),
];

export const checkIndexLayout: Check = (database, _, pace) =>
  impossibleRows.find(([, from]) => {
    pace();
    return database.prepare(`SELECT 1 FROM ${from}`).get() !== undefined;
  })?.[0];
