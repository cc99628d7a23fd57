/** Discovers and caches the URL path of a market's items, such as `stocks`. Each market chooses its own. */
import { readData } from "./answers.ts";
import { ClientFailure } from "./failure.ts";
import { parseCluster, reasonIn } from "./parse.ts";
import { item as parseLookUp } from "./replies.ts";
import type { Query, Requester } from "./requester.ts";
import type { FinalReply } from "./sender.ts";
import type { NameOrId } from "./types.ts";

/** The URL path under which every market serves its items, whatever it calls them. A published system's tiers lack it. */
const genericItemPath = "-/items";

/** The item paths of the published systems, whose tiers report none if they run without a supervisor. */
const knownResources = ["stocks", "products", "books"] as const;

/**
 * How long to wait for the service to report its item path before trying the known ones, because `GET /cluster` may
 * be slow.
 */
const discoveryTimeoutMs = 1_000;

export class ItemPath {
  readonly #requester: Requester;
  #resource: Promise<string> | undefined;

  /** If `resource` is given, it is used without querying the service. */
  constructor(requester: Requester, resource: string | undefined) {
    this.#requester = requester;
    this.#resource = resource === undefined ? undefined : Promise.resolve(resource);
  }

  /** Queries the service for the path, and caches the result unless the query fails. */
  find(): Promise<string> {
    this.#resource ??= this.#findResource().catch((error: unknown) => {
      this.#resource = undefined;
      throw error;
    });
    return this.#resource;
  }

  /**
   * Sends a `GET` to the market's item path, with `below` appended. It first tries `genericItemPath`.
   * Only if that route is missing does it ask the service for the market's own item path.
   */
  async read(below: string, query: Query = {}): Promise<FinalReply> {
    if (this.#resource === undefined) {
      const reply = await this.#requester.read(`/${genericItemPath}${below}`, query);
      const { status, body } = reply.answer;
      if (status !== 404 || reasonIn(body) === "item-not-found") return reply;
    }
    return await this.#requester.read(`/${await this.find()}${below}`, query);
  }

  /**
   * Returns the end of one item's URL. The API reads digits in a path as an id, so such a name needs a query.
   * Throws if a string could mean two items, because programs often keep ids as strings.
   */
  async locate(item: NameOrId): Promise<{ readonly below: string; readonly query: Query }> {
    const given = typeof item === "object" ? item.name : item;
    const below = `/${encodeURIComponent(given)}`;
    if (typeof item === "number" || !/^[0-9]+$/.test(`${given}`)) return { below, query: {} };
    const withId = typeof item === "string" ? parseLookUp(await this.read(below)) : undefined;
    if (withId?.kind === "found" && withId.item.name !== given)
      throw new TypeError(
        `"${given}" could be a name, or the id of ${JSON.stringify(withId.item.name)}; pass the number ${given} for the id, or { name: "${given}" } for the name`,
      );
    return { below, query: { by: "name" } };
  }

  async #findResource(): Promise<string> {
    const reported = await this.#fetchReportedResource(discoveryTimeoutMs).catch((error: unknown) => {
      if (error instanceof ClientFailure && error.code === "unreachable") return undefined;
      throw error;
    });
    if (reported !== undefined) return reported;
    for (const word of knownResources) {
      const page = await this.#requester.get(`/${word}`, { limit: 1 });
      if (page.answer.status === 200) return word;
    }
    // None of the usual paths exists. Ask the market for its path again, without the short timeout, in case it was only
    // slow.
    const late = await this.#fetchReportedResource();
    if (late !== undefined) return late;
    throw new ClientFailure(
      "bad-reply",
      'the server does not say under which URL path its items are; set the client\'s option `resource`, for example to "items"',
      {
        definite: true,
      },
    );
  }

  async #fetchReportedResource(withinMs?: number): Promise<string | undefined> {
    const { answer } = await this.#requester.get("/cluster", {}, { withinMs });
    if (answer.status === 401 || answer.status === 403) return genericItemPath;
    if (answer.status !== 200) return undefined;
    const { resource } = readData(answer, (body) => parseCluster(body.data));
    return typeof resource === "string" ? resource : undefined;
  }
}
