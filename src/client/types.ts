/**
 * The types of the client's arguments and results. Amounts of money are in minor units, such as cents. Fields that a
 * reply lacks are `undefined`.
 */

import type { components } from "./api.generated.ts";
import type { optionalOfItem, optionalOfOrder } from "./parsers.generated.ts";

type Api = components["schemas"];

/** Makes all fields of a reply's schema required, except those named in `Optional`. */
type ParsedReply<Reply, Optional extends keyof Reply = never> = {
  readonly [Name in keyof Required<Reply> as Exclude<Name, Optional>]: Reply[Name];
} & Partial<Pick<Reply, Optional>>;

/**
 * The reply fields that the client omits from its results. `price` and `total` are inexact decimal versions of other
 * amounts. `name` and `quantity` repeat the fields of an order's only line.
 */
type RedundantField = "price" | "total" | "name" | "quantity";

export type Side = "buy" | "sell";

/**
 * A reply's metadata: its status, headers and timing. `startNs` and `endNs` are times of the client's monotonic clock,
 * and span all attempts.
 */
export interface ReplyFacts {
  readonly status: number;
  /**
   * The reply's `Bazaar-Position` header, a log position. For an order, it is where the order was placed. For an item,
   * it is the item's last change. For a list, it is the state that the list shows.
   */
  readonly position: number | undefined;
  /** Whether this is the stored reply to an earlier request with the same idempotency key. */
  readonly replayed: boolean;
  readonly cache: string | undefined;
  /** How old the data may be. Set only for reads that may be stale. */
  readonly ageMs: number | undefined;
  readonly startNs: number;
  readonly endNs: number;
  readonly attempts: number;
}

/**
 * The fields of an item that a reply may lack. `unitsSold` is missing only if the service is too old to support
 * locations, or hides sales figures.
 */
type OptionalItemField = keyof typeof optionalOfItem;

export interface Item
  extends Omit<ParsedReply<Api["Item"], OptionalItemField>, "price" | "retired" | "volume"> {
  /** The total number of units in all orders of this item. 0 if sales figures are hidden from the caller. */
  readonly volume: number;
  /** A retired item cannot be ordered, and is missing from lists. */
  readonly retired: boolean;
}

export interface OrderLine extends Omit<Api["OrderLine"], "price"> {}

export interface OrderReturn extends Readonly<Api["OrderReturn"]> {}

/** The fields of an order that the client omits if the reply does. */
type OrderDetails = keyof typeof optionalOfOrder;

export interface Order
  extends Omit<
    ParsedReply<Api["Order"], OrderDetails>,
    RedundantField | "order_number" | "type" | "status" | "lines" | "returns"
  > {
  readonly side: Side;
  /** The amount paid: the goods plus adjustments such as shipping, tax and discounts. */
  readonly grandTotalMinor: number;
  /**
   * The total refunded through returns, refunds and the cancellation, minus reversed refunds.
   */
  readonly refundedMinor: number;
  readonly status: string;
  readonly lines: readonly OrderLine[];
  /** The order's returns. Units that came back through a cancellation are not listed. */
  readonly returns: readonly OrderReturn[];
  /**
   * A secret that lets a client read this order's customer and reference without the market's access token. It is set
   * only in the reply to a new order, and only if the market is configured with such a token.
   */
  readonly secret: string | undefined;
}

/** Units that are reserved for a buyer. */
export interface Hold
  extends Omit<
    ParsedReply<Api["Hold"], "offer" | "settled" | "refundDue" | "metadata">,
    RedundantField | "status" | "lines"
  > {
  /** `active`, `confirmed`, `released` or `expired`. */
  readonly status: string;
  readonly lines: readonly OrderLine[];
}

/** A sale with a waiting room. */
export type Sale = Omit<Api["Sale"], "available" | "held" | "waiting"> & {
  /** The number of buyers admitted so far. This and `buyers` are 0 if sales figures are hidden from the caller. */
  readonly admitted: number;
  readonly buyers: number;
};

/** A customer's entry on the waiting list for an item that is sold out. */
export type WaitingListEntry = Api["WaitingListEntry"];

