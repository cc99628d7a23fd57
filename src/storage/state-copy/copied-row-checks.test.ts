import assert from "node:assert/strict";
import { test } from "node:test";
import { DecodeError } from "../../lib/bytes.ts";
import { itemId, position, ticks } from "../../lib/units.ts";
import type { StoredReply } from "../../market/state/reply.ts";
import type { OrderRow } from "../../market/tables/rows.ts";
import {
  type AppendOnlyRows,
  type AppendOnlyTable,
  decodeRange,
  encodeRange,
  rowFormats,
} from "../store/row-ranges.ts";
import { snapshotState } from "../store/snapshot-state.ts";
import { checkRange } from "./copied-row-checks.ts";
import { sampleStoreWith } from "./copy.test-support.ts";

const sampleSnapshot = await sampleStoreWith(40).openSnapshot();
const state = snapshotState(sampleSnapshot);
const { counters } = state;

async function readSnapshotRows<Table extends AppendOnlyTable>(
  table: Table,
): Promise<AppendOnlyRows[Table][]> {
  return [...decodeRange(await sampleSnapshot.rows(table, 0, 1e9), rowFormats[table].read)];
}

const orders = await readSnapshotRows("orders");
const answers = await readSnapshotRows("answers");
const cancellations = await readSnapshotRows("cancellations");
const journal = await readSnapshotRows("journal");
assert.ok(orders.length > 100 && answers.length > 20 && cancellations.length > 5);

function checkRows<Table extends AppendOnlyTable>(
  table: Table,
  rows: readonly AppendOnlyRows[Table][],
  cursor = 0,
): number {
  return checkRange(table, encodeRange(rows, rowFormats[table].write, 1e9), cursor, counters);
}

/** Passes the rows to `checkRange` in ranges of seven. Returns the cursor after the last range. */
function checkInRanges<Table extends AppendOnlyTable>(
  table: Table,
  rows: readonly AppendOnlyRows[Table][],
): number {
  let cursor = 0;
  for (let at = 0; at < rows.length; at += 7) cursor = checkRows(table, rows.slice(at, at + 7), cursor);
  return cursor;
}

test("validating a batch of copied rows returns the cursor for the next batch, or the same cursor if the batch is empty", () => {
  assert.equal(checkInRanges("orders", orders), counters.nextOrder);
  assert.equal(checkInRanges("answers", answers), answers.at(-1)?.position);
  assert.equal(checkInRanges("cancellations", cancellations), cancellations.at(-1)?.position);
  for (const table of ["orders", "answers", "cancellations"] as const)
    assert.equal(checkRows(table, [], 5), 5);
});

function withChangedRow<T>(rows: readonly T[], at: number, change: (row: T) => Partial<T>): T[] {
  return rows.map((row, i) => (i === at ? { ...row, ...change(row) } : row));
}

const positionAfterState = { position: position(counters.position + 1) };

const damagedRowsByTable: {
  readonly [Table in AppendOnlyTable]: Readonly<Record<string, AppendOnlyRows[Table][]>>;
} = {
  orders: {
    "a gap": orders.toSpliced(3, 1),
    "an order twice": orders.toSpliced(3, 0, ...orders.slice(2, 3)),
    "another beginning": orders.slice(1),
    "an order too many": [
      ...orders,
      { ...(orders.at(-1) as OrderRow), number: counters.nextOrder, position: counters.position },
    ],
    "an order from after the state": withChangedRow(orders, orders.length - 1, () => positionAfterState),
    "positions that do not ascend": withChangedRow(orders, 3, () => ({ position: position(1) })),
    "a total that is wrong": withChangedRow(orders, 3, ({ totalMinor }) => ({ totalMinor: totalMinor + 1 })),
    "an item that is not there": withChangedRow(orders, 3, ({ lines }) => ({
      lines: lines.map((line) => ({ ...line, id: itemId(counters.nextItem) })),
    })),
  },
  answers: {
    "one twice": answers.toSpliced(3, 0, ...answers.slice(2, 3)),
    "one of a session": withChangedRow(answers, 3, () => ({
      id: state.sessionAnswers[0]?.id as StoredReply["id"],
    })),
    "one from after the state": withChangedRow(answers, answers.length - 1, () => positionAfterState),
    "a tick from after the state": withChangedRow(answers, 3, () => ({ tick: ticks(counters.ticks + 1) })),
    "an order that is not there": withChangedRow(answers, 3, () => ({
      outcome: { kind: "order", number: counters.nextOrder },
    })),
  },
  cancellations: {
    "one twice": cancellations.toSpliced(3, 0, ...cancellations.slice(2, 3)),
    "one from after the state": withChangedRow(
      cancellations,
      cancellations.length - 1,
      () => positionAfterState,
    ),
    "one of an order that is not there": withChangedRow(cancellations, 3, () => ({
      order: counters.nextOrder,
    })),
  },
  journal: {
    "one twice": journal.toSpliced(3, 0, ...journal.slice(2, 3)),
    "one from after the state": withChangedRow(journal, journal.length - 1, () => positionAfterState),
  },
};

test("a replica that copies another replica's data refuses missing, duplicate, unsorted or inconsistent rows", () => {
  const refused = <Table extends AppendOnlyTable>(table: Table): void => {
    for (const [what, rows] of Object.entries<AppendOnlyRows[Table][]>(damagedRowsByTable[table]))
      assert.throws(() => checkRows(table, rows), DecodeError, `${table} with ${what}`);
  };
  refused("orders");
  refused("answers");
  refused("cancellations");
  refused("journal");
});

test("when stored replies are copied from another replica, a reply from before the requested range is rejected", () => {
  assert.throws(() => checkRows("answers", answers, answers[0]?.position), DecodeError);
});

test("`checkRange` refuses a batch of copied rows that is one byte too long or too short", async () => {
  for (const table of ["orders", "answers"] as const) {
    const bytes = await sampleSnapshot.rows(table, 0, 1e9);
    for (const bad of [Uint8Array.of(...bytes, 0), bytes.subarray(0, -1)])
      assert.throws(() => checkRange(table, bad, 0, counters), DecodeError);
  }
});
