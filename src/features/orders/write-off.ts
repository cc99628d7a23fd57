/**
 * A write-off removes units from stock for good. A command that releases a hold or cancels an order can write off the
 * units that it frees, so that they are never offered to a waiting list.
 */
import { constant, optional, varint } from "../../lib/codec.ts";
import { change } from "../../market/changes/change.ts";
import { itemWithId } from "../../market/state/market.ts";
import { refusal } from "../../market/state/reply.ts";
import { recordChange, type Transaction } from "../../market/state/transaction.ts";
import { countWriteOff, moveUnits } from "../../market/stock/ledger.ts";
import {
  linePartsOf,
  lineStockMovements,
  type OrderLine,
  orderLines,
} from "../../market/tables/order-line.ts";

export const writeOffField = (bit: number) => ({ writeOff: optional(bit, constant(true)) });

/** Refuses to write off a sell order, because cancelling one frees no units. */
export const nothingToWriteOff = refusal("nothing-to-write-off", 150, {});

export const unitsWrittenOff = change({
  kind: "units-written-off",
  code: 150,
  fields: { number: varint(), lines: orderLines },
  personal: undefined,
  stockMovements: ({ lines }) => lineStockMovements(lines, -1, 0).filter(({ quantity }) => quantity !== 0),
  show: ({ number }) => ({ number }),
  followsStockRelease: true,
  keepsActor: true,
});

/**
 * Removes from stock the units that the current command has just freed. `number` identifies where they came from: it is
 * a cancelled order's number, or a released hold's log position.
 */
export function writeOff(transaction: Transaction, number: number, freed: readonly OrderLine[]): void {
  const lines = freed.filter(({ quantity }) => quantity > 0);
  for (const { id, quantity, location, isUnstocked } of linePartsOf(lines)) {
    if (isUnstocked) continue;
    const item = itemWithId(transaction.market, id);
    countWriteOff(transaction.market, item, quantity, location);
    moveUnits(transaction, item, "free", "supply", quantity, location);
  }
  if (lines.length > 0) recordChange(transaction, unitsWrittenOff, { number, lines });
}
