/**
 * Write-offs: releasing a hold or cancelling an order can remove the freed units from stock in the same command, before
 * a waiting list is offered them.
 */
import { constant, optional, varint } from "../../lib/codec.ts";
import { change } from "../../market/changes/change.ts";
import { itemWithId } from "../../market/state/market.ts";
import { refusal } from "../../market/state/reply.ts";
import { recordChange, type Transaction } from "../../market/state/transaction.ts";
import { countWriteOff, moveUnits } from "../../market/stock/ledger.ts";
import { lineMovements, type OrderLine, orderLines, partsOf } from "../../market/tables/order-line.ts";

export const writeOffField = (bit: number) => ({ writeOff: optional(bit, constant(true)) });

/** Refuses to write off a sell order, because cancelling one frees no units. */
export const nothingToWriteOff = refusal("nothing-to-write-off", 150, {});

export const unitsWrittenOff = change({
  kind: "units-written-off",
  code: 150,
  fields: { number: varint(), lines: orderLines },
  personal: undefined,
  movements: ({ lines }) => lineMovements(lines, -1, 0).filter(({ quantity }) => quantity !== 0),
  show: ({ number }) => ({ number }),
  followsStockRelease: true,
  keepsActor: true,
});

/**
 * Removes from stock the units that the current command has just freed. `number` is the order's number, or the hold's
 * position.
 */
export function writeOff(transaction: Transaction, number: number, freed: readonly OrderLine[]): void {
  const lines = freed.filter(({ quantity }) => quantity > 0);
  for (const { id, quantity, location, isUnstocked } of partsOf(lines)) {
    if (isUnstocked) continue;
    const item = itemWithId(transaction.market, id);
    countWriteOff(transaction.market, item, quantity, location);
    moveUnits(transaction, item, "free", "supply", quantity, location);
  }
  if (lines.length > 0) recordChange(transaction, unitsWrittenOff, { number, lines });
}
