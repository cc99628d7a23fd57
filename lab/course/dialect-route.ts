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
import type { DialectName } from "../../src/protocol/dialects.ts";
import type { CourseApi } from "./api.ts";
import {
  type Answer,
  badRequestAnswer,
  errorAnswer,
  type HttpReply,
  type MarketReplySettings,
  type Route,
  toHttpReply,
} from "./rendering.ts";

/**
 * Returns a route that serves the API of the published system `name`. Other requests, such as all under `/api`, go to
 * Bazaar's API unchanged.
 */
export function dialectRoute(
  name: DialectName,
  api: CourseApi,
  { resource, currency }: MarketReplySettings,
): Route<HttpReply> {
  const dialect = dialects[name];
  const claims = indexDialectRoutes(dialect);
  const calls = indexApiCalls(resource);
  const connection = dialect.connection === "closed" ? ["connection", "close"] : [];

  const execute = async (action: DialectAction): Promise<HttpReply> => {
    if ("reply" in action) {
      // Evict only single items: the published protocol's front-end never caches lists.
      return action.reply(
        (read) =>
          read.kind !== "page" && api.evictFromCache(read.kind === "id" ? String(read.id) : read.name),
      );
    }
    const [method, url] = calls[action.call];
    const answer = await api.answer(method, url + action.at, action.body);
    const { status, body, headers } = toHttpReply(answer.status === 500 ? noAnswerError(method) : answer);
    return withHeaders(action.translate(status, body), headers);
  };

  return async (method, url, body) => {
    const found = findDialectRoute(claims, method, url);
    if (found === undefined) return toHttpReply(await api.answer(method, url, body));
    const { answer, argument, query } = found;
    const fields = method === "POST" ? body : {};
    let reply: HttpReply;
    if (typeof argument !== "string") reply = toHttpReply(badRequestAnswer(argument.message));
    else if (typeof fields !== "object" || fields === null || Array.isArray(fields))
      reply = toHttpReply(badRequestAnswer("the body must be a JSON object"));
    else reply = await execute(answer(argument, { body: { ...fields }, query, currency }));
    return withHeaders(reply, connection);
  };
}

/**
 * Builds the error answer for a catalog or replica that did not answer. Each dialect uses the `reason` field to choose
 * its own error message.
 */
function noAnswerError(method: string): Answer {
  const reason = method === "GET" ? "unavailable" : "outcome-unknown";
  return errorAnswer(500, reason, "An order replica or the catalog did not answer.");
}

function withHeaders(reply: HttpReply, headers: readonly string[]): HttpReply {
  return { ...reply, headers: [...(reply.headers ?? []), ...headers] };
}