/** Identifies an item by its name, id or sku. */
export type ItemName = string | number | { readonly sku: string };

/** One line of an order. The item is identified by its name, id or sku. */
export type LineWish = MergedVariants<Api["LineToBuy"] | Api["LineToSell"]> & { readonly quantity: number };

/** An order to be placed: of one item, identified by name or sku, or with several lines. */
export type OrderWish = OrderRequestBody<Api["NewOrder"], LineWish>;

/**
 * A request to reserve units. `expiresIn` is the hold's duration in seconds: by default 600, or the market's maximum if
 * that is less.
 */
export type HoldWish = OrderRequestBody<Api["NewHold"], Omit<LineWish, "minPriceMinor">>;

/** To buy items that are in a sale, a request needs the `ticket` with which the sale's queue admitted this customer. */
interface WithTicket {
  readonly ticket?: string | undefined;
}

/** Merges the variants of a request body into one type whose fields are all optional. */
type MergedVariants<Forms> = {
  readonly [Name in Forms extends unknown ? keyof Forms : never]?: Forms extends unknown
    ? Required<Forms>[Name & keyof Forms]
    : never;
};

/**
 * The body of a request for an order or hold: one item with its quantity, or several lines. It is looser than the API's
 * schema, so only the service checks that a price limit fits the order's `type`.
 */
type OrderRequestBody<Forms, Line> = Omit<MergedVariants<Forms>, "lines" | "ticket"> &
  WithTicket &
  (
    | (({ readonly name: string } | { readonly sku: string }) & { readonly quantity: number })
    | { readonly lines: readonly Line[] }
  );

/** The `version` that you expect the hold to have. If it differs, the request is refused with `hold-changed`. */
interface KnownVersion {
  readonly version?: number | undefined;
}

/** A request to change a hold. `lines` replaces all of the hold's lines. */
export interface HoldChange extends KnownVersion, WithTicket {
  readonly lines: readonly Omit<LineWish, "minPriceMinor">[];
}

/**
 * The options for confirming a hold. You can state what you expect of the hold, such as its version or total. You can
 * also give the order a `reference`, which replaces the hold's reference.
 */
export interface Confirmation extends Omit<Api["Confirmation"], "version">, KnownVersion {}

/** Selects the holds to release: those that match all given conditions. It needs `customer`, `name` or `ids`. */
export type HoldRelease = Api["HoldRelease"];

/** An item to be added. It needs `quantity`, `locations` or `uses`. */
type ItemToAdd = { readonly [Name in keyof Api["NewItem"]]: NonNullable<Api["NewItem"][Name]> };

/** The request body for adding an item whose initial stock is given as a single `quantity`. */
export type NewItem = ItemToAdd & { readonly quantity: number };

/**
 * The request body for adding an item without a single `quantity`. Either `locations` gives its stock at each location,
 * or the item `uses` the stock of other items.
 */
export type NewItemWithoutQuantity = Omit<ItemToAdd, "quantity" | "location"> &
  (Required<Pick<ItemToAdd, "locations">> | Required<Pick<ItemToAdd, "uses">>);

/**
 * Changes to an item. Fields that are left out stay unchanged, and `null` removes a term of sale, such as a purchase
 * limit.
 */
export type ItemChange = Api["ItemChange"];

/** A product, with the terms of sale (limits and sale dates) that its variants share. */
export type Product = Api["Product"];

/**
 * Changes to a product. Fields that are left out stay unchanged, and `null` removes a term of sale, such as a purchase
 * limit.
 */
export type ProductChange = Api["ProductChange"];

/** A place where units are, such as a warehouse. */
export type StockLocation = Api["Location"];

export type NewLocation = Api["NewLocation"];

/** Units that were moved between two locations. */
export type Transfer = Api["Transfer"];

/** A request to move available units to another location. */
export type TransferWish = Api["NewTransfer"];

