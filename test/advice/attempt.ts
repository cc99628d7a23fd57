/** A valid request to one route, with items and orders of its own. A case spoils it, and then repairs it as it is told. */
import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { eventually } from "../../lab/harness/wait.ts";
import { localTokenHeaders } from "../../src/api/routes/access/access.test-support.ts";
import type { World } from "../../src/processes/frontend/test-support/fake-world.test-support.ts";

// biome-ignore lint/suspicious/noExplicitAny: cases look into replies of every shape
export type Json = any;
/** Fields of a JSON body, or a CSV file. */
type Body = Record<string, unknown> | string;

export const farFuture = "2099-01-01T00:00:00Z";
export const firstLine = (quantity: number, more?: object): object[] => [{ line: 0, quantity, ...more }];

export class Attempt {
  readonly world: World;
  /** Such as `POST /orders/:number/cancel`. */
  readonly route: string;
  readonly reason: string;
  /** Names an item with 10 units at 100 cents, and also its product, its sale and the customer. */
  readonly name = `n${randomUUID().slice(0, 8)}`;
  /** Another such item, of which the order or hold in the path has 4 units. */
  readonly bought = `${this.name}-bought`;
  /** A name that nothing has yet. */
  readonly unused = `${this.name}-new`;
  parameter: string | number = this.name;
  /** Sent as the query string of a GET. */
  body: Body = {};
  caller = localTokenHeaders;
  /** The idempotency key. It changes only if a message says that it must. */
  key: string = randomUUID();
  wasRefused = false;
  failingChange: string | undefined;

  constructor(world: World, route: string, reason: string) {
    this.world = world;
    this.route = route;
    this.reason = reason;
  }

  /** Sends any request. A `:parameter` or `{parameter}` in it stands for this attempt's. */
  async send(request: string, body: Body = {}, headers = localTokenHeaders): Promise<Json> {
    const [method = "", path = ""] = request.replace(/:\w+|{\w+}/, `${this.parameter}`).split(" ");
    const isFile = typeof body === "string";
    const query = method === "GET" ? `?${new URLSearchParams(body as Json)}` : "";
    const response = await fetch(this.world.url + path + query, {
      method,
      headers: { ...headers, "content-type": isFile ? "text/csv" : "application/json" },
      ...(method !== "GET" && { body: isFile ? body : JSON.stringify(body) }),
    });
    if (response.headers.get("content-type")?.startsWith("application/json")) return response.json();
    await response.body?.cancel();
    assert.equal(response.status, 200);
    return {};
  }

  async ok(...request: Parameters<Attempt["send"]>): Promise<Json> {
    const { data, error } = await this.send(...request);
    assert.ok(error === undefined, `${request[0]}: ${error?.message}`);
    return data;
  }

