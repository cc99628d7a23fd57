/**
 * Calls every route successfully, and checks its reply against the OpenAPI document. The fixture `World` applies the same
 * check to the replies that other tests provoke.
 */
import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { test } from "node:test";
import { startWorldForTest, until } from "../../processes/frontend/testing/fake-world.test-support.ts";
import { ReplyChecker } from "../../processes/frontend/testing/reply-checker.test-support.ts";
import { localTokenHeaders } from "../routes/access/access.test-support.ts";

const checker = new ReplyChecker("stocks");

test("every route has a successful reply that matches its OpenAPI description", async (t) => {
  const world = await startWorldForTest(t, { catalogs: 1, allowsPrivateWebhooks: true });
  const receiver = createServer((_, response) => response.writeHead(500).end()).listen(0, "127.0.0.1");
  t.after(() => receiver.close());
  await once(receiver, "listening");

  async function call(request: string, sent?: object | string) {
    const [method = "", path = ""] = request.split(" ");
    const isFile = typeof sent === "string";
    const response = await fetch(world.url + path, {
      method,
      headers: { ...localTokenHeaders, "content-type": isFile ? "text/csv" : "application/json" },
      ...(sent !== undefined && { body: isFile ? sent : JSON.stringify(sent) }),
    });
    const { status, headers } = response;
    const isJson = headers.get("content-type")?.startsWith("application/json");
    const body = isJson ? await response.text() : "";
    if (!isJson) await response.body?.cancel();
    assert.equal(status, 200, `${request}: ${body}`);
    checker.check(method, path, { status, headers, body });
    return isJson && JSON.parse(body).data;
  }
  async function read(...paths: readonly string[]): Promise<void> {
    for (const path of paths) await call(`GET ${path}`);
  }

  const wine = { name: "Wine", quantity: 1 };
  await call("PATCH /item-defaults", { requiresShipping: true });
  await call("POST /stocks", { name: "Wine", priceMinor: 8_900, quantity: 50, product: "Red" });
  await call("POST /stocks/import", "name,price,quantity\nRare,5,0\n");
  await call("PATCH /stocks/Wine", { sku: "W-1" });
  await call("PATCH /product-groups/Red", { maxPerOrder: 20 });
  await call("POST /locations", { name: "north" });
  await call("POST /transfers", { from: "default", to: "north", lines: [wine] });
  await read(
    "/stocks",
    "/stocks/Wine",
    "/product-groups/Red",
    "/item-defaults",
    "/locations",
    "/live?name=Wine",
  );

  const adjustments = [{ kind: "tax", amountMinor: 900, label: "VAT", line: 0 }];
  const { number } = await call("POST /orders", { ...wine, quantity: 6, customer: "ann", adjustments });
  const [order, packing, lines] = [`/orders/${number}`, `/to-ship/${number}`, [{ line: 0, quantity: 1 }]];
  await call(`PATCH ${order}`, { metadata: { address: "1 High St" } });
  for (const [i, path] of [order, packing].entries()) {
    await call(`POST ${path}/fulfillments`, { lines });
    await call(`POST ${path}/fulfillments/tracking`, { id: i + 1, tracking: "DHL 1" });
    await call(`POST ${path}/fulfillments/cancel`, { id: i + 1 });
  }
  await call(`POST ${order}/refunds`, { refundMinor: 500 });
  await call(`POST ${order}/return`, { lines });
  await call(`POST ${order}/refunds/reverse`, { refundId: 1 });
  await call(`POST ${order}/refunds/correct`, { refundId: 2, refundMinor: 700 });
  const replacement = await call(`POST ${order}/exchange`, { return: lines, lines: [wine] });
  await call(`POST /orders/${replacement.number}/cancel`, {});
  await call(`POST ${order}/payment`, { paid: "provider", reference: "pi_1" });
  const seen = async () => ({ version: (await call(`GET ${order}/purchase`)).version });
  await call(`POST ${order}/purchase/settle`, await seen());
  await call(`POST ${order}/purchase/outcome`, { ...(await seen()), outcome: "failed", amountMinor: 1 });
  await read("/purchases");
  await read("/to-ship", packing);
  await call("POST /to-ship/import", `order_number,tracking\n${number},UPS 2\n`);
  await call("POST /orders/batch", { orders: [wine, { name: "Rare", quantity: 1 }] });
  await read(
    "/orders",
    order,
    `${order}/history`,
    `${order}/purchase`,
    "/reports/sales?from=2026-01-01&to=2026-01-01",
  );

  const hold = async () => `/holds/${(await call("POST /holds", { ...wine, customer: "bob" })).id}`;
  const [confirmed, released] = [await hold(), await hold(), await hold()];
  await call(`PATCH ${confirmed}`, { metadata: { gift: "yes" } });
  await call(`POST ${confirmed}/confirm`, {});
  await call(`DELETE ${released}`);
  await read("/holds", confirmed);
  await call("POST /holds/release", { customer: "bob" });

  const join = (customer: string) => call("POST /waiting-list", { name: "Rare", quantity: 1, customer });
  const [entry] = [await join("ann"), await join("bob")];
  await call("PATCH /waiting-list/offers", { paused: true });
  await read("/waiting-list", `/waiting-list/${entry.id}`, "/waiting-list/offers");
  await call(`DELETE /waiting-list/${entry.id}`);
  await call("POST /waiting-list/remove", { name: "Rare" });

  await call("POST /sales", {
    name: "drop",
    items: ["Wine"],
    presale: true,
    opensAt: "2099-01-01T00:00:00Z",
  });
  await call("PATCH /sales/drop", { opensAt: "2099-01-02T00:00:00Z" });
  await call("POST /sales/drop/admissions", { customer: "ann" });
  await call("POST /sales/drop/queue", { customer: "bob" });
  await read("/sales", "/sales/drop", "/sale-warnings?item=1");
  for (const action of ["pause", "resume", "end"]) await call(`POST /sales/drop/${action}`);

  const key = await call("POST /keys", { name: "web", scopes: ["checkout"] });
  await call(`POST /keys/${key.id}/resume`);
  await call(`DELETE /keys/${key.id}`);
  await call("PATCH /access", { unitsPerBuyer: 4 });
  await call("POST /customers/forget", { customer: "ann" });
  await read("/keys", "/access");
  assert.equal((await call("GET /caller")).rules, world.market.rules.version);

  const webhook = await call("POST /webhooks", {
    url: `http://127.0.0.1:${(receiver.address() as AddressInfo).port}/`,
    ...{ types: ["location.added"], excludeTypes: ["customer.erased"], concurrency: 4 },
  });
  await call("POST /locations", { name: "refused" });
  await until("a failing change", () => world.market.webhooks[0]?.failure !== undefined);
  const change = world.market.webhooks[0]?.progress?.pending[0]?.id;
  await call(`POST /webhooks/${webhook.id}/retry`, { change });
  await call(`POST /webhooks/${webhook.id}/skip`, { change });
  await call(`POST /webhooks/${webhook.id}/rotate`, {});
  await call(`POST /webhooks/${webhook.id}/resume`);
  await call(`PATCH /webhooks/${webhook.id}`, { url: `${webhook.url}moved` });
  await read("/webhooks");
  await call(`DELETE /webhooks/${webhook.id}`);

  await read(
    "/changes?limit=1000",
    "/leader",
    "/cluster",
    "/livez",
    "/readyz",
    "/readyz/rollout",
    "/metrics",
  );
  await read("/openapi.json", "/openapi.html", "/office");
  assert.deepEqual(checker.uncheckedOperations, []);
});

test("the check rejects a wrong type, a missing or undeclared field, and an undeclared status", () => {
  const caller = { key: "web", scopes: [], market: "stocks", currency: "USD", decimals: 2 };
  const headers = new Headers({ "content-type": "application/json" });
  for (const [status, fields, problem] of [
    [200, { rules: { version: 11 } }, /rules must be integer/],
    [200, { key: undefined }, /required property 'key'/],
    [200, { colour: "red" }, /additional properties colour/],
    [418, {}, /status is not declared/],
  ] as const) {
    const body = JSON.stringify({ data: { ...caller, ...fields } });
    assert.throws(() => checker.check("GET", "/caller", { status, headers, body }), problem);
  }
});
