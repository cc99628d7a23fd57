/**
 * Recognizes the requests of a dialect (the HTTP interface of one of the published course systems). Each one is
 * executed by a route of Bazaar's own API, and a translator converts the request and the reply. Requests under `/api`
 * never belong to a dialect.
 */

import type { IncomingMessage, ServerResponse } from "node:http";
import type { Renderer } from "../../market/changes/renderer.ts";
import type { CacheableRead } from "../http/reads/item-read.ts";
import { allowScopesOrOpenMarket, type Gate } from "../http/request/caller.ts";
import {
  authorizeRequest,
  type HttpServices,
  NodeHttpContext,
  respond,
  respondProblem,
  type ServeApiRequest,
} from "../http/request/http-context.ts";
import { readJson } from "../http/request/json-body.ts";
import { describeValue, malformed, type Problem } from "../http/request/problem.ts";
import { isFields } from "../http/schemas/reader.ts";
import { decodePathSegment, splitUrl, withoutTrailingSlash } from "../http/schemas/url.ts";
import type { ApiCall, Dialect, DialectAction } from "./dialect.ts";

/** Answers a `GET` of this URL if its reply is cached. Otherwise it does nothing and returns false. */
export type AnswerFromCache = (url: string, request: IncomingMessage, response: ServerResponse) => boolean;

interface DialectServices extends HttpServices {
  readonly resource: string;
  readonly gate: Gate;
  readonly renderer: Renderer;
  /** `forget` drops a reply from the front-end's cache, and returns whether that reply was cached. */
  readonly leased: { readonly cache: { forget(cacheable: CacheableRead): boolean } };
}

type DialectHandler = Dialect["answers"][keyof Dialect["answers"]];

interface DialectRoute {
  /** The method and path under which the handler `answer` is registered in `Dialect.answers`. */
  readonly request: string;
  /** A query parameter that the request must have. */
  readonly parameter: string | undefined;
  readonly answer: DialectHandler;
}

/**
 * Replaces a path parameter such as `:name` in the keys of the route index. It starts with a space, so it cannot match
 * a real path.
 */
const argumentPlaceholder = " word";

/**
 * Indexes a dialect's request handlers by HTTP method and path. A dialect is the HTTP API of one of the course systems.
 */
export function indexDialectRoutes({ answers }: Dialect): ReadonlyMap<string, readonly DialectRoute[]> {
  const claims = new Map<string, DialectRoute[]>();
  for (const [request, answer] of Object.entries(answers)) {
    const [place = "", parameter] = request.split("?");
    const key = place.replace(/:\w+$/, argumentPlaceholder);
    claims.set(key, [...(claims.get(key) ?? []), { request, parameter, answer }]);
  }
  return claims;
}

/**
 * Returns the HTTP method and URL prefix of each Bazaar API call that dialects use, keyed by the call's name, such as
 * `item`.
 */
export function indexApiCalls(
  resource: string,
): Readonly<Record<ApiCall, readonly [method: string, url: string]>> {
  return {
    item: ["GET", `/${resource}/`],
    change: ["PATCH", `/${resource}/`],
    items: ["GET", `/${resource}`],
    place: ["POST", "/orders"],
    order: ["GET", "/orders/"],
    leader: ["GET", "/leader"],
  };
}

type DialectRoutes = ReturnType<typeof indexDialectRoutes>;

interface MatchedRoute extends Pick<DialectRoute, "request" | "answer"> {
  /** The value of the route's path or query parameter, or the error to send if that value is malformed. */
  readonly argument: string | Problem;
  readonly query: string;
}

/** Finds the dialect's route for this method and URL. Returns undefined if the dialect has none. */
export function findDialectRoute(
  claims: DialectRoutes,
  method: string | undefined,
  url: string,
): MatchedRoute | undefined {
  const { path, segment, query } = splitUrl(url);
  const here = claims.get(`${method} ${path}`);
  if (here !== undefined) {
    const parameters = new URLSearchParams(query);
    for (const { request, parameter, answer } of here) {
      const argument = parameter === undefined ? "" : parameters.get(parameter);
      if (argument !== null) return { request, answer, argument, query };
    }
  }
  if (segment === "") return undefined;
  const [inPath] = claims.get(`${method} ${path.slice(0, -segment.length)}${argumentPlaceholder}`) ?? [];
  return (
    inPath && { request: inPath.request, answer: inPath.answer, argument: decodePathSegment(segment), query }
  );
}

/**
 * Returns a function that tells whether a request belongs to a course system's API (`dialect`) and needs translating.
 * Such a request cannot be answered with a cached reply of Bazaar's own API.
 */
export function createTranslationCheck(dialect: Dialect): (method: string, url: string) => boolean {
  const claims = indexDialectRoutes(dialect);
  return (method, url) =>
    !(dialect.itemsAsInApi && method === "GET") &&
    findDialectRoute(claims, method, withoutTrailingSlash(url)) !== undefined;
}

/**
 * Returns a request handler for a course system's HTTP API (a dialect). The handler answers a request that belongs to
 * that API and returns true. For any other request it does nothing and returns false.
 */
export function createDialectHandler(
  host: DialectServices,
  dialect: Dialect,
  serve: ServeApiRequest,
  answerFromCache: AnswerFromCache,
): (request: IncomingMessage, response: ServerResponse) => boolean {
  const claims = indexDialectRoutes(dialect);
  const calls = indexApiCalls(host.resource);
  const { currency } = host.renderer;

  const execute = (http: NodeHttpContext, action: DialectAction): void => {
    if ("reply" in action) {
      return authorizeRequest(host.gate, http, allowScopesOrOpenMarket("read"), () => {
        const { status, body, type } = action.reply((cacheable) => host.leased.cache.forget(cacheable));
        respond(http, status, body, [], type);
      });
    }
    const [method, url] = calls[action.call];
    http.translator = action;
    return serve(http, method, url + action.at);
  };

  return (request, response) => {
    const { method, url = "" } = request;
    if (dialect.itemsAsInApi && method === "GET" && answerFromCache(url, request, response)) return true;
    const found = findDialectRoute(claims, method, url);
    if (found === undefined) return false;
    const http = new NodeHttpContext(request, response, host);
    if (http.logged !== undefined) http.logged.dialectRoute = found.request;
    if (dialect.connection === "closed") response.setHeader("Connection", "close");
    const { answer, argument, query } = found;
    if (typeof argument !== "string") respondProblem(http, argument);
    else if (method !== "POST") execute(http, answer(argument, { body: {}, query, currency }));
    else {
      const execution = (body: unknown): void => {
        if (isFields(body)) execute(http, answer(argument, { body, query, currency }));
        else respondProblem(http, malformed(`the body must be a JSON object; got ${describeValue(body)}`));
      };
      // The body determines which API call this is, and so which permission it needs. Do a general check of the caller
      // first, so that the body of an unauthorized request is never read.
      authorizeRequest(host.gate, http, { keys: "any", strangers: "open" }, () =>
        readJson(http, execution, { acceptsForms: true }),
      );
    }
    return true;
  };
}
