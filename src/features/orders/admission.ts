/** A buyer's place in a sale's queue, as orders and holds carry it. A front-end takes it from a ticket that it has verified. */
import { type Described, integer, record } from "../../lib/codec.ts";
import { hash, text } from "../../market/values/field-codecs.ts";

export const lotBits = 52;
/** Over a year, and the most with which a rank is an exact integer. */
export const arrivalMax = 2 ** 25 - 2;

export const admission = record("an admission", {
  /** The sale's nonce. */
  sale: hash,
  customer: text("a customer"),
  arrival: integer(0, arrivalMax, "an arrival"),
  /** Drawn from the sale's seed and the customer. It also stands for the customer in rows that must not name one. */
  lot: integer(0, 2 ** lotBits - 1, "a lot"),
});
export type Admission = Described<typeof admission>;
