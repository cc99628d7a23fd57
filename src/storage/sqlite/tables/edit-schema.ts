/** Changes the declarations in a database without rewriting its rows, as SQLite's manual describes under ALTER TABLE. */
import type { DatabaseSync } from "node:sqlite";
import { prepare, selectValue, transactional } from "./statements.ts";

/** Lets `edit` write to `sqlite_schema`. Call it in a transaction. */
export function editSchema(database: DatabaseSync, edit: () => void): void {
  // In defensive mode, changes to `sqlite_schema` are rejected.
  database.enableDefensive(false);
  try {
    database.exec("PRAGMA writable_schema = ON");
    edit();
    database.exec("PRAGMA writable_schema = RESET");
    // Increasing `schema_version` makes all connections prepare their statements again.
    const version = Number(selectValue(database, "PRAGMA schema_version"));
    database.exec(`PRAGMA schema_version = ${version + 1}`);
  } finally {
    database.exec("PRAGMA writable_schema = RESET");
    database.enableDefensive(true);
  }
}

/**
 * Works around a bug in SQLite: if a view comes first in its hash of tables, `integrity_check` takes the view's root
 * page 0 for the mark of a partial check, and skips the free list (`aRoot[0]` in `sqlite3BtreeIntegrityCheck`). That hash
 * begins with one of the last declarations, and `table_list` shows its order. So move the views before all tables.
 */
export function keepIntegrityCheckComplete(database: DatabaseSync): void {
  const [first] = prepare(database, "PRAGMA main.table_list").all() as readonly { readonly type: string }[];
  if (first?.type !== "view") return;
  const moveViewsSql =
    "UPDATE sqlite_schema SET rowid = (SELECT min(rowid) FROM sqlite_schema) - rowid WHERE type = 'view' AND rowid > 0";
  transactional(database, editSchema, "IMMEDIATE")(database, () => database.exec(moveViewsSql));
}
