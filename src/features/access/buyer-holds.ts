/**
 * Tracks how long each buyer has held each item. A buyer may hold an item for `secondsPerItem` in total, over any
 * number of holds. The count resets once the buyer has not held the item for another `secondsPerItem`.
 */

import { type CodecValue, list, record, varint } from "../../lib/codec.ts";
import type { ItemId } from "../../lib/units.ts";
import { type Market, tableIndexOf } from "../../market/state/market.ts";
import { putRow, removeRows, type Transaction } from "../../market/state/transaction.ts";
import { PackedRows } from "../../market/tables/packed-rows.ts";
import { table } from "../../market/tables/table.ts";
import { commandPosition, existingItemId, orderFields } from "../../market/values/field-codecs.ts";
import { accessSince } from "../../market/versions.ts";
import { accessSettingsOf } from "./tables.ts";

/**
 * Maximum number of buyers whose hold times are tracked. At the limit, the buyer whose last hold is the oldest is
 * evicted.
 */
const buyersMax = 200_000;
/**
 * Maximum number of items whose hold time is tracked for one buyer. Holds of further items are refused. Evicting old
 * counters instead would let a buyer reset a counter by holding other items.
 */
export const itemsPerBuyerMax = 200;
const evictionsPerTick = 2_000;

const itemHoldTime = record("a kept item", {
  id: existingItemId,
  /**
   * The total time, in ticks (seconds), that the buyer has held this item. An active hold counts in full, up to
   * `until`.
   */
  used: varint(),
  /** The tick at which the buyer's last hold of the item ends or ended. */
  until: varint(),
});
export type ItemHoldTime = CodecValue<typeof itemHoldTime>;

const buyerRow = record("a buyer's holds", {
  /** The position of the command that last changed the row. */
  position: commandPosition,
  customer: orderFields.customer,
  items: list(itemHoldTime, 0, itemsPerBuyerMax, "a number of items"),
});
type BuyerRow = CodecValue<typeof buyerRow>;

export const buyerHoldsTable = table({
  name: "buyer_holds",
  since: accessSince,
  code: 14,
  row: buyerRow,
  key: ["position"],
  isPersonal: true,
  // The rows stay sorted by position, because a changed row is reinserted with the newest position.
  storage: () => new PackedRows(buyerRow),
  weight: ({ items }) => 1 + items.length / 4,
});

function rowOfBuyer(market: Market, customer: string): BuyerRow | undefined {
  const buyers = tableIndexOf(market, buyerHoldsTable);
  return buyers.withId(buyers.idOfSpelling(customer)).find((row) => row.customer === customer);
}

function isUnexpired(market: Market, { until }: ItemHoldTime): boolean {
  return market.ticks < until + accessSettingsOf(market).secondsPerItem;
}

/** Returns the records of how long this buyer has held each item, keyed by item id. Expired records are left out. */
export function holdTimesOf(market: Market, customer: string): Map<ItemId, ItemHoldTime> {
  const kept = new Map<ItemId, ItemHoldTime>();
  for (const item of rowOfBuyer(market, customer)?.items ?? [])
    if (isUnexpired(market, item)) kept.set(item.id, item);
  return kept;
}

export function storeHoldTimes(
  transaction: Transaction,
  customer: string,
  kept: ReadonlyMap<ItemId, ItemHoldTime>,
): void {
  const buyers = tableIndexOf(transaction.market, buyerHoldsTable);
  const replaced =
    rowOfBuyer(transaction.market, customer) ?? (buyers.size >= buyersMax ? buyers.oldest : undefined);
  if (replaced !== undefined) removeRows(transaction, buyerHoldsTable, replaced.position);
  const items = [...kept.values()];
  putRow(transaction, buyerHoldsTable, { position: transaction.market.position, customer, items });
}

export function forgetIdleBuyers(transaction: Transaction): void {
  const { market } = transaction;
  for (let left = evictionsPerTick; left > 0; left--) {
    const { oldest } = tableIndexOf(market, buyerHoldsTable);
    if (oldest === undefined || oldest.items.some((item) => isUnexpired(market, item))) return;
    removeRows(transaction, buyerHoldsTable, oldest.position);
  }
}
