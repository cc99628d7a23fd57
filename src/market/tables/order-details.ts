/** The optional details of an order. An order without details needs no storage for them. */
import {
  type CodecValue,
  checked,
  choice,
  constant,
  list,
  optional,
  record,
  signed,
  varint,
} from "../../lib/codec.ts";
import type { OrderNumber } from "../../lib/units.ts";
import { existingItemId, lineIndex, personalText, text } from "../values/field-codecs.ts";
import { metadata } from "../values/metadata.ts";
import { requestLimits } from "../values/request-limits.ts";
import { safeDefaultsSince } from "../versions.ts";

const { adjustmentsPerOrder, linesPerOrder, priceMinorMax, usesPerItem } = requestLimits;

export const adjustmentKinds = ["shipping", "fee", "tax", "discount"] as const;

export const adjustmentTargets = ["shipping", "goods", "order"] as const;

const adjustment = record("an adjustment", {
  kind: choice(adjustmentKinds),
  amountMinor: signed(1),
  label: optional(2, text("a label")),
  /** If absent, the adjustment applies to the whole order. */
  line: optional(4, lineIndex),
  /** Set for a tax that the prices already include. */
  included: optional(8, constant(true)),
  /** A discount can name the shipping charge. A tax can also name all lines, or the whole order with shipping and fees. */
  of: optional(16, choice(adjustmentTargets)),
  /** For a tax: the amount on which it was charged, without the tax. */
  taxableMinor: optional(32, varint()),
});
export type Adjustment = CodecValue<typeof adjustment>;

/**
 * Validates an adjustment, such as a fee or a discount. Returns the problem as the rest of a sentence about the
 * adjustment, such as "has an amountMinor that is too large".
 */
export function adjustmentProblem({
  kind,
  amountMinor,
  included,
  line,
  of,
  taxableMinor,
}: Adjustment): string | undefined {
  if (taxableMinor !== undefined && kind !== "tax") return 'is not a tax; leave out "taxableMinor"';
  if ((taxableMinor ?? 0) > priceMinorMax) return "has a taxableMinor that is too large";
  if (of && kind !== "discount" && kind !== "tax") return 'is neither a discount nor a tax; leave out "of"';
  if (of && of !== "shipping" && kind !== "tax") return 'is a discount, so "of" can only be "shipping"';
  if (of && line !== undefined) return `cannot belong to both a line and the ${of}; leave out "line" or "of"`;
  if (Math.abs(amountMinor) > priceMinorMax) return "has an amountMinor that is too large";
  if (kind === "discount" && amountMinor > 0) return "is a discount, so its amountMinor must be negative";
  if (kind !== "discount" && amountMinor < 0) return 'has a negative amountMinor; use the kind "discount"';
  return included && kind !== "tax" ? "is not a tax, so it cannot be included in the price" : undefined;
}

/** The oldest rules whose replicas can decode a request's adjustments. */
export const minRulesForAdjustments = (request: { readonly adjustments?: readonly Adjustment[] }): number =>
  request.adjustments?.some(({ of }) => of === "goods" || of === "order") ? safeDefaultsSince : 1;

export const adjustments = list(
  checked(adjustment, adjustmentProblem),
  1,
  adjustmentsPerOrder,
  "a number of adjustments",
);

const shippingLine = record("a line that ships", {
  line: lineIndex,
  /**
   * The ids of the items that have to be shipped for this line: the ordered item itself, or the components of a bundle.
   */
  items: list(existingItemId, 1, usesPerItem + 1, "a number of items"),
});

export const orderDetails = checked(
  record("an order's details", {
    adjustments: optional(1, adjustments),
    /** The metadata as it was when the order was placed. */
    metadata: optional(2, metadata),
    /** The hold's reference, if the confirmation gave the order a different reference. */
    holdReference: optional(4, personalText("a reference")),
    /**
     * Set if this order comes from an exchange. `of` is the original order, whose returned units paid `creditMinor`
     * towards this one.
     */
    exchange: optional(8, record("an exchange", { of: varint<OrderNumber>(), creditMinor: varint() })),
    /** The lines that need shipping. They are fixed when the order is placed, so that later item edits do not affect them. */
    shipping: optional(16, list(shippingLine, 1, linesPerOrder, "a number of lines")),
    /** Set if the total, or an exchange's difference, did not go through the payment provider. */
    paidElsewhere: optional(64, constant(true)),
    /** Set if an included tax that names no part can be in the shipping and fees too. `taxLocator` decides. */
    spreadsIncludedTax: optional(1024, constant(true)),
    /** Set if the order was placed as not paid yet. */
    unpaid: optional(512, constant(true)),
  }),
  (details) =>
    Object.keys(details).length === 0 ? "an order's details must have at least one field" : undefined,
);
export type OrderDetails = CodecValue<typeof orderDetails>;
