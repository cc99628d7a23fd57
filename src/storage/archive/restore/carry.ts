/** Applies later shipments, refunds, returns and cancellations to the restored market, each once. */

import { type ChangeGroup, carrierOf, orderNumberOf, unlessErased } from "../../../app/carried-changes.ts";
import type { Command } from "../../../app/schema.ts";
import { present } from "../../../lib/assert.ts";
import type { Hash128 } from "../../../lib/hash128.ts";
import { findLocation } from "../../../market/stock/locations.ts";
import { correctionsSince } from "../../../market/versions.ts";
import { restorer } from "./irreversible.ts";
import { type LaterChange, originsOfOrder, type UncarriedChange } from "./later-changes.ts";
import { appendEntry, type Replayed } from "./replay.ts";
import { adoptRules } from "./rewind.ts";

export interface Carried {
  /** How many changes were carried over whole. */
  readonly counts: ReadonlyMap<ChangeGroup, number>;
  readonly uncarried: readonly UncarriedChange[];
}

/** `undo`: the groups of changes and the numbers of the orders to leave out. */
export async function carry(
  restored: Replayed,
  changes: readonly LaterChange[],
  undo: ReadonlySet<string>,
): Promise<Carried> {
  const counts = new Map<ChangeGroup, number>();
  const uncarried: UncarriedChange[] = [];
  for (const later of inSequence(changes)) {
    const { group } = carrierOf(later.change);
    const facts = { order: orderNumberOf(later.change), atMs: later.row.at, kind: later.change.kind };
    if (undo.has(group) || undo.has(`${facts.order}`)) uncarried.push({ ...facts, reason: "undone" });
    else if (await applyCopy(restored, later)) counts.set(group, (counts.get(group) ?? 0) + 1);
    else uncarried.push({ ...facts, reason: "conflict" });
  }
  return { counts, uncarried };
}

/** Returns each change once, by its origin. The original is preferred to a copy, which may be partial. */
function inSequence(changes: readonly LaterChange[]): readonly LaterChange[] {
  const distinct = changes
    .toSorted((a, b) => a.origin - b.origin || a.row.position - b.row.position)
    .filter(({ origin }, i, all) => origin !== all[i - 1]?.origin);
  const lastShipped = new Map(
    distinct.flatMap(({ change, origin }) =>
      change.kind === "order-fulfilled" ? [[change.order, origin]] : [],
    ),
  );
  // A cancellation waits for the parcels of other markets, or it would put their units on sale.
  const waits = ({ change, origin }: LaterChange): boolean =>
    change.kind === "order-cancelled" && origin < (lastShipped.get(change.order.number) ?? 0);
  return [...distinct.filter((each) => !waits(each)), ...distinct.filter(waits)];
}

/** Returns whether the change had its whole effect. */
async function applyCopy(restored: Replayed, later: LaterChange): Promise<boolean> {
  const { market, store } = restored;
  const { change, location, request } = later;
  // The original time keeps each refund in the report of its day.
  const { at, changes } = later.row;
  const run = async (command: object, body?: Hash128): Promise<boolean> => {
    await adoptRules(restored, correctionsSince);
    const [reply] = await appendEntry(restored, { at, commands: [command as Command] }, body);
    return reply?.kind !== "refused";
  };
  if (location !== undefined && findLocation(market, location.name) === undefined)
    await run({ kind: "add-location", name: location.name, sells: location.sells, by: restorer });
  const order = orderNumberOf(change);
  const state = present((await store.ordersNumbered([order]))[0], "a surviving order");
  const origins = later.target === undefined ? [] : await originsOfOrder(restored, order);
  const target = [...origins].find(([, origin]) => origin === later.target)?.[0];
  const { command, isExact } = carrierOf(change).copy(change, { market, state, changes, target });
  const note = unlessErased(changes.find((each) => each.kind === "acted")?.note, state)?.reference;
  const by = { ...restorer, carriedFrom: later.origin, ...(note !== undefined && { note }) };
  if (command === undefined) return isExact;
  // If two markets have accepted the same key, both changes have happened, and the first keeps the key.
  const hasFreeKey = request !== undefined && (await store.answers([request.key]))[0] === undefined;
  const id = hasFreeKey ? { kind: "client", key: request.key, earlier: [] } : undefined;
  // The reply to a partial copy would not answer the original request, so its retry is refused as a reused key.
  const isWhole = isExact && !(change.kind === "units-returned" && change.exchangedFor !== undefined);
  return (await run({ ...command, ...(id && { id }), by }, isWhole ? request?.body : undefined)) && isExact;
}
