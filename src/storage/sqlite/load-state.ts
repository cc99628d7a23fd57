/**
 * Loads the market's state from the database, with cheap consistency checks: the tables must match the counters, a
 * `Market` must be constructible from the state, and the state must match its seal. A failed check reveals damage before
 * the replica relies on the data. Only a scrub checks the history.
 */

import type { DatabaseSync } from "node:sqlite";
import { restoreMarket, schema } from "../../app/schema.ts";
import { assert } from "../../lib/assert.ts";
import { ByteReader, ByteWriter } from "../../lib/bytes.ts";
import type { Codec } from "../../lib/codec.ts";
import { logIndex, term } from "../../lib/units.ts";
import type { MarketDefinition } from "../../market/definition/definition.ts";
import { buildTableFields, type MarketState } from "../../market/state/state.ts";
import { itemsTable } from "../../market/tables/rows.ts";
import type { Table } from "../../market/tables/table.ts";
import type { LoadedState } from "../store/port.ts";
import { encodeRange } from "../store/row-ranges.ts";
import { readSealedHash } from "./state-seal.ts";
import { readTable } from "./tables/described-tables.ts";
import { fileOf, selectValue } from "./tables/statements.ts";
import {
  countersFromColumns,
  readLastPosition,
  readNextOrderNumber,
  readSessionAnswers,
  readState,
  readUnfinishedCopyHash,
  type StateBounds,
  type StateColumns,
} from "./tables/tables.ts";
import { verifyLoadedRows } from "./verify-loaded-rows.ts";

/** How many items are loaded per call. Reading this many takes a few milliseconds. */
const itemsPerRange = 5_000;

/** How many bytes of re-encoded rows share a buffer. */
const reencodedBytesMax = 65_536;

/** Loads the state, and must be called in a transaction. Throws any kind of error if the tables are inconsistent. */
export function loadState(database: DatabaseSync): LoadedState {
  const { loadedHash, ...loaded } = readLoadedState(database);
  // `restoreMarket` also checks names, ids and counts, and the client sessions that stored replies refer to.
  if (loaded.state !== undefined) verifyLoadedRows(fileOf(database), restoreMarket(loaded.state), loadedHash);
  return loaded;
}

/**
 * Loads the market's state except for its items. The rows of the other tables are in `ranges`, by table name. They are
 * encoded, because both threads would otherwise hold a load peak's 100,000 ended holds as objects. The caller must add all
 * rows to the state, and validate the result with `restoreMarket` and `verifyLoadedRows`.
 */
export function loadWithoutItems(
  database: DatabaseSync,
): LoadedState & { readonly ranges: ReadonlyMap<string, Uint8Array> } {
  const loaded = readLoadedState(database, schema.tables);
  const tables = loaded.state === undefined ? [] : schema.tables.filter((table) => table !== itemsTable);
  return { ...loaded, ranges: new Map(tables.map((table) => [table.name, encodeTable(database, table)])) };
}

/** Encodes all rows of a table as one range (row-ranges.ts). */
export const encodeTable = (database: DatabaseSync, table: Table): Uint8Array =>
  encodeRange(readTable(database, table), table.row.write, Number.POSITIVE_INFINITY);

/**
 * Reads the next batch of items with ids above `after`. They are returned encoded (row-ranges.ts), because bytes pass
 * between threads much faster than objects.
 */
export function readItemsAfter(database: DatabaseSync, after: number): Uint8Array {
  const rows = readTable(database, itemsTable, { after, limit: itemsPerRange });
  return encodeRange(rows, itemsTable.row.write, Number.POSITIVE_INFINITY);
}

/** Reads the state without the rows of the tables in `leftEmpty`, and checks all but the rows of its tables. */
export function readLoadedState(database: DatabaseSync, leftEmpty: readonly Table[] = []): LoadedState {
  const copying = readUnfinishedCopyHash(database) !== undefined;
  const row = readState(database);
  const definition = selectValue(database, "SELECT definition FROM market") as string | null;
  if (row === undefined) {
    assert(definition === null, "there is a market definition, but no state");
    if (!copying) assertTablesMatchCounters(database, { nextOrder: 0, position: 0 }, false);
    return { index: logIndex(0), term: term(0), state: undefined, copying };
  }
  const state =
    definition === null ? undefined : readMarketState(database, row, definition, copying, leftEmpty);
  const loadedHash = readSealedHash(database);
  return { index: logIndex(row.log_index), term: term(row.log_term), state, copying, loadedHash };
}

/**
 * Passes rows through their codec, so that they contain exactly what their hashes cover. A hash misses some damage to
 * JSON, such as to the name of a flag that is false.
 */
function* reencoded<Row>(codec: Codec<Row>, rows: Iterable<Row>): Iterable<Row> {
  // Decoded rows may refer to their bytes, so a buffer is never overwritten.
  let writer = new ByteWriter();
  for (const row of rows) {
    if (writer.length > reencodedBytesMax) writer = new ByteWriter();
    const offset = writer.length;
    codec.write(writer, row);
    yield codec.read(new ByteReader(writer.peek(), offset));
  }
}

function readMarketState(
  database: DatabaseSync,
  row: StateColumns,
  definition: string,
  copying: boolean,
  leftEmpty: readonly Table[],
): MarketState {
  const state: MarketState = {
    definition: JSON.parse(definition) as MarketDefinition,
    ...buildTableFields(schema, (table) =>
      leftEmpty.includes(table) ? [] : reencoded(table.row, readTable(database, table)),
    ),
    sessionAnswers: [...reencoded(schema.answer, readSessionAnswers(database))],
    counters: countersFromColumns(row),
  };
  assertTablesMatchCounters(database, state.counters, copying);
  return state;
}

/**
 * Asserts that the last rows of the append-only tables match the state's next order number and log position. While
 * another replica's state is being copied, the tables may be ahead of these counters.
 */
function assertTablesMatchCounters(
  database: DatabaseSync,
  { nextOrder: next, position }: StateBounds,
  copying: boolean,
): void {
  const orders = readNextOrderNumber(database);
  assert(
    copying ? orders >= next : orders === next,
    `the next order number is ${next}, but the last row is order ${orders - 1}`,
  );
  for (const table of ["cancellations", "journal", "answers"] as const) {
    const last = readLastPosition(database, table);
    assert(
      copying || last <= position,
      `the last row of ${table} has position ${last}, but the state's position is ${position}`,
    );
  }
}
