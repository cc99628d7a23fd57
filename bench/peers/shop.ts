/**
 * The HTTP server that all baselines share. It uses `node:http` without a framework, the fastest
 * option for a Node service. The benchmark starts it with `fork`. It sends its address to the parent process, and exits
 * when the parent disconnects.
 */
import { randomUUID } from "node:crypto";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import { shopOrigin } from "../../lab/harness/browser-requests.ts";
import { verifyBuyerToken } from "../../lab/harness/buyer-token.ts";
import { isSameSignature } from "../../src/lib/hmac.ts";
import type { StartedMessage } from "../servers.ts";
import { options } from "./options.ts";

/** An order line: a quantity of one item. The benchmark needs no other fields. */
export interface OrderLine {
  readonly id: number;
  readonly quantity: number;
}

/** A request for an order or a hold, with the idempotency key that makes it safe to repeat. */
export interface KeyedRequest extends OrderLine {
  readonly key: string;
  readonly customer: string | null;
}

/**
 * The result of a request with an idempotency key. `json` is the answer, or `undefined` for a refusal. `reused` means
 * that the idempotency key was already used for a different request.
 */
export type KeyedOutcome =
  { readonly kind: "new" | "replayed"; readonly json: string | undefined } | { readonly kind: "reused" };

export interface KeyedOrders {
  /** Places an order. Resolves when the order or its refusal is on disk, together with the idempotency key. */
  order(request: KeyedRequest): Promise<KeyedOutcome>;
  /** Returns the customer's newest orders as JSON texts, using an index. */
  ofCustomer(customer: string): Promise<readonly string[]>;
}

export interface HoldOperations {
  /** Places a hold. Idempotency keys are scoped by customer. The units return to the stock after `seconds`. */
  hold(request: KeyedRequest, seconds: number): Promise<KeyedOutcome>;
  /** Turns an active hold into an order. */
  confirm(id: string, key: string): Promise<KeyedOutcome>;
}

/**
 * The operations that a baseline database must implement. Each returns JSON text, or `undefined` if stock is
 * insufficient or the item or order does not exist.
 */
export interface ShopBackend {
  /** Resolves when the order is on disk. */
  order(line: OrderLine): Promise<string | undefined>;
  /** Places a batch of orders, each of which can succeed or fail on its own. Resolves when all are on disk. */
  orders(lines: readonly OrderLine[]): Promise<readonly (string | undefined)[]>;
  item(id: number): Promise<string | undefined>;
  orderNumber(number: number): Promise<string | undefined>;
  readonly keyed?: KeyedOrders;
  readonly holds?: HoldOperations;
  close(): Promise<void>;
}

export interface StockItem {
  readonly id: number;
  readonly name: string;
  readonly priceMinor: number;
  readonly quantity: number;
}

/** Returns the items with which a baseline database is filled at startup. */
export function initialItems(): readonly StockItem[] {
  const quantity = Number(options.units);
  return Array.from({ length: Number(options.items) }, (_, i) => {
    return { id: i + 1, name: `item ${i + 1}`, priceMinor: 100 + i, quantity };
  });
}

/** Formats an order as JSON for the baseline server's reply. */
export function orderJson(
  number: number,
  line: OrderLine,
  name: string,
  priceMinor: number,
  at: string,
  customer?: string | null,
): string {
  const lines = [{ id: line.id, name, quantity: line.quantity, priceMinor }];
  return JSON.stringify({
    number,
    type: "buy",
    lines,
    totalMinor: line.quantity * priceMinor,
    at,
    customer: customer ?? undefined,
  });
}

/** Formats a hold as JSON for the baseline server's reply. */
export function holdJson(
  id: string,
  line: OrderLine,
  name: string,
  priceMinor: number,
  expiresAt: string,
  customer?: string | null,
): string {
  const lines = [{ id: line.id, name, quantity: line.quantity, priceMinor }];
  return JSON.stringify({ id, lines, totalMinor: line.quantity * priceMinor, expiresAt, customer });
}

/** How often a baseline returns the units of expired holds. */
export const expireEveryMs = 1_000;

export const isSameRequest = (a: Omit<KeyedRequest, "key">, b: KeyedRequest): boolean =>
  a.id === b.id && a.quantity === b.quantity && a.customer === b.customer;

class BadRequest extends Error {}

function parseOrderLine(order: unknown): OrderLine {
  const { lines, type = "buy" } = (order ?? {}) as {
    readonly lines?: readonly Partial<OrderLine>[];
    readonly type?: string;
  };
  const { id, quantity } = lines?.[0] ?? {};
  if (
    lines?.length !== 1 ||
    type !== "buy" ||
    !Number.isSafeInteger(id) ||
    !Number.isSafeInteger(quantity) ||
    Number(quantity) < 1
  ) {
    throw new BadRequest("an order must have one line, with an id and a quantity");
  }
  return { id: Number(id), quantity: Number(quantity) };
}

function sendJson(response: ServerResponse, status: number, body: string): void {
  response.writeHead(status, {
    "content-type": "application/json; charset=utf-8",
    "content-length": Buffer.byteLength(body),
  });
  response.end(body);
}

const insufficientStockJson = '{"error":{"reason":"insufficient-stock"}}';

function sendOutcome(response: ServerResponse, outcome: KeyedOutcome, refused = insufficientStockJson): void {
  if (outcome.kind === "reused")
    return sendJson(response, 422, '{"error":{"reason":"idempotency-key-reused"}}');
  if (outcome.kind === "replayed") response.setHeader("idempotent-replayed", "true");
  return sendJson(response, outcome.json ? 200 : 409, outcome.json ? `{"data":${outcome.json}}` : refused);
}

