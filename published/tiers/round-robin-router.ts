/**
 * Routing in Pygmy, which has no leader: the catalogs take requests in turn, and so do the order servers. A server whose
 * last heartbeat failed is skipped. Nothing orders two requests that reach different servers.
 */
import { present } from "../../src/lib/assert.ts";
import {
  type Handler,
  type Link,
  NoAnswer,
  type Reply,
  type Request,
  tryToAsk,
} from "../protocol/messages.ts";
import { Trace } from "../protocol/trace.ts";
import { pingTimeoutMs, type Router, type RouterDependencies } from "./router.ts";

type Tier = "order" | "catalog";

export class RoundRobinRouter implements Router {
  readonly leader = undefined;
  readonly #dependencies: RouterDependencies;
  /** The servers of each tier with their ids. The one whose turn is next comes first. */
  readonly #turns: Readonly<Record<Tier, (readonly [id: number, link: Link])[]>>;
  /** The servers whose last heartbeat failed. */
  readonly #down = new Set<Link>();
  /** The servers that have missed a heartbeat, and have not yet asked whether they did. */
  readonly #crashed = new Set<Link>();

  constructor(dependencies: RouterDependencies) {
    this.#dependencies = dependencies;
    this.#turns = { order: [...dependencies.orders], catalog: [...dependencies.catalogs] };
  }

  /** An order server asks which catalog to use, so that no order server depends on one catalog. */
  readonly handle: Handler = async (request) => {
    if (request.kind === "has-crashed") {
      const catalog = this.#dependencies.catalogs.get(request.id);
      if (catalog === undefined)
        return { kind: "error", status: 400, message: "There is no catalog with this id." };
      return { kind: this.#crashed.delete(catalog) ? "done" : "none" };
    }
    if (request.kind === "which-order-server") return { kind: "server", id: this.#takeTurn("order")[0] };
    if (request.kind !== "which-catalog")
      throw new NoAnswer(`a front-end does not handle ${request.kind} requests`);
    const [id, { name }] = this.#takeTurn("catalog");
    new Trace(this.#dependencies.emit, request.trace).log(`tells the order server that ${name} is next`);
    return { kind: "server", id };
  };

  get deadTiers(): readonly Tier[] {
    const isDead = (tier: Tier): boolean => this.#turns[tier].every(([, link]) => this.#down.has(link));
    return (["order", "catalog"] as const).filter(isDead);
  }

  nextCatalog(): Link {
    return this.#takeTurn("catalog")[1];
  }

  async ask(request: Request, trace: Trace): Promise<Reply> {
    const { orders } = this.#dependencies;
    // Pygmy has no order queries, but Bazaar's API has. An order's number says which server has it: see `OrderReplica`.
    const link =
      request.kind === "query"
        ? present(orders.get((request.number % orders.size) + 1), "the order's server")
        : this.#takeTurn("order")[1];
    trace.log(`sends the request to ${link.name}`);
    return await trace.ask(link, request);
  }

  async heartbeat(): Promise<void> {
    const { orders, catalogs, emit } = this.#dependencies;
    const ping = async (link: Link): Promise<string> => {
      const isUp = (await tryToAsk(link, { kind: "ping" }, pingTimeoutMs)) !== undefined;
      const state = `${link.name} is ${isUp ? "up" : "down"}`;
      if (isUp === this.#down.has(link))
        emit({
          kind: "course-heartbeat",
          text: `heartbeat: ${state}, and ${isUp ? "gets" : "loses"} its turns`,
        });
      if (isUp) this.#down.delete(link);
      else for (const servers of [this.#down, this.#crashed]) servers.add(link);
      return state;
    };
    const states = await Promise.all([...catalogs.values(), ...orders.values()].map(ping));
    new Trace(emit).log(`heartbeat: ${states.join(", ")}`);
  }

  #takeTurn(tier: Tier): readonly [id: number, link: Link] {
    const turns = this.#turns[tier];
    const index = turns.findIndex(([, link]) => !this.#down.has(link));
    const server = turns[index];
    if (server === undefined)
      throw new NoAnswer(`all ${tier === "order" ? "order servers" : "catalogs"} are down`);
    turns.push(...turns.splice(0, index + 1));
    return server;
  }
}
