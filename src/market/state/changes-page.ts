/**
 * Builds pages of the feed of changes. Orders, cancellations and the journal are separate tables, each ascending by
 * position. The feed merges them, so nothing is stored twice.
 */

import { ByteWriter } from "../../lib/bytes.ts";
import { equalHash, type Hash128 } from "../../lib/hash128.ts";
import { type ItemId, type OrderNumber, type Position, position } from "../../lib/units.ts";
import { actorRecorded } from "../changes/actor.ts";
import type { AnyChange, ChangeRow, JournalRow } from "../changes/change.ts";
import { personalRowOf } from "../changes/erased-rows.ts";
import { changesAsOf } from "../changes/order-changes.ts";
import type { CancellationRow, OrderRow, OrderState } from "../tables/rows.ts";
import { isSameCustomer } from "../values/customer-key.ts";
import type { StateSchema } from "./state-schema.ts";

/** Selects the changes at positions above `after` and up to `through`, oldest first. */
export interface ChangesFilter {
  readonly after: Position;
  readonly through: Position;
  /** Reverses the order, also within a command. It cannot be combined with `customer`, `key` or `order`. */
  readonly newestFirst?: true;
  /** Selects only changes at or after `since` and before `until`, in Unix milliseconds. */
  readonly since?: number;
  readonly until?: number;
  /** Selects only changes of this item's stock. */
  readonly item?: ItemId;
  /** With `item`: selects the changes of its price too, or only those. */
  readonly prices?: "include" | "only";
  /**
   * Selects only this customer's changes. Names are compared in normalised form. Cancellations are left out, because
   * their rows store no personal data.
   */
  readonly customer?: string;
  /** Selects only changes to the object with this id, such as a hold (`key` in change.ts). */
  readonly key?: Hash128;
  /** Selects only the commands that placed or changed this order. The order must exist. */
  readonly order?: OrderNumber;
  /** Selects only the changes of the personal rows, such as holds, that were created at these positions. This is a scan. */
  readonly subjects?: readonly number[];
  /** The page ends once it has this many changes. All changes of a position are on the same page. */
  readonly limit: number;
}

export interface ChangesPage {
  /** The encoded rows: their count, followed by each row in the schema's `changeRow` encoding. */
  readonly rows: Uint8Array;
  /**
   * The page has all matching changes up to this position. Pass it as `after` to get the next page.
   *
   * With `newestFirst`, it is the lowest position that was read, so pass `next - 1` as `through` to get the next page.
   * On the last page, it equals the filter's `after`.
   */
  readonly next: Position;
}

/** A page ends once its encoded changes reach this size. */
const pageBytesMax = 256 * 1024;

/** The three tables from which the change feed is merged, each ascending by position. */
export interface ChangeSources {
  readonly orders: Iterable<OrderRow>;
  readonly cancellations: Iterable<CancellationRow>;
  readonly journal: Iterable<JournalRow>;
  /** Looks up the order that a cancellation refers to, with everything that has happened to that order. */
  orderOf(cancellation: CancellationRow): OrderState;
}

/** Returns the source rows for a single order's change feed, limited to positions greater than `after`. */
export function changeSourcesForOrder(
  state: OrderState,
  after: Position,
  journalAt: (position: Position) => JournalRow | undefined,
): ChangeSources {
  const isNew = (row: { readonly position: Position }): boolean => row.position > after;
  const orders = [state.order].filter(isNew);
  const cancellations = (state.cancellation === undefined ? [] : [state.cancellation]).filter(isNew);
  function* journal(): Iterable<JournalRow> {
    const rows = [...orders, ...(state.returns ?? []), ...(state.events ?? []), ...cancellations];
    // A cancellation shares its position with the event that has its refund.
    const positions = new Set(rows.filter(isNew).map((row) => row.position));
    for (const position of [...positions].sort((a, b) => a - b)) {
      const row = journalAt(position);
      if (row !== undefined) yield row;
    }
  }
  return { orders, cancellations, journal: journal(), orderOf: () => state };
}

/**
 * Builds one page of the change feed from `parts` that follow each other in the filter's order.
 * `isTimeUp` is called after each row, and ends the page early if it returns true.
 */
