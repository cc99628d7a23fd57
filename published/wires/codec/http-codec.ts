/** Converts between messages and HTTP, by the routes of one tier. It does no I/O. */

import { present } from "../../../src/lib/assert.ts";
import type { Headers } from "../../protocol/headers.ts";
import { NoAnswer, type Reply, type Request } from "../../protocol/messages.ts";
import { addExtras } from "./extras.ts";
import { showTemplate, showText } from "./notation.ts";
import { type Call, createRouteCodec, flatten, noAnswerMessage, type Unreadable } from "./route-codec.ts";
import { fill, fillText, isObject, type Notation, spacedJson, tryParseJson } from "./template.ts";
import { error, type Route, type RouteReply, type Template } from "./wire.ts";

interface WireMessage {
  readonly headers: Headers;
  readonly body: string;
}
export type WireRequest = WireMessage & { readonly method: string; readonly url: string };
export type WireReply = WireMessage & { readonly status: number };

export interface BadRequest {
  readonly status: 400 | 404 | 405;
  readonly message: string;
  /** Whether the method and the URL fit a route, and only the body does not. */
  readonly isBodyWrong?: boolean;
}

/** Every route can answer these. */
export const commonHttpReplies: readonly RouteReply[] = [
  ["failed", ...error(500, noAnswerMessage)],
  ["error", ...error("{status}", "{message}")],
];

/** Splits a URL, or its template. `name` is the first segment, and `path` is `undefined` if it cannot be decoded. */
function splitUrl(url: string) {
  const [path = ""] = url.split("?", 1);
  const query = Object.fromEntries(new URLSearchParams(url.slice(path.length)));
  const segments = path.split("/").slice(1);
  try {
    return { name: segments[0], path: segments.map(decodeURIComponent), query };
  } catch {
    return { name: segments[0], path: undefined, query };
  }
}

function splitLine({ line }: Route): { readonly method: string; readonly url: string } {
  const [method = "", url = ""] = line.split(" ");
  return { method, url };
}

const plainText = (body: string): string => body.replace(/\r?\n$/, "");

export const describeRoute = ({ line, body }: Route): string =>
  body === undefined ? showText(line) : `${showText(line)} ${showTemplate(body)}`;

export function createHttpCodec(allRoutes: readonly Route[], notation: Notation, hasCompactJson = false) {
  const stringify = hasCompactJson ? JSON.stringify : spacedJson;
  const codec = createRouteCodec(notation, commonHttpReplies);
  /** The routes by the first segment of their path. */
  const routesByName = Map.groupBy(allRoutes, (route) => splitUrl(splitLine(route).url).name);

  function readRequest(http: WireRequest): Call | BadRequest {
    const given = splitUrl(http.url);
    const named = routesByName.get(given.name);
    if (named === undefined)
      return { status: 404, message: "There is no such route. GET / lists the routes." };
    const routes = named.filter((route) => splitLine(route).method === http.method);
    const advice = `Send ${(routes.length > 0 ? routes : named).map(describeRoute).join(", or ")}.`;
    if (routes.length === 0) return { status: 405, message: `The method is wrong. ${advice}` };
    const problems: Unreadable[] = [];
    for (const route of routes) {
      const { path = [], query } = splitUrl(splitLine(route).url);
      const { body = null } = route;
      const value = {
        ...given,
        body: body && (typeof body === "string" ? plainText : tryParseJson)(http.body),
      };
      const call = codec.readRequest(route, { path, query, body }, value, http.headers);
      if ("route" in call) return call;
      problems.push(call);
    }
    const why = [...new Set(problems.map(({ problem }) => problem))].join(", or ");
    const isBodyWrong = problems.some(({ path }) => path?.[0] === "body");
    return { status: 400, message: `The request is wrong: ${why}. ${advice}`, isBodyWrong };
  }

  function writePlainReply(call: Call, reply: Reply): WireReply {
    const { status, template, value } = codec.writeReply(call, reply);
    return { status, ...writeBody(template, value) };
  }

  function readReply(call: Call, { status, headers, body }: WireReply): Reply | Unreadable {
    const value = tryParseJson(body);
    return codec.readReply(call, {
      status,
      headers,
      value,
      text: isObject(value) ? value : plainText(body),
    });
  }

  function writeBody(template: Template | undefined, value: unknown): WireMessage {
    if (template === undefined) return { headers: {}, body: "" };
    if (typeof template === "string")
      return { headers: { "content-type": "text/plain; charset=utf-8" }, body: String(value) };
    const body = stringify(value);
    return { headers: { "content-type": "application/json" }, body };
  }

  return {
    readReply,
    writePlainReply,
    readRequest,
    routes: allRoutes,

    /** Throws `NoAnswer` if the receiver would refuse the request as malformed. */
    writeRequest(request: Request): { readonly call: Call; readonly http: WireRequest } {
      const route = present(
        allRoutes.find(({ kind }) => kind === request.kind),
        `a route for ${request.kind}`,
      );
      const [{ method, url }, fields] = [splitLine(route), flatten(request)];
      const http = {
        method,
        url: fillText(url, fields, notation, encodeURIComponent),
        ...writeBody(route.body, fill(route.body ?? null, fields, notation)),
      };
      const call = readRequest(http);
      if ("status" in call) throw new NoAnswer(`${route.line} cannot carry the request: ${call.message}`);
      return { call: { ...call, request }, http: addExtras(http, request, call.request) };
    },

    /** Writes the reply for another tier, with its extras. */
    writeReply(call: Call, reply: Reply): WireReply {
      const http = writePlainReply(call, reply);
      return addExtras(http, reply, readReply(call, http));
    },
  };
}
