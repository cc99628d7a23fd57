/** Looks up waiting-list entries, and computes their places in line. */

import { optional, type RecordOf, record, varint } from "../../lib/codec.ts";
import { formatHash, type Hash128 } from "../../lib/hash128.ts";
import { query } from "../../market/core/query.ts";
import { isOnSale } from "../../market/items/bundle-terms.ts";
import { stocksTakenPerUnit } from "../../market/items/item-stock.ts";
import { type Item, itemWithId, type Market, resolveItem, tableIndexOf } from "../../market/state/market.ts";
import { customerKey } from "../../market/values/customer-key.ts";
import { hash, itemName, text } from "../../market/values/field-codecs.ts";
import { currentHold } from "../holds/rules.ts";
import { holdRow } from "../holds/tables.ts";
import { waitlistedItemsUsing } from "./offers.ts";
import {
  byRank,
  countEntriesUpToRank,
  type EntryRow,
  entryRow,
  rankOf,
  waitingListRules,
  waitingListTable,
} from "./tables.ts";

export const findEntry = (market: Market, id: Hash128): EntryRow | undefined =>
  tableIndexOf(market, waitingListTable).byId.get(formatHash(id));

export const entriesOfCustomer = (market: Market, customer: string): readonly EntryRow[] =>
  tableIndexOf(market, waitingListTable).byCustomer.get(customerKey(customer)) ?? [];

/**
 * Caches the results of `competingItemsOf` during one query. The key is a list of ids of items whose stock is
 * contested. The value lists the items on sale that have a waiting list and draw on that stock.
 */
type CompetingItemsCache = Map<string, readonly Item[]>;

/**
 * Returns the other items whose waiting lists compete with this entry for units, such as bundles that share a
 * component. If some components have too little stock to fill the entry, only those components are considered.
 */
function competingItemsOf(
  market: Market,
  { item, quantity }: EntryRow,
  cache: CompetingItemsCache,
): readonly Item[] {
  const stocks = stocksTakenPerUnit(itemWithId(market, item));
  const missing = stocks.filter(({ id, units }) => itemWithId(market, id).quantity < units * quantity);
  const ids = (missing.length > 0 ? missing : stocks).map(({ id }) => id);
  const rivals =
    cache.get(ids.join()) ??
    waitlistedItemsUsing(market, new Set(ids)).filter((each) => isOnSale(market.items, each, market.time));
  cache.set(ids.join(), rivals);
  return rivals.filter(({ id }) => id !== item);
}

/** Returns the entry's place on its waiting list, counted from 1. */
export function placeInWaitingList(
  market: Market,
  entry: EntryRow,
  cache: CompetingItemsCache = new Map(),
): number {
  const { byItem } = tableIndexOf(market, waitingListTable);
  const rivals = waitingListRules.of(market).placesSpanItems ? competingItemsOf(market, entry, cache) : [];
  let place = 0;
  for (const { id } of [{ id: entry.item }, ...rivals])
    for (const group of byItem.get(id)?.values() ?? []) place += countEntriesUpToRank(group, rankOf(entry));
  return place;
}

/** A query result: a waiting entry with its place in line, or the offer that the entry has become. */
export const entryView = record("an entry or its offer", {
  waiting: optional(1, record("an entry", { entry: entryRow, place: varint() })),
  offer: optional(2, holdRow),
});

const entryWithPlace = (market: Market, entry: EntryRow, cache?: CompetingItemsCache) => ({
  waiting: {
    entry: { ...entry, name: itemWithId(market, entry.item).name },
    place: placeInWaitingList(market, entry, cache),
  },
});

const entryQuery = query({
  kind: "waiting-list-entry",
  code: 110,
  fields: { hold: hash },
  row: entryView,
  run(market, { hold }) {
    const [entry, held] = [findEntry(market, hold), currentHold(market, hold)];
    return entry !== undefined
      ? [entryWithPlace(market, entry)]
      : held?.marks?.isOffer
        ? [{ offer: held }]
        : [];
  },
});

/**
 * Selects waiting-list entries. `customer` matches any spelling of a customer's name, while `buyer` matches only the
 * exact spelling.
 */
export const entryFilter = {
  name: optional(1, itemName),
  customer: optional(2, text("a customer")),
  buyer: optional(4, text("a buyer")),
  after: varint(),
  limit: varint(),
};

/** Returns the matching entries, oldest first. */
export function selectEntries(
  market: Market,
  { name, buyer, customer = buyer, after, limit }: RecordOf<typeof entryFilter>,
): EntryRow[] {
  const { byItem } = tableIndexOf(market, waitingListTable);
  const item = name === undefined ? undefined : resolveItem(market, { kind: "name", name });
  const lists =
    name === undefined
      ? [...byItem.values()]
      : [(item && byItem.get(item.id)) ?? new Map<number, EntryRow[]>()];
  const matches = (row: EntryRow): boolean =>
    (name === undefined || row.item === item?.id) && (buyer ?? row.customer) === row.customer;
  const groups =
    customer === undefined
      ? lists.flatMap((groups) => [...groups.values()])
      : [entriesOfCustomer(market, customer).filter(matches)];
  const firstOf = (group: readonly EntryRow[]): readonly EntryRow[] => {
    const from = countEntriesUpToRank(group, after);
    return group.slice(from, from + limit);
  };
  return groups.flatMap(firstOf).sort(byRank).slice(0, limit);
}

const waitingListQuery = query({
  kind: "waiting-list",
  code: 111,
  fields: entryFilter,
  row: entryView,
  run(market, filter) {
    const cache: CompetingItemsCache = new Map();
    return selectEntries(market, filter).map((entry) => entryWithPlace(market, entry, cache));
  },
});

export const waitingListQueries = [entryQuery, waitingListQuery] as const;
