/** Checks in one replica's rows that every unit of every item is accounted for at every location. */
import { itemsTable } from "../../../../src/market/tables/rows.ts";
import type { ReplicaRows } from "../../../sim/market/replica-rows.ts";
import { countersByLocation, StockTally, tradedUnits } from "../../../sim/market/stock-rows.ts";

export function findOversoldItem(rows: ReplicaRows): string | undefined {
  const oversold = [...rows.of(itemsTable)].flatMap(countersByLocation).find(({ quantity }) => quantity < 0);
  return oversold && `${oversold.name} is oversold: there are ${oversold.quantity} of it`;
}

/** Checks that every supplied unit is free, held, or with a customer. Returns the problem, if any. */
export function findUnaccountedUnits(rows: ReplicaRows): string | undefined {
  const kept = new StockTally();
  kept.add(tradedUnits(rows).kept);
  for (const { id, location, name, quantity, held, supplied } of [...rows.of(itemsTable)].flatMap(
    countersByLocation,
  )) {
    const units = kept.unitsAt(id, location);
    if (quantity + held + units !== supplied)
      return `${name} has ${quantity} free and ${held} held units, and customers have ${units}, but ${supplied} were supplied`;
  }
  return undefined;
}
