/**
 * Verifies the tables that are derived from the journal. The store's own writers derive them again, range by range, in a
 * *model* database in memory. So the check cannot disagree with the writers about what belongs there.
 */
import { DatabaseSync, type SQLInputValue } from "node:sqlite";
import { writeZeroUnsigned } from "./file/unsigned-zero.ts";
import { indexWriter } from "./indexes/index-writer.ts";
import { type Check, checkInRanges } from "./scrub/check.ts";
import { searchIndexCoverageReader } from "./search/search-tables.ts";
import { journalIndexer } from "./search/search-writer.ts";
import { allTablesSql } from "./tables/sql-schema.ts";
import { hasResultCode, isSqliteError } from "./tables/sqlite-error.ts";
import { prepareArrays, prepareColumn } from "./tables/statements.ts";
import { appendOnlyWriters } from "./write-group.ts";

interface DerivedTable {
  readonly name: string;
  /** The columns that queries read, apart from `position`. */
  readonly columns: readonly string[];
  readonly toleratesSurplus?: true;
}

const derivedTables: readonly DerivedTable[] = [
  { name: "erasures", columns: [] },
  { name: "order_events", columns: ["number"] },
  { name: "payment_events", columns: ["number", "digest"] },
  { name: "returns", columns: ["number"] },
  { name: "refunds", columns: ["refund_minor"] },
  // Erasures blank and delete rows of the search index, so these cannot be counted.
  { name: "event_texts", columns: ["text"], toleratesSurplus: true },
  { name: "journal_customers", columns: ["hash"], toleratesSurplus: true },
];

export const checkDerivedTables: Check = (database, bounds, pace) => {
  using model = writeZeroUnsigned(new DatabaseSync(":memory:"));
  try {
    model.exec(allTablesSql);
    const { journal } = appendOnlyWriters(model, indexWriter(model));
    const indexForSearch = journalIndexer(model);
    const searchCoverage = searchIndexCoverageReader(database);
    const tables = derivedTables.map((table) => tableComparer(database, model, table));
    const missing = checkInRanges([database, bounds, pace], "journal", (rows) => {
      const { position: searchable } = searchCoverage();
      model.exec("BEGIN");
      for (const row of rows) {
        journal.add(row);
        // A row may be very large, so the writer must not collect several.
        journal.end();
        if (row.position <= searchable) indexForSearch([row]);
      }
      const problem = tables.map((table) => table.findMissing()).find(Boolean);
      model.exec("ROLLBACK");
      return problem;
    });
    return missing ?? tables.map((table) => table.findSurplus(bounds.position)).find(Boolean);
  } catch (error) {
    // Only the model is written. It refuses a row that has lost a field, even if the hash takes that field as 0.
    if (!(isSqliteError(error) && hasResultCode(error, "CONSTRAINT"))) throw error;
    return `a row of the journal is malformed (${error.message})`;
  }
};

interface TableComparer {
  /** Looks for the model's current rows in the file. */
  findMissing(): string | undefined;
  /** Call it after all rows up to this position have passed through the model. */
  findSurplus(position: number): string | undefined;
}

function tableComparer(
  database: DatabaseSync,
  model: DatabaseSync,
  { name, columns, toleratesSurplus }: DerivedTable,
): TableComparer {
  const compared = ["position", ...columns];
  const expected = prepareArrays<[], SQLInputValue[]>(model, `SELECT ${compared.join()} FROM ${name}`);
  const stored = database.prepare(
    `SELECT 1 FROM ${name} WHERE ${compared.map((column) => `${column} IS +?`).join(" AND ")}`,
  );
  // Leaves out the rows that were written during the scrub, but not those beyond the journal's end.
  const count = prepareColumn(
    database,
    `SELECT count(*) FROM ${name} WHERE position <= +? OR position > (SELECT ifnull(max(last), 0) FROM journal)`,
  );
  let foundCount = 0;
  return {
    findMissing() {
      for (const row of expected.all())
        if (stored.get(...row) !== undefined) foundCount++;
        else return `${name} lacks the change at position ${row[0]}`;
      return undefined;
    },
    findSurplus: (position) =>
      toleratesSurplus || count.get(position) === foundCount
        ? undefined
        : `${name} has a row that is not in the journal`,
  };
}
