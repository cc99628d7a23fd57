/**
 * The table of waiting-list entries, each for one customer and one sold-out item. An entry is removed when it becomes
 * an offer.
 */

import { firstIndexWhere } from "../../lib/binary-search.ts";
import { type CodecValue, flag, integer, optional, record, varint } from "../../lib/codec.ts";
import { formatHash } from "../../lib/hash128.ts";
import type { ItemId, Position } from "../../lib/units.ts";
import { defineRuleSet } from "../../market/rules.ts";
import { type TableIndex, table } from "../../market/tables/table.ts";
import { customerKey } from "../../market/values/customer-key.ts";
import {
  commandPosition,
  existingItemId,
  hash,
  itemName,
  orderFields,
} from "../../market/values/field-codecs.ts";
import { correctionsSince, integritySince, salesSince } from "../../market/versions.ts";
import { holdRequestLimits } from "../holds/requests.ts";

export const waitingListLimits = {
  entries: 100_000,
  perCustomer: 50,
  quantity: 100,
  offersPerCommand: 100,
  removalsPerCommand: 1_000,
} as const;

export const waitingListRules = defineRuleSet(
  {
    /** Whether buying an item removes or reduces the customer's waiting-list entry for it. */
    ordersEndEntries: false,
    /** Whether waiting-list entries for items that are no longer sold may be evicted to make room for new entries. */
    evictsEntries: false,
    /** Above this number of entries, each tick evicts entries for items that are no longer sold. */
    entriesBeforeEviction: waitingListLimits.entries - waitingListLimits.removalsPerCommand,
    offersWaitForImports: false,
    offersStoreEntries: false,
    /**
     * Whether a customer's reported place in line also counts people who wait for other items that use the same stock.
     */
    placesSpanItems: false,
    erasureEndsOffers: false,
  },
  {
    [integritySince]: {
      ordersEndEntries: true,
      evictsEntries: true,
      offersWaitForImports: true,
      offersStoreEntries: true,
      placesSpanItems: true,
    },
    [correctionsSince]: { erasureEndsOffers: true },
  },
);

export const entryFields = {
  /** The waiting-list entry's random id. The hold that is later offered to the customer gets the same id. */
  hold: hash,
  position: commandPosition,
  at: varint(),
  item: existingItemId,
  /** The item's name when the entry was created. */
  name: itemName,
  quantity: integer(1, waitingListLimits.quantity, "a quantity"),
  /** The duration, in ticks, of the hold that the customer is offered when units become available. */
  ticks: integer(1, holdRequestLimits.ticksMax, "an offer's length"),
  /** Set if the entry was created with a buyer's token, so that the limits for buyers apply. */
  isBuyer: flag(1),
  reference: orderFields.reference,
  /** The waiting customer. Absent only if the customer's data was erased. */
  customer: orderFields.customer,
  /**
   * If the entry replaces a withdrawn offer, the position of the customer's original entry, so that they keep their
   * place in line.
   */
  rank: optional(2, commandPosition),
};
export const entryRow = record("an entry of a waiting list", entryFields);
export type EntryRow = CodecValue<typeof entryRow>;

/**
 * Returns an entry's rank, which is its sort key in the waiting list. Ranks are unique, and the lowest is served first.
 */
export const rankOf = ({ rank, position }: EntryRow): Position => rank ?? position;

export const byRank = (a: EntryRow, b: EntryRow): number => rankOf(a) - rankOf(b);

/** Counts the entries with at most this rank. `entries` must be sorted by rank. */
export const countEntriesUpToRank = (entries: readonly EntryRow[], rank: number): number =>
  firstIndexWhere(0, entries.length, (i) => rankOf(entries[i] as EntryRow) > rank);

/**
 * Adds an entry to the group with this key, or removes it. Each group stays sorted by rank, and empty groups are
 * deleted.
 */
function addOrRemoveInGroup<Key>(
  groups: Map<Key, EntryRow[]>,
  key: Key,
  row: EntryRow,
  isAdded: boolean,
): void {
  const group = groups.get(key) ?? [];
  const through = countEntriesUpToRank(group, rankOf(row));
  if (isAdded) group.splice(through, 0, row);
  else if (group[through - 1]?.position === row.position) group.splice(through - 1, 1);
  if (group.length > 0) groups.set(key, group);
  else groups.delete(key);
}

/** Removes the entries with these ranks from a sorted group. It tests only those between the lowest and the highest. */
function removeRanks(group: EntryRow[], ranks: ReadonlySet<number>): void {
  const start = countEntriesUpToRank(group, Math.min(...ranks) - 1);
  const end = countEntriesUpToRank(group, Math.max(...ranks));
  let kept = start;
  for (const row of group.slice(start, end)) if (!ranks.has(rankOf(row))) group[kept++] = row;
  group.splice(kept, end - kept);
}

class EntryIndex implements TableIndex<EntryRow> {
  /** The entries, keyed by their formatted ids. */
  readonly byId = new Map<string, EntryRow>();
  /**
   * The entries, grouped by item and then by requested quantity. If the stock is too low for one entry, its whole group
   * can be skipped.
   */
  readonly byItem = new Map<ItemId, Map<number, EntryRow[]>>();
  /** The entries, grouped by normalised customer name. */
  readonly byCustomer = new Map<string, EntryRow[]>();
  /** The entries whose customer was erased, keyed by position. They are in none of the other maps. */
  readonly erasedEntries = new Map<number, EntryRow>();
  /**
   * A lower bound on the duration, in ticks, of the offer that any entry would get. Removing an entry does not raise
   * it, until all lists are empty.
   */
  shortestOfferTicks = Number.POSITIVE_INFINITY;

  constructor(rows: readonly EntryRow[]) {
    for (const row of rows) this.replace(undefined, row);
  }

  replace(before: EntryRow | undefined, after: EntryRow | undefined): void {
    if (before !== undefined) this.#addOrRemove(before, false);
    if (after !== undefined) this.#addOrRemove(after, true);
    const shortest = Math.min(this.shortestOfferTicks, after?.ticks ?? this.shortestOfferTicks);
    this.shortestOfferTicks = this.byId.size === 0 ? Number.POSITIVE_INFINITY : shortest;
  }

  /** Takes rows that are about to be removed out of `byItem` together. One by one, each would shift its whole group. */
  unlist(rows: readonly EntryRow[]): void {
    const byGroup = Map.groupBy(rows, ({ item, quantity }) => this.byItem.get(item)?.get(quantity) ?? []);
    for (const [group, leaving] of byGroup) removeRanks(group, new Set(leaving.map(rankOf)));
  }

  #addOrRemove(row: EntryRow, isAdded: boolean): void {
    const { customer, item, hold, position, quantity } = row;
    if (customer === undefined)
      return void (isAdded ? this.erasedEntries.set(position, row) : this.erasedEntries.delete(position));
    if (isAdded) this.byId.set(formatHash(hold), row);
    else this.byId.delete(formatHash(hold));
    addOrRemoveInGroup(this.byCustomer, customerKey(customer), row, isAdded);
    const groups = this.byItem.get(item) ?? new Map<number, EntryRow[]>();
    addOrRemoveInGroup(groups, quantity, row, isAdded);
    return void (groups.size > 0 ? this.byItem.set(item, groups) : this.byItem.delete(item));
  }
}

export const waitingListTable = table({
  name: "waiting_list",
  since: salesSince,
  code: 110,
  row: entryRow,
  key: ["position"],
  isPersonal: true,
  index: (rows) => new EntryIndex(rows),
});