  #amended(change: Body): Parameters<Attempt["send"]> {
    if (typeof change === "string") this.body = change;
    else if (typeof this.body !== "string") this.body = { ...this.body, ...change };
    return [this.route, this.body, { ...this.caller, "idempotency-key": this.key }];
  }

  /** Sends the request with this lasting change, and expects the refusal. Returns the first group of `says`. */
  async refused(says: RegExp, change: Body = {}, query = ""): Promise<string> {
    const [route, ...others] = this.#amended(change);
    const { error } = await this.send(route + query, ...others);
    assert.ok(error?.reason === this.reason, `got ${JSON.stringify(error) ?? "no refusal"}`);
    assert.doesNotMatch(error.message, /undefined|NaN|\[object|\$\{/);
    const [, advised = ""] = says.exec(error.message) ?? assert.fail(`not ${says}: ${error.message}`);
    if (error.message.includes("use a new Idempotency-Key")) this.key = randomUUID();
    this.wasRefused = true;
    return advised;
  }

  /** Sends the request again with this change, and expects success. */
  retry(change: Body = {}): Promise<Json> {
    return this.ok(...this.#amended(change));
  }

  /** The fields with which this route asks for units of an item. */
  units(quantity: number | string, more: object = {}): Record<string, unknown> {
    const line = { name: this.name, quantity: Number(quantity), ...more };
    return this.route === "POST /waiting-list" ? line : { lines: [line] };
  }

  /** The fields with which this route takes back units of the order. */
  returned(quantity: number | string, more?: object): Record<string, unknown> {
    return { [this.route.endsWith("exchange") ? "return" : "lines"]: firstLine(Number(quantity), more) };
  }

  addItem(name: string, fields: object = { quantity: 10 }): Promise<Json> {
    return this.ok("POST /stocks", {
      name,
      priceMinor: 100,
      product: name,
      requiresShipping: true,
      ...fields,
    });
  }

  editItem(fields: Body): Promise<Json> {
    return this.ok(`PATCH /stocks/${this.name}`, fields);
  }

  addSale(fields: object = {}): Promise<Json> {
    return this.ok("POST /sales", { name: this.name, items: [this.name], presale: true, ...fields });
  }

  /** Posts to the order in the path, for example to its `refunds`. */
  order(action: string, body?: Body): Promise<Json> {
    return this.ok(`POST /orders/:number/${action}`, body);
  }

  /** Creates what the route needs, and a request that would succeed. */
  async prepare(): Promise<void> {
    const { name, route } = this;
    await this.addItem(name, { quantity: route.includes("/waiting-list") ? 0 : 10 });
    const create = async (request: string, body: Body): Promise<void> => {
      const { number, id } = await this.ok(request, body);
      this.parameter = number ?? id;
    };
    if (/:number|holds\/:id|to-ship/.test(route)) {
      await this.addItem(this.bought);
      await create(route.includes("holds") ? "POST /holds" : "POST /orders", {
        name: this.bought,
        quantity: 4,
        customer: name,
      });
    }
    if (route.endsWith("/movements")) await this.order("payment", { paid: "unpaid" });
    if (route.includes("/refunds/")) await this.order("refunds", { refundMinor: 10 });
    if (route.includes("/fulfillments/")) await this.order("fulfillments", { lines: firstLine(1) });
    if (route.includes("/sales/")) await this.addSale({ opensAt: farFuture });
    if (route.includes("/waiting-list/:")) await create("POST /waiting-list", { name, customer: name });
    if (route.includes("/keys/")) await create("POST /keys", { name, scopes: ["read"] });
    if (route.includes("/webhooks/")) await create("POST /webhooks", { url: `${this.world.url}/hook` });
    if (/webhooks.*(retry|skip)/.test(route)) await this.#awaitFailingChange();
    this.body = this.validBody();
    if (/purchase.(settle|resume|copy)/.test(route)) await this.readPurchase();
  }

  /** Puts the purchase's current version into the request. */
  async readPurchase(): Promise<void> {
    Object.assign(this.body, { version: (await this.ok("GET /orders/:number/purchase")).version });
  }

  /** The webhook's URL is no route of the market, so every delivery gets 404. */
  async #awaitFailingChange(): Promise<void> {
    await this.editItem({ priceMinor: 101 });
    await eventually("a failing change", async () => {
      this.failingChange = (await this.ok("GET /webhooks")).at(-1).failing?.[0].change;
      return this.failingChange !== undefined;
    });
  }

  validBody(): Body {
    return validBodies(this).find(([routes]) => routes.test(this.route))?.[1] ?? {};
  }
}

function validBodies(attempt: Attempt): readonly (readonly [routes: RegExp, body: Body])[] {
  const { name, unused, parameter, world } = attempt;
  const units = attempt.units(2);
  return [
    [/POST .(orders|holds|waiting-list)$/, { ...units, customer: name }],
    [/batch/, { orders: [units] }],
    [/PATCH .orders/, { metadata: { gift: "yes" } }],
    [/(return|fulfillments)$/, { lines: firstLine(1) }],
    [/exchange/, { ...units, return: firstLine(1) }],
    [/refunds$/, { refundMinor: 1 }],
    [/correct/, { refundId: 1, refundMinor: 5 }],
    [/payment$/, { paid: "provider", reference: name }],
    [/movements$/, { amountMinor: 1, method: "cash" }],
    [/copy$/, { version: 0, payments: [] }],
    [/refusal$/, { claim: "m1.0", attempt: 1 }],
    [/fulfillments.cancel/, { id: 1 }],
    [/tracking/, { id: 1, tracking: "DHL 1" }],
    [/to-ship.import/, `order,tracking\n${parameter},DHL 1\n`],
    [/stocks.import/, `name,sku,price,quantity\n${unused},${unused},1,1\n`],
    [/PATCH .holds/, units],
    [/release|remove|live|changes/, { name }],
    [/POST .stocks/, { name: unused, priceMinor: 100, quantity: 1 }],
    [/PATCH .stocks/, { priceMinor: 200 }],
    [/PATCH .item-defaults/, { coversBundles: false }],
    [/POST .locations|PATCH .product/, { name: unused }],
    [/transfers/, { ...units, from: "default", to: "north" }],
    [/POST .sales$/, { name, items: [name] }],
    [/PATCH .sales/, { opensAt: "2098-01-01T00:00:00Z" }],
    [/queue|admissions|forget/, { customer: name }],
    [/PATCH .waiting-list/, { paused: false }],
    [/PATCH .access/, { hideSalesFigures: false }],
    [/POST .keys$/, { name, scopes: ["read"] }],
    [/webhooks.*(retry|skip)/, { change: attempt.failingChange }],
    [/(POST|PATCH) .webhooks(.:id)?$/, { url: `${world.url}/${name}` }],
  ];
}
