/** Every route at its documented limit, for `delays.ts`. The cases run in this order, and each can run alone. */
import assert from "node:assert/strict";
import { eventually } from "../lab/harness/wait.ts";
import type { Webhook } from "../src/client/types.ts";
import { type DelayCase, delayCase, requestCase } from "./delay-case.ts";
import {
  type Data,
  everyLine,
  fullAdjustments,
  fullMetadata,
  loneItem,
  regularCustomer,
  repeat,
  type Shop,
  table,
  times,
  token,
} from "./delay-shop.ts";

/** Describes a request that needs one of the shop's large things. */
const after =
  (
    needed: { [Name in keyof Shop]: Shop[Name] extends () => unknown ? Name : never }[keyof Shop],
    request = {},
  ) =>
  async (shop: Shop): Promise<object> => {
    await shop[needed]();
    return request;
  };

const bothModes = (make: (dryRun: boolean, suffix: string) => DelayCase): readonly DelayCase[] => [
  make(true, ", dry run"),
  make(false, ""),
];

const importing = "POST /{items}/import";

const itemCases = [
  ...bothModes((dryRun, suffix) =>
    requestCase(importing, `100,000 changed prices${suffix}`, ({ itemCount }) => ({
      query: `dryRun=${dryRun}`,
      body: table("name,price", itemCount, (i) => `Item ${i},11.00`),
      expect: { changed: itemCount },
    })),
  ),
  requestCase(importing, "5,000 lowered stocks", (shop) => ({
    query: "setStock=true",
    body: table("name,quantity", shop.scaled(5_000), (i) => `Item ${i},1000000`),
    expect: { changed: shop.scaled(5_000) },
  })),
  requestCase(importing, "64 MiB that change nothing", ({ itemCount }) => ({
    body: table("name,sku,remark", itemCount, (i) => `Item ${i},SKU-${i},`.padEnd(669, "x")),
    expect: { unchanged: itemCount },
  })),
  ...["sort=id", "sort=name", "sort=stock", "sort=sales", "q=item 9"].map((query) =>
    requestCase("GET /{items}", `1,000 with ${query}`, () => ({
      query: `limit=1000&${query}`,
      atLeast: 100,
    })),
  ),
  ...["csv", "jsonl"].map((format) =>
    requestCase("GET /{items}", `all as ${format}`, (shop) => ({
      query: `format=${format}`,
      atLeast: shop.itemCount,
    })),
  ),
  requestCase("POST /locations", "the 200th", after("locations", { body: { name: "Last store" } })),
  requestCase("GET /locations", "200", after("locations", { atLeast: 199 })),
  requestCase("POST /{items}", "200 locations, 20 uses", async (shop) => {
    const locations = (await shop.locations()).map((name) => ({ name, quantity: 5 }));
    const uses = (await shop.spreadItems()).slice(0, 20).map((name) => ({ name }));
    return { body: { name: "Everywhere", priceMinor: 1, locations, uses } };
  }),
  requestCase("GET /{items}/:name", "200 locations", after("spreadItems", { at: "Spread 0" })),
  requestCase("PATCH /{items}/:name", "a new name", async (shop) => {
    await shop.addItem("Old name", { quantity: 1 });
    return { at: "Old name", body: { name: "New name" } };
  }),
  requestCase("POST /transfers", "100 lines, 200 locations", async (shop) => {
    const lines = (await shop.spreadItems()).map((name) => ({ name, quantity: 1 }));
    return { body: { from: "Store 1", to: "Store 197", lines } };
  }),
  requestCase("GET /item-defaults"),
  requestCase("PATCH /item-defaults", "", () => ({ body: { saleUnitsPerBuyer: 1 } })),
  requestCase("GET /product-groups/:name", "2,048 variants", after("largestProduct", { at: "Shirt" })),
  requestCase(
    "PATCH /product-groups/:name",
    "2,048 variants",
    after("largestProduct", { at: "Shirt", body: { maxPerCustomer: 5 } }),
  ),
  delayCase("GET /live", "2,048 variants", async (shop) => {
    await shop.largestProduct();
    return async () => {
      const headers = { authorization: `Bearer ${token}` };
      const { body } = await fetch(`${shop.market.url}/live?product=Shirt`, { headers });
      for await (const chunk of body ?? []) if (Buffer.from(chunk).includes('"available"')) return;
      assert.fail("the stream had no event");
    };
  }),
];

