/**
 * Writes off the units that were shipped for orders that a restore drops, so that nobody can buy those units again.
 * The write-offs that a given-up history made itself are repeated in the same way.
 *
 * If a hold became such an order, that hold is always ended. The units are then taken in five steps, from:
 * 1. the free stock at the parcel's locations;
 * 2. holds at those locations that their buyers later abandoned;
 * 3. the free stock at any location whose stock is for sale, and the remaining abandoned holds;
 * 4. orders whose cancellation or return the operator wanted to undo;
 * 5. any other hold, the newest first.
 *
 * If step 3, 4 or 5 is needed, the operator is warned. The lack of units may be due to stock that was added after the
 * restore point. The restore does not add that stock again, because adding it may be the very mistake that the operator
 * wants to undo.
 */

import {
  activeHolds,
  endExpiredHolds,
  endHold,
  type HoldRow,
  withdrawHold,
} from "../../app/reserved-stock.ts";
import { schema } from "../../app/schema.ts";
import { formatHash } from "../../lib/hash128.ts";
import type { ItemId } from "../../lib/units.ts";
import type { Actor } from "../../market/changes/actor.ts";
import { defaultLocation, stockAt, stockByLocation } from "../../market/items/item-stock.ts";
import { itemWithId } from "../../market/state/market.ts";
import { linePartsOf } from "../../market/tables/order-line.ts";
import type { ReplayedMarket } from "../../storage/archive/reading/replay.ts";
import type { DroppedParcel, LaterChange, ShippedUnits, UncarriedChange } from "../plan/later-history.ts";
import type { RestorePlan } from "../plan/restore-plan.ts";
import { tryApply, tryApplyEach } from "./apply-to-restored.ts";
import { applyCarriedChange, type CarryOutcomes } from "./carry-changes.ts";
import { findUnrecordedParcel } from "./dropped-parcels.ts";

export interface WriteOffResult {
  /** The units of parcels. */
  readonly units: number;
  /** The units of the given-up history's own write-offs, by the item's name. */
  readonly repeatedUnits: ReadonlyMap<string, number>;
  /** The names of the plan's `nettedItems`. */
  readonly nettedItems: readonly string[];
  readonly endedHolds: number;
  /** The parcels that the operator must check, because steps 1 and 2 did not yield all their units. */
  readonly uncarried: readonly UncarriedChange[];
}

interface PendingWriteOff extends ShippedUnits {
  readonly parcel?: DroppedParcel;
  readonly by: Actor;
  /** How many of the shipped units have not yet been written off. */
  remaining: number;
}

/** A hold or an order that has taken units of an item, and can return them to the free stock. */
interface ReleasableUnits {
  readonly id: ItemId;
  readonly location?: string;
  /** Returns the units to the free stock. A second call does nothing. */
  release(): Promise<void>;
}

/**
 * The caller must have paused offers to waiting lists. `outcomes` says how repeating each change from after the restore
 * point went. Step 4 updates the outcome of each change that it applies.
 */
