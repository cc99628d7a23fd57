/**
 * Finds the changes of an item or of a period. The index has no personal data, so erasures leave it alone.
 *
 * - The sorted runs `change` list the positions at which each item's stock or price has changed, and those of the
 *   orders that took its units.
 * - `change_hours` has a row for each stretch of consecutive changes whose times lie in the same hour. It assumes
 *   nothing about clocks: a wrong time only begins another stretch.
 * - `change_mark` is the position up to which both are complete. Readers scan the changes after it.
 *
 * No order waits for this index. The writer thread builds it in short steps between its transactions. It remembers what
 * it has just written, and reads older rows from the tables. So a rebuilt file, a restored backup and a copied state can
 * be used at once: their mark is merely low.
 */
import type { DatabaseSync } from "node:sqlite";
import { type JournalChange, schema } from "../../../app/schema.ts";
import type { ChangeRow } from "../../../market/changes/change.ts";
import {
  type ChangeSources,
  type ChangesFilter,
  mergeByPosition,
} from "../../../market/state/changes-page.ts";
import { linePartsOf } from "../../../market/tables/order-line.ts";
import { itemsSoldWithoutShipping } from "../../store/order-matches.ts";
import { isBlockDamage } from "../indexes/block-checksums.ts";
import type { FindOrders } from "../indexes/order-finder.ts";
import { hashOfItem } from "../indexes/order-hashes.ts";
import { uniteDescending } from "../indexes/payment-index.ts";
import { runWriter } from "../indexes/run-writer.ts";
import { ascendingRunSearcher, liveRunsReader, runSearcher } from "../indexes/sorted-runs.ts";
import { changeSourcesReader, type PositionRange } from "../tables/change-sources.ts";
import { prepare, prepareArrays, prepareColumn, selectValue } from "../tables/statements.ts";

export const changeMarkSql = "ifnull((SELECT position FROM change_mark), 0)";

export const hourOf = (at: number): number => Math.floor(at / 3_600_000);

/** Each list of an item has its own multiple of 2^32. Those change the top byte, which no item's id uses. */
export const hashOfPrice = (item: number): number => hashOfItem(item + 3 * 2 ** 32);
export const hashOfUse = (item: number, shippingMissed: boolean): number =>
  hashOfItem(item + (shippingMissed ? 2 : 1) * 2 ** 32);

/** The hashes under which a row is indexed. A change of an item's price is also listed with those of its stock. */
export function hashesOfRow({ changes }: Pick<ChangeRow, "changes">): readonly number[] {
  const hashes: number[] = [];
  for (const change of changes as readonly JournalChange[]) {
    for (const { id } of schema.stockMovements(change)) hashes.push(hashOfItem(id));
    const repriced = schema.kindOfChange(change).repricedItem?.(change);
    if (repriced !== undefined) hashes.push(hashOfItem(repriced), hashOfPrice(repriced));
    if (change.kind !== "order-placed") continue;
    for (const [i, line] of change.order.lines.entries()) {
      const missed = itemsSoldWithoutShipping(change.order, line, i);
      for (const { id } of linePartsOf([line])) hashes.push(hashOfUse(id, missed.includes(id)));
    }
  }
  return hashes;
}

export interface Stretch {
  readonly first: number;
  readonly last: number;
  readonly hour: number;
}

interface IndexedRow {
  readonly position: number;
  readonly at: number;
  readonly hashes: readonly number[];
}

/** Beyond this many hashes, the rows are forgotten, and read from the tables later. */
const rememberedHashesMax = 200_000;
/** A step must load each cancelled order, which takes as long as indexing this many hashes. */
const hashesPerCancellation = 200;

/** Create a new writer after a transaction has failed. */
export interface ChangeIndexWriter {
  /** Whether `step` should be called. */
  readonly isBehind: boolean;
  /** Whether the next step finds nearly all rows in memory, and so catches up cheaply. */
  readonly isRemembering: boolean;
  /** Call it for each new order and each new row of the journal, and then `rememberedThrough`. */
  remember(row: Pick<ChangeRow, "position" | "at">, changes: ChangeRow["changes"]): void;
  rememberedThrough(position: number, cancellations: number): void;
  /** Indexes the next changes. Call it in a transaction. If it meets a damaged block, it empties the index. */
  step(): void;
}