/** A request about the order with the longest history. */
const busiestOrderCase = (route: string, body?: object): DelayCase =>
  requestCase(route, "1,000 parts, 400 events", async (shop) => ({
    at: await shop.busiestOrder(),
    ...(body && { body }),
  }));

const unshippedLines = everyLine.map((line) => ({ ...line, fulfilled: false }));

const orderCases = [
  requestCase("POST /orders", "1,000 parts", async (shop) => ({ body: await shop.largestOrder() })),
  delayCase("POST /orders/batch", "10,000 orders", async (shop) => {
    const orders = times(shop.scaled(10_000), (i) => shop.smallOrder(i));
    return () => shop.place(orders);
  }),
  ...["after=0", "q=no such text", "q=harbour", `customer=${regularCustomer}`, "fulfillment=partial"].map(
    (query) => requestCase("GET /orders", `1,000 with ${query}`, () => ({ query: `limit=1000&${query}` })),
  ),
  ...["jsonl", "csv", "csv&payments=true&breakdown=taxes", "csv&shipping=true"].map((format) =>
    requestCase("GET /orders", `all as ${format}`, (shop) => ({
      query: `format=${format}`,
      atLeast: format.includes("taxes") ? 1 : shop.scaled(200_000),
    })),
  ),
  busiestOrderCase("GET /orders/:number"),
  busiestOrderCase("GET /orders/:number/history"),
  busiestOrderCase("GET /orders/:number/purchase"),
  requestCase("GET /purchases", "with unconfirmed refunds", () => ({ query: "limit=1000" })),
  busiestOrderCase("POST /orders/:number/payment", { paid: "elsewhere", note: "in cash" }),
  busiestOrderCase("POST /orders/:number/movements", {
    amountMinor: 1,
    method: "bank",
    overpaid: true,
  }),
  ...Object.entries({ copy: { payments: [] }, resume: {}, settle: {} }).map(([path, fields]) =>
    requestCase(`POST /orders/:number/purchase/${path}`, "1,000 parts, 400 events", async (shop) => {
      const at = await shop.busiestOrder();
      const { version } = await shop.data<Data>(`GET /orders/${at}/purchase`);
      return { at, body: { version, ...fields } };
    }),
  ),
  busiestOrderCase("POST /orders/:number/purchase/refusal", { claim: "m1.0", attempt: 1 }),
  busiestOrderCase("GET /to-ship/:number"),
  busiestOrderCase("PATCH /orders/:number", { metadata: fullMetadata("d") }),
  busiestOrderCase("POST /orders/:number/refunds", { refundMinor: 100 }),
  busiestOrderCase("POST /orders/:number/refunds/correct", { refundId: 5, refundMinor: 100 }),
  ...["/orders", "/to-ship"].flatMap((path, i) => [
    busiestOrderCase(`POST ${path}/:number/fulfillments`, { lines: everyLine, tracking: `GLS ${i}` }),
    busiestOrderCase(`POST ${path}/:number/fulfillments/tracking`, { id: 1, tracking: `DPD ${i}` }),
    busiestOrderCase(`POST ${path}/:number/fulfillments/cancel`, { id: 2 + i }),
  ]),
  busiestOrderCase("POST /orders/:number/return", { lines: unshippedLines }),
  requestCase("POST /orders/:number/exchange", "1,000 parts, 400 events", async (shop) => ({
    at: await shop.busiestOrder(),
    body: { ...(await shop.largestOrder()), return: unshippedLines },
  })),
  requestCase("POST /orders/:number/cancel", "1,000 parts", async (shop) => ({
    at: (await shop.data("POST /orders", await shop.largestOrder())).number,
  })),
  requestCase("GET /to-ship", "1,000", () => ({ query: "limit=1000", atLeast: 1_000 })),
  requestCase(
    "GET /to-ship",
    "a location without orders",
    after("locations", { query: "limit=1000&location=Store 5" }),
  ),
  ...bothModes((dryRun, suffix) =>
    requestCase("POST /to-ship/import", `10,000 orders${suffix}`, (shop) => ({
      query: `dryRun=${dryRun}`,
      body: table("order,tracking", shop.scaled(10_000), (i) => `${i * 19},DHL ${i}`),
      expect: { shipped: shop.scaled(10_000) },
    })),
  ),
  ...["one line", "1,000 parts"].flatMap((size) =>
    bothModes((dryRun, suffix) =>
      requestCase("POST /to-ship/import", `10,000 rows for an order of ${size}${suffix}`, async (shop) => {
        const order = size === "one line" ? { name: "Item 1", quantity: 20_000 } : await shop.largestOrder();
        const { number } = await shop.data("POST /orders", order);
        const rows = shop.scaled(10_000);
        return {
          query: `dryRun=${dryRun}`,
          body: table("order,tracking,line,quantity", rows, (i) => `${number},DHL ${i},0,1`),
          // An order can have 100 partial fulfillments. The other rows are reported as problems.
          expect: { shipped: Math.min(100, rows) },
        };
      }),
    ),
  ),
  requestCase("GET /changes", "1,000", () => ({ query: "after=0&limit=1000", atLeast: 1_000 })),
  ...["csv", "jsonl"].map((format) =>
    requestCase("GET /changes", `all as ${format}`, (shop) => ({
      query: `format=${format}`,
      atLeast: shop.scaled(200_000),
    })),
  ),
  ...Object.entries({ day: 1_096, hour: 92 }).map(([by, days]) =>
    requestCase("GET /reports/sales", `${days} days by ${by}`, () => {
      const day = (ago: number): string => new Date(Date.now() - ago * 86_400_000).toISOString().slice(0, 10);
      return { query: `by=${by}&from=${day(days - 2)}&to=${day(-1)}&timeZone=Europe/Berlin` };
    }),
  ),
  ...["limit=1000", "format=csv"].map((query) =>
    requestCase("GET /reports/cash-book", query, () => ({ query })),
  ),
  delayCase("POST /customers/forget", "20,000 orders", async (shop) => async () => {
    let erased = 0;
    for (let next: string | undefined = "0"; next !== undefined;) {
      const body: object = { customer: regularCustomer, after: next, force: true };
      const reply = await shop.data<{ orders: number; next?: string }>("POST /customers/forget", body);
      [erased, next] = [erased + reply.orders, reply.next];
    }
    assert.ok(erased >= shop.scaled(20_000), `only ${erased} orders were erased`);
  }),
];

