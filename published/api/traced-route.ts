/** Gives each HTTP request a trace (trace.ts), and logs its arrival and its answer. */
import { traceId } from "../../src/protocol/request-events.ts";
import { type Emit, Trace } from "../protocol/trace.ts";
import { type HttpReply, type Route, toHttpReply } from "../tiers/rendering.ts";
import type { CourseApi } from "./api.ts";

export interface RoutedReply {
  readonly reply: HttpReply;
  /** The method and path pattern of the route that answered. */
  readonly route: string;
  /** Why the request was refused or failed. */
  readonly reason?: string | undefined;
}

export type TracedRoute = (...request: [...Parameters<Route>, trace: Trace]) => Promise<RoutedReply>;

/** Serves Bazaar's own API. */
export function apiRoute(api: CourseApi): TracedRoute {
  return async (method, url, body, trace) => {
    const answer = await api.answer(method, url, body, trace);
    return { reply: toHttpReply(answer), route: `${method} ${api.routeOf(url)}`, reason: answer.reason };
  };
}

export function withTraces(answer: TracedRoute, frontEndName: string, emit: Emit): Route {
  let count = 0;
  return async (method, url, body) => {
    const request = traceId(frontEndName, ++count);
    emit({ kind: "request-received", request });
    const { reply, route, reason } = await answer(method, url, body, new Trace(emit, request));
    emit({ kind: "request-answered", request, route, status: reply.status, reason });
    return reply;
  };
}
