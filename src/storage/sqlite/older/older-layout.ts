/**
 * Reads the file formats 3 to 6, which releases up to 2.0 wrote. No code outside this folder knows their layout.
 *
 * Temporary views and tables hide the file's own ones of the same name. So a read-only connection appears to have
 * today's tables, and the ordinary readers work on it. Its sorted runs and its index of changes appear empty.
 *
 * To change a released table, raise `fileFormat`, and let a view here present the old table as the new one.
 */

import type { DatabaseSync } from "node:sqlite";
import { allTablesSql, fileFormat } from "../tables/sql-schema.ts";
import { prepareColumn, selectValue } from "../tables/statements.ts";
import { selectEncoded } from "./older-records.ts";

export const oldestFileFormat = 3;

export function hasOlderLayout(database: DatabaseSync): boolean {
  const format = Number(selectValue(database, "PRAGMA user_version"));
  return format >= oldestFileFormat && format < fileFormat;
}

/** A table of an old file that holds one column of another table. A row without an entry there has the value `absent`. */
type SideColumn = readonly [table: string, column: string, absent?: number];

type SplitTable = readonly [
  key: string,
  keyInSideTables: string,
  columns: Readonly<Record<string, SideColumn>>,
];

/** The tables that had some of today's columns in side tables. */
const splitTables: Readonly<Record<string, SplitTable>> = {
  state: [
    "one",
    "one",
    {
      rules: ["rules", "version", 1],
      earlier_keys_until: ["rules", "earlier_keys_until", 0],
      time: ["clock", "at", 0],
    },
  ],
  orders: ["number", "number", { details: ["order_details", "details"] }],
  answers: ["position", "position", { place: ["batches", "place"] }],
  items: [
    "id",
    "item",
    {
      sku: ["skus", "sku"],
      held: ["held", "units"],
      terms: ["item_terms", "terms"],
      links: ["item_links", "links"],
      places: ["item_places", "places"],
      written_off: ["item_write_offs", "units"],
      committed: ["item_committed", "units"],
      sell_volume: ["item_sell_volumes", "units"],
    },
  ],
  holds: [
    "position",
    "position",
    {
      sourcing: ["hold_sourcing", "sourcing"],
      revision: ["hold_revisions", "revision"],
      marks: ["hold_marks", "marks"],
    },
  ],
  webhooks: [
    "id",
    "webhook",
    {
      rotation: ["webhook_rotations", "rotation"],
      options: ["webhook_options", "options"],
      progress: ["webhook_progress", "progress"],
    },
  ],
  sales: [
    "id",
    "sale",
    {
      issued: ["presales", "issued"],
      units_per_buyer: ["sale_limits", "units_per_buyer"],
      pacing: ["sale_pacings", "pacing"],
      wave_counts: ["sale_wave_counts", "counts"],
      barriers: ["sale_barriers", "barriers"],
    },
  ],
  item_defaults: [
    "id",
    "defaults",
    {
      covers_bundles: ["item_defaults_bundles", "covers_bundles"],
      sale_units_per_buyer: ["item_defaults_sales", "units_per_buyer"],
    },
  ],
  staged_parts: ["position", "part", { is_dry_run: ["staged_dry_runs", "is_dry_run"] }],
  access: ["id", "access", { hide_sales_figures: ["access_privacy", "hide_sales_figures"] }],
  waiting_list: ["position", "position", { rank: ["waiting_list_ranks", "rank"] }],
};

/** Every format has these tables, so a file without one is damaged. Any other may be missing, and then counts as empty. */
const requiredTables = /^(market|state|copying|items|orders|cancellations|answers|sessions|session_answers)$/;

/** These are hidden even if the file has them. */
const replacedNames = /_(runs|blocks)$|^change_|^order_states$/;

export function presentOlderLayout(database: DatabaseSync): void {
  const existing = new Set(prepareColumn(database, "SELECT name FROM main.sqlite_schema").all());
  for (const [declaration, name = ""] of allTablesSql.matchAll(/(?<=CREATE )(?:TABLE|VIEW) "?(\w+)[^;]*/g)) {
    const isKept = requiredTables.test(name) || (existing.has(name) && !replacedNames.test(name));
    const table = splitTables[name];
    if (!isKept) database.exec(`CREATE TEMP ${declaration}`);
    else {
      const plain = `SELECT * FROM main.${name}`;
      const select = selectEncoded(database, name, table ? joinedSql(name, table, existing) : plain);
      if (select !== plain) database.exec(`CREATE TEMP VIEW ${name} AS ${select}`);
    }
  }
}

/** Uses subqueries, which SQLite runs only for the columns that a query reads. With joins, `max(number)` would scan. */
function joinedSql(
  name: string,
  [key, sideKey, columns]: SplitTable,
  existing: ReadonlySet<unknown>,
): string {
  const added = Object.entries(columns).map(([newName, [table, column, absent = "NULL"]]) => {
    const select = `SELECT side.${column} FROM main.${table} AS side WHERE side.${sideKey} = own.${key}`;
    return `${existing.has(table) ? `ifnull((${select}), ${absent})` : absent} AS ${newName}`;
  });
  return `SELECT own.*, ${added.join()} FROM main.${name} AS own`;
}

/** The queries whose rows an older file's seal covers as its frame (state-seal.ts). */
export const olderFrameQueries: Readonly<Record<string, string>> = Object.fromEntries([
  ["format", "PRAGMA user_version"],
  ...["state", "rules", "clock", "sessions"].map((table) => [table, `SELECT * FROM main.${table}`]),
  ...["order_runs", "answer_runs", "journal_runs"].map((table) => [
    table,
    `SELECT * FROM main.${table} WHERE live`,
  ]),
]);
