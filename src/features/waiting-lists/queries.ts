/** Looks up waiting-list entries, and computes their places in line. */

import { type CodecValue, optional, type RecordOf, record, varint } from "../../lib/codec.ts";
import { formatHash, type Hash128 } from "../../lib/hash128.ts";
import type { ItemId } from "../../lib/units.ts";
import { type QueryRows, query } from "../../market/core/query.ts";
import { isOnSale } from "../../market/items/bundle-terms.ts";
import { stocksTakenPerUnit } from "../../market/items/item-stock.ts";
import { itemWithId, type Market, resolveItem, tableIndexOf } from "../../market/state/market.ts";
import { customerKey } from "../../market/values/customer-key.ts";
import { hash, itemName, personalText } from "../../market/values/field-codecs.ts";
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
 * Returns the stocks for which other items' waiting lists may compete with this entry, such as a component that bundles
 * share. If some components have too little stock to fill the entry, only those components are considered.
 */
function contestedStocksOf(market: Market, { item, quantity }: EntryRow): readonly ItemId[] {
  if (!waitingListRules.of(market).placesSpanItems) return [];
  const { byItem } = tableIndexOf(market, waitingListTable);
  const stocks = stocksTakenPerUnit(itemWithId(market, item));
  const missing = stocks.filter(({ id, units }) => itemWithId(market, id).quantity < units * quantity);
  const isShared = (id: ItemId): boolean => (market.users.get(id)?.size ?? 0) + (byItem.has(id) ? 1 : 0) > 1;
  return (missing.length > 0 ? missing : stocks).map(({ id }) => id).filter(isShared);
}

/**
 * For each of `entries`, which must be sorted by rank, counts the entries for `items` that have at most its rank. Each
 * list is visited once, because a page of entries can compete with many thousands of lists.
 */
function countUpToEach(market: Market, items: Iterable<ItemId>, entries: readonly EntryRow[]): number[] {
  const { byItem } = tableIndexOf(market, waitingListTable);
  const sincePrevious = entries.map(() => 0);
  for (const id of items)
    for (const group of byItem.get(id)?.values() ?? [])
      for (let counted = 0; counted < group.length;) {
        // Find the first of `entries` whose rank is at least that of the group's next entry.
        const i = countEntriesUpToRank(entries, rankOf(group[counted] as EntryRow) - 1);
        if (i === entries.length) break;
        const end = countEntriesUpToRank(group, rankOf(entries[i] as EntryRow));
        sincePrevious[i] = (sincePrevious[i] as number) + end - counted;
        counted = end;
      }
  let total = 0;
  return sincePrevious.map((count) => (total += count));
}

/** A page ends early once its places have needed this many waiting lists. Searching them takes up to a tenth of a second. */
const searchedListsPerPage = 50_000;

/**
 * Returns the entries' places on their waiting lists, counted from 1. `entries` must be stored, and sorted by rank.
 * The first always gets its place, but others may get none because of `searchedListsPerPage`.
 */
function placesOf(market: Market, entries: readonly EntryRow[]): ReadonlyMap<EntryRow, number> {
  const places = new Map<EntryRow, number>();
  let searched = 0;
  for (const alike of Map.groupBy(entries, (entry) => contestedStocksOf(market, entry).join()).values()) {
    const listed = waitlistedItemsUsing(market, new Set(contestedStocksOf(market, alike[0] as EntryRow)));
    const rivals = new Set(
      listed.filter((item) => isOnSale(market.items, item, market.time)).map(({ id }) => id),
    );
    const counts = countUpToEach(market, rivals, alike);
    for (const [i, entry] of alike.entries()) {
      // The entry's own list always counts, even if its item shares no stock or is not on sale.
      const [own = 0] = rivals.has(entry.item) ? [] : countUpToEach(market, [entry.item], [entry]);
      places.set(entry, own + (counts[i] as number));
    }
    searched += listed.length;
    if (searched >= searchedListsPerPage) break;
  }
  return places;
}

export const placeInWaitingList = (market: Market, entry: EntryRow): number =>
  placesOf(market, [entry]).get(entry) as number;

/** A query result: a waiting entry with its place in line, or the offer that the entry has become. */
export const entryView = record("an entry or its offer", {
  waiting: optional(1, record("an entry", { entry: entryRow, place: varint() })),
  offer: optional(2, holdRow),
});
type EntryView = CodecValue<typeof entryView>;

function entriesWithPlaces(market: Market, entries: readonly EntryRow[]): QueryRows<EntryView> {
  const places = placesOf(market, entries);
  const views: EntryView[] = [];
  for (const entry of entries) {
    const place = places.get(entry);
    if (place === undefined) return Object.assign(views, { more: true });
    views.push({ waiting: { entry: { ...entry, name: itemWithId(market, entry.item).name }, place } });
  }
  return views;
}

const entryQuery = query({
  kind: "waiting-list-entry",
  code: 110,
  fields: { hold: hash },
  row: entryView,
  run(market, { hold }) {
    const [entry, held] = [findEntry(market, hold), currentHold(market, hold)];
    return entry !== undefined
      ? entriesWithPlaces(market, [entry])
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
  customer: optional(2, personalText("a customer")),
  buyer: optional(4, personalText("a buyer")),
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
  run: (market, filter) => entriesWithPlaces(market, selectEntries(market, filter)),
});

export const waitingListQueries = [entryQuery, waitingListQuery] as const;
