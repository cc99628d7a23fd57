/**
 * The types for what happens to an order after it is placed: amounts, metadata, shipping, refunds and exchanges. See
 * also types.ts.
 */

import type { components } from "./api.generated.ts";
import type { LookupResult, WriteResult } from "./outcomes.ts";
import type { Concluded, DryRun, Imported, LineWish, Order, Page, Refused } from "./types.ts";

type Api = components["schemas"];

/**
 * An amount added to an order's total: shipping, a fee, a tax, or a discount (which is negative). A tax that is
 * `included` in the price adds nothing to the total.
 */
export type Adjustment = Api["Adjustment"];

/** Free-form strings that the shop stores with a hold or an order, such as an address. */
export type Metadata = Readonly<Record<string, string>>;

/** A change to an order's metadata. Metadata keys that are left out stay unchanged, and `null` removes one. */
export type OrderChange = Api["OrderChange"];

export type MetadataChange = Pick<OrderChange, "metadata">;

/** A record of units of an order that were shipped together. */
export type Fulfillment = Api["Fulfillment"];

/** A request to record a shipment. Without `lines`, all remaining units of the order are shipped. */
export type FulfillmentWish = Api["NewFulfillment"];

export type FulfillmentCancellation = Pick<Fulfillment, "id"> & Pick<FulfillmentWish, "note" | "ifRevision">;

/** An order without prices or other amounts, as warehouse staff see it. */
export type PackingOrder = Api["PackingOrder"];

export interface PackingFilter {
  readonly location?: string;
  readonly limit?: number;
  /** The `next` of the previous page. */
  readonly after?: string;
}

export interface PackingOrdersPage extends Page {
  readonly orders: readonly PackingOrder[];
}

type ImportedParcels = Omit<Api["ImportedParcels"], "warnings"> & Pick<Imported, "warnings">;

export type ParcelImportResult = (({ readonly kind: "imported" } & ImportedParcels) | Refused) & Concluded;

export type TrackingChange = Api["TrackingChange"];

/** A refund for which no goods were returned. */
export type OrderRefund = Api["OrderRefund"];

export type RefundWish = Api["NewRefund"] & DryRun;

/** Names a wrong refund, and says what is right. Fields that are left out stay unchanged. */
export type RefundCorrection = Api["RefundCorrection"] & DryRun;

/** An order with all its exchanges, their money, and who owes whom. */
export type Purchase = Api["Purchase"];

export type PurchaseResult = LookupResult<{ purchase: Purchase }>;

export interface PurchaseFilter extends Omit<Api["PurchasesQuery"], "before" | "format" | "decimal" | "raw"> {
  /** The `next` of the previous page. */
  readonly before?: number | string;
}

export interface PurchasesPage extends Page {
  readonly purchases: readonly Purchase[];
}

export interface PayoutOptions {
  /** @deprecated `payOut` always records. */
  readonly record?: true;
}

export type PaymentChange = Api["PaymentChange"] & DryRun;

/** Money that came in or went out, a movement to take back, or both. The amount is positive if the shop gets it. */
export type MovementWish = Api["NewMovement"] & DryRun;

export type SettlementByHand = Api["SettlementByHand"] & DryRun;

/** A request to exchange goods: the units to `return`, and the `lines` of the new order that replaces them. */
export interface ExchangeWish extends Omit<Api["NewExchange"], "lines" | "ticket">, DryRun {
  readonly lines: readonly Omit<LineWish, "minPriceMinor">[];
  readonly ticket?: string | undefined;
}

export type FulfillmentResult = WriteResult<"fulfilled", { order: Order }>;
export type RefundResult = WriteResult<"refunded", { order: Order }>;
export type OrderChangeResult = WriteResult<"changed", { order: Order }>;
export type ParcelResult = WriteResult<"fulfilled", { order: PackingOrder }>;
export type ParcelChangeResult = WriteResult<"changed", { order: PackingOrder }>;

/** The default terms of sale for new items. */
export type ItemDefaults = Api["ItemDefaults"];
export type ItemDefaultsChange = Api["ItemDefaultsChange"];

export type ItemDefaultsResult = WriteResult<"changed", { defaults: ItemDefaults }>;
