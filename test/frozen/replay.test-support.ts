/** Replays recorded log entries, and hashes their results. Later versions of Bazaar must produce the same hashes. */

import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { apply, decodeBatch, emptyMarket, encodeReply, schema } from "../../src/app/schema.ts";
import { formatHash } from "../../src/lib/hash128.ts";
import { logIndex, position, replicaId, term } from "../../src/lib/units.ts";
import { marketState } from "../../src/market/state/market.ts";
import { encodeState } from "../../src/market/state/state-codec.ts";
import { StoredRowCache } from "../../src/market/state/stored-rows.ts";
import { openDatabase } from "../../src/storage/sqlite/databases.test-support.ts";
import { openSqliteStore } from "../../src/storage/sqlite/open-sqlite-store.ts";
import { prepare, prepareColumn } from "../../src/storage/sqlite/tables/statements.ts";

export interface ReplaySummary {
  /** The state hash after every hundredth entry, and after the last. */
  readonly stateHashes: readonly string[];
  /** Digests of the encoded replies, states and changes, and of each database table. */
  readonly digests: Readonly<Record<string, string>>;
}

/**
 * Tables whose rows are not compared, because they depend on how log entries were grouped into database transactions,
 * or on how far the index of changes has got in the background.
 */
const uncomparedTablesPattern = /^((order|answer|journal)_(runs|blocks)|change_\w+|state_seal)$/;

const digest = (parts: Iterable<Uint8Array | string>): string => {
  const hash = createHash("sha256");
  for (const part of parts) hash.update(part);
  return hash.digest("hex").slice(0, 16);
};

/**
 * A `JSON.stringify` replacer that sorts object keys and parses JSON text in columns, so that such text is compared by
 * value.
 */
function canonicalJsonReplacer(_: string, value: unknown): unknown {
  if (typeof value === "string" && /^[[{]["{]/.test(value))
    return canonicalJsonReplacer("", JSON.parse(value));
  if (value instanceof Uint8Array) return canonicalJsonReplacer("", Buffer.from(value).toJSON());
  if (typeof value !== "object" || value === null || Array.isArray(value)) return value;
  return Object.fromEntries(Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1)));
}

/**
 * Hashes each table of a database file. The hash also covers the order and types of the columns, which only a new
 * file format may change.
 */
function tableDigests(file: string): Record<string, string> {
  const database = openDatabase(file, { readOnly: true });
  const names = prepareColumn(
    database,
    "SELECT name FROM sqlite_schema WHERE type = 'table'",
  ).all() as string[];
  const digests = names.map((name) => {
    const columns = [
      prepare(database, `PRAGMA table_info(${name})`).all(),
      prepare(database, `PRAGMA table_list(${name})`).all(),
    ];
    const isUncompared = uncomparedTablesPattern.test(name);
    // The order was recorded without the index by position, which SQLite would now prefer.
    const order = name === "order_events" ? "ORDER BY number, position" : "";
    const rows = isUncompared ? [] : database.prepare(`SELECT * FROM ${name} ${order}`).all();
    // Blobs were recorded in the JSON form of a `Buffer`.
    for (const row of rows)
      for (const [column, value] of Object.entries(row))
        if (value instanceof Uint8Array) row[column] = Buffer.from(value);
    return [`table ${name}`, digest([JSON.stringify([columns, rows], canonicalJsonReplacer)])];
  });
  database.close();
  return Object.fromEntries(digests);
}

export async function replay(entries: readonly Uint8Array[]): Promise<ReplaySummary> {
  const directory = mkdtempSync(join(tmpdir(), "bazaar-frozen-"));
  try {
    const identity = { cluster: "frozen", replica: replicaId(1) };
    const { store } = await openSqliteStore({ dir: directory, identity, create: true, onFatal: assert.fail });
    // After a failure, the threads of an open store would keep the test's process alive.
    await using opened = new AsyncDisposableStack();
    opened.defer(() => store.close());
    const [market, known] = [emptyMarket(), new StoredRowCache(schema)];
    const stateHashes: string[] = [];
    const replies: Uint8Array[] = [];
    const states: Uint8Array[] = [];
    for (const [i, entry] of entries.entries()) {
      const applied = apply(market, decodeBatch(entry), known);
      known.remember(applied.rows);
      store.append(logIndex(i + 1), term(1), applied.rows);
      replies.push(...applied.replies.map(encodeReply));
      if (i % 100 !== 99 && i !== entries.length - 1) continue;
      stateHashes.push(formatHash(applied.rows.counters.hash));
      await store.flush();
      states.push(...encodeState(schema, (await store.load()).state ?? marketState(market), 65_536));
    }
    const changes: Uint8Array[] = [];
    for (let after = position(0); after < market.position;) {
      const page = await store.changes({
        after,
        through: position(Math.min(after + 20, market.position)),
        limit: 1e6,
      });
      changes.push(page.rows);
      after = page.next;
    }
    assert.deepEqual((await store.digest()).problems, []);
    await opened.disposeAsync();
    const encodings = { replies: digest(replies), states: digest(states), changes: digest(changes) };
    return { stateHashes, digests: { ...encodings, ...tableDigests(join(directory, "orders.sqlite")) } };
  } finally {
    rmSync(directory, { recursive: true });
  }
}

/**
 * The tables of the file formats up to 6 that format 7 lacks, or has with other columns. The two tables of search texts
 * were filled only from rules version 10, and so lack the blanks of earlier erasures.
 */
const relaidTables = new Set(
  `state rules clock sessions orders order_details answers batches journal returns return_details refunds
  item_orders customer_orders reference_orders answer_keys journal_keys
  order_blocks answer_blocks journal_blocks change_blocks order_checksums answer_checksums journal_checksums change_checksums
  sales_mark cash_mark tax_mark tax_totals tax_sums_mark
  items skus held item_terms item_links item_places item_write_offs item_committed item_sell_volumes
  buyer_holds holds hold_sourcing hold_revisions hold_marks webhooks webhook_rotations webhook_options webhook_progress
  sales presales sale_limits sale_pacings sale_wave_counts sale_barriers
  item_defaults item_defaults_bundles item_defaults_sales staged_parts staged_dry_runs access access_privacy
  waiting_list waiting_list_ranks order_texts event_texts`.split(/\s+/),
);

/** Leaves out the tables whose layout has changed since the recording. The replay's scrub verifies their rows. */
export function withoutRemovedTables(recorded: Readonly<Record<string, string>>): Record<string, string> {
  const isOlder = "table item_orders" in recorded;
  return Object.fromEntries(
    Object.entries(recorded).filter(([name]) => !(isOlder && relaidTables.has(name.replace("table ", "")))),
  );
}
