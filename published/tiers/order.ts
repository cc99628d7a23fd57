/**
 * An order server of the published protocols. It takes an order's stock from a catalog, assigns the next number, and
 * appends the order to its own file. A leader then sends the order to each follower, and waits for their answers.
 * Asterix assumes that a leader does not die between these steps. If it does, nothing repairs the partial result.
 *
 * UNSAFE on purpose: docs/course/published-protocols.md describes the faults.
 */

import { within } from "../../src/lib/waiting.ts";
import type { ProcessStatus } from "../../src/protocol/process.ts";
import { countWithNoun } from "../../src/protocol/process-events.ts";
import {
  type CourseOrder,
  type Handler,
  type Link,
  NoAnswer,
  type OrderRequest,
  orFailure,
  type Reply,
  tryToAsk,
} from "../protocol/messages.ts";
import { Trace } from "../protocol/trace.ts";
import { ExecutionRecord } from "./execution-record.ts";
import { OrderLog } from "./order-log.ts";
import type { ServerDependencies } from "./server-dependencies.ts";
import { changeFor, checkStock, tradeReply } from "./stock-check.ts";

/** The maximum number of orders in one catch-up reply. The replica then asks for more. */
const catchUpOrdersMax = 2_000;
/**
 * The timeout for each call of the catalog. One silent catalog takes less time than the front-end allows for the whole
 * order; several slow answers together can take more.
 */
const catalogTimeoutMs = 1_500;
/**
 * The total time for sending an order to all followers, divided equally among them. The limit keeps unresponsive
 * followers from stalling a healthy leader so long that the front-end gives up on it.
 */
const replicationTimeoutMs = 1_000;

const describeWish = ({ side, quantity, name }: OrderRequest): string => `${side} ${quantity} of "${name}"`;

export interface ReplicaDependencies extends ServerDependencies {
  readonly frontEnd: Link;
  readonly catalogs: ReadonlyMap<number, Link>;
  /** The other order servers by id, the highest first. */
  readonly peers: ReadonlyMap<number, Link>;
}

export class OrderReplica {
  readonly #dependencies: ReplicaDependencies;
  readonly #log: OrderLog;
  readonly #executions = new ExecutionRecord();
  readonly #hasLeader: boolean;
  #leader: number | undefined;
  readonly #loaded = Promise.withResolvers<void>();
  readonly #caughtUp = Promise.withResolvers<void>();
  /** The last order that was sent to each follower. */
  readonly #lastSent = new Map<Link, Promise<unknown>>();
  /**
   * The order requests in progress, each with its order number once it has one. The simulator reads this map to kill a
   * leader in the middle of an order.
   */
  readonly executing = new Map<OrderRequest, number | undefined>();

  constructor(dependencies: ReplicaDependencies) {
    this.#dependencies = dependencies;
    this.#log = new OrderLog(dependencies.files, dependencies.codecs);
    this.#hasLeader = dependencies.design.replicates === "orders";
  }

  /**
   * Loads the order log, then catches up with the other replicas. Peers must already be able to call `handle`, so that
   * this replica misses no order meanwhile. (Asterix achieves that by locking the leader's file.)
   */
  async load(): Promise<void> {
    await this.#log.load(this.#dependencies.emit);
    this.#loaded.resolve();
    await this.#catchUp();
    this.#caughtUp.resolve();
  }