/** Indexing begins once more than `lagMax` positions wait. A step reads the tables for about `stepMs`. */
export function changeIndexWriter(
  database: DatabaseSync,
  { lagMax, stepMs } = { lagMax: 256, stepMs: 25 },
): ChangeIndexWriter {
  // The rows of an unfinished copy may be removed again.
  const unindexed = prepareArrays<[], PositionRange>(
    database,
    `SELECT ${changeMarkSql} AS mark, position FROM state WHERE position > mark + ${lagMax} AND NOT EXISTS (SELECT 1 FROM copying)`,
  );
  const lastStretch = prepare<[], Stretch>(
    database,
    "SELECT * FROM change_hours ORDER BY first DESC LIMIT 1",
  );
  const putStretch = prepare<[Stretch]>(database, "REPLACE INTO change_hours VALUES ($first, $last, $hour)");
  const setMark = database.prepare("REPLACE INTO change_mark VALUES (1, ?)");
  const sources = changeSourcesReader(database);
  let runs = runWriter(database, "change");

  const nothingAfter = (after: number) => ({ after, through: after, rows: [] as IndexedRow[], hashCount: 0 });
  /** The orders and rows of the journal in this range of positions. Undefined until the index has caught up again. */
  let remembered: ReturnType<typeof nothingAfter> | undefined = nothingAfter(
    Number(selectValue(database, "SELECT position FROM state") ?? 0),
  );

  function* storedRows(from: ChangeSources): Iterable<IndexedRow> {
    for (const row of mergeByPosition(schema, from))
      yield { position: row.position, at: row.at, hashes: hashesOfRow(row) };
  }

  /** Returns the position after which time ran out, if it did. */
  function add(rows: Iterable<IndexedRow>, untilMs?: number): number | undefined {
    let [stretch, stoppedAt] = [lastStretch.get(), undefined as number | undefined];
    for (const { position, at, hashes } of rows) {
      const hour = hourOf(at);
      for (const hash of hashes) runs.put(hash, position);
      if (stretch !== undefined && stretch.hour !== hour) putStretch.run(stretch);
      stretch = { first: stretch?.hour === hour ? stretch.first : position, last: position, hour };
      if (untilMs === undefined || performance.now() < untilMs) continue;
      stoppedAt = position;
      break;
    }
    if (stretch !== undefined) putStretch.run(stretch);
    return stoppedAt;
  }

  /** Returns the new mark. */
  function index([mark, through]: PositionRange): number {
    const recent =
      remembered?.through === through && remembered.after >= mark ? remembered : nothingAfter(through);
    const stoppedAt = add(storedRows(sources.within([mark, recent.after])), performance.now() + stepMs);
    if (stoppedAt === undefined) {
      const cancellations = storedRows({
        ...sources.within([recent.after, through]),
        orders: [],
        journal: [],
      });
      add([...recent.rows, ...cancellations].sort((a, b) => a.position - b.position));
      remembered = nothingAfter(through);
    }
    runs.end();
    return stoppedAt ?? through;
  }

  return {
    get isBehind() {
      return unindexed.get() !== undefined;
    },
    get isRemembering() {
      return (
        remembered !== undefined && remembered.after - (unindexed.get()?.[0] ?? remembered.after) <= lagMax
      );
    },
    remember({ position, at }, changes) {
      if (remembered === undefined) return;
      try {
        const hashes = hashesOfRow({ changes });
        remembered.rows.push({ position, at, hashes });
        remembered.hashCount += 1 + hashes.length;
      } catch {
        // A bug in this index must not stop the write. A later step meets it again, and reports it.
        remembered.hashCount = Number.POSITIVE_INFINITY;
      }
      if (remembered.hashCount > rememberedHashesMax) remembered = undefined;
    },
    rememberedThrough(position, cancellations) {
      if (remembered === undefined) return;
      remembered.through = position;
      remembered.hashCount += hashesPerCancellation * cancellations;
      if (remembered.hashCount > rememberedHashesMax) remembered = undefined;
    },
    step() {
      const range = unindexed.get();
      try {
        if (range !== undefined) setMark.run(index(range));
      } catch (error) {
        if (!isBlockDamage(error)) throw error;
        for (const table of ["runs", "blocks", "hours", "mark"]) database.exec(`DELETE FROM change_${table}`);
        runs = runWriter(database, "change");
      }
    },
  };
}

