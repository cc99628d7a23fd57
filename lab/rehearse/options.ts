/** Options of `bazaar rehearse`: a plain object that the command line and tests fill. */

/** What share of the buyers behaves in each way, from 0 to 1. */
export interface Shares {
  readonly greedy: number;
  readonly leave: number;
  /** The share that pays late, among the buyers who hold a unit. */
  readonly payLate: number;
  readonly payTwice: number;
  readonly payNever: number;
  /** The share that joins the waiting list, among the buyers who get nothing. */
  readonly waitingList: number;
  /** The share of the orders that are cancelled. */
  readonly cancel: number;
}

export interface RehearsalOptions {
  /** A data directory, or what `up --market` takes. */
  readonly source: { readonly data: string } | { readonly market: string };
  /** This and the next two options select what is sold. The default is the market's sale, or else its first item in stock. */
  readonly sale: string | undefined;
  readonly items: readonly string[];
  readonly products: readonly string[];
  /** The stock to give each item. By default, items keep their stock. */
  readonly units: number | undefined;
  readonly buyers: number;
  readonly shares: Shares;
  /** How long an admission lasts. The default comes from the market's sale, or else from the number of buyers. */
  readonly admissionSeconds: number | undefined;
  /** The number of free units for each admitted buyer. The default comes from the market's sale. */
  readonly unitsPerBuyer: number | undefined;
  /** The most units that a buyer wants. The default follows from the purchase limits. */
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

/**
 * The default admission period. Buyers far from the front poll four times per period, so this limits them to 3,300
 * polls a second.
 */
export const admissionSecondsFor = (buyers: number): number =>
  Math.min(120, Math.max(10, Math.ceil((4 * buyers) / 3_300)));

/** A buyer wants no more units than this, even if the limits allow it. */
export const wantedUnitsMax = 10;

/** The time from the sale's creation to its opening, in which most buyers arrive. */
export const leadSecondsFor = (buyers: number): number => 3 + buyers / 1_000;
