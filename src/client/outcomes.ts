/** What the results of all calls share: the facts of a reply, refusals, and the forms of a write and a lookup. */

/**
 * A reply's metadata: its status, headers and timing. `startNs` and `endNs` are times of the client's monotonic clock,
 * and span all attempts.
 */
export interface ReplyFacts {
  readonly status: number;
  /**
   * The reply's `Bazaar-Position` header, a log position. For an order, it is where the order was placed. For an item,
   * it is the item's last change. For a list, it is the state that the list shows.
   */
  readonly position: number | undefined;
  /** Whether this is the stored reply to an earlier request with the same idempotency key. */
  readonly replayed: boolean;
  readonly cache: string | undefined;
  /** How old the data may be. Set only for reads that may be stale. */
  readonly ageMs: number | undefined;
  readonly startNs: number;
  readonly endNs: number;
  readonly attempts: number;
}

/** The service refused the request, which had no effect. */
export interface Refused {
  readonly kind: "refused";
  readonly reason: string;
  readonly message: string;
  /** `message` without its advice on HTTP, such as to use a new key. Absent if it has no such advice. */
  readonly plainMessage?: string;
  readonly status: number;
  /**
   * The available quantity, if the stock was too low. If `usedBy` is set, this is the quantity of the bundle's
   * component.
   */
  readonly available: number | undefined;
  /** The item's current price, if the refusal is about the price. */
  readonly priceMinor: number | undefined;
  /**
   * The number of the order that the refused request named. If the request named a hold that has already been
   * confirmed, the number of the resulting order.
   */
  readonly order: number | undefined;
  /** The longest hold duration allowed, in seconds. Set if the requested duration was too long. */
  readonly secondsLeft: number | undefined;
  /** The item that the refusal is about. */
  readonly name?: string;
  /** The name of the product that caused the refusal: its purchase limit was reached, or it does not exist. */
  readonly product?: string;
  /**
   * The name of the ordered bundle, if the reason is `insufficient-stock` and the item `name` is one of the bundle's
   * components.
   */
  readonly usedBy?: string;
  /**
   * Set if the reason is `insufficient-stock`: the units that are held for other buyers, and may become available
   * again.
   */
  readonly held?: number;
  /**
   * The name of the stock location that caused the refusal. The location does not exist, already exists, or has stock
   * that is not for sale.
   */
  readonly location?: string;
  /** Set if the reason is `hold-changed`: the hold's current version. */
  readonly version?: number;
  /** Set if the reason is `hold-changed`: the hold's current total. */
  readonly totalMinor?: number;
  /** Set if the reason is `hold-changed`: the hold's current total, including shipping, tax and discounts. */
  readonly grandTotalMinor?: number;
  /** Set if the reason is `difference-changed`: the amount that the buyer would now have to pay for the exchange. */
  readonly differenceMinor?: number;
  /** Set if the refusal is about shipped units: the index of the affected order line, counted from 0. */
  readonly line?: number;
  /**
   * Set if the reason is `return-ambiguous`: how many of the order line's units were shipped (`fulfilled`), and how
   * many were not (`unfulfilled`).
   */
  readonly fulfilled?: number;
  readonly unfulfilled?: number;
  /** The name of the sale that caused the refusal. */
  readonly sale?: string;
  /**
   * Set if the reason is `not-admitted`. It says why the waiting room did not let the buyer in: `no-ticket`,
   * `other-customer`, `waiting`, `missed` or `used`.
   */
  readonly why?: string;
  /**
   * Set if the reason is `refund-due`, which means that a payment arrived after its hold had ended. It says why the
   * hold's units could not be reserved again.
   */
  readonly cause?: string;
  /** Set if the reason is `buyer-limit`: which of the per-buyer limits was reached (`units`, `seconds` or `items`). */
  readonly limit?: string;
  /** Set if the reason is `buyer-limit`: the time until the limit resets. */
  readonly retryAfterMs?: number;
}

/** The fields that the result of every write request has. */
export interface Concluded {
  /** The `Idempotency-Key` with which the request was sent. */
  readonly key: string;
  readonly facts: ReplyFacts;
}

/** The result of a write: `kind` and the fields of `Done`, or a refusal. */
export type WriteResult<Kind extends string, Done> = (Readonly<{ kind: Kind } & Done> | Refused) & Concluded;

export type LookupResult<Found> = (Readonly<{ kind: "found" } & Found> | { readonly kind: "missing" }) & {
  readonly facts: ReplyFacts;
};