  readonly handle: Handler = async (request) => {
    // The requests of a catch-up are answered even while this replica is catching up. Otherwise, replicas that start
    // together would wait for each other.
    if (request.kind === "file-time") return { kind: "time", ms: await this.#log.modifiedAtMs() };
    await (request.kind === "missed" ? this.#loaded : this.#caughtUp).promise;
    const trace = new Trace(this.#dependencies.emit, request.trace);
    switch (request.kind) {
      case "ping":
        return { kind: "done" };
      case "leader-is":
        this.#setLeader(request.id);
        return { kind: "done" };
      case "trade":
        // The front-end sends trades only to the leader. So a replica that has restarted and knows no leader takes
        // itself to be the leader.
        if (this.#hasLeader) this.#setLeader(this.#leader ?? this.#dependencies.id);
        return await this.#trade(request.wish, trace).finally(() => this.executing.delete(request.wish));
      case "record": {
        const { number } = request.order;
        this.#executions.add(trace.id, request.order);
        const isNew = await this.#log.append(request.order);
        trace.log(
          isNew ? `appends the leader's order ${number}` : `already has an order ${number}, and keeps it`,
        );
        return { kind: "done" };
      }
      case "query": {
        const order = this.#log.get(request.number);
        trace.log(`${order === undefined ? "does not find" : "finds"} order ${request.number} in its log`);
        return order === undefined ? { kind: "none" } : { kind: "order", order };
      }
      case "missed":
        return { kind: "orders", orders: this.#log.after(request.after).slice(0, request.limit) };
      default:
        throw new NoAnswer(`an order server does not handle ${request.kind} requests`);
    }
  };

  get status(): Omit<ProcessStatus, "rssBytes"> {
    const orders = this.#log.size;
    const contents = { log: this.#log.inspect(), executions: this.#executions.inspect() };
    if (!this.#hasLeader) return { orders, contents };
    return {
      contents,
      state: this.#leader === this.#dependencies.id ? "leader" : "follower",
      ...(this.#leader !== undefined && { leader: this.#leader }),
      orders,
      // `bazaar check` compares replicas that report the same position. These protocols use the number of stored orders
      // as their position.
      position: orders,
      stateHash: this.#log.hash,
    };
  }

  async #trade(wish: OrderRequest, trace: Trace): Promise<Reply> {
    this.executing.set(wish, undefined);
    const taken = await orFailure(this.#takeStock(wish, trace));
    if (taken.kind !== "traded") return taken;
    // The catalog has now changed the stock, but the order does not exist until it is appended to this server's file.
    const { changedPriceMinor } = taken;
    const order = { number: this.#nextNumber(), ...wish, changedPriceMinor };
    this.executing.set(wish, order.number);
    this.#executions.add(trace.id, order);
    await this.#log.append(order);
    trace.log(`appends order ${order.number} to its log: ${describeWish(wish)}`);
    if (this.#leader === this.#dependencies.id) await this.#replicate(order, trace);
    return { kind: "traded", wish, number: order.number, changedPriceMinor };
  }

  /** Resolves to `traded`, or to a refusal. Rejects with `NoAnswer` if the outcome is unknown. */
  async #takeStock(wish: OrderRequest, trace: Trace): Promise<Reply> {
    const { design, rules, codecs } = this.#dependencies;
    const catalog = await this.#chooseCatalog(trace);
    if (design.stockCheckedBy === "catalog") {
      trace.log(`asks ${catalog.name} to check and change the stock`);
      return await trace.ask(catalog, { kind: "trade", wish }, catalogTimeoutMs);
    }
    trace.log(`asks ${catalog.name} for the stock`);
    const found = await trace.ask(catalog, { kind: "look-up", name: wish.name }, catalogTimeoutMs);
    const refused = checkStock(wish, found.kind === "item" ? found.item : undefined, rules);
    trace.log(refused ? `refuses the order (${refused.reason})` : `asks ${catalog.name} to change the stock`);
    if (refused !== undefined) return refused;
    // Another order may have taken the same units since the look-up.
    const changed = await trace.ask(catalog, { kind: "update", change: changeFor(wish) }, catalogTimeoutMs);
    return tradeReply(wish, changed, codecs.items);
  }

  async #chooseCatalog(trace: Trace): Promise<Link> {
    const { frontEnd, catalogs } = this.#dependencies;
    const turn = this.#hasLeader ? undefined : await trace.ask(frontEnd, { kind: "which-catalog" });
    const catalog = catalogs.get(turn?.kind === "server" ? turn.id : 1);
    if (catalog === undefined)
      throw new NoAnswer("the front-end names a catalog that this server does not know");
    return catalog;
  }

  /**
   * A leader counts on from its own log. Pygmy's orders have no numbers, but Bazaar's API needs unique ones: of two
   * order servers, the first takes the even numbers, and the second the odd ones.
   */
  #nextNumber(): number {
    const { id, peers, codecs } = this.#dependencies;
    const { lastNumber } = this.#log;
    if (this.#hasLeader) return Math.max(lastNumber + 1, codecs.wire.firstNumber);
    return lastNumber < 0 ? id - 1 : lastNumber + peers.size + 1;
  }

  /**
   * Sends the order to one follower after the other, and waits for each answer, as Asterix's published output shows.
   * The leader skips a follower that does not answer. So a single replica can take orders, and so can a leader that is
   * cut off from the others.
   */
  async #replicate(order: CourseOrder, trace: Trace): Promise<void> {
    const { peers } = this.#dependencies;
    for (const peer of peers.values()) {
      trace.log(`sends order ${order.number} to ${peer.name}`);
      const sent = this.#sendInOrder(peer, order, trace);
      this.#lastSent.set(peer, sent);
      if (await sent) trace.log(`gets the OK of ${peer.name}`);
    }
  }

  /**
   * HTTP requests can overtake each other. So that all files have their lines in the same order, an order waits until the
   * follower has answered the one before it, for half of its time at most.
   */
  async #sendInOrder(peer: Link, order: CourseOrder, trace: Trace): Promise<Reply | undefined> {
    const timeMs = replicationTimeoutMs / this.#dependencies.peers.size;
    const untilMs = performance.now() + timeMs;
    await within(timeMs / 2, Promise.resolve(this.#lastSent.get(peer)));
    return await trace.tryToAsk(
      peer,
      { kind: "record", order },
      Math.max(timeMs / 2, untilMs - performance.now()),
    );
  }

  /** Copies what this replica has missed. No design checks whether the orders that it already has match the others'. */
  async #catchUp(): Promise<void> {
    const { design, frontEnd, peers } = this.#dependencies;
    switch (design.catchesUpWith) {
      case "the leader": {
        const reply = await tryToAsk(frontEnd, { kind: "who-leads" });
        const id = reply?.kind === "server" ? reply.id : undefined;
        this.#logResync(
          `the front-end names ${id === undefined ? "no leader" : `order-${id} as the leader`}`,
        );
        // Without a leader that answers, follow the document's other statement: ask the other replicas. That also
        // fulfills its assumption that the replicas are equal at the start.
        const leader = id === undefined ? undefined : peers.get(id);
        if (leader === undefined || !(await this.#copyMissedOrders(leader)))
          for (const peer of peers.values()) await this.#copyMissedOrders(peer);
        return;
      }
      case "missed orders":
        for (const peer of peers.values()) await this.#copyMissedOrders(peer);
        return;
      case "the newest log":
        return await this.#copyNewestLog();
      case "nothing":
        return;
    }
  }

  /** Appends the peer's orders after this replica's last number. Returns whether the peer answered. */
  async #copyMissedOrders(peer: Link): Promise<boolean> {
    const orders = await fetchOrdersAfter(peer, this.#log.lastNumber);
    if (orders === undefined) return false;
    for (const order of orders) await this.#log.append(order);
    this.#logResync(`fetches ${countWithNoun(orders.length, "missed order")} from ${peer.name}`);
    return true;
  }

  /** Replaces this replica's log with the one that was modified last, which need not be the most complete one. */
  async #copyNewestLog(): Promise<void> {
    let newest: { readonly peer?: Link; readonly ms: number } = { ms: await this.#log.modifiedAtMs() };
    for (const peer of this.#dependencies.peers.values()) {
      const reply = await tryToAsk(peer, { kind: "file-time" });
      if (reply?.kind === "time" && reply.ms > newest.ms) newest = { peer, ms: reply.ms };
    }
    const { peer } = newest;
    const orders = peer && (await fetchOrdersAfter(peer, -1));
    if (peer === undefined || orders === undefined)
      return this.#logResync("gets no newer log, and keeps its own");
    const missed = orders.filter((order) => !this.#log.has(order));
    const own = this.#log.after(-1);
    await this.#log.replace(orders);
    const lost = own.filter((order) => !this.#log.has(order));
    this.#logResync(
      `takes the newest log, that of ${peer.name}, with ${countWithNoun(missed.length, "missed order")}`,
    );
    for (const order of missed) this.#logResync(`missed order ${order.number}: ${describeWish(order)}`);
    for (const { number } of lost) this.#logResync(`LOSES its order ${number}, which that log lacks`);
  }

  #logResync(text: string): void {
    this.#dependencies.emit({ kind: "course-resync", text: `resync: ${text}` });
  }

  #setLeader(id: number): void {
    if (this.#leader === id) return;
    this.#leader = id;
    const state = id === this.#dependencies.id ? "leader" : "follower";
    this.#dependencies.emit({ kind: "state-changed", state, term: 0, leader: id });
  }
}

/** Fetches all of a peer's orders with a higher number than `number`. Resolves to `undefined` if the peer is silent. */
async function fetchOrdersAfter(peer: Link, number: number): Promise<readonly CourseOrder[] | undefined> {
  const orders: CourseOrder[] = [];
  for (;;) {
    const after = orders.at(-1)?.number ?? number;
    const reply = await tryToAsk(peer, { kind: "missed", after, limit: catchUpOrdersMax });
    if (reply === undefined) return undefined;
    const page = reply.kind === "orders" ? reply.orders.filter((order) => order.number > after) : [];
    for (const order of page) orders.push(order);
    if (page.length < catchUpOrdersMax) return orders;
  }
}
