/** Options of `bazaar rehearse`: a plain object that the command line and tests fill. */

/** The fraction of simulated buyers, from 0 to 1, that behaves in each way. */
export interface BuyerShares {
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
  /** The market to rehearse on: an existing data directory to copy, or a new market as accepted by `up --market`. */
  readonly source: { readonly data: string } | { readonly market: string };
  /**
   * `sale`, `items` and `products` select what is sold. The default is the market's current sale, or else its first
   * item in stock.
   */
  readonly sale: string | undefined;
  readonly items: readonly string[];
  readonly products: readonly string[];
  /** The stock to give each item. By default, items keep their stock. */
  readonly units: number | undefined;
  readonly buyers: number;
  readonly shares: BuyerShares;
  /**
   * How long an admitted buyer has to take a hold. The default is that of the market's sale, or else computed from the
   * number of buyers.
   */
  readonly admissionSeconds: number | undefined;
  /**
   * How many available units the waiting room requires for each buyer that it admits. The default is that of the
   * market's sale.
   */
  readonly unitsPerBuyer: number | undefined;
  /** The most units that any simulated buyer asks for. The default is derived from the purchase limits. */
  readonly wantsMax: number | undefined;
  readonly holdSeconds: number;
  /**
   * If true, buyers request holds themselves, with their buyer tokens. Otherwise the shop's server does so for them,
   * with its API key.
   */
  readonly hasBuyerTokens: boolean;
  readonly killsLeader: boolean;
  readonly orders: number;
  readonly frontends: number;
  readonly catalogs: number;
  /**
   * The seed that decides how each simulated buyer behaves. It does not affect the ranks in the queue, which the market
   * draws anew in every run.
   */
  readonly seed: number;
}

/**
 * How long an admission lasts by default, for this many buyers. Buyers far from the front of the queue poll four times
 * in that time. The duration is chosen so that all buyers together send about 3,300 polls a second.
 */
export const defaultAdmissionSeconds = (buyers: number): number =>
  Math.min(120, Math.max(10, Math.ceil((4 * buyers) / 3_300)));

/** By default, a simulated buyer asks for at most this many units, even if the purchase limits allow more. */
export const wantedUnitsMax = 10;

/** The time from the sale's creation to its opening, in which most buyers arrive. */
export const secondsBeforeOpening = (buyers: number): number => 3 + buyers / 1_000;
