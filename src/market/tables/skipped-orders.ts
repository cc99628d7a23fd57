/**
 * The table of skipped order numbers. When a restore drops orders, their numbers are never used again. They are the
 * only gaps in the numbering, so any other missing order means that data is damaged.
 *
 * The numbering jumps over a skipped range only when the next order is placed. So the market's `nextOrder` is always
 * one more than the number of its last order.
 */
import { type CodecValue, checked, record, varint } from "../../lib/codec.ts";
import type { OrderNumber } from "../../lib/units.ts";
import { integritySince } from "../versions.ts";
import { table } from "./table.ts";

/** The order numbers in the range [`first`, `next`). */
const skippedRange = checked(
  record("skipped order numbers", { first: varint<OrderNumber>(), next: varint<OrderNumber>() }),
  ({ first, next }) => (first < next ? undefined : "a range of skipped order numbers is empty"),
);
export type SkippedRange = CodecValue<typeof skippedRange>;

/** The ranges of skipped order numbers. Each restore adds at most one. */
export const skippedOrdersTable = table({
  name: "skipped_orders",
  since: integritySince,
  code: 125,
  row: skippedRange,
  key: ["first"],
});

export const isSkipped = (skipped: readonly SkippedRange[], number: number): boolean =>
  skipped.some(({ first, next }) => number >= first && number < next);

/**
 * Returns the order number `cursor`, unless a skipped range begins there. Then it returns the first number after that
 * range.
 */
export const nextUnskippedNumber = (skipped: readonly SkippedRange[], cursor: number): number =>
  skipped.find(({ first }) => first === cursor)?.next ?? cursor;

/** How many orders have a number below `end`, which must not exceed `nextOrder`. */
export const countOrdersBelow = (skipped: readonly SkippedRange[], end: number): number =>
  skipped.reduce((count, { first, next }) => count - Math.max(0, Math.min(end, next) - first), end);
