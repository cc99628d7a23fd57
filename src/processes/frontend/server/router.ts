/**
 * Finds the route of a request. Every route is served under `/`, `/api` and `/api/-`.
 *
 * Each market chooses the path segment for its items, which may collide with a built-in route such as `/keys`. The item
 * routes then win under `/` and `/api`, and the built-in route wins under `/api/-`. The item routes are always
 * available at `/api/-/items`.
 */

import type { BufferedHttpContext, NodeHttpContext } from "../../../api/http/request/http-context.ts";
import type { Route } from "../../../api/http/route.ts";
import type { RouteContext } from "../../../api/http/route-context.ts";

/**
 * A route bound to one front-end. In its path, `{items}` is replaced by the market's resource name, such as `stocks`.
 */
export interface ServedRoute extends Pick<Route, "method" | "path" | "allow" | "isDirect"> {
  readonly isItemRoute: boolean;
  /**
   * Handles a request. `http` may be a `BufferedHttpContext` only if the route allows the fast path (`isDirect`). See
   * `Route.serve` for the other arguments.
   */
  handle(http: NodeHttpContext | BufferedHttpContext, segment: string, query: string): void;
}

/** Connects a route to this front-end's services. `part` is the in-memory state of the feature that owns the route. */
export function bindRoute(
  route: Route<never>,
  resource: string,
  context: RouteContext,
  part: unknown,
): ServedRoute {
  return {
    ...route,
    path: route.path.replace("{items}", resource),
    isItemRoute: route.path.includes("{items}"),
    handle: (http, segment, query) =>
      route.serve(http as NodeHttpContext, segment, query, context, part as never),
  };
}

export interface RouteMatch {
  readonly route: ServedRoute;
  /**
   * The path parameter, still percent-encoded. Handlers decode it themselves, so that they can report what is wrong
   * with it.
   */
  readonly segment: string;
}

/** Returns a path segment, counted from the end: -1 is the last segment, -2 the one before it. */
function segmentFromEnd(path: string, place: number): string {
  let end = path.length;
  for (let i = -1; i > place; i--) end = path.lastIndexOf("/", end - 1);
  return path.slice(path.lastIndexOf("/", end - 1) + 1, end);
}

/**
 * A stored market may serve its items under one of these segments, although a new market cannot. The built-in routes
 * there still answer the requests that no item route matches.
 */
const sharedSegments: readonly (string | undefined)[] = ["holds", "webhooks", "customers"];

/**
 * Matches a path whose segments are encoded as `encodeURIComponent` would. Escapes are allowed because a sale's name
 * may contain any character.
 */
const canonicalPathPattern = /^(?:\/[\w.!~*'()%-]+)+$/;

const firstSegment = (path: string): string | undefined => path.split("/")[1];

interface RouteEntry {
  readonly route: ServedRoute;
  readonly pattern: RegExp;
  /** The index of the parameter's segment, counted from the end of the path, or 0 if there is no parameter. */
  readonly parameterAt: number;
  readonly lastSegment: string;
}

export class Router {
  readonly #routeTable: readonly RouteEntry[];
  /** For each last segment of a route that may take the fast path, the `POST` routes that could match such a path. */
  readonly #postsByLastSegment = new Map<string, readonly RouteEntry[]>();

  constructor(routes: readonly ServedRoute[]) {
    const entry = (route: ServedRoute, prefix: string, path = route.path) => {
      const parts = path.split("/");
      const parameter = parts.findIndex((part) => part.startsWith(":"));
      const pattern = new RegExp(`^(?:/api)?${prefix}${path.replace(/:\w+/, "[^/]*")}$`);
      const parameterAt = parameter === -1 ? 0 : parameter - parts.length;
      return { route, pattern, parameterAt, lastSegment: segmentFromEnd(path, -1) };
    };
    const itemRoutes = routes.filter(({ isItemRoute }) => isItemRoute);
    const others = routes.filter(({ isItemRoute }) => !isItemRoute);
    const isTaken = ({ path }: ServedRoute): boolean =>
      others.some((other) => firstSegment(other.path) === firstSegment(path));
    // A market may name its item resource `keys`. `DELETE /keys/5` then refers to an item, and must not revoke an API
    // key. So the item routes take precedence.
    const yieldsToItems = ({ path }: ServedRoute): boolean =>
      !sharedSegments.includes(firstSegment(path)) &&
      itemRoutes.some((route) => firstSegment(route.path) === firstSegment(path));
    this.#routeTable = [
      ...[...itemRoutes, ...others.filter((route) => !yieldsToItems(route))].map((route) => entry(route, "")),
      ...[...others, ...itemRoutes.filter((route) => !isTaken(route))].map((route) => entry(route, "/-")),
      ...itemRoutes.map((route) => entry(route, "/-", route.path.replace(/^\/\w+/, "/items"))),
    ];
    const posts = this.#routeTable.filter(({ route }) => route.method === "POST");
    for (const { route, lastSegment } of posts) {
      const mayMatch = (each: RouteEntry): boolean =>
        each.lastSegment === lastSegment || each.parameterAt === -1;
      if (route.isDirect) this.#postsByLastSegment.set(lastSegment, posts.filter(mayMatch));
    }
  }

  /** Finds the route for a path without its query string. Throws a `URIError` if the path has a malformed escape. */
  find(sentMethod: string | undefined, path: string, among = this.#routeTable): RouteMatch | undefined {
    const method = sentMethod === "HEAD" ? "GET" : sentMethod;
    // A request may give the whole URL (RFC 9112, section 3.2.2).
    const local = path.startsWith("/") ? path : path.replace(/^https?:\/\/[^/]+/i, "");
    const decoded = local.includes("%") ? decodeURI(local) : local;
    const found = among.find(({ route, pattern }) => route.method === method && pattern.test(decoded));
    if (found === undefined) return undefined;
    const { route, parameterAt } = found;
    return { route, segment: parameterAt === 0 ? "" : segmentFromEnd(path, parameterAt) };
  }

  /**
   * Returns the route for a `POST` to this URL, if the route allows the fast path (`isDirect`) and the URL is in
   * canonical form.
   */
  findDirect(url: string): RouteMatch | undefined {
    const candidates = this.#postsByLastSegment.get(segmentFromEnd(url, -1));
    if (candidates === undefined || !canonicalPathPattern.test(url)) return undefined;
    try {
      const found = this.find("POST", url, candidates);
      return found?.route.isDirect ? found : undefined;
    } catch {
      // Leave the request to the ordinary handler, which reports the malformed escape.
      return undefined;
    }
  }

  /** The actions below this path, such as `cancel` below `/orders/5`. */
  actionsAt(path: string): readonly string[] {
    // In `/orders/batch`, the last segment is not an order's number.
    if (this.#routeTable.some(({ pattern, parameterAt }) => parameterAt === 0 && pattern.test(path)))
      return [];
    const actions = this.#routeTable.flatMap(({ route, pattern, parameterAt }) => {
      const action = segmentFromEnd(route.path, -1);
      return route.method === "POST" && parameterAt === -2 && pattern.test(`${path}/${action}`) ? action : [];
    });
    return [...new Set(actions)];
  }

  /** The methods of all routes with this path, in alphabetical order. */
  methodsAt(path: string): readonly string[] {
    const methods = this.#routeTable
      .filter(({ pattern }) => pattern.test(path))
      .map(({ route }) => route.method);
    return [...new Set(methods), ...(methods.includes("GET") ? ["HEAD"] : [])].sort();
  }
}
