/** What the buyers of a rehearsal have experienced. */
import { Histogram } from "../shopper/histogram.ts";
import type { ReportedRank } from "./published-rank.ts";
import type { BuyerKind } from "./roles.ts";

export const outcomes = [
  ...["bought", "cancelled", "refunded", "unpaid", "left-waiting", "left-admitted"],
  ...["waiting-list", "sold-out", "refused", "unfinished"],
] as const;
export type Outcome = (typeof outcomes)[number];

export type Cheat = "no-ticket" | "another's-ticket" | "before-admission" | "second-purchase";

/** What happened to one buyer. */
export interface BuyerRecord {
  readonly customer: string;
  readonly kind: BuyerKind;
  outcome: Outcome;
  /** Every distinct rank that the queue reported to the buyer. */
  readonly ranks: ReportedRank[];
  /** The rank of the buyer's last ticket. */
  rank: number | undefined;
  /** Whether the buyer was admitted and wanted to buy, but at first there was no unit. */
  foundNothing: boolean;
}

export class Tally {
  readonly stories: BuyerRecord[] = [];
  readonly holds = new Histogram();
  /** The latency of polls, from the time at which a poll was due until its answer. */
  readonly polls = new Histogram();
  /** The time until admission, from the opening or from a later arrival. */
  readonly untilAdmitted = new Histogram();
  readonly untilSoldOut = new Histogram();
  readonly cheats: Partial<Record<Cheat, { tried: number; succeeded: number }>> = {};
  /** Counts the refusals of holds and entries of the waiting list, by reason. */
  readonly refusals: Record<string, number> = {};
  finished = 0;
  missed = 0;
  joined = 0;
  offers = 0;
  /** The greatest `retryIn`, in seconds. */
  longestPause = 0;
  /** Holds that buyers got with a ticket. */
  held = 0;
  /** The free units in the last answer of the queue. */
  available = Number.POSITIVE_INFINITY;
  /** The highest rank that was seen to be admitted. */
  admittedRank = -1;
  /** The ticket that a buyer was last admitted with, for greedy buyers to steal. */
  admittedTicket: { readonly customer: string; readonly ticket: string } | undefined;

  cheated(cheat: Cheat, hasSucceeded: boolean): void {
    this.cheats[cheat] ??= { tried: 0, succeeded: 0 };
    this.cheats[cheat].tried++;
    if (hasSucceeded) this.cheats[cheat].succeeded++;
  }

  refused(reason: string): void {
    this.refusals[reason] = (this.refusals[reason] ?? 0) + 1;
  }
}
