/** The part of Bazaar's API that the published protocol supports. */
import type { ServiceAddress } from "../../src/lib/net/address.ts";
import type { MarketDefinition } from "../../src/market/definition/definition.ts";
import { foldName } from "../../src/market/values/names.ts";
import type { FrontEnd } from "./frontend.ts";
import { NoAnswer } from "./messages.ts";
import {
  type Answer,
  badRequestAnswer,
  errorAnswer,
  type Route,
  readItemUpdate,
  readOrderRequest,
  unknownOutcomeAnswer,
} from "./rendering.ts";

export interface ApiDependencies {
  readonly frontEnd: FrontEnd;
  readonly market: MarketDefinition;
  readonly orders: readonly ServiceAddress[];
  /** Asks the supervisor for the status of all processes. */
  cluster(): Promise<unknown>;
}

const notFoundAnswer = errorAnswer(404, "not-found", "There is nothing here.");

export class CourseApi {
  readonly #dependencies: ApiDependencies;
  /**
   * Maps an item's case-folded name, and its id, to its exact name. The catalog and the cache look items up only by the
   * exact name.
   */
  readonly #exactItemNames = new Map<string, string>();

  constructor(parts: ApiDependencies) {
    this.#dependencies = parts;
    for (const [i, { name }] of parts.market.items.entries())
      this.#exactItemNames.set(foldName(name), name).set(String(i + 1), name);
  }

  readonly answer: Route<Answer> = async (method, url, body) => {
    const path = parsePathSegments(url);
    if (path === undefined) return badRequestAnswer("The path cannot be decoded.");
    if (path.length > 2) return notFoundAnswer;
    try {
      if (method !== "GET") return await this.#write(method, path, body);
      return await this.#read(path, new URLSearchParams(/\?.*/.exec(url)?.[0]));
    } catch (error) {
      if (!(error instanceof NoAnswer)) throw error;
      return unknownOutcomeAnswer(error.message);
    }
  };

  /** Drops the item with this name or id from the cache, and returns whether it was cached. */
  evictFromCache(item: string): boolean {
    return this.#dependencies.frontEnd.evictFromCache(this.#resolveItemName(item));
  }

  async #write(method: string, [first, second]: readonly string[], body: unknown): Promise<Answer> {
    const { frontEnd, market } = this.#dependencies;
    if (method === "POST" && first === "orders" && second === undefined) {
      const wish = readOrderRequest(body);
      return "status" in wish
        ? wish
        : await frontEnd.order({ ...wish, name: this.#resolveItemName(wish.name) });
    }
    if (method === "PATCH" && first === market.resource && second !== undefined) {
      const update = readItemUpdate(body);
      return "status" in update ? update : await frontEnd.update(this.#resolveItemName(second), update);
    }
    return errorAnswer(
      405,
      "method-not-allowed",
      "This market supports only GET requests, POST /orders, and PATCH of an item.",
    );
  }

  async #read([first, second]: readonly string[], query: URLSearchParams): Promise<Answer> {
    const { frontEnd, market, orders } = this.#dependencies;
    if (first === market.resource) {
      if (second === undefined) return await frontEnd.list(query.get("topic") ?? undefined);
      return await frontEnd.item(this.#resolveItemName(second));
    }
    if (first === "orders" && /^\d{1,15}$/.test(second ?? ""))
      return await frontEnd.orderByNumber(Number(second));
    if (first === "cluster") return { status: 200, body: { data: await this.#dependencies.cluster() } };
    if (first === "livez" || first === "readyz") return { status: 200, body: { data: { ok: true } } };
    if (first !== "leader") return notFoundAnswer;
    const leader = orders.find(({ id }) => id === frontEnd.leader);
    if (leader === undefined) return unknownOutcomeAnswer("there is no leader");
    return { status: 200, body: { data: { leader: leader.name, id: leader.id, port: leader.port } } };
  }

  #resolveItemName(item: string): string {
    return this.#exactItemNames.get(foldName(item.normalize("NFC"))) ?? item;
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
