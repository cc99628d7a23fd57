/** A *limit count* is the units that a customer has bought or reserved of an item or a product with `maxPerCustomer`. */

import { integer, record } from "../../lib/codec.ts";
import type { ItemId, Position } from "../../lib/units.ts";
import { coversBundles } from "../../market/items/bundle-terms.ts";
import { variantsOf } from "../../market/items/item-table.ts";
import { defineRuleSet } from "../../market/rules.ts";
import { itemWithId, type Market, rowsOf } from "../../market/state/market.ts";
import { putRow, removeRows, type Transaction } from "../../market/state/transaction.ts";
import type { OrderLine } from "../../market/tables/order-line.ts";
import { type Table, table } from "../../market/tables/table.ts";
import { customerKey } from "../../market/values/customer-key.ts";
import { existingItemId, personalText, text } from "../../market/values/field-codecs.ts";
import { foldName } from "../../market/values/names.ts";
import { connectorsSince, customerKeysSince, journalSince, stockSince } from "../../market/versions.ts";
import { type LimitKey, limitSubjectsOf, limitUsagePerUnit } from "./limit-subjects.ts";

export const customerRules = defineRuleSet(
  {
    /**
     * Maximum number of limit counts. There is one count per customer and limited item or product. At the maximum, an
     * order or a hold is refused if it would add a count.
     */
    purchaseCountsMax: 250_000,
    /**
     * When there are more limit counts than this, each tick deletes counts for items that are no longer on sale or
     * no longer have a purchase limit.
     */
    purchaseCountsKept: Number.POSITIVE_INFINITY,
    /**
     * Whether purchase limits and erasure compare customer names in normalised form (market/values/customer-key.ts).
     * Otherwise they compare the exact text.
     */
    comparesCustomerKeys: false,
    /** Whether an erasure records a digest of each reference, so that a shared payment stays shared. */
    keepsPaymentDigests: false,
  },
  {
    [customerKeysSince]: {
      purchaseCountsMax: 1_000_000,
      purchaseCountsKept: 900_000,
      comparesCustomerKeys: true,
    },
    [connectorsSince]: { keepsPaymentDigests: true },
  },
);

const countFields = {
  /** The customer, in the form that `customerId` returns. */
  customer: personalText("a customer"),
  units: integer(1, Number.MAX_SAFE_INTEGER, "a number of units"),
};

export const productLimitCountsTable = table({
  name: "product_purchases",
  since: stockSince,
  code: 17,
  row: record("a customer's purchases of a product", { product: text("a product"), ...countFields }),
  key: ["product", "customer"],
});

export const itemLimitCountsTable = table({
  name: "purchases",
  since: journalSince,
  code: 9,
  row: record("a customer's purchases", { item: existingItemId, ...countFields }),
  key: ["item", "customer"],
});

/** Returns the string that identifies a customer: the normalised name, or under older rules versions the exact name. */
export function customerId(market: Market, customer: string): string {
  return customerRules.of(market).comparesCustomerKeys ? customerKey(customer) : customer;
}

const limitCountsTableFor = (limited: LimitKey): Table<{ readonly units: number }> =>
  typeof limited === "number" ? itemLimitCountsTable : productLimitCountsTable;

export function unitsBought(market: Market, limited: LimitKey, customer: string): number {
  return rowsOf(market, limitCountsTableFor(limited)).get(limited, customerId(market, customer))?.units ?? 0;
}

export const limitCountRows = (market: Market): number =>
  rowsOf(market, itemLimitCountsTable).size + rowsOf(market, productLimitCountsTable).size;

export const areLimitCountsFull = (market: Market): boolean =>
  limitCountRows(market) >= customerRules.of(market).purchaseCountsMax;

function addToLimitCount(transaction: Transaction, limited: LimitKey, customer: string, more: number): void {
  const units =
    (rowsOf(transaction.market, limitCountsTableFor(limited)).get(limited, customer)?.units ?? 0) + more;
  // Delete the count if it is zero or negative. It goes negative if units are given back after the count was reset, by
  // erasing the customer or at the end of a sale.
  if (units <= 0) removeRows(transaction, limitCountsTableFor(limited), limited, customer);
  else if (typeof limited === "number")
    putRow(transaction, itemLimitCountsTable, { item: limited, customer, units });
  else putRow(transaction, productLimitCountsTable, { product: limited, customer, units });
}