export function buildChangesPage(
  schema: StateSchema,
  filter: ChangesFilter,
  parts: Iterable<ChangeSources>,
  isTimeUp: () => boolean,
): ChangesPage {
  const { after, through, newestFirst, item, prices, customer, key, subjects, limit } = filter;
  const { since = Number.NEGATIVE_INFINITY, until = Number.POSITIVE_INFINITY } = filter;
  const body = new ByteWriter(4_096);
  let rows = 0;
  let changes = 0;
  const finish = (next: Position): ChangesPage => {
    const page = new ByteWriter(body.length + 8);
    page.varint(rows);
    page.raw(body.peek());
    return { rows: page.finish(), next };
  };
  const matches = (change: AnyChange): boolean =>
    (key === undefined || changeHasKey(schema, change, key)) &&
    (customer === undefined ||
      (change.kind !== "order-cancelled" &&
        isSameCustomer(personalRowOf(schema, change)?.customer, customer)));
  const concernsItem = (change: AnyChange): boolean =>
    (prices !== undefined && schema.kindOfChange(change).repricedItem?.(change) === item) ||
    (prices !== "only" && schema.stockMovements(change).some(({ id }) => id === item));
  const isSelected = (change: AnyChange): boolean =>
    (item === undefined || concernsItem(change)) &&
    (subjects === undefined ||
      (!isActorRecord(change) && subjects.includes(personalRowOf(schema, change)?.position ?? 0)));
  for (const row of rowsInOrder(schema, filter, parts)) {
    const selected =
      (item ?? subjects) === undefined ? row : withActorRecord(row, filterChangesInRow(row, isSelected));
    const shown = (customer ?? key) === undefined ? selected : filterChangesInRow(selected, matches);
    if (shown.changes.length > 0 && row.at >= since && row.at < until) {
      schema.changeRow.write(body, shown);
      rows++;
      changes += Math.max(1, shown.changes.filter((change) => !isActorRecord(change)).length);
    }
    if (changes >= limit || body.length >= pageBytesMax || isTimeUp()) return finish(row.position);
  }
  return finish(newestFirst ? after : position(Math.max(after, through)));
}

function* rowsInOrder(
  schema: StateSchema,
  { through, newestFirst }: ChangesFilter,
  parts: Iterable<ChangeSources>,
): Iterable<ChangeRow> {
  for (const sources of parts) {
    const waiting: ChangeRow[] = [];
    for (const row of mergeByPosition(schema, sources)) {
      if (row.position > through) break;
      if (newestFirst) waiting.push({ ...row, changes: row.changes.toReversed() });
      else yield row;
    }
    yield* waiting.reverse();
  }
}

export function changeHasKey(schema: StateSchema, change: AnyChange, key: Hash128): boolean {
  const own = schema.kindOfChange(change).key?.(change);
  return own !== undefined && equalHash(own, key);
}

function filterChangesInRow(row: ChangeRow, matches: (change: AnyChange) => boolean): ChangeRow {
  return { ...row, changes: row.changes.filter(matches) };
}

const isActorRecord = ({ kind }: AnyChange): boolean => kind === actorRecorded.name;

/** `part` is a filtered copy of `row`. Adds back the record of who made the changes, unless `part` is empty. */
function withActorRecord(row: ChangeRow, part: ChangeRow): ChangeRow {
  return part.changes.length === 0
    ? part
    : { ...part, changes: [...part.changes, ...row.changes.filter(isActorRecord)] };
}

/**
 * Merges orders, cancellations and journal rows into one row per position. A position has at most one order or
 * cancellation, and at most one journal row.
 */
export function* mergeByPosition(
  schema: StateSchema,
  { orders, cancellations, journal, orderOf }: ChangeSources,
): Iterable<ChangeRow> {
  const rank = (change: AnyChange): number => {
    const kind = schema.kindOfChange(change);
    return kind.followsStockRelease || kind.followsOrder ? 1 : 0;
  };
  const order = peekable(orders);
  const cancellation = peekable(cancellations);
  const record = peekable(journal);
  for (;;) {
    const all = [order.next, cancellation.next, record.next];
    const next = Math.min(...all.map((row) => row?.position ?? Number.POSITIVE_INFINITY));
    if (next === Number.POSITIVE_INFINITY) return;
    const changes: AnyChange[] = [];
    let at = 0;
    const take = <Row extends { readonly position: Position; readonly at: number }>(
      from: Peekable<Row>,
      changesOf: (row: Row) => readonly AnyChange[],
    ): void => {
      const row = from.next;
      if (row?.position !== next) return;
      at = row.at;
      changes.push(...changesOf(row));
      from.advance();
    };
    // At one position, list the journal table's changes before the order. When a hold is confirmed, the feed then shows
    // the hold freeing its units before the order takes them.
    take(record, ({ entries }) => entries);
    take(order, (row) => [{ kind: "order-placed", order: row }]);
    take(cancellation, (row) => {
      const state = orderOf(row);
      const { returns, events } = changesAsOf(state, row.position);
      return [
        {
          kind: "order-cancelled",
          order: state.order,
          ...(returns && { returns }),
          ...(events && { events }),
        },
      ];
    });
    yield { position: position(next), at, changes: changes.sort((a, b) => rank(a) - rank(b)) };
  }
}

interface Peekable<Row> {
  readonly next: Row | undefined;
  advance(): void;
}

function peekable<Row>(rows: Iterable<Row>): Peekable<Row> {
  const iterator = rows[Symbol.iterator]();
  const read = (): Row | undefined => {
    const { done, value } = iterator.next();
    return done === true ? undefined : value;
  };
  let next = read();
  return {
    get next() {
      return next;
    },
    advance() {
      next = read();
    },
  };
}
