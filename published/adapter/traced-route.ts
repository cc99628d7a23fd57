/** The routes that answer a client's request as a part of its trace (trace.ts). */

import type { Trace } from "../protocol/trace.ts";
import type { WireReply } from "../wires/codec/http-codec.ts";
import type { CourseApi } from "./api.ts";
import { toHttpReply } from "./rendering.ts";

export interface RoutedReply {
  readonly reply: WireReply;
  /** The method and path pattern of the route that answered. */
  readonly route: string;
  /** Why the request was refused or failed. */
  readonly reason?: string | undefined;
}

/** `body` is parsed JSON, or `undefined` if there was none or it is not JSON. */
export type TracedRoute = (method: string, url: string, body: unknown, trace: Trace) => Promise<RoutedReply>;

/** Serves Bazaar's own API. */
export function apiRoute(api: CourseApi): TracedRoute {
  return async (method, url, body, trace) => {
    const answer = await api.answer(method, url, body, trace);
    return { reply: toHttpReply(answer), route: `${method} ${api.routeOf(url)}`, reason: answer.reason };
  };
}
