/**
 * What a tier of a published system holds, as it reports that to its supervisor. The status has the present contents, and
 * the file logs/NAME.contents has each earlier state, for Replay. Every list is bounded, and none has a client's own text.
 * Such files of version 1.0 have no executions, refusals or totals.
 */

/** The lengths of the lists below. What lies beyond them is unknown to the console. */
export const contentsLimits = { cacheEntries: 64, itemsPerEntry: 5, items: 32, orders: 20, answers: 8 };

interface SeenItem {
  readonly name: string;
  readonly quantity: number;
}

export interface SeenOrder extends SeenItem {
  readonly number: number;
  readonly side: "buy" | "sell";
}

/** An order that a server has carried out, or was sent by its leader. */
export interface Execution extends SeenOrder {
  /** The trace id of the client's request. A restarted front-end uses the same ids again. */
  readonly request: string;
  /** Unix milliseconds. */
  readonly at: number;
}

export interface StockedItem extends SeenItem {
  /** The market's initial quantity. */
  readonly first?: number | undefined;
  /** The sum of all changes that were no trades. Unknown if the item was traded before the catalog started. */
  readonly refills?: number | undefined;
  /** The units that the catalog has traded, in either direction. */
  readonly volume?: number;
}

/** The units of one item in all orders of a log. */
export interface OrderedUnits extends Readonly<Record<SeenOrder["side"], number>> {
  readonly name: string;
}

export interface CachedReply {
  /** Set if the reply answers a search. */
  readonly topic?: string | undefined;
  /** Empty if the reply says that there is no such item. */
  readonly items: readonly SeenItem[];
}

export type ClientRequestKind = "order" | "look-up" | "search" | "query";

export interface ClientAnswer {
  /** Unix milliseconds. */
  readonly at: number;
  /** The method and the path. */
  readonly line: string;
  readonly status: number;
  /** Set if a server gave no usable answer. */
  readonly hasFailed?: true;
  /** Why the request was refused. Some systems send a refusal with the status 200 or 500. */
  readonly reason?: string | undefined;
  readonly item?: SeenItem;
  readonly order?: SeenOrder;
  readonly cache?: "hit" | "miss" | "bypass" | undefined;
}

/** What a front-end has answered since its start. */
export interface ClientAnswers {
  readonly answered: number;
  readonly failed: number;
  /** Oldest first, like `confirmed`. */
  readonly latest: readonly ClientAnswer[];
  readonly confirmed: readonly SeenOrder[];
  /** The trace ids of the latest orders that were refused. */
  readonly refused?: readonly string[];
  /** Unix milliseconds. */
  readonly startedAt?: number;
  /** For each kind of request whose last one failed: that answer, and how many failed in a row. */
  readonly failing: Partial<
    Record<ClientRequestKind, { readonly count: number; readonly last: ClientAnswer }>
  >;
}

export interface OrderLogContents {
  readonly size: number;
  /** Covers all orders. */
  readonly hash: string;
  /** `latest` has every order from this number on, the highest first. */
  readonly from: number;
  readonly latest: readonly SeenOrder[];
  /** Of `size` items that have orders, those that were ordered last. */
  readonly totals?: { readonly size: number; readonly items: readonly OrderedUnits[] };
}

export interface TierContents {
  /** A front-end's cache, beginning with the next entry to be evicted. Absent if the cache is in Redis. */
  readonly cache?: { readonly size: number; readonly first: readonly CachedReply[] } | undefined;
  readonly clients?: ClientAnswers;
  /** The tiers to which a front-end sends nothing, because none of their servers answered its last heartbeat. */
  readonly deadTiers?: readonly ("order" | "catalog")[];
  readonly log?: OrderLogContents;
  /** Since an order server's start: its latest executions, and the latest pairs that belong to one request. */
  readonly executions?: {
    readonly latest: readonly Execution[];
    readonly repeated: readonly (readonly [first: Execution, second: Execution])[];
  };
  /** A catalog's first items, and those that it changed last. */
  readonly stock?: { readonly size: number; readonly items: readonly StockedItem[] };
}
