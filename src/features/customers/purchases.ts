/** Counts the units that each customer has bought or reserved, for items and products with `maxPerCustomer`. */

import { integer, record } from "../../lib/codec.ts";
import type { ItemId, Position } from "../../lib/units.ts";
import { coversBundles } from "../../market/items/bundle-terms.ts";
import { variantsOf } from "../../market/items/item-table.ts";
import { ruleSet } from "../../market/rules.ts";
import type { Market } from "../../market/state/market.ts";
import { itemWithId, rowsOf } from "../../market/state/market.ts";
import type { Transaction } from "../../market/state/transaction.ts";
import { putRow, removeRows } from "../../market/state/transaction.ts";
import type { OrderLine } from "../../market/tables/order-line.ts";
import { type Table, table } from "../../market/tables/table.ts";
import { customerKey } from "../../market/values/customer-key.ts";
import { existingItemId, text } from "../../market/values/field-codecs.ts";
import { foldName } from "../../market/values/names.ts";
import { customerKeysSince, journalSince, stockSince } from "../../market/versions.ts";
import { type LimitKey, limitedUnitsPerUnit, limitSubjectsOf } from "./limit-subjects.ts";

export const customerRules = ruleSet(
  {
    /** Maximum number of purchase counts over all items with `maxPerCustomer`. Beyond it, new customers are refused. */
    purchaseCountsMax: 250_000,
    /** Above this number of purchase counts, each tick evicts the counts of ended sales. */
    purchaseCountsKept: Number.POSITIVE_INFINITY,
    /**
     * Whether limits and erasure compare customers by their keys (market/values/customer-key.ts). Otherwise they
     * compare the exact text.
     */
    comparesCustomerKeys: false,
  },
  {
    [customerKeysSince]: {
      purchaseCountsMax: 1_000_000,
      purchaseCountsKept: 900_000,
      comparesCustomerKeys: true,
    },
  },
);

const countFields = {
  /** The customer, in the form that `customerId` returns. */
  customer: text("a customer"),
  units: integer(1, Number.MAX_SAFE_INTEGER, "a number of units"),
};

export const productPurchasesTable = table({
  name: "product_purchases",
  since: stockSince,
  code: 17,
  row: record("a customer's purchases of a product", { product: text("a product"), ...countFields }),
  key: ["product", "customer"],
});

export const purchasesTable = table({
  name: "purchases",
  since: journalSince,
  code: 9,
  row: record("a customer's purchases", { item: existingItemId, ...countFields }),
  key: ["item", "customer"],
});

/** Returns the string that identifies the customer under the current rules. */
export function customerId(market: Market, customer: string): string {
  return customerRules.of(market).comparesCustomerKeys ? customerKey(customer) : customer;
}

const countsOf = (limited: LimitKey): Table<{ readonly units: number }> =>
  typeof limited === "number" ? purchasesTable : productPurchasesTable;

export function unitsBought(market: Market, limited: LimitKey, customer: string): number {
  return rowsOf(market, countsOf(limited)).get(limited, customerId(market, customer))?.units ?? 0;
}

export const purchaseCounts = (market: Market): number =>
  rowsOf(market, purchasesTable).size + rowsOf(market, productPurchasesTable).size;

export const isPurchaseTableFull = (market: Market): boolean =>
  purchaseCounts(market) >= customerRules.of(market).purchaseCountsMax;

function addUnits(transaction: Transaction, limited: LimitKey, customer: string, more: number): void {
  const units = (rowsOf(transaction.market, countsOf(limited)).get(limited, customer)?.units ?? 0) + more;
  // A count may have been reset since the units were taken, after an erasure or the end of a sale.
  if (units <= 0) removeRows(transaction, countsOf(limited), limited, customer);
  else if (typeof limited === "number")
    putRow(transaction, purchasesTable, { item: limited, customer, units });
  else putRow(transaction, productPurchasesTable, { product: limited, customer, units });
}

/**
 * Counts the units that a customer has bought or reserved, or given back if `sign` is -1. A limit counts only units
 * that were taken after it was set; `since` is the position at which the units were taken. With `countedAt`, limits
 * that existed at that position are left out, because they have already counted these units.
 */
export function countLines(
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
        limitedUnitsPerUnit(market, subject, line, since) -
        limitedUnitsPerUnit(market, subject, line, countedAt);
      if (weight > 0)
        addUnits(transaction, subject.key, customerId(market, given), sign * weight * line.quantity);
    }
  }
}

/** Resets the customer's purchase counts. `customer` must be a result of `customerId`. */
export function resetPurchases(transaction: Transaction, customer: string): void {
  for (const counted of [purchasesTable, productPurchasesTable] as readonly Table[])
    for (const [limited, customers] of rowsOf(transaction.market, counted).groups)
      if (customers.has(customer)) removeRows(transaction, counted, limited, customer);
}

/**
 * Deletes the purchase counts of a product that has lost its last variant, so that a new product of that name starts at
 * zero.
 */
export function forgetEndedProduct(transaction: Transaction, name: string): void {
  const product = foldName(name);
  if (
    !transaction.market.variants.has(product) &&
    rowsOf(transaction.market, productPurchasesTable).groups.has(product)
  )
    removeRows(transaction, productPurchasesTable, product);
}

/** Moves the counts of a product whose variants have just got a new name. */
export function movePurchases(transaction: Transaction, from: string, to: string): void {
  const [former, product] = [foldName(from), foldName(to)];
  if (former === product) return;
  for (const row of rowsOf(transaction.market, productPurchasesTable).groups.get(former)?.values() ?? [])
    putRow(transaction, productPurchasesTable, { ...row, product });
  forgetEndedProduct(transaction, former);
}

/** Adds up the counts of all spellings of each customer, when the market begins to compare their keys. */
export function mergePurchases(transaction: Transaction): void {
  const misspelled = rowsOf(transaction.market, purchasesTable).all(
    ({ customer }) => customer !== customerKey(customer),
  );
  for (const { item, customer, units } of misspelled) {
    removeRows(transaction, purchasesTable, item, customer);
    addUnits(transaction, item, customerKey(customer), units);
  }
}

/**
 * When the table is nearly full, forgets the counts of items that limit nobody any more, the oldest items first. Other
 * counts are kept, because a sale may be opened again, or only seem to have ended by a wrong clock.
 */
export function forgetEndedSales(transaction: Transaction): void {
  const { market } = transaction;
  const { purchaseCountsKept } = customerRules.of(market);
  if (purchaseCounts(market) <= purchaseCountsKept) return;
  const hasEnded = (limited: LimitKey): boolean => {
    const items = typeof limited === "number" ? [itemWithId(market, limited)] : variantsOf(market, limited);
    const terms = typeof limited === "number" ? items[0]?.terms : items[0]?.links?.product?.terms;
    const { retired, maxPerCustomer, availableUntil = Number.POSITIVE_INFINITY } = terms ?? {};
    const limitsBundles = items.some((item) => coversBundles(item) && market.users.has(item.id));
    return (
      (retired === true && !limitsBundles) || maxPerCustomer === undefined || market.time >= availableUntil
    );
  };
  const items = Array.from(rowsOf(market, purchasesTable).groups.keys(), Number).sort(
    (a, b) => a - b,
  ) as ItemId[];
  const products = Array.from(rowsOf(market, productPurchasesTable).groups.keys(), String).sort();
  for (const limited of [...items, ...products].filter(hasEnded))
    if (purchaseCounts(market) > purchaseCountsKept) removeRows(transaction, countsOf(limited), limited);
}
