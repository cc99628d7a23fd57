/**
 * Serves the HTTP API (dialect) of a published system to that system's own clients. It uses the same translation tables
 * as Bazaar's front-end (src/api/dialects).
 */

import { dialects } from "../../src/api/dialects/all.ts";
import type { DialectAction } from "../../src/api/dialects/dialect.ts";
import {
  findDialectRoute,
  indexApiCalls,
  indexDialectRoutes,
} from "../../src/api/dialects/dialect-handler.ts";
import type { MarketDefinition } from "../../src/market/definition/definition.ts";
import type { DialectName } from "../../src/protocol/dialects.ts";
import type { Trace } from "../protocol/trace.ts";
import type { FrontEnd } from "../tiers/frontend.ts";
import type { WireReply } from "../wires/codec/http-codec.ts";
import type { CourseApi } from "./api.ts";
import { type Answer, badRequestAnswer, errorAnswer, toHttpReply } from "./rendering.ts";
import { apiRoute, type RoutedReply, type TracedRoute } from "./traced-route.ts";

type Outcome = Omit<RoutedReply, "route">;

const malformed = (message: string): Outcome => ({
  reply: toHttpReply(badRequestAnswer(message)),
  reason: "malformed",
});

/**
 * Returns a route that serves the API of the published system `name`. Other requests, such as all under `/api`, go to
 * Bazaar's API unchanged.
 */
export function dialectRoute(
  name: DialectName,
  api: CourseApi,
  frontEnd: FrontEnd,
  { resource, currency }: MarketDefinition,
): TracedRoute {
  const dialect = dialects[name];
  const routes = indexDialectRoutes(dialect);
  const calls = indexApiCalls(resource);
  const connection = dialect.connection === "closed" ? { connection: "close" } : {};

  const execute = async (action: DialectAction, trace: Trace): Promise<Outcome> => {
    if ("reply" in action) {
      // A dialect evicts synchronously, which Redis cannot. So the first call finds the entry, and the second words the reply.
      let eviction = Promise.resolve(false);
      action.reply((read) => {
        const what =
          read.kind === "page"
            ? { topic: read.topic ?? "" }
            : { name: read.kind === "id" ? String(read.id) : read.name };
        eviction = frontEnd.invalidate(what, trace);
        return false;
      });
      return await eviction.then(
        (wasCached) => ({ reply: fromDialect(action.reply(() => wasCached)) }),
        () => ({ reply: toHttpReply(errorAnswer(500, "unavailable", "Redis does not answer.")) }),
      );
    }
    const [method, url] = calls[action.call];
    const given = await api.answer(method, url + action.at, action.body, trace);
    const answer = given.isUnanswered ? noAnswerError(method) : given;
    const { status, body, headers } = toHttpReply(answer);
    return {
      reply: withHeaders(fromDialect(action.translate(status, body)), headers),
      reason: answer.reason,
    };
  };

  return async (method, url, body, trace) => {
    const found = findDialectRoute(routes, method, url);
    if (found === undefined) return await apiRoute(api)(method, url, body, trace);
    const { request: route, answer, argument, query } = found;
    const fields = method === "POST" ? body : {};
    let outcome: Outcome;
    if (typeof argument !== "string") outcome = malformed(argument.message);
    else if (typeof fields !== "object" || fields === null || Array.isArray(fields))
      outcome = malformed("the body must be a JSON object");
    else outcome = await execute(answer(argument, { body: { ...fields }, query, currency }), trace);
    return { ...outcome, route, reply: withHeaders(outcome.reply, connection) };
  };
}

/**
 * Builds the error answer for a catalog or replica that did not answer. Each dialect uses the `reason` field to choose
 * its own error message.
 */
function noAnswerError(method: string): Answer {
  const reason = method === "GET" ? "unavailable" : "outcome-unknown";
  return errorAnswer(500, reason, "An order server or a catalog did not answer.");
}

type DialectReply = ReturnType<Extract<DialectAction, { reply: unknown }>["reply"]>;

/** A dialect sets one header at most. */
function fromDialect({ status, body, type, headers: [name, value = ""] = [] }: DialectReply): WireReply {
  return { status, body, headers: { "content-type": type, ...(name !== undefined && { [name]: value }) } };
}

/** Adds the headers that the reply does not have. */
function withHeaders(reply: WireReply, headers: WireReply["headers"]): WireReply {
  return { ...reply, headers: { ...headers, ...reply.headers } };
}

/** A dialect's routes, as `GET /` lists them. */
export function dialectLines(name: DialectName): readonly string[] {
  return Object.keys(dialects[name].answers).map((line) =>
    line.replace(/:(\w+)/, "{$1}").replace(/\?(\w+)/, "?$1={$1}"),
  );
}
