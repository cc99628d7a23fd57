/** What the rules decide about a refund, once. From rules version 12 it is stored with the refund, or with its reversal. */
import { boolean, type CodecValue, list, optional, record, signed, varint } from "../../lib/codec.ts";

const allocatedTax = record("a refunded tax", {
  /** The tax's place among the order's distinct taxes (`taxesOf`). */
  index: varint(),
  amountMinor: signed(1),
  /** Absent if the order does not determine it. */
  taxableMinor: optional(2, signed(4)),
});
export type AllocatedTax = CodecValue<typeof allocatedTax>;

/** Without the included taxes, the amounts add up to the refund. The discount is negative. A reversal flips all signs. */
export const allocation = record("a refund's allocation", {
  refundId: varint(),
  goodsMinor: signed(1),
  discountMinor: signed(2),
  shippingMinor: signed(4),
  feeMinor: signed(8),
  taxes: list(allocatedTax),
  /** For each line, what is then left for the units that are not returned. Absent if that is all that was paid for them. */
  returnableMinor: optional(16, list(varint())),
  /** What reversals have then left unpaid. */
  owedMinor: optional(32, varint()),
  /** How much of its units' price a return refunded, although an earlier refund had done so. */
  overpaidMinor: optional(64, varint()),
  /** The reversed refunds that are then still open, with their shares of `owedMinor`. */
  debts: optional(128, list(record("a refund's debt", { refundId: varint(), amountMinor: varint() }))),
});
export type Allocation = CodecValue<typeof allocation>;

/** Whether the buyer got the money in another way than from the payment provider. Absent if the request did not say. */
export const paidElsewhereField = (bit: number) => ({ paidElsewhere: optional(bit, boolean) });
