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
import { hasFormat } from "../../src/storage/sqlite/tables/file-upgrades.ts";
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
const uncomparedTablesPattern =
  /^((order|answer|journal)_(runs|blocks|checksums)|change_\w+|item_orders|state_seal)$/;
/** The same holds for these tables once the file has runs of keys: they end with the transaction before its upgrade. */
const legacyKeyTablesPattern = /^(answer|journal)_keys$/;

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
  if (typeof value !== "object" || value === null || Array.isArray(value)) return value;
  return Object.fromEntries(Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1)));
}

/**
 * Hashes each table of a database file. The hash also covers the order and types of the columns, on which older
 * versions of Bazaar rely.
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
    const isUncompared =
      uncomparedTablesPattern.test(name) ||
      (legacyKeyTablesPattern.test(name) && hasFormat(database, "keyRuns"));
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
    await opened.disposeAsync();
    const encodings = { replies: digest(replies), states: digest(states), changes: digest(changes) };
    return { stateHashes, digests: { ...encodings, ...tableDigests(join(directory, "orders.sqlite")) } };
  } finally {
    rmSync(directory, { recursive: true });
  }
}

/** New files lack three tables of the recordings. The releases that know them create them when they open a file. */
export function withoutRemovedTables(recorded: Readonly<Record<string, string>>): Record<string, string> {
  const { "table tax_mark": _, "table tax_totals": __, "table return_details": ___, ...digests } = recorded;
  return digests;
}
