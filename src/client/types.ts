/**
 * The types of the client's arguments and results. Amounts of money are in minor units, such as cents. Fields that a
 * reply lacks are `undefined`.
 */

import type { components } from "./api.generated.ts";

type Api = components["schemas"];

/** Makes all fields of a reply's schema required, except those named in `Optional`. */
type ParsedReply<Reply, Optional extends keyof Reply = never> = {
  readonly [Name in keyof Required<Reply> as Exclude<Name, Optional>]: Reply[Name];
} & Partial<Pick<Reply, Optional>>;

/** Fields that the client omits: inexact decimal amounts, and top-level copies of an order's only line. */
type RedundantField = "price" | "total" | "name" | "quantity";

export type Side = "buy" | "sell";

/**
 * Facts about a reply besides its body. `startNs` and `endNs` are times of the client's monotonic clock and include
 * all attempts.
 */
export interface ReplyFacts {
  readonly status: number;
  /** `Bazaar-Position`: the position of the order, of the item's last change, or of the state that a list shows. */
  readonly position: number | undefined;
  /** Whether this is the stored reply to an earlier request with the same key. */
  readonly replayed: boolean;
  readonly cache: string | undefined;
  /** How old the data may be. Set only for reads that may be stale. */
  readonly ageMs: number | undefined;
  readonly startNs: number;
  readonly endNs: number;
  readonly attempts: number;
}

/** An item's stock fields. A service that knows locations sends `unitsSold`, unless it hides sales figures. */
type StockFields =
  | "unitsSold"
  | "hidden"
  | "requiresShipping"
  | "coversBundles"
  | "committed"
  | "onHand"
  | "product"
  | "options"
  | "productTerms"
  | "uses"
  | "ownQuantity"
  | "locations";

export interface Item extends Omit<ParsedReply<Api["Item"], StockFields>, "price" | "retired" | "volume"> {
  /** Units that all orders have traded. 0 if sales figures are hidden from the caller. */
  readonly volume: number;
  /** A retired item cannot be ordered, and is missing from lists. */
  readonly retired: boolean;
}

export interface OrderLine extends Omit<Api["OrderLine"], "price"> {}

export interface OrderReturn
  extends ParsedReply<
    Api["OrderReturn"],
    "location" | "refundMinor" | "exchangedFor" | "refundId" | "breakdown" | "reversedAt"
  > {}

type OrderDetails =
  | "adjustments"
  | "grandTotalMinor"
  | "refundMinor"
  | "refundId"
  | "refundBreakdown"
  | "refundReversedAt"
  | "refundedMinor"
  | "refunds"
  | "metadata"
  | "holdReference"
  | "exchange"
  | "fulfillment"
  | "fulfillments";

export interface Order
  extends Omit<
    ParsedReply<Api["Order"], "hold" | OrderDetails>,
    RedundantField | "order_number" | "type" | "status" | "lines" | "returns"
  > {
  readonly side: Side;
  /** What was paid: the goods and the adjustments. */
  readonly grandTotalMinor: number;
  /** The sum over returns, refunds and the cancellation, less reversals. Always 0 from a service of version 0.3. */
  readonly refundedMinor: number;
  readonly status: string;
  readonly lines: readonly OrderLine[];
  /** Units that were taken back, without those of a cancellation. */
  readonly returns: readonly OrderReturn[];
  /**
   * Set only in the reply to a new order, and only if the market has a token. With the secret, a client without the
   * token can read the order's customer and reference.
   */
  readonly secret: string | undefined;
}

/** Units that are reserved for a buyer. `version` is absent if the service cannot change the lines of a hold. */
export interface Hold
  extends Omit<
    ParsedReply<Api["Hold"], "version" | "offer" | "settled" | "refundDue" | "metadata">,
    RedundantField | "status" | "lines"
  > {
  /** `active`, `confirmed`, `released` or `expired`. */
  readonly status: string;
  readonly lines: readonly OrderLine[];
}

/** A sale with a waiting room. */
export type Sale = Omit<Api["Sale"], "available" | "held" | "waiting"> & {
  /** This count and `buyers` are 0 if sales figures are hidden from the caller. */
  readonly admitted: number;
  readonly buyers: number;
};

