/**
 * Routing in Asterix, the toy store and Flask: the front-end chooses a leader among the order replicas, and sends it all
 * orders and queries. Nobody votes, and a leader has no term, so nothing stops a former leader from going on.
 */
import { present } from "../../src/lib/assert.ts";
import {
  FailedAnswer,
  type Handler,
  type Link,
  NoAnswer,
  type Reply,
  type Request,
  tryToAsk,
} from "../protocol/messages.ts";
import { Trace } from "../protocol/trace.ts";
import { pingTimeoutMs, type Router, type RouterDependencies } from "./router.ts";

export class LeaderRouter implements Router {
  readonly #dependencies: RouterDependencies;
  leader: number | undefined;
  /** Set while this front-end is choosing a leader, so that concurrent requests wait for the same choice. */
  #pendingChoice: Promise<void> | undefined;

  constructor(dependencies: RouterDependencies) {
    this.#dependencies = dependencies;
  }

  readonly handle: Handler = async (request) => {
    if (request.kind !== "who-leads")
      throw new NoAnswer(`a front-end does not handle ${request.kind} requests`);
    return this.leader === undefined ? { kind: "none" } : { kind: "server", id: this.leader };
  };

  /** A design with several attempts chooses a leader when a request needs one. */
  get deadTiers(): Router["deadTiers"] {
    return this.leader === undefined && this.#dependencies.design.attemptsMax === 1 ? ["order"] : [];
  }

  nextCatalog(): Link {
    const [catalog] = this.#dependencies.catalogs.values();
    return present(catalog, "the only catalog");
  }

  async ask(request: Request, trace: Trace): Promise<Reply> {
    for (let attempt = 1; ; attempt++) {
      await this.#pendingChoice;
      const link = this.#leaderLink;
      try {
        if (link === undefined) throw new NoAnswer("no order replica answers");
        trace.log(`${attempt === 1 ? "sends" : "resends"} the request to the leader, ${link.name}`);
        return await trace.ask(link, request);
      } catch (error) {
        if (!(error instanceof NoAnswer) || attempt === this.#dependencies.design.attemptsMax) throw error;
        if (error instanceof FailedAnswer) return await this.#failWithoutResending(error);
        // The old leader may have executed the order already, or still be doing so. Orders have no ids, so the next
        // attempt is then a second order.
        if (this.#leaderLink === link) await this.chooseLeader();
      }
    }
  }

  /** A leader that answers with an error is replaced only if it also fails a ping. */
  async #failWithoutResending(error: FailedAnswer): Promise<never> {
    if (error.reply.kind === "error" && error.reply.status >= 500) await this.heartbeat();
    throw error;
  }

  async heartbeat(): Promise<void> {
    const { emit } = this.#dependencies;
    const link = this.#leaderLink;
    if (link !== undefined) {
      if (await tryToAsk(link, { kind: "ping" }, pingTimeoutMs))
        return new Trace(emit).log(`heartbeat: the leader, ${link.name}, is up`);
      emit({ kind: "course-heartbeat", text: `heartbeat: the leader, ${link.name}, is down` });
    }
    await this.chooseLeader();
  }

  /**
   * Chooses as leader the replica with the highest id that answers a ping, whatever its log holds. The choice is
   * announced to all replicas before the new leader gets a request, but a paused replica learns of it too late.
   */
  chooseLeader(): Promise<void> {
    this.#pendingChoice ??= this.#pingAndAnnounce().finally(() => {
      this.#pendingChoice = undefined;
    });
    return this.#pendingChoice;
  }

  async #pingAndAnnounce(): Promise<void> {
    const log = (text: string, leader?: number | null): void =>
      this.#dependencies.emit({ kind: "course-election", text, ...(leader !== undefined && { leader }) });
    const replicas = [...this.#dependencies.orders].sort(([a], [b]) => b - a);
    for (const [id, link] of replicas) {
      const isUp = (await tryToAsk(link, { kind: "ping" }, pingTimeoutMs)) !== undefined;
      log(
        `election: pings ${link.name}, which ${isUp ? "answers, and is chosen as LEADER" : "does not answer"}`,
        isUp ? id : undefined,
      );
      if (!isUp) continue;
      const announce = async ([, replica]: readonly [number, Link]): Promise<void> => {
        const reply = await tryToAsk(replica, { kind: "leader-is", id }, pingTimeoutMs);
        log(`election: tells ${replica.name} that ${link.name} leads: ${reply ? "OK" : "no answer"}`);
      };
      const { design, catalogs } = this.#dependencies;
      await Promise.all([...replicas, ...(design.tellsCatalogWhoLeads ? catalogs : [])].map(announce));
      this.leader = id;
      return;
    }
    this.leader = undefined;
    log("election: no order replica answers, so there is no leader", null);
  }

  get #leaderLink(): Link | undefined {
    return this.leader === undefined ? undefined : this.#dependencies.orders.get(this.leader);
  }
}
