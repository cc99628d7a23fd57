/**
 * A recorded history of operations, and the format in which any client can write one.
 *
 * The file is JSON Lines (UTF-8, one object a line). Each line is one operation that ended, or was given up:
 *
 *     {"client":3,"op":"order","start":1200,"end":5300,"item":"FishCo","side":"buy","quantity":2,"key":"9f…",
 *      "status":200,"position":123,"number":45,"value":{"priceMinor":1799}}
 *
 *   client      an integer that identifies the client. One client's operations may overlap
 *   op          the kind of operation:
 *                 "order" places an order, "query" asks for an order by its number, "cancel" cancels an order, and
 *                 "return" gives back units of an order;
 *                 "read" looks up one item, "list" lists items, and "change" reprices an item, adjusts its stock, or
 *                 adds it to the market;
 *                 "hold" reserves units for a buyer, "query-hold" asks for a hold, and "extend-hold", "release-hold"
 *                 and "confirm-hold" (which orders the units) change one;
 *                 "change-linked" and "read-linked" are described entirely by the field "linked"
 *   start       integer nanoseconds on one monotonic clock, taken before the request was first sent
 *   end         the time on the same clock after the answer arrived; null without an answer (the outcome is unknown)
 *   status      the HTTP status of the final answer; null without an answer. An order, cancellation or change (also of
 *               a hold) with null or 5xx may or may not have taken effect, at any time after its start
 *   position    the answer's `Bazaar-Position`. For an order, cancellation or change, this is its own position; for a
 *               read, that of the item's last change; for a query, that of the order, or of its cancellation if the
 *               answer shows one; for a "query-hold", that of the state shown. Required with status 200, except in
 *               queries and in lists without rows. Null or absent if the answer had none
 *   item        the item's name in its canonical spelling. Absent in a list, and in a query that found no order
 *   side, quantity   the side and units of the order that is placed, found by a query, or cancelled. In a return,
 *               "quantity" is the units given back: fewer than were bought and not yet returned or cancelled
 *   lines       [{"item","quantity","priceMinor","limitMinor"},…], in place of "item" and "quantity" if an order has
 *               several lines or price limits. "priceMinor" is the price in the answer. "limitMinor" is the most that a
 *               buyer pays, or the least that a seller accepts. If one item caused a refusal, "item" names it
 *   delta       in a change: the units added to the stock, negative if removed. An item that is added to the market
 *               appears in `initial` with no stock, and is created by a change with its first units and its price
 *   priceMinor  in a change: the new price
 *   key         the Idempotency-Key of an order, cancellation or change. Lines with the same key are retries of one
 *               request. A history with a retry must also contain the first attempt, even if that got no answer
 *   number      the order number: assigned to an order with status 200, or asked for by a query or a cancellation
 *   cancelled   whether a query showed the order as cancelled; absent if the answer did not say
 *   value       what the answer reported; each field is optional. A read or a change has {"quantity","volume",
 *               "priceMinor"}, a change with the values after it. An order, hold or query has {"priceMinor"}, per unit.
 *               A refusal because of a quantity has {"quantity"}, the units available. A refusal because of a price has
 *               {"priceMinor"}, the item's price
 *   hold        the hold's id, in every operation on a hold except a "hold" that did not succeed. These operations all
 *               repeat the hold's item and quantity, or its lines
 *   expiresIn   in a "hold" or an "extend-hold": the minimum number of seconds for which the units are held from then on
 *   state       in a "query-hold" that found the hold: "active", "confirmed", "released" or "expired"
 *   reason      the reason of a refusal
 *   rows        in a list: the items shown, [{"item","quantity","volume","priceMinor"},…]. The list's "position" is that
 *               of the state shown. A list without rows is counted, but not checked
 *   linked      in an operation on bundles, or on items that share purchase limits or have locations: see
 *               linked-history.ts
 *
 * The first line may be a header, `{"complete":false}` or
 *
 *     {"complete":true,"initial":[{"item":"FishCo","quantity":100,"volume":0,"priceMinor":1799}]}
 *
 * A *complete* history asserts that the listed items began as `initial` says, and that only the recorded operations
 * changed them: no other client, and no automatic restock. Then values are checked exactly. In an *open* history, only
 * the properties that hold regardless of other clients are checked. Unknown header fields are ignored.
 *
 * `"rules":{"maxQuantity":1000,"maxPerOrder":8,"cancellationsNeedRoom":true}` in the header gives the market's limits,
 * with the fields of `MarketLimits`. An omitted limit is not checked. A `"restock"` field in "rules" describes automatic
 * restocks (restocks.ts).
 *
 * A header with `"positions":false` says that the service reports no log positions (published/). Then no operation needs
 * one, and only the linearizability search runs.
 */
