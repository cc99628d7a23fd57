/** Converts between messages and HTTP, by the routes of one tier. It does no I/O. */
import * as v from "valibot";
import { present } from "../../../src/lib/assert.ts";
import { NoAnswer, type Reply, type Request, replySchema, requestSchema } from "../../protocol/messages.ts";
import { extrasOf, withExtras } from "./extras.ts";
import type { Fields, WireContext } from "./placeholders.ts";
import { fill, fillText, isObject, match, tryParseJson } from "./template.ts";
import { error, type Route, type RouteReply, type Template } from "./wire.ts";

/** The header that carries a message's extras (extras.ts), as JSON. */
export const extrasHeader = "bazaar-extras";

interface WireMessage {
  /** The names are in lower case. */
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string;
}
export type WireRequest = WireMessage & { readonly method: string; readonly url: string };
export type WireReply = WireMessage & { readonly status: number };

/** A request, as both its sender and its receiver know it. */
export interface Call {
  readonly request: Request;
  readonly route: Route;
  /** The fields in its URL and body, which the reply need not repeat. */
  readonly sent: Fields;
}

export interface BadRequest {
  readonly status: 400 | 404 | 405;
  readonly message: string;
}

/** Every route can answer this. */
const failedReply: RouteReply = ["failed", ...error(500, "A server that this request needs did not answer.")];

const flatten = (message: Fields): Fields =>
  Object.assign({}, message, message.wish, message.order, message.item, message.change);

/** The inverse of `flatten`. The schema drops whatever the message's kind does not have. */
function parse<Schema extends v.GenericSchema>(
  schema: Schema,
  fields: Fields,
  extras?: string,
): v.SafeParseResult<Schema> {
  const read = v.safeParse(schema, { ...fields, wish: fields, order: fields, item: fields, change: fields });
  if (!read.success || extras === undefined) return read;
  return v.safeParse(schema, withExtras(read.output, tryParseJson(extras) ?? extras));
}

