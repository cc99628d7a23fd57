/**
 * A buyer's place in a sale's queue, as commands carry it. A front-end takes it from a ticket that it has verified.
 *
 * Buyers are ordered by one number, their rank: first by the second of their arrival, then by lot.
 */
import { type Described, integer, record } from "../../lib/codec.ts";
import { hash, text } from "../../market/values/field-codecs.ts";

/** The first version of the rules that has sales, waiting lists, late payments, and holds of more than a day. */
export const salesSince = 8;

const lotBits = 52;
/** The lot's highest bits, which count for the rank. Buyers of equal rank are admitted together. */
const rankedBits = 28;
export const lotDigits = lotBits / 4;
/** Over a year, and the most with which a rank is an exact integer. */
const arrivalMax = 2 ** 25 - 2;

export const admission = record("an admission", {
  /** The sale's nonce. */
  sale: hash,
  customer: text("a customer"),
  arrival: integer(0, arrivalMax, "an arrival"),
  /** Drawn from the sale's seed and the customer. It also stands for the customer in rows that must not name one. */
  lot: integer(0, 2 ** lotBits - 1, "a lot"),
});
export type Admission = Described<typeof admission>;

export const rankOf = ({ arrival, lot }: Pick<Admission, "arrival" | "lot">): number =>
  arrival * 2 ** rankedBits + Math.floor(lot / 2 ** (lotBits - rankedBits));

/** A front-end's estimate of the market's time may lag by this much. */
export const clockLagMs = 2_000;

/** 0 before the opening, 1 in its first second, and so on. Times are in Unix milliseconds. */
export const arrivalAt = (time: number, opensAt: number): number =>
  time < opensAt ? 0 : Math.min(arrivalMax, 1 + Math.floor((time - opensAt) / 1_000));

/** The first arrival all of whose ranks are at least `rank`. */
export const arrivalFrom = (rank: number): number => Math.min(arrivalMax, Math.ceil(rank / 2 ** rankedBits));
