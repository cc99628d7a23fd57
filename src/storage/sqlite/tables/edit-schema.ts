/** Changes the declarations in a database without rewriting its rows, as SQLite's manual describes under ALTER TABLE. */
import type Database from "better-sqlite3";

/** Lets `edit` write to `sqlite_schema`. Call it in a transaction. */
export function editSchema(database: Database.Database, edit: () => void): void {
  // Without the driver's unsafe mode, changes to `sqlite_schema` are rejected.
  database.unsafeMode(true);
  try {
    database.pragma("writable_schema = ON");
    edit();
    database.pragma("writable_schema = RESET");
    // Increasing `schema_version` makes all connections prepare their statements again.
    const version = Number(database.pragma("schema_version", { simple: true }));
    database.pragma(`schema_version = ${version + 1}`);
  } finally {
    database.pragma("writable_schema = RESET");
    database.unsafeMode(false);
  }
}