function addExtras<Http extends WireMessage>(http: Http, message: Request | Reply, readBack: unknown): Http {
  const extras = extrasOf(message, readBack);
  if (extras === undefined) return http;
  const ascii = JSON.stringify(extras).replace(
    /[^ -~]/g,
    (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, "0")}`,
  );
  return { ...http, headers: { ...http.headers, [extrasHeader]: ascii } };
}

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

const readBody = (template: Template, body: string): unknown =>
  typeof template === "string" ? body.replace(/\r?\n$/, "") : tryParseJson(body);

/** A refusal's meaning is its reason, and only reasons have a hyphen. */
const fieldsOfMeaning = (meaning: RouteReply[0]): Fields =>
  meaning.includes("-") ? { kind: "refused", reason: meaning } : { kind: meaning };

/** The meanings by which a route can express a reply, the most exact first. */
function meaningsOf(reply: Reply): readonly RouteReply[0][] {
  // A document has one reply for all impossible trades, and Asterix answers None for no orders.
  if (reply.kind === "refused") return [reply.reason, "insufficient-stock"];
  return reply.kind === "orders" && reply.orders.length === 0 ? ["none", "orders"] : [reply.kind];
}

export const describeRoute = ({ line, body }: Route): string =>
  body === undefined ? line : `${line} ${JSON.stringify(body)}`;

export class HttpCodec {
  readonly routes: readonly Route[];
  readonly #context: WireContext;
  /** The routes by the first segment of their path. */
  readonly #routesByName: ReadonlyMap<string | undefined, readonly Route[]>;

  constructor(routes: readonly Route[], context: WireContext) {
    this.routes = routes;
    this.#context = context;
    this.#routesByName = Map.groupBy(routes, (route) => splitUrl(splitLine(route).url).name);
  }

  /** Throws `NoAnswer` if the receiver would refuse the request as malformed. */
  writeRequest(request: Request): { readonly call: Call; readonly http: WireRequest } {
    const route = present(
      this.routes.find(({ kind }) => kind === request.kind),
      `a route for ${request.kind}`,
    );
    const [{ method, url }, fields] = [splitLine(route), flatten(request)];
    const http = {
      method,
      url: fillText(url, fields, this.#context, encodeURIComponent),
      ...this.#writeBody(route.body, fields),
    };
    const call = this.readRequest(http);
    if ("status" in call) throw new NoAnswer(`${route.line} cannot carry the request: ${call.message}`);
    return { call: { ...call, request }, http: addExtras(http, request, call.request) };
  }

  readRequest(http: WireRequest): Call | BadRequest {
    const given = splitUrl(http.url);
    const named = this.#routesByName.get(given.name);
    if (named === undefined)
      return { status: 404, message: "There is no such route. GET / lists the routes." };
    const routes = named.filter((route) => splitLine(route).method === http.method);
    const advice = `Send ${(routes.length > 0 ? routes : named).map(describeRoute).join(", or ")}.`;
    if (routes.length === 0) return { status: 405, message: `The method is wrong. ${advice}` };
    for (const route of routes) {
      const { path = [], query } = splitUrl(splitLine(route).url);
      const { body = null, kind } = route;
      const sent = match(
        { path, query, body },
        { ...given, body: body && readBody(body, http.body) },
        this.#context,
      );
      if (sent === undefined) continue;
      const { success, output, issues } = parse(requestSchema, { ...sent, kind }, http.headers[extrasHeader]);
      if (!success) {
        const [{ path: keys, message }] = issues;
        return {
          status: 400,
          message: `The ${String(keys?.at(-1)?.key ?? "request")} is wrong (${message}). ${advice}`,
        };
      }
      if (output.kind === kind) return { request: output, route, sent };
    }
    return { status: 400, message: `A parameter or field is missing or wrong. ${advice}` };
  }

  writeReply(call: Call, reply: Reply): WireReply {
    const replies = [...call.route.replies, failedReply];
    const [found] = meaningsOf(reply).flatMap((meaning) => replies.filter((one) => one[0] === meaning));
    const [, status, body] = present(found, `the reply ${reply.kind} of ${call.route.line}`);
    const http = { status, ...this.#writeBody(body, { ...call.sent, ...flatten(reply) }) };
    return addExtras(http, reply, this.readReply(call, http));
  }

  /** Returns `undefined` if the route has no such reply. */
  readReply({ route, sent }: Call, { status, headers, body }: WireReply): Reply | undefined {
    const replies = [...route.replies, failedReply].filter((one) => one[1] === status);
    // A refusal that was sent with the status 200 by mistake must not pass for a success in other words.
    const json = tryParseJson(body);
    const isDisguised =
      status === 200 &&
      isObject(json) &&
      ("error" in json ||
        route.replies.some(([, other, template]) => other !== 200 && match(template, json, this.#context)));
    if (isDisguised) return undefined;
    const hasOneMeaning = new Set(replies.map(([meaning]) => meaning)).size === 1;
    for (const [meaning, , template] of replies) {
      const value = readBody(template, body);
      // If the status says it all, another author's tier may word its reply differently.
      const isAnyWording =
        hasOneMeaning &&
        !carriesData(meaning, template) &&
        (status === 200 || status === 500 || isObject(value));
      const read = isAnyWording ? {} : match(template, value, this.#context);
      const reply =
        read && parse(replySchema, { ...sent, ...read, ...fieldsOfMeaning(meaning) }, headers[extrasHeader]);
      if (reply?.success) return reply.output;
    }
    return undefined;
  }

  #writeBody(template: Template | undefined, fields: Fields): WireMessage {
    if (template === undefined) return { headers: {}, body: "" };
    const value = fill(template, fields, this.#context);
    return typeof template === "string"
      ? { headers: { "content-type": "text/plain; charset=utf-8" }, body: String(value) }
      : { headers: { "content-type": "application/json" }, body: JSON.stringify(value) };
  }
}

function carriesData(meaning: RouteReply[0], template: Template): boolean {
  return meaning !== "done" && meaning !== "none" && /\{\w+\??\}/.test(JSON.stringify(template));
}
