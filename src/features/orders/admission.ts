/** A buyer's place in a sale's queue, as orders and holds carry it. A front-end takes it from a ticket that it has verified. */
import { type Described, integer, record } from "../../lib/codec.ts";
import { hash, text } from "../../market/values/field-codecs.ts";

export const lotBits = 52;
/** The highest arrival second, over a year after the opening. A higher value would make the rank an unsafe integer. */
export const arrivalMax = 2 ** 25 - 2;

export const admission = record("an admission", {
  /** The sale's nonce. */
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