import type { LinkedCall, LinkedInitialState } from "./linked-history.ts";

export type OperationKind =
  | "order"
  | "read"
  | "query"
  | "list"
  | "cancel"
  | "return"
  | "change"
  | "hold"
  | "extend-hold"
  | "confirm-hold"
  | "release-hold"
  | "query-hold"
  | "change-linked"
  | "read-linked"
  /** This operation is never recorded: the checkers add it for the moment at which a hold expires. */
  | "expire-hold";

export type HoldState = "active" | "confirmed" | "released" | "expired";

/** One line of a history. */
export interface Operation {
  readonly client: number;
  readonly op: OperationKind;
  readonly start: number;
  readonly end: number | null;
  readonly status: number | null;
  readonly position?: number | null;
  readonly item?: string;
  readonly side?: "buy" | "sell";
  readonly quantity?: number;
  readonly delta?: number;
  readonly priceMinor?: number;
  readonly key?: string;
  readonly number?: number;
  readonly cancelled?: boolean;
  readonly lines?: readonly OrderedLine[];
  readonly value?: ItemValue;
  readonly reason?: string;
  readonly rows?: readonly ListedItem[];
  readonly hold?: string;
  readonly expiresIn?: number;
  readonly state?: HoldState;
  readonly linked?: LinkedCall;
}

/** One line of an order. */
export interface OrderedLine {
  readonly item: string;
  readonly quantity: number;
  /** Price per unit in the answer. */
  readonly priceMinor?: number;
  /** The most that a buyer pays, or the least that a seller takes. */
  readonly limitMinor?: number;
}

/** An item's quantity, traded volume and price, as far as an answer reports them. */
export interface ItemValue {
  readonly quantity?: number | undefined;
  readonly volume?: number | undefined;
  readonly priceMinor?: number | undefined;
}

export interface ListedItem extends ItemValue {
  readonly item: string;
}

export interface InitialItem {
  readonly item: string;
  readonly quantity: number;
  readonly volume: number;
  readonly priceMinor?: number;
}

/** Quantity limits that the market enforces in addition to its stock. The checkers skip a limit that is omitted. */
export interface MarketLimits {
  /** The maximum stock of an item. Sell orders and stock adjustments must not raise the stock above it. */
  readonly maxQuantity?: number;
  /** The most units of an item that one order may trade, over all its lines. */
  readonly maxPerOrder?: number;
  /**
   * Whether a cancellation may be refused because it would bring the stock above `maxQuantity`. If false, such a
   * refusal is a violation. An accepted cancellation is valid either way.
   */
  readonly cancellationsNeedRoom?: boolean;
}

export interface HistoryHeader {
  readonly complete: boolean;
  readonly initial?: readonly InitialItem[];
  readonly positions?: false;
  readonly rules?: MarketLimits;
  readonly linked?: LinkedInitialState;
}

/** A recorded history: its header, which describes the initial state and the limits, and the clients' operations. */
export interface Recording {
  readonly header: HistoryHeader;
  readonly operations: readonly Operation[];
}

/** The `reason` of a refusal for insufficient stock. */
export const insufficientStockReason = "insufficient-stock";

/** The `reason` of a refusal because of `MarketLimits.maxQuantity` or `maxPerOrder`. */
export const quantityExceededReason = "max-quantity-exceeded";

/** The `reason` of a refusal because of a line's price limit. */
export const priceChangedReason = "price-changed";

/** The `reason` of a refusal because the order is cancelled already. */
export const alreadyCancelledReason = "already-cancelled";
/** The refusal reasons that concern one specific item. A history line with such a reason must name that item. */
export const itemRefusalReasons: readonly unknown[] = [
  insufficientStockReason,
  quantityExceededReason,
  priceChangedReason,
];

const writeKinds: ReadonlySet<OperationKind> = new Set<OperationKind>([
  "order",
  "cancel",
  "return",
  "change",
  "hold",
  "extend-hold",
  "confirm-hold",
  "release-hold",
  "change-linked",
]);

