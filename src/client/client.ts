/**
 * The typed client of Bazaar's public API, and an example of a careful client. `docs/client.md` is its guide.
 *
 * Each change has an `Idempotency-Key`. After a lost connection, 503 or 504 the client sends it again with the same
 * key, with back-off, until a deadline (retry.ts). Replies of the service, including refusals, are returned as
 * values. A thrown `ClientFailure` means that there was no usable reply, and says whether the change certainly had no
 * effect.
 *
 * The client uses the paths under `/api`, which are the same whatever dialect a server speaks besides. docs/access.md says
 * which key or token each call needs. No file of the client imports a module of Node, so it also runs in a browser.
 */
import { changeResult, isBatchWhole, readData, readOptionalData, refusalIn } from "./answers.ts";
import { ClientFailure } from "./failure.ts";
import { type Fields, fields, text } from "./fields.ts";
import type { ClientOptions, Consistency } from "./options.ts";
import {
  parseBatch,
  parseCluster,
  parseForgotten,
  parseHold,
  parseHolds,
  parseImport,
  parseItem,
  parseItems,
  parseLeader,
  parseOrder,
  parseOrders,
  parseReleased,
  parseWebhook,
  parseWebhooks,
  reasonIn,
} from "./parse.ts";
import { parseAccess, parseKey, parseKeys } from "./parse-access.ts";
import { parseChanges } from "./parse-changes.ts";
import { parseLocation, parseLocations, parseProduct, parseTransfer } from "./parse-stock.ts";
import { type CallTimes, type Exchanged, Sender } from "./sender.ts";
import { TokenCache } from "./token-cache.ts";
import type { Attempt } from "./transport.ts";
import type {
  Access,
  AccessChange,
  AccessResult,
  ApiKey,
  ApiKeyResult,
  BatchResult,
  Cancellation,
  CancelResult,
  Change,
  ChangeFilter,
  ChangesPage,
  ClientCounters,
  Cluster,
  Confirmation,
  ForgetResult,
  Hold,
  HoldChange,
  HoldFilter,
  HoldQueryResult,
  HoldRelease,
  HoldResult,
  HoldsPage,
  HoldWish,
  ImportOptions,
  ImportResult,
  Item,
  ItemChange,
  ItemChangeResult,
  ItemFilter,
  ItemName,
  ItemResult,
  ItemsPage,
  Leader,
  LocationResult,
  NewApiKey,
  NewApiKeyResult,
  NewItem,
  NewItemWithoutQuantity,
  NewLocation,
  Order,
  OrderFilter,
  OrderQueryResult,
  OrderResult,
  OrdersPage,
  OrderWish,
  Placed,
  ProductChange,
  ProductChangeResult,
  ProductResult,
  Refused,
  ReleaseManyResult,
  ReleaseResult,
  ReplyFacts,
  ReturnResult,
  ReturnWish,
  StockLocation,
  TransferResult,
  TransferWish,
  Webhook,
  WebhookResult,
} from "./types.ts";

/** The path of the items in every market, whatever it calls them. Services before 0.3 lack it. */
const anyResource = "-/items";

/** The item paths of the built-in markets, which are tried if a service does not report its own. */
const knownResources = ["stocks", "products", "books"] as const;

/**
 * How long to wait for the service to report its item path before trying the known ones, because `GET /cluster` may
 * be slow.
 */
const resourceWithinMs = 1_000;

/** The largest page of the service, so that reading everything takes the fewest requests. */
const pageMax = 1_000;

/** The longest that the service delays a page of changes, so that waiting takes the fewest requests. */
const changeWaitSeconds = 30;

/** An import of 100,000 items takes half a minute. */
const importMs = 120_000;

type Query = Readonly<Record<string, string | number | boolean | undefined>>;

export class BazaarClient {
  readonly #sender: Sender;
  readonly #headers: Record<string, string>;
  readonly #consistency: Consistency;
  readonly #newKey: () => string;
  #resource: Promise<string> | undefined;
  #position = 0;

