/**
 * Frees stock for a restore. A restore must write off the units that were shipped after its target time, but holds,
 * waiting lists and imports may have reserved or locked those units. The generators here yield the commands that free
 * them. Apply each command before taking the next, because the next depends on the market's new state.
 */

import { hasExpiredHolds } from "../features/holds/rules.ts";
import { type HoldRow, holdsTable } from "../features/holds/tables.ts";
import { decodeImportRows } from "../features/imports/import-rows.ts";
import { stagedPartsTable } from "../features/imports/tables.ts";
import { areOffersPaused } from "../features/waiting-lists/pause.ts";
import { findEntry } from "../features/waiting-lists/queries.ts";
import { waitingListTable } from "../features/waiting-lists/tables.ts";
import type { Hash128 } from "../lib/hash128.ts";
import type { AnyCommand } from "../market/core/command.ts";
import { type Market, rowsOf, tableIndexOf } from "../market/state/market.ts";

export type { HoldRow };

type CommandSequence = Iterable<AnyCommand & Readonly<Record<string, unknown>>>;

/** Returns the active holds, keyed by their positions, oldest first. The map is live: later commands update it. */
export const activeHolds = (market: Market): ReadonlyMap<number, HoldRow> =>
  tableIndexOf(market, holdsTable).active.byPosition;

/**
 * Yields the command that releases a hold. If the id belongs to a waiting-list entry that has no offer yet, the command
 * removes that entry.
 */
export function* endHold(market: Market, hold: Hash128): CommandSequence {
  if (tableIndexOf(market, holdsTable).findActive(hold)) yield { kind: "release-hold", hold };
  else if (findEntry(market, hold) !== undefined) yield { kind: "leave-waiting-list", hold };
}

/**
 * Yields the command that withdraws an active hold. If the hold was offered to a customer on a waiting list, and offers
 * are paused, that customer returns to the list.
 */
export function* withdrawHold(market: Market, hold: Hash128): CommandSequence {
  if (tableIndexOf(market, holdsTable).findActive(hold)) yield { kind: "release-holds", ids: [hold] };
}

/**
 * Yields the command `expire-holds` until all expired holds have returned their units. No other command can release an
 * expired hold.
 */
export function* endExpiredHolds(market: Market): CommandSequence {
  while (hasExpiredHolds(market)) yield { kind: "expire-holds" };
}

/**
 * Whether units that are freed now might immediately be offered to a waiting customer. That includes a customer who
 * returns to the waiting list because their offer is withdrawn.
 */
export const mayMakeOffers = (market: Market): boolean =>
  !areOffersPaused(market) &&
  (rowsOf(market, waitingListTable).size > 0 ||
    [...activeHolds(market).values()].some(({ marks }) => marks?.isOffer));

/**
 * Yields the commands that end an unfinished item import, as a running market would. An import that was already
 * accepted is completed. One that was only uploaded (staged) is discarded.
 */
export function* endImport(market: Market): CommandSequence {
  const importing = tableIndexOf(market, stagedPartsTable);
  while (importing.isAccepted) yield { kind: "apply-import" };
  const [first] = importing.parts;
  if (first !== undefined)
    yield { kind: "commit-import", import: first.import, parts: importing.parts.length, isDryRun: true };
}

/** The names of the items that `endImport` adds, in the order of their ids. */
export function itemsToImport(market: Market): readonly string[] {
  const { parts, isAccepted } = tableIndexOf(market, stagedPartsTable);
  return (isAccepted ? parts : []).flatMap(({ rows }) =>
    [...decodeImportRows(rows)].flatMap((row) => (row.kind === "add-item" ? row.item.name : [])),
  );
}
