/**
 * What a *history* (one sequence of changes) did after the *restore point*, the last change that a restore keeps.
 * The restore repeats ("carries over") some of those later changes, and drops the rest.
 * An *origin* is the log position at which a change first happened. A restore repeats the change at a new position.
 * A *purchase* is an order together with the orders that exchanges of its goods have created.
 */

import type { CarriedChange, ChangeGroup } from "../../app/carried-changes.ts";
import type { Command, JournalChange } from "../../app/schema.ts";
import type { Hash128 } from "../../lib/hash128.ts";
import type { ItemId, OrderNumber, Position } from "../../lib/units.ts";
import type { ChangeRow } from "../../market/changes/change.ts";
import type { Location } from "../../market/stock/locations.ts";
import type { OrderState } from "../../market/tables/rows.ts";
import type { BatchMember } from "../../market/values/request-id.ts";

/** A shipment, refund, return or cancellation of an order that the restore keeps. */
export interface LaterChange {
  readonly origin: Position;
  /** The row of the change feed that contains `change`. */
  readonly row: ChangeRow<JournalChange>;
  readonly change: CarriedChange;
  /** The final state of the changed order, in the history where this change was found. */
  readonly source: OrderState;
  /** All orders of the changed order's purchase, in the same history. */
  readonly sourcePurchase: readonly OrderState[];
  /** The origin of the earlier change that this one refers to, if any. For example, undoing a shipment refers to it. */
  readonly target: Position | undefined;
  /** The stock location that the change names. */
  readonly location: Location | undefined;
  /** The client request that made the change. */
  readonly request?: KeyedRequest | undefined;
}

/** A change to an order that the restore could not fully carry over, or that the operator must check. */
export interface UncarriedChange {
  readonly order: OrderNumber;
  readonly atMs: number;
  /**
   * The kind of the change. If the request lies beyond a damaged part of the archive, its effect is unknown, so this is
   * the kind of its command instead.
   */
  readonly kind: string;
  readonly reason:
    | "undone" // The operator left the change out, with `--undo`.
    | "conflict" // Only a part of the change fits the restored order.
    | "beyond-damage" // The request lies after a damaged part of the archive.
    | "not-written-off" // More units were shipped than the restored stock has.
    | "written-off-elsewhere" // The shipped units were taken from other locations, holds or orders.
    | "not-undone" // Repeated despite `--undo`, because the units went to other buyers.
    | "possible-duplicate" // Two markets each made such a change, perhaps the same one.
    | "other-timeline" // The change is in a history whose changes are listed, but not repeated.
    | "dropped" // Only such a history has the order.
    | "dropped-shipped"; // Only such a history has the order, and has shipped units of it.
  /** The archive address of the change's history, if the restore lists that history's changes without repeating them. */
  readonly history?: string;
  /** Set if the restored market lacks the order. Omits personal data, because an erasure cannot reach a restore's report. */
  readonly dropped?: {
    readonly placedAt: string;
    readonly totalMinor: number;
    readonly refundedMinor: number;
    readonly lines: readonly { readonly name: string; readonly quantity: number; readonly shipped: number }[];
  };
}

/** The hashes of a request's idempotency key and body, by which the market recognises a repetition of that request. */
export interface KeyedRequest {
  readonly key: Hash128;
  readonly body: Hash128;
  /** Set if the request was one of a batch of orders. */
  readonly batch?: BatchMember;
}

export interface ShippedOrder {
  readonly order: OrderNumber;
  /** The hold that became the order. */
  readonly hold?: Hash128 | undefined;
  /** The request that placed the order, if the order did not come from a hold. */
  readonly request?: KeyedRequest | undefined;
}

export interface ShippedUnits {
  readonly id: ItemId;
  readonly quantity: number;
  /**
   * The locations that the units may have come from. The shipping location is listed first. The others lost stock after
   * the restore point, so they may have transferred units to it.
   */
  readonly locations: readonly string[];
}

/** Units of an item that were put on sale at a location, or taken off sale there if `units` is negative. */
export interface StockEdit {
  readonly origin: Position;
  readonly id: ItemId;
  readonly units: number;
  readonly location: string;
}

export interface DroppedParcel extends ShippedOrder {
  readonly origin: Position;
  readonly atMs: number;
  /** Whether the parcel's fulfillment was cancelled, so that it never left. */
  readonly isCancelled?: boolean;
  /** The parcel's units, except those that were returned and restocked. */
  readonly parts: readonly ShippedUnits[];
}

/** A refund, return or cancellation of an order that the restore drops. */
export interface DroppedRefund extends ShippedOrder {
  readonly origin: Position;
  readonly group: ChangeGroup;
}

/** What has left the shop, or may have, for the orders that a restore drops. */
export interface DroppedShipping {
  readonly parcels: readonly DroppedParcel[];
  readonly refunds: readonly DroppedRefund[];
  /** The ids of the holds whose units went back into stock. Those units may then have been shipped for another order. */
  readonly abandonedHolds: readonly string[];
}

export interface DroppedPayment {
  /** The position at which the order was placed. */
  readonly origin: Position;
  readonly order: OrderNumber;
  /** A short hash of the payment's reference. Unlike the reference, it survives the customer's erasure. */
  readonly digest: number;
  /** For an exchange's order: the first order of its purchase. */
  readonly firstOfPurchase: OrderNumber | undefined;
}

export type ForgetCustomer = Extract<Command, { readonly kind: "forget-customer" }>;

/** A customer who was erased at `atMs`, or the command that erases a purchase which names no customer. */
export type Erasure =
  { readonly kind: "by-name"; readonly customer: string; readonly atMs: number } | ForgetCustomer;

/** How far a history has assigned order numbers and item ids. */
export interface UsedNumbers {
  readonly nextOrder: number;
  readonly lastItem: number;
}
