/**
 * What the front-end serves to clients. With `--exact`, these are its document's routes, and the adapter serves only
 * `/api`. Otherwise the adapter serves every request.
 */
import { dialects } from "../../src/api/dialects/all.ts";
import type { MarketDefinition } from "../../src/market/definition/definition.ts";
import type { CourseFrontendConfig } from "../../src/protocol/course.ts";
import { traceId } from "../../src/protocol/request-events.ts";
import { createCourseApi } from "../adapter/api.ts";
import { dialectLines, dialectRoute } from "../adapter/dialect-route.ts";
import { adaptFrontEnd } from "../adapter/front-end-adapter.ts";
import { apiRoute, type RoutedReply } from "../adapter/traced-route.ts";
import { type Handler, orFailure } from "../protocol/messages.ts";
import { Trace } from "../protocol/trace.ts";
import type { FrontEnd } from "../tiers/frontend.ts";
import type { Codecs } from "../wires/all.ts";
import { describeRoute, type WireRequest } from "../wires/codec/http-codec.ts";
import { spacedJson, tryParseJson } from "../wires/codec/template.ts";
import { error } from "../wires/codec/wire.ts";
import { type AnswerRecord, redactPath } from "./answer-record.ts";
import type { ClientRoutes } from "./tier-server.ts";
import type { TransportOptions } from "./transport.ts";

/** Answers a request as the document does. `trace` is the request's id. */
async function answerExactly(
  handle: Handler,
  { clients, wire }: Codecs,
  request: WireRequest,
  trace: string,
): Promise<RoutedReply> {
  // Only tiers send extras.
  const call = clients.readRequest({ ...request, headers: {} });
  if ("status" in call) {
    const wrongUrl = call.isBodyWrong ? undefined : wire.wrongUrlMessage;
    const status = wrongUrl === undefined ? call.status : 404;
    const body = spacedJson(error(status, wrongUrl ?? call.message)[1]);
    const reply = { status, headers: { "content-type": "application/json" }, body };
    return { reply, route: `${request.method} (no route)`, reason: "malformed" };
  }
  const answer = await orFailure(handle({ ...call.request, trace }));
  const reply = clients.writePlainReply(call, answer);
  const headers = { ...reply.headers, ...(answer.cache && { "x-cache": answer.cache }) };
  const reason = answer.kind === "refused" ? answer.reason : undefined;
  return { reply: { ...reply, headers }, route: call.route.line, reason };
}

/** `handle` answers the document's routes. `cluster` asks the supervisor for the status of all processes. */
export function clientRoutes(
  frontEnd: FrontEnd,
  handle: Handler,
  record: AnswerRecord,
  { name, protocol, dialect, orders }: CourseFrontendConfig,
  market: MarketDefinition,
  { codecs, isExact, times, emit }: TransportOptions,
  cluster: () => Promise<unknown>,
): ClientRoutes {
  const { items, wire } = codecs;
  const adapter = adaptFrontEnd(frontEnd, { ...market, items });
  const api = createCourseApi({
    frontEnd: adapter,
    market,
    items,
    hasDialect: dialect !== undefined,
    orders,
    cluster,
  });
  const adapted = dialect === undefined ? apiRoute(api) : dialectRoute(dialect, api, frontEnd, market);
  const documented = isExact ? wire.clients.map(describeRoute) : dialect && dialectLines(dialect);
  const lines = [...(documented ?? []), ...api.lines];
  const routeWords = new Set([
    ...lines.join(" ").split(/[ /?=&]/),
    "leader",
    "cluster",
    "livez",
    "readyz",
    "topic",
  ]);
  let requestCount = 0;

  const answer: ClientRoutes["answer"] = (http) => {
    const request = traceId(name, ++requestCount);
    const isDocumented = isExact && !http.url.startsWith("/api/");
    return times.measure(request, async () => {
      const line = `${http.method} ${redactPath(http.url, routeWords, items)}`;
      emit({ kind: "request-received", request, line });
      record.begin(request);
      const { reply, route, reason } = await (isDocumented
        ? answerExactly(handle, codecs, http, request)
        : adapted(http.method, http.url, tryParseJson(http.body), new Trace(emit, request)));
      emit({ kind: "request-answered", request, route, status: reply.status, reason });
      record.end(request, { line, status: reply.status, reason });
      const closes = isDocumented && dialects[protocol].connection === "closed";
      return closes ? { ...reply, headers: { ...reply.headers, connection: "close" } } : reply;
    });
  };
  return { lines, answer };
}
