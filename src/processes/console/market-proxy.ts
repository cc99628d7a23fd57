/**
 * Proxies the console page's requests to the market's API. The console's token permits everything, so this proxy must
 * itself refuse what the page is not allowed to do.
 */

import type { IncomingMessage, ServerResponse } from "node:http";
import { pipeline } from "node:stream/promises";
import { idempotencyHeaderPattern } from "../../api/http/request/http-context.ts";
import type { TimedOrder } from "../../ui/model/frames.ts";
import type { OperatorClient } from "../supervisor/control/running-market.ts";

/** The maximum size of a request body. It equals the largest import file that the market accepts. */
const bodyBytesMax = 64 * 1024 * 1024;
/** The timeout for reads. A paused front-end accepts requests but never answers them. */
const readTimeoutMs = 5_000;
const isForwardedRequestHeader = (name: string): boolean =>
  name === "content-type" || idempotencyHeaderPattern.test(name);
const forwardedResponseHeaders = [
  "content-type",
  "bazaar-position",
  "idempotency-key",
  "idempotent-replayed",
  "server-timing",
  "age",
  "x-cache",
] as const;

export class BodyTooLarge extends Error {
  override readonly name = "BodyTooLarge";
}

/** Reads the request body. Throws `BodyTooLarge` if it exceeds `bodyBytesMax`. */
export async function readBody(request: IncomingMessage): Promise<Buffer> {
  const chunks: Buffer[] = [];
  let size = 0;
  for await (const chunk of request as AsyncIterable<Buffer>) {
    size += chunk.length;
    // Keep reading an oversized body, because a browser shows the error response only after it has sent the whole body.
    if (size > bodyBytesMax) chunks.length = 0;
    else chunks.push(chunk);
  }
  if (size > bodyBytesMax)
    throw new BodyTooLarge(
      `The request body is larger than ${bodyBytesMax / 1024 ** 2} MiB. Split the file.`,
    );
  return Buffer.concat(chunks);
}

/**
 * Extracts the order from a reply to `POST /orders`, and adds the request's timing. Returns `undefined` if the reply
 * cannot be parsed.
 */
function parseTimedOrder(text: string, sentAt: number, tookMs: number): TimedOrder | undefined {
  try {
    const { data } = JSON.parse(text) as { data: { number: number; name?: string; quantity?: number } };
    const { number, name = "several items", quantity = 0 } = data;
    return { number, item: name, quantity, sentAt, tookMs, by: "this console" };
  } catch {
    return undefined;
  }
}

/**
 * Truncates the hold ids in `text`. Anyone who knows a hold's full id can confirm the hold, so a read-only console must
 * not reveal it.
 */
const truncateHoldIds = (text: string): string => text.replaceAll(/"([0-9a-f]{8})[0-9a-f]{24}"/g, '"$1…"');

/**
 * Whether the console may forward this API call to the market. An allowlist is needed for two reasons:
 * - The console's token could also manage API keys, access and webhooks.
 * - Outside `/api`, some published systems' interfaces place orders by GET.
 *
 * The list names whole routes instead of banning words such as `keys`, because a market may serve its items under that
 * name.
 */
export function isAllowedConsoleCall(method: string | undefined, path: string, resource: string): boolean {
  const calls: Readonly<Record<string, string>> = {
    GET: `(${resource}|(-/)?(orders|holds)|-/(items|sales|product-groups|to-ship))(/[^/]+)?|(-/)?changes|-/(caller|sale-warnings|item-defaults|locations|waiting-list(/offers)?|reports/(sales|cash-book)|purchases|orders/\\d+/(history|purchase))|cluster|leader|metrics`,
    POST: `(${resource}|-/items)(/import)?|(-/)?orders(/batch|/\\d+/(cancel|return|refunds(/correct)?|exchange|payment|movements|purchase/(settle|resume)|fulfillments(/cancel|/tracking)?))?|holds(/[^/]+/confirm)?|-/(holds/release|to-ship/(import|\\d+/fulfillments(/cancel|/tracking)?)|waiting-list/remove|locations|transfers|sales(/[^/]+/(pause|resume|end))?)`,
    PATCH: `-/(orders/\\d+|waiting-list/offers)|(${resource}|holds|-/(items|sales|product-groups))/[^/]+`,
    DELETE: "(holds|-/waiting-list)/[^/]+",
  };
  const allowed = calls[method ?? ""];
  const { pathname } = new URL(`http://market/api/${path}`);
  return allowed !== undefined && new RegExp(`^/api/(${allowed})$`).test(pathname);
}

const isCsvExport = (path: string): boolean => /[?&]format=csv\b/.test(path);

/**
 * Returns a signal that aborts a GET when the page disconnects, or after `readTimeoutMs`. CSV exports have no timeout,
 * because a large one may take longer.
 */
function readAbortSignal(path: string, response: ServerResponse): AbortSignal {
  const closed = new AbortController();
  response.once("close", () => closed.abort());
  return isCsvExport(path)
    ? closed.signal
    : AbortSignal.any([closed.signal, AbortSignal.timeout(readTimeoutMs)]);
}

export interface ProxyOptions {
  readonly hideHolds: boolean;
  /** When the page first sent this request, in Unix milliseconds. An order has waited since then. */
  readonly sentAt: number;
  /** Called for each order that the page places. */
  readonly placed: (order: TimedOrder) => void;
}

/** Forwards a request to the market. `path` is the API path, including the query string. */
export async function proxyToMarket(
  market: OperatorClient,
  path: string,
  request: IncomingMessage,
  response: ServerResponse,
  { hideHolds, sentAt, placed }: ProxyOptions,
): Promise<void> {
  const { method = "GET" } = request;
  const body = method === "GET" ? undefined : await readBody(request);
  const headers = new Headers();
  for (const name of Object.keys(request.headers).filter(isForwardedRequestHeader)) {
    const value = request.headers[name];
    if (typeof value === "string") headers.set(name, value);
  }
  const signal = method === "GET" ? readAbortSignal(path, response) : undefined;
  if (method === "GET" && isCsvExport(path) && !/^(-\/)?changes/.test(path)) {
    // Stream the export, because it may not fit in memory. The export of stock movements (`changes`) is the exception:
    // it contains hold ids, which may have to be masked first.
    const reply = await market(path, { headers, ...(signal !== undefined && { signal }) });
    response.writeHead(reply.status, { "content-type": reply.headers.get("content-type") ?? "" });
    return await pipeline(reply.body ?? [], response);
  }
  const ask = async (): Promise<readonly [Response, Buffer]> => {
    const sent = body === undefined ? {} : { body: new Uint8Array(body) };
    const reply = await market(path, { method, headers, ...sent, ...(signal !== undefined && { signal }) });
    return [reply, Buffer.from(await reply.arrayBuffer())];
  };
  const [reply, content] = await ask().catch((error: unknown) => {
    throw signal?.aborted ? new Error(`The market did not answer within ${readTimeoutMs / 1_000} s.`) : error;
  });
  // Unlike `reply.text()`, this keeps the byte order mark, by which spreadsheets recognise UTF-8.
  const text = hideHolds ? truncateHoldIds(content.toString()) : content.toString();
  if (method === "POST" && path === "orders" && reply.ok) {
    const order = parseTimedOrder(text, sentAt, Date.now() - sentAt);
    if (order !== undefined) placed(order);
  }
  for (const name of forwardedResponseHeaders) {
    const value = reply.headers.get(name);
    if (value !== null) response.setHeader(name, value);
  }
  response.writeHead(reply.status);
  response.end(text);
}