  constructor(options: ClientOptions) {
    const { token } = options;
    this.#sender = new Sender(options, typeof token === "function" ? new TokenCache(token) : undefined);
    this.#headers = typeof token === "string" ? { authorization: `Bearer ${token}` } : {};
    this.#consistency = options.consistency ?? "linearizable";
    this.#newKey = options.newKey ?? randomKey;
    this.#resource = options.resource === undefined ? undefined : Promise.resolve(options.resource);
  }

  /** Counts of requests and retries so far. */
  get counters(): Readonly<ClientCounters> {
    return this.#sender.counters;
  }

  /** The highest position in any reply so far. Reads with `session` consistency are never older. */
  get position(): number {
    return this.#position;
  }

  /**
   * The path of the market's items, such as `stocks`, or `-/items` for a caller who may not read `/cluster`. Requested from
   * the service once.
   */
  resource(): Promise<string> {
    this.#resource ??= this.#findResource().catch((error: unknown) => {
      this.#resource = undefined;
      throw error;
    });
    return this.#resource;
  }

  async #findResource(): Promise<string> {
    const reported = await this.#reportedResource(resourceWithinMs).catch((error: unknown) => {
      if (error instanceof ClientFailure && error.code === "unreachable") return undefined;
      throw error;
    });
    if (reported !== undefined) return reported;
    for (const word of knownResources) {
      const page = await this.#get(`/${word}`, { limit: 1 });
      if (page.answer.status === 200) return word;
    }
    // The market has another path, and may only have been slow to report it.
    const late = await this.#reportedResource();
    if (late !== undefined) return late;
    throw new ClientFailure("bad-reply", "the service does not report the path of its items", {
      definite: true,
    });
  }

  async #reportedResource(withinMs?: number): Promise<string | undefined> {
    const { answer } = await this.#get("/cluster", {}, { withinMs });
    if (answer.status === 401 || answer.status === 403) {
      const page = await this.#get(`/${anyResource}`, { limit: 1 });
      if (page.answer.status !== 404) return anyResource;
    }
    if (answer.status !== 200) return undefined;
    const { resource } = readData(answer, (body) => parseCluster(body.data));
    return typeof resource === "string" ? resource : undefined;
  }

  async item(name: ItemName): Promise<ItemResult> {
    if (typeof name === "object") return await this.#itemBySku(name.sku);
    const { answer, facts } = await this.#readItems(`/${encodeURIComponent(name)}`);
    const item = readOptionalData(answer, "item-not-found", (body) => parseItem(body.data));
    return item === undefined ? { kind: "missing", facts } : { kind: "found", item, facts };
  }

  async #itemBySku(sku: string): Promise<ItemResult> {
    const { answer, facts } = await this.#readItems("", { sku });
    const [item] = readData(answer, (body) => parseItems(body.data));
    return item === undefined ? { kind: "missing", facts } : { kind: "found", item, facts };
  }

  /** One page of items, sorted by id. */
  async items(filter: ItemFilter & { readonly after?: string } = {}): Promise<ItemsPage> {
    const { answer, facts } = await this.#readItems("", { ...filter });
    return { ...readData(answer, (body) => ({ items: parseItems(body.data), next: nextOf(body) })), facts };
  }

  /** All items. Pages are fetched as the caller iterates, so later pages may show a newer state. */
  eachItem(filter: ItemFilter = {}): AsyncIterable<Item> {
    return eachRow(async (after) => {
      const page = await this.items({ limit: pageMax, ...filter, ...(after !== undefined && { after }) });
      return { rows: page.items, next: page.next };
    });
  }

  async allItems(filter: ItemFilter = {}): Promise<Item[]> {
    const all: Item[] = [];
    for await (const item of this.eachItem(filter)) all.push(item);
    return all;
  }

  /** Add an item. Requires the scope `stock`. */
  async addItem(item: NewItem | NewItemWithoutQuantity, key = this.#newKey()): Promise<ItemChangeResult> {
    return await this.#change("POST", `/${await this.resource()}`, item, key, changedItem);
  }

  /** Change an item's price, texts, terms, product or uses, or its stock at a location. Requires the scope `stock`. */
  async changeItem(
    nameOrId: string | number,
    change: ItemChange,
    key = this.#newKey(),
  ): Promise<ItemChangeResult> {
    const path = `/${await this.resource()}/${encodeURIComponent(nameOrId)}`;
    return await this.#change("PATCH", path, change, key, changedItem);
  }

  /** The terms that a product's variants share. `items({ product })` lists the variants. */
  async product(name: string): Promise<ProductResult> {
    const { answer, facts } = this.#accept(await this.#get(productPath(name)));
    const product = readOptionalData(answer, "product-not-found", (body) => parseProduct(body.data));
    return product === undefined ? { kind: "missing", facts } : { kind: "found", product, facts };
  }

  /** Set limits, sale dates or retirement for all variants of a product together. Requires the scope `stock`. */
  async changeProduct(
    name: string,
    change: ProductChange,
    key = this.#newKey(),
  ): Promise<ProductChangeResult> {
    return await this.#change("PATCH", productPath(name), change, key, ({ data }) => ({
      kind: "changed",
      product: parseProduct(data),
    }));
  }

  /** All locations, in the order of their creation. */
  async locations(): Promise<StockLocation[]> {
    const { answer } = await this.#get("/-/locations");
    return readData(answer, (body) => parseLocations(body.data));
  }

  /** Add a location, which cannot be changed or removed later. Requires the scope `stock`. */
  async addLocation(location: NewLocation, key = this.#newKey()): Promise<LocationResult> {
    return await this.#change("POST", "/-/locations", location, key, ({ data }) => ({
      kind: "added",
      location: parseLocation(data),
    }));
  }

  /** Move free units to another location: those of all lines, or none. Requires the scope `stock`. */
  async transfer(wish: TransferWish, key = this.#newKey()): Promise<TransferResult> {
    return await this.#change("POST", "/-/transfers", wish, key, ({ data }) => ({
      kind: "transferred",
      transfer: parseTransfer(data),
    }));
  }

  /** Place an order. Pass `key` only to repeat an order that failed with `outcome-unknown`. */
  async order(wish: OrderWish, key = this.#newKey()): Promise<OrderResult> {
    return await this.#change("POST", "/orders", wish, key, placed);
  }

  /**
   * Place many orders with one key. Each is placed or refused individually, and the batch is repeated until all have
   * a result. `refused` means that the whole batch was refused.
   */
  async batch(orders: readonly OrderWish[], key = this.#newKey()): Promise<BatchResult> {
    const parse = ({ data }: Fields) => ({ kind: "batch", results: parseBatch(data) }) as const;
    return await this.#change("POST", "/orders/batch", { orders }, key, parse, isBatchWhole);
  }

  /** Cancel an order, which returns its items to the stock. Requires the scope `checkout`. */
  cancelOrder(number: number, cancellation: Cancellation, key?: string): Promise<CancelResult>;
  cancelOrder(number: number, key?: string): Promise<CancelResult>;
  async cancelOrder(number: number, second?: Cancellation | string, third?: string): Promise<CancelResult> {
    const [body, key = this.#newKey()] = typeof second === "string" ? [undefined, second] : [second, third];
    return await this.#change("POST", `/orders/${number}/cancel`, body, key, ({ data }) => ({
      kind: "cancelled",
      order: parseOrder(data),
    }));
  }

  /** Take back some units of an order. Requires the scope `checkout`. */
  async returnUnits(number: number, wish: ReturnWish, key = this.#newKey()): Promise<ReturnResult> {
    return await this.#change("POST", `/orders/${number}/return`, wish, key, ({ data }) => ({
      kind: "returned",
      order: parseOrder(data),
    }));
  }

  /**
   * Reserve units for a buyer. Nobody else can buy them until the hold is confirmed, released or expires. A buyer's hold
   * lasts 15 minutes at most, and so does a stranger's if the service has a token.
   */
  async hold(wish: HoldWish, key = this.#newKey()): Promise<HoldResult> {
    return await this.#change("POST", "/holds", wish, key, held);
  }

  /** Make a hold last for at least `expiresIn` seconds from now. */
  async extendHold(id: string, expiresIn: number, key = this.#newKey()): Promise<HoldResult> {
    return await this.#change("PATCH", holdPath(id), { expiresIn }, key, held);
  }

  /** Replace the lines of a hold in one step. Units that stay keep their price. After a refusal the hold is as it was. */
  async changeHold(id: string, change: HoldChange, key = this.#newKey()): Promise<HoldResult> {
    return await this.#change("PATCH", holdPath(id), change, key, held);
  }

  /** Turn a hold into an order, at the prices of the hold. Once its lines have been changed, this needs its `version`. */
  async confirmHold(id: string, confirmation: Confirmation = {}, key = this.#newKey()): Promise<OrderResult> {
    return await this.#change("POST", `${holdPath(id)}/confirm`, confirmation, key, placed);
  }

  /** Return the units of a hold to the stock. */
  async releaseHold(id: string, key = this.#newKey()): Promise<ReleaseResult> {
    return await this.#change("DELETE", holdPath(id), undefined, key, ({ data }) => ({
      kind: "released",
      hold: parseHold(data),
    }));
  }

  /** Release the oldest of the matching holds, up to 2,000 lines. Requires the scope `checkout`. */
  async releaseHolds(which: HoldRelease, key = this.#newKey()): Promise<ReleaseManyResult> {
    return await this.#change("POST", "/holds/release", which, key, ({ data }) => ({
      kind: "released",
      ...parseReleased(data),
    }));
  }

  /** One page of active holds, the oldest first. Requires the scope `read` or `checkout`. Buyers get their own. */
  async holds(filter: HoldFilter & { readonly after?: string } = {}): Promise<HoldsPage> {
    const { answer, facts } = this.#accept(await this.#get("/holds", { ...filter }));
    return { ...readData(answer, (body) => ({ holds: parseHolds(body.data), next: nextOf(body) })), facts };
  }

  /** All active holds. Pages are fetched as in `eachItem`. */
  eachHold(filter: HoldFilter = {}): AsyncIterable<Hold> {
    return eachRow(async (after) => {
      const page = await this.holds({ limit: pageMax, ...filter, ...(after !== undefined && { after }) });
      return { rows: page.holds, next: page.next };
    });
  }

  /** An ended hold is missing once a day has passed. */
  async holdById(id: string): Promise<HoldQueryResult> {
    const { answer, facts } = await this.#read(holdPath(id));
    const hold = readOptionalData(answer, "hold-not-found", (body) => parseHold(body.data));
    return hold === undefined ? { kind: "missing", facts } : { kind: "found", hold, facts };
  }

  /** If the service has a token, the customer and reference are shown only with that token or with the order's `secret`. */
  async orderByNumber(number: number, secret?: string): Promise<OrderQueryResult> {
    const headers = secret === undefined ? this.#headers : { ...this.#headers, "order-secret": secret };
    const { answer, facts } = await this.#read(`/orders/${number}`, {}, headers);
    const order = readOptionalData(answer, "order-not-found", (body) => parseOrder(body.data));
    return order === undefined ? { kind: "missing", facts } : { kind: "found", order, facts };
  }

  /** One page of orders, the newest first. Requires the scope `read`, or `checkout` with a `customer`. Buyers get their own. */
  async orders(filter: OrderFilter = {}): Promise<OrdersPage> {
    const { answer, facts } = await this.#read("/orders", { ...filter });
    return { ...readData(answer, (body) => ({ orders: parseOrders(body.data), next: nextOf(body) })), facts };
  }

  /** All orders, the newest first. Pages are fetched as in `eachItem`. */
  eachOrder(filter: OrderFilter = {}): AsyncIterable<Order> {
    return eachRow(async (before) => {
      const page = await this.orders({ limit: pageMax, ...filter, ...(before !== undefined && { before }) });
      return { rows: page.orders, next: page.next };
    });
  }

  /**
   * Erase a customer's name and references from their orders and holds. Requires the scope `admin`. It
   * can be repeated.
   */
  async forgetCustomer(customer: string): Promise<ForgetResult> {
    let orders = 0;
    for (let after = "0"; ; ) {
      const wish = { customer, after };
      const parse = ({ data }: Fields) => ({ kind: "forgotten", ...parseForgotten(data) }) as const;
      const part = await this.#change("POST", "/customers/forget", wish, this.#newKey(), parse);
      if (part.kind === "refused") return part;
      orders += part.orders;
      if (part.next === undefined) return { kind: "forgotten", orders, key: part.key, facts: part.facts };
      after = part.next;
    }
  }

  /** One page of changes, the oldest first. Requires the scope `read`. */
  async changes(filter: ChangeFilter = {}): Promise<ChangesPage> {
    // These reads are always linearizable: the service refuses other consistency.
    const exchanged = await this.#get("/changes", { ...filter }, { delayMs: 1_000 * (filter.wait ?? 0) });
    const { answer, facts } = this.#accept(exchanged);
    const page = readData(answer, (body) => ({
      changes: parseChanges(body.data),
      next: text(body, "next"),
    }));
    return { ...page, facts };
  }

  /**
   * All changes, also those that are yet to happen: the iteration never ends by itself. It throws if a page cannot be
   * read, and `closed` after `close`. To continue with what follows a change, pass its `position` as `after`; other
   * changes at the same position are then left out.
   */
  async *eachChange(filter: Omit<ChangeFilter, "wait"> = {}): AsyncGenerator<Change, never, undefined> {
    let { after = 0 } = filter;
    for (;;) {
      const page = await this.changes({ limit: pageMax, ...filter, after, wait: changeWaitSeconds });
      yield* page.changes;
      after = page.next;
    }
  }

  /**
   * Send every further change to a URL (docs/webhooks.md). Only this result has the `secret` that signs the requests. Like
   * the other calls about webhooks, it requires the scope `admin`.
   */
  async addWebhook(url: string, key = this.#newKey()): Promise<WebhookResult> {
    return await this.#change("POST", "/webhooks", { url }, key, changedWebhook);
  }

  async removeWebhook(id: number, key = this.#newKey()): Promise<WebhookResult> {
    return await this.#change("DELETE", `/webhooks/${id}`, undefined, key, changedWebhook);
  }

  /** Try to deliver again now, beginning with the first change that the receiver lacks. */
  async resumeWebhook(id: number, key = this.#newKey()): Promise<WebhookResult> {
    return await this.#change("POST", `/webhooks/${id}/resume`, undefined, key, changedWebhook);
  }

  /** Give a webhook a new `secret`. The previous one also signs for `overlapSeconds`, by default a day. */
  async rotateWebhook(
    id: number,
    options: { readonly overlapSeconds?: number } = {},
    key = this.#newKey(),
  ): Promise<WebhookResult> {
    return await this.#change("POST", `/webhooks/${id}/rotate`, options, key, changedWebhook);
  }

  async webhooks(): Promise<Webhook[]> {
    const { answer } = await this.#get("/webhooks");
    return readData(answer, (body) => parseWebhooks(body.data));
  }

  /**
   * Add and update items from a file (docs/files.md), all rows or none: its text, or its bytes, as for a workbook. Requires the
   * scope `stock`. Importing the same file again changes nothing.
   */
  async importItems(file: string | Uint8Array, options: ImportOptions = {}): Promise<ImportResult> {
    const query = new URLSearchParams();
    const { columns = {}, ...others } = options;
    for (const [name, value] of Object.entries(others))
      if (value !== undefined) query.set(name, String(value));
    for (const [name, heading] of Object.entries(columns)) query.append("column", `${name}=${heading}`);
    const [body, type] =
      typeof file === "string"
        ? [file, "text/csv; charset=utf-8"]
        : [new Uint8Array(file), "application/octet-stream"];
    const headers = { ...this.#headers, "content-type": type };
    const path = `/api/${await this.resource()}/import?${query}`;
    const key = this.#newKey();
    const what: Attempt = { method: "POST", path, headers, body };
    const purpose = { kind: "change", key, isWhole: () => true } as const;
    const exchanged = await this.#sender.exchange(what, purpose, { delayMs: importMs });
    const parse = ({ data }: Fields) => ({ kind: "imported", ...parseImport(data) }) as const;
    return { ...changeResult(exchanged, key, parse), key, facts: exchanged.facts };
  }

  /** Add a key (docs/access.md). Like the other calls about keys and access, it requires the scope `admin`. */
  async addKey(wish: NewApiKey, key = this.#newKey()): Promise<NewApiKeyResult> {
    return await this.#change("POST", "/-/keys", wish, key, ({ data }) => ({
      kind: "added",
      apiKey: parseKey(data),
      secret: text(fields(data, "a key"), "secret"),
    }));
  }

  /** Revoke a key, and the buyers' tokens that it has signed. It takes a second. */
  async revokeKey(id: number, key = this.#newKey()): Promise<ApiKeyResult> {
    return await this.#change("DELETE", `/-/keys/${id}`, undefined, key, changedKey);
  }

  /** Accept a key again that was restored from a backup. */
  async resumeKey(id: number, key = this.#newKey()): Promise<ApiKeyResult> {
    return await this.#change("POST", `/-/keys/${id}/resume`, undefined, key, changedKey);
  }

  async keys(): Promise<ApiKey[]> {
    const { answer } = await this.#get("/-/keys");
    return readData(answer, (body) => parseKeys(body.data));
  }

  async access(): Promise<Access> {
    const { answer } = await this.#get("/-/access");
    return readData(answer, (body) => parseAccess(body.data));
  }

  /** Change the kind of access, or limits. It takes a second. */
  async changeAccess(change: AccessChange, key = this.#newKey()): Promise<AccessResult> {
    return await this.#change("PATCH", "/-/access", change, key, ({ data }) => ({
      kind: "changed",
      access: parseAccess(data),
    }));
  }

  async leader(): Promise<Leader> {
    const { answer } = await this.#get("/leader");
    return readData(answer, (body) => parseLeader(body.data));
  }

  async cluster(): Promise<Cluster> {
    const { answer } = await this.#get("/cluster");
    return readData(answer, (body) => parseCluster(body.data));
  }

  /** Close all connections. Pending calls fail with `closed`. */
  close(): void {
    this.#sender.close();
  }

  /** Read a path below that of the items. Only an older service is asked what it calls them. */
  async #readItems(below: string, query: Query = {}): Promise<Exchanged> {
    if (this.#resource === undefined) {
      const exchanged = await this.#read(`/${anyResource}${below}`, query);
      const { status, body } = exchanged.answer;
      if (status !== 404 || reasonIn(body) === "item-not-found") return exchanged;
    }
    return await this.#read(`/${await this.resource()}${below}`, query);
  }

  /** Send a read with the consistency of this client, and remember the position of the reply. */
  async #read(path: string, query: Query = {}, headers = this.#headers): Promise<Exchanged> {
    return this.#accept(await this.#get(path, { ...query, ...this.#freshness() }, {}, headers));
  }

  /** Remember the position of a reply to a read. Throws if the market was restored to an earlier one. */
  #accept(exchanged: Exchanged): Exchanged {
    const { status } = exchanged.answer;
    if (status === 410) {
      const { message } = refusalIn(exchanged.answer, undefined);
      this.#position = 0;
      throw new ClientFailure("state-lost", message, { definite: true, status });
    }
    this.#saw(exchanged.facts);
    return exchanged;
  }

  #freshness(): Query {
    switch (this.#consistency) {
      case "linearizable":
        return {};
      case "session":
        return { consistency: "stale", atLeast: this.#position };
      case "stale":
        return { consistency: "stale" };
    }
  }

  async #get(
    path: string,
    query: Query = {},
    times: CallTimes = {},
    headers = this.#headers,
  ): Promise<Exchanged> {
    const parameters = new URLSearchParams();
    for (const [name, value] of Object.entries(query)) {
      if (value !== undefined) parameters.set(name, String(value));
    }
    const search = parameters.size === 0 ? "" : `?${parameters}`;
    const what: Attempt = {
      method: "GET",
      path: `/api${path}${search}`,
      headers,
      body: undefined,
    };
    return await this.#sender.exchange(what, { kind: "read" }, times);
  }

  async #change<T>(
    method: "POST" | "PATCH" | "DELETE",
    path: string,
    content: unknown,
    key: string,
    parse: (body: Fields) => T,
    isWhole: (body: string) => boolean = () => true,
  ): Promise<(T | Refused) & { readonly key: string; readonly facts: ReplyFacts }> {
    const body = content === undefined ? undefined : JSON.stringify(content);
    const headers =
      body === undefined ? this.#headers : { ...this.#headers, "content-type": "application/json" };
    const what: Attempt = { method, path: `/api${path}`, headers, body };
    const exchanged = await this.#sender.exchange(what, { kind: "change", key, isWhole });
    const { facts } = exchanged;
    this.#saw(facts);
    return { ...changeResult(exchanged, key, parse), key, facts };
  }

  #saw({ position = 0 }: ReplyFacts): void {
    this.#position = Math.max(this.#position, position);
  }
}

