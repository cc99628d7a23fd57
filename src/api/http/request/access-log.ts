/**
 * The access log: one record for each request, written when its reply begins. A traced request gets a record too, even
 * if the access log is turned off.
 *
 * The only client-supplied values in a record are the method, the validated ids of request and trace, an order's number,
 * the items, and the customer if the operator asks for it. Paths, queries, other headers and bodies may contain secrets or
 * customer names, so the record has the route's pattern instead of the URL.
 */

import { randomUUID } from "node:crypto";
import type { IncomingMessage, ServerResponse } from "node:http";
import type { IdentifiedCommand } from "../../../app/schema.ts";
import type { RequestRecord } from "../../../protocol/process.ts";
import type { CommandObservers, WatchedRequest } from "../../../protocol/request-events.ts";
import type { Caller, RequestHead } from "./caller.ts";
import { headerValue } from "./header-value.ts";
import type { MeteredRoute } from "./metrics.ts";
import type { Problem } from "./problem.ts";
import { requestedItems } from "./requested-items.ts";
import type { RequestSpan, Tracing } from "./tracing.ts";

/** Maximum number of order-number ranges in a batch's record. Further orders are only counted. */
const orderRangesMax = 100;
/**
 * A write request may still be executed after its client has disconnected. Its log record waits this long for the
 * result.
 */
const lateResultWaitMs = 60_000;
/** The status that nginx logs for a client that left before the reply. HTTP does not define it. */
const clientClosedStatus = 499;

/** The trace's id in the request's `traceparent` (W3C Trace Context, section 3.2). */
function sentTraceId(head: RequestHead): string | undefined {
  const value = headerValue(head, "traceparent") ?? "";
  return /^(?!ff)[0-9a-f]{2}-(?!0{32})([0-9a-f]{32})-(?!0{16})[0-9a-f]{16}-[0-9a-f]{2}(-|$)/.exec(value)?.[1];
}

/** Collects the fields of a request's log record while the request is served. */
export class LoggedRequest {
  readonly id: string;
  readonly method: string;
  readonly startedMs: number;
  readonly watched: WatchedRequest | undefined;
  span: RequestSpan | undefined;
  sentTraceId: string | undefined;
  route: string | undefined;
  /**
   * If the request uses the API of a published course system (a *dialect*): the method and path pattern of that API's
   * route.
   */
  dialectRoute: string | undefined;
  keyId: number | undefined;
  /** Whether the caller sent a valid API key or the market's token. A buyer's token does not count. */
  hasKey = false;
  customer: string | undefined;
  items: RequestRecord["items"];
  /** The name of the item that the request was refused for. */
  refusedItem: string | undefined;
  /** The reason of the error, if the request failed. */
  reason: string | undefined;
  order: number | undefined;
  /** The order numbers of a batch, unsorted. */
  orders: number[] | undefined;
  /**
   * Whether the request's route changes the market. The HTTP method does not tell, because some course systems' APIs
   * place orders with `GET`.
   */
  isChange = false;

  constructor(
    id: string | undefined,
    method: string,
    startedMs: number,
    watched: WatchedRequest | undefined,
  ) {
    this.watched = watched;
    this.id = id ?? randomUUID();
    this.method = method;
    this.startedMs = startedMs;
  }

  /** Records the route that matched. `segment` is the value of the route's path parameter, such as an order number. */
  recordRoute({ method, path }: MeteredRoute, segment: string): void {
    this.route = path;
    this.isChange = method !== "GET";
    if (path.startsWith("/orders/:number") && /^[0-9]{1,15}$/.test(segment)) this.order = Number(segment);
  }

  /** Starts an empty list of order numbers for a batch request, and returns it for the batch's handler to fill. */
  startOrderList(): number[] {
    this.orders = [];
    return this.orders;
  }

  recordCaller({ actor }: Caller): void {
    // The tokens configured for the market itself, such as `BAZAAR_TOKEN`, have the key id 0, which is not logged.
    this.keyId = actor?.key?.id || undefined;
    this.hasKey = actor !== undefined && actor.buyer === undefined;
    this.customer = actor?.buyer;
  }

  recordCommand(command: IdentifiedCommand): void {
    this.items = requestedItems(command);
    // Only a customer who asks for items is recorded, so an erasure does not write the name that it erases.
    if (this.items !== undefined && "customer" in command) this.customer ??= command.customer;
  }

  recordProblem({ reason, facts }: Problem): void {
    this.reason = reason;
    if (this.items !== undefined && typeof facts?.name === "string") this.refusedItem = facts.name;
  }

  /** Undefined if the request is only logged. */
  get observers(): CommandObservers | undefined {
    return this.watched === undefined && this.span === undefined ? undefined : this;
  }
}

function toOrderRanges(numbers: readonly number[]): Pick<RequestRecord, "orders" | "moreOrders"> {
  const orders: [number, number][] = [];
  let moreOrders = 0;
  for (const number of Float64Array.from(numbers).sort()) {
    const last = orders.at(-1);
    if (last !== undefined && number <= last[1] + 1) last[1] = number;
    else if (orders.length < orderRangesMax) orders.push([number, number]);
    else moreOrders++;
  }
  return { orders, ...(moreOrders > 0 && { moreOrders }) };
}

