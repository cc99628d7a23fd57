/**
 * The input for the models of sales, waiting lists and late payments: the requests of simulated clients, the feed of
 * changes, and the log's ticks and thresholds. The feed puts all changes in order, so no model has to search for one.
 */

export interface Line {
  readonly name: string;
  readonly quantity: number;
  readonly priceMinor?: number;
}

/** A hold or an order, as the API shows it. Only an order has a `number`. */
export interface Purchase {
  readonly id: string;
  readonly number: number;
  readonly status: string;
  readonly version: number;
  readonly lines: readonly Line[];
  readonly totalMinor: number;
  readonly customer?: string;
  readonly reference?: string;
  readonly offer?: boolean;
  /** The hold that an order was made of. */
  readonly hold?: string;
}

export interface ListEntry extends Line {
  readonly id: string;
  readonly customer: string;
}

export interface ShownSale {
  readonly name: string;
  readonly status: string;
  readonly opensAt: string;
  readonly admissionSeconds: number;
  readonly unitsPerBuyer?: number;
  readonly pacing?: string;
  readonly seedHash: string;
  readonly seed?: string;
}

export interface ShownItem {
  readonly name: string;
  readonly quantity: number;
  readonly priceMinor: number;
  readonly retired?: boolean;
}

export interface Place {
  readonly ticket: string;
  readonly status: "waiting" | "admitted" | "missed" | "sold-out";
  readonly sale: string;
  readonly retryIn: number;
  readonly rank?: number;
}

export interface FeedChange {
  readonly position: number;
  readonly kind: string;
  readonly stock: readonly { readonly id: number; readonly quantity: number }[];
  /** Only the operator sends credentials. */
  readonly by?: unknown;
  readonly hold?: Purchase;
  readonly order?: Purchase;
  readonly entry?: ListEntry;
  readonly offers?: { readonly paused: boolean };
  readonly sale?: ShownSale;
  readonly item?: ShownItem;
  /** The reference of a refused payment. */
  readonly reference?: string;
}

/** A request for units. Its `reference` is unique, and so is the `hold` whose lines it changes. */
export interface Claim {
  readonly customer: string;
  readonly lines: readonly Line[];
  readonly ticket?: string | undefined;
  readonly reference?: string;
  readonly hold?: string;
}

/** The callback for a payment, whose id is `reference`. */
export interface Payment {
  readonly hold: string;
  readonly reference: string;
  readonly version: number;
  readonly totalMinor: number;
}

/** The kinds of requests that the models check, each with its parameters and the data of a 200 reply. */
export interface Requests {
  readonly queue: [
    { readonly sale: string; readonly customer: string; readonly ticket?: string | undefined },
    Place,
  ];
  readonly sale: [{ readonly sale: string }, ShownSale];
  readonly issue: [{ readonly sale: string; readonly customer: string }, { readonly ticket: string }];
  readonly claim: [Claim, Purchase];
  readonly join: [Line & { readonly customer: string }, ListEntry];
  readonly pay: [Payment, Purchase];
  readonly read: [{ readonly name: string }, ShownItem];
  readonly entry: [object, { readonly status: string; readonly hold?: Purchase }];
  readonly cancel: [{ readonly number: number }, Purchase];
  readonly other: [object, unknown];
}

/** A request, from its first attempt to its answer. Times are in virtual milliseconds. */
export interface CallOf<Kind extends keyof Requests> {
  readonly kind: Kind;
  readonly asked: Requests[Kind][0];
  readonly start: number;
  readonly end: number;
  readonly position: number | undefined;
  readonly data?: Requests[Kind][1];
  readonly error?: { readonly reason: string; readonly why?: string };
}
export type Call = { [Kind in keyof Requests]: CallOf<Kind> }[keyof Requests];

/** Nobody from `rank` on is admitted before the tick `until`. */
export interface Barrier {
  readonly rank: number;
  readonly until: number;
}

/** What an `admit` says of the sale that was created at the position `sale`. It admits the ranks below `below`. */
export interface Threshold {
  readonly sale: number;
  readonly below: number;
  /** The number of waiting buyers that this threshold admits. */
  readonly count: number;
  readonly hasQueue: boolean;
  readonly barriers?: readonly Barrier[];
}

export interface LoggedCommand {
  readonly position: number;
  /** When the first replica applied the command, in virtual milliseconds. */
  readonly atMs: number;
  /** The market's time, in Unix milliseconds. */
  readonly time: number;
  readonly isTick: boolean;
  /** The thresholds of an `admit` command. */
  readonly thresholds?: readonly Threshold[];
}

export interface Recording {
  /** The names of the market's items. The index is the item's id minus one. */
  readonly names: readonly string[];
  readonly calls: readonly Call[];
  readonly feed: readonly FeedChange[];
  /** The log's commands in order of position, without gaps. */
  readonly log: readonly LoggedCommand[];
  /** Whether every replica's wall clock was right throughout. */
  readonly hadTrueClocks: boolean;
}

export const callsOf = <Kind extends keyof Requests>(calls: readonly Call[], kind: Kind) =>
  calls.filter((call): call is Extract<Call, { readonly kind: Kind }> => call.kind === kind);

/** Throws unless the rule holds. `evidence` is included in the error. */
export function assertRule(holds: boolean, rule: string, ...evidence: readonly unknown[]): asserts holds {
  if (!holds) throw new Error([rule, ...evidence.map((each) => JSON.stringify(each))].join("\n"));
}
