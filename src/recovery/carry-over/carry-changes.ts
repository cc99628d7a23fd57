/**
 * *Carries over*, that is, repeats in a restored market, the shipments, refunds, returns and cancellations that happened
 * after the restore point. For example, history A refunds order 7 at position 120, and is then restored to position 100.
 * The restored market refunds order 7 again, at a new position, and notes 120 as that refund's *origin*.
 */

import {
  type ChangeGroup,
  carryOverHandlerFor,
  orderNumberOf,
  textsUnlessErased,
} from "../../app/carried-changes.ts";
import { present } from "../../lib/assert.ts";
import type { Position } from "../../lib/units.ts";
import { type Actor, findActor } from "../../market/changes/actor.ts";
import { findLocation } from "../../market/stock/locations.ts";
import type { OrderState } from "../../market/tables/rows.ts";
import type { ReplayedMarket } from "../../storage/archive/reading/replay.ts";
import type { LaterChange, UncarriedChange } from "../plan/later-history.ts";
import type { PlannedChange } from "../plan/planned-changes.ts";
import { tryApply } from "./apply-to-restored.ts";
import { clientRequestId } from "./carried-requests.ts";
import { readChangeOrigins, readPurchase } from "./later-changes.ts";

type CarryOutcome = "carried" | UncarriedChange["reason"];
export type CarryOutcomes = Map<LaterChange, CarryOutcome>;

export interface CarryOverSummary {
  /** The number of changes that were fully carried over, by group. Changes that the operator chose to undo are not counted. */
  readonly counts: ReadonlyMap<ChangeGroup, number>;
  /** The changes that the operator must check. A possible duplicate is listed here, and is also counted above. */
  readonly uncarried: readonly UncarriedChange[];
}

/** Applies the changes in the planned sequence, except those that the operator has undone. */
export async function carryOverChanges(
  restored: ReplayedMarket,
  changes: readonly PlannedChange[],
): Promise<CarryOutcomes> {
  const outcomes: CarryOutcomes = new Map();
  for (const later of changes)
    outcomes.set(later, later.isUndone ? "undone" : await applyCarriedChange(restored, later));
  return outcomes;
}

export function summarizeCarryOver(outcomes: CarryOutcomes): CarryOverSummary {
  const counts = new Map<ChangeGroup, number>();
  const uncarried: UncarriedChange[] = [];
  for (const [{ change, row }, outcome] of outcomes) {
    const { group } = carryOverHandlerFor(change);
    if (outcome === "carried" || outcome === "possible-duplicate")
      counts.set(group, (counts.get(group) ?? 0) + 1);
    if (outcome !== "carried")
      uncarried.push({ order: orderNumberOf(change), atMs: row.at, kind: change.kind, reason: outcome });
  }
  return { counts, uncarried };
}

/**
 * Whether this refund, movement, return or parcel may duplicate one that the order already has. If two copies of the market each
 * recorded one independently, staff may have entered the same event in both. Both changes are still applied, because
 * each copy's change feed has already told the shop to act.
 */
function mayBeDuplicate(later: LaterChange, restoredOrder: OrderState): boolean {
  const {
    change: { kind },
    row,
    source: originalOrder,
  } = later;
  if (!["order-refunded", "money-moved", "book-changed", "units-returned", "order-fulfilled"].includes(kind))
    return false;
  const ofKind = ({ returns = [], events = [] }: OrderState) =>
    kind === "units-returned" ? returns : events.filter((event) => event.kind === kind);
  const beforeThisChange = ofKind(originalOrder).filter(({ position }) => position < row.position);
  return ofKind(restoredOrder).length > beforeThisChange.length;
}

/**
 * Applies one change from after the restore point to the restored market. The outcome is `conflict` unless the change
 * takes full effect.
 */
