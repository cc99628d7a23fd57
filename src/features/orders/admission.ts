/**
 * An admission describes a buyer's place in a sale's queue, inside a `place` or `hold` command. A front-end copies it
 * from the signed ticket that the waiting room gave to the buyer, after verifying the signature.
 */
import { type CodecValue, integer, record } from "../../lib/codec.ts";
import { hash, personalText } from "../../market/values/field-codecs.ts";

export const lotBits = 52;
/**
 * The maximum arrival time, in seconds after a sale opens. It is a little over a year. Beyond it, a buyer's rank would
 * not be a safe integer.
 */
export const arrivalMax = 2 ** 25 - 2;

export const admission = record("an admission", {
  /** The random value that identifies the sale for which this admission is valid. */
  sale: hash,
  customer: personalText("a customer"),
  arrival: integer(0, arrivalMax, "an arrival"),
  /**
   * The buyer's lottery number, derived from the sale's seed and the customer. It also serves as the customer's
   * pseudonym in rows.
   */
  lot: integer(0, 2 ** lotBits - 1, "a lot"),
});
export type Admission = CodecValue<typeof admission>;

/** Stands in the place of a ticket if the caller asks to skip the queue. Its `sale` is that of no real sale. */
export const queueSkipped: Admission = { sale: [0, 0, 0, 0], customer: "", arrival: 0, lot: 0 };
