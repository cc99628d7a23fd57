/** What the checks of a scrub (scrub.ts) have in common. */
import type { DatabaseSync } from "node:sqlite";
import type { AppendOnlyRows } from "../../store/row-ranges.ts";
import { transactional } from "../tables/statements.ts";
import { readRowsFrom, type StateBounds } from "../tables/tables.ts";

/**
 * Verifies a part of the database, at least for the rows within `bounds`, and describes the first problem. It may also
 * throw on damaged rows. It calls `pace` between its transactions, when the writer may change the file. So it must read
 * a row, and what is derived from that row, in one transaction.
 */
export type Check = (database: DatabaseSync, bounds: StateBounds, pace: () => void) => string | undefined;

export const rowsPerTransaction = 250;

/**
 * Passes a table's rows to `checkRange`, one range in each transaction, and returns the first problem. `checkRange` must
 * consume its rows, unless it finds a problem.
 */
export function checkInRanges<Table extends "orders" | "journal">(
  [database, bounds, pace]: Parameters<Check>,
  table: Table,
  checkRange: (rows: Iterable<AppendOnlyRows[Table]>) => string | undefined,
): string | undefined {
  let cursor = 0;
  let isDone = false;
  function* nextRange(): Iterable<AppendOnlyRows[Table]> {
    let count = 0;
    for (const row of readRowsFrom(database, table, cursor, bounds)) {
      yield row;
      cursor = "number" in row ? row.number + 1 : row.position;
      if (++count === rowsPerTransaction) return;
    }
    isDone = true;
  }
  const checkInTransaction = transactional(database, checkRange);
  while (!isDone) {
    pace();
    const problem = checkInTransaction(nextRange());
    if (problem !== undefined) return problem;
  }
  return undefined;
}