/** A request about a new hold of the largest size. */
const holdCase = (route: string, body?: (shop: Shop) => Promise<object>): DelayCase =>
  requestCase(route, "1,000 parts", async (shop) => ({
    at: (await shop.data("POST /holds", await shop.largestHold())).id,
    ...(body && { body: await body(shop) }),
  }));

const holdCases = [
  requestCase("POST /holds", "1,000 parts", async (shop) => ({ body: await shop.largestHold() })),
  holdCase("GET /holds/:id"),
  holdCase("PATCH /holds/:id", async (shop) => ({
    lines: (await shop.largestLines()).map((line) => ({ ...line, quantity: 999 })),
  })),
  holdCase("DELETE /holds/:id"),
  holdCase("POST /holds/:id/confirm", async () => ({ adjustments: fullAdjustments })),
  ...["after=0", "name=Item 0"].map((query) =>
    requestCase(
      "GET /holds",
      `1,000 of 45,000 with ${query}`,
      after("manyHolds", { query: `limit=1000&${query}`, atLeast: 1 }),
    ),
  ),
  ...[{ name: "Item 0" }, { customer: "wholesaler" }].map((body) =>
    requestCase("POST /holds/release", `2,000 lines by ${Object.keys(body)}`, after("manyHolds", { body })),
  ),
];