/** Finds a header's value in the raw text of a reply's status line and headers. */
function headerValueIn(head: string, name: string): string | undefined {
  const at = head.indexOf(`\n${name}: `);
  return at === -1 ? undefined : head.slice(at + name.length + 3, head.indexOf("\r", at));
}

export interface AccessLogOwner {
  /** Writes a record, and must not block. Undefined if there is no access log. */
  readonly write: ((record: RequestRecord) => void) | undefined;
  readonly logsCustomers?: boolean;
  readonly tracing?: Tracing | undefined;
  readonly requestWatcher?: {
    /** Returns `undefined` unless `watch --requests` follows this new request. */
    begin(): WatchedRequest | undefined;
    end(watched: WatchedRequest, logged: LoggedRequest, record: RequestRecord, url: string): void;
  };
  /** Finds the route pattern of a `GET`. Cached replies need this, because they skip routing. */
  routeOf(url: string): string | undefined;
  /** Monotonic milliseconds. */
  now(): number;
}

export class AccessLog {
  readonly #owner: AccessLogOwner;
  readonly #requests = new WeakMap<IncomingMessage, LoggedRequest>();

  constructor(owner: AccessLogOwner) {
    this.#owner = owner;
  }

  /**
   * Starts the log record of a request, and generates a request id if `id` is undefined. Returns `undefined` if the
   * request is neither logged nor traced.
   */
  begin(id: string | undefined, method: string, head: RequestHead): LoggedRequest | undefined {
    const watched = this.#owner.requestWatcher?.begin();
    const span = this.#owner.tracing?.beginRequest(head);
    if (watched === undefined && span === undefined && this.#owner.write === undefined) return undefined;
    const logged = new LoggedRequest(id, method, this.#owner.now(), watched);
    logged.span = span;
    if (this.#owner.write !== undefined) logged.sentTraceId = sentTraceId(head);
    return logged;
  }

  /**
   * Writes the record of a request that was answered without Node's HTTP server. `head` is the raw text of the reply's
   * status line and headers.
   */
  logDirectReply(logged: LoggedRequest, url: string, head: string): void {
    const status = Number(head.slice("HTTP/1.1 ".length, "HTTP/1.1 200".length));
    this.#writeRecord(logged, url, status, (name) => headerValueIn(head, name));
  }

  /**
   * Watches a request that Node's HTTP server handles, and writes its record when the reply begins. The caller must
   * first set some header on the response, or Node does not retain the reply's headers.
   */
  watchNodeRequest(
    request: IncomingMessage,
    response: ServerResponse,
    id: string | undefined,
  ): LoggedRequest | undefined {
    const logged = this.begin(id, request.method ?? "", request);
    if (logged === undefined) return undefined;
    this.#requests.set(request, logged);
    let isWritten = false;
    let timer: NodeJS.Timeout | undefined;
    const write = (status: number): void => {
      if (isWritten) return;
      isWritten = true;
      clearTimeout(timer);
      this.#writeRecord(logged, request.url ?? "", status, (name) => response.getHeader(name)?.toString());
    };
    // Wrap `writeHead` to learn the reply's status. Node emits no event when a reply begins, and no event at all for a
    // reply to a client that has disconnected.
    const writeHead = response.writeHead.bind(response);
    response.writeHead = ((...head: Parameters<typeof writeHead>) => {
      writeHead(...head);
      write(response.statusCode);
      return response;
    }) as typeof writeHead;
    response.on("close", () => {
      if (isWritten || !logged.isChange || !request.complete) write(clientClosedStatus);
      else timer = setTimeout(write, lateResultWaitMs, clientClosedStatus).unref();
    });
    return logged;
  }

  /** Returns the log record of a request that was passed to `watchNodeRequest`. */
  getLoggedRequest(request: IncomingMessage): LoggedRequest | undefined {
    return this.#requests.get(request);
  }

  #writeRecord(
    logged: LoggedRequest,
    url: string,
    status: number,
    header: (name: string) => string | undefined,
  ): void {
    const { id, method, startedMs, keyId, reason, order, orders } = logged;
    const position = header("bazaar-position");
    const cache = header("x-cache");
    const record: RequestRecord = {
      id,
      method,
      route: logged.route ?? (cache === "hit" ? this.#owner.routeOf(url) : undefined),
      status,
      reason,
      ms: Math.round((this.#owner.now() - startedMs) * 1_000) / 1_000,
      position: position === undefined ? undefined : Number(position),
      order,
      replayed: header("idempotent-replayed") === undefined ? undefined : true,
      cache,
      keyId,
      items: logged.items,
      refusedItem: logged.refusedItem,
      customer: this.#owner.logsCustomers ? logged.customer : undefined,
      traceId: logged.sentTraceId,
      ...(orders && toOrderRanges(orders)),
    };
    const traceId = logged.span?.end(record, logged.hasKey);
    this.#owner.write?.(traceId === undefined ? record : { ...record, traceId });
    if (logged.watched !== undefined) this.#owner.requestWatcher?.end(logged.watched, logged, record, url);
  }
}
