/**
 * Offers free units to the customers on waiting lists, oldest entry first. An offer is a hold for that customer. The
 * market keeps no list of offers still to be made. Instead, it withholds free units from other buyers for as long as
 * they could fill some waiting-list entry.
 */

import { firstIndexWhere } from "../../lib/binary-search.ts";
import type { ValueOf } from "../../lib/codec.ts";
import { type ItemId, ticks } from "../../lib/units.ts";
import { effectiveTerms, isOnSale } from "../../market/items/bundle-terms.ts";
import { availableUnits, stocksTakenPerUnit } from "../../market/items/item-stock.ts";
import { isHidden } from "../../market/items/item-table.ts";
import { type Item, itemWithId, type Market, tableIndexOf } from "../../market/state/market.ts";
import { removeRows, type Transaction } from "../../market/state/transaction.ts";
import { moveLine } from "../../market/stock/ledger.ts";
import type { stockRefusals } from "../../market/stock/stock-refusals.ts";
import { linePartsOf, type OrderLine } from "../../market/tables/order-line.ts";
import type { Mutable } from "../../market/tables/rows.ts";
import { checkBuyerUnitLimit } from "../access/buyer-rules.ts";
import { countTowardsLimits } from "../customers/limit-counts.ts";
import { holdRules } from "../holds/requests.ts";
import { storeHold } from "../holds/rules.ts";
import { extraTickPerHold, type HoldRow, holdSizeInLines, holdsTable } from "../holds/tables.ts";
import type { TakenLine } from "../holds/taken-lines.ts";
import { stagedPartsTable } from "../imports/tables.ts";
import { checkAndAllocateLines, copyReferenceAndCustomer, totalPriceOf } from "../orders/place-order.ts";
import { isReservedForSaleQueue, withSaleIds } from "../waiting-room/gate.ts";
import { itemsOfSale, type SaleItemsAndProducts } from "../waiting-room/stock.ts";
import { areOffersPaused } from "./pause.ts";
import { holdOffered } from "./replies.ts";
import {
  byRank,
  countEntriesUpToRank,
  type EntryRow,
  rankOf,
  waitingListLimits,
  waitingListRules,
  waitingListTable,
} from "./tables.ts";

type EntryGroup = readonly EntryRow[];

/**
 * Returns the items that have a waiting list and draw on any of the items in `stocks`, either directly or as a bundle.
 * Only items that pass `isWanted` are returned, in no particular order.
 */
export function waitlistedItemsUsing(
  market: Market,
  stocks: ReadonlySet<ItemId>,
  isWanted: (item: Item) => boolean = () => true,
): readonly Item[] {
  const { byItem } = tableIndexOf(market, waitingListTable);
  if (byItem.size === 0) return [];
  const bundleSets = [...stocks].flatMap((id) => market.users.get(id) ?? []);
  // A market can have very many bundles of these stocks, or very many waiting lists. Search whichever are fewer.
  if (bundleSets.reduce((count, { size }) => count + size, 0) < byItem.size) {
    const ids = new Set<ItemId>();
    for (const set of [stocks, ...bundleSets]) for (const id of set) if (byItem.has(id)) ids.add(id);
    return [...ids].map((id) => itemWithId(market, id)).filter(isWanted);
  }
  const isStock = ({ id }: { readonly id: ItemId }): boolean => stocks.has(id);
  const found: Item[] = [];
  for (const id of byItem.keys()) {
    const item = itemWithId(market, id);
    if ((item.links?.uses?.some(isStock) || isStock(item)) && isWanted(item)) found.push(item);
  }
  return found;
}

/**
 * Returns the item's waiting-list entries grouped by requested quantity, omitting quantities that exceed the available
 * stock.
 */
function entryGroupsWithinStock(market: Market, item: Item): readonly EntryGroup[] {
  const available = availableUnits(market.items, item);
  if (available === 0 || !isOnSale(market.items, item, market.time)) return [];
  const groups = tableIndexOf(market, waitingListTable).byItem.get(item.id) ?? [];
  return [...groups].flatMap(([quantity, group]) => (quantity <= available ? [group] : []));
}

/**
 * Returns the order lines that can be offered for this waiting-list entry now. If no offer is possible, returns who is
 * blocked:
 * - "customer": only this entry's customer.
 * - "anybody": everyone who waits for this item and quantity.
 */
