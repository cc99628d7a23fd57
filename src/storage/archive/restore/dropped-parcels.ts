/** A restore can drop an order, but cannot call back its parcels. Their units leave the restored stock, so that nobody buys them again. */

import type { Command } from "../../../app/schema.ts";
import { present } from "../../../lib/assert.ts";
import type { OrderNumber, Position } from "../../../lib/units.ts";
import { committedParts, orderUnits } from "../../../market/changes/order-units.ts";
import { defaultLocation, stockAt } from "../../../market/items/item-stock.ts";
import { itemWithId } from "../../../market/state/market.ts";
import type { RecordedEvent } from "../../../market/tables/order-events.ts";
import type { LinePart } from "../../../market/tables/order-line.ts";
import type { OrderState } from "../../../market/tables/rows.ts";
import { correctionsSince } from "../../../market/versions.ts";
import { restorer } from "./irreversible.ts";
import { originOf, survives, type UncarriedChange } from "./later-changes.ts";
import { changesAfter } from "./newest-state.ts";
import { appendEntry, type Replayed } from "./replay.ts";
import { adoptRules } from "./rewind.ts";

export interface DroppedParcel {
  /** See later-changes.ts. */
  readonly origin: Position;
  readonly order: OrderNumber;
  readonly atMs: number;
  /** The units that have not come back, with the locations that they left. */
  readonly parts: readonly LinePart[];
}

export interface WrittenOff {
  readonly units: number;
  readonly uncarried: readonly UncarriedChange[];
}

/** `shared`: the position up to which `source` and `moment` have the same history. */
export async function droppedParcels(
  moment: Replayed,
  source: Replayed,
  shared: Position,
): Promise<readonly DroppedParcel[]> {
  const found: DroppedParcel[] = [];
  // Later ids name no item of the restored market, or another one.
  let lastSharedItem = moment.market.items.length;
  for await (const row of changesAfter(source, shared)) {
    for (const change of row.changes) {
      if (change.kind === "item-added") lastSharedItem = Math.min(lastSharedItem, change.item.id - 1);
      if (change.kind !== "order-fulfilled") continue;
      const state = present((await source.store.ordersNumbered([change.order]))[0], "a shipped order");
      if (await survives(moment, state)) continue;
      const parts = partsGone(change, state).filter(({ id }) => id <= lastSharedItem);
      found.push({ origin: originOf(row), order: change.order, atMs: row.at, parts });
    }
  }
  return found;
}

function partsGone(
  { id, location }: RecordedEvent<"order-fulfilled">,
  state: OrderState,
): readonly LinePart[] {
  // A shipped unit stays gone unless its return has restocked it.
  const returns = (state.returns ?? []).map((row) => ({
    ...row,
    lines: row.lines.filter(({ fulfilled }) => row.restocked || !fulfilled),
  }));
  return orderUnits({ ...state, returns })
    .map(({ fulfilled }) => fulfilled.filter(({ fulfillment }) => fulfillment === id))
    .flatMap((ranges, line) => committedParts(state.order, line, ranges))
    .map((part) => ({ ...part, ...(location !== undefined && { location }) }));
}

/** Takes each parcel once from the free stock, as far as that reaches. `undo`: as for `carry`. */
export async function writeOffParcels(
  restored: Replayed,
  parcels: readonly DroppedParcel[],
  undo: ReadonlySet<string>,
): Promise<WrittenOff> {
  let units = 0;
  const uncarried: UncarriedChange[] = [];
  for (const { order, atMs, parts } of new Map(parcels.map((each) => [each.origin, each])).values()) {
    if (undo.has("fulfillments") || undo.has(`${order}`)) continue;
    let isWhole = true;
    for (const part of parts) {
      const taken = await takeFree(restored, part, `Shipped with the dropped order ${order}`);
      units += taken;
      isWhole &&= taken === part.quantity;
    }
    if (!isWhole) uncarried.push({ order, atMs, kind: "order-fulfilled", reason: "not-written-off" });
  }
  return { units, uncarried };
}

/** Returns the number of units that it has taken. */
async function takeFree(restored: Replayed, part: LinePart, note: string): Promise<number> {
  const { id, quantity, location = defaultLocation } = part;
  const units = Math.min(quantity, stockAt(itemWithId(restored.market, id), location).quantity);
  if (units === 0) return 0;
  await adoptRules(restored, correctionsSince);
  const by = { ...restorer, note };
  const command = { kind: "edit-item", item: { kind: "id", id }, location, delta: -units, by } as Command;
  const [reply] = await appendEntry(restored, { at: restored.atMs, commands: [command] });
  return reply?.kind === "refused" ? 0 : units;
}
