/** Finds the units that a given-up history has put on sale or taken off sale after the fork, other than by selling them. */
import { type JournalChange, schema } from "../../app/schema.ts";
import { positionBeforeRestore } from "../../market/changes/actor.ts";
import { defaultLocation, type StockMovement } from "../../market/items/item-stock.ts";
import { isFromRestore } from "../../storage/archive/reading/irreversible.ts";
import { readChangesAfter } from "../../storage/archive/reading/newest-state.ts";
import type { StockEdit } from "../plan/later-history.ts";
import type { ComparedStates } from "./fork.ts";
import { orderSurvivesRestore, originOf } from "./later-changes.ts";

const editKinds: readonly JournalChange["kind"][] = [
  "item-changed",
  "units-transferred",
  "units-written-off",
];

/** A transfer between two locations that sell is neither a loss nor a delivery. */
function editedUnits(change: JournalChange): readonly StockMovement[] {
  if (!editKinds.includes(change.kind)) return [];
  const movements = schema.stockMovements(change).filter(({ quantity }) => quantity !== 0);
  const total = movements.reduce((sum, { quantity }) => sum + quantity, 0);
  return change.kind === "units-transferred" && total === 0 ? [] : movements;
}

export async function findStockEdits({
  atRestorePoint,
  newest,
  forkPosition,
}: ComparedStates): Promise<readonly StockEdit[]> {
  const edits: StockEdit[] = [];
  const laterItems = new Set<number>();
  for await (const row of readChangesAfter(newest, forkPosition)) {
    for (const change of row.changes) if (change.kind === "item-added") laterItems.add(change.item.id);
    // What an earlier restore wrote off for a parcel has no origin. This restore finds that parcel itself.
    if (isFromRestore(row) && positionBeforeRestore(row) === undefined) continue;
    // A kept order's cancellation is repeated together with its write-off.
    const cancelled = row.changes.find((change) => change.kind === "order-cancelled");
    if (cancelled && (await orderSurvivesRestore(atRestorePoint, cancelled))) continue;
    const movements = row.changes.flatMap(editedUnits).filter(({ id }) => !laterItems.has(id));
    for (const { id, quantity: units, location = defaultLocation } of movements)
      edits.push({ origin: originOf(row), id, units, location });
  }
  return edits;
}
