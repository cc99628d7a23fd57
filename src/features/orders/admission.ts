/**
 * An admission is a buyer's place in a sale's queue, as it appears in `place` and `hold` commands. A front-end copies
 * it from the buyer's ticket, after verifying the signature.
 */
import { type Described, integer, record } from "../../lib/codec.ts";
import { hash, text } from "../../market/values/field-codecs.ts";

export const lotBits = 52;
/**
 * The latest arrival time, in seconds after a sale opens (over a year). A higher value would make the buyer's rank an
 * unsafe integer.
 */
export const arrivalMax = 2 ** 25 - 2;

export const admission = record("an admission", {
  /** The random nonce that identifies the sale. */
  sale: hash,
  customer: text("a customer"),
  arrival: integer(0, arrivalMax, "an arrival"),
  /**
   * The buyer's lottery number, derived from the sale's seed and the customer. It also serves as the customer's
   * pseudonym in rows.
   */
  lot: integer(0, 2 ** lotBits - 1, "a lot"),
});
export type Admission = Described<typeof admission>;
