/**
 * Holds, waiting lists and imports reserve or lock stock. These commands make them give way, so that a restore can
 * write off what was shipped. A generator reads the market again after each command, which the caller must have applied.
 */

import { hasExpiredHolds } from "../features/holds/rules.ts";
import { type HoldRow, holdsTable } from "../features/holds/tables.ts";
import { decodeImportRows } from "../features/imports/import-rows.ts";
import { partsTable } from "../features/imports/tables.ts";
import { areOffersPaused } from "../features/waiting-lists/pause.ts";
import { findEntry } from "../features/waiting-lists/queries.ts";
import { entriesTable } from "../features/waiting-lists/tables.ts";
import { formatHash, type Hash128 } from "../lib/hash128.ts";
import type { AnyCommand } from "../market/core/command.ts";
import { indexOf, type Market, rowsOf } from "../market/state/market.ts";

export type { HoldRow };

type Commands = Iterable<AnyCommand & Readonly<Record<string, unknown>>>;

/** The active holds, keyed by the id as text, oldest first. The map follows later commands. */
export const activeHolds = (market: Market): ReadonlyMap<string, HoldRow> =>
  indexOf(market, holdsTable).active.byId;

/** Ends a hold that its customer no longer needs. An offer has the id of its entry, which may still be waiting. */
export function* endHold(market: Market, hold: Hash128): Commands {
  if (activeHolds(market).has(formatHash(hold))) yield { kind: "release-hold", hold };
  else if (findEntry(market, hold) !== undefined) yield { kind: "leave-waiting-list", hold };
}

/** Ends a hold. While offers are paused, the customer of an offer returns to the waiting list. */
export function* withdrawHold(market: Market, hold: Hash128): Commands {
  if (activeHolds(market).has(formatHash(hold))) yield { kind: "release-holds", ids: [hold] };
}

/** An expired hold cannot be released, but keeps its units until one of these commands ends it. */
export function* endExpiredHolds(market: Market): Commands {
  while (hasExpiredHolds(market)) yield { kind: "expire-holds" };
}

/** Whether freed units could be offered at once, perhaps to the customer of a withdrawn offer. */
export const mayMakeOffers = (market: Market): boolean =>
  !areOffersPaused(market) &&
  (rowsOf(market, entriesTable).size > 0 ||
    [...activeHolds(market).values()].some(({ marks }) => marks?.isOffer));

/** Finishes an accepted import and drops any other, as the market would after its start. */
export function* endImport(market: Market): Commands {
  const importing = indexOf(market, partsTable);
  while (importing.isAccepted) yield { kind: "apply-import" };
  const [first] = importing.parts;
  if (first !== undefined)
    yield { kind: "commit-import", import: first.import, parts: importing.parts.length, isDryRun: true };
}

/** The names of the items that `endImport` adds, in the order of their ids. */
export function itemsToImport(market: Market): readonly string[] {
  const { parts, isAccepted } = indexOf(market, partsTable);
  return (isAccepted ? parts : []).flatMap(({ rows }) =>
    [...decodeImportRows(rows)].flatMap((row) => (row.kind === "add-item" ? row.item.name : [])),
  );
}