/**
 * Returns a function that yields disjoint ranges, which contain all changes that the filter selects, in the filter's
 * order. Use them within one transaction.
 */
export function changeRangeFinder(
  database: DatabaseSync,
): (filter: ChangesFilter) => Iterable<PositionRange> {
  const selectMark = prepareColumn<[], number>(database, `SELECT ${changeMarkSql}`);
  const live = liveRunsReader(database, "change");
  const [ascending, descending] = [ascendingRunSearcher(database, "change"), runSearcher(database, "change")];
  // The unary plus makes SQLite search by hour, and not walk from the cursor to the present.
  const nextStretches = prepare<number[], Stretch>(
    database,
    "SELECT * FROM change_hours WHERE hour BETWEEN +? AND +? AND +last > +? ORDER BY +first LIMIT 64",
  );

  function* ofPeriod(since: number, until: number, [after, through]: PositionRange): Iterable<PositionRange> {
    for (let done = after; done < through;) {
      const stretches = nextStretches.all(hourOf(since), hourOf(until - 1), done);
      if (stretches.length === 0) return;
      for (const { first, last } of stretches) {
        yield [Math.max(done, first - 1), Math.min(last, through)];
        done = Math.max(done, last);
      }
    }
  }

  function* indexed(filter: ChangesFilter, range: PositionRange): Iterable<PositionRange> {
    const { item, prices, since, until, newestFirst } = filter;
    if (item !== undefined) {
      const [hash, search] = [
        (prices === "only" ? hashOfPrice : hashOfItem)(item),
        newestFirst ? descending : ascending,
      ];
      for (const position of search(live(), hash, range[0], range[1] + 1)) yield [position - 1, position];
    } else if ((since ?? until) === undefined || newestFirst) yield range;
    else yield* ofPeriod(since ?? 0, until ?? Number.MAX_SAFE_INTEGER, range);
  }

  return function* (filter) {
    const { after, through, newestFirst } = filter;
    const mark = Math.max(after, Math.min(through, selectMark.get() ?? 0));
    if (newestFirst) yield [mark, through];
    yield* indexed(filter, [after, mark]);
    if (!newestFirst) yield [mark, through];
  };
}

/**
 * Returns a function that lists the orders that may have taken units of an item, newest first. `scan` finds those that
 * the index does not cover yet. Use the list within one transaction.
 */
export function usedItemFinder(database: DatabaseSync, scan: FindOrders<number>) {
  const selectMark = prepareColumn<[], number>(database, `SELECT ${changeMarkSql}`);
  const orderBelow = prepareColumn<[number], number>(
    database,
    "SELECT max(number) FROM orders WHERE number < +?",
  );
  const [live, search] = [liveRunsReader(database, "change"), runSearcher(database, "change")];
  const { firstOrderAfter, positionFrom } = changeSourcesReader(database);
  return function* (item: number, onlyMissed: boolean, after: number, before: number): Iterable<number> {
    const mark = selectMark.get() ?? 0;
    yield* scan(item, Math.max(after, firstOrderAfter(mark) - 1), before);
    const positionOf = (number: number): number => positionFrom(number) ?? mark + 1;
    const lists = (onlyMissed ? [true] : [true, false]).map((missed) =>
      search(live(), hashOfUse(item, missed), positionOf(after + 1) - 1, positionOf(before)),
    );
    for (const position of uniteDescending(...lists)) {
      // After a collision of hashes, the position may have no order.
      const number = orderBelow.get(firstOrderAfter(position)) ?? after;
      if (number > after) yield number;
    }
  };
}
