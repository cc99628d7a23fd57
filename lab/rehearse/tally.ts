/** Counters and latency histograms of what a rehearsal's simulated buyers have experienced. */
import { Histogram } from "../shopper/histogram.ts";
import type { ReportedRank } from "./published-rank.ts";
import type { BuyerKind } from "./roles.ts";

export const buyerOutcomes = [
  ...["bought", "cancelled", "refunded", "unpaid", "left-waiting", "left-admitted"],
  ...["waiting-list", "sold-out", "refused", "unfinished"],
] as const;
export type BuyerOutcome = (typeof buyerOutcomes)[number];

export type Cheat = "no-ticket" | "another's-ticket" | "before-admission" | "second-purchase";

/** What happened to one buyer. */
export interface BuyerRecord {
  readonly customer: string;
  readonly kind: BuyerKind;
  outcome: BuyerOutcome;
  /** Every distinct rank that the queue reported to the buyer. */
  readonly ranks: ReportedRank[];
  /** The buyer's rank in the queue, as reported for their most recent ticket. */
  rank: number | undefined;
  /**
   * Whether the buyer was admitted, but had a hold refused because no units were left. The buyer may still have bought
   * later.
   */
  foundNothing: boolean;
}

export class Tally {
  readonly buyerRecords: BuyerRecord[] = [];
  readonly holdLatencies = new Histogram();
  /** The latency of polls, from the time at which a poll was due until its answer. */
  readonly pollLatencies = new Histogram();
  /**
   * How long buyers waited to be admitted, counted from the sale's opening, or from their arrival if that was later.
   */
  readonly waitsUntilAdmitted = new Histogram();
  readonly waitsUntilSoldOut = new Histogram();
  readonly cheats: Partial<Record<Cheat, { tried: number; succeeded: number }>> = {};
  /** The number of refused requests for a hold or for a place on the waiting list, by reason. */
  readonly refusals: Record<string, number> = {};
  finishedBuyerCount = 0;
  missedAdmissionCount = 0;
  waitingListJoinCount = 0;
  offerCount = 0;
  /** The longest pause between polls that the queue has asked of any buyer (its `retryIn`), in seconds. */
  longestPollPauseSeconds = 0;
  /** The number of holds that buyers obtained through the queue, as opposed to waiting-list offers. */
  holdCount = 0;
  /** The number of available units that the queue reported in its latest answer. */
  availableUnits = Number.POSITIVE_INFINITY;
  /** The highest queue rank at which any buyer has been admitted so far. */
  admittedRank = -1;
  /** The most recently admitted buyer's ticket, which greedy buyers try to use as their own. */
  admittedTicket: { readonly customer: string; readonly ticket: string } | undefined;

  recordCheat(cheat: Cheat, hasSucceeded: boolean): void {
    this.cheats[cheat] ??= { tried: 0, succeeded: 0 };
    this.cheats[cheat].tried++;
    if (hasSucceeded) this.cheats[cheat].succeeded++;
  }

  recordRefusal(reason: string): void {
    this.refusals[reason] = (this.refusals[reason] ?? 0) + 1;
  }
}
