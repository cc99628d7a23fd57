/**
 * Carries over the shipments, refunds, returns and cancellations that happened after the restore point: applies each to
 * the restored market exactly once.
 */

import { type ChangeGroup, carrierOf, orderNumberOf, unlessErased } from "../../../app/carried-changes.ts";
import { present } from "../../../lib/assert.ts";
import { findLocation } from "../../../market/stock/locations.ts";
import type { OrderState } from "../../../market/tables/rows.ts";
import { type LaterChange, originsOfOrder, type UncarriedChange } from "./later-changes.ts";
import type { ReplayedMarket } from "./replay.ts";
import { runAsRestorer } from "./rewind.ts";

type Outcome = "carried" | UncarriedChange["reason"];
export type Outcomes = Map<LaterChange, Outcome>;

export interface CarryOverSummary {
  /** How many changes were carried over completely, other than those that the operator wanted to undo. */
  readonly counts: ReadonlyMap<ChangeGroup, number>;
  readonly uncarried: readonly UncarriedChange[];
}

/** Carries the changes over. `undo` names the groups of changes and the order numbers to leave out. */
export async function carryOverChanges(
  restored: ReplayedMarket,
  changes: readonly LaterChange[],
  undo: ReadonlySet<string>,
): Promise<Outcomes> {
  const outcomes: Outcomes = new Map();
  for (const later of orderForCarryOver(changes)) {
    const isUndone = undo.has(carrierOf(later.change).group) || undo.has(`${orderNumberOf(later.change)}`);
    outcomes.set(later, isUndone ? "undone" : await applyCarriedChange(restored, later));
  }
  return outcomes;
}

export function summarize(outcomes: Outcomes): CarryOverSummary {
  const counts = new Map<ChangeGroup, number>();
  const uncarried: UncarriedChange[] = [];
  for (const [{ change, row }, reason] of outcomes) {
    const { group } = carrierOf(change);
    if (reason === "carried" || reason === "possible-duplicate")
      counts.set(group, (counts.get(group) ?? 0) + 1);
    if (reason !== "carried")
      uncarried.push({ order: orderNumberOf(change), atMs: row.at, kind: change.kind, reason });
  }
  return { counts, uncarried };
}

/**
 * Removes duplicates among the changes, identified by their origin. The original is preferred to a copy, which may be
 * partial.
 */
function orderForCarryOver(changes: readonly LaterChange[]): readonly LaterChange[] {
  const distinct = changes
    .toSorted((a, b) => a.origin - b.origin || a.row.position - b.row.position)
    .filter(({ origin }, i, all) => origin !== all[i - 1]?.origin);
  const lastShipped = new Map(
    distinct.flatMap(({ change, origin }) =>
      change.kind === "order-fulfilled" ? [[change.order, origin]] : [],
    ),
  );
  // Apply a cancellation after the shipments of other markets. Otherwise it would put shipped units back on sale.
  const waits = ({ change, origin }: LaterChange): boolean =>
    change.kind === "order-cancelled" && origin < (lastShipped.get(change.order.number) ?? 0);
  return [...distinct.filter((each) => !waits(each)), ...distinct.filter(waits)];
}

/**
 * Whether the order has a refund, return or parcel that was unknown to the market that recorded this change. Somebody
 * may have recorded one event in both markets. Both still count, because each market's feed has asked the shop to act.
 */
function mayBeDuplicate({ change: { kind }, row, source }: LaterChange, state: OrderState): boolean {
  if (kind !== "order-refunded" && kind !== "units-returned" && kind !== "order-fulfilled") return false;
  const ofKind = ({ returns = [], events = [] }: OrderState) =>
    kind === "units-returned" ? returns : events.filter((event) => event.kind === kind);
  return ofKind(state).length > ofKind(source).filter(({ position }) => position < row.position).length;
}

/** Repeats a change in the restored market. The outcome is `conflict` unless the change takes full effect. */
export async function applyCarriedChange(restored: ReplayedMarket, later: LaterChange): Promise<Outcome> {
  const { market, store } = restored;
  const { change, location, request } = later;
  // The original time keeps each refund in the report of its day.
  const { at, changes } = later.row;
  if (location !== undefined && findLocation(market, location.name) === undefined)
    await runAsRestorer(
      restored,
      { kind: "add-location", name: location.name, sells: location.sells },
      { at },
    );
  const order = orderNumberOf(change);
  const state = present((await store.ordersNumbered([order]))[0], "a surviving order");
  const origins = later.target === undefined ? [] : await originsOfOrder(restored, order);
  const target = [...origins].find(([, origin]) => origin === later.target)?.[0];
  const { command, isExact } = carrierOf(change).copy(change, { market, state, changes, target });
  const note = unlessErased(changes.find((each) => each.kind === "acted")?.note, state)?.reference;
  const by = { carriedFrom: later.origin, ...(note !== undefined && { note }) };
  if (command === undefined) return isExact ? "carried" : "conflict";
  // If two markets have accepted the same key, both changes have happened, and the first keeps the key.
  const hasFreeKey = request !== undefined && (await store.answers([request.key]))[0] === undefined;
  const id = hasFreeKey ? ({ kind: "client", key: request.key, earlier: [] } as const) : undefined;
  // If a change was carried over only in part, its reply would not match the original request. A retry is then refused
  // as a reused key.
  const isWhole = isExact && !(change.kind === "units-returned" && change.exchangedFor !== undefined);
  const body = isWhole ? request?.body : undefined;
  const isAccepted = await runAsRestorer(restored, { ...command, ...(id && { id }), by }, { at, body });
  if (!isAccepted || !isExact) return "conflict";
  return mayBeDuplicate(later, state) ? "possible-duplicate" : "carried";
}
