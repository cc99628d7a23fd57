/**
 * Loads the state from the file, with checks that are cheap: the tables must match the counters, and a market must
 * be restorable from the state. A failed check means damage, found before the replica relies on the data. Only a
 * digest checks every row.
 */

import type Database from "better-sqlite3";
import { restoreMarket } from "../../app/schema.ts";
import { assert } from "../../lib/assert.ts";
import { logIndex, term } from "../../lib/units.ts";
import type { MarketDefinition } from "../../market/definition/definition.ts";
import type { MarketState } from "../../market/state/state.ts";
import { itemsTable } from "../../market/tables/rows.ts";
import type { Table } from "../../market/tables/table.ts";
import type { LoadedState } from "../store/port.ts";
import { encodeRange } from "../store/row-ranges.ts";
import { readTable } from "./tables/described-tables.ts";
import {
  countersFromColumns,
  lastPosition,
  nextOrder,
  readCopyMark,
  readState,
  readStateRows,
  type StateBounds,
  type StateColumns,
} from "./tables/tables.ts";

/** Reading this many items takes a few milliseconds. */
const itemsPerRange = 5_000;

/** Loads the state, and must be called in a transaction. Throws any kind of error if the tables are inconsistent. */
export function loadState(database: Database.Database): LoadedState {
  const loaded = readLoadedState(database);
  // Asserts everything that a market relies on, such as names, ids, counts and the sessions of answers.
  if (loaded.state !== undefined) restoreMarket(loaded.state);
  return loaded;
}

/** Loads the state without its items. The caller adds them, and must check that a market can be restored. */
export const loadWithoutItems = (database: Database.Database): LoadedState =>
  readLoadedState(database, itemsTable);

/** The next items, as a range (row-ranges.ts): bytes pass between threads much faster than objects. */
export function itemsAfter(database: Database.Database, after: number): Uint8Array {
  const rows = readTable(database, itemsTable, { after, limit: itemsPerRange });
  return encodeRange(rows, itemsTable.row.write, Number.POSITIVE_INFINITY);
}

function readLoadedState(database: Database.Database, leftEmpty?: Table): LoadedState {
  const copying = readCopyMark(database) !== undefined;
  const row = readState(database);
  const definition = database.prepare("SELECT definition FROM market").pluck().get() as string | null;
  if (row === undefined) {
    assert(definition === null, "there is a market definition, but no state");
    if (!copying) assertTotals(database, { nextOrder: 0, position: 0 }, false);
    return { index: logIndex(0), term: term(0), state: undefined, copying };
  }
  const state = definition === null ? undefined : readMarket(database, row, definition, copying, leftEmpty);
  return { index: logIndex(row.log_index), term: term(row.log_term), state, copying };
}

function readMarket(
  database: Database.Database,
  row: StateColumns,
  definition: string,
  copying: boolean,
  leftEmpty: Table | undefined,
): MarketState {
  const state: MarketState = {
    definition: JSON.parse(definition) as MarketDefinition,
    ...readStateRows(database, leftEmpty),
    counters: countersFromColumns(row),
  };
  assertTotals(database, state.counters, copying);
  return state;
}

/** During a copy, append-only tables may have more rows than the state covers, but never fewer. */
function assertTotals(
  database: Database.Database,
  { nextOrder: next, position }: StateBounds,
  copying: boolean,
): void {
  const orders = nextOrder(database);
  assert(
    copying ? orders >= next : orders === next,
    `the next order number is ${next}, but the last row is order ${orders - 1}`,
  );
  for (const table of ["cancellations", "journal", "answers"] as const) {
    const last = lastPosition(database, table);
    assert(
      copying || last <= position,
      `the last row of ${table} has position ${last}, but the state's position is ${position}`,
    );
  }
}
