/**
 * The console's HTTP server. It serves the page, streams live updates (frames) to each browser tab, and proxies
 * requests to the market. The server itself refuses changes that the console's rights (`--control`, `--lab`) do not
 * allow, whatever the page sends.
 */
import { createServer, type IncomingMessage, type Server, type ServerResponse } from "node:http";
import type { ConsolePermissions, Frame } from "../../ui/model/frames.ts";
import type { OperatorClient } from "../supervisor/control/running-market.ts";
import { hasLoopbackHostAndOrigin, hasToken } from "./access.ts";
import type { LiveMarket } from "./live-market.ts";
import { BodyTooLarge, isAllowedConsoleCall, proxyToMarket, readBody } from "./market-proxy.ts";
import { buildRecordingPage, readConsolePage, readPlaygroundPage } from "./pages.ts";

/**
 * Handles a fault-injection request (`--lab` only), and returns its JSON reply. On failure it throws an `Error`, whose
 * message the page shows.
 */
export type LabRequestHandler = (path: string, body: unknown) => Promise<unknown>;

export interface ConsoleServerOptions {
  readonly token: string;
  /** Asked at each request, because a sample loses its rights as soon as it requires keys. */
  readonly rights: () => ConsolePermissions;
  /** The path segment under which the API serves the market's items, such as `stocks`. */
  readonly resource: string;
  readonly live: LiveMarket;
  readonly market: OperatorClient;
  /** Traces an order's path through the system. */
  readonly trace: (order: number) => Promise<unknown>;
  /** Handles fault-injection requests. It is absent unless the console started with the right `lab`. */
  readonly lab?: LabRequestHandler | undefined;
}

/**
 * A browser tab is disconnected when more than this many bytes are waiting to be sent to it. The page then reconnects.
 */
const unsentBytesMax = 8 * 1024 * 1024;
const heartbeatIntervalMs = 10_000;

/** Matches the URL paths of the console's screens. All of them are served by the same single-page app. */
const screenPathPattern = /^(\/sell)?\/[a-z-]*(\/\d+)?$/;
/**
 * The content security policy header for the HTML page. The page adds a policy of its own, which allows only its own
 * script and style.
 */
const contentSecurityPolicy = "base-uri 'none'; form-action 'none'; frame-ancestors 'none'";

function sendJson(response: ServerResponse, status: number, body: unknown): void {
  response.setHeader("content-type", "application/json");
  response.writeHead(status);
  response.end(JSON.stringify(body));
}

/**
 * Sends an error in Bazaar's format. Without the `reason` field, the page would take it for a proxy's error, and treat
 * the request's outcome as unknown.
 */
const sendError = (response: ServerResponse, status: number, message: string): void =>
  sendJson(response, status, { error: { code: status, reason: "console-error", message } });

function streamFrames(live: LiveMarket, response: ServerResponse): void {
  response.setHeader("content-type", "application/x-ndjson");
  response.writeHead(200);
  const send = (frame: Frame): void => {
    response.write(`${JSON.stringify(frame)}\n`);
    if (response.writableLength > unsentBytesMax) response.destroy();
  };
  const unsubscribe = live.subscribe(send);
  // An empty line is a heartbeat: it tells the page that the console is still running.
  const alive = setInterval(() => response.write("\n"), heartbeatIntervalMs);
  response.on("close", () => {
    clearInterval(alive);
    unsubscribe();
  });
}

/** What the server remembers of a change, by its idempotency key. */
interface Change {
  /** When its first attempt arrived, in Unix milliseconds. */
  readonly sentAt: number;
  /** The lab's reply. The market remembers its own replies. */
  reply?: Promise<unknown>;
}

type ServerState = ConsoleServerOptions & { readonly changes: Map<string, Change> };

const changesMax = 1_000;

function changeOf({ changes }: ServerState, { headers }: IncomingMessage): Change {
  const key = headers["idempotency-key"];
  if (typeof key !== "string") return { sentAt: Date.now() };
  const change = changes.get(key) ?? { sentAt: Date.now() };
  if (changes.set(key, change).size > changesMax) changes.delete(changes.keys().next().value ?? key);
  return change;
}

