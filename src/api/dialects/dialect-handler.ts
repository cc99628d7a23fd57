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

type DialectAnswer = Dialect["answers"][keyof Dialect["answers"]];

interface DialectRoute {
  /** The method and path under which the handler `answer` is registered in `Dialect.answers`. */
  readonly request: string;
  /** A query parameter that the request must have. */
  readonly parameter: string | undefined;
  readonly answer: DialectAnswer;
}

/**
 * Replaces a path parameter such as `:name` in the keys of the route index. It starts with a space, so it cannot match
 * a real path.
 */
const argumentPlaceholder = " argument";

export function indexDialectRoutes({ answers }: Dialect): ReadonlyMap<string, readonly DialectRoute[]> {
  const routes = new Map<string, DialectRoute[]>();
  for (const [request, answer] of Object.entries(answers)) {
    const [methodAndPath = "", parameter] = request.split("?");
    const key = methodAndPath.replace(/:\w+$/, argumentPlaceholder);
    routes.getOrInsert(key, []).push({ request, parameter, answer });
  }
  return routes;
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
  routes: DialectRoutes,
  method: string | undefined,
  url: string,
): MatchedRoute | undefined {
  const { path, segment, query } = splitUrl(url);
  const here = routes.get(`${method} ${path}`);
  if (here !== undefined) {
    const parameters = new URLSearchParams(query);
    // A dialect ignores unknown parameters, and would place the order.
    if (parameters.has("dryRun")) return undefined;
    for (const { request, parameter, answer } of here) {
      const argument = parameter === undefined ? "" : parameters.get(parameter);
      if (argument !== null) return { request, answer, argument, query };
    }
  }
  if (segment === "") return undefined;
  const [withPathArgument] =
    routes.get(`${method} ${path.slice(0, -segment.length)}${argumentPlaceholder}`) ?? [];
  return (
    withPathArgument && {
      request: withPathArgument.request,
      answer: withPathArgument.answer,
      argument: decodePathSegment(segment),
      query,
    }
  );
}

/** A request that needs translating cannot be answered with a cached reply of Bazaar's own API. */
export function createTranslationCheck(dialect: Dialect): (method: string, url: string) => boolean {
  const routes = indexDialectRoutes(dialect);
  return (method, url) =>
    !(dialect.itemsAsInApi && method === "GET") &&
    findDialectRoute(routes, method, withoutTrailingSlash(url)) !== undefined;
}

/** The handler answers a request of the dialect, and returns true. For any other request it only returns false. */
export function createDialectHandler(
  services: DialectServices,
  dialect: Dialect,
  serve: ServeApiRequest,
  answerFromCache: AnswerFromCache,
): (request: IncomingMessage, response: ServerResponse) => boolean {
  const routes = indexDialectRoutes(dialect);
  const apiCalls = indexApiCalls(services.resource);
  const { currency } = services.renderer;

  const execute = (http: NodeHttpContext, action: DialectAction): void => {
    if ("reply" in action) {
      return authorizeRequest(services.gate, http, allowScopesOrOpenMarket("read"), () => {
        const { status, body, type } = action.reply((cacheable) => services.leased.cache.forget(cacheable));
        respond(http, status, body, [], type);
      });
    }
    const [method, url] = apiCalls[action.call];
    http.translator = action;
    return serve(http, method, url + action.at);
  };

  return (request, response) => {
    const { method, url = "" } = request;
    if (dialect.itemsAsInApi && method === "GET" && answerFromCache(url, request, response)) return true;
    const route = findDialectRoute(routes, method, url);
    if (route === undefined) return false;
    const http = new NodeHttpContext(request, response, services);
    if (http.logged !== undefined) http.logged.dialectRoute = route.request;
    if (dialect.connection === "closed") response.setHeader("Connection", "close");
    const { answer, argument, query } = route;
    if (typeof argument !== "string") respondProblem(http, argument);
    else if (method !== "POST") execute(http, answer(argument, { body: {}, query, currency }));
    else {
      const executeWithBody = (body: unknown): void => {
        if (isFields(body)) execute(http, answer(argument, { body, query, currency }));
        else respondProblem(http, malformed(`the body must be a JSON object; got ${describeValue(body)}`));
      };
      // The body determines which API call this is, and so which permission it needs. Do a general check of the caller
      // first, so that the body of an unauthorized request is never read.
      authorizeRequest(services.gate, http, { keys: "any", strangers: "open" }, () =>
        readJson(http, executeWithBody, { acceptsForms: true }),
      );
    }
    return true;
  };
}