function linesToOffer(market: Market, row: EntryRow): readonly OrderLine[] | "customer" | "anybody" {
  const { item: id, quantity, customer = "" } = row;
  const item = itemWithId(market, id);
  // If the limit was lowered below this quantity, checking each customer of a long list would delay every order.
  const { maxPerCustomer = quantity } = effectiveTerms(market.items, item);
  if (Math.min(availableUnits(market.items, item), maxPerCustomer) < quantity) return "anybody";
  if (row.isBuyer && isHidden(item)) return "customer";
  const lines = checkAndAllocateLines(market, "buy", {
    shape: "single",
    lines: [{ item: { kind: "id", id }, quantity }],
    customer,
  });
  if ("reason" in lines)
    return lines.reason === "customer-limit" || lines.reason === "out-of-range" ? "customer" : "anybody";
  const holds = tableIndexOf(market, holdsTable);
  if (holds.active.lines + holdSizeInLines({ lines }) > holdRules.of(market).activeHoldLinesMax)
    return "anybody";
  const isLimited = row.isBuyer && checkBuyerUnitLimit(market, customer, quantity) !== undefined;
  return isLimited || holds.find(row.hold) !== undefined ? "customer" : lines;
}

/**
 * Yields the waiting-list entries that can be filled, oldest first. Each is checked lazily, so the caller may make
 * offers while iterating.
 */
function* fillableEntries(
  market: Market,
  groups: readonly EntryGroup[],
): Generator<readonly [EntryRow, readonly OrderLine[]], undefined> {
  // The next entry of each group, sorted so that `pop` returns the oldest.
  const heads = groups
    .map((group) => ({ row: group[0] as EntryRow, group }))
    .sort((a, b) => byRank(b.row, a.row));
  for (let head = heads.pop(); head !== undefined; head = heads.pop()) {
    const { row, group } = head;
    const lines = linesToOffer(market, row);
    if (lines === "anybody") continue;
    if (lines !== "customer") yield [row, lines];
    const next = group[countEntriesUpToRank(group, rankOf(row))];
    if (next === undefined) continue;
    const place = firstIndexWhere(0, heads.length, (i) => byRank(heads[i]?.row ?? next, next) < 0);
    heads.splice(place, 0, { row: next, group });
  }
}

const hasFillableEntry = (market: Market, group: EntryGroup): boolean =>
  fillableEntries(market, [group]).next().done !== true;

/**
 * Whether waiting-list offers are suspended, because an operator has paused them or an import is being applied. A
 * half-applied import may have added units before setting their new price or limits.
 */
const areOffersSuspended = (market: Market): boolean =>
  areOffersPaused(market) ||
  (waitingListRules.of(market).offersWaitForImports && tableIndexOf(market, stagedPartsTable).isAccepted);

/** Returns the items for which an offer is due, sorted by their oldest entry that can be filled. */
export function itemsWithOffersDue(market: Market): readonly ItemId[] {
  if (areOffersSuspended(market)) return [];
  const first = [...tableIndexOf(market, waitingListTable).byItem.keys()].flatMap((id) => {
    const item = itemWithId(market, id);
    const groups = entryGroupsWithinStock(market, item);
    return groups.length === 0 || isReservedForSaleQueue(market, item)
      ? []
      : (fillableEntries(market, groups).next().value?.[0] ?? []);
  });
  return first.sort(byRank).map(({ item }) => item);
}

export function makeOffers(transaction: Transaction, items: readonly Item[]): void {
  const { market, at } = transaction;
  if (areOffersSuspended(market)) return;
  const groups = items.flatMap((item) =>
    isReservedForSaleQueue(market, item) ? [] : entryGroupsWithinStock(market, item),
  );
  const offered: EntryRow[] = [];
  for (const [row, lines] of fillableEntries(market, groups)) {
    for (const line of lines) moveLine(transaction, line, "free", "held");
    countTowardsLimits(transaction, lines, row.customer, 1, market.position);
    const hold: Mutable<HoldRow> = {
      // A hold is normally keyed by the position of the command that made it, but one command can make many offers. So
      // use the position of the waiting-list entry instead. `revision` keeps the current position, at which the units
      // were added to the customer's limit counts.
      ...{ hold: row.hold, position: row.position, revision: { version: 1, position: market.position } },
      ...{ shape: "single", lines, totalMinor: totalPriceOf(lines), marks: { isOffer: true } },
      ...{ at, tick: market.ticks, expires: ticks(market.ticks + row.ticks + extraTickPerHold) },
    };
    if (waitingListRules.of(market).offersStoreEntries) {
      const { item, quantity, isBuyer } = row;
      hold.marks = {
        ...hold.marks,
        entry: { rank: rankOf(row), at: row.at, item, quantity, ticks: row.ticks, isBuyer },
      };
    }
    copyReferenceAndCustomer(hold, row);
    storeHold(transaction, holdOffered, withSaleIds(market, hold, [itemWithId(market, row.item)]));
    if (offered.push(row) === waitingListLimits.offersPerCommand) break;
  }
  tableIndexOf(market, waitingListTable).unlist(offered);
  for (const { position } of offered) removeRows(transaction, waitingListTable, position);
}