export async function applyCarriedChange(
  restored: ReplayedMarket,
  later: LaterChange,
): Promise<CarryOutcome> {
  const { market, store } = restored;
  const { change, location, request } = later;
  // The original time is reused, so that reports show the true day.
  const { at } = later.row;
  if (location !== undefined && findLocation(market, location.name) === undefined) {
    const { name, sells } = location;
    await tryApply(restored, { kind: "add-location", name, sells }, { at });
  }
  const restoredOrder = present(
    (await store.ordersNumbered([orderNumberOf(change)]))[0],
    "a surviving order",
  );
  const { command, isExact, rules } = await buildRepeatingCommand(restored, later, restoredOrder);
  // An exact result without a command means that nothing is left to do, as when a cancelled shipment was never repeated.
  if (command === undefined) return isExact ? "carried" : "conflict";
  const by = { carriedFrom: later.origin, ...staffEntriesToKeep(later, restoredOrder) };
  // Store the reply under the original request's idempotency key only if that key is still unused. If two copies of the
  // market each accepted a request with this key, both changes are applied, and the first keeps the key.
  const [storedReply] = request === undefined ? [] : await store.answers([request.key]);
  const hasFreeKey = request !== undefined && storedReply === undefined;
  const id = hasFreeKey ? clientRequestId({ key: request.key }) : undefined;
  // If only part of a change is repeated, its reply would not match the client's request. So store no hash of the
  // request's body: a retry is then refused as a reuse of its idempotency key.
  const wasExchange = change.kind === "units-returned" && change.exchangedFor !== undefined;
  const bodyHash = isExact && !wasExchange ? request?.body : undefined;
  const repeated = { ...command, ...(id && { id }), by };
  const options = { at, body: bodyHash, ...(rules && { minRules: rules }) };
  const isAccepted = await tryApply(restored, repeated, options);
  if (!isAccepted || !isExact) return "conflict";
  return mayBeDuplicate(later, restoredOrder) ? "possible-duplicate" : "carried";
}

/**
 * Returns the `command` that repeats as much of the change as fits the restored order, and the version of the market's
 * `rules` that it needs. `isExact` says that all of it fits: a refund of 50 is not exact if only 30 remain refundable.
 */
async function buildRepeatingCommand(
  restored: ReplayedMarket,
  later: LaterChange,
  restoredOrder: OrderState,
) {
  const { change, row } = later;
  const target = await findReferredChange(restored, later);
  const purchase = await readPurchase(restored, orderNumberOf(change));
  const inRestoredMarket = { market: restored.market, state: restoredOrder, purchase, target };
  const inOriginalHistory = {
    source: later.source,
    sourcePurchase: later.sourcePurchase,
    sourcePosition: row.position,
    changes: row.changes,
  };
  return carryOverHandlerFor(change).copy(change, { ...inRestoredMarket, ...inOriginalHistory });
}

/** A change may refer to an earlier one, as a reversal does to a refund. Finds that one's position in the restored market. */
async function findReferredChange(
  restored: ReplayedMarket,
  { change, target: referredOrigin }: LaterChange,
): Promise<Position | undefined> {
  if (referredOrigin === undefined) return undefined;
  for (const [position, origin] of await readChangeOrigins(restored, orderNumberOf(change)))
    if (origin === referredOrigin) return position;
  return undefined;
}

/** What staff entered with the original change. Its texts are dropped if they were erased, or could escape a later erasure. */
function staffEntriesToKeep(
  { row, source: originalOrder }: LaterChange,
  restoredOrder: OrderState,
): Pick<Actor, "note" | "movement"> {
  // An exchange returns units and places a new order, and only the return is carried over. If the new order was another
  // customer's, erasing that customer would no longer find the note.
  const involvesOtherCustomer = row.changes.some(
    (each) => each.kind === "order-placed" && each.order.customer !== restoredOrder.order.customer,
  );
  const { note: texts, method } = findActor(row) ?? {};
  // A note's text is stored in the field `reference`.
  const { reference: note, movementReference: reference } =
    textsUnlessErased(involvesOtherCustomer ? undefined : texts, restoredOrder, originalOrder) ?? {};
  return {
    ...(note !== undefined && { note }),
    ...(method && { movement: { method, ...(reference !== undefined && { reference }) } }),
  };
}
