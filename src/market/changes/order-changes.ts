/** What happens to orders after they were placed: cancellations, and returns of some units. */

import { optional, varint } from "../../lib/codec.ts";
import type { OrderNumber, Position } from "../../lib/units.ts";
import type { StockMovement } from "../items/item-stock.ts";
import { lineMovements, type OrderLine, sliceLine } from "../tables/order-line.ts";
import type { OrderChanges, OrderRow, OrderState, ReturnRow } from "../tables/rows.ts";
import { orderRow, returnedFields, returnRows } from "../tables/rows.ts";
import type { JournalRow } from "./change.ts";
import { change, changesIn } from "./change.ts";
import { shownReturn } from "./renderer.ts";

/** The units of each line that the buyer still has. */
export function remainingUnits(
  { lines }: Pick<OrderRow, "lines">,
  { returns = [] }: Pick<OrderChanges, "returns">,
): number[] {
  const remaining = lines.map(({ quantity }) => quantity);
  for (const row of returns)
    for (const { line, quantity } of row.lines) remaining[line] = (remaining[line] ?? 0) - quantity;
  return remaining;
}

/** The state after further changes, of which the state may have some already. */
export function withLaterChanges(
  state: OrderState,
  { cancellation, returns = [] }: OrderChanges,
): OrderState {
  if (cancellation === undefined && returns.length === 0) return state;
  const known = state.returns ?? [];
  const last = known.at(-1)?.position ?? 0;
  const all = [...known, ...returns.filter(({ position }) => position > last)];
  return {
    order: state.order,
    cancellation: state.cancellation ?? cancellation,
    ...(all.length > 0 && { returns: all }),
  };
}

/** The changes up to a position; all if it is undefined. */
export function changesAsOf(changes: OrderChanges, asOf: Position | undefined): OrderChanges {
  const { cancellation, returns } = changes;
  const isLater = ({ position }: { readonly position: Position }): boolean =>
    asOf !== undefined && position > asOf;
  if ((cancellation === undefined || !isLater(cancellation)) && !returns?.some(isLater)) return changes;
  const earlier = returns?.filter((row) => !isLater(row)) ?? [];
  return {
    cancellation: cancellation === undefined || isLater(cancellation) ? undefined : cancellation,
    ...(earlier.length > 0 && { returns: earlier }),
  };
}

/** The returns of units that the journal records. */
export function returnsIn(journal: readonly JournalRow[]): readonly ReturnRow[] {
  return changesIn(journal, unitsReturned).map(([{ order, lines, restocked }, { position, at }]) => {
    return { order, position, at, lines, restocked };
  });
}

/** The units of each line that the buyer still has, with what they took. Returns give back a line's last units first. */
export function remainingLines(
  order: OrderRow,
  changes: Pick<OrderChanges, "returns">,
): readonly OrderLine[] {
  if (changes.returns === undefined) return order.lines;
  const remaining = remainingUnits(order, changes);
  return order.lines.map((line, i) => sliceLine(line, 0, remaining[i] ?? 0));
}

/** `sign`: 1 if the trade takes place, -1 if it is reversed. */
function tradeMovements(
  { side }: OrderRow,
  lines: readonly OrderLine[],
  sign: number,
): readonly StockMovement[] {
  return lineMovements(lines, side === "buy" ? -sign : sign, 0);
}

export function returnedMovements(
  line: ReturnRow["lines"][number],
  restocked: boolean,
): readonly StockMovement[] {
  const { id, quantity, moved = restocked ? [{ id, quantity }] : [] } = line;
  return moved.map((units) => ({ ...units, held: 0 }));
}

/** The order is shown as it was placed. */
export const orderPlaced = change({
  kind: "order-placed",
  code: 7,
  fields: { order: orderRow },
  personal: "order",
  movements: ({ order }) => tradeMovements(order, order.lines, 1),
  show({ order }, renderer, { orderFields }) {
    const shown = renderer.order({ order, cancellation: undefined });
    const details = orderFields === undefined ? shown : `${shown.slice(0, -1)},${orderFields}}`;
    return { number: order.number, details: `"order":${details}` };
  },
});

/** A cancellation gives back only the units that were not returned before. */
export const orderCancelled = change({
  kind: "order-cancelled",
  code: 8,
  fields: { order: orderRow, returns: optional(1, returnRows) },
  personal: "order",
  movements: (cancelled) => tradeMovements(cancelled.order, remainingLines(cancelled.order, cancelled), -1),
  show(cancelled, renderer, { position, at }) {
    const { number } = cancelled.order;
    const state = { ...cancelled, cancellation: { order: number, position, at } };
    return { number, details: `"order":${renderer.order(state)}` };
  },
});

export const unitsReturned = change({
  kind: "units-returned",
  code: 9,
  fields: { order: varint<OrderNumber>(), ...returnedFields },
  personal: undefined,
  movements: ({ lines, restocked }) => lines.flatMap((line) => returnedMovements(line, restocked)),
  show: (row) => ({
    number: row.order,
    details: `"returned":${JSON.stringify({ number: row.order, ...shownReturn(row) })}`,
  }),
});
