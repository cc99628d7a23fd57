/**
 * A parcel may ship from one location although its units are booked (recorded) at another. Orders and holds keep their
 * booked location. Each location tracks the difference between its physical and its booked stock in `displaced`. After
 * every command, `rebookUnits` reassigns free units between locations to reduce that difference as far as possible. So
 * a location never offers more units for sale than it physically has.
 */
import { list, optional, record, signed } from "../../lib/codec.ts";
import { change } from "../changes/change.ts";
import { locationName, onHand, type StockMovement, stockAt, stockByLocation } from "../items/item-stock.ts";
import { type Item, itemWithId } from "../state/market.ts";
import { recordChange, type Transaction } from "../state/transaction.ts";
import { existingItemId } from "../values/field-codecs.ts";
import { displaceUnits, moveUnits } from "./ledger.ts";

const rebookedUnits = record("rebooked units", {
  id: existingItemId,
  quantity: signed(1),
  location: optional(2, locationName),
  aside: optional(4, signed(8)),
  displaced: optional(16, signed(32)),
});

export const unitsRebooked = change({
  kind: "units-rebooked",
  code: 247,
  fields: { moved: list(rebookedUnits, 1) },
  personal: undefined,
  stockMovements: ({ moved }) => moved.map((units) => ({ ...units, held: 0 })),
  show: () => ({ number: 0 }),
  followsStockRelease: true,
});

/**
 * Reassigns free units from the location `short` to the location `surplus`. `short` physically has fewer units than are
 * booked there, and `surplus` has more.
 */
function rebookBetween(transaction: Transaction, item: Item, short: string, surplus: string): void {
  const stock = stockAt(item, short);
  const difference = Math.min(-(stock.displaced ?? 0), stockAt(item, surplus).displaced ?? 0);
  // If the physical stock is negative, more units were written off or handed over than this location had. Those units
  // must have come from the location with the surplus.
  const gone = Math.min(difference, Math.max(0, -onHand(stock)));
  const free = Math.min(difference - gone, stock.quantity);
  moveUnits(transaction, item, "free", "supply", free, short);
  moveUnits(transaction, item, "supply", "free", free, surplus);
  displaceUnits(transaction, item, gone + free, surplus, short);
}

function rebookItem(transaction: Transaction, item: Item): void {
  const stocks = stockByLocation(item);
  const surpluses = stocks.filter(({ displaced = 0 }) => displaced > 0);
  for (const stock of stocks)
    if (onHand(stock) < 0 || ((stock.displaced ?? 0) < 0 && stock.quantity > 0))
      for (const { location } of surpluses) rebookBetween(transaction, item, stock.location, location);
}

/** Sums the movements by item and location, and leaves out those that cancel each other. */
function netStockMovements(stockMovements: readonly StockMovement[]) {
  const groups = Map.groupBy(stockMovements, ({ id, location = "" }) => `${id} ${location}`);
  return [...groups.values()].flatMap((same) => {
    const { id, location } = same[0] as StockMovement;
    const [quantity = 0, aside, displaced] = (["quantity", "aside", "displaced"] as const).map((field) =>
      same.reduce((sum, each) => sum + (each[field] ?? 0), 0),
    );
    if (!quantity && !aside && !displaced) return [];
    return {
      id,
      quantity,
      ...(location && { location }),
      ...(aside && { aside }),
      ...(displaced && { displaced }),
    };
  });
}

/**
 * Brings booked stock closer to physical stock, for the items that the current command has changed. Records the net
 * movements as one change, together with the command's own physical moves. `from` is the index of the command's first
 * movement in `transaction.stockMovements`.
 */
export function rebookUnits(transaction: Transaction, from: number): void {
  const { market, stockMovements } = transaction;
  const end = stockMovements.length;
  let items: Set<Item> | undefined;
  for (let i = from; i < end; i++) {
    const { id, displaced } = stockMovements[i] as StockMovement;
    const item = itemWithId(market, id);
    if (displaced || item.places?.some((place) => place.displaced))
      items = (items ?? new Set<Item>()).add(item);
  }
  if (items === undefined) return;
  const displacements = stockMovements.slice(from).filter(({ displaced }) => displaced);
  for (const item of items) rebookItem(transaction, item);
  const moved = netStockMovements([...displacements, ...stockMovements.slice(end)]);
  if (moved.length > 0) recordChange(transaction, unitsRebooked, { moved });
}
