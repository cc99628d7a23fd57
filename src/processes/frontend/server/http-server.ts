/**
 * The front-end's HTTP server. Every request that does not take the fast path goes through the same steps: request id,
 * CORS, check of the Host header, translation from an emulated course system's API, reply cache, and finally its route.
 * http-listener.ts handles the connections.
 */

import type { IncomingMessage, ServerResponse } from "node:http";
import type { Dialect } from "../../../api/dialects/dialect.ts";
import { createDialectHandler, createTranslationCheck } from "../../../api/dialects/dialect-handler.ts";
import { AccessLog } from "../../../api/http/request/access-log.ts";
import { allowScopesOrOpenMarket, allowVisitors } from "../../../api/http/request/caller.ts";
import { headerValue } from "../../../api/http/request/header-value.ts";
import {
  authorizeRequest,
  NodeHttpContext,
  respond,
  respondInternalError,
  respondProblem,
  type ServeApiRequest,
} from "../../../api/http/request/http-context.ts";
import { describeValue, malformed, type Problem, problem } from "../../../api/http/request/problem.ts";
import { requestIdHeader, usableRequestId } from "../../../api/http/request/request-id.ts";
import type { Tracing } from "../../../api/http/request/tracing.ts";
import { splitUrl, withoutTrailingSlash } from "../../../api/http/schemas/url.ts";
import type { Address } from "../../../lib/net/address.ts";
import type { RequestRecord } from "../../../protocol/process.ts";
import type { LeasedReads } from "../cache/leased-reads.ts";
import type { ClientConnections } from "../connections/client-connections.ts";
import { answerPreflight, createCors } from "../connections/cors.ts";
import { type HttpListener, type ListenerOptions, openHttpListener } from "../connections/http-listener.ts";
import type { CacheContext, PreparedReply } from "../reads/cached-replies.ts";
import { createCacheResponder, createReplyFinder } from "../reads/cached-replies.ts";
import type { RequestWatcher } from "../trace/request-watcher.ts";
import { createFastPathHandler } from "./direct-answers.ts";
import { type RouteMatch, Router, type ServedRoute } from "./router.ts";

interface HttpOptions
  extends CacheContext,
    Pick<ListenerOptions, "tls" | "keepAliveMs" | "keptSocket" | "onBound"> {
  readonly resource: string;
  readonly leased: LeasedReads<PreparedReply, unknown>;
  readonly routes: readonly ServedRoute[];
  readonly address: Address;
  /** Origins whose web pages may use the API; see cors.ts. */
  readonly allowedOrigins: readonly string[];
  /**
   * The API of a published course system to emulate, if any. It sees each request before Bazaar's own routes do, except
   * requests under `/api`.
   */
  readonly dialect: Dialect | undefined;
  readonly connections: ClientConnections;
  /** Writes one record to the access log. Undefined if the access log is off. */
  readonly logRequest: ((record: RequestRecord) => void) | undefined;
  readonly requestWatcher: RequestWatcher;
  readonly tracing: Tracing | undefined;
  readonly logsCustomers: boolean;
  answerUnknownPath(http: NodeHttpContext, path: string, showsProcesses: boolean): void;
  fatal(error: unknown): void;
}

const missingHostProblem = malformed("The request has no Host header, which HTTP/1.1 requires.");

/**
 * Served as `/favicon.ico`. A browser requests an icon for every reply that it displays, and logs an error if there is
 * none.
 */
const blankIcon = `<svg xmlns="http://www.w3.org/2000/svg"/>`;