/** A customer's request for an item that is sold out. */
export type WaitingListEntry = Api["WaitingListEntry"];

/** Identifies an item by its name, id or sku. */
export type ItemName = string | number | { readonly sku: string };

/** One line of an order. The item is identified by its name, id or sku. */
export type LineWish = AnyOf<Api["LineToBuy"] | Api["LineToSell"]> & { readonly quantity: number };

/** An order to be placed: of one item, identified by name or sku, or with several lines. */
export type OrderWish = Wish<Api["NewOrder"], LineWish>;

/** Units to be held. `expiresIn`: for how many seconds; by default 600, or as long as the market allows. */
export type HoldWish = Wish<Api["NewHold"], Omit<LineWish, "minPriceMinor">>;

/** Units of a sale need the `ticket` with which its queue has admitted this customer. */
interface WithTicket {
  readonly ticket?: string | undefined;
}

/** Merges the variants of a request body into one type whose fields are all optional. */
type AnyOf<Forms> = {
  readonly [Name in Forms extends unknown ? keyof Forms : never]?: Forms extends unknown
    ? Required<Forms>[Name & keyof Forms]
    : never;
};

/** This type is looser than the API's schema: the service checks which price limit is valid for which `type`. */
type Wish<Forms, Line> = Omit<AnyOf<Forms>, "lines" | "ticket"> &
  WithTicket &
  (
    | (({ readonly name: string } | { readonly sku: string }) & { readonly quantity: number })
    | { readonly lines: readonly Line[] }
  );

/** The `version` that you expect the hold to have. If it differs, the request is refused with `hold-changed`. */
interface KnownVersion {
  readonly version?: number | undefined;
}

/** The complete new list of a hold's lines. */
export interface HoldChange extends KnownVersion, WithTicket {
  readonly lines: readonly Omit<LineWish, "minPriceMinor">[];
}

/** The expected state of the hold, and a `reference` for the order that replaces the hold's reference. */
export interface Confirmation extends Omit<Api["Confirmation"], "version">, KnownVersion {}

/** Selects the holds that match all given conditions. It needs `customer`, `name` or `ids`. */
export type HoldRelease = Api["HoldRelease"];

/** An item to be added. It needs `quantity`, `locations` or `uses`. */
type ItemToAdd = { readonly [Name in keyof Api["NewItem"]]: NonNullable<Api["NewItem"][Name]> };

/** An item to be added with a `quantity`. */
export type NewItem = ItemToAdd & { readonly quantity: number };

/** An item to be added with units at several `locations`, or without its own stock if it `uses` other items. */
export type NewItemWithoutQuantity = Omit<ItemToAdd, "quantity" | "location"> &
  (Required<Pick<ItemToAdd, "locations">> | Required<Pick<ItemToAdd, "uses">>);

/** Changes to an item. Fields that are left out stay unchanged, and `null` removes a term. */
export type ItemChange = Api["ItemChange"];

/** The terms that the variants of a product share. */
export type Product = Api["Product"];

/** Fields that are left out stay unchanged, and `null` removes a term. */
export type ProductChange = Api["ProductChange"];

/** A place where units are, such as a warehouse. */
export type StockLocation = Api["Location"];

export type NewLocation = Api["NewLocation"];

/** Units that were moved between two locations. */
export type Transfer = Api["Transfer"];

/** Free units to be moved. */
export type TransferWish = Api["NewTransfer"];

