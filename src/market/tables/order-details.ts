/** What only some orders have. An order without any of it stores nothing for it. */
import {
  checked,
  choice,
  constant,
  type Described,
  list,
  optional,
  record,
  signed,
  varint,
} from "../../lib/codec.ts";
import type { OrderNumber } from "../../lib/units.ts";
import { existingItemId, lineIndex, text } from "../values/field-codecs.ts";
import { metadata } from "../values/metadata.ts";
import { requestLimits } from "../values/request-limits.ts";
import { correctionsSince, integritySince } from "../versions.ts";

const { adjustmentsPerOrder, linesPerOrder, priceMinorMax, usesPerItem } = requestLimits;

export const adjustmentKinds = ["shipping", "fee", "tax", "discount"] as const;

const adjustment = record("an adjustment", {
  kind: choice(adjustmentKinds),
  amountMinor: signed(1),
  label: optional(2, text("a label")),
  /** Absent: it applies to the whole order. */
  line: optional(4, lineIndex),
  /** A tax that the prices already contain. */
  included: optional(8, constant(true)),
  /** A discount or tax that belongs to the shipping charge. */
  of: optional(16, choice(["shipping"])),
});
export type Adjustment = Described<typeof adjustment>;

/** The text follows the adjustment's name. */
export function adjustmentProblem({ kind, amountMinor, included, line, of }: Adjustment): string | undefined {
  if (of && kind !== "discount" && kind !== "tax") return 'is neither a discount nor a tax; leave out "of"';
  if (of && line !== undefined)
    return 'cannot belong to both a line and the shipping; leave out "line" or "of"';
  if (Math.abs(amountMinor) > priceMinorMax) return "has too large an amount";
  if (kind === "discount" && amountMinor > 0) return "is a discount, so its amountMinor must be negative";
  if (kind !== "discount" && amountMinor < 0) return 'has a negative amountMinor; use the kind "discount"';
  return included && kind !== "tax" ? "is no tax, so it cannot be included in the price" : undefined;
}

export const adjustments = list(
  checked(adjustment, adjustmentProblem),
  1,
  adjustmentsPerOrder,
  "a number of adjustments",
);

/** The first version of the rules that has all fields of these adjustments. */
export const adjustmentsSince = (all: readonly Adjustment[] | undefined): number =>
  all?.some(({ of }) => of) ? correctionsSince : integritySince;

const shippingLine = record("a line that ships", {
  line: lineIndex,
  /** The items whose units the line has committed: its own, or those that it uses. */
  items: list(existingItemId, 1, usesPerItem + 1, "a number of items"),
});

export const orderDetails = checked(
  record("an order's details", {
    adjustments: optional(1, adjustments),
    /** The metadata as it was when the order was placed. */
    metadata: optional(2, metadata),
    /** The reference of its hold, if the confirmation gave the order another. */
    holdReference: optional(4, text("a reference")),
    /** The order whose returned units have paid `creditMinor` towards this one. */
    exchange: optional(8, record("an exchange", { of: varint<OrderNumber>(), creditMinor: varint() })),
    /** Decided when the order is placed, so that later edits of its items do not change it. */
    shipping: optional(16, list(shippingLine, 1, linesPerOrder, "a number of lines")),
  }),
  (details) => (Object.keys(details).length === 0 ? "details without any content" : undefined),
);
export type OrderDetails = Described<typeof orderDetails>;
