/**
 * A buyer returns some units of an order, of all named lines or of none. Like a cancellation, that does not change the
 * order or the items' volumes: the trade took place. Units that cannot be sold again leave the supply. Others go back to where the
 * line took them, or to the location that the request names.
 */

import { present } from "../../lib/assert.ts";
import { flag, list, optional, record, varint } from "../../lib/codec.ts";
import type { OrderNumber } from "../../lib/units.ts";
import { remainingUnits, unitsReturned } from "../../market/changes/order-changes.ts";
import { command } from "../../market/core/command.ts";
import type { Feature } from "../../market/core/feature.ts";
import { defaultLocation, locationName } from "../../market/items/item-stock.ts";
import { itemWithId } from "../../market/state/market.ts";
import { refusal } from "../../market/state/reply.ts";
import { recordReturn, type Transaction } from "../../market/state/transaction.ts";
import { moveLine, moveUnits } from "../../market/stock/ledger.ts";
import { findLocation, type Location, movementAt } from "../../market/stock/locations.ts";
import { ofUnits, outOfRange, unknownLocation } from "../../market/stock/stock-refusals.ts";
import { isPlainLine, type OrderLine, partsOf, sliceLine } from "../../market/tables/order-line.ts";
import type { ReturnRow } from "../../market/tables/rows.ts";
import { lineIndex, quantity } from "../../market/values/field-codecs.ts";
import { requestLimits } from "../../market/values/request-limits.ts";
import { unknownLinesWork } from "../../market/values/work.ts";
import { journalSince, stockSince } from "../../market/versions.ts";
import { countLines } from "../customers/purchases.ts";
import { reversibleOrder } from "./cancel-order.ts";
import { returnedReply, reversalRefusals } from "./replies.ts";

/** `available`: units of the line that were not returned yet. */
const tooLarge = refusal(
  "return-too-large",
  23,
  { line: lineIndex, ...ofUnits },
  ({ requested, line, available }) => `${requested} of line ${line}, ${available} left`,
);

/** Moves the units. Returns what the row of the return must say of them, besides their number. */
function takeBack(
  transaction: Transaction,
  line: OrderLine,
  restock: boolean,
  target: Location | undefined,
): Pick<ReturnRow["lines"][number], "moved" | "location"> {
  if (!restock || target === undefined) moveLine(transaction, line, "customers", restock ? "free" : "supply");
  if (!restock || (target === undefined && isPlainLine(line))) return {};
  const parts = partsOf([line]);
  if (target !== undefined)
    for (const { id, quantity: units, location = defaultLocation, isUnstocked } of parts) {
      const item = itemWithId(transaction.market, id);
      const isBack = location === target.name && !isUnstocked;
      moveUnits(transaction, item, "customers", isBack ? "free" : "supply", units, location);
      if (!isBack && !isUnstocked) moveUnits(transaction, item, "supply", "free", units, target.name);
    }
  const moved = parts.map(({ id, quantity: units, location: name = defaultLocation, isUnstocked }) => {
    const { held: _, ...movement } = isUnstocked
      ? { id, quantity: 0, held: 0 }
      : movementAt(id, target ?? { name, sells: true }, units);
    return movement;
  });
  return { moved, ...(target && { location: target.name }) };
}

const returnUnits = command({
  kind: "return-units",
  code: 18,
  since: ({ location }) => (location === undefined ? journalSince : stockSince),
  from: "client",
  body: {
    order: varint<OrderNumber>(),
    lines: list(
      record("a returned line", { line: lineIndex, quantity }),
      1,
      requestLimits.linesPerOrder,
      "a number of lines",
    ),
    /** Whether the units can be sold again. */
    restock: flag(1),
    /** Where they go. Absent: to where they came from. */
    location: optional(2, locationName),
  },
  problem: ({ lines }) =>
    new Set(lines.map(({ line }) => line)).size < lines.length ? "a line that is returned twice" : undefined,
  loads: ({ order }) => ({ orders: [order] }),
  affects: ({ order }, writeSet) => writeSet.addItemsOfOrder(order),
  work: unknownLinesWork,
  replies: [returnedReply],
  refusals: [...reversalRefusals, tooLarge, unknownLocation, outOfRange],
  changes: [unitsReturned],
  decide(transaction, { order: number, lines, restock, location: named }) {
    const { market, at } = transaction;
    const state = reversibleOrder(transaction, number);
    if ("reason" in state) return state;
    const { order, returns = [] } = state;
    // Nothing that was sold to the market can be returned by a buyer.
    const remaining = order.side === "buy" ? remainingUnits(order, state) : [];
    for (const { line, quantity: requested } of lines) {
      const available = remaining[line] ?? 0;
      if (requested > available) return { reason: "return-too-large", line, requested, available } as const;
    }
    const parts = returns.flatMap((row) => row.lines).reduce((sum, { moved = [] }) => sum + moved.length, 0);
    if (parts >= requestLimits.returnedPartsPerOrder)
      return { reason: "out-of-range", what: "returns" } as const;
    const target = named === undefined ? undefined : findLocation(market, named);
    if (named !== undefined && target === undefined)
      return { reason: "location-not-found", location: named } as const;
    const returned = lines.map(({ line, quantity: units }) => {
      const left = remaining[line] ?? 0;
      const given = sliceLine(present(order.lines[line], "a returned line"), left - units, left);
      return { line, id: given.id, quantity: units, ...takeBack(transaction, given, restock, target) };
    });
    countLines(transaction, returned, order.customer, -1, order.position);
    const row = { order: number, position: market.position, at, lines: returned, restocked: restock };
    recordReturn(transaction, row);
    return { kind: "returned", order, returns: [...returns, row] } as const;
  },
  describe: ({ order, lines }) =>
    `return ${lines.map((each) => `${each.quantity} of line ${each.line}`).join(", ")} of order ${order}`,
});

export const returns = {
  name: "returns",
  tables: [],
  commands: [returnUnits],
  queries: [],
} as const satisfies Feature;
