/** The functions of a reader's thread, with their statements prepared once. */
import type Database from "better-sqlite3";
import { present } from "../../base/assert.ts";
import { OperatingFailure } from "../../base/failure.ts";
import type { Answer, MarketState } from "../../market/rows.ts";
import type { Digest } from "../port.ts";
import { recompute } from "../recompute.ts";
import { type AppendOnlyTable, encodeRange, rowFormats } from "../row-ranges.ts";
import { changeQueries } from "./change-queries.ts";
import {
  type JournalColumns,
  journalFromColumns,
  type KeyAnswerColumns,
  keyAnswerFromColumns,
} from "./columns.ts";
import { loadState } from "./load-state.ts";
import { orderQueries } from "./order-queries.ts";
import {
  allOrderStates,
  countersFromColumns,
  holds,
  items,
  purchases,
  readCopyMark,
  readState,
  rowsFrom,
  type StateBounds,
  sessionAnswers,
  stagedParts,
  webhooks,
} from "./tables.ts";

export type Queries = ReturnType<typeof prepareQueries>;

const none: LargeTables = { items: [], holds: [], purchases: [] };

/** Rows per message. Receiving them takes some milliseconds. */
const rowsPerMessage = 2_000;

/** The tables of a state that may have many rows. */
export type LargeTables = Pick<MarketState, "items" | "holds" | "purchases">;

const largeTables = ["items", "holds", "purchases"] as const;

export function prepareQueries(database: Database.Database) {
  const orders = orderQueries(database);
  const load = database.transaction(() => loadState(database));
  let snapshot: StateBounds | undefined;
  const journalRow = database.prepare("SELECT * FROM journal WHERE position = +?");
  const countErasures = database.prepare("SELECT count(*) FROM erasures").pluck();
  let erasures: unknown;
  let unsent: { -readonly [Table in keyof LargeTables]: LargeTables[Table] } = none;
  return {
    load,

    /** Load the state without returning it. Fails if the state is damaged. */
    verify(): void {
      load();
    },

    orders: orders.byFilter,
    changes: changeQueries(database, orders.byNumber),
    ordersNumbered: (numbers: readonly number[]) => numbers.map(orders.byNumber),
    journalRows: (positions: readonly number[]) =>
      positions.map((position) => {
        const row = journalRow.get(position) as JournalColumns | undefined;
        return row && journalFromColumns(row);
      }),
    answers: answersQuery(database),
    digest: () => digest(database),

    /**
     * Open a snapshot of the current state. It must be the first call to a thread of its own, which then executes only
     * the functions below. The large tables are not returned: receiving a million items at once would block the event
     * loop for seconds.
     *
     * Everything except the append-only tables is read at once. For those, the counters tell which rows belong to the
     * state. They only change if a customer is erased, which ends the snapshot. Such rows are never deleted while the snapshot is open: a copy into this store removes only rows that it
     * added itself, and if the file is set aside, this connection keeps the old one open.
     */
    openSnapshot() {
      erasures = countErasures.get();
      const { index, term, state, copying } = load();
      if (copying || state === undefined) throw withoutState(copying);
      const { items, holds, purchases, ...others } = state;
      snapshot = others.counters;
      unsent = { items, holds, purchases };
      return { index, term, state: others };
    },

    /** The next rows of the snapshot's large tables; `undefined` if there are no more. */
    snapshotPart(): LargeTables | undefined {
      const table = largeTables.find((name) => unsent[name].length > 0);
      if (table === undefined) return undefined;
      const rows = unsent[table].slice(0, rowsPerMessage);
      unsent = { ...unsent, [table]: unsent[table].slice(rowsPerMessage) };
      return { ...none, [table]: rows };
    },

    /** See `Snapshot` in port.ts. */
    snapshotRows<Table extends AppendOnlyTable>(table: Table, cursor: number, maxBytes: number): Uint8Array {
      const rows = rowsFrom(database, table, cursor, present(snapshot, "a snapshot"));
      const range = encodeRange(rows, rowFormats[table].write, maxBytes);
      if (countErasures.get() !== erasures) throw customerErased;
      return range;
    },
  };
}

const customerErased = new OperatingFailure(
  "unavailable",
  "A customer was erased while the state was being read. Try again.",
);

function withoutState(copying: boolean): OperatingFailure {
  const reason = copying ? "another replica's state is being copied into the store" : "the store is empty";
  return new OperatingFailure("unavailable", reason);
}

/**
 * `keys` has 16 bytes per key, as in the table. Returns only the keys that were found, with their index in `keys`. Most
 * keys are new.
 */
function answersQuery(database: Database.Database) {
  // The first condition uses the index. The second distinguishes keys with the same first bytes.
  const select = database.prepare(
    "SELECT * FROM answers LEFT JOIN batches USING (position) " +
      "WHERE substr(key, 1, 4) = +? AND key = +? ORDER BY position DESC LIMIT 1",
  );
  return (keys: Uint8Array): readonly (readonly [place: number, answer: Answer])[] => {
    const bytes = Buffer.from(keys.buffer, keys.byteOffset, keys.byteLength);
    const found: [number, Answer][] = [];
    for (let place = 0; place * 16 < bytes.length; place++) {
      const key = bytes.subarray(place * 16, place * 16 + 16);
      const row = select.get(key.subarray(0, 4), key) as KeyAnswerColumns | undefined;
      if (row !== undefined) found.push([place, keyAnswerFromColumns(row)]);
    }
    return found;
  };
}

/** Reads in ranges, like a snapshot, so that no transaction stays open. It takes minutes for millions of orders. */
function digest(database: Database.Database, attempts = 3): Digest {
  const countErasures = database.prepare("SELECT count(*) FROM erasures").pluck();
  const erasures = countErasures.get();
  const small = database.transaction(() => {
    const state = readState(database);
    const copying = readCopyMark(database) !== undefined;
    if (copying || state === undefined) throw withoutState(copying);
    return {
      counters: countersFromColumns(state),
      items: [...items(database)],
      holds: [...holds(database)],
      purchases: [...purchases(database)],
      stagedParts: [...stagedParts(database)],
      webhooks: [...webhooks(database)],
      sessionAnswers: [...sessionAnswers(database)],
    };
  })();
  const { counters } = small;
  function* answers(): Iterable<Answer> {
    yield* rowsFrom(database, "answers", 0, counters);
    yield* small.sessionAnswers;
  }
  const orders = allOrderStates(database, counters);
  const journal = rowsFrom(database, "journal", 0, counters);
  const computed = recompute({ ...small, orders, journal, answers: answers() });
  if (countErasures.get() === erasures) return computed;
  if (attempts === 1) throw customerErased;
  return digest(database, attempts - 1);
}
