/**
 * The types of the client's arguments and results. Amounts of money are in minor units, such as cents. Fields that a
 * reply lacks are `undefined`.
 */

import type { components } from "./api.generated.ts";
import type { Concluded, LookupResult, Refused, ReplyFacts, WriteResult } from "./outcomes.ts";
import type { optionalOfItem, optionalOfOrder } from "./parsers.generated.ts";

export type { Concluded, Refused, ReplyFacts } from "./outcomes.ts";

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

/** It has no `sku`. A line gets that when it is sold. */
export interface HoldLine extends Omit<Api["HoldLine"], "price"> {}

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
  readonly lines: readonly HoldLine[];
}

/** A sale with a waiting room. */
export type Sale = Omit<Api["Sale"], "available" | "held" | "waiting"> & {
  /** The number of buyers admitted so far. This and `buyers` are 0 if sales figures are hidden from the caller. */
  readonly admitted: number;
  readonly buyers: number;
};

/** A customer's entry on the waiting list for an item that is sold out. */
export type WaitingListEntry = Api["WaitingListEntry"];

/**
 * Identifies an item by its name or its id. A string is a name, and a number is an id. A string of digits that is also
 * the id of another item could mean either, so the call throws a `TypeError`. `{ name }` is always a name.
 */
export type NameOrId = string | number | { readonly name: string };

/** Identifies an item by its name, id or sku. */
export type ItemName = NameOrId | { readonly sku: string };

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

export interface Placed {
  readonly kind: "placed";
  readonly order: Order;
}

export type OrderResult = (Placed | Refused) & Concluded;

export type BatchResult = WriteResult<"batch", { results: readonly (Placed | Refused)[] }>;

/** The result of making or changing a hold: the `hold` in its new state, or a refusal. */
export type HoldResult = WriteResult<"held", { hold: Hold }>;

export type ReleaseResult = WriteResult<"released", { hold: Hold }>;

/**
 * The result of `releaseHolds`. `released` counts the released holds. If `remaining` is above 0, call again with a new
 * idempotency key.
 */
export type ReleaseManyResult = WriteResult<"released", { released: number; remaining: number }>;

/** The result of changing a product: the `product` in its new state, or a refusal. */
export type ProductChangeResult = WriteResult<"changed", { product: Product }>;

export type LocationResult = WriteResult<"added", { location: StockLocation }>;

export type TransferResult = WriteResult<"transferred", { transfer: Transfer }>;

export interface DryRun {
  /** Change nothing, and return the order as it would be. */
  readonly dryRun?: boolean;
}

export type Cancellation = Pick<
  ReturnWish,
  "note" | "restock" | "paidElsewhere" | "movement" | "ifRevision" | "dryRun"
>;

/** The result of cancelling an order: the cancelled `order`, or a refusal. */
export type CancelResult = WriteResult<"cancelled", { order: Order }>;

/** A request to record that units of an order were returned. */
export type ReturnWish = Api["NewReturn"] & DryRun;

/** The result of a return: the `order` after the return, or a refusal. */
export type ReturnResult = WriteResult<"returned", { order: Order }>;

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
export type WebhookSecretResult = WriteResult<"changed", { webhook: Webhook & { secret: string } }>;

export type WebhookResult = WriteResult<"changed", { webhook: Webhook }>;

/** An API key, with which a program calls the market. */
export type ApiKey = Api["Key"];

export type Scope = ApiKey["scopes"][number];

/** An API key to be added. */
export type NewApiKey = Api["NewKey"];

/**
 * The result of `addKey`. It is the only result that contains the API key's `secret`. Its field `key` is not the API
 * key, but the request's `Idempotency-Key`, as in every other result.
 */
export type NewApiKeyResult = WriteResult<"added", { apiKey: ApiKey; secret: string }>;

/** The result of changing an API key: the `apiKey` in its new state, or a refusal. */
export type ApiKeyResult = WriteResult<"changed", { apiKey: ApiKey }>;

/** The market's access mode, and its limits for buyers and anonymous callers. */
export type Access = Api["Access"];

/** Changes to the market's access settings. Fields that are left out stay unchanged. */
export type AccessChange = Api["AccessChange"];

/** The result of changing the access settings: the new settings, or a refusal. */
export type AccessResult = WriteResult<"changed", { access: Access }>;

/** Who made a change: an API key, or a buyer whose token that API key has signed. */
export type Actor = ParsedReply<Api["Actor"]>;

