/**
 * The types of the calls about sales, waiting lists, payments, live stock and reports. Types that the change feed also
 * uses are in types.ts.
 */

import type { components } from "./api.generated.ts";
import type { ClientFailure } from "./failure.ts";
import type { Adjustment, Metadata } from "./order-types.ts";
import type { LookupResult, WriteResult } from "./outcomes.ts";
import type {
  Actor,
  Concluded,
  Hold,
  Order,
  OrderExport,
  OrderFilter,
  Page,
  Period,
  Refused,
  ReplyFacts,
  Sale,
  WaitingListEntry,
} from "./types.ts";

type Api = components["schemas"];

/** A sale to be added. It needs `items` or `products`. */
export type NewSale = Api["NewSale"];

/** A sale with its available and held units, and the estimated number of waiting buyers. */
export type SaleState = Sale & Required<Pick<Api["Sale"], "available" | "held" | "waiting">>;

/** The result of a write to a sale: the `sale` after the change, or a refusal. */
export type SaleChangeResult = WriteResult<"changed", { sale: Sale }>;

export type SaleWarning = Api["SaleWarning"];

export type SaleChange = Api["SaleChange"];

/** A waiting-room ticket that lets its customer buy without queueing. */
export type Admission = Api["Admission"];

export type AdmissionResult = WriteResult<"issued", { admission: Admission }>;

export type SaleResult = LookupResult<{ sale: SaleState }>;

/**
 * Identifies the buyer who polls a sale's queue. Without `ticket`, the buyer joins the queue. A shop's server that
 * polls for a buyer sets `customer`.
 */
export interface QueueRequest {
  readonly ticket?: string | undefined;
  readonly customer?: string | undefined;
}

/** Where a buyer is in the queue of a sale. Times are in seconds. */
export type QueueState = Api["Place"];

/**
 * The reply to a poll of a sale's queue. `kind` repeats `status`, so that callers can switch on `kind` as with other
 * results.
 */
export type QueueReply<Status extends QueueState["status"] = QueueState["status"]> = QueueState & {
  readonly kind: Status;
  readonly facts: ReplyFacts;
};

export type QueueResult = QueueReply | (Refused & { readonly facts: ReplyFacts });

export type WaitResult = QueueReply<"admitted" | "sold-out"> | (Refused & { readonly facts: ReplyFacts });

/** Options of the long-running calls, `waitInQueue` and `liveStock`. */
export interface Lasting {
  /** Ends the call, which then throws the signal's reason. */
  readonly signal?: AbortSignal | undefined;
  /** Called when the service cannot be reached. The call keeps retrying. */
  readonly onInterruption?: ((failure: ClientFailure) => void) | undefined;
}

export interface WaitOptions extends QueueRequest, Lasting {
  /**
   * Called with every reply of the queue, including the last. Store its `ticket`, so that the buyer keeps their place
   * when the web page is reloaded.
   */
  readonly onProgress?: ((reply: QueueReply) => void) | undefined;
}

/** A request to join a waiting list. `expiresIn` is the offer's duration in seconds, and requires an API key. */
export type WaitingListWish = ({ readonly name: string } | { readonly sku: string }) &
  Pick<Api["NewWaitingListEntry"], "quantity" | "customer" | "reference" | "expiresIn">;

export type JoinResult = WriteResult<"joined", { entry: WaitingListEntry }>;

export type LeaveResult = WriteResult<"left", { entry: WaitingListEntry }>;

/**
 * The state of a waiting-list entry. `offered` means that units were reserved for the customer in the hold `hold`. That
 * hold has the entry's id, and may have ended since.
 */
export type WaitingListEntryResult = (
  | { readonly kind: "waiting"; readonly entry: WaitingListEntry }
  | { readonly kind: "offered"; readonly hold: Hold }
  | { readonly kind: "missing" }
) & { readonly facts: ReplyFacts };

/** Selects the waiting-list entries to remove. */
export type WaitingListRemoval = Api["WaitingListRemoval"];

export type RemovalResult = (({ readonly kind: "removed" } & Api["RemovedEntries"]) | Refused) & Concluded;

export type OfferState = Api["OfferState"];

export type OfferStateResult = WriteResult<"changed", { offers: OfferState }>;

export interface WaitingListFilter extends Omit<Api["WaitingListQuery"], "after"> {}

export interface WaitingListPage extends Page {
  readonly entries: readonly WaitingListEntry[];
}

/** A payment for a hold. Store the hold's `version` with the payment when it begins. */
export interface Payment {
  /**
   * The payment provider's id of this payment. It must be the same in each callback, and differ from that of any other
   * payment.
   */
  readonly reference: string;
  /** The amount paid for the goods, before `adjustments`, according to the payment provider. */
  readonly totalMinor: number;
  readonly version: number;
  readonly adjustments?: readonly Adjustment[];
  /** The whole amount paid, including `adjustments`, according to the payment provider. */
  readonly grandTotalMinor?: number;
  /** This metadata is merged into the hold's metadata, and takes precedence. */
  readonly metadata?: Metadata;
}

/**
 * The argument of `settlePayment`: a payment with `version: hold.version`, or simply `{ ...hold, reference }`. The
 * second form also sends the hold's `metadata`. The call throws if `version` is missing.
 */
export type PaymentOfHold = Omit<Payment, "version"> &
  ({ readonly version: number | undefined } | (Pick<Hold, "id"> & Partial<Pick<Hold, "version">>));

/**
 * The outcome of a payment: either it became an order, or you must refund it.
 *
 * `order` is the order as it is now, so check its `status` and `returns` before you deliver.
 *
 * The `cause` of a refund is:
 * - `paid-twice` if another payment has already bought the hold;
 * - `hold-changed` if the payment was for other lines or another amount;
 * - otherwise, the reason why the units of an ended hold could not be reserved again.
 */
export type Settlement =
  | { readonly outcome: "ordered"; readonly order: Order }
  | { readonly outcome: "refund"; readonly cause: string };

/** What a live stock stream follows: one item, or all variants of a product. */
export type LiveSubject = { readonly name: string } | { readonly product: string };

/** One update of a live stock stream. It lists all of the stream's items, so it does not depend on earlier updates. */
export interface LiveStock {
  readonly items: readonly LiveItem[];
  /** Set while the front-end cannot confirm that these stock figures are current. */
  readonly stale?: boolean;
}

export interface LiveItem {
  readonly name: string;
  readonly available: number;
  readonly held: number;
  /** The options of a variant, such as `{ size: "42" }`. */
  readonly options?: Readonly<Record<string, string>>;
}

/** The period of a sales report. By default the report covers today, in UTC, grouped by day. */
export interface SalesReportFilter extends Readonly<Api["SalesReportQuery"]> {}

/** A movement of money that bypassed the payment provider, or a settlement by hand. */
export interface CashBookRow extends Omit<Api["CashBookRow"], "by"> {
  readonly by?: Actor;
}

export interface CashBookFilter extends Period, Pick<OrderFilter, "limit"> {
  /** The `next` of the previous page. */
  readonly after?: number | string;
}

export type CashBookExport = Period & Pick<OrderExport, "decimal" | "raw">;

export interface CashBookPage extends Page {
  readonly rows: readonly CashBookRow[];
}

/** The sales of the orders in a date range, net of their later returns and cancellations. */
export interface SalesReport extends Readonly<Api["SalesReport"]> {}
