/**
 * A table of test cases for the public API, covering every operation and every kind of refusal. Each row is a request
 * and its expected reply. The rows are sent in order to a new market, so each may depend on earlier ones.
 */
import { fromMinor } from "../../../src/market/definition/currency.ts";
import type { ItemDefinition, MarketDefinition } from "../../../src/market/definition/definition.ts";

interface RequestOptions {
  /** The request body. A string is sent unchanged, and anything else as JSON. */
  readonly body?: unknown;
  readonly type?: string;
  /** The idempotency key of a write. The default is a new key. */
  readonly key?: string;
  /** A bearer token to send instead of the operator's. An empty string sends no token. */
  readonly token?: string;
}

interface ExpectedReply {
  readonly status: number;
  /** The fields that the reply's body must contain. */
  readonly reply: object;
}

interface Reply {
  readonly data?: unknown;
  readonly next?: string;
}

type RowPath = string | ((last: Reply) => string);

export interface ApiTestRow extends RequestOptions, ExpectedReply {
  readonly what: string;
  /** The operation as the OpenAPI description names it, such as `POST /orders`. */
  readonly call: string;
  /** The path may depend on the reply to the previous row. */
  readonly path: RowPath;
}

/** Returns a builder for the table rows of one API operation. */
const rowBuilderFor =
  (call: string) =>
  (what: string, path: RowPath, expected: ExpectedReply, given: RequestOptions = {}): ApiTestRow => ({
    what,
    call,
    path,
    ...expected,
    ...given,
  });

const expectData = (data: unknown, more: object = {}): ExpectedReply => ({
  status: 200,
  reply: { data, ...more },
});
const expectRefusal = (status: number, reason: string, facts: object = {}): ExpectedReply => ({
  status,
  reply: { error: { code: status, reason, ...facts } },
});
const expectUnauthorized = expectRefusal(401, "unauthorized");
const expectMalformed = expectRefusal(400, "malformed");

