/**
 * A recorded history of operations, and the format in which any client can write one.
 *
 * The file is JSON Lines (UTF-8, one object a line). Each line is one operation that ended, or was given up:
 *
 *     {"client":3,"op":"order","start":1200,"end":5300,"item":"FishCo","side":"buy","quantity":2,"key":"9f…",
 *      "status":200,"position":123,"number":45,"value":{"priceMinor":1799}}
 *
 *   client    an integer; one client's operations need not be sequential
 *   op        "order" places an order; "read" looks one item up; "query" asks for an order by number; "list" lists items;
 *             "cancel" cancels an order; "return" brings units of an order back; "change" reprices an item, or adjusts its stock, or adds it to the market; "hold"
 *             reserves units for a buyer; "extend-hold", "confirm-hold" (which orders them) and "release-hold" change a hold;
 *             "query-hold" asks for one; "change-linked" and "read-linked" are described by "linked" alone
 *   start     integer nanoseconds of one monotonic clock, taken before the request was first sent
 *   end       the same clock, taken after the answer was received; null if none was (also: the outcome is unknown)
 *   status    the HTTP status of the final answer, null if there was none. An order, cancellation or change (also of a hold)
 *             with null or 5xx may or may not have happened, at any time after its start
 *   position  `Bazaar-Position`: an order's, cancellation's or change's own; for a read the item's last change; for a query
 *             the order's own, or that of its cancellation if it shows one; for a query of a hold that of the state which it
 *             shows. Needed where status is 200, but not of a query, nor of a list without rows; null or absent elsewhere if
 *             there was none
 *   item      the item's name in its canonical spelling; of all but a list, and a query that did not find
 *   side, quantity   of an order, of a query that found, and of the order that a cancellation means; of a return the quantity
 *             that comes back, which is less than was bought and not returned or cancelled yet
 *   lines     [{"item","quantity","priceMinor","limitMinor"},…], in place of "item" and "quantity" where an order has several
 *             lines or limits: "priceMinor" is the price in the answer, "limitMinor" the most that a buyer pays, or the least
 *             that a seller takes. If it was refused because of one item, "item" names that one
 *   delta     of a change: the units that come in, or go if it is negative. An item that is added begins in `initial` with
 *             nothing, and comes into being with its first units and its price
 *   priceMinor   of a change: the new price
 *   key       the Idempotency-Key of an order, cancellation or change. Lines with the same key are the same request, asked
 *             again; a history with a retry must also have the first request, even if that got no answer
 *   number    the order's number: of an order with status 200, of every query and every cancellation (the one asked for)
 *   cancelled whether a query showed the order as cancelled; absent: it did not say
 *   value     of a read or a change: {"quantity","volume","priceMinor"}, of a change as the item is then; of an order, hold or
 *             query: {"priceMinor"}, per unit; of a refusal for a quantity: {"quantity"}, what was available; of one for a
 *             price: {"priceMinor"}, the price. Each field is optional
 *   hold      the id of a hold: of everything about one, except for a "hold" that was not made. The item and quantity, or the
 *             lines, are those of the hold, also where it is changed or asked for
 *   expiresIn of a "hold" and an "extend-hold": for how many seconds, at least, the units are held from then on
 *   state     of a "query-hold" that found it: "active", "confirmed", "released" or "expired"
 *   reason    of a refusal
 *   rows      of a list: what it shows, [{"item","quantity","volume","priceMinor"},…], with the list's "position", that
 *             of the state which it shows. A list without them is only counted
 *   linked    of an operation on items that use others, share limits or have locations: see linked-history.ts
 *
 * The first line may be a header, `{"complete":false}` or
 *
 *     {"complete":true,"initial":[{"item":"FishCo","quantity":100,"volume":0,"priceMinor":1799}]}
 *
 * *Complete* claims that nothing else changed the listed items since they were as `initial` says: no other client, no
 * restock by itself. Then values are checked exactly. An *open* history makes no such claim, and only what holds
 * regardless of other clients is checked. Other fields of a header are for people.
 *
 * `"rules":{"maxQuantity":1000,"maxPerOrder":8,"cancellationsNeedRoom":true}` in the header says what the market
 * refuses, with the fields of `MarketRules`. An omitted rule is not checked. `"restock"` among them allows for restocks
 * (restocks.ts).
 *
 * A header with `"positions":false` says that the service has none (lab/course). Then no operation needs one, and only the
 * search for a linearization runs.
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

/** The values of an item that an answer reports. */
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