async function serveApi(
  options: ServerState,
  path: string,
  request: IncomingMessage,
  response: ServerResponse,
): Promise<void> {
  const { resource, live, market, trace, lab } = options;
  const rights = options.rights();
  if (path === "stream") return streamFrames(live, response);
  if (path === "recording") return sendJson(response, 200, live.buildRecording());
  if (path === "recording-file")
    return sendJson(response, 200, { html: await buildRecordingPage(live.buildRecording()) });
  const [, order] = /^trace\/(\d{1,15})$/.exec(path) ?? [];
  if (order !== undefined) return sendJson(response, 200, await trace(Number(order)));
  if (path.startsWith("market/")) {
    if (request.method !== "GET" && !rights.control)
      return sendError(
        response,
        403,
        "This console is read-only. Start it with --control to change the market.",
      );
    const subpath = path.slice("market/".length);
    if (!isAllowedConsoleCall(request.method, subpath, resource))
      return sendError(response, 404, "The console's API does not have this method and path.");
    return await proxyToMarket(market, subpath, request, response, {
      hideHolds: !rights.control,
      sentAt: changeOf(options, request).sentAt,
      placed: (order) => {
        const isRepeated = live.orderTiming(order.number)?.sentAt === order.sentAt;
        if (!isRepeated) live.publish({ kind: "orders", at: Date.now(), orders: [order] });
      },
    });
  }
  if (path.startsWith("lab/")) {
    if (lab === undefined || !rights.lab)
      return sendError(
        response,
        403,
        "This console cannot inject faults. Start it with --lab to enable that.",
      );
    const body = request.method === "POST" ? await readBody(request) : undefined;
    const parsed: unknown = body === undefined || body.length === 0 ? undefined : JSON.parse(body.toString());
    const change = changeOf(options, request);
    change.reply ??= lab(path.slice("lab/".length), parsed);
    return sendJson(response, 200, (await change.reply) ?? {});
  }
  return sendError(response, 404, "The console's API does not have this method and path.");
}

async function serve(
  options: ServerState,
  request: IncomingMessage,
  response: ServerResponse,
): Promise<void> {
  response.setHeader("content-security-policy", `default-src 'none'; ${contentSecurityPolicy}`);
  response.setHeader("x-content-type-options", "nosniff");
  response.setHeader("referrer-policy", "no-referrer");
  response.setHeader("cross-origin-resource-policy", "same-origin");
  response.setHeader("cache-control", "no-store");
  if (!hasLoopbackHostAndOrigin(request))
    return sendError(
      response,
      403,
      "The console accepts only same-origin requests to a loopback address. Use the address that Bazaar has printed.",
    );
  const [path = "/", query] = (request.url ?? "/").split("?", 2);
  if (path.startsWith("/api/")) {
    if (!hasToken(request, options.token))
      return sendError(
        response,
        401,
        "The console's token is missing or wrong. Open the whole address that Bazaar has printed.",
      );
    const subpath = path.slice("/api/".length);
    return await serveApi(options, query === undefined ? subpath : `${subpath}?${query}`, request, response);
  }
  if (request.method !== "GET" || !screenPathPattern.test(path))
    return sendError(response, 404, "There is no such page.");
  const html = await (path === "/playground" ? readPlaygroundPage() : readConsolePage());
  response.setHeader("content-security-policy", contentSecurityPolicy);
  response.setHeader("content-type", "text/html; charset=utf-8");
  response.end(html);
}

/** Creates the console's HTTP server, which is not listening yet. */
export function createConsoleServer(options: ConsoleServerOptions): Server {
  const state: ServerState = { ...options, changes: new Map() };
  return createServer((request, response) => {
    serve(state, request, response).catch((error: unknown) => {
      const message = error instanceof Error ? error.message : String(error);
      if (response.headersSent) response.destroy();
      else sendError(response, error instanceof BodyTooLarge ? 413 : 502, message);
    });
  });
}