/** Rejects with `OperatingFailure` if the address cannot be listened on. */
export function openHttpServer(given: HttpOptions): Promise<HttpListener> {
  const { address, keptSocket, onBound, connections, tls, keepAliveMs, dialect, logRequest, now } = given;
  const { requestWatcher, tracing, logsCustomers } = given;
  const router = new Router(given.routes);
  const routeOf = (url: string): string | undefined => router.find("GET", splitUrl(url).path)?.route.path;
  const accessLog = new AccessLog({
    write: logRequest,
    requestWatcher,
    tracing,
    logsCustomers,
    routeOf,
    now,
  });
  const options = { ...given, accessLog };
  const serve = createRouteDispatcher(options, router);
  const findCachedReply = createReplyFinder(options);
  const answerFromCache = createCacheResponder(findCachedReply);
  const cors = createCors(options.allowedOrigins);
  const answerInDialect = dialect && createDialectHandler(options, dialect, serve, answerFromCache);
  const isTranslated = dialect && createTranslationCheck(dialect);
  const answerDirectly = createFastPathHandler({ ...options, router, cors, isTranslated }, findCachedReply);

  const identify = (request: IncomingMessage, response: ServerResponse): void => {
    const sent = usableRequestId(headerValue(request, requestIdHeader));
    const id = accessLog.watchNodeRequest(request, response, sent)?.id ?? sent;
    if (id !== undefined) response.setHeader(requestIdHeader, id);
  };

  const refuse = (request: IncomingMessage, response: ServerResponse, why: Problem): void => {
    identify(request, response);
    respondProblem(new NodeHttpContext(request, response, options), why);
  };

  const answer = (request: IncomingMessage, response: ServerResponse): void => {
    identify(request, response);
    for (const [name, value] of cors?.headers(request) ?? []) response.setHeader(name, value);
    const preflight = cors?.preflight(request);
    if (preflight !== undefined) {
      answerPreflight(new NodeHttpContext(request, response, options), preflight);
      return;
    }
    if (request.httpVersion === "1.1" && headerValue(request, "host") === undefined) {
      response.setHeader("Connection", "close");
      respondProblem(new NodeHttpContext(request, response, options), missingHostProblem);
      return;
    }
    const url = withoutTrailingSlash(request.url ?? "");
    request.url = url;
    if (answerInDialect?.(request, response)) return;
    if (request.method === "GET" && answerFromCache(url, request, response)) return;
    serve(new NodeHttpContext(request, response, options), request.method, url);
  };

  const listening = { address, keptSocket, onBound, connections, tls, keepAliveMs };
  return openHttpListener({ ...listening, answer, answerDirectly, refuse, now });
}

/** The permission needed to see the list of processes on the start page. It is the same as for `/cluster`. */
const clusterStatusPermission = allowScopesOrOpenMarket("read");

function createRouteDispatcher(
  { gate, answerUnknownPath, fatal }: HttpOptions,
  router: Router,
): ServeApiRequest {
  const answerUnrouted = (http: NodeHttpContext, method: string | undefined, path: string): void => {
    if (method === "GET" && path === "/favicon.ico")
      return respond(http, 200, blankIcon, [], "image/svg+xml");
    const allow = router.methodsAt(path).join(", ");
    if (allow === "")
      return answerUnknownPath(
        http,
        path.replace(/^\/api(?=\/)/, ""),
        http.caller.lacks(clusterStatusPermission) === undefined,
      );
    const actions = router.actionsAt(path).join(" or /");
    const orAct = actions && ` Or POST to this path followed by /${actions}.`;
    const refusal = problem("method-not-allowed", `${method} is not allowed here; use ${allow}.${orAct}`);
    return respondProblem(http, refusal, ["allow", allow]);
  };
  return (http, method, url) => {
    const { path, query } = splitUrl(url);
    let found: RouteMatch | undefined;
    try {
      found = router.find(method, path);
    } catch {
      return respondProblem(
        http,
        malformed(`the path has a malformed %-escape in ${describeValue(url)}; escape a percent sign as %25`),
      );
    }
    if (found === undefined)
      return authorizeRequest(gate, http, allowVisitors, () => answerUnrouted(http, method, path));
    const { route, segment } = found;
    http.route = route;
    http.logged?.recordRoute(route, segment);
    if (method === "GET") http.readers = route.allow;
    return authorizeRequest(gate, http, route.allow, () => {
      try {
        route.handle(http, segment, query);
      } catch (error) {
        respondInternalError(http);
        fatal(error);
      }
    });
  };
}
