/** The part of Bazaar's API that the published protocols support. */
import { dialectAdvice } from "../../src/api/dialects/dialect-advice.ts";
import type { ServiceAddress } from "../../src/lib/net/address.ts";
import type { MarketDefinition } from "../../src/market/definition/definition.ts";
import { textProblem } from "../../src/market/values/names.ts";
import type { MarketItems } from "../protocol/market-items.ts";
import { FailedAnswer, NoAnswer } from "../protocol/messages.ts";
import type { Trace } from "../protocol/trace.ts";
import type { FrontEndAdapter } from "./front-end-adapter.ts";
import {
  type Answer,
  badRequestAnswer,
  errorAnswer,
  readItemUpdate,
  readOrderRequest,
  refusalAnswer,
  unknownItemAnswer,
  unknownOutcomeAnswer,
} from "./rendering.ts";

export interface ApiDependencies {
  readonly frontEnd: FrontEndAdapter;
  readonly market: MarketDefinition;
  readonly items: MarketItems;
  /** Whether the front-end also serves a published system's routes for clients. */
  readonly hasDialect: boolean;
  readonly orders: readonly ServiceAddress[];
  /** Asks the supervisor for the status of all processes. Rejects if there is no supervisor. */
  cluster(): Promise<unknown>;
}

const notFoundAnswer = errorAnswer(
  404,
  "not-found",
  "A published protocol does not support this request. GET / lists its routes.",
);

export function createCourseApi({ frontEnd, market, items, hasDialect, orders, cluster }: ApiDependencies) {
  async function write(
    method: string,
    [first, second]: readonly string[],
    body: unknown,
    trace: Trace,
  ): Promise<Answer> {
    if (method === "POST" && first === "orders" && second === undefined) {
      const wish = readOrderRequest(body);
      if ("status" in wish) return wish;
      // The routes of a shop that only sells have no field for the side, so a student's tier would take this for a purchase.
      if (!market.sides.includes(wish.side))
        return refusalAnswer({ kind: "refused", reason: "side-not-allowed" }, wish.side, wish);
      return await withItem(wish.name, (name) => frontEnd.order({ ...wish, name }, trace));
    }
    if (method === "PATCH" && first === market.resource && second !== undefined) {
      const update = readItemUpdate(body);
      return "status" in update
        ? update
        : await withItem(second, (name) => frontEnd.update(name, update, trace));
    }
    return errorAnswer(
      405,
      "method-not-allowed",
      "This market supports only GET requests, POST /orders, and PATCH of an item.",
    );
  }

  async function read(
    [first, second]: readonly string[],
    query: URLSearchParams,
    trace: Trace,
  ): Promise<Answer> {
    if (first === market.resource) {
      if (second !== undefined) return await withItem(second, (name) => frontEnd.item(name, trace));
      const topic = query.get("topic") ?? undefined;
      // A topic that no item has is a client's own text, which must reach neither the cache nor its log.
      if (topic !== undefined && !items.topics.has(topic)) return { status: 200, body: { data: [] } };
      return await frontEnd.list(topic, trace);
    }
    if (first === "orders" && second !== undefined)
      return /^\d{1,15}$/.test(second)
        ? await frontEnd.orderByNumber(Number(second), trace)
        : badRequestAnswer(
            "An order's number must be an integer of at least 0, such as the one in the reply to an order.",
          );
    if (first === "cluster")
      return await cluster().then(
        (data) => ({ status: 200, body: { data } }),
        () =>
          errorAnswer(
            404,
            "not-found",
            "No supervisor answers. Only a market that `up` has started has one.",
          ),
      );
    if (first === "livez" || first === "readyz") return { status: 200, body: { data: { ok: true } } };
    if (first !== "leader") return notFoundAnswer;
    const leader = orders.find(({ id }) => id === frontEnd.leader);
    if (leader === undefined)
      return { ...errorAnswer(500, "internal", "There is no leader."), isUnanswered: true };
    return { status: 200, body: { data: { leader: leader.name, id: leader.id, port: leader.port } } };
  }

  /** Calls `ask` with the item's exact name, unless no catalog could have such a name. */
  async function withItem(nameOrId: string, ask: (name: string) => Promise<Answer>): Promise<Answer> {
    const name = items.exactName(nameOrId);
    return textProblem(name) === undefined ? await ask(name) : unknownItemAnswer(name);
  }

  return {
    /** `body` is parsed JSON, or `undefined` if there was none or it is not JSON. */
    async answer(method: string, url: string, body: unknown, trace: Trace): Promise<Answer> {
      const path = parsePathSegments(url);
      if (path === undefined) return badRequestAnswer("The path cannot be decoded.");
      try {
        const query = new URLSearchParams(/\?.*/.exec(url)?.[0]);
        const answer =
          path.length > 2
            ? notFoundAnswer
            : await (method === "GET" ? read(path, query, trace) : write(method, path, body, trace));
        const advice = answer === notFoundAnswer && !hasDialect ? dialectAdvice(method, url) : undefined;
        return advice === undefined ? answer : errorAnswer(404, "not-found", advice);
      } catch (error) {
        if (!(error instanceof NoAnswer)) throw error;
        const reply = error instanceof FailedAnswer ? error.reply : undefined;
        if (reply?.kind !== "error") return unknownOutcomeAnswer(error.message);
        return errorAnswer(reply.status, reply.status < 500 ? "refused" : "internal", reply.message);
      }
    },

    /** Returns the route of a URL for the logs, such as `/stocks/:name`. It contains none of the client's text. */
    routeOf(url: string): string {
      const [first, second] = parsePathSegments(url) ?? [];
      if (first === market.resource) return `/${first}${second === undefined ? "" : "/:name"}`;
      if (first === "orders") return `/orders${second === undefined ? "" : "/:number"}`;
      return ["leader", "cluster", "livez", "readyz"].includes(first ?? "") ? `/${first}` : "(no route)";
    },

    /** The routes, as `GET /` lists them. */
    get lines(): readonly string[] {
      const path = `/api/${market.resource}`;
      return [
        `GET ${path}`,
        `GET ${path}/{name}`,
        `PATCH ${path}/{name}`,
        "POST /api/orders",
        "GET /api/orders/{number}",
      ];
    },
  };
}
export type CourseApi = ReturnType<typeof createCourseApi>;

/**
 * Splits a URL's path into decoded segments, without the query and without a leading `/api`. Returns `undefined` if the
 * path cannot be decoded.
 */
function parsePathSegments(url: string): readonly string[] | undefined {
  const [path = ""] = url.split("?", 1);
  try {
    const parts = path.split("/").slice(1).map(decodeURIComponent);
    return parts[0] === "api" ? parts.slice(1) : parts;
  } catch {
    return undefined;
  }
}