export interface ImportOptions {
  /** Import nothing, but report what would change and list every problem. */
  readonly dryRun?: boolean;
  /** The `previewId` of a dry run. The file is refused if it would now make other changes than that dry run showed. */
  readonly preview?: string;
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
  "dryRun" | "answers" | "columns" | "encoding" | "sheet"
>;

/** How a delivery note or a count sheet is read. */
export type StockFileOptions = Omit<ImportOptions, "setStock" | "delivery" | "similar">;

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
export type ForgetResult = WriteResult<"forgotten", { orders: number; unshipped?: readonly number[] }>;

/** The result of adding or changing an item: the `item` in its new state, or a refusal. */
export type ItemChangeResult = WriteResult<"changed", { item: Item }>;

export type ItemResult = LookupResult<{ item: Item }>;

export type OrderQueryResult = LookupResult<{ order: Order }>;

/** `changes` lists the order's creation and all its later changes, oldest first. */
export type OrderHistoryResult = LookupResult<{ changes: readonly Change[] }>;

export type HoldQueryResult = LookupResult<{ hold: Hold }>;

export type ProductResult = LookupResult<{ product: Product }>;

/** The query parameters that say how a table is exported (docs/office/reports.md). */
type TableFormat = "decimal" | "raw";

/** The query parameters that choose what a table of orders lists. */
type OrderTable = "payments" | "breakdown" | "shipping" | "location" | "revenue";

/** The query parameters that select no rows. The client sets the last three itself. */
type NoFilter = TableFormat | "format" | "consistency" | "atLeast";

/** The filters and the sort order for listing items. */
export interface ItemFilter
  extends Omit<Api["ItemsQuery"], NoFilter | "countSheet" | "sku" | "retired" | "after"> {
  /** Selects retired items instead of active items. */
  readonly retired?: boolean;
}

/** The period of any report or export: whole days in a time zone, or exact times. */
export interface Period extends Pick<Api["OrdersQuery"], "from" | "to" | "timeZone" | "since" | "until"> {}

/** The filters for listing orders. */
export interface OrderFilter extends Omit<Api["OrdersQuery"], NoFilter | OrderTable | "before"> {
  /** Selects only orders with a lower number. Pass a page's `next` to get the following page. */
  readonly before?: number | string;
}

/** Selects a table of orders, and says how it is written (docs/office/reports.md). */
export interface OrderExport
  extends Omit<OrderFilter, "limit">,
    Pick<Api["OrdersQuery"], OrderTable | TableFormat> {}

/** The filters for listing active holds. */
export interface HoldFilter extends Omit<Api["HoldsQuery"], "after"> {}

/** The filters for reading the change feed. */
export interface ChangeFilter extends Pick<Api["ChangesQuery"], "name" | "prices" | "limit" | "wait"> {
  /** Selects only changes after this log position. Pass a page's `next` to get the following page. */
  readonly after?: number | string;
  /**
   * Reads backward: the changes before this log position, newest first. Pass a page's `next` to get the older ones,
   * until it is `"0"`. It cannot be combined with `after` or `wait`.
   */
  readonly before?: number | string;
}

export interface Page {
  /**
   * The cursor for the next page, or `undefined` if this is the last page. Pass it as `before` to a list that begins
   * with the newest row, and as `after` to any other.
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

/** The fields of a change that the client returns in its own types. */
interface ParsedChangeFields {
  readonly item: Item;
  readonly order: Order;
  readonly hold: Hold;
  readonly sale: Sale;
  readonly by: Actor;
  readonly stock: readonly StockMovement[];
  readonly original: ParsedChange<Api["ChangeCarried"]["original"]>;
}

type ParsedChange<Reply> = {
  readonly [Name in keyof Reply]: Name extends keyof ParsedChangeFields
    ? ParsedChangeFields[Name]
    : Reply[Name];
};

/** One event in the market's change feed. `other` stands for a kind that only later versions of this client know. */
export type Change = ParsedChange<
  Api["Change"] | (Omit<Api["UnitsRebooked"], "kind"> & { readonly kind: "other" })
>;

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

/** The events in the change feed that concern an existing order, other than its returns and its cancellation. */
export type OrderEvent = Extract<
  Change,
  OneField<"fulfillment" | "payment" | "moved" | "settled" | "refund" | "reversal" | "changed">
>;

type OneField<Name> = Name extends string ? Record<Name, unknown> : never;