/** Limits that the market enforces, besides its stock. A missing field is not checked. */
export interface MarketRules {
  /** The most units of an item that sales and changes may bring into the stock. */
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
  readonly rules?: MarketRules;
  readonly linked?: LinkedInitialState;
}

/** What a client recorded, with what the header claims. */
export interface Recording {
  readonly header: HistoryHeader;
  readonly operations: readonly Operation[];
}

/** The `reason` of a refusal for insufficient stock. */
export const insufficientStock = "insufficient-stock";

/** The `reason` of a refusal because of `MarketRules.maxQuantity` or `maxPerOrder`. */
export const quantityExceeded = "max-quantity-exceeded";

/** The `reason` of a refusal because of a line's price limit. */
export const priceChanged = "price-changed";

/** The `reason` of a refusal because the order is cancelled already. */
export const alreadyCancelled = "already-cancelled";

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

/** Whether the operation changes something; then its key identifies it. */
export const isWrite = ({ op }: Operation): boolean => writeKinds.has(op);

/** Whether the operation creates an order if it succeeds. */
export const placesOrder = ({ op }: Pick<Operation, "op">): boolean =>
  op === "order" || op === "confirm-hold";

/** The operation's end time, or infinity if no answer was received. */
export const endOf = ({ end }: Operation): number => end ?? Number.POSITIVE_INFINITY;

/** The operation's log position, or −1 if it is unknown. */
export const positionOf = (operation: Operation | undefined): number => operation?.position ?? -1;

/** Whether both values are present and differ. */
export function differ<T>(a: T | null | undefined, b: T | null | undefined): boolean {
  return a !== undefined && a !== null && b !== undefined && b !== null && a !== b;
}

/** What an operation says about one item: the units of all its lines together, and the price or limit that it reported. */
export interface ItemShare {
  readonly item: string;
  readonly quantity: number | undefined;
  readonly priceMinor: number | undefined;
}

/**
 * The items of an operation, without the rows of a list. A refusal that names an item says nothing about the other
 * items of its lines.
 */
export function sharesOf({ item, quantity, lines, value, reason }: Operation): readonly ItemShare[] {
  if (lines === undefined)
    return item === undefined ? [] : [{ item, quantity, priceMinor: value?.priceMinor }];
  const shares = new Map<string, ItemShare>();
  for (const line of lines) {
    if (item !== undefined && item !== line.item) continue;
    // The price of an order does not explain why its cancellation was refused.
    const priceMinor = (reason === undefined ? line.priceMinor : undefined) ?? value?.priceMinor;
    const known = shares.get(line.item) ?? { item: line.item, quantity: 0, priceMinor };
    shares.set(line.item, { ...known, quantity: (known.quantity ?? 0) + line.quantity });
  }
  return [...shares.values()];
}

/** The change in an item's available units that a write causes. It is negative if the write removes units. */
export function unitsOf({ op, side, delta = 0 }: Operation, { quantity = 0 }: ItemShare): number {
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
export function existingUnitsOf(operation: Operation, share: ItemShare): number {
  const { op } = operation;
  if (op === "confirm-hold") return -(share.quantity ?? 0);
  return op === "hold" || op === "release-hold" || op === "expire-hold" ? 0 : unitsOf(operation, share);
}

/**
 * Splits a list into one operation per row, to be checked like a read at the list's position. Other operations are not
 * split.
 */
export function splitListRows({ rows, ...list }: Operation): readonly Operation[] {
  return (rows ?? []).map(({ item, ...value }) => ({ ...list, item, value }));
}
