/**
 * The typed client of Bazaar's public API, and an example of a careful client. `docs/build/client.md` is its guide.
 *
 * Each write request has an `Idempotency-Key`. After a lost connection, 503 or 504 the client sends it again with the
 * same key, with back-off, until a deadline (retry.ts). Replies of the service, including refusals, are returned as
 * values. A thrown `ClientFailure` means that there was no usable reply, and says whether the request certainly had no
 * effect.
 *
 * The client uses the paths under `/api`, which work even if the server also imitates a published system.
 * docs/reference/requests.md says who may call each route. No file of the client imports a module of Node, so it also
 * runs in a browser.
 *
 * This file lists the calls, each with its route. replies.ts parses their replies, and calls that need more logic have
 * their own files. `npm run references` copies the methods' comments to docs/reference/client.md.
 */
import { isBatchWhole, unexpected } from "./answers.ts";
import { importItems, importParcels } from "./import-items.ts";
import { ItemPath } from "./item-path.ts";
import { followStock } from "./live-stock.ts";
import type { ClientOptions, RunPayoutsOptions } from "./options.ts";
import type * as O from "./order-types.ts";
import { checkProvider, type PayoutMarket, payOut } from "./pay-out.ts";
import type { PaymentProvider, Payout } from "./payout-types.ts";
import { askQueue, salePath, waitInQueue } from "./queue.ts";
import * as reply from "./replies.ts";
import { Requester, withQuery } from "./requester.ts";
import { allRows, changeWaitSeconds, eachRow, pageMax } from "./results.ts";
import { runPayouts } from "./run-payouts.ts";
import type * as S from "./sale-types.ts";
import { settlePayment } from "./settlement.ts";
import type * as T from "./types.ts";

/** The extra time for a read that may have to go through the market's whole history. */
const longRead = { delayMs: 120_000 } as const;

export class BazaarClient {
  readonly #api: Requester;
  readonly #itemPath: ItemPath;

  constructor(options: ClientOptions) {
    this.#api = new Requester(options);
    this.#itemPath = new ItemPath(this.#api, options.resource);
  }

  /** The numbers of requests and retries that this client has sent. */
  get counters(): Readonly<T.ClientCounters> {
    return this.#api.sender.counters;
  }

  /**
   * The highest position in the market's log that any reply to this client has shown. Reads with `session` consistency
   * never show an older state.
   */
  get position(): number {
    return this.#api.position;
  }

  /**
   * Find the URL path of the market's items, such as `items` or `stocks`. The client reads it from `/cluster`, and
   * remembers it. If the caller may not read `/cluster`, the result is `-/items`, an alias that works whatever the
   * market calls its items.
   */
  resource(): Promise<string> {
    return this.#itemPath.find();
  }

