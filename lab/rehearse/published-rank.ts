/**
 * Recomputes a buyer's rank in the waiting room from the sale's published seed, by the public recipe in
 * docs/build/waiting-room.md#exact-rules. It shares no code with the market.
 */
import { createHmac, hash } from "node:crypto";

const lotteryNumberHexDigits = 7;
const ranksPerArrivalSecond = 16 ** lotteryNumberHexDigits;

/** A buyer's rank, as reported by the queue. */
export interface ReportedRank {
  readonly customer: string;
  readonly rank: number;
  /** Whether the buyer's ticket was issued before the sale opened. */
  readonly isEarly: boolean;
}

export const matchesSeedHash = (seed: string, seedHash: string): boolean => hash("sha256", seed) === seedHash;

/**
 * Checks a buyer's reported rank in the queue against the sale's published random seed. The seed gives each buyer a
 * lottery number. For a ticket issued before the sale opened, the rank must equal that number. Later tickets rank by
 * their second of arrival, and then by the lottery number.
 */
export function isRankConsistentWithSeed(seed: string, { customer, rank, isEarly }: ReportedRank): boolean {
  const digits = createHmac("sha256", seed).update(customer).digest("hex").slice(0, lotteryNumberHexDigits);
  const lot = Number.parseInt(digits, 16);
  return isEarly ? rank === lot : rank >= ranksPerArrivalSecond && rank % ranksPerArrivalSecond === lot;
}
