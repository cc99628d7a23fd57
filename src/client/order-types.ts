/** The types of what follows a purchase: amounts, metadata, shipping, refunds and exchanges. See also types.ts. */
import type { components } from "./api.generated.ts";
import type { Concluded, LineWish, Order, Refused, ReturnWish } from "./types.ts";

type Api = components["schemas"];

/** Shipping, a fee, a tax or a discount, which is negative. A tax that is `included` in the price adds nothing to the total. */
export type Adjustment = Api["Adjustment"];

/** Texts that the shop keeps with a hold or an order, such as an address. */
export type Metadata = Readonly<Record<string, string>>;

/** Keys that are left out stay unchanged, and `null` removes one. */
export interface MetadataChange {
  readonly metadata: Readonly<Record<string, string | null>>;
}

export interface OrderChange extends MetadataChange, Noted {}

interface Noted {
  /** Why the change is made. The feed shows it. */
  readonly note?: string;
}

/** Units that were shipped together. */
export type Fulfillment = Api["Fulfillment"];

/** Units to be shipped. Without `lines`: all that are left. */
export interface FulfillmentWish extends Partial<Pick<Fulfillment, "lines" | "tracking">>, Noted {}

export interface FulfillmentCancellation extends Pick<Fulfillment, "id">, Noted {}

/** A refund without goods. */
export type OrderRefund = Api["OrderRefund"];

export interface RefundWish extends Omit<OrderRefund, "at">, Noted {}

/** Units to `return`, and the `lines` of the order that replaces them. */
export interface ExchangeWish extends Omit<ReturnWish, "lines"> {
  readonly return: ReturnWish["lines"];
  readonly lines: readonly Omit<LineWish, "minPriceMinor">[];
  /** Hands the new order on to another customer. */
  readonly customer?: string;
  readonly reference?: string;
  readonly adjustments?: readonly Adjustment[];
  readonly metadata?: Metadata;
  readonly ticket?: string | undefined;
  /** What you expect the buyer to pay, or to get back if negative. Otherwise the refusal is `difference-changed`. */
  readonly differenceMinor?: number;
}

/** `order` shows the state after the change. */
type Changed<Kind> = ({ readonly kind: Kind; readonly order: Order } | Refused) & Concluded;

export type FulfillmentResult = Changed<"fulfilled">;
export type RefundResult = Changed<"refunded">;
export type OrderChangeResult = Changed<"changed">;

/** What a new item has unless it says otherwise. */
export interface ItemDefaults {
  readonly requiresShipping: boolean;
}

export type ItemDefaultsResult = ({ readonly kind: "changed"; readonly defaults: ItemDefaults } | Refused) &
  Concluded;

type OfOrder<Event> = Omit<Event, "at" | "cancelledAt"> & { readonly number: number };

/** The changes of the feed that follow an order, besides its returns and its cancellation. */
export type OrderEvent =
  | { readonly kind: "order-fulfilled"; readonly fulfillment: OfOrder<Fulfillment> }
  | { readonly kind: "fulfillment-cancelled"; readonly fulfillment: OfOrder<Pick<Fulfillment, "id">> }
  | { readonly kind: "order-refunded"; readonly refund: OfOrder<OrderRefund> }
  /** `metadata` is all that the order has now. */
  | { readonly kind: "order-changed"; readonly changed: OfOrder<{ readonly metadata: Metadata }> };