/**
 * Adds the units of `lines` to a customer's limit counts, or subtracts them if `sign` is -1.
 *
 * `since` is the log position of the order or hold. Limits that were set later are skipped. If the units were counted
 * before, `countedAt` is the position at which that happened. Limits that already existed then are skipped too.
 */
export function countTowardsLimits(
  transaction: Transaction,
  lines: readonly OrderLine[],
  given: string | undefined,
  sign: number,
  since: Position,
  countedAt = 0,
): void {
  if (given === undefined) return;
  const { market } = transaction;
  for (const line of lines) {
    for (const subject of limitSubjectsOf(market, line)) {
      const weight =
        limitUsagePerUnit(market, subject, line, since) - limitUsagePerUnit(market, subject, line, countedAt);
      if (weight > 0)
        addToLimitCount(transaction, subject.key, customerId(market, given), sign * weight * line.quantity);
    }
  }
}

/** Resets the customer's limit counts. `customer` must be a result of `customerId`. */
export function resetLimitCounts(transaction: Transaction, customer: string): void {
  for (const counted of [itemLimitCountsTable, productLimitCountsTable] as readonly Table[])
    for (const [limited, customers] of rowsOf(transaction.market, counted).groups)
      if (customers.has(customer)) removeRows(transaction, counted, limited, customer);
}

/**
 * Deletes the limit counts of a product that has lost its last variant, so that a new product of that name starts at
 * zero.
 */
export function deleteCountsOfEmptyProduct(transaction: Transaction, name: string): void {
  const product = foldName(name);
  if (
    !transaction.market.variants.has(product) &&
    rowsOf(transaction.market, productLimitCountsTable).groups.has(product)
  )
    removeRows(transaction, productLimitCountsTable, product);
}

/** Moves a product's limit counts to its new name, after its variants have been renamed. */
export function moveLimitCounts(transaction: Transaction, from: string, to: string): void {
  const [former, product] = [foldName(from), foldName(to)];
  if (former === product) return;
  for (const row of rowsOf(transaction.market, productLimitCountsTable).groups.get(former)?.values() ?? [])
    putRow(transaction, productLimitCountsTable, { ...row, product });
  deleteCountsOfEmptyProduct(transaction, former);
}

/**
 * Merges the limit counts of all spellings of each customer's name. Runs when the market adopts the rules version
 * that normalises names.
 */
export function mergeLimitCounts(transaction: Transaction): void {
  const misspelled = rowsOf(transaction.market, itemLimitCountsTable).all(
    ({ customer }) => customer !== customerKey(customer),
  );
  for (const { item, customer, units } of misspelled) {
    removeRows(transaction, itemLimitCountsTable, item, customer);
    addToLimitCount(transaction, item, customerKey(customer), units);
  }
}

/**
 * When the table of limit counts is nearly full, deletes the counts of items that are retired, past their sale date
 * or no longer limited, oldest items first. It deletes no more than needed, because a sale may reopen, or may only seem
 * to have ended because a clock is wrong.
 */
export function evictUnneededLimitCounts(transaction: Transaction): void {
  const { market } = transaction;
  const { purchaseCountsKept } = customerRules.of(market);
  if (limitCountRows(market) <= purchaseCountsKept) return;
  const hasEnded = (limited: LimitKey): boolean => {
    const items = typeof limited === "number" ? [itemWithId(market, limited)] : variantsOf(market, limited);
    const terms = typeof limited === "number" ? items[0]?.terms : items[0]?.links?.product?.terms;
    const { retired, maxPerCustomer, availableUntil = Number.POSITIVE_INFINITY } = terms ?? {};
    const limitsBundles = items.some((item) => coversBundles(item) && market.users.has(item.id));
    return (
      (retired === true && !limitsBundles) || maxPerCustomer === undefined || market.time >= availableUntil
    );
  };
  const items = Array.from(rowsOf(market, itemLimitCountsTable).groups.keys(), Number).sort(
    (a, b) => a - b,
  ) as ItemId[];
  const products = Array.from(rowsOf(market, productLimitCountsTable).groups.keys(), String).sort();
  for (const limited of [...items, ...products].filter(hasEnded))
    if (limitCountRows(market) > purchaseCountsKept)
      removeRows(transaction, limitCountsTableFor(limited), limited);
}
