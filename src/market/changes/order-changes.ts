/** Defines the change feed's entries for orders: placements, cancellations, and returns of units. */

import { optional, varint } from "../../lib/codec.ts";
import type { OrderNumber, Position } from "../../lib/units.ts";
import type { StockMovement } from "../items/item-stock.ts";
import { eventsOfKind, orderEvents } from "../tables/order-events.ts";
import { lineStockMovements, type OrderLine, withCommittedUnits } from "../tables/order-line.ts";
import type { OrderChanges, OrderRow, OrderState, ReturnRow } from "../tables/rows.ts";
import { orderReturnFields, orderRow, returnRows } from "../tables/rows.ts";
import { change, changesIn, type JournalRow } from "./change.ts";
import { orderForApi } from "./order-for-api.ts";
import { remainingCommittedParts, sliceLineByRanges, unitsByLine } from "./order-units.ts";
import { amountForFeed, returnForApi } from "./shown-order.ts";

/** Returns, for each line of an order, how many units have not been returned. */
export function remainingUnits(
  { lines }: Pick<OrderRow, "lines">,
  { returns = [] }: Pick<OrderChanges, "returns">,
): number[] {
  const remaining = lines.map(({ quantity }) => quantity);
  for (const row of returns)
    for (const { line, quantity } of row.lines) remaining[line] = (remaining[line] ?? 0) - quantity;
  return remaining;
}

type Positioned = { readonly position: Position };

/** Extracts an order's cancellation, returns and events, omitting empty lists. */
function withoutEmptyLists({ cancellation, returns, events }: Required<OrderChanges>): OrderChanges {
  return { cancellation, ...(returns.length > 0 && { returns }), ...(events.length > 0 && { events }) };
}

function appendNewerRows<Row extends Positioned>(
  known: readonly Row[] = [],
  later: readonly Row[],
): readonly Row[] {
  const last = known.at(-1)?.position ?? 0;
  return [...known, ...later.filter(({ position }) => position > last)];
}

/** Returns the order's state after further changes. Changes that the state already includes are skipped. */
export function withLaterChanges(
  state: OrderState,
  { cancellation, returns = [], events = [] }: Partial<OrderChanges>,
): OrderState {
  if (cancellation === undefined && returns.length + events.length === 0) return state;
  return {
    order: state.order,
    ...withoutEmptyLists({
      cancellation: state.cancellation ?? cancellation,
      returns: appendNewerRows(state.returns, returns),
      events: appendNewerRows(state.events, events),
    }),
  };
}

/** Returns an order's cancellation, returns and events up to the position `asOf`, or all of them if it is undefined. */
export function changesAsOf(changes: OrderChanges, asOf: Position | undefined): OrderChanges {
  const { cancellation, returns, events } = changes;
  const isLater = (row: Positioned | undefined): boolean =>
    asOf !== undefined && row !== undefined && row.position > asOf;
  if (!isLater(cancellation) && !returns?.some(isLater) && !events?.some(isLater)) return changes;
  return withoutEmptyLists({
    cancellation: isLater(cancellation) ? undefined : cancellation,
    returns: returns?.filter((row) => !isLater(row)) ?? [],
    events: events?.filter((row) => !isLater(row)) ?? [],
  });
}

/** Extracts the returns of units from these journal rows. */
export function returnsIn(journal: readonly JournalRow[]): readonly ReturnRow[] {
  return changesIn(journal, unitsReturned).map(([{ kind: _, ...returned }, { position, at }]) => {
    return { ...returned, position, at };
  });
}

/** Returns an order's lines reduced to the units that have not been returned, with their components and locations. */
export function remainingLines(
  order: OrderRow,
  changes: Pick<OrderChanges, "returns" | "events">,
): readonly OrderLine[] {
  if (changes.returns === undefined) return order.lines;
  return unitsByLine({ ...changes, order }).map(({ fulfilled, unfulfilled }, line) =>
    sliceLineByRanges(order, line, [...fulfilled, ...unfulfilled]),
  );
}

/**
 * Returns the stock movements for an order's lines. `sign` is 1 when the order is placed, and -1 when it is cancelled.
 */
function tradeStockMovements(
  { side }: OrderRow,
  lines: readonly OrderLine[],
  sign: number,
): readonly StockMovement[] {
  return lineStockMovements(lines, side === "buy" ? -sign : sign, 0);
}

export function stockMovementsOfReturn(
  line: ReturnRow["lines"][number],
  restocked: boolean,
): readonly StockMovement[] {
  const { id, quantity, moved = restocked ? [{ id, quantity }] : [] } = line;
  return withCommittedUnits(
    moved.map((units) => ({ ...units, held: 0 })),
    line.uncommitted ?? [],
    -1,
  );
}

/** Readers from before the mark pay or collect an exchange's `differenceMinor`, so the feed moves it to another field. */
function withoutDifference({ exchange, ...order }: ReturnType<typeof orderForApi>) {
  return {
    ...order,
    exchange: exchange && { ...exchange, differenceMinor: 0, paidElsewhereMinor: exchange.differenceMinor },
  };
}

/** The change for a new order. The feed shows the order as it was placed, without later changes. */
export const orderPlaced = change({
  kind: "order-placed",
  code: 7,
  fields: { order: orderRow },
  personal: "order",
  stockMovements: ({ order }) =>
    withCommittedUnits(tradeStockMovements(order, order.lines, 1), remainingCommittedParts({ order }), 1),
  show({ order }, renderer, { confirmedHold: hold }) {
    const placed = orderForApi({ order }, renderer);
    const shown = order.details?.paidElsewhere ? withoutDifference(placed) : placed;
    return { number: order.number, details: { order: Object.assign(shown, { hold }) } };
  },
});

/** The change for a cancelled order. Its stock movements cover only the units that were not returned before. */
export const orderCancelled = change({
  kind: "order-cancelled",
  code: 8,
  fields: { order: orderRow, returns: optional(1, returnRows), events: optional(2, orderEvents) },
  personal: "order",
  stockMovements: (cancelled) =>
    withCommittedUnits(
      tradeStockMovements(cancelled.order, remainingLines(cancelled.order, cancelled), -1),
      remainingCommittedParts(cancelled),
      -1,
    ),
  show(cancelled, renderer, { position, at }) {
    const { number } = cancelled.order;
    const state = { ...cancelled, cancellation: { order: number, position, at } };
    const shown = orderForApi(state, renderer);
    // See `amountForFeed`. The order has its own `paidElsewhereMinor`.
    const isPaidElsewhere = eventsOfKind(state, "cancellation-refunded")[0]?.paidElsewhere;
    return {
      number,
      details: { order: isPaidElsewhere ? { ...shown, refundMinor: 0 } : shown },
    };
  },
});

export const unitsReturned = change({
  kind: "units-returned",
  code: 9,
  fields: { order: varint<OrderNumber>(), ...orderReturnFields },
  personal: undefined,
  stockMovements: ({ lines, restocked }) => lines.flatMap((line) => stockMovementsOfReturn(line, restocked)),
  show: (row) => ({
    number: row.order,
    details: {
      returned: {
        number: row.order,
        ...returnForApi(row),
        ...amountForFeed(row),
        refundId: row.allocation?.refundId,
      },
    },
  }),
});
