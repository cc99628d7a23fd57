/**
 * Limits on one request. Entries of existing logs are validated against these limits, so they may rise but never
 * fall. Rules that decide the market's state are in rules.ts.
 */
import { isoTimeMax } from "../../lib/iso-time.ts";

export const requestLimits = {
  bodyBytes: 4 * 1024 * 1024,
  linesPerOrder: 100,
  /**
   * Maximum number of parts in an order. Each line has one part for each item and location that it takes units from.
   */
  partsPerOrder: 1_000,
  /**
   * Maximum number of parts (see `partsPerOrder`) in all returns of an order, so that the order still fits into a
   * reply.
   */
  returnedPartsPerOrder: 10_000,
  /** Maximum number of parts (see `partsPerOrder`) in all fulfillments of an order and their cancellations. */
  shippedPartsPerOrder: 5_000,
  /** Maximum number of older orders that a fulfillment loads to work out its order's pick list. */
  ordersAhead: 500,
  adjustmentsPerOrder: 250,
  usesPerItem: 20,
  optionsPerItem: 10,
  variantsPerProduct: 2_048,
  /** Maximum number of locations, including `default`. */
  locationsMax: 200,
  /** One command that erases a customer's data changes at most this many orders, and at most this many journal rows. */
  erasedRows: 500,
  ordersPerBatch: 10_000,
  keyCharacters: 255,
  /** Maximum length of item names, references and customers, in code points. */
  nameCodePoints: 128,
  /** Maximum length of an item's sku, in code points. */
  skuCodePoints: 64,
  quantityMin: 1,
  quantityMax: 1_000_000,
  stockMax: 1_000_000_000_000,
  priceMinorMax: 1_000_000_000_000,
  totalMinorMax: Number.MAX_SAFE_INTEGER,
  /** Maximum number of items. Before rules version 3, the command `add-item` has a lower limit. */
  itemsMax: 1_000_000,
  /** The latest sale date, in Unix milliseconds: the end of the year 9999. */
  timeMax: isoTimeMax,
  pageDefault: 100,
  pageMax: 1_000,
} as const;