/** The units of one stock that a group of waiting-list entries asks for. */
interface Demand {
  readonly stock: ItemId;
  readonly units: number;
  readonly isFillable: () => boolean;
}

/** Returns what the item's waiting list asks of each of `stocks`. A group is checked at most once, for all of them. */
function demandsOf(market: Market, item: Item, stocks: ReadonlySet<ItemId>): readonly Demand[] {
  const taken = stocksTakenPerUnit(item).filter(({ id }) => stocks.has(id));
  return entryGroupsWithinStock(market, item).flatMap((group) => {
    let result: boolean | undefined;
    const isFillable = (): boolean => (result ??= hasFillableEntry(market, group));
    const wanted = group.length * (group[0]?.quantity ?? 0);
    return taken.map(({ id, units }) => ({ stock: id, units: units * wanted, isFillable }));
  });
}

/**
 * Refuses a request that needs units withheld for customers on waiting lists. An item's waiting list is ignored unless
 * `isServed(item)` is true. As a simplification, if one entry can be filled, all entries for the same item and quantity
 * are assumed to be fillable.
 */
export function checkWithheldUnits(
  market: Market,
  lines: readonly TakenLine[],
  isServed: (item: Item) => boolean,
  restocked: readonly OrderLine[] = [],
): ValueOf<(typeof stockRefusals)[0]> | undefined {
  const demands = new Map<ItemId, { readonly first: TakenLine; readonly requested: number }>();
  for (const line of lines) {
    for (const { id, units } of stocksTakenPerUnit(line.item)) {
      const { first = line, requested = 0 } = demands.get(id) ?? {};
      demands.set(id, { first, requested: requested + units * line.quantity });
    }
  }
  for (const { id, quantity, isUnstocked } of linePartsOf(restocked)) {
    const demand = isUnstocked ? undefined : demands.get(id);
    if (demand !== undefined) demands.set(id, { ...demand, requested: demand.requested - quantity });
  }
  const stocks = new Set(demands.keys());
  // Most items with a waiting list are sold out, and testing that is cheaper than `isServed`.
  const isInStock = (item: Item): boolean => availableUnits(market.items, item) > 0;
  const served = waitlistedItemsUsing(market, stocks, isInStock).filter(isServed);
  const demandsByStock = Map.groupBy(
    served.flatMap((item) => demandsOf(market, item, stocks)),
    ({ stock }) => stock,
  );
  for (const [id, { first, requested }] of demands) {
    const demands = demandsByStock.get(id);
    if (demands === undefined) continue;
    const { name, quantity: free, held } = itemWithId(market, id);
    const sum = (all: typeof demands): number =>
      Math.min(
        free,
        all.reduce((total, { units }) => total + units, 0),
      );
    if (requested <= free - sum(demands)) continue;
    const withheld = sum(demands.filter(({ isFillable }) => isFillable()));
    if (withheld === 0 || requested <= free - withheld) continue;
    const shortage = {
      line: first.line,
      id,
      name,
      requested,
      available: free - withheld,
      held: held + withheld,
    };
    return {
      reason: "insufficient-stock",
      ...shortage,
      ...(first.item.id !== id && { usedBy: first.item.name }),
    };
  }
  return undefined;
}

/**
 * Returns an upper bound on how many of a sale's free units the waiting lists would take, if the buyers in the sale's
 * queue did not have priority.
 */
export function unitsWantedByWaitingLists(market: Market, sale: SaleItemsAndProducts): number {
  const { byItem } = tableIndexOf(market, waitingListTable);
  if (byItem.size === 0) return 0;
  const stocks = new Set(
    itemsOfSale(market, sale).flatMap((item) => stocksTakenPerUnit(item).map(({ id }) => id)),
  );
  let sum = 0;
  for (const item of waitlistedItemsUsing(market, stocks)) {
    const groups = [...(byItem.get(item.id) ?? [])];
    const wanted = groups.reduce((units, [quantity, entries]) => units + quantity * entries.length, 0);
    sum += Math.min(wanted, availableUnits(market.items, item));
  }
  return sum;
}
