/**
 * The buyers in a sale's queue are ordered by one number, their rank: first by the second of their arrival, then by
 * lottery number (`lot`).
 */
import { type Admission, arrivalMax, lotBits } from "../orders/admission.ts";

/** How many high bits of the lottery number go into a buyer's rank. Buyers of equal rank are admitted together. */
export const lotteryBitsInRank = 28;
export const lotteryHexDigits = lotBits / 4;

export const rankOf = ({ arrival, lot }: Pick<Admission, "arrival" | "lot">): number =>
  arrival * 2 ** lotteryBitsInRank + Math.floor(lot / 2 ** (lotBits - lotteryBitsInRank));

/** How far a front-end's estimate of the market's time may lag behind. */
export const clockLagMs = 2_000;

/** Returns the arrival second: 0 before the sale opens, 1 in its first second, and so on. Times are in Unix milliseconds. */
export const arrivalAt = (time: number, opensAt: number): number =>
  time < opensAt ? 0 : Math.min(arrivalMax, 1 + Math.floor((time - opensAt) / 1_000));

/**
 * Converts a queue rank to an arrival second (see `arrivalAt`). Every buyer who arrives in the returned second, or
 * later, has a rank of at least `rank`.
 */
export const firstArrivalFromRank = (rank: number): number =>
  Math.min(arrivalMax, Math.ceil(rank / 2 ** lotteryBitsInRank));
