/** Carries over a given-up history's shipments, refunds, returns and cancellations, each exactly once. */

import {
  type ChangeGroup,
  carryOverHandlerFor,
  orderNumberOf,
  textsUnlessErased,
} from "../../app/carried-changes.ts";
import { present } from "../../lib/assert.ts";
import { findActor } from "../../market/changes/actor.ts";
import { findLocation } from "../../market/stock/locations.ts";
import type { OrderState } from "../../market/tables/rows.ts";
import type { ReplayedMarket } from "../../storage/archive/reading/replay.ts";
import { type LaterChange, readChangeOrigins, readPurchase, type UncarriedChange } from "./later-changes.ts";
import { applyRestoreCommand } from "./protecting-commands.ts";

type CarryOutcome = "carried" | UncarriedChange["reason"];
export type CarryOutcomes = Map<LaterChange, CarryOutcome>;

export interface CarryOverSummary {
  /**
   * The number of changes that were fully carried over, by group. Changes that the operator chose to undo are not
   * counted.
   */
  readonly counts: ReadonlyMap<ChangeGroup, number>;
  readonly uncarried: readonly UncarriedChange[];
}

/**
 * Applies changes from after the restore point to the restored market. `undo` lists what the operator wants left out:
 * groups of changes (such as `fulfillments`), and order numbers.
 */
export async function carryOverChanges(
  restored: ReplayedMarket,
  changes: readonly LaterChange[],
  undo: ReadonlySet<string>,
): Promise<CarryOutcomes> {
  const outcomes: CarryOutcomes = new Map();
  for (const later of sortForCarryOver(changes)) {
    const isUndone =
      undo.has(carryOverHandlerFor(later.change).group) || undo.has(`${orderNumberOf(later.change)}`);
    outcomes.set(later, isUndone ? "undone" : await applyCarriedChange(restored, later));
  }
  return outcomes;
}

export function summarizeCarryOver(outcomes: CarryOutcomes): CarryOverSummary {
  const counts = new Map<ChangeGroup, number>();
  const uncarried: UncarriedChange[] = [];
  for (const [{ change, row }, reason] of outcomes) {
    const { group } = carryOverHandlerFor(change);
    if (reason === "carried" || reason === "possible-duplicate")
      counts.set(group, (counts.get(group) ?? 0) + 1);
    if (reason !== "carried")
      uncarried.push({ order: orderNumberOf(change), atMs: row.at, kind: change.kind, reason });
  }
  return { counts, uncarried };
}

/**
 * Sorts the changes into the sequence in which to apply them, and removes duplicates. A duplicate is a copy of a change
 * that an earlier restore made. The original is kept, because the copy may be partial.
 */
function sortForCarryOver(changes: readonly LaterChange[]): readonly LaterChange[] {
  const distinct = changes
    .toSorted((a, b) => a.origin - b.origin || a.row.position - b.row.position)
    .filter(({ origin }, i, all) => origin !== all[i - 1]?.origin);
  const lastShipped = new Map(
    distinct.flatMap(({ change, origin }) =>
      change.kind === "order-fulfilled" ? [[change.order, origin]] : [],
    ),
  );
  // An order may have been cancelled in one copy of the market and shipped in another. Apply the cancellation last,
  // because otherwise it would put shipped units back on sale.
  const mustGoLast = ({ change, origin }: LaterChange): boolean =>
    change.kind === "order-cancelled" && origin < (lastShipped.get(change.order.number) ?? 0);
  return [...distinct.filter((each) => !mustGoLast(each)), ...distinct.filter(mustGoLast)];
}

/**
 * Whether this refund, return or parcel may duplicate one that the order already has. If two copies of the market each
 * recorded one independently, staff may have entered the same event in both. Both changes are still applied, because
 * each copy's change feed has already told the shop to act.
 */
function mayBeDuplicate({ change: { kind }, row, source }: LaterChange, state: OrderState): boolean {
  if (kind !== "order-refunded" && kind !== "units-returned" && kind !== "order-fulfilled") return false;
  const ofKind = ({ returns = [], events = [] }: OrderState) =>
    kind === "units-returned" ? returns : events.filter((event) => event.kind === kind);
  return ofKind(state).length > ofKind(source).filter(({ position }) => position < row.position).length;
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
  const { change, location, request, source, sourcePurchase } = later;
  // Reuse the change's original time, so that reports show a refund on the day on which it happened.
  const { at, changes, position: sourcePosition } = later.row;
  if (location !== undefined && findLocation(market, location.name) === undefined)
    await applyRestoreCommand(
      restored,
      { kind: "add-location", name: location.name, sells: location.sells },
      { at },
    );
  const order = orderNumberOf(change);
  const state = present((await store.ordersNumbered([order]))[0], "a surviving order");
  // The change may refer to an earlier one, which has a new position if it was carried over too.
  const origins = later.target === undefined ? [] : await readChangeOrigins(restored, order);
  const target = [...origins].find(([, origin]) => origin === later.target)?.[0];
  const purchase = await readPurchase(restored, order);
  const context = { market, state, purchase, source, sourcePurchase, sourcePosition, changes, target };
  const { command, isExact, rules } = carryOverHandlerFor(change).copy(change, context);
  // An exchange is carried over without its new order. If that order was another customer's, erasing that customer
  // would no longer find the staff's note, which is in the `acted` change. So the note is left out.
  const involvesOtherCustomer = changes.some(
    (each) => each.kind === "order-placed" && each.order.customer !== state.order.customer,
  );
  const acted = involvesOtherCustomer ? undefined : findActor(later.row);
  const note = textsUnlessErased(acted?.note, state, source)?.reference;
  const by = { carriedFrom: later.origin, ...(note !== undefined && { note }) };
  if (command === undefined) return isExact ? "carried" : "conflict";
  // Store the reply under the original request's idempotency key only if that key is still unused. If two copies of the
  // market each accepted a request with this key, both changes are applied, and the first keeps the key.
  const hasFreeKey = request !== undefined && (await store.answers([request.key]))[0] === undefined;
  const id = hasFreeKey ? ({ kind: "client", key: request.key, earlier: [] } as const) : undefined;
  // If only part of a change is repeated in the restored market, its reply would not match the client's original
  // request. So store no hash of the request's body: a retry by the client is then refused as a reuse of its
  // idempotency key.
  const isWhole = isExact && !(change.kind === "units-returned" && change.exchangedFor !== undefined);
  const body = isWhole ? request?.body : undefined;
  const isAccepted = await applyRestoreCommand(
    restored,
    { ...command, ...(id && { id }), by },
    { at, body, ...(rules && { rules }) },
  );
  if (!isAccepted || !isExact) return "conflict";
  return mayBeDuplicate(later, state) ? "possible-duplicate" : "carried";
}
