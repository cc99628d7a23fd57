/**
 * Derives each waiting-room ticket's sale, customer and rank from the queue's replies. Tickets are treated as opaque,
 * and are never decoded.
 */
import { assertRule, callsOfKind, type Recording } from "./model-recording.ts";

/** The number of possible lottery numbers. A rank is the arrival second times this constant, plus the lottery number. */
export const lotteryNumberCount = 2 ** 28;

export const arrivalSecondOfRank = (rank: number): number => Math.floor(rank / lotteryNumberCount);

/**
 * Converts a time to the arrival second that is part of a buyer's rank: 0 before the sale opens, 1 in the first second
 * after the opening, and so on.
 */
export const arrivalSecondAt = (time: number, opensAt: number): number =>
  Math.max(0, 1 + Math.floor((time - opensAt) / 1_000));

export interface Ticket {
  readonly sale: string;
  readonly customer: string;
  /** The buyer's rank in the waiting room's queue, or `undefined` if no reply has shown it. */
  rank: number | undefined;
}

export function collectTickets({ calls }: Recording): ReadonlyMap<string | undefined, Ticket> {
  const tickets = new Map<string, Ticket>();
  for (const call of callsOfKind(calls, "queue")) {
    if (call.data === undefined) continue;
    const { sale, customer } = call.asked;
    const known = tickets.get(call.data.ticket) ?? { sale, customer, rank: undefined };
    const { rank = known.rank } = call.data;
    assertRule(known.sale === sale && known.customer === customer, "two buyers have one ticket", known, call);
    assertRule(rank === (known.rank ?? rank), "a ticket has two ranks", known, call);
    tickets.set(call.data.ticket, { ...known, rank });
  }
  return tickets;
}