  /**
   * Find an item by its name, by its id, or by `{ sku }`. A string is a name, and a number is an id. If a string of
   * digits is also the id of another item, the call throws a `TypeError`. `{ name }` is always a name. See `GET /items/{name}`.
   */
  async item(name: T.ItemName): Promise<T.ItemResult> {
    if (typeof name === "object" && "sku" in name)
      return reply.onlyItem(await this.#itemPath.read("", { sku: name.sku }));
    const { below, query } = await this.#itemPath.locate(name);
    return reply.item(await this.#itemPath.read(below, query));
  }

  /** Read one page of items, sorted by id. See `GET /items`. */
  async items(filter: T.ItemFilter & { readonly after?: string } = {}): Promise<T.ItemsPage> {
    return reply.items(await this.#itemPath.read("", { ...filter }));
  }

  /** Iterate over all items. See `GET /items`. */
  eachItem(filter: T.ItemFilter = {}): AsyncIterable<T.Item> {
    return eachRow("items", (after) => this.items({ limit: pageMax, ...filter, ...(after && { after }) }));
  }

  /** Read all pages of items into one array. See `GET /items`. */
  async allItems(filter: T.ItemFilter = {}): Promise<T.Item[]> {
    return await allRows(this.eachItem(filter));
  }

  /**
   * Stream the available and held units of an item, or of a product's variants (docs/build/live-stock.md). You get the
   * current numbers at once, and up to a few updates a second while they change. The iteration never ends by itself.
   * After the first update, the client keeps trying to reconnect, however long an outage lasts. See `GET /live`.
   */
  liveStock(of: S.LiveSubject, options: S.Lasting = {}): AsyncGenerator<S.LiveStock, never, undefined> {
    return followStock(this.#api, of, options);
  }

  /** Add an item. See `POST /items`. */
  async addItem(item: T.NewItem | T.NewItemWithoutQuantity, key?: string): Promise<T.ItemChangeResult> {
    return await this.#api.change("POST", `/${await this.resource()}`, item, key, reply.changedItem);
  }

  /**
   * Change an item's price, texts, terms of sale, product or bundle components, or its stock at a location.
   * Name the item as in `item`, but not by its sku. See `PATCH /items/{name}`.
   */
  async changeItem(nameOrId: T.NameOrId, change: T.ItemChange, key?: string): Promise<T.ItemChangeResult> {
    const { below, query } = await this.#itemPath.locate(nameOrId);
    const path = withQuery(`/${await this.resource()}${below}`, query);
    return await this.#api.change("PATCH", path, change, key, reply.changedItem);
  }

  /** Read the settings that new items get by default. See `GET /item-defaults`. */
  async itemDefaults(): Promise<O.ItemDefaults> {
    return reply.itemDefaults(await this.#api.readCurrent("/-/item-defaults"));
  }

  /** Change the defaults for new items. Existing items are unaffected. See `PATCH /item-defaults`. */
  async changeItemDefaults(defaults: O.ItemDefaultsChange, key?: string): Promise<O.ItemDefaultsResult> {
    return await this.#api.change("PATCH", "/-/item-defaults", defaults, key, reply.changedDefaults);
  }

  /**
   * Read the terms of sale (limits and sale dates) that a product's variants share. `items({ product })` lists the
   * variants. See `GET /product-groups/{name}`.
   */
  async product(name: string): Promise<T.ProductResult> {
    return reply.product(await this.#api.readCurrent(productPath(name)));
  }

  /**
   * Rename a product, set the limits or sale dates that its variants share, or retire it so that they are no longer sold.
   * See `PATCH /product-groups/{name}`.
   */
  async changeProduct(name: string, change: T.ProductChange, key?: string): Promise<T.ProductChangeResult> {
    return await this.#api.change("PATCH", productPath(name), change, key, reply.changedProduct);
  }

  /** List the stock locations, the oldest first. See `GET /locations`. */
  async locations(): Promise<T.StockLocation[]> {
    return reply.locations(await this.#api.get("/-/locations"));
  }

  /** Add a location, which cannot be changed or removed later. See `POST /locations`. */
  async addLocation(location: T.NewLocation, key?: string): Promise<T.LocationResult> {
    return await this.#api.change("POST", "/-/locations", location, key, reply.addedLocation);
  }

  /** Move available units to another location, atomically for all lines. See `POST /transfers`. */
  async transfer(wish: T.TransferWish, key?: string): Promise<T.TransferResult> {
    return await this.#api.change("POST", "/-/transfers", wish, key, reply.transferredTransfer);
  }

  /**
   * Place an order. To repeat an order whose outcome is unknown, pass its idempotency key as `key`. See `POST /orders`.
   */
  async order(wish: T.OrderWish & T.DryRun, key?: string): Promise<T.OrderResult> {
    return await this.#api.changeOrDryRun("/orders", wish, key, reply.placed);
  }

  /**
   * Place many orders under one idempotency key. Each is placed or refused individually, and the client resends the
   * batch until all have a result. The result `refused` means that the whole batch was refused.
   * See `POST /orders/batch`.
   */
  async batch(orders: readonly T.OrderWish[], key?: string): Promise<T.BatchResult> {
    return await this.#api.change("POST", "/orders/batch", { orders }, key, reply.batch, isBatchWhole);
  }

  /**
   * Cancel an order, which returns its items to the stock unless `restock` is false.
   * See `POST /orders/{number}/cancel`.
   */
  cancelOrder(number: number, cancellation: T.Cancellation, key?: string): Promise<T.CancelResult>;
  cancelOrder(number: number, key?: string): Promise<T.CancelResult>;
  async cancelOrder(
    number: number,
    second?: T.Cancellation | string,
    third?: string,
  ): Promise<T.CancelResult> {
    const [body, key] = typeof second === "string" ? [undefined, second] : [second, third];
    return await this.#api.changeOrDryRun(`/orders/${number}/cancel`, body, key, reply.cancelledOrder);
  }

  /** Record that the customer returned some units of an order. See `POST /orders/{number}/return`. */
  async returnUnits(number: number, wish: T.ReturnWish, key?: string): Promise<T.ReturnResult> {
    return await this.#api.changeOrDryRun(`/orders/${number}/return`, wish, key, reply.returnedOrder);
  }

  /**
   * Record that units of an order were shipped, by default all that are still unshipped.
   * See `POST /orders/{number}/fulfillments`.
   */
  async fulfillOrder(
    number: number,
    wish: O.FulfillmentWish = {},
    key?: string,
  ): Promise<O.FulfillmentResult> {
    return await this.#api.change("POST", `/orders/${number}/fulfillments`, wish, key, reply.fulfilledOrder);
  }

  /** Undo a fulfillment that was recorded by mistake. See `POST /orders/{number}/fulfillments/cancel`. */
  async cancelFulfillment(
    number: number,
    which: O.FulfillmentCancellation,
    key?: string,
  ): Promise<O.OrderChangeResult> {
    return await this.#api.change(
      "POST",
      `/orders/${number}/fulfillments/cancel`,
      which,
      key,
      reply.changedOrder,
    );
  }

  /**
   * Correct a fulfillment's tracking text, or remove it with `null`. See `POST /orders/{number}/fulfillments/tracking`.
   */
  async changeTracking(number: number, change: O.TrackingChange, key?: string): Promise<O.OrderChangeResult> {
    const path = `/orders/${number}/fulfillments/tracking`;
    return await this.#api.change("POST", path, change, key, reply.changedOrder);
  }

  /**
   * Read one page of the orders that have units to ship, the oldest first. With `location`, the page shows only the
   * units to ship from that location. You can then pass each order's `parcel` to `shipParcel`. See `GET /to-ship`.
   */
  async ordersToShip(filter: O.PackingFilter = {}): Promise<O.PackingOrdersPage> {
    return reply.ordersToShip(await this.#api.readCurrent("/to-ship", { ...filter }));
  }

  /** Iterate over all orders that have units to ship, the oldest first. See `GET /to-ship`. */
  eachOrderToShip(filter: O.PackingFilter = {}): AsyncIterable<O.PackingOrder> {
    return eachRow("orders", (after) =>
      this.ordersToShip({ limit: pageMax, ...filter, ...(after && { after }) }),
    );
  }

  /**
   * This works like `fulfillOrder`, but needs only the scope `fulfill`, because the order in the reply shows no prices
   * or other amounts. See `POST /to-ship/{number}/fulfillments`.
   */
  async shipParcel(number: number, wish: O.FulfillmentWish = {}, key?: string): Promise<O.ParcelResult> {
    const path = `/to-ship/${number}/fulfillments`;
    return await this.#api.change("POST", path, wish, key, reply.shippedParcel);
  }

  /**
   * This works like `cancelFulfillment`, but needs only the scope `fulfill`, because the order in the reply shows no
   * prices or other amounts. See `POST /to-ship/{number}/fulfillments/cancel`.
   */
  async cancelParcel(
    number: number,
    which: O.FulfillmentCancellation,
    key?: string,
  ): Promise<O.ParcelChangeResult> {
    const path = `/to-ship/${number}/fulfillments/cancel`;
    return await this.#api.change("POST", path, which, key, reply.changedParcel);
  }

  /**
   * This works like `changeTracking`, but needs only the scope `fulfill`, because the order in the reply shows no
   * prices or other amounts. See `POST /to-ship/{number}/fulfillments/tracking`.
   */
  async changeParcelTracking(
    number: number,
    change: O.TrackingChange,
    key?: string,
  ): Promise<O.ParcelChangeResult> {
    const path = `/to-ship/${number}/fulfillments/tracking`;
    return await this.#api.change("POST", path, change, key, reply.changedParcel);
  }

  /**
   * Record the parcels listed in a spreadsheet (docs/office/shipping.md). Importing the same file again changes nothing. See `POST /to-ship/import`.
   */
  async importParcels(
    file: string | Uint8Array,
    options: T.ParcelImportOptions = {},
  ): Promise<O.ParcelImportResult> {
    return await importParcels(this.#api, file, options);
  }

  /**
   * Record a refund for which no goods are returned. Bazaar itself moves no money. See `POST /orders/{number}/refunds`.
   */
  async refundOrder(number: number, wish: O.RefundWish, key?: string): Promise<O.RefundResult> {
    return await this.#api.changeOrDryRun(`/orders/${number}/refunds`, wish, key, reply.refundedOrder);
  }

  /**
   * Replace a wrong refund by the right one. The stock does not change. See `POST /orders/{number}/refunds/correct`.
   */
  async correctRefund(number: number, right: O.RefundCorrection, key?: string): Promise<O.OrderChangeResult> {
    return await this.#api.changeOrDryRun(
      `/orders/${number}/refunds/correct`,
      right,
      key,
      reply.changedOrder,
    );
  }

  /**
   * Read a purchase, which is an order together with its exchanges. It has all their money, and says who owes whom.
   * See `GET /orders/{number}/purchase`.
   */
  async purchase(number: number): Promise<O.PurchaseResult> {
    return reply.purchase(await this.#api.readCurrent(`/orders/${number}/purchase`));
  }

  /**
   * Copy the provider's payments and refunds for an order and its exchanges, and refund what the shop owes
   * (docs/build/payouts.md). If the call throws, repeat it. See `POST /orders/{number}/purchase/copy`.
   */
  async payOut(number: number, provider: PaymentProvider, options?: O.PayoutOptions): Promise<Payout> {
    checkProvider(provider, options);
    const path = `/orders/${number}/purchase`;
    const market: PayoutMarket = {
      purchase: () => this.purchase(number),
      copy: (body) => this.#api.change("POST", `${path}/copy`, body, undefined, reply.copiedPayments),
      refusal: (body) => this.#api.change("POST", `${path}/refusal`, body, undefined, reply.recordedRefusal),
      nowMs: Date.now,
    };
    return await payOut(market, provider);
  }

  /**
   * Pay out every refund as it is recorded, for up to four purchases at once (docs/build/payouts.md). The call never ends by itself,
   * and survives outages of the market and the provider. The client's API key needs the scopes `read` and `checkout`,
   * or else the call throws.
   */
  runPayouts(provider: PaymentProvider, options: RunPayoutsOptions): Promise<never> {
    return runPayouts(this.#api, this, provider, options);
  }

  /**
   * Read one page of the purchases in which something is owed, stopped or pending, the newest first.
   * See `GET /purchases`.
   */
  async purchasesInNeed(filter: O.PurchaseFilter = {}): Promise<O.PurchasesPage> {
    return reply.purchases(await this.#api.readCurrent("/purchases", { ...filter }));
  }

  /** Iterate over all purchases in which something is owed, stopped or pending, the newest first. See `GET /purchases`. */
  eachPurchaseInNeed(filter: O.PurchaseFilter = {}): AsyncIterable<O.Purchase> {
    return eachRow("purchases", (before) =>
      this.purchasesInNeed({ limit: pageMax, ...filter, ...(before && { before }) }),
    );
  }

  /**
   * Record or correct how the buyer paid for an order, or paid the price difference of an exchange.
   * See `POST /orders/{number}/payment`.
   */
  async setPayment(number: number, payment: O.PaymentChange, key?: string): Promise<O.OrderChangeResult> {
    return await this.#api.changeOrDryRun(`/orders/${number}/payment`, payment, key, reply.changedOrder);
  }

  /**
   * Record money that came in or went out, such as a deposit in cash or a second card payment. More than is owed needs
   * `overpaid`. With `takesBack`, undo a wrong movement. Hand money out only after the market has accepted it.
   * See `POST /orders/{number}/movements`.
   */
  async recordMovement(number: number, movement: O.MovementWish, key?: string): Promise<O.OrderChangeResult> {
    return await this.#api.changeOrDryRun(`/orders/${number}/movements`, movement, key, reply.changedOrder);
  }

  /**
   * Write off what the buyer or the shop owes for an order and its exchanges. A later refund is paid as usual.
   * See `POST /orders/{number}/purchase/settle`.
   */
  async settleByHand(number: number, seen: O.SettlementByHand, key?: string): Promise<O.OrderChangeResult> {
    return await this.#api.changeOrDryRun(`/orders/${number}/purchase/settle`, seen, key, reply.changedOrder);
  }

  /**
   * End a purchase's stop after a person has looked at it, so that the payout program pays what is owed.
   * See `POST /orders/{number}/purchase/resume`.
   */
  async resumePurchase(number: number, seen: O.SettlementByHand, key?: string): Promise<O.OrderChangeResult> {
    return await this.#api.changeOrDryRun(`/orders/${number}/purchase/resume`, seen, key, reply.changedOrder);
  }

  /** Export the purchases in which something is owed, stopped or pending as the text of a CSV file. See `GET /purchases`. */
  async exportPurchasesInNeed(options: Pick<T.OrderExport, "decimal" | "raw"> = {}): Promise<string> {
    return await this.#exportCsv("/purchases", options);
  }

  /** Change the metadata of an order. See `PATCH /orders/{number}`. */
  async changeOrder(number: number, change: O.OrderChange, key?: string): Promise<O.OrderChangeResult> {
    return await this.#api.change("PATCH", `/orders/${number}`, change, key, reply.changedOrder);
  }

  /**
   * Atomically return units of an order and order other units instead. The result has the new order.
   * See `POST /orders/{number}/exchange`.
   */
  async exchange(number: number, wish: O.ExchangeWish, key?: string): Promise<T.OrderResult> {
    return await this.#api.changeOrDryRun(`/orders/${number}/exchange`, wish, key, reply.placed);
  }

  /**
   * Reserve units for a buyer. Nobody else can buy them until the hold is confirmed, is released or expires.
   * See `POST /holds`.
   */
  async hold(wish: T.HoldWish, key?: string): Promise<T.HoldResult> {
    return await this.#api.change("POST", "/holds", wish, key, reply.held);
  }

  /** Make a hold last for at least `expiresIn` seconds from now. See `PATCH /holds/{id}`. */
  async extendHold(id: string, expiresIn: number, key?: string): Promise<T.HoldResult> {
    return await this.#api.change("PATCH", holdPath(id), { expiresIn }, key, reply.held);
  }

  /**
   * Replace the lines of a hold, or change its metadata. Units that stay in the hold keep their price. If the change is
   * refused, the hold is unchanged. See `PATCH /holds/{id}`.
   */
  async changeHold(id: string, change: T.HoldChange | O.MetadataChange, key?: string): Promise<T.HoldResult> {
    return await this.#api.change("PATCH", holdPath(id), change, key, reply.held);
  }

  /**
   * Turn a hold into an order, at the prices of the hold. If the hold's lines have been changed, `confirmation` must
   * include the hold's `version`. See `POST /holds/{id}/confirm`.
   */
  async confirmHold(id: string, confirmation: T.Confirmation = {}, key?: string): Promise<T.OrderResult> {
    return await this.#api.change("POST", `${holdPath(id)}/confirm`, confirmation, key, reply.placed);
  }

  /**
   * Call this from the payment provider's callback. It confirms the hold, even one that has expired or was released,
   * and says whether the payment became an order or must be refunded. Repeating the call gives the same outcome, with
   * any idempotency key. If the call throws, do not refund the payment, because it may have become an order.
   * See `POST /holds/{id}/confirm`.
   */
  async settlePayment(holdId: string, payment: S.PaymentOfHold, key?: string): Promise<S.Settlement> {
    return await settlePayment(this.#api, holdPath(holdId), payment, key ?? this.#api.newKey());
  }

  /** Return the units of a hold to the stock. See `DELETE /holds/{id}`. */
  async releaseHold(id: string, key?: string): Promise<T.ReleaseResult> {
    return await this.#api.change("DELETE", holdPath(id), undefined, key, reply.releasedHold);
  }

  /**
   * Release the holds that match `which`, oldest first. One call might not release them all, so call again with a new
   * idempotency key while the result's `remaining` is above 0. See `POST /holds/release`.
   */
  async releaseHolds(which: T.HoldRelease, key?: string): Promise<T.ReleaseManyResult> {
    return await this.#api.change("POST", "/holds/release", which, key, reply.releasedHolds);
  }

  /** Read one page of active holds, the oldest first. A buyer gets only their own holds. See `GET /holds`. */
  async holds(filter: T.HoldFilter & { readonly after?: string } = {}): Promise<T.HoldsPage> {
    return reply.holds(await this.#api.readCurrent("/holds", { ...filter }));
  }

  /** Iterate over all active holds. See `GET /holds`. */
  eachHold(filter: T.HoldFilter = {}): AsyncIterable<T.Hold> {
    return eachRow("holds", (after) => this.holds({ limit: pageMax, ...filter, ...(after && { after }) }));
  }

  /** Find a hold by its id, even if the hold has ended. See `GET /holds/{id}`. */
  async holdById(id: string): Promise<T.HoldQueryResult> {
    return reply.hold(await this.#api.read(holdPath(id)));
  }

  /** Create a sale, which puts items behind a waiting room (docs/build/waiting-room.md). See `POST /sales`. */
  async addSale(sale: S.NewSale, key?: string): Promise<S.SaleChangeResult> {
    return await this.#api.change("POST", "/-/sales", sale, key, reply.changedSale);
  }

  /**
   * Change how fast a sale admits buyers, or move its opening time if it has not opened yet. Buyers keep their places
   * in the queue. See `PATCH /sales/{name}`.
   */
  async changeSale(name: string, change: S.SaleChange, key?: string): Promise<S.SaleChangeResult> {
    return await this.#api.change("PATCH", salePath(name), change, key, reply.changedSale);
  }

  /** Let a customer skip the queue of a sale that has `presale` set. See `POST /sales/{name}/admissions`. */
  async issueAdmission(sale: string, customer: string, key?: string): Promise<S.AdmissionResult> {
    return await this.#api.change(
      "POST",
      `${salePath(sale)}/admissions`,
      { customer },
      key,
      reply.issuedAdmission,
    );
  }

  /**
   * Pause a sale, so that it admits no further buyers. Buyers who are already admitted can still buy.
   * See `POST /sales/{name}/pause`.
   */
  async pauseSale(name: string, key?: string): Promise<S.SaleChangeResult> {
    return await this.#api.change("POST", `${salePath(name)}/pause`, undefined, key, reply.changedSale);
  }

  /** Let a paused sale admit buyers again. See `POST /sales/{name}/resume`. */
  async resumeSale(name: string, key?: string): Promise<S.SaleChangeResult> {
    return await this.#api.change("POST", `${salePath(name)}/resume`, undefined, key, reply.changedSale);
  }

  /** End a sale. Its items can then be bought without a waiting-room ticket. See `POST /sales/{name}/end`. */
  async endSale(name: string, key?: string): Promise<S.SaleChangeResult> {
    return await this.#api.change("POST", `${salePath(name)}/end`, undefined, key, reply.changedSale);
  }

  /** Iterate over all sales, the oldest first, each with the state of its queue. See `GET /sales`. */
  eachSale(filter: { readonly limit?: number } = {}): AsyncIterable<S.SaleState> {
    return eachRow("sales", async (after) =>
      reply.sales(await this.#api.get("/-/sales", { limit: pageMax, ...filter, after })),
    );
  }

  /** Read all sales into one array. See `GET /sales`. */
  async sales(): Promise<S.SaleState[]> {
    return await allRows(this.eachSale());
  }

  /** List likely misconfigurations of running sales and bundles. To get only the warnings about one item, pass its id as `item`. See `GET /sale-warnings`. */
  async saleWarnings(filter: { readonly item?: number } = {}): Promise<S.SaleWarning[]> {
    return reply.saleWarnings(await this.#api.readCurrent("/-/sale-warnings", { ...filter }));
  }

  /** Find a sale by its name. See `GET /sales/{name}`. */
  async sale(name: string): Promise<S.SaleResult> {
    return reply.sale(await this.#api.get(salePath(name)));
  }

  /**
   * Join the queue of a sale. If the request has a `ticket` from an earlier call, return that ticket's current place in
   * the queue instead. See `POST /sales/{name}/queue`.
   */
  async queue(sale: string, request: S.QueueRequest = {}): Promise<S.QueueResult> {
    return await askQueue(this.#api, sale, request);
  }

  /**
   * Poll a sale's queue at the interval that the market requests, until the buyer is admitted or the sale is sold out.
   * A buyer whose turn expires unused rejoins at the end of the queue. Once the buyer has joined, the call has no deadline
   * and survives any outage. See `POST /sales/{name}/queue`.
   */
  async waitInQueue(sale: string, options: S.WaitOptions = {}): Promise<S.WaitResult> {
    return await waitInQueue(this.#api, sale, options);
  }

  /**
   * Join the waiting list for an item that is sold out (docs/build/waiting-lists.md). Units that become available are offered
   * as a hold, which has the same id as the waiting-list entry. See `POST /waiting-list`.
   */
  async joinWaitingList(wish: S.WaitingListWish, key?: string): Promise<S.JoinResult> {
    return await this.#api.change("POST", "/-/waiting-list", wish, key, reply.joinedEntry);
  }

  /**
   * Remove a waiting-list entry that has no offer yet. To decline an offer, use `releaseHold`.
   * See `DELETE /waiting-list/{id}`.
   */
  async leaveWaitingList(id: string, key?: string): Promise<S.LeaveResult> {
    return await this.#api.change("DELETE", waitingListEntryPath(id), undefined, key, reply.leftEntry);
  }

  /** Remove up to 1,000 waiting-list entries that match `which`. See `POST /waiting-list/remove`. */
  async removeWaitingListEntries(which: S.WaitingListRemoval, key?: string): Promise<S.RemovalResult> {
    return await this.#api.change("POST", "/-/waiting-list/remove", which, key, reply.removedEntries);
  }

  /** Pause or resume the offers of all waiting lists. See `PATCH /waiting-list/offers`. */
  async setOffers(state: S.OfferState, key?: string): Promise<S.OfferStateResult> {
    return await this.#api.change("PATCH", "/-/waiting-list/offers", state, key, reply.changedOffers);
  }

  /** Read whether the offers of the waiting lists are paused. See `GET /waiting-list/offers`. */
  async offerState(): Promise<S.OfferState> {
    return reply.offerState(await this.#api.readCurrent("/-/waiting-list/offers"));
  }

  /**
   * Find a waiting-list entry by its id. If the customer has been offered units, the result has the hold that reserves
   * them. See `GET /waiting-list/{id}`.
   */
  async waitingListEntry(id: string): Promise<S.WaitingListEntryResult> {
    return reply.entryOrOffer(await this.#api.readCurrent(waitingListEntryPath(id)));
  }

  /**
   * Read one page of the waiting-list entries that still wait, the oldest first. A buyer gets only their own entries.
   * See `GET /waiting-list`.
   */
  async waitingList(
    filter: S.WaitingListFilter & { readonly after?: string } = {},
  ): Promise<S.WaitingListPage> {
    return reply.entries(await this.#api.readCurrent("/-/waiting-list", { ...filter }));
  }

  /** Iterate over all waiting-list entries that still wait. See `GET /waiting-list`. */
  eachWaitingListEntry(filter: S.WaitingListFilter = {}): AsyncIterable<T.WaitingListEntry> {
    return eachRow("entries", (after) =>
      this.waitingList({ limit: pageMax, ...filter, ...(after && { after }) }),
    );
  }

  /**
   * Find an order by its number. `secret` comes from the reply that placed the order. If the market's access is `open`
   * and `BAZAAR_TOKEN` is set, strangers need that secret to see the order's customer and reference. See
   * `GET /orders/{number}`.
   */
  async orderByNumber(number: number, secret?: string): Promise<T.OrderQueryResult> {
    const headers = secret === undefined ? {} : { "order-secret": secret };
    return reply.order(await this.#api.read(`/orders/${number}`, {}, headers));
  }

  /** List what has happened to an order, and who did it. See `GET /orders/{number}/history`. */
  async orderHistory(number: number): Promise<T.OrderHistoryResult> {
    return reply.orderHistory(await this.#api.readCurrent(`/orders/${number}/history`));
  }

  /** Read the revenue, orders, units and best sellers of a period (docs/office/reports.md). See `GET /reports/sales`. */
  async salesReport(filter: S.SalesReportFilter = {}): Promise<S.SalesReport> {
    return reply.salesReport(await this.#api.readCurrent("/-/reports/sales", { ...filter }));
  }

  /** Read one page of the money that bypassed the payment provider, oldest first. See `GET /reports/cash-book`. */
  async cashBook(filter: S.CashBookFilter = {}): Promise<S.CashBookPage> {
    return reply.cashBook(await this.#api.readCurrent("/-/reports/cash-book", { ...filter }, longRead));
  }

  /** Iterate over all rows of the cash book, oldest first. See `GET /reports/cash-book`. */
  eachCashBookRow(filter: S.CashBookFilter = {}): AsyncIterable<S.CashBookRow> {
    return eachRow("rows", (after) => this.cashBook({ limit: pageMax, ...filter, ...(after && { after }) }));
  }

  /** Export the cash book as the text of a CSV file. See `GET /reports/cash-book`. */
  async exportCashBook(options: S.CashBookExport = {}): Promise<string> {
    return await this.#exportCsv("/-/reports/cash-book", options);
  }

  /** Read one page of orders, the newest first. A buyer gets only their own orders. See `GET /orders`. */
  async orders(filter: T.OrderFilter = {}): Promise<T.OrdersPage> {
    return reply.orders(await this.#api.read("/orders", { ...filter }));
  }

  /**
   * Export the orders as the text of a CSV file. With `options`, you can export their payments, taxes or unshipped
   * lines instead. See `GET /orders`.
   */
  async exportOrders(options: T.OrderExport = {}): Promise<string> {
    return await this.#exportCsv("/orders", options);
  }

  async #exportCsv(path: string, options: object): Promise<string> {
    const { answer } = await this.#api.get(path, { ...options, format: "csv" }, longRead);
    if (answer.status !== 200) throw unexpected(answer, undefined);
    return answer.body;
  }

  /** Iterate over all orders, the newest first. See `GET /orders`. */
  eachOrder(filter: T.OrderFilter = {}): AsyncIterable<T.Order> {
    return eachRow("orders", (before) =>
      this.orders({ limit: pageMax, ...filter, ...(before && { before }) }),
    );
  }

  /**
   * Erase a customer's name, references and metadata from their orders and holds. The call is safe to repeat. To erase
   * an order or a hold that has no customer, pass `{ order }` or `{ hold }`. It is refused as `orders-unfinished` while
   * an order is not yet shipped or a refund may be unpaid, unless you pass `force`. See `POST /customers/forget`.
   */
  async forgetCustomer(
    customer: string | { readonly order: number } | { readonly hold: string },
    { force = false }: { readonly force?: boolean } = {},
  ): Promise<T.ForgetResult> {
    let orders = 0;
    const unshipped: number[] = [];
    for (let after = "0"; ;) {
      // `force` is sent even if false, so that a front-end that would erase without a check refuses the request.
      const wish = { ...(typeof customer === "object" ? customer : { customer }), after, force };
      const part = await this.#api.change("POST", "/customers/forget", wish, undefined, reply.forgotten);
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

  /** Read one page of the change feed, by default the oldest change first. See `GET /changes`. */
  async changes(filter: T.ChangeFilter = {}): Promise<T.ChangesPage> {
    // Reads of the change feed are always linearizable: the service refuses any other consistency.
    const delayMs = 1_000 * (filter.wait ?? 0);
    return reply.changes(await this.#api.readCurrent("/changes", { ...filter }, { delayMs }));
  }

  /**
   * Follow the change feed, including future changes, so the iteration never ends by itself. It throws if a page cannot
   * be read, or once you have closed the client (error `closed`).
   * To resume after a change, pass its `position` as `after`. Several
   * changes can share a position, so handle them all before you save that position. For a bundle, also follow the names
   * that `changes` returns in `stockDependsOn`. See `GET /changes`.
   */
  eachChange(
    filter: Omit<T.ChangeFilter, "wait" | "before"> = {},
  ): AsyncGenerator<T.Change, never, undefined> {
    const all = eachRow<"changes", T.Change>("changes", (after) =>
      this.changes({ limit: pageMax, ...filter, ...(after && { after }), wait: changeWaitSeconds }),
    );
    // Every page of the feed has a `next`.
    return all as AsyncGenerator<T.Change, never, undefined>;
  }

  /**
   * Add a webhook, which sends every further change to a URL (docs/build/webhooks.md). The `secret` that signs its requests
   * is returned only by this call. See `POST /webhooks`.
   */
  async addWebhook(webhook: string | T.NewWebhook, key?: string): Promise<T.WebhookSecretResult> {
    const body = typeof webhook === "string" ? { url: webhook } : webhook;
    return await this.#api.change("POST", "/webhooks", body, key, reply.webhookWithSecret);
  }

  /** Change a webhook's URL. It keeps its secret and its undelivered changes. See `PATCH /webhooks/{id}`. */
  async moveWebhook(id: number, url: string, key?: string): Promise<T.WebhookResult> {
    return await this.#api.change("PATCH", `/webhooks/${id}`, { url }, key, reply.changedWebhook);
  }

  /** Remove a webhook, so that it sends no further changes. See `DELETE /webhooks/{id}`. */
  async removeWebhook(id: number, key?: string): Promise<T.WebhookResult> {
    return await this.#api.change("DELETE", `/webhooks/${id}`, undefined, key, reply.changedWebhook);
  }

  /**
   * Make a webhook retry delivery now, beginning with the first change that its receiver has not acknowledged.
   * See `POST /webhooks/{id}/resume`.
   */
  async resumeWebhook(id: number, key?: string): Promise<T.WebhookResult> {
    return await this.#api.change("POST", `/webhooks/${id}/resume`, undefined, key, reply.changedWebhook);
  }

  /** Send one of a webhook's `failing` changes again now. See `POST /webhooks/{id}/retry`. */
  async retryDelivery(id: number, change: string, key?: string): Promise<T.WebhookResult> {
    return await this.#api.change("POST", `/webhooks/${id}/retry`, { change }, key, reply.changedWebhook);
  }

  /**
   * Give up one of a webhook's `failing` changes, so that the changes queued behind it are sent.
   * See `POST /webhooks/{id}/skip`.
   */
  async skipDelivery(id: number, change: string, key?: string): Promise<T.WebhookResult> {
    return await this.#api.change("POST", `/webhooks/${id}/skip`, { change }, key, reply.changedWebhook);
  }

  /**
   * Give a webhook a new `secret`. Requests are also signed with the previous secret for `overlapSeconds`, by default a
   * day. See `POST /webhooks/{id}/rotate`.
   */
  async rotateWebhook(
    id: number,
    options: { readonly overlapSeconds?: number } = {},
    key?: string,
  ): Promise<T.WebhookSecretResult> {
    return await this.#api.change("POST", `/webhooks/${id}/rotate`, options, key, reply.webhookWithSecret);
  }

  /** List the webhooks, each with the state of its deliveries. See `GET /webhooks`. */
  async webhooks(): Promise<T.Webhook[]> {
    return reply.webhooks(await this.#api.get("/webhooks"));
  }

  /**
   * Add and update items from a file (docs/office/import-files.md). Either all rows are imported or none. Pass the file as text or
   * bytes; a workbook must be passed as bytes. Importing the same file again changes nothing. See `POST /items/import`.
   */
  async importItems(file: string | Uint8Array, options: T.ImportOptions = {}): Promise<T.ImportResult> {
    return await importItems(this.#api, await this.resource(), file, options);
  }

  /**
   * Add the units of a delivery note to the stock (docs/office/import-files.md). `name` identifies the delivery, so
   * that it is added only once. Bazaar refuses an ambiguous file, such as one in which either of two columns could be
   * the quantity. The refusal's `problems` then list `choices`. Pick one, and call again with its `answer` in
   * `options.answers`. See `POST /items/import`.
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
   * Export a count sheet as the text of a CSV file. Fill in its column `counted`, and pass it to `countStock`. See
   * `GET /items`.
   */
  async exportCountSheet(options: Pick<T.OrderExport, "decimal"> = {}): Promise<string> {
    return await this.#exportCsv(`/${await this.resource()}`, { ...options, countSheet: true });
  }

  /**
   * Replace the stock of the items on a count sheet by the counted units. An ambiguous file is refused, as in
   * `receiveDelivery`. See `POST /items/import`.
   */
  async countStock(file: string | Uint8Array, options: T.StockFileOptions = {}): Promise<T.ImportResult> {
    return await importItems(this.#api, await this.resource(), file, options, "count");
  }

  /** Add an API key (docs/build/access.md). See `POST /keys`. */
  async addKey(wish: T.NewApiKey, key?: string): Promise<T.NewApiKeyResult> {
    return await this.#api.change("POST", "/-/keys", wish, key, reply.addedKey);
  }

  /**
   * Revoke an API key, and the buyers' tokens that it has signed. The call takes about a second.
   * See `DELETE /keys/{id}`.
   */
  async revokeKey(id: number, key?: string): Promise<T.ApiKeyResult> {
    return await this.#api.change("DELETE", `/-/keys/${id}`, undefined, key, reply.changedKey);
  }

  /** Reactivate an API key that was suspended by a restore from a backup. See `POST /keys/{id}/resume`. */
  async resumeKey(id: number, key?: string): Promise<T.ApiKeyResult> {
    return await this.#api.change("POST", `/-/keys/${id}/resume`, undefined, key, reply.changedKey);
  }

  /** List the API keys, without their secrets. See `GET /keys`. */
  async keys(): Promise<T.ApiKey[]> {
    return reply.keys(await this.#api.get("/-/keys"));
  }

  /** Read the market's access mode, and its limits for callers. See `GET /access`. */
  async access(): Promise<T.Access> {
    return reply.access(await this.#api.get("/-/access"));
  }

  /** Change the market's access mode or its limits for callers. The call takes about a second. See `PATCH /access`. */
  async changeAccess(change: T.AccessChange, key?: string): Promise<T.AccessResult> {
    return await this.#api.change("PATCH", "/-/access", change, key, reply.changedAccess);
  }

  /** Find out which order replica is currently the leader. See `GET /leader`. */
  async leader(): Promise<T.Leader> {
    return reply.leader(await this.#api.get("/leader"));
  }

  /** List the market's processes and their states. See `GET /cluster`. */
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