/** The service refused the request, which had no effect. */
export interface Refused {
  readonly kind: "refused";
  readonly reason: string;
  readonly message: string;
  readonly status: number;
  /** The available quantity, if the stock was too low. With `usedBy`, this is the used item's quantity. */
  readonly available: number | undefined;
  /** The current price, if the refusal is about the price. */
  readonly priceMinor: number | undefined;
  /** The order that the request is about, or that the hold has become. */
  readonly order: number | undefined;
  /** The longest possible hold in seconds, if the requested hold was too long. */
  readonly secondsLeft: number | undefined;
  /** The item that the refusal is about. */
  readonly name?: string;
  /** The product whose limit was reached, or that does not exist. */
  readonly product?: string;
  /** Set for `insufficient-stock`: the ordered bundle, if `name` is one of its components. */
  readonly usedBy?: string;
  /** Set for `insufficient-stock`: units that are held for others, and may come back. */
  readonly held?: number;
  /** The location that does not exist, does not sell, or exists already. */
  readonly location?: string;
  /** Set for `hold-changed`: the hold's present version. */
  readonly version?: number;
  /** Set for `hold-changed`: the hold's present total. */
  readonly totalMinor?: number;
  /** Set for `hold-changed`: the hold's present total, including adjustments. */
  readonly grandTotalMinor?: number;
  /** Set for `difference-changed`: what the exchange would cost. */
  readonly differenceMinor?: number;
  /** The index of the order's line, from 0, if the refusal is about shipped units. */
  readonly line?: number;
  /** Set for `return-ambiguous`: the line's units that were shipped, and those that were not. */
  readonly fulfilled?: number;
  readonly unfulfilled?: number;
  /** The sale that the refusal is about. */
  readonly sale?: string;
  /** Set for `not-admitted`: `no-ticket`, `other-customer`, `waiting`, `missed` or `used`. */
  readonly why?: string;
  /** Set for `refund-due`: why the units could not be taken again. */
  readonly cause?: string;
  /** Set for `buyer-limit`: `units`, `seconds` or `items`. */
  readonly limit?: string;
  /** Set for `buyer-limit`: the time until the limit resets. */
  readonly retryAfterMs?: number;
}

/** Fields of the result of every change. */
export interface Concluded {
  /** The change's `Idempotency-Key`. */
  readonly key: string;
  readonly facts: ReplyFacts;
}

export interface Placed {
  readonly kind: "placed";
  readonly order: Order;
}

export type OrderResult = (Placed | Refused) & Concluded;

export type BatchResult = (
  | { readonly kind: "batch"; readonly results: readonly (Placed | Refused)[] }
  | Refused
) &
  Concluded;

/** `hold` shows the state after the change. */
export type HoldResult = ({ readonly kind: "held"; readonly hold: Hold } | Refused) & Concluded;

export type ReleaseResult = ({ readonly kind: "released"; readonly hold: Hold } | Refused) & Concluded;

/** `released` counts the released holds. If `remaining` is above 0, call again with a new key. */
export type ReleaseManyResult = (
  | { readonly kind: "released"; readonly released: number; readonly remaining: number }
  | Refused
) &
  Concluded;

/** `product` shows the state after the change. */
export type ProductChangeResult = ({ readonly kind: "changed"; readonly product: Product } | Refused) &
  Concluded;

export type LocationResult = ({ readonly kind: "added"; readonly location: StockLocation } | Refused) &
  Concluded;

export type TransferResult = ({ readonly kind: "transferred"; readonly transfer: Transfer } | Refused) &
  Concluded;

export type Cancellation = Pick<Api["NewReturn"], "note" | "restock">;

/** `order` shows the state after the cancellation. */
export type CancelResult = ({ readonly kind: "cancelled"; readonly order: Order } | Refused) & Concluded;

/** Units of an order to be taken back. */
export type ReturnWish = Api["NewReturn"];

/** `order` shows the state after the return. */
export type ReturnResult = ({ readonly kind: "returned"; readonly order: Order } | Refused) & Concluded;

export interface Webhook extends Pick<ParsedReply<Api["Webhook"]>, "id" | "url" | "delivered" | "error"> {
  /** `active`, `failing` or `failed`. */
  readonly status: string;
  /** The signing secret. It appears only in the results of `addWebhook` and `rotateWebhook`. */
  readonly secret: string | undefined;
  /** Until when the previous secret also signs deliveries after a rotation. */
  readonly overlapEndsAt?: string;
}

export type WebhookResult = ({ readonly kind: "changed"; readonly webhook: Webhook } | Refused) & Concluded;

/** A key with which a program calls the market. */
export type ApiKey = Api["Key"];

export type Scope = ApiKey["scopes"][number];

/** A key to be added. */
export type NewApiKey = Api["NewKey"];

/** Only this result has the `secret`. As in every result, `key` is the `Idempotency-Key`. */
export type NewApiKeyResult = (
  | { readonly kind: "added"; readonly apiKey: ApiKey; readonly secret: string }
  | Refused
) &
  Concluded;

