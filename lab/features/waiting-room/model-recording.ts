/**
 * Types for the recording of a simulated run: the clients' requests and replies, the change feed, and the log's `tick`
 * and `admit` commands. The reference models of sales, waiting lists and late payments check this recording. They need
 * no linearizability search, because the feed gives the order of all changes.
 */

export interface Line {
  readonly name: string;
  readonly quantity: number;
  readonly priceMinor?: number;
}

/** A hold or an order, as the API shows it. Only an order has a `number`. */
export interface HoldOrOrder {
  readonly id: string;
  readonly number: number;
  readonly status: string;
  readonly version: number;
  readonly lines: readonly Line[];
  readonly totalMinor: number;
  readonly customer?: string;
  readonly reference?: string;
  readonly offer?: boolean;
  /** For an order that was made from a hold, the id of that hold. */
  readonly hold?: string;
}

export interface WaitingListEntry extends Line {
  readonly id: string;
  readonly customer: string;
}

export interface SaleReply {
  readonly name: string;
  readonly status: string;
  readonly opensAt: string;
  readonly admissionSeconds: number;
  readonly unitsPerBuyer?: number;
  readonly pacing?: string;
  readonly seedHash: string;
  readonly seed?: string;
}

export interface ItemReply {
  readonly name: string;
  readonly quantity: number;
  readonly priceMinor: number;
  readonly retired?: boolean;
}

export interface QueuePlace {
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
  /**
   * The author of the change. It is set only for the operator's changes, because no other client in these runs sends
   * credentials.
   */
  readonly by?: unknown;
  readonly hold?: HoldOrOrder;
  readonly order?: HoldOrOrder;
  readonly entry?: WaitingListEntry;
  readonly offers?: { readonly paused: boolean };
  readonly sale?: SaleReply;
  readonly item?: ItemReply;
  /** Set if the change is about a refused payment: the payment provider's reference for that payment. */
  readonly reference?: string;
}

/**
 * A request for units: an order, a new hold, or a change of a hold's lines. The models match it to the change feed by
 * its unique `reference`, or by `hold`, since each hold is changed at most once.
 */
export interface UnitsRequest {
  readonly customer: string;
  readonly lines: readonly Line[];
  readonly ticket?: string | undefined;
  readonly skipQueue?: true;
  readonly reference?: string;
  readonly hold?: string;
}

/** A payment provider's callback, which reports that a hold was paid. `reference` identifies the payment. */
export interface PaymentCallback {
  readonly hold: string;
  readonly reference: string;
  readonly version: number;
  readonly totalMinor: number;
}

/** The kinds of requests that the models check, each with its parameters and the data of a 200 reply. */
export interface RequestKinds {
  readonly queue: [
    { readonly sale: string; readonly customer: string; readonly ticket?: string | undefined },
    QueuePlace,
  ];
  readonly sale: [{ readonly sale: string }, SaleReply];
  readonly issue: [{ readonly sale: string; readonly customer: string }, { readonly ticket: string }];
  readonly claim: [UnitsRequest, HoldOrOrder];
  readonly join: [Line & { readonly customer: string }, WaitingListEntry];
  readonly pay: [PaymentCallback, HoldOrOrder];
  readonly read: [{ readonly name: string }, ItemReply];
  readonly entry: [object, { readonly status: string; readonly hold?: HoldOrOrder }];
  readonly cancel: [{ readonly number: number }, HoldOrOrder];
  readonly other: [object, unknown];
}

/** A request, from its first attempt to its answer. Times are in virtual milliseconds. */
export interface CallOf<Kind extends keyof RequestKinds> {
  readonly kind: Kind;
  readonly asked: RequestKinds[Kind][0];
  readonly start: number;
  readonly end: number;
  readonly position: number | undefined;
  readonly data?: RequestKinds[Kind][1];
  readonly error?: { readonly reason: string; readonly why?: string };
}
export type Call = { [Kind in keyof RequestKinds]: CallOf<Kind> }[keyof RequestKinds];

/**
 * A guarantee that a sale's waiting room has given: no buyer with this `rank` or a later one is admitted before the
 * tick `until`.
 */
export interface EarliestAdmission {
  readonly rank: number;
  readonly until: number;
}

/**
 * The part of an `admit` command that concerns one sale: it admits all buyers whose rank is less than `below`. `sale`
 * is the log position at which the sale was created.
 */
export interface AdmissionThreshold {
  readonly sale: number;
  readonly below: number;
  /** The number of waiting buyers that this threshold admits. */
  readonly count: number;
  readonly hasQueue: boolean;
  readonly barriers?: readonly EarliestAdmission[];
}

export interface LoggedCommand {
  readonly position: number;
  /** When the first replica applied the command, in virtual milliseconds. */
  readonly atMs: number;
  /** The market's time, in Unix milliseconds. */
  readonly time: number;
  readonly isTick: boolean;
  /** Set only for an `admit` command: up to which rank it admits buyers, for each sale. */
  readonly thresholds?: readonly AdmissionThreshold[];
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

export const callsOfKind = <Kind extends keyof RequestKinds>(calls: readonly Call[], kind: Kind) =>
  calls.filter((call): call is Extract<Call, { readonly kind: Kind }> => call.kind === kind);

/** Throws an error with the message `rule` unless `holds` is true. The `evidence` values are appended as JSON. */
export function assertRule(holds: boolean, rule: string, ...evidence: readonly unknown[]): asserts holds {
  if (!holds) throw new Error([rule, ...evidence.map((each) => JSON.stringify(each))].join("\n"));
}
