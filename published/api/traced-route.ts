/** Answers a client's request as a trace (trace.ts), and logs its arrival and its answer. */

import { type Emit, Trace } from "../protocol/trace.ts";
import { toHttpReply } from "../tiers/rendering.ts";
import type { WireReply, WireRequest } from "../wires/codec/http-codec.ts";
import { tryParseJson } from "../wires/codec/template.ts";
import type { CourseApi } from "./api.ts";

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

/** `request` is the trace's id. */
export async function answerTraced(
  answer: TracedRoute,
  { method, url, body }: WireRequest,
  request: string,
  emit: Emit,
): Promise<WireReply> {
  emit({ kind: "request-received", request });
  const { reply, route, reason } = await answer(method, url, tryParseJson(body), new Trace(emit, request));
  emit({ kind: "request-answered", request, route, status: reply.status, reason });
  return reply;
}
