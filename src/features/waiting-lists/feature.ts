/**
 * Waiting lists: a customer signs up for a sold-out item, and gets an offer (a hold) when units become free. offers.ts
 * makes the offers.
 */

import { list } from "../../lib/codec.ts";
import { affectsNoItems, command, excludeFromRetryHash, loadsNothing } from "../../market/core/command.ts";
import type { Feature } from "../../market/core/feature.ts";
import { describeReference, itemReference, referenceText } from "../../market/items/item-reference.ts";
import { availableUnits, stocksTakenPerUnit } from "../../market/items/item-stock.ts";
import {
  type Item,
  itemWithId,
  type Market,
  resolveItem,
  rowsOf,
  tableIndexOf,
} from "../../market/state/market.ts";
import { putRow, recordChange } from "../../market/state/transaction.ts";
import { unknownItem } from "../../market/stock/stock-refusals.ts";
import { linePartsOf } from "../../market/tables/order-line.ts";
import type { Mutable } from "../../market/tables/rows.ts";
import { existingItemId, hash, orderFields, personalText } from "../../market/values/field-codecs.ts";
import { singleItemWork, unknownLinesWork, workPerTurn } from "../../market/values/work.ts";
import { salesSince } from "../../market/versions.ts";
import { checkBuyerUnitLimit } from "../access/buyer-rules.ts";
import { buyerLimit } from "../access/replies.ts";
import { describeHold } from "../holds/replies.ts";
import { holdsTable } from "../holds/tables.ts";
import { componentOfLine } from "../orders/allocate.ts";
import { checkTermsOfSale } from "../orders/check-terms-of-sale.ts";
import { copyReferenceAndCustomer } from "../orders/place-order.ts";
import { termsRefusals } from "../orders/replies.ts";
import { isReservedForSaleQueue } from "../waiting-room/gate.ts";
import { estimateListWork, listWorkQuery } from "./list-work.ts";
import { checkWithheldUnits, itemsWithOffersDue, makeOffers } from "./offers.ts";
import { pausedOffersStatusMessages, pauseQuery, pauseTable, setOffersCommand } from "./pause.ts";
import { entriesOfCustomer, findEntry, placeInWaitingList, waitingListQueries } from "./queries.ts";
import { dropObsoleteEntries, isEvictable, removeEntries, removeEntry } from "./removal.ts";
import {
  entryNotFound,
  entryReply,
  holdOffered,
  joinRefusals,
  waitingListJoined,
  waitingListLeft,
} from "./replies.ts";
import { waitingListSettings } from "./settings.ts";
import {
  type EntryRow,
  entryFields,
  waitingListLimits,
  waitingListRules,
  waitingListTable,
} from "./tables.ts";

const commandDefaults = { since: salesSince, loads: loadsNothing } as const;

/**
 * Checks an item's terms of sale, such as purchase limits, as if it were in stock. Returns a refusal if this customer
 * may not buy `quantity` units.
 */
function checkTermsIgnoringStock(market: Market, item: Item, quantity: number, customer: string) {
  const { id, name, priceMinor, links } = item;
  const uses = links?.uses?.map((use) => componentOfLine(market, use));
  const lines = [{ id, name, quantity, priceMinor, ...(uses && { uses }) }];
  return checkTermsOfSale(market, { side: "buy", customer, lines, basket: undefined }, 0);
}

/**
 * Whether the customer already holds units of the item that they want to wait for. Such a customer could keep the units
 * for ever: whenever their hold expired, the waiting list would offer them the same units again.
 */
function alreadyHoldsAwaitedUnits(market: Market, item: Item, quantity: number, customer: string): boolean {
  const missing = stocksTakenPerUnit(item).filter(
    ({ id, units }) => itemWithId(market, id).quantity < units * quantity,
  );
  const held = tableIndexOf(market, holdsTable)
    .activeHoldsOf(customer)
    .flatMap(({ lines }) => linePartsOf(lines));
  return held.some(({ id }) => id === item.id || missing.some((stock) => stock.id === id));
}

