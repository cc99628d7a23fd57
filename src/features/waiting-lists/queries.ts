/** Finds entries of the waiting lists, and their places. */
import { optional, type RecordOf, record, varint } from "../../lib/codec.ts";
import { formatHash, type Hash128 } from "../../lib/hash128.ts";
import { query } from "../../market/core/query.ts";
import { indexOf, type Market, resolveItem } from "../../market/state/market.ts";
import { customerKey } from "../../market/values/customer-key.ts";
import { hash, itemName, text } from "../../market/values/field-codecs.ts";
import { currentHold } from "../holds/rules.ts";
import { holdRow } from "../holds/tables.ts";
import { countThrough, type EntryRow, entriesTable, entryRow } from "./tables.ts";

export const findEntry = (market: Market, id: Hash128): EntryRow | undefined =>
  indexOf(market, entriesTable).byId.get(formatHash(id));

export const entriesOf = (market: Market, customer: string): readonly EntryRow[] =>
  indexOf(market, entriesTable).byCustomer.get(customerKey(customer)) ?? [];

export function placeOf(market: Market, { item, position }: EntryRow): number {
  const groups = indexOf(market, entriesTable).byItem.get(item)?.values() ?? [];
  return [...groups].reduce((sum, group) => sum + countThrough(group, position), 0);
}

/** An entry with its place, or its offer. */
export const entryView = record("an entry or its offer", {
  waiting: optional(1, record("an entry", { entry: entryRow, place: varint() })),
  offer: optional(2, holdRow),
});

const viewOf = (market: Market, entry: EntryRow) => ({ waiting: { entry, place: placeOf(market, entry) } });

const entryQuery = query({
  kind: "waiting-list-entry",
  code: 110,
  fields: { hold: hash },
  row: entryView,
  run(market, { hold }) {
    const [entry, held] = [findEntry(market, hold), currentHold(market, hold)];
    return entry !== undefined ? [viewOf(market, entry)] : held?.marks?.isOffer ? [{ offer: held }] : [];
  },
});

/** `customer`: in any spelling. `buyer`: in exactly this one. */
const listFilter = {
  name: optional(1, itemName),
  customer: optional(2, text("a customer")),
  buyer: optional(4, text("a buyer")),
  after: varint(),
  limit: varint(),
};

/** Oldest first. */
function selectEntries(
  market: Market,
  { name, buyer, customer = buyer, after, limit }: RecordOf<typeof listFilter>,
): EntryRow[] {
  const { byItem } = indexOf(market, entriesTable);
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
      : [entriesOf(market, customer).filter(matches)];
  const firstOf = (group: readonly EntryRow[]): readonly EntryRow[] => {
    const from = countThrough(group, after);
    return group.slice(from, from + limit);
  };
  return groups
    .flatMap(firstOf)
    .sort((a, b) => a.position - b.position)
    .slice(0, limit);
}

const listQuery = query({
  kind: "waiting-list",
  code: 111,
  fields: listFilter,
  row: entryView,
  run: (market, filter) => selectEntries(market, filter).map((entry) => viewOf(market, entry)),
});

export const listQueries = [entryQuery, listQuery] as const;
