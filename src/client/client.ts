/**
 * The typed client of Bazaar's public API, and an example of a careful client. `docs/client.md` is its guide.
 *
 * Each write request has an `Idempotency-Key`. After a lost connection, 503 or 504 the client sends it again with the
 * same key, with back-off, until a deadline (retry.ts). Replies of the service, including refusals, are returned as
 * values. A thrown `ClientFailure` means that there was no usable reply, and says whether the request certainly had no
 * effect.
 *
 * The client uses the paths under `/api`, which work even if the server also imitates a published system.
 * docs/access.md says which API key or token each call needs. No file of the client imports a module of Node, so it
 * also runs in a browser.
 *
 * This file lists the calls, each with its route. replies.ts parses their replies, and calls that need more logic have
 * their own files.
 */
import { isBatchWhole, unexpected } from "./answers.ts";
import { importItems, importParcels } from "./import-items.ts";
import { ItemPath } from "./item-path.ts";
import { followStock } from "./live-stock.ts";
import type { ClientOptions, RunPayoutsOptions } from "./options.ts";
import type * as O from "./order-types.ts";
import { type PaymentProvider, type Payout, payOut } from "./pay-out.ts";
import { askQueue, salePath, waitInQueue } from "./queue.ts";
import * as reply from "./replies.ts";
import { Requester } from "./requester.ts";
import { changeWaitSeconds, eachRow, pageMax } from "./results.ts";
import { runPayouts } from "./run-payouts.ts";
import type * as S from "./sale-types.ts";
import { settlePayment } from "./settlement.ts";
import type * as T from "./types.ts";

/** The extra time that an export may take. */
const exportExtraTimeMs = 120_000;

export class BazaarClient {
  readonly #api: Requester;
  readonly #itemPath: ItemPath;

  constructor(options: ClientOptions) {
    this.#api = new Requester(options);
    this.#itemPath = new ItemPath(this.#api, options.resource);
  }

  /** Counts of requests and retries so far. */
  get counters(): Readonly<T.ClientCounters> {
    return this.#api.sender.counters;
  }

  /** The highest log position in any reply so far. Reads with `session` consistency never show an older state. */
  get position(): number {
    return this.#api.position;
  }

  /**
   * The URL path of the market's items, such as `stocks`, or `-/items` for a caller who may not read `/cluster`. The
   * client asks the service only once.
   */
  resource(): Promise<string> {
    return this.#itemPath.find();
  }