const waitingCase = (route: string, request = {}): DelayCase =>
  requestCase(route, "100,000 entries", async (shop) => ({
    at: await shop.longestWaitingList(),
    ...request,
  }));

const saleCase = (route: string, body?: object): DelayCase =>
  requestCase(route, "100 sales, 400 items", after("manySales", { at: "drop", body }));

const saleCases = [
  requestCase("POST /sales", "200 items, 200 products", async (shop) => ({
    body: await shop.largestSale("launch"),
  })),
  ...["GET /sales", "GET /sales/:name", "GET /sale-warnings"].map((route) => saleCase(route)),
  saleCase("PATCH /sales/:name", { pacing: "scarcest" }),
  saleCase("POST /sales/:name/queue", { customer: "ann" }),
  saleCase("POST /sales/:name/admissions", { customer: "bob" }),
  ...["pause", "resume", "end"].map((action) => saleCase(`POST /sales/:name/${action}`)),
  waitingCase("POST /waiting-list", { body: { name: "Sold out", customer: "latecomer" } }),
  waitingCase("GET /waiting-list", { query: "limit=1000&name=Sold out", atLeast: 100 }),
  waitingCase("GET /waiting-list/:id"),
  waitingCase("DELETE /waiting-list/:id"),
  waitingCase("GET /waiting-list/offers"),
  waitingCase("PATCH /waiting-list/offers", { body: { paused: false } }),
  requestCase("PATCH /{items}/:name", "units for 10,000 who wait", async (shop) => {
    await shop.longestWaitingList();
    return { at: "Sold out", body: { delta: shop.scaled(10_000) } };
  }),
  waitingCase("POST /waiting-list/remove", { body: { name: "Sold out" } }),
];

const giftBoxOrder = { name: "Gift box", quantity: 1 };

const keyCase = (route: string): DelayCase =>
  requestCase(route, "200 keys", async (shop) => {
    await shop.manyKeys();
    return { at: (await shop.data("POST /keys", { name: route, scopes: ["read"] })).id };
  });

/** Adds webhooks up to `count`. They stay until the case of their removal. */
async function addWebhooks(shop: Shop, count: number): Promise<readonly Data[]> {
  const { length } = await shop.data<readonly Data[]>("GET /webhooks");
  await repeat(count - length, () => shop.data("POST /webhooks", { url: shop.receiverUrl }));
  return await shop.data("GET /webhooks");
}

const failingChangeCase = (action: "retry" | "skip"): DelayCase =>
  delayCase(`POST /webhooks/:id/${action}`, "1,000 pending changes, and the removal", async (shop) => {
    const { id } = await shop.data("POST /webhooks", { url: `${shop.receiverUrl}picky`, concurrency: 64 });
    const count = shop.scaled(1_000);
    await shop.text("POST /orders/batch", {
      orders: times(2 * count, () => ({ name: loneItem, quantity: 1 })),
    });
    const findFailing = async (): Promise<string | undefined> => {
      const { pending = 0, failing } = (await shop.data<readonly Webhook[]>("GET /webhooks")).at(-1) ?? {};
      return pending >= count ? failing?.[0]?.change : undefined;
    };
    const change = await eventually("the failing changes", findFailing, 120_000);
    return async () => {
      await shop.data(`POST /webhooks/${id}/${action}`, { change });
      await shop.data(`DELETE /webhooks/${id}`);
    };
  });

