/** Draws the behaviour of each simulated buyer from the rehearsal's seed. */
import type { Random } from "../../src/lib/random.ts";
import type { BuyerShares } from "./options.ts";

export const buyerKinds = ["patient", "greedy", "leaving"] as const;
export type BuyerKind = (typeof buyerKinds)[number];

export interface BuyerRole {
  readonly customer: string;
  readonly kind: BuyerKind;
  /** When the buyer arrives, on a scale where -1 is the sale's creation and 0 is its opening. */
  readonly arrives: number;
  /**
   * When the buyer gives up and leaves the queue, on the same scale as `arrives`. If this is `undefined` for a buyer of
   * kind "leaving", the buyer leaves upon admission.
   */
  readonly leaves: number | undefined;
  readonly pays: "on-time" | "late" | "twice" | "never";
  readonly joinsWaitingList: boolean;
  /** A number in [0, 1) that decides which item the buyer tries first. */
  readonly taste: number;
  /** A number in [0, 1) that decides how long the buyer takes to pay. */
  readonly slowness: number;
  /** The buyer's number, counted from 0. */
  readonly number: number;
}

/**
 * The fraction of buyers that arrives after the sale has opened. It does not apply to buyers of kind "greedy", who
 * always come early.
 */
const afterOpeningShare = 0.1;
/**
 * Buyers of kind "leaving" never buy. This fraction of them leaves only when admitted, and the rest while still in the
 * queue.
 */
const leavesWhenAdmittedShare = 0.25;

/** Makes a weighted choice: returns the first option whose cumulative share exceeds `draw`, if any. */
function pickWeighted<Choice extends string>(
  draw: number,
  shares: Record<Choice, number>,
): Choice | undefined {
  let end = 0;
  for (const choice in shares) {
    end += shares[choice];
    if (draw < end) return choice;
  }
  return undefined;
}

export function drawRole(number: number, shares: BuyerShares, random: Random): BuyerRole {
  const { greedy, leave, payLate, payTwice, payNever } = shares;
  const kind = pickWeighted(random(), { greedy, leaving: leave }) ?? "patient";
  const pays = pickWeighted(random(), { late: payLate, twice: payTwice, never: payNever }) ?? "on-time";
  // Early buyers arrive within the first 90 % of the time before the opening, so that they are still early on a slow
  // machine.
  const usual = random() < afterOpeningShare ? 0.25 * random() : -1 + 0.9 * random();
  const arrives = kind === "greedy" ? -1 + 0.25 * random() : usual;
  const leavesAtTime = kind === "leaving" && random() >= leavesWhenAdmittedShare;
  return {
    customer: `rehearsal-${number}`,
    kind,
    arrives,
    leaves: leavesAtTime ? arrives + random() : undefined,
    pays,
    joinsWaitingList: random() < shares.waitingList,
    taste: random(),
    slowness: random(),
    number,
  };
}