export function buildApiTestTable(definition: MarketDefinition, isStandalone = false): readonly ApiTestRow[] {
  const { resource, sides, items, maxQuantity } = definition;
  const itemOf = (id: number): ItemDefinition => {
    const item = items[id - 1];
    if (item === undefined) throw new Error(`the market has no item ${id}`);
    return item;
  };
  const [first, second] = [itemOf(1), itemOf(2)];
  const itemsUrl = `/${resource}`;
  const url = (name: string): string => `${itemsUrl}/${encodeURIComponent(name)}`;
  const list = rowBuilderFor(`GET ${itemsUrl}`);
  const lookUp = rowBuilderFor(`GET ${itemsUrl}/{name}`);
  const add = rowBuilderFor(`POST ${itemsUrl}`);
  const change = rowBuilderFor(`PATCH ${itemsUrl}/{name}`);
  const place = rowBuilderFor("POST /orders");
  const batch = rowBuilderFor("POST /orders/batch");
  const query = rowBuilderFor("GET /orders/{number}");
  const orders = rowBuilderFor("GET /orders");
  const cancel = rowBuilderFor("POST /orders/{number}/cancel");

  const shown = (id: number): object => {
    const { quantity, ...item } = itemOf(id);
    return { id, ...item, price: fromMinor(item.priceMinor, "USD"), currency: "USD", quantity, volume: 0 };
  };
  /** The expected form of an order line in a reply. */
  const line = (id: number, quantity: number): object => {
    const { name, priceMinor } = itemOf(id);
    return { id, name, quantity, price: fromMinor(priceMinor, "USD"), priceMinor };
  };
  /** Item names are matched case-insensitively (A–Z only), but replies use the item's stored spelling. */
  const otherSpelling = first.name.toUpperCase();
  const total = 2 * first.priceMinor;
  const placed = {
    type: "buy",
    status: "filled",
    lines: [line(1, 2)],
    name: first.name,
    quantity: 2,
    price: fromMinor(first.priceMinor, "USD"),
    total: fromMinor(total, "USD"),
    totalMinor: total,
    currency: "USD",
    reference: "R-1",
    customer: "Ada",
  };
  const one = { name: first.name, quantity: 1 };
  const tooMany = { name: first.name, quantity: first.quantity };
  const lines = [{ id: 2, quantity: 1, maxPriceMinor: second.priceMinor }, one];
  const tooDear = { lines: [{ id: 2, quantity: 1, maxPriceMinor: second.priceMinor - 1 }] };
  const nothing = { name: "Nothing", quantity: 1 };
  const manyOrders = (count: number) => ({ orders: new Array(count).fill(nothing) });
  const sells = sides.includes("sell");
  /** The number of the last order that the test cases in `placing` create. */
  const last = sells ? 3 : 2;

  const reads: readonly ApiTestRow[] = [
    lookUp("an item by its name", url(first.name), expectData(shown(1))),
    lookUp("an item by another spelling", `${url(otherSpelling)}/`, expectData(shown(1))),
    lookUp("an item by its id", `${itemsUrl}/2`, expectData(shown(2))),
    lookUp("a missing item", url("Nothing"), expectRefusal(404, "item-not-found", { item: "Nothing" })),
    list("a first page of items", `${itemsUrl}?limit=2`, expectData([shown(1), shown(2)])),
    list("the next page", ({ next }) => `${itemsUrl}?limit=1&after=${next}`, expectData([shown(3)])),
    list(
      "items with a text in their name, in capital or small letters",
      `${itemsUrl}?q=${encodeURIComponent(second.name.slice(1).toUpperCase())}`,
      expectData([shown(2)]),
    ),
    list(
      "items of a topic",
      `${itemsUrl}?topic=GS&limit=1`,
      expectData(items.flatMap(({ topic }, i) => (topic === "gs" ? [shown(i + 1)] : [])).slice(0, 1)),
    ),
    list("a page of size 0", `${itemsUrl}?limit=0`, expectMalformed),
  ];

  const placing: readonly ApiTestRow[] = [
    place(
      "an order of one item",
      "/orders",
      expectData({ order_number: 0, transaction_number: 0, ...placed }),
      {
        body: { name: otherSpelling, quantity: 2, reference: "R-1", customer: "Ada" },
      },
    ),
    place(
      "an order of several lines, by id and by name",
      "/orders",
      expectData({ order_number: 1, lines: [line(2, 1), line(1, 1)] }),
      { body: { lines, type: "buy" } },
    ),
    place(
      "a sale",
      "/orders",
      sells
        ? expectData({ order_number: 2, type: "sell" })
        : expectRefusal(422, "side-not-allowed", { type: "sell" }),
      { body: { name: second.name, quantity: 1, type: "sell" } },
    ),
    place("an order in both shapes at once", "/orders", expectMalformed, { body: { ...one, lines } }),
    place(
      "an order of an unknown item",
      "/orders",
      expectRefusal(404, "item-not-found", { item: "Nothing", line: 0 }),
      { body: nothing },
    ),
    place(
      "an order for more than there is",
      "/orders",
      expectRefusal(409, "insufficient-stock", { requested: first.quantity, available: first.quantity - 3 }),
      { body: tooMany },
    ),
    place(
      "an order above its price limit",
      "/orders",
      expectRefusal(409, "price-changed", {
        priceMinor: second.priceMinor,
        limitMinor: second.priceMinor - 1,
      }),
      { body: tooDear },
    ),
    place("a refused order with a key", "/orders", expectRefusal(409, "insufficient-stock"), {
      key: "used",
      body: tooMany,
    }),
    place("another order with that key", "/orders", expectRefusal(422, "idempotency-key-reused"), {
      key: "used",
      body: one,
    }),
    batch(
      "a batch, each order for itself",
      "/orders/batch",
      expectData([
        { data: { order_number: last } },
        { error: { code: 404, reason: "item-not-found" } },
        { error: { code: 409, reason: "insufficient-stock", available: first.quantity - 4 } },
      ]),
      { body: { orders: [one, nothing, { lines: [{ id: 1, quantity: first.quantity }] }] } },
    ),
    batch(
      "the largest batch",
      "/orders/batch",
      expectData(new Array(10_000).fill({ error: { code: 404 } })),
      {
        body: manyOrders(10_000),
      },
    ),
    batch("a larger batch", "/orders/batch", expectMalformed, { body: manyOrders(10_001) }),
    place("a body that is too large", "/orders", expectRefusal(413, "too-large"), {
      body: " ".repeat(5 * 2 ** 20),
    }),
    place("a body that is a form", "/orders", expectRefusal(415, "unsupported-media-type"), {
      body: "name=x",
      type: "application/x-www-form-urlencoded",
    }),
  ];

  const named = `name=${encodeURIComponent(first.name)}&customer=Ada&reference=R-1`;
  const queries: readonly ApiTestRow[] = [
    query("an order by its number", "/orders/0", expectData({ number: 0, ...placed })),
    query("a missing order", "/orders/999", expectRefusal(404, "order-not-found")),
    query("an order without a number", "/orders/x", expectMalformed),
    orders(
      "orders by item, customer and reference",
      `/orders?${named}`,
      expectData([{ number: 0, ...placed }]),
    ),
    orders("the newest order", "/orders?limit=1", expectData([{ number: last }], { next: `${last}` })),
    orders(
      "the next page",
      ({ next }) => `/orders?limit=1&before=${next}`,
      expectData([{ number: last - 1 }]),
    ),
    orders("orders after a number", `/orders?after=${last - 1}`, expectData([{ number: last }])),
    orders("orders without the token", "/orders", expectUnauthorized, { token: "" }),
    orders("orders with another token", "/orders", expectRefusal(401, "invalid-token"), { token: "no" }),
  ];

  const cancelled = expectData({ number: 0, ...placed, status: "cancelled" });
  const cancelling: readonly ApiTestRow[] = [
    cancel("a cancellation", "/orders/0/cancel", cancelled),
    query("the cancelled order", "/orders/0", cancelled),
    lookUp(
      "the item, whose units are back and whose volume stays",
      url(first.name),
      expectData({ quantity: first.quantity - 2, volume: 4 }),
    ),
    cancel(
      "a second cancellation",
      "/orders/0/cancel",
      expectRefusal(409, "already-cancelled", { order: 0 }),
    ),
    cancel("a missing order", "/orders/999/cancel", expectRefusal(404, "order-not-found", { order: 999 })),
    cancel("a cancellation without the token", "/orders/1/cancel", expectUnauthorized, { token: "" }),
  ];

  const bound = maxQuantity ?? 1_000_000_000_000;
  const left = first.quantity - 3;
  const newcomer = { name: "Newcomer", priceMinor: 150, quantity: 7, topic: "new" };
  const changes: readonly ApiTestRow[] = [
    change(
      "a change of price, stock, title and topic",
      url(otherSpelling),
      expectData({ id: 1, name: first.name, priceMinor: 5, price: 0.05, quantity: left, title: "First" }),
      { body: { priceMinor: 5, delta: -1, title: "First", topic: "new" } },
    ),
    change(
      "a stock below zero",
      `${itemsUrl}/1`,
      expectRefusal(409, "insufficient-stock", { requested: first.quantity, available: left }),
      { body: { delta: -first.quantity } },
    ),
    change(
      "a stock above the market's limit",
      `${itemsUrl}/1`,
      expectRefusal(409, "max-quantity-exceeded", { available: bound - left }),
      { body: { delta: bound } },
    ),
    change("a missing item", url("Nothing"), expectRefusal(404, "item-not-found", { item: "Nothing" }), {
      body: { delta: 1 },
    }),
    change("a change of nothing", url(first.name), expectMalformed, { body: {} }),
    change("a change without the token", url(first.name), expectUnauthorized, {
      body: { delta: 1 },
      token: "",
    }),
    add("a new item", itemsUrl, expectData({ id: items.length + 1, ...newcomer, volume: 0 }), {
      body: newcomer,
    }),
    add("a new item with a used name", itemsUrl, expectRefusal(409, "name-taken"), {
      body: { ...newcomer, name: "NEWCOMER" },
    }),
    add("a new item with another token", itemsUrl, expectRefusal(401, "invalid-token"), {
      body: newcomer,
      token: "no",
    }),
    list("items of a new topic", `${itemsUrl}?topic=new`, expectData([{ id: 1 }, { id: items.length + 1 }])),
  ];

  const noWebhook = expectRefusal(404, "webhook-not-found");
  const hooks: readonly ApiTestRow[] = [
    rowBuilderFor("POST /webhooks")("a webhook on this machine", "/webhooks", expectMalformed, {
      body: { url: "http://127.0.0.1:9/" },
    }),
    rowBuilderFor("PATCH /webhooks/{id}")("a move to this machine", "/webhooks/7", expectMalformed, {
      body: { url: "http://127.0.0.1:9/" },
    }),
    rowBuilderFor("GET /webhooks")("all webhooks", "/webhooks", expectData([])),
    rowBuilderFor("DELETE /webhooks/{id}")("a missing webhook", "/webhooks/7", noWebhook),
    rowBuilderFor("POST /webhooks/{id}/resume")("a missing webhook", "/webhooks/7/resume", noWebhook),
    rowBuilderFor("POST /webhooks/{id}/retry")("a missing webhook", "/webhooks/7/retry", noWebhook, {
      body: { change: "8-order-placed-0" },
    }),
    rowBuilderFor("POST /webhooks/{id}/skip")("a missing webhook", "/webhooks/7/skip", noWebhook, {
      body: { change: "8-order-placed-0" },
    }),
    rowBuilderFor("POST /webhooks/{id}/rotate")("a missing webhook", "/webhooks/7/rotate", noWebhook),
  ];

  const keyPath = ({ data }: Reply): string => `/keys/${(data as { readonly id: number }).id}`;
  const access: readonly ApiTestRow[] = [
    rowBuilderFor("GET /access")("the access", "/access", expectData({ kind: "open" })),
    rowBuilderFor("GET /caller")(
      "the operator",
      "/caller",
      expectData({ scopes: ["admin"], market: definition.name }),
    ),
    rowBuilderFor("PATCH /access")("a limit", "/access", expectData({ unitsPerBuyer: 4 }), {
      body: { unitsPerBuyer: 4 },
    }),
    rowBuilderFor("POST /keys")("a key", "/keys", expectData({ name: "web", status: "active" }), {
      body: { name: "web", scopes: ["checkout"] },
    }),
    rowBuilderFor("DELETE /keys/{id}")("its revocation", keyPath, expectData({ status: "revoked" })),
    rowBuilderFor("GET /keys")("all keys", "/keys", expectData([{ name: "web", status: "revoked" }])),
    rowBuilderFor("POST /keys/{id}/resume")(
      "a missing key",
      "/keys/1/resume",
      expectRefusal(404, "key-not-found"),
    ),
  ];

  const ofMissingOrder = (method: string, suffix: string, body: object): ApiTestRow =>
    rowBuilderFor(`${method} /orders/{number}${suffix}`)(
      "a missing order",
      `/orders/99999${suffix}`,
      expectRefusal(404, "order-not-found"),
      { body },
    );
  const noShipping = { requiresShipping: false };
  const managing: readonly ApiTestRow[] = [
    ofMissingOrder("PATCH", "", { metadata: { note: "gift" } }),
    ofMissingOrder("POST", "/refunds", { refundMinor: 1 }),
    ofMissingOrder("POST", "/refunds/correct", { refundId: 1, refundMinor: 0 }),
    rowBuilderFor("GET /orders/{number}/purchase")(
      "an order without exchanges",
      "/orders/0/purchase",
      expectData({ orders: [0] }),
    ),
    rowBuilderFor("GET /purchases")("no purchases", "/purchases?before=0", expectData([])),
    ofMissingOrder("POST", "/payment", { paid: "elsewhere" }),
    ofMissingOrder("POST", "/movements", { amountMinor: 1, method: "cash" }),
    ofMissingOrder("POST", "/purchase/settle", { version: 1 }),
    ofMissingOrder("POST", "/purchase/resume", { version: 1 }),
    ofMissingOrder("POST", "/purchase/copy", { version: 1, payments: [] }),
    ofMissingOrder("POST", "/purchase/refusal", { claim: "m1.0", attempt: 1 }),
    ofMissingOrder("POST", "/fulfillments", {}),
    ofMissingOrder("POST", "/fulfillments/cancel", { id: 1 }),
    ofMissingOrder("POST", "/fulfillments/tracking", { id: 1, tracking: null }),
    rowBuilderFor("GET /to-ship")("no orders", "/to-ship?after=99999", expectData([])),
    rowBuilderFor("GET /to-ship/{number}")(
      "a missing order",
      "/to-ship/99999",
      expectRefusal(404, "order-not-found"),
    ),
    ...Object.entries({ "": {}, "/cancel": { id: 1 }, "/tracking": { id: 1, tracking: null } }).map(
      ([path, body]) =>
        rowBuilderFor(`POST /to-ship/{number}/fulfillments${path}`)(
          "a missing order",
          `/to-ship/99999/fulfillments${path}`,
          expectRefusal(404, "order-not-found"),
          { body },
        ),
    ),
    rowBuilderFor("POST /to-ship/import")("no table", "/to-ship/import", expectRefusal(422, "file-refused"), {
      body: {},
    }),
    ofMissingOrder("POST", "/exchange", {
      return: [{ line: 0, quantity: 1 }],
      lines: [{ id: 1, quantity: 1 }],
    }),
    rowBuilderFor("PATCH /item-defaults")("no shipping", "/item-defaults", expectData(noShipping), {
      body: noShipping,
    }),
    rowBuilderFor("GET /item-defaults")("the defaults", "/item-defaults", expectData(noShipping)),
    rowBuilderFor("POST /orders/{number}/return")(
      "more than was bought",
      "/orders/0/return",
      expectRefusal(409, "already-cancelled"),
      {
        body: { lines: [{ line: 0, quantity: 1 }] },
      },
    ),
    rowBuilderFor(`POST ${itemsUrl}/import`)(
      "a file that changes nothing",
      `${itemsUrl}/import?dryRun=true`,
      expectData({ added: 0, changed: 0, unchanged: 1 }),
      { body: `name\n"${second.name}"\n`, type: "text/csv" },
    ),
    rowBuilderFor("GET /changes")("what happened first", "/changes?limit=1", {
      status: 200,
      reply: { data: [{ kind: "order-placed", order: { number: 0 } }] },
    }),
    rowBuilderFor("GET /orders/{number}/history")(
      "what happened to an order",
      "/orders/0/history",
      expectData([{ kind: "order-placed" }, { kind: "order-cancelled" }]),
    ),
    rowBuilderFor("GET /orders/{number}/history")(
      "that of a missing order",
      "/orders/999/history",
      expectRefusal(404, "order-not-found"),
    ),
    rowBuilderFor("GET /reports/cash-book")(
      "a cash book before the first order",
      "/reports/cash-book?until=2020-01-01T00:00:00Z",
      expectData([]),
    ),
    rowBuilderFor("GET /reports/sales")(
      "the sales since yesterday",
      `/reports/sales?from=${new Date(Date.now() - 86_400_000).toISOString().slice(0, 10)}`,
      expectData({ currency: "USD", total: { orders: 2, units: 3, returnedMinor: total, returnedUnits: 2 } }),
    ),
    rowBuilderFor("POST /customers/forget")(
      "a customer without orders",
      "/customers/forget",
      expectData({ orders: 0 }),
      {
        body: { customer: "nobody" },
      },
    ),
  ];

  const hold = rowBuilderFor("POST /holds");
  const lookUpHold = rowBuilderFor("GET /holds/{id}");
  const confirm = rowBuilderFor("POST /holds/{id}/confirm");
  const holdPath = ({ data }: Reply): string => `/holds/${(data as { readonly id: string }).id}`;
  const confirmationPath = (previous: Reply): string => `${holdPath(previous)}/confirm`;
  const reserved = { lines: [{ id: 2, quantity: 1 }] };
  const active = expectData({ status: "active", lines: [line(2, 1)] });
  const holds: readonly ApiTestRow[] = [
    hold("a hold", "/holds", active, { body: { ...reserved, expiresIn: 600 } }),
    lookUpHold("the hold", holdPath, active),
    rowBuilderFor("PATCH /holds/{id}")("more time", holdPath, active, { body: { expiresIn: 900 } }),
    rowBuilderFor("DELETE /holds/{id}")("its release", holdPath, expectData({ status: "released" })),
    confirm("a released hold", confirmationPath, expectRefusal(409, "hold-released")),
    lookUpHold("a missing hold", `/holds/${"0".repeat(32)}`, expectRefusal(404, "hold-not-found")),
    hold(
      "a long hold without the token",
      "/holds",
      expectRefusal(409, "hold-too-long", { secondsLeft: 900 }),
      {
        body: { ...reserved, expiresIn: 901 },
        token: "",
      },
    ),
    hold("another hold", "/holds", active, { body: reserved }),
    confirm(
      "its order",
      confirmationPath,
      expectData({ number: last + 1, type: "buy", lines: [line(2, 1)] }),
    ),
  ];

  const addLocation = rowBuilderFor("POST /locations");
  const transfer = rowBuilderFor("POST /transfers");
  const lookUpProduct = rowBuilderFor("GET /product-groups/{name}");
  const changeProduct = rowBuilderFor("PATCH /product-groups/{name}");
  const releaseMany = rowBuilderFor("POST /holds/release");
  const [north, damaged] = [
    { name: "north", sells: true },
    { name: "damaged", sells: false },
  ];
  const variant = { name: "Air 42", priceMinor: 100, product: "Air", options: { size: "42" } };
  const pair = { name: "Pair", priceMinor: 150, uses: [{ name: "Air 42", units: 2 }] };
  const moved = (quantity: number) => ({
    from: "north",
    to: "damaged",
    lines: [{ name: "Air 42", quantity }],
  });
  const pairs = (quantity: number) => ({ lines: [{ name: "Pair", quantity }] });
  const product = expectData({ name: "Air", variants: 1, maxPerOrder: 2 });
  const noProduct = expectRefusal(404, "product-not-found", { product: "Nothing" });
  const stock: readonly ApiTestRow[] = [
    addLocation("a location", "/locations", expectData(north), { body: { name: "north" } }),
    addLocation("one that does not sell", "/locations", expectData(damaged), { body: damaged }),
    addLocation("a used name", "/locations", expectRefusal(409, "location-taken"), {
      body: { name: "NORTH" },
    }),
    addLocation("a location without the token", "/locations", expectUnauthorized, { body: north, token: "" }),
    rowBuilderFor("GET /locations")(
      "all locations",
      "/locations",
      expectData([{ name: "default" }, north, damaged]),
    ),
    add(
      "a variant at a location",
      itemsUrl,
      expectData({ ...variant, locations: [{ name: "north", quantity: 6 }] }),
      {
        body: { ...variant, quantity: 6, location: "north" },
      },
    ),
    list("the variants of a product", `${itemsUrl}?product=air`, expectData([variant])),
    changeProduct("a shared limit", "/product-groups/Air", product, { body: { maxPerOrder: 2 } }),
    changeProduct("a missing product", "/product-groups/Nothing", noProduct, { body: { retired: true } }),
    lookUpProduct("a product", "/product-groups/air", product),
    lookUpProduct("a missing product", "/product-groups/Nothing", noProduct),
    // Only errors of `GET /live` are tested here, because a successful stream never ends. See live-stock.test.ts.
    rowBuilderFor("GET /live")("the live stock of a missing product", "/live?product=Nothing", noProduct),
    rowBuilderFor("GET /live")("the live stock of nothing", "/live", expectMalformed),
    transfer("a transfer", "/transfers", expectData(moved(1)), { body: moved(1) }),
    transfer("more than is there", "/transfers", expectRefusal(409, "insufficient-stock", { available: 5 }), {
      body: moved(6),
    }),
    transfer(
      "a missing location",
      "/transfers",
      expectRefusal(404, "location-not-found", { location: "west" }),
      {
        body: { ...moved(1), to: "west" },
      },
    ),
    add("a bundle", itemsUrl, expectData({ ...pair, quantity: 2 }), { body: pair }),
    add("a bundle of bundles", itemsUrl, expectRefusal(409, "uses-nested", { name: "Pair" }), {
      body: { ...pair, name: "Pairs", uses: [{ name: "Pair" }] },
    }),
    change(
      "an item that is used twice",
      url("Pair"),
      expectRefusal(422, "uses-repeated", { name: "Air 42" }),
      {
        body: { uses: [...pair.uses, ...pair.uses] },
      },
    ),
    change("the stock of a bundle", url("Pair"), expectRefusal(409, "no-own-stock"), { body: { delta: 1 } }),
    place("an order of damaged goods", "/orders", expectRefusal(422, "location-not-selling"), {
      body: { ...pairs(1), from: ["damaged"] },
    }),
    hold("a basket", "/holds", expectData({ version: 1 }), { body: { ...pairs(1), customer: "Bo" } }),
    rowBuilderFor("PATCH /holds/{id}")("other lines", holdPath, expectData({ version: 2, ...pairs(2) }), {
      body: pairs(2),
    }),
    confirm(
      "a changed hold without its version",
      confirmationPath,
      expectRefusal(409, "hold-changed", { version: 2, totalMinor: 300 }),
    ),
    place(
      "a bundle whose parts are held",
      "/orders",
      expectRefusal(409, "insufficient-stock", { name: "Air 42", usedBy: "Pair", available: 1, held: 4 }),
      { body: pairs(1) },
    ),
    rowBuilderFor("GET /holds")(
      "the holds of a used item",
      "/holds?name=Air%2042",
      expectData([{ customer: "Bo" }]),
    ),
    rowBuilderFor("GET /holds")("holds without the token", "/holds", expectUnauthorized, { token: "" }),
    releaseMany("no condition", "/holds/release", expectMalformed, { body: {} }),
    releaseMany("the holds of a customer", "/holds/release", expectData({ released: 1, remaining: 0 }), {
      body: { customer: "Bo" },
    }),
  ];

  const entryPath = ({ data }: Reply): string => `/waiting-list/${(data as { readonly id: string }).id}`;
  const waits = expectData({ status: "waiting", name: "Rare" });
  const changeSale = (action: string, status: string): ApiTestRow =>
    rowBuilderFor(`POST /sales/{name}/${action}`)(
      `a sale that is ${status}`,
      `/sales/drop/${action}`,
      expectData({ status }),
    );
  const selling: readonly ApiTestRow[] = [
    rowBuilderFor(`POST /${definition.resource}`)(
      "a sold-out item",
      `/${definition.resource}`,
      expectData({ name: "Rare" }),
      {
        body: { name: "Rare", priceMinor: 1, quantity: 0 },
      },
    ),
    rowBuilderFor("POST /sales")("a sale", "/sales", expectData({ status: "scheduled" }), {
      body: { name: "drop", items: ["Rare"], opensAt: "2100-01-01T00:00:00Z", presale: true },
    }),
    rowBuilderFor("PATCH /sales/{name}")(
      "an earlier opening",
      "/sales/drop",
      expectData({ status: "open" }),
      {
        body: { opensAt: "2020-01-01T00:00:00Z" },
      },
    ),
    rowBuilderFor("POST /sales/{name}/admissions")(
      "an admission",
      "/sales/drop/admissions",
      expectData({ expiresIn: 120 }),
      { body: { customer: "Al" } },
    ),
    rowBuilderFor("GET /sale-warnings")(
      "the warnings",
      "/sale-warnings",
      expectData([{ kind: "bypassed-terms" }]),
    ),
    rowBuilderFor("GET /sales")("the sales", "/sales", expectData([{ name: "drop" }])),
    rowBuilderFor("GET /sales/{name}")("one sale", "/sales/drop", expectData({ available: 0 })),
    rowBuilderFor("GET /sales/{name}")("a missing sale", "/sales/none", expectRefusal(404, "sale-not-found")),
    rowBuilderFor("POST /sales/{name}/queue")(
      "a place",
      "/sales/drop/queue",
      expectData({ status: "sold-out" }),
      {
        body: { customer: "Bo" },
      },
    ),
    hold("a hold without a ticket", "/holds", expectRefusal(403, "not-admitted", { why: "no-ticket" }), {
      body: { name: "Rare", quantity: 1 },
      token: "",
    }),
    changeSale("pause", "paused"),
    changeSale("resume", "open"),
    changeSale("end", "ended"),
    rowBuilderFor("POST /waiting-list")("an entry", "/waiting-list", waits, {
      body: { name: "Rare", customer: "Bo" },
    }),
    rowBuilderFor("GET /waiting-list/{id}")("the entry", entryPath, waits),
    rowBuilderFor("DELETE /waiting-list/{id}")("its end", entryPath, expectData({ status: "left" })),
    rowBuilderFor("POST /waiting-list/remove")(
      "no entries",
      "/waiting-list/remove",
      expectData({ removed: 0 }),
      {
        body: { name: "Rare" },
      },
    ),
    rowBuilderFor("PATCH /waiting-list/offers")(
      "a resumption",
      "/waiting-list/offers",
      expectData({ paused: false }),
      {
        body: { paused: false },
      },
    ),
    rowBuilderFor("GET /waiting-list/offers")(
      "no pause",
      "/waiting-list/offers",
      expectData({ paused: false }),
    ),
    rowBuilderFor("GET /waiting-list")("an empty list", "/waiting-list", expectData([])),
  ];

  const processes = [
    { name: "order-1", role: "order", id: 1, up: true, state: "leader", orders: last + 2 },
    ...(isStandalone ? [] : [{ name: "catalog-1", role: "catalog", id: 1, up: true }]),
    { name: "frontend-1", role: "frontend", id: 1, up: true, address: "127.0.0.1" },
  ];
  const cluster = { market: definition.name, engine: "embedded", leader: "order-1", processes };
  const operating: readonly ApiTestRow[] = [
    rowBuilderFor("GET /leader")("the leader", "/leader", expectData({ leader: "order-1", id: 1 })),
    rowBuilderFor("GET /cluster")("the processes", "/cluster", expectData(cluster)),
    rowBuilderFor("GET /livez")("whether it is alive", "/livez", expectData({})),
    rowBuilderFor("GET /readyz")("whether it is ready", "/readyz", expectData({})),
    rowBuilderFor("GET /readyz/rollout")("whether it has the orders", "/readyz/rollout", expectData({})),
    rowBuilderFor("GET /openapi.json")("its own description", "/openapi.json", {
      status: 200,
      reply: { openapi: "3.1.0" },
    }),
  ];
  return [
    ...reads,
    ...placing,
    ...queries,
    ...cancelling,
    ...changes,
    ...hooks,
    ...access,
    ...managing,
    ...holds,
    ...stock,
    ...selling,
    ...operating,
  ];
}