const readIdempotencyKey = ({ headers }: IncomingMessage): string =>
  String(headers["idempotency-key"] ?? randomUUID());

async function readJsonBody(request: IncomingMessage): Promise<unknown> {
  const { promise, resolve, reject } = Promise.withResolvers<unknown>();
  const chunks: Buffer[] = [];
  request.on("data", (chunk: Buffer) => chunks.push(chunk));
  request.on("error", reject);
  request.on("end", () => {
    try {
      resolve(JSON.parse(Buffer.concat(chunks).toString()));
    } catch {
      reject(new BadRequest("not JSON"));
    }
  });
  return await promise;
}

async function handleOrder(
  shop: ShopBackend,
  request: IncomingMessage,
  response: ServerResponse,
): Promise<void> {
  const body = await readJsonBody(request);
  const { id, quantity } = parseOrderLine(body);
  const { customer = null } = body as { readonly customer?: unknown };
  if (customer === null && request.headers["idempotency-key"] === undefined) {
    return sendOutcome(response, { kind: "new", json: await shop.order({ id, quantity }) });
  }
  if (shop.keyed === undefined) throw new BadRequest("this peer stores neither keys nor customers");
  if (customer !== null && typeof customer !== "string") throw new BadRequest("customer must be a string");
  return sendOutcome(
    response,
    await shop.keyed.order({ id, quantity, customer, key: readIdempotencyKey(request) }),
  );
}

const holdSecondsMax = 900;

/** Handles the hold routes. Placing a hold requires a buyer's token, and confirming it requires the shop's API key. */
async function handleHold(
  { holds }: ShopBackend,
  request: IncomingMessage,
  response: ServerResponse,
): Promise<void> {
  const { secret } = options;
  if (holds === undefined || secret === undefined) throw new BadRequest("this peer has no holds");
  const { origin, authorization = "" } = request.headers;
  if (origin === shopOrigin) response.setHeader("access-control-allow-origin", origin);
  const credentials = authorization.slice("Bearer ".length);
  const body = await readJsonBody(request);
  const [, confirmed] = /^\/holds\/(\w+)\/confirm$/.exec(request.url ?? "") ?? [];
  if (confirmed !== undefined && isSameSignature(credentials, secret)) {
    const outcome = await holds.confirm(confirmed, readIdempotencyKey(request));
    return sendOutcome(response, outcome, '{"error":{"reason":"hold-not-active"}}');
  }
  const customer = request.url === "/holds" ? verifyBuyerToken(credentials, secret, Date.now()) : undefined;
  if (customer === undefined) return sendJson(response, 401, '{"error":{"reason":"invalid-token"}}');
  const { id, quantity } = parseOrderLine(body);
  const { expiresIn } = body as { readonly expiresIn?: unknown };
  if (typeof expiresIn !== "number" || expiresIn < 1 || expiresIn > holdSecondsMax) {
    throw new BadRequest(`expiresIn must be from 1 to ${holdSecondsMax} seconds`);
  }
  return sendOutcome(
    response,
    await holds.hold({ id, quantity, customer, key: readIdempotencyKey(request) }, expiresIn),
  );
}

async function routeRequest(
  shop: ShopBackend,
  request: IncomingMessage,
  response: ServerResponse,
): Promise<void> {
  const { method, url = "" } = request;
  if (method === "POST" && url === "/orders") return await handleOrder(shop, request, response);
  if (method === "POST" && url.startsWith("/holds")) return await handleHold(shop, request, response);
  if (method === "POST" && url === "/orders/batch") {
    const { orders } = (await readJsonBody(request)) as { readonly orders: readonly unknown[] };
    const placed = await shop.orders(orders.map(parseOrderLine));
    const replies = placed.map((order) => (order ? `{"data":${order}}` : insufficientStockJson));
    return sendJson(response, 200, `{"data":[${replies.join(",")}]}`);
  }
  if (url.startsWith("/orders?") && shop.keyed !== undefined) {
    const customer = new URLSearchParams(url.slice("/orders".length)).get("customer") ?? "";
    return sendJson(response, 200, `{"data":[${(await shop.keyed.ofCustomer(customer)).join(",")}]}`);
  }
  const [, kind, id] = url.split("/");
  const found = kind === "stocks" ? await shop.item(Number(id)) : await shop.orderNumber(Number(id));
  return sendJson(
    response,
    found ? 200 : 404,
    found ? `{"data":${found}}` : '{"error":{"reason":"not-found"}}',
  );
}

/** Serves the shop over HTTP. `pids` lists the database's processes, so that the benchmark can measure them too. */
export function serveShop(shop: ShopBackend, pids: StartedMessage["pids"] = {}): void {
  // The parent process exited while this one was starting. On exit, `TemporaryDirectory` stops the database server.
  if (!process.connected) process.exit();
  const server = createServer((request, response) => {
    routeRequest(shop, request, response).catch((error: unknown) => {
      const message = error instanceof Error ? error.message : "failed";
      sendJson(response, error instanceof BadRequest ? 400 : 500, JSON.stringify({ error: { message } }));
    });
  });
  server.listen(0, "127.0.0.1", () => {
    const address = server.address();
    if (typeof address !== "object" || address === null)
      throw new Error("the server should be listening on a TCP port, but server.address() reports none");
    const started: StartedMessage = { url: `http://127.0.0.1:${address.port}`, pids };
    process.send?.(started);
  });
  // Ctrl-C reaches the whole process group. This process ignores it, and shuts down gracefully when the parent exits.
  process.on("SIGINT", () => undefined);
  process.once("disconnect", () => {
    server.close();
    server.closeAllConnections();
    void shop.close().finally(() => process.exit(0));
  });
}