/** The service refused the request, which had no effect. */
export interface Refused {
  readonly kind: "refused";
  readonly reason: string;
  readonly message: string;
  /** `message` without its advice on HTTP, such as to use a new key. Absent if it has no such advice. */
  readonly plainMessage?: string;
  readonly status: number;
  /**
   * The available quantity, if the stock was too low. If `usedBy` is set, this is the quantity of the bundle's
   * component.
   */
  readonly available: number | undefined;
  /** The item's current price, if the refusal is about the price. */
  readonly priceMinor: number | undefined;
  /**
   * The number of the order that the refused request named. If the request named a hold that has already been
   * confirmed, the number of the resulting order.
   */
  readonly order: number | undefined;
  /** The longest hold duration allowed, in seconds. Set if the requested duration was too long. */
  readonly secondsLeft: number | undefined;
  /** The item that the refusal is about. */
  readonly name?: string;
  /** The name of the product that caused the refusal: its purchase limit was reached, or it does not exist. */
  readonly product?: string;
  /**
   * The name of the ordered bundle, if the reason is `insufficient-stock` and the item `name` is one of the bundle's
   * components.
   */
  readonly usedBy?: string;
  /**
   * Set if the reason is `insufficient-stock`: the units that are held for other buyers, and may become available
   * again.
   */
  readonly held?: number;
  /**
   * The name of the stock location that caused the refusal. The location does not exist, already exists, or has stock
   * that is not for sale.
   */
  readonly location?: string;
  /** Set if the reason is `hold-changed`: the hold's current version. */
  readonly version?: number;
  /** Set if the reason is `hold-changed`: the hold's current total. */
  readonly totalMinor?: number;
  /** Set if the reason is `hold-changed`: the hold's current total, including shipping, tax and discounts. */
  readonly grandTotalMinor?: number;
  /** Set if the reason is `difference-changed`: the amount that the buyer would now have to pay for the exchange. */
  readonly differenceMinor?: number;
  /** Set if the refusal is about shipped units: the index of the affected order line, counted from 0. */
  readonly line?: number;
  /**
   * Set if the reason is `return-ambiguous`: how many of the order line's units were shipped (`fulfilled`), and how
   * many were not (`unfulfilled`).
   */
  readonly fulfilled?: number;
  readonly unfulfilled?: number;
  /** The name of the sale that caused the refusal. */
  readonly sale?: string;
  /**
   * Set if the reason is `not-admitted`. It says why the waiting room did not let the buyer in: `no-ticket`,
   * `other-customer`, `waiting`, `missed` or `used`.
   */
  readonly why?: string;
  /**
   * Set if the reason is `refund-due`, which means that a payment arrived after its hold had ended. It says why the
   * hold's units could not be reserved again.
   */
  readonly cause?: string;
  /** Set if the reason is `buyer-limit`: which of the per-buyer limits was reached (`units`, `seconds` or `items`). */
  readonly limit?: string;
  /** Set if the reason is `buyer-limit`: the time until the limit resets. */
  readonly retryAfterMs?: number;
}

