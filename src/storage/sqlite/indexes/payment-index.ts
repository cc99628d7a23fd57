/**
 * The table `payment_events` lists the events about payments and payouts. It finds corrected, further and erased references,
 * which the sorted runs cannot take, because their order numbers must ascend. A checkout writes nothing to it.
 */
import type { DatabaseSync } from "node:sqlite";
import type { JournalRow } from "../../../market/changes/change.ts";
import { isPayment } from "../../../market/money/book/movements.ts";
import { moneyEventKinds } from "../../../market/money/purchase.ts";
import type { BookChange } from "../../../market/tables/book-change.ts";
import { prepareColumn } from "../tables/statements.ts";
import { refundFinder } from "./refund-finder.ts";

const indexedKinds = new Set([...moneyEventKinds, "order-left-unpaid", "refused-payment-indexed"]);

/** Stands for the order's number in the row of a payment that a checkout has refused. */
export const checkoutRow = -1;

interface IndexedChange {
  readonly kind: string;
  readonly order?: number;
  readonly digest?: number;
  readonly book?: BookChange;
}

/** Returns a function that indexes those changes of a journal row that belong in the table. */
export function paymentEventWriter(database: DatabaseSync): (row: JournalRow) => void {
  const add = database.prepare("INSERT INTO payment_events VALUES (?, ?, ?)");
  return ({ position, entries }) => {
    for (const { kind, order = checkoutRow, digest, book } of entries as readonly IndexedChange[])
      if (indexedKinds.has(kind) || (kind === "payment-erased" && digest !== undefined))
        add.run(order, position, digest ?? book?.movements?.find(isPayment)?.digest ?? null);
  };
}

/** Yields each number of these descending lists once, in descending order. */
export function* uniteDescending<T extends number>(...lists: readonly Iterable<T>[]): Iterable<T> {
  const cursors = lists.map((list) => list[Symbol.iterator]());
  const advance = (cursor: Iterator<number>): number => cursor.next().value ?? -1;
  const heads = cursors.map(advance);
  for (let top = Math.max(...heads); top >= 0; top = Math.max(...heads)) {
    yield top as T;
    for (const [i, cursor] of cursors.entries()) if (heads[i] === top) heads[i] = advance(cursor);
  }
}

/** The results list order numbers between `after` and `before`, newest first. The caller checks each order. */
export function paymentFinder(database: DatabaseSync) {
  const numbersIn = (table: string, condition = "TRUE") => {
    const select = prepareColumn(
      database,
      `SELECT number FROM ${table} WHERE ${condition} AND number > +? AND number < +? ORDER BY number DESC LIMIT 1`,
    );
    return function* (after: number, before: number, ...values: readonly number[]): Iterable<number> {
      const below = (bound: number) => select.get(...values, after, bound) as number | undefined;
      for (let number = below(before); number !== undefined; number = below(number)) yield number;
    };
  };
  const withDigest = numbersIn("payment_events", "digest = +?");
  const cancelled = numbersIn("cancellations");
  const sources = [
    cancelled,
    numbersIn("returns"),
    numbersIn("payment_events", "position NOT IN (SELECT position FROM erasures)"),
    refundFinder(database),
  ];
  return {
    cancelled,
    isRefused: (digest: number): boolean => [...withDigest(checkoutRow - 1, 0, digest)].length > 0,
    ofLaterDigest: (digest: number, after: number, before: number): Iterable<number> =>
      withDigest(after, before, digest),
    withMoneyChange: (after: number, before: number): Iterable<number> =>
      uniteDescending(...sources.map((find) => find(after, before))),
  };
}
