/**
 * Removes entries from waiting lists: after the customer has bought the item or was erased, when the lists are nearly
 * full, and at an operator's request.
 */
import { varint } from "../../lib/codec.ts";
import type { ItemId } from "../../lib/units.ts";
import { type AnyCommand, affectsNoItems, command, loadsNothing } from "../../market/core/command.ts";
import type { Policy } from "../../market/core/policy.ts";
import { effectiveTerms } from "../../market/items/bundle-terms.ts";
import { itemWithId, type Market, resolveItem, rowsOf, tableIndexOf } from "../../market/state/market.ts";
import { reply } from "../../market/state/reply.ts";
import { putRow, recordChange, removeRows, type Transaction } from "../../market/state/transaction.ts";
import { unknownItem } from "../../market/stock/stock-refusals.ts";
import { workPerTurn } from "../../market/values/work.ts";
import { integritySince } from "../../market/versions.ts";
import { entriesOfCustomer, entryFilter, selectEntries } from "./queries.ts";
import { waitingListChanged, waitingListLeft } from "./replies.ts";
import { byRank, type EntryRow, waitingListLimits, waitingListRules, waitingListTable } from "./tables.ts";

export function removeEntry(transaction: Transaction, row: EntryRow): void {
  removeRows(transaction, waitingListTable, row.position);
  recordChange(transaction, waitingListLeft, { entry: row });
}

function removeMany(transaction: Transaction, rows: readonly EntryRow[]): void {
  tableIndexOf(transaction.market, waitingListTable).unlist(rows);
  for (const row of rows) removeEntry(transaction, row);
}

/**
 * Whether an item's waiting-list entries may be evicted, because it is retired or past its `availableUntil`. The item
 * may go on sale again, so they are evicted only when the lists are nearly full.
 */
export function isEvictable(market: Market, id: ItemId): boolean {
  const { retired, availableUntil = Number.POSITIVE_INFINITY } = effectiveTerms(
    market.items,
    itemWithId(market, id),
  );
  return waitingListRules.of(market).evictsEntries && (retired === true || market.time >= availableUntil);
}

/**
 * Removes the waiting-list entries of erased customers. If there are no such entries and the lists are nearly full,
 * evicts the oldest entries for items that are no longer sold.
 */
export function dropObsoleteEntries(transaction: Transaction): void {
  const { market } = transaction;
  const { erasedEntries: erased, byItem } = tableIndexOf(market, waitingListTable);
  const dropOldest = (rows: EntryRow[], count: number): void => {
    removeMany(transaction, rows.sort(byRank).slice(0, count));
  };
  if (erased.size > 0) return dropOldest([...erased.values()], waitingListLimits.removalsPerCommand);
  const excess = rowsOf(market, waitingListTable).size - waitingListRules.of(market).entriesBeforeEviction;
  if (excess <= 0) return undefined;
  const count = Math.min(excess, waitingListLimits.removalsPerCommand);
  const groups = [...byItem].flatMap(([id, list]) => (isEvictable(market, id) ? [...list.values()] : []));
  return dropOldest(
    groups.flatMap((group) => group.slice(0, count)),
    count,
  );
}

/** Subtracts the units of a new order from its customer's waiting-list entries for the same items. */
export const reduceEntriesOnOrder = {
  refusals: [],
  changes: [waitingListLeft, waitingListChanged],
  decide(transaction, request, decide) {
    const { market, orders } = transaction;
    const before = orders.length;
    const decision = decide(request);
    const order = orders[before];
    if (order?.customer === undefined || order.side !== "buy") return decision;
    if (!waitingListRules.of(market).ordersEndEntries || rowsOf(market, waitingListTable).size === 0)
      return decision;
    for (const row of [...entriesOfCustomer(market, order.customer)]) {
      const bought = order.lines.reduce(
        (sum, { id, quantity }) => (id === row.item ? sum + quantity : sum),
        0,
      );
      if (bought >= row.quantity) removeEntry(transaction, row);
      else if (bought > 0) {
        const entry = { ...row, quantity: row.quantity - bought };
        putRow(transaction, waitingListTable, entry);
        recordChange(transaction, waitingListChanged, { entry });
      }
    }
    return decision;
  },
} as const satisfies Policy<AnyCommand>;

const removedReply = reply({
  kind: "entries-removed",
  code: 151,
  fields: { removed: varint(), remaining: varint() },
  remembered: "reply",
  describe: ({ removed, remaining }) => `${removed} removed, ${remaining} remain`,
});

export const removeEntries = command({
  kind: "remove-entries",
  code: 153,
  since: integritySince,
  from: "client",
  body: { name: entryFilter.name, customer: entryFilter.customer },
  loads: loadsNothing,
  affects: affectsNoItems,
  work: workPerTurn,
  replies: [removedReply],
  refusals: [unknownItem],
  changes: [waitingListLeft],
  decide(transaction, filter) {
    const { market } = transaction;
    const { name } = filter;
    if (name !== undefined && resolveItem(market, { kind: "name", name }) === undefined)
      return { reason: "item-not-found", item: name } as const;
    const rows = selectEntries(market, { ...filter, after: 0, limit: Number.POSITIVE_INFINITY });
    const removed = Math.min(rows.length, waitingListLimits.removalsPerCommand);
    removeMany(transaction, rows.slice(0, removed));
    return { kind: "entries-removed", removed, remaining: rows.length - removed } as const;
  },
  describe: ({ name }) => `remove waiting list entries${name === undefined ? "" : ` for ${name}`}`,
});
