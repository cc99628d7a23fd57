import { rejectRequest } from "../../../api/http/request/http-context.ts";
import { stillStartingProblem } from "../../../api/http/request/problem.ts";
import type { RouteContext } from "../../../api/http/route-context.ts";
import type { ServedRoute } from "./router.ts";

/** Makes a route refuse requests while the market is starting, for example until it has adopted rules that are served. */
export function closedWhileStarting(route: ServedRoute, { replicas }: RouteContext): ServedRoute {
  return {
    ...route,
    handle: (http, segment, query) =>
      replicas.isMarketStarting
        ? rejectRequest(http, stillStartingProblem)
        : route.handle(http, segment, query),
  };
}