  async item(name: T.ItemName): Promise<T.ItemResult> {
    if (typeof name === "object") return reply.onlyItem(await this.#itemPath.read("", { sku: name.sku }));
    return reply.item(await this.#itemPath.read(`/${encodeURIComponent(name)}`));
  }

  /** One page of items, sorted by id. */
  async items(filter: T.ItemFilter & { readonly after?: string } = {}): Promise<T.ItemsPage> {
    return reply.items(await this.#itemPath.read("", { ...filter }));
  }

  /** All items. Pages are fetched as the caller iterates, so later pages may show a newer state. */
  eachItem(filter: T.ItemFilter = {}): AsyncIterable<T.Item> {
    return eachRow("items", (after) =>
      this.items({ limit: pageMax, ...filter, ...(after !== undefined && { after }) }),
    );
  }

  async allItems(filter: T.ItemFilter = {}): Promise<T.Item[]> {
    const all: T.Item[] = [];
    for await (const item of this.eachItem(filter)) all.push(item);
    return all;
  }

  /**
   * Streams the available and held units of an item, or of a product's variants: the current numbers first, and then
   * after each change, at most a few times a second (docs/live-stock.md). The iteration never ends by itself. After the
   * first update, the client reconnects through any outage.
   */
  liveStock(of: S.LiveSubject, options: S.Lasting = {}): AsyncGenerator<S.LiveStock, never, undefined> {
    return followStock(this.#api, of, options);
  }

  /** Add an item. Requires the scope `stock`. */
  async addItem(
    item: T.NewItem | T.NewItemWithoutQuantity,
    key = this.#api.newKey(),
  ): Promise<T.ItemChangeResult> {
    return await this.#api.change("POST", `/${await this.resource()}`, item, key, reply.changedItem);
  }

  /**
   * Change an item's price, texts, terms of sale, product or bundle components, or its stock at a location. Requires
   * the scope `stock`.
   */
  async changeItem(
    nameOrId: string | number,
    change: T.ItemChange,
    key = this.#api.newKey(),
  ): Promise<T.ItemChangeResult> {
    const path = `/${await this.resource()}/${encodeURIComponent(nameOrId)}`;
    return await this.#api.change("PATCH", path, change, key, reply.changedItem);
  }

  async itemDefaults(): Promise<O.ItemDefaults> {
    return reply.itemDefaults(await this.#api.readCurrent("/-/item-defaults"));
  }

  /** Change the defaults for new items. Existing items are unaffected. Requires the scope `stock`. */
  async changeItemDefaults(
    defaults: O.ItemDefaultsChange,
    key = this.#api.newKey(),
  ): Promise<O.ItemDefaultsResult> {
    return await this.#api.change("PATCH", "/-/item-defaults", defaults, key, reply.changedDefaults);
  }

  /**
   * Read the terms of sale (limits and sale dates) that a product's variants share. `items({ product })` lists the
   * variants.
   */
  async product(name: string): Promise<T.ProductResult> {
    return reply.product(await this.#api.readCurrent(productPath(name)));
  }

  /** Rename a product, or set limits, sale dates or retirement for all its variants together. Requires the scope `stock`. */
  async changeProduct(
    name: string,
    change: T.ProductChange,
    key = this.#api.newKey(),
  ): Promise<T.ProductChangeResult> {
    return await this.#api.change("PATCH", productPath(name), change, key, reply.changedProduct);
  }

  /** All stock locations, oldest first. */
  async locations(): Promise<T.StockLocation[]> {
    return reply.locations(await this.#api.get("/-/locations"));
  }

  /** Add a location, which cannot be changed or removed later. Requires the scope `stock`. */
  async addLocation(location: T.NewLocation, key = this.#api.newKey()): Promise<T.LocationResult> {
    return await this.#api.change("POST", "/-/locations", location, key, reply.addedLocation);
  }

  /** Move available units to another location, atomically for all lines. Requires the scope `stock`. */
  async transfer(wish: T.TransferWish, key = this.#api.newKey()): Promise<T.TransferResult> {
    return await this.#api.change("POST", "/-/transfers", wish, key, reply.transferredTransfer);
  }

  /** Place an order. Pass the idempotency key `key` only to repeat an order that failed with `outcome-unknown`. */
  async order(wish: T.OrderWish, key = this.#api.newKey()): Promise<T.OrderResult> {
    return await this.#api.change("POST", "/orders", wish, key, reply.placed);
  }

  /**
   * Place many orders under one idempotency key. Each is placed or refused individually, and the client resends the
   * batch until all have a result. The result `refused` means that the whole batch was refused.
   */
  async batch(orders: readonly T.OrderWish[], key = this.#api.newKey()): Promise<T.BatchResult> {
    return await this.#api.change("POST", "/orders/batch", { orders }, key, reply.batch, isBatchWhole);
  }

  /** Cancel an order, which returns its items to the stock unless `restock` is false. Requires the scope `checkout`. */
  cancelOrder(number: number, cancellation: T.Cancellation, key?: string): Promise<T.CancelResult>;
  cancelOrder(number: number, key?: string): Promise<T.CancelResult>;
  async cancelOrder(
    number: number,
    second?: T.Cancellation | string,
    third?: string,
  ): Promise<T.CancelResult> {
    const [body, key = this.#api.newKey()] =
      typeof second === "string" ? [undefined, second] : [second, third];
    return await this.#api.changeOrDryRun(`/orders/${number}/cancel`, body, key, reply.cancelledOrder);
  }

  /** Record that the customer returned some units of an order. Requires the scope `checkout`. */
  async returnUnits(number: number, wish: T.ReturnWish, key = this.#api.newKey()): Promise<T.ReturnResult> {
    return await this.#api.changeOrDryRun(`/orders/${number}/return`, wish, key, reply.returnedOrder);
  }

  /**
   * Record that units of an order were shipped, by default all that are still unshipped. Requires the scope `checkout`.
   */
  async fulfillOrder(
    number: number,
    wish: O.FulfillmentWish = {},
    key = this.#api.newKey(),
  ): Promise<O.FulfillmentResult> {
    return await this.#api.change("POST", `/orders/${number}/fulfillments`, wish, key, reply.fulfilledOrder);
  }

  /** Undo a fulfilment that was recorded by mistake. Requires the scope `checkout`. */
  async cancelFulfillment(
    number: number,
    which: O.FulfillmentCancellation,
    key = this.#api.newKey(),
  ): Promise<O.OrderChangeResult> {
    return await this.#api.change(
      "POST",
      `/orders/${number}/fulfillments/cancel`,
      which,
      key,
      reply.changedOrder,
    );
  }

  /** Correct a fulfilment's tracking text, or remove it with `null`. Requires the scope `checkout`. */
  async changeTracking(
    number: number,
    change: O.TrackingChange,
    key = this.#api.newKey(),
  ): Promise<O.OrderChangeResult> {
    const path = `/orders/${number}/fulfillments/tracking`;
    return await this.#api.change("POST", path, change, key, reply.changedOrder);
  }

  /**
   * One page of the orders that have units to ship, the oldest first. With `location`, it has only the parts to pick
   * there, and each order's `parcel` can be passed to `shipParcel`. Requires the scope `read` or `fulfill`.
   */
  async ordersToShip(
    page: { readonly after?: string; readonly limit?: number; readonly location?: string } = {},
  ): Promise<O.PackingOrdersPage> {
    return reply.ordersToShip(await this.#api.readCurrent("/to-ship", { ...page }));
  }

  /**
   * Works like `fulfillOrder`, but needs only the scope `fulfill`, because the order in the reply shows no prices or
   * other amounts.
   */
  async shipParcel(
    number: number,
    wish: O.FulfillmentWish = {},
    key = this.#api.newKey(),
  ): Promise<O.ParcelResult> {
    const path = `/to-ship/${number}/fulfillments`;
    return await this.#api.change("POST", path, wish, key, reply.shippedParcel);
  }

  /**
   * Works like `cancelFulfillment`, but needs only the scope `fulfill`, because the order in the reply shows no prices
   * or other amounts.
   */
  async cancelParcel(
    number: number,
    which: O.FulfillmentCancellation,
    key = this.#api.newKey(),
  ): Promise<O.ParcelChangeResult> {
    const path = `/to-ship/${number}/fulfillments/cancel`;
    return await this.#api.change("POST", path, which, key, reply.changedParcel);
  }

  /**
   * Works like `changeTracking`, but needs only the scope `fulfill`, because the order in the reply shows no prices or
   * other amounts.
   */
  async changeParcelTracking(
    number: number,
    change: O.TrackingChange,
    key = this.#api.newKey(),
  ): Promise<O.ParcelChangeResult> {
    const path = `/to-ship/${number}/fulfillments/tracking`;
    return await this.#api.change("POST", path, change, key, reply.changedParcel);
  }

  /**
   * Record the parcels listed in a spreadsheet (docs/shipping.md). The call is idempotent. Requires the scope
   * `checkout` or `fulfill`.
   */
  async importParcels(file: string | Uint8Array, { dryRun = false } = {}): Promise<O.ParcelImportResult> {
    return await importParcels(this.#api, file, dryRun);
  }

  /** Record a refund for which no goods are returned. Bazaar itself moves no money. Requires the scope `checkout`. */
  async refundOrder(number: number, wish: O.RefundWish, key = this.#api.newKey()): Promise<O.RefundResult> {
    return await this.#api.changeOrDryRun(`/orders/${number}/refunds`, wish, key, reply.refundedOrder);
  }

  /** Replace a wrong refund by the right one. The stock does not change. Requires the scope `checkout`. */
  async correctRefund(
    number: number,
    right: O.RefundCorrection,
    key = this.#api.newKey(),
  ): Promise<O.OrderChangeResult> {
    return await this.#api.changeOrDryRun(
      `/orders/${number}/refunds/correct`,
      right,
      key,
      reply.changedOrder,
    );
  }

  /** What the payment provider should hold for an order and its exchanges. Requires the scope `read` or `checkout`. */
  async purchase(number: number): Promise<O.PurchaseResult> {
    return reply.purchase(await this.#api.readCurrent(`/orders/${number}/purchase`));
  }

  /** Refund what the provider holds in excess for an order's `purchase` (docs/payouts.md). If it throws, call it again. */
  async payOut(number: number, provider: PaymentProvider, { record }: O.PayoutOptions = {}): Promise<Payout> {
    const send = (outcome: O.PayoutOutcome): Promise<O.OrderChangeResult> =>
      this.#api.change(
        "POST",
        `/orders/${number}/purchase/outcome`,
        outcome,
        this.#api.newKey(),
        reply.changedOrder,
      );
    return await payOut(() => this.purchase(number), provider, record ? send : undefined);
  }

  /**
   * Pay out every refund as it is recorded, and record the outcomes (docs/payouts.md). The call never ends by itself,
   * and survives outages of the market and the provider. It throws if its key lacks the scope `read` or `checkout`.
   */
  runPayouts(provider: PaymentProvider, options: RunPayoutsOptions): Promise<never> {
    return runPayouts(this.#api, this, (order) => this.payOut(order, provider, { record: true }), options);
  }

  /** One page of the purchases whose money needs staff, the newest first. Requires the scope `read`. */
  async purchasesInNeed(filter: O.PurchaseFilter = {}): Promise<O.PurchasesPage> {
    return reply.purchases(await this.#api.readCurrent("/purchases", { ...filter }));
  }

  /** Say or correct how an order, or an exchange's difference, was paid. Requires the scope `checkout`. */
  async setPayment(
    number: number,
    payment: O.PaymentChange,
    key = this.#api.newKey(),
  ): Promise<O.OrderChangeResult> {
    return await this.#api.change("POST", `/orders/${number}/payment`, payment, key, reply.changedOrder);
  }

  /** Record that nothing is owed for an order's purchase. `payOut` never pays for it again. Requires the scope `checkout`. */
  async settleByHand(
    number: number,
    seen: O.SettlementByHand,
    key = this.#api.newKey(),
  ): Promise<O.OrderChangeResult> {
    return await this.#api.change("POST", `/orders/${number}/purchase/settle`, seen, key, reply.changedOrder);
  }

  /** Withdraw a refund, which can leave a debt. Prefer `correctRefund`. Requires the scope `checkout`. */
  async reverseRefund(
    number: number,
    which: O.RefundReversal,
    key = this.#api.newKey(),
  ): Promise<O.OrderChangeResult> {
    return await this.#api.change(
      "POST",
      `/orders/${number}/refunds/reverse`,
      which,
      key,
      reply.changedOrder,
    );
  }

  /** Change the metadata of an order. Requires the scope `checkout`. */
  async changeOrder(
    number: number,
    change: O.OrderChange,
    key = this.#api.newKey(),
  ): Promise<O.OrderChangeResult> {
    return await this.#api.change("PATCH", `/orders/${number}`, change, key, reply.changedOrder);
  }

  /**
   * Atomically return units of an order and order other units instead. The result has the new order. Requires the scope
   * `checkout`.
   */
  async exchange(number: number, wish: O.ExchangeWish, key = this.#api.newKey()): Promise<T.OrderResult> {
    return await this.#api.change("POST", `/orders/${number}/exchange`, wish, key, reply.placed);
  }

  /**
   * Reserve units for a buyer. Nobody else can buy them until the hold is confirmed, is released or expires. Holds made
   * with a buyer's token last at most 15 minutes. So do anonymous holds, if the market has an API token.
   */
  async hold(wish: T.HoldWish, key = this.#api.newKey()): Promise<T.HoldResult> {
    return await this.#api.change("POST", "/holds", wish, key, reply.held);
  }

  /** Make a hold last for at least `expiresIn` seconds from now. */
  async extendHold(id: string, expiresIn: number, key = this.#api.newKey()): Promise<T.HoldResult> {
    return await this.#api.change("PATCH", holdPath(id), { expiresIn }, key, reply.held);
  }

  /**
   * Replace the lines of a hold, or change its metadata. Units that stay in the hold keep their price. If the change is
   * refused, the hold is unchanged.
   */
  async changeHold(
    id: string,
    change: T.HoldChange | O.MetadataChange,
    key = this.#api.newKey(),
  ): Promise<T.HoldResult> {
    return await this.#api.change("PATCH", holdPath(id), change, key, reply.held);
  }

  /**
   * Turn a hold into an order, at the prices of the hold. If the hold's lines have been changed, `confirmation` must
   * include the hold's `version`.
   */
  async confirmHold(
    id: string,
    confirmation: T.Confirmation = {},
    key = this.#api.newKey(),
  ): Promise<T.OrderResult> {
    return await this.#api.change("POST", `${holdPath(id)}/confirm`, confirmation, key, reply.placed);
  }

  /**
   * Call this from the payment provider's callback. It confirms the hold, even one that has expired or was released,
   * and says whether the payment became an order or must be refunded. Repeating the call gives the same outcome, with
   * any idempotency key. If it throws, do not refund.
   */
  async settlePayment(
    holdId: string,
    payment: S.PaymentOfHold,
    key = this.#api.newKey(),
  ): Promise<S.Settlement> {
    return await settlePayment(this.#api, holdPath(holdId), payment, key);
  }

  /** Return the units of a hold to the stock. */
  async releaseHold(id: string, key = this.#api.newKey()): Promise<T.ReleaseResult> {
    return await this.#api.change("DELETE", holdPath(id), undefined, key, reply.releasedHold);
  }

  /**
   * Release the holds that match `which`, oldest first. One call stops after 2,000 hold lines, or after withdrawing one
   * waiting-list offer. Requires the scope `checkout`.
   */
  async releaseHolds(which: T.HoldRelease, key = this.#api.newKey()): Promise<T.ReleaseManyResult> {
    return await this.#api.change("POST", "/holds/release", which, key, reply.releasedHolds);
  }

  /**
   * One page of active holds, the oldest first. Requires the scope `read` or `checkout`. A buyer gets only their own
   * holds.
   */
  async holds(filter: T.HoldFilter & { readonly after?: string } = {}): Promise<T.HoldsPage> {
    return reply.holds(await this.#api.readCurrent("/holds", { ...filter }));
  }

  /** All active holds. Pages are fetched as the caller iterates, so later pages may show a newer state. */
  eachHold(filter: T.HoldFilter = {}): AsyncIterable<T.Hold> {
    return eachRow("holds", (after) =>
      this.holds({ limit: pageMax, ...filter, ...(after !== undefined && { after }) }),
    );
  }

  /** Finds a hold by its id, even one that has ended. Older versions of the service delete ended holds after a day. */
  async holdById(id: string): Promise<T.HoldQueryResult> {
    return reply.hold(await this.#api.read(holdPath(id)));
  }

  /**
   * Create a sale, which puts items behind a waiting room (docs/waiting-room.md). Creating, pausing, resuming and
   * ending a sale require the scope `stock`.
   */
  async addSale(sale: S.NewSale, key = this.#api.newKey()): Promise<S.SaleChangeResult> {
    return await this.#api.change("POST", "/-/sales", sale, key, reply.changedSale);
  }

  /**
   * Change how fast a sale admits buyers, or move its opening time if it has not opened yet. Buyers keep their places
   * in the queue.
   */
  async changeSale(
    name: string,
    change: S.SaleChange,
    key = this.#api.newKey(),
  ): Promise<S.SaleChangeResult> {
    return await this.#api.change("PATCH", salePath(name), change, key, reply.changedSale);
  }

  /** Let a customer skip the queue of a sale that has `presale` set. Requires the scope `checkout`. */
  async issueAdmission(sale: string, customer: string, key = this.#api.newKey()): Promise<S.AdmissionResult> {
    return await this.#api.change(
      "POST",
      `${salePath(sale)}/admissions`,
      { customer },
      key,
      reply.issuedAdmission,
    );
  }

  /** Pause a sale, so that it admits no further buyers. Buyers who are already admitted can still buy. */
  async pauseSale(name: string, key = this.#api.newKey()): Promise<S.SaleChangeResult> {
    return await this.#api.change("POST", `${salePath(name)}/pause`, undefined, key, reply.changedSale);
  }

  async resumeSale(name: string, key = this.#api.newKey()): Promise<S.SaleChangeResult> {
    return await this.#api.change("POST", `${salePath(name)}/resume`, undefined, key, reply.changedSale);
  }

  /** End a sale. Its items can then be bought without a waiting-room ticket. */
  async endSale(name: string, key = this.#api.newKey()): Promise<S.SaleChangeResult> {
    return await this.#api.change("POST", `${salePath(name)}/end`, undefined, key, reply.changedSale);
  }

  async sales(): Promise<S.SaleState[]> {
    return reply.sales(await this.#api.get("/-/sales"));
  }

  /**
   * Lists likely misconfigurations of running sales and bundles. `item` is an item's id. Requires the scope `read` or
   * `stock`.
   */
  async saleWarnings(filter: { readonly item?: number } = {}): Promise<S.SaleWarning[]> {
    return reply.saleWarnings(await this.#api.readCurrent("/-/sale-warnings", { ...filter }));
  }

  async sale(name: string): Promise<S.SaleResult> {
    return reply.sale(await this.#api.get(salePath(name)));
  }

  /**
   * Join the queue of a sale. If the request has a `ticket` from an earlier call, return that ticket's current place in
   * the queue instead.
   */
  async queue(sale: string, request: S.QueueRequest = {}): Promise<S.QueueResult> {
    return await askQueue(this.#api, sale, request);
  }

  /**
   * Poll a sale's queue at the interval that the service requests, until the buyer is admitted or the sale is sold out.
   * A buyer who misses their admission rejoins at the end of the queue. Once the call has a ticket, it has no deadline
   * and survives any outage.
   */
  async waitInQueue(sale: string, options: S.WaitOptions = {}): Promise<S.WaitResult> {
    return await waitInQueue(this.#api, sale, options);
  }

  /**
   * Join the waiting list for an item that is sold out (docs/waiting-lists.md). Units that become available are offered
   * as a hold, which has the same id as the waiting-list entry.
   */
  async joinWaitingList(wish: S.WaitingListWish, key = this.#api.newKey()): Promise<S.JoinResult> {
    return await this.#api.change("POST", "/-/waiting-list", wish, key, reply.joinedEntry);
  }

  /** Remove a waiting-list entry that has no offer yet. To decline an offer, use `releaseHold`. */
  async leaveWaitingList(id: string, key = this.#api.newKey()): Promise<S.LeaveResult> {
    return await this.#api.change("DELETE", waitingListEntryPath(id), undefined, key, reply.leftEntry);
  }

  /** Remove up to 1,000 matching waiting-list entries. Requires the scope `checkout`. */
  async removeWaitingListEntries(
    which: S.WaitingListRemoval,
    key = this.#api.newKey(),
  ): Promise<S.RemovalResult> {
    return await this.#api.change("POST", "/-/waiting-list/remove", which, key, reply.removedEntries);
  }

  /** Pause or resume the offers of all waiting lists. Requires the scope `stock`. */
  async setOffers(state: S.OfferState, key = this.#api.newKey()): Promise<S.OfferStateResult> {
    return await this.#api.change("PATCH", "/-/waiting-list/offers", state, key, reply.changedOffers);
  }

  async offerState(): Promise<S.OfferState> {
    return reply.offerState(await this.#api.readCurrent("/-/waiting-list/offers"));
  }

  async waitingListEntry(id: string): Promise<S.WaitingListEntryResult> {
    return reply.entryOrOffer(await this.#api.readCurrent(waitingListEntryPath(id)));
  }

  /** One page of the waiting-list entries that still wait, the oldest first. A buyer gets only their own entries. */
  async waitingList(
    filter: S.WaitingListFilter & { readonly after?: string } = {},
  ): Promise<S.WaitingListPage> {
    return reply.entries(await this.#api.readCurrent("/-/waiting-list", { ...filter }));
  }

  /**
   * All waiting-list entries that still wait. Pages are fetched as the caller iterates, so later pages may show a newer
   * state.
   */
  eachWaitingListEntry(filter: S.WaitingListFilter = {}): AsyncIterable<T.WaitingListEntry> {
    return eachRow("entries", (after) =>
      this.waitingList({ limit: pageMax, ...filter, ...(after !== undefined && { after }) }),
    );
  }

  /**
   * Find an order by its number. If the service is protected by a token, the order's customer and reference are shown
   * only with that token or with the order's `secret`.
   */
  async orderByNumber(number: number, secret?: string): Promise<T.OrderQueryResult> {
    const headers = secret === undefined ? {} : { "order-secret": secret };
    return reply.order(await this.#api.read(`/orders/${number}`, {}, headers));
  }

  /** What has happened to an order, and who did it. Requires the scope `read` or `checkout`. */
  async orderHistory(number: number): Promise<T.OrderHistoryResult> {
    return reply.orderHistory(await this.#api.readCurrent(`/orders/${number}/history`));
  }

  /** Revenue, orders and units in a date range, and the best sellers (docs/reports.md). Requires the scope `read`. */
  async salesReport(filter: S.SalesReportFilter = {}): Promise<S.SalesReport> {
    return reply.salesReport(await this.#api.readCurrent("/-/reports/sales", { ...filter }));
  }

  /**
   * One page of orders, the newest first. Requires the scope `read`, or `checkout` with a `customer` filter. A buyer
   * gets only their own orders.
   */
  async orders(filter: T.OrderFilter = {}): Promise<T.OrdersPage> {
    return reply.orders(await this.#api.read("/orders", { ...filter }));
  }

  /** The orders, or their payments, taxes or lines to ship, as the text of a CSV file. Requires the scope `read`. */
  async exportOrders(options: T.OrderExport = {}): Promise<string> {
    const { answer } = await this.#api.get(
      "/orders",
      { ...options, format: "csv" },
      { delayMs: exportExtraTimeMs },
    );
    if (answer.status !== 200) throw unexpected(answer, undefined);
    return answer.body;
  }

  /** All orders, the newest first. Pages are fetched as the caller iterates, so later pages may show a newer state. */
  eachOrder(filter: T.OrderFilter = {}): AsyncIterable<T.Order> {
    return eachRow("orders", (before) =>
      this.orders({ limit: pageMax, ...filter, ...(before !== undefined && { before }) }),
    );
  }

  /**
   * Erase a customer's name, references and metadata from their orders and holds. Requires the scope `admin`. The call
   * is safe to repeat. For a purchase that names no customer, as after an earlier erasure, give its order or its hold.
   */
  async forgetCustomer(
    customer: string | { readonly order: number } | { readonly hold: string },
  ): Promise<T.ForgetResult> {
    let orders = 0;
    const unshipped: number[] = [];
    for (let after = "0"; ; ) {
      const wish = { ...(typeof customer === "object" ? customer : { customer }), after };
      const part = await this.#api.change(
        "POST",
        "/customers/forget",
        wish,
        this.#api.newKey(),
        reply.forgotten,
      );
      if (part.kind === "refused") return part;
      orders += part.orders;
      unshipped.push(...(part.unshipped ?? []));
      if (part.next === undefined)
        return {
          kind: "forgotten",
          orders,
          ...(unshipped.length > 0 && { unshipped }),
          key: part.key,
          facts: part.facts,
        };
      after = part.next;
    }
  }

  /** One page of the change feed, the oldest change first. Requires the scope `read`. */
  async changes(filter: T.ChangeFilter = {}): Promise<T.ChangesPage> {
    // Reads of the change feed are always linearizable: the service refuses any other consistency.
    const delayMs = 1_000 * (filter.wait ?? 0);
    return reply.changes(await this.#api.readCurrent("/changes", { ...filter }, { delayMs }));
  }

  /**
   * Follows the change feed, including future changes, so the iteration never ends by itself. It throws if a page
   * cannot be read, and throws `closed` after `close`. To resume after a change, pass its `position` as `after`; this
   * also skips any other changes at the same position.
   */
  async *eachChange(filter: Omit<T.ChangeFilter, "wait"> = {}): AsyncGenerator<T.Change, never, undefined> {
    let { after = 0 } = filter;
    for (;;) {
      const page = await this.changes({ limit: pageMax, ...filter, after, wait: changeWaitSeconds });
      yield* page.changes;
      after = page.next;
    }
  }

  /**
   * Add a webhook, which sends every further change to a URL (docs/webhooks.md). The `secret` that signs its requests
   * is returned only by this call. All calls about webhooks require the scope `admin`.
   */
  async addWebhook(webhook: string | T.NewWebhook, key = this.#api.newKey()): Promise<T.WebhookSecretResult> {
    const body = typeof webhook === "string" ? { url: webhook } : webhook;
    return await this.#api.change("POST", "/webhooks", body, key, reply.webhookWithSecret);
  }

  /** Change a webhook's URL. It keeps its secret and its undelivered changes. */
  async moveWebhook(id: number, url: string, key = this.#api.newKey()): Promise<T.WebhookResult> {
    return await this.#api.change("PATCH", `/webhooks/${id}`, { url }, key, reply.changedWebhook);
  }

  async removeWebhook(id: number, key = this.#api.newKey()): Promise<T.WebhookResult> {
    return await this.#api.change("DELETE", `/webhooks/${id}`, undefined, key, reply.changedWebhook);
  }

  /** Make a webhook retry delivery now, beginning with the first change that its receiver has not acknowledged. */
  async resumeWebhook(id: number, key = this.#api.newKey()): Promise<T.WebhookResult> {
    return await this.#api.change("POST", `/webhooks/${id}/resume`, undefined, key, reply.changedWebhook);
  }

  /** Send one of a webhook's `failing` changes again now. */
  async retryDelivery(id: number, change: string, key = this.#api.newKey()): Promise<T.WebhookResult> {
    return await this.#api.change("POST", `/webhooks/${id}/retry`, { change }, key, reply.changedWebhook);
  }

  /** Give up one of a webhook's `failing` changes, so that those behind it are sent. */
  async skipDelivery(id: number, change: string, key = this.#api.newKey()): Promise<T.WebhookResult> {
    return await this.#api.change("POST", `/webhooks/${id}/skip`, { change }, key, reply.changedWebhook);
  }

  /**
   * Give a webhook a new `secret`. Requests are also signed with the previous secret for `overlapSeconds`, by default a
   * day.
   */
  async rotateWebhook(
    id: number,
    options: { readonly overlapSeconds?: number } = {},
    key = this.#api.newKey(),
  ): Promise<T.WebhookSecretResult> {
    return await this.#api.change("POST", `/webhooks/${id}/rotate`, options, key, reply.webhookWithSecret);
  }

  async webhooks(): Promise<T.Webhook[]> {
    return reply.webhooks(await this.#api.get("/webhooks"));
  }

  /**
   * Add and update items from a file (docs/files.md). Either all rows are imported or none. Pass the file as text or
   * bytes; a workbook must be passed as bytes. Requires the scope `stock`. Importing the same file again changes
   * nothing.
   */
  async importItems(file: string | Uint8Array, options: T.ImportOptions = {}): Promise<T.ImportResult> {
    return await importItems(this.#api, await this.resource(), file, options, options.job);
  }

  /**
   * Add the units of a delivery note to the stock (docs/deliveries-and-counts.md). Each `name` is added only once. If
   * the file can be read in several ways, it is refused, and its `problems` have `choices` for `options.answers`.
   * Requires the scope `stock`.
   */
  async receiveDelivery(
    name: string,
    file: string | Uint8Array,
    options: T.StockFileOptions = {},
  ): Promise<T.ImportResult> {
    return await importItems(
      this.#api,
      await this.resource(),
      file,
      { ...options, delivery: name },
      "receive",
    );
  }

  /**
   * Replace the stock of the items on a count sheet by the counted units. It asks as `receiveDelivery` does. Requires
   * the scope `stock`.
   */
  async countStock(file: string | Uint8Array, options: T.StockFileOptions = {}): Promise<T.ImportResult> {
    return await importItems(this.#api, await this.resource(), file, options, "count");
  }

  /** Add an API key (docs/access.md). All calls about API keys and access settings require the scope `admin`. */
  async addKey(wish: T.NewApiKey, key = this.#api.newKey()): Promise<T.NewApiKeyResult> {
    return await this.#api.change("POST", "/-/keys", wish, key, reply.addedKey);
  }

  /** Revoke an API key, and the buyers' tokens that it has signed. The call takes about a second. */
  async revokeKey(id: number, key = this.#api.newKey()): Promise<T.ApiKeyResult> {
    return await this.#api.change("DELETE", `/-/keys/${id}`, undefined, key, reply.changedKey);
  }

  /** Reactivate an API key that was suspended by a restore from a backup. */
  async resumeKey(id: number, key = this.#api.newKey()): Promise<T.ApiKeyResult> {
    return await this.#api.change("POST", `/-/keys/${id}/resume`, undefined, key, reply.changedKey);
  }

  async keys(): Promise<T.ApiKey[]> {
    return reply.keys(await this.#api.get("/-/keys"));
  }

  async access(): Promise<T.Access> {
    return reply.access(await this.#api.get("/-/access"));
  }

  /** Change the market's access mode or its limits for callers. The call takes about a second. */
  async changeAccess(change: T.AccessChange, key = this.#api.newKey()): Promise<T.AccessResult> {
    return await this.#api.change("PATCH", "/-/access", change, key, reply.changedAccess);
  }

  async leader(): Promise<T.Leader> {
    return reply.leader(await this.#api.get("/leader"));
  }

  async cluster(): Promise<T.Cluster> {
    return reply.cluster(await this.#api.get("/cluster"));
  }

  /** Close all connections. Pending calls fail with `closed`. */
  close(): void {
    this.#api.sender.close();
  }
}

function holdPath(id: string): string {
  return `/holds/${encodeURIComponent(id)}`;
}

function waitingListEntryPath(id: string): string {
  return `/-/waiting-list/${encodeURIComponent(id)}`;
}

function productPath(name: string): string {
  return `/-/product-groups/${encodeURIComponent(name)}`;
}
