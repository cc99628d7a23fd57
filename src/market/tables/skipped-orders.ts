/**
 * Order numbers that a restore has dropped, and that no order gets again. They are the only gaps in the numbers, so any
 * other missing order is damage.
 *
 * A gap opens only with the order after it. So `nextOrder` is always one more than the number of the last order.
 */
import { checked, type Described, record, varint } from "../../lib/codec.ts";
import type { OrderNumber } from "../../lib/units.ts";
import { integritySince } from "../versions.ts";
import { table } from "./table.ts";

/** The numbers from `first` up to, but not including, `next`. */
const skippedRange = checked(
  record("skipped order numbers", { first: varint<OrderNumber>(), next: varint<OrderNumber>() }),
  ({ first, next }) => (first < next ? undefined : "an empty range of order numbers"),
);
export type SkippedRange = Described<typeof skippedRange>;

/** Each restore adds one row at most. */
export const skippedOrdersTable = table({
  name: "skipped_orders",
  since: integritySince,
  code: 125,
  row: skippedRange,
  key: ["first"],
});

export const isSkipped = (skipped: readonly SkippedRange[], number: number): boolean =>
  skipped.some(({ first, next }) => number >= first && number < next);

/** Returns `cursor`, or the first number after the skipped range that begins there. */
export const numberAt = (skipped: readonly SkippedRange[], cursor: number): number =>
  skipped.find(({ first }) => first === cursor)?.next ?? cursor;

/** How many orders have a number below `end`, which must not exceed `nextOrder`. */
export const ordersBelow = (skipped: readonly SkippedRange[], end: number): number =>
  skipped.reduce((count, { first, next }) => count - Math.max(0, Math.min(end, next) - first), end);
