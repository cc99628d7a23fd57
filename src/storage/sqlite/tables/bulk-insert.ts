/**
 * Inserts many rows with one SQL statement. The cost of an insert is mostly the statement's overhead and its bound
 * values, at a tenth of a microsecond each. So fifty rows share a statement, and a column that is null in all fifty is
 * written as `NULL` in the SQL text instead of being bound. Each combination of null columns has its own prepared
 * statement; few are ever needed.
 */
import type { DatabaseSync, StatementSync } from "node:sqlite";

export type SqlValue = string | number | Uint8Array | null;

/** Writes rows to one table. */
export interface RowWriter<Row> {
  add(row: Row): void;
  /** Writes the rows that are still buffered. */
  end(): void;
}

const rowsPerStatement = 50;

/**
 * Returns a writer that inserts rows into `table` in batches. `columns` has one SQL expression per column, each
 * containing one `?`. At most 31 columns are supported.
 */
export function bulkInsert(
  database: DatabaseSync,
  table: string,
  columns: readonly string[],
  keyword: "INSERT" | "REPLACE" = "INSERT",
): RowWriter<readonly SqlValue[]> {
  const insertOf = (rows: number, bound: number): StatementSync => {
    const row = columns.map((value, i) => ((bound >> i) & 1 ? value : value.replace("?", "NULL"))).join(",");
    return database.prepare(`${keyword} INTO ${table} VALUES ${Array(rows).fill(`(${row})`).join(",")}`);
  };
  const one = insertOf(1, -1);
  /** The prepared statements, keyed by the bit mask of their bound columns. */
  const many = new Map<number, StatementSync>();
  const width = columns.length;
  /** The values of the rows that are not written yet. */
  const values: SqlValue[] = [];
  let length = 0;
  /** A bit mask of the columns that are not null in at least one of the buffered rows. */
  let bound = 0;
  const insertAll = (): void => {
    const insert = many.getOrInsertComputed(bound, () => insertOf(rowsPerStatement, bound));
    let kept = 0;
    for (let i = 0; i < length; i++) if ((bound >> (i % width)) & 1) values[kept++] = values[i] as SqlValue;
    values.length = kept;
    insert.run(...values);
  };
  return {
    add(row) {
      for (let i = 0; i < width; i++) {
        const value = row[i] as SqlValue;
        values[length++] = value;
        if (value !== null) bound |= 1 << i;
      }
      if (length < rowsPerStatement * width) return;
      insertAll();
      length = 0;
      bound = 0;
    },
    end() {
      for (let at = 0; at < length; at += width) one.run(...values.slice(at, at + width));
      length = 0;
      bound = 0;
    },
  };
}
