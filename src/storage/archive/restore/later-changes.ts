/**
 * Finds the changes that a restore must carry over: those that an archived market has made to orders which survive.
 *
 * A change is identified by its *origin*, the position at which it first happened. Each restore begins a branch of the
 * history with positions of its own, so origins are unique among related markets, and a cause precedes its effect.
 */

import {
  type CarriedChange,
  carriedKinds,
  carrierOf,
  isCarried,
  orderNumberOf,
} from "../../../app/carried-changes.ts";
import { type JournalChange, schema } from "../../../app/schema.ts";
import { type OrderNumber, type Position, position } from "../../../lib/units.ts";
import { carriedFromOf } from "../../../market/changes/actor.ts";
import type { ChangeRow } from "../../../market/changes/change.ts";
import { hasOrder } from "../../../market/state/order-numbers.ts";
import { findLocation, type Location } from "../../../market/stock/locations.ts";
import type { OrderState } from "../../../market/tables/rows.ts";
import { type KeyedRequest, keyedRequestsAt } from "./carried-requests.ts";
import { laterEntries } from "./later-entries.ts";
import { changesAfter } from "./newest-state.ts";
import type { ArchivedMarket, ReplayedMarket } from "./replay.ts";

export interface LaterChange {
  readonly origin: Position;
  readonly row: ChangeRow<JournalChange>;
  readonly change: CarriedChange;
  /** The changed order, in the newest state of the market that has this row. */
  readonly source: OrderState;
  /** The origin of the earlier change that this change refers to. */
  readonly target: Position | undefined;
  readonly location: Location | undefined;
  readonly request?: KeyedRequest | undefined;
}

/** A change to an order that the restore could not fully carry over, or that the operator must check. */
export interface UncarriedChange {
  readonly order: OrderNumber;
  readonly atMs: number;
  /** The kind of the change. After a damaged part of the archive, only the command's kind is known. */
  readonly kind: string;
  readonly reason:
    | "undone"
    | "conflict"
    | "beyond-damage"
    | "not-written-off"
    | "written-off-elsewhere"
    | "not-undone"
    | "possible-duplicate";
}

export const originOf = (row: ChangeRow): Position => carriedFromOf(row) ?? row.position;

/** The origin of each change of an order, by its position. */
export async function originsOfOrder(
  market: ReplayedMarket,
  order: OrderNumber,
): Promise<ReadonlyMap<Position, Position>> {
  const origins = new Map<Position, Position>();
  for await (const row of changesAfter(market, position(0), { order }))
    origins.set(row.position, originOf(row));
  return origins;
}

/**
 * Whether the state at the restore point (`moment`) has this order. Two markets that ran at once may have given its
 * number to different orders.
 */
export async function orderSurvivesRestore(moment: ReplayedMarket, { order }: OrderState): Promise<boolean> {
  if (!hasOrder(moment.market, order.number)) return false;
  const [own] = await moment.store.ordersNumbered([order.number]);
  return own?.order.position === order.position && own.order.at === order.at;
}

/** Finds the changes to carry over. `shared` is the position up to which `source` and `moment` have the same history. */
export async function laterChanges(
  moment: ReplayedMarket,
  source: ReplayedMarket,
  shared: Position,
): Promise<readonly LaterChange[]> {
  const found: LaterChange[] = [];
  for await (const row of changesAfter(source, shared)) {
    const change = row.changes.find(isCarried);
    if (change === undefined) continue;
    const order = orderNumberOf(change);
    if (!hasOrder(moment.market, order)) continue;
    const [state] = await source.store.ordersNumbered([order]);
    if (state === undefined || !(await orderSurvivesRestore(moment, state))) continue;
    const carrier = carrierOf(change);
    const [referred, name] = [carrier.target?.(change, state), carrier.location?.(change)];
    const target = referred === undefined ? undefined : (await originsOfOrder(source, order)).get(referred);
    const location = name === undefined ? undefined : findLocation(source.market, name);
    found.push({ origin: originOf(row), row, change, source: state, target, location });
  }
  const positions = found.map(({ row }) => row.position);
  const requests = await keyedRequestsAt(source.store, positions);
  return found.map((later) => ({ ...later, request: requests.get(later.row.position) }));
}

/** The requests beyond `end` that may have changed surviving orders. Their outcomes are unknown. */
export async function changesBeyondDamage(
  moment: ReplayedMarket,
  archive: ArchivedMarket,
  end: ReplayedMarket,
): Promise<readonly UncarriedChange[]> {
  const found: UncarriedChange[] = [];
  for await (const entry of laterEntries(archive, end.last.index)) {
    if ("missing" in entry) continue;
    for (const command of entry.commands) {
      const { changes, loads } = schema.kindOf(command);
      const order = changes.some(({ name }) => carriedKinds.includes(name)) && loads(command).orders?.[0];
      if (typeof order === "number" && hasOrder(moment.market, order))
        found.push({ order, atMs: entry.at, kind: command.kind, reason: "beyond-damage" });
    }
  }
  return found;
}