/** The fields that the result of every write request has. */
export interface Concluded {
  /** The `Idempotency-Key` with which the request was sent. */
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

/** The result of making or changing a hold: the `hold` in its new state, or a refusal. */
export type HoldResult = ({ readonly kind: "held"; readonly hold: Hold } | Refused) & Concluded;

export type ReleaseResult = ({ readonly kind: "released"; readonly hold: Hold } | Refused) & Concluded;

/**
 * The result of `releaseHolds`. `released` counts the released holds. If `remaining` is above 0, call again with a new
 * idempotency key.
 */
export type ReleaseManyResult = (
  | { readonly kind: "released"; readonly released: number; readonly remaining: number }
  | Refused
) &
  Concluded;

/** The result of changing a product: the `product` in its new state, or a refusal. */
export type ProductChangeResult = ({ readonly kind: "changed"; readonly product: Product } | Refused) &
  Concluded;

export type LocationResult = ({ readonly kind: "added"; readonly location: StockLocation } | Refused) &
  Concluded;

export type TransferResult = ({ readonly kind: "transferred"; readonly transfer: Transfer } | Refused) &
  Concluded;

export interface DryRun {
  /** Change nothing, and return the order as it would be. */
  readonly dryRun?: boolean;
}

export type Cancellation = Pick<
  ReturnWish,
  "note" | "restock" | "paidElsewhere" | "movement" | "ifRevision" | "dryRun"
>;

/** The result of cancelling an order: the cancelled `order`, or a refusal. */
export type CancelResult = ({ readonly kind: "cancelled"; readonly order: Order } | Refused) & Concluded;

/** A request to record that units of an order were returned. */
export type ReturnWish = Api["NewReturn"] & DryRun;

/** The result of a return: the `order` after the return, or a refusal. */
export type ReturnResult = ({ readonly kind: "returned"; readonly order: Order } | Refused) & Concluded;

export type NewWebhook = Pick<Api["Webhook"], "url" | "types" | "excludeTypes" | "concurrency">;

export interface Webhook
  extends Pick<ParsedReply<Api["Webhook"]>, "id" | "url" | "delivered" | "error">,
    Pick<Api["Webhook"], "dropped" | "countIncomplete" | "behindSeconds" | "failing" | "pending">,
    Omit<NewWebhook, "url"> {
  /** The state of the webhook's deliveries: `active`, `failing` or `failed`. */
  readonly status: string;
  /** The signing secret. It appears only in the results of `addWebhook` and `rotateWebhook`. */
  readonly secret: string | undefined;
  /** After `rotateWebhook`, the time until which deliveries are also signed with the previous secret. */
  readonly overlapEndsAt?: string;
}

/** The result of `addWebhook` and `rotateWebhook`. */
export type WebhookSecretResult = (
  | { readonly kind: "changed"; readonly webhook: Webhook & { readonly secret: string } }
  | Refused
) &
  Concluded;

export type WebhookResult = ({ readonly kind: "changed"; readonly webhook: Webhook } | Refused) & Concluded;

/** An API key, with which a program calls the market. */
export type ApiKey = Api["Key"];

export type Scope = ApiKey["scopes"][number];

/** An API key to be added. */
export type NewApiKey = Api["NewKey"];

/**
 * The result of `addKey`. It is the only result that contains the API key's `secret`. Its field `key` is not the API
 * key, but the request's `Idempotency-Key`, as in every other result.
 */
export type NewApiKeyResult = (
  | { readonly kind: "added"; readonly apiKey: ApiKey; readonly secret: string }
  | Refused
) &
  Concluded;

/** The result of changing an API key: the `apiKey` in its new state, or a refusal. */
export type ApiKeyResult = ({ readonly kind: "changed"; readonly apiKey: ApiKey } | Refused) & Concluded;

/** The market's access mode, and its limits for buyers and anonymous callers. */
export type Access = Api["Access"];

/** Changes to the market's access settings. Fields that are left out stay unchanged. */
export type AccessChange = Api["AccessChange"];

/** The result of changing the access settings: the new settings, or a refusal. */
export type AccessResult = ({ readonly kind: "changed"; readonly access: Access } | Refused) & Concluded;

/** Who made a change: an API key, or a buyer whose token that API key has signed. */
export type Actor = ParsedReply<Api["Actor"]>;

export interface ImportOptions {
  /** Import nothing, but report what would change and list every problem. */
  readonly dryRun?: boolean;
  /** The `previewId` of a dry run. The file is refused if it would now make other changes than that dry run showed. */
  readonly preview?: string;
  /** Has no effect: `importItems` edits items, unless you set `delivery`. */
  readonly job?: "edit";
  /** Has no effect: a doubt about the file is always a problem with `choices`. */
  readonly ask?: boolean;
  /** For each problem that has `choices`, the `answer` of one of them, such as `hidden=skip`. */
  readonly answers?: readonly string[];
  /** If set, the file's quantities replace the stock of existing items. */
  readonly setStock?: boolean;
  /**
   * Makes the file a delivery with this name, such as the number of its delivery note. Its quantities are added to the
   * stock. A second import under the same name adds nothing.
   */
  readonly delivery?: string;
  /** `new` answers the question whether the added items are new. The other values do not answer it. */
  readonly similar?: "ask" | "same" | "new";
  /** The decimal separator, if it cannot be detected from the file. */
  readonly decimal?: "comma" | "point";
  /**
   * Names each field's column by its heading or its number from 1, such as `{ price: "Regular price", sku: 2 }`. `""`
   * means that the field is not imported, and `{ ignore: ["Note", 7] }` that these columns are not read.
   */
  readonly columns?: Readonly<Record<string, string | number | readonly (string | number)[]>>;
  /** The stock location for rows that do not name one. */
  readonly location?: string;
  /** Confirms that these locations of the file are new. */
  readonly newLocations?: readonly string[];
  /** Maps the file's names to existing locations, such as `{ "Main Street": "Shop" }`. */
  readonly sameLocations?: Readonly<Record<string, string>>;
  /** Add no items: skip the rows that match none, and list them in `unknownItems`. */
  readonly skipUnknown?: boolean;
  /** The sheet that contains the items, if the workbook has several candidates. */
  readonly sheet?: string;
  /** The encoding of a file that is given as bytes, such as `windows-1250`. Set it if the encoding cannot be recognised. */
  readonly encoding?: string;
  /** The reason for the stock changes, which the change feed shows. */
  readonly note?: string;
}

/** How a tracking table is imported. */
export type ParcelImportOptions = Pick<
  ImportOptions,
  "dryRun" | "ask" | "answers" | "columns" | "encoding" | "sheet"
>;

/** How a delivery note or a count sheet is read. */
export type StockFileOptions = Omit<ImportOptions, "job" | "setStock" | "delivery" | "similar">;

/** The optional fields of a problem or warning. */
type FindingData = "code" | "text" | "facts" | "remedies";

/** The summary of an import: how many items were added, changed and left unchanged, or would be in a dry run. */
export interface Imported
  extends Pick<Api["Imported"], "added" | "changed" | "unchanged" | "ignoredColumns" | "previewId">,
    Pick<Api["Imported"], "unknownCount" | "unknownItems" | "doubtfulLocations" | "delivery">,
    Pick<Api["Imported"], "format" | "sheet" | "skipped" | "addedLocations" | "preview" | "previewCount"> {
  /** The problems that a dry run found. A real import refuses a file with problems. */
  readonly problems: readonly ParsedReply<Api["FileProblem"], "choices" | "headings" | FindingData>[];
  /** Up to 100 warnings about rows that are imported but may be mistakes, such as new items without stock. */
  readonly warnings: readonly ParsedReply<Api["FileWarning"], FindingData>[];
}

export type ImportResult = ((Imported & { readonly kind: "imported" }) | Refused) & Concluded;

/**
 * The result of erasing a customer. `orders` counts the orders from which the customer was erased. `unshipped` lists
 * the numbers of those orders that still have units to ship, if there are any.
 */
export type ForgetResult = (
  | { readonly kind: "forgotten"; readonly orders: number; readonly unshipped?: readonly number[] }
  | Refused
) &
  Concluded;

/** The result of adding or changing an item: the `item` in its new state, or a refusal. */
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

/** The filters and the sort order for listing items. */
export interface ItemFilter {
  readonly topic?: string;
  /** Selects only the variants of this product. */
  readonly product?: string;
  /** Text that the name or title must contain. */
  readonly q?: string;
  /** Search for `q` in the sku too. */
  readonly searchSkus?: boolean;
  /** Find the items that have all words of `q`, in any order. */
  readonly searchWords?: boolean;
  /** `stock` sorts by lowest stock first, and `sales` by highest sales first. The default is `id`. */
  readonly sort?: "id" | "name" | "stock" | "sales";
  /** Selects only items with at most this many units available. */
  readonly maxQuantity?: number;
  /** Selects retired items instead of active items. */
  readonly retired?: boolean;
  /** The size of a page, from 1 to 1,000; default 100. */
  readonly limit?: number;
}

/** The filters for listing orders. */
export interface OrderFilter {
  /** Selects only orders of the item with this name. */
  readonly name?: string;
  /** Selects orders of the item with this name, and orders of bundles that contain it. Requires the scope `read`. */
  readonly uses?: string;
  /**
   * Finds orders whose shipping may have been overlooked. It selects only orders that still have units of the item
   * named in `uses`, sold while that item was not marked as requiring shipping.
   */
  readonly shippingMissed?: boolean;
  readonly customer?: string;
  readonly reference?: string;
  /** Selects only orders with a higher number. */
  readonly after?: number;
  /** Selects only orders with a lower number. Pass a page's `next` to get the following page. */
  readonly before?: number | string;
  /** Selects only orders from this time on, such as `2027-03-01T09:00:00Z`. */
  readonly since?: string;
  /** Selects only orders before this time. */
  readonly until?: string;
  readonly status?: "filled" | "cancelled";
  /** Selects only orders with `owedMinor`. */
  readonly owed?: boolean;
  /** Selects orders by shipping status: `unfulfilled`, `partial` or `fulfilled`, or several, separated by commas. */
  readonly fulfillment?: string;
  /**
   * Text to search for in an order's customer, reference, item names, metadata or tracking. A page of results may be
   * empty and still have a `next`.
   */
  readonly q?: string;
  readonly limit?: number;
}

/** Selects a table of orders, and says how it is written (docs/office/reports.md). */
export interface OrderExport extends Omit<OrderFilter, "limit"> {
  /** Lists payments and refunds instead of order lines. `breakdown` splits them into parts or taxes. */
  readonly payments?: boolean;
  readonly breakdown?: "parts" | "taxes";
  /** Lists the lines that are still to ship. */
  readonly shipping?: boolean;
  readonly revenue?: boolean;
  /** The IANA name of the zone in which times are written. The default is UTC. */
  readonly timeZone?: string;
  /** With `comma`, semicolons separate the cells. */
  readonly decimal?: "comma" | "point";
  /** Writes texts as typed, for label programs. A spreadsheet would run the formulas in such a file. */
  readonly raw?: boolean;
}

/** The filters for listing active holds. */
export interface HoldFilter {
  readonly customer?: string;
  /** Selects only holds with units of the item with this name, including holds of bundles that contain it. */
  readonly name?: string;
  /** The size of a page, from 1 to 1,000; default 100. */
  readonly limit?: number;
}

/** The filters for reading the change feed. */
export interface ChangeFilter {
  /** Selects only changes after this log position. Pass a page's `next` to get the following page. */
  readonly after?: number | string;
  /** Selects only changes that moved this item's own stock. For a bundle, see the page's `stockDependsOn`. */
  readonly name?: string;
  /** With `name`: selects the changes of the item's price too, or only those. */
  readonly prices?: "include" | "only";
  /** The size of a page, from 1 to 1,000; default 100. */
  readonly limit?: number;
  /**
   * If the feed has no matching changes yet, the service waits up to this many seconds for one (a long poll). At most
   * 30.
   */
  readonly wait?: number;
}

export interface Page {
  /**
   * The cursor for the next page, or `undefined` if this is the last page. Pass it as `before` when listing orders, and
   * as `after` when listing items, holds or waiting-list entries.
   */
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

/**
 * How a change in the feed altered the stock of one item at one location. Positive numbers add units, and negative
 * numbers remove them.
 */
export interface StockMovement extends Omit<Api["StockMovement"], "held"> {
  readonly held: number;
}

/** One event in the market's change feed. */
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
  /** How the change's money moved outside the payment provider, if its request said so. */
  readonly movement?: Api["MovementDetails"];
} & (
  | { readonly kind: "order-placed" | "order-cancelled"; readonly order: Order }
  | OrderEvent
  | { readonly kind: "change-carried"; readonly original: ChangeReappliedByRestore }
  | {
      readonly kind: "units-returned";
      readonly returned: ReturnEvent;
    }
  /** `item` shows the state after the change. `counted` is set if the change was a stocktake. */
  | {
      readonly kind: "item-added" | "item-changed";
      readonly item: Item;
      readonly counted?: boolean;
      /** Set if the price changed. */
      readonly formerPriceMinor?: number;
    }
  | { readonly kind: "item-restocked" | "units-written-off" | "units-rebooked" }
  | { readonly kind: "product-changed"; readonly product: Product }
  | { readonly kind: "location-added"; readonly location: StockLocation }
  | { readonly kind: "units-transferred"; readonly transfer: Transfer }
  | { readonly kind: "hold-made" | "hold-changed" | "hold-extended" | "hold-ended"; readonly hold: Hold }
  /**
   * `hold-offered`: units were reserved for a customer on a waiting list. `hold-retaken`: a payment arrived after its
   * hold had ended, and the units were taken from stock again.
   */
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
  /**
   * Lists the records from which the customer was erased. `orders` has order numbers, and `changes` has the log
   * positions of the feed's changes about holds.
   */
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
  /**
   * If the filter's `name` is a bundle, these are the names of its components. Their changes also change the bundle's
   * stock, but are listed under their own names, so follow those too.
   */
  readonly stockDependsOn?: readonly string[];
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
  /** Retries of write requests, whatever their cause. */
  ordersResent: number;
}

type WithOrderNumber<Event> = Omit<Event, "at" | "cancelledAt"> & { readonly number: number };

/** In the feed, what was paid elsewhere has `refundMinor` 0, and its amount in `paidElsewhereMinor`. */
type ReturnEvent = WithOrderNumber<OrderReturn> & { readonly paidElsewhereMinor?: number };

/** In the feed, a refund has a `reference` exactly if it was paid elsewhere. Any other has its text in `providerReference`. */
type RefundEvent = WithOrderNumber<Api["OrderRefund"]> & { readonly providerReference?: string };

type RefundReversalEvent = WithOrderNumber<{ readonly refundId: number; readonly refundMinor: number }> &
  Pick<ReturnEvent, "paidElsewhereMinor" | "correctedBy">;

/**
 * An order change that was re-applied when the market was restored from a backup. It describes a payment or shipment
 * that the shop has already made, and must not repeat.
 */
interface ChangeReappliedByRestore {
  /** The log position that the change had originally, before the market was restored from a backup. */
  readonly position: number;
  readonly kind: string;
  /** The order's number. */
  readonly number: number;
  readonly order?: Order;
  readonly returned?: ReturnEvent;
  readonly refund?: RefundEvent;
  readonly reversal?: RefundReversalEvent;
  readonly fulfillment?: WithOrderNumber<Partial<Api["Fulfillment"]>>;
}

/** The events in the change feed that concern an existing order, other than its returns and its cancellation. */
export type OrderEvent =
  | { readonly kind: "order-fulfilled"; readonly fulfillment: WithOrderNumber<Api["Fulfillment"]> }
  | {
      readonly kind: "fulfillment-cancelled";
      readonly fulfillment: WithOrderNumber<Pick<Api["Fulfillment"], "id">>;
    }
  | {
      readonly kind: "payment-changed";
      readonly payment: {
        readonly number: number;
        readonly paid: "provider" | "elsewhere" | "unpaid" | "unstated";
        readonly reference?: string;
        readonly amountMinor?: number;
      };
    }
  | {
      readonly kind: "money-moved";
      readonly moved: WithOrderNumber<
        Pick<Api["NewMovement"], "amountMinor" | "correction" | "formerMethod">
      >;
    }
  | { readonly kind: "purchase-settled" | "payout-recorded"; readonly settled: { readonly number: number } }
  | {
      readonly kind: "tracking-changed";
      readonly fulfillment: WithOrderNumber<Pick<Api["Fulfillment"], "id" | "tracking">>;
    }
  | { readonly kind: "order-refunded"; readonly refund: RefundEvent }
  | { readonly kind: "refund-reversed"; readonly reversal: RefundReversalEvent }
  /** `metadata` is the order's complete metadata after the change. */
  | {
      readonly kind: "order-changed";
      readonly changed: WithOrderNumber<{ readonly metadata: Readonly<Record<string, string>> }>;
    };