export async function writeOffParcels(
  restored: ReplayedMarket,
  { dropped, carried }: RestorePlan,
  outcomes: CarryOutcomes,
): Promise<WriteOffResult> {
  const { market } = restored;
  const parcels = [...dropped.parcels];
  // A shipment in `conflict` could not be fully recorded on its restored order, but its units have left all the same.
  for (const [laterChange, outcome] of outcomes) {
    const unrecorded = outcome === "conflict" && (await findUnrecordedParcel(restored, laterChange));
    if (unrecorded) parcels.push(unrecorded);
  }
  const nameOf = (id: ItemId): string => itemWithId(market, id).name;
  const nettedItems = carried.nettedItems.map(nameOf);
  if (parcels.length + carried.writeOffs.length === 0)
    return { units: 0, repeatedUnits: new Map(), nettedItems, endedHolds: 0, uncarried: [] };
  await tryApplyEach(restored, endExpiredHolds(market));
  // This map is live: it shrinks as holds end.
  const active = activeHolds(market);
  const holdsBefore = active.size;
  for (const { hold } of parcels) if (hold !== undefined) await tryApplyEach(restored, endHold(market, hold));
  const ofParcels = parcels.flatMap((parcel) => {
    const by = { note: `Shipped with order ${parcel.order} before a restore` };
    return parcel.parts.map((part) => ({ ...part, parcel, by, remaining: part.quantity }));
  });
  const repeated = carried.writeOffs.map(({ id, units, location, origin }): PendingWriteOff => {
    const by = { note: "Removed before a restore", carriedFrom: origin };
    return { id, locations: [location], by, quantity: -units, remaining: -units };
  });
  const writeOffs: readonly PendingWriteOff[] = [...ofParcels, ...repeated];

  const activeById = new Map(active.values().map((row) => [formatHash(row.hold), row]));
  const abandonedHolds = dropped.abandonedHolds.flatMap((id) => activeById.get(id) ?? []);
  const abandoned = unitsOfHolds(restored, abandonedHolds, endHold);
  const byStock = Map.groupBy(abandoned, ({ id, location = defaultLocation }) => `${id} ${location}`);
  // Steps 1 and 2.
  for (const writeOff of writeOffs)
    for (const location of writeOff.locations)
      await writeOffUnits(restored, writeOff, [location], byStock.get(`${writeOff.id} ${location}`));

  const unfinished = writeOffs.filter(({ remaining }) => remaining > 0);
  // These buyers still want their units. Unlike `endHold`, `withdrawHold` puts a buyer with an offer back on the waiting list.
  const anyHeld = unitsOfHolds(restored, [...active.values()], withdrawHold);
  // `writeOffUnits` releases from the end, so this lists steps 5, 4 and 3.
  const reserves = [...anyHeld, ...unitsOfUndoneChanges(restored, outcomes), ...abandoned];
  const byItem = Map.groupBy(reserves, ({ id }) => id);
  for (const writeOff of unfinished)
    await writeOffUnits(restored, writeOff, sellingLocations(restored, writeOff.id), byItem.get(writeOff.id));

  const uncarried: UncarriedChange[] = [];
  for (const [parcel, parts] of Map.groupBy(unfinished, (each) => each.parcel)) {
    if (parcel === undefined) continue;
    const reason = parts.some(({ remaining }) => remaining > 0) ? "not-written-off" : "written-off-elsewhere";
    uncarried.push({ order: parcel.order, atMs: parcel.atMs, kind: "order-fulfilled", reason });
  }
  const count = (all: readonly PendingWriteOff[]): number =>
    all.reduce((sum, { quantity, remaining }) => sum + quantity - remaining, 0);
  const taken = repeated.filter(({ quantity, remaining }) => remaining < quantity);
  const takenByName = Map.groupBy(taken, ({ id }) => nameOf(id));
  return {
    units: count(ofParcels),
    repeatedUnits: new Map(Array.from(takenByName, ([name, ofItem]) => [name, count(ofItem)])),
    nettedItems,
    endedHolds: holdsBefore - active.size,
    uncarried,
  };
}

/**
 * Writes off the units of `writeOff` from the free stock at `locations`. If that is not enough, it frees more units by
 * releasing the holds or orders in `reserves` one at a time, last first.
 */
async function writeOffUnits(
  restored: ReplayedMarket,
  writeOff: PendingWriteOff,
  locations: readonly string[],
  reserves: ReleasableUnits[] = [],
): Promise<void> {
  for (;;) {
    for (const location of locations) await writeOffFreeUnits(restored, writeOff, location);
    if (writeOff.remaining === 0 || reserves.length === 0) return;
    await reserves.pop()?.release();
  }
}

const sellingLocations = ({ market }: ReplayedMarket, id: ItemId): readonly string[] =>
  stockByLocation(itemWithId(market, id))
    .filter(({ isAside: isNotForSale }) => !isNotForSale)
    .map(({ location }) => location);

async function writeOffFreeUnits(restored: ReplayedMarket, writeOff: PendingWriteOff, location: string) {
  const { id, remaining, by } = writeOff;
  const units = Math.min(remaining, stockAt(itemWithId(restored.market, id), location).quantity);
  if (units === 0) return;
  const command = { kind: "edit-item", item: { kind: "id", id }, location, delta: -units, by };
  if (await tryApply(restored, command)) writeOff.remaining -= units;
}

/** `end` returns the commands that release a hold. */
function unitsOfHolds(restored: ReplayedMarket, holds: HoldRow[], end: typeof endHold): ReleasableUnits[] {
  return holds.flatMap(({ hold, lines }) => {
    const release = () => tryApplyEach(restored, end(restored.market, hold));
    return linePartsOf(lines).map((part) => ({ ...part, release }));
  });
}

/**
 * Lists the units that could be freed by reapplying changes, such as cancellations, that the operator left out of the
 * restore with `--undo`. The oldest change comes last, because the caller takes from the end of the list.
 */
function unitsOfUndoneChanges(restored: ReplayedMarket, outcomes: CarryOutcomes): readonly ReleasableUnits[] {
  const redo = async (laterChange: LaterChange): Promise<void> => {
    if (outcomes.get(laterChange) !== "undone") return;
    const outcome = await applyCarriedChange(restored, laterChange);
    // `not-undone` tells the operator that the change was applied despite `--undo`.
    outcomes.set(laterChange, outcome === "conflict" ? "conflict" : "not-undone");
  };
  return [...outcomes].reverse().flatMap(([laterChange, outcome]) => {
    const { change, row } = laterChange;
    const freesNoUnits = row.changes.some(({ kind }) => kind === "units-written-off");
    if (outcome !== "undone" || freesNoUnits) return [];
    return schema
      .stockMovements(change)
      .filter(({ quantity }) => quantity > 0)
      .map(({ id }) => ({ id, release: () => redo(laterChange) }));
  });
}
