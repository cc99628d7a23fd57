/** Computes a buyer's rank from the published seed, as docs/waiting-room.md tells anybody to. It shares no code with the market. */
import { createHmac, hash } from "node:crypto";

const lotDigits = 7;
const ranksPerArrival = 16 ** lotDigits;

/** A rank that the queue has told a buyer. */
export interface ReportedRank {
  readonly customer: string;
  readonly rank: number;
  /** Whether the ticket is from before the opening. */
  readonly isEarly: boolean;
}

export const isSeedOf = (seed: string, seedHash: string): boolean => hash("sha256", seed) === seedHash;

/**
 * The rank of a ticket from before the opening is the buyer's lottery number. Later tickets rank by arrival second,
 * then by that number.
 */
export function isPublishedRank(seed: string, { customer, rank, isEarly }: ReportedRank): boolean {
  const digits = createHmac("sha256", seed).update(customer).digest("hex").slice(0, lotDigits);
  const lot = Number.parseInt(digits, 16);
  return isEarly ? rank === lot : rank >= ranksPerArrival && rank % ranksPerArrival === lot;
}
