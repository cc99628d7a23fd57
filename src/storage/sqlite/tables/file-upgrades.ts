/**
 * Upgrades a database to a later format (`fileFormats`), in which sorted runs (`sorted-runs.ts`) replace SQL indexes.
 *
 * Reindexing millions of rows, or dropping a large index, would block writes for a long time. So each old SQL index is
 * kept, but redeclared as a `WITHOUT ROWID` table, which SQLite no longer updates. It is still used to find the older
 * rows. The redeclaration only edits `sqlite_schema`, because SQLite stores an index and such a table as the same
 * B-tree.
 */

import type { DatabaseSync } from "node:sqlite";
import { assert } from "../../../lib/assert.ts";
import { editSchema, keepIntegrityCheckComplete } from "./edit-schema.ts";
import { fileFormats } from "./sql-schema.ts";
import { selectValue } from "./statements.ts";

/**
 * Redefines the view `order_items` to read from the orders themselves. It lists an item once per order, even if several
 * lines name it.
 */
const orderItemsViewSql = `
DROP VIEW order_items;
CREATE VIEW order_items AS
  SELECT DISTINCT line.value ->> 'id' AS item, orders.number FROM orders, json_each(orders.lines) AS line;
`;

/** Lets two columns take binary values (binary-columns.ts). Existing rows are not rewritten. */
const binaryColumnsSql = `
UPDATE sqlite_schema SET sql = replace(replace(sql, 'entries TEXT', 'entries ANY'), 'reply TEXT', 'reply ANY')
  WHERE name IN ('journal', 'answers')`;

/** Whether the database has this format, or a later one. */
export const hasFormat = (database: DatabaseSync, format: keyof typeof fileFormats): boolean =>
  Number(selectValue(database, "PRAGMA user_version")) >= fileFormats[format];

/** Upgrades the database, unless it has this format or a later one. Call it in a transaction. */
export function upgradeFile(database: DatabaseSync, format: "orderRuns" | "keyRuns"): void {
  if (hasFormat(database, format)) return;
  if (!hasFormat(database, "orderRuns")) {
    database.exec(orderItemsViewSql);
    for (const column of ["customer", "reference"])
      freezeIndex(database, `orders_by_${column}`, `${column}_orders`, [column, "TEXT"], "number");
  }
  if (format === "keyRuns") {
    freezeIndex(database, "answers_by_key", "answer_keys", ["prefix", "BLOB"], "position");
    editSchema(database, () => database.exec(binaryColumnsSql));
  }
  keepIntegrityCheckComplete(database);
  database.exec(`PRAGMA user_version = ${fileFormats[format]}`);
}

/** Redeclares an index as a table, which replaces the view of the same name. */
function freezeIndex(
  database: DatabaseSync,
  index: string,
  table: string,
  [column, type]: readonly [name: string, type: string],
  rowId: string,
): void {
  const sql =
    `CREATE TABLE ${table} (${column} ${type} NOT NULL, ${rowId} INTEGER NOT NULL, ` +
    `PRIMARY KEY (${column}, ${rowId})) STRICT, WITHOUT ROWID`;
  database.exec(`DROP VIEW ${table}`);
  editSchema(database, () => {
    const { changes } = database
      .prepare(
        "UPDATE sqlite_schema SET type = 'table', name = $table, tbl_name = $table, sql = $sql " +
          "WHERE type = 'index' AND name = $index",
      )
      .run({ table, sql, index });
    assert(changes === 1, () => `the index ${index} is missing`);
  });
}