const joinCommand = command({
  ...commandDefaults,
  kind: "join-waiting-list",
  code: 110,
  from: "client",
  body: {
    item: itemReference(1, 2),
    quantity: entryFields.quantity,
    customer: personalText("a customer"),
    reference: orderFields.reference,
    hold: excludeFromRetryHash(hash),
    ticks: excludeFromRetryHash(entryFields.ticks),
  },
  affects({ item: reference, ticks }, writeSet) {
    const item =
      writeSet.isPending("renames") || reference.kind === "sku"
        ? undefined
        : resolveItem(writeSet.market, reference);
    if (item === undefined || item.links?.uses !== undefined) writeSet.forecast.relinks++;
    writeSet.forecast.shortestTimer = Math.min(writeSet.forecast.shortestTimer, ticks);
  },
  work: unknownLinesWork,
  // The reply's place searches the competing lists.
  workIn: (market, { item, quantity }) => estimateListWork(market, { lines: [{ item, quantity }] }),
  replies: [entryReply],
  refusals: [...joinRefusals, ...termsRefusals, unknownItem, buyerLimit],
  changes: [waitingListJoined, waitingListLeft],
  decide(transaction, request) {
    const { market, at, actor } = transaction;
    const { quantity, customer, hold, ticks } = request;
    const item = resolveItem(market, request.item);
    if (item === undefined) return { reason: "item-not-found", item: referenceText(request.item) } as const;
    const { id, name } = item;
    const holds = tableIndexOf(market, holdsTable);
    const theirs = entriesOfCustomer(market, customer);
    const hasItem = alreadyHoldsAwaitedUnits(market, item, quantity, customer);
    if (hasItem || theirs.some((row) => row.item === id))
      return { reason: "already-waiting", id, name } as const;
    const isBuyer = actor?.buyer !== undefined;
    const refusal =
      checkTermsIgnoringStock(market, item, quantity, customer) ??
      (isBuyer ? checkBuyerUnitLimit(market, customer, quantity) : undefined);
    if (refusal !== undefined) return refusal;
    const isFree =
      checkWithheldUnits(
        market,
        [{ line: 0, item, quantity }],
        (each) => !isReservedForSaleQueue(market, each),
      ) === undefined;
    if (isFree && availableUnits(market.items, item) >= quantity)
      return { reason: "item-available", id, name } as const;
    const isFull =
      rowsOf(market, waitingListTable).size >= waitingListLimits.entries ||
      theirs.length >= waitingListLimits.perCustomer;
    const evicted = isFull ? theirs.find((row) => isEvictable(market, row.item)) : undefined;
    if ((isFull && evicted === undefined) || (findEntry(market, hold) ?? holds.find(hold)) !== undefined)
      return { reason: "waiting-list-full" } as const;
    if (evicted !== undefined) removeEntry(transaction, evicted);
    const row: Mutable<EntryRow> = {
      hold,
      position: market.position,
      at,
      item: id,
      name,
      quantity,
      ticks,
      isBuyer,
    };
    copyReferenceAndCustomer(row, request);
    putRow(transaction, waitingListTable, row);
    recordChange(transaction, waitingListJoined, { entry: row });
    return { kind: "waiting-list-entry", entry: row, place: placeInWaitingList(market, row) } as const;
  },
  describe: ({ item, quantity }) => `wait for ${quantity} of ${describeReference(item)}`,
});

const leaveCommand = command({
  ...commandDefaults,
  kind: "leave-waiting-list",
  code: 111,
  from: "client",
  body: { hold: hash },
  affects: affectsNoItems,
  work: singleItemWork,
  replies: [entryReply],
  refusals: [entryNotFound],
  changes: [waitingListLeft],
  decide(transaction, { hold }) {
    const row = findEntry(transaction.market, hold);
    const { buyer = row?.customer } = transaction.actor ?? {};
    if (row === undefined || row.customer !== buyer) return { reason: "entry-not-found" } as const;
    removeEntry(transaction, row);
    return { kind: "waiting-list-entry", entry: row } as const;
  },
  describe: ({ hold }) => `stop waiting for ${describeHold(hold)}`,
});

/**
 * Makes the waiting-list offers that could not be made when their units were freed. An offer can be delayed by the
 * limit on offers per command, by a sale date, or by a sale's queue.
 */
const makeOffersCommand = command({
  ...commandDefaults,
  kind: "make-offers",
  code: 112,
  from: "leader",
  body: { items: list(existingItemId, 1, waitingListLimits.offersPerCommand, "a number of items") },
  propose(market) {
    const items = itemsWithOffersDue(market);
    return items.length === 0 ? undefined : { items: items.slice(0, waitingListLimits.offersPerCommand) };
  },
  affects({ items }, writeSet) {
    for (const id of items) writeSet.addItem({ kind: "id", id });
  },
  work: workPerTurn / 2,
  replies: [],
  refusals: [],
  changes: [holdOffered],
  decide: (transaction, { items }) =>
    makeOffers(
      transaction,
      [...new Set(items)].flatMap((id) => transaction.market.items[id - 1] ?? []),
    ),
  describe: ({ items }) => `make offers of items ${items.join(", ")}`,
});

export const waitingLists = {
  name: "waiting-lists",
  rules: waitingListRules,
  tables: [waitingListTable, pauseTable],
  commands: [joinCommand, leaveCommand, makeOffersCommand, setOffersCommand, removeEntries],
  queries: [...waitingListQueries, pauseQuery, listWorkQuery],
  settings: waitingListSettings,
  tick: { changes: [waitingListLeft], affects: affectsNoItems, run: dropObsoleteEntries },
  paused: pausedOffersStatusMessages,
  gauges: {
    bazaar_waiting_list_entries: {
      help: "Number of entries in all waiting lists.",
      of: (market) => rowsOf(market, waitingListTable).size,
    },
  },
} as const satisfies Feature;