/** Whether the operation is a write. Writes with the same idempotency key are retries of one request. */
export const isWrite = ({ op }: Operation): boolean => writeKinds.has(op);

/** Whether the operation creates an order if it succeeds. */
export const placesOrder = ({ op }: Pick<Operation, "op">): boolean =>
  op === "order" || op === "confirm-hold";

/** The operation's end time, or infinity if no answer was received. */
export const endTimeOf = ({ end }: Operation): number => end ?? Number.POSITIVE_INFINITY;

/** The time at which the history's first operation began. Reports count their milliseconds from it. */
export const firstStartOf = ({ operations }: Recording): number =>
  operations.reduce((time, { start }) => Math.min(time, start), Number.POSITIVE_INFINITY);

/** Whether any answer reports a traded volume. Many servers have none, and their reports should not mention it. */
export const reportsVolume = ({ operations }: Recording): boolean =>
  operations.some(({ value, rows = [] }) => [value, ...rows].some((shown) => shown?.volume !== undefined));

/** The operation's log position, or −1 if it is unknown. */
export const positionOf = (operation: Operation | undefined): number => operation?.position ?? -1;

/** Whether both values are present and differ. */
export function arePresentAndDiffer<T>(a: T | null | undefined, b: T | null | undefined): boolean {
  return a !== undefined && a !== null && b !== undefined && b !== null && a !== b;
}

/** The part of an operation that concerns one item: the summed units of that item's lines, and the reported price. */
export interface ItemShare {
  readonly item: string;
  readonly quantity: number | undefined;
  readonly priceMinor: number | undefined;
}

/**
 * Splits an operation into one `ItemShare` per item, ignoring the rows of a list. If a refusal names an item, only that
 * item is returned, because the refusal says nothing about the others.
 */
export function splitIntoItemShares({
  item,
  quantity,
  lines,
  value,
  reason,
}: Operation): readonly ItemShare[] {
  if (lines === undefined)
    return item === undefined ? [] : [{ item, quantity, priceMinor: value?.priceMinor }];
  const shares = new Map<string, ItemShare>();
  for (const line of lines) {
    if (item !== undefined && item !== line.item) continue;
    // Ignore the line's price if the operation was refused: a refused cancellation shows the original order's prices,
    // not the current ones.
    const priceMinor = (reason === undefined ? line.priceMinor : undefined) ?? value?.priceMinor;
    const known = shares.get(line.item) ?? { item: line.item, quantity: 0, priceMinor };
    shares.set(line.item, { ...known, quantity: (known.quantity ?? 0) + line.quantity });
  }
  return [...shares.values()];
}

/** The change in an item's available units that a write causes. It is negative if the write removes units. */
export function availableUnitsDelta({ op, side, delta = 0 }: Operation, { quantity = 0 }: ItemShare): number {
  switch (op) {
    case "change":
      return delta;
    case "hold":
      return -quantity;
    case "return":
    case "release-hold":
    case "expire-hold":
      return quantity;
    // The hold's units left the stock when the hold was placed.
    case "confirm-hold":
    case "extend-hold":
      return 0;
    default:
      return (side === "sell") === (op !== "cancel") ? quantity : -quantity;
  }
}

/** The change in an item's total units, available and held, that a write causes. */
export function totalUnitsDelta(operation: Operation, share: ItemShare): number {
  const { op } = operation;
  if (op === "confirm-hold") return -(share.quantity ?? 0);
  return op === "hold" || op === "release-hold" || op === "expire-hold"
    ? 0
    : availableUnitsDelta(operation, share);
}

/**
 * Splits a "list" operation into one operation per row, each to be checked like a read at the list's position. Returns
 * an empty array for operations without rows.
 */
export function splitListRows({ rows, ...list }: Operation): readonly Operation[] {
  return (rows ?? []).map(({ item, ...value }) => ({ ...list, item, value }));
}

/**
 * Whether a request was refused because of the market's state. Bazaar answers that with 409, but another server may
 * refuse an order for lack of stock with any status from 400 to 499.
 */
export function isRefusedByMarket({ op, status, reason }: Operation): boolean {
  const isClientError = status !== null && status >= 400 && status < 500;
  return status === 409 || (isClientError && op === "order" && reason === insufficientStockReason);
}

/** Whether `operations` has this operation or a copy of it. */
export const isAmong = (operations: readonly Operation[], { client, start }: Operation): boolean =>
  operations.some((one) => one.client === client && one.start === start);
