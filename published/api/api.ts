/** The part of Bazaar's API that the published protocols support. */
import { dialectAdvice } from "../../src/api/dialects/dialect-advice.ts";
import type { ServiceAddress } from "../../src/lib/net/address.ts";
import type { MarketDefinition } from "../../src/market/definition/definition.ts";
import { foldName } from "../../src/market/values/names.ts";
import { NoAnswer } from "../protocol/messages.ts";
import type { Trace } from "../protocol/trace.ts";
import { itemKey, topicKey } from "../tiers/cache.ts";
import type { FrontEnd } from "../tiers/frontend.ts";
import {
  type Answer,
  badRequestAnswer,
  errorAnswer,
  readItemUpdate,
  readOrderRequest,
  unknownOutcomeAnswer,
} from "../tiers/rendering.ts";

export interface ApiDependencies {
  readonly frontEnd: FrontEnd;
  readonly market: MarketDefinition;
  readonly orders: readonly ServiceAddress[];
  /** Asks the supervisor for the status of all processes. */
  cluster(): Promise<unknown>;
}

const notFoundAnswer = errorAnswer(
  404,
  "not-found",
  "A market with `--log course` does not support this request.",
);

export class CourseApi {
  readonly #dependencies: ApiDependencies;
  /**
   * Maps an item's case-folded name, and its id, to its exact name. The catalog and the cache look items up only by the
   * exact name.
   */
  readonly #exactItemNames = new Map<string, string>();
  readonly #topics: ReadonlySet<string | undefined>;

  constructor(dependencies: ApiDependencies) {
    this.#dependencies = dependencies;
    this.#topics = new Set(dependencies.market.items.map(({ topic }) => topic));
    for (const [i, { name }] of dependencies.market.items.entries())
      this.#exactItemNames.set(foldName(name), name).set(String(i + 1), name);
  }

  /** `body` is parsed JSON, or `undefined` if there was none or it is not JSON. */
  async answer(method: string, url: string, body: unknown, trace: Trace): Promise<Answer> {
    const path = parsePathSegments(url);
    if (path === undefined) return badRequestAnswer("The path cannot be decoded.");
    try {
      const query = new URLSearchParams(/\?.*/.exec(url)?.[0]);
      const answer =
        path.length > 2
          ? notFoundAnswer
          : await (method === "GET"
              ? this.#read(path, query, trace)
              : this.#write(method, path, body, trace));
      const advice = answer === notFoundAnswer ? dialectAdvice(method, url) : undefined;
      return advice === undefined ? answer : errorAnswer(404, "not-found", advice);
    } catch (error) {
      if (!(error instanceof NoAnswer)) throw error;
      return unknownOutcomeAnswer(error.message);
    }
  }

  /** Returns the route of a URL for the logs, such as `/stocks/:name`. It contains none of the client's text. */
  routeOf(url: string): string {
    const [first, second] = parsePathSegments(url) ?? [];
    if (first === this.#dependencies.market.resource)
      return `/${first}${second === undefined ? "" : "/:name"}`;
    if (first === "orders") return `/orders${second === undefined ? "" : "/:number"}`;
    return ["leader", "cluster", "livez", "readyz"].includes(first ?? "") ? `/${first}` : "(no route)";
  }

  /** Drops an item, given by its name or id, or a topic from the cache. Returns whether it was cached. */
  invalidate(what: { readonly item: string } | { readonly topic: string }, trace: Trace): boolean {
    const name = "item" in what ? this.#findItemName(what.item) : undefined;
    const topic = "topic" in what && this.#topics.has(what.topic) ? what.topic : undefined;
    const key = name !== undefined ? itemKey(name) : topic !== undefined ? topicKey(topic) : undefined;
    return key !== undefined && this.#dependencies.frontEnd.cache.invalidate(key, trace);
  }

  async #write(
    method: string,
    [first, second]: readonly string[],
    body: unknown,
    trace: Trace,
  ): Promise<Answer> {
    const { frontEnd, market } = this.#dependencies;
    if (method === "POST" && first === "orders" && second === undefined) {
      const wish = readOrderRequest(body);
      return "status" in wish
        ? wish
        : await frontEnd.order({ ...wish, name: this.#resolveItemName(wish.name) }, trace);
    }
    if (method === "PATCH" && first === market.resource && second !== undefined) {
      const update = readItemUpdate(body);
      return "status" in update
        ? update
        : await frontEnd.update(this.#resolveItemName(second), update, trace);
    }
    return errorAnswer(
      405,
      "method-not-allowed",
      "This market supports only GET requests, POST /orders, and PATCH of an item.",
    );
  }

  async #read([first, second]: readonly string[], query: URLSearchParams, trace: Trace): Promise<Answer> {
    const { frontEnd, market, orders } = this.#dependencies;
    if (first === market.resource) {
      if (second !== undefined) return await frontEnd.item(this.#resolveItemName(second), trace);
      const topic = query.get("topic") ?? undefined;
      // A topic that no item has is a client's own text, which must reach neither the cache nor its log.
      if (topic !== undefined && !this.#topics.has(topic)) return { status: 200, body: { data: [] } };
      return await frontEnd.list(topic, trace);
    }
    if (first === "orders" && /^\d{1,15}$/.test(second ?? ""))
      return await frontEnd.orderByNumber(Number(second), trace);
    if (first === "cluster") return { status: 200, body: { data: await this.#dependencies.cluster() } };
    if (first === "livez" || first === "readyz") return { status: 200, body: { data: { ok: true } } };
    if (first !== "leader") return notFoundAnswer;
    const leader = orders.find(({ id }) => id === frontEnd.router.leader);
    if (leader === undefined) return errorAnswer(500, "internal", "There is no leader.");
    return { status: 200, body: { data: { leader: leader.name, id: leader.id, port: leader.port } } };
  }

  #resolveItemName(item: string): string {
    return this.#findItemName(item) ?? item;
  }

  #findItemName(item: string): string | undefined {
    return this.#exactItemNames.get(foldName(item.normalize("NFC")));
  }
}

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