const accessCases = [
  requestCase("GET /access"),
  requestCase("PATCH /access", "", () => ({ body: { requestsPerBuyer: 1_000 } })),
  requestCase("POST /keys", "200 keys", after("manyKeys", { body: { name: "new", scopes: ["read"] } })),
  requestCase("GET /keys", "200 keys", after("manyKeys", { atLeast: 195 })),
  keyCase("POST /keys/:id/resume"),
  keyCase("DELETE /keys/:id"),
  failingChangeCase("retry"),
  failingChangeCase("skip"),
  requestCase("POST /webhooks", "the 20th", async (shop) => {
    await addWebhooks(shop, 19);
    return { body: { url: shop.receiverUrl } };
  }),
  ...["GET /webhooks", "POST /webhooks/:id/resume", "POST /webhooks/:id/rotate"].map((route) =>
    requestCase(route, "20 webhooks", async (shop) => ({ at: (await addWebhooks(shop, 20))[0]?.id ?? "" })),
  ),
  requestCase("PATCH /webhooks/:id", "20 webhooks", async (shop) => ({
    at: (await addWebhooks(shop, 20))[0]?.id ?? "",
    body: { url: `${shop.receiverUrl}?moved` },
  })),
  delayCase("DELETE /webhooks/:id", "all 20", async (shop) => {
    const webhooks = await addWebhooks(shop, 20);
    return () => Promise.all(webhooks.map(({ id }) => shop.data(`DELETE /webhooks/${id}`)));
  }),
  ..."caller office leader cluster livez readyz readyz/rollout metrics openapi.json openapi.html"
    .split(" ")
    .map((path) => requestCase(`GET /${path}`)),
];

export const routeCases: readonly DelayCase[] = [
  ...itemCases,
  ...orderCases,
  ...holdCases,
  ...saleCases,
  ...accessCases,
];

/** These cases multiply the market's size, so they run after all others. */
export const growingCases: readonly DelayCase[] = [
  ...bothModes((dryRun, suffix) =>
    requestCase(importing, `100,000 new items${suffix}`, ({ itemCount }) => ({
      query: `dryRun=${dryRun}`,
      body: table("name,sku,price,quantity", itemCount, (i) => `Novelty ${i},NEW-${i},5.00,10`),
      expect: { added: itemCount },
    })),
  ),
  delayCase("POST /orders/batch", "2,200,000 parts", async (shop) => {
    await shop.largestBatch();
    return shop.largeOrders;
  }),
  ...["GET /orders", "GET /to-ship"].map((route) =>
    requestCase(route, "1,000 orders of 1,000 parts", async (shop) => {
      const numbers = await shop.largeOrders();
      const range = route === "GET /orders" ? "customer=kits" : `after=${(numbers[0] ?? 0) - 1}`;
      return { query: `limit=1000&${range}`, atLeast: 1 };
    }),
  ),
  requestCase("POST /to-ship/import", "2,330 orders of 1,000 parts", async (shop) => {
    const numbers = await shop.largeOrders();
    const body = table("order,tracking", numbers.length, (i) => `${numbers[i]},DHL ${i}`);
    return { body, expect: { shipped: numbers.length } };
  }),
  requestCase(
    "POST /customers/forget",
    "orders of 1,000 parts",
    after("largeOrders", { body: { customer: "kits", force: true } }),
  ),
  requestCase("POST /orders", "1,000 parts, beside 10,000 waiting lists", async (shop) => {
    await shop.manyWaitingLists();
    return { body: await shop.largestOrder() };
  }),
  requestCase(
    "POST /orders",
    "a component of 10,000 waiting lists",
    after("manyWaitingLists", { body: giftBoxOrder }),
  ),
  requestCase(
    "GET /waiting-list",
    "1,000 entries of 10,000 waiting lists",
    after("manyWaitingLists", { query: "limit=1000", atLeast: 10 }),
  ),
  delayCase("POST /orders/batch", "500 orders of a component of 10,000 waiting lists", async (shop) => {
    await shop.manyWaitingLists();
    return () => shop.place(times(500, () => giftBoxOrder));
  }),
];