/** The rows of all pages. `read` gets the `next` of the previous page. */
async function* eachRow<Row>(
  read: (
    next: string | undefined,
  ) => Promise<{ readonly rows: readonly Row[]; readonly next: string | undefined }>,
): AsyncGenerator<Row, void, undefined> {
  for (let page = await read(undefined); ; page = await read(page.next)) {
    yield* page.rows;
    if (page.next === undefined) return;
  }
}

function changedItem({ data }: Fields): { readonly kind: "changed"; readonly item: Item } {
  return { kind: "changed", item: parseItem(data) };
}

function placed({ data }: Fields): Placed {
  return { kind: "placed", order: parseOrder(data) };
}

function held({ data }: Fields): { readonly kind: "held"; readonly hold: Hold } {
  return { kind: "held", hold: parseHold(data) };
}

function holdPath(id: string): string {
  return `/holds/${encodeURIComponent(id)}`;
}

function productPath(name: string): string {
  return `/-/product-groups/${encodeURIComponent(name)}`;
}

function nextOf({ next }: Fields): string | undefined {
  return typeof next === "string" ? next : undefined;
}

function changedWebhook({ data }: Fields): { readonly kind: "changed"; readonly webhook: Webhook } {
  return { kind: "changed", webhook: parseWebhook(data) };
}

function changedKey({ data }: Fields): { readonly kind: "changed"; readonly apiKey: ApiKey } {
  return { kind: "changed", apiKey: parseKey(data) };
}

function randomKey(): string {
  let key = "";
  for (const byte of crypto.getRandomValues(new Uint8Array(16))) key += byte.toString(16).padStart(2, "0");
  return key;
}