/** `apiKey` shows the state after the change. */
export type ApiKeyResult = ({ readonly kind: "changed"; readonly apiKey: ApiKey } | Refused) & Concluded;

/** The access mode, and the limits for buyers and anonymous callers. */
export type Access = Api["Access"];

/** Fields that are left out stay unchanged. */
export type AccessChange = Api["AccessChange"];

/** `access` shows the state after the change. */
export type AccessResult = ({ readonly kind: "changed"; readonly access: Access } | Refused) & Concluded;

/** Who made a change: a key, or a buyer whose token that key has signed. */
export type Actor = ParsedReply<Api["Actor"]>;

export interface ImportOptions {
  /** Only say what would change, and list every problem. */
  readonly dryRun?: boolean;
  /** Quantities replace the stock of existing items. */
  readonly setStock?: boolean;
  /** What to do with rows that look like items with corrected titles (docs/files.md). Default: the market's `--import-similar`. */
  readonly similar?: "warn" | "ask" | "same" | "new";
  /** The decimal separator, if it cannot be detected from the file. */
  readonly decimal?: "comma" | "point";
  /** Maps columns to the file's headings, such as `{ price: "Regular price" }`. `""` means that the file lacks the column. */
  readonly columns?: Readonly<Record<string, string>>;
  /** The stock location for rows that do not name one. */
  readonly location?: string;
  /** The sheet that contains the items, if the workbook has several candidates. */
  readonly sheet?: string;
  /** The encoding of a file that is given as bytes, such as `windows-1250`. Set it if the encoding cannot be recognised. */
  readonly encoding?: string;
  /** Why the stock changes. The feed shows it. */
  readonly note?: string;
}

/** The numbers of items that were, or would be, added, changed and left as they are. */
export interface Imported
  extends Pick<Api["Imported"], "added" | "changed" | "unchanged" | "ignoredColumns">,
    Partial<Pick<Api["Imported"], "format" | "sheet" | "skipped" | "addedLocations">> {
  /** The problems that a dry run found. A real import refuses a file with problems. */
  readonly problems: readonly ParsedReply<Api["FileProblem"]>[];
  /** Up to 100 warnings about rows that are imported but may be mistakes, such as new items without stock. */
  readonly warnings: readonly ParsedReply<Api["FileWarning"]>[];
}

export type ImportResult = ((Imported & { readonly kind: "imported" }) | Refused) & Concluded;

/**
 * `orders` counts the orders from which the customer was erased. `unshipped` lists the numbers of those that still have
 * units to ship, if any.
 */
export type ForgetResult = (
  | { readonly kind: "forgotten"; readonly orders: number; readonly unshipped?: readonly number[] }
  | Refused
) &
  Concluded;

/** `item` shows the state after the change. */
export type ItemChangeResult = ({ readonly kind: "changed"; readonly item: Item } | Refused) & Concluded;

export type ItemResult =
  | { readonly kind: "found"; readonly item: Item; readonly facts: ReplyFacts }
  | { readonly kind: "missing"; readonly facts: ReplyFacts };

export type OrderQueryResult =
  | { readonly kind: "found"; readonly order: Order; readonly facts: ReplyFacts }
  | { readonly kind: "missing"; readonly facts: ReplyFacts };

/** `changes` lists the order's creation and all its later changes, oldest first. */
export type OrderHistoryResult =
  | { readonly kind: "found"; readonly changes: readonly Change[]; readonly facts: ReplyFacts }
  | { readonly kind: "missing"; readonly facts: ReplyFacts };

export type HoldQueryResult =
  | { readonly kind: "found"; readonly hold: Hold; readonly facts: ReplyFacts }
  | { readonly kind: "missing"; readonly facts: ReplyFacts };

export type ProductResult =
  | { readonly kind: "found"; readonly product: Product; readonly facts: ReplyFacts }
  | { readonly kind: "missing"; readonly facts: ReplyFacts };

