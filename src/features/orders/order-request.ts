/**
 * The request fields that orders, holds and exchanges have in common, and an estimate of such a request's processing
 * cost.
 */

import type { CodecValue, RecordOf } from "../../lib/codec.ts";
import { constant, flag, list, optional, record, varint } from "../../lib/codec.ts";
import type { WriteSet } from "../../market/core/write-set.ts";
import { describeReference, itemReference } from "../../market/items/item-reference.ts";
import { locationName, perLocationListCodec } from "../../market/items/item-stock.ts";
import { allocateNext } from "../../market/money/order-amounts.ts";
import { defineRuleSet } from "../../market/rules.ts";
import { type Item, type Market, resolveItem } from "../../market/state/market.ts";
import { hasBundlesOrLocations } from "../../market/stock/locations.ts";
import { adjustments } from "../../market/tables/order-details.ts";
import { orderFields, quantity } from "../../market/values/field-codecs.ts";
import { metadata } from "../../market/values/metadata.ts";
import { requestLimits } from "../../market/values/request-limits.ts";
import { locationsPerWorkUnit, workPerExtraStockSource } from "../../market/values/work.ts";
import {
  allocationsSince,
  balancesSince,
  batchKeysSince,
  connectorsSince,
  integritySince,
  recordedFactsSince,
  safeDefaultsSince,
} from "../../market/versions.ts";
import { admission } from "./admission.ts";

const lineRequest = record("a line", {
  item: itemReference(1, 4),
  quantity,
  /** The price limit per unit: the most that a buyer will pay, or the least that a seller will accept. */
  limitMinor: optional(2, varint()),
});
export type LineRequest = CodecValue<typeof lineRequest>;

export const requestedLines = list(lineRequest, 1, requestLimits.linesPerOrder, "a number of lines");

/** A buyer's choice of the locations from which the units may be taken. */
export const sourcing = record("a choice of locations", {
  /**
   * The locations to take units from, in order of preference. The default is all selling locations, in the order of
   * their creation.
   */
  from: optional(1, perLocationListCodec(locationName)),
  /** All units must come from one location. */
  isWhole: flag(2),
});
export type Sourcing = CodecValue<typeof sourcing>;

export const linesBody = {
  shape: orderFields.shape,
  lines: requestedLines,
  reference: orderFields.reference,
  customer: orderFields.customer,
  sourcing: optional(16, sourcing),
  admission: optional(32, admission),
  metadata: optional(64, metadata),
};
export type LinesRequest = RecordOf<typeof linesBody>;

export const placeCommandCode = 1;
export const orderBody = { side: orderFields.side, ...linesBody, adjustments: optional(512, adjustments) };
export type OrderRequest = RecordOf<typeof orderBody>;

/** Says that a new order's total, or an exchange's difference in either direction, does not go through the provider. */
export const paymentFlags = {
  paidElsewhere: optional(4096, constant(true)),
  unpaid: optional(16384, constant(true)),
};

export const checkSingleLineOrder = ({ shape, lines }: LinesRequest): string | undefined =>
  shape === "single" && lines.length > 1 ? "several lines in a single-line order" : undefined;

export function addLineItemsToWriteSet({ lines }: Pick<LinesRequest, "lines">, writeSet: WriteSet): void {
  for (const { item } of lines) writeSet.addItem(item);
}

/**
 * Estimates the processing cost of taking `units` from an item's locations. It assumes, for example, that taking half
 * of the item's units touches half of its locations.
 */
function estimateLocationWork(item: Item | undefined, units: number): number {
  if (item?.places === undefined) return 0;
  const { length } = item.places;
  const parts = units > item.quantity ? 0 : Math.min(units, Math.floor((length * units) / item.quantity));
  return length / locationsPerWorkUnit + workPerExtraStockSource * parts;
}

/**
 * Estimates the extra processing cost of the lines that take units from a bundle's components or from several
 * locations.
 */
export function estimateAllocationWork(market: Market, { lines }: Pick<LinesRequest, "lines">): number {
  if (!hasBundlesOrLocations(market)) return 0;
  let work = 0;
  for (const line of lines) {
    const item = resolveItem(market, line.item);
    work += estimateLocationWork(item, line.quantity);
    for (const { id, units } of item?.links?.uses ?? [])
      work += workPerExtraStockSource + estimateLocationWork(market.items[id - 1], units * line.quantity);
  }
  return work;
}

export const describeLines = ({
  lines,
  sourcing: chosen,
}: Pick<LinesRequest, "lines" | "sourcing">): string =>
  lines
    .map(({ item, quantity }) => `${quantity} ${item.kind === "name" ? "" : "of "}${describeReference(item)}`)
    .join(", ") +
  (chosen?.from ? ` from ${chosen.from.join(" or ")}` : "") +
  (chosen?.isWhole ? ", not split" : "");

export const orderRules = defineRuleSet(
  {
    totalMinorMax: Number.MAX_SAFE_INTEGER,
    /**
     * Whether cancelling an order may raise an item's stock above the maximum. If not, such a cancellation is refused.
     */
    cancellationMayExceedMaximum: false,
    /** Whether orders store an item's canonical name. Otherwise they store the caller's spelling. */
    ordersUseCanonicalNames: false,
    /**
     * Whether the refunded amount is stored with each return. If not, it is taken to be the price of the returned
     * units.
     */
    returnsRecordRefunds: false,
    /**
     * Whether a return refunds by default only what earlier refunds have left of its units, and a reversal restores all
     * balances. If not, a return refunds what was paid for its units, up to what is left of the whole order.
     */
    refundsFollowBalances: false,
    /** Whether a refund's allocation is stored. If not, every reader computes it. */
    storesAllocations: false,
    /** Whether a patch of metadata that changes nothing, and has no note, is answered without being recorded. */
    skipsRedundantPatches: false,
    /** Whether an order's lines store their items' skus. */
    storesSkus: false,
    /** Whether an included tax that names no part can be in the shipping and fees. If not, it is in all lines. */
    spreadsIncludedTax: false,
    /** Whether a refund with a reference must say how it is paid. If not, it counts as paid elsewhere. */
    requiresRefundWay: false,
    /** Whether a return must name its location if its units may have left several. If not, the last parcel's is taken. */
    requiresReturnLocation: false,
    /** Whether an exchange of discounted units must have adjustments. If not, the new goods get no discount. */
    asksForDiscounts: false,
    /** Whether an exchange's difference is unpaid unless the request says otherwise, and a corrected refund keeps its method. */
    keepsBook: false,
  },
  {
    [batchKeysSince]: { cancellationMayExceedMaximum: true, ordersUseCanonicalNames: true },
    [integritySince]: { returnsRecordRefunds: true },
    [balancesSince]: { refundsFollowBalances: true },
    [allocationsSince]: { storesAllocations: true },
    [connectorsSince]: { skipsRedundantPatches: true, storesSkus: true },
    [safeDefaultsSince]: { spreadsIncludedTax: true, requiresRefundWay: true, requiresReturnLocation: true },
    [recordedFactsSince]: { asksForDiscounts: true, keepsBook: true },
  },
);

/** Returns the field that stores the allocation of an order's next refund or reversal, if the rules store one. */
export const allocationField = (market: Market, ...next: Parameters<typeof allocateNext>) =>
  orderRules.of(market).storesAllocations && { allocation: allocateNext(...next) };
