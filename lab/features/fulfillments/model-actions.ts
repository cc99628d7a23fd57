/** The items of the simulated mail-order shop, and the types of its actions and of the market's replies. */

interface ShopItem {
  readonly priceMinor: number;
  /** The initial units, by location. */
  readonly stock?: Readonly<Record<string, number>>;
  /**
   * Set for a bundle: the component item, and how many of its units one bundle contains. A bundle has no stock of its
   * own.
   */
  readonly uses?: { readonly name: ShopItemName; readonly units: number };
  /** The item leaves the shelf when it is sold, and is never shipped. */
  readonly isHandedOver?: true;
  /** The limit per customer, which also counts units in bundles. */
  readonly maxPerCustomer?: number;
}

export const regularItemNames = ["Hoodie-M", "Hoodie-L", "Twin-pack", "Voucher"] as const;
/** An order line for one badge. Badges start sold out, so they are mostly sold through their waiting list. */
export const badgeLine = { name: "Badge", quantity: 1 } as const;
export const shopItemNames = [...regularItemNames, badgeLine.name] as const;
export type ShopItemName = (typeof shopItemNames)[number];

export const shopItems: Readonly<Record<ShopItemName, ShopItem>> = {
  "Hoodie-M": { priceMinor: 2_499, stock: { default: 7, annex: 12 }, maxPerCustomer: 8 },
  "Hoodie-L": { priceMinor: 2_701, stock: { default: 2, annex: 8 } },
  "Twin-pack": { priceMinor: 4_333, uses: { name: "Hoodie-M", units: 2 } },
  Voucher: { priceMinor: 1_000, stock: { default: 40 }, isHandedOver: true },
  Badge: { priceMinor: 1_500, stock: { default: 0 }, isHandedOver: true },
};

/** The rules that decided an action. During a rolling upgrade, the market still has the `old` ones, of release 2.0. */
export type RulesInForce = "old" | "new";

export interface Line {
  readonly name: ShopItemName;
  readonly quantity: number;
}

/** The tax on shipping has its own label, so that a breakdown tells how much money was for shipping. */
export const postageTaxLabel = "VAT on postage";

export interface Adjustment {
  readonly kind: "shipping" | "fee" | "tax" | "discount";
  readonly amountMinor: number;
  readonly line?: number;
  readonly included?: true;
  readonly label?: string;
  readonly of?: "shipping";
}

export interface RefundTarget {
  readonly of?: "goods" | "shipping" | "fee";
  readonly line?: number;
}

/** What a request says about how the buyer gets a refund. */
export interface PaymentMark {
  readonly paidElsewhere?: boolean;
  readonly reference?: string;
}

export interface Correction extends PaymentMark {
  readonly refundMinor?: number;
  readonly target?: RefundTarget;
  readonly freedPaidElsewhere?: boolean;
  readonly reallocate?: true;
}

export interface Basket {
  readonly customer: string;
  readonly lines: readonly Line[];
  readonly adjustments?: readonly Adjustment[];
  readonly metadata?: Readonly<Record<string, string>>;
}

export interface LineUnits {
  readonly line: number;
  readonly quantity: number;
  readonly fulfilled?: boolean;
}

export interface Return {
  readonly lines: readonly LineUnits[];
  readonly restock: boolean;
  readonly location?: string;
  readonly refundMinor?: number;
}

export interface Shipment {
  readonly tracking: string;
  readonly lines?: readonly LineUnits[];
  readonly location?: string;
}

/** A row of an imported table of parcels. It ships one unit of line `line` of order `number`. */
export interface ParcelRow {
  readonly number: number;
  readonly tracking: string;
  readonly line: number;
}

export type OrderAction = { readonly number: number; readonly ifRevision?: number } & Readonly<
  | ({ kind: "ship" } & Shipment)
  | { kind: "track"; id: number; tracking: string | null }
  | { kind: "undo"; id: number }
  | { kind: "return"; back: Return; mark: PaymentMark }
  | { kind: "exchange"; back: Return; basket: Basket; offer?: string }
  | { kind: "refund"; refundMinor: number; target: RefundTarget; mark: PaymentMark }
  | { kind: "correct"; refundId: number; correction: Correction }
  | { kind: "cancel"; mark: PaymentMark }
  | { kind: "edit"; metadata: Readonly<Record<string, string | null>> }
>;

export type Action =
  | OrderAction
  | Readonly<
      | { kind: "order"; basket: Basket }
      | { kind: "hold"; basket: Basket }
      | { kind: "pay"; hold: string; basket: Basket }
      | { kind: "wait"; customer: string }
      | { kind: "deliver" }
      | { kind: "count"; name: ShopItemName; location: string; onHand: number; expected: number }
    >;

interface SourceLocations {
  readonly from?: readonly { readonly location: string; readonly quantity: number }[];
}

export interface ReplyLine extends Line, SourceLocations {
  readonly uses?: readonly SourceLocations[];
  readonly unfulfilled?: number;
  readonly fulfilled?: number;
}

export interface ReplyTax {
  readonly label?: string;
  readonly included?: boolean;
  readonly amountMinor: number;
}

export interface Breakdown
  extends Readonly<Record<`${"goods" | "discount" | "shipping" | "fee"}Minor`, number>> {
  readonly taxes: readonly ReplyTax[];
}

interface ReplyRefund {
  readonly refundId: number;
  readonly refundMinor: number;
  readonly breakdown: Breakdown;
  readonly paidElsewhere?: true;
  readonly reversedAt?: string;
  readonly freedBy?: number;
}

/**
 * The fields of the market's replies that the model reads. An order has a `number`; a hold or a waiting-list entry has
 * an `id`.
 */
export interface ReplyData {
  readonly number: number;
  readonly id: string;
  readonly lines: readonly ReplyLine[];
  readonly totalMinor: number;
  readonly grandTotalMinor?: number;
  readonly refundMinor?: number;
  readonly refundedMinor?: number;
  readonly returns?: readonly ReplyRefund[];
  readonly refunds?: readonly ReplyRefund[];
  readonly refundId?: number;
  readonly refundBreakdown?: Breakdown;
  readonly refundPaidElsewhere?: true;
  readonly refundReversedAt?: string;
  readonly paidElsewhereMinor?: number;
  readonly returnableMinor?: readonly number[];
  readonly owedMinor?: number;
  readonly misallocated?: readonly { readonly refundId: number }[];
  readonly reference?: string;
  readonly paid?: string;
  readonly exchange?: { readonly differenceMinor: number };
  readonly fulfillment?: string;
  readonly fulfillments?: readonly { readonly tracking?: string }[];
  readonly metadata?: object;
  readonly revision?: number;
}

export const sum = (values: readonly number[]): number => values.reduce((all, value) => all + value, 0);