/** Selects the items of a list. */
export interface ItemFilter {
  readonly topic?: string;
  /** Selects only the variants of this product. */
  readonly product?: string;
  /** Text that the name or title must contain. */
  readonly q?: string;
  /** `stock` sorts by lowest stock first, and `sales` by highest sales first. The default is `id`. */
  readonly sort?: "id" | "name" | "stock" | "sales";
  /** Selects only items of which at most this many units can be bought. */
  readonly maxQuantity?: number;
  /** Selects retired items instead of active items. */
  readonly retired?: boolean;
  /** The size of a page, from 1 to 1,000; default 100. */
  readonly limit?: number;
}

/** Selects the orders of a list. */
export interface OrderFilter {
  /** Selects only orders of the item with this name. */
  readonly name?: string;
  /** Works like `name`, but also selects orders of bundles that took units of the item. Requires the scope `read`. */
  readonly uses?: string;
  /** Narrows `uses` to orders that still have units which were sold while the item did not require shipping. */
  readonly shippingMissed?: boolean;
  readonly customer?: string;
  readonly reference?: string;
  /** Selects only orders with a higher number. */
  readonly after?: number;
  /** Selects only orders with a lower number. The `next` of a page gives the following page. */
  readonly before?: number | string;
  /** Selects only orders from this time on, such as `2027-03-01T09:00:00Z`. */
  readonly since?: string;
  /** Selects only orders before this time. */
  readonly until?: string;
  readonly status?: "filled" | "cancelled";
  /** `unfulfilled`, `partial` or `fulfilled`, or several with commas between them. */
  readonly fulfillment?: string;
  /** Text in the customer, a reference, an item's name, metadata or tracking. A page may be empty and still have a `next`. */
  readonly q?: string;
  readonly limit?: number;
}

/** Selects the active holds of a list. */
export interface HoldFilter {
  readonly customer?: string;
  /** Selects only holds with units of the item with this name, also through `uses`. */
  readonly name?: string;
  /** The size of a page, from 1 to 1,000; default 100. */
  readonly limit?: number;
}

/** Selects changes of the market. */
export interface ChangeFilter {
  /** Selects only changes after this position. The `next` of a page gives the following page. */
  readonly after?: number | string;
  /** Selects only changes that moved the stock of the item with this name. */
  readonly name?: string;
  /** The size of a page, from 1 to 1,000; default 100. */
  readonly limit?: number;
  /** If there is nothing yet, wait for the next change for this many seconds, at most 30. */
  readonly wait?: number;
}

export interface Page {
  /** Pass this as `after` for the next page of items, holds or entries, or as `before` for orders. `undefined`: this is the last page. */
  readonly next: string | undefined;
  readonly facts: ReplyFacts;
}

export interface ItemsPage extends Page {
  readonly items: readonly Item[];
}

export interface OrdersPage extends Page {
  readonly orders: readonly Order[];
}

export interface HoldsPage extends Page {
  readonly holds: readonly Hold[];
}

/** How a change moved the stock of one item at one location. Units are added, or removed if negative. */
export interface StockMovement extends Omit<Api["StockMovement"], "held"> {
  readonly held: number;
}

