/**
 * Applies to the restored market, exactly once each, the shipments, refunds, returns and cancellations that happened
 * after the restore point. This is called carrying them over.
 */

import {
  type ChangeGroup,
  carrierOf,
  orderNumberOf,
  textsUnlessErased,
} from "../../../app/carried-changes.ts";
import { present } from "../../../lib/assert.ts";
import { findLocation } from "../../../market/stock/locations.ts";
import type { OrderState } from "../../../market/tables/rows.ts";
import { type LaterChange, readChangeOrigins, type UncarriedChange } from "./later-changes.ts";
import type { ReplayedMarket } from "./replay.ts";
import { runAsRestorer } from "./rewind.ts";

type CarryOutcome = "carried" | UncarriedChange["reason"];
export type CarryOutcomes = Map<LaterChange, CarryOutcome>;

export interface CarryOverSummary {
  /**
   * The number of changes in each group that were carried over completely. Changes that the operator chose to undo are
   * not counted.
   */
  readonly counts: ReadonlyMap<ChangeGroup, number>;
  readonly uncarried: readonly UncarriedChange[];
}

/**
 * Applies changes from after the restore point to the restored market. `undo` names the groups of changes and the order
 * numbers to leave out.
 */
export async function carryOverChanges(
  restored: ReplayedMarket,
  changes: readonly LaterChange[],
  undo: ReadonlySet<string>,
): Promise<CarryOutcomes> {
  const outcomes: CarryOutcomes = new Map();
  for (const later of sortForCarryOver(changes)) {
    const isUndone = undo.has(carrierOf(later.change).group) || undo.has(`${orderNumberOf(later.change)}`);
    outcomes.set(later, isUndone ? "undone" : await applyCarriedChange(restored, later));
  }
  return outcomes;
}

export function summarizeCarryOver(outcomes: CarryOutcomes): CarryOverSummary {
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
 * Sorts the changes into the sequence in which to apply them, and removes duplicates: changes with the same original
 * position. The original is kept rather than a copy made by a restore, which may be partial.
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
  // Apply an order's cancellation after any shipments that other markets recorded for that order. Otherwise the
  // cancellation would put shipped units back on sale.
  const waits = ({ change, origin }: LaterChange): boolean =>
    change.kind === "order-cancelled" && origin < (lastShipped.get(change.order.number) ?? 0);
  return [...distinct.filter((each) => !waits(each)), ...distinct.filter(waits)];
}

/**
 * Whether this refund, return or parcel may duplicate one that the order already has. That is so if the market that
 * recorded the change did not know of the other one: somebody may have entered one event in both markets. Both are
 * still applied, because each market's change feed has told the shop to act.
 */
function mayBeDuplicate({ change: { kind }, row, source }: LaterChange, state: OrderState): boolean {
  if (kind !== "order-refunded" && kind !== "units-returned" && kind !== "order-fulfilled") return false;
  const ofKind = ({ returns = [], events = [] }: OrderState) =>
    kind === "units-returned" ? returns : events.filter((event) => event.kind === kind);
  return ofKind(state).length > ofKind(source).filter(({ position }) => position < row.position).length;
}

/** Repeats a change in the restored market. The outcome is `conflict` unless the change takes full effect. */
export async function applyCarriedChange(
  restored: ReplayedMarket,
  later: LaterChange,
): Promise<CarryOutcome> {
  const { market, store } = restored;
  const { change, location, request } = later;
  // Reuse the change's original time, so that reports show a refund on the day on which it happened.
  const { at, changes } = later.row;
  if (location !== undefined && findLocation(market, location.name) === undefined)
    await runAsRestorer(
      restored,
      { kind: "add-location", name: location.name, sells: location.sells },
      { at },
    );
  const order = orderNumberOf(change);
  const state = present((await store.ordersNumbered([order]))[0], "a surviving order");
  const origins = later.target === undefined ? [] : await readChangeOrigins(restored, order);
  const target = [...origins].find(([, origin]) => origin === later.target)?.[0];
  const { command, isExact } = carrierOf(change).copy(change, { market, state, changes, target });
  const note = textsUnlessErased(changes.find((each) => each.kind === "acted")?.note, state)?.reference;
  const by = { carriedFrom: later.origin, ...(note !== undefined && { note }) };
  if (command === undefined) return isExact ? "carried" : "conflict";
  // If two markets have each accepted a request with this idempotency key, both changes are applied, and the key stays
  // with the first.
  const hasFreeKey = request !== undefined && (await store.answers([request.key]))[0] === undefined;
  const id = hasFreeKey ? ({ kind: "client", key: request.key, earlier: [] } as const) : undefined;
  // If a change is carried over only in part, its reply would not match the original request. So omit the request's
  // body hash: a retry is then refused for reusing the idempotency key.
  const isWhole = isExact && !(change.kind === "units-returned" && change.exchangedFor !== undefined);
  const body = isWhole ? request?.body : undefined;
  const isAccepted = await runAsRestorer(restored, { ...command, ...(id && { id }), by }, { at, body });
  if (!isAccepted || !isExact) return "conflict";
  return mayBeDuplicate(later, state) ? "possible-duplicate" : "carried";
}
