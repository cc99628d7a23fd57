/** Options of `bazaar rehearse`: a plain object that the command line and tests fill. */

/** What share of the buyers behaves in each way, from 0 to 1. */
export interface Shares {
  readonly greedy: number;
  readonly leave: number;
  /** A share of the buyers who hold a unit. */
  readonly payLate: number;
  readonly payTwice: number;
  readonly payNever: number;
  /** A share of the buyers who get nothing. */
  readonly waitingList: number;
  /** A share of the orders. */
  readonly cancel: number;
}

export interface RehearsalOptions {
  /** A data directory, or what `up --market` takes. */
  readonly source: { readonly data: string } | { readonly market: string };
  /** What is sold. Without any of the three: the market's sale, or else its first item in stock. */
  readonly sale: string | undefined;
  readonly items: readonly string[];
  readonly products: readonly string[];
  /** The stock of each item; `undefined`: as in the market. */
  readonly units: number | undefined;
  readonly buyers: number;
  readonly shares: Shares;
  /** `undefined`: as in the market's sale, or else by the number of buyers. */
  readonly admissionSeconds: number | undefined;
  /** `undefined`: as in the market's sale. */
  readonly unitsPerBuyer: number | undefined;
  /** The most units that a buyer wants; `undefined`: by the limits. */
  readonly wantsMax: number | undefined;
  readonly holdSeconds: number;
  /** Buyers also hold units with their tokens. Otherwise the shop's server does that for them, with its key. */
  readonly hasBuyerTokens: boolean;
  readonly killsLeader: boolean;
  readonly orders: number;
  readonly frontends: number;
  readonly catalogs: number;
  /** Determines who behaves how. The market draws the places anew each time. */
  readonly seed: number;
}

/** Buyers who are far from the front ask four times during an admission. This keeps them at 3,300 requests a second. */
export const admissionSecondsFor = (buyers: number): number =>
  Math.min(120, Math.max(10, Math.ceil((4 * buyers) / 3_300)));

/** A buyer wants no more units than this, even if the limits allow it. */
export const wantsLimit = 10;

/** The time from the sale's creation to its opening, in which most buyers arrive. */
export const leadSecondsFor = (buyers: number): number => 3 + buyers / 1_000;