/** A change of the market. */
export type Change = {
  /** A stable id, by which a program recognises a change that it has already read. */
  readonly id: string;
  /** The position in the log. One request can cause several changes, all at the same position. */
  readonly position: number;
  readonly at: string;
  readonly stock: readonly StockMovement[];
  /** Absent if an anonymous caller or the market itself made the change. */
  readonly by?: Actor;
  readonly note?: string;
} & (
  | { readonly kind: "order-placed" | "order-cancelled"; readonly order: Order }
  | OrderEvent
  | { readonly kind: "change-carried"; readonly original: CarriedChange }
  | {
      readonly kind: "units-returned";
      readonly returned: Omit<OrderReturn, "at"> & { readonly number: number };
    }
  /** `item` shows the state after the change. `counted`: the change was a count of the shelf. */
  | { readonly kind: "item-added" | "item-changed"; readonly item: Item; readonly counted?: boolean }
  | { readonly kind: "item-restocked" | "units-written-off" | "units-rebooked" }
  | { readonly kind: "product-changed"; readonly product: Product }
  | { readonly kind: "location-added"; readonly location: StockLocation }
  | { readonly kind: "units-transferred"; readonly transfer: Transfer }
  | { readonly kind: "hold-made" | "hold-changed" | "hold-extended" | "hold-ended"; readonly hold: Hold }
  /** `hold-offered`: units were held for a customer of a waiting list. `hold-retaken`: a late payment took them again. */
  | { readonly kind: "hold-offered" | "hold-retaken"; readonly hold: Hold }
  /** A payment came after its hold had ended, and the units could not be taken again. */
  | { readonly kind: "refund-due"; readonly hold: Hold; readonly cause: string }
  /** Any other payment that must be refunded. `reference` is empty if its customer was erased. */
  | {
      readonly kind: "payment-refused";
      readonly hold: Hold;
      readonly cause: string;
      readonly reference: string;
    }
  | { readonly kind: "sale-changed"; readonly sale: Sale }
  | { readonly kind: "offers-changed"; readonly offers: Api["OfferState"] }
  | {
      readonly kind: "waiting-list-joined" | "waiting-list-changed" | "waiting-list-left";
      readonly entry: WaitingListEntry;
    }
  /** Lists where the customer was erased: orders by their numbers, and hold changes by their positions. */
  | {
      readonly kind: "customer-erased";
      readonly orders: readonly number[];
      readonly changes: readonly number[];
    }
  | { readonly kind: "key-added" | "key-changed"; readonly key: ApiKey }
  | { readonly kind: "access-changed"; readonly access: Access }
  /** A kind that only later versions of this client know. */
  | { readonly kind: "other" }
);

export interface ChangesPage {
  /** The page's changes, oldest first. */
  readonly changes: readonly Change[];
  /** Pass this as `after` to read the following changes, including future ones. */
  readonly next: string;
  readonly facts: ReplyFacts;
}

export interface Leader {
  readonly leader: string;
  readonly id: number;
  readonly port: number | undefined;
  readonly term: number | undefined;
}

export interface ClusterProcess {
  readonly name: string;
  readonly role: string;
  readonly up: boolean;
  readonly [fact: string]: unknown;
}

export interface Cluster {
  readonly market: string;
  readonly leader: string | undefined;
  readonly processes: readonly ClusterProcess[];
  readonly [fact: string]: unknown;
}

/** Counts of requests and retries. */
export interface ClientCounters {
  requests: number;
  /** Retries because the connection was lost, refused or silent. */
  retriesLost: number;
  retries503: number;
  retries504: number;
  /** Retries because the service was overloaded, or this client sent too many requests. */
  retries429: number;
  /** Retries of changes, for any of these reasons. */
  ordersResent: number;
}

type OfOrder<Event> = Omit<Event, "at" | "cancelledAt"> & { readonly number: number };

type Reversal = OfOrder<{ readonly refundId: number; readonly refundMinor: number }>;

/** A change of an order that a restore has reapplied. The shop has already paid or shipped it, and must not do so again. */
interface CarriedChange {
  /** The position at which an earlier market made the change. */
  readonly position: number;
  readonly kind: string;
  /** The order's number. */
  readonly number: number;
  readonly order?: Order;
  readonly returned?: OfOrder<OrderReturn>;
  readonly refund?: OfOrder<Api["OrderRefund"]>;
  readonly reversal?: Reversal;
  readonly fulfillment?: OfOrder<Partial<Api["Fulfillment"]>>;
}

/** The changes of the feed that follow an order, besides its returns and its cancellation. */
export type OrderEvent =
  | { readonly kind: "order-fulfilled"; readonly fulfillment: OfOrder<Api["Fulfillment"]> }
  | { readonly kind: "fulfillment-cancelled"; readonly fulfillment: OfOrder<Pick<Api["Fulfillment"], "id">> }
  | {
      readonly kind: "tracking-changed";
      readonly fulfillment: OfOrder<Pick<Api["Fulfillment"], "id" | "tracking">>;
    }
  | { readonly kind: "order-refunded"; readonly refund: OfOrder<Api["OrderRefund"]> }
  | { readonly kind: "refund-reversed"; readonly reversal: Reversal }
  /** `metadata` is the order's complete metadata after the change. */
  | {
      readonly kind: "order-changed";
      readonly changed: OfOrder<{ readonly metadata: Readonly<Record<string, string>> }>;
    };
