/**
 * Limits on one request. Entries of existing logs are validated against these limits, so they may rise but never
 * fall. Rules that decide the market's state are in rules.ts.
 */
import { isoTimeMax } from "../../lib/iso-time.ts";

export const requestLimits = {
  bodyBytes: 4 * 1024 * 1024,
  linesPerOrder: 100,
  /** An order has a part for each line, each item that the line takes, and each location from which it takes that. */
  partsPerOrder: 1_000,
  /** The same for all of its returns together, so that the order still fits into a reply. */
  returnedPartsPerOrder: 10_000,
  /** The same for its fulfilments and their cancellations. */
  shippedPartsPerOrder: 5_000,
  adjustmentsPerOrder: 250,
  usesPerItem: 20,
  optionsPerItem: 10,
  variantsPerProduct: 2_048,
  /** Maximum number of locations, including `default`. */
  locationsMax: 200,
  /** Orders, and rows of the journal, from which one command erases a customer. */
  erasedRows: 500,
  ordersPerBatch: 10_000,
  keyCharacters: 255,
  /** Names of items, references and customers, in code points. */
  nameCodePoints: 128,
  /** An item's sku, in code points. */
  skuCodePoints: 64,
  quantityMin: 1,
  quantityMax: 1_000_000,
  stockMax: 1_000_000_000_000,
  priceMinorMax: 1_000_000_000_000,
  totalMinorMax: Number.MAX_SAFE_INTEGER,
  /** A new market may have this many items. Rules version 1 allows fewer to be added later. */
  itemsMax: 1_000_000,
  /** Sale dates, in Unix milliseconds: the end of the year 9999. */
  timeMax: isoTimeMax,
  pageDefault: 100,
  pageMax: 1_000,
} as const;
